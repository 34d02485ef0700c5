/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file is compared with the previous pass by the hashes of its blocks. Reading it is skipped only
 * if its inode and ctime, which no program can set, are the same and were "settled" then:
 *
 *   - The ctime was some seconds old, so a later write gives another one even with a coarse clock.
 *   - It was minutes old, or two passes read the same: a write sets it first, and may then stall.
 *   - Its pages were written back first, so the next write through a mapping updates the ctime.
 *   - The file system is one that is known to behave like that.
 */
#include "roles/agent/copier/scan.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/tls/tls.h"

#define SETTLE_S 3
#define STALL_S  300

struct block_sum {
	int64_t offset;
	uint8_t hash[16];
};

struct scanned_file {
	uint64_t inode;
	struct timespec ctime;
	int64_t size;
	struct block_sum *blocks; /* owned; those that are not all zeros, in order */
	uint32_t block_count;
	unsigned pass; /* the last one that saw it */
	bool has_data; /* it was sent as a regular file, not as a link to one */
	bool settled;
};

struct scan_pass {
	struct tree_scan *scan;
	bool may_settle;
	struct digest *digest;
	pb_bytes_array_t *block;
};

static int emit(const struct tree_scan *s, const volume_Record *r, struct err *e)
{
	return s->emit ? s->emit(s->arg, r, e) : 0;
}

/* ---- blocks ---- */

/* Returns the first block at or after `at` that is not a hole, or `size`. */
static int64_t next_block(int fd, int64_t at, int64_t size)
{
	off_t data = at < size ? lseek(fd, at, SEEK_DATA) : -1;
	if (data >= 0)
		return data - data % SCAN_BLOCK_BYTES;
	return at >= size || errno == ENXIO ? size : at;
}

static int read_block(const struct walk_entry *entry, int64_t at, pb_bytes_array_t *out,
		      struct err *e)
{
	out->size = (pb_size_t)MIN(entry->record.size - at, (int64_t)SCAN_BLOCK_BYTES);
	for (size_t got = 0; got < out->size;) {
		ssize_t n = pread(entry->fd, out->bytes + got, out->size - got, at + (off_t)got);
		if (n < 0)
			return err_sys(e, "read '%s'", entry->record.path);
		if (n == 0) { /* it has shrunk; the next pass corrects that */
			memset(out->bytes + got, 0, out->size - got);
			break;
		}
		got += (size_t)n;
	}
	return 0;
}

static bool is_zeros(const pb_bytes_array_t *b)
{
	return b->bytes[0] == 0 && memcmp(b->bytes, b->bytes + 1, b->size - 1) == 0;
}

static int by_offset(const void *a, const void *b)
{
	const struct block_sum *x = a, *y = b;
	return (x->offset > y->offset) - (x->offset < y->offset);
}

static const struct block_sum *find_block(const struct scanned_file *f, int64_t offset)
{
	const struct block_sum key = { .offset = offset };
	return f->block_count > 0 ? bsearch(&key, f->blocks, f->block_count, sizeof(key), by_offset)
				  : NULL;
}

static int send_data(struct scan_pass *p, const struct walk_entry *entry,
		     const struct scanned_file *before, struct scanned_file *now, struct err *e)
{
	int64_t size = entry->record.size;
	uint32_t cap = 0;
	for (int64_t at = 0; at < size; at = next_block(entry->fd, at + SCAN_BLOCK_BYTES, size)) {
		uint8_t hash[32];
		if (read_block(entry, at, p->block, e) != 0)
			return e->code;
		if (is_zeros(p->block))
			continue;
		sha256(p->block->bytes, p->block->size, hash);
		ARRAY_GROW(now->blocks, now->block_count, cap, 1);
		struct block_sum *sum = &now->blocks[now->block_count++];
		sum->offset = at;
		memcpy(sum->hash, hash, sizeof(sum->hash));

		const struct block_sum *old = find_block(before, at);
		volume_Record data = { .type = volume_Record_Type_DATA,
				       .offset = at,
				       .data = p->block };
		if ((!old || memcmp(old, sum, sizeof(*sum)) != 0) && emit(p->scan, &data, e) != 0)
			return e->code;
	}
	return 0;
}

static int send_holes(struct scan_pass *p, int64_t size, const struct scanned_file *before,
		      const struct scanned_file *now, struct err *e)
{
	for (uint32_t i = 0; i < before->block_count && before->blocks[i].offset < size; i++) {
		volume_Record hole = { .type = volume_Record_Type_HOLE,
				       .offset = before->blocks[i].offset };
		hole.size = MIN(size - hole.offset, (int64_t)SCAN_BLOCK_BYTES);
		if (!find_block(now, hole.offset) && emit(p->scan, &hole, e) != 0)
			return e->code;
	}
	return 0;
}

