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
#include "roles/trees/scan.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statfs.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/tls/tls.h"

#define SETTLE_S    3
#define STALL_S     300
#define SHARE_BYTES (4 * MIB) /* a smaller file is read sooner than it is written to the disk */

struct block_sum {
	uint32_t index;
	uint8_t hash[12];
};

/* Small, and in one allocation, because there may be millions. */
struct scanned_file {
	struct scanned_file *next;
	uint64_t inode;
	int64_t ctime_ns, size;
	uint32_t block_count;
	bool has_data; /* it was sent as a regular file, not as a link to one */
	bool has_attributes;
	bool aged; /* a change of its metadata would give another ctime */
	bool settled;
	bool imported;             /* it is the receiver's file, so its inode means nothing here */
	struct block_sum blocks[]; /* those that are not all zeros, in order; then the path */
};

struct scan_pass {
	struct tree_scan *scan;
	bool may_settle;
	struct digest *digest;
	struct scanned_file **at; /* the link to the first file that this pass has not reached */
	pb_bytes_array_t *block;

	/* Of the current file: */
	const volume_Record *unsent; /* its entry, which is sent only with a change; or NULL */
	struct block_sum *sums;
	uint32_t sum_count, sum_cap;
};

static char patched, replaced; /* their addresses are the values of tree_scan.written */

static char *path_of(const struct scanned_file *f)
{
	return (char *)(f->blocks + f->block_count);
}

