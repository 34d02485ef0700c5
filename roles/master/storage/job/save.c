/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes a backup. A volume that cannot be read does not keep the others from being saved: the backup
 * lists what it lacks, counts as failed, and never takes the place of a complete one. What it leaves
 * out for a lasting reason (places.h) fails the command too, but that backup counts as complete.
 *
 * Dumps come last, so that they take no room from copies. A project that other work waits for gets
 * its copies and dumps at once; such an early dump is deleted if a later copy lacks room.
 */
#include "net/base/array.h"
#include "net/base/time.h"
#include "net/protobuf/pb_json_volume.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/postgres.h"
#include "roles/data/proofs.h"
#include "roles/master/backup/blobs.h"
#include "roles/master/backup/take.h"
#include "roles/master/storage/job/give_way.h"
#include "roles/master/storage/job/kept_images.h"
#include "roles/master/storage/job/own_schedule.h"
#include "roles/master/storage/job/places.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/storage/job/saving.h"
#include "roles/master/storage/job/store_rules.h"
#include "roles/master/storage/job/stored.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/terminal/amounts.h"

#define RELISTS_MAX   10
#define ANSWER_US     MINUTE /* for a database that is starting or busy */
#define KEEPER_US     (20 * SEC)
/* A dump may take this much beyond a multiple of its volume. */
#define DUMP_BYTES    (64 * MIB)
#define DUMP_FACTOR   10
#define RELEASES_KEPT 3 /* snapshots of the state alone */

static void note_lacking(struct saving *s, const char *what)
{
	volume_Backup *b = &s->backup;
	ARRAY_GROW_IN(s->job->arena, b->lacking, b->lacking_count, s->lacking_cap, 4);
	b->lacking[b->lacking_count++] = arena_strdup(s->job->arena, what);
	leader_say(s->job, "Not saved: %s", what);
}

/* For these two, the job's error is the cause. */
static void note_lacking_volume(struct saving *s, const volume_Volume *v)
{
	(void)map_put_c(&s->faults, v->id, arena_strdup(s->job->arena, s->job->err.text));
	if (!volume_is_anchor(v->name)) /* it has no files */
		note_lacking(s, arena_printf(s->job->arena, "%s: %s", v->name, s->job->err.text));
}

static void note_shortfall(struct saving *s, const volume_Volume *v, const char *missing)
{
	leader_say(s->job, "No %s of %s: %s", missing, v->name, s->job->err.text);
	if (s->shortfall.code == 0)
		(void)err_set(&s->shortfall, E_IO,
			      "the backup %s has the files of %s, but no %s: %s", s->backup.id,
			      v->name, missing, s->job->err.text);
}

/* ---- contents ---- */

static void note_lacking_image(struct saving *s, const struct err *lacking)
{
	if (lacking->code == 0 || s->backup.project) /* it may be any project's image */
		return;
	s->backup.lacks_image = true;
	note_lacking(s, lacking->text);
}

static int produce_state(void *arg, remote_sink *sink, void *sink_arg)
{
	struct saving *s = arg;
	struct volume_job *j = s->job;
	struct backup_take take = { .client = &j->client,
				    .arena = j->arena,
				    .passphrase = s->secrets.passphrase,
				    .registry_port = s->is_plain ? j->registry_port : 0 };
	struct backup_writer writer;
	if (backup_take_begin(&take, &j->err) != 0)
		return j->err.code;
	take.begun.head->has_images_beside = take.begun.head->images_beside = !s->is_plain;
	backup_writer_open_sink(&writer, sink, sink_arg);
	int rc = backup_take_write(&take, &writer, &j->err);
	backup_writer_close(&writer);
	note_lacking_image(s, &take.lacking);
	return rc;
}

static void add_bytes(volume_Backup *b, const struct stored_target *t)
{
	b->bytes += t->done.bytes;
	b->new_bytes += t->done.new_bytes;
}

/* An upgrade can be reverted until the first backup that is whole or has a path of a server. */
static bool stays_plain(const struct saving *s)
{
	const volume_Operation *o = s->job->operation;
	volume_Backup last;
	return (o->type == volume_Operation_Type_SAVE_RELEASES || saving_is_partial(s)) &&
	       !o->project && !places_have_paths(s->places) && s->shelf.previous &&
	       shelf_read(&s->shelf, s->shelf.previous, &last) == 0 && !last.images_sha256;
}

