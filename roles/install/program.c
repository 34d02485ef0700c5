/* SPDX-License-Identifier: Apache-2.0 */
/* Runs another program and collects its output. */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"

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

static int read_output(int fd, struct buf *out, struct err *e)
{
	if (read_whole(fd, out) == 0)
		return 0;
	return errno == EFBIG ? err_set(e, E_TOOBIG, "its output is too long")
			      : err_sys(e, "read its output");
}

static int spawn(const char *const argv[], int in, int out, pid_t *pid)
{
	posix_spawn_file_actions_t files;
	int rc = posix_spawn_file_actions_init(&files);
	if (rc != 0)
		return rc;
	rc = posix_spawn_file_actions_adddup2(&files, in, STDIN_FILENO);
	if (rc == 0 && out >= 0)
		rc = posix_spawn_file_actions_adddup2(&files, out, STDOUT_FILENO);
	if (rc == 0)
		rc = posix_spawnp(pid, argv[0], &files, NULL, (char *const *)argv, environ);
	(void)posix_spawn_file_actions_destroy(&files);
	return rc;
}

int program_run(const char *const argv[], struct str input, struct buf *out, struct err *e)
{
	AUTO_FD int in = input_fd(input);
	AUTO_FD int from = -1;
	AUTO_FD int to = -1;
	int pipe_fds[2], status;
	pid_t pid;
	if (in < 0 || (out && pipe2(pipe_fds, O_CLOEXEC) != 0))
		return err_sys(e, "start '%s'", argv[0]);
	if (out) {
		from = pipe_fds[0];
		to = pipe_fds[1];
	}
	(void)fflush(NULL);
	errno = spawn(argv, in, to, &pid);
	if (errno != 0)
		return err_sys(e, "start '%s'", argv[0]);
	if (to >= 0)
		(void)close(MOVE_FD(to));
	int rc = out ? read_output(from, out, e) : 0;
	if (from >= 0)
		(void)close(MOVE_FD(from));         /* further writes get SIGPIPE */
	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return err_sys(e, "wait for '%s'", argv[0]);
	if (rc != 0)
		return err_wrap(e, "%s", argv[0]);
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

int program_run_dcos(const char *const argv[], struct buf *out, struct err *e)
{
	(void)unsetenv("DCOS_URL");
	(void)unsetenv("DCOS_CLUSTER");
	(void)setenv("DCOS_DIR", NO_CLUSTERS_DIR, 1);
	return program_run(argv, STR(""), out, e);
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
