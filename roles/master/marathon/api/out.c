/* SPDX-License-Identifier: Apache-2.0 */
/* Apps as Marathon's JSON (the dialect of ≥ 1.5), with their counts and embeds. */
#include "roles/master/marathon/api/out.h"

#include "net/base/time.h"
#include "roles/master/marathon/health.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/waiting.h"
#include "roles/master/marathon/warnings.h"
#include "roles/mesos/task.h"

/* Task counts by state. */
struct task_counts { int64_t staged, running, healthy, unhealthy; };

static void count(struct task_counts *c, const struct instance *i)
{
	bool running = instance_counts_as_running(i), fails = false;
	for (size_t k = 0; k < i->check_count; k++)
		fails |= health_check_failed(i, k);
	c->staged += i->state == mesos_v1_TaskState_TASK_STAGING || i->state == mesos_v1_TaskState_TASK_STARTING;
	c->running += running;
	c->healthy += running && !fails && health_of(i) == HEALTH_GOOD;
	c->unhealthy += running && fails;
}

/* ---- apps ---- */

/* Versions are timestamps and need no escaping. */
static void put_version(struct buf *out, struct str before, const char *version)
{
	buf_str(out, before);
	buf_puts(out, version);
}

/* Must follow another member of the same object. */
static void put_count(struct buf *out, struct str key, int64_t n)
{
	buf_str(out, key);
	buf_int(out, n);
}

/*
 * Copies the stored definition's members and adds the version. Bypasses the JSON writer for speed:
 * lists can have thousands of apps.
 */
static void spec_members(struct jw *w, const struct spec *s, unsigned embed)
{
	size_t first = strlen("{\"id\":\"\"") + strlen(s->id);     /* ids need no escaping */
	const struct str json = spec_text(s, embed & EMBED_VALUES);
	const size_t tail = embed & EMBED_STRICT ? s->json_len - s->known_len : 1;
	assert(json.len > first && json.p[json.len - 1] == '}');
	if (embed & EMBED_OLD) {
		out_old_members(w, s, json);
		return;
	}
	jw_str(w, "id", s->id);
	buf_str(w->out, str_n(json.p + first, json.len - tail - first));
	if (s->volume_count > 0)
		jw_raw(w, "residency", RESIDENCY);
	put_version(w->out, STR(",\"version\":\""), s->version);
	put_version(w->out, STR("\",\"versionInfo\":{\"lastScalingAt\":\""), s->last_scaling_at);
	put_version(w->out, STR("\",\"lastConfigChangeAt\":\""), s->last_config_change_at);
	buf_str(w->out, STR("\"}"));
}

void out_spec(struct jw *w, const char *key, const struct spec *s, unsigned embed)
{
	jw_obj(w, key);
	spec_members(w, s, embed);
	jw_end(w);
}

struct life { int64_t *seconds; size_t count; };

static int compare_seconds(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
	return (x > y) - (x < y);
}

static void life_time(struct jw *w, struct life *life)
{
	int64_t sum = 0;
	if (life->count == 0)
		return;
	qsort(life->seconds, life->count, sizeof(*life->seconds), compare_seconds);
	for (size_t i = 0; i < life->count; i++)
		sum += life->seconds[i];
	int64_t mid = life->seconds[life->count / 2], before = life->seconds[(life->count - 1) / 2];
	jw_obj(w, "lifeTime");
	jw_num(w, "averageSeconds", (double)sum / (double)life->count);
	jw_num(w, "medianSeconds", (double)(mid + before) / 2);
	jw_end(w);
}

enum section { AFTER_SCALING, LATEST_CONFIG, OUTDATED_CONFIG, TOTAL };

/* An old instance that a stopped deployment left counts as current, but has an older version. */
static bool runs_latest(const struct instance *i, const struct spec *s)
{
	return instance_current(i, s) && strcmp(i->version, s->last_config_change_at) >= 0;
}

static bool in_section(const struct instance *i, enum section which)
{
	const struct spec *s = i->app->spec;
	switch (which) {
	case AFTER_SCALING:
		return strcmp(i->version, s->last_scaling_at) >= 0;
	case LATEST_CONFIG:
		return runs_latest(i, s);
	case OUTDATED_CONFIG:
		return !runs_latest(i, s);
	case TOTAL:
		return true;
	}
	return false;
}

