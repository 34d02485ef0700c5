/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/block_read.h"

#include <fcntl.h>

#include "net/base/map.h"
#include "net/base/read_whole.h"
#include "roles/trees/part.h"
#include "roles/trees/scan.h"

#define CHUNK_BYTES ((uint32_t)(256 * KIB))
#define OPEN_PACKS  64
#define PATHS_NAMED 3

/* ---- damage ---- */

static void note_damage(struct block_damage *d, const struct block_file *f)
{
	const char *path = block_index_path(f);
	d->paths.max = SIZE_MAX / 2;
	buf_append(&d->paths, path, strlen(path) + 1);
	d->count++;
}

int block_read_explain(const struct block_damage *d, const char *name, struct err *e)
{
	AUTO_BUF struct buf named = BUF_INIT;
	struct str rest = buf_view(&d->paths);
	if (d->count == 0)
		return 0;
	for (size_t i = 0; i < MIN(d->count, (size_t)PATHS_NAMED); i++)
		buf_printf(&named, "%s'%.60s'", i > 0 ? ", " : "", str_cut(&rest, '\0').p);
	if (d->count > PATHS_NAMED)
		buf_printf(&named, " and %zu more", d->count - PATHS_NAMED);
	return err_set(e, E_CORRUPT, "'%s' is damaged in its file%s %s", name,
		       d->count > 1 ? "s" : "", buf_cstr(&named));
}

/* Zeroes the blocks that do not fit their rows, and returns whether all do. `rows` may be NULL. */
static bool check_blocks(pb_bytes_array_t *blocks, const uint8_t *rows)
{
	bool is_intact = true;
	for (size_t at = 0; at < blocks->size; at += BLOCK_BYTES) {
		const size_t len = MIN(blocks->size - at, (size_t)BLOCK_BYTES);
		const struct block_row found =
			block_pack_row(str_n((char *)blocks->bytes + at, len));
		if (rows &&
		    memcmp(&found, rows + at / BLOCK_BYTES * sizeof(found), sizeof(found)) == 0)
			continue;
		memset(blocks->bytes + at, 0, len);
		is_intact = false;
	}
	return is_intact;
}

/* Each block is checked by itself, so a damaged table serves, unless the file is another pack. */
static bool is_right_pack(const struct block_pack *p, const void *id, struct str table)
{
	return memcmp(id, &p->id, sizeof(p->id)) == 0 || block_pack_has_table(p, table);
}

static int open_copy(const char *path, int *out_dir, struct block_index *out, struct err *e)
{
	*out_dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (*out_dir < 0)
		return err_sys(e, "open '%s'", path);
	return block_index_open(*out_dir, out, e) != 0 ? err_wrap(e, "'%s'", path) : 0;
}

/* ---- file by file ---- */

struct block_reader {
	int dir;
	const struct block_source *source; /* in place of `dir`, or NULL */
	struct err source_error;
	struct block_index index;
	struct open_pack {
		const struct block_pack *pack; /* NULL: the place is free */
		int fd;
		bool is_right;
		struct buf table;
	} packs[OPEN_PACKS];
	pb_bytes_array_t *chunk;
	struct arena arena; /* of the current record */
};

static struct block_reader *reader_new(void)
{
	struct block_reader *r = xcalloc(1, sizeof(*r));
	r->dir = -1;
	r->chunk = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(CHUNK_BYTES));
	r->arena = (struct arena)ARENA_INIT;
	for (size_t i = 0; i < OPEN_PACKS; i++)
		r->packs[i] = (struct open_pack){ .fd = -1, .table = BUF_INIT };
	return r;
}

static void reader_free(struct block_reader *r)
{
	for (size_t i = 0; i < OPEN_PACKS; i++) {
		auto_fd_(&r->packs[i].fd);
		buf_fini(&r->packs[i].table);
	}
	auto_fd_(&r->dir);
	block_index_fini(&r->index);
	arena_fini(&r->arena);
	free(r->chunk);
	free(r);
}

