/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/presence.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/node/keeper.h"

#define FOLDER "serving"
#define HANDED_ON "DCOS_STARTED_AGAIN"
#define HEARTBEAT_US (4 * SEC)
#define HANGS_US (15 * SEC)

/*
 * The heartbeat is a lock on a range of the file: it starts at the current second of the monotonic
 * clock, and its length is the pid. Unlike a write, a lock never waits for the disk or wakes it.
 */
static void on_heartbeat(struct loop_timer *t)
{
	struct node *n = container_of(t, struct node, heartbeat);
	struct flock last = { .l_type = F_UNLCK, .l_start = 1 };
	struct flock now = { .l_type = F_WRLCK, .l_start = time_now_us() / SEC, .l_len = getpid() };
	(void)fcntl(n->presence_fd, F_OFD_SETLK, &last);
	(void)fcntl(n->presence_fd, F_OFD_SETLK, &now);    /* on failure the role counts as healthy */
	loop_timer_start_lazy(n->loop, t, HEARTBEAT_US, on_heartbeat);
}

static bool is_stopped(long long pid)
{
	char path[40], line[128] = "";
	(void)snprintf(path, sizeof(path), "/proc/%lld/stat", pid);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	const char *end = fd >= 0 && read(fd, line, sizeof(line) - 1) > 0 ? strrchr(line, ')') : NULL;
	return end && cstr_starts(end, ") T");
}

static void read_heartbeat(int fd, struct presence *p)
{
	struct flock last = { .l_type = F_RDLCK, .l_start = 1 };
	if (fcntl(fd, F_OFD_GETLK, &last) != 0 || last.l_type == F_UNLCK || last.l_len == 0)
		return;                          /* an older version, which has no heartbeat */
	p->pid = (int)last.l_len;
	p->silent_us = time_now_us() - last.l_start * SEC;
	p->hangs = p->silent_us > HANGS_US || is_stopped(last.l_len);
	if (p->hangs)
		(void)snprintf(p->trouble, sizeof(p->trouble),
			       PRESENCE_HANGS "; end it, so that it is started again: kill -9 %lld",
			       (long long)last.l_len);
}

void presence_hand_on(void) { (void)setenv(HANDED_ON, "1", 1); }

void presence_report_crash(const struct node *n)
{
	struct presence before = presence_of(n->config->state_dir, n->role);
	if (getenv(HANDED_ON))
		(void)unsetenv(HANDED_ON);
	else if (before.role[0] && !before.alive)
		LOG(WARN, PRESENCE_CRASHED, "role=%s", n->role);
}

void presence_begin(struct node *n, const char *note)
{
	AUTO_FREE char *dir = node_path(n, FOLDER);
	AUTO_FREE char *path = node_path(n, FOLDER "/%s", n->role);
	struct err e = { 0 };
	if (n->presence_fd > 0)
		return;
	int fd = node_mkdirs(dir, 0755, &e) == 0 ? keeper_open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644) : -1;
	if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0 && ftruncate(fd, 0) == 0 && write(fd, note, strlen(note)) >= 0) {
		n->presence_fd = fd;
		on_heartbeat(&n->heartbeat);
		return;
	}
	LOG(WARN, "cannot record that this role is ready; health reports will miss it", "file=%s", path);
	if (fd >= 0)
		(void)close(fd);
}

/* After an error, ext4 refuses to open files for writing, while access(2) still allows that. */
bool presence_is_read_only(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, FOLDER "/%s", n->role);
	AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
	return fd < 0 && errno == EROFS;
}

static bool read_file(int fd, struct presence *out)
{
	char text[sizeof(out->note) + sizeof(out->trouble)];
	ssize_t n = pread(fd, text, sizeof(text), 0);
	struct str trouble = str_n(text, n > 0 ? (size_t)n : 0), note = str_cut(&trouble, '\n');
	(void)str_put(out->note, sizeof(out->note), note);
	(void)str_put(out->trouble, sizeof(out->trouble), trouble);
	return n >= 0;
}

void presence_trouble(struct node *n, const char *trouble)
{
	struct presence p = { .alive = true };
	if (n->presence_fd <= 0 || !read_file(n->presence_fd, &p) || strncmp(p.trouble, trouble, sizeof(p.trouble) - 1) == 0)
		return;
	AUTO_FREE char *status = xasprintf("STATUS=%s%s", trouble[0] ? "" : "Ready", trouble);
	AUTO_FREE char *text = xasprintf("%s\n%s", p.note, trouble);
	size_t len = strlen(text);
	notify_send(&n->notify, status);
	if (pwrite(n->presence_fd, text, len, 0) != (ssize_t)len || ftruncate(n->presence_fd, (off_t)len) != 0)
		LOG(WARN, "cannot record this role's problem; health reports will miss it", "trouble=%s", trouble);
}

void presence_end(struct node *n)
{
	if (n->presence_fd <= 0)
		return;
	AUTO_FREE char *path = node_path(n, FOLDER "/%s", n->role);
	loop_timer_stop(&n->heartbeat);
	(void)keeper_unlink(path);
	(void)close(n->presence_fd);
	n->presence_fd = 0;
}

static bool read_one(int dir, const char *name, struct presence *out)
{
	struct stat st;
	int fd = openat(dir, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	*out = (struct presence){ .alive = false };
	if (fd < 0)
		return false;
	bool ok = read_file(fd, out);
	out->alive = flock(fd, LOCK_SH | LOCK_NB) != 0;
	if (out->alive)
		read_heartbeat(fd, out);
	out->since_unix_us = fstat(fd, &st) == 0 ? st.st_mtim.tv_sec * SEC + st.st_mtim.tv_nsec / 1000 : 0;
	(void)close(fd);
	return ok && str_put(out->role, sizeof(out->role), str_of(name));
}

void presence_each(const char *state_dir, void (*fn)(void *arg, const struct presence *p), void *arg)
{
	AUTO_FREE char *path = xasprintf("%s/" FOLDER, state_dir);
	DIR *d = opendir(path);
	for (struct dirent *entry; d && (entry = readdir(d));) {
		struct presence p;
		if (entry->d_name[0] != '.' && read_one(dirfd(d), entry->d_name, &p))
			fn(arg, &p);
	}
	if (d)
		(void)closedir(d);
}

struct presence presence_of(const char *state_dir, const char *role)
{
	AUTO_FREE char *path = xasprintf("%s/" FOLDER, state_dir);
	AUTO_FD int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct presence p;
	return dir >= 0 && read_one(dir, role, &p) ? p : (struct presence){ .alive = false };
}
