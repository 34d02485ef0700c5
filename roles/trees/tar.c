/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>

#define CHUNK_BYTES      ((size_t)(128 * KIB))
#define USTAR_NAME_BYTES 100
#define SPARSE_BYTES     (128 * KIB)
#define MEMBER_BYTES_MAX ((size_t)4 * GIB) /* the index of some forty million files */

struct tar_stream {
	struct archive *archive;
	tar_write_fn *write;
	tar_read_fn *read;
	void *arg;
	struct err err; /* of those two functions */
	pb_bytes_array_t *chunk;
	int64_t file_at, file_bytes;   /* of the entry that tar_writer_data fills */
	const struct tar_graft *graft; /* may be NULL */
	uint32_t graft_uid, graft_gid;
};

static int tar_failed(const struct tar_stream *t, struct err *e)
{
	const char *why = archive_error_string(t->archive);
	if (t->err.code != 0)
		return err_set(e, t->err.code, "%s", t->err.text);
	return err_set(e, E_MALFORMED, "cannot %s the tar archive: %s", t->read ? "read" : "write",
		       why ? why : "it is damaged");
}

/* ---- packing ---- */

static la_ssize_t tar_on_write(struct archive *a UNUSED, void *arg, const void *data, size_t len)
{
	struct tar_stream *t = arg;
	return t->err.code == 0 && t->write(t->arg, str_n(data, len), &t->err) == 0
		       ? (la_ssize_t)len
		       : -1;
}

/* A warning says that a name is not UTF-8; it is written as it is. */
static int write_header(struct tar_stream *t, struct archive_entry *header)
{
	return archive_write_header(t->archive, header) < ARCHIVE_WARN ? -1 : 0;
}

/* libarchive gives a sparse file its name as cut for ustar, if that name is long and not ASCII. */
static bool may_be_sparse(const char *path)
{
	bool is_ascii = true;
	for (const char *p = path; *p; p++)
		is_ascii &= (unsigned char)*p < 0x80;
	return is_ascii || strlen(path) <= USTAR_NAME_BYTES;
}

static int add_extents(struct archive_entry *out, const struct walk_entry *entry, struct err *e)
{
	off_t size = entry->record.size, hole = lseek(entry->fd, 0, SEEK_HOLE);
	if (hole < 0 || hole >= size || !may_be_sparse(entry->record.path))
		return 0;
	for (hole = 0; hole < size;) {
		off_t data = lseek(entry->fd, hole, SEEK_DATA);
		if (data < 0 && errno == ENXIO)
			data = size - 1; /* a file without any extent would not count as sparse */
		hole = data < 0 ? -1 : lseek(entry->fd, data, SEEK_HOLE);
		if (hole < 0)
			return err_sys(e, "find the holes of '%s'", entry->record.path);
		hole = MAX(hole, data + 1);
		archive_entry_sparse_add_entry(out, data, hole - data);
	}
	return 0;
}

static struct archive_entry *header_of(const volume_Record *r)
{
	struct archive_entry *out = archive_entry_new();
	archive_entry_copy_pathname(out, r->path);
	archive_entry_set_mode(out, r->mode);
	archive_entry_set_uid(out, r->uid);
	archive_entry_set_gid(out, r->gid);
	archive_entry_set_size(out, r->hardlink ? 0 : r->size);
	archive_entry_set_mtime(out, r->mtime_s, r->mtime_ns);
	archive_entry_set_rdev(out, r->device);
	if (r->hardlink)
		archive_entry_copy_hardlink(out, r->hardlink);
	else if (r->symlink)
		archive_entry_copy_symlink(out, r->symlink);
	for (size_t i = 0; i < r->attributes_count; i++) {
		const volume_Attribute *at = &r->attributes[i];
		const struct str value = at->value ? pb_bytes_view(at->value) : STR("");
		archive_entry_xattr_add_entry(out, at->name, value.p, value.len);
	}
	return out;
}

