/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See parcel.h. A container may change its files meanwhile, so both halves work by descriptors and
 * follow no symlink below the top.
 */
#include "roles/runtime/container/parcel.h"

#include <archive.h>
#include <archive_entry.h>
#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/array.h"
#include "net/limits.h"
#include "roles/runtime/container/paths.h"

#define CHUNK_BYTES ((size_t)(128 * KIB))
#define NO_FOLLOW   (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)

static int failed(struct archive *a, const char *verb, struct err *e)
{
	const char *why = archive_error_string(a);
	return err_set(e, archive_errno(a) == EPIPE ? E_CLOSED : E_IO, "cannot %s the archive: %s",
		       verb,
		       archive_errno(a) == ENOSPC ? strerror(ENOSPC)
		       : why                      ? why
						  : "it is damaged");
}

/* ---- packing ---- */

struct parcel_packer {
	struct archive *tar;
	struct archive_entry_linkresolver *links;
	char *chunk;
};

static int pack_entry(struct parcel_packer *p, int dir_fd, const char *name, const char *path,
		      int depth, struct err *e);

/* A file that shrinks meanwhile is filled up with zeros, and one that grows is cut. */
static int pack_data(struct parcel_packer *p, int fd, int64_t size, const char *path, struct err *e)
{
	for (ssize_t n = 1; size > 0 && n > 0; size -= n) {
		n = read(fd, p->chunk, (size_t)MIN(size, (int64_t)CHUNK_BYTES));
		if (n < 0)
			return err_sys(e, "read '%s'", path);
		if (n > 0 && archive_write_data(p->tar, p->chunk, (size_t)n) != n)
			return failed(p->tar, "write", e);
	}
	return 0;
}

/* Takes `fd`. */
static int pack_children(struct parcel_packer *p, int fd, const char *path, int depth,
			 struct err *e)
{
	DIR *d = fdopendir(fd);
	int rc = 0;
	if (!d) {
		(void)close(fd);
		return err_sys(e, "list '%s'", path);
	}
	for (const struct dirent *child; rc == 0 && (child = readdir(d));) {
		AUTO_FREE char *below = xasprintf("%s/%s", path, child->d_name);
		if (!cstr_eq(child->d_name, ".") && !cstr_eq(child->d_name, ".."))
			rc = pack_entry(p, dirfd(d), child->d_name, below, depth + 1, e);
	}
	(void)closedir(d);
	return rc;
}

/* *out_size is 0 for a further hard link of a file. */
static int pack_header(struct parcel_packer *p, const char *path, const struct stat *st,
		       const char *link, int64_t *out_size, struct err *e)
{
	struct archive_entry *header = archive_entry_new(), *spare = NULL;
	archive_entry_copy_stat(header, st);
	archive_entry_copy_pathname(header, path);
	archive_entry_set_size(header, S_ISREG(st->st_mode) ? st->st_size : 0);
	if (S_ISLNK(st->st_mode))
		archive_entry_copy_symlink(header, link);
	archive_entry_linkify(p->links, &header, &spare);
	*out_size = archive_entry_size(header);
	/* A warning says that a name is not UTF-8; it is written as it is. */
	int status = archive_write_header(p->tar, header);
	archive_entry_free(header);
	return status < ARCHIVE_WARN ? failed(p->tar, "write", e) : 0;
}

/* `path` is the entry's name in the archive. */
static int pack_entry(struct parcel_packer *p, int dir_fd, const char *name, const char *path,
		      int depth, struct err *e)
{
	AUTO_FD int fd = -1;
	AUTO_FREE char *link = xcalloc(1, PATH_MAX);
	struct stat st;
	int64_t size = 0;
	if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0)
		return errno == ENOENT && depth > 0 ? 0 : err_sys(e, "read '%s'", path);
	if (S_ISSOCK(st.st_mode))
		return 0;
	if (depth > LIMIT_IMAGE_DEPTH)
		return err_set(e, E_TOOBIG,
			       "directories are nested more than %d levels deep at '%s'",
			       LIMIT_IMAGE_DEPTH, path);
	bool opens = S_ISREG(st.st_mode) || S_ISDIR(st.st_mode);
	if (opens && ((fd = openat(dir_fd, name, NO_FOLLOW)) < 0 || fstat(fd, &st) != 0))
		return err_sys(e, "read '%s'", path);
	if (S_ISLNK(st.st_mode) && readlinkat(dir_fd, name, link, PATH_MAX - 1) < 0)
		return err_sys(e, "read the link '%s'", path);
	if (pack_header(p, path, &st, link, &size, e) != 0)
		return e->code;
	return S_ISDIR(st.st_mode) ? pack_children(p, MOVE_FD(fd), path, depth, e)
				   : pack_data(p, fd, size, path, e);
}