static const struct open_pack *find_pack(struct block_reader *r, uint32_t number)
{
	struct open_pack *o = &r->packs[number % OPEN_PACKS];
	uint64_t id = 0;
	if (o->pack == &r->index.packs[number])
		return o;
	auto_fd_(&o->fd);
	o->pack = &r->index.packs[number];
	const struct block_pack_name name = block_pack_name(BLOCK_PACK_PREFIX, o->pack->id);
	if (r->source) /* after a failure, its blocks count as damaged */
		(void)r->source->fetch(r->source->arg, name.text, &o->fd, &r->source_error);
	else
		o->fd = block_pack_open_file(r->dir, name.text);
	if (!block_pack_read_table(o->fd, o->pack, &o->table))
		block_pack_distrust(o->fd);
	(void)block_pack_read_at(o->fd, &id, sizeof(id), 0); /* then the table decides */
	o->is_right = is_right_pack(o->pack, &id, buf_view(&o->table));
	return o;
}

/* Fills the chunk with the extent's blocks from the byte `done` on. Returns whether they are intact. */
static bool read_chunk(struct block_reader *r, const struct block_extent *t, uint32_t done)
{
	const struct open_pack *o = find_pack(r, t->pack);
	const uint8_t *rows =
		o->table.data + (t->row + done / BLOCK_BYTES) * sizeof(struct block_row);
	const int64_t at = BLOCK_PACK_DATA_AT + (int64_t)t->offset + done;
	r->chunk->size = MIN(t->bytes - done, CHUNK_BYTES);
	block_pack_read_or_zero(o->fd, r->chunk->bytes, r->chunk->size, at);
	if (check_blocks(r->chunk, o->is_right ? rows : NULL))
		return true;
	block_pack_distrust(o->fd);
	return false;
}

static int read_data(struct block_reader *r, const struct block_file *f, record_fn *emit, void *arg,
		     struct block_damage *d, struct err *e)
{
	bool is_damaged = false;
	for (const struct block_extent *t = f->extents; t < f->extents + f->head.extent_count;
	     t++) {
		for (uint32_t done = 0; done < t->bytes; done += CHUNK_BYTES) {
			const volume_Record data = { .type = volume_Record_Type_DATA,
						     .offset = t->at + done,
						     .data = r->chunk };
			is_damaged |= !read_chunk(r, t, done);
			if (emit(arg, &data, e) != 0)
				return e->code;
		}
	}
	if (is_damaged)
		note_damage(d, f);
	return 0;
}

typedef int entry_fn(void *arg, const volume_Record *r, const struct block_file *f, struct err *e);

static int read_files(const char *path, entry_fn *begin, record_fn *emit, void *arg,
		      struct block_damage *d, struct err *e)
{
	struct block_reader *r = reader_new();
	int rc = open_copy(path, &r->dir, &r->index, e);
	for (size_t i = 0; rc == 0 && i < r->index.file_count; i++) {
		const struct block_file *f = r->index.files[i];
		volume_Record record;
		arena_reset(&r->arena);
		if (block_index_record(f, &r->arena, &record, e) != 0 ||
		    begin(arg, &record, f, e) != 0 || read_data(r, f, emit, arg, d, e) != 0)
			rc = e->code;
	}
	reader_free(r);
	return rc;
}

static int tree_on_entry(void *writer, const volume_Record *r, const struct block_file *f UNUSED,
			 struct err *e)
{
	return tree_writer_apply(writer, r, e);
}

int block_read_tree(const char *path, struct tree_writer *w, struct block_damage *d, struct err *e)
{
	return read_files(path, tree_on_entry, tree_writer_apply, w, d, e) != 0
		       ? e->code
		       : tree_writer_finish(w, e);
}

static int tar_on_file(void *tar, const volume_Record *r, const struct block_file *f, struct err *e)
{
	AUTO_FREE struct tar_range *ranges = xcalloc(f->head.extent_count + 1, sizeof(*ranges));
	size_t count = 0;
	for (const struct block_extent *t = f->extents; t < f->extents + f->head.extent_count;
	     t++) {
		if (count == 0 || ranges[count - 1].at + ranges[count - 1].bytes != t->at)
			ranges[count++].at = t->at;
		ranges[count - 1].bytes += t->bytes;
	}
	return tar_writer_entry(tar, r, ranges, count, e);
}

