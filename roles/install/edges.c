/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Waits for this machine's edges to switch to the active version. An edge is no service: it watches
 * the executable itself (roles/edge/upgrade.h), and its old processes stay until their connections
 * end. It has switched once none of them listens.
 */
#include "roles/install/install.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/time.h"

#define FOLLOWED     ACTIVE_DIR "/dcos-node/bin/dcos-node"
#define HAND_OVER_US (20 * SEC)
#define LOOK_US      (50 * MSEC)
#define STATE_COLUMN 3                   /* in /proc/net/tcp */
#define INODE_COLUMN 9

static int open_of(const char *pid, const char *name)
{
	AUTO_FREE char *path = xasprintf("/proc/%s/%s", pid, name);
	return open(path, O_RDONLY | O_CLOEXEC);
}

/* With --executable, an edge follows another file. */
static bool is_following_edge(const char *pid)
{
	char words[4096];
	AUTO_FD int fd = open_of(pid, "cmdline");
	ssize_t len = read(fd, words, sizeof(words));
	bool edge = false;
	for (struct str rest = str_n(words, (size_t)MAX(len, 0)); rest.p && rest.len > 0;) {
		struct str word = str_cut(&rest, '\0');
		if (str_starts(word, STR("--executable")))
			return false;
		edge |= str_eq_c(word, "--edge") || str_eq_c(word, "sse") || str_eq_c(word, "poll");
	}
	return edge;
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