int parcel_pack(const char *path, bool follow, int out_fd, struct err *e)
{
	AUTO_FREE char *copy = xstrdup(path), *chunk = xmalloc(CHUNK_BYTES);
	AUTO_FREE char *real = follow ? realpath(path, NULL) : xstrdup(path);
	const char *top = basename(copy);
	struct stat st;
	if (!real || lstat(real, &st) != 0)
		return err_sys(e, "read '%s'", path);
	struct parcel_packer p = { archive_write_new(), archive_entry_linkresolver_new(), chunk };
	(void)archive_write_set_format_pax_restricted(p.tar);
	archive_entry_linkresolver_set_strategy(p.links, archive_format(p.tar));
	int rc = archive_write_open_fd(p.tar, out_fd) != ARCHIVE_OK
			 ? failed(p.tar, "write", e)
			 : pack_entry(&p, AT_FDCWD, real,
				      cstr_eq(top, "/") || cstr_eq(top, "..") ? "." : top, 0, e);
	if (rc == 0 && archive_write_close(p.tar) != ARCHIVE_OK)
		rc = failed(p.tar, "write", e);
	if (rc != 0)
		(void)archive_write_fail(p.tar); /* a failed archive must not get a proper end */
	(void)archive_write_free(p.tar);
	archive_entry_linkresolver_free(p.links);
	return rc;
}

/* ---- unpacking ---- */

struct parcel_directory {
	const char *path;
	mode_t mode;
	struct timespec changed;
};

struct parcel_unpacker {
	const struct parcel_target *to;
	struct arena arena;
	struct arena scratch; /* of one entry; this process counts against the container's memory */
	struct archive *tar;
	int root_fd;
	const char *top;  /* the name of the first entry, and below which all others are; or NULL */
	const char *name; /* what `top` is called here */
	struct parcel_directory *directories; /* their modes and times are set last */
	size_t count, cap;
};

/* The first entry and the target together decide where the files go. */
static int open_root(struct parcel_unpacker *u, struct archive_entry *first, struct err *e)
{
	const char *given = u->to->path;
	AUTO_FREE char *real = realpath(given, NULL);
	const char *path = real ? real : given;
	bool packs_directory = archive_entry_filetype(first) == AE_IFDIR;
	struct str packed = str_of(archive_entry_pathname(first));
	struct stat st = { 0 };
	bool exists = stat(path, &st) == 0;
	if (!S_ISDIR(st.st_mode) &&
	    (u->to->is_directory || (!packs_directory && str_ends(str_of(given), STR("/")))))
		return err_set(e, E_NOTFOUND, "'%s' is not a directory; create it first", given);
	if (exists && !S_ISDIR(st.st_mode) && (packs_directory || !S_ISREG(st.st_mode)))
		return err_set(e, E_CONFLICT, "'%s' cannot be replaced by a %s; name another path",
			       given, packs_directory ? "directory" : "file");
	if (!u->to->is_directory)
		u->top = u->name = arena_str(&u->arena, str_cut(&packed, '/'));
	if (!S_ISDIR(st.st_mode)) {
		u->name = basename(arena_strdup(&u->arena, path));
		path = dirname(arena_strdup(&u->arena, path));
	}
	u->root_fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return u->root_fd < 0 ? err_sys(e, "open the directory '%s'", path) : 0;
}

