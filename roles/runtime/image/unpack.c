/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reads and extracts archives with libarchive, see unpack.h. A layer passes through two readers: a
 * decompressor, whose output is hashed, and the tar reader. Extraction uses libarchive's secure
 * flags: no "..", no absolute names, no writes through symlinks. Sizes and counts are bounded.
 */
#include "roles/runtime/image/unpack.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>

#include "net/base/file.h"
#include "net/base/str.h"
#include "net/limits.h"
#include "net/linux/confined.h"
#include "net/tls/tls.h"
#include "roles/runtime/image/gunzip.h"
#include "roles/runtime/image/hasher.h"

#define BLOCK_BYTES (64 * 1024)
#define READ_BYTES 4096
#define ROOM_EVERY_BYTES (256 * KIB)     /* between checks of free space */
#define ROOM_SHARE 100                   /* keep 1/ROOM_SHARE of the disk free … */
#define ROOM_ENOUGH_BYTES (512 * MIB)    /* … or this much, if that is less */
#define BELOW_US 5000                    /* polling interval for a lower layer being unpacked */
#define EXTRACT_FLAGS (ARCHIVE_EXTRACT_TIME | ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_UNLINK | \
		       ARCHIVE_EXTRACT_SECURE_SYMLINKS | ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS)
#define LAYER_FLAGS (EXTRACT_FLAGS | ARCHIVE_EXTRACT_XATTR)
/* Extracts as the current user. A member whose path is blocked by a symlink is refused. */
#define FETCHED_FLAGS (EXTRACT_FLAGS & ~(ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_UNLINK))
#define WHITEOUT ".wh."
#define OPAQUE ".wh..wh..opq"

static int archive_failed(struct archive *a, struct err *e, const char *what, const char *path)
{
	return err_set(e, E_CORRUPT, "%s '%s': %s", what, path, archive_error_string(a) ? archive_error_string(a) : "damaged archive");
}

static void archive_free_(struct archive **a)
{
	if (*a)
		(void)archive_free(*a);
}
#define AUTO_ARCHIVE __attribute__((cleanup(archive_free_)))

/* ---- digests ---- */

int unpack_digest(const char *path, char out[65], struct err *e)
{
	uint8_t sum[32];
	AUTO_FREE uint8_t *block = xmalloc(BLOCK_BYTES);
	AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	ssize_t n = -1;
	if (fd < 0)
		return err_sys(e, "open '%s'", path);
	struct digest *digest = digest_new();
	while ((n = read(fd, block, BLOCK_BYTES)) > 0)
		digest_add(digest, block, (size_t)n);
	digest_end(digest, sum);
	if (n < 0)
		return err_sys(e, "read '%s'", path);
	hex_encode(sum, sizeof(sum), out);
	return 0;
}

/* ---- opening ---- */

static struct archive *open_tar(const char *path, struct err *e)
{
	struct archive *a = archive_read_new();
	(void)archive_read_support_filter_all(a);
	(void)archive_read_support_format_tar(a);
	if (archive_read_open_filename(a, path, BLOCK_BYTES) == ARCHIVE_OK)
		return a;
	(void)archive_failed(a, e, "open archive", path);
	(void)archive_free(a);
	return NULL;
}

/* "./a" and "a" are the same member; a leading '/' is dropped, as tar does. */
static const char *plain_name(const char *name)
{
	while (name && (name[0] == '/' || (name[0] == '.' && name[1] == '/')))
		name += name[0] == '/' ? 1 : 2;
	return name ? name : "";
}

static int read_entry(struct archive *a, const char *archive, size_t max, struct buf *out, struct err *e)
{
	la_ssize_t got = 1;
	out->max = max + READ_BYTES;
	while (got > 0) {
		uint8_t *room = out->len <= max ? buf_room(out, READ_BYTES) : NULL;
		if (!room)
			return err_set(e, E_TOOBIG,
				       "a JSON document in archive '%s' is larger than %zu bytes",
				       archive, max);
		got = archive_read_data(a, room, READ_BYTES);
		buf_grew(out, got > 0 ? (size_t)got : 0);
	}
	if (got < 0)
		return archive_failed(a, e, "read archive", archive);
	return out->len <= max ? 0
			       : err_set(e, E_TOOBIG,
					 "a JSON document in archive '%s' is larger than %zu bytes",
					 archive, max);
}

