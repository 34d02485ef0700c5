/* SPDX-License-Identifier: Apache-2.0 */
/* Creates and removes volumes, and brings them back from the trash. */
#include "net/base/time.h"
#include "roles/master/storage/job/give_way.h"
#include "roles/master/storage/job/places.h"
#include "roles/master/storage/job/point.h"
#include "roles/master/storage/job/unfinished.h"
#include "roles/master/storage/job/watch.h"
#include "roles/terminal/amounts.h"

static int create_on_node(struct volume_job *j, struct replacement *r, char *path)
{
	r->sources[0] = r->volumes.rows->dir;
	return remote_ask(j, r->to,
			  (volume_Ask){ .verb = volume_Ask_Verb_CREATE,
					.dirs = r->sources,
					.dirs_count = 1,
					.path = path });
}

int manage_fill_empty(struct volume_job *j, struct replacement *r)
{
	return create_on_node(j, r, NULL);
}

static int fill_with_path(struct volume_job *j, struct replacement *r)
{
	return create_on_node(j, r, j->operation->store);
}

/* Several servers may have that path, so only a cluster of one needs no name. */
static int choose_for_path(struct volume_job *j, struct replacement *r)
{
	if (j->operation->node)
		return replace_choose(j, r);
	if (leader_next_node(j, &r->to) != 0)
		return j->err.code;
	struct job_node second = r->to;
	return leader_next_node(j, &second) != 0
		       ? 0
		       : err_set(&j->err, E_USAGE, "name the server that has %s with --node",
				 j->operation->store);
}

int manage_create(struct volume_job *j)
{
	char *name = select_name(j->arena, j->operation->volume);
	volume_Volume new = { .name = name,
			      .dir = volume_dir_of_name(j->arena, name),
			      .size_mb = j->operation->size_mb };
	struct replacement r = { .volumes = { .rows = &new, .count = 1 } };
	if (volume_check_name(name, &j->err) != 0)
		return j->err.code;
	volume_each(&j->all, v)
		if (cstr_eq(v->name, name) && !select_is_trash(v))
			return err_set(&j->err, E_CONFLICT,
				       "%s exists on %s; see `dcos volume show %s`", name, v->node,
				       name);
	const char *path = j->operation->store;
	r.fill = path ? fill_with_path : manage_fill_empty;
	if ((path ? choose_for_path(j, &r) : replace_choose(j, &r)) != 0 || replace_run(j, &r) != 0)
		return j->err.code;
	leader_say(j, "Created %s on %s", name, r.to.name);
	if (path)
		leader_say(j,
			   "Backups now copy %s, and restores replace it. Run `dcos compose up` in "
			   "the project that mounts the path",
			   path);
	return 0;
}

static int check_resizable(struct volume_job *j, const volume_Volume *v, int64_t size_mb)
{
	if (v->kind != volume_Volume_Kind_NAMED)
		return err_set(
			&j->err, E_INVALID,
			"%s is not a named volume; change its app's definition or package options",
			v->name);
	if (v->state != volume_Volume_State_READY)
		return err_set(&j->err, E_CONFLICT,
			       "the files of %s cannot be read; see `dcos status`", v->name);
	if (size_mb > 0 && size_mb * MIB < v->used_bytes)
		return err_set(&j->err, E_CONFLICT, "%s already holds %s; choose a larger size",
			       v->name, amounts_bytes(j->arena, v->used_bytes));
	return 0;
}

int manage_resize(struct volume_job *j)
{
	static const volume_Call_Verb steps[] = { volume_Call_Verb_LOCK, volume_Call_Verb_RESERVE,
						  volume_Call_Verb_HOLD, volume_Call_Verb_COMMIT };
	struct volume_list found;
	if (select_one(j->arena, &j->all, j->operation->volume, select_is_live, &found, &j->err) !=
		    0 ||
	    check_resizable(j, found.rows, j->operation->size_mb) != 0)
		return j->err.code;
	volume_Volume *v = found.rows;
	v->size_mb = j->operation->size_mb;
	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		if (leader_order(j, steps[i], &found, v->agent_id) != 0)
			return j->err.code;
	leader_say(j, "%s now has %s", v->name,
		   v->size_mb > 0 ? amounts_bytes(j->arena, v->size_mb * MIB) : "no size");
	return 0;
}

