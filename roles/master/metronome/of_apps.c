/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/metronome/of_apps.h"

#include "net/base/log.h"
#include "roles/compose/translate/target.h"
#include "roles/master/marathon/data_image.h"
#include "roles/master/metronome/metronome_int.h"

#define FOLLOW_US (200 * MSEC)
#define SPACE     "DCOS_SPACE"

static char *job_id_of(struct arena *a, const char *app_id)
{
	char *id = arena_strdup(a, app_id + 1);
	for (char *p = id; (p = strchr(p, '/'));)
		*p = '.';
	return id;
}

int of_apps_check(const struct metronome *me, const char *app_id, const char *cron,
		  const char *zone, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct faults f = { .arena = &a };
	const char *id = job_id_of(&a, app_id);
	const struct job *j = job_find(me, id);
	yyjson_mut_doc *doc = json_new_in(&a);
	yyjson_mut_val *schedule = yyjson_mut_obj(doc);
	(void)yyjson_mut_obj_add_str(doc, schedule, "id", "compose");
	(void)yyjson_mut_obj_add_str(doc, schedule, "cron", cron);
	(void)yyjson_mut_obj_add_str(doc, schedule, "timezone", zone ? zone : "UTC");
	if (!schedule_read(doc, schedule, &f))
		return err_set(e, E_INVALID, "%s",
			       f.count > 0 ? f.rows[0].text : "it cannot be read");
	if (job_id_fault(id))
		return err_set(e, E_INVALID, "the id of its job, %s, %s", id, job_id_fault(id));
	if (j && !cstr_eq(j->definition->app, app_id))
		return err_set(e, E_CONFLICT,
			       "the job %s exists already; run `dcos job remove %s`, or rename the "
			       "service",
			       id, id);
	return 0;
}

/* ---- following the apps ---- */

static bool may_be_scheduled(const struct app *app)
{
	return app && app->spec && app->spec->image && app->spec->instances == 0 &&
	       strstr(app->spec->json, "\"" COMPOSE_SCHEDULE_LABEL "\":");
}

static void write_member(struct jw *w, yyjson_val *app, const char *key)
{
	AUTO_BUF struct buf text = BUF_INIT;
	json_write(&text, yyjson_obj_get(app, key), false);
	jw_raw(w, key, buf_view(&text));
}

/* Returns false if the app has no valid schedule. The job shows what its runs take. */
static bool write_job(const struct metronome *me, const struct spec *s, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct jw w = jw_start(out);
	yyjson_val *app = NULL;
	(void)json_parse_in(&a, str_n(s->json, s->json_len), &app, NULL); /* it was parsed before */
	const char *cron = json_str(app, "labels." COMPOSE_SCHEDULE_LABEL, NULL);
	const char *zone = json_str(app, "labels." COMPOSE_TIMEZONE_LABEL, "UTC");
	if (!cron || of_apps_check(me, s->id, cron, zone, &(struct err){ 0 }) != 0)
		return false;
	jw_obj(&w, NULL);
	jw_str(&w, "id", job_id_of(&a, s->id));
	jw_str(&w, "description", arena_printf(&a, "The schedule of the service %s", s->id));
	jw_raw(&w, "dependencies", STR("[]"));
	write_member(&w, app, "labels");
	jw_arr(&w, "schedules");
	jw_obj(&w, NULL);
	jw_str(&w, "id", "compose");
	jw_str(&w, "cron", cron);
	jw_str(&w, "timezone", zone);
	jw_int(&w, "startingDeadlineSeconds", 900);
	jw_str(&w, "concurrencyPolicy", "FORBID");
	jw_bool(&w, "enabled", true);
	jw_end(&w);
	jw_end(&w);
	jw_obj(&w, "run");
	jw_str(&w, "app", s->id);
	jw_num(&w, "cpus", json_num(app, "cpus", 0));
	jw_num(&w, "mem", json_num(app, "mem", 0));
	jw_num(&w, "disk", json_num(app, "disk", 0));
	write_member(&w, app, "networks");
	jw_raw(&w, "env", STR("{}"));
	jw_raw(&w, "artifacts", STR("[]"));
	jw_raw(&w, "volumes", STR("[]"));
	jw_raw(&w, "secrets", STR("{}"));
	jw_raw(&w, "placement", STR("{\"constraints\":[]}"));
	jw_raw(&w, "restart", STR("{\"policy\":\"NEVER\"}"));
	jw_obj(&w, "docker");
	jw_str(&w, "image", s->image);
	jw_end(&w);
	jw_end(&w);
	jw_end(&w);
	return true;
}

static void follow_soon(struct metronome *me);

static void of_apps_on_stored(struct job_change *c, const struct err *e)
{
	const metronome_Job *row = c->arg;
	struct job *j = job_find(c->me, row->id);
	struct job_definition *d = NULL;
	struct err why = *e;
	if (j)
		j->changing = false;
	if (why.code == 0 && row->json && definition_new(row->json, &d, &why) == 0) {
		(void)job_put(c->me, d, row->last_due_us);
	} else if (why.code == 0 && j) {
		job_kill_runs(j);
		job_remove(j);
	}
	if (why.code != 0)
		LOG(WARN, "the job of a service was not stored", "job=%s error=\"%s\"", row->id,
		    why.text);
	c->me->apps_followed_us = -1; /* the app may have changed again */
	if (c->me->loaded)
		follow_soon(c->me);
}

