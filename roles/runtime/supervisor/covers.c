/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/covers.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/runtime/container/container.h"

#define AGAIN_US SEC

struct covers {
	struct loop *loop;
	int namespace_fd, mounts_fd;
	int changes_fd;              /* an epoll: mounts_fd is always readable, so only its edges tell */
	struct loop_fd *watch;
	struct loop_timer timer;
	char *texts[MOUNTS_COVERS];
	struct file_mark {
		dev_t dev;
		ino_t ino;           /* 0: missing */
		struct timespec changed;
	} host[MOUNTS_COVERS];       /* at the last look */
};

/* Returns whether one of the host's files has changed since the last call. */
static bool look_at_host(struct covers *c)
{
	bool changed = false;
	for (size_t i = 0; i < MOUNTS_COVERS; i++) {
		struct stat st = { 0 };
		(void)stat(mounts_covered[i], &st);
		const struct file_mark now = { st.st_dev, st.st_ino, st.st_ctim };
		changed |= memcmp(&now, &c->host[i], sizeof(now)) != 0;
		c->host[i] = now;
	}
	return changed;
}

static int open_proc(pid_t pid, const char *name)
{
	AUTO_FREE char *path = xasprintf("/proc/%d/%s", (int)pid, name);
	return open(path, O_RDONLY | O_CLOEXEC);
}

struct covers *covers_new(struct loop *l, pid_t pid, const dcos_ContainerSpec *spec)
{
	struct covers *c = xcalloc(1, sizeof(*c));
	c->loop = l;
	c->namespace_fd = open_proc(pid, "ns/mnt");
	c->mounts_fd = open_proc(pid, "mounts");
	c->changes_fd = epoll_create1(EPOLL_CLOEXEC);
	mounts_cover_texts(spec, c->texts);
	(void)look_at_host(c);
	return c;
}

/* Enters the container, and covers the files that are the host's there. A volume is left alone. */
static void cover_bared(const struct covers *c)
{
	struct stat seen;
	struct err e = { 0 };
	if (setns(c->namespace_fd, CLONE_NEWNS) != 0)
		return;
	(void)umask(022);
	for (size_t i = 0; i < MOUNTS_COVERS; i++) {
		bool bare = c->texts[i] && stat(mounts_covered[i], &seen) == 0 &&
			    seen.st_dev == c->host[i].dev && seen.st_ino == c->host[i].ino;
		if (bare && mounts_cover(mounts_covered[i], c->texts[i], &e) != 0)
			LOG(WARN, "the task sees the host's file", "reason=%s", e.text);
	}
}

/*
 * Each mount of the host leads here too, and must be cheap. After a change, look again: the mount
 * goes before the new file shows, and a removed resolv.conf returns without an event.
 */
static void covers_on_time(struct loop_timer *t)
{
	struct covers *c = container_of(t, struct covers, timer);
	bool changed = look_at_host(c);
	pid_t pid = changed ? fork() : -1;
	if (pid == 0) {
		cover_bared(c);
		_exit(0);
	}
	if (pid > 0)
		(void)waitpid(pid, NULL, 0);
	if (changed || c->host[0].ino == 0)
		loop_timer_start_lazy(c->loop, t, AGAIN_US, covers_on_time);
}

static void covers_on_change(struct loop_fd *w, int events UNUSED)
{
	struct covers *c = loop_fd_arg(w);
	struct epoll_event event;
	(void)epoll_wait(c->changes_fd, &event, 1, 0);
	loop_timer_start(c->loop, &c->timer, 0, covers_on_time);
}

void covers_start(struct covers *c)
{
	struct epoll_event edges = { .events = EPOLLIN | EPOLLET };
	if (!c || epoll_ctl(c->changes_fd, EPOLL_CTL_ADD, c->mounts_fd, &edges) != 0)
		return;
	c->watch = loop_fd_new(c->loop, c->changes_fd, LOOP_READ, covers_on_change, c);
}

void covers_free(struct covers *c)
{
	if (!c)
		return;
	loop_timer_stop(&c->timer);
	loop_fd_free(c->watch);
	(void)close(c->changes_fd);
	(void)close(c->mounts_fd);
	(void)close(c->namespace_fd);
	for (size_t i = 0; i < MOUNTS_COVERS; i++)
		free(c->texts[i]);
	free(c);
}