static int emit(struct scan_pass *p, const volume_Record *r, struct err *e)
{
	const struct tree_scan *s = p->scan;
	const volume_Record *entry = MOVE(p->unsent);
	if (!s->emit)
		return 0;
	return entry && s->emit(s->arg, entry, e) != 0 ? e->code : s->emit(s->arg, r, e);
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

static int by_index(const void *a, const void *b)
{
	const struct block_sum *x = a, *y = b;
	return (x->index > y->index) - (x->index < y->index);
}

static const struct block_sum *find_block(const struct block_sum *sums, size_t count,
					  uint32_t index)
{
	const struct block_sum key = { .index = index };
	return count > 0 ? bsearch(&key, sums, count, sizeof(key), by_index) : NULL;
}

static char *block_key(const char *path, int64_t at)
{
	return xasprintf("%s/%lld", path, (long long)(at / SCAN_BLOCK_BYTES));
}

static bool may_have_changed(const struct tree_scan *s, const char *path, int64_t at)
{
	AUTO_FREE char *key = s->own ? block_key(path, at) : NULL;
	return !key || map_find_c(&s->written, key);
}

static void add_sum(struct scan_pass *p, struct block_sum sum)
{
	ARRAY_GROW(p->sums, p->sum_count, p->sum_cap, 64);
	p->sums[p->sum_count++] = sum;
}

/*
 * Without SHA instructions, GCM's tag takes a tenth of SHA-256's time. Two blocks get the same 96
 * bits with a chance of 2^-83, unless their author knows the key or a tag. The nonce may repeat only
 * because the ciphertext is dropped, and only those who have the key get the tags.
 */
static void hash_block(const uint8_t *key, const pb_bytes_array_t *block, struct block_sum *out)
{
	static const uint8_t nonce[AEAD_NONCE_BYTES];
	static uint8_t ciphertext[SCAN_BLOCK_BYTES]; /* a copier has one thread */
	const struct aead gcm = { .key = key, .nonce = nonce };
	uint8_t hash[32];
	if (!key)
		sha256(block->bytes, block->size, hash);
	else if (!aead_encrypt(&gcm, pb_bytes_view(block), ciphertext, hash))
		abort(); /* out of memory */
	memcpy(out->hash, hash, sizeof(out->hash));
}

static int send_block(struct scan_pass *p, const struct walk_entry *entry,
		      const struct scanned_file *before, int64_t at, struct err *e)
{
	struct block_sum sum = { .index = (uint32_t)(at / SCAN_BLOCK_BYTES) };
	const struct block_sum *old = find_block(before->blocks, before->block_count, sum.index);
	volume_Record data = { .type = volume_Record_Type_DATA, .offset = at, .data = p->block };
	if (at / SCAN_BLOCK_BYTES > UINT32_MAX)
		return err_set(e, E_TOOBIG, "'%s' is too large", entry->record.path);
	if (old && !may_have_changed(p->scan, entry->record.path, at)) {
		add_sum(p, *old);
		return 0;
	}
	if (read_block(entry, at, p->block, e) != 0)
		return e->code;
	if (is_zeros(p->block))
		return 0;
	hash_block(p->scan->key, p->block, &sum);
	add_sum(p, sum);
	return old && memcmp(old, &sum, sizeof(sum)) == 0 ? 0 : emit(p, &data, e);
}

static int send_data(struct scan_pass *p, const struct walk_entry *entry,
		     const struct scanned_file *before, struct err *e)
{
	int64_t size = entry->record.size;
	for (int64_t at = 0; at < size; at = next_block(entry->fd, at + SCAN_BLOCK_BYTES, size))
		if (send_block(p, entry, before, at, e) != 0)
			return e->code;
	for (uint32_t i = 0; i < before->block_count; i++) {
		uint32_t index = before->blocks[i].index;
		volume_Record hole = { .type = volume_Record_Type_HOLE,
				       .offset = (int64_t)index * SCAN_BLOCK_BYTES };
		hole.size = MIN(size - hole.offset, (int64_t)SCAN_BLOCK_BYTES);
		if (hole.size > 0 && !find_block(p->sums, p->sum_count, index) &&
		    emit(p, &hole, e) != 0)
			return e->code;
	}
	return 0;
}

/* ---- entries ---- */

bool scan_is_young(const struct stat *st, int64_t unix_us)
{
	return st->st_ctim.tv_sec + SETTLE_S > unix_us / SEC;
}

bool scan_settle(const struct walk_entry *entry, int64_t unix_us)
{
	const unsigned all =
		SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
	return !scan_is_young(&entry->st, unix_us) && sync_file_range(entry->fd, 0, 0, all) == 0;
}

bool scan_is_old(const struct stat *st, int64_t unix_us)
{
	return st->st_ctim.tv_sec + STALL_S <= unix_us / SEC;
}

int64_t scan_ctime_ns(const struct stat *st)
{
	return st->st_ctim.tv_sec * 1000000000 + st->st_ctim.tv_nsec;
}

static bool looks_same(const struct scanned_file *f, const struct stat *st)
{
	return f->has_data && f->inode == st->st_ino && f->size == st->st_size &&
	       f->ctime_ns == scan_ctime_ns(st);
}

static bool reads_same(const struct scan_pass *p, const struct scanned_file *f)
{
	return f->block_count == p->sum_count &&
	       (p->sum_count == 0 ||
		memcmp(f->blocks, p->sums, p->sum_count * sizeof(*p->sums)) == 0);
}

static bool is_unchanged(const struct tree_scan *s, const struct scanned_file *f,
			 const struct stat *st)
{
	return looks_same(f, st) && (s->own ? !map_find_c(&s->written, path_of(f)) : f->settled);
}

static void drop_file(struct scanned_file **at)
{
	struct scanned_file *f = *at;
	*at = f->next;
	free(f);
}

static void insert_file(struct scan_pass *p, const struct scanned_file *head, const char *path)
{
	size_t sum_bytes = p->sum_count * sizeof(*p->sums), path_bytes = strlen(path) + 1;
	struct scanned_file *f = xmalloc(sizeof(*f) + sum_bytes + path_bytes);
	*f = *head;
	f->block_count = p->sum_count;
	if (sum_bytes > 0)
		memcpy(f->blocks, p->sums, sum_bytes);
	memcpy(path_of(f), path, path_bytes);
	f->next = *p->at;
	*p->at = f;
}

/* Leaves the entry's file at p->at. `old` is there now, or NULL. */
static int send_entry(struct scan_pass *p, struct walk_entry *entry, const struct scanned_file *old,
		      struct err *e)
{
	static const struct scanned_file nothing;
	volume_Record *r = &entry->record;
	struct scanned_file now = { .inode = entry->st.st_ino,
				    .ctime_ns = scan_ctime_ns(&entry->st),
				    .size = entry->st.st_size,
				    .has_data = S_ISREG(r->mode) && !r->hardlink,
				    .has_attributes = r->attributes_count > 0 };
	r->patch = now.has_data && old && old->has_data &&
		   (old->imported || now.inode == old->inode) &&
		   map_find_c(&p->scan->written, r->path) != &replaced;
	const struct scanned_file *before = r->patch ? old : &nothing;
	if (is_unchanged(p->scan, before, &entry->st) ||
	    (p->scan->skips_young && r->patch && scan_is_young(&entry->st, time_unix_us())))
		return 0;
	bool is_old = scan_is_old(&entry->st, time_unix_us());
	now.aged = now.has_data && p->may_settle && scan_settle(entry, time_unix_us());
	p->sum_count = 0;
	const bool may_share = now.has_data && p->scan->share && now.size >= SHARE_BYTES;
	p->unsent = !may_share && before->aged && looks_same(before, &entry->st) ? r : NULL;
	if (!p->unsent && emit(p, r, e) != 0)
		return e->code;
	const bool is_shared = may_share && p->scan->share(p->scan->arg, entry->fd);
	if (now.has_data && !is_shared && send_data(p, entry, before, e) != 0)
		return e->code;
	p->unsent = NULL;
	now.settled =
		now.aged && (is_old || (looks_same(before, &entry->st) && reads_same(p, before)));
	if (old)
		drop_file(p->at);
	insert_file(p, &now, r->path);
	return 0;
}

/* File systems differ in the precision and range of times, so the digest leaves those out. */
static void add_to_digest(struct digest *d, const volume_Record *r, const struct scanned_file *f)
{
	const uint64_t numbers[] = { r->mode,       r->uid,    r->gid,
				     r->size,       r->device, r->attributes_count,
				     f->block_count };
	const char *texts[] = { r->path, r->symlink ? r->symlink : "",
				r->hardlink ? r->hardlink : "" };
	digest_add(d, numbers, sizeof(numbers));
	for (size_t i = 0; i < ARRAY_LEN(texts); i++)
		digest_add(d, texts[i], strlen(texts[i]) + 1);
	for (size_t i = 0; i < r->attributes_count; i++) {
		const volume_Attribute *at = &r->attributes[i];
		digest_add(d, at->name, strlen(at->name) + 1);
		digest_add(d, at->value, PB_BYTES_ARRAY_T_ALLOCSIZE(at->value->size));
	}
	digest_add(d, f->blocks, f->block_count * sizeof(*f->blocks));
}

/* Of the files that the walk has passed on its way to `path`; NULL: to its end. */
static int send_removals(struct scan_pass *p, const char *path, struct err *e)
{
	while (*p->at && (!path || walk_order(path_of(*p->at), path) < 0)) {
		volume_Record gone = { .type = volume_Record_Type_REMOVE, .path = path_of(*p->at) };
		if (emit(p, &gone, e) != 0)
			return e->code;
		drop_file(p->at);
	}
	return 0;
}

static const struct scanned_file *find_old(const struct scan_pass *p, const char *path)
{
	return *p->at && strcmp(path_of(*p->at), path) == 0 ? *p->at : NULL;
}

static bool scan_knows(void *arg, const char *path, const struct stat *st)
{
	const struct scan_pass *p = arg;
	const struct scanned_file *f = find_old(p, path);
	return f && !f->has_attributes && is_unchanged(p->scan, f, st);
}

static int scan_on_entry(void *arg, struct walk_entry *entry, struct err *e)
{
	struct scan_pass *p = arg;
	const char *path = entry->record.path;
	if (send_removals(p, path, e) != 0 || send_entry(p, entry, find_old(p, path), e) != 0)
		return e->code;
	add_to_digest(p->digest, &entry->record, *p->at);
	p->at = &(*p->at)->next;
	return 0;
}

bool scan_has_reliable_ctime(const char *path)
{
	struct statfs fs;
	return statfs(path, &fs) == 0 &&
	       (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
		fs.f_type == BTRFS_SUPER_MAGIC);
}

int tree_scan_pass(struct tree_scan *s, bool last, struct err *e)
{
	assert(!last || !s->skips_young);
	AUTO_FREE pb_bytes_array_t *block = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(SCAN_BLOCK_BYTES));
	struct scan_pass p = { .scan = s,
			       .may_settle = !last && !s->own && scan_has_reliable_ctime(s->root),
			       .digest = digest_new(),
			       .at = &s->files,
			       .block = block };
	int rc = walk_tree(s->root, s->files ? scan_knows : NULL, scan_on_entry, &p, e);
	digest_end(p.digest, s->digest);
	free(p.sums);
	map_fini(&s->written);
	return rc != 0 ? rc : send_removals(&p, NULL, e);
}