int manage_cancel(struct volume_job *j)
{
	volume_Answer answer;
	if (leader_call(j, &(volume_Call){ .verb = volume_Call_Verb_CANCEL }, j->arena, &answer) !=
	    0)
		return j->err.code;
	const struct volume_list unrestored = { .rows = answer.volumes,
						.count = answer.volumes_count };
	if (unfinished_clear(j, &unrestored) != 0)
		return j->err.code;
	volume_each(&unrestored, v)
		leader_say(j, "%s keeps its files, and its services start again", v->name);
	if (unrestored.count == 0)
		leader_say(j, "The operation stops, unless its copy is already complete");
	return 0;
}

/* ---- removing ---- */

static bool is_outside_trash(const volume_Volume *v)
{
	return !select_is_trash(v);
}

/* Removing a volume that cannot be read is how an operator gives it up, so its users may stay. */
static int check_removable(struct volume_job *j, const volume_Volume *v)
{
	if (v->kind == volume_Volume_Kind_FRAMEWORK && v->size_mb > 0)
		return err_set(&j->err, E_CONFLICT,
			       "%s belongs to another framework; remove it there", v->name);
	if (v->state == volume_Volume_State_READY && v->users_count > 0)
		return err_set(&j->err, E_CONFLICT, "%s is used by %s; remove that first", v->name,
			       v->users[0]);
	if (v->copy_id && v->replicas_count > 0 &&
	    v->replicas->state == protect_Replica_State_UNDECIDED)
		return err_set(&j->err, E_CONFLICT,
			       "the copy of %s on %s would be deleted, and it may be the only one; "
			       "run `dcos volume takeover %s` first",
			       v->name, v->replicas->place, v->name);
	return 0;
}

static int remove_files(struct volume_job *j, volume_Volume *v)
{
	if (v->protection)
		leader_say(j,
			   "The protection of %s ends; a new volume needs `dcos volume protect` "
			   "again, "
			   "unless `dcos safeguards` saves its WAL",
			   v->name);
	if (select_is_live(v) && watch_note_unprotected(j, v, false) != 0)
		return j->err.code;
	if (v->state == volume_Volume_State_UNREACHABLE)
		leader_say(j, "Gave up %s. Its files stay on %s; its users get an empty volume",
			   v->name, v->node);
	else if (replace_discard(j, v) != 0)
		return j->err.code;
	else if (v->state == volume_Volume_State_MISSING)
		leader_say(j, "Gave up %s; its users get an empty volume", v->name);
	else if (select_is_server_path(v))
		leader_say(j, "Removed %s. Its files stay at their path on %s", v->name, v->node);
	else if (v->state == volume_Volume_State_UNKNOWN)
		leader_say(j,
			   "Removed an unused copy of %s on %s. It stays in the trash for 7 days",
			   v->name, v->node);
	else
		leader_say(j, "Removed %s. For 7 days, `dcos volume restore` brings it back",
			   v->name);
	return 0;
}

int manage_remove(struct volume_job *j)
{
	struct volume_list volumes;
	if (select_one(j->arena, &j->all, j->operation->volume, is_outside_trash, &volumes,
		       &j->err) != 0 ||
	    select_check_whole(&j->all, &volumes, &j->err) != 0)
		return j->err.code;
	volume_each(&volumes, v)
		if (check_removable(j, v) != 0)
			return j->err.code;
	if (leader_order(j, volume_Call_Verb_LOCK, &volumes, NULL) != 0)
		return j->err.code;
	if (select_is_live(volumes.rows) &&
	    (leader_await(j, volume_Call_Verb_STOP, &volumes) != 0 ||
	     leader_await_writers(j, &volumes) != 0 ||
	     leader_order(j, volume_Call_Verb_COMMIT, &volumes, NULL) != 0 ||
	     unfinished_clear(j, &volumes) != 0))
		return j->err.code;
	volume_each(&volumes, v)
		if (remove_files(j, v) != 0)
			return j->err.code;
	return 0;
}

