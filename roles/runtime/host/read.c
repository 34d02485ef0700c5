/* SPDX-License-Identifier: Apache-2.0 */
/* Reads whole files, see read.h. */
#include "roles/runtime/host/read.h"

#include <fcntl.h>

#include "net/base/read_whole.h"
#include "net/linux/confined.h"

#define SPARE_BYTES (16 * 1024)       /* for what callers append */

int read_fd(int fd, const char *name, size_t max, struct buf *out, struct err *e)
{
	out->max = out->len + max + SPARE_BYTES;
	int rc = read_whole(fd, out);
	if (out->len > max)
		return err_set(e, E_TOOBIG, "'%s' is larger than %zu bytes", name, max);
	return rc != 0 ? err_sys(e, "read '%s'", name) : 0;
}

int read_path(const char *path, size_t max, struct buf *out, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? err_sys(e, "read '%s'", path) : read_fd(fd, path, max, out, e);
}

int read_below(const char *dir, const char *name, size_t max, struct buf *out, struct err *e)
{
	struct open_how how = { .flags = O_RDONLY | O_NONBLOCK | O_CLOEXEC, .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	AUTO_FD int at = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int fd = at < 0 ? -1 : confined_open(at, name, &how);
	return fd < 0 ? err_sys(e, "read '%s' in '%s'", name, dir) : read_fd(fd, name, max, out, e);
}
