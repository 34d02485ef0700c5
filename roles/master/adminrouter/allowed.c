/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/adminrouter/allowed.h"

#include "gen/version.h"
#include "roles/discovery/edge_rules.h"
#include "roles/node/access/members.h"
#include "store/features.h"

struct allowed_networks {
	const struct master *master; /* borrowed */
	struct arena arena;
	struct edge_proxies listed;
	struct cluster_members members;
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
	       edge_proxies_have(&n->listed, &ip) ||
	       members_have(&n->members, &n->master->node, address);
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

static bool is_of_distant_release(const struct http_req *r)
{
	uint64_t level;
	return str_u64(http_req_header(r, FEATURES_HEADER), &level) &&
	       !features_are_neighbours(level, FEATURE_LEVEL);
}

static void refuse_release(struct http_req *r)
{
	http_reply_message(r, 400,
			   "This `dcos` is more than one release from the cluster, which runs "
			   "version " DCOS_NODE_VERSION "; use the `dcos` of that version");
}

static const struct route *gate(void *networks, const struct http_req *r)
{
	static const struct route other_release = { .path = "/",
						    .fn = refuse_release,
						    .permission = "public",
						    .body_max = HTTP_BODY_STREAM };
	static const struct route refusal = {
		.path = "/", .fn = refuse, .permission = "public", .body_max = HTTP_BODY_STREAM
	};
	if (networks && !members_are_not_required(r) && !is_allowed(networks, &r->peer))
		return &refusal;
	return is_of_distant_release(r) ? &other_release : NULL;
}

struct allowed_networks *allowed_networks_new(const struct master *m, struct http_routes *routes)
{
	assert(!routes->gate);
	routes->gate = gate;
	if (!is_set(&m->config))
		return NULL;
	struct allowed_networks *n = xmalloc(sizeof(*n));
	*n = (struct allowed_networks){ .master = m, .arena = ARENA_INIT };
	const bool read =
		edge_proxies_read(&n->arena, str_of(m->config.allowed_networks), &n->listed);
	assert(read);
	routes->gate_arg = n;
	return n;
}

void allowed_networks_free(struct allowed_networks *n)
{
	if (!n)
		return;
	members_fini(&n->members);
	arena_fini(&n->arena);
	free(n);
}
