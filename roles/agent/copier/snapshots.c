/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/snapshots.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/statvfs.h>

#include "net/base/array.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/copier/btrfs.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/copier/snapshot_rules.h"
#include "roles/data/volume_names.h"
#include "roles/trees/tar.h"
#include "roles/mesos/disk_space.h"

#define DROPPED_PART 4 /* of the snapshots, in each round that finds them too large */

/* ---- lists ---- */

static int by_time(const void *a, const void *b)
{
	const struct kept_snapshot *x = a, *y = b;
	return (x->from_us > y->from_us) - (x->from_us < y->from_us);
}

static bool parse_name(struct kept_snapshot *s)
{
	if (!cstr_starts(s->name, POOL_KEPT))
		return false;
	struct str times = str_of(s->name + strlen(POOL_KEPT));
	return str_i64(str_cut(&times, '-'), &s->from_us) && str_i64(times, &s->until_us);
}

void snapshots_list(struct arena *a, struct kept_snapshots *l, const char *top, const char *entry)
{
	for (char **name = pool_names(a, top); *name; name++) {
		struct kept_snapshot s = { .top = top, .name = *name };
		if (!parse_name(&s) ||
		    (entry && access(arena_printf(a, "%s/%s/%s", top, *name, entry), F_OK) != 0))
			continue;
		ARRAY_GROW_IN(a, l->rows, l->count, l->cap, 16);
		l->rows[l->count++] = s;
	}
	if (l->count > 1)
		qsort(l->rows, l->count, sizeof(*l->rows), by_time);
}

static void add_pool(struct arena *a, struct kept_snapshots *l, const char *pool, const char *entry)
{
	snapshots_list(a, l, arena_printf(a, "%s/top", pool), entry);
}

char *snapshots_of_trees(struct arena *a, const char *volumes, const char *entry)
{
	return arena_printf(a, "%s/" SNAPSHOTS_OF_TREES "/%s", volumes, entry);
}

/* A restore puts a volume into a new pool, and the earlier snapshots stay in the old one. */
static struct kept_snapshots list_volume(struct arena *a, const volume_Ask *work, const char *entry)
{
	struct kept_snapshots l = { 0 };
	for (char **pool = pool_list(a, work->top); *pool; pool++)
		add_pool(a, &l, *pool, entry);
	snapshots_list(a, &l, snapshots_of_trees(a, work->top, entry), entry);
	return l;
}

/* The oldest time to which all sources can return, or 0. */
static int64_t find_reach(struct arena *a, const volume_Ask *work)
{
	int64_t reach_us = 0;
	for (size_t i = 0; i < work->sources_count; i++) {
		const struct kept_snapshots l =
			list_volume(a, work, pool_entry(a, work->sources[i]));
		const int64_t own_us =
			snapshot_rules_reach(l.rows, l.count, time_unix_us(), work->snapshots);
		if (own_us == 0)
			return 0;
		reach_us = MAX(reach_us, own_us);
	}
	return reach_us;
}

/* ---- room ---- */

struct snapshot_room {
	int64_t used, peak, disk_free;
	bool is_short; /* the pool would grow on a disk that is filling */
};

static struct snapshot_room measure(struct arena *a, const char *pool)
{
	AUTO_FREE char *peak = NULL;
	struct snapshot_room r = { 0 };
	struct statvfs disk, own;
	if (statvfs(pool, &disk) != 0 || statvfs(arena_printf(a, "%s/top", pool), &own) != 0)
		return r;
	r.used = (int64_t)((own.f_blocks - own.f_bfree) * own.f_frsize);
	r.disk_free = (int64_t)(disk.f_bavail * disk.f_frsize);
	r.is_short = disk_space_of(r.disk_free, (int64_t)(disk.f_blocks * disk.f_frsize)) !=
			     DISK_SPACE_AMPLE &&
		     volume_pool_bytes(r.used) > (int64_t)(own.f_blocks * own.f_frsize);
	if (file_read(arena_printf(a, "%s/peak", pool), &peak, NULL) == 0)
		(void)str_i64(str_of(peak), &r.peak); /* else it is measured again */
	return r;
}

