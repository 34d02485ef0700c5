/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/name_ports.h"

#include <dirent.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include "net/base/file.h"

#define DNS_PORT 53

static bool serves_names(int fd)
{
	struct sockaddr_in own = { 0 };
	socklen_t own_len = sizeof(own), type_len = sizeof(int);
	int type = 0;
	return getsockopt(fd, SOL_SOCKET, SO_TYPE, &type, &type_len) == 0 && type == SOCK_DGRAM &&
	       getsockname(fd, (struct sockaddr *)&own, &own_len) == 0 &&
	       own.sin_family == AF_INET && ntohs(own.sin_port) == DNS_PORT;
}

void name_ports_hold(struct name_ports *out, pid_t pid)
{
	AUTO_FREE char *path = xasprintf("/proc/%d/fd", (int)pid);
	AUTO_FD int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
	DIR *dir = pid_fd >= 0 ? opendir(path) : NULL;
	const int on = 1;
	out->count = 0;
	if (!dir)
		return;
	for (struct dirent *entry; out->count < ARRAY_LEN(out->fds) && (entry = readdir(dir));) {
		uint64_t number;
		if (!str_u64(str_of(entry->d_name), &number))
			continue;
		AUTO_FD int fd = (int)syscall(SYS_pidfd_getfd, pid_fd, number, 0);
		/* The next process binds beside this socket, and then gets all queries. */
		if (fd >= 0 && serves_names(fd) &&
		    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0)
			out->fds[out->count++] = MOVE_FD(fd);
	}
	(void)closedir(dir);
}

void name_ports_release(struct name_ports *p)
{
	while (p->count > 0)
		(void)close(p->fds[--p->count]);
}
