/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that the segments exist and have their length. Only a restore reads their records. */
#include "roles/master/storage/job/postgres.h"

static int open_store(const struct shelf *shelf, struct remote_copier *store)
{
	const volume_Ask files = { .verb = volume_Ask_Verb_FILES, .path = shelf->dir };
	return store->session ? 0 : remote_open(shelf->job, shelf->node, files, store);
}

static int check_byte(struct remote_copier *store, const char *path, struct wal_history h,
		      uint32_t segment_bytes, uint64_t lsn)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char name[WAL_NAME_BYTES];
	struct str byte;
	wal_segment_name(wal_timeline_of_segment(h, lsn, segment_bytes), lsn, segment_bytes, name);
	const int rc = remote_file_read(store, arena_printf(&a, "%s/%s", path, name),
					(int64_t)(lsn % segment_bytes), 1, &a, &byte);
	if (rc == E_NOTFOUND || (rc == 0 && byte.len == 0))
		return err_set(&store->job->err, E_CORRUPT, "the segment %s is %s", name,
			       rc == 0 ? "too short" : "missing");
	return rc;
}

/* Follows the log up to the `next` base backup of its history, or with NULL to its end. */
static int follow(struct remote_copier *store, const char *cluster_id, const volume_Volume *base,
		  const volume_Volume *next, int64_t *out_us)
{
	struct volume_job *j = store->job;
	const char *path = pg_history_path(j->arena, cluster_id, base->history, NULL);
	protect_Head head;
	struct wal_history h;
	if (pg_head_read(store, path, &head) != 0 ||
	    pg_timelines_read(store, path, head.end.timeline, &h) != 0)
		return j->err.code;
	const uint64_t end_lsn = next ? MIN(next->log_to, head.end.lsn) : head.end.lsn;
	for (uint64_t lsn = base->log_to; lsn < end_lsn;) {
		lsn = MIN(lsn | (head.end.segment_bytes - 1), end_lsn - 1) + 1;
		if (check_byte(store, path, h, head.end.segment_bytes, lsn - 1) != 0)
			return j->err.code;
	}
	*out_us = next ? MIN(next->log_us, head.unix_us) : head.unix_us;
	return 0;
}

static const volume_Volume *next_base(const volume_Backup *backups, size_t index,
				      const volume_Volume *base)
{
	const volume_Volume *next = NULL;
	while (!next && index-- > 0)
		next = pg_base_in(&backups[index], base->id);
	return next && cstr_eq(next->history, base->history) ? next : NULL;
}

void pg_reach_fill(const struct shelf *shelf, volume_Backup *backups, size_t count)
{
	struct remote_copier store = { 0 };
	for (size_t i = 0; !shelf->off_site && i < count; i++) {
		for (size_t k = 0; k < backups[i].volumes_count; k++) {
			volume_Volume *base = pg_base_in(&backups[i], backups[i].volumes[k].id);
			int64_t until_us = 0;
			if (base && open_store(shelf, &store) == 0 &&
			    follow(&store, backups[i].cluster_id, base, next_base(backups, i, base),
				   &until_us) == 0 &&
			    until_us >= base->log_us)
				base->log_until_us = until_us;
		}
	}
	if (store.session)
		remote_close(&store);
}

int pg_reach_verify(const struct shelf *shelf, const volume_Backup *backups, size_t count)
{
	struct volume_job *j = shelf->job;
	struct remote_copier store = { 0 };
	if (!shelf->scheduled || shelf->off_site)
		return 0;
	volume_each(&j->all, v) {
		const volume_Volume *base = NULL;
		int64_t until_us;
		if (!select_is_live(v) || !v->history)
			continue;
		for (size_t i = 0; !base && i < count; i++)
			base = cstr_eq(backups[i].cluster_id, j->cluster_id)
				       ? pg_base_in(&backups[i], v->id)
				       : NULL;
		if (!base || !cstr_eq(base->history, v->history)) {
			leader_say(j,
				   "The saved log of %s has no base backup yet; `dcos backup "
				   "create` makes one",
				   v->name);
			continue;
		}
		if (open_store(shelf, &store) != 0)
			return j->err.code;
		if (follow(&store, j->cluster_id, base, NULL, &until_us) != 0)
			return err_set(&j->err, E_CORRUPT,
				       "the saved log of %s cannot be replayed: %s; run `dcos "
				       "backup create`",
				       v->name, arena_strdup(j->arena, j->err.text));
	}
	return 0;
}
