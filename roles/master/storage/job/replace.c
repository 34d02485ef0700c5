/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The sequence that moves, restores and imports share:
 *
 *   lock -> reserve -> fill -> stop -> finish -> install -> commit -> resume -> discard
 *                              `----------- the users do not run -----------'
 *
 * Whatever can be refused for lack of room comes before the stop. On another node, the old copy
 * counts until the commit and the new one after it; a copy that a dying job leaves behind is listed
 * as unknown. A node that is cut off is told to stop its writers, and the job waits briefly for its
 * report (roles/mesos/standing.h). On the same node the install decides. The old files always go to the trash.
 */
#include "roles/master/storage/job/second_copy.h"
#include "roles/master/storage/job/shelf.h"
#include "roles/master/storage/job/unfinished.h"
#include "roles/master/volume_index/volume_index.h"

bool replace_repeats(const struct replacement *r, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (cstr_eq(r->volumes.rows[i].dir, r->volumes.rows[index].dir))
			return true;
	return false;
}

int replace_find_targets(struct volume_job *j, const struct volume_list *copies,
			 struct replacement *r)
{
	char reservation[37];
	volume_Volume target;
	rnd_uuid4(reservation);
	if (!j->operation->to)
		return select_targets(j->arena, &j->all, copies, reservation, &r->volumes, &j->err);
	if (copies->count > 1)
		return err_set(&j->err, E_USAGE, "--to takes one volume; name one, such as %s",
			       copies->rows->name);
	if (select_or_new(j->arena, &j->all, j->operation->to, &target, &j->err) != 0)
		return j->err.code;
	(void)select_add(j->arena, &r->volumes, &target);
	return 0;
}

/* A backup of 0.6.0 does not say whether its volume was wrapped, so the agent looks. */
bool replace_must_arrange(const volume_Volume *from, const volume_Volume *to)
{
	const bool are_alike = select_is_named_for_directory(from) &&
			       select_is_named_for_directory(to) &&
			       cstr_eq(strrchr(from->name, '/'), strrchr(to->name, '/'));
	return !are_alike && (to->is_wrapped || select_is_named_for_directory(from));
}

int replace_arrange(struct volume_job *j, const volume_Volume *from, const struct replacement *r,
		    size_t index)
{
	const volume_Volume *to = &r->volumes.rows[index];
	const volume_Ask arrange = {
		.verb = to->is_wrapped ? volume_Ask_Verb_WRAP : volume_Ask_Verb_UNWRAP,
		.sources = &r->sources[index],
		.sources_count = 1,
		.force = from ? !select_is_named_for_directory(from) : !to->is_wrapped
	};
	const int rc = !from || replace_must_arrange(from, to) ? remote_ask(j, r->to, arrange) : 0;
	/* An import into any other volume only drops VOLUME_UNWRAPPED, which an agent of 0.6.0 leaves. */
	return rc == E_UNSUPPORTED && !from && !to->is_wrapped ? 0 : rc;
}

void replace_say_sequel(struct volume_job *j, const volume_Volume *v)
{
	if (v->state == volume_Volume_State_READY)
		leader_say(j, "The files that it had before stay in the trash for 7 days");
	else if (v->state == volume_Volume_State_NEW && v->kind != volume_Volume_Kind_NAMED)
		leader_say(j, "Add the app %s again, and it starts on these files",
			   volume_owner(j->arena, v->name));
}

int replace_choose(struct volume_job *j, struct replacement *r)
{
	volume_each(&r->volumes, v) {
		if (!j->operation->node && v->agent_id &&
		    v->state != volume_Volume_State_UNREACHABLE) {
			r->to = job_node_of(v);
			return 0;
		}
	}
	return leader_choose(j, &r->volumes, j->operation->node, true, &r->to);
}

/* Whether the node can take all[index] and what the earlier ones bring; none is reserved yet. */
static bool fits_beside(struct volume_job *j, const struct replacement *all, size_t index,
			struct job_node node)
{
	struct volume_list coming = { 0 };
	volume_Ask room = { .verb = volume_Ask_Verb_LOOK, .copy_id = j->id };
	volume_Answer answer;
	for (size_t i = 0; i <= index; i++) {
		if (i < index && !cstr_eq(all[i].to.agent_id, node.agent_id))
			continue;
		room.bytes += all[i].bytes;
		volume_each(&all[i].volumes, v)
			if (!cstr_eq(v->agent_id, node.agent_id))
				(void)select_add(j->arena, &coming, v);
	}
	volume_each(&coming, v) /* without a size, a public agent would pass */
		v->size_mb = MAX(v->size_mb, (int64_t)1);
	const volume_Call fit = { .verb = volume_Call_Verb_CHOOSE,
				  .agent_id = node.agent_id,
				  .volumes = coming.rows,
				  .volumes_count = coming.count };
	return leader_call(j, &fit, j->arena, &answer) == 0 && remote_ask(j, node, room) == 0;
}

void replace_spread(struct volume_job *j, struct replacement *all, size_t index)
{
	struct replacement *r = &all[index];
	volume_each(&r->volumes, v)
		if (cstr_eq(v->agent_id, r->to.agent_id))
			return;
	if (index == 0 || j->operation->node || fits_beside(j, all, index, r->to))
		return;
	for (struct job_node node = { 0 }; leader_next_node(j, &node) == 0;) {
		if (fits_beside(j, all, index, node)) {
			r->to = node;
			return;
		}
	}
}

static char *superseded_key(struct volume_job *j, const volume_Volume *v)
{
	return arena_printf(j->arena, VOLUME_KEY_SUPERSEDED "%s",
			    select_id(j->arena, v->agent_id, v->dir));
}

static void forget_superseded(struct volume_job *j, const volume_Volume *copy)
{
	keyval_Op remove = { .has_kind = true,
			     .kind = keyval_OpKind_DELETE,
			     .key = superseded_key(j, copy) };
	keyval_Change change = { .ops = &remove, .ops_count = 1 };
	keyval_Answer answer;
	/* Most copies have no such key. */
	(void)master_client_kv(&j->client, &(keyval_Call){ .change = &change }, j->arena, &answer,
			       &(struct err){ 0 });
}

int replace_discard(struct volume_job *j, volume_Volume *copy)
{
	struct volume_list one = { .rows = copy, .count = 1 };
	if (leader_order(j, volume_Call_Verb_DISCARD, &one, NULL) != 0)
		return j->err.code;
	forget_superseded(j, copy);
	return 0;
}

static bool leaves_its_node(const struct replacement *r, const volume_Volume *v)
{
	return v->agent_id && !cstr_eq(v->agent_id, r->to.agent_id);
}

/* Reserving creates an empty directory. At the volume's home, its app would start on that. */
static bool reserves_last(const struct replacement *r)
{
	volume_each(&r->volumes, v)
		if (v->state == volume_Volume_State_MISSING && !leaves_its_node(r, v))
			return true;
	return false;
}

static int reserve(struct volume_job *j, struct replacement *r)
{
	return leader_reserve(j, &r->volumes, r->to.agent_id, &r->limit_bytes);
}

static int install(struct volume_job *j, const struct replacement *r)
{
	volume_Ask ask = { .verb = volume_Ask_Verb_INSTALL,
			   .reserve_later = reserves_last(r),
			   .point = r->point,
			   .detach = !r->moves };
	ask.dirs = arena_array(j->arena, char *, r->volumes.count);
	ask.sources = arena_array(j->arena, char *, r->volumes.count);
	for (size_t i = 0; i < r->volumes.count; i++) {
		if (replace_repeats(r, i))
			continue;
		ask.dirs[ask.dirs_count++] = r->volumes.rows[i].dir;
		ask.sources[ask.sources_count++] = r->sources[i];
		remote_name_path(j, &ask, &r->volumes.rows[i]);
	}
	return remote_ask(j, r->to, ask);
}

int replace_note_superseded(struct volume_job *j, const volume_Volume *v, int64_t as_of_us)
{
	const volume_Saved successor = { .unix_us = MAX(as_of_us, (int64_t)1) };
	return schedule_store(j, superseded_key(j, v), volume_Saved_fields, &successor);
}

/* A database's log goes on after a move, but the snapshots of a group stay behind. */
static bool ends_its_copies(const struct replacement *r, const volume_Volume *v)
{
	return v->copy_id ? !r->install : v->protection && !r->moves;
}

static int part_with_old_files(struct volume_job *j, const struct replacement *r)
{
	volume_each(&r->volumes, v)
		if ((v->state == volume_Volume_State_UNREACHABLE &&
		     replace_note_superseded(j, v, r->as_of_us) != 0) ||
		    (ends_its_copies(r, v) && watch_begin_anew(j, v) != 0))
			return j->err.code;
	return 0;
}

/* A lost volume has nothing that would stop, and is better back without a copy than not at all. */
static int check_room_of_copy(struct volume_job *j, const struct replacement *r)
{
	volume_each(&r->volumes, v)
		if (v->copy_id && ends_its_copies(r, v) && v->state == volume_Volume_State_READY)
			return copy_check_room(j, r, v);
	return 0;
}

static int bring_files(struct volume_job *j, struct replacement *r)
{
	int rc = reserves_last(r) ? 0 : reserve(j, r);
	if (rc == 0)
		rc = r->fill(j, r);
	return rc != 0 ? rc : check_room_of_copy(j, r);
}

static int exchange_files(struct volume_job *j, struct replacement *r)
{
	int rc = r->fenced ? 0 : leader_await_writers(j, &r->volumes);
	if (rc == 0)
		rc = part_with_old_files(j, r);
	if (rc == 0 && r->finish)
		rc = r->finish(j, r);
	if (rc == 0)
		rc = r->install ? r->install(j, r) : install(j, r);
	return rc == 0 && reserves_last(r) ? reserve(j, r) : rc;
}

/* Lets the users start again, and releases what was reserved for files that never came. */
static int abandon(struct volume_job *j, const struct replacement *r)
{
	struct err cause = j->err;
	if (leader_order(j, volume_Call_Verb_RESUME, NULL, NULL) == 0 &&
	    remote_ask(j, r->to, (volume_Ask){ .verb = volume_Ask_Verb_REPORT }) == 0 &&
	    leader_list(j) == 0) {
		volume_each(&j->all, copy) {
			bool ours = false;
			volume_each(&r->volumes, v)
				ours |= cstr_eq(v->dir, copy->dir) &&
					cstr_eq(r->to.agent_id, copy->agent_id);
			if (ours && !r->install && copy->empty &&
			    copy->state == volume_Volume_State_UNKNOWN)
				(void)replace_discard(j, copy); /* or it stays in the list */
		}
	}
	j->err = cause;
	return cause.code;
}

static void discard_old_copies(struct volume_job *j, const struct replacement *r)
{
	const struct err before = j->err;
	volume_each(&r->volumes, v)
		if (leaves_its_node(r, v) && v->state != volume_Volume_State_UNREACHABLE &&
		    replace_discard(j, v) != 0)
			leader_say(j, "The old copy of %s stays on %s: %s", v->name, v->node,
				   j->err.text);
	j->err = before;
}

static int install_part(struct volume_job *j, struct replacement *all, size_t count, size_t index)
{
	struct volume_list marked = { 0 };
	int rc = unfinished_mark(j, all, count, index, &marked);
	if (rc == 0)
		rc = exchange_files(j, &all[index]);
	/* A node that has gone may have installed the files. */
	if (rc != 0 && rc != E_CLOSED && !all[index].is_half_done)
		(void)unfinished_clear(j, &marked); /* or `status` names them */
	return rc;
}

static int replace_locked(struct volume_job *j, struct replacement *all, size_t count,
			  const struct volume_list *volumes)
{
	int rc = 0;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = bring_files(j, &all[i]);
	if (rc == 0)
		rc = leader_await(j, volume_Call_Verb_STOP, volumes);
	size_t installed = 0, committed = 0;
	for (struct replacement *r = all; rc == 0 && r < all + count; r++) {
		rc = install_part(j, all, count, (size_t)(r - all));
		if (rc != 0)
			break;
		installed++;
		rc = leader_order(j, volume_Call_Verb_COMMIT, &r->volumes, r->to.agent_id);
		committed += rc == 0;
		if (rc == 0 && r->committed)
			r->committed(j, r);
		if (rc == 0 && !r->moves && !r->install)
			rc = unfinished_clear(j, &r->volumes);
	}
	for (size_t i = installed; i < count; i++)
		rc = abandon(j, &all[i]);
	if (rc == 0)
		rc = leader_order(j, volume_Call_Verb_RESUME, NULL, NULL);
	for (size_t i = 0; i < committed; i++)
		discard_old_copies(j, &all[i]);
	return rc;
}

int replace_run_all(struct volume_job *j, struct replacement *all, size_t count)
{
	struct volume_list volumes = { 0 };
	for (struct replacement *r = all; r < all + count; r++) {
		r->sources = arena_array(j->arena, char *, r->volumes.count);
		volume_each(&r->volumes, v) {
			if (leaves_its_node(r, v) &&
			    select_check_whole(&j->all, &r->volumes, &j->err) != 0)
				return j->err.code;
			(void)select_add(j->arena, &volumes, v);
		}
	}
	int rc = leader_order(j, volume_Call_Verb_LOCK, &volumes, NULL);
	if (rc == 0)
		rc = replace_locked(j, all, count, &volumes);
	leader_unlock(j);
	return rc;
}

int replace_run(struct volume_job *j, struct replacement *r)
{
	return replace_run_all(j, r, 1);
}