static bool is_being_stored(const struct metronome *me, const char *id)
{
	list_each(&me->changes, it) {
		const struct job_change *c = list_entry(it, struct job_change, link);
		if (c->done == of_apps_on_stored && cstr_eq(((metronome_Job *)c->arg)->id, id))
			return true;
	}
	return false;
}

/* json NULL removes the job. */
static void store(struct metronome *me, const char *id, const char *json)
{
	struct job *j = job_find(me, id);
	metronome_Job row = { .id = (char *)id,
			      .json = (char *)json,
			      .has_last_due_us = true,
			      .last_due_us = loop_unix_us(me->loop) };
	if (is_being_stored(me, id))
		return;
	const metronome_Change change = { .jobs = &row,
					  .jobs_count = json != NULL,
					  .removed = &row.id,
					  .removed_count = json == NULL };
	struct job_change *c = job_store_change(me, &change, of_apps_on_stored, NULL);
	row.id = arena_strdup(&c->arena, id);
	row.json = arena_strdup(&c->arena, json);
	c->arg = memcpy(arena_new(&c->arena, metronome_Job), &row, sizeof(row));
	if (j)
		j->changing = true;
}

static void follow_app(struct metronome *me, const char *app_id, const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf json = BUF_INIT;
	const char *id = job_id_of(&a, app_id);
	const struct job *j = job_find(me, id);
	if (may_be_scheduled(app) && write_job(me, app->spec, &json)) {
		if (!j || !cstr_eq(j->definition->json, buf_cstr(&json)))
			store(me, id, buf_cstr(&json));
	} else if (j && cstr_eq(j->definition->app, app_id)) {
		store(me, id, NULL);
	}
}

void of_apps_follow(struct metronome *me)
{
	struct marathon *ma = me->master->marathon;
	if (!me->loaded || !ma || !ma->loaded || me->apps_followed_us == ma->last_version_us)
		return;
	if (list_empty(&ma->changes))
		me->apps_followed_us = ma->last_version_us;
	map_each(&ma->apps, entry)
		if (may_be_scheduled(entry->value))
			follow_app(me, entry->key, entry->value);
	map_each(&me->jobs, entry) {
		const char *app_id = ((const struct job *)entry->value)->definition->app;
		if (app_id && !may_be_scheduled(app_find(ma, app_id)))
			follow_app(me, app_id, NULL);
	}
}

static void of_apps_on_due(struct loop_timer *t)
{
	of_apps_follow(container_of(t, struct metronome, follow));
}

static void follow_soon(struct metronome *me)
{
	if (!loop_timer_active(&me->follow))
		loop_timer_start_lazy(me->loop, &me->follow, FOLLOW_US, of_apps_on_due);
}

static void of_apps_on_applied(void *arg, uint64_t index UNUSED)
{
	struct metronome *me = arg;
	const struct marathon *ma = me->master->marathon;
	if (me->loaded && ma && me->apps_followed_us != ma->last_version_us)
		follow_soon(me);
}

void of_apps_start(struct metronome *me)
{
	store_on_applied(me->store, of_apps_on_applied, me);
}

/* ---- runs ---- */

struct spec *of_apps_spec(const struct metronome *me, const struct job_definition *d,
			  const char *run_id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct marathon *ma = me->master->marathon;
	const struct app *app = app_find(ma, d->app);
	struct spec *s = NULL;
	if (!may_be_scheduled(app)) {
		(void)err_set(e, E_NOTFOUND, "the service %s has no schedule any more", d->app);
		return NULL;
	}
	yyjson_mut_doc *doc = json_new_in(&a);
	yyjson_mut_val *run = spec_definition(doc, app->spec), *roles = yyjson_mut_arr(doc);
	yyjson_mut_val *docker = yyjson_mut_obj_get(yyjson_mut_obj_get(run, "container"), "docker");
	rec_App row = spec_record(app->spec);
	row.id = job_run_path(&a, d->id, run_id);
	(void)yyjson_mut_arr_add_str(doc, roles, "*"); /* Metronome uses unreserved resources */
	(void)yyjson_mut_obj_put(run, yyjson_mut_str(doc, "acceptedResourceRoles"), roles);
	(void)yyjson_mut_obj_put(run, yyjson_mut_str(doc, "role"), yyjson_mut_str(doc, "*"));
	(void)yyjson_mut_obj_put(run, yyjson_mut_str(doc, "id"), yyjson_mut_str(doc, row.id));
	(void)yyjson_mut_obj_put(run, yyjson_mut_str(doc, "instances"), yyjson_mut_int(doc, 1));
	(void)yyjson_mut_obj_put(docker, yyjson_mut_str(doc, "image"),
				 yyjson_mut_str(doc, data_image_of(ma, &a, app->spec)));
	AUTO_FREE char *json = row.json = yyjson_mut_val_write(run, 0, NULL);
	if (spec_new(&row, &s, e) != 0)
		return NULL;
	mounts_keep_named(&s->mounts);
	return s;
}

void of_apps_entitle(struct arena *a, const struct job_definition *d, mesos_v1_TaskInfo *task)
{
	for (size_t i = 0; d->app && task->labels && i < task->labels->labels_count; i++)
		if (cstr_eq(task->labels->labels[i].key, SPACE))
			task->labels->labels[i].value = arena_strdup(a, d->app);
}
