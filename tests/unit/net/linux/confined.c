/* SPDX-License-Identifier: Apache-2.0 */
/* Paths that must stay below a directory. */
#include "net/linux/confined.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/lib/test.h"

static const struct open_how BENEATH = { .flags = O_NONBLOCK, .resolve = RESOLVE_BENEATH };

/* A directory with run/, and with var/run as a symlink to ../run, as in many images. */
static int make_root(void)
{
	int root = open(test_dir(), O_PATH | O_DIRECTORY);
	EQ_INT(mkdirat(root, "run", 0755), 0);
	EQ_INT(mkdirat(root, "var", 0755), 0);
	EQ_INT(symlinkat("../run", root, "var/run"), 0);
	return root;
}

TEST(confined, a_symlink_through_the_parent_opens_while_another_process_renames)
{
	AUTO_FD int root = make_root();
	EQ_INT(mknodat(root, "a", S_IFREG | 0644, 0), 0);
	pid_t renamer = fork();
	if (renamer == 0) {
		for (int i = 0; i < 5000; i++)
			if (renameat(root, "a", root, "b") != 0 ||
			    renameat(root, "b", root, "a") != 0)
				_exit(1);
		_exit(0);
	}
	int failures = 0, status = -1;
	do {
		AUTO_FD int fd = confined_open(root, "var/run", &BENEATH);
		failures += fd < 0;
	} while (waitpid(renamer, &status, WNOHANG) == 0);
	EQ_INT(status, 0);
	EQ_INT(failures, 0);
}

TEST(confined, a_path_out_of_the_directory_is_refused)
{
	AUTO_FD int root = make_root();
	EQ_INT(confined_open(root, "var/run/../..", &BENEATH), -1);
	EQ_INT(errno, EXDEV);
}

TEST(confined, a_lease_does_not_hold_up_the_caller)
{
	AUTO_FD int root = make_root();
	AUTO_FD int holder = openat(root, "leased", O_RDWR | O_CREAT, 0644);
	EQ_INT(fcntl(holder, F_SETSIG, SIGURG), 0); /* a signal that is ignored by default */
	EQ_INT(fcntl(holder, F_SETLEASE, F_WRLCK), 0);
	EQ_INT(confined_open(root, "leased", &BENEATH), -1);
	EQ_INT(errno, EAGAIN);
}
