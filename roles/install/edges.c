/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waits for this machine's edges to switch to the active version or to new settings. An edge is no
 * service: it watches these files itself (roles/edge/upgrade.h), and its old processes stay until
 * their connections end. It has switched once none of them listens.
 */
#include "roles/install/install.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/time.h"
#include "roles/install/supervisor.h"

#define FOLLOWED     ACTIVE_DIR "/dcos-node/bin/dcos-node"
#define EDGE_LOG     STATE_DIR "/edge.log"
#define HAND_OVER_US (20 * SEC)
#define LOOK_US      (50 * MSEC)
#define STATE_COLUMN 3                   /* in /proc/net/tcp */
#define INODE_COLUMN 9

static int open_of(const char *pid, const char *name)
{
	AUTO_FREE char *path = xasprintf("/proc/%s/%s", pid, name);
	return open(path, O_RDONLY | O_CLOEXEC);
}

static bool has_argument(const char *pid, const char *wanted)
{
	char words[4096];
	AUTO_FD int fd = open_of(pid, "cmdline");
	ssize_t len = read(fd, words, sizeof(words));
	for (struct str rest = str_n(words, (size_t)MAX(len, 0)); rest.p && rest.len > 0;) {
		struct str word = str_cut(&rest, '\0'), value = word;
		if (str_eq_c(word, wanted) || str_eq_c(str_cut(&value, '='), wanted))
			return true;
	}
	return false;
}

/* With --executable, an edge follows another file. */
static bool is_following_edge(const char *pid)
{
	return (has_argument(pid, "--edge") || has_argument(pid, "sse") || has_argument(pid, "poll")) &&
	       !has_argument(pid, "--executable");
}

static bool same_file(const char *a, const char *b)
{
	struct stat x, y;
	return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

/* Whether the process runs an inactive version, although it can see the active one. */
static bool is_behind(const char *pid)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *exe = arena_printf(&a, "/proc/%s/exe", pid);
	struct versions v;
	if (same_file(exe, FOLLOWED) ||
	    !same_file(arena_printf(&a, "/proc/%s/root" FOLLOWED, pid), FOLLOWED))
		return false;
	versions_read(&a, &v);
	for (size_t i = 0; i < v.count; i++)
		if (same_file(exe, arena_printf(&a, PACKAGES_DIR "/%s/bin/dcos-node", v.ids[i])))
			return true;
	return false;
}

static struct str column(struct str rest, unsigned number)
{
	struct str word = STR("");
	for (unsigned i = 0; i <= number && rest.p; i += word.len > 0)
		word = str_cut(&rest, ' ');
	return word;
}

/* Add the listening sockets as /proc/PID/fd names them. They precede all connections. */
static void add_listeners(const char *pid, const char *table, struct buf *out)
{
	AUTO_FREE char *path = xasprintf("/proc/%s/net/%s", pid, table);
	FILE *f = fopen(path, "re");
	char line[256];
	if (!f)
		return;
	bool more = fgets(line, sizeof(line), f);                /* the heading */
	while (more && fgets(line, sizeof(line), f)) {
		struct str inode = column(str_of(line), INODE_COLUMN);
		more = str_eq_c(column(str_of(line), STATE_COLUMN), "0A");
		if (more)
			buf_printf(out, "socket:[" STR_FMT "]", STR_ARG(inode));
	}
	(void)fclose(f);
}

static bool listens(const char *pid)
{
	AUTO_BUF struct buf listeners = BUF_INIT;
	AUTO_FREE char *path = xasprintf("/proc/%s/fd", pid);
	DIR *dir = opendir(path);
	bool found = false;
	if (!dir)
		return false;
	add_listeners(pid, "tcp", &listeners);
	add_listeners(pid, "tcp6", &listeners);
	for (struct dirent *entry; !found && (entry = readdir(dir));) {
		char name[32] = "";
		found = readlinkat(dirfd(dir), entry->d_name, name, sizeof(name) - 1) > 0 &&
			strstr(buf_cstr(&listeners), name);
	}
	(void)closedir(dir);
	return found;
}

/* Return a process of an edge that accepts connections with an inactive version, or 0. */
static uint64_t find_old_edge(void)
{
	DIR *dir = opendir("/proc");
	uint64_t pid, found = 0;
	if (!dir)
		return 0;
	for (struct dirent *entry; !found && (entry = readdir(dir));) {
		const char *name = entry->d_name;
		if (str_u64(str_of(name), &pid) && is_following_edge(name) && is_behind(name) && listens(name))
			found = pid;
	}
	(void)closedir(dir);
	return found;
}

void edges_wait(void)
{
	int64_t end = time_now_us() + MIN(services_patience(), HAND_OVER_US);
	uint64_t pid;
	while ((pid = find_old_edge()) != 0 && time_now_us() < end)
		(void)usleep((useconds_t)LOOK_US);
	if (pid != 0)
		printf(EDGE_WARNING " (process %llu) still runs another version; its stderr says why, and "
		       "`dcos marathon app restart marathon-lb` replaces it\n", (unsigned long long)pid);
}

void edge_processes_find(struct edge_processes *out)
{
	DIR *dir = opendir("/proc");
	struct stat log;
	*out = (struct edge_processes){ .ready = edge_takes_clients(), .log_bytes = stat(EDGE_LOG, &log) == 0 ? log.st_size : 0 };
	if (!dir)
		return;
	for (struct dirent *entry; out->count < ARRAY_LEN(out->pids) && (entry = readdir(dir));) {
		const char *name = entry->d_name;
		out->count += str_u64(str_of(name), &out->pids[out->count]) &&
			      has_argument(name, "--config=" CONF_DIR "/edge.conf") && listens(name);
	}
	(void)closedir(dir);
}

static bool any_listens(const struct edge_processes *p)
{
	for (size_t i = 0; i < p->count; i++) {
		AUTO_FREE char *pid = xasprintf("%llu", (unsigned long long)p->pids[i]);
		if (listens(pid))
			return true;
	}
	return false;
}

int edge_processes_wait(const struct edge_processes *old, struct err *e)
{
	char said[2048];
	for (int64_t end = time_now_us() + HAND_OVER_US; time_now_us() < end; (void)usleep((useconds_t)LOOK_US))
		if (!any_listens(old) && (!old->ready || edge_takes_clients()))
			return 0;
	AUTO_FD int log = open(EDGE_LOG, O_RDONLY | O_CLOEXEC);
	ssize_t len = pread(log, said, sizeof(said), old->log_bytes);
	(void)fprintf(stderr, "%.*s", (int)MAX(len, 0), said);
	return err_set(e, E_TIMEOUT, "the edge does not serve; " EDGE_LOG " says why");
}