/* An entry's path below the root, or NULL if the entry is not below the top. */
static char *place_of(struct parcel_unpacker *u, const char *packed)
{
	struct str rest = str_of(packed);
	if (!u->top)
		return packed ? arena_strdup(&u->scratch, packed) : NULL;
	if (!str_eq_c(str_cut(&rest, '/'), u->top))
		return NULL;
	for (struct str parts = rest; parts.p;)
		if (str_eq_c(str_cut(&parts, '/'), ".."))
			return NULL;
	return arena_printf(&u->scratch, "%s/" STR_FMT, u->name, STR_ARG(rest));
}

static bool set_owner(const struct parcel_unpacker *u, int dir_fd, const char *name,
		      struct archive_entry *entry)
{
	bool given = u->to->owners == PARCEL_OWNER_GIVEN;
	return u->to->owners == PARCEL_OWNER_SELF ||
	       fchownat(dir_fd, name, given ? u->to->uid : (uid_t)archive_entry_uid(entry),
			given ? u->to->gid : (gid_t)archive_entry_gid(entry),
			AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH) == 0;
}

static mode_t mode_of(const struct parcel_unpacker *u, struct archive_entry *entry)
{
	return archive_entry_perm(entry) & (u->to->owners == PARCEL_OWNER_SELF ? 01777 : 07777);
}

static struct timespec time_of(struct archive_entry *entry)
{
	return (struct timespec){ archive_entry_mtime(entry), archive_entry_mtime_nsec(entry) };
}

static bool set_mode_and_time(int fd, mode_t mode, struct timespec changed)
{
	return fchmod(fd, mode) == 0 &&
	       futimens(fd, (struct timespec[]){ { .tv_nsec = UTIME_OMIT }, changed }) == 0;
}

static int make_directory(struct parcel_unpacker *u, int dir_fd, const char *name, const char *path,
			  struct archive_entry *entry, struct err *e)
{
	struct stat st;
	if (fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISDIR(st.st_mode))
		return err_set(e, E_CONFLICT,
			       "'%s' cannot be replaced by a directory; remove it first", path);
	if ((mkdirat(dir_fd, name, 0700) != 0 && errno != EEXIST) ||
	    !set_owner(u, dir_fd, name, entry))
		return err_sys(e, "create the directory '%s'", path);
	ARRAY_GROW_IN(&u->arena, u->directories, u->count, u->cap, 16);
	u->directories[u->count++] = (struct parcel_directory){ arena_strdup(&u->arena, path),
								mode_of(u, entry), time_of(entry) };
	return 0;
}

static int make_file(struct parcel_unpacker *u, int dir_fd, const char *name, const char *path,
		     struct archive_entry *entry, struct err *e)
{
	AUTO_FD int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd >= 0 && archive_read_data_into_fd(u->tar, fd) != ARCHIVE_OK)
		return failed(u->tar, "unpack", e);
	if (fd < 0 || ftruncate(fd, archive_entry_size(entry)) != 0 ||
	    !set_owner(u, fd, "", entry) ||
	    !set_mode_and_time(fd, mode_of(u, entry), time_of(entry)))
		return err_sys(e, "write '%s'", path);
	return 0;
}

static bool make_hard_link(struct parcel_unpacker *u, int dir_fd, const char *name, char *target)
{
	errno = EINVAL;
	if (!target)
		return false;
	const char *last = basename(arena_strdup(&u->scratch, target));
	AUTO_FD int from_fd = paths_open(u->root_fd, dirname(target), O_PATH | O_DIRECTORY);
	return from_fd >= 0 && linkat(from_fd, last, dir_fd, name, 0) == 0;
}

static int make_other(struct parcel_unpacker *u, int dir_fd, const char *name, const char *path,
		      struct archive_entry *entry, struct err *e)
{
	const char *hard = archive_entry_hardlink(entry), *soft = archive_entry_symlink(entry);
	bool made = hard   ? make_hard_link(u, dir_fd, name, place_of(u, hard))
		    : soft ? symlinkat(soft, dir_fd, name) == 0
			   : mkfifoat(dir_fd, name, mode_of(u, entry)) == 0;
	return made && (hard || set_owner(u, dir_fd, name, entry))
		       ? 0
		       : err_sys(e, "create '%s'", path);
}

