/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/give_way.h"

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/json.h"
#include "roles/data/proofs.h"
#include "roles/master/storage/job/point.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/disk_space.h"
#include "roles/terminal/amounts.h"

#define UNLIMITED_BYTES (INT64_MAX / 2) /* more room than any disk has */
#define RECLAIM_US      (5 * MINUTE)
#define LOOK_US         (200 * MSEC)
#define PURGE_LOOKS     50
#define STEP_BYTES      (32 * MIB) /* more than a copier adds between two looks at the disk */

struct store_survey {
	const struct shelf *shelf;
	struct shelf far; /* off_site NULL: there is no repository, or it does not answer */
	struct stored_copy *copies;
	size_t count;
};

static bool is_whole(const volume_Backup *b)
{
	return b->lacking_count == 0 && !b->base_only;
}

static bool is_among(char *const *ids, const char *id)
{
	while (ids && *ids && !cstr_eq(*ids, id))
		ids++;
	return ids && *ids;
}

static bool is_sent(const struct store_survey *v, const char *id)
{
	return v->far.off_site && off_site_snapshot(v->far.off_site, id);
}

/* The caller holds the store's claim, so an unfinished backup of today is abandoned too. */
static int survey_some(const struct shelf *s, bool with_projects, struct store_survey *out)
{
	struct volume_job *j = s->job;
	bool has_newest = false, has_whole = false;
	size_t most = 0;
	char **ids;
	*out = (struct store_survey){ .shelf = s };
	if (shelf_list(s, &ids) != 0)
		return j->err.code;
	if (s->schedule.restic && shelf_open_far(s, &out->far) != 0)
		out->far.off_site = NULL;
	while (ids[most])
		most++;
	out->copies = arena_array(j->arena, struct stored_copy, most + 1);
	for (; *ids; ids++) {
		volume_Backup b;
		const int rc = shelf_read(s, *ids, &b);
		if (rc == E_NOTFOUND && has_newest) /* a newer one may be another cluster's */
			out->copies[out->count++] =
				(struct stored_copy){ *ids, COPY_UNFINISHED, 0 };
		if (rc != 0 || !cstr_eq(b.cluster_id, j->cluster_id))
			continue;
		if (b.project && !b.off_site && !with_projects)
			continue;
		const bool is_newest = !has_newest || (!has_whole && is_whole(&b));
		const enum copy_worth if_sent = is_newest ? COPY_NEWEST : COPY_OFF_SITE;
		has_newest = true;
		has_whole |= is_whole(&b);
		if (!b.off_site)
			out->copies[out->count++] = (struct stored_copy){
				*ids, is_sent(out, *ids) ? if_sent : COPY_ONLY, b.bytes
			};
		else if (out->far.off_site && !is_sent(out, *ids) && shelf_delete(s, *ids) != 0)
			return j->err.code;
	}
	return 0;
}

static int survey(const struct shelf *s, struct store_survey *out)
{
	return survey_some(s, true, out);
}

static int let_go(const struct store_survey *v, const struct stored_copy *copy)
{
	struct volume_job *j = v->shelf->job;
	volume_Backup b;
	if (copy->worth == COPY_UNFINISHED)
		return shelf_delete(v->shelf, copy->id);
	if (is_among(j->restored, copy->id))
		return 0;
	if (shelf_read(v->shelf, copy->id, &b) != 0)
		return j->err.code;
	if (shelf_check_files(&v->far, &b) != 0)
		return err_set(&j->err, j->err.code,
			       "the backup %s stays local, as it cannot be read off site: %.200s; "
			       "repair the repository, or run `dcos backup remove %s`",
			       copy->id, arena_strdup(j->arena, j->err.text), copy->id);
	if (!schedule_may_delete(v->shelf)) /* a restore has begun meanwhile */
		return 0;
	if (shelf_keep_only_list(v->shelf, copy->id) != 0)
		return j->err.code;
	leader_say(j, "The backup %s is verified off site, so its local copy has gone", copy->id);
	return 0;
}

