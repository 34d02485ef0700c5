/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/confined.h"

#include <errno.h>
#include <sys/syscall.h>
#include <unistd.h>

#define TRIES_MAX 256 /* a lease on the file gives EAGAIN too, and lasts */

int confined_open(int dir_fd, const char *path, const struct open_how *how)
{
	for (int tries = 1;; tries++) {
		int fd = (int)syscall(SYS_openat2, dir_fd, path, how, sizeof(*how));
		if (fd >= 0 || errno != EAGAIN || tries == TRIES_MAX)
			return fd;
	}
}