static bool is_within_bound(struct snapshot_room r)
{
	return r.used <= r.peak + snapshot_rules_room(r.peak, r.disk_free);
}

/* The bound follows the peak, or deleting all files would also delete their snapshots. */
static bool has_room(struct arena *a, const char *pool, const volume_Ask *work)
{
	struct snapshot_room r = measure(a, pool);
	if (r.is_short || (r.peak > 0 && is_within_bound(r)))
		return !r.is_short;
	int64_t copies = 0; /* each restore point may take as much as the volumes */
	for (char **name = pool_names(a, arena_printf(a, "%s/top", pool)); *name; name++)
		copies += cstr_starts(*name, POOL_LIVE "-");
	const int64_t bytes = MIN(copies * pool_measure_all(work) + 1, r.used);
	if (bytes > r.peak) {
		r.peak = bytes;
		(void)file_write(arena_printf(a, "%s/peak", pool), 0600,
				 str_of(arena_printf(a, "%lld", (long long)bytes)),
				 &(struct err){ 0 });
	}
	return is_within_bound(r);
}

int64_t snapshots_bytes(const char *pool)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct snapshot_room r = measure(&a, pool);
	if (r.peak == 0 || r.used < r.peak)
		return 0;
	return MIN(r.used - r.peak, snapshot_rules_room(r.peak, r.disk_free));
}

static int drop_oldest(const struct kept_snapshots *l, size_t count, struct err *e)
{
	for (size_t i = 0; i < count; i++)
		if (btrfs_delete(l->rows[i].top, l->rows[i].name, e) != 0)
			return e->code;
	if (count == 0)
		return 0;
	LOG(INFO, "snapshots deleted for lack of room", "pool=\"%s\" count=%zu", l->rows->top,
	    count);
	btrfs_reclaim(l->rows->top);
	return 0;
}

int snapshots_thin(const char *pool, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct kept_snapshots l = { 0 };
	const struct kept_snapshot *older = NULL;
	add_pool(&a, &l, pool, NULL);
	if (l.count > 0 && measure(&a, pool).is_short)
		return drop_oldest(&l, l.count, e);
	for (size_t i = 0; i < l.count; i++) {
		const struct kept_snapshot *s = &l.rows[i];
		/* The newest has the last files before a restore or a move. */
		if (snapshot_rules_keep(i + 1 < l.count ? older : NULL, s, time_unix_us()))
			older = s;
		else if (btrfs_delete(s->top, s->name, e) != 0)
			return e->code;
	}
	return 0;
}

/* ---- the verbs ---- */

int snapshots_name(struct arena *a, const char *path, struct kept_snapshot s, struct err *e)
{
	const char *named = arena_printf(a, "%s/" POOL_KEPT "%lld-%lld", s.top,
					 (long long)s.from_us, (long long)s.until_us);
	return rename(path, named) != 0 ? err_sys(e, "create '%s'", named) : 0;
}

static int take(struct arena *a, const struct pool_place *at, const volume_Ask *work, struct err *e)
{
	AUTO_FD int borrowed = -1;
	struct kept_snapshots l = { 0 };
	char *path;
	add_pool(a, &l, at->pool, NULL);
	if (!has_room(a, at->pool, work))
		return drop_oldest(&l, (l.count + DROPPED_PART - 1) / DROPPED_PART, e);
	struct kept_snapshot s = { .top = at->top, .until_us = time_unix_us() };
	const struct kept_snapshot *last = snapshot_rules_at(l.rows, l.count, s.until_us);
	if (last && btrfs_is_unchanged(at->top, at->subvolume, last->name)) {
		s.from_us = last->from_us;
		return snapshots_name(a, arena_printf(a, "%s/%s", at->top, last->name), s, e);
	}
	if (pool_borrow(a, at, &path, &borrowed, e) != 0)
		return e->code;
	s.from_us = s.until_us = time_unix_us(); /* afterwards, so that it has no later write */
	return snapshots_name(a, path, s, e);
}

