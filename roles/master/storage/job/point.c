/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/point.h"

#include "net/base/time.h"
#include "roles/master/storage/job/give_way.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/storage/job/stored.h"
#include "roles/master/storage/job/unfinished.h"
#include "roles/master/volume_index/volume_index.h"

#define PACKAGE_START_US (5 * MINUTE)
#define STORE_ANSWER_US  (3 * SEC)

const volume_Volume *point_find_copy(const struct volume_job *j, const char *name)
{
	volume_each(&j->all, v)
		if (v->point && cstr_eq(v->point, j->operation->point) && cstr_eq(v->name, name))
			return v;
	return NULL;
}

int point_find_volume(struct volume_job *j, const char *word, volume_Volume *out)
{
	if (select_or_new(j->arena, &j->all, word, out, &j->err) != 0)
		return j->err.code;
	if (out->state != volume_Volume_State_READY ||
	    (out->kind != volume_Volume_Kind_NAMED && out->kind != volume_Volume_Kind_APP))
		return err_set(
			&j->err, E_NOTFOUND,
			"%s is not a named volume that can be read now; see `dcos volume list`",
			word);
	return 0;
}

int point_measure(struct volume_job *j, const volume_Volume *v, int64_t *bytes)
{
	char *source = select_source(j->arena, v);
	const volume_Ask send = { .verb = volume_Ask_Verb_SEND,
				  .sources = &source,
				  .sources_count = 1 };
	struct remote_copier files;
	if (v->stored) {
		*bytes += v->used_bytes;
		return 0;
	}
	if (remote_open(j, job_node_of(v), send, &files) != 0)
		return j->err.code;
	*bytes += files.bytes;
	remote_close(&files);
	return 0;
}

int point_check_room(struct volume_job *j, struct job_node node, int64_t bytes)
{
	const volume_Ask look = { .verb = volume_Ask_Verb_LOOK, .copy_id = j->id, .bytes = bytes };
	return remote_ask(j, node, look);
}

/* Nobody knows how much has changed, so the room grows in steps, until `all_bytes` fit. */
static int try_with_room(struct volume_job *j, struct job_node node, int64_t all_bytes,
			 int (*attempt)(struct volume_job *j, const void *arg), const void *arg)
{
	const int64_t wanted_bytes[] = { 0, all_bytes / 16, all_bytes / 4, all_bytes };
	int rc = attempt(j, arg);
	for (size_t i = 0; rc == E_NOSPACE && i < ARRAY_LEN(wanted_bytes); i++)
		if (give_way_to_copy(j, node, wanted_bytes[i]))
			rc = attempt(j, arg);
	return rc;
}

/* ---- saving ---- */

static int keep(struct volume_job *j, struct replacement *r)
{
	volume_Ask ask = { .verb = volume_Ask_Verb_KEEP,
			   .point = j->operation->point,
			   .sources_count = r->volumes.count };
	ask.sources = r->sources = arena_array(j->arena, char *, r->volumes.count);
	ask.dirs = arena_array(j->arena, char *, r->volumes.count);
	volume_each(&r->volumes, v)
		ask.dirs[ask.dirs_count++] = v->dir;
	return r->fill(j, r) != 0 ? j->err.code : remote_ask(j, r->to, ask);
}

int point_keep_all(struct volume_job *j, struct replacement *all, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (keep(j, &all[i]) != 0)
			return j->err.code;
	return 0;
}

char **point_list_backups_beside(struct volume_job *j, struct job_node node, struct shelf *out)
{
	const struct err before = j->err;
	volume_Schedule schedule = { 0 };
	struct remote_copier look;
	char **ids = NULL;
	if (schedule_load(j, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, &schedule) == 0 &&
	    cstr_eq(schedule.store_agent_id, node.agent_id) && shelf_open(j, out) == 0 &&
	    remote_open(j, node,
			(volume_Ask){ .verb = volume_Ask_Verb_LIST,
				      .path = out->dir,
				      .patience_us = STORE_ANSWER_US },
			&look) == 0) {
		remote_close(&look);
		(void)shelf_list(out, &ids); /* then the point builds on none */
	}
	j->err = before;
	return ids;
}

static int begin_copies(struct volume_job *j, const struct volume_list *volumes,
			struct stored_target *targets)
{
	const struct job_node node = job_node_of(volumes->rows);
	struct shelf shelf;
	char **backups = point_list_backups_beside(j, node, &shelf);
	volume_each(volumes, v) {
		volume_Ask begin = { .dirs = &v->dir, .dirs_count = 1 };
		if (backups)
			shelf_add_earlier(&shelf, backups,
					  shelf_file_of(j->arena, v, BACKUP_COPY_ENDING + 1),
					  &begin);
		if (stored_begin(j, node, begin, v, targets++) != 0)
			return j->err.code;
	}
	return 0;
}