static int pack_data(struct tar_stream *t, const struct walk_entry *entry, struct err *e)
{
	for (off_t at = 0; at < entry->record.size;) {
		ssize_t n = pread(entry->fd, t->chunk->bytes, CHUNK_BYTES, at);
		if (n <= 0)
			return err_sys(e, "read '%s'", entry->record.path);
		if (archive_write_data(t->archive, t->chunk->bytes, (size_t)n) != n)
			return tar_failed(t, e);
		at += n;
	}
	return 0;
}

static bool is_grafted_over(const struct tar_stream *t, const char *path)
{
	return t->graft && cstr_starts(path, t->graft->path) && path[strlen(t->graft->path)] == '/';
}

static bool tar_on_known(void *arg, const char *path, const struct stat *st UNUSED)
{
	return is_grafted_over(arg, path);
}

static int tar_on_entry(void *arg, struct walk_entry *entry, struct err *e)
{
	struct tar_stream *t = arg;
	if (is_grafted_over(t, entry->record.path))
		return 0;
	if (t->graft && cstr_eq(entry->record.path, t->graft->path)) {
		t->graft_uid = entry->record.uid;
		t->graft_gid = entry->record.gid;
	}
	struct archive_entry *header = header_of(&entry->record);
	bool has_data = archive_entry_size(header) > 0;
	int rc = has_data ? add_extents(header, entry, e) : 0;
	if (rc == 0 && write_header(t, header) != 0)
		rc = tar_failed(t, e);
	archive_entry_free(header);
	return rc == 0 && has_data ? pack_data(t, entry, e) : rc;
}

static la_ssize_t tar_on_read(struct archive *a UNUSED, void *arg, const void **out)
{
	struct tar_stream *t = arg;
	struct str piece;
	if (t->read(t->arg, &piece, &t->err) != 0)
		return -1;
	*out = piece.p;
	return (la_ssize_t)piece.len;
}

/* Passes on an entry's data, or with `text` collects them. */
static int graft_data(struct tar_stream *t, struct tar_stream *in, struct buf *text, struct err *e)
{
	la_ssize_t n;
	while ((n = archive_read_data(in->archive, t->chunk->bytes, CHUNK_BYTES)) > 0) {
		if (text && !buf_append(text, t->chunk->bytes, (size_t)n))
			return err_set(e, E_TOOBIG, "'%s' is too long", t->graft->edited);
		if (!text && archive_write_data(t->archive, t->chunk->bytes, (size_t)n) != n)
			return tar_failed(t, e);
	}
	return n < 0 ? tar_failed(in, e) : 0;
}

static int graft_entry(struct tar_stream *t, struct tar_stream *in, struct archive_entry *entry,
		       struct err *e)
{
	AUTO_BUF struct buf text = { .max = MIB }, edited = BUF_INIT;
	const char *name = archive_entry_pathname(entry) ? archive_entry_pathname(entry) : "";
	AUTO_FREE char *path = xasprintf("%s/%s", t->graft->path, name);
	const bool edits = cstr_eq(name, t->graft->edited);
	volume_Record r = { .path = path,
			    .mode = archive_entry_mode(entry) & (S_IFMT | 0777),
			    .uid = t->graft_uid,
			    .gid = t->graft_gid,
			    .size = archive_entry_size(entry),
			    .mtime_s = archive_entry_mtime(entry) };
	if (!S_ISREG(r.mode) && !S_ISDIR(r.mode))
		return err_set(e, E_UNSUPPORTED, "'%s' is neither a file nor a directory", path);
	if (edits && graft_data(t, in, &text, e) != 0)
		return e->code;
	if (edits) {
		t->graft->edit(buf_view(&text), &edited);
		r.size = (int64_t)edited.len;
	}
	struct archive_entry *header = header_of(&r);
	const int rc = write_header(t, header);
	archive_entry_free(header);
	if (rc != 0 ||
	    (edited.len > 0 && archive_write_data(t->archive, edited.data, edited.len) < 0))
		return tar_failed(t, e);
	return edits ? 0 : graft_data(t, in, NULL, e);
}

