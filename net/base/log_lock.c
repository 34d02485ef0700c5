/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "net/base/time.h"

/* Returns false if the range stays taken. A file that cannot have locks counts as locked. */
static bool lock_within(int fd, int command, struct flock *range, int64_t wait_us)
{
	int64_t until_us = time_now_us() + wait_us;
	while (fcntl(fd, command, range) != 0 && (errno == EAGAIN || errno == EACCES)) {
		if (time_now_us() >= until_us)
			return false;
		(void)usleep(MSEC / 10);
	}
	return true;
}

/* The lock belongs to the process, so it ends with it even if a child has inherited fd. */
ssize_t log_lock_write(int fd, const void *line, size_t len, atomic_bool *stuck)
{
	struct flock own = { .l_type = F_WRLCK, .l_start = gettid(), .l_len = 1 };
	int before = errno;
	*stuck = !lock_within(fd, F_SETLK, &own, *stuck ? 0 : LOG_LOCK_WAIT_US);
	ssize_t n = write(fd, line, len);
	own.l_type = F_UNLCK;
	(void)fcntl(fd, F_SETLK, &own);
	errno = before;                  /* callers log a failure and then read errno */
	return n;
}

/* The lock belongs to fd, so it also keeps out the threads of this process. */
bool log_lock_all(int fd)
{
	return lock_within(fd, F_OFD_SETLK, &(struct flock){ .l_type = F_WRLCK }, LOG_LOCK_WAIT_US);
}