/* Into `to`, which is the store or its shelf of releases. The images of both are one series. */
static int save_state(struct saving *s, const struct shelf *to)
{
	struct volume_job *j = s->job;
	volume_Backup *b = &s->backup;
	const struct shelf releases = shelf_of_releases(&s->shelf);
	volume_Ask begin = { .path = shelf_path(to, b->id, BACKUP_IMAGES_COPY),
			     .input = volume_Ask_Input_RECORDS };
	struct stored_target images;
	struct err lacking = { 0 };
	char **ids;
	shelf_add_earlier(&s->shelf, s->earlier, BACKUP_IMAGES_COPY, &begin);
	if (s->shelf.far && shelf_list(&releases, &ids) == 0)
		shelf_add_earlier(&releases, ids, BACKUP_IMAGES_COPY, &begin);
	const int rc =
		stays_plain(s) ? E_UNSUPPORTED : stored_begin(j, to->node, begin, NULL, &images);
	s->is_plain = rc == E_UNSUPPORTED;
	s->has_files = rc == 0;
	if ((rc != 0 && !s->is_plain) ||
	    shelf_put(to, b, BACKUP_STATE_FILE, produce_state, s, &b->state_sha256) != 0)
		return j->err.code;
	s->has_files = true;
	if (s->is_plain)
		return 0;
	if (stored_save_images(j, &images, &lacking) != 0)
		return j->err.code;
	note_lacking_image(s, &lacking);
	b->images_sha256 = images.done.sha256;
	add_bytes(b, &images);
	return 0;
}

static int produce_volume(void *snapshot, remote_sink *sink, void *sink_arg)
{
	return remote_read(snapshot, sink, sink_arg);
}

static int produce_manifest(void *arg, remote_sink *sink, void *sink_arg)
{
	struct saving *s = arg;
	AUTO_BUF struct buf json = BUF_INIT;
	s->backup.volumes = s->saved.rows;
	s->backup.volumes_count = s->saved.count;
	if (pb_json_write(&json, &volume_Backup_json, &s->backup) != 0 || !buf_putc(&json, '\n'))
		return err_set(&s->job->err, E_TOOBIG, "the list of volumes is too long");
	return sink(sink_arg, buf_view(&json), &s->job->err);
}

/* The copy is what a restore uses. A dump shows that the program can read all of its data. */
static void save_dump(struct saving *s, volume_Volume *v)
{
	struct volume_job *j = s->job;
	volume_Ask ask = { .verb = volume_Ask_Verb_DUMP,
			   .sources = &v->dir,
			   .sources_count = 1,
			   .limit_bytes = DUMP_BYTES + DUMP_FACTOR * v->used_bytes };
	char *file = shelf_file_of(j->arena, v, "dump");
	int64_t before = s->backup.bytes;
	struct remote_copier dump;
	const bool is_near = !s->is_plain && cstr_eq(v->agent_id, s->shelf.node.agent_id);
	const int rc = is_near ? shelf_put_near(&s->shelf, &s->backup, file, ask, &v->dump_sha256)
			       : remote_open(j, job_node_of(v), ask, &dump);
	if (rc == E_NOTFOUND && !v->dump_sha256)
		return; /* no user has a dump command */
	if (rc != 0 || (!is_near && shelf_put(&s->shelf, &s->backup, file, produce_volume, &dump,
					      &v->dump_sha256) != 0)) {
		note_shortfall(s, v, "dump");
		return;
	}
	v->dump_file = file;
	(void)map_put_c(&s->dump_bytes, v->id, (void *)(intptr_t)(s->backup.bytes - before));
	leader_say(j, "Saved a dump of %s (%s)", v->name,
		   amounts_bytes(j->arena, s->backup.bytes - before));
}

static void end_dump(struct saving *s, const char *volume_id)
{
	if (map_put_c(&s->dumped, volume_id, s))
		return;
	volume_each(&s->saved, v)
		if (cstr_eq(v->id, volume_id) && !v->server_path)
			save_dump(s, v);
	leader_end_dump(s->job, volume_id);
}

/* Returns whether any has gone. */
static bool delete_dumps(struct saving *s)
{
	struct volume_job *j = s->job;
	bool has_deleted = false;
	volume_each(&s->saved, v) {
		if (!v->dump_file || shelf_remove(&s->shelf, s->backup.id, v->dump_file) != 0)
			continue;
		const int64_t bytes = (intptr_t)map_find_c(&s->dump_bytes, v->id);
		s->backup.bytes -= bytes;
		s->backup.new_bytes -= bytes;
		v->dump_file = v->dump_sha256 = NULL;
		(void)err_set(
			&j->err, E_NOSPACE,
			"copies needed its room; free some space, as with `dcos backup remove`");
		note_shortfall(s, v, "dump");
		has_deleted = true;
	}
	return has_deleted;
}

static bool has_paths(const struct saving *s, const volume_Volume *anchor)
{
	volume_each(&s->paths, path)
		if (cstr_eq(path->anchor, anchor->name))
			return true;
	return false;
}

