/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim [-v] [store | zookeeper | mesos | lost | jobs | planned | projects | team | failover] [FROM-TO]:
 * runs of simulated clusters (tests/sim/sim.h, mesos.h), one process a seed, two
 * at a time. Prints the stories of those that fail, then how much happened in all. $SIM_SEEDS, else 1-600 for the store, 1-100 for ZooKeeper,
 * 1-200 for Mesos, 1-60 for machines that stop answering (mesos_lost.c), 1-6 for scheduled jobs (mesos_jobs.c),
 * and 1-300 for drains and releases of one app (planned.c) and of whole projects (projects.c),
 * 1-100 for several people who change a project (team.c), and 1-600 for a database with a standby (failover.c).
 */
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "tests/sim/failover.h"
#include "tests/sim/mesos.h"
#include "tests/sim/planned.h"

#define SEED_SECONDS_MAX 120
#define WORKERS 2

struct suite {
	const char *name, *operations, *terms;
	unsigned long long seeds;            /* when nothing is said */
	unsigned long long most;             /* of a range that is for all suites: it takes longer than others; 0: any number */
	void (*run)(uint64_t seed, struct chaos_figures *out);
};

static void run_store(uint64_t seed, struct chaos_figures *out) { chaos_run(&sim_store, seed, out); }
static void run_zookeeper(uint64_t seed, struct chaos_figures *out) { chaos_run(&sim_zookeeper, seed, out); }

static const struct suite suites[] = {
	{ "store", "operations", "terms", 600, 0, run_store },
	{ "zookeeper", "operations", "terms", 100, 0, run_zookeeper },
	{ "mesos", "tasks", "leaders", 200, 0, mesos_run },
	{ "lost", "machines", "leaders", 60, 0, lost_run },
	{ "jobs", "due times", "terms", 6, 50, jobs_run },
	{ "planned", "tasks", "leaders", 300, 0, planned_run },
	{ "projects", "tasks", "leaders", 300, 0, projects_run },
	{ "team", "releases", "leaders", 100, 0, team_run },
	{ "failover", "commits", "leaders", 600, 0, failover_run },
};

struct worker {
	pid_t pid;
	uint64_t seed;
	int out;
};

static struct chaos_figures *figures;    /* shared, one a worker */

static void begin(const struct suite *suite, struct worker *w, size_t slot, uint64_t seed)
{
	w->seed = seed;
	w->out = memfd_create("sim-output", 0);
	fflush(NULL);
	w->pid = fork();
	if (w->pid != 0)
		return;
	(void)dup2(w->out, STDOUT_FILENO);
	if (!getenv("SIM_VERBOSE"))
		(void)dup2(w->out, STDERR_FILENO);
	log_set_level(LOG_ERROR);
	(void)alarm(SEED_SECONDS_MAX);
	sim_clear_dirs(getpid());
	suite->run(seed, &figures[slot]);
	_exit(0);
}

static void show(int fd)
{
	char chunk[4096];
	off_t at = 0;
	for (ssize_t n; (n = pread(fd, chunk, sizeof(chunk), at)) > 0; at += n)
		(void)fwrite(chunk, 1, (size_t)n, stdout);
}

/* Did it end well? */
static bool end(const struct suite *suite, struct worker *w, int status)
{
	bool ok = WIFEXITED(status) && WEXITSTATUS(status) == 0;
	if (!ok) {
		show(w->out);
		if (WIFSIGNALED(status))
			printf("seed %llu: ended by signal %d (%s)\nreplay: make sim SIM=%s SEEDS=%llu-%llu V=1\n", (unsigned long long)w->seed,
			       WTERMSIG(status), WTERMSIG(status) == SIGALRM ? "it took too long" : strsignal(WTERMSIG(status)), suite->name,
			       (unsigned long long)w->seed, (unsigned long long)w->seed);
	}
	(void)close(w->out);
	sim_clear_dirs(w->pid);
	w->pid = 0;
	return ok;
}

static void add(struct chaos_figures *sum, const struct chaos_figures *one)
{
	sum->events += one->events;
	sum->operations += one->operations;
	sum->crashes += one->crashes;
	sum->leaders += one->leaders;
}

/* Did all of them end well? */
static bool run(const struct suite *suite, unsigned long long from, unsigned long long to)
{
	struct worker workers[WORKERS] = { 0 };
	struct chaos_figures sum = { 0 };
	unsigned long long next = from, running = 0, failed = 0;
	int64_t start = time_now_us();
	while (next <= to || running > 0) {
		for (size_t i = 0; i < WORKERS; i++)
			if (!workers[i].pid && next <= to) {
				begin(suite, &workers[i], i, next++);
				running++;
			}
		int status;
		pid_t pid = wait(&status);
		for (size_t i = 0; i < WORKERS; i++) {
			if (workers[i].pid != pid)
				continue;
			bool ok = end(suite, &workers[i], status);
			running--;
			failed += !ok;
			if (ok)
				add(&sum, &figures[i]);
		}
	}
	printf("%s sim.%s_seeds_%llu_to_%llu\n", failed ? "not ok" : "ok", suite->name, from, to);
	printf("    %llu runs in %lld s: %llu events, %llu %s, %llu restarts, %llu %s; %llu failed\n", to - from + 1,
	       (long long)((time_now_us() - start) / SEC), (unsigned long long)sum.events, (unsigned long long)sum.operations, suite->operations,
	       (unsigned long long)sum.crashes, (unsigned long long)sum.leaders, suite->terms, failed);
	return failed == 0;
}

int main(int argc, char **argv)
{
	unsigned long long from = 1, to = 0;
	int passed = 0, failed = 0;
	const char *seeds = getenv("SIM_SEEDS"), *only = NULL;
	for (int i = 1; i < argc; i++)
		if (argv[i][0] >= '0' && argv[i][0] <= '9')
			seeds = argv[i];
		else if (strcmp(argv[i], "-v") != 0)
			only = argv[i];
	if (seeds && seeds[0] && (sscanf(seeds, "%llu-%llu", &from, &to) != 2 || from == 0 || from > to)) {
		fprintf(stderr, "usage: sim [-v] [store | zookeeper | mesos | lost | jobs | planned | projects | team | failover] [FROM-TO]\n");
		return 2;
	}
	figures = mmap(NULL, sizeof(*figures) * WORKERS, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	for (size_t i = 0; i < ARRAY_LEN(suites); i++) {
		if (only && strcmp(only, suites[i].name) != 0)
			continue;
		unsigned long long last = to ? to : suites[i].seeds;
		if (!only && suites[i].most > 0)
			last = MIN(last, from + suites[i].most - 1);
		bool ok = run(&suites[i], from, last);
		passed += ok;
		failed += !ok;
	}
	printf("%d passed, %d failed\n", passed, failed);
	return failed > 0 || passed == 0;
}