int block_read_tar(const char *path, tar_write_fn *fn, void *arg, struct block_damage *d,
		   struct err *e)
{
	struct tar_stream *t = tar_writer_new(fn, arg);
	return tar_writer_end(t, read_files(path, tar_on_file, tar_writer_data, t, d, e), e);
}

/* ---- one part ---- */

static int fetch_index(struct block_reader *r, const char *name, struct err *e)
{
	AUTO_BUF struct buf bytes = { .max = SIZE_MAX / 2 };
	AUTO_FD int fd = -1;
	if (r->source->fetch(r->source->arg, name, &fd, e) != 0)
		return e->code;
	if (lseek(fd, 0, SEEK_SET) != 0 || read_whole(fd, &bytes) != 0)
		return err_sys(e, "read its %s", name);
	return block_index_parse(buf_view(&bytes), &r->index, e);
}

static int read_intact(struct block_reader *r, const struct block_file *f, record_fn *emit,
		       void *arg, struct err *e)
{
	for (const struct block_extent *t = f->extents; t < f->extents + f->head.extent_count; t++)
		for (uint32_t done = 0; done < t->bytes; done += CHUNK_BYTES) {
			const volume_Record data = { .type = volume_Record_Type_DATA,
						     .offset = t->at + done,
						     .data = r->chunk };
			if (!read_chunk(r, t, done))
				return r->source_error.code != 0
					       ? (*e = r->source_error).code
					       : err_set(e, E_CORRUPT, "the file '%s' is damaged",
							 block_index_path(f));
			if (emit(arg, &data, e) != 0)
				return e->code;
		}
	return 0;
}

/* `by_path` has the files that come earlier in the index. */
static int read_part_entry(struct block_reader *r, const struct map *by_path,
			   const struct block_file *f, const volume_Part *part, record_fn *emit,
			   void *arg, struct err *e)
{
	volume_Record record;
	arena_reset(&r->arena);
	char *path = part_path_of(&r->arena, part, block_index_path(f));
	if (!path)
		return 0;
	if (block_index_record(f, &r->arena, &record, e) != 0)
		return e->code;
	if (record.hardlink) { /* its first name may be outside of the part */
		if (!(f = map_find_c(by_path, record.hardlink)))
			return err_set(e, E_CORRUPT, "the file '%s' is missing", record.hardlink);
		if (block_index_record(f, &r->arena, &record, e) != 0)
			return e->code;
	}
	record.path = path;
	if (emit(arg, &record, e) != 0)
		return e->code;
	return part->form == volume_Part_Form_ENTRIES ? 0 : read_intact(r, f, emit, arg, e);
}

int block_read_part(const char *path, const struct block_source *source, const volume_Part *part,
		    record_fn *emit, void *arg, struct err *e)
{
	struct block_reader *r = reader_new();
	struct map by_path = { .borrows = true };
	r->source = source;
	int rc = source ? fetch_index(r, BLOCK_INDEX_FILE, e)
			: open_copy(path, &r->dir, &r->index, e);
	if (source && rc == E_CORRUPT)
		rc = fetch_index(r, BLOCK_SPARE_FILE, e);
	map_reserve(&by_path, r->index.file_count);
	for (size_t i = 0; rc == 0 && i < r->index.file_count; i++) {
		struct block_file *f = r->index.files[i];
		rc = read_part_entry(r, &by_path, f, part, emit, arg, e);
		(void)map_put_c(&by_path, block_index_path(f), f);
	}
	map_fini(&by_path);
	reader_free(r);
	return rc;
}

/* ---- only what differs ---- */

/* A file of an index, for looking up its blocks in ascending order. */
struct block_cursor {
	const struct block_index *index;
	const struct block_extent *next, *end;
};