void tree_scan_note(struct tree_scan *s, const char *path, const volume_Record *r)
{
	if (!s->files || map_find_c(&s->written, path) == &replaced)
		return; /* all of it is read anyway */
	if (r->type == volume_Record_Type_ENTRY) {
		(void)map_put_c(&s->written, path, r->patch ? &patched : &replaced);
	} else if (r->type != volume_Record_Type_REMOVE) {
		AUTO_FREE char *key = block_key(path, r->offset);
		(void)map_put_c(&s->written, key, &patched);
	}
}

/* ---- what a receiver has already ---- */

struct exported_file {
	uint32_t block_count, path_bytes, has_data; /* the sums and the path follow */
};

void tree_scan_export(const struct tree_scan *s, struct buf *out)
{
	for (const struct scanned_file *f = s->files; f; f = f->next) {
		const struct exported_file head = { f->block_count, (uint32_t)strlen(path_of(f)),
						    f->has_data };
		buf_append(out, &head, sizeof(head));
		buf_append(out, f->blocks, f->block_count * sizeof(*f->blocks) + head.path_bytes);
	}
}

/* A wrong list only spoils its sender's copy, and the digests then differ. */
int tree_scan_import(struct tree_scan *s, struct str exported, struct err *e)
{
	assert(!s->files);
	for (struct scanned_file **at = &s->files; exported.len > 0; at = &(*at)->next) {
		struct exported_file head = { 0 };
		memcpy(&head, exported.p, MIN(exported.len, sizeof(head)));
		const size_t bytes = head.block_count * sizeof(struct block_sum) + head.path_bytes;
		if (exported.len < sizeof(head) + bytes)
			return err_set(e, E_MALFORMED,
				       "the list of the earlier files is cut short");
		struct scanned_file *f = *at = xcalloc(1, sizeof(*f) + bytes + 1);
		f->block_count = head.block_count;
		f->has_data = head.has_data != 0;
		f->imported = true;
		memcpy(f->blocks, exported.p + sizeof(head), bytes);
		exported = str_from(exported, sizeof(head) + bytes);
	}
	return 0;
}

void tree_scan_fini(struct tree_scan *s)
{
	while (s->files)
		drop_file(&s->files);
	map_fini(&s->written);
}
