/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the saved log from filling the store. A log gives way in stretches, each from one base backup
 * to the next, so what pg_reach.c lists stays whole. The stretch after a volume's newest base backup
 * never goes; a new base backup ends it. With a repository, only a base backup that is there counts,
 * as the copy of a history off site follows the store's. Heads stay, for pg_backup.c's retention.
 */
#include "net/base/array.h"
#include "net/base/time.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/terminal/amounts.h"

struct log_store {
	const struct shelf *shelf;
	struct remote_copier files;
	struct str histories;   /* one per line */
	volume_Backup *backups; /* newest first */
	size_t count;
	struct shelf far; /* off_site NULL: the repository was not read */
};

struct stored_log {
	char *path;
	protect_Head head;
	struct str names;   /* of its files, one per line */
	uint64_t first_lsn; /* of its oldest segment */
	int64_t bytes;      /* at most */
};

static void close_logs(struct log_store *s)
{
	if (s->files.session)
		remote_close(&s->files);
}
#define AUTO_LOG_STORE __attribute__((cleanup(close_logs)))

static int open_logs(struct log_store *s)
{
	struct volume_job *j = s->shelf->job;
	const volume_Ask files = { .verb = volume_Ask_Verb_FILES, .path = s->shelf->dir };
	if (remote_open(j, s->shelf->node, files, &s->files) != 0)
		return 0; /* an agent of an older release has no log */
	if (remote_file_names(&s->files, arena_printf(j->arena, "log-%s", j->cluster_id),
			      &s->histories) != 0)
		return j->err.code;
	return s->histories.len > 0 ? shelf_read_own(s->shelf, &s->backups, &s->count) : 0;
}

/* A history without a readable head counts as empty. */
static int read_log(struct log_store *s, const char *history, struct stored_log *out)
{
	struct volume_job *j = s->shelf->job;
	*out = (struct stored_log){ .path = pg_history_path(j->arena, j->cluster_id, history, NULL),
				    .first_lsn = UINT64_MAX };
	int rc = pg_head_read(&s->files, out->path, &out->head);
	if (rc == 0)
		rc = remote_file_names(&s->files, out->path, &out->names);
	for (struct str rest = out->names; rest.len > 0;) {
		const uint32_t segment_bytes = out->head.end.segment_bytes;
		uint32_t timeline;
		uint64_t lsn;
		if (!wal_segment_parse(str_cut(&rest, '\n'), segment_bytes, &timeline, &lsn))
			continue;
		out->first_lsn = MIN(out->first_lsn, lsn);
		out->bytes += segment_bytes;
	}
	return rc == E_NOTFOUND || rc == E_CORRUPT ? 0 : rc;
}

/* Deletes the segments that end before `end_lsn`. */
static int trim_log(struct log_store *s, struct stored_log *log, uint64_t end_lsn)
{
	const uint32_t segment_bytes = log->head.end.segment_bytes;
	for (struct str rest = log->names; rest.len > 0;) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const struct str name = str_cut(&rest, '\n');
		uint32_t timeline;
		uint64_t lsn;
		if (!wal_segment_parse(name, segment_bytes, &timeline, &lsn) ||
		    lsn + segment_bytes > end_lsn)
			continue;
		if (remote_file_remove(&s->files, arena_printf(&a, "%s/" STR_FMT, log->path,
							       STR_ARG(name))) != 0)
			return s->shelf->job->err.code;
		log->bytes -= segment_bytes;
	}
	return 0;
}

static const volume_Volume *find_writer(const struct volume_job *j, const char *history)
{
	volume_each(&j->all, v)
		if (cstr_eq(v->history, history))
			return v;
	return NULL;
}

/* ---- what is of no use ---- */

/* Where the oldest base backup begins that the log still continues, or UINT64_MAX. */
static uint64_t first_used_lsn(const struct log_store *s, const char *history,
			       const struct stored_log *log)
{
	uint64_t lsn = UINT64_MAX;
	for (const volume_Backup *b = s->backups; b < s->backups + s->count; b++)
		for (const volume_Volume *v = b->volumes; v && v < b->volumes + b->volumes_count;
		     v++)
			if (v->log_us != 0 && cstr_eq(v->history, history) &&
			    v->log_to >= log->first_lsn)
				lsn = MIN(lsn, v->log_from);
	return lsn;
}

/* Has segments before `used_lsn`. */
struct slack_log {
	const char *history;
	struct stored_log log;
	uint64_t used_lsn;
};

