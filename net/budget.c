/* SPDX-License-Identifier: Apache-2.0 */
#include "net/budget.h"

#include <fcntl.h>
#include <sys/sysinfo.h>

#include "net/base/file.h"
#include "net/limits.h"

#define NOMINAL_BYTES ((size_t)(256 * MIB)) /* without a limit */
/*
 * The n-th stream gets 1/(PARTS * n) of the budget and keeps it when more come. With the bounds of
 * a share, that series adds up to 5/PARTS, and a stream can hold twice its share.
 */
#define PARTS         64
#define LEAST_BYTES   (8 * MIB) /* with less, an idle process would refuse all work */
#define MEASURES      128       /* per budget's worth of work */
#define TIGHT_PERCENT 75
#define SPENT_PERCENT 88

static thread_local struct {
	size_t limit; /* 0: none */
	unsigned processes;
	size_t counts[BUDGET_USERS];
	size_t reserved;
	size_t unmeasured; /* bytes of work since `level` was found */
	enum budget_level level;
	int own_fd, cgroup_fd; /* statm and memory.stat; -1: missing */
} budget;

/* ---- the limit ---- */

/* The path of a file of this process' cgroup (version 2), or NULL. */
static char *cgroup_file(const char *name)
{
	AUTO_FREE char *lines = NULL;
	const char *own =
		file_read("/proc/self/cgroup", &lines, NULL) == 0 ? strstr(lines, "0::/") : NULL;
	return own ? xasprintf("/sys/fs/cgroup%.*s/%s", (int)strcspn(own + 3, "\n"), own + 3, name)
		   : NULL;
}

void budget_limit(uint64_t bytes, unsigned processes)
{
	AUTO_FREE char *max_path = cgroup_file("memory.max"),
		       *stat_path = cgroup_file("memory.stat"), *max = NULL;
	const uint64_t of_cgroup =
		max_path && file_read(max_path, &max, NULL) == 0 ? strtoull(max, NULL, 10) : 0;
	struct sysinfo machine = { 0 };
	(void)sysinfo(&machine); /* fails only for a bad address */
	if (bytes == 0)
		bytes = of_cgroup > 0 ? of_cgroup
				      : (uint64_t)machine.totalram * machine.mem_unit / 2;
	budget.limit = MAX(bytes / processes, (uint64_t)LEAST_BYTES);
	budget.processes = processes;
	budget.own_fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
	budget.cgroup_fd = of_cgroup > 0 && stat_path ? open(stat_path, O_RDONLY | O_CLOEXEC) : -1;
}

bool budget_is_limited(void)
{
	return budget.limit > 0;
}
size_t budget_bytes(void)
{
	return budget.limit > 0 ? budget.limit : NOMINAL_BYTES;
}

/* ---- shares ---- */

void budget_count(enum budget_user user, bool more)
{
	budget.counts[user] += more ? 1 : SIZE_MAX;
}

size_t budget_share(enum budget_user user)
{
	/* A receive buffer must hold several packets. */
	const size_t least = budget.limit == 0        ? 32 * KIB
			     : user == BUDGET_SOURCES ? 8 * KIB
						      : 4 * KIB;
	size_t share = LIMIT_STREAM_HIGH_BYTES;
	while (share > least && (share * budget.counts[user] > budget_bytes() / PARTS ||
				 budget.level != BUDGET_AMPLE))
		share /= 2;
	return share;
}

bool budget_is_crowded(void)
{
	return budget_share(BUDGET_WRITERS) < LIMIT_STREAM_HIGH_BYTES / 2;
}

size_t budget_unreserved(void)
{
	return budget_bytes() / 4 - budget.reserved;
}

bool budget_reserve(size_t bytes)
{
	if (bytes > budget_unreserved() || budget_level(bytes) != BUDGET_AMPLE)
		return false;
	budget.reserved += bytes;
	return true;
}

void budget_release(size_t bytes)
{
	budget.reserved -= bytes;
}

/* ---- what is really used ---- */

static uint64_t own_bytes(void)
{
	char text[128] = "", *at = text;
	if (pread(budget.own_fd, text, sizeof(text) - 1, 0) <= 0)
		return 0;
	at += strcspn(at, " ");
	const uint64_t resident = strtoull(at, &at, 10), of_files = strtoull(at, NULL, 10);
	return (resident - of_files) * (uint64_t)getpagesize();
}

/* This process' part of what its cgroup cannot reclaim. That includes the buffers of sockets. */
static uint64_t cgroup_bytes(void)
{
	static const char *const rows[] = { "\nanon ", "\nsock ", "\nslab_unreclaimable " };
	char text[2048] = "\n";
	uint64_t sum = 0;
	if (budget.cgroup_fd < 0 || pread(budget.cgroup_fd, text + 1, sizeof(text) - 2, 0) <= 0)
		return 0;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *row = strstr(text, rows[i]);
		sum += row ? strtoull(row + strlen(rows[i]), NULL, 10) : 0;
	}
	return sum / budget.processes;
}

enum budget_level budget_level(size_t bytes)
{
	if (budget.limit == 0)
		return BUDGET_AMPLE;
	budget.unmeasured += bytes;
	if (budget.level != BUDGET_SPENT && budget.unmeasured < budget.limit / MEASURES)
		return budget.level;
	const uint64_t own = own_bytes(), of_cgroup = cgroup_bytes(),
		       percent = MAX(own, of_cgroup) * 100 / budget.limit;
	budget.unmeasured = 0;
	budget.level = percent >= SPENT_PERCENT   ? BUDGET_SPENT
		       : percent >= TIGHT_PERCENT ? BUDGET_TIGHT
						  : BUDGET_AMPLE;
	return budget.level;
}