int unpack_member(const char *archive, const char *name, size_t max, struct buf *out, struct err *e)
{
	struct archive_entry *entry;
	AUTO_ARCHIVE struct archive *a = open_tar(archive, e);
	int rc = ARCHIVE_OK;
	if (!a)
		return e->code;
	for (size_t n = 0; n < LIMIT_IMAGE_ENTRIES && (rc = archive_read_next_header(a, &entry)) == ARCHIVE_OK; n++) {
		if (strcmp(plain_name(archive_entry_pathname(entry)), name) != 0)
			continue;
		return read_entry(a, archive, max, out, e);
	}
	return rc == ARCHIVE_EOF ? err_set(e, E_NOTFOUND, "archive '%s' has no '%s'", archive, name)
				 : archive_failed(a, e, "read archive", archive);
}

/* ---- extracting ---- */

struct extract {
	struct archive *in, *disk;
	const char *name;        /* of the archive, for messages */
	int root_fd;             /* the target, also the current directory */
	bool layer, fetched;
	char *const *below;      /* layers below this one, lowest first */
	size_t below_count;
	int64_t bytes, looked_at;
	char *plain_dir;         /* heap: last directory known to have no symlinks */
};

/* Aborts the extraction before it fills the disk. */
static int check_room(struct extract *x, struct err *e)
{
	struct statvfs s;
	if (x->bytes < x->looked_at)
		return 0;
	x->looked_at = x->bytes + ROOM_EVERY_BYTES;
	if (fstatvfs(x->root_fd, &s) != 0 || s.f_bavail >= s.f_blocks / ROOM_SHARE || s.f_bavail * s.f_frsize >= ROOM_ENOUGH_BYTES)
		return 0;
	return err_set(e, E_NOSPACE, "archive '%s' holds more than fits on the disk", x->name);
}

static int copy_data(struct extract *x, struct err *e)
{
	const void *block;
	size_t size;
	la_int64_t offset;
	int rc;
	while ((rc = archive_read_data_block(x->in, &block, &size, &offset)) == ARCHIVE_OK) {
		x->bytes += (int64_t)size;
		if (x->bytes > LIMIT_IMAGE_BYTES)
			return err_set(e, E_TOOBIG, "archive '%s' holds more than %lld bytes", x->name, (long long)LIMIT_IMAGE_BYTES);
		if (check_room(x, e) != 0)
			return e->code;
		if (archive_write_data_block(x->disk, block, size, offset) < ARCHIVE_OK)
			return archive_failed(x->disk, e, "unpack archive", x->name);
	}
	return rc == ARCHIVE_EOF ? 0 : archive_failed(x->in, e, "read archive", x->name);
}

