/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/program_output.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/wait.h>

#include "net/base/spawn.h"
#include "net/base/file.h"
#include "net/base/time.h"

#define PIECE_BYTES 16384

void output_read(int fd, int64_t until_us, struct buf *out)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	for (;;) {
		int64_t left_ms = MIN((until_us - time_now_us()) / MSEC, (int64_t)INT32_MAX);
		const size_t size = MIN((size_t)PIECE_BYTES, (out->max - out->len) / 2 + 1);
		uint8_t *room = buf_room(out, size);
		if (!room || left_ms <= 0 || poll(&p, 1, (int)left_ms) <= 0)
			return;
		ssize_t n = read(fd, room, size);
		if (n <= 0)
			return;
		buf_grew(out, (size_t)n);
	}
}

/* Discards the output that did not fit, so that the program can run to its end. */
static void output_discard(int fd, int64_t until_us)
{
	AUTO_BUF struct buf rest = { .max = 4 * PIECE_BYTES };
	do {
		buf_reset(&rest);
		output_read(fd, until_us, &rest);
	} while (!buf_ok(&rest));
}

int program_output(char *const argv[], char *const envp[], int64_t timeout_us, struct buf *out, int *out_status, struct err *e)
{
	AUTO_FREE char *program = file_program(argv[0]);
	int fds[2], status = -1;
	*out_status = -1;
	if (!program)
		return err_set(e, E_NOTFOUND, "this machine has no program '%s'", argv[0]);
	if (pipe2(fds, O_CLOEXEC) != 0)
		return err_sys(e, "make a pipe for '%s'", argv[0]);
	const pid_t pid = spawn_start(&(struct spawn_spec){ .path = program, .argv = (const char *const *)argv, .envp = envp,
							    .fds = { SPAWN_NULL, fds[1], fds[1] }, .is_detached = true });
	int rc = pid > 0 ? 0 : err_sys(e, "start '%s'", program);
	(void)close(fds[1]);
	if (rc == 0) {
		int64_t until_us = time_now_us() + timeout_us;
		output_read(fds[0], until_us, out);
		if (!buf_ok(out))
			output_discard(fds[0], until_us);
		bool late = false;
		/* It may keep running after closing its output. */
		while (waitpid(pid, &status, WNOHANG) == 0) {
			late = time_now_us() >= until_us;
			if (late)
				(void)kill(-pid, SIGKILL);
			(void)usleep(5 * MSEC);
		}
		*out_status = WIFEXITED(status) ? WEXITSTATUS(status)
			    : late ? -1 : STATUS_SIGNALLED + WTERMSIG(status);
	}
	(void)close(fds[0]);
	return rc;
}
