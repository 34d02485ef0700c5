/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/give_way.h"

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/json.h"
#include "roles/data/proofs.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/disk_space.h"
#include "roles/terminal/amounts.h"

#define UNLIMITED_BYTES (INT64_MAX / 2) /* more room than any disk has */
#define RECLAIM_US      (5 * MINUTE)
#define LOOK_US         (200 * MSEC)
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

static bool is_sent(const struct store_survey *v, const char *id)
{
	return v->far.off_site && off_site_snapshot(v->far.off_site, id);
}

/* The caller holds the store's claim, so an unfinished backup of today is abandoned too. */
static int survey(const struct shelf *s, struct store_survey *out)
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

static int let_go(const struct store_survey *v, const struct stored_copy *copy)
{
	struct volume_job *j = v->shelf->job;
	volume_Backup b;
	if (copy->worth == COPY_UNFINISHED)
		return shelf_delete(v->shelf, copy->id);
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

static void name_only_copies(const struct store_survey *v)
{
	struct volume_job *j = v->shelf->job;
	for (const struct stored_copy *c = v->copies; c < v->copies + v->count; c++)
		if (c->worth == COPY_ONLY)
			leader_say(j,
				   "Room is short, but the backup %s (%s) is not known to be off "
				   "site; `dcos backup remove %s` deletes it",
				   c->id, amounts_bytes(j->arena, c->bytes), c->id);
	volume_each(&j->all, copy)
		if (select_is_trash(copy) && cstr_eq(copy->agent_id, v->shelf->node.agent_id))
			leader_say(j,
				   "Room is short, but %s has the only copy of an earlier %s (%s); "
				   "`dcos volume remove --purge %s` deletes it",
				   copy->point ? "a restore point" : "the trash", copy->name,
				   amounts_bytes(j->arena, copy->used_bytes), copy->id);
}

/* ---- backups that are nowhere else ---- */

static bool has_volumes(const struct volume_job *j, const char *project)
{
	volume_each(&j->all, v)
		for (size_t i = 0; i < v->users_count; i++)
			if (volume_is_within(v->users[i], project))
				return true;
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

static bool is_among(char *const *ids, const char *id)
{
	while (*ids && !cstr_eq(*ids, id))
		ids++;
	return *ids != NULL;
}

/* Oldest first. */
static int list_expendable(const struct shelf *s, const volume_Backup *all, size_t count,
			   char **out_ids, size_t *out_count)
{
	struct volume_job *j = s->job;
	struct volume_list live = { 0 };
	char **proved;
	if (give_way_list_proved(j, &proved) != 0)
		return j->err.code;
	volume_each(&j->all, v)
		if (select_is_live(v))
			(void)select_add(j->arena, &live, v);
	*out_count = 0;
	for (size_t i = count; i-- > 0;)
		if (!all[i].off_site && !is_among(proved, all[i].id) &&
		    !store_rules_is_needed(all, i, &live, time_unix_us()))
			out_ids[(*out_count)++] = all[i].id;
	return 0;
}

static int note_reach(const struct shelf *s, const volume_Backup *all, size_t count,
		      char *const *gone)
{
	volume_Status status = { 0 };
	if (schedule_load(s->job, VOLUME_KEY_STATUS, volume_Status_fields, &status) != 0)
		return s->job->err.code;
	status.gave_way_us = time_unix_us();
	for (size_t i = 0; i < count; i++)
		if (is_whole(&all[i]) && !is_among(gone, all[i].id))
			status.oldest_us = all[i].unix_us;
	return schedule_store(s->job, VOLUME_KEY_STATUS, volume_Status_fields, &status);
}

struct going_backups {
	struct store_disk disk;
	volume_Backup *all;
	size_t all_count;
	char **ids; /* oldest first */
	size_t count;
};

static int choose_going(const struct shelf *s, int64_t bytes, struct going_backups *out)
{
	struct volume_job *j = s->job;
	struct store_disk *disk = &out->disk;
	size_t expendable = 0;
	*out = (struct going_backups){ .disk.coming_bytes = bytes,
				       .disk.keep_is_asked = schedule_keep_is_asked(&s->schedule) };
	if (shelf_measure(s, NULL, 0, disk, NULL) != 0)
		return j->err.code == E_UNSUPPORTED ? 0 : j->err.code;
	if (disk->free_bytes - bytes >= store_rules_floor(disk))
		return 0;
	if (shelf_read_own(s, &out->all, &out->all_count) != 0)
		return j->err.code;
	out->ids = arena_array(j->arena, char *, out->all_count + 1);
	int64_t *freed = arena_array(j->arena, int64_t, out->all_count + 1);
	if (list_expendable(s, out->all, out->all_count, out->ids, &expendable) != 0 ||
	    shelf_measure(s, out->ids, expendable, disk, freed) != 0)
		return j->err.code;
	out->count = store_rules_count_going(disk, freed, expendable);
	return 0;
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
	struct going_backups going;
	*out_count = 0;
	if (choose_going(s, bytes, &going) != 0)
		return j->err.code;
	if (going.count > 0 && !going.disk.keep_is_asked) {
		clear_to_floor(s, &going.disk);
		if (choose_going(s, bytes, &going) != 0)
			return j->err.code;
	}
	for (; *out_count < going.count && schedule_may_delete(s); ++*out_count) {
		const char *id = going.ids[*out_count];
		if (shelf_delete(s, id) != 0)
			return j->err.code;
		leader_say(j, "Room is short, so the old backup %s was deleted", id);
	}
	if (*out_count == 0)
		return 0;
	going.ids[*out_count] = NULL;
	return note_reach(s, going.all, going.all_count, going.ids);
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
	const int64_t bytes = bytes_for_backup(s);
	struct store_survey v;
	size_t gone;
	if (lacks_room_after_reclaim(s, bytes) && survey(s, &v) == 0) {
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
	if (survey(s, &v) != 0)
		return s->job->err.code;
	return s->schedule.history ? make_room(&v, UNLIMITED_BYTES, SHORTAGE_LITTLE) : 0;
}

int give_way_to_production(struct volume_job *j)
{
	struct shelf s;
	struct store_survey v;
	if (shelf_open(j, &s) != 0)
		return j->err.code;
	if (!schedule_may_delete(&s))
		return 0;
	const bool failed = lacks_room_after_reclaim(&s, 0) &&
			    (survey(&s, &v) != 0 || make_room(&v, 0, SHORTAGE_LITTLE) != 0);
	const struct err copies = failed ? j->err : (struct err){ 0 };
	size_t gone;
	if (pg_room_make(&s, 0) == 0 && delete_oldest(&s, 0, &gone) == 0 &&
	    (gone == 0 || pg_room_sweep(&s) == 0))
		j->err = copies;
	return j->err.code;
}
