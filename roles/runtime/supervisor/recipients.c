/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/recipients.h"

#include <fcntl.h>
#include <stdio.h>

#include "roles/runtime/container/reaper.h"
#include "roles/runtime/supervisor/outcome.h"

#define PROC_TEXT_MAX 3072

struct relative {
	pid_t pid, parent;
	bool handles;
};

/* Empty if the process has ended. */
static void read_proc(pid_t pid, const char *name, char text[PROC_TEXT_MAX])
{
	(void)snprintf(text, PROC_TEXT_MAX, "/proc/%d/%s", (int)pid, name);
	AUTO_FD int fd = open(text, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, text, PROC_TEXT_MAX - 1) : 0;
	text[MAX(n, (ssize_t)0)] = '\0';
}

static uint64_t number_after(const char *status, const char *name, int base)
{
	const char *at = strstr(status, name);
	return at ? strtoull(at + strlen(name), NULL, base) : 0;
}

static struct relative relative_of(pid_t pid, pid_t init, int signo)
{
	char text[PROC_TEXT_MAX];
	read_proc(pid, "cmdline", text);
	bool is_shell = str_ends(str_of(text), STR("sh"));
	read_proc(pid, "status", text);
	uint64_t taken = number_after(text, "\nSigCgt:", 16) | number_after(text, "\nSigBlk:", 16);
	return (struct relative){
		.pid = pid,
		.parent = (pid_t)number_after(text, "\nPPid:", 10),
		.handles = pid != init && !is_shell && (taken >> (signo - 1) & 1),
	};
}

static int by_pid(const void *a, const void *b)
{
	return ((const struct relative *)a)->pid - ((const struct relative *)b)->pid;
}

/* The steps are counted, because reused ids could form a circle. */
static bool is_looked_after(const struct relative *r, const struct relative *all, size_t count)
{
	for (size_t steps = 0; r && steps < count; steps++) {
		r = bsearch(&(struct relative){ .pid = r->parent }, all, count, sizeof(*all),
			    by_pid);
		if (r && r->handles)
			return true;
	}
	return false;
}

size_t recipients_choose(pid_t *pids, size_t count, pid_t init, int signo)
{
	AUTO_FREE struct relative *all = xcalloc(count + 1, sizeof(*all));
	size_t left = 0;
	for (size_t i = 0; i < count; i++)
		all[i] = relative_of(pids[i], init, signo);
	qsort(all, count, sizeof(*all), by_pid);
	for (size_t i = 0; i < count; i++)
		if (!is_looked_after(&all[i], all, count))
			pids[left++] = all[i].pid;
	return left;
}

pid_t recipients_below_init(pid_t init)
{
	char name[32], text[PROC_TEXT_MAX];
	(void)snprintf(name, sizeof(name), "task/%d/children", (int)init);
	read_proc(init, name, text);
	long pid = strtol(text, NULL, 10);
	return pid > 0 ? (pid_t)pid : init;
}

bool recipients_would_die(pid_t pid, int signo)
{
	char text[PROC_TEXT_MAX];
	read_proc(pid, "status", text);
	return outcome_dies_of(str_of(text), signo);
}

void recipients_kill(const struct cgroup_host *h, const char *cgroup, pid_t first, bool is_session)
{
	const bool has_reaper = cgroup && is_session;
	if (has_reaper)
		reaper_kill_group(h, cgroup);
	else if (cgroup)
		cgroup_kill(h, cgroup);
	if (first > 0) /* it may not have joined its group yet */
		(void)kill(cgroup ? first : -first, has_reaper ? REAPER_CANCEL : SIGKILL);
}