static void say_saved(const struct saving *s, const volume_Volume *v)
{
	struct volume_job *j = s->job;
	const char *size = amounts_bytes(j->arena, v->used_bytes);
	if (v->server_path)
		leader_say(j, "Saved the path %s as %s (%s)", v->server_path, v->name, size);
	else if (!volume_is_anchor(v->name))
		leader_say(j, "Saved %s (%s)", v->name, size);
	else if ((!v->writer || v->users_count == 0) && !has_paths(s, v)) /* no list has them */
		leader_say(j, "Left out: the paths of the server that %s stands for", v->name);
}

static int save_archive(struct saving *s, volume_Volume *v, struct remote_copier *archive)
{
	const int64_t before = s->backup.bytes;
	v->file = shelf_file_of(s->job->arena, v, "tar");
	if (shelf_put(&s->shelf, &s->backup, v->file, produce_volume, archive, &v->sha256) != 0)
		return s->job->err.code;
	v->used_bytes = s->backup.bytes - before;
	say_saved(s, v);
	return 0;
}

/* With `sweeps`, what an earlier volume has left unfinished goes first. */
static int begin_copy(struct saving *s, volume_Volume *v, bool sweeps, struct stored_target *out)
{
	v->file = shelf_file_of(s->job->arena, v, &BACKUP_COPY_ENDING[1]);
	volume_Ask begin = { .path = shelf_path(&s->shelf, s->backup.id, v->file),
			     .sweeps = sweeps,
			     .checks_packs = s->shelf.schedule.restic != NULL };
	shelf_add_earlier(&s->shelf, saving_list_earlier(s, v), v->file, &begin);
	return stored_begin(s->job, s->shelf.node, begin, v, out);
}

static void note_copy(struct saving *s, volume_Volume *v, const struct stored_target *t)
{
	v->sha256 = t->done.sha256;
	v->used_bytes = t->done.bytes;
	add_bytes(&s->backup, t);
	say_saved(s, v);
}

static int save_archives(struct saving *s, struct volume_list *volumes, int64_t *out_frozen_us)
{
	struct remote_copier snapshot;
	if (remote_snapshot(s->job, volumes, &snapshot) != 0)
		return s->job->err.code;
	*out_frozen_us = snapshot.frozen_us;
	volume_each(volumes, v)
		if (save_archive(s, v, &snapshot) != 0)
			return s->job->err.code;
	return 0;
}

static int save_copies(struct saving *s, struct volume_list *volumes, int64_t *out_frozen_us)
{
	struct volume_job *j = s->job;
	struct stored_target *targets = arena_array(j->arena, struct stored_target, volumes->count);
	for (size_t i = 0; i < volumes->count; i++)
		if (begin_copy(s, &volumes->rows[i], i == 0, &targets[i]) != 0)
			return j->err.code;
	if (stored_save(j, volumes, targets, out_frozen_us) != 0)
		return j->err.code;
	for (size_t i = 0; i < volumes->count; i++)
		note_copy(s, &volumes->rows[i], &targets[i]);
	return 0;
}

static void note_saved(struct saving *s, const volume_Volume *v)
{
	volume_Volume *entry = select_add(s->job->arena, &s->saved, v);
	entry->replicas_count = entry->takeovers_count = entry->points_us_count = 0;
	entry->frozen_us = entry->snapshots_us = 0;
	entry->copy_id = entry->subvolume = entry->backup_fault = NULL;
}

static int save_together(struct saving *s, struct volume_list *volumes)
{
	struct volume_job *j = s->job;
	int64_t *frozen_us = arena_new(j->arena, int64_t);
	volume_each(volumes, v)
		if (!v->server_path)
			pg_census_take(j, v);
	if (leader_order(j, volume_Call_Verb_LOCK, volumes, NULL) != 0 ||
	    (s->is_plain ? save_archives : save_copies)(s, volumes, frozen_us) != 0)
		return j->err.code;
	volume_each(volumes, v) {
		note_saved(s, v);
		(void)map_put_c(&s->frozen, v->id, frozen_us);
	}
	return 0;
}

static int open_base(struct volume_job *j, volume_Volume *v, struct pg_base *base)
{
	for (const int64_t end_us = time_now_us() + ANSWER_US;;
	     master_client_pause(&j->client, SEC)) {
		const int rc = pg_base_open(j, v, base);
		if ((rc != E_BUSY && rc != E_TIMEOUT) || time_now_us() > end_us)
			return rc;
		pg_console_close(&base->console);
	}
}

static int store_base(struct saving *s, volume_Volume *v, struct pg_base *base)
{
	struct volume_job *j = s->job;
	struct stored_target t;
	if (s->is_plain)
		return open_base(j, v, base) != 0 ? j->err.code
						  : save_archive(s, v, &base->archive);
	if (begin_copy(s, v, true, &t) != 0)
		return j->err.code;
	base->into = cstr_eq(v->agent_id, s->shelf.node.agent_id) ? t.begun.first.path : NULL;
	if (open_base(j, v, base) != 0 ||
	    (base->into ? stored_await : stored_take_archive)(&t, &base->archive) != 0)
		return j->err.code;
	note_copy(s, v, &t);
	return 0;
}