/* The store's node deletes unused images and build caches. Returns whether room is still short. */
static bool lacks_room_after_reclaim(const struct shelf *s, int64_t bytes)
{
	const int64_t end_us = time_now_us() + RECLAIM_US;
	volume_Ask ask = { .verb = volume_Ask_Verb_RECLAIM, .bytes = MAX(bytes, (int64_t)1) };
	struct remote_copier agent;
	if (!shelf_lacks_room(s, bytes, SHORTAGE_LITTLE))
		return false;
	if (shelf_check_room(s, 0, &ask.device) != 0)
		return true;
	for (; remote_open(s->job, s->node, ask, &agent) == 0; ask.bytes = 0) {
		if (agent.first.end || time_now_us() > end_us)
			break;
		master_client_pause(&s->job->client, LOOK_US);
	}
	return shelf_lacks_room(s, bytes, SHORTAGE_LITTLE);
}

/* Goes on after a copy that must stay, and returns the first such error. */
static int make_room(struct store_survey *v, int64_t bytes, enum shortage worst)
{
	struct volume_job *j = v->shelf->job;
	const size_t early = store_rules_give_way(v->copies, v->count, SHORTAGE_LITTLE);
	const size_t going = store_rules_give_way(v->copies, v->count, worst);
	struct err first = { 0 };
	for (size_t i = 0; i < going && schedule_may_delete(v->shelf); i++) {
		if (!shelf_lacks_room(v->shelf, bytes, i < early ? SHORTAGE_LITTLE : worst))
			break;
		if (let_go(v, &v->copies[i]) != 0 && first.code == 0)
			first = j->err;
	}
	j->err = first;
	return first.code;
}

static bool shares_disk_with_volumes(const struct shelf *s)
{
	const struct shelf of_volumes = { .job = s->job, .node = s->node };
	const struct err cause = s->job->err;
	struct store_disk ours = { 0 }, theirs = { 0 };
	const bool is_known = shelf_measure(s, NULL, 0, &ours, NULL) == 0 &&
			      shelf_measure(&of_volumes, NULL, 0, &theirs, NULL) == 0;
	s->job->err = cause;
	return !is_known || ours.device == theirs.device;
}

static void name_only_copies(const struct store_survey *v)
{
	struct volume_job *j = v->shelf->job;
	for (const struct stored_copy *c = v->copies; c < v->copies + v->count; c++)
		if (c->worth == COPY_ONLY)
			leader_say(j,
				   "Room is short, but the backup %s (%s) is not known to be off "
				   "site; `dcos backup remove %s` deletes it",
				   c->id, amounts_bytes(j->arena, c->bytes), c->id);
	if (!shares_disk_with_volumes(v->shelf))
		return;
	volume_each(&j->all, copy)
		if (select_is_trash(copy) && cstr_eq(copy->agent_id, v->shelf->node.agent_id))
			leader_say(j,
				   "Room is short, but %s has the only copy of an earlier %s (%s); "
				   "`dcos volume remove --purge %s` deletes it",
				   copy->point ? "a restore point" : "the trash", copy->name,
				   amounts_bytes(j->arena, copy->used_bytes), copy->id);
}

/* ---- backups that are nowhere else, and restore points ---- */

static bool has_volumes(const struct volume_job *j, const char *project)
{
	volume_each(&j->all, v) {
		if (select_is_live(v) && volume_is_in(v->name, project)) /* it may be down */
			return true;
		for (size_t i = 0; i < v->users_count; i++)
			if (volume_is_within(v->users[i], project))
				return true;
	}
	return false;
}

