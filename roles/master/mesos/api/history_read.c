/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Loads past tasks on a new leader. This starts after it begins to serve and reads a few rows per
 * turn, so that hundreds of thousands of ended tasks do not delay the running ones. Unreadable rows
 * are skipped.
 */
#include "net/base/log.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/history.h"
#include "roles/master/mesos/model/registry.h"

#define ROWS 50                        /* per turn: about a millisecond */
#define PAUSE_US (10 * MSEC)

struct history_reading {
	struct mesos *ms;
	size_t rows;
};

static bool read_row(void *arg, struct str key, struct str value)
{
	struct history_reading *r = arg;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_PastTask row;
	struct err e = { 0 };
	if (r->ms->history_key && str_eq_c(key, r->ms->history_key))
		return true;
	if (pb_read(&arena, rec_PastTask_fields, value, &row, &e) == 0)
		history_load_task(r->ms->model, &row);
	else
		LOG(WARN, "past task not readable", "key=" STR_FMT " reason=%s", STR_ARG(key), e.text);
	free(r->ms->history_key);
	r->ms->history_key = str_dup(key);
	return ++r->rows < ROWS;
}

static void on_past(struct loop_timer *t)
{
	struct mesos *ms = container_of(t, struct mesos, past);
	struct history_reading r = { .ms = ms };
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	(void)mesos_enter(ms);
	int rc = store_read(ms->master->store, &txn, &e);
	if (rc == 0)
		rc = kv_each(txn, &registry_past_tasks, str_of(ms->history_key ? ms->history_key : ""), read_row, &r, &e);
	if (rc != 0)
		LOG(WARN, "history not read to its end", "reason=%s", e.text);
	else if (r.rows == ROWS)
		loop_timer_start(ms->loop, &ms->past, PAUSE_US, on_past);
}

void history_read_start(struct mesos *ms) { loop_timer_start(ms->loop, &ms->past, PAUSE_US, on_past); }

void history_read_stop(struct mesos *ms)
{
	loop_timer_stop(&ms->past);
	free(ms->history_key);
	ms->history_key = NULL;
}