/* The database's task; NULL if it does not run, or is no longer protected. */
static const char *task_of(struct volume_job *j, const volume_Volume *v)
{
	const struct err before = j->err;
	struct volume_watch w;
	const bool is_known = watch_take(j, v->id, NULL, &w) == 0 && w.record;
	j->err = before;
	return is_known ? w.is.primary->task : NULL;
}

static bool is_log_on_its_way(const struct shelf *shelf, const volume_Volume *v)
{
	for (const protect_Replica *r = v->replicas; r && r < v->replicas + v->replicas_count; r++)
		if (r->kind == protect_Replica_Kind_LOG && !cstr_eq(r->place, shelf_name(shelf)))
			return r->state == protect_Replica_State_STARTING ||
			       r->state == protect_Replica_State_FOLLOWING;
	return false;
}

/*
 * The keeper of the log notices a new store or a restarted database in its next round. Until then
 * the record names a history that will not continue a base backup.
 */
static void await_log(const struct shelf *shelf, const volume_Volume *v)
{
	struct volume_job *j = shelf->job;
	const struct err before = j->err;
	const int64_t end_us = time_now_us() + KEEPER_US;
	struct volume_watch w;
	while (shelf->scheduled && time_now_us() < end_us && watch_take(j, v->id, NULL, &w) == 0 &&
	       w.primary && is_log_on_its_way(shelf, w.primary))
		master_client_pause(&j->client, KEEPER_US / 100);
	j->err = before;
}

/* A database that does not answer is saved like any other volume, and its log cannot follow that. */
static int save_base(struct saving *s, volume_Volume v)
{
	struct volume_job *j = s->job;
	const struct volume_list one = watch_only(&v);
	struct pg_base base = { 0 };
	await_log(&s->shelf, &v);
	const char *task = task_of(j, &v);
	if (!saving_is_base_only(s))
		pg_census_take(j, &v);
	const int locking = leader_order(j, volume_Call_Verb_LOCK, &one, NULL);
	const bool failed = locking || store_base(s, &v, &base);
	if (!failed && pg_base_finish(j, &v, &base) != 0)
		note_shortfall(s, &v, "base backup");
	if (!failed)
		note_saved(s, &v);
	if (saving_is_base_only(s) && (failed || s->shortfall.code != 0))
		s->has_yielded = locking == E_BUSY || j->err.code == E_CLOSED || !task ||
				 !cstr_eq(task, task_of(j, &v));
	pg_console_close(&base.console);
	leader_unlock(j);
	return failed ? j->err.code : 0;
}

/* After a copy of these volumes has lacked room. Returns whether another attempt may succeed. */
static bool makes_room(struct saving *s, const struct volume_list *volumes)
{
	const struct err cause = s->job->err;
	const bool has_made =
		!s->is_plain &&
		(delete_dumps(s) ? give_way_sweep(&s->shelf, s->backup.id, volumes) == 0
				 : schedule_may_delete(&s->shelf) &&
					   give_way_to_volumes(&s->shelf, s->backup.id, volumes));
	s->job->err = cause;
	volume_each(volumes, v)
		s->lacking_bytes += has_made ? 0 : v->used_bytes + 1;
	return has_made;
}

static int save_with_room(struct saving *s, struct volume_list *volumes)
{
	int rc;
	do {
		rc = save_together(s, volumes);
		leader_unlock(s->job);
	} while (rc == E_NOSPACE && makes_room(s, volumes));
	return rc;
}

/* The paths are of the same instant as the volumes, but must not keep those from being saved. */
static int save_with_paths(struct saving *s, struct volume_list *volumes)
{
	struct volume_job *j = s->job;
	struct volume_list paths = { 0 }, both = { 0 };
	volume_each(volumes, v)
		(void)select_add(j->arena, &both, v);
	volume_each(&s->paths, path) {
		if (select_matching(j->arena, volumes, path->anchor, NULL).count == 0)
			continue;
		(void)select_add(j->arena, &paths, path);
		(void)select_add(j->arena, &both, path);
	}
	const int rc = save_with_room(s, &both);
	if (rc == 0 || paths.count == 0)
		return rc;
	places_give_up(j, s->places, &paths);
	volume_each(&paths, path)
		path->anchor = ""; /* so that no later attempt takes it */
	(void)give_way_sweep(&s->shelf, s->backup.id, &both); /* or the next attempt says why not */
	return save_with_room(s, volumes);
}

