/* SPDX-License-Identifier: Apache-2.0 */
/* Copies files and replaces symbolic links atomically, and reads the operator's text files. */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include "net/base/text_file.h"

static int copy_beside(const char *from, const char *to, const char *next, int mode, struct err *e)
{
	AUTO_FD int in = open(from, O_RDONLY | O_CLOEXEC);
	struct stat st;
	if (in < 0 || fstat(in, &st) != 0)
		return err_sys(e, "read '%s'", from);
	AUTO_FD int out = open(next, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
	if (out < 0)
		return err_sys(e, "create '%s'", next);
	for (off_t left = st.st_size; left > 0;) {
		ssize_t n = sendfile(out, in, NULL, (size_t)left);
		if (n == 0)
			return err_set(e, E_IO, "'%s' became shorter while it was copied", from);
		if (n < 0)
			return err_sys(e, "copy '%s' to '%s'", from, to);
		left -= n;
	}
	if (fchmod(out, (mode_t)mode) != 0 || fsync(out) != 0 || rename(next, to) != 0 || file_sync_parent(to) != 0)
		return err_sys(e, "write '%s'", to);
	return 0;
}

int file_copy(const char *from, const char *to, int mode, struct err *e)
{
	AUTO_FREE char *next = xasprintf("%s.new", to);
	(void)unlink(next);                      /* left by an interrupted attempt */
	int rc = copy_beside(from, to, next, mode, e);
	if (rc != 0)
		(void)unlink(next);              /* the disk may be full */
	return rc;
}

char *text_to_unix(char *text)
{
	char *to = text;
	for (const char *c = text_file_without_bom(str_of(text)).p; *c; c++)
		if (c[0] != '\r' || c[1] != '\n')
			*to++ = *c;
	*to = '\0';
	return text;
}

int file_read_given(const char *path, char **out, struct err *e)
{
	bool input = strcmp(path, "-") == 0;
	if (input && isatty(STDIN_FILENO))
		(void)fputs("Paste the line, then press Enter and Ctrl+D.\n", stderr);
	int rc = file_read(input ? "/dev/stdin" : path, out, e);
	if (rc == 0)
		(void)text_to_unix(*out);
	return rc;
}

int link_replace(const char *target, const char *path, struct err *e)
{
	AUTO_FREE char *next = xasprintf("%s.new", path);
	(void)unlink(next);
	if (symlink(target, next) != 0 || rename(next, path) != 0)
		return err_sys(e, "create symlink '%s'", path);
	return 0;
}