/* A protected database is alone in `volumes`. It is paused only if it gives no base backup. */
static int fill_copies(struct volume_job *j, const struct volume_list *volumes,
		       struct stored_target *targets)
{
	struct pg_base base = { .into = targets->begun.first.path };
	const bool has_base = volumes->rows->protection == protect_Record_Method_POSTGRES &&
			      pg_base_open(j, volumes->rows, &base) == 0;
	int64_t frozen_us;
	int rc = j->err.code;
	if (has_base)
		rc = stored_await(targets, &base.archive);
	else if (!j->operation->no_pause)
		rc = stored_save(j, volumes, targets, &frozen_us);
	pg_console_close(&base.console);
	return rc;
}

/* Puts the stored copy in a session's stage into the trash. `point` may be NULL. */
static int keep_stored(struct volume_job *j, const struct remote_copier *holder, volume_Volume *v,
		       char *point, int64_t bytes)
{
	char *stage = remote_stage(holder);
	const volume_Ask ask = { .verb = volume_Ask_Verb_KEEP,
				 .point = point,
				 .sources = &stage,
				 .sources_count = 1,
				 .dirs = &v->dir,
				 .dirs_count = 1,
				 .stored = true,
				 .bytes = bytes };
	return remote_ask(j, holder->node, ask);
}

static int keep_copies(struct volume_job *j, const struct volume_list *volumes)
{
	struct stored_target *targets = arena_array(j->arena, struct stored_target, volumes->count);
	if (leader_order(j, volume_Call_Verb_LOCK, volumes, NULL) != 0)
		return j->err.code;
	const int rc = begin_copies(j, volumes, targets);
	if (rc != 0) /* 0.6.0 keeps a tree of files */
		return rc == E_UNSUPPORTED ? duplicate_each(j, *volumes, *volumes, keep) : rc;
	volume_each(volumes, v)
		leader_say(j, "Copying %s to a restore point", v->name);
	if (fill_copies(j, volumes, targets) != 0)
		return j->err.code;
	for (size_t i = 0; i < volumes->count; i++)
		if (keep_stored(j, &targets[i].begun, &volumes->rows[i], j->operation->point,
				targets[i].done.bytes) != 0)
			return j->err.code;
	return 0;
}

static int try_to_keep(struct volume_job *j, const void *volumes)
{
	const int rc = keep_copies(j, volumes);
	leader_unlock(j); /* or no standby could take over while the others are copied */
	return rc;
}

static int keep_copies_with_room(struct volume_job *j, const struct volume_list *volumes)
{
	int64_t bytes = 0;
	volume_each(volumes, v)
		bytes += v->used_bytes;
	return try_with_room(j, job_node_of(volumes->rows), bytes, try_to_keep, volumes);
}

static int keep_all_copies(struct volume_job *j, const struct volume_list *volumes)
{
	bool *is_done = arena_array(j->arena, bool, volumes->count + 1);
	for (size_t i = 0; i < volumes->count; i++) {
		struct volume_list together = { 0 };
		if (is_done[i])
			continue;
		for (size_t k = i; k < volumes->count; k++) {
			if (!duplicate_goes_with(volumes, i, k))
				continue;
			is_done[k] = true;
			(void)select_add(j->arena, &together, &volumes->rows[k]);
		}
		if (keep_copies_with_room(j, &together) != 0)
			return j->err.code;
	}
	return 0;
}

/* E_UNSUPPORTED: they must be copied. */
static int keep_snapshot(struct volume_job *j, const struct volume_list *volumes)
{
	const struct job_node node = job_node_of(volumes->rows);
	volume_Ask borrow = { .verb = volume_Ask_Verb_BORROW,
			      .sources = arena_array(j->arena, char *, volumes->count) };
	struct remote_copier snapshot;
	if (!volumes->rows->subvolume)
		return err_set(&j->err, E_UNSUPPORTED, "%s is not on btrfs", volumes->rows->name);
	volume_each(volumes, v)
		borrow.sources[borrow.sources_count++] = v->dir;
	remote_flush(j, volumes);
	if (remote_open(j, node, borrow, &snapshot) != 0)
		return j->err.code;
	const volume_Ask ask = { .verb = volume_Ask_Verb_KEEP,
				 .point = j->operation->point,
				 .instant = snapshot.first.instant,
				 .dirs = borrow.sources,
				 .dirs_count = borrow.sources_count };
	return remote_ask(j, node, ask) != 0 ? j->err.code : remote_end(&snapshot);
}