static int graft_entries(struct tar_stream *t, struct err *e)
{
	struct tar_stream in = { .archive = archive_read_new(),
				 .read = t->graft->read,
				 .arg = t->graft->arg };
	struct archive_entry *entry;
	(void)archive_read_support_format_tar(in.archive);
	int rc = 0, status = archive_read_open(in.archive, &in, NULL, tar_on_read, NULL);
	while (rc == 0 && status >= ARCHIVE_WARN &&
	       (status = archive_read_next_header(in.archive, &entry)) != ARCHIVE_EOF)
		rc = status < ARCHIVE_WARN ? 0 : graft_entry(t, &in, entry, e);
	if (rc == 0 && in.err.code == 0) /* its error says more than "the archive is cut short" */
		rc = t->graft->end(t->graft->arg, e);
	if (rc == 0 && status != ARCHIVE_EOF)
		rc = tar_failed(&in, e);
	(void)archive_read_free(in.archive);
	return rc;
}

struct tar_stream *tar_writer_new(tar_write_fn *fn, void *arg)
{
	struct tar_stream *t = xmalloc(sizeof(*t));
	*t = (struct tar_stream){ .archive = archive_write_new(),
				  .write = fn,
				  .arg = arg,
				  .chunk = xcalloc(1, PB_BYTES_ARRAY_T_ALLOCSIZE(CHUNK_BYTES)) };
	(void)archive_write_set_format_pax(t->archive);
	(void)archive_write_set_bytes_per_block(t->archive, 0); /* the sink has its own buffer */
	(void)archive_write_set_format_option(t->archive, "pax", "xattrheader", "SCHILY");
	/* If this fails, so does the first header. */
	(void)archive_write_open(t->archive, t, NULL, tar_on_write, NULL);
	return t;
}

/* libarchive wants to be given a sparse file's holes too, and skips them. */
static int write_zeros_until(struct tar_stream *t, int64_t at, struct err *e)
{
	while (t->file_at < at) {
		const size_t len = (size_t)MIN(at - t->file_at, (int64_t)CHUNK_BYTES);
		if (archive_write_data(t->archive, t->chunk->bytes, len) < 0)
			return tar_failed(t, e);
		t->file_at += (int64_t)len;
	}
	return 0;
}

int tar_writer_entry(struct tar_stream *t, const volume_Record *r, const struct tar_range *ranges,
		     size_t count, struct err *e)
{
	if (write_zeros_until(t, t->file_bytes, e) != 0)
		return e->code;
	struct archive_entry *header = header_of(r);
	t->file_at = 0;
	t->file_bytes = S_ISREG(r->mode) ? archive_entry_size(header) : 0;
	int64_t hole_bytes = t->file_bytes;
	for (size_t i = 0; i < count; i++)
		hole_bytes -= ranges[i].bytes;
	/* Not every reader knows sparse files, so small holes are written out. */
	const bool is_sparse = hole_bytes >= SPARSE_BYTES && may_be_sparse(r->path);
	for (size_t i = 0; is_sparse && i < count; i++)
		archive_entry_sparse_add_entry(header, ranges[i].at, ranges[i].bytes);
	if (is_sparse && count == 0) /* a file without any extent would not count as sparse */
		archive_entry_sparse_add_entry(header, t->file_bytes - 1, 1);
	const int rc = write_header(t, header);
	archive_entry_free(header);
	return rc != 0 ? tar_failed(t, e) : 0;
}

int tar_writer_data(void *stream, const volume_Record *r, struct err *e)
{
	struct tar_stream *t = stream;
	assert(r->offset >= t->file_at);
	if (write_zeros_until(t, r->offset, e) != 0)
		return e->code;
	t->file_at += r->data->size;
	return archive_write_data(t->archive, r->data->bytes, r->data->size) < 0 ? tar_failed(t, e)
										 : 0;
}

