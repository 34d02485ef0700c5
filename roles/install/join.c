/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks --masters and --join by a TLS handshake with each master. The services would not tell:
 * they retry for ever, and those of a machine that has joined go on with the masters they know.
 */
#include <stdio.h>

#include "net/protobuf/pb_util.h"
#include "net/rpc.h"
#include "net/tls/tls.h"
#include "proto/cluster.pb.h"
#include "roles/discovery/private_range.h"
#include "roles/discovery/used_ranges.h"
#include "roles/install/settings.h"
#include "roles/node/identity/join_token.h"
#include "roles/node/node.h"

#define ANSWER_US (2 * SEC)
#define FOREIGN   "trusted CA"             /* in the error for a certificate of another cluster */

struct master_greeting {
	struct loop *loop;
	struct rpc_peer *peer;
	struct loop_timer limit;
	struct str request;              /* a JOIN to send, or empty */
	struct rpc_call call;
	struct sock_addr *master;        /* a follower replaces it by the leader */
	struct err *err;
};

static void check_private_range(const char *range, struct err *e)
{
	AUTO_BUF struct buf taken = BUF_INIT;
	used_ranges_list(&taken);
	const struct str clash = private_range_clash(private_range_of(range), buf_cstr(&taken));
	if (clash.p)
		(void)err_set(e, E_CONFLICT, "this machine uses " STR_FMT ", which overlaps with the cluster's private range %s; "
			      "renumber or narrow that network: see `ip route` and /etc/docker/daemon.json", STR_ARG(clash), range);
}

static void on_reply(struct rpc_call *c, struct str payload, const struct err *failure)
{
	struct master_greeting *g = container_of(c, struct master_greeting, call);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_JoinReply reply = { 0 };
	*g->err = *failure;
	if (failure->code == 0 && pb_read(&a, dcos_JoinReply_fields, payload, &reply, g->err) == 0 &&
	    reply.leader && reply.leader->ip &&
	    sock_addr_parse(g->master, reply.leader->ip, (uint16_t)reply.leader->rpc_port, g->err) == 0)
		(void)err_set(g->err, E_NOTLEADER, "another master leads");
	else if (g->err->code == 0 && reply.private_range)
		check_private_range(reply.private_range, g->err);
	loop_stop(g->loop);
}

/* The cluster's CA also signs agents, which must not see the token. */
static void on_opened(struct rpc_peer *p)
{
	struct master_greeting *g = rpc_peer_arg(p);
	char name[128];
	if (g->request.len > 0 && rpc_peer_name(p, name, sizeof(name)) && cstr_starts(name, "master/"))
		rpc_call_start(p, &g->call, dcos_Method_JOIN, g->request, ANSWER_US, on_reply);
	else
		loop_stop(g->loop);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	struct master_greeting *g = rpc_peer_arg(p);
	g->peer = NULL;
	if (g->err->code == 0)
		*g->err = *e;
	loop_stop(g->loop);
}

static void on_limit(struct loop_timer *t)
{
	struct master_greeting *g = container_of(t, struct master_greeting, limit);
	(void)err_set(g->err, E_TIMEOUT, "no answer");
	loop_stop(g->loop);
}

/* Sets *e unless a node of the cluster with this CA answers. */
static void greet(struct sock_addr *master, const uint8_t ca_sha256[32], struct str request, struct err *e)
{
	static const struct rpc_handlers handlers = { .opened = on_opened, .closed = on_closed };
	struct tls_config config = { .tls13_only = true, .verify = TLS_VERIFY_REQUIRED, .pin_ca_sha256 = ca_sha256 };
	struct tls_ctx *tls;
	if (tls_ctx_new(&config, &tls, e) != 0)
		return;
	struct master_greeting g = { .loop = loop_new(), .request = request, .master = master, .err = e };
	g.peer = rpc_connect(g.loop, master, tls, &handlers, &g);
	loop_timer_start(g.loop, &g.limit, ANSWER_US, on_limit);
	loop_run(g.loop);
	loop_timer_stop(&g.limit);
	rpc_call_cancel(&g.call);
	rpc_peer_close(g.peer);
	loop_free(g.loop);
	tls_ctx_free(tls);
}

