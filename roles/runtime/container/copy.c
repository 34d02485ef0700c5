/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/copy.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include "net/base/map.h"
#include "net/limits.h"

#define OF_OVERLAY "trusted.overlay."
#define OPAQUE OF_OVERLAY "opaque"
#define PIECE_BYTES (1 << 30)

struct copier {
	struct map links;                /* inode of a hard-linked file -> path of its copy below top_fd */
	int top_fd;
	char path[PATH_MAX];             /* current directory below top_fd; empty or ends with '/' */
};

static int copy_dir(struct copier *c, int from, int to, int depth, struct err *e);

/* ---- removing ---- */

static int remove_all(int dir_fd, const char *name, int depth, struct err *e);

static int clear_dir(int fd, int depth, struct err *e)
{
	DIR *d = fdopendir(fd);
	struct dirent *de;
	int rc = d ? 0 : err_sys(e, "list a directory of the image");
	while (rc == 0 && (de = readdir(d)))
		if (strcmp(de->d_name, ".") != 0 && strcmp(de->d_name, "..") != 0)
			rc = remove_all(dirfd(d), de->d_name, depth + 1, e);
	if (d)
		(void)closedir(d);
	return rc;
}

static int remove_all(int dir_fd, const char *name, int depth, struct err *e)
{
	if (unlinkat(dir_fd, name, 0) == 0 || errno == ENOENT)
		return 0;
	int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || depth > LIMIT_IMAGE_DEPTH)
		return err_sys(e, "remove '%s' of a lower layer", name);
	int rc = clear_dir(fd, depth, e);
	return rc == 0 && unlinkat(dir_fd, name, AT_REMOVEDIR) != 0 ? err_sys(e, "remove '%s' of a lower layer", name) : rc;
}