/* Saves the volumes of one group and node that are not yet in `tried`. */
static void save_group(struct saving *s, const volume_Volume *first, struct map *tried)
{
	struct volume_job *j = s->job;
	struct volume_list volumes = { 0 };
	volume_each(&j->all, v)
		if (cstr_eq(v->group, first->group) && cstr_eq(v->agent_id, first->agent_id) &&
		    !map_put_c(tried, v->id, s))
			(void)select_add(j->arena, &volumes, v);
	const int rc = save_with_paths(s, &volumes);
	/* They were moved or removed since the last list. */
	bool moved = rc == E_CONFLICT && s->relisted++ < RELISTS_MAX && leader_list(j) == 0;
	volume_each(&volumes, v) {
		if (moved)
			(void)map_remove_c(tried, v->id);
		else if (rc != 0)
			note_lacking_volume(s, v);
	}
}

/* Makes the dumps that other work waits for. Returns the volume whose copy it waits for, or NULL. */
static const char *dump_awaited(struct saving *s, const struct map *tried)
{
	const volume_Call call = { .verb = volume_Call_Verb_AWAITED };
	for (volume_Answer answer;; end_dump(s, answer.awaited)) {
		if (leader_call(s->job, &call, s->job->arena, &answer) != 0 || !answer.awaited)
			return NULL;
		/* A plain backup makes no second attempt, so its dumps could not give way. */
		if (s->is_plain || !map_find_c(tried, answer.awaited) ||
		    map_find_c(&s->dumped, answer.awaited))
			return answer.awaited;
	}
}

/* A volume of a project that other work waits for comes first. NULL: all have been tried. */
static const volume_Volume *choose_next(struct saving *s, const struct map *tried)
{
	const char *awaited = dump_awaited(s, tried);
	const volume_Volume *next = NULL;
	volume_each(&s->job->all, v)
		if ((!next || cstr_eq(v->id, awaited)) && !map_find_c(tried, v->id) &&
		    saving_is_wanted(s, v))
			next = v;
	return next;
}

/* Returns whether the database's files need no copy any more. */
static bool save_database(struct saving *s, volume_Volume *v)
{
	const struct volume_list one = watch_only(v);
	int rc;
	do
		rc = save_base(s, *v);
	while (rc == E_NOSPACE && !saving_is_base_only(s) && makes_room(s, &one));
	if (rc == 0)
		return true;
	if (saving_is_base_only(s))
		note_lacking_volume(s, v);
	else if (s->job->err.code != E_NOTFOUND) /* a stopped database is no fault */
		note_shortfall(s, v, "base backup");
	else
		leader_say(s->job, "No base backup of %s, so its files are copied: %s", v->name,
			   s->job->err.text);
	return saving_is_base_only(s);
}

/* One project after the other, so that each is free again soon. Its rows come before its files. */
static void save_volumes(struct saving *s)
{
	struct volume_job *j = s->job;
	struct map tried = { 0 }, asked = { 0 };
	for (const volume_Volume *next; (next = choose_next(s, &tried));) {
		const char *project = select_projects(j->arena, next)[0];
		volume_each(&j->all, v)
			if (select_is_database(v) && saving_is_wanted(s, v) &&
			    (cstr_eq(v->group, next->group) ||
			     (project && v->users_count > 0 &&
			      volume_is_in(v->users[0], project))) &&
			    !map_put_c(&asked, v->id, s) && save_database(s, v))
				(void)map_put_c(&tried, v->id, s);
		if (saving_is_base_only(s))
			(void)map_put_c(&tried, next->id, s);
		else if (!map_find_c(&tried, next->id))
			save_group(s, next, &tried);
	}
	for (size_t i = 0; i < s->saved.count && !saving_is_base_only(s); i++) {
		end_dump(s, s->saved.rows[i].id);
		(void)dump_awaited(s, &tried);
	}
	map_fini(&asked);
	map_fini(&tried);
	volume_each(&s->job->all, v)
		if (v->state == volume_Volume_State_UNMANAGED && !v->empty && !saving_is_first(s))
			leader_say(s->job, "Left out, as it is unmanaged: %s on %s", v->name,
				   v->node);
}

/* The cluster's state has the releases, so none may begin between that state and its volumes. */
static int claim_projects(struct saving *s)
{
	struct volume_list wanted = { 0 };
	volume_each(&s->job->all, v)
		if (saving_is_wanted(s, v))
			(void)select_add(s->job->arena, &wanted, v);
	return leader_claim(s->job, &wanted);
}

static const char *later_of(const char *a, const char *b)
{
	return !a || (b && strcmp(b, a) > 0) ? b : a;
}

