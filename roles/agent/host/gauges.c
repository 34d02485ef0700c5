/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/host/gauges.h"

#include <sys/statvfs.h>

#include "net/base/file.h"
#include "roles/agent/disk_pulse.h"
#include "roles/mesos/supplies.h"

/* The number after the first `label` in a file of /proc. */
static int64_t kernel_number(const char *path, const char *label, int64_t fallback)
{
	AUTO_FREE char *text = NULL;
	const char *at = file_read(path, &text, NULL) == 0 ? strstr(text, label) : NULL;
	return at ? strtoll(at + strlen(label), NULL, 10) : fallback;
}

int64_t gauges_kernel_processes(void)
{
	const int64_t ids = kernel_number("/proc/sys/kernel/pid_max", "", INT32_MAX);
	const int64_t threads = kernel_number("/proc/sys/kernel/threads-max", "", INT32_MAX);
	return MIN(ids, threads);
}

int64_t gauges_available_memory_bytes(void)
{
	const int64_t kib = kernel_number("/proc/meminfo", "MemAvailable:", -1);
	return kib < 0 ? -1 : kib * KIB;
}

int64_t gauges_total_memory_bytes(void)
{
	return kernel_number("/proc/meminfo", "MemTotal:", 0) * KIB;
}

int64_t gauges_taken(const struct agent *a, const char *cgroup, protect_Supply_Kind kind)
{
	struct cgroup_usage usage;
	if (kind == protect_Supply_Kind_PROCESSES)
		return cgroup_read_number(&a->cgroups, cgroup, CGROUP_PIDS, "pids.current");
	cgroup_read_usage(&a->cgroups, cgroup, &usage);
	return usage.rss_bytes + usage.shared_bytes;
}

/* limit 0: the tasks have none. */
static protect_Supply within_tasks_limit(const struct agent *a, protect_Supply machine,
					 int64_t limit)
{
	if (limit <= 0)
		return machine;
	const int64_t left = limit - gauges_taken(a, a->config.common.cgroup, machine.kind);
	const protect_Supply tasks = { .kind = machine.kind,
				       .left = MAX(left, (int64_t)0),
				       .total = limit };
	return tasks.left < machine.left ? tasks : machine;
}

static protect_Supply read_processes(const struct agent *a)
{
	protect_Supply s = { .kind = protect_Supply_Kind_PROCESSES,
			     .total = gauges_kernel_processes() };
	const int64_t threads = kernel_number("/proc/loadavg", "/", 0);
	s.left = MAX(s.total - threads, (int64_t)0);
	if (!a->config.isolate)
		return s;
	return within_tasks_limit(
		a, s,
		cgroup_read_number(&a->cgroups, a->config.common.cgroup, CGROUP_PIDS, "pids.max"));
}

static protect_Supply read_memory(const struct agent *a)
{
	protect_Supply s = { .kind = protect_Supply_Kind_MEMORY,
			     .left = gauges_available_memory_bytes(),
			     .total = gauges_total_memory_bytes() };
	if (s.left < 0)
		return (protect_Supply){ .kind = s.kind };
	if (!a->config.isolate)
		return s;
	/* This figure is cheap, but includes cached files. */
	const struct cgroup_pulse tasks = cgroup_read_pulse(&a->cgroups, a->config.common.cgroup);
	const bool is_near = tasks.mem_bytes > tasks.mem_limit_bytes / 10 * 8;
	return within_tasks_limit(a, s, is_near ? tasks.mem_limit_bytes : 0);
}

static protect_Supply read_disk(const struct agent *a, protect_Supply_Kind kind)
{
	struct statvfs fs = { 0 };
	(void)statvfs(a->config.work_dir, &fs); /* else nothing is known */
	/* A file system that makes inodes as it needs them states none, or an absurd number. */
	const protect_Supply inodes = { .kind = protect_Supply_Kind_INODES,
					.left = (int64_t)MIN(fs.f_favail, (fsfilcnt_t)INT64_MAX),
					.total = (int64_t)MIN(fs.f_files, (fsfilcnt_t)INT64_MAX) };
	if (kind == protect_Supply_Kind_INODES)
		return inodes;
	/* A quota, or btrfs without room for metadata, refuses files while bytes seem free. */
	const bool is_full =
		disk_pulse_found_no_room(a) && supply_level(&inodes) != DISK_SPACE_NONE;
	return (protect_Supply){ .left = is_full ? 0 : (int64_t)(fs.f_bavail * fs.f_frsize),
				 .total = (int64_t)(fs.f_blocks * fs.f_frsize) };
}

protect_Supply gauges_read(const struct agent *a, protect_Supply_Kind kind)
{
	if (kind == protect_Supply_Kind_PROCESSES)
		return read_processes(a);
	return kind == protect_Supply_Kind_MEMORY ? read_memory(a) : read_disk(a, kind);
}
