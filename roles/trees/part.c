/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/part.h"

#include "net/protobuf/pb_json_volume.h"

#define CHUNK_BYTES (256 * KIB)

/* ---- paths ---- */

/* An archive may spell a path as "././a//b/". Empty at the end. */
static struct str cut_name(struct str *rest)
{
	while (rest->p) {
		const struct str name = str_cut(rest, '/');
		if (name.len > 0 && !str_eq_c(name, "."))
			return name;
	}
	return STR("");
}

char *part_path_of(struct arena *a, const volume_Part *part, const char *path)
{
	struct str wanted = str_of(part->path), rest = str_of(path), name;
	while ((name = cut_name(&wanted)).len > 0)
		if (!str_eq(name, cut_name(&rest)))
			return NULL;
	AUTO_BUF struct buf below = BUF_INIT;
	size_t depth = 0;
	for (buf_putc(&below, '.'); (name = cut_name(&rest)).len > 0; depth++)
		buf_printf(&below, "/" STR_FMT, STR_ARG(name));
	return part->form == volume_Part_Form_ENTRIES && depth > 1 ? NULL
								   : arena_str(a, buf_view(&below));
}

/* ---- reading ---- */

struct part_reader {
	const volume_Part *part;
	record_fn *emit;
	void *arg;
	bool takes_data; /* of the last entry */
};

static int emit_file(const struct part_reader *p, const struct walk_entry *entry, struct err *e)
{
	AUTO_FREE pb_bytes_array_t *chunk = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(CHUNK_BYTES));
	volume_Record data = { .type = volume_Record_Type_DATA, .data = chunk };
	for (; data.offset < entry->record.size; data.offset += chunk->size) {
		const int64_t most = MIN(entry->record.size - data.offset, (int64_t)CHUNK_BYTES);
		const ssize_t n = pread(entry->fd, chunk->bytes, (size_t)most, data.offset);
		if (n <= 0)
			return err_sys(e, "read '%s'", entry->record.path);
		chunk->size = (pb_size_t)n;
		if (p->emit(p->arg, &data, e) != 0)
			return e->code;
	}
	return 0;
}

static int part_on_entry(void *reader, struct walk_entry *entry, struct err *e)
{
	const struct part_reader *p = reader;
	if (p->emit(p->arg, &entry->record, e) != 0)
		return e->code;
	return p->takes_data && !entry->record.hardlink ? emit_file(p, entry, e) : 0;
}

int part_read_tree(const char *root, const volume_Part *part, record_fn *emit, void *arg,
		   struct err *e)
{
	const bool lists = part->form == volume_Part_Form_ENTRIES;
	return walk_part(root, part->path, lists, part_on_entry,
			 &(struct part_reader){ part, emit, arg, !lists }, e);
}

static int part_on_record(void *reader, const volume_Record *r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct part_reader *p = reader;
	if (r->type == volume_Record_Type_DATA)
		return p->takes_data ? p->emit(p->arg, r, e) : 0;
	volume_Record entry = *r;
	entry.path = part_path_of(&a, p->part, r->path);
	p->takes_data = entry.path && p->part->form != volume_Part_Form_ENTRIES;
	if (p->takes_data && r->hardlink &&
	    !(entry.hardlink = part_path_of(&a, p->part, r->hardlink)))
		return err_set(
			e, E_UNSUPPORTED,
			"'%s' is a hard link to '%s'; get that file, or a directory with both",
			r->path, r->hardlink);
	return entry.path ? p->emit(p->arg, &entry, e) : 0;
}

int part_read_archive(tar_read_fn *read, void *read_arg, const volume_Part *part, record_fn *emit,
		      void *arg, struct err *e)
{
	return tar_read_records(true, read, read_arg, part_on_record,
				&(struct part_reader){ part, emit, arg, false }, e);
}

/* ---- writing ---- */

static int write_line(const struct part_writer *w, const volume_Record *r, struct err *e)
{
	AUTO_BUF struct buf line = BUF_INIT;
	const bool is_top = cstr_eq(r->path, ".");
	const volume_Entry entry = { .name = is_top ? w->part->name : r->path + strlen("./"),
				     .mode = r->mode,
				     .size = r->size,
				     .mtime_s = r->mtime_s,
				     .symlink = r->symlink };
	if (is_top && S_ISDIR(r->mode))
		return 0;
	(void)pb_json_write(&line, &volume_Entry_json, &entry); /* far below the limit */
	buf_putc(&line, '\n');
	return w->write(w->arg, buf_view(&line), e);
}

static int write_header(const struct part_writer *w, volume_Record r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	r.path = arena_printf(&a, "%s%s", w->part->name, r.path + 1);
	r.hardlink = r.hardlink ? arena_printf(&a, "%s%s", w->part->name, r.hardlink + 1) : NULL;
	return tar_writer_entry(w->tar, &r, &(struct tar_range){ 0, r.size }, 1, e);
}

static int write_zeros_until(struct part_writer *w, int64_t at, struct err *e)
{
	static const char zeros[4 * KIB];
	while (w->at < at) {
		const int64_t len = MIN(at - w->at, (int64_t)sizeof(zeros));
		w->at += len;
		if (w->write(w->arg, str_n(zeros, (size_t)len), e) != 0)
			return e->code;
	}
	return 0;
}

static int write_contents(struct part_writer *w, const volume_Record *data, struct err *e)
{
	if (write_zeros_until(w, data->offset, e) != 0)
		return e->code;
	w->at += data->data->size;
	return w->write(w->arg, pb_bytes_view(data->data), e);
}

static int begin(struct part_writer *w, const volume_Record *top, struct err *e)
{
	w->has_top = true;
	if (w->part->form == volume_Part_Form_ENTRIES)
		return 0;
	if (w->part->form == volume_Part_Form_ARCHIVE || S_ISDIR(top->mode))
		w->tar = tar_writer_new(w->write, w->arg);
	else if (S_ISREG(top->mode))
		w->size = top->size;
	else if (top->symlink)
		return err_set(e, E_INVALID, "'%s' is a symbolic link to '%s'; name that path",
			       w->part->name, top->symlink);
	else
		return err_set(e, E_INVALID, "'%s' is neither a file nor a directory",
			       w->part->name);
	return 0;
}

int part_writer_apply(void *writer, const volume_Record *r, struct err *e)
{
	struct part_writer *w = writer;
	if (r->type == volume_Record_Type_DATA)
		return w->tar ? tar_writer_data(w->tar, r, e) : write_contents(w, r, e);
	/* An archive need not have an entry for each directory. */
	const volume_Record implied = { .path = ".", .mode = S_IFDIR | 0755 };
	const bool is_top = cstr_eq(r->path, ".");
	if (!w->has_top && (begin(w, is_top ? r : &implied, e) != 0 ||
			    (!is_top && w->tar && write_header(w, implied, e) != 0)))
		return e->code;
	if (w->part->form == volume_Part_Form_ENTRIES)
		return write_line(w, r, e);
	return w->tar ? write_header(w, *r, e) : 0;
}

int part_writer_end(struct part_writer *w, int rc, struct err *e)
{
	if (w->tar)
		return tar_writer_end(MOVE(w->tar), rc, e);
	return rc != 0 ? rc : write_zeros_until(w, w->size, e);
}