/* ---- entries ---- */

static bool settle(const struct walk_entry *entry)
{
	const unsigned all =
		SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
	return entry->st.st_ctim.tv_sec + SETTLE_S <= time_unix_us() / SEC &&
	       sync_file_range(entry->fd, 0, 0, all) == 0;
}

static bool looks_same(const struct scanned_file *a, const struct scanned_file *b)
{
	return a->size == b->size && memcmp(&a->ctime, &b->ctime, sizeof(a->ctime)) == 0;
}

static bool reads_same(const struct scanned_file *a, const struct scanned_file *b)
{
	return looks_same(a, b) && a->block_count == b->block_count &&
	       (a->block_count == 0 ||
		memcmp(a->blocks, b->blocks, a->block_count * sizeof(*a->blocks)) == 0);
}

static int send_entry(struct scan_pass *p, struct walk_entry *entry, struct scanned_file *f,
		      struct err *e)
{
	volume_Record *r = &entry->record;
	struct scanned_file now = { .inode = entry->st.st_ino,
				    .ctime = entry->st.st_ctim,
				    .size = entry->st.st_size,
				    .has_data = S_ISREG(r->mode) && !r->hardlink };
	r->patch = now.has_data && f->has_data && now.inode == f->inode;
	if (r->patch && f->settled && looks_same(&now, f))
		return 0;
	if (!r->patch)
		f->block_count = 0;
	now.settled = now.has_data && p->may_settle && settle(entry);
	bool is_old = now.ctime.tv_sec + STALL_S <= time_unix_us() / SEC;
	int rc = emit(p->scan, r, e);
	if (rc == 0 && now.has_data)
		rc = send_data(p, entry, f, &now, e);
	if (rc == 0)
		rc = send_holes(p, r->size, f, &now, e);
	now.settled &= is_old || reads_same(&now, f);
	free(f->blocks);
	*f = now;
	return rc;
}

/* File systems differ in the precision and range of times, so the digest leaves those out. */
static int add_to_digest(struct digest *d, volume_Record r, const struct scanned_file *f,
			 struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	r.patch = false;
	r.mtime_s = r.mtime_ns = 0;
	r.offset = f->block_count;
	if (pb_write(volume_Record_fields, &r, &bytes, e) != 0)
		return e->code;
	digest_add(d, bytes.data, bytes.len);
	if (f->block_count > 0)
		digest_add(d, f->blocks, f->block_count * sizeof(*f->blocks));
	return 0;
}

static int scan_on_entry(void *arg, struct walk_entry *entry, struct err *e)
{
	struct scan_pass *p = arg;
	struct scanned_file *f = map_find_c(&p->scan->files, entry->record.path);
	if (!f) {
		f = xcalloc(1, sizeof(*f));
		(void)map_put_c(&p->scan->files, entry->record.path, f);
	}
	int rc = send_entry(p, entry, f, e);
	f->pass = p->scan->pass;
	return rc != 0 ? rc : add_to_digest(p->digest, entry->record, f, e);
}

static void scanned_file_free(struct scanned_file *f)
{
	free(f->blocks);
	free(f);
}

static int send_removals(struct tree_scan *s, struct err *e)
{
	map_each(&s->files, row) {
		const struct scanned_file *f = row->value;
		volume_Record gone = { .type = volume_Record_Type_REMOVE, .path = row->key };
		if (f->pass == s->pass)
			continue;
		if (emit(s, &gone, e) != 0)
			return e->code;
		scanned_file_free(map_remove_c(&s->files, row->key));
	}
	return 0;
}

static bool has_reliable_ctime(const char *path)
{
	struct statfs fs;
	return statfs(path, &fs) == 0 &&
	       (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
		fs.f_type == BTRFS_SUPER_MAGIC);
}

int tree_scan_pass(struct tree_scan *s, bool last, struct err *e)
{
	AUTO_FREE pb_bytes_array_t *block = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(SCAN_BLOCK_BYTES));
	struct scan_pass p = { s, !last && has_reliable_ctime(s->root), digest_new(), block };
	s->pass++;
	int rc = walk_tree(s->root, scan_on_entry, &p, e);
	digest_end(p.digest, s->digest);
	return rc != 0 ? rc : send_removals(s, e);
}

void tree_scan_fini(struct tree_scan *s)
{
	map_each(&s->files, row)
		scanned_file_free(row->value);
	map_fini(&s->files);
}
