/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/project_backups.h"

#include "net/base/array.h"
#include "roles/master/kv/table.h"
#include "roles/master/metronome/cron.h"
#include "roles/master/storage/job/own_schedule.h"
#include "roles/master/storage/storage_int.h"
#include "roles/terminal/amounts.h"

#define OVERDUE_US HOUR
#define RETRY_US   (30 * SEC) /* after a job that has died before it could note its attempt */

/* A time in the future was written by a wrong clock. */
static int64_t find_due_us(const volume_ProjectBackups *own, int64_t now_us)
{
	static const struct time_zone utc;
	const int64_t last_us = MAX(own->since_us, own->tried_us);
	struct cron cron;
	if (own->paused || !own->cron ||
	    cron_parse(str_of(own->cron), &cron, &(struct err){ 0 }) != 0)
		return 0;
	return cron_next(&cron, &utc, MIN(last_us, now_us) / SEC) * SEC;
}

/* What the rows of all projects are made of. */
struct project_census {
	struct storage *storage;
	struct arena *arena;
	volume_Status status;
	bool is_active; /* the cluster's schedule */
	char **projects;
	size_t count, cap;
};

static struct project_census begin_census(struct storage *s, struct arena *a)
{
	const volume_Schedule *schedule = inventory_schedule(s, a);
	struct project_census c = { s, a, .is_active = schedule && !schedule->paused };
	if (volume_index_read(&s->index, VOLUME_KEY_STATUS, a, volume_Status_fields, &c.status,
			      &(struct err){ 0 }) != 0)
		c.status = (volume_Status){ 0 };
	return c;
}

static volume_ProjectBackups read_row(const struct project_census *c, char *project)
{
	volume_ProjectBackups own;
	if (volume_index_read(&c->storage->index,
			      arena_printf(c->arena, OWN_SCHEDULE_KEYS "%s", project), c->arena,
			      volume_ProjectBackups_fields, &own, &(struct err){ 0 }) != 0)
		own = (volume_ProjectBackups){ 0 };
	own.project = project;
	for (size_t i = 0; i < c->status.projects_count; i++) {
		const volume_ProjectBackups *last = &c->status.projects[i];
		if (!cstr_eq(last->project, project))
			continue;
		own.tried_us = last->tried_us;
		own.good_us = last->good_us;
		own.error = last->error;
	}
	if (c->is_active)
		own.next_us = find_due_us(&own, loop_unix_us(c->storage->master->node.loop));
	return own;
}

volume_ProjectBackups project_backups_of(struct storage *s, struct arena *a, char *project)
{
	const struct project_census c = begin_census(s, a);
	return read_row(&c, project);
}

static bool census_on_key(void *census, struct str key, struct str row UNUSED)
{
	struct project_census *c = census;
	if (!str_starts(key, STR(OWN_SCHEDULE_KEYS "/")))
		return false;
	ARRAY_GROW_IN(c->arena, c->projects, c->count, c->cap, 8);
	c->projects[c->count++] = arena_str(c->arena, str_from(key, strlen(OWN_SCHEDULE_KEYS)));
	return true;
}

static void find_projects(struct project_census *c)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	if (store_read(c->storage->master->store, &txn, NULL) == 0)
		(void)kv_each(txn, &keyval_rows, STR(OWN_SCHEDULE_KEYS "/"), census_on_key, c,
			      NULL);
}

/* The schedule of a project rests while that has no volumes. */
void project_backups_list(struct storage *s, struct arena *a, volume_Overview *overview)
{
	struct project_census keys = { .storage = s, .arena = a };
	find_projects(&keys);
	if (keys.count == 0)
		return;
	const struct project_census c = begin_census(s, a);
	const struct volume_list all = inventory_list(s, a);
	overview->projects = arena_array(a, volume_ProjectBackups, keys.count);
	for (size_t i = 0; i < keys.count; i++)
		if (own_schedule_has_volumes(&all, keys.projects[i]))
			overview->projects[overview->projects_count++] =
				read_row(&c, keys.projects[i]);
}

static bool has_just_failed(const struct storage *s, const char *project)
{
	map_each(&s->operations, row) {
		const struct storage_op *op = row->value;
		if (op->operation->scheduled && cstr_eq(op->operation->project, project) &&
		    op->progress.error &&
		    loop_now_us(s->master->node.loop) - op->ended_us < RETRY_US)
			return true;
	}
	return false;
}

void project_backups_tick(struct storage *s, int64_t patience_us)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct loop *l = s->master->node.loop;
	volume_Overview all = { 0 };
	volume_ProjectBackups *first = NULL;
	if (job_claims_store_is_busy(s))
		return;
	project_backups_list(s, &a, &all);
	for (volume_ProjectBackups *p = all.projects; p && p < all.projects + all.projects_count;
	     p++)
		if (p->next_us != 0 && p->next_us <= loop_unix_us(l) &&
		    (!first || p->next_us < first->next_us) && !has_just_failed(s, p->project))
			first = p;
	const int64_t whole_us = first ? inventory_backups(s, &a).next_us : 0;
	if (!first || (whole_us != 0 && whole_us <= loop_unix_us(l) && whole_us <= first->next_us))
		return;
	if (storage_awaits_agents(s, patience_us))
		return;
	const volume_Operation backup = { .type = volume_Operation_Type_BACKUP_CREATE,
					  .project = first->project,
					  .sources = &first->project,
					  .sources_count = 1,
					  .keep = first->keep,
					  .scheduled = true };
	/* It stays due until a job has ended. */
	(void)storage_op_start(s, &backup, NULL, &(struct storage_op *){ NULL },
			       &(struct err){ 0 });
}

void project_backups_find_problems(struct storage *s, struct problem_list *l)
{
	struct arena *a = &l->arena;
	volume_Overview all = { 0 };
	project_backups_list(s, a, &all);
	for (size_t i = 0; i < all.projects_count; i++) {
		const volume_ProjectBackups *own = &all.projects[i];
		struct problem *p = NULL;
		if (own->next_us != 0 && own->error)
			p = problems_add(l, PROBLEM_BACKUP_FAILED, own->project,
					 "its own backup has failed: %s", own->error);
		else if (own->next_us != 0 && l->unix_us - own->next_us > OVERDUE_US)
			p = problems_add(l, PROBLEM_BACKUP_OVERDUE, own->project,
					 "its own backup was due %s ago",
					 amounts_age(a, l->unix_us - own->next_us));
		if (!p)
			continue;
		const char *run = arena_printf(a, "dcos backup create %s", own->project);
		p->remedy = arena_printf(a, "remove the cause, then run `%s`", run);
		problems_offer_instead(
			l, p,
			(struct remedy){ .summary = "once the cause is removed, make a backup",
					 .steps = { { .run = run } } });
	}
}
