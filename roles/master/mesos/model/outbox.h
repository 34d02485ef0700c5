/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The model's queue of actions ("acts"). The model appends them in order; turn.c executes them once
 * per turn, and tests inspect them. Messages are encoded when queued, so no payload points into the
 * model. Pure.
 */
#pragma once

#include <pb.h>

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"

struct pending;
struct sched;

enum act_kind {
	ACT_EVENT,       /* sched, payload: mesos.v1.scheduler.Event */
	ACT_CLOSE,       /* sched, payload: reason as text; notifies the session's owner */
	ACT_SEND,        /* conn, number: dcos.Method, payload */
	ACT_PING,        /* conn: call AGENT_PING, then agents_pong */
	ACT_ASK,         /* key: agent ID, conn or NULL: probe its machine, then agents_answered */
	ACT_DROP,        /* conn: close it */
	ACT_REPLY,       /* req, payload */
	ACT_FAIL,        /* req, number: error code, payload: error text */
	ACT_PROPOSE,     /* number: rec.Op, payload, pending: the waiter or NULL */
	ACT_VIEW_PUT,    /* number: dcos.ViewTable, key, payload */
	ACT_VIEW_DEL,    /* number, key */
	ACT_VIEW_KEEP,   /* number, key: the row is up to date */
	ACT_VIEW_SWEEP,  /* number */
	ACT_VIEW_AWAIT,  /* number: passed to tasks_in_effect once all nodes have applied the earlier view changes */
	ACT_VISIBLE,     /* sched, payload: ID of a task that all nodes can now reach */
	ACT_DRAIN,       /* a drain has begun or ended */
	ACT_OPERATOR,    /* payload: mesos.v1.master.Event for operator API subscribers */
};

struct act {
	enum act_kind kind;
	int number;
	void *to;                /* struct conn, struct sched, or a request of turn.c */
	struct pending *pending;
	bool names_secrets;      /* ACT_SEND: a dcos.TaskLaunch that needs secret values */
	struct str key, payload; /* in the outbox's arena */
};

struct outbox {
	struct arena arena;
	struct act *v;           /* owned */
	size_t count, cap;
	struct buf scratch;      /* the message being encoded */
};

#define OUTBOX_INIT { .arena = ARENA_INIT, .scratch = BUF_INIT }
void outbox_fini(struct outbox *o);
/* empties it, keeping some memory for the next turn */
void outbox_reset(struct outbox *o);
void outbox_put(struct outbox *o, struct act act);      /* key and payload must already be in the arena */
/* Encodes a message into the outbox's arena. It must be complete and of bounded size. */
struct str outbox_encode(struct outbox *o, const pb_msgdesc_t *fields, const void *msg);
/* Builds a message from parts between outbox_begin and outbox_end; see pb_put_encoded. */
struct buf *outbox_begin(struct outbox *o);
struct str outbox_end(struct outbox *o);
void part_write(struct buf *out, const pb_msgdesc_t *fields, const void *part);
struct str outbox_text(struct outbox *o, const char *text);
