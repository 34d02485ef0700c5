/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/host/protect.h"

#include "net/base/log.h"
#include "net/linux/sysctl.h"
#include "roles/agent/host/gauges.h"

#define SPARED_BYTES (512 * MIB)
#define SPARED_PART  4 /* of the processes, and of a small machine's memory */
#define SHARE_PART   3 /* of the tasks' processes; so two instances that leak leave some too */

/* All containers share these tables, whose defaults end between 25 and 1,000 containers. */
static const struct {
	const char *path;
	int least;
} kernel_tables[] = {
	{ "/proc/sys/fs/aio-max-nr", 1048576 },              /* a MySQL takes 2,700 */
	{ "/proc/sys/fs/inotify/max_user_instances", 8192 }, /* one a container, with cgroup v2 */
	{ "/proc/sys/net/ipv4/neigh/default/gc_thresh2", 8192 },
	{ "/proc/sys/net/ipv4/neigh/default/gc_thresh3", 16384 },
};

static void limit(const struct agent *a, enum cgroup_ctl ctl, const char *v1_file,
		  const char *v2_file, int64_t value)
{
	AUTO_FREE char *text = xasprintf("%lld", (long long)value);
	struct err e = { 0 };
	if (cgroup_write(&a->cgroups, a->config.common.cgroup, ctl, v1_file, v2_file, text, &e) !=
	    0)
		LOG(WARN, "a limit for all tasks is missing", "limit=%s reason=%s", v2_file,
		    e.text);
}

void protect_host(const struct agent *a)
{
	const int64_t bytes = gauges_total_memory_bytes();
	if (!a->config.protect_host || !a->config.isolate || bytes == 0)
		return;
	for (size_t i = 0; i < ARRAY_LEN(kernel_tables); i++)
		sysctl_raise(kernel_tables[i].path, kernel_tables[i].least);
	int64_t pids = gauges_kernel_processes();
	limit(a, CGROUP_MEMORY, "memory.limit_in_bytes", "memory.max",
	      bytes - MIN(SPARED_BYTES, bytes / SPARED_PART));
	limit(a, CGROUP_PIDS, "pids.max", "pids.max", pids - pids / SPARED_PART);
	/* Half the default weight: on busy processors, the services get twice as much as all tasks. */
	limit(a, CGROUP_CPU, "cpu.shares", "cpu.weight", a->cgroups.v1[CGROUP_CPU][0] ? 512 : 50);
}

void protect_neighbours(const struct agent *a, dcos_ContainerLimits *l)
{
	if (!l || l->has_pids_max || !a->config.protect_host)
		return;
	const int64_t all =
		cgroup_read_number(&a->cgroups, a->config.common.cgroup, CGROUP_PIDS, "pids.max");
	l->pids_max = all / SHARE_PART;
	l->has_pids_max = l->pids_max > 0;
}
