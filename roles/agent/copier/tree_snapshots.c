/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/tree_snapshots.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/statvfs.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/copier/pool.h"
#include "roles/trees/room.h"
#include "roles/trees/scan.h"
#include "roles/agent/copier/snapshots.h"
#include "roles/node/node.h"

#define LOCK_PAUSE_US (100 * MSEC)
#define LOCK_TRIES    50

struct snapshot_about {
	uint8_t digest[32];
	int64_t bytes;
	int64_t copied_us; /* by this node's clock, like the times of its files */
};

static char *path_of(struct arena *a, const struct kept_snapshot *s)
{
	return arena_printf(a, "%s/%s", s->top, s->name);
}

/* The name of a snapshot while it is written or deleted. */
static char *partial_in(struct arena *a, const char *top)
{
	return arena_printf(a, "%s/partial", top);
}

static struct snapshot_about read_about(struct arena *a, const struct kept_snapshot *s)
{
	AUTO_FD int fd = open(arena_printf(a, "%s/about", path_of(a, s)), O_RDONLY | O_CLOEXEC);
	struct snapshot_about about;
	return read(fd, &about, sizeof(about)) == sizeof(about) ? about
								: (struct snapshot_about){ 0 };
}

/* Thinning holds the lock briefly, but a restore for as long as it reads. */
static bool lock_within(int dir, int tries)
{
	while (flock(dir, LOCK_EX | LOCK_NB) != 0) {
		if (--tries == 0)
			return false;
		(void)usleep(LOCK_PAUSE_US);
	}
	return true;
}

/* ---- copying ---- */

struct snapshot_copy {
	struct arena *arena;
	struct tree_writer writer;
	const char *previous; /* the files of the previous snapshot */
	int64_t previous_us;
	struct map
		reusable; /* their paths -> struct stat; a walk finds them, so no symlink is on the way */
	pb_bytes_array_t *block;
	char *other_block;
};

static bool is_plain_file(const volume_Record *r)
{
	return S_ISREG(r->mode) && !r->hardlink && r->attributes_count == 0;
}

static int note_reusable(void *copy, struct walk_entry *entry, struct err *e UNUSED)
{
	struct snapshot_copy *c = copy;
	if (!is_plain_file(&entry->record))
		return 0;
	struct stat *st = arena_new(c->arena, struct stat);
	*st = entry->st;
	(void)map_put_c(&c->reusable, entry->record.path, st);
	return 0;
}

static bool has_same_data(const struct snapshot_copy *c, const struct walk_entry *entry,
			  const char *path)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	for (off_t at = 0, n; at < entry->st.st_size; at += n) {
		n = pread(entry->fd, c->block->bytes, SCAN_BLOCK_BYTES, at);
		if (n <= 0 || pread(fd, c->other_block, (size_t)n, at) != n ||
		    memcmp(c->block->bytes, c->other_block, (size_t)n) != 0)
			return false;
	}
	return true;
}

static bool link_if_unchanged(struct snapshot_copy *c, const struct walk_entry *entry)
{
	const struct stat *now = &entry->st, *old = map_find_c(&c->reusable, entry->record.path);
	if (!old || !is_plain_file(&entry->record) || old->st_size != now->st_size ||
	    old->st_mode != now->st_mode || old->st_uid != now->st_uid ||
	    old->st_gid != now->st_gid || old->st_mtime != now->st_mtime ||
	    old->st_mtim.tv_nsec != now->st_mtim.tv_nsec)
		return false;
	AUTO_FREE char *path = xasprintf("%s/%s", c->previous, entry->record.path);
	const bool is_untouched = now->st_ctime + 1 < c->previous_us / SEC;
	return (is_untouched || has_same_data(c, entry, path)) &&
	       linkat(AT_FDCWD, path, c->writer.root, entry->record.path, 0) == 0;
}

