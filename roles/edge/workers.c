/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/workers.h"

#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "net/base/arena.h"
#include "net/base/log.h"

#define WORKER_ENV "DCOS_EDGE_WORKER"        /* "NUMBER COUNT FD", from the first worker to the others */

unsigned edge_workers_for(const char *cpus, unsigned cores)
{
	double share = cpus ? strtod(cpus, NULL) : 1;
	unsigned count = 1;
	while (count < share && count < MIN(cores, (unsigned)EDGE_WORKERS_MAX))
		count++;
	return count;
}

static unsigned default_count(void)
{
	const char *cpus = getenv("MARATHON_APP_RESOURCE_CPUS");
	cpu_set_t set;
	bool known = sched_getaffinity(0, sizeof(set), &set) == 0;
	return edge_workers_for(cpus ? cpus : getenv("MARATHON_CONTAINER_RESOURCE_CPUS"),
				known ? (unsigned)CPU_COUNT(&set) : EDGE_WORKERS_MAX);
}

int edge_workers_share(struct edge_shared *s, unsigned wanted, struct err *e)
{
	const char *given = getenv(WORKER_ENV);
	uint64_t worker, count, fd;
	if (!given)
		return edge_shared_create(s, wanted > 0 ? wanted : default_count(), e);
	struct str rest = str_of(given);
	if (!str_u64(str_cut(&rest, ' '), &worker) || !str_u64(str_cut(&rest, ' '), &count) ||
	    !str_u64(rest, &fd) || worker >= count || count > EDGE_WORKERS_MAX || fd > INT32_MAX)
		return err_set(e, E_USAGE, WORKER_ENV " is for the edge's own use; unset it and use --workers");
	(void)prctl(PR_SET_NAME, "edge-worker");
	return edge_shared_join(s, (int)fd, (unsigned)worker, (unsigned)count, e);
}

static void on_exit_of(struct child *c, int status)
{
	struct edge_worker *one = container_of(c, struct edge_worker, child);
	struct edge_workers *w = one->all;
	bool by_signal = WIFSIGNALED(status);
	int number = by_signal ? WTERMSIG(status) : WEXITSTATUS(status);
	w->running--;
	if (number != (by_signal ? SIGTERM : 0)) {
		w->failed = true;
		LOG(ERROR, "a worker has failed, so the edge ends", "worker=%td %s=%d", one - w->others,
		    by_signal ? "signal" : "exit", number);
	}
	w->ended(w);
}

char **edge_workers_argv(struct arena *a, char **argv)
{
	size_t argc = 0;
	while (argv[argc])
		argc++;
	char **own = memcpy(arena_array(a, char *, argc + 1), argv, argc * sizeof(*argv));
	own[0] = arena_strdup(a, "dcos-lb");         /* selects the role, however this process was called */
	return own;
}

int edge_workers_start(struct edge_workers *w, struct loop *l, const struct edge_shared *s, char **argv,
		       struct edge_lines *lines, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct child_spec spec = CHILD_SPEC_INIT;
	int rc = 0;
	spec.argv = argv;
	spec.keep_fds = &s->fd;
	spec.keep_fd_count = 1;
	for (unsigned i = 1; s->worker == 0 && i < s->workers && rc == 0; i++) {
		w->others[i].all = w;
		(void)setenv(WORKER_ENV, arena_printf(&a, "%u %u %d", i, s->workers, s->fd), 1);
		rc = edge_lines_start(l, &w->others[i].child, &spec, &lines->fds[i], 1, on_exit_of, e);
		w->running += rc == 0;
	}
	(void)unsetenv(WORKER_ENV);
	return rc == 0 ? 0 : err_wrap(e, "start the edge's workers");
}

void edge_workers_stop(struct edge_workers *w)
{
	for (size_t i = 0; i < EDGE_WORKERS_MAX; i++)
		if (w->others[i].child.watch)
			(void)kill(w->others[i].child.pid, SIGTERM);
}

void edge_workers_fini(struct edge_workers *w)
{
	for (size_t i = 0; i < EDGE_WORKERS_MAX; i++)
		if (w->others[i].child.watch)
			child_forget(&w->others[i].child);
}