struct block_patch {
	struct block_reader *reader;
	const struct block_index *now;
	struct tree_writer *writer; /* may be NULL */
	struct block_difference difference;
	bool is_damaged; /* the current file */
};

/* `f` may be NULL. */
static struct block_cursor cursor_of(const struct block_index *x, const struct block_file *f)
{
	return (struct block_cursor){ x, f ? f->extents : NULL,
				      f ? f->extents + f->head.extent_count : NULL };
}

/* NULL in a hole. */
static const struct block_extent *extent_at(struct block_cursor *c, int64_t at)
{
	while (c->next != c->end && c->next->at + c->next->bytes <= at)
		c->next++;
	return c->next != c->end && c->next->at <= at ? c->next : NULL;
}

/* A pack never changes, so the same row of the same pack is the same block. */
static bool has_block(struct block_cursor *c, const struct block_index *x,
		      const struct block_extent *t, int64_t at)
{
	const struct block_extent *own = extent_at(c, at);
	return own && c->index->packs[own->pack].id == x->packs[t->pack].id &&
	       own->row + (at - own->at) / BLOCK_BYTES == t->row + (at - t->at) / BLOCK_BYTES;
}

static bool has_all_blocks(struct block_cursor c, struct block_cursor wanted)
{
	for (const struct block_extent *t = wanted.next; t != wanted.end; t++)
		for (int64_t at = t->at; at < t->at + t->bytes; at += BLOCK_BYTES)
			if (!has_block(&c, wanted.index, t, at))
				return false;
	return true;
}

static int apply(struct block_patch *p, const volume_Record *r, struct err *e)
{
	return p->writer ? tree_writer_apply(p->writer, r, e) : 0;
}

/* Writes the extent's bytes from `from` to `to`, which are at most a chunk. */
static int patch_run(struct block_patch *p, struct block_extent t, uint32_t from, uint32_t to,
		     struct err *e)
{
	const volume_Record data = { .type = volume_Record_Type_DATA,
				     .offset = t.at + from,
				     .data = p->reader->chunk };
	p->difference.written_bytes += to - from;
	if (from == to || !p->writer)
		return 0;
	t.bytes = to;
	p->is_damaged |= !read_chunk(p->reader, &t, from);
	return apply(p, &data, e);
}

static int patch_data(struct block_patch *p, struct block_cursor old, struct block_cursor wanted,
		      struct err *e)
{
	for (const struct block_extent *t = wanted.next; t != wanted.end; t++) {
		uint32_t from = 0;
		for (uint32_t done = 0; done < t->bytes; done += BLOCK_BYTES) {
			const bool stays = has_block(&old, wanted.index, t, t->at + done);
			if (!stays && done - from < CHUNK_BYTES)
				continue;
			if (patch_run(p, *t, from, done, e) != 0)
				return e->code;
			from = stays ? MIN(done + BLOCK_BYTES, t->bytes) : done;
		}
		if (patch_run(p, *t, from, t->bytes, e) != 0)
			return e->code;
	}
	return 0;
}

static int patch_holes(struct block_patch *p, struct block_cursor old, struct block_cursor wanted,
		       int64_t size, struct err *e)
{
	for (const struct block_extent *t = old.next; t != old.end; t++) {
		const int64_t end = MIN(t->at + t->bytes, size);
		for (int64_t at = t->at; at < end;) {
			volume_Record hole = { .type = volume_Record_Type_HOLE, .offset = at };
			while (at < end && at - hole.offset < CHUNK_BYTES &&
			       !extent_at(&wanted, at))
				at += BLOCK_BYTES;
			hole.size = MIN(at, size) - hole.offset;
			if (hole.size > 0 && apply(p, &hole, e) != 0)
				return e->code;
			at += hole.size > 0 ? 0 : BLOCK_BYTES;
		}
	}
	return 0;
}

/*
 * Only a regular file is ever kept. Its further names in the tree are all replaced or removed, since
 * their entries have no data.
 */