/* Of all backups and saved releases. An empty store may have lost what the repository still has. */
static const char *find_newest(struct saving *s)
{
	struct volume_job *j = s->job;
	volume_SavedReleases releases = { 0 };
	volume_Status status = { 0 };
	struct shelf far;
	if (shelf_list(&s->shelf, &s->earlier) == 0) /* else writing fails too, and says why */
		s->shelf.previous = s->earlier[0];
	const char *newest = s->shelf.previous;
	if (!s->shelf.far ||
	    schedule_load(j, VOLUME_KEY_STATUS, volume_Status_fields, &status) != 0 ||
	    schedule_load(j, VOLUME_KEY_RELEASES, volume_SavedReleases_fields, &releases) != 0 ||
	    !status.repository_id)
		return newest;
	if (!newest && shelf_open_far(&s->shelf, &far) == 0)
		newest = far.off_site->backups[0];
	return cstr_eq(releases.repository_id, status.repository_id) ? later_of(newest, releases.id)
								     : newest;
}

static void name_backup(struct saving *s)
{
	struct volume_job *j = s->job;
	const char *newest = find_newest(s);
	volume_Backup *b = &s->backup;
	if (cstr_eq(newest, store_rules_id_at(j->arena, time_unix_us()))) /* its id is its time */
		master_client_pause(&j->client, SEC - time_unix_us() % SEC + MSEC);
	*b = (volume_Backup){ .cluster_id = j->cluster_id,
			      .unix_us = time_unix_us(),
			      .scheduled = j->operation->scheduled,
			      .base_only = saving_is_partial(s),
			      .is_first = saving_is_first(s),
			      .project = j->operation->project };
	b->id = store_rules_next_id(j->arena, b->unix_us, newest);
}

static int find_places(struct saving *s)
{
	volume_Places all = { 0 };
	if (!saving_is_base_only(s) && places_list(s->job, &all) != 0)
		return s->job->err.code;
	s->places.places = all.places;
	for (size_t i = 0; i < all.places_count; i++)
		if (saving_has_project(s, all.places[i].project))
			s->places.places[s->places.places_count++] = all.places[i];
	return 0;
}

static int write_backup(struct saving *s)
{
	struct volume_job *j = s->job;
	volume_Backup *b = &s->backup;
	char *sum;
	if (save_state(s, &s->shelf) != 0 || leader_list(j) != 0)
		return j->err.code;
	s->paths = places_find_paths(&s->shelf, s->places, s->is_plain);
	if ((!saving_is_partial(s) || j->operation->project) && !s->is_plain)
		places_add_resting(&s->shelf, s->places, &s->paths);
	leader_say(j, "Saved the cluster's state, keys and images (%s)",
		   amounts_bytes(j->arena, b->bytes));
	save_volumes(s);
	if (s->has_yielded)
		return err_wrap(&j->err, "it was interrupted");
	places_note_left_out(j, s->places, &s->saved, b);
	leader_end_claims(j);
	if (!saving_is_partial(s) && !s->is_plain &&
	    kept_images_save(&s->shelf, s->earlier, b) != 0)
		note_lacking(s, j->err.text);
	s->written = shelf_put(&s->shelf, b, BACKUP_MANIFEST_FILE, produce_manifest, s, &sum) == 0;
	return s->written ? 0 : j->err.code;
}

/* ---- the outcome ---- */

static void update_volumes(const struct saving *s, volume_Status *status)
{
	struct volume_job *j = s->job;
	struct map last = { .borrows = true };
	volume_Saved now = { .unix_us = s->backup.unix_us,
			     .agent_id = s->off_site ? NULL : s->shelf.node.agent_id };
	for (size_t i = 0; i < status->volumes_count; i++)
		(void)map_put_c(&last, status->volumes[i].id, &status->volumes[i]);
	volume_each(&s->saved, v) {
		volume_Saved *row = arena_new(j->arena, volume_Saved);
		*row = now;
		row->fault = v->unflushed;
		(void)map_put_c(&last, v->id, row);
	}
	status->volumes = arena_array(j->arena, volume_Saved, j->all.count + 1);
	status->volumes_count = 0;
	volume_each(&j->all, v) {
		const volume_Saved *saved = map_find_c(&last, v->id);
		const int64_t *frozen_us = map_find_c(&s->frozen, v->id);
		char *fault = map_find_c(&s->faults, v->id);
		if (!saved && !fault)
			continue;
		volume_Saved *row = &status->volumes[status->volumes_count++];
		*row = saved ? *saved : (volume_Saved){ 0 };
		row->id = v->id;
		row->name = v->name;
		row->frozen_us = frozen_us ? *frozen_us : row->frozen_us;
		row->fault = fault ? fault : row->fault;
	}
	map_fini(&last);
}

