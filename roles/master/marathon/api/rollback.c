/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rolls back deployments on request, or automatically when a new instance fails or the deadline
 * passes (upgradeStrategy's `rollback` and `deadlineSeconds`). A rollback is itself a deployment to
 * the previous versions. Old instances that still run match those versions, so they are kept.
 */
#include "roles/master/marathon/rollback.h"

#include "net/base/log.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/old_data.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/irreversible.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/shared_files.h"
#include "roles/master/marathon/standby.h"
#include "roles/mesos/deployment_outcome.h"
#include "roles/mesos/task_cause.h"

/* Adds the groups that contain `id` to the set. */
static void add_parents(struct map *set, const char *id)
{
	for (const char *at = id; (at = strchr(at + 1, '/'));)
		(void)map_put(set, str_n(id, (size_t)(at - id)), set);
}

/* Collects the groups that contain something after the change, not counting the groups `created`. */
static void find_used(const struct change *c, const struct map *created, struct map *used)
{
	struct map changed = { .borrows = true };
	for (size_t i = 0; i < c->count; i++) {
		(void)map_put_c(&changed, c->rows[i].id, used);
		if (c->rows[i].after)
			add_parents(used, c->rows[i].id);
	}
	map_each(&c->ma->apps, entry) {
		const struct app *app = entry->value;
		if (app->spec && !map_find_c(&changed, app->id))
			add_parents(used, app->id);
	}
	for (size_t i = 0; i < c->group_count; i++)
		add_parents(used, c->groups[i].group->id);
	map_each(&c->ma->groups, entry)
		if (!map_find_c(created, entry->key))
			add_parents(used, entry->key);
	map_fini(&changed);
}

/* Removes the groups `created`. One that others have joined only loses its dependencies. */
static void remove_created(struct change *c, const struct map *created)
{
	struct map used = { 0 };
	find_used(c, created, &used);
	map_each(created, entry) {
		const struct group *g = entry->value;
		if (!map_find_c(&used, g->id))
			change_remove_group(c, g->id);
		else if (g->dependency_count > 0)
			change_put_group(c, &(rec_Group){ .id = g->id, .enforce_role = g->enforce_role });
	}
	map_fini(&used);
}

/* Undoes what the deployment did to groups, except to those changed since. */
static int add_groups(struct change *c, const struct deployment *d, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct map later = { .borrows = true }, created = { .borrows = true };
	struct group_change *rows;
	size_t count;
	int rc = records_group_changes(c->ma, &a, "/", d->version, &rows, &count, e);
	for (size_t i = count; rc == 0 && i-- > 0;) {
		rec_Group *before = &rows[i].before;
		struct group *now = group_find(c->ma, before->id);
		if (map_put_c(&later, before->id, before) || !cstr_eq(rows[i].at, d->version))
			continue;
		if (!rows[i].created)
			change_put_group(c, before);
		else if (now)
			(void)map_put_c(&created, now->id, now);
	}
	if (map_count(&created) > 0)
		remove_created(c, &created);
	map_fini(&created);
	map_fini(&later);
	return rc;
}

int rollback_add(struct change *c, const struct deployment *d, struct err *e)
{
	change_end(c, d);
	c->undoes = true;
	for (size_t i = 0; i < d->original_count; i++) {
		const struct original *o = &d->originals[i];
		const struct app *app = app_find(c->ma, o->id);
		struct spec *s = NULL;
		if ((app && deployment_lost_app(d, app)) || (!c->req && irreversible_since(app, d, o->version)))
			continue;
		if (!o->version) {
			change_remove(c, o->id);
			continue;
		}
		int rc = records_version(c->ma, o->id, o->version, &s, e);
		if (rc == E_NOTFOUND && (!app || !app->spec)) {          /* removed since, with all its versions */
			*e = (struct err){ 0 };
			continue;
		}
		if (rc != 0)
			return err_wrap(e, "version %s of app '%s'", o->version, o->id);
		/* instances that still run it are kept, unless they have lost their files */
		change_put(c, api_spec_again(c, s, s->instances, shared_files_were_replaced(c->ma, d, s)));
		rc = old_data_check(c->ma, s, e);
		spec_free(s);
		if (rc != 0)
			return rc;
	}
	return add_groups(c, d, e);
}

/* ---- automatic rollback ---- */

void rollback_fail_deployment(struct marathon *ma, struct deployment *d, const struct deployment_cause *cause)
{
	AUTO_BUF struct buf why = BUF_INIT;
	if (d->for_good || d->blame)
		return;
	deployment_cause_say(&why, cause, NULL);
	d->cause = deployment_cause_dup(cause);
	d->blame = xstrdup(buf_cstr(&why));
	d->blamed_us = loop_now_us(ma->loop);
	step_soon(ma);
}

static void blame(struct app *app, struct deployment_cause cause)
{
	cause.app = app->id;
	rollback_fail_deployment(app->ma, app->deployment, &cause);
}

void rollback_fail(struct app *app, const char *task_id, const char *why)
{
	enum deployment_cause_code code = task_cause_of(why).kind == CAUSE_MACHINE ? BLAME_INSTANCE_LOST : BLAME_INSTANCE_ENDED;
	blame(app, (struct deployment_cause){ .code = code, .task = task_id, .output = why });
}

static void blame_run(struct app *app)
{
	AUTO_BUF struct buf why = BUF_INIT;
	failure_say(&why, app);
	if (failure_is_full_disk(&app->failure))
		blame(app, (struct deployment_cause){ .code = BLAME_DISK_FULL, .task = app->ends.task_id });
	else
		rollback_fail(app, app->ends.task_id, buf_cstr(&why));
}

static void blame_standby(struct app *app, const struct app *standby)
{
	AUTO_BUF struct buf why = BUF_INIT;
	failure_say(&why, standby);
	blame(app, (struct deployment_cause){ .code = BLAME_STANDBY, .task = standby->failure.task_id, .output = buf_cstr(&why) });
}

static void blame_unready(struct app *app, const struct instance *i)
{
	AUTO_BUF struct buf output = BUF_INIT;
	struct deployment_cause cause = { .code = BLAME_UNREADY, .task = i->task_id, .seconds = app->spec->ready_us / SEC };
	for (size_t k = 0; k < i->check_count; k++) {
		if (i->checks[k].healthy || !i->checks[k].cause)
			continue;
		buf_puts(&output, cause.output ? "; health check: " : "");
		check_cause_say(&output, i->checks[k].cause, app->spec);
		cause.code = BLAME_UNHEALTHY;
		cause.output = buf_cstr(&output);
	}
	blame(app, cause);
}

void rollback_blame(struct marathon *ma, const struct update_fault *fault)
{
	struct app *app = fault->app ? app_find(ma, fault->app->id) : NULL;
	if (!app)
		return;
	switch (fault->kind) {
	case FAULT_NONE:
		break;
	case FAULT_PULL:
		blame(app, (struct deployment_cause){ .code = BLAME_PULL, .output = fault->error });
		break;
	case FAULT_STANDBY:
		blame_standby(app, standby_of(app));
		break;
	case FAULT_RUN:
		blame_run(app);
		break;
	case FAULT_UNREADY:
		blame_unready(app, fault->instance);
		break;
	case FAULT_DEADLINE:
		blame(app, (struct deployment_cause){ .code = BLAME_DEADLINE, .seconds = app->spec->deadline_us / SEC });
		break;
	}
}

static void on_undone(struct change *c, const struct err *e)
{
	if (e->code != 0)
		LOG(WARN, "rollback not recorded, trying again", "deployment=%s error=\"%s\"", c->ended_count > 0 ? c->ended[0] : "", e->text);
}

void rollback_start(struct marathon *ma, struct deployment *d)
{
	struct err e = { 0 };
	struct change *c = change_new(ma, NULL);
	if (rollback_add(c, d, &e) != 0) {
		LOG(ERROR, "deployment cannot be rolled back", "id=%s error=\"%s\"", d->id, e.text);
		free(MOVE(d->blame));
		free(MOVE(d->cause));
		d->for_good = true;
		step_soon(ma);
		change_free(c);
		return;
	}
	if (change_must_wait(c)) {      /* another change is being stored; retried when it ends */
		change_free(c);
		return;
	}
	LOG(WARN, "deployment rolled back", "id=%s reason=\"%s\"", d->id, d->blame);
	change_start(c, on_undone);
}