static int patch_entry(struct block_patch *p, const struct block_file *f,
		       const struct block_file *old, bool *out_is_same, struct err *e)
{
	volume_Record r;
	old = f->has_data && old && old->has_data ? old : NULL;
	const struct block_cursor has = cursor_of(p->now, old),
				  wanted = cursor_of(&p->reader->index, f);
	*out_is_same = old && block_index_same_record(f, old) && has_all_blocks(has, wanted) &&
		       has_all_blocks(wanted, has);
	if (*out_is_same)
		return 0;
	arena_reset(&p->reader->arena);
	if (block_index_record(f, &p->reader->arena, &r, e) != 0)
		return e->code;
	r.patch = old != NULL;
	return apply(p, &r, e) != 0 || patch_data(p, has, wanted, e) != 0
		       ? e->code
		       : patch_holes(p, has, wanted, f->size, e);
}

static int64_t data_bytes_of(const struct block_file *f)
{
	int64_t bytes = 0;
	for (uint32_t i = 0; i < f->head.extent_count; i++)
		bytes += f->extents[i].bytes;
	return bytes;
}

/* `unseen` has the files of p->now by their paths. What stays in it must be removed. */
static int patch_tree(struct block_patch *p, struct map *unseen, struct block_damage *d,
		      struct err *e)
{
	const struct block_index *x = &p->reader->index;
	/* Only a walk gives inodes, and spells each path in one way. An archive may have "././a/". */
	if (x->file_count == 0 || x->files[0]->head.inode == 0)
		return err_set(e, E_UNSUPPORTED,
			       "a copy of an archive is restored only as a whole");
	AUTO_FREE const struct block_file **olds = xcalloc(x->file_count + 1, sizeof(*olds));
	for (size_t i = 0; i < x->file_count; i++)
		olds[i] = map_remove_c(unseen, block_index_path(x->files[i]));
	map_each(unseen, row) {
		const volume_Record gone = { .type = volume_Record_Type_REMOVE,
					     .path = (char *)block_index_path(row->value) };
		if (apply(p, &gone, e) != 0)
			return e->code;
	}
	p->difference.busy_bytes = block_index_bytes(p->now);
	for (size_t i = 0; i < x->file_count; i++) {
		bool is_same;
		p->is_damaged = false;
		if (patch_entry(p, x->files[i], olds[i], &is_same, e) != 0)
			return e->code;
		if (p->is_damaged)
			note_damage(d, x->files[i]);
		if (is_same && (olds[i]->head.flags & BLOCK_FILE_SETTLED))
			p->difference.busy_bytes -= data_bytes_of(olds[i]);
	}
	return p->writer ? tree_writer_finish(p->writer, e) : 0;
}

int block_read_difference(const char *path, const struct block_index *now, struct tree_writer *w,
			  struct block_difference *out, struct block_damage *d, struct err *e)
{
	struct block_patch p = { .reader = reader_new(), .now = now, .writer = w };
	struct map unseen = { .borrows = true };
	map_reserve(&unseen, now->file_count);
	for (size_t i = 0; i < now->file_count; i++)
		(void)map_put_c(&unseen, block_index_path(now->files[i]), now->files[i]);
	int rc = open_copy(path, &p.reader->dir, &p.reader->index, e);
	if (rc == 0)
		rc = patch_tree(&p, &unseen, d, e);
	*out = p.difference;
	map_fini(&unseen);
	reader_free(p.reader);
	return rc;
}

/* ---- pack by pack ---- */

struct pack_use {
	uint32_t pack, file, extent;
};

struct block_unpacker {
	struct block_index index;
	bool has_index;
	struct err index_error;
	struct tree_writer *writer; /* may be NULL */
	struct block_damage *damage;
	struct map waiting; /* id of a pack that has not come yet -> its first use */
	struct pack_use
		*uses;    /* by pack, and then in the order of the files; one more at the end */
	bool *is_damaged; /* for each file */
	pb_bytes_array_t *chunk;
};

static void unpacker_fini(struct block_unpacker *u)
{
	block_index_fini(&u->index);
	map_fini(&u->waiting);
	free(u->uses);
	free(u->is_damaged);
	free(u->chunk);
}
#define AUTO_UNPACKER __attribute__((cleanup(unpacker_fini)))

