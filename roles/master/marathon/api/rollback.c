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

static void blame(struct app *app, char *why)
{
	struct deployment *d = app->deployment;
	if (d->for_good || d->blame) {
		free(why);
		return;
	}
	d->blame = why;
	d->blamed_us = loop_now_us(app->ma->loop);
	step_soon(app->ma);
}

void rollback_fail(struct app *app, const char *task_id, const char *why)
{
	blame(app, xasprintf("new instance %s failed: %s", task_id, why && *why ? why : "it ended"));
}

static void say_unready(struct buf *why, const struct spec *s, const struct instance *i)
{
	buf_printf(why, "it was not ready within %lld s", (long long)(s->ready_us / SEC));
	for (size_t k = 0; k < i->check_count; k++) {
		if (i->checks[k].healthy || !i->checks[k].cause)
			continue;
		buf_puts(why, "; health check: ");
		check_cause_say(why, i->checks[k].cause, s);
	}
}

void rollback_blame(struct marathon *ma, const struct update_fault *fault)
{
	AUTO_BUF struct buf why = BUF_INIT;
	struct app *app = fault->app ? app_find(ma, fault->app->id) : NULL;
	if (!app)
		return;
	switch (fault->kind) {
	case FAULT_NONE:
		break;
	case FAULT_PULL:
		blame(app, xasprintf("%s was not stopped: %s", app->id, fault->error));
		break;
	case FAULT_RUN:
		failure_say(&why, app);
		rollback_fail(app, app->ends.task_id, buf_cstr(&why));
		break;
	case FAULT_UNREADY:
		say_unready(&why, app->spec, fault->instance);
		rollback_fail(app, fault->instance->task_id, buf_cstr(&why));
		break;
	case FAULT_DEADLINE:
		blame(app, xasprintf("%s was not deployed within %lld s", app->id, (long long)(app->spec->deadline_us / SEC)));
		break;
	}
}

/* Returns the blame, with the apps that the rollback leaves out (heap). */
static char *full_blame(struct marathon *ma, const struct deployment *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	buf_puts(&text, d->blame);
	for (const struct original *o = d->originals; o < d->originals + d->original_count; o++)
		if (o->version && irreversible_since(app_find(ma, o->id), d, o->version))
			buf_printf(&text, "; %s was not rolled back, because its new version may have changed its data. "
				   "If the old version can use that data, run `dcos marathon app rollback %s`", o->id, o->id);
	return xstrdup(buf_cstr(&text));
}

static void remember(struct marathon *ma, const struct deployment *d)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct rolled_back *r = &ma->rolled_back[ma->rolled_back_count++ % ROLLED_BACK_KEPT];
	free(r->blame);
	free(r->scope);
	*r->undone_by = 0;
	r->version_us = 0;
	(void)str_put(r->id, sizeof(r->id), str_of(d->id));
	r->blame = full_blame(ma, d);
	r->cause_len = strlen(d->blame);
	r->partial = !cstr_eq(r->blame, d->blame);
	const char *scope = d->original_count > 0 ? d->originals[0].id : "/";
	for (size_t i = 1; i < d->original_count; i++)
		while (!path_within(d->originals[i].id, scope))
			scope = path_parent(&a, scope);
	r->scope = xstrdup(scope);
}

static void on_undone(struct change *c, const struct err *e)
{
	for (size_t i = 0; e->code == 0 && i < ROLLED_BACK_KEPT; i++) {
		struct rolled_back *r = &c->ma->rolled_back[i];
		for (size_t k = 0; k < c->ended_count; k++) {
			if (!r->blame || strcmp(r->id, c->ended[k]) != 0)
				continue;
			(void)str_put(r->undone_by, sizeof(r->undone_by), str_of(c->deployment_id));
			r->version_us = c->version_us;
		}
	}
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
	if (!rollback_find(ma, d->id))
		remember(ma, d);
	change_start(c, on_undone);
}

const struct rolled_back *rollback_find(const struct marathon *ma, const char *deployment)
{
	for (size_t i = 0; i < ROLLED_BACK_KEPT; i++)
		if (ma->rolled_back[i].blame && strcmp(ma->rolled_back[i].id, deployment) == 0)
			return &ma->rolled_back[i];
	return NULL;
}

const struct rolled_back *rollback_cause(const struct app *app)
{
	for (size_t i = 0; i < ROLLED_BACK_KEPT; i++) {
		const struct rolled_back *r = &app->ma->rolled_back[i];
		if (r->blame && r->version_us == app->spec->unix_us)
			return r;
	}
	return NULL;
}

const char *rollback_reason(struct marathon *ma, const struct http_req *r, const struct rolled_back *undone)
{
	return marathon_shows(ma, r, undone->scope) ? undone->blame : "ask a user who may read all its apps";
}

bool rollback_is_way_back(const struct marathon *ma, const char *deployment)
{
	for (size_t i = 0; i < ROLLED_BACK_KEPT; i++)
		if (ma->rolled_back[i].blame && strcmp(ma->rolled_back[i].undone_by, deployment) == 0)
			return true;
	return false;
}

void rollbacks_clear(struct marathon *ma)
{
	for (size_t i = 0; i < ROLLED_BACK_KEPT; i++) {
		free(MOVE(ma->rolled_back[i].blame));
		free(MOVE(ma->rolled_back[i].scope));
	}
}