static void update_places(const struct saving *s, volume_Status *status)
{
	const volume_Backup *b = &s->backup;
	volume_Place *rows = arena_array(s->job->arena, volume_Place,
					 status->left_out_count + b->left_out_count + 1);
	pb_size_t count = 0;
	for (size_t i = 0; i < b->left_out_count; i++)
		rows[count++] = b->left_out[i];
	for (size_t i = 0; i < status->left_out_count; i++)
		if (!saving_has_project(s, status->left_out[i].project))
			rows[count++] = status->left_out[i];
	status->left_out = rows;
	status->left_out_count = count;
}

/* Only backups to the schedule's store say whether the schedule works. */
static int record(const struct saving *s, struct err *outcome)
{
	struct volume_job *j = s->job;
	volume_Status status = { 0 };
	if (schedule_load(j, VOLUME_KEY_STATUS, volume_Status_fields, &status) != 0)
		return j->err.code;
	if (s->written) {
		update_volumes(s, &status);
		update_places(s, &status);
	}
	if (j->found_rot && s->shelf.scheduled)
		status.rotted_us = time_unix_us();
	if (s->written && s->shelf.scheduled && !saving_is_partial(s))
		status.oldest_us = give_way_find_oldest(&s->shelf);
	if (s->has_enough)
		status.gave_way_us = 0;
	if (s->uploaded.repository_id)
		status.repository_id = s->uploaded.repository_id;
	if (s->off_site)
		status.unpruned = s->uploaded.warning;
	if (s->off_site && s->uploaded.damage &&
	    schedule_put(j, PROOFS_KEY_DAMAGE, str_of(s->uploaded.damage)) != 0)
		return j->err.code;
	if (j->operation->project) {
		if (s->shelf.scheduled || j->operation->scheduled)
			own_schedule_note(j, s->backup.unix_us, outcome, &status);
		return schedule_store(j, VOLUME_KEY_STATUS, volume_Status_fields, &status);
	}
	if (j->operation->scheduled)
		status.tried_us = time_unix_us();
	if (s->shelf.scheduled && s->shelf.node.agent_id && !saving_is_partial(s))
		status.tried_agent_id = s->shelf.node.agent_id;
	/* A base backup says nothing about the failure of a whole backup, or of another database's. */
	char *subject = j->operation->volume;
	const bool is_of_base =
		!status.error || (cstr_eq(status.error, status.base_error) &&
				  (!status.base_subject || cstr_eq(status.base_subject, subject)));
	if (s->shelf.scheduled && outcome->code != 0 && !is_of_base)
		status.base_error = NULL; /* two have failed, so only a whole backup ends that */
	if (s->shelf.scheduled && saving_is_partial(s) && is_of_base) {
		status.base_subject = subject;
		status.error = status.base_error = outcome->code != 0 ? outcome->text : NULL;
	} else if (s->shelf.scheduled && !saving_is_partial(s)) {
		status.error = outcome->code != 0 ? outcome->text : NULL;
		status.base_error = NULL; /* or the same words would pass for a base backup's */
		status.good_us = outcome->code == 0 ? s->backup.unix_us : status.good_us;
	}
	return schedule_store(j, VOLUME_KEY_STATUS, volume_Status_fields, &status);
}

static int save(struct saving *s)
{
	struct volume_job *j = s->job;
	const volume_Backup *b = &s->backup;
	if ((j->operation->project && own_schedule_check_project(j) != 0) ||
	    shelf_open(j, &s->shelf) != 0 ||
	    schedule_secrets(j, &s->shelf.schedule, &s->secrets) != 0 ||
	    (s->shelf.scheduled && schedule_follow_store(&s->shelf) != 0))
		return j->err.code;
	if (s->shelf.far && j->recovered_us != 0)
		off_site_copy_lists(&s->shelf);
	if ((!saving_is_partial(s) || j->operation->project) && schedule_may_delete(&s->shelf))
		give_way_to_backup(&s->shelf);
	if (claim_projects(s) != 0) {
		s->has_yielded = saving_is_base_only(s) && j->err.code == E_TIMEOUT;
		return j->err.code;
	}
	if (find_places(s) != 0)
		return j->err.code;
	name_backup(s);
	(void)saving_prune(s); /* so that a lower --keep makes room in a full store */
	if (saving_is_ahead_of_clock(s))
		leader_say(j, "An earlier backup is dated in the future, so this one gets the next "
			      "id after it; check the clock");
	if (write_backup(s) != 0)
		return j->err.code;
	leader_say(j, "Backup %s is in %s", b->id, shelf_name(&s->shelf));
	if (saving_prune(s) != 0)
		return j->err.code;
	const struct err sending = saving_upload(s) != 0 ? j->err : (struct err){ 0 };
	if (s->shelf.scheduled && pg_backup_done(&s->shelf, b, saving_count_to_keep(s)) != 0)
		return j->err.code;
	/* A new base backup lets the log before it go. What fails here, the next backup does. */
	if (!b->project && schedule_may_delete(&s->shelf))
		(void)pg_room_make(&s->shelf, 0);
	if (sending.code != 0)
		return err_set(&j->err, sending.code, "%s", sending.text);
	if (s->off_site && !b->project && schedule_may_delete(&s->shelf) &&
	    give_way_to_repository(&s->shelf) != 0)
		return j->err.code;
	if (b->lacking_count > 0)
		return err_set(&j->err, E_IO, "the backup %s is incomplete: %s", b->id,
			       b->lacking[0]);
	j->err = s->shortfall;
	return j->err.code;
}

