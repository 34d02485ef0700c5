/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Applies IAM changes. The leader proposes a change itself; other masters forward it. The client
 * gets its reply only after this master has applied the change, so it reads its own writes.
 */
#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/quorum/leadership.h"
#include "roles/node/access/tenant.h"

#define CHANGE_TIMEOUT_US (10 * SEC)
#define POLL_US (10 * MSEC)

static void ask_free(struct iam_ask *ask)
{
	iam_commit_cancel(&ask->commit);
	rpc_call_cancel(&ask->forward);
	store_fresh_cancel(&ask->fresh);
	loop_timer_stop(&ask->poll);
	list_remove(&ask->link);
	free(ask);
}

static void on_gone(struct http_req *r) { ask_free(r->user); }

static void finish(struct iam_ask *ask, const struct err *e)
{
	struct http_req *r = ask->req;
	void (*fn)(struct http_req *r, void *arg, const struct err *e) = ask->done;
	void *arg = ask->arg;
	r->gone = NULL;
	r->user = NULL;
	ask_free(ask);
	fn(r, arg, e);
}

static void on_fresh(struct store_fresh *f, const struct err *e) { finish(container_of(f, struct iam_ask, fresh), e); }

static void on_committed(struct iam_commit *c, const struct err *e) { finish(container_of(c, struct iam_ask, commit), e); }

static void on_forwarded(struct rpc_call *c, struct str reply UNUSED, const struct err *e)
{
	struct iam_ask *ask = container_of(c, struct iam_ask, forward);
	if (e->code != 0)
		finish(ask, e);
	else
		store_freshen(ask->iam->master->store, CHANGE_TIMEOUT_US, &ask->fresh, on_fresh);
}

static struct iam_ask *ask_new(struct http_req *r, void *arg, void (*done)(struct http_req *r, void *arg, const struct err *e))
{
	struct iam_ask *ask = xcalloc(1, sizeof(*ask));
	ask->iam = r->arg;
	ask->req = r;
	ask->arg = arg;
	ask->done = done;
	list_push(&ask->iam->asks, &ask->link);
	r->user = ask;
	r->gone = on_gone;
	return ask;
}

void iam_freshen(struct http_req *r, void *arg, void (*done)(struct http_req *r, void *arg, const struct err *e))
{
	struct iam_ask *ask = ask_new(r, arg, done);
	store_freshen(ask->iam->master->store, CHANGE_TIMEOUT_US, &ask->fresh, on_fresh);
}

static void poll_root_token(struct loop_timer *t)
{
	struct iam_ask *ask = container_of(t, struct iam_ask, poll);
	struct loop *loop = ask->iam->master->node.loop;
	if (keys_root_token_pending(ask->iam->keys) && loop_now_us(loop) < ask->until_us)
		loop_timer_start(loop, t, POLL_US, poll_root_token);
	else
		finish(ask, &(struct err){ 0 });
}

void iam_await_root_token(struct http_req *r,
			  void (*done)(struct http_req *r, void *arg, const struct err *e))
{
	struct iam_ask *ask = ask_new(r, NULL, done);
	struct loop *loop = ask->iam->master->node.loop;
	ask->until_us = loop_now_us(loop) + CHANGE_TIMEOUT_US;
	loop_timer_start(loop, &ask->poll, 0, poll_root_token);
}

static int check_room(struct iam *iam, const iam_Change *c, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = store_read(iam->master->store, &txn, e);
	return rc == 0 ? iam_check_room(txn, access_facts(iam->access)->count, c->kind, e) : rc;
}

void iam_change(struct http_req *r, const iam_Change *c, void *arg, void (*done)(struct http_req *r, void *arg, const struct err *e))
{
	AUTO_BUF struct buf payload = BUF_INIT;
	struct iam_ask *ask = ask_new(r, arg, done);
	struct master *m = ask->iam->master;
	struct err e = { 0 };
	struct rpc_peer *leader = leadership_peer(m->lead);
	if (check_room(ask->iam, c, &e) != 0 || pb_write(iam_Change_fields, c, &payload, &e) != 0) {
		finish(ask, &e);
	} else if (store_leads(m->store)) {
		iam_commit_start(ask->iam, &ask->commit, buf_view(&payload), CHANGE_TIMEOUT_US, on_committed);
	} else if (leader) {
		rpc_call_start(leader, &ask->forward, dcos_Method_IAM_CHANGE, buf_view(&payload), CHANGE_TIMEOUT_US, on_forwarded);
	} else {
		(void)err_set(&e, E_NOTLEADER, "no master leads now; try again in a moment");
		finish(ask, &e);
	}
}

/* ---- on the leader, for other masters ---- */

struct foreign {
	struct list link;
	struct rpc_req *req;
	struct iam_commit commit;
};

static void on_foreign(struct iam_commit *c, const struct err *e)
{
	struct foreign *f = container_of(c, struct foreign, commit);
	if (f->req && e->code != 0)
		rpc_fail(f->req, e);
	else if (f->req)
		rpc_reply(f->req, STR(""));
	list_remove(&f->link);
	free(f);
}

void iam_change_encoded(struct iam *iam, struct str change, struct rpc_req *req)
{
	struct foreign *f = xcalloc(1, sizeof(*f));
	f->req = req;
	list_push(&iam->foreign, &f->link);
	iam_commit_start(iam, &f->commit, change, CHANGE_TIMEOUT_US, on_foreign);
}

static void serve_change(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	if (req)
		iam_change_encoded(m->iam, payload, req);
}

const struct rpc_method iam_rpc_methods[] = {
	{ dcos_Method_IAM_CHANGE, "iam-change", serve_change, "rpc:state-write" },
};
const size_t iam_rpc_method_count = ARRAY_LEN(iam_rpc_methods);

void iam_changes_cancel(struct iam *iam)
{
	for (struct list *link; (link = list_pop(&iam->asks));)
		ask_free(list_entry(link, struct iam_ask, link));
	for (struct list *link; (link = list_pop(&iam->foreign));) {
		struct foreign *f = list_entry(link, struct foreign, link);
		iam_commit_cancel(&f->commit);
		free(f);
	}
}

/* ---- reads ---- */

struct iam_reading {
	int (*write)(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e);
};

static void read_fresh(struct http_req *r, void *arg, const struct err *failure)
{
	const struct iam_reading *reading = arg;
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e = *failure;
	if (e.code == 0 && store_read(((struct iam *)r->arg)->master->store, &txn, &e) == 0 && reading->write(r, txn, &w, &e) == 0)
		iam_reply_json(r, 200, &out);
	else
		iam_reply_err(r, &e);
}

void iam_reply_read(struct http_req *r, int (*write)(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e))
{
	struct iam_reading *reading = arena_new(&r->arena, struct iam_reading);
	reading->write = write;
	iam_freshen(r, reading, read_fresh);
}
