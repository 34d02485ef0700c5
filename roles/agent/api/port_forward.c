/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/api/port_forward.h"

#include "net/http/tunnel.h"
#include "net/stream.h"
#include "roles/agent/containers.h"
#include "roles/agent/network.h"
#include "roles/agent/rights.h"

#define CONNECT_US (10 * SEC)

static bool was_given_port(const mesos_v1_TaskInfo *task, uint64_t port)
{
	for (size_t i = 0; i < task->resources_count; i++) {
		const mesos_v1_Resource *r = &task->resources[i];
		for (size_t k = 0;
		     cstr_eq(r->name, "ports") && r->ranges && k < r->ranges->range_count; k++)
			if (r->ranges->range[k].begin <= port && port <= r->ranges->range[k].end)
				return true;
	}
	return false;
}

/* The node's other ports trust the agent more than a task, so they stay out of reach. */
static int find_address(const struct container *c, struct str text, struct sock_addr *out,
			struct err *e)
{
	uint64_t port;
	if (!c || c->terminal)
		return err_set(e, E_NOTFOUND, "the task has ended; run the command again");
	if (!str_u64(text, &port) || port == 0 || port > UINT16_MAX)
		return err_set(e, E_USAGE, "the port is not valid; give a number from 1 to 65535");
	const char *ip = network_ip(c);
	bool of_node = cstr_eq(ip, c->agent->node.ip) || cstr_eq(ip, "127.0.0.1");
	if (of_node && !was_given_port(c->info, port))
		return err_set(e, E_INVALID,
			       "the task is in its node's network and was not given port %u; leave "
			       "the port out to reach its first one",
			       (unsigned)port);
	return sock_addr_parse(out, ip, (uint16_t)port, e);
}

static void forward_on_gone(struct http_req *r)
{
	stream_free(r->user);
}

static void forward_on_opened(struct stream *task)
{
	struct http_req *r = stream_arg(task);
	r->gone = NULL;
	http_set_header(r, "Upgrade", "tcp");
	struct stream *client = http_switch_protocols(r);
	if (client)
		http_tunnel_start(r, client, task);
	else
		stream_free(task);
}

static void forward_on_refused(struct stream *task, const struct err *e)
{
	struct http_req *r = stream_arg(task);
	r->gone = NULL;
	http_reply_message(r, 409, "%s; check that the task listens on 0.0.0.0 at that port",
			   e->text);
	stream_free(task);
}

void port_forward_get(struct http_req *r)
{
	static const struct stream_events events = { .opened = forward_on_opened,
						     .closed = forward_on_refused };
	const char *id = arena_str(&r->arena, r->params[0]);
	struct sock_addr to;
	struct err e = { 0 };
	if (!rights_permit_terminal(r, id))
		return;
	if (find_address(container_find(r->arg, id), r->params[1], &to, &e) != 0) {
		http_reply_err(r, &e);
	} else if (!str_eq_c(http_req_header(r, "Upgrade"), "tcp")) {
		http_reply(r, 204, NULL, STR("")); /* the client only asks whether it could */
	} else {
		r->user = stream_connect(r->loop, &to, NULL, NULL, CONNECT_US, &events, r);
		r->gone = forward_on_gone;
	}
}