static void stats_section(struct jw *w, const struct app *app, const char *name, enum section which)
{
	int64_t now = loop_unix_us(app->ma->loop);
	struct task_counts c = { 0 };
	struct life life = { .seconds = xcalloc(app->instance_count + 1, sizeof(int64_t)) };
	size_t all = 0;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!in_section(i, which))
			continue;
		all++;
		count(&c, i);
		if (instance_counts_as_running(i))
			life.seconds[life.count++] = (now - i->started_us) / SEC;
	}
	if (all > 0) {
		jw_obj(w, name);
		jw_obj(w, "stats");
		jw_obj(w, "counts");
		jw_int(w, "staged", c.staged);
		jw_int(w, "running", c.running);
		jw_int(w, "healthy", c.healthy);
		jw_int(w, "unhealthy", c.unhealthy);
		jw_end(w);
		life_time(w, &life);
		jw_end(w);
		jw_end(w);
	}
	free(life.seconds);
}

static void task_stats(struct jw *w, const struct app *app)
{
	jw_obj(w, "taskStats");
	stats_section(w, app, "startedAfterLastScaling", AFTER_SCALING);
	stats_section(w, app, "withLatestConfig", LATEST_CONFIG);
	stats_section(w, app, "withOutdatedConfig", OUTDATED_CONFIG);
	stats_section(w, app, "totalSummary", TOTAL);
	jw_end(w);
}

void out_counts(struct jw *w, const struct app *app)
{
	struct task_counts c = { 0 };
	for (size_t k = 0; k < app->instance_count; k++)
		count(&c, app->instances[k]);
	jw_int(w, "tasksStaged", c.staged);
	put_count(w->out, STR(",\"tasksRunning\":"), c.running);
	put_count(w->out, STR(",\"tasksHealthy\":"), c.healthy);
	put_count(w->out, STR(",\"tasksUnhealthy\":"), c.unhealthy);
	if (app->spec && (app->spec->may_end || app->spec->every_node))
		jw_int(w, "tasksWanted", app_wanted(app));
	if (app_ended(app) > 0) {
		jw_obj(w, "ended");
		jw_int(w, "count", app->ends.count);
		jw_int(w, "exitCode", app->ends.exit_code);
		jw_str(w, "taskId", app->ends.task_id);
		jw_end(w);
	}
}

static void last_failure(struct jw *w, const struct app *app)
{
	const struct failure *f = &app->failure;
	if (!f->task_id)
		return;
	jw_obj(w, "lastTaskFailure");
	jw_str(w, "appId", app->id);
	jw_str(w, "host", f->host ? f->host : "");
	jw_str(w, "message", f->message ? f->message : "");
	jw_str(w, "state", task_state_name((mesos_v1_TaskState)f->state));
	jw_str(w, "taskId", f->task_id);
	jw_time(w, "timestamp", f->unix_us);
	jw_str(w, "version", f->version ? f->version : "");
	jw_str(w, "slaveId", f->agent_id ? f->agent_id : "");
	jw_end(w);
}

void out_app_members(struct jw *w, const struct app *app, unsigned embed)
{
	spec_members(w, app->spec, embed);
	if (embed & EMBED_COUNTS)
		out_counts(w, app);
	if (embed & EMBED_DEPLOYMENTS) {
		jw_arr(w, "deployments");
		if (app->deployment) {
			jw_obj(w, NULL);
			jw_str(w, "id", app->deployment->id);
			jw_end(w);
		}
		jw_end(w);
	}
	if (embed & EMBED_TASKS) {
		jw_arr(w, "tasks");
		for (size_t k = 0; k < app->instance_count; k++)
			out_task(w, NULL, app->instances[k], embed);
		jw_end(w);
	}
	if (embed & EMBED_FAILURE)
		last_failure(w, app);
	if (embed & EMBED_STATS)
		task_stats(w, app);
	if (embed & EMBED_READINESS)
		out_readiness(w, app);
	if (embed & EMBED_WAITING) {
		out_waiting(w, app);
		out_warnings(w, app);
	}
}

void out_app(struct jw *w, const char *key, const struct app *app, unsigned embed)
{
	jw_obj(w, key);
	out_app_members(w, app, embed);
	jw_end(w);
}