int give_way_list_proved(struct volume_job *j, char ***out_ids)
{
	const keyval_List list = { .prefix = PROOFS_KEY_PASSED "/",
				   .has_recurse = true,
				   .recurse = true,
				   .has_values = true,
				   .values = true };
	char **ids = NULL;
	size_t count = 0, cap = 0;
	for (keyval_List page = list;;) {
		keyval_Answer answer;
		yyjson_val *proof;
		if (master_client_kv(&j->client, &(keyval_Call){ .list = &page }, j->arena, &answer,
				     &j->err) != 0)
			return j->err.code;
		for (const keyval_Item *i = answer.items;
		     i && i < answer.items + answer.items_count; i++) {
			ARRAY_GROW_IN(j->arena, ids, count, cap, 8);
			if (has_volumes(j, i->key + strlen(PROOFS_KEY_PASSED)) &&
			    json_parse_in(j->arena, pb_bytes_view(i->value), &proof, NULL) == 0)
				ids[count++] = (char *)json_str(proof, "backup", "");
		}
		if (!(page.after = answer.next))
			break;
	}
	ARRAY_GROW_IN(j->arena, ids, count, cap, 1);
	ids[count] = NULL;
	*out_ids = ids;
	return 0;
}

struct old_copy {
	char *id; /* of a backup, or "trash/ID" */
	int64_t unix_us;
	const volume_Volume *point; /* NULL: a backup */
	bool is_of_project;         /* a backup of one project alone */
};

struct going_copies {
	struct store_disk disk;
	struct volume_list volumes; /* as of now */
	volume_Backup *backups;     /* all, newest first */
	size_t backup_count;
	struct old_copy *rows; /* in the order in which they go */
	size_t count;
};

/* Ids order the backups, so one with a wrong date counts as no newer than the next. */
static int add_backups(const struct shelf *s, struct going_copies *g)
{
	struct volume_job *j = s->job;
	struct volume_list live = { 0 };
	int64_t unix_us = INT64_MAX;
	char **proved;
	if (give_way_list_proved(j, &proved) != 0)
		return j->err.code;
	volume_each(&g->volumes, v)
		if (select_is_live(v))
			(void)select_add(j->arena, &live, v);
	for (size_t i = 0; i < g->backup_count; i++) {
		const volume_Backup *b = &g->backups[i];
		unix_us = MIN(unix_us - 1, b->unix_us);
		if (j->operation->project && !cstr_eq(b->project, j->operation->project))
			continue; /* a project makes room only among its own backups */
		if (!b->off_site && !is_among(proved, b->id) && !is_among(j->restored, b->id) &&
		    !store_rules_is_needed(g->backups, i, &live, time_unix_us()))
			g->rows[g->count++] = (struct old_copy){ b->id, unix_us, NULL, b->project };
	}
	return 0;
}

static bool may_go_from(const volume_Volume *v, struct job_node node)
{
	return v->may_go && !v->own_disk && cstr_eq(v->agent_id, node.agent_id);
}

static void add_points(const struct shelf *s, struct going_copies *g)
{
	const struct shelf of_volumes = { .job = s->job, .node = s->node };
	struct store_disk disk = { 0 };
	volume_each(&g->volumes, v) {
		if (!may_go_from(v, s->node))
			continue;
		if (disk.total_bytes == 0 && shelf_measure(&of_volumes, NULL, 0, &disk, NULL) != 0)
			return;
		if (disk.device == g->disk.device)
			g->rows[g->count++] = (struct old_copy){ select_source(s->job->arena, v),
								 v->removed_us, v, false };
	}
}

/* One project's hourly backups must not push out the nightly ones of all. */
static int first_to_go(const void *left, const void *right)
{
	const struct old_copy *a = left, *b = right;
	if (a->is_of_project != b->is_of_project)
		return b->is_of_project - a->is_of_project;
	return (a->unix_us > b->unix_us) - (a->unix_us < b->unix_us);
}

/* A restore, rollback or move, as opposed to a new copy or production. */
static bool brings_files(const struct volume_job *j)
{
	const volume_Operation_Type type = j->operation->type;
	return type != volume_Operation_Type_BACKUP_CREATE &&
	       type != volume_Operation_Type_POINT_SAVE && type != volume_Operation_Type_MAKE_ROOM;
}