int manage_purge(struct volume_job *j)
{
	struct volume_list copies =
		select_matching(j->arena, &j->all, j->operation->volume, select_is_trash);
	if (copies.count == 0)
		return err_set(
			&j->err, E_NOTFOUND,
			"'%s' is not in the trash; --purge deletes only what was removed before",
			j->operation->volume);
	if (leader_order(j, volume_Call_Verb_LOCK, &copies, NULL) != 0)
		return j->err.code;
	volume_each(&copies, v) {
		char *source = select_source(j->arena, v);
		if (remote_ask(j, job_node_of(v),
			       (volume_Ask){ .verb = volume_Ask_Verb_PURGE,
					     .sources = &source,
					     .sources_count = 1 }) != 0)
			return j->err.code;
		leader_say(j, "Deleted the copy %s of %s on %s", v->id, v->name, v->node);
	}
	return 0;
}

/* ---- restoring ---- */

int manage_restore_near(struct volume_job *j, const volume_Volume *copy, const volume_Volume *v,
			bool prepares, struct remote_copier *out_stage)
{
	char *source = select_source(j->arena, copy), *dir = v->dir;
	const volume_Ask restore = { .verb = volume_Ask_Verb_COPY_RESTORE,
				     .sources = &source,
				     .sources_count = 1,
				     .dirs = &dir,
				     .dirs_count = 1,
				     .bytes = copy->used_bytes,
				     .prepares = prepares };
	return remote_open(j, job_node_of(copy), restore, out_stage) != 0 ? j->err.code
									  : remote_end(out_stage);
}

static int send_stored(struct volume_job *j, const volume_Volume *copy, struct replacement *r,
		       size_t index, struct remote_copier *out_stage)
{
	const struct volume_list one = { .rows = (volume_Volume *)copy, .count = 1 };
	const volume_Ask unpack = { .verb = volume_Ask_Verb_UNPACK,
				    .dirs = &r->volumes.rows[index].dir,
				    .dirs_count = 1,
				    .bytes = copy->used_bytes,
				    .own_archive = true };
	struct remote_copier archive;
	return remote_snapshot(j, &one, &archive) != 0 ||
			       remote_open(j, r->to, unpack, out_stage) != 0
		       ? j->err.code
		       : remote_relay(&archive, out_stage);
}

/*
 * A rename does not reach another node or disk, so such a copy is sent and stays where it is.
 * So is the copy of a restore point, which would be useless without it.
 */
int manage_send_copy(struct volume_job *j, const volume_Volume *copy, struct replacement *r,
		     size_t index)
{
	struct remote_copier from, to;
	int rc = E_UNSUPPORTED; /* also the answer of an agent of 0.6.0 */
	if (select_is_trash(copy) && cstr_eq(copy->agent_id, r->to.agent_id))
		rc = manage_restore_near(j, copy, &r->volumes.rows[index], false, &to);
	else if (copy->stored)
		rc = send_stored(j, copy, r, index, &to);
	if (rc == 0)
		r->sources[index] = remote_stage(&to);
	if (rc != E_UNSUPPORTED || copy->stored)
		return rc;
	volume_Ask send = { .verb = volume_Ask_Verb_SEND,
			    .sources = &r->sources[index],
			    .sources_count = 1 };
	if (remote_open(j, job_node_of(copy), send, &from) != 0)
		return j->err.code;
	volume_Ask receive = { .verb = volume_Ask_Verb_RECEIVE,
			       .dirs = &r->volumes.rows[index].dir,
			       .dirs_count = 1,
			       .data = from.first.data,
			       .bytes = from.bytes };
	if (remote_open(j, r->to, receive, &to) != 0)
		return j->err.code;
	from.last = to.last = true;
	r->sources[index] = remote_stage(&to);
	return remote_relay(&from, &to);
}

