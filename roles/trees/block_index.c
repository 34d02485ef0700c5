/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/block_index.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/array.h"
#include "net/base/read_whole.h"
#include "net/limits.h"
#include "net/tls/tls.h"

#define MAGIC       "dcoscopy"
#define FORMAT      1
#define SUM_BYTES   32
#define WRITE_BYTES ((size_t)(256 * KIB))

struct block_index_head {
	char magic[8];
	uint32_t format, pack_count;
	uint64_t file_count;
	int64_t saved_us, read_us;
};
static_assert(sizeof(struct block_index_head) == 40, "the stored head");
static_assert(sizeof(struct block_pack) == 40, "a stored pack");
static_assert(sizeof(struct block_file_head) == 32, "a stored file");
static_assert(sizeof(struct block_extent) == 24, "a stored extent");

/* ---- files ---- */

static struct str record_of(const struct block_file *f)
{
	return str_n((const char *)(f->extents + f->head.extent_count), f->head.record_bytes);
}

const char *block_index_path(const struct block_file *f)
{
	return record_of(f).p + f->head.record_bytes;
}

int block_index_record(const struct block_file *f, struct arena *a, volume_Record *out,
		       struct err *e)
{
	return pb_read(a, volume_Record_fields, record_of(f), out, e);
}

bool block_index_same_record(const struct block_file *a, const struct block_file *b)
{
	return str_eq(record_of(a), record_of(b));
}

static struct block_file *assemble(const volume_Record *r, struct block_file_head head,
				   struct str record, const void *extents)
{
	const size_t extent_bytes = head.extent_count * sizeof(struct block_extent);
	const size_t path_bytes = strlen(r->path) + 1;
	struct block_file *f = xmalloc(sizeof(*f) + extent_bytes + record.len + path_bytes);
	head.record_bytes = (uint32_t)record.len;
	*f = (struct block_file){ .head = head,
				  .size = r->size,
				  .has_data = S_ISREG(r->mode) && !r->hardlink };
	if (extent_bytes > 0)
		memcpy(f->extents, extents, extent_bytes);
	memcpy((char *)record_of(f).p, record.p, record.len);
	memcpy((char *)block_index_path(f), r->path, path_bytes);
	return f;
}

struct block_file *block_index_file_new(const volume_Record *r, struct block_file_head head,
					const struct block_extent *extents, struct err *e)
{
	AUTO_BUF struct buf record = { .max = LIMIT_VOLUME_ENTRY_BYTES };
	if (pb_write(volume_Record_fields, r, &record, e) == 0)
		return assemble(r, head, buf_view(&record), extents);
	(void)err_wrap(e, "describe '%s'", r->path);
	return NULL;
}

void block_index_add(struct block_index *x, struct block_file *f)
{
	ARRAY_GROW(x->files, x->file_count, x->file_cap, 256);
	x->files[x->file_count++] = f;
}

void block_index_fini(struct block_index *x)
{
	for (size_t i = 0; i < x->file_count; i++)
		free(x->files[i]);
	free(x->files);
	free(x->packs);
	*x = (struct block_index){ 0 };
}

/* ---- packs ---- */

int64_t *block_index_usage(const struct block_index *x)
{
	int64_t *used = xcalloc(x->pack_count + 1, sizeof(*used));
	for (size_t i = 0; i < x->file_count; i++)
		for (uint32_t k = 0; k < x->files[i]->head.extent_count; k++)
			used[x->files[i]->extents[k].pack] += x->files[i]->extents[k].bytes;
	return used;
}

int64_t block_index_bytes(const struct block_index *x)
{
	AUTO_FREE int64_t *used = block_index_usage(x);
	int64_t bytes = 0;
	for (size_t i = 0; i < x->pack_count; i++)
		bytes += used[i];
	return bytes;
}

