/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/block_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/map.h"
#include "net/base/time.h"
#include "roles/runtime/host/dir_tree.h"

#define SMALL_PACK_BYTES   (BLOCK_PACK_BYTES_MAX / 8)
#define SMALL_PACKS_MAX    32        /* each copy adds one; beyond this, they are merged */
#define COMPACTED_FRACTION 8         /* of a copy at a time, as packs tend to empty together */
#define TRUST_ALL          INT64_MAX /* nor is anything compacted */

static int open_dir(const char *path)
{
	return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static int write_to(void *fd, struct str bytes, struct err *e)
{
	return file_write_all(*(int *)fd, bytes) != 0 ? err_sys(e, "write the copy") : 0;
}

static int create_in(int dir, const char *name)
{
	return openat(dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

int block_dir_open_begun(const char *path, struct err *e)
{
	AUTO_FREE char *partial = xasprintf("%s" BLOCK_PARTIAL_ENDING, path);
	const int dir = open_dir(partial);
	if (dir < 0)
		(void)err_sys(e, "open '%s'", partial);
	return dir;
}

/* ---- beginning ---- */

static bool is_small(const struct block_pack *p)
{
	return p->data_bytes < SMALL_PACK_BYTES && p->row_count < BLOCK_PACK_ROWS_MAX;
}

/* Returns for each pack whether it is worth sharing. */
static bool *choose_packs(const struct block_index *x)
{
	AUTO_FREE int64_t *used = block_index_usage(x);
	bool *stays = xcalloc(x->pack_count + 1, sizeof(*stays));
	int64_t left_bytes = block_index_bytes(x) / COMPACTED_FRACTION;
	size_t small_count = 0;
	for (size_t i = 0; i < x->pack_count; i++)
		small_count += is_small(&x->packs[i]);
	for (size_t i = 0; i < x->pack_count; i++) {
		const bool is_compacted = 2 * used[i] < x->packs[i].data_bytes && left_bytes >= 0;
		left_bytes -= is_compacted ? used[i] : 0;
		stays[i] = !is_compacted &&
			   (small_count <= SMALL_PACKS_MAX || !is_small(&x->packs[i]));
	}
	return stays;
}

enum sharing {
	SHARING_DONE,
	SHARING_REFUSED, /* as for damage that is known */
	SHARING_FOUND_DAMAGE,
};

static enum sharing share_pack(int from, int to, const struct block_pack *p, bool rereads,
			       struct buf *room)
{
	const struct block_pack_name name = block_pack_name(BLOCK_PACK_PREFIX, p->id);
	AUTO_FD int fd = block_pack_open_file(from, name.text);
	if (fd < 0 || !block_pack_is_trusted(fd, p))
		return SHARING_REFUSED;
	if (rereads)
		block_pack_read(fd, p, room);
	if (rereads ? block_pack_is_intact(p, buf_view(room)) : block_pack_read_table(fd, p, room))
		return linkat(from, name.text, to, name.text, 0) == 0 ? SHARING_DONE
								      : SHARING_REFUSED;
	block_pack_distrust(fd);
	return SHARING_FOUND_DAMAGE;
}

/* Returns whether it has found damage. */
static bool share_packs(int from, int to, struct block_index *x, int64_t unix_us,
			struct block_trust trust)
{
	const bool tidies = trust.for_us != TRUST_ALL;
	AUTO_BUF struct buf room = BUF_INIT;
	AUTO_FREE bool *stays = choose_packs(x);
	const bool rereads =
		tidies && (x->read_us > unix_us || x->read_us <= unix_us - trust.for_us);
	const bool checks = rereads || trust.checks_packs;
	bool has_damage = false;
	for (size_t i = 0; i < x->pack_count; i++) {
		const enum sharing outcome =
			stays[i] || !tidies ? share_pack(from, to, &x->packs[i], checks, &room)
					    : SHARING_REFUSED;
		stays[i] = outcome == SHARING_DONE;
		has_damage |= outcome == SHARING_FOUND_DAMAGE;
	}
	block_index_keep_packs(x, stays);
	for (size_t i = 0; rereads && i < x->file_count; i++)
		x->files[i]->head.flags &= ~(uint64_t)BLOCK_FILE_SETTLED;
	x->read_us = rereads ? unix_us : x->read_us;
	return has_damage;
}

struct earlier_copy {
	const char *path;
	int64_t saved_us;
};

static int newest_first(const void *left, const void *right)
{
	const struct earlier_copy *a = left, *b = right;
	return (a->saved_us < b->saved_us) - (a->saved_us > b->saved_us);
}

/* A link cannot lead to another mount, and a few file systems have none. */
static bool can_link(int from, int to)
{
	return (linkat(from, BLOCK_INDEX_FILE, to, "link", 0) == 0 ||
		linkat(from, BLOCK_SPARE_FILE, to, "link", 0) == 0) &&
	       unlinkat(to, "link", 0) == 0;
}

/* Returns the directory of that copy, or -1. */
static int find_earlier(int to, char *const *paths, size_t count, struct block_index *out)
{
	AUTO_FREE struct earlier_copy *all = xcalloc(count + 1, sizeof(*all));
	for (size_t i = 0; i < count; i++) {
		AUTO_FD int dir = open_dir(paths[i]);
		all[i] = (struct earlier_copy){ paths[i], block_index_peek_us(dir) };
	}
	qsort(all, count, sizeof(*all), newest_first);
	for (size_t i = 0; i < count; i++) {
		AUTO_FD int dir = open_dir(all[i].path);
		if (can_link(dir, to) && block_index_open(dir, out, NULL) == 0)
			return MOVE_FD(dir);
	}
	return -1;
}

static int write_basis(int dir, const struct block_index *x, struct err *e)
{
	AUTO_BUF struct buf table = BUF_INIT;
	AUTO_FD int fd = create_in(dir, BLOCK_BASIS_FILE);
	int64_t index_bytes = 0;
	if (fd < 0 || lseek(fd, sizeof(index_bytes), SEEK_SET) < 0)
		return err_sys(e, "write the copy");
	if (block_index_write(x, write_to, &fd, e) != 0)
		return e->code;
	index_bytes = lseek(fd, 0, SEEK_CUR) - (off_t)sizeof(index_bytes);
	if (pwrite(fd, &index_bytes, sizeof(index_bytes), 0) != sizeof(index_bytes))
		return err_sys(e, "write the copy");
	for (const struct block_pack *p = x->packs; p && p < x->packs + x->pack_count; p++) {
		AUTO_FD int pack =
			block_pack_open_file(dir, block_pack_name(BLOCK_PACK_PREFIX, p->id).text);
		if (!block_pack_read_table(pack, p, &table))
			return err_set(e, E_CORRUPT,
				       "the earlier copy has just changed; try again");
		if (write_to(&fd, buf_view(&table), e) != 0)
			return e->code;
	}
	return 0;
}

int block_dir_begin(const char *path, char *const *earlier, size_t count, int64_t unix_us,
		    struct block_trust trust, bool *out_found_damage, struct err *e)
{
	AUTO_FREE char *partial = xasprintf("%s" BLOCK_PARTIAL_ENDING, path);
	AUTO_BLOCK_INDEX struct block_index x = { 0 };
	if (dir_tree_remove(partial, e) != 0)
		return e->code;
	AUTO_FD int dir = mkdir(partial, 0700) == 0 ? open_dir(partial) : -1;
	if (dir < 0)
		return err_sys(e, "create '%s'", partial);
	AUTO_FD int from = find_earlier(dir, earlier, count, &x);
	*out_found_damage = share_packs(from, dir, &x, unix_us, trust);
	x.saved_us = unix_us;
	return write_basis(dir, &x, e);
}

int block_dir_continue(const char *path, char *earlier, int64_t unix_us, struct err *e)
{
	bool found_damage; /* those blocks are taken from the volume again */
	const struct block_trust all = { .for_us = TRUST_ALL };
	return block_dir_begin(path, &earlier, 1, unix_us, all, &found_damage, e);
}

int block_dir_read_basis(int fd, struct block_index *out, int64_t *out_tables_at, struct err *e)
{
	int64_t index_bytes;
	struct stat st;
	if (fstat(fd, &st) != 0 || !block_pack_read_at(fd, &index_bytes, sizeof(index_bytes), 0) ||
	    index_bytes < 0 || index_bytes > st.st_size)
		return err_set(e, E_CORRUPT,
			       "the list of the earlier copy is cut short; try again");
	AUTO_FREE char *bytes = xmalloc((size_t)index_bytes + 1);
	if (!block_pack_read_at(fd, bytes, (size_t)index_bytes, sizeof(index_bytes)))
		return err_set(e, E_CORRUPT,
			       "the list of the earlier copy is cut short; try again");
	*out_tables_at = index_bytes + (int64_t)sizeof(index_bytes);
	return block_index_parse(str_n(bytes, (size_t)index_bytes), out, e);
}

int block_dir_receive(int dir, const char *name, struct str bytes, struct err *e)
{
	uint64_t id;
	if (!cstr_eq(name, BLOCK_INDEX_FILE) &&
	    !block_pack_parse_name(BLOCK_PACK_NEW_PREFIX, name, &id))
		return err_set(e, E_MALFORMED, "'%s' is no part of a copy", name);
	AUTO_FD int fd = create_in(dir, name);
	if (fd < 0 || file_write_all(fd, bytes) != 0)
		return err_sys(e, "write the copy");
	(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE); /* only for speed */
	return 0;
}

/* ---- ending ---- */

/* Gives a new pack its final name, and adds its size to *new_bytes. */
static int finish_pack(int dir, const struct block_pack *p, struct buf *room, int64_t *new_bytes,
		       struct err *e)
{
	const struct block_pack_name name = block_pack_name(BLOCK_PACK_PREFIX, p->id);
	const struct block_pack_name new_name = block_pack_name(BLOCK_PACK_NEW_PREFIX, p->id);
	AUTO_FD int shared = block_pack_open_file(dir, name.text);
	if (shared >= 0)
		return block_pack_is_trusted(shared, p)
			       ? 0
			       : err_set(e, E_CORRUPT,
					 "the earlier copy was just found damaged; try again");
	AUTO_FD int fd = block_pack_open_file(dir, new_name.text);
	if (fd < 0 || fsync(fd) != 0)
		return err_sys(e, "write '%s'", name.text);
	block_pack_read(fd, p, room);
	if (!block_pack_is_intact(p, buf_view(room)))
		return err_set(e, E_CORRUPT, "'%s' differs from what was written; check that disk",
			       name.text);
	block_pack_trust(fd, p);
	*new_bytes += block_pack_file_bytes(p);
	return renameat(dir, new_name.text, dir, name.text) != 0
		       ? err_sys(e, "write '%s'", name.text)
		       : 0;
}

static void remove_unused(int dir, const struct block_index *x)
{
	DIR *d = fdopendir(openat(dir, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC));
	struct map used = { .borrows = true };
	for (size_t i = 0; i < x->pack_count; i++)
		(void)map_put(&used, str_n((const char *)&x->packs[i].id, sizeof(uint64_t)), &used);
	for (const struct dirent *de; d && (de = readdir(d));) {
		uint64_t id;
		if (!cstr_eq(de->d_name, BLOCK_INDEX_FILE) &&
		    (!block_pack_parse_name(BLOCK_PACK_PREFIX, de->d_name, &id) ||
		     !map_find(&used, str_n((const char *)&id, sizeof(id)))))
			(void)unlinkat(dir, de->d_name, 0); /* fails for "." and ".." */
	}
	if (d)
		(void)closedir(d);
	map_fini(&used);
}

static int read_back_index(int dir, struct block_index *out, int64_t *out_bytes, struct err *e)
{
	AUTO_FD int fd = block_pack_open_file(dir, BLOCK_INDEX_FILE);
	if (fd < 0 || fsync(fd) != 0)
		return err_sys(e, "write the index");
	*out_bytes = lseek(fd, 0, SEEK_END);
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	if (block_index_load(dir, BLOCK_INDEX_FILE, out, e) != 0)
		return e->code;
	for (size_t i = 0; i < out->file_count; i++)
		if (out->files[i]->head.flags & BLOCK_FILE_LACKING)
			return err_set(e, E_MALFORMED, "parts of '%s' are missing",
				       block_index_path(out->files[i]));
	return 0;
}

static int finish(int dir, struct block_summary *out, struct err *e)
{
	AUTO_BLOCK_INDEX struct block_index x = { 0 };
	AUTO_BUF struct buf room = BUF_INIT;
	int64_t index_bytes = 0;
	if (read_back_index(dir, &x, &index_bytes, e) != 0)
		return e->code;
	*out = (struct block_summary){ .bytes = block_index_bytes(&x),
				       .new_bytes = 2 * index_bytes };
	memcpy(out->sum, x.sum, sizeof(out->sum));
	for (size_t i = 0; i < x.pack_count; i++)
		if (finish_pack(dir, &x.packs[i], &room, &out->new_bytes, e) != 0)
			return e->code;
	remove_unused(dir, &x);
	AUTO_FD int spare = create_in(dir, BLOCK_SPARE_FILE);
	if (spare < 0)
		return err_sys(e, "write the index");
	if (block_index_write(&x, write_to, &spare, e) != 0)
		return e->code;
	return fsync(spare) != 0 || fsync(dir) != 0 ? err_sys(e, "write the index") : 0;
}

int block_dir_end(const char *path, struct block_summary *out, struct err *e)
{
	AUTO_FREE char *partial = xasprintf("%s" BLOCK_PARTIAL_ENDING, path);
	AUTO_FD int dir = block_dir_open_begun(path, e);
	if (dir < 0)
		return e->code;
	if (finish(dir, out, e) != 0)
		return err_wrap(e, "the copy '%s'", path);
	AUTO_FREE char *parent = xstrdup(path); /* may be new too */
	return rename(partial, path) != 0 || file_sync_parent(path) != 0 ||
			       file_sync_parent(dirname(parent)) != 0
		       ? err_sys(e, "create '%s'", path)
		       : 0;
}
