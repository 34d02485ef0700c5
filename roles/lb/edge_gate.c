/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/edge_gate.h"

#include <fcntl.h>

#include "net/base/log_lock.h"
#include "net/base/time.h"
#include "net/http/local_user.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/edge_bundle.h"
#include "roles/discovery/edge_logs.h"
#include "roles/node/access/access.h"
#include "roles/node/identity/node_token.h"
#include "roles/node/masters/known_leader.h"
#include "roles/node/metrics/tally_send.h"

static void refuse(struct http_req *r)
{
	http_reply_message(r, 403,
			   "In strict mode an edge must be started as this machine's root; use the "
			   "package marathon-lb");
}

/* What a privileged edge does for itself: see reuse_ports in roles/edge/edge.c. */
static void reuse_ports(void)
{
	AUTO_FD int fd = open("/proc/sys/net/ipv4/tcp_tw_reuse", O_WRONLY | O_CLOEXEC);
	if (fd >= 0)
		(void)!write(fd, "1", 1);
}

static void pass_report(struct http_req *r)
{
	struct node *n = access_node(access_door_of(r->arg)->access);
	dcos_ViewMaster m;
	struct sock_addr leader;
	const char *const headers[] = { node_token_header(n, &r->arena), NULL };
	if (!known_leader(n->view, &r->arena, &m) ||
	    sock_addr_parse(&leader, m.ip, (uint16_t)m.port, NULL) != 0)
		http_reply_message(r, 503, "No master leads now");
	else
		http_proxy(r, &(struct proxy_spec){ .to = &leader,
						    .peers = n->peers,
						    .path_and_query = "/dcos/v1/traffic",
						    .headers = headers });
}

static void pass_tallies(struct http_req *r)
{
	tally_pass_request(access_node(access_door_of(r->arg)->access), r, TALLY_PATH);
}

static bool is_log(struct str path)
{
	return str_eq_c(path, EDGE_LOGS_PATH EDGE_REQUESTS_LOG) ||
	       str_eq_c(path, EDGE_LOGS_PATH EDGE_TRACES_LOG);
}

/* The times of requests only increase, so a reader can go on after the last one that it has seen. */
static void append_lines(struct http_req *r)
{
	static atomic_bool stuck;
	AUTO_BUF struct buf text = BUF_INIT;
	const struct node *n = access_node(access_door_of(r->arg)->access);
	const struct str name = str_from(r->path, strlen(EDGE_LOGS_PATH));
	AUTO_FREE char *path = node_path(n, STR_FMT ".log", STR_ARG(name));
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0644);
	char now[32];
	struct err e;
	time_iso(loop_unix_us(r->loop), now);
	for (struct str rest = r->body; rest.len > 0;) {
		const struct str line = str_cut(&rest, '\n');
		if (str_eq_c(name, EDGE_REQUESTS_LOG))
			(void)buf_printf(&text, "%s ", now);
		(void)buf_printf(&text, STR_FMT "\n", STR_ARG(line));
	}
	if (fd >= 0 && log_lock_write(fd, text.data, text.len, &stuck) >= 0) {
		http_reply(r, 204, NULL, STR(""));
		return;
	}
	(void)err_sys(&e, "write '%s'", path);
	http_reply_err(r, &e);
}

const struct route *edge_gate(void *routes, const struct http_req *r)
{
	static const struct route report = { .path = "/edge/v1/traffic",
					     .fn = pass_report,
					     .permission = "public",
					     .body_max = HTTP_BODY_STREAM };
	static const struct route tallies = { .path = EDGE_TALLIES_PATH,
					      .fn = pass_tallies,
					      .permission = "public",
					      .body_max = HTTP_BODY_STREAM };
	static const struct route log = { .path = EDGE_LOGS_PATH,
					  .fn = append_lines,
					  .permission = "public",
					  .body_max = LIMIT_EDGE_LOG_BYTES };
	static const struct route refusal = {
		.path = "/edge/", .fn = refuse, .permission = "public", .body_max = HTTP_BODY_STREAM
	};
	const struct access_door *door = access_door_of(routes);
	struct str path = r->path;
	while (str_starts(path, STR("/")))
		path = str_from(path, 1);
	if (!door || !str_starts(path, STR("edge/")))
		return NULL;
	const int64_t user = http_local_user(r);
	if (user == EDGE_USER_ID && r->method == GET)
		reuse_ports();
	if (user != 0 && user != EDGE_USER_ID && access_mode(door->access) == iam_Mode_STRICT)
		return &refusal;
	if ((user == 0 || user == EDGE_USER_ID) && r->method == POST && is_log(r->path))
		return &log;
	if ((user == 0 || user == EDGE_USER_ID) && r->method == POST &&
	    str_eq_c(r->path, EDGE_TALLIES_PATH))
		return &tallies;
	return user >= 0 && r->method == POST && str_eq(path, STR("edge/v1/traffic")) ? &report
										      : NULL;
}