int copy_clear(int fd, struct err *e)
{
	int own = openat(fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return own < 0 ? err_sys(e, "open a volume") : clear_dir(own, 0, e);
}

/* ---- file metadata ---- */

static int copy_xattrs(const char *from, const char *to, struct err *e)
{
	char names[4096], value[4096];
	ssize_t len = llistxattr(from, names, sizeof(names));
	for (char *name = names; len > 0 && name < names + len; name += strlen(name) + 1) {
		ssize_t n = strncmp(name, OF_OVERLAY, strlen(OF_OVERLAY)) == 0 ? -1 : lgetxattr(from, name, value, sizeof(value));
		if (n >= 0 && lsetxattr(to, name, value, (size_t)n, 0) != 0 && errno != EOPNOTSUPP)
			return err_sys(e, "copy attribute '%s' of a file of the image", name);
	}
	return 0;
}

/* Copies metadata. The owner comes first because chown clears set-id bits and capabilities. */
static int copy_facts(int from, int to, const char *name, const struct stat *st, struct err *e)
{
	char old[NAME_MAX + 64], new[NAME_MAX + 64];
	const struct timespec times[2] = { st->st_atim, st->st_mtim };
	(void)snprintf(old, sizeof(old), "/proc/self/fd/%d/%s", from, name);
	(void)snprintf(new, sizeof(new), "/proc/self/fd/%d/%s", to, name);
	if (fchownat(to, name, st->st_uid, st->st_gid, AT_SYMLINK_NOFOLLOW) != 0 ||
	    (!S_ISLNK(st->st_mode) && fchmodat(to, name, st->st_mode & 07777, 0) != 0))
		return err_sys(e, "set the owner and mode of '%s' of the image", name);
	int rc = copy_xattrs(old, new, e);
	(void)utimensat(to, name, times, AT_SYMLINK_NOFOLLOW);     /* best effort */
	return rc;
}

/* ---- copying ---- */

static int copy_file(int from, int to, const char *name, struct err *e)
{
	AUTO_FD int in = openat(from, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	AUTO_FD int out = openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	ssize_t n = in < 0 || out < 0 ? -1 : 1;
	while (n > 0)
		n = sendfile(out, in, NULL, PIECE_BYTES);
	return n < 0 ? err_sys(e, "copy '%s' of the image", name) : 0;
}

static int copy_symlink(int from, int to, const char *name, struct err *e)
{
	char target[PATH_MAX];
	ssize_t n = readlinkat(from, name, target, sizeof(target) - 1);
	target[n > 0 ? n : 0] = '\0';
	return n <= 0 || symlinkat(target, to, name) != 0 ? err_sys(e, "copy symlink '%s' of the image", name) : 0;
}

/* Creates a hard link if this inode was copied before. Returns true if it did. */
static bool linked(struct copier *c, int to, const char *name, const struct stat *st)
{
	char *first = st->st_nlink > 1 ? map_find(&c->links, str_n((const char *)&st->st_ino, sizeof(st->st_ino))) : NULL;
	if (first && linkat(c->top_fd, first, to, name, 0) == 0)
		return true;
	if (st->st_nlink > 1 && !first)
		(void)map_put(&c->links, str_n((const char *)&st->st_ino, sizeof(st->st_ino)), xasprintf("%s%s", c->path, name));
	return false;
}

static int copy_subdir(struct copier *c, int from, int to, const char *name, int depth, struct err *e)
{
	char mark;
	char path[NAME_MAX + 64];
	size_t len = strlen(c->path);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d/%s", from, name);
	bool replaces = lgetxattr(path, OPAQUE, &mark, 1) == 1 && mark == 'y';
	struct stat old;
	if (replaces || (fstatat(to, name, &old, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISDIR(old.st_mode)))
		if (remove_all(to, name, 0, e) != 0)
			return e->code;
	if ((mkdirat(to, name, 0700) != 0 && errno != EEXIST) || snprintf(c->path + len, sizeof(c->path) - len, "%s/", name) >= (int)(sizeof(c->path) - len))
		return err_sys(e, "create '%s' of the image", name);
	int below = openat(from, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	AUTO_FD int in = openat(to, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int rc = below < 0 || in < 0 ? err_sys(e, "open '%s' of the image", name) : copy_dir(c, below, in, depth + 1, e);
	c->path[len] = '\0';
	return rc;
}

static int copy_entry(struct copier *c, int from, int to, const char *name, int depth, struct err *e)
{
	struct stat st;
	int rc = fstatat(from, name, &st, AT_SYMLINK_NOFOLLOW) != 0
			 ? err_sys(e, "stat '%s' of the image", name)
			 : 0;
	if (rc == 0 && S_ISDIR(st.st_mode))
		rc = copy_subdir(c, from, to, name, depth, e);
	else if (rc == 0)
		rc = remove_all(to, name, 0, e);
	if (rc != 0 || (S_ISCHR(st.st_mode) && st.st_rdev == 0) || (!S_ISDIR(st.st_mode) && linked(c, to, name, &st)))
		return rc;
	if (S_ISREG(st.st_mode))
		rc = copy_file(from, to, name, e);
	else if (S_ISLNK(st.st_mode))
		rc = copy_symlink(from, to, name, e);
	else if (!S_ISDIR(st.st_mode) && mknodat(to, name, st.st_mode, st.st_rdev) != 0)
		rc = err_sys(e, "create '%s' of the image", name);
	return rc != 0 ? rc : copy_facts(from, to, name, &st, e);
}

/* Takes ownership of `from`. */
static int copy_dir(struct copier *c, int from, int to, int depth, struct err *e)
{
	DIR *d = fdopendir(from);
	struct dirent *de;
	int rc = !d ? err_sys(e, "list a directory of the image") : 0;
	if (depth > LIMIT_IMAGE_DEPTH)
		rc = err_set(e, E_TOOBIG, "the image's directories are nested too deeply (%d levels)", depth);
	while (rc == 0 && (de = readdir(d)))
		if (strcmp(de->d_name, ".") != 0 && strcmp(de->d_name, "..") != 0)
			rc = copy_entry(c, dirfd(d), to, de->d_name, depth, e);
	if (d)
		(void)closedir(d);
	return rc;
}

int copy_layer(const char *layer, int to_fd, struct err *e)
{
	int from = open(layer, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return from < 0 ? err_sys(e, "open layer '%s'", layer) : copy_contents(from, to_fd, e);
}

int copy_contents(int from, int to_fd, struct err *e)
{
	AUTO_FREE struct copier *c = xcalloc(1, sizeof(*c));
	c->top_fd = to_fd;
	int rc = copy_dir(c, from, to_fd, 0, e);
	map_each(&c->links, row)
		free(row->value);
	map_fini(&c->links);
	return rc;
}

int copy_one(int from_fd, const char *name, int to_fd, struct err *e)
{
	AUTO_FREE struct copier *c = xcalloc(1, sizeof(*c));
	c->top_fd = to_fd;
	int rc = copy_entry(c, from_fd, to_fd, name, 0, e);
	map_each(&c->links, row)
		free(row->value);
	map_fini(&c->links);
	return rc;
}
