/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Control groups of containers: v1, hybrid (v1 controllers plus a cgroup2 tree without controllers)
 * and v2. Every function takes the container's path ("/dcos/c1/a1/<container id>"), which is the
 * same in each hierarchy. In hybrid mode a container joins all v1 hierarchies that we use and also
 * cgroup2, where eBPF programs look it up.
 * Does blocking I/O on kernel file systems only, and keeps no state besides struct cgroup_host.
 */
#pragma once

#include <sys/types.h>

#include "net/base/buf.h"
#include "net/base/err.h"

enum cgroup_ctl { CGROUP_CPU, CGROUP_CPUACCT, CGROUP_MEMORY, CGROUP_PIDS, CGROUP_FREEZER, CGROUP_DEVICES, CGROUP_CPUSET, CGROUP_IO, CGROUP_CTL_COUNT };
#define CGROUP_HIERARCHIES_MAX (CGROUP_CTL_COUNT + 1)

/* The host's cgroup mount points; "" if not mounted. */
struct cgroup_host {
	char v1[CGROUP_CTL_COUNT][256];
	char v2[256], v2_options[128];      /* mount point, and options without "rw" */
	bool v2_has[CGROUP_CTL_COUNT];      /* controller is available in cgroup2 */
};

#define CGROUP_MEM_MIN (32 * MIB)           /* minimum per task, as in Mesos */

struct cgroup_usage {
	double user_secs, system_secs, throttled_secs;
	int64_t periods, throttled;
	int64_t mem_bytes, mem_limit_bytes, mem_max_bytes, rss_bytes, cache_bytes, mapped_bytes;
	int64_t shared_bytes;            /* shared memory and tmpfs: in cache_bytes, but not reclaimable */
	int64_t processes, threads;
};

/* These figures change when a cgroup runs, loses memory or gets a new memory limit. */
struct cgroup_pulse {
	int64_t cpu_time;                   /* in the hierarchy's finest unit; 0: unknown */
	int64_t mem_bytes, mem_limit_bytes;
};

/* Parses a mountinfo file ("/proc/self/mountinfo") and inspects its cgroup hierarchies. */
int cgroup_detect(const char *mountinfo_path, struct cgroup_host *out, struct err *e);
bool cgroup_present(const struct cgroup_host *h);            /* enough to confine and track containers */
/* Returns the mount points of the hierarchies that every container joins, borrowed from h. */
size_t cgroup_hierarchies(const struct cgroup_host *h, const char *out[CGROUP_HIERARCHIES_MAX]);

/* Creates the group and its parents in every hierarchy, without limits. It may already exist. */
int cgroup_create(const struct cgroup_host *h, const char *path, struct err *e);
/* Sets the hard memory limit. Call before the program starts. */
int cgroup_limit_memory(const struct cgroup_host *h, const char *path, int64_t bytes, struct err *e);
/* Sets the soft limit: memory above it is reclaimed first under pressure. No-op with cgroup v2. */
int cgroup_limit_memory_softly(const struct cgroup_host *h, const char *path, int64_t bytes, struct err *e);
/*
 * Copies the memory limit and CPU quota from an ancestor group. The effective limits do not change,
 * but programs that read their own group's limits, such as a JVM, now find them.
 */
void cgroup_copy_limits(const struct cgroup_host *h, const char *path, const char *from);
/*
 * Sets the CPU shares (a hundredth if `yields`) and, with cfs, a quota. Call once the program runs,
 * so that mounting and exec are not throttled.
 */
int cgroup_limit_cpu(const struct cgroup_host *h, const char *path, int64_t cpus_milli, bool cfs, bool yields, struct err *e);
/*
 * Moves this process into the group in every hierarchy. Without cgroup_favor_moves this takes about
 * 10 ms unless another process moved recently, because the kernel waits for all CPUs.
 */
int cgroup_join(const struct cgroup_host *h, const char *path, struct err *e);

/*
 * Enables cgroup2's favordynmods option (Linux 6.0). Moves between groups then take well under a
 * millisecond, host-wide and in all hierarchies; fork and exit cost a little more. Errors are
 * harmless.
 */
int cgroup_favor_moves(const struct cgroup_host *h, struct err *e);

/* Creates the group in an optional hierarchy (v1's blkio) and moves pid into it. */
int cgroup_add(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, pid_t pid, struct err *e);
/*
 * Writes to the group's v1_file or v2_file, by cgroup version. If that name is NULL, fails with an
 * E_UNSUPPORTED error that names the setting.
 */
int cgroup_write(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, const char *v1_file, const char *v2_file,
		 const char *text, struct err *e);
/* Reads a file that has one name in both cgroup versions. 0 if it is missing or says "max". */
int64_t cgroup_read_number(const struct cgroup_host *h, const char *path, enum cgroup_ctl ctl, const char *file);

/* Lists the processes directly in the group; the caller frees *out. A missing group has none. */
size_t cgroup_pids(const struct cgroup_host *h, const char *path, pid_t **out);
/*
 * Sends SIGKILL once to all processes in the group and below, including concurrent forks. The
 * caller then waits and checks again.
 */
void cgroup_kill(const struct cgroup_host *h, const char *path);
bool cgroup_empty(const struct cgroup_host *h, const char *path);      /* includes subgroups; true if missing */
/* Removes the group and its subgroups everywhere, if they exist. E_BUSY: processes remain. */
int cgroup_remove(const struct cgroup_host *h, const char *path, struct err *e);
/* Kills, waits and removes, for programs without an event loop. E_TIMEOUT names the group. */
int cgroup_destroy(const struct cgroup_host *h, const char *path, int64_t timeout_us, struct err *e);
/* Calls fn once for the name of each child group of `path` in any hierarchy. */
void cgroup_each_child(const struct cgroup_host *h, const char *path, void (*fn)(void *arg, const char *name), void *arg);

/* Returns a descriptor that becomes readable when the group hits its memory limit, or -1. */
int cgroup_watch_oom(const struct cgroup_host *h, const char *path);
int64_t cgroup_oom_kills(const struct cgroup_host *h, const char *path);
void cgroup_read_usage(const struct cgroup_host *h, const char *path, struct cgroup_usage *out);
/* The same in two steps. */
struct cgroup_pulse cgroup_read_pulse(const struct cgroup_host *h, const char *path);
void cgroup_read_rest(const struct cgroup_host *h, const char *path, const struct cgroup_pulse *pulse,
		      struct cgroup_usage *out);
/* Appends the text of memory.stat, for the message about a task that exceeded its limit. */
void cgroup_memory_stat(const struct cgroup_host *h, const char *path, struct buf *out);

/* Convert a CPU amount to cgroup values by Mesos' rules. Pure. */
int64_t cgroup_cpu_shares(int64_t cpus_milli, bool yields);
int64_t cgroup_cpu_quota_us(int64_t cpus_milli);             /* per CGROUP_CPU_PERIOD_US */
int64_t cgroup_cpu_weight(int64_t cpus_milli, bool yields);  /* cgroup v2's scale, 1 to 10000 */
#define CGROUP_CPU_PERIOD_US 100000
