/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/old_consoles.h"

#include <ctype.h>
#include <dirent.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/runtime/container/reaper.h"

#define COPIERS_GROUP "/mesos/dump-" /* in the cgroup of all that a copier runs in a container */
#define PATIENCE_US   (20 * SEC)
#define CALM_US       SEC
#define LOOK_US       (200 * MSEC)

struct entered_processes {
	size_t consoles, reapers, others;
};

static bool proc_file_has(const char *pid, const char *file, const char *part)
{
	AUTO_FREE char *path = xasprintf("/proc/%s/%s", pid, file);
	AUTO_FREE char *text = NULL;
	return file_read(path, &text, &(struct err){ 0 }) == 0 && strstr(text, part);
}

static struct entered_processes count_entered(void)
{
	struct entered_processes found = { 0 };
	DIR *d = opendir("/proc");
	if (!d)
		return found;
	for (const struct dirent *entry; (entry = readdir(d));) {
		const char *pid = entry->d_name;
		if (!isdigit((unsigned char)pid[0]) || !proc_file_has(pid, "cgroup", COPIERS_GROUP))
			continue;
		if (proc_file_has(pid, "comm", "psql"))
			found.consoles++;
		else if (proc_file_has(pid, "comm", REAPER_OF_SESSION))
			found.reapers++;
		else
			found.others++;
	}
	(void)closedir(d);
	return found;
}

size_t old_consoles_count(void)
{
	const struct entered_processes now = count_entered();
	return now.reapers > 0 ? 0 : MAX(now.consoles, MIN(now.others, (size_t)1));
}

void old_consoles_await(size_t count)
{
	const int64_t end_us = time_now_us() + PATIENCE_US;
	int64_t busy_us = time_now_us();
	while (count > 0 && time_now_us() < MIN(end_us, busy_us + CALM_US)) {
		(void)usleep(LOOK_US);
		const struct entered_processes now = count_entered();
		if (now.consoles < count || now.others > 0)
			busy_us = time_now_us();
	}
}