/* A user who has restored or removed a volume in the last day may still need an older copy. */
static bool has_fresh_trash(const struct volume_list *all, struct job_node node)
{
	volume_each(all, v)
		if (select_is_trash(v) && !v->point && cstr_eq(v->agent_id, node.agent_id) &&
		    llabs(time_unix_us() - v->removed_us) < DAY)
			return true;
	return false;
}

/* A shelf without `dir` stands for the disk of its node's volumes, which has only points. */
static int choose_going(const struct shelf *s, int64_t bytes, struct going_copies *out)
{
	struct volume_job *j = s->job;
	struct store_disk *disk = &out->disk;
	*out = (struct going_copies){ .disk.coming_bytes = bytes,
				      .disk.keep_is_asked =
					      s->dir && schedule_keep_is_asked(&s->schedule) };
	if (shelf_measure(s, NULL, 0, disk, NULL) != 0)
		return j->err.code == E_UNSUPPORTED ? 0 : j->err.code;
	if (disk->free_bytes - bytes >= store_rules_floor(disk))
		return 0;
	if (leader_list_aside(j, &out->volumes) != 0 ||
	    (s->dir && shelf_read_own(s, &out->backups, &out->backup_count) != 0))
		return j->err.code;
	disk->spares = brings_files(j) || has_fresh_trash(&out->volumes, s->node);
	out->rows =
		arena_array(j->arena, struct old_copy, out->backup_count + out->volumes.count + 1);
	if (s->dir && add_backups(s, out) != 0)
		return j->err.code;
	if (!j->operation->project)
		add_points(s, out);
	qsort(out->rows, out->count, sizeof(*out->rows), first_to_go);
	char **ids = arena_array(j->arena, char *, out->count + 1);
	int64_t *freed = arena_array(j->arena, int64_t, out->count + 1);
	for (size_t i = 0; i < out->count; i++)
		ids[i] = out->rows[i].id;
	if (shelf_measure(s, ids, out->count, disk, freed) != 0)
		return j->err.code;
	out->count = store_rules_count_going(disk, freed, out->count);
	return 0;
}

/* `gone` has the ids of the backups that were just deleted, and a final NULL. */
static int note_reach(const struct shelf *s, const struct going_copies *g, char *const *gone)
{
	volume_Status status = { 0 };
	if (schedule_load(s->job, VOLUME_KEY_STATUS, volume_Status_fields, &status) != 0)
		return s->job->err.code;
	status.gave_way_us = time_unix_us();
	for (const volume_Backup *b = g->backups; b < g->backups + g->backup_count; b++)
		if (is_whole(b) && !is_among(gone, b->id))
			status.oldest_us = b->unix_us;
	return schedule_store(s->job, VOLUME_KEY_STATUS, volume_Status_fields, &status);
}

/* A point is of no use without one of its copies, so all go. A rollback may have come to need it. */
static int delete_point(struct volume_job *j, const volume_Volume *copy)
{
	struct volume_list all;
	if (leader_list_aside(j, &all) != 0)
		return j->err.code;
	volume_each(&all, v)
		if (cstr_eq(v->id, copy->id) && !v->may_go)
			return 0;
	volume_each(&all, v) {
		char *source = select_source(j->arena, v);
		const volume_Ask purge = { .verb = volume_Ask_Verb_PURGE,
					   .sources = &source,
					   .sources_count = 1 };
		if (!v->may_go || !cstr_eq(v->point, copy->point))
			continue;
		if (remote_ask(j, job_node_of(v), purge) != 0)
			return j->err.code;
		leader_warn(j, (volume_Warning){ .kind = "deleted", .subject = v->name },
			    "Room is short, so the restore point of %s from %s was deleted",
			    v->name, pg_time(j->arena, v->removed_us));
	}
	return 0;
}