static int sweep_history(struct log_store *s, struct slack_log *l)
{
	struct volume_job *j = s->shelf->job;
	struct volume_watch w;
	const volume_Volume *v = find_writer(j, l->history);
	if (!v)
		return trim_log(s, &l->log, l->used_lsn);
	if (watch_take(j, v->id, NULL, &w) != 0)
		return j->err.code;
	/* The repository may have a base backup that the store has not. */
	if (s->shelf->schedule.restic && w.record && cstr_eq(w.record->based_history, l->history))
		return 0;
	return trim_log(s, &l->log, MIN(l->used_lsn, l->log.head.end.lsn));
}

static int sweep(struct log_store *s)
{
	struct volume_job *j = s->shelf->job;
	struct slack_log *all = NULL;
	size_t count = 0, cap = 0;
	if (open_logs(s) != 0)
		return j->err.code;
	for (struct str rest = s->histories; rest.len > 0;) {
		ARRAY_GROW_IN(j->arena, all, count, cap, 8);
		struct slack_log *l = &all[count];
		l->history = arena_str(j->arena, str_cut(&rest, '\n'));
		if (read_log(s, l->history, &l->log) != 0)
			return j->err.code;
		l->used_lsn = first_used_lsn(s, l->history, &l->log);
		count += l->log.bytes > 0 &&
			 l->log.first_lsn + l->log.head.end.segment_bytes <= l->used_lsn;
	}
	/* A keeper records its history before the first segment, so this list knows it. */
	int rc = count > 0 ? leader_list(j) : 0;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = sweep_history(s, &all[i]);
	return rc;
}

int pg_room_sweep(const struct shelf *shelf)
{
	AUTO_LOG_STORE struct log_store s = { .shelf = shelf };
	return sweep(&s);
}

/* ---- giving way ---- */

/* The log grows while the base backup is made, so that gets twice its size. */
bool pg_room_is_short(const struct shelf *shelf, int64_t base_bytes)
{
	return shelf_lacks_room(shelf, base_bytes, SHORTAGE_LITTLE) ||
	       shelf_lacks_room(shelf, 2 * base_bytes, SHORTAGE_DIRE);
}

/* The volume's first base backup after backups[index], or NULL. */
static const volume_Volume *find_next(const struct log_store *s, size_t index, const char *id)
{
	const volume_Volume *next = NULL;
	while (!next && index-- > 0)
		next = pg_base_in(&s->backups[index], id);
	return next;
}

static bool is_superseded(const struct log_store *s, size_t index, const char *id)
{
	for (const volume_Backup *b = s->backups; b < s->backups + index; b++)
		if (pg_base_in(b, id) &&
		    (!s->shelf->schedule.restic ||
		     (s->far.off_site && off_site_snapshot(s->far.off_site, b->id))))
			return true;
	return false;
}

static int tell_of_cut(struct volume_job *j, char *text)
{
	volume_Status status = { 0 };
	leader_say(j, "Room is short, so %s", text);
	if (schedule_load(j, VOLUME_KEY_STATUS, volume_Status_fields, &status) != 0)
		return j->err.code;
	status.log_cut = text;
	status.log_cut_us = time_unix_us();
	return schedule_store(j, VOLUME_KEY_STATUS, volume_Status_fields, &status);
}

/* A backup that was made only as the stretch's base goes with it, unless it is its history's last. */
static int cut_stretch(struct log_store *s, size_t index, const volume_Volume *base)
{
	struct volume_job *j = s->shelf->job;
	const volume_Backup *b = &s->backups[index];
	const volume_Volume *next = find_next(s, index, base->id);
	const bool goes_on = cstr_eq(next->history, base->history);
	struct stored_log log;
	if (read_log(s, base->history, &log) != 0)
		return j->err.code;
	const uint64_t written_lsn = find_writer(j, base->history) ? log.head.end.lsn : UINT64_MAX;
	const int64_t before = log.bytes;
	if (trim_log(s, &log, goes_on ? MIN(next->log_from, written_lsn) : written_lsn) != 0)
		return j->err.code;
	if (log.bytes == before)
		return 0;
	if (goes_on && b->base_only && !b->is_first && !b->off_site &&
	    shelf_delete(s->shelf, b->id) != 0)
		return j->err.code;
	return tell_of_cut(j, arena_printf(j->arena,
					   "the saved WAL of %s from before %s was deleted (%s); "
					   "the store no longer reaches those times",
					   base->name, pg_time(j->arena, next->log_us + SEC),
					   amounts_bytes(j->arena, before - log.bytes)));
}

