/* SPDX-License-Identifier: Apache-2.0 */
/* Reads user input from files and stdin. */
#include <errno.h>
#include <fcntl.h>

#include "net/base/read_whole.h"
#include "roles/cli/cli.h"

static int read_all(int fd, const char *name, struct buf *out, struct err *e)
{
	if (read_whole(fd, out) == 0)
		return 0;
	if (errno == EFBIG)
		return err_set(e, E_TOOBIG, "'%s' is larger than %zu MiB", name, out->max >> 20);
	return err_sys(e, "read '%s'", name);
}

int cli_read_file(const char *path, struct buf *out, struct err *e)
{
	if (!path)
		return read_all(STDIN_FILENO, "stdin", out, e);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd < 0 ? err_sys(e, "read '%s'", path) : read_all(fd, path, out, e);
}