/* The cluster is that of the new token, else the one that was joined, else that of the kept token. */
static bool find_cluster(const struct settings *s, struct join_token *out)
{
	AUTO_FREE char *text = NULL;
	if (!s->token && file_read(STATE_DIR "/identity/ca.pem", &text, NULL) == 0)
		return pki_cert_sha256(text, out->ca_sha256, NULL) == 0;
	if (!s->token && file_read(TOKEN_FILE, &text, NULL) != 0)
		return false;
	struct str lines = str_of(s->token ? s->token : text);
	return join_token_read(lines, JOIN_NODE, out, NULL) == 0 ||
	       join_token_read(lines, JOIN_MASTER, out, NULL) == 0;
}

int join_check(const struct settings *s, struct err *e)
{
	struct node_config config = { .masters = s->masters };
	struct node n = { .config = &config };
	struct join_token cluster;
	struct str rest = str_of(s->masters);
	bool found = false, silent = false, foreign = false;
	if (!s->masters || !find_cluster(s, &cluster))
		return 0;
	for (size_t i = 0; i < node_master_count(&n); i++) {
		struct str name = str_cut(&rest, '\n');
		struct sock_addr master;
		struct err why = { 0 };
		if (!s->token && str_eq_c(name, s->address))     /* this master, which may have moved */
			continue;
		if (node_master_addr(&n, i, &master, &why) == 0)
			greet(&master, cluster.ca_sha256, STR(""), &why);
		bool other = strstr(why.text, FOREIGN);
		found |= why.code == 0;
		silent |= why.code != 0;
		foreign |= other;
		if (why.code != 0)
			(void)fprintf(stderr, "warning: --masters " STR_FMT ": %s\n", STR_ARG(name),
				      other ? "it belongs to another cluster" : why.text);
	}
	if (found || !silent)
		return 0;
	if (foreign)
		return err_set(e, E_CONFLICT, "--masters names another cluster than %s; on a master, "
			       "`dcos-node install token` prints what to enter",
			       s->token ? "the token's" : "this machine's");
	return err_set(e, E_TIMEOUT, "no master of --masters answers, and the services keep trying; "
		       "start the masters, open their TCP port %d (there: `dcos-node install "
		       "--cluster-network RANGE`), or repeat with other --masters",
		       RPC_PORT_MASTER);
}

/* A JOIN without a certificate request only checks the token. */
int join_check_token(const struct settings *s, enum machine_kind k, struct err *e)
{
	AUTO_BUF struct buf request = BUF_INIT;
	struct node_config config = { .masters = s->masters };
	struct node n = { .config = &config };
	struct join_token token;
	char host[128] = "";
	(void)gethostname(host, sizeof(host) - 1);
	dcos_JoinRequest in = { .token = token.text, .has_master = true, .master = has_master(k),
				.wanted_node = s->node ? s->node : host };
	if (!find_cluster(s, &token) || pb_write(dcos_JoinRequest_fields, &in, &request, NULL) != 0)
		return 0;
	for (size_t i = 0; i < node_master_count(&n); i++) {
		struct sock_addr master;
		struct err why = { 0 };
		if (node_master_addr(&n, i, &master, &why) == 0)
			greet(&master, token.ca_sha256, buf_view(&request), &why);
		if (why.code == E_NOTLEADER)
			greet(&master, token.ca_sha256, buf_view(&request), &why);
		if (why.code == E_CONFLICT)
			return err_set(e, E_CONFLICT, "nothing was changed, because %s", why.text);
		if (why.code == E_DENIED)
			return err_set(e, E_DENIED, "--join: %.*s; on a master, `dcos-node install token %s` prints one",
				       (int)strcspn(why.text, ";"), why.text, machine_kind_word(k));
	}
	return 0;
}
