/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs, schedules and runs as Metronome's JSON. */
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/mesos/hidden.h"
#include "roles/mesos/task.h"

void out_time(struct jw *w, const char *key, int64_t unix_us)
{
	char text[40];
	if (unix_us == 0) {
		jw_null(w, key);
		return;
	}
	time_iso(unix_us, text);
	size_t n = strlen(text) - 1;           /* drop the Z */
	(void)str_put(text + n, sizeof(text) - n, STR("+0000"));
	jw_str(w, key, text);
}

void out_schedule(struct jw *w, const char *key, const struct job *j, const struct schedule *s)
{
	jw_obj(w, key);
	jw_str(w, "id", s->id);
	jw_str(w, "cron", s->cron.text);
	jw_str(w, "timezone", s->timezone);
	jw_int(w, "startingDeadlineSeconds", s->starting_deadline_us / SEC);
	jw_str(w, "concurrencyPolicy", s->forbid ? "FORBID" : "ALLOW");
	jw_bool(w, "enabled", s->enabled);
	if (s->catch_up)
		jw_bool(w, "catchUp", true);
	int64_t next = job_next_us(j, s);
	if (next > 0)
		out_time(w, "nextRunAt", next);
	jw_end(w);
}

static void out_schedules(struct jw *w, const struct job *j)
{
	jw_arr(w, "schedules");
	for (size_t i = 0; i < j->definition->schedule_count; i++)
		out_schedule(w, NULL, j, &j->definition->schedules[i]);
	jw_end(w);
}

static void write_run(struct jw *w, const char *key, const struct run *r, const char *status,
		      int64_t completed_us)
{
	jw_obj(w, key);
	jw_str(w, "id", r->id);
	jw_str(w, "jobId", r->job->definition->id);
	jw_str(w, "status", status);
	out_time(w, "createdAt", r->created_us);
	out_time(w, "completedAt", completed_us);
	jw_arr(w, "tasks");
	for (size_t i = 0; i < r->attempt_count; i++) {
		const struct attempt *a = &r->attempts[i];
		jw_obj(w, NULL);
		jw_str(w, "id", a->task_id);
		out_time(w, "startedAt", a->started_us ? a->started_us : a->since_us);
		out_time(w, "completedAt", a->ended_us);
		jw_str(w, "status", task_state_name(a->state));
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}

void out_run(struct jw *w, const char *key, const struct run *r)
{
	struct run_facts f = run_facts(r);
	write_run(w, key, r, run_status(&f), 0);
}

void out_stopped_run(struct jw *w, const struct run *r)
{
	write_run(w, NULL, r, "FAILED", loop_unix_us(r->job->me->loop));
}

static void out_summary(struct jw *w, struct job *j)
{
	jw_int(w, "successCount", j->success);
	jw_int(w, "failureCount", j->failure);
	out_time(w, "lastSuccessAt", j->last_success_us);
	out_time(w, "lastFailureAt", j->last_failure_us);
	if (job_item_failed(j))
		jw_bool(w, "itemFailed", true);
}

static void out_past(struct jw *w, const struct job *j, const char *key, metronome_Outcome outcome)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	metronome_Past *rows = NULL;
	struct err e = { 0 };
	size_t count = 0;
	if (job_store_history(j->me, &a, j->definition->id, outcome, LIMIT_JOB_HISTORY, &rows, &count, &e) != 0)
		LOG(ERROR, "history of a job cannot be read", "job=%s error=\"%s\"", j->definition->id, e.text);
	jw_arr(w, key);
	for (size_t i = 0; i < count; i++) {
		const metronome_Past *p = &rows[i];
		jw_obj(w, NULL);
		jw_str(w, "id", p->id);
		out_time(w, outcome == metronome_Outcome_MISSED ? "dueAt" : "createdAt", p->created_us);
		if (outcome != metronome_Outcome_MISSED) {
			out_time(w, "finishedAt", p->finished_us);
			jw_arr(w, "tasks");
			for (size_t k = 0; k < p->tasks_count; k++)
				jw_str(w, NULL, p->tasks[k]);
			jw_end(w);
		}
		if (p->reason)
			jw_str(w, "reason", p->reason);
		jw_end(w);
	}
	jw_end(w);
}

static void out_embedded(struct jw *w, struct job *j, unsigned embed)
{
	out_schedules(w, j);      /* Metronome accepts ?embed=schedules, but no longer needs it */
	if (embed & EMBED_RUNS) {
		jw_arr(w, "activeRuns");
		list_each(&j->runs, it)
			out_run(w, NULL, list_entry(it, struct run, link));
		jw_end(w);
	}
	if (embed & EMBED_HISTORY) {
		jw_obj(w, "history");
		out_summary(w, j);
		out_past(w, j, "successfulFinishedRuns", metronome_Outcome_SUCCESS);
		out_past(w, j, "failedFinishedRuns", metronome_Outcome_FAILURE);
		jw_end(w);
	}
	if (embed & EMBED_SUMMARY) {
		jw_obj(w, "historySummary");
		out_summary(w, j);
		jw_end(w);
	}
	if (embed & EMBED_MISSED)
		out_past(w, j, "missedRuns", metronome_Outcome_MISSED);
}

void out_job(struct jw *w, const char *key, struct job *j, unsigned embed)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_obj_iter it;
	yyjson_val *name;
	AUTO_FREE char *hidden = embed & EMBED_VALUES ? NULL : hidden_in_json(str_of(j->definition->json));
	const char *json = hidden ? hidden : j->definition->json;
	jw_obj(w, key);
	if (json_parse(json, strlen(json), &doc, NULL) == 0) {
		yyjson_obj_iter_init(yyjson_doc_get_root(doc), &it);
		while ((name = yyjson_obj_iter_next(&it))) {
			if (strcmp(yyjson_get_str(name), "schedules") == 0)
				continue;
			buf_reset(&text);
			json_write(&text, yyjson_obj_iter_get_val(name), false);
			jw_raw(w, yyjson_get_str(name), buf_view(&text));
		}
	}
	out_embedded(w, j, embed);
	jw_end(w);
}
