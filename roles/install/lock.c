/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets one command at a time change this machine. The lock is a POSIX one, which ends with its
 * process and does not pass to the services that it starts. Its file is removed at exit, so it is
 * not in a directory that `uninstall` removes earlier.
 */
#include "roles/install/install.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/time.h"

#define LOOK_US   (50 * MSEC)
#define HOLDER    "another install, upgrade or uninstall (process %d)"

static int held = -1;

__attribute__((destructor)) void machine_unlock(void)
{
	if (held < 0)
		return;
	(void)unlink(INSTALL_LOCK_FILE);
	(void)close(MOVE_FD(held));
}

/* Take the lock, or return E_BUSY with its holder; 0 if that is not known. */
static int try_lock(pid_t *out_holder, struct err *e)
{
	struct flock lock = { .l_type = F_WRLCK };
	struct stat st;
	AUTO_FD int fd = open(INSTALL_LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "create '%s'", INSTALL_LOCK_FILE);
	if (fcntl(fd, F_SETLK, &lock) != 0 || fstat(fd, &st) != 0 || st.st_nlink == 0) {
		*out_holder = fcntl(fd, F_GETLK, &lock) == 0 ? lock.l_pid : 0;
		return E_BUSY;
	}
	held = MOVE_FD(fd);
	return 0;
}

int machine_lock(struct err *e)
{
	int64_t end = time_now_us() + services_patience();
	if (getenv(MACHINE_LOCKED))
		return 0;
	for (pid_t holder = 0, told = 0;; (void)usleep((useconds_t)LOOK_US)) {
		int rc = try_lock(&holder, e);
		if (rc != E_BUSY)
			return rc;
		if (time_now_us() >= end)
			return err_set(e, E_BUSY, HOLDER " still runs; repeat this command later", holder);
		if (holder != told && holder != 0)
			(void)fprintf(stderr, "Waiting for " HOLDER ".\n", holder);
		told = holder;
	}
}
