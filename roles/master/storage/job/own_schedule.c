/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/own_schedule.h"

#include "net/base/time.h"
#include "roles/master/storage/job/shelf.h"
#include "roles/master/volume_index/volume_index.h"

#define DEFAULT_CRON "0 * * * *"
#define DEFAULT_KEEP 24

bool own_schedule_has_volumes(const struct volume_list *all, const char *project)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_each(all, v)
		if (select_is_live(v) && volume_projects_have(select_projects(&a, v), project))
			return true;
	return false;
}

int own_schedule_check_project(struct volume_job *j)
{
	if (own_schedule_has_volumes(&j->all, j->operation->project))
		return 0;
	return err_set(
		&j->err, E_NOTFOUND,
		"%s is no project with volumes; see `dcos compose ls` and `dcos volume list`",
		j->operation->project);
}

int own_schedule_set(struct volume_job *j)
{
	const volume_Operation *o = j->operation;
	const char *key = arena_printf(j->arena, OWN_SCHEDULE_KEYS "%s", o->project);
	volume_ProjectBackups own = { 0 };
	volume_Schedule whole = { 0 };
	if (schedule_load(j, key, volume_ProjectBackups_fields, &own) != 0 ||
	    schedule_load(j, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, &whole) != 0)
		return j->err.code;
	own.paused = o->type == volume_Operation_Type_BACKUP_PAUSE;
	if (own.paused)
		return own.cron ? schedule_store(j, key, volume_ProjectBackups_fields, &own)
				: err_set(&j->err, E_NOTFOUND, "%s has no schedule of its own",
					  o->project);
	if (!whole.store)
		return err_set(&j->err, E_CONFLICT,
			       "the cluster has no store for backups; first run `dcos backup "
			       "schedule` without a project");
	if (o->cron || !own.cron)
		own.cron = o->cron ? o->cron : DEFAULT_CRON;
	if (o->keep > 0 || own.keep == 0)
		own.keep = o->keep > 0 ? o->keep : DEFAULT_KEEP;
	own.since_us = time_unix_us();
	if (own_schedule_check_project(j) != 0 || schedule_check_cron(own.cron, &j->err) != 0)
		return j->err.code;
	return schedule_store(j, key, volume_ProjectBackups_fields, &own);
}

/* A user who has asked for a backup sees its failure, so that is no problem of the cluster. */
void own_schedule_note(struct volume_job *j, int64_t unix_us, struct err *outcome,
		       volume_Status *status)
{
	const volume_Operation *o = j->operation;
	volume_ProjectBackups *rows =
		arena_array(j->arena, volume_ProjectBackups, status->projects_count + 1);
	pb_size_t count = 1;
	rows->project = o->project;
	for (size_t i = 0; i < status->projects_count; i++) {
		const volume_ProjectBackups *last = &status->projects[i];
		if (cstr_eq(last->project, o->project))
			rows[0] = *last;
		else if (own_schedule_has_volumes(&j->all, last->project))
			rows[count++] = *last;
	}
	if (o->scheduled || outcome->code == 0) {
		rows->tried_us = time_unix_us();
		rows->error = outcome->code != 0 ? outcome->text : NULL;
		rows->good_us = outcome->code != 0 ? rows->good_us : unix_us;
	}
	status->projects = rows;
	status->projects_count = count;
}
