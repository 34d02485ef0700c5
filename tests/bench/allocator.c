/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the allocator costs, in CPU time of this process: others on the machine do not count.
 *
 *   allocator tasks AGENTS                  tasks of 1 CPU with a port, placed on all there is room for, ended at random and placed again
 *                                           by ten frameworks in five roles; prints "TASKS-A-SECOND"
 *   allocator decline AGENTS FRAMEWORKS [ROUNDS]
 *                                           Mesos' DeclineOffers benchmark: all agents are offered, every offer is declined for ever;
 *                                           prints "ADD-MS ROUND-MS WORST-MS ONE-AGENT-US HEAP-BYTES": adding all agents, the median and
 *                                           the worst round, a run after one agent changed, memory an agent takes
 */
#include <stdio.h>
#include <time.h>

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "roles/master/mesos/allocator/allocator.h"

static int64_t cpu_us(void)
{
	struct timespec t;
	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return t.tv_sec * SEC + t.tv_nsec / 1000;
}

static long private_bytes(void)
{
	char line[128];
	long kib = 0;
	FILE *f = fopen("/proc/self/smaps_rollup", "re");
	while (f && fgets(line, sizeof(line), f))
		if (strncmp(line, "Private_Dirty:", 14) == 0)
			kib = strtol(line + 14, NULL, 10);
	if (f)
		(void)fclose(f);
	return kib * 1024;
}

static struct resource_set resource_set_of(struct resources r)
{
	struct resource_set p = { 0 };
	resource_set_put(&p, "*", &r);
	return p;
}

static uint32_t add_framework(struct allocator *a, long number, const char *role)
{
	AUTO_FREE char *name = xasprintf("framework-%05ld", number);
	uint32_t fw = allocator_framework_add(a, name, 0);
	allocator_framework_roles(a, fw, &role, 1);
	allocator_framework_activate(a, fw, true);
	return fw;
}

/* ---- tasks ---- */

#define SLOTS 32
#define TURNS 40

struct slot { uint32_t fw; const char *role; };    /* role NULL: no task */

static long place(struct allocator *a, struct slot (*slots)[SLOTS], int64_t now_us)
{
	struct alloc_offer o;
	long placed = 0;
	allocator_run(a, now_us);
	while (allocator_next(a, &o)) {
		for (int i = 0; i < SLOTS; i++)
			if (!slots[o.agent][i].role) {
				slots[o.agent][i] = (struct slot){ o.framework, o.role };
				placed++;
			}
		resource_set_fini(&o.r);
	}
	return placed;
}

static void tasks(long agents)
{
	static const char *const roles[] = { "*", "eng", "eng/dev", "ops", "web" };
	struct range all = { 31000, 31000 + SLOTS - 1 };
	struct slot (*slots)[SLOTS] = xcalloc((size_t)agents, sizeof(*slots));
	struct allocator *a = allocator_new();
	struct resource_set total = resource_set_of((struct resources){ SLOTS * 1000, SLOTS * 2048000LL, .ports = &all, .port_count = 1 }), task[SLOTS];
	struct rnd rnd;
	long placed = 0;
	rnd_seed(&rnd, 1);
	for (int i = 0; i < SLOTS; i++) {
		struct range port = { 31000 + (uint64_t)i, 31000 + (uint64_t)i };
		task[i] = resource_set_of((struct resources){ 1000, 2048000, .ports = &port,
							      .port_count = 1 });
	}
	for (long i = 0; i < 10; i++)
		(void)add_framework(a, i, roles[i % 5]);
	for (long i = 0; i < agents; i++)
		(void)allocator_agent_add(a, &total);
	int64_t begin = cpu_us();
	for (int turn = 0; turn < TURNS; turn++) {
		placed += place(a, slots, turn * SEC);
		for (uint32_t i = 0; i < agents; i++)
			for (int k = 0; k < SLOTS; k++)
				if (rnd_below(&rnd, 4) == 0) {
					allocator_recover(a, slots[i][k].fw, slots[i][k].role, i, &task[k], 0, turn * SEC);
					slots[i][k].role = NULL;
				}
	}
	(void)printf("%.0f\n", (double)placed * 1e6 / (double)(cpu_us() - begin));
}

/* ---- declined offers ---- */

static int by_size(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
	return x < y ? -1 : x > y;
}

static int64_t run_us(struct allocator *a, long want)
{
	int64_t begin = cpu_us();
	allocator_run(a, 0);
	int64_t us = cpu_us() - begin;
	struct alloc_offer o;
	long got = 0;
	for (; allocator_next(a, &o); got++) {
		allocator_recover(a, o.framework, o.role, o.agent, &o.r, ALLOC_REFUSE_MAX_US, 0);
		resource_set_fini(&o.r);
	}
	if (got != want)
		abort();
	return us;
}

/* All offers stand but one. */
static int64_t one_agent_us(struct allocator *a)
{
	struct alloc_offer first = { 0 }, o;
	allocator_run(a, 0);
	(void)allocator_next(a, &first);
	while (allocator_next(a, &o))
		resource_set_fini(&o.r);
	allocator_recover(a, first.framework, first.role, first.agent, &first.r, ALLOC_REFUSE_MAX_US, 0);
	resource_set_fini(&first.r);
	int64_t begin = cpu_us();
	allocator_run(a, 0);
	return cpu_us() - begin;
}

static void decline(long agents, long frameworks, long rounds)
{
	struct range all = { 31000, 32000 }, used[16];
	struct allocator *a = allocator_new();
	int64_t *us = xcalloc((size_t)rounds, sizeof(*us));
	for (uint64_t i = 0; i < ARRAY_LEN(used); i++)
		used[i] = (struct range){ 31000 + i * 60, 31020 + i * 60 };
	struct resource_set total = resource_set_of((struct resources){ 24000, 4096000, 4096000, .ports = &all, .port_count = 1 });
	struct resource_set taken = resource_set_of((struct resources){ 16000, 2014000, 1024000, .ports = used, .port_count = ARRAY_LEN(used) });
	for (long i = 0; i < frameworks; i++)
		(void)add_framework(a, i, "*");
	long bytes = private_bytes();
	int64_t begin = cpu_us();
	for (long i = 0; i < agents; i++)
		allocator_take(a, (uint32_t)(i % frameworks), "*", allocator_agent_add(a, &total), &taken);
	int64_t add_us = cpu_us() - begin;
	bytes = private_bytes() - bytes;
	for (long i = 0; i < rounds; i++)
		us[i] = run_us(a, agents);
	qsort(us, (size_t)rounds, sizeof(*us), by_size);
	(void)printf("%.1f %.1f %.1f %lld %ld\n", (double)add_us / 1000, (double)us[rounds / 2] / 1000, (double)us[rounds - 1] / 1000,
		     (long long)one_agent_us(a), bytes / agents);
}

int main(int argc, char **argv)
{
	if (argc == 3 && strcmp(argv[1], "tasks") == 0)
		tasks(strtol(argv[2], NULL, 10));
	else if (argc >= 4 && strcmp(argv[1], "decline") == 0)
		decline(strtol(argv[2], NULL, 10), strtol(argv[3], NULL, 10), argc > 4 ? strtol(argv[4], NULL, 10) : 20);
	else
		return 2;
	return 0;
}
