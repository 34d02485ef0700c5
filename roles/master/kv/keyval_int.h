/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Internals of the key-value service. call.c runs calls, lease.c expires keys, watch.c streams
 * changes, api.c serves HTTP.
 */
#pragma once

#include "roles/master/kv/call.h"
#include "roles/master/kv/keyval.h"
#include "roles/master/kv/table.h"

struct keyval {
	struct master *master;           /* borrowed */
	const struct access_door *router_door, *mesos_door;  /* borrowed */
	struct loop *loop;               /* borrowed */
	struct list calls;               /* struct call */
	size_t call_count;
	struct list spare;               /* struct call: free list */
	size_t spare_count;
	struct list watches;             /* struct key_watch */
	size_t watch_count;
	struct loop_defer pump;
	struct loop_timer beat, again, more;     /* timers of the watches */
	struct leases *leases;           /* owned; NULL unless this master leads */
};

/* ---- watch.c ---- */

struct watch_sink {
	bool (*send)(void *arg, const keyval_Events *ev);    /* false: full; call watch_go_on once drained */
	void (*ended)(void *arg, const struct err *e);       /* the watch has been freed */
	bool (*full)(void *arg);                             /* polled while the sink is full */
	void *arg;
};
struct key_watch;
/*
 * Starts a watch after revision *since (NULL: from now). E_NOTFOUND: those changes are no longer
 * kept. E_INVALID, E_BUSY.
 */
int watch_new(struct keyval *kv, struct str prefix, const uint64_t *since, struct watch_sink sink, struct key_watch **out, struct err *e);
void watch_free(struct key_watch *w);        /* NULL ok; no further callbacks */
void watch_go_on(struct key_watch *w);
uint64_t watch_index(const struct key_watch *w);     /* last index delivered */
void watch_start(struct keyval *kv);
void watch_stop(struct keyval *kv);      /* ends all watches */
void watch_rpc(struct rpc_peer *p, struct rpc_req *req, struct str payload);

/* ---- lease.c ---- */

void leases_start(struct keyval *kv);
void leases_lead(struct keyval *kv, bool leads);