/* An agent deletes a point in the background. */
static void await_room(const struct shelf *s, const struct store_disk *before)
{
	struct store_disk now = *before;
	int64_t last_bytes = before->free_bytes;
	for (int looks = 0; looks < PURGE_LOOKS; looks++, last_bytes = now.free_bytes) {
		master_client_pause(&s->job->client, LOOK_US);
		if (shelf_measure(s, NULL, 0, &now, NULL) != 0 ||
		    (now.free_bytes > before->free_bytes && now.free_bytes <= last_bytes))
			return;
	}
}

/* The floor may be above the level at which caches, and backups that are off site, have gone. */
static void clear_to_floor(const struct shelf *s, const struct store_disk *d)
{
	const int64_t bytes =
		d->coming_bytes + store_rules_floor(d) - disk_space_low(d->total_bytes);
	struct store_survey v;
	if (lacks_room_after_reclaim(s, bytes) &&
	    (survey(s, &v) != 0 || make_room(&v, bytes, SHORTAGE_LITTLE) != 0))
		leader_say(s->job, "Room is short, but %s", s->job->err.text);
}

/* Makes room for `bytes`, if it can. *out_count: how many backups have gone. */
static int delete_oldest(const struct shelf *s, int64_t bytes, size_t *out_count)
{
	struct volume_job *j = s->job;
	struct going_copies going;
	bool has_purged = false, cuts_reach = false;
	*out_count = 0;
	if (choose_going(s, bytes, &going) != 0)
		return j->err.code;
	if (going.count > 0 && s->dir && !going.disk.keep_is_asked && !going.disk.spares) {
		clear_to_floor(s, &going.disk);
		if (choose_going(s, bytes, &going) != 0)
			return j->err.code;
	}
	char **gone = arena_array(j->arena, char *, going.count + 1);
	for (size_t i = 0; i < going.count && (!s->dir || schedule_may_delete(s)); i++) {
		const struct old_copy *c = &going.rows[i];
		if ((c->point ? delete_point(j, c->point) : shelf_delete(s, c->id)) != 0)
			return j->err.code;
		has_purged |= c->point != NULL;
		if (c->point)
			continue;
		gone[(*out_count)++] = c->id;
		cuts_reach |= !c->is_of_project;
		leader_warn(j, (volume_Warning){ .kind = "deleted", .subject = c->id },
			    "Room is short, so the old backup %s was deleted", c->id);
	}
	if (has_purged)
		await_room(s, &going.disk);
	return cuts_reach ? note_reach(s, &going, gone) : 0;
}

/* The same for the disk of a node's volumes, whether or not the store is there. */
static int delete_old_points(struct volume_job *j, const struct volume_list *all,
			     struct job_node node, int64_t bytes)
{
	size_t gone;
	volume_each(all, v)
		if (may_go_from(v, node))
			return delete_oldest(&(struct shelf){ .job = j, .node = node }, bytes,
					     &gone);
	return 0;
}

int64_t give_way_find_oldest(const struct shelf *s)
{
	const struct err before = s->job->err;
	volume_Backup b = { 0 };
	char **ids = NULL;
	size_t count = 0;
	bool is_found = false;
	for (int rc = shelf_list(s, &ids); rc == 0 && ids[count];)
		count++;
	while (!is_found && count > 0)
		is_found = shelf_read(s, ids[--count], &b) == 0 && is_whole(&b) &&
			   cstr_eq(b.cluster_id, s->job->cluster_id);
	s->job->err = before;
	return is_found ? b.unix_us : 0;
}

/* ---- occasions ---- */

/* What the last two whole backups have added, whichever is less, as one may have been a first. */
static int64_t bytes_for_backup(const struct shelf *s)
{
	int64_t bytes = 0;
	char **ids = NULL;
	size_t found = 0;
	volume_Backup b;
	for (int rc = shelf_list(s, &ids); rc == 0 && *ids && found < 2; ids++) {
		if (shelf_read(s, *ids, &b) != 0 || !is_whole(&b))
			continue;
		const int64_t added = b.images_sha256 ? b.new_bytes : b.bytes;
		bytes = found++ == 0 ? added : MIN(bytes, added);
	}
	return bytes;
}

