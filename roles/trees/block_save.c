/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/block_save.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>

#include "net/base/array.h"
#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/tls.h"
#include "roles/trees/scan.h"

#define READ_BYTES  ((size_t)(256 * KIB))
#define ROWS_READ   64
#define CLONE_BYTES (4 * MIB) /* a smaller file is read sooner than it is written to the disk */
#define CLONES_MAX  64

/* The entry whose blocks are coming. */
struct saved_entry {
	const volume_Record *record; /* NULL: none */
	struct block_file_head head; /* counts the extents so far */
	size_t slot;                 /* in the index */
	const struct block_file *before;
	uint32_t before_index; /* of its first extent that does not end before `next_at` */
	int64_t next_at;       /* no data may come before this */
};

struct cloned_file {
	struct saved_entry entry;
	int fd;
};

struct block_save {
	int dir;
	block_room_fn *room;
	const void *room_arg;
	/* Its files are those of this pass. Its packs end with the open one, which may be empty. */
	struct block_index index;
	struct buf data, table; /* of the open pack */
	int tables;             /* the basis, to which the tables of new packs are appended */
	int64_t *table_at;      /* for each pack, and after the last closed one */
	size_t table_cap;

	struct block_index earlier; /* only the files of the pass before */
	struct map by_path, by_inode;

	struct saved_entry entry;
	struct arena entry_arena;
	struct block_extent *extents;
	uint32_t extent_cap;
	char block[BLOCK_BYTES]; /* is being put together from pieces, if block_at >= 0 */
	int64_t block_at;
	struct block_row rows[ROWS_READ]; /* a part of the table of a closed pack */
	uint32_t rows_pack, rows_first, rows_count;

	struct block_pass pass;
	bool may_settle, may_clone;
	int64_t looked_us; /* when the walk has asked whether it must open the current file */
	char *chunk;       /* of READ_BYTES */
	struct cloned_file clones[CLONES_MAX];
	size_t clone_count;
	struct arena clone_arena;
};

/* ---- packs ---- */

static uint32_t open_number(const struct block_save *s)
{
	return (uint32_t)s->index.pack_count - 1;
}

static void open_pack(struct block_save *s, int64_t table_at)
{
	struct block_index *x = &s->index;
	ARRAY_GROW(s->table_at, x->pack_count, s->table_cap, 64);
	ARRAY_GROW(x->packs, x->pack_count, x->pack_cap, 64);
	s->table_at[x->pack_count] = table_at;
	/* In the past, so that no write can leave this time on the file. */
	struct block_pack p = { .made_s = x->saved_us / SEC - 2 };
	rnd_bytes(&p.id, sizeof(p.id));
	x->packs[x->pack_count++] = p;
	buf_reset(&s->data);
	buf_reset(&s->table);
	buf_append(&s->data, &p.id, sizeof(p.id));
}

