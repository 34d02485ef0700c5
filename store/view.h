/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The node's view of what is running now: a non-durable LMDB file that all processes of a node map.
 * One process holds the writer lock. On a node with a master, the master claims the view and the
 * previous writer releases it; elsewhere the first role to take the lock subscribes to the leader.
 *
 * Tables are dcos.ViewTable, and values are messages of proto/cluster.proto. The view's version is
 * (term, seq), and a bounded change log makes deltas resumable. inotify wakes readers in other
 * processes.
 *
 * A master that follows subscribes to the leader's whole view, and serves it to its own nodes
 * (view_sync.c). A new leader publishes the last known tasks first, and nodes delete nothing until
 * its recovery has ended. view_applied.c finds out when a change is in effect on every node.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/loop/loop.h"
#include "net/rpc.h"
#include "store/kv.h"

struct view;
struct view_version { uint64_t term, seq; };

/*
 * Open the view, creating the directory if needed. A view that is damaged, has another format or
 * predates this boot is replaced by an empty one.
 */
int view_open(struct loop *l, const char *dir, struct view **out, struct err *e);
void view_close(struct view *v);                      /* NULL ok; staged changes are flushed */

/* ---- reading ---- */
struct view_version view_version(struct view *v);
struct view_version view_version_in(struct kv_txn *txn);      /* that of a snapshot; zero on error */
/* A snapshot; end with kv_abort. */
int view_begin(struct view *v, struct kv_txn **out, struct err *e);
int view_get(struct kv_txn *txn, int table, struct str key, struct str *out, struct err *e);
int view_each(struct kv_txn *txn, int table, bool (*fn)(void *arg, struct str key, struct str value), void *arg, struct err *e);
size_t view_count(struct view *v, int table);         /* its rows; 0 on error */
/* fn runs on the loop whenever the view has changed, and once soon after the watch starts. */
struct view_watch { struct list link; void (*fn)(struct view_watch *w); };
void view_watch(struct view *v, struct view_watch *w, void (*fn)(struct view_watch *w));
void view_watch_stop(struct view_watch *w);
/*
 * Call fn for each change after `from`, in order; value.p is NULL for a removed row. *out_now is
 * the version reached. E_NOTFOUND if `from` is no longer in the log or has another term: use
 * view_each instead.
 */
int view_changes(struct kv_txn *txn, struct view_version from,
		 void (*fn)(void *arg, int table, struct str key, struct str value), void *arg,
		 struct view_version *out_now, struct err *e);

/* ---- writing (holder of the lock only) ---- */
bool view_try_lock(struct view *v);                   /* false: held elsewhere; acquired when that process exits */
/*
 * Take the lock as the master: other processes of this node release it, and changes stay staged
 * until they have. E_BUSY.
 */
int view_claim(struct view *v, struct err *e);
bool view_writes(const struct view *v);               /* this process holds the lock */
/*
 * Call fn (or nothing, if NULL) on the loop when the lock is acquired after view_try_lock returned
 * false. Replaces any earlier fn.
 */
void view_on_lock(struct view *v, void (*fn)(void *arg), void *arg);
/*
 * Begin a new term without removing anything. After recovery, view_sweep removes the rows that were
 * not put again. Followers keep rows that it lacks until a sweep settles it (`settles` in view.c).
 */
void view_new_term(struct view *v, uint64_t term);
/* Staged; an equal value is not a change. One over LIMIT_VIEW_ENTRY_BYTES removes the row, with an error in the log. */
void view_put(struct view *v, int table, struct str key, struct str value);
void view_del(struct view *v, int table, struct str key);
void view_keep(struct view *v, int table, struct str key);     /* like putting the existing row again, if any */
void view_sweep(struct view *v, int table);           /* remove what was not put in this term */
/*
 * Commit the staged changes in one transaction now. Otherwise that happens at the end of the loop
 * iteration.
 */
int view_flush(struct view *v, struct err *e);

/* ---- waiting until the view is in effect ---- */
/*
 * For the writer: `done` runs later on the loop, once everything staged so far is in effect on all
 * subscribers, their processes that called view_applier_start, and their own subscribers; or after
 * bound_us (at most a second). A subscriber that does not answer within a second is not waited for
 * until it answers again. The caller provides the storage.
 */
struct view_wait { struct list link; uint64_t round; int64_t due_us; void (*done)(struct view_wait *w); };
void view_wait_start(struct view *v, struct view_wait *w, int64_t bound_us, void (*done)(struct view_wait *w));
void view_wait_cancel(struct view_wait *w);           /* harmless after `done` */

/* A reader that must confirm that the view is in effect. Private to store/. */
struct view_child {
	struct list link;
	char *name;
	void (*ask)(struct view_child *c, uint64_t round);    /* NULL: not connected */
	uint64_t acked, late_at;
	int64_t lost_us;
};

/*
 * Registers this process as one that puts the view into effect (names, VIPs). On `ask` it must
 * apply the view's current contents and then call view_applied with the same round, at once or
 * later. At most one per process. The caller provides the storage.
 */
struct view_applier {
	struct view_child child;
	struct view *view;
	const char *name;
	void (*ask)(struct view_applier *a, uint64_t round);
	uint64_t round;
	struct loop_defer asked;
};
void view_applier_start(struct view *v, struct view_applier *a, const char *name,
			void (*ask)(struct view_applier *a, uint64_t round));
void view_applier_stop(struct view_applier *a);       /* harmless when not started */
void view_applied(struct view_applier *a, uint64_t round);

/* ---- over RPC ---- */
/* Master side: serve VIEW_SUBSCRIBE; call from the method's handler. Deltas follow each flush. */
void view_serve(struct view *v, struct rpc_peer *p, struct rpc_req *req, struct str payload);
void view_on_applied(struct view *v, struct rpc_peer *p, struct str payload);    /* VIEW_APPLIED */
void view_serve_closed(struct view *v, struct rpc_peer *p);      /* from the handlers' closed(), on either side */
/*
 * Follower side: subscribe over p, and handle VIEW_DELTA payloads. Call again for each new
 * connection, which replaces the previous one. While another process of the node holds the lock,
 * the subscription waits; it starts when that process exits.
 */
void view_subscribe(struct view *v, struct rpc_peer *p, bool all, const char *node, const char *role);
void view_on_delta(struct view *v, struct rpc_peer *p, struct str payload);
void view_on_ask(struct view *v, struct rpc_peer *p, struct str payload);        /* VIEW_ASK */