/* The newest local backup stays for now: without it, the next one could share nothing. */
void give_way_to_backup(const struct shelf *s)
{
	struct volume_job *j = s->job;
	const bool is_whole_backup = !j->operation->project;
	const int64_t bytes = is_whole_backup ? bytes_for_backup(s) : 0;
	struct store_survey v;
	size_t gone;
	if (is_whole_backup && lacks_room_after_reclaim(s, bytes) && survey(s, &v) == 0) {
		if (make_room(&v, bytes, SHORTAGE_LITTLE) != 0)
			leader_say(j, "Room is short, but %s", j->err.text);
		if (pg_room_make(s, bytes) != 0)
			leader_say(j, "Room is short, but the saved WAL stays: %s", j->err.text);
	}
	if (delete_oldest(s, bytes, &gone) != 0 || (gone > 0 && pg_room_sweep(s) != 0))
		leader_say(j, "Old backups cannot give way: %s", j->err.text);
}

int64_t give_way_growth(const struct shelf *s, const struct volume_list *volumes)
{
	volume_Backup *all;
	size_t count = 0;
	int64_t bytes = 0;
	(void)shelf_read_own(s, &all, &count); /* then all is new */
	volume_each(volumes, v) {
		const volume_Volume *last = NULL;
		for (size_t i = 0; !last && i < count; i++) {
			const struct volume_list saved = { .rows = all[i].volumes,
							   .count = all[i].volumes_count };
			if (!all[i].off_site && all[i].images_sha256)
				last = select_matching(s->job->arena, &saved, v->id, NULL).rows;
		}
		bytes += MAX(v->used_bytes - (last ? last->used_bytes : 0), (int64_t)0);
	}
	return bytes;
}

static int64_t free_bytes_of(const struct shelf *s)
{
	struct store_disk disk = { 0 };
	(void)shelf_measure(s, NULL, 0, &disk, NULL); /* then nothing seems to be freed */
	return disk.free_bytes;
}

int give_way_sweep(const struct shelf *s, const char *id, const struct volume_list *volumes)
{
	struct arena *a = s->job->arena;
	volume_Ask sweep = { .verb = volume_Ask_Verb_DELETE,
			     .path = shelf_path(s, id, NULL),
			     .copies = arena_array(a, char *, volumes->count),
			     .sweeps = true };
	volume_each(volumes, v)
		sweep.copies[sweep.copies_count++] = shelf_file_of(a, v, BACKUP_COPY_ENDING + 1);
	return remote_ask(s->job, s->node, sweep);
}

bool give_way_to_volumes(const struct shelf *s, const char *id, const struct volume_list *volumes)
{
	struct volume_job *j = s->job;
	const int64_t growth = give_way_growth(s, volumes), stopped_at = free_bytes_of(s);
	struct store_survey v;
	size_t gone;
	/* It may have been the disk of the volumes' node. */
	if (!shelf_lacks_room(s, MAX(growth, (int64_t)STEP_BYTES), SHORTAGE_DIRE) ||
	    give_way_sweep(s, id, volumes) != 0 || survey(s, &v) != 0)
		return false;
	const int64_t before = free_bytes_of(s);
	const int64_t bytes = MAX(growth, before - stopped_at + STEP_BYTES / 2);
	(void)lacks_room_after_reclaim(s, bytes);
	if (make_room(&v, bytes, SHORTAGE_DIRE) != 0)
		leader_say(j, "Room is short, but %s", j->err.text);
	/* No WAL goes now, since it may be needed by a base in this unfinished backup. */
	if (delete_oldest(s, bytes, &gone) != 0)
		leader_say(j, "Room is short, but %s", j->err.text);
	return free_bytes_of(s) > before &&
	       !shelf_lacks_room(s, bytes - STEP_BYTES / 2, SHORTAGE_DIRE);
}

void give_way_name_the_rest(const struct shelf *s)
{
	struct store_survey v;
	pg_room_name_logs(s);
	if (survey(s, &v) == 0)
		name_only_copies(&v);
}