static void set_renewal(protect_Record *r, const void *arg UNUSED)
{
	r->renews_base = true;
}

/* Only if that frees more than it takes, and the repository has kept up. */
static int renew_base(struct log_store *s, size_t index, const volume_Volume *base)
{
	struct volume_job *j = s->shelf->job;
	struct stored_log log;
	if (!find_writer(j, base->history) || !is_superseded(s, index + 1, base->id))
		return 0;
	if (read_log(s, base->history, &log) != 0)
		return j->err.code;
	const int64_t bytes = pg_base_bytes(&s->backups[index], base);
	if (log.head.end.lsn < base->log_to + (uint64_t)bytes ||
	    shelf_lacks_room(s->shelf, bytes, SHORTAGE_DIRE))
		return 0;
	return watch_change(j, base->id, set_renewal, NULL);
}

static int64_t largest_base_bytes(const struct log_store *s)
{
	int64_t bytes = 0;
	volume_each(&s->shelf->job->all, v) {
		const volume_Volume *base = NULL;
		for (size_t i = 0; v->history && !base && i < s->count; i++)
			if ((base = pg_base_in(&s->backups[i], v->id)))
				bytes = MAX(bytes, pg_base_bytes(&s->backups[i], base));
	}
	return bytes;
}

/* Cutting a stretch also deletes what is left of those before it. */
static bool serves_point(const struct log_store *s, size_t index, const volume_Volume *base)
{
	volume_each(&s->shelf->job->all, v)
		for (size_t i = index; cstr_eq(v->id, base->id) && i < s->count; i++)
			if (store_rules_serves_point(s->backups, i, v) &&
			    cstr_eq(pg_base_in(&s->backups[i], v->id)->history, base->history))
				return true;
	return false;
}

typedef int base_fn(struct log_store *s, size_t index, const volume_Volume *base);

/* Calls `fn` for the oldest base backups first, while room is short. */
static int give_way(struct log_store *s, int64_t bytes, bool newest, base_fn *fn)
{
	for (size_t i = s->count; i-- > 0;) {
		const volume_Backup *b = &s->backups[i];
		for (size_t k = 0; k < b->volumes_count; k++) {
			const volume_Volume *base = pg_base_in(b, b->volumes[k].id);
			if (!base || (newest ? find_next(s, i, base->id) != NULL
					     : !is_superseded(s, i, base->id)))
				continue;
			if (!pg_room_is_short(s->shelf, bytes))
				return 0;
			/* A restore point yields only if no more WAL could be saved otherwise. */
			if (!newest && serves_point(s, i, base) &&
			    !shelf_lacks_room(s->shelf, bytes, SHORTAGE_DIRE))
				continue;
			if (fn(s, i, base) != 0)
				return s->shelf->job->err.code;
		}
	}
	return 0;
}

int pg_room_make(const struct shelf *shelf, int64_t bytes)
{
	AUTO_LOG_STORE struct log_store s = { .shelf = shelf };
	if (sweep(&s) != 0)
		return shelf->job->err.code;
	bytes = MAX(bytes / 2, largest_base_bytes(&s));
	if (s.count == 0 || !pg_room_is_short(shelf, bytes))
		return 0;
	if (shelf->schedule.restic && shelf_open_far(shelf, &s.far) != 0)
		return shelf->job->err.code;
	const int rc = give_way(&s, bytes, false, cut_stretch);
	return rc != 0 ? rc : give_way(&s, bytes, true, renew_base);
}

void pg_room_name_logs(const struct shelf *shelf)
{
	AUTO_LOG_STORE struct log_store s = { .shelf = shelf };
	struct volume_job *j = shelf->job;
	if (open_logs(&s) != 0)
		return;
	for (size_t i = 0; i < s.count; i++) {
		const volume_Backup *b = &s.backups[i];
		for (size_t k = 0; k < b->volumes_count; k++) {
			const volume_Volume *base = pg_base_in(b, b->volumes[k].id);
			const volume_Volume *next = base ? find_next(&s, i, base->id) : NULL;
			struct stored_log log;
			if (base && !(next && cstr_eq(next->history, base->history)) &&
			    read_log(&s, base->history, &log) == 0 && log.bytes > 0)
				leader_say(j,
					   "Room is short, but the saved WAL of %s (%s) goes only "
					   "with its base backups; `dcos backup remove --force %s` "
					   "deletes the last one",
					   base->name, amounts_bytes(j->arena, log.bytes), b->id);
		}
	}
}
