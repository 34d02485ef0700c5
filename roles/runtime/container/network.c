/* SPDX-License-Identifier: Apache-2.0 */
/* Moves a container's first process into the network namespace from roles/runtime/network/. */
#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>

#include "roles/runtime/container/container.h"
#include "roles/runtime/container/users.h"

/*
 * Lets all of the container's groups open ICMP sockets, as in Docker. roles/runtime/network/ allows
 * only the host's first 2^31 groups, the most that the kernel accepts from outside the user
 * namespace, and the container's groups from 65536 up map above that. Old kernels lack this file.
 */
static void allow_ping(int users_fd)
{
	AUTO_FD int fd = open("/proc/sys/net/ipv4/ping_group_range", O_WRONLY | O_CLOEXEC);
	if (fd >= 0)
		(void)users_write(users_fd, fd, USERS_ALL_GROUPS);
}

int container_network(const dcos_ContainerSpec *spec, int users_fd, struct err *e)
{
	AUTO_FD int fd = spec->netns ? open(spec->netns, O_RDONLY | O_CLOEXEC) : -1;
	if (spec->netns && (fd < 0 || setns(fd, CLONE_NEWNET) != 0))
		return err_sys(e, "enter the container's network namespace");
	if (spec->netns && users_fd >= 0)
		allow_ping(users_fd);
	if (spec->others_netns)
		(void)umount2(spec->others_netns, MNT_DETACH);      /* fails if no namespace was created yet */
	return 0;
}