int tar_writer_end(struct tar_stream *t, int rc, struct err *e)
{
	if (rc == 0)
		rc = write_zeros_until(t, t->file_bytes, e);
	if (rc == 0 && archive_write_close(t->archive) != ARCHIVE_OK)
		rc = tar_failed(t, e);
	t->err.code = rc; /* a failed archive must not get a proper end */
	(void)archive_write_free(t->archive);
	free(t->chunk);
	free(t);
	return rc;
}

int tar_pack_grafted(const char *root, const struct tar_graft *graft, tar_write_fn *fn, void *arg,
		     struct err *e)
{
	struct tar_stream *t = tar_writer_new(fn, arg);
	t->graft = graft;
	int rc = walk_tree(root, tar_on_known, tar_on_entry, t, e);
	if (rc == 0 && graft)
		rc = graft_entries(t, e);
	return tar_writer_end(t, rc, e);
}

int tar_pack(const char *root, tar_write_fn *fn, void *arg, struct err *e)
{
	return tar_pack_grafted(root, NULL, fn, arg, e);
}

/* ---- unpacking ---- */

static volume_Record record_of(struct arena *a, struct archive_entry *in, bool own)
{
	const char *name;
	const void *value;
	size_t len;
	volume_Record r = {
		.path = (char *)archive_entry_pathname(in),
		.mode = archive_entry_mode(in),
		.uid = (uint32_t)archive_entry_uid(in),
		.gid = (uint32_t)archive_entry_gid(in),
		.size = archive_entry_size(in),
		.mtime_s = archive_entry_mtime(in),
		.mtime_ns = archive_entry_mtime_nsec(in),
		.device = archive_entry_rdev(in),
		.symlink = (char *)archive_entry_symlink(in),
		.hardlink = (char *)archive_entry_hardlink(in),
		.attributes = arena_array(a, volume_Attribute, archive_entry_xattr_reset(in) + 1),
	};
	if (!own && !S_ISDIR(r.mode))
		r.mode &= ~(uint32_t)(S_ISUID | S_ISGID);
	while (archive_entry_xattr_next(in, &name, &value, &len) == ARCHIVE_OK)
		if (own || cstr_starts(name, "user.") || cstr_starts(name, "system.posix_acl_"))
			r.attributes[r.attributes_count++] =
				(volume_Attribute){ (char *)name,
						    pb_bytes_put(a, str_n(value, len)) };
	return r;
}

static int unpack_data(struct tar_stream *t, record_fn *emit, void *arg, struct err *e)
{
	volume_Record r = { .type = volume_Record_Type_DATA, .data = t->chunk };
	const void *data;
	size_t len;
	int status;
	while ((status = archive_read_data_block(t->archive, &data, &len, &r.offset)) ==
	       ARCHIVE_OK) {
		for (size_t at = 0; at < len; at += r.data->size, r.offset += r.data->size) {
			r.data->size = (pb_size_t)MIN(len - at, CHUNK_BYTES);
			memcpy(r.data->bytes, (const char *)data + at, r.data->size);
			if (emit(arg, &r, e) != 0)
				return e->code;
		}
	}
	return status == ARCHIVE_EOF ? 0 : tar_failed(t, e);
}

typedef int tar_entry_fn(struct tar_stream *t, struct archive_entry *in, void *arg, struct err *e);

static int read_entries(struct tar_stream *t, tar_entry_fn *fn, void *arg, struct err *e)
{
	struct archive_entry *in;
	int status;
	while ((status = archive_read_next_header(t->archive, &in)) == ARCHIVE_OK ||
	       status == ARCHIVE_WARN)
		if (fn(t, in, arg, e) != 0)
			return e->code;
	if (status != ARCHIVE_EOF)
		return tar_failed(t, e);
	/* libarchive also reports the end if the input stops between two entries. */
	if (archive_filter_bytes(t->archive, 0) == archive_read_header_position(t->archive))
		return err_set(e, E_MALFORMED, "the archive is cut short; create it again");
	return 0;
}

