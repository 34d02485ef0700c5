/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/examine.h"

#include "roles/master/storage/job/point.h"
#include "roles/master/storage/job/postgres.h"

static int examine(struct volume_job *j, struct job_node node, char *source, volume_Piece *out)
{
	const volume_Ask ask = { .verb = volume_Ask_Verb_EXAMINE,
				 .sources = &source,
				 .sources_count = 1,
				 .databases = j->operation->targets,
				 .databases_count = j->operation->targets_count };
	struct remote_copier copier;
	const int rc = remote_open(j, node, ask, &copier);
	if (rc == 0)
		*out = copier.first;
	return rc;
}

int examine_volume(struct volume_job *j)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	volume_Volume v;
	volume_Piece found;
	volume_Answer answer;
	if (point_find_volume(j, j->operation->volume, &v) != 0 ||
	    examine(j, job_node_of(&v), v.dir, &found) != 0 ||
	    pb_write(volume_Piece_fields, &found, &bytes, &j->err) != 0)
		return j->err.code;
	const volume_Call call = { .verb = volume_Call_Verb_EXAMINED,
				   .data = pb_bytes_put(j->arena, buf_view(&bytes)) };
	return leader_call(j, &call, j->arena, &answer);
}

/* The volume's other files may be what the user needs, so a damaged SQLite file stops no restore. */
static void say_finding(struct volume_job *j, const char *volume, const volume_Finding *f)
{
	if (f->state == volume_Finding_State_INTACT)
		leader_say(j, "Checked %s: the %s database %s is intact (tables with rows: %lld)",
			   volume, f->kind, f->path, (long long)f->filled);
	else if (f->state == volume_Finding_State_DAMAGED)
		leader_say(j,
			   "Warning: the %s database %s in this backup of %s is damaged: %s; "
			   "choose another backup with --backup",
			   f->kind, f->path, volume, f->reason);
	else
		leader_say(j, "The %s database in %s (%s) is not checked: %s", f->kind, volume,
			   f->path, f->reason);
}

int examine_stage(struct volume_job *j, const volume_Volume *saved, struct job_node node,
		  char *stage)
{
	volume_Piece found = { 0 };
	if (select_is_database(saved))
		return pg_check_stage(j, saved, node, stage);
	if (examine(j, node, stage, &found) != 0)
		leader_say(j, "%s is not searched for databases: %s", saved->name, j->err.text);
	for (size_t i = 0; i < found.findings_count; i++) {
		if (found.findings[i].state != volume_Finding_State_RECOVERABLE)
			say_finding(j, saved->name, &found.findings[i]);
		else if (pg_check_stage(j, saved, node, stage) != 0)
			return j->err.code;
	}
	return 0;
}