static void keep_extents(struct block_file *f, const bool *stays, const uint32_t *numbers)
{
	const struct str record = record_of(f);
	const size_t tail_bytes = record.len + strlen(block_index_path(f)) + 1;
	uint32_t count = 0;
	for (uint32_t i = 0; i < f->head.extent_count; i++) {
		struct block_extent extent = f->extents[i];
		if (!stays[extent.pack])
			continue;
		extent.pack = numbers[extent.pack];
		f->extents[count++] = extent;
	}
	if (count == f->head.extent_count)
		return;
	memmove(f->extents + count, record.p, tail_bytes);
	f->head.extent_count = count;
	f->head.flags = BLOCK_FILE_LACKING;
}

void block_index_keep_packs(struct block_index *x, const bool *stays)
{
	AUTO_FREE uint32_t *numbers = xcalloc(x->pack_count + 1, sizeof(*numbers));
	uint32_t count = 0;
	for (size_t i = 0; i < x->pack_count; i++) {
		numbers[i] = count;
		if (stays[i])
			x->packs[count++] = x->packs[i];
	}
	x->pack_count = count;
	for (size_t i = 0; i < x->file_count; i++)
		keep_extents(x->files[i], stays, numbers);
}

/* ---- writing ---- */

int block_index_write(const struct block_index *x, block_sink *sink, void *arg, struct err *e)
{
	AUTO_BUF struct buf out = { .max = SIZE_MAX / 2 };
	struct block_index_head head = { .format = FORMAT,
					 .pack_count = (uint32_t)x->pack_count,
					 .file_count = x->file_count,
					 .saved_us = x->saved_us,
					 .read_us = x->read_us };
	struct digest *d = digest_new();
	uint8_t sum[SUM_BYTES];
	int rc = 0;
	memcpy(head.magic, MAGIC, sizeof(head.magic));
	buf_append(&out, &head, sizeof(head));
	for (size_t i = 0; i < x->pack_count; i++)
		buf_append(&out, &x->packs[i], sizeof(x->packs[i]));
	for (size_t i = 0; rc == 0 && i < x->file_count; i++) {
		const struct block_file *f = x->files[i];
		buf_append(&out, &f->head, sizeof(f->head));
		buf_append(&out, f->extents,
			   f->head.extent_count * sizeof(*f->extents) + f->head.record_bytes);
		if (out.len < WRITE_BYTES)
			continue;
		digest_add(d, out.data, out.len);
		rc = sink(arg, buf_view(&out), e);
		buf_reset(&out);
	}
	digest_add(d, out.data, out.len);
	digest_end(d, sum);
	buf_append(&out, sum, sizeof(sum));
	return rc != 0 ? rc : sink(arg, buf_view(&out), e);
}

/* ---- reading ---- */

/* Cuts `count` things of `size` bytes off *rest. NULL if it is too short. */
static const char *cut(struct str *rest, uint64_t count, size_t size)
{
	const char *start = rest->p;
	if (count > rest->len / size)
		return NULL;
	*rest = str_from(*rest, count * size);
	return start;
}

static bool has_valid_extents(const struct block_index *x, const struct block_file *f)
{
	int64_t end = 0;
	for (const struct block_extent *t = f->extents; t < f->extents + f->head.extent_count;
	     t++) {
		if (!f->has_data || t->at < end || t->at % BLOCK_BYTES != 0 || t->bytes == 0 ||
		    t->at > f->size - t->bytes || t->pack >= x->pack_count)
			return false;
		const struct block_pack *pack = &x->packs[t->pack];
		end = t->at + t->bytes;
		if ((t->bytes % BLOCK_BYTES != 0 && end != f->size) ||
		    (uint64_t)t->offset + t->bytes > pack->data_bytes ||
		    (uint64_t)t->row + block_pack_rows_for(t->bytes) > pack->row_count)
			return false;
	}
	return true;
}