/* What a rollback has replaced in place returns likewise, as there may be no room for all of it. */
static bool restores_in_place(struct volume_job *j, const volume_Volume *copy,
			      struct replacement *r, size_t index)
{
	const volume_Volume *v = &r->volumes.rows[index];
	struct remote_copier prepared;
	if (r->volumes.count != 1 || !cstr_eq(copy->dir, v->dir) ||
	    !point_open_patch(j, r, v, copy, true, &prepared) ||
	    !point_open_patch(j, r, v, copy, false, &r->patches[index]))
		return false;
	r->sources[index] = remote_stage(&r->patches[index]);
	r->again = arena_printf(j->arena, "dcos volume restore --yes %s", copy->id);
	return true;
}

static int restore_fill(struct volume_job *j, struct replacement *r)
{
	const struct volume_list *copies = r->arg;
	r->patches = arena_array(j->arena, struct remote_copier, r->volumes.count);
	if (leader_order(j, volume_Call_Verb_LOCK, copies, NULL) != 0)
		return j->err.code;
	for (size_t i = 0; i < copies->count; i++) {
		const volume_Volume *copy = &copies->rows[i];
		bool near = cstr_eq(copy->agent_id, r->to.agent_id) && !copy->own_disk &&
			    !copy->point && !copy->stored && !r->volumes.rows[i].own_disk &&
			    !replace_must_arrange(copy, &r->volumes.rows[i]);
		r->sources[i] = select_source(j->arena, copy);
		if (near || r->volumes.rows[i].server_path || restores_in_place(j, copy, r, i))
			continue;
		if (!r->volumes.rows[i].own_disk)
			give_way_to_files(j, r->to, copy->used_bytes);
		if (manage_send_copy(j, copy, r, i) != 0 || replace_arrange(j, copy, r, i) != 0)
			return j->err.code;
	}
	for (size_t i = copies->count; i < r->volumes.count; i++) /* an anchor keeps its files */
		r->sources[i] = r->volumes.rows[i].dir;
	return 0;
}

static void finish_restore(struct volume_job *j, volume_Volume *copy, const struct replacement *r,
			   size_t index)
{
	const volume_Volume *v = &r->volumes.rows[index];
	if (cstr_eq(r->sources[index], copy->dir) && !cstr_eq(v->dir, copy->dir))
		(void)replace_discard(j, copy); /* only its reservation is left */
	if (select_is_trash(copy))
		leader_say(j, "Restored %s on %s as it was %s ago",
			   v->server_path ? v->server_path : v->name, r->to.name,
			   amounts_age(j->arena, time_unix_us() - copy->removed_us));
	else
		leader_say(j, "Restored %s on %s from the copy %s", v->name, r->to.name, copy->id);
	places_say_replaced(j, v);
	replace_say_sequel(j, v);
}

int manage_restore(struct volume_job *j)
{
	struct volume_list copies;
	struct replacement r = { .fill = restore_fill, .finish = point_finish, .arg = &copies };
	if (select_newest_spare(j->arena, &j->all, j->operation->volume, &copies, &j->err) != 0 ||
	    replace_find_targets(j, &copies, &r) != 0)
		return j->err.code;
	r.to = job_node_of(copies.rows);
	if ((j->operation->node || r.volumes.rows->state == volume_Volume_State_READY) &&
	    replace_choose(j, &r) != 0)
		return j->err.code;
	if (places_take_back(j, copies.rows, &r) != 0 || replace_run(j, &r) != 0)
		return j->err.code;
	for (size_t i = 0; i < copies.count; i++)
		finish_restore(j, &copies.rows[i], &r, i);
	return 0;
}