/* Takes one snapshot of each subvolume, and leaves the volumes that need a copy in the list. */
static int keep_snapshots(struct volume_job *j, struct volume_list *volumes)
{
	const struct volume_list all = *volumes;
	*volumes = (struct volume_list){ 0 };
	volume_each(&all, first) {
		struct volume_list together = { 0 };
		volume_each(&all, v)
			if (v == first || (v->subvolume && cstr_eq(v->subvolume, first->subvolume)))
				(void)select_add(j->arena, &together, v);
		if (!together.rows || !cstr_eq(together.rows->id, first->id))
			continue;
		const int rc = keep_snapshot(j, &together);
		const bool may_copy = !j->operation->no_pause ||
				      first->protection == protect_Record_Method_POSTGRES;
		if (rc != 0 && (rc != E_UNSUPPORTED || !may_copy))
			return rc;
		for (size_t i = 0; rc != 0 && i < together.count; i++)
			(void)select_add(j->arena, volumes, &together.rows[i]);
	}
	return 0;
}

static bool is_kept(const struct volume_job *j, const char *point)
{
	for (struct str rest = str_of(j->operation->kept_point); rest.p;)
		if (str_eq_c(str_cut(&rest, ','), point))
			return true;
	return false;
}

/* This also deletes what an interrupted attempt has saved, which is of another moment. */
static int delete_earlier_points(struct volume_job *j, const struct volume_list *volumes)
{
	volume_each(&j->all, v) {
		if (!v->point || is_kept(j, v->point) ||
		    select_matching(j->arena, volumes, v->name, NULL).count == 0)
			continue;
		char *source = select_source(j->arena, v);
		const volume_Ask purge = { .verb = volume_Ask_Verb_PURGE,
					   .sources = &source,
					   .sources_count = 1 };
		if (remote_ask(j, job_node_of(v), purge) != 0)
			return j->err.code;
	}
	return 0;
}

int point_save(struct volume_job *j)
{
	struct volume_list volumes = { 0 };
	bool is_saved = true;
	for (size_t i = 0; i < j->operation->sources_count; i++) {
		volume_Volume v;
		if (point_find_volume(j, j->operation->sources[i], &v) != 0)
			return j->err.code;
		is_saved &= point_find_copy(j, v.name) != NULL;
		if (select_matching(j->arena, &volumes, v.name, NULL).count == 0)
			(void)select_add(j->arena, &volumes, &v);
	}
	if (is_saved)
		return 0;
	if (leader_order(j, volume_Call_Verb_LOCK, &volumes, NULL) != 0 ||
	    delete_earlier_points(j, &volumes) != 0 || keep_snapshots(j, &volumes) != 0)
		return j->err.code;
	leader_unlock(j);
	return keep_all_copies(j, &volumes);
}

/* ---- restoring ---- */

static bool is_near(const struct replacement *r, const volume_Volume *v, const volume_Volume *copy)
{
	return v->state == volume_Volume_State_READY && cstr_eq(copy->agent_id, r->to.agent_id);
}

bool point_open_patch(struct volume_job *j, const struct replacement *r, const volume_Volume *v,
		      const volume_Volume *copy, bool prepares, struct remote_copier *out)
{
	char *sources[] = { select_source(j->arena, copy), v->dir };
	const volume_Ask patch = { .verb = volume_Ask_Verb_COPY_PATCH,
				   .sources = sources,
				   .sources_count = ARRAY_LEN(sources),
				   .dirs = &sources[1],
				   .dirs_count = 1,
				   .bytes = copy->used_bytes,
				   .prepares = prepares };
	struct remote_copier c;
	if (!copy->stored || !is_near(r, v, copy) || v->subvolume || v->own_disk || v->empty ||
	    v->protection || v->follows || v->server_path ||
	    remote_open(j, r->to, patch, &c) != 0 || c.first.absent)
		return false;
	*out = c;
	return true;
}

/*
 * Takes a writable snapshot of the subvolume that has the copy of r->volumes.rows[index], and marks the
 * volumes that it serves. E_UNSUPPORTED: that copy is no snapshot in the volume's pool.
 */