static bool parse_file(struct block_index *x, struct str *rest, struct arena *a)
{
	struct block_file_head head;
	volume_Record r;
	const char *start = cut(rest, 1, sizeof(head));
	if (!start)
		return false;
	memcpy(&head, start, sizeof(head));
	const char *extents = cut(rest, head.extent_count, sizeof(struct block_extent));
	const char *record = cut(rest, head.record_bytes, 1);
	arena_reset(a);
	if (!extents || !record || head.record_bytes > LIMIT_VOLUME_ENTRY_BYTES ||
	    pb_read(a, volume_Record_fields, str_n(record, head.record_bytes), &r, NULL) != 0 ||
	    r.type != volume_Record_Type_ENTRY || !r.path || r.patch || r.data || r.size < 0)
		return false;
	for (size_t i = 0; i < r.attributes_count; i++)
		if (!r.attributes[i].name)
			return false;
	block_index_add(x, assemble(&r, head, str_n(record, head.record_bytes), extents));
	return has_valid_extents(x, x->files[x->file_count - 1]);
}

static bool parse_body(struct block_index *x, const struct block_index_head *head, struct str rest)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *packs = cut(&rest, head->pack_count, sizeof(*x->packs));
	if (!packs)
		return false;
	x->pack_count = head->pack_count;
	x->pack_cap = x->pack_count + 1;
	x->packs = memcpy(xcalloc(x->pack_cap, sizeof(*x->packs)), packs,
			  x->pack_count * sizeof(*x->packs));
	for (size_t i = 0; i < x->pack_count; i++)
		if (!block_pack_is_plausible(&x->packs[i]))
			return false;
	while (x->file_count < head->file_count)
		if (!parse_file(x, &rest, &a))
			return false;
	return rest.len == 0;
}

int block_index_parse(struct str bytes, struct block_index *out, struct err *e)
{
	struct block_index_head head;
	uint8_t sum[SUM_BYTES];
	*out = (struct block_index){ 0 };
	if (bytes.len < sizeof(head) + sizeof(sum) || !str_starts(bytes, STR(MAGIC)))
		return err_set(e, E_CORRUPT, "its index is damaged");
	bytes.len -= sizeof(sum);
	memcpy(&head, bytes.p, sizeof(head));
	sha256(bytes.p, bytes.len, sum);
	if (memcmp(sum, bytes.p + bytes.len, sizeof(sum)) != 0)
		return err_set(e, E_CORRUPT, "its index is damaged");
	if (head.format != FORMAT)
		return err_set(e, E_NEWER, "a newer dcos-node has written it; use that version");
	if (!parse_body(out, &head, str_from(bytes, sizeof(head)))) {
		block_index_fini(out);
		return err_set(e, E_CORRUPT, "its index is damaged");
	}
	out->saved_us = head.saved_us;
	out->read_us = head.read_us;
	memcpy(out->sum, sum, sizeof(sum));
	return 0;
}

int64_t block_index_peek_us(int dir)
{
	AUTO_FD int fd = block_pack_open_file(dir, BLOCK_INDEX_FILE);
	struct block_index_head head;
	return block_pack_read_at(fd, &head, sizeof(head), 0) ? head.saved_us : 0;
}

int block_index_load(int dir, const char *name, struct block_index *out, struct err *e)
{
	AUTO_BUF struct buf bytes = { .max = SIZE_MAX / 2 };
	AUTO_FD int fd = block_pack_open_file(dir, name);
	*out = (struct block_index){ 0 };
	if (fd < 0 || read_whole(fd, &bytes) != 0)
		return err_sys(e, "read its %s", name);
	return block_index_parse(buf_view(&bytes), out, e);
}

int block_index_open(int dir, struct block_index *out, struct err *e)
{
	struct err first = { 0 };
	if (block_index_load(dir, BLOCK_INDEX_FILE, out, &first) == 0 ||
	    block_index_load(dir, BLOCK_SPARE_FILE, out, NULL) == 0)
		return 0;
	return err_set(e, first.code == E_NOTFOUND ? E_CORRUPT : first.code, "%s", first.text);
}
