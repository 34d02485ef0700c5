/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/paths.h"

#include <errno.h>
#include <libgen.h>
#include <sys/stat.h>

#include "net/linux/confined.h"

int paths_open(int root_fd, const char *path, uint64_t flags)
{
	struct open_how how = { .flags = flags | O_CLOEXEC, .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS };
	return confined_open(root_fd, path, &how);
}

int paths_open_plain(int dir_fd, const char *path, uint64_t flags)
{
	struct open_how how = { .flags = flags | O_CLOEXEC, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV };
	return confined_open(dir_fd, path, &how);
}

int paths_make_dir(int root_fd, const char *path, int *out_fd, struct err *e)
{
	AUTO_FREE char *part = xstrdup(path);
	AUTO_FD int at = paths_open(root_fd, "/", O_PATH | O_DIRECTORY);
	for (char *next = part; at >= 0 && *next; ) {
		next += strspn(next, "/");
		char *name = next;
		next += strcspn(next, "/");
		char c = *next;
		*next = '\0';
		if (*name) {
			if (mkdirat(at, name, 0755) != 0 && errno != EEXIST)
				return err_sys(e, "create '%s' in the image", part);
			int fd = paths_open(root_fd, part, O_PATH | O_DIRECTORY);
			(void)close(at);
			at = fd;
		}
		*next = c;
	}
	if (at < 0)
		return err_sys(e, "open '%s' in the image", path);
	*out_fd = MOVE_FD(at);
	return 0;
}

int paths_make_file(int root_fd, const char *path, const char *text, size_t len, struct err *e)
{
	AUTO_FREE char *dir = xstrdup(path);
	AUTO_FREE char *base = xstrdup(path);
	AUTO_FD int dir_fd = -1;
	int rc = paths_make_dir(root_fd, dirname(dir), &dir_fd, e);
	if (rc != 0)
		return rc;
	const char *name = basename(base);
	(void)unlinkat(dir_fd, name, 0);    /* never follow a symlink; usually nothing is there */
	AUTO_FD int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
	if (fd < 0 || write(fd, text, len) != (ssize_t)len)
		return err_sys(e, "write '%s' in the image", path);
	return 0;
}

int paths_make_target(int root_fd, const char *path, bool is_dir, int *out_fd, struct err *e)
{
	if (is_dir)
		return paths_make_dir(root_fd, path, out_fd, e);
	*out_fd = paths_open(root_fd, path, O_PATH);
	if (*out_fd >= 0)
		return 0;
	int rc = paths_make_file(root_fd, path, "", 0, e);
	if (rc != 0)
		return rc;
	*out_fd = paths_open(root_fd, path, O_PATH);
	return *out_fd < 0 ? err_sys(e, "open '%s' in the image", path) : 0;
}