static int borrow_point(struct volume_job *j, const struct replacement *r, size_t index,
			bool *is_served, volume_Ask *out_keep, struct remote_copier *out)
{
	const char *subvolume = point_find_copy(j, r->volumes.rows[index].name)->subvolume;
	volume_Ask borrow = { .verb = volume_Ask_Verb_BORROW,
			      .sources = arena_array(j->arena, char *, r->volumes.count),
			      .dirs = arena_array(j->arena, char *, r->volumes.count) };
	bool *is_in = arena_array(j->arena, bool, r->volumes.count);
	for (size_t i = index; subvolume && i < r->volumes.count; i++) {
		const volume_Volume *v = &r->volumes.rows[i], *copy = point_find_copy(j, v->name);
		is_in[i] = is_near(r, v, copy) && v->subvolume && !copy->stored &&
			   cstr_eq(copy->subvolume, subvolume);
		if (!is_in[i])
			continue;
		borrow.sources[borrow.sources_count++] = select_source(j->arena, copy);
		borrow.dirs[borrow.dirs_count++] = v->dir;
	}
	if (!is_in[index])
		return err_set(&j->err, E_UNSUPPORTED, "the restore point is no snapshot");
	if (remote_open(j, r->to, borrow, out) != 0)
		return j->err.code;
	for (size_t i = index; i < r->volumes.count; i++)
		is_served[i] |= is_in[i];
	*out_keep = (volume_Ask){ .verb = volume_Ask_Verb_KEEP,
				  .point = j->id,
				  .instant = out->first.instant,
				  .dirs = borrow.dirs,
				  .dirs_count = borrow.dirs_count };
	return 0;
}

/* The new snapshot waits in the trash, as a point with the job's id, until it is installed. */
static int stage_snapshot(struct volume_job *j, struct replacement *r, size_t index,
			  bool *is_served)
{
	struct remote_copier snapshot;
	struct volume_list all;
	volume_Ask keep_it;
	if (borrow_point(j, r, index, is_served, &keep_it, &snapshot) != 0 ||
	    remote_ask(j, r->to, keep_it) != 0 || remote_end(&snapshot) != 0 ||
	    leader_list_aside(j, &all) != 0)
		return j->err.code;
	for (size_t i = index; i < r->volumes.count; i++) {
		volume_each(&all, copy)
			if (cstr_eq(copy->point, j->id) &&
			    cstr_eq(copy->dir, r->volumes.rows[i].dir))
				r->sources[i] = select_source(j->arena, copy);
		if (is_served[i] && !r->sources[i])
			return err_set(&j->err, E_CLOSED, "%s has lost its connection; try again",
				       r->to.name);
	}
	return 0;
}

static int point_fill(struct volume_job *j, struct replacement *r)
{
	struct remote_copier *patches = r->patches =
		arena_array(j->arena, struct remote_copier, r->volumes.count);
	bool *is_served = arena_array(j->arena, bool, r->volumes.count);
	for (size_t i = 0; i < r->volumes.count; i++) {
		const volume_Volume *copy = point_find_copy(j, r->volumes.rows[i].name);
		leader_say(j, "Restoring %s", copy->name);
		if (point_open_patch(j, r, &r->volumes.rows[i], copy, false, &patches[i])) {
			r->sources[i] = remote_stage(&patches[i]);
			continue;
		}
		int rc = is_served[i] ? 0 : stage_snapshot(j, r, i, is_served);
		if (rc == E_UNSUPPORTED) {
			r->sources[i] = select_source(j->arena, copy);
			rc = manage_send_copy(j, copy, r, i);
		}
		if (rc != 0)
			return rc;
	}
	return 0;
}

/* No volume is changed before the present files of all are in the trash. */
int point_finish(struct volume_job *j, struct replacement *r)
{
	struct remote_copier *patches = r->patches;
	const volume_Ask next = { .last = true };
	volume_Piece done;
	for (size_t i = 0; i < r->volumes.count; i++) {
		if (!patches[i].session)
			continue;
		if (remote_step(&patches[i], next, j->arena, &done) != 0 ||
		    keep_stored(j, &patches[i], &r->volumes.rows[i], NULL, done.bytes) != 0)
			return j->err.code;
	}
	for (size_t i = 0; i < r->volumes.count; i++)
		if (patches[i].session && (unfinished_mark_change(j, r, i) != 0 ||
					   remote_step(&patches[i], next, j->arena, &done) != 0))
			return j->err.code;
	return 0;
}