static int find_whole(struct arena *a, const volume_Ask *work, struct pool_place *out,
		      struct err *e)
{
	if (!pool_find_all(a, work, out) || pool_find_nested(a, work))
		return err_set(e, E_UNSUPPORTED, "the volumes are not in one subvolume of btrfs");
	return 0;
}

/* It answers first, so that the keeper does not wait for the disk. */
int copier_snapshot(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct pool_place at;
	const volume_Piece reach = { .unix_us = find_reach(&a, work) };
	if (channel_answer(c, &reach, e) != 0)
		return e->code;
	if (!work->snapshots)
		return 0; /* the rounds of the copy take them */
	if (find_whole(&a, work, &at, e) != 0)
		return 0; /* the keeper reports that */
	AUTO_FD int turn = open(at.pool, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (flock(turn, LOCK_EX | LOCK_NB) == 0 && take(&a, &at, work, e) != 0)
		LOG(WARN, "cannot keep a snapshot of volumes; trying again", "error=\"%s\"",
		    e->text);
	return 0;
}

/* A file counts in full, although other snapshots link to it. */
static int add_bytes(void *sum, struct walk_entry *entry, struct err *e UNUSED)
{
	*(int64_t *)sum += entry->record.hardlink ? 0 : entry->st.st_blocks * 512;
	return 0;
}

int copier_recall(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int borrowed = -1;
	volume_Piece found = { 0 };
	char *path = NULL;
	if (work->sources_count != 1)
		return err_set(e, E_MALFORMED, "a copier recalls one volume");
	const char *entry = pool_entry(&a, work->sources[0]);
	const char *trees = snapshots_of_trees(&a, work->top, entry);
	AUTO_FD int lock = open(trees, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	(void)flock(lock, LOCK_SH);                        /* most volumes have no such directory */
	for (int tries = 0; !path && tries < 2; tries++) { /* it may be renamed meanwhile */
		const struct kept_snapshots l = list_volume(&a, work, entry);
		const struct kept_snapshot *s = snapshot_rules_at(l.rows, l.count, work->until_us);
		if (!s)
			return err_set(e, E_NOTFOUND, "there is no snapshot of that time");
		const struct pool_place at = { .top = (char *)s->top,
					       .subvolume = (char *)s->name };
		found.unix_us = MIN(s->until_us, work->until_us);
		if (cstr_eq(s->top, trees))
			path = arena_printf(&a, "%s/%s", s->top, s->name);
		else
			(void)pool_borrow(&a, &at, &path, &borrowed, e);
	}
	if (!path)
		return e->code;
	path = arena_printf(&a, "%s/%s", path, entry);
	if (walk_tree(path, NULL, add_bytes, &found.bytes, e) != 0 ||
	    channel_answer(c, &found, e) != 0 || tar_pack(path, channel_write, c, e) != 0)
		return e->code;
	return channel_end(c, e);
}

/* The sources are links in the trash, which lead to the entries of `dirs` in those volumes' own pool. */
static int find_point(struct arena *a, const volume_Ask *work, struct pool_place *out,
		      struct err *e)
{
	volume_Ask as_volumes = *work;
	struct pool_place live;
	as_volumes.sources = work->dirs;
	if (work->dirs_count != work->paths_count || !pool_find_all(a, &as_volumes, out) ||
	    !pool_find(a, arena_printf(a, "%s/%s", work->top, work->dirs[0]), work->dirs[0],
		       &live) ||
	    !cstr_eq(live.pool, out->pool))
		return err_set(e, E_UNSUPPORTED,
			       "the restore point is no snapshot of these volumes");
	return 0;
}

int copier_borrow(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int borrowed = -1;
	struct pool_place at;
	char *path;
	if ((work->dirs_count > 0 ? find_point : find_whole)(&a, work, &at, e) != 0 ||
	    pool_borrow(&a, &at, &path, &borrowed, e) != 0)
		return e->code;
	protect_Instant taken = { .name = strrchr(path, '/') + 1 };
	if (channel_answer(c, &(volume_Piece){ .instant = &taken }, e) != 0 ||
	    channel_await(c, e) != 0)
		return e->code;
	return btrfs_sync(at.top, e) != 0 ? e->code
					  : channel_confirm(c, e); /* KEEP has renamed it */
}
