/* SPDX-License-Identifier: Apache-2.0 */
/* The checks of `dcos backup prove` that need the nodes. E_CORRUPT fails a proof. */
#include "roles/data/recovery_file.h"
#include "roles/master/storage/job/kept_images.h"
#include "roles/master/storage/job/point.h"
#include "roles/master/storage/job/saved.h"

/* Each copy is made on the node of its volume. */
static int check_room(struct volume_job *j, const struct volume_list *volumes)
{
	volume_each(volumes, v) {
		int64_t bytes = 0;
		v->used_bytes = 0;
		if (point_measure(j, v, &v->used_bytes) != 0)
			return j->err.code;
		for (const volume_Volume *other = volumes->rows; other <= v; other++)
			bytes += cstr_eq(other->agent_id, v->agent_id) ? other->used_bytes : 0;
		if (point_check_room(j, job_node_of(v), bytes) != 0)
			return j->err.code;
	}
	return 0;
}

/* The copy of the project gets no log, as later rows may not fit the release of its backup. */
static int replay_log(struct volume_job *j, const volume_Volume *v)
{
	const volume_Operation *proof = j->operation;
	const volume_Operation restore = { .type = volume_Operation_Type_BACKUP_RESTORE,
					   .volume = v->id,
					   .store = proof->store,
					   .latest = true,
					   .only_replays = true };
	leader_say(j, "Replaying the saved log of %s to its end", v->name);
	j->operation = &restore;
	const int rc = saved_restore(j);
	j->operation = proof;
	leader_unlock(j); /* deletes the stage */
	if (rc == 0)
		return 0;
	for (size_t i = 0; i < v->replicas_count; i++) /* a new log has no base backup yet */
		if (v->replicas[i].kind != protect_Replica_Kind_STANDBY &&
		    v->replicas[i].state == protect_Replica_State_STARTING)
			return err_set(
				&j->err, E_BUSY,
				"the log of %s is being saved again, as after an upgrade or a "
				"restore; try again when `dcos volume list` shows it as following",
				v->name);
	if (j->err.code == E_NOTFOUND)
		j->err.code = E_CORRUPT;
	return j->err.code;
}

/* The copy starts on images that its nodes have, but a new server has none. */
static int find_image(struct volume_job *j, char *app)
{
	struct job_node node = { 0 };
	if (leader_next_node(j, &node) != 0)
		return j->err.code;
	const int rc = kept_images_ask_registry(j, app, node);
	if (rc != E_IO)
		return rc;
	return err_set(
		&j->err, E_CORRUPT,
		"%s; run `dcos backup create`, which keeps a running image from its server, or "
		"push it again",
		arena_strdup(j->arena, j->err.text));
}

/* The node gets the recovery file, as a bare server would. It needs room to fetch and to unpack. */
static int prove_state(struct volume_job *j)
{
	AUTO_BUF struct buf text = BUF_INIT;
	volume_Operation secrets;
	struct shelf shelf;
	char **ids;
	if (shelf_open_listed(j, &shelf, &ids) != 0 ||
	    schedule_secrets(j, &shelf.schedule, &secrets) != 0)
		return j->err.code;
	if (!shelf.off_site || !*ids)
		return err_set(&j->err, E_NOTFOUND,
			       "no backup is off site; run `dcos backup create`");
	if (point_check_room(j, shelf.node, 2 * j->operation->size_mb * MIB) != 0)
		return j->err.code;
	const char *repository =
		recovery_file_repository(j->arena, shelf.schedule.restic, secrets.restic);
	struct recovery_file file =
		recovery_file_make(j->arena, repository, secrets.passphrase, secrets.restic_env,
				   secrets.restic_env_count);
	file.cluster_id = j->cluster_id;
	recovery_file_write(&file, &text);
	if (recovery_file_lacks(j->arena, &file))
		leader_say(j, "Not proved: %s", recovery_file_lacks(j->arena, &file));
	volume_Ask ask = shelf.off_site->ask;
	ask.verb = volume_Ask_Verb_PROVE_OFF_SITE;
	ask.data = pb_bytes_put(j->arena, buf_view(&text));
	const int rc = remote_ask(j, shelf.node, ask);
	if (rc == E_CORRUPT || rc == E_IO)
		shelf_suspect(j, BACKUP_IMAGES_COPY);
	return rc;
}

/* No copy of a project has read the volumes `sources`, but a recovery would. */
static int read_archives(struct volume_job *j)
{
	struct saved_backups all;
	if (saved_need(j, &all) != 0)
		return j->err.code;
	const struct volume_list saved = { .rows = all.rows->volumes,
					   .count = all.rows->volumes_count };
	for (size_t i = 0; i < j->operation->sources_count; i++) {
		const volume_Volume *v =
			select_matching(j->arena, &saved, j->operation->sources[i], NULL).rows;
		if (v && shelf_check(&all.shelf, all.rows->id, v->file, v->sha256) != 0)
			return err_wrap(&j->err, "the backup of %s", v->name);
	}
	return 0;
}

int saved_prove(struct volume_job *j)
{
	const volume_Operation *o = j->operation;
	struct volume_list volumes = { 0 };
	j->background = true;
	if (o->backup) {
		const int rc = o->sources_count > 0 ? read_archives(j) : prove_state(j);
		j->err.code = rc == E_IO ? E_CORRUPT : rc;
		return j->err.code;
	}
	for (size_t i = 0; i < o->sources_count; i++) {
		const volume_Volume *v =
			select_matching(j->arena, &j->all, o->sources[i], NULL).rows;
		if (v && v->state == volume_Volume_State_READY)
			(void)select_add(j->arena, &volumes, v);
	}
	if (check_room(j, &volumes) != 0)
		return j->err.code;
	volume_each(&volumes, v)
		if (o->latest && v->history && replay_log(j, v) != 0)
			return j->err.code;
	for (size_t i = 0; i < o->targets_count; i++)
		if (find_image(j, o->targets[i]) != 0)
			return j->err.code;
	return 0;
}
