/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/host/dir_tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TREE_DEPTH_MAX 512
#define ANY_DEVICE     0

/* Empties the directory fd (takes ownership) without crossing into other file systems. */
static int empty_dir(int fd, dev_t dev, int depth, struct err *e)
{
	DIR *d = fdopendir(fd);
	struct dirent *de;
	int rc = 0;
	if (!d) {
		(void)close(fd);
		return err_sys(e, "read a directory");
	}
	while (rc == 0 && (de = readdir(d))) {
		struct stat st;
		if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
			continue;
		if (fstatat(dirfd(d), de->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (S_ISDIR(st.st_mode)) {
			int sub = openat(dirfd(d), de->d_name,
					 O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
			if (sub < 0 || st.st_dev != dev || depth >= TREE_DEPTH_MAX) {
				rc = err_set(e, E_BUSY,
					     "directory '%s' is a mount point or is nested too "
					     "deeply",
					     de->d_name);
				if (sub >= 0)
					(void)close(sub);
			} else {
				rc = empty_dir(sub, dev, depth + 1, e);
			}
		}
		if (rc == 0 &&
		    unlinkat(dirfd(d), de->d_name, S_ISDIR(st.st_mode) ? AT_REMOVEDIR : 0) != 0 &&
		    errno != ENOENT)
			rc = err_sys(e, "remove '%s'", de->d_name);
	}
	(void)closedir(d);
	return rc;
}

static void add_entry(struct dir_tree_usage *u, const struct stat *st)
{
	u->files++;
	u->bytes += (int64_t)st->st_blocks * 512 /
		    (S_ISDIR(st->st_mode) ? 1 : (int64_t)MAX(st->st_nlink, (nlink_t)1));
	if (st->st_mtime > 0 && st->st_mtime < INT64_MAX / SEC - 1) /* a task can set any time */
		u->written_us = MAX(u->written_us, st->st_mtime * SEC + st->st_mtim.tv_nsec / 1000);
}

static void add_dir(struct dir_tree_usage *u, int fd, dev_t dev, int depth)
{
	DIR *d = fdopendir(fd);
	struct dirent *de;
	if (!d)
		(void)close(fd);
	while (d && (de = readdir(d))) {
		struct stat st;
		if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0 ||
		    fstatat(dirfd(d), de->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (S_ISDIR(st.st_mode) && dev != ANY_DEVICE &&
		    st.st_dev != dev) /* a mount; overlay files may report a lower layer's device */
			continue;
		add_entry(u, &st);
		if (!S_ISDIR(st.st_mode) || depth >= TREE_DEPTH_MAX)
			continue;
		int sub = openat(dirfd(d), de->d_name,
				 O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (sub >= 0)
			add_dir(u, sub, dev, depth + 1);
	}
	if (d)
		(void)closedir(d);
}

static struct dir_tree_usage measure(const char *path, bool crosses)
{
	struct dir_tree_usage u = { 0 };
	struct stat st;
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || fstat(fd, &st) != 0) {
		if (fd >= 0)
			(void)close(fd);
		return u;
	}
	add_entry(&u, &st);
	add_dir(&u, fd, crosses ? ANY_DEVICE : st.st_dev, 0);
	return u;
}

struct dir_tree_usage dir_tree_measure(const char *path)
{
	return measure(path, false);
}

struct dir_tree_usage dir_tree_measure_across(const char *path)
{
	return measure(path, true);
}

int64_t dir_tree_bytes(const char *path)
{
	return dir_tree_measure(path).bytes;
}

int dir_tree_remove(const char *path, struct err *e)
{
	struct stat st;
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return errno == ENOENT ? 0 : err_sys(e, "open '%s'", path);
	if (fstat(fd, &st) != 0) {
		(void)close(fd);
		return err_sys(e, "stat '%s'", path);
	}
	int rc = empty_dir(fd, st.st_dev, 0, e);
	if (rc == 0 && rmdir(path) != 0 && errno != ENOENT)
		rc = err_sys(e, "remove '%s'", path);
	return rc;
}
