/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/adminrouter/allowed.h"

#include "net/http/acme.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/edge_rules.h"
#include "roles/mesos/standing.h"
#include "store/view.h"

#define MEMBERS_US SEC /* so that strangers cannot make the master read the view more often */

struct allowed_networks {
	const struct master *master; /* borrowed */
	struct arena arena;
	struct edge_proxies listed;
	struct map members; /* the addresses of nodes and containers, as text */
	int64_t members_until_us;
};

static bool is_set(const struct master_config *c)
{
	return c->allowed_networks && c->allowed_networks[0];
}

int allowed_networks_check(const struct master_config *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct edge_proxies listed;
	if (!is_set(c) || edge_proxies_read(&a, str_of(c->allowed_networks), &listed))
		return 0;
	return err_set(e, E_USAGE,
		       "--allowed-networks must be none, or networks such as 10.0.0.0/8,192.0.2.7, "
		       "not '%s'",
		       c->allowed_networks);
}

static void add_member(struct allowed_networks *n, const char *address)
{
	if (address)
		(void)map_put_c(&n->members, address, n);
}

static bool add_master(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewMaster master;
	if (pb_read(&a, dcos_ViewMaster_fields, row, &master, NULL) == 0)
		add_member(arg, master.ip);
	return true;
}

static bool add_agent(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewAgent agent;
	if (pb_read(&a, dcos_ViewAgent_fields, row, &agent, NULL) == 0)
		add_member(arg, agent.ip);
	return true;
}

static bool add_task(void *arg, struct str key UNUSED, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewName task;
	if (pb_read(&a, dcos_ViewName_fields, row, &task, NULL) != 0)
		return true;
	for (size_t i = 0; i < task.container_ips_count; i++)
		add_member(arg, task.container_ips[i]);
	return true;
}

static bool is_member(struct allowed_networks *n, const char *address)
{
	AUTO_TXN struct kv_txn *view = NULL;
	const struct node *node = &n->master->node;
	if (loop_now_us(node->loop) >= n->members_until_us &&
	    view_begin(node->view, &view, NULL) == 0) {
		map_clear(&n->members);
		(void)view_each(view, dcos_ViewTable_VIEW_MASTER, add_master, n, NULL);
		(void)view_each(view, dcos_ViewTable_VIEW_AGENT, add_agent, n, NULL);
		(void)view_each(view, dcos_ViewTable_VIEW_NAME, add_task, n, NULL);
		n->members_until_us = loop_now_us(node->loop) + MEMBERS_US;
	}
	return cstr_eq(address, node->ip) || map_find_c(&n->members, address);
}

static bool is_allowed(struct allowed_networks *n, const struct sock_addr *peer)
{
	char address[SOCK_ADDR_TEXT];
	struct in6_addr ip = { .s6_addr = { [10] = 0xff, [11] = 0xff } };
	if (peer->sa.sa_family == AF_INET6)
		ip = peer->in6.sin6_addr;
	else if (peer->sa.sa_family == AF_INET)
		ip.s6_addr32[3] = peer->in.sin_addr.s_addr;
	else
		return true; /* a process of this machine */
	sock_addr_host(peer, address);
	return IN6_IS_ADDR_LOOPBACK(&ip) ||
	       (IN6_IS_ADDR_V4MAPPED(&ip) && ip.s6_addr[12] == IN_LOOPBACKNET) ||
	       edge_proxies_have(&n->listed, &ip) || is_member(n, address);
}

static void refuse(struct http_req *r)
{
	char address[SOCK_ADDR_TEXT];
	sock_addr_host(&r->peer, address);
	http_reply_message(r, 403,
			   "Your address %s is not among the masters' allowed-networks; come from "
			   "one of those, or add yours",
			   address);
}

/* A certificate authority and a node that the cluster has given up may ask from any address. */
static const struct route *gate(void *arg, const struct http_req *r)
{
	static const struct route refusal = {
		.path = "/", .fn = refuse, .permission = "public", .body_max = HTTP_BODY_STREAM
	};
	const struct str token = str_from(r->path, MIN(r->path.len, strlen(ACME_CHALLENGE)));
	const bool is_challenge = r->method == GET && str_starts(r->path, STR(ACME_CHALLENGE)) &&
				  token.len > 0 && str_find(token, '/') < 0 &&
				  str_find(token, '.') < 0 && str_find(token, '%') < 0;
	const bool is_standing = r->method == POST && str_eq_c(r->path, STANDING_PATH);
	return is_challenge || is_standing || is_allowed(arg, &r->peer) ? NULL : &refusal;
}

struct allowed_networks *allowed_networks_new(const struct master *m, struct http_routes *routes)
{
	if (!is_set(&m->config))
		return NULL;
	struct allowed_networks *n = xmalloc(sizeof(*n));
	*n = (struct allowed_networks){ .master = m, .arena = ARENA_INIT };
	const bool read =
		edge_proxies_read(&n->arena, str_of(m->config.allowed_networks), &n->listed);
	assert(read);
	assert(!routes->gate);
	routes->gate = gate;
	routes->gate_arg = n;
	return n;
}

void allowed_networks_free(struct allowed_networks *n)
{
	if (!n)
		return;
	map_fini(&n->members);
	arena_fini(&n->arena);
	free(n);
}
