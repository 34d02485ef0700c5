/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>

#include "net/base/read_whole.h"

static void detach(posix_spawnattr_t *attr)
{
	sigset_t signals;
	(void)sigemptyset(&signals);
	(void)posix_spawnattr_setsigmask(attr, &signals);
	(void)sigaddset(&signals, SIGPIPE);
	(void)posix_spawnattr_setsigdefault(attr, &signals);
	(void)posix_spawnattr_setflags(attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
						     POSIX_SPAWN_SETSIGDEF);
}

static int redirect(posix_spawn_file_actions_t *files, int from, int to)
{
	if (from == SPAWN_NULL)
		return posix_spawn_file_actions_addopen(files, to, "/dev/null", O_RDWR, 0);
	return from == to ? 0 : posix_spawn_file_actions_adddup2(files, from, to);
}

pid_t spawn_start(const struct spawn_spec *spec)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attr;
	pid_t pid = -1;
	int error = 0;
	(void)posix_spawn_file_actions_init(&files);
	(void)posix_spawnattr_init(&attr);
	if (spec->is_detached)
		detach(&attr);
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO && error == 0; fd++)
		error = redirect(&files, spec->fds[fd], fd);
	if (error == 0)
		error = posix_spawnp(&pid, spec->path ? spec->path : spec->argv[0], &files, &attr,
				     (char *const *)spec->argv, spec->envp ? spec->envp : environ);
	(void)posix_spawnattr_destroy(&attr);
	(void)posix_spawn_file_actions_destroy(&files);
	errno = error;
	return error == 0 ? pid : -1;
}

int spawn_wait(pid_t pid)
{
	int status;
	while (waitpid(pid, &status, 0) < 0)
		if (errno != EINTR)
			return -1;
	return status;
}

int spawn_run(struct spawn_spec spec, struct buf *out)
{
	int ends[2];
	if (!out) {
		const pid_t pid = spawn_start(&spec);
		return pid < 0 ? -1 : spawn_wait(pid);
	}
	if (pipe2(ends, O_CLOEXEC) != 0)
		return -1;
	spec.fds[STDOUT_FILENO] = ends[1];
	const pid_t pid = spawn_start(&spec);
	int error = pid < 0 ? errno : 0;
	(void)close(ends[1]);
	if (pid > 0 && read_whole(ends[0], out) != 0)
		error = errno;
	(void)close(ends[0]); /* before the wait, so that SIGPIPE stops further output */
	const int status = pid > 0 ? spawn_wait(pid) : -1;
	if (error == 0)
		return status;
	errno = error;
	return -1;
}