/* Holes stay holes. */
static int copy_data(struct snapshot_copy *c, const struct walk_entry *entry, struct err *e)
{
	volume_Record data = { .type = volume_Record_Type_DATA, .data = c->block };
	if (room_check_ample(c->writer.root, entry->st.st_blocks * 512, e) != 0)
		return e->code;
	while ((data.offset = lseek(entry->fd, data.offset, SEEK_DATA)) >= 0) {
		const ssize_t n = pread(entry->fd, c->block->bytes, SCAN_BLOCK_BYTES, data.offset);
		if (n <= 0)
			return err_sys(e, "read '%s'", entry->record.path);
		c->block->size = (pb_size_t)n;
		if (tree_writer_apply(&c->writer, &data, e) != 0)
			return e->code;
		data.offset += n;
	}
	return errno == ENXIO ? 0 : err_sys(e, "read '%s'", entry->record.path);
}

static int copy_entry(void *copy, struct walk_entry *entry, struct err *e)
{
	struct snapshot_copy *c = copy;
	if (link_if_unchanged(c, entry))
		return 0;
	if (tree_writer_apply(&c->writer, &entry->record, e) != 0)
		return e->code;
	return c->writer.file >= 0 ? copy_data(c, entry, e) : 0;
}

/* `previous` may be NULL. */
static int copy_tree(struct arena *a, const char *mirror, const struct kept_snapshot *previous,
		     const char *into, struct err *e)
{
	const char *entry = strrchr(mirror, '/');
	struct snapshot_copy c = { .arena = a,
				   .block = arena_alloc(
					   a, PB_BYTES_ARRAY_T_ALLOCSIZE(SCAN_BLOCK_BYTES)),
				   .other_block = arena_alloc(a, SCAN_BLOCK_BYTES) };
	if (previous) {
		c.previous = arena_printf(a, "%s%s", path_of(a, previous), entry);
		c.previous_us = read_about(a, previous).copied_us;
		(void)walk_tree(c.previous, NULL, note_reusable, &c, e); /* else more is copied */
	}
	const bool failed =
		tree_writer_open(&c.writer, arena_printf(a, "%s%s", into, entry), 0, e) ||
		walk_tree(mirror, NULL, copy_entry, &c, e) || tree_writer_finish(&c.writer, e) ||
		tree_writer_sync(&c.writer, e);
	tree_writer_close(&c.writer);
	map_fini(&c.reusable);
	return failed ? e->code : 0;
}

/* ---- deleting ---- */

static int drop(struct arena *a, const struct kept_snapshot *s, struct err *e)
{
	const char *partial = partial_in(a, s->top);
	if (rename(path_of(a, s), partial) != 0 || file_sync_parent(partial) != 0)
		return err_sys(e, "remove '%s'", path_of(a, s));
	return dir_tree_remove(partial, e);
}

/* The bound follows the largest, or deleting all files would also delete their snapshots. */
static int keep_bound(struct arena *a, const char *top, struct err *e)
{
	struct kept_snapshots l = { 0 };
	struct statvfs disk;
	int64_t peak = 0;
	if (statvfs(top, &disk) != 0)
		return err_sys(e, "measure '%s'", top);
	snapshots_list(a, &l, top, NULL);
	for (size_t i = 0; i < l.count; i++)
		peak = MAX(peak, read_about(a, &l.rows[i]).bytes);
	const int64_t bound =
		peak + snapshot_rules_room(peak, (int64_t)(disk.f_bavail * disk.f_frsize));
	for (size_t i = 0; i + 1 < l.count && dir_tree_bytes(top) > bound; i++)
		if (drop(a, &l.rows[i], e) != 0)
			return e->code;
	return 0;
}

static int thin(struct arena *a, const char *top, int64_t unix_us, struct err *e)
{
	AUTO_FD int dir = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct kept_snapshots l = { 0 };
	const struct kept_snapshot *older = NULL;
	if (flock(dir, LOCK_EX | LOCK_NB) != 0)
		return 0;
	if (dir_tree_remove(partial_in(a, top), e) != 0)
		return e->code;
	snapshots_list(a, &l, top, NULL);
	for (size_t i = 0; i < l.count; i++) {
		if (room_check_ample(dir, 0, NULL) == 0 &&
		    snapshot_rules_keep(i + 1 < l.count ? older : NULL, &l.rows[i], unix_us))
			older = &l.rows[i];
		else if (drop(a, &l.rows[i], e) != 0)
			return e->code;
	}
	return older ? 0 : dir_tree_remove(top, e);
}