/* Opens a whiteout's directory. If it is missing, creates it through libarchive and its checks. */
static int open_dir(struct extract *x, const char *dir, struct err *e)
{
	struct open_how how = { .flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	int fd = confined_open(x->root_fd, dir[0] ? dir : ".", &how);
	if (fd < 0 && errno == ENOENT) {
		struct archive_entry *entry = archive_entry_new();
		archive_entry_set_pathname(entry, dir);
		archive_entry_set_filetype(entry, AE_IFDIR);
		archive_entry_set_perm(entry, 0755);
		(void)archive_write_header(x->disk, entry);      /* the next open reports a failure */
		archive_entry_free(entry);
		fd = confined_open(x->root_fd, dir, &how);
	}
	return fd < 0 ? err_sys(e, "open '%s' of archive '%s'", dir, x->name) : fd;
}

/* Reports a refused whiteout. Overlayfs, such as a Docker container's root, cannot store any. */
static int mark_failed(int fd, const char *name, const char *as, struct err *e)
{
	struct statfs fs;
	int rc = err_sys(e, "mark '%s' as %s", name, as);
	if (fstatfs(fd, &fs) != 0 || fs.f_type != OVERLAYFS_SUPER_MAGIC)
		return rc;
	return err_set(e, rc, "the image store is on overlayfs, which cannot hold layers that "
		       "delete files. Put --store-dir (for `up`: --state-dir) on a disk");
}

/* Marks a directory as opaque, which hides its contents in lower layers. */
static int replace_below(int dir_fd, const char *name, struct err *e)
{
	AUTO_FD int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return 0;                        /* a file hides the lower layers anyway */
	return fsetxattr(fd, "trusted.overlay.opaque", "y", 1, 0) != 0
		       ? mark_failed(fd, name, "opaque", e)
		       : 0;
}

static int whiteout(struct extract *x, const char *name, struct err *e)
{
	AUTO_FREE char *dir = xstrdup(name);
	char *slash = strrchr(dir, '/');
	const char *base = slash ? name + (slash - dir) + 1 : name;
	*(slash ? slash : dir) = '\0';
	AUTO_FD int fd = open_dir(x, dir, e);
	if (fd < 0)
		return e->code;
	if (strcmp(base, OPAQUE) == 0)
		return fsetxattr(fd, "trusted.overlay.opaque", "y", 1, 0) != 0
			       ? mark_failed(fd, dir, "opaque", e)
			       : 0;
	const char *hidden = base + strlen(WHITEOUT);
	if (!hidden[0] || strcmp(hidden, ".") == 0 || strcmp(hidden, "..") == 0)
		return err_set(e, E_CORRUPT, "archive '%s' has an invalid whiteout '%s'", x->name, name);
	if (mknodat(fd, hidden, S_IFCHR, 0) == 0)
		return 0;
	if (errno != EEXIST)
		return mark_failed(fd, name, "removed", e);
	return replace_below(fd, hidden, e);     /* this layer recreates that name */
}

static bool is_whiteout(const char *name)
{
	const char *slash = strrchr(name, '/');
	return strncmp(slash ? slash + 1 : name, WHITEOUT, strlen(WHITEOUT)) == 0;
}

static int make_harmless(const struct extract *x, struct archive_entry *entry, const char *name, struct err *e)
{
	mode_t type = archive_entry_filetype(entry);
	if (!archive_entry_hardlink(entry) && type != AE_IFREG && type != AE_IFDIR && type != AE_IFLNK)
		return err_set(e, E_INVALID,
			       "archive '%s' holds '%s', which is not a file, directory or symlink",
			       x->name, name);
	archive_entry_set_perm(entry, archive_entry_perm(entry) & 0777);
	return 0;
}

/*
 * Keeps only file capabilities and user.* attributes. Others, such as overlayfs redirects, are
 * unsafe.
 */
static void keep_attributes(struct archive_entry *entry)
{
	const char *name;
	const void *value;
	size_t size;
	struct archive_entry *all = archive_entry_xattr_count(entry) > 0 ? archive_entry_clone(entry) : NULL;
	if (!all)
		return;
	archive_entry_xattr_clear(entry);
	(void)archive_entry_xattr_reset(all);
	while (archive_entry_xattr_next(all, &name, &value, &size) == ARCHIVE_OK)
		if (strcmp(name, "security.capability") == 0 || (cstr_starts(name, "user.") && !cstr_starts(name, "user.overlay.")))
			archive_entry_xattr_add_entry(entry, name, value, size);
	archive_entry_free(all);
}

/* ---- hard links into lower layers ---- */

/* Opens `name` in the highest lower layer that has it, refusing symlinks in the path. */
static int open_below(const struct extract *x, const char *name)
{
	struct open_how how = { .flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	int fd = -1;
	for (size_t i = x->below_count; i-- > 0 && fd < 0;) {
		while (access(x->below[i], F_OK) != 0)       /* wait for its worker; we are killed if that fails */
			(void)usleep(BELOW_US);
		AUTO_FD int root = open(x->below[i], O_PATH | O_DIRECTORY | O_CLOEXEC);
		fd = confined_open(root, name, &how);
	}
	return fd;
}

/* Replaces a hard link into a lower layer by a copy, as overlayfs would on the first write. */
static int copy_below(struct extract *x, struct archive_entry *entry, const char *target, struct err *e)
{
	AUTO_FREE uint8_t *block = xmalloc(BLOCK_BYTES);
	AUTO_FD int fd = open_below(x, target);
	struct stat st;
	ssize_t n = 0;
	if (fd < 0 || fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
		return err_set(e, E_CORRUPT,
			       "archive '%s' links to '%s', which is not a file in this or a lower "
			       "layer",
			       x->name, target);
	archive_entry_set_hardlink(entry, NULL);
	archive_entry_copy_stat(entry, &st);
	if (archive_write_header(x->disk, entry) < ARCHIVE_WARN)
		return archive_failed(x->disk, e, "unpack archive", x->name);
	while ((n = read(fd, block, BLOCK_BYTES)) > 0)
		if (archive_write_data(x->disk, block, (size_t)n) < 0)
			return archive_failed(x->disk, e, "unpack archive", x->name);
	return n < 0 ? err_sys(e, "read '%s' in a lower layer", target) : 0;
}

/* ---- the layer's own symlinks ---- */

/*
 * Resolves the layer's own symlinks in a name's directory, as Docker does by unpacking with the
 * layer as root: with lib -> usr/lib, "lib/x" becomes "usr/lib/x". Returns a heap string.
 */
static char *follow(struct extract *x, const char *name)
{
	struct open_how plain = { .flags = O_PATH | O_CLOEXEC, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	struct open_how within = { .flags = O_PATH | O_DIRECTORY | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS };
	const char *slash = strrchr(name, '/');
	if (!slash)
		return xstrdup(name);
	AUTO_FREE char *dir = xasprintf("%.*s", (int)(slash - name), name);
	if (x->plain_dir && strcmp(x->plain_dir, dir) == 0)
		return xstrdup(name);
	AUTO_FD int fd = confined_open(x->root_fd, dir, &plain);
	if (fd >= 0 || errno != ELOOP) {
		free(x->plain_dir);
		x->plain_dir = fd >= 0 ? MOVE(dir) : NULL;
		return xstrdup(name);
	}
	char root[PATH_MAX], real[PATH_MAX], link[64];
	AUTO_FD int to = confined_open(x->root_fd, dir, &within);
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", to);
	ssize_t length = to < 0 ? -1 : readlink(link, real, sizeof(real) - 1);
	if (length < 0 || !getcwd(root, sizeof(root)))
		return xstrdup(name);            /* dangling; libarchive reports it */
	real[length] = '\0';
	const char *rest = real + strlen(root);
	return rest[0] == '/' ? xasprintf("%s%s", rest + 1, slash) : xstrdup(slash + 1);
}

/* Whether `name` is a whiteout, which a later directory of that name replaces. See whiteout. */
static bool is_hidden(const struct extract *x, const char *name)
{
	struct stat st;
	size_t length = strlen(name);
	AUTO_FREE char *path = xasprintf("%.*s", (int)(length > 0 && name[length - 1] == '/' ? length - 1 : length), name);
	return fstatat(x->root_fd, path, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISCHR(st.st_mode) && st.st_rdev == 0;
}

static int extract_entry(struct extract *x, struct archive_entry *entry, struct err *e)
{
	if (!archive_entry_pathname(entry))
		return err_set(e, E_CORRUPT, "archive '%s' has a file whose name cannot be read", x->name);
	const char *given = plain_name(archive_entry_pathname(entry));
	AUTO_FREE char *name = x->layer ? follow(x, given) : xstrdup(given);
	const char *link = archive_entry_hardlink(entry);
	if (!name[0] || strcmp(name, ".") == 0)
		return 0;
	if (x->layer && is_whiteout(name))
		return whiteout(x, name, e);
	if (x->fetched && make_harmless(x, entry, name, e) != 0)
		return e->code;
	keep_attributes(entry);
	archive_entry_set_pathname(entry, name);
	if (link) {
		AUTO_FREE char *target = x->layer ? follow(x, plain_name(link)) : xstrdup(plain_name(link));
		if (x->below_count > 0 && faccessat(x->root_fd, target, F_OK, AT_SYMLINK_NOFOLLOW) != 0)
			return copy_below(x, entry, target, e);
		archive_entry_set_hardlink(entry, target);
	}
	bool replaces = x->layer && archive_entry_filetype(entry) == AE_IFDIR && is_hidden(x, name);
	if (archive_write_header(x->disk, entry) < ARCHIVE_WARN)
		return archive_failed(x->disk, e, "unpack archive", x->name);
	int rc = replaces ? replace_below(x->root_fd, name, e) : 0;
	if (rc == 0 && archive_entry_size(entry) > 0)
		rc = copy_data(x, e);
	if (rc == 0 && archive_write_finish_entry(x->disk) < ARCHIVE_WARN)
		rc = archive_failed(x->disk, e, "unpack archive", x->name);
	return rc;
}

static int extract_here(struct extract *x, struct err *e)
{
	struct archive_entry *entry;
	int rc = 0, got = ARCHIVE_EOF;
	AUTO_ARCHIVE struct archive *disk = archive_write_disk_new();
	x->disk = disk;
	(void)archive_write_disk_set_options(disk, x->fetched ? FETCHED_FLAGS : x->layer ? LAYER_FLAGS : EXTRACT_FLAGS);
	for (size_t n = 0; rc == 0; n++) {
		got = archive_read_next_header(x->in, &entry);
		if (got != ARCHIVE_OK && got != ARCHIVE_WARN)
			break;
		rc = n < LIMIT_IMAGE_ENTRIES ? extract_entry(x, entry, e)
					     : err_set(e, E_TOOBIG, "archive '%s' holds more than %d files", x->name, LIMIT_IMAGE_ENTRIES);
	}
	if (rc == 0 && got != ARCHIVE_EOF)
		rc = archive_failed(x->in, e, "read archive", x->name);
	if (rc == 0 && archive_write_close(disk) < ARCHIVE_WARN)
		rc = archive_failed(disk, e, "unpack archive", x->name);
	return rc;
}

/* Changes the current directory, where libarchive writes. Only for dedicated processes. */
static int extract(struct extract *x, const char *dir, struct err *e)
{
	AUTO_FD int before = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int root = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (before < 0 || root < 0 || fchdir(root) != 0)
		return err_sys(e, "enter '%s'", dir);
	x->root_fd = root;
	int rc = extract_here(x, e);
	free(MOVE(x->plain_dir));
	if (fchdir(before) != 0 && rc == 0)
		rc = err_sys(e, "return from directory '%s'", dir);
	return rc;
}

int unpack_all(const char *archive, const char *dir, struct err *e)
{
	AUTO_ARCHIVE struct archive *in = open_tar(archive, e);
	struct extract x = { .in = in, .name = archive };
	return in ? extract(&x, dir, e) : e->code;
}

int unpack_fetched(int fd, const char *name, const char *dir, struct err *e)
{
	AUTO_ARCHIVE struct archive *in = archive_read_new();
	struct extract x = { .in = in, .name = name, .fetched = true };
	(void)archive_read_support_filter_all(in);
	(void)archive_read_support_format_tar(in);
	(void)archive_read_support_format_zip(in);
	if (archive_read_open_fd(in, fd, BLOCK_BYTES) != ARCHIVE_OK)
		return archive_failed(in, e, "open archive", name);
	return extract(&x, dir, e);
}

static int copy_raw(struct archive *in, const char *name, int to_fd, struct err *e)
{
	AUTO_FREE char *block = xmalloc(BLOCK_BYTES);
	int64_t bytes = 0;
	la_ssize_t n;
	while ((n = archive_read_data(in, block, BLOCK_BYTES)) > 0) {
		bytes += n;
		if (bytes > LIMIT_FETCH_BYTES)
			return err_set(e, E_TOOBIG, "'%s' holds more than %lld bytes", name, LIMIT_FETCH_BYTES);
		if (file_write_all(to_fd, str_n(block, (size_t)n)) != 0)
			return err_sys(e, "write the contents of '%s'", name);
	}
	return n < 0 ? archive_failed(in, e, "unpack", name) : 0;
}

int unpack_gzip(int fd, const char *name, int to_fd, struct err *e)
{
	struct archive_entry *entry;
	AUTO_ARCHIVE struct archive *in = archive_read_new();
	(void)archive_read_support_filter_gzip(in);
	(void)archive_read_support_format_raw(in);
	if (archive_read_open_fd(in, fd, BLOCK_BYTES) != ARCHIVE_OK || archive_read_next_header(in, &entry) != ARCHIVE_OK)
		return archive_failed(in, e, "open", name);
	if (archive_filter_code(in, 0) != ARCHIVE_FILTER_GZIP)
		return err_set(e, E_CORRUPT, "'%s' is not compressed by gzip", name);
	return copy_raw(in, name, to_fd, e);
}

/* ---- layers: read, hash, decompress, hash, untar ---- */

struct unpacked_layer {
	struct unpack_source *source;
	struct gunzip *gzip;             /* decompresses; NULL: `raw` does */
	struct str unread;               /* of `in`, by `gzip` */
	struct archive *raw;
	struct digest *packed;
	struct hasher *plain;
	struct err why;                  /* error from the source */
	int64_t bytes;
	bool ended;                      /* `raw` has no more data */
	uint8_t in[HASHER_BLOCK_BYTES];
};

/* libarchive's read callback. At EOF it waits for the rest of the download. */
static la_ssize_t source_read(struct archive *a, void *arg, const void **out)
{
	struct unpacked_layer *l = arg;
	struct unpack_source *s = l->source;
	ssize_t n;
	for (bool last = !s->more; (n = read(s->fd, l->in, sizeof(l->in))) == 0 && !last;) {
		int more = s->more(s, &l->why);
		if (more < 0) {
			archive_set_error(a, EIO, "the download is incomplete");
			return ARCHIVE_FATAL;
		}
		last = more == 0;
	}
	if (n < 0) {
		archive_set_error(a, errno, "cannot be read: %s", strerror(errno));
		return ARCHIVE_FATAL;
	}
	s->size += n;
	if (!s->checked)
		digest_add(l->packed, l->in, (size_t)n);
	*out = l->in;
	return n;
}

static la_ssize_t gzip_read(struct archive *a, struct unpacked_layer *l, uint8_t *block)
{
	ssize_t n;
	while ((n = gunzip_some(l->gzip, &l->unread, block, HASHER_BLOCK_BYTES)) == 0) {
		const void *more;
		la_ssize_t got = source_read(a, l, &more);
		if (got < 0 || (got == 0 && gunzip_is_whole(l->gzip)))
			return got;
		if (got == 0)
			break;
		l->unread = str_n(more, (size_t)got);
	}
	if (n > 0)
		return n;
	archive_set_error(a, EIO, "its gzip data is %s", n == 0 ? "truncated" : "damaged");
	return ARCHIVE_FATAL;
}

static la_ssize_t raw_read(struct archive *a, struct unpacked_layer *l, uint8_t *block)
{
	la_ssize_t n = archive_read_data(l->raw, block, HASHER_BLOCK_BYTES);
	if (n < 0)
		archive_set_error(a, EIO, "%s", archive_error_string(l->raw) ? archive_error_string(l->raw) : "cannot be decompressed");
	return n;
}

static la_ssize_t plain_read(struct archive *a, void *arg, const void **out)
{
	struct unpacked_layer *l = arg;
	uint8_t *block = hasher_block(l->plain);
	la_ssize_t n = l->ended ? 0 : l->gzip ? gzip_read(a, l, block) : raw_read(a, l, block);
	if (n < 0)
		return ARCHIVE_FATAL;
	l->bytes += n;
	if (l->bytes > LIMIT_IMAGE_BYTES) {
		archive_set_error(a, EFBIG, "it exceeds the maximum size of a layer");
		return ARCHIVE_FATAL;
	}
	hasher_add(l->plain, (size_t)n);
	*out = block;
	return n;
}

/* Some tools leave out the zeros that fill the last block of a tar, which libarchive insists on. */
static la_ssize_t padded_read(struct archive *a, void *arg, const void **out)
{
	static const char zeros[512];
	struct unpacked_layer *l = arg;
	la_ssize_t n = plain_read(a, l, out);
	if (n != 0 || l->ended)
		return n;
	l->ended = true;
	*out = zeros;
	return (la_ssize_t)(-(size_t)l->bytes % sizeof(zeros));
}

/* Waits for the first bytes. After an error, reading them fails again and reports it. */
static bool is_gzip(struct unpack_source *s)
{
	char magic[2] = "";
	for (bool last = !s->more; pread(s->fd, magic, sizeof(magic), 0) != sizeof(magic) && !last;)
		last = s->more(s, &(struct err){ 0 }) <= 0;
	return memcmp(magic, GUNZIP_MAGIC, sizeof(magic)) == 0;
}

static int open_raw(struct unpacked_layer *l, struct err *e)
{
	struct archive_entry *entry;
	(void)archive_read_support_filter_all(l->raw);
	(void)archive_read_support_format_raw(l->raw);
	(void)archive_read_support_format_empty(l->raw);
	int got = archive_read_open(l->raw, l, NULL, source_read, NULL);
	if (got == ARCHIVE_OK)
		got = archive_read_next_header(l->raw, &entry);
	l->ended = got == ARCHIVE_EOF;   /* no bytes at all are an empty layer */
	return got == ARCHIVE_OK || l->ended ? 0 : archive_failed(l->raw, e, "open layer", l->source->name);
}

/* Reads any data after the end of the tar or compressed stream, which counts in the digests. */
static int read_rest(struct unpacked_layer *l, struct archive *in, struct err *e)
{
	const void *rest;
	la_ssize_t n;
	while ((n = plain_read(in, l, &rest)) > 0)
		;
	while (n == 0 && (n = source_read(in, l, &rest)) > 0)
		n = 0;
	return n == 0 ? 0 : archive_failed(in, e, "read layer", l->source->name);
}

static int untar(struct unpacked_layer *l, const char *dir, struct err *e)
{
	AUTO_ARCHIVE struct archive *in = archive_read_new();
	struct extract x = { .in = in, .name = l->source->name, .layer = true, .below = l->source->below,
			     .below_count = l->source->below_count };
	(void)archive_read_support_format_tar(in);
	(void)archive_read_support_format_empty(in);
	if (archive_read_open(in, l, NULL, padded_read, NULL) != ARCHIVE_OK)
		return archive_failed(in, e, "open layer", x.name);
	int rc = extract(&x, dir, e);
	return rc == 0 ? read_rest(l, in, e) : rc;
}

int unpack_layer(struct unpack_source *s, const char *dir, const char *diff_id, struct err *e)
{
	AUTO_FREE struct unpacked_layer *l = xcalloc(1, sizeof(*l));
	AUTO_ARCHIVE struct archive *raw = archive_read_new();
	AUTO_FREE struct gunzip *gzip = is_gzip(s) ? gunzip_new() : NULL;
	uint8_t sum[32];
	char hex[65];
	l->source = s;
	l->gzip = gzip;
	l->unread = STR("");
	l->raw = raw;
	l->packed = digest_new();
	l->plain = hasher_new();
	s->size = 0;
	int rc = gzip ? 0 : open_raw(l, e);
	if (rc == 0)
		rc = untar(l, dir, e);
	digest_end(l->packed, sum);
	hex_encode(sum, sizeof(sum), s->digest);
	hasher_end(l->plain, hex);
	if (l->why.code != 0)
		return err_set(e, l->why.code, "%s", l->why.text);
	if (rc == 0 && strcmp(hex, diff_id) != 0)
		return err_set(e, E_CORRUPT,
			       "layer '%s' does not match its image's config: sha256 %s instead of "
			       "%s",
			       s->name, hex, diff_id);
	return rc;
}