static int read_archive(tar_read_fn *fn, void *arg, tar_entry_fn *take, void *take_arg,
			struct err *e)
{
	AUTO_FREE pb_bytes_array_t *chunk = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(CHUNK_BYTES));
	struct tar_stream t = {
		.archive = archive_read_new(), .read = fn, .arg = arg, .chunk = chunk
	};
	(void)archive_read_support_format_tar(t.archive);
	(void)archive_read_support_filter_gzip(t.archive);
	(void)archive_read_support_filter_zstd(t.archive);
	int rc = archive_read_open(t.archive, &t, NULL, tar_on_read, NULL) != ARCHIVE_OK
			 ? tar_failed(&t, e)
			 : read_entries(&t, take, take_arg, e);
	(void)archive_read_free(t.archive);
	return rc;
}

struct tar_records {
	bool own;
	record_fn *emit;
	void *arg;
};

static int records_on_entry(struct tar_stream *t, struct archive_entry *in, void *arg,
			    struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct tar_records *to = arg;
	const volume_Record r = record_of(&a, in, to->own);
	if (!to->own && r.path && (S_ISCHR(r.mode) || S_ISBLK(r.mode)))
		return err_set(e, E_DENIED, "'%s' is a device; leave it out of the archive",
			       r.path);
	if (to->emit(to->arg, &r, e) != 0)
		return e->code;
	return S_ISREG(r.mode) && !r.hardlink ? unpack_data(t, to->emit, to->arg, e) : 0;
}

int tar_read_records(bool own, tar_read_fn *fn, void *arg, record_fn *emit, void *emit_arg,
		     struct err *e)
{
	return read_archive(fn, arg, records_on_entry, &(struct tar_records){ own, emit, emit_arg },
			    e);
}

int tar_unpack(struct tree_writer *w, bool own, tar_read_fn *fn, void *arg, struct err *e)
{
	return tar_read_records(own, fn, arg, tree_writer_apply, w, e) != 0
		       ? e->code
		       : tree_writer_finish(w, e);
}

struct tar_members {
	tar_member_fn *take;
	void *arg;
	struct buf bytes;
};

static int members_on_entry(struct tar_stream *t, struct archive_entry *in, void *arg,
			    struct err *e)
{
	struct tar_members *to = arg;
	const char *path = archive_entry_pathname(in);
	if (!path || archive_entry_filetype(in) != AE_IFREG)
		return 0;
	buf_reset(&to->bytes);
	for (la_ssize_t n = 1; n > 0; buf_grew(&to->bytes, (size_t)n)) {
		uint8_t *room = buf_room(&to->bytes, CHUNK_BYTES);
		if (!room)
			return err_set(e, E_TOOBIG, "'%s' is too large", path);
		if ((n = archive_read_data(t->archive, room, CHUNK_BYTES)) < 0)
			return tar_failed(t, e);
	}
	const char *slash = strrchr(path, '/');
	return to->take(to->arg, slash ? slash + 1 : path, buf_view(&to->bytes), e);
}

int tar_read_members(tar_read_fn *fn, void *arg, tar_member_fn *take, void *take_arg, struct err *e)
{
	struct tar_members to = { take, take_arg, { .max = MEMBER_BYTES_MAX } };
	const int rc = read_archive(fn, arg, members_on_entry, &to, e);
	buf_fini(&to.bytes);
	return rc;
}

/* ---- unwrapping ---- */

struct tar_unwrapping {
	struct tar_wrapper *wrapper;
	struct tar_stream *out;
	bool has_namesake, has_more; /* at the new top */
	struct buf mark_text;
};

