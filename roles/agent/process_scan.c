/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/process_scan.h"

#include <ctype.h>
#include <dirent.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>

#include "net/base/read_whole.h"
#include "roles/data/databases.h"
#include "roles/mesos/dev_servers.h"
#include "roles/runtime/container/paths.h"

#define PROCESSES_MAX 200 /* servers are among the first */
#define COMMAND_BYTES 1024

static bool has_own(pid_t pid, const char *namespace)
{
	AUTO_FREE char *theirs = xasprintf("/proc/%d/ns/%s", (int)pid, namespace);
	AUTO_FREE char *ours = xasprintf("/proc/self/ns/%s", namespace);
	struct stat a, b;
	return stat(theirs, &a) == 0 && stat(ours, &b) == 0 && a.st_ino != b.st_ino;
}

/* The container's own /proc lists exactly its processes. */
static DIR *open_processes(pid_t pid)
{
	AUTO_FREE char *root = xasprintf("/proc/%d/root", (int)pid);
	AUTO_FD int root_fd = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int fd = paths_open(root_fd, "/proc", O_RDONLY | O_DIRECTORY);
	struct statfs fs;
	const bool is_proc = fstatfs(fd, &fs) == 0 && fs.f_type == PROC_SUPER_MAGIC;
	DIR *d = is_proc && has_own(pid, "pid") ? fdopendir(fd) : NULL;
	if (d)
		(void)MOVE_FD(fd);
	return d;
}

static void examine(int proc_fd, const char *pid, struct process_findings *out)
{
	AUTO_FREE char *path = xasprintf("%s/cmdline", pid);
	AUTO_FD int fd = paths_open_plain(proc_fd, path, O_RDONLY);
	char command[COMMAND_BYTES];
	const ssize_t n = read(fd, command, sizeof(command) - 1);
	if (n <= 0)
		return;
	for (ssize_t i = 0; i < n; i++)
		command[i] = command[i] ? command[i] : ' ';
	command[n] = '\0';
	out->has_database |= databases_by_command(str_of(command)) != NULL;
	if (!out->development_server)
		out->development_server = dev_server_in(command);
}

/* The file has a line of names for each protocol, and then a line of values. */
static int64_t tcp_counter(struct str snmp, const char *name)
{
	struct str names = { 0 };
	while (snmp.len > 0 && !str_starts(names, STR("Tcp: ")))
		names = str_cut(&snmp, '\n');
	for (struct str values = str_cut(&snmp, '\n'); names.len > 0 && values.len > 0;) {
		const struct str value = str_cut(&values, ' ');
		int64_t count;
		if (str_eq_c(str_cut(&names, ' '), name) && str_i64(value, &count))
			return count;
	}
	return -1;
}

/*
 * A connection within the container, such as a health check's, counts as opened on both sides. A
 * connection that the container opens to another hides one client, but rarely all of them for long.
 */
bool process_scan_has_clients(struct str snmp)
{
	const int64_t accepted = tcp_counter(snmp, "PassiveOpens");
	const int64_t opened = tcp_counter(snmp, "ActiveOpens") - tcp_counter(snmp, "AttemptFails");
	return accepted < 0 || accepted > MAX(opened, (int64_t)0) ||
	       tcp_counter(snmp, "CurrEstab") != 0;
}

struct process_findings process_scan(pid_t first_pid)
{
	AUTO_FREE char *path = xasprintf("/proc/%d/net/snmp", (int)first_pid);
	AUTO_BUF struct buf snmp = { .max = MIB };
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct process_findings out = { .has_had_clients =
						!has_own(first_pid, "net") ||
						read_whole(fd, &snmp) != 0 ||
						process_scan_has_clients(buf_view(&snmp)) };
	DIR *d = open_processes(first_pid);
	int count = 0;
	for (const struct dirent *de; d && count < PROCESSES_MAX && (de = readdir(d));) {
		if (!isdigit((unsigned char)de->d_name[0]))
			continue;
		examine(dirfd(d), de->d_name, &out);
		count++;
	}
	if (d)
		(void)closedir(d);
	return out;
}