static int by_pack(const void *left, const void *right)
{
	const struct pack_use *a = left, *b = right;
	if (a->pack != b->pack)
		return a->pack < b->pack ? -1 : 1;
	if (a->file != b->file)
		return a->file < b->file ? -1 : 1;
	return (a->extent > b->extent) - (a->extent < b->extent);
}

static struct str id_key(const uint64_t *id)
{
	return str_n((const char *)id, sizeof(*id));
}

static int list_uses(struct block_unpacker *u, struct err *e)
{
	const struct block_index *x = &u->index;
	size_t count = 0;
	for (size_t i = 0; i < x->file_count; i++)
		count += x->files[i]->head.extent_count;
	u->uses = xcalloc(count + 1, sizeof(*u->uses));
	u->uses[count].pack = UINT32_MAX;
	u->is_damaged = xcalloc(x->file_count + 1, sizeof(*u->is_damaged));
	u->chunk = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(CHUNK_BYTES));
	struct pack_use *use = u->uses;
	for (uint32_t i = 0; i < x->file_count; i++)
		for (uint32_t k = 0; k < x->files[i]->head.extent_count; k++)
			*use++ = (struct pack_use){ x->files[i]->extents[k].pack, i, k };
	qsort(u->uses, count, sizeof(*u->uses), by_pack);
	for (use = u->uses; use < u->uses + count; use++)
		if ((use == u->uses || use->pack != use[-1].pack) &&
		    map_put(&u->waiting, id_key(&x->packs[use->pack].id), use))
			return err_set(e, E_CORRUPT, "its index names a pack twice");
	return 0;
}

/* With `patch`, the file exists, and keeps its data. */
static int write_entry(const struct block_unpacker *u, size_t index, bool patch, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Record r;
	if (!u->writer)
		return 0;
	if (block_index_record(u->index.files[index], &a, &r, e) != 0)
		return e->code;
	r.patch = patch;
	return tree_writer_apply(u->writer, &r, e);
}

static int begin_unpacking(struct block_unpacker *u, struct err *e)
{
	u->has_index = true;
	for (size_t i = 0; i < u->index.file_count; i++)
		if (write_entry(u, i, false, e) != 0)
			return e->code;
	return list_uses(u, e);
}

/* `table` is NULL if `data` is of no use. Clears *is_intact after damage. */
static int unpack_extent(struct block_unpacker *u, const struct pack_use *use, const char *data,
			 const char *table, bool *is_intact, struct err *e)
{
	const struct block_extent *t = &u->index.files[use->file]->extents[use->extent];
	for (uint32_t done = 0; done < t->bytes; done += CHUNK_BYTES) {
		const volume_Record r = { .type = volume_Record_Type_DATA,
					  .offset = t->at + done,
					  .data = u->chunk };
		const size_t row_at = (t->row + done / BLOCK_BYTES) * sizeof(struct block_row);
		u->chunk->size = MIN(t->bytes - done, CHUNK_BYTES);
		if (table)
			memcpy(u->chunk->bytes, data + t->offset + done, u->chunk->size);
		if (!table || !check_blocks(u->chunk, (const uint8_t *)table + row_at)) {
			*is_intact = false;
			if (!u->is_damaged[use->file])
				note_damage(u->damage, u->index.files[use->file]);
			u->is_damaged[use->file] = true;
		}
		if (table && u->writer && tree_writer_apply(u->writer, &r, e) != 0)
			return e->code;
	}
	return 0;
}

