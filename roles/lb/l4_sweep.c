/* SPDX-License-Identifier: Apache-2.0 */
/* Groups, processes and descriptors may vanish at any time, so errors only skip them. */
#include "roles/lb/l4_sweep.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "net/base/read_whole.h"

static void list_processes(const char *group, struct buf *out)
{
	DIR *dir = opendir(group);
	if (!dir)
		return;
	AUTO_FD int fd = openat(dirfd(dir), "cgroup.procs", O_RDONLY | O_CLOEXEC);
	(void)read_whole(fd, out);
	for (const struct dirent *entry; (entry = readdir(dir)); ) {
		if (entry->d_type != DT_DIR || entry->d_name[0] == '.')
			continue;
		AUTO_FREE char *below = xasprintf("%s/%s", group, entry->d_name);
		list_processes(below, out);
	}
	(void)closedir(dir);
}

/* The link is read first, because getxattr on a file could wait for its server. */
static bool is_udp(const char *path)
{
	char text[8] = "";
	return readlink(path, text, sizeof(text) - 1) > 0 && cstr_eq(text, "socket:") &&
	       getxattr(path, "system.sockprotoname", text, sizeof(text) - 1) > 0 && cstr_starts(text, "UDP");
}

void l4_sweep_udp_sockets(struct l4_sweep *s, int pid, void (*fn)(struct l4_sweep *s, int fd))
{
	AUTO_FREE char *fds = xasprintf("/proc/%d/fd", pid);
	AUTO_FD int pid_fd = (int)syscall(SYS_pidfd_open, pid, 0);
	DIR *dir = opendir(fds);
	uint64_t number;
	if (!dir)
		return;
	for (const struct dirent *entry; (entry = readdir(dir)); ) {
		AUTO_FREE char *path = xasprintf("%s/%s", fds, entry->d_name);
		if (!str_u64(str_of(entry->d_name), &number) || !is_udp(path))
			continue;
		AUTO_FD int fd = (int)syscall(SYS_pidfd_getfd, pid_fd, number, 0);
		if (fd >= 0)
			fn(s, fd);
	}
	(void)closedir(dir);
}

static void on_turn(struct loop_timer *t)
{
	struct l4_sweep *s = container_of(t, struct l4_sweep, timer);
	uint64_t pid;
	if (s->left.len == 0) {
		s->due = false;
		buf_fini(&s->pids);
		s->pids = (struct buf)BUF_INIT;
		list_processes(s->cgroup_dir, &s->pids);
		s->left = buf_view(&s->pids);
	}
	if (s->left.len > 0 && str_u64(str_cut(&s->left, '\n'), &pid))
		s->visit(s, (int)pid);
	if (s->left.len == 0)
		s->done(s);
	if (s->left.len > 0 || s->due)
		loop_timer_start(s->loop, t, 0, on_turn);
}

void l4_sweep_start(struct l4_sweep *s)
{
	s->due = true;
	loop_timer_start(s->loop, &s->timer, 0, on_turn);
}

void l4_sweep_stop(struct l4_sweep *s)
{
	loop_timer_stop(&s->timer);
	buf_fini(&s->pids);
}
