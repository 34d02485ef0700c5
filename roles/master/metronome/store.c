/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metronome's tables and its single command in the replicated store. Keys are the job id,
 * "job/run", and "job/outcome/end-TIME/run", which sorts a job's history by when the runs ended. Job
 * and run ids contain no slash.
 */
#include "net/base/log.h"
#include "net/limits.h"
#include "roles/master/metronome/metronome_int.h"

static const struct kv_table meta_table = { .name = "metronome", .version = 1 };
static const struct kv_table job_table = { .name = "metronome.jobs", .version = 1 };
static const struct kv_table run_table = { .name = "metronome.runs", .version = 1 };
static const struct kv_table history_table = { .name = "metronome.history", .version = 1 };
static const struct kv_table count_table = { .name = "metronome.counts", .version = 1 };
const struct kv_table *const metronome_tables[] = {
	[TABLE_META] = &meta_table, [TABLE_JOBS] = &job_table, [TABLE_RUNS] = &run_table, [TABLE_HISTORY] = &history_table,
	[TABLE_COUNTS] = &count_table, NULL,
};

#define OUTCOMES 3

static int put_row(struct kv_txn *txn, const struct kv_table *t, struct str key, const pb_msgdesc_t *desc, const void *row, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	int rc = pb_write(desc, row, &bytes, e);
	return rc == 0 ? kv_put(txn, t, key, buf_view(&bytes), e) : rc;
}

/* ---- the command ---- */

struct first { struct arena *arena; struct str prefix, key; };

static bool on_first(void *arg, struct str key, struct str value)
{
	struct first *f = arg;
	(void)value;
	if (str_starts(key, f->prefix))
		f->key = str_n(arena_str(f->arena, key), key.len);
	return false;
}

/* Finds the first key with this prefix; out->p is NULL if there is none. */
static int first_row(struct kv_txn *txn, struct arena *a, const struct kv_table *t, const char *prefix, struct str *out, struct err *e)
{
	struct first f = { .arena = a, .prefix = str_of(prefix) };
	int rc = kv_each(txn, t, f.prefix, on_first, &f, e);
	*out = f.key;
	return rc;
}

static int remove_below(struct kv_txn *txn, struct arena *a, const struct kv_table *t, const char *prefix, struct err *e)
{
	struct str key;
	int rc;
	while ((rc = first_row(txn, a, t, prefix, &key, e)) == 0 && key.p)
		if ((rc = kv_del(txn, t, key, e)) != 0)
			break;
	return rc;
}

static int remove_job(struct kv_txn *txn, struct arena *a, const char *id, struct err *e)
{
	const char *below = arena_printf(a, "%s/", id);
	int rc = kv_del(txn, &job_table, str_of(id), e);
	if (rc == 0)
		rc = remove_below(txn, a, &run_table, below, e);
	if (rc == 0)
		rc = remove_below(txn, a, &history_table, below, e);
	return rc == 0 ? kv_del(txn, &count_table, str_of(id), e) : rc;
}

static int read_counts(struct kv_txn *txn, struct arena *a, const char *id, metronome_Counts *out, struct err *e)
{
	struct str bytes;
	*out = (metronome_Counts){ .has_success = false };
	int rc = kv_get(txn, &count_table, str_of(id), &bytes, e);
	if (rc == 0)
		rc = pb_read(a, metronome_Counts_fields, bytes, out, e);
	if (out->kept_count < OUTCOMES) {
		out->kept = arena_array(a, int64_t, OUTCOMES);
		out->kept_count = OUTCOMES;
	}
	return rc == E_NOTFOUND ? 0 : rc;
}

static void count(metronome_Counts *c, metronome_Outcome outcome, int64_t unix_us)
{
	if (outcome == metronome_Outcome_SUCCESS) {
		c->has_success = c->has_last_success_us = true;
		c->success++;
		c->last_success_us = unix_us;
	} else if (outcome == metronome_Outcome_FAILURE) {
		c->has_failure = c->has_last_failure_us = true;
		c->failure++;
		c->last_failure_us = unix_us;
	} else {
		c->has_missed = true;
		c->missed++;
	}
	c->kept[outcome]++;
}

static int end_run(struct kv_txn *txn, struct arena *a, const metronome_Ended *ended, struct err *e)
{
	struct str bytes, oldest;
	metronome_Counts c;
	size_t outcome = (size_t)ended->outcome;
	int rc = kv_get(txn, &job_table, str_of(ended->job_id), &bytes, e);
	if (rc == E_NOTFOUND)
		return 0;                  /* removed meanwhile */
	if (rc == 0)
		rc = kv_del(txn, &run_table, str_of(arena_printf(a, "%s/%s", ended->job_id, ended->past->id)), e);
	if (rc == 0)
		rc = read_counts(txn, a, ended->job_id, &c, e);
	if (rc != 0)
		return rc;
	const char *prefix = arena_printf(a, "%s/%zu/", ended->job_id, outcome);
	const char *key = arena_printf(a, "%send-%016lld/%s", prefix, (long long)ended->past->finished_us,
				       ended->past->id);
	rc = put_row(txn, &history_table, str_of(key), metronome_Past_fields, ended->past, e);
	count(&c, ended->outcome, ended->past->finished_us);
	if (rc == 0 && c.kept[outcome] > LIMIT_JOB_HISTORY) {
		rc = first_row(txn, a, &history_table, prefix, &oldest, e);
		if (rc == 0 && oldest.p)
			rc = kv_del(txn, &history_table, oldest, e);
		c.kept[outcome]--;
	}
	return rc == 0 ? put_row(txn, &count_table, str_of(ended->job_id), metronome_Counts_fields, &c, e) : rc;
}

