/* SPDX-License-Identifier: Apache-2.0 */
/* Runs another program and collects its output. */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "net/base/spawn.h"
#include "net/base/file.h"

/* Pass the input in a memfd, so that a full pipe cannot block either side. */
static int input_fd(struct str input)
{
	if (!input.p)
		return fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	if (input.len == 0)
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	int fd = memfd_create("input", MFD_CLOEXEC);
	if (fd >= 0 && (file_write_all(fd, input) != 0 || lseek(fd, 0, SEEK_SET) != 0)) {
		(void)close(fd);
		return -1;
	}
	return fd;
}

int program_run(const char *const argv[], struct str input, struct buf *out, struct err *e)
{
	AUTO_FD int in = input_fd(input);
	const struct spawn_spec spec = { .argv = argv, .fds = { in, STDOUT_FILENO, STDERR_FILENO } };
	(void)fflush(NULL);
	const int status = in < 0 ? -1 : spawn_run(spec, out);
	if (status < 0)
		return errno == EFBIG ? err_set(e, E_TOOBIG, "%s: its output is too long", argv[0])
				      : err_sys(e, "start '%s'", argv[0]);
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

static void hide_clusters(void)
{
	(void)unsetenv("DCOS_URL");
	(void)unsetenv("DCOS_CLUSTER");
	(void)setenv("DCOS_DIR", NO_CLUSTERS_DIR, 1);
}

int program_run_dcos(const char *const argv[], struct buf *out, struct err *e)
{
	hide_clusters();
	return program_run(argv, STR(""), out, e);
}

int program_ask_dcos(const char *const argv[], struct err *e)
{
	hide_clusters();
	return program_run(argv, (struct str){ NULL, 0 }, NULL, e);
}

const char **program_words(struct arena *a, const char *line)
{
	const char **argv = arena_array(a, const char *, strlen(line) + 2);
	size_t count = 0;
	for (struct str rest = str_of(line); rest.p && rest.len > 0;)
		argv[count++] = arena_str(a, str_cut(&rest, ' '));
	return argv;
}

int program_reinstall(bool start, struct err *e)
{
	const char *const argv[] = { (EXECUTABLE), "install", start ? NULL : "--start=false", NULL };
	AUTO_BUF struct buf said = BUF_INIT;
	(void)setenv(MACHINE_LOCKED, "1", 1);
	int status = program_run(argv, STR(""), &said, e);
	(void)unsetenv(MACHINE_LOCKED);
	return status <= 0 ? status : err_set(e, E_IO, "`dcos-node install` failed (%d)", status);
}
