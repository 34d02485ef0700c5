/* SPDX-License-Identifier: Apache-2.0 */
/* Forwards ZooKeeper changes, session pings and inquiries from followers to the leader by RPC. */
#include "proto/cluster.pb.h"
#include "roles/master/quorum/leadership.h"
#include "roles/master/zookeeper/zookeeper_int.h"

/* ---- follower side ---- */

static void on_answer(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct zk_ask *a = container_of(call, struct zk_ask, rpc);
	a->done(a, reply, e);
}

static bool ask(void *ctx, struct zk_ask *a, uint32_t method, struct str payload, int64_t timeout_us)
{
	struct master *m = ctx;
	struct rpc_peer *leader = leadership_peer(m->lead);
	if (leader)
		rpc_call_start(leader, &a->rpc, method, payload, timeout_us, on_answer);
	return leader != NULL;
}

static void forget(void *ctx, struct zk_ask *a)
{
	(void)ctx;
	rpc_call_cancel(&a->rpc);
}

struct zk_link zk_link_of(struct master *m) { return (struct zk_link){ m, ask, forget }; }

/* ---- leader side ---- */

struct asked_leader {
	struct zk_foreign foreign;
	struct rpc_req *req;
	struct zk_inquiry inquiry;
};

static void on_done(struct zk_foreign *f, struct str reply, const struct err *e)
{
	struct asked_leader *a = container_of(f, struct asked_leader, foreign);
	zk_inquiry_cancel(&a->inquiry);
	if (e->code != 0)
		rpc_fail(a->req, e);
	else
		rpc_reply(a->req, reply);
	free(a);
}

typedef void serve_fn(struct zookeeper *zk, struct zk_foreign *f, struct str payload,
		      void (*done)(struct zk_foreign *f, struct str reply, const struct err *e));

static void serve(struct rpc_peer *p, struct rpc_req *req, struct str payload, serve_fn *fn)
{
	struct master *m = rpc_peer_arg(p);
	if (!req)
		return;
	struct asked_leader *a = xcalloc(1, sizeof(*a));
	a->req = req;
	fn(m->zookeeper, &a->foreign, payload, on_done);
}

static void on_identified(struct zk_inquiry *q, const struct err *e)
{
	zk_foreign_end(&container_of(q, struct asked_leader, inquiry)->foreign, STR(""), e);
}

static void relay_inquiry(struct zookeeper *zk, struct zk_foreign *f, struct str payload,
			  void (*done)(struct zk_foreign *f, struct str reply, const struct err *e))
{
	struct asked_leader *a = container_of(f, struct asked_leader, foreign);
	zk_foreign_begin(zk, f, done);
	zk_inquiry_start(&a->inquiry, zk->master, payload, true, on_identified);
}

static void on_inquiry(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	serve(p, req, payload, relay_inquiry);
}

static void on_change(struct rpc_peer *p, struct rpc_req *req, struct str payload) { serve(p, req, payload, zk_serve_change); }
static void on_pulse(struct rpc_peer *p, struct rpc_req *req, struct str payload) { serve(p, req, payload, zk_serve_pulse); }

const struct rpc_method zookeeper_rpc_methods[] = {
	{ dcos_Method_ZOOKEEPER_CHANGE, "zookeeper-change", on_change, "rpc:state-write" },
	{ dcos_Method_ZOOKEEPER_PULSE,  "zookeeper-pulse",  on_pulse,  "rpc:state-write" },
	{ dcos_Method_SERVICE_CONNECTION, "service-connection", on_inquiry, "rpc:state-read" },
};
const size_t zookeeper_rpc_method_count = ARRAY_LEN(zookeeper_rpc_methods);