/* `file` may have any length. */
static int unpack_pack(struct block_unpacker *u, uint64_t id, struct str file, bool *out_is_intact,
		       struct err *e)
{
	AUTO_BUF struct buf padded = BUF_INIT;
	const struct pack_use *first = map_remove(&u->waiting, id_key(&id));
	*out_is_intact = true;
	if (!first)
		return 0;
	const struct block_pack *p = &u->index.packs[first->pack];
	const size_t bytes = (size_t)block_pack_file_bytes(p);
	if (file.len < bytes) {
		uint8_t *room = memset(buf_room(&padded, bytes), 0, bytes);
		file = str_n(memcpy(room, file.p, file.len), bytes);
	}
	const char *data = file.p + BLOCK_PACK_DATA_AT;
	const struct str table =
		str_n(data + p->data_bytes, p->row_count * sizeof(struct block_row));
	const bool is_right = is_right_pack(p, file.p, table);
	for (const struct pack_use *use = first; use->pack == first->pack; use++) {
		const bool is_next_file = use == first || use->file != use[-1].file;
		if ((is_next_file && write_entry(u, use->file, true, e) != 0) ||
		    unpack_extent(u, use, data, is_right ? table.p : NULL, out_is_intact, e) != 0)
			return e->code;
	}
	return 0;
}

static int stream_on_member(void *unpacker, const char *name, struct str bytes, struct err *e)
{
	struct block_unpacker *u = unpacker;
	uint64_t id;
	bool is_intact;
	if (u->has_index && block_pack_parse_name(BLOCK_PACK_PREFIX, name, &id))
		return unpack_pack(u, id, bytes, &is_intact, e);
	if (u->has_index || !cstr_starts(name, BLOCK_INDEX_FILE) ||
	    block_index_parse(bytes, &u->index, &u->index_error) != 0)
		return 0;
	return begin_unpacking(u, e);
}

int block_read_stream(tar_read_fn *fn, void *arg, struct tree_writer *w, struct block_damage *d,
		      uint8_t out_sum[32], struct err *e)
{
	AUTO_UNPACKER struct block_unpacker u = { .writer = w, .damage = d };
	(void)err_set(&u.index_error, E_CORRUPT, "its index is missing");
	if (tar_read_members(fn, arg, stream_on_member, &u, e) != 0)
		return e->code;
	if (!u.has_index)
		return err_set(e, u.index_error.code, "%s", u.index_error.text);
	for (size_t i = 0; i < u.index.pack_count; i++) { /* those that have not come */
		bool is_intact;
		if (unpack_pack(&u, u.index.packs[i].id, STR(""), &is_intact, e) != 0)
			return e->code;
	}
	memcpy(out_sum, u.index.sum, sizeof(u.index.sum));
	return w ? tree_writer_finish(w, e) : 0;
}

static bool has_same_index(int dir, const char *name, const struct block_index *x)
{
	AUTO_BLOCK_INDEX struct block_index other = { 0 };
	AUTO_FD int fd = block_pack_open_file(dir, name);
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* what counts is on the disk */
	return block_index_load(dir, name, &other, NULL) == 0 &&
	       memcmp(other.sum, x->sum, sizeof(x->sum)) == 0;
}

int block_read_check(const char *path, struct block_damage *d, uint8_t out_sum[32], struct err *e)
{
	AUTO_UNPACKER struct block_unpacker u = { .damage = d };
	AUTO_BUF struct buf file = BUF_INIT;
	AUTO_FD int dir = -1;
	if (open_copy(path, &dir, &u.index, e) != 0 || begin_unpacking(&u, e) != 0)
		return e->code;
	for (size_t i = 0; i < u.index.pack_count; i++) {
		const struct block_pack *p = &u.index.packs[i];
		AUTO_FD int fd =
			block_pack_open_file(dir, block_pack_name(BLOCK_PACK_PREFIX, p->id).text);
		bool is_intact;
		block_pack_read(fd, p, &file);
		if (unpack_pack(&u, p->id, buf_view(&file), &is_intact, e) != 0)
			return e->code;
		if (!is_intact)
			block_pack_distrust(fd);
	}
	memcpy(out_sum, u.index.sum, sizeof(u.index.sum));
	if (has_same_index(dir, BLOCK_INDEX_FILE, &u.index) &&
	    has_same_index(dir, BLOCK_SPARE_FILE, &u.index))
		return 0;
	return err_set(e, E_CORRUPT, "'%s' is damaged in one of its two indexes", path);
}