static int close_pack(struct block_save *s, struct err *e)
{
	struct block_pack *p = &s->index.packs[open_number(s)];
	const int64_t table_at = s->table_at[open_number(s)];
	uint8_t sum[32];
	sha256(s->table.data, s->table.len, sum);
	memcpy(p->table_sum, sum, sizeof(p->table_sum));
	if (s->room(s->room_arg, s->dir, block_pack_file_bytes(p), e) != 0)
		return e->code;
	AUTO_FD int fd = openat(s->dir, block_pack_name(BLOCK_PACK_NEW_PREFIX, p->id).text,
				O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || file_write_all(fd, buf_view(&s->data)) != 0 ||
	    file_write_all(fd, buf_view(&s->table)) != 0 ||
	    lseek(s->tables, table_at, SEEK_SET) < 0 ||
	    file_write_all(s->tables, buf_view(&s->table)) != 0)
		return err_sys(e, "write the copy");
	if (!s->pass.clones) /* lets the disk work meanwhile */
		(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	open_pack(s, table_at + (int64_t)s->table.len);
	return 0;
}

static int store_block(struct block_save *s, struct str block, struct block_row row,
		       struct block_extent *out, struct err *e)
{
	struct block_pack *p = &s->index.packs[open_number(s)];
	if ((p->data_bytes + block.len > BLOCK_PACK_BYTES_MAX ||
	     p->row_count == BLOCK_PACK_ROWS_MAX) &&
	    close_pack(s, e) != 0)
		return e->code;
	p = &s->index.packs[open_number(s)];
	out->pack = open_number(s);
	out->offset = p->data_bytes;
	out->row = p->row_count++;
	p->data_bytes += (uint32_t)block.len;
	buf_str(&s->data, block);
	buf_append(&s->table, &row, sizeof(row));
	return 0;
}

/* A row that cannot be read equals no block. */
static bool has_row(struct block_save *s, uint32_t pack, uint32_t index, struct block_row row)
{
	if (pack == open_number(s))
		return memcmp(s->table.data + index * sizeof(row), &row, sizeof(row)) == 0;
	if (pack != s->rows_pack || index - s->rows_first >= s->rows_count) {
		const uint32_t count =
			MIN(s->index.packs[pack].row_count - index, (uint32_t)ROWS_READ);
		const int64_t at = s->table_at[pack] + (int64_t)(index * sizeof(row));
		s->rows_pack = pack;
		s->rows_first = index;
		s->rows_count =
			block_pack_read_at(s->tables, s->rows, count * sizeof(row), at) ? count : 0;
	}
	return s->rows_count > 0 && memcmp(&s->rows[index - s->rows_first], &row, sizeof(row)) == 0;
}

/* ---- blocks ---- */

/* Completes *place if the file had this very block there before. */
static bool find_block(struct block_save *s, struct block_row row, struct block_extent *place)
{
	struct saved_entry *n = &s->entry;
	const uint32_t count = n->before ? n->before->head.extent_count : 0;
	for (; n->before_index < count; n->before_index++) {
		const struct block_extent *old = &n->before->extents[n->before_index];
		const int64_t within = place->at - old->at;
		if (within >= old->bytes)
			continue;
		if (within < 0 || within + place->bytes > old->bytes)
			return false;
		place->pack = old->pack;
		place->offset = old->offset + (uint32_t)within;
		place->row = old->row + (uint32_t)within / BLOCK_BYTES;
		return has_row(s, place->pack, place->row, row);
	}
	return false;
}

static void add_extent(struct block_save *s, struct block_extent next)
{
	uint32_t *count = &s->entry.head.extent_count;
	struct block_extent *last = *count > 0 ? &s->extents[*count - 1] : NULL;
	if (last && last->pack == next.pack && last->at + last->bytes == next.at &&
	    last->offset + last->bytes == next.offset &&
	    last->row + last->bytes / BLOCK_BYTES == next.row) {
		last->bytes += next.bytes;
		return;
	}
	ARRAY_GROW(s->extents, *count, s->extent_cap, 64);
	s->extents[(*count)++] = next;
}

static int add_block(struct block_save *s, int64_t at, struct str block, struct err *e)
{
	struct block_extent place = { .at = at, .bytes = (uint32_t)block.len };
	if (block.p[0] == 0 && memcmp(block.p, block.p + 1, block.len - 1) == 0)
		return 0;
	const struct block_row row = block_pack_row(block);
	if (!find_block(s, row, &place) && store_block(s, block, row, &place, e) != 0)
		return e->code;
	add_extent(s, place);
	return 0;
}

static size_t block_bytes_at(const struct block_save *s, int64_t at)
{
	return (size_t)MIN(s->entry.record->size - at, (int64_t)BLOCK_BYTES);
}

static int flush_block(struct block_save *s, struct err *e)
{
	const int64_t at = s->block_at;
	s->block_at = -1;
	return at < 0 ? 0 : add_block(s, at, str_n(s->block, block_bytes_at(s, at)), e);
}

static int add_data(struct block_save *s, int64_t at, struct str data, struct err *e)
{
	const volume_Record *r = s->entry.record;
	if (!r || !S_ISREG(r->mode) || r->hardlink || at < s->entry.next_at ||
	    at > r->size - (int64_t)data.len)
		return err_set(e, E_MALFORMED, "some data fits no file");
	while (data.len > 0) {
		const size_t within = (size_t)(at % BLOCK_BYTES);
		const int64_t start = at - (int64_t)within;
		const size_t whole = block_bytes_at(s, start), len = MIN(data.len, whole - within);
		if (s->block_at != start && flush_block(s, e) != 0)
			return e->code;
		if (len == whole && add_block(s, at, str_head(data, len), e) != 0)
			return e->code;
		if (len < whole && s->block_at < 0) {
			memset(s->block, 0, sizeof(s->block));
			s->block_at = start;
		}
		if (len < whole)
			memcpy(s->block + within, data.p, len);
		at += (int64_t)len;
		data = str_from(data, len);
	}
	s->entry.next_at = at;
	return 0;
}

/* If the file shrinks meanwhile, the rest is a hole until the next pass. */
static int read_file(struct block_save *s, int fd, struct err *e)
{
	const volume_Record *r = s->entry.record;
	for (int64_t at = 0; at < r->size;) {
		/* On the usual file systems, this also waits for a write that is under way. */
		const off_t data = lseek(fd, at, SEEK_DATA);
		if (data < 0 && errno == ENXIO)
			break;
		at = MAX(at, (int64_t)data);
		if (at >= r->size)
			break;
		const size_t wanted = (size_t)MIN(r->size - at, (int64_t)READ_BYTES);
		const ssize_t n = pread(fd, s->chunk, wanted, at);
		if (n < 0)
			return err_sys(e, "read '%s'", r->path);
		if (n == 0)
			break;
		if (add_data(s, at, str_n(s->chunk, (size_t)n), e) != 0)
			return e->code;
		at += n;
	}
	return flush_block(s, e);
}

/* ---- entries ---- */

static struct str inode_key(const uint64_t *inode)
{
	return str_n((const char *)inode, sizeof(*inode));
}

/* A file that was renamed, or whose directory was, is found by its inode. */
static const struct block_file *find_before(struct block_save *s, const char *path, uint64_t inode)
{
	const struct block_file *f = map_find_c(&s->by_path, path);
	if ((f && f->has_data) || inode == 0)
		return f;
	const bool is_listed = map_count(&s->by_inode) > 0;
	for (size_t i = s->earlier.file_count; !is_listed && i-- > 0;) /* first names win */
		(void)map_put(&s->by_inode, inode_key(&s->earlier.files[i]->head.inode),
			      s->earlier.files[i]);
	return map_find(&s->by_inode, inode_key(&inode));
}

static void begin_entry(struct block_save *s, const volume_Record *r, struct block_file_head head)
{
	s->entry = (struct saved_entry){ .record = r, .head = head, .slot = s->index.file_count };
	if (S_ISREG(r->mode) && !r->hardlink)
		s->entry.before = find_before(s, r->path, head.inode);
	block_index_add(&s->index, NULL);
}

static int end_entry(struct block_save *s, struct err *e)
{
	if (!s->entry.record)
		return 0;
	if (flush_block(s, e) != 0)
		return e->code;
	struct block_file *f =
		block_index_file_new(MOVE(s->entry.record), s->entry.head, s->extents, e);
	s->index.files[s->entry.slot] = f;
	return f ? 0 : e->code;
}

static void keep_file(struct block_save *s, struct block_file *f)
{
	assert(!f->is_kept);
	f->is_kept = true;
	block_index_add(&s->index, f);
}

bool block_save_has_whole(const struct block_save *s, const char *path)
{
	const struct block_file *f = map_find_c(&s->by_path, path);
	return f && !f->is_kept && !(f->head.flags & BLOCK_FILE_LACKING);
}

int block_save_record(void *save, const volume_Record *r, struct err *e)
{
	struct block_save *s = save;
	if (r->type == volume_Record_Type_DATA)
		return add_data(s, r->offset, pb_bytes_view(r->data), e);
	if (r->type != volume_Record_Type_ENTRY || !r->path || r->data || r->size < 0)
		return err_set(e, E_MALFORMED,
			       "an unknown record; do all nodes run the same version?");
	if (end_entry(s, e) != 0)
		return e->code;
	if (r->patch) {
		if (!block_save_has_whole(s, r->path))
			return err_set(e, E_MALFORMED, "the earlier copy lacks '%s'", r->path);
		keep_file(s, map_find_c(&s->by_path, r->path));
		return 0;
	}
	arena_reset(&s->entry_arena);
	const volume_Record *own = PB_DUP(&s->entry_arena, volume_Record, r, e);
	if (!own)
		return e->code;
	begin_entry(s, own, (struct block_file_head){ 0 });
	return 0;
}

/* ---- directories ---- */

static bool looks_same(const struct block_file *f, const struct stat *st)
{
	return f && f->has_data && f->head.inode == st->st_ino && f->size == st->st_size &&
	       f->head.ctime_ns == scan_ctime_ns(st);
}

static struct block_file *find_unchanged(const struct block_save *s, const char *path,
					 const struct stat *st)
{
	struct block_file *f = map_find_c(&s->by_path, path);
	if (!f || !f->has_data || f->is_kept)
		return NULL;
	if (s->pass.skips_young && scan_is_young(st, s->looked_us))
		return f;
	return looks_same(f, st) && f->head.flags == BLOCK_FILE_SETTLED ? f : NULL;
}

static bool save_knows(void *save, const char *path, const struct stat *st)
{
	struct block_save *s = save;
	s->looked_us = time_unix_us();
	return find_unchanged(s, path, st) != NULL;
}

static bool reads_same(const struct block_save *s)
{
	const struct block_file *f = s->entry.before;
	const uint32_t count = s->entry.head.extent_count;
	return f->head.extent_count == count &&
	       (count == 0 || memcmp(f->extents, s->extents, count * sizeof(*s->extents)) == 0);
}

/* Returns whether the current entry can wait for the end of the pass. */
static bool clone_file(struct block_save *s, int fd)
{
	if (!s->may_clone || s->entry.record->size < CLONE_BYTES || s->clone_count == CLONES_MAX)
		return false;
	AUTO_FD int clone = open(s->pass.clones, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	const volume_Record *r = PB_DUP(&s->clone_arena, volume_Record, s->entry.record, NULL);
	s->may_clone = r && clone >= 0 && ioctl(clone, (int)FICLONE, fd) == 0;
	if (!s->may_clone)
		return false;
	s->entry.record = r;
	s->clones[s->clone_count++] = (struct cloned_file){ s->entry, MOVE_FD(clone) };
	s->entry.record = NULL;
	return true;
}

static int save_file(struct block_save *s, const struct walk_entry *entry, struct err *e)
{
	const int64_t unix_us = s->pass.as_of_us != 0 ? s->pass.as_of_us : time_unix_us();
	if (clone_file(s, entry->fd))
		return 0;
	const bool is_aged = s->may_settle && scan_settle(entry, unix_us);
	if (read_file(s, entry->fd, e) != 0)
		return e->code;
	if (is_aged && (scan_is_old(&entry->st, unix_us) ||
			(looks_same(s->entry.before, &entry->st) && reads_same(s))))
		s->entry.head.flags = BLOCK_FILE_SETTLED;
	return 0;
}

static int save_on_entry(void *save, struct walk_entry *entry, struct err *e)
{
	struct block_save *s = save;
	const volume_Record *r = &entry->record;
	const bool has_data = S_ISREG(r->mode) && !r->hardlink;
	struct block_file *same = has_data ? find_unchanged(s, r->path, &entry->st) : NULL;
	if (same) {
		keep_file(s, same);
		return 0;
	}
	begin_entry(s, r,
		    (struct block_file_head){ .inode = entry->st.st_ino,
					      .ctime_ns = scan_ctime_ns(&entry->st) });
	const int rc = has_data ? save_file(s, entry, e) : 0;
	if (rc != 0)
		s->entry.record = NULL; /* it is the walk's */
	return rc != 0 ? rc : end_entry(s, e);
}

int block_save_tree(struct block_save *s, struct block_pass pass, struct err *e)
{
	s->pass = pass;
	s->may_clone = pass.clones != NULL;
	s->may_settle = !pass.clones && scan_has_reliable_ctime(pass.root);
	return walk_tree(pass.root, save_knows, save_on_entry, s, e);
}

/* ---- passes ---- */

static void forget_earlier(struct block_save *s)
{
	for (size_t i = 0; i < s->earlier.file_count; i++) {
		struct block_file **f = &s->earlier.files[i];
		if (!(*f)->is_kept)
			continue;
		(*f)->is_kept = false;
		*f = NULL; /* this pass owns it */
	}
	block_index_fini(&s->earlier);
	map_clear(&s->by_path);
	map_clear(&s->by_inode);
}

static void move_files(struct block_index *from, struct block_index *to)
{
	assert(!to->files);
	to->files = MOVE(from->files);
	to->file_count = from->file_count;
	to->file_cap = from->file_cap;
	from->file_count = from->file_cap = 0;
}

static void begin_pass(struct block_save *s)
{
	move_files(&s->index, &s->earlier);
	map_reserve(&s->by_path, s->earlier.file_count);
	for (size_t i = 0; i < s->earlier.file_count; i++)
		(void)map_put_c(&s->by_path, block_index_path(s->earlier.files[i]),
				s->earlier.files[i]);
}

int block_save_end_pass(struct block_save *s, struct err *e)
{
	s->pass = (struct block_pass){ 0 };
	if (end_entry(s, e) != 0)
		return e->code;
	while (s->clone_count > 0) {
		AUTO_FD int fd = s->clones[--s->clone_count].fd;
		s->entry = s->clones[s->clone_count].entry;
		if (read_file(s, fd, e) != 0 || end_entry(s, e) != 0)
			return e->code;
	}
	forget_earlier(s);
	begin_pass(s);
	return 0;
}

/* ---- the saver ---- */

struct block_save *block_save_new(int dir, block_room_fn *room, const void *arg, struct err *e)
{
	struct block_save *s = xcalloc(1, sizeof(*s));
	int64_t at = 0;
	s->dir = dir;
	s->room = room;
	s->room_arg = arg;
	s->data = s->table = (struct buf)BUF_INIT;
	s->by_path.borrows = s->by_inode.borrows = true;
	s->entry_arena = s->clone_arena = (struct arena)ARENA_INIT;
	s->block_at = -1;
	s->chunk = xmalloc(READ_BYTES);
	s->tables = openat(dir, BLOCK_BASIS_FILE, O_RDWR | O_CLOEXEC);
	if (s->tables < 0 ? err_sys(e, "open the begun copy")
			  : block_dir_read_basis(s->tables, &s->index, &at, e)) {
		block_save_free(s);
		return NULL;
	}
	s->table_cap = s->index.pack_count + 1;
	s->table_at = xcalloc(s->table_cap, sizeof(*s->table_at));
	for (size_t i = 0; i < s->index.pack_count; i++) {
		s->table_at[i] = at;
		at += (int64_t)(s->index.packs[i].row_count * sizeof(struct block_row));
	}
	open_pack(s, at);
	begin_pass(s);
	return s;
}

void block_save_free(struct block_save *s)
{
	if (!s)
		return;
	forget_earlier(s);
	block_index_fini(&s->index);
	while (s->clone_count > 0)
		(void)close(s->clones[--s->clone_count].fd);
	auto_fd_(&s->tables);
	buf_fini(&s->data);
	buf_fini(&s->table);
	map_fini(&s->by_path);
	map_fini(&s->by_inode);
	arena_fini(&s->entry_arena);
	arena_fini(&s->clone_arena);
	free(s->table_at);
	free(s->extents);
	free(s->chunk);
	free(s);
}

bool block_save_is_first(const struct block_save *s)
{
	return open_number(s) == 0 && s->table.len == 0;
}

static int write_index(void *fd, struct str bytes, struct err *e)
{
	return file_write_all(*(int *)fd, bytes) != 0 ? err_sys(e, "write the copy's index") : 0;
}

int block_save_finish(struct block_save *s, struct err *e)
{
	struct block_index *x = &s->index;
	assert(x->file_count == 0); /* the pass has ended */
	if (s->table.len > 0 && close_pack(s, e) != 0)
		return e->code;
	move_files(&s->earlier, x);
	AUTO_FREE int64_t *used = block_index_usage(x);
	AUTO_FREE bool *stays = xcalloc(x->pack_count, sizeof(*stays));
	for (size_t i = 0; i < x->pack_count; i++) {
		stays[i] = used[i] > 0;
		if (!stays[i]) /* most are not new; block_dir_end unlinks those */
			(void)unlinkat(s->dir,
				       block_pack_name(BLOCK_PACK_NEW_PREFIX, x->packs[i].id).text,
				       0);
	}
	block_index_keep_packs(x, stays);
	auto_fd_(&s->tables);
	AUTO_FD int fd =
		openat(s->dir, BLOCK_INDEX_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0 || unlinkat(s->dir, BLOCK_BASIS_FILE, 0) != 0)
		return err_sys(e, "write the copy's index");
	return block_index_write(x, write_index, &fd, e);
}