static int unpack_entry(struct parcel_unpacker *u, struct archive_entry *entry, struct err *e)
{
	AUTO_FD int dir_fd = -1;
	arena_reset(&u->scratch);
	const mode_t type = archive_entry_hardlink(entry) ? 0 : archive_entry_filetype(entry);
	const char *place = place_of(u, archive_entry_pathname(entry));
	const char *name = place ? basename(arena_strdup(&u->scratch, place)) : "..";
	if (cstr_eq(name, ".."))
		return err_set(e, E_INVALID, "the archive's entry '%.200s' leads outside of '%s'",
			       archive_entry_pathname(entry), u->to->path);
	if (cstr_eq(name, ".") || cstr_eq(name, "/") || type == AE_IFCHR || type == AE_IFBLK)
		return 0;
	const char *parent = dirname(arena_strdup(&u->scratch, place));
	const char *path =
		cstr_eq(parent, ".") ? name : arena_printf(&u->scratch, "%s/%s", parent, name);
	if (paths_make_dir(u->root_fd, parent, &dir_fd, &(struct err){ 0 }) != 0)
		return err_sys(e, "create the directory of '%s'", path);
	if (type == AE_IFDIR)
		return make_directory(u, dir_fd, name, path, entry, e);

	AUTO_FREE char *partial = xasprintf(".dcos-cp-%d", (int)getpid());
	(void)unlinkat(dir_fd, partial, 0); /* left by a copy that was killed */
	int rc = type == AE_IFREG ? make_file(u, dir_fd, partial, path, entry, e)
				  : make_other(u, dir_fd, partial, path, entry, e);
	if (rc == 0 && renameat(dir_fd, partial, dir_fd, name) != 0)
		rc = err_sys(e, "replace '%s'", path);
	(void)unlinkat(dir_fd, partial, 0); /* after a failure, or a link of a file to itself */
	return rc;
}

static int finish_directories(const struct parcel_unpacker *u, struct err *e)
{
	for (size_t i = u->count; i-- > 0;) {
		const struct parcel_directory *d = &u->directories[i];
		AUTO_FD int fd =
			paths_open(u->root_fd, d->path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
		if (fd < 0 || !set_mode_and_time(fd, d->mode, d->changed))
			return err_sys(e, "set the mode of '%s'", d->path);
	}
	return 0;
}

static int unpack_entries(struct parcel_unpacker *u, struct err *e)
{
	struct archive_entry *entry;
	int status;
	while ((status = archive_read_next_header(u->tar, &entry)) == ARCHIVE_OK ||
	       status == ARCHIVE_WARN)
		if ((u->root_fd < 0 && open_root(u, entry, e) != 0) ||
		    unpack_entry(u, entry, e) != 0)
			return e->code;
	if (status != ARCHIVE_EOF)
		return failed(u->tar, "read", e);
	/* libarchive also reports the end if the input stops between two entries. */
	if (archive_filter_bytes(u->tar, 0) == archive_read_header_position(u->tar))
		return err_set(e, E_MALFORMED, "the archive is cut short; copy again");
	return finish_directories(u, e);
}

int parcel_unpack(int in_fd, const struct parcel_target *to, struct err *e)
{
	struct parcel_unpacker u = { .to = to,
				     .arena = ARENA_INIT,
				     .scratch = ARENA_INIT,
				     .tar = archive_read_new(),
				     .root_fd = -1 };
	(void)archive_read_support_format_tar(u.tar);
	(void)archive_read_support_filter_gzip(u.tar);
	int rc = archive_read_open_fd(u.tar, in_fd, CHUNK_BYTES) != ARCHIVE_OK
			 ? failed(u.tar, "read", e)
			 : unpack_entries(&u, e);
	(void)archive_read_free(u.tar);
	if (u.root_fd >= 0)
		(void)close(u.root_fd);
	arena_fini(&u.scratch);
	arena_fini(&u.arena);
	return rc;
}