static bool has_far_backups(const struct shelf *s)
{
	return s->far && s->far->count > 0;
}

int give_way_to_repository(const struct shelf *s)
{
	struct store_survey v;
	if (!s->schedule.history && !has_far_backups(s))
		return 0;
	if (survey_some(s, false, &v) != 0) /* the history is of whole backups */
		return s->job->err.code;
	return s->schedule.history ? make_room(&v, UNLIMITED_BYTES, SHORTAGE_LITTLE) : 0;
}

/* ---- points, restores, moves and production ---- */

/* Step by step as in give_way.h. The job holds the store's claim. */
static int clear_store(const struct shelf *s, int64_t bytes)
{
	struct volume_job *j = s->job;
	struct store_survey v;
	size_t gone;
	if (!schedule_may_delete(s))
		return 0;
	const bool failed = lacks_room_after_reclaim(s, bytes) &&
			    (survey(s, &v) != 0 || make_room(&v, bytes, SHORTAGE_LITTLE) != 0);
	const struct err copies = failed ? j->err : (struct err){ 0 };
	/* A restore may be about to replay the oldest WAL. */
	if ((brings_files(j) || pg_room_make(s, 0) == 0) && delete_oldest(s, bytes, &gone) == 0 &&
	    (gone == 0 || pg_room_sweep(s) == 0))
		j->err = copies;
	return j->err.code;
}

static bool hold_store(struct volume_job *j, bool holds)
{
	const volume_Call call = { .verb = volume_Call_Verb_TAKE_STORE, .wants_room = holds };
	volume_Answer answer;
	return leader_call(j, &call, j->arena, &answer) == 0;
}

bool give_way_to_copy(struct volume_job *j, struct job_node node, int64_t bytes)
{
	const struct shelf of_volumes = { .job = j, .node = node };
	const struct err cause = j->err;
	const struct volume_list listed = j->all;
	const bool has_store = hold_store(j, true);
	struct store_disk before = { 0 }, of_store = { 0 };
	struct shelf store;
	for (int64_t last = -1, now; (now = free_bytes_of(&of_volumes)) > last; last = now)
		master_client_pause(&j->client,
				    LOOK_US); /* the failed attempt's stage is being deleted */
	if (shelf_measure(&of_volumes, NULL, 0, &before, NULL) == 0 && leader_list(j) == 0) {
		if (has_store && shelf_open(j, &store) == 0 &&
		    cstr_eq(store.node.agent_id, node.agent_id) &&
		    shelf_measure(&store, NULL, 0, &of_store, NULL) == 0 &&
		    of_store.device == before.device && clear_store(&store, bytes) != 0)
			leader_say(j, "Room is short, but %s", j->err.text);
		if (delete_old_points(j, &j->all, node, bytes) != 0)
			leader_say(j, "Room is short, but %s", j->err.text);
	}
	const bool has_made = free_bytes_of(&of_volumes) > before.free_bytes + MIB;
	if (has_store)
		(void)hold_store(j, false); /* else the claim ends with the job */
	j->err = cause;
	j->all = listed;
	return has_made;
}

void give_way_to_files(struct volume_job *j, struct job_node node, int64_t bytes)
{
	const struct err before = j->err;
	if (!j->background && point_check_room(j, node, bytes) == E_NOSPACE)
		(void)give_way_to_copy(j, node,
				       bytes); /* or writing the files says what they lack */
	j->err = before;
}

int give_way_to_production(struct volume_job *j)
{
	volume_Schedule schedule = { 0 };
	struct err first = { 0 };
	struct shelf s;
	if (schedule_load(j, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, &schedule) != 0 ||
	    (schedule.store && (shelf_open(j, &s) != 0 || clear_store(&s, 0) != 0)))
		first = j->err;
	for (struct job_node node = { 0 }; leader_next_node(j, &node) == 0;)
		if (delete_old_points(j, &j->all, node, 0) != 0 && first.code == 0)
			first = j->err;
	j->err = first;
	return first.code;
}