static int unwrap_on_dropped(void *arg, const char *name, struct str bytes, struct err *e UNUSED)
{
	struct tar_unwrapping *u = arg;
	u->wrapper->note(name, bytes, &u->mark_text);
	return 0;
}

static int note_dropped(struct tar_unwrapping *u, struct tar_stream *in,
			struct archive_entry *entry, struct err *e)
{
	struct tar_members to = { unwrap_on_dropped, u, { .max = MEMBER_BYTES_MAX } };
	const char *path = archive_entry_pathname(entry);
	const bool is_at_top = !strchr(path + (cstr_starts(path, "./") ? 2 : 0), '/');
	const int rc = is_at_top ? members_on_entry(in, entry, &to, e) : 0;
	buf_fini(&to.bytes);
	return rc;
}

static int write_mark(struct tar_unwrapping *u, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const volume_Record r = { .path = arena_printf(&a, "./%s", u->wrapper->mark),
				  .mode = S_IFREG | 0644,
				  .size = (int64_t)u->mark_text.len,
				  .data = pb_bytes_put(&a, buf_view(&u->mark_text)) };
	return tar_writer_entry(u->out, &r, &(struct tar_range){ 0, r.size }, 1, e) != 0
		       ? e->code
		       : tar_writer_data(u->out, &r, e);
}

/* The path in the new archive, in the arena; NULL if it is left out. */
static const char *unwrapped_path(struct arena *a, struct tar_wrapper *w, const char *path)
{
	struct str rest = str_of(path + (cstr_starts(path, "./") ? 2 : 0));
	const char *whole = rest.p;
	const struct str top = str_cut(&rest, '/');
	if (str_eq_c(top, w->dir))
		return arena_printf(a, "./" STR_FMT, STR_ARG(rest));
	if (top.len == 0 || str_eq_c(top, ".") || str_starts(top, str_of(w->dropped)))
		return NULL;
	w->has_others = true;
	return arena_printf(a, "./%s/%s", w->others, whole);
}

static int unwrap_on_entry(struct tar_stream *in, struct archive_entry *entry, void *arg,
			   struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct tar_unwrapping *u = arg;
	const char *path = unwrapped_path(&a, u->wrapper, archive_entry_pathname(entry));
	const char *link = archive_entry_hardlink(entry);
	if (!path)
		return note_dropped(u, in, entry, e);
	struct str below = str_of(path + strlen("./"));
	const struct str top = str_cut(&below, '/');
	u->has_namesake |= str_eq_c(top, u->wrapper->dir);
	u->has_more |= top.len > 0 && !str_eq_c(top, u->wrapper->dir);
	if (top.len == 0 &&
	    archive_entry_filetype(entry) != AE_IFDIR) /* "./" must be a directory */
		path = arena_printf(&a, "./%s", u->wrapper->dir);
	if (link && !(link = unwrapped_path(&a, u->wrapper, link)))
		return err_set(e, E_UNSUPPORTED, "'%s' is a hard link to a removed file; copy it",
			       path);
	archive_entry_copy_pathname(entry, path);
	if (link)
		archive_entry_copy_hardlink(entry, link);
	if (write_header(u->out, entry) != 0)
		return tar_failed(u->out, e);
	return graft_data(u->out, in, NULL, e);
}

int tar_unwrap(struct tar_wrapper *w, tar_read_fn *read, tar_write_fn *write, void *arg,
	       struct err *e)
{
	struct tar_unwrapping u = { .wrapper = w,
				    .out = tar_writer_new(write, arg),
				    .mark_text = BUF_INIT };
	int rc = read_archive(read, arg, unwrap_on_entry, &u, e);
	if (rc == 0 && (u.mark_text.len > 0 || (u.has_namesake && !u.has_more)))
		rc = write_mark(&u, e);
	buf_fini(&u.mark_text);
	return tar_writer_end(u.out, rc, e);
}
