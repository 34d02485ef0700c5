/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/tar.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <stdio.h>

#define CHUNK_BYTES  ((size_t)(128 * KIB))
#define RECORD_BYTES 512

struct tar_stream {
	struct archive *archive;
	tar_write_fn *write;
	tar_read_fn *read;
	void *arg;
	struct err err; /* of those two functions */
	pb_bytes_array_t *chunk;
	int64_t written_bytes;
	struct buf *held;              /* collects what libarchive writes; NULL: it passes */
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

static int pass_on(struct tar_stream *t, struct str bytes)
{
	t->written_bytes += (int64_t)bytes.len;
	return t->err.code != 0 ? t->err.code : t->write(t->arg, bytes, &t->err);
}

static la_ssize_t tar_on_write(struct archive *a UNUSED, void *arg, const void *data, size_t len)
{
	struct tar_stream *t = arg;
	const bool ok =
		t->held ? buf_append(t->held, data, len) : pass_on(t, str_n(data, len)) == 0;
	return ok ? (la_ssize_t)len : -1;
}

/* A global header with nothing but a comment, which every reader skips (POSIX, pax, type g). */
static int write_padding(struct tar_stream *t, size_t bytes)
{
	AUTO_FREE char *pad = xcalloc(1, bytes);
	char *comment = pad + RECORD_BYTES;
	const size_t comment_bytes = bytes - RECORD_BYTES;
	unsigned sum = 0;
	assert(bytes % RECORD_BYTES == 0 && comment_bytes > 0);
	(void)snprintf(pad, 100, "pax_global_header");
	(void)snprintf(pad + 100, 8, "0000644");                         /* mode */
	(void)snprintf(pad + 124, 12, "%011o", (unsigned)comment_bytes); /* size */
	memset(pad + 148, ' ', 8); /* the checksum, while it is summed */
	pad[156] = 'g';
	memcpy(pad + 257, "ustar\00000", sizeof("ustar\00000")); /* magic and version */
	for (size_t i = 0; i < RECORD_BYTES; i++)
		sum += (uint8_t)pad[i];
	(void)snprintf(pad + 148, 7, "%06o", sum);

	const int begun = snprintf(comment, comment_bytes, "%zu comment=", comment_bytes);
	memset(comment + begun, '.', comment_bytes - (size_t)begun);
	comment[comment_bytes - 1] = '\n';
	return pass_on(t, str_n(pad, bytes));
}

/* Writes an entry's header, after as much padding as lets a large file's data begin at a block. */
static int write_header(struct tar_stream *t, struct archive_entry *header)
{
	AUTO_BUF struct buf held = BUF_INIT;
	if (archive_write_finish_entry(t->archive) < ARCHIVE_WARN)
		return -1;
	t->held = &held;
	/* A warning says that a name is not UTF-8; it is written as it is. */
	const bool failed = archive_write_header(t->archive, header) < ARCHIVE_WARN;
	t->held = NULL;
	const size_t over = ((size_t)t->written_bytes + held.len) % TAR_BLOCK_BYTES;
	size_t gap = over > 0 && archive_entry_size(header) >= TAR_ALIGNED_BYTES
			     ? TAR_BLOCK_BYTES - over
			     : 0;
	if (gap == RECORD_BYTES) /* too little for a header and its comment */
		gap += TAR_BLOCK_BYTES;
	if (failed || (gap > 0 && write_padding(t, gap) != 0))
		return -1;
	return pass_on(t, buf_view(&held));
}

static int add_extents(struct archive_entry *out, const struct walk_entry *entry, struct err *e)
{
	off_t size = entry->record.size, hole = lseek(entry->fd, 0, SEEK_HOLE);
	if (hole < 0 || hole >= size)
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
		archive_entry_xattr_add_entry(out, at->name, at->value->bytes, at->value->size);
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

int tar_pack_grafted(const char *root, const struct tar_graft *graft, tar_write_fn *fn, void *arg,
		     struct err *e)
{
	AUTO_FREE pb_bytes_array_t *chunk = xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(CHUNK_BYTES));
	struct tar_stream t = { .archive = archive_write_new(),
				.write = fn,
				.arg = arg,
				.chunk = chunk,
				.graft = graft };
	(void)archive_write_set_format_pax(t.archive);
	(void)archive_write_set_bytes_per_block(t.archive, 0); /* unbuffered, for write_header */
	(void)archive_write_set_format_option(t.archive, "pax", "xattrheader", "SCHILY");
	int rc = archive_write_open(t.archive, &t, NULL, tar_on_write, NULL) != ARCHIVE_OK
			 ? tar_failed(&t, e)
			 : walk_tree(root, tar_on_known, tar_on_entry, &t, e);
	if (rc == 0 && graft)
		rc = graft_entries(&t, e);
	if (rc == 0 && archive_write_close(t.archive) != ARCHIVE_OK)
		rc = tar_failed(&t, e);
	t.err.code = rc; /* a failed archive must not get a proper end */
	(void)archive_write_free(t.archive);
	return rc;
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

static int unpack_data(struct tar_stream *t, struct tree_writer *w, struct err *e)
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
			if (tree_writer_apply(w, &r, e) != 0)
				return e->code;
		}
	}
	return status == ARCHIVE_EOF ? 0 : tar_failed(t, e);
}

static int unpack_entries(struct tar_stream *t, struct tree_writer *w, bool own, struct err *e)
{
	struct archive_entry *in;
	int status;
	while ((status = archive_read_next_header(t->archive, &in)) == ARCHIVE_OK ||
	       status == ARCHIVE_WARN) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		volume_Record r = record_of(&a, in, own);
		if (!own && r.path && (S_ISCHR(r.mode) || S_ISBLK(r.mode)))
			return err_set(e, E_DENIED, "'%s' is a device; leave it out of the archive",
				       r.path);
		if (tree_writer_apply(w, &r, e) != 0 || (w->file >= 0 && unpack_data(t, w, e) != 0))
			return e->code;
	}
	if (status != ARCHIVE_EOF)
		return tar_failed(t, e);
	/* libarchive also reports the end if the input stops between two entries. */
	if (archive_filter_bytes(t->archive, 0) == archive_read_header_position(t->archive))
		return err_set(e, E_MALFORMED, "the archive is cut short; create it again");
	return tree_writer_finish(w, e);
}

int tar_unpack(struct tree_writer *w, bool own, tar_read_fn *fn, void *arg, struct err *e)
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
			 : unpack_entries(&t, w, own, e);
	(void)archive_read_free(t.archive);
	return rc;
}