/* There is one part for each node. A volume that is gone returns where its copy is. */
static int add_to_parts(struct volume_job *j, const char *word, struct replacement *parts,
			size_t *count)
{
	volume_Volume v;
	if (select_or_new(j->arena, &j->all, word, &v, &j->err) != 0)
		return j->err.code;
	const volume_Volume *copy = point_find_copy(j, v.name);
	if (!copy || v.state == volume_Volume_State_UNREACHABLE)
		return err_set(&j->err, E_NOTFOUND,
			       "%s or its copy in the restore point cannot be reached; see `dcos "
			       "volume list`",
			       v.name);
	const struct job_node node = job_node_of(v.agent_id ? &v : copy);
	struct replacement *r = parts;
	while (r < parts + *count && !cstr_eq(r->to.agent_id, node.agent_id))
		r++;
	if (r == parts + *count)
		parts[(*count)++] = (struct replacement){ .to = node,
							  .fill = point_fill,
							  .finish = point_finish };
	if (select_matching(j->arena, &r->volumes, v.name, NULL).count > 0)
		return 0;
	(void)select_add(j->arena, &r->volumes, &v);
	r->bytes += copy->used_bytes;
	return 0;
}

/* While the services still run. An agent of 0.6.0 copies later, as does one that lacks the copy. */
static int prepare(struct volume_job *j, const void *replacement)
{
	const struct replacement *r = replacement;
	bool *is_served = arena_array(j->arena, bool, r->volumes.count);
	struct volume_list copied = { 0 };
	int64_t bytes = 0;
	for (size_t i = 0; i < r->volumes.count; i++) {
		const volume_Volume *v = &r->volumes.rows[i];
		struct remote_copier tried;
		volume_Ask unused;
		leader_say(j, "Preparing the files of %s", v->name);
		if (is_served[i])
			continue;
		if (point_open_patch(j, r, v, point_find_copy(j, v->name), true, &tried) ||
		    borrow_point(j, r, i, is_served, &unused, &tried) == 0) {
			bytes += tried.bytes;
			remote_close(&tried);
			continue;
		}
		(void)select_add(j->arena, &copied, v);
		if (point_measure(j, point_find_copy(j, v->name), &bytes) != 0)
			return j->err.code;
	}
	if (point_check_room(j, r->to, bytes) != 0)
		return j->err.code;
	volume_each(&copied, v) {
		const volume_Volume *copy = point_find_copy(j, v->name);
		struct remote_copier stage;
		if (!cstr_eq(copy->agent_id, r->to.agent_id))
			continue;
		const int rc = manage_restore_near(j, copy, v, true, &stage);
		if (rc != 0 && rc != E_UNSUPPORTED)
			return rc;
	}
	return 0;
}

static bool takes_logins(struct volume_job *j, volume_Volume *v)
{
	AUTO_CONSOLE struct pg_console console = { 0 };
	struct volume_watch w;
	return watch_take(j, v->id, NULL, &w) == 0 &&
	       pg_console_poll(j, &console, v, w.is.primary->task) == 0;
}

/* The project's services start next, and need it at once. PostgreSQL listens while it still recovers. */
static void await_package(struct volume_job *j, volume_Volume *v)
{
	const volume_Ask find_postgres = {
		.verb = volume_Ask_Verb_FILES, .sources = &v->dir, .sources_count = 1, .path = "/"
	};
	const int64_t end_us = time_now_us() + PACKAGE_START_US;
	if (leader_await_serving(j, &(struct volume_list){ .rows = v, .count = 1 },
				 PACKAGE_START_US) != 0)
		leader_say(j, "%s", j->err.text);
	else if (v->users_count > 0 && remote_ask(j, job_node_of(v), find_postgres) == 0)
		while (!takes_logins(j, v) && time_now_us() < end_us)
			master_client_pause(&j->client, SEC);
}

int point_restore(struct volume_job *j)
{
	const volume_Operation *o = j->operation;
	struct replacement *parts = arena_array(j->arena, struct replacement, o->sources_count);
	size_t count = 0;
	for (size_t i = 0; i < o->sources_count; i++)
		if (add_to_parts(j, o->sources[i], parts, &count) != 0)
			return j->err.code;
	for (size_t i = 0; i < count; i++)
		if (leader_order(j, volume_Call_Verb_LOCK, &parts[i].volumes, NULL) != 0 ||
		    (o->dry_run &&
		     try_with_room(j, parts[i].to, parts[i].bytes, prepare, &parts[i]) != 0))
			return j->err.code;
	if (o->dry_run)
		return 0;
	if (replace_run_all(j, parts, count) != 0)
		return j->err.code;
	for (size_t i = 0; i < count; i++)
		volume_each(&parts[i].volumes, v)
			if (v->kind == volume_Volume_Kind_APP)
				await_package(j, v);
	return 0;
}