int save_backup(struct volume_job *j)
{
	struct saving s = { .job = j };
	struct err outcome = { 0 };
	if (save(&s) != 0)
		outcome = j->err;
	leader_unlock(j);
	if ((s.has_files || (s.backup.id && outcome.code == E_CLOSED)) && !s.written)
		(void)shelf_delete(&s.shelf, s.backup.id); /* or a later backup prunes it */
	if ((s.lacking_bytes > 0 || outcome.code == E_NOSPACE) && s.shelf.scheduled &&
	    !saving_is_base_only(&s) && !j->operation->confined &&
	    shelf_lacks_room(&s.shelf, s.lacking_bytes, SHORTAGE_LITTLE))
		give_way_name_the_rest(&s.shelf);
	s.has_yielded |= saving_is_base_only(&s) && outcome.code == E_CLOSED; /* cancelled */
	if (s.has_yielded)
		leader_warn(j, (volume_Warning){ .kind = POSTGRES_BASE_POSTPONED },
			    "the base backup is made later");
	int rc = s.has_yielded ? 0 : record(&s, &outcome);
	map_fini(&s.frozen);
	map_fini(&s.faults);
	map_fini(&s.dumped);
	map_fini(&s.dump_bytes);
	if (outcome.code == 0)
		return rc != 0 ? rc : places_complain(j, &s.backup);
	j->err = outcome;
	return outcome.code;
}

/* ---- the state alone, after a release ---- */

/* Its tags lack the cluster's plain id, by which every version finds the backups. */
static int send_state(struct saving *s, const struct shelf *releases)
{
	struct volume_job *j = s->job;
	volume_Backup *b = &s->backup;
	char *sum;
	if (save_state(s, releases) != 0 ||
	    shelf_put(releases, b, BACKUP_MANIFEST_FILE, produce_manifest, s, &sum) != 0)
		return j->err.code;
	s->written = true;
	const volume_Ask ask = { .path = shelf_path(releases, b->id, NULL),
				 .store = s->shelf.dir,
				 .tag = arena_printf(j->arena, "release,release-%s", j->cluster_id),
				 .keep = RELEASES_KEPT };
	return off_site_upload(releases, &s->secrets, ask, &s->uploaded);
}

/* Deletes the state `id`, or all others. */
static int clear_shelf(const struct shelf *shelf, const char *id, bool others)
{
	char **ids;
	int rc = shelf_list(shelf, &ids);
	for (; rc == 0 && *ids; ids++)
		if (cstr_eq(*ids, id) != others)
			rc = shelf_delete(shelf, *ids);
	return rc;
}

/* The last state stays in the store, so that the next one shares its images. */
int save_releases(struct volume_job *j)
{
	struct saving s = { .job = j };
	if (shelf_open(j, &s.shelf) != 0 || schedule_check_store(&s.shelf) != 0 ||
	    schedule_secrets(j, &s.shelf.schedule, &s.secrets) != 0)
		return j->err.code;
	if (!s.shelf.far || s.shelf.schedule.recovered_us != j->recovered_us)
		return err_set(&j->err, E_CONFLICT,
			       "no active schedule has a repository; see `dcos backup schedule`");
	name_backup(&s);
	const struct shelf releases = shelf_of_releases(&s.shelf);
	if (clear_shelf(&releases, s.backup.id, false) != 0)
		return j->err.code;
	const struct err sending = send_state(&s, &releases) != 0 ? j->err : (struct err){ 0 };
	(void)clear_shelf(&releases, s.backup.id,
			  s.written && !s.is_plain); /* or the next job does */
	if (sending.code != 0)
		return err_set(&j->err, sending.code, "%s", sending.text);
	const volume_SavedReleases saved = { .sum = j->operation->releases,
					     .id = s.backup.id,
					     .repository_id = s.uploaded.repository_id };
	return schedule_store(j, VOLUME_KEY_RELEASES, volume_SavedReleases_fields, &saved);
}

int save_check_images(struct volume_job *j)
{
	struct backup_blobs blobs = { .client = &j->client,
				      .port = j->registry_port,
				      .arena = ARENA_INIT };
	int rc = backup_blobs_find(&blobs, &j->err);
	if (rc == 0)
		j->err = blobs.lacking;
	backup_blobs_fini(&blobs);
	return j->err.code;
}