static int put_run(struct kv_txn *txn, struct arena *a, const metronome_Run *r, struct err *e)
{
	struct str bytes;
	int rc = kv_get(txn, &job_table, str_of(r->job_id), &bytes, e);
	if (rc == E_NOTFOUND)
		return 0;                  /* removed meanwhile */
	return rc != 0 ? rc : put_row(txn, &run_table, str_of(arena_printf(a, "%s/%s", r->job_id, r->id)), metronome_Run_fields, r, e);
}

static int apply(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply, struct err *e)
{
	metronome_Change c;
	int rc = pb_read(ctx->arena, metronome_Change_fields, payload, &c, e);
	(void)reply;
	if (rc == 0 && c.framework_id)
		rc = kv_put(txn, &meta_table, JOB_META_KEY, str_of(c.framework_id), e);
	for (size_t i = 0; rc == 0 && i < c.removed_count; i++)
		rc = remove_job(txn, ctx->arena, c.removed[i], e);
	for (size_t i = 0; rc == 0 && i < c.jobs_count; i++)
		rc = put_row(txn, &job_table, str_of(c.jobs[i].id), metronome_Job_fields, &c.jobs[i], e);
	for (size_t i = 0; rc == 0 && i < c.runs_count; i++)
		rc = put_run(txn, ctx->arena, &c.runs[i], e);
	for (size_t i = 0; rc == 0 && i < c.ended_count; i++)
		rc = c.ended[i].past ? end_run(txn, ctx->arena, &c.ended[i], e) : 0;
	return rc;
}

static const struct op_row ops[] = {
	/* number               name         level  apply */
	{ rec_Op_OP_METRONOME, "metronome", 3,     apply },
};

void job_store_register(struct metronome *me) { store_register(me->store, metronome_tables, ops, ARRAY_LEN(ops), me); }

/* ---- proposing ---- */

static void change_free(struct job_change *c)
{
	list_remove(&c->link);
	arena_fini(&c->arena);
	free(c);
}

static void on_answer(struct propose *p, struct str reply, const struct err *e)
{
	struct job_change *c = container_of(p, struct job_change, propose);
	(void)reply;
	if (c->done)
		c->done(c, e);
	else if (e->code != 0)
		LOG(WARN, "change of scheduled jobs not recorded", "error=\"%s\"", e->text);
	change_free(c);
}

struct job_change *job_store_change(struct metronome *me, const metronome_Change *what, void (*done)(struct job_change *c, const struct err *e), void *arg)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct job_change *c = xcalloc(1, sizeof(*c));
	struct err e = { 0 };
	c->me = me;
	c->done = done;
	c->arg = arg;
	arena_init(&c->arena, ARENA_MAX_DEFAULT);
	list_push(&me->changes, &c->link);
	int rc = pb_write(metronome_Change_fields, what, &bytes, &e);
	assert(rc == 0);           /* no required fields; the store enforces LIMIT_OP_BYTES */
	store_propose(me->store, rec_Op_OP_METRONOME, buf_view(&bytes), STORE_TIMEOUT_US, &c->propose, on_answer);
	return c;
}

void job_store_cancel(struct metronome *me)
{
	list_each_safe(&me->changes, it) {
		struct job_change *c = list_entry(it, struct job_change, link);
		struct err e;
		propose_cancel(&c->propose);
		(void)err_set(&e, E_NOTLEADER,
			      "this master is no longer the leader; the change may or may not have "
			      "been stored");
		if (c->done)
			c->done(c, &e);
		change_free(c);
	}
}

/* ---- reading ---- */

struct row_scan { struct arena *arena; struct str prefix; metronome_Past *rows; size_t count, max; struct err *err; };

static bool on_past(void *arg, struct str key, struct str value)
{
	struct row_scan *s = arg;
	metronome_Past row;
	if (!str_starts(key, s->prefix) || pb_read(s->arena, metronome_Past_fields, value, &row, s->err) != 0)
		return false;
	s->rows[s->count++ % s->max] = row;        /* the newest come last */
	return true;
}

int job_store_history(struct metronome *me, struct arena *a, const char *job_id, metronome_Outcome outcome, size_t max,
		    metronome_Past **out, size_t *out_count, struct err *e)
{
	struct row_scan s = { .arena = a, .prefix = str_of(arena_printf(a, "%s/%u/", job_id, (unsigned)outcome)), .max = max, .err = e };
	AUTO_TXN struct kv_txn *txn = NULL;
	s.rows = arena_array(a, metronome_Past, max);
	int rc = store_read(me->store, &txn, e);
	if (rc == 0)
		rc = kv_each(txn, &history_table, s.prefix, on_past, &s, e);
	*out_count = MIN(s.count, max);
	*out = arena_array(a, metronome_Past, *out_count + 1);
	for (size_t i = 0; i < *out_count; i++)
		(*out)[i] = s.rows[(s.count - 1 - i) % max];
	return rc;
}