bool tree_snapshots_thin(const char *volumes, int64_t unix_us, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char **entries = pool_names(&a, snapshots_of_trees(&a, volumes, ""));
	for (char **entry = entries; *entry; entry++)
		(void)thin(&a, snapshots_of_trees(&a, volumes, *entry), unix_us, e); /* *e has it */
	return *entries != NULL;
}

int tree_snapshots_check_room(const volume_Ask *work, int fd, int64_t bytes, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (room_check(fd, bytes, NULL) == 0)
		return 0;
	const char *all = snapshots_of_trees(&a, work->top, "");
	AUTO_FD int dir = open(all, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const bool would_fit = !work->background && room_device(dir) == room_device(fd) &&
			       room_check(fd, bytes - dir_tree_bytes(all), NULL) == 0;
	return would_fit ? 0 : room_check(fd, bytes, e);
}

int tree_snapshots_make_room(const volume_Ask *work, int fd, int64_t bytes, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct kept_snapshots l = { 0 };
	if (room_check(fd, bytes, NULL) == 0)
		return 0;
	if (tree_snapshots_check_room(work, fd, bytes, e) != 0)
		return e->code;
	for (char **entry = pool_names(&a, snapshots_of_trees(&a, work->top, "")); *entry; entry++)
		snapshots_list(&a, &l, snapshots_of_trees(&a, work->top, *entry), NULL);
	for (size_t i = 0; i < l.count && room_check(fd, bytes, NULL) != 0; i++) {
		AUTO_FD int dir = open(l.rows[i].top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (lock_within(dir, 2))
			(void)drop(&a, &l.rows[i], &(struct err){ 0 }); /* it may be gone */
	}
	return room_check(fd, bytes, e);
}

int tree_snapshots_open_writer(const volume_Ask *work, struct tree_writer *w, const char *root,
			       int64_t bytes, struct err *e)
{
	const int rc = tree_writer_open(w, root, bytes, e);
	if (rc != E_NOSPACE || w->root < 0)
		return rc;
	*e = (struct err){ 0 };
	return tree_snapshots_make_room(work, w->root, bytes, e);
}

/* ---- taking ---- */

static int take(const char *volumes, const char *mirror, struct tree_moment moment, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *top = snapshots_of_trees(&a, volumes, strrchr(mirror, '/') + 1);
	struct kept_snapshot s = { .top = top, .until_us = moment.unix_us };
	struct kept_snapshots l = { 0 };
	if (node_mkdirs(top, 0700, e) != 0)
		return e->code;
	AUTO_FD int dir = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (!lock_within(dir, LOCK_TRIES))
		return 0;
	snapshots_list(&a, &l, top, NULL);
	const struct kept_snapshot *last = l.count > 0 ? &l.rows[l.count - 1] : NULL;
	struct snapshot_about about = last ? read_about(&a, last) : (struct snapshot_about){ 0 };
	if (last && last->until_us >= moment.since_us &&
	    memcmp(about.digest, moment.digest, sizeof(about.digest)) == 0) {
		s.from_us = last->from_us;
		return snapshots_name(&a, path_of(&a, last), s, e);
	}

	const char *partial = partial_in(&a, top);
	memcpy(about.digest, moment.digest, sizeof(about.digest));
	about.bytes = dir_tree_bytes(mirror);
	about.copied_us = time_unix_us();
	s.from_us = s.until_us;
	if (room_check_ample(dir, last ? 0 : about.bytes, e) != 0 ||
	    dir_tree_remove(partial, e) != 0 || node_mkdirs(partial, 0700, e) != 0 ||
	    file_write(arena_printf(&a, "%s/about", partial), 0600,
		       str_n((const char *)&about, sizeof(about)), e) != 0 ||
	    copy_tree(&a, mirror, last, partial, e) != 0 || snapshots_name(&a, partial, s, e) != 0)
		return e->code;
	return keep_bound(&a, top, e);
}

void tree_snapshots_take(const char *volumes, const char *mirror, struct tree_moment moment)
{
	struct err e = { 0 };
	if (take(volumes, mirror, moment, &e) != 0 && e.code != E_NOSPACE)
		LOG(WARN, "cannot keep a snapshot of volumes; trying again", "error=\"%s\"",
		    e.text);
}
