/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/recorder.h"

#include <libgen.h>

#include "net/base/log.h"
#include "roles/log/metrics/tally_file.h"
#include "roles/node/node.h"

#define WAITING_MAX 16384 /* bounds the memory while the disk hangs */
#define RETRIED_MAX 4096  /* 6 MB: a night of six services */
#define RETRIED_US  DAY   /* after two days, a tally would overwrite a newer row */

struct recording {
	struct list link;
	enum recording_kind { RECORD_SAMPLE, RECORD_TALLY, RECORD_PRUNING } kind;
	char *path; /* owned */
	bool has_failed;
	union {
		struct {
			struct series_head head;
			struct series_sample sample;
		};
		struct app_tally tally;
		struct {
			int64_t max_bytes;
			size_t removed;
		};
	};
};

struct recorder {
	struct loop *loop;
	struct list waiting;
	size_t waiting_count;
	struct map tallies; /* "MINUTE PATH" -> the waiting struct recording */
	struct recorder_trouble trouble;
	struct loop_defer start;
	struct work work;
	bool is_writing; /* the worker owns the next two members */
	struct list batch;
	struct err batch_err;
};

/* ---- on the worker ---- */

static int carry_out(struct recording *x, struct err *e)
{
	if (x->kind == RECORD_SAMPLE)
		return series_add(x->path, &x->head, &x->sample, e);
	if (x->kind == RECORD_TALLY)
		return tally_file_add(x->path, &x->tally, e);
	x->removed = series_prune(x->path, x->max_bytes);
	return 0;
}

static void batch_run(struct work *work)
{
	struct recorder *r = container_of(work, struct recorder, work);
	list_each(&r->batch, it) {
		struct recording *x = list_entry(it, struct recording, link);
		struct err e = { 0 };
		int rc = carry_out(x, &e);
		if (rc == E_NOTFOUND) {
			AUTO_FREE char *path = xstrdup(x->path);
			rc = node_mkdirs(dirname(path), 0700, &e) != 0 ? e.code : carry_out(x, &e);
		}
		x->has_failed = rc != 0;
		if (x->has_failed)
			r->batch_err = e;
	}
}

/* ---- the queue ---- */

static void free_all(struct list *recordings)
{
	for (struct list *it; (it = list_pop(recordings));) {
		struct recording *x = list_entry(it, struct recording, link);
		free(x->path);
		free(x);
	}
}

/* Returns NULL if the queue is full. */
static struct recording *enqueue(struct recorder *r, enum recording_kind kind, const char *path)
{
	if (r->waiting_count == WAITING_MAX) {
		(void)err_set(&r->trouble.err, E_BUSY, "the disk does not finish its writes");
		r->trouble.lost++;
		return NULL;
	}
	struct recording *x = xcalloc(1, sizeof(*x));
	x->kind = kind;
	x->path = xstrdup(path);
	list_push(&r->waiting, &x->link);
	r->waiting_count++;
	return x;
}

static void enqueue_tally(struct recorder *r, const char *path, const struct app_tally *t)
{
	AUTO_FREE char *key = xasprintf("%u %s", t->first_sec / 60, path);
	struct recording *x = map_find_c(&r->tallies, key);
	if (!x && (x = enqueue(r, RECORD_TALLY, path)))
		(void)map_put_c(&r->tallies, key, x);
	if (x)
		tally_merge(&x->tally, t);
}

static void settle(struct recorder *r, const struct recording *x)
{
	if (x->kind == RECORD_PRUNING && x->removed > 0)
		LOG(INFO, "metrics of old containers removed", "count=%zu", x->removed);
	if (!x->has_failed)
		return;
	r->trouble.err = r->batch_err;
	if (x->kind == RECORD_TALLY && r->waiting_count < RETRIED_MAX &&
	    loop_unix_us(r->loop) - x->tally.first_sec * SEC < RETRIED_US)
		enqueue_tally(r, x->path, &x->tally);
	else
		r->trouble.lost++;
}

static void recorder_on_start(struct loop_defer *d);

static void batch_on_done(struct work *work)
{
	struct recorder *r = container_of(work, struct recorder, work);
	r->is_writing = false;
	if (work->cancelled) {
		recorder_free(r);
		return;
	}
	if (r->waiting_count > 0) /* retries alone start no batch */
		loop_defer(r->loop, &r->start, recorder_on_start);
	list_each(&r->batch, it)
		settle(r, list_entry(it, struct recording, link));
	free_all(&r->batch);
}

static void recorder_on_start(struct loop_defer *d)
{
	struct recorder *r = container_of(d, struct recorder, start);
	if (r->is_writing)
		return;
	for (struct list *it; (it = list_pop(&r->waiting));)
		list_push(&r->batch, it);
	map_clear(&r->tallies);
	r->waiting_count = 0;
	r->is_writing = true;
	work_submit(r->loop, &r->work, batch_run, batch_on_done);
}

void recorder_add_sample(struct recorder *r, const char *path, const struct series_head *head,
			 const struct series_sample *s)
{
	struct recording *x = enqueue(r, RECORD_SAMPLE, path);
	if (x) {
		x->head = *head;
		x->sample = *s;
	}
	loop_defer(r->loop, &r->start, recorder_on_start);
}

void recorder_add_tally(struct recorder *r, const char *path, const struct app_tally *t)
{
	enqueue_tally(r, path, t);
	loop_defer(r->loop, &r->start, recorder_on_start);
}

void recorder_prune(struct recorder *r, const char *dir, int64_t max_bytes)
{
	struct recording *x = enqueue(r, RECORD_PRUNING, dir);
	if (x)
		x->max_bytes = max_bytes;
	loop_defer(r->loop, &r->start, recorder_on_start);
}

struct recorder_trouble recorder_take_trouble(struct recorder *r)
{
	const struct recorder_trouble trouble = r->trouble;
	r->trouble = (struct recorder_trouble){ 0 };
	return trouble;
}

struct recorder *recorder_new(struct loop *l)
{
	struct recorder *r = xcalloc(1, sizeof(*r));
	r->loop = l;
	list_init(&r->waiting);
	list_init(&r->batch);
	return r;
}

void recorder_free(struct recorder *r)
{
	if (!r)
		return;
	loop_defer_cancel(&r->start);
	if (r->is_writing && !work_cancel(&r->work))
		return; /* batch_on_done calls this again */
	free_all(&r->waiting);
	free_all(&r->batch);
	map_fini(&r->tallies);
	free(r);
}
