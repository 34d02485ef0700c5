/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/give_way.h"

#include "net/base/time.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/terminal/amounts.h"

#define UNLIMITED_BYTES (INT64_MAX / 2) /* more room than any disk has */
#define RECLAIM_US      (5 * MINUTE)
#define LOOK_US         (200 * MSEC)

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
	for (size_t i = 0; i < going; i++) {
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

/* The last whole backup, and the largest copy that the store's node has staged for it. */
static int64_t bytes_for_backup(const struct shelf *s)
{
	char **ids = NULL;
	volume_Backup b;
	for (int rc = shelf_list(s, &ids); rc == 0 && *ids; ids++) {
		int64_t staged = 0;
		if (shelf_read(s, *ids, &b) != 0 || !is_whole(&b))
			continue;
		for (const volume_Volume *v = b.volumes; v && v < b.volumes + b.volumes_count; v++)
			if (!v->protection && cstr_eq(v->agent_id, s->node.agent_id))
				staged = MAX(staged, v->used_bytes);
		return b.bytes + staged;
	}
	return 0;
}

void give_way_to_backup(const struct shelf *s)
{
	const int64_t bytes = bytes_for_backup(s);
	struct store_survey v;
	if (!lacks_room_after_reclaim(s, bytes) || survey(s, &v) != 0)
		return;
	if (make_room(&v, bytes, SHORTAGE_DIRE) != 0)
		leader_say(s->job, "Room is short, but %s", s->job->err.text);
	if (pg_room_make(s, bytes) != 0)
		leader_say(s->job, "Room is short, but the saved WAL stays: %s", s->job->err.text);
	if (!shelf_lacks_room(s, bytes, SHORTAGE_DIRE))
		return;
	pg_room_name_logs(s);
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
	if (pg_room_make(&s, 0) == 0)
		j->err = copies;
	return j->err.code;
}
