/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node agent-cleanup --state-dir DIR [--cgroup PATH]`: stops whatever a stopped agent left
 * running. Finds supervisors through the checkpoint. With --cgroup it also kills all processes
 * below that group, removes it and tears down the containers' networks.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "roles/agent/checkpoint.h"
#include "roles/agent/containers.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/network/forwarding.h"
#include "roles/roles.h"

#define CGROUP_TIMEOUT_US (30 * SEC)
#define EXECUTOR_TIMEOUT_US (5 * SEC)
#define GRACEFUL_TIMEOUT_US (20 * MINUTE)

struct cleanup_config {
	char *state_dir, *cgroup;
	bool graceful, bridges;
};
#define AT(field) offsetof(struct cleanup_config, field)
static const struct flag cleanup_flags[] = {
	/* name        type         field          default           min max env   help */
	{ "state-dir", FLAG_STRING, AT(state_dir), "/var/lib/dcos",  0, 0,   NULL, "state directory of the agent" },
	{ "cgroup",    FLAG_STRING, AT(cgroup),    NULL,             0, 0,   NULL, "the agent's cgroup, to be emptied and removed" },
	{ "graceful",  FLAG_BOOL,   AT(graceful),  "false",          0, 0,   NULL, "give the tasks their grace periods" },
	{ "bridges",   FLAG_BOOL,   AT(bridges),   "false",          0, 0,   NULL, "also remove the bridges and their packet rules" },
	FLAG_END,
};

struct executor_pids {
	pid_t *rows;
	size_t count;
	bool graceful;
};

static bool lives(const rec_CheckpointTask *row)
{
	int64_t ticks;
	return row->executor_pid > 0 && launch_start_ticks(row->executor_pid, &ticks) == 0 && ticks == row->executor_start_ticks;
}

/*
 * A supervisor stops its task and exits on SIGTERM. SIGURG, which those of older releases ignore,
 * takes the grace period away.
 */
static bool end_executor(void *arg, struct str key UNUSED, struct str value)
{
	struct executor_pids *p = arg;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_CheckpointTask row;
	struct err e = { 0 };
	if (pb_read(&arena, rec_CheckpointTask_fields, value, &row, &e) != 0 || !lives(&row) || kill(row.executor_pid, SIGTERM) != 0)
		return true;
	if (!p->graceful)
		(void)kill(row.executor_pid, SIGURG);
	ARRAY_GROW_ONE(p->rows, p->count);
	p->rows[p->count++] = row.executor_pid;
	return true;
}

/* Waits for the supervisors and kills the remaining ones, whose programs die with them. */
static void wait_for(const struct executor_pids *p)
{
	int64_t end = time_now_us() + (p->graceful ? GRACEFUL_TIMEOUT_US : EXECUTOR_TIMEOUT_US);
	for (size_t i = 0; i < p->count; i++) {
		while (kill(p->rows[i], 0) == 0 && time_now_us() < end)
			(void)nanosleep(&(struct timespec){ .tv_nsec = 5000000 }, NULL);
		(void)kill(p->rows[i], SIGKILL);
	}
}

static int end_executors(const char *state_dir, bool graceful, struct err *e)
{
	static const struct kv_table *const tables[] = { &checkpoint_agent_table, &checkpoint_task_table, NULL };
	struct kv_options o = { .read_only = true, .tables = tables };
	AUTO_FREE char *dir = xasprintf("%s/checkpoint", state_dir);
	struct executor_pids pids = { .graceful = graceful };
	struct kv *kv;
	if (access(dir, F_OK) != 0)
		return 0;
	int rc = kv_open(dir, &o, &kv, e);
	if (rc != 0)
		return rc;
	struct kv_txn *txn = NULL;
	rc = kv_begin(kv, false, &txn, e);
	if (rc == 0)
		rc = kv_each(txn, &checkpoint_task_table, STR(""), end_executor, &pids, e);
	kv_abort(txn);
	kv_close(kv);
	wait_for(&pids);
	free(pids.rows);
	return rc;
}

int agent_cleanup_main(int argc, char **argv)
{
	static const struct flag *const tables[] = { cleanup_flags, NULL };
	struct cleanup_config c = { 0 };
	struct cgroup_host h;
	struct err e = { 0 };
	int argi;
	int rc = flag_parse(tables, &c, argc - 1, argv + 1, false, &argi, &e);
	if (rc == 0)
		rc = end_executors(c.state_dir, c.graceful, &e);
	if (rc == 0 && c.cgroup)
		rc = cgroup_detect("/proc/self/mountinfo", &h, &e);
	if (rc == 0 && c.cgroup)
		rc = cgroup_destroy(&h, c.cgroup, CGROUP_TIMEOUT_US, &e);
	AUTO_FREE char *run_dir = xasprintf("%s/run", c.state_dir);
	if (rc == 0 && c.cgroup)
		rc = network_clear(run_dir, &e);
	if (rc == 0 && c.bridges)
		rc = forwarding_end(run_dir, &e);
	if (rc != 0)
		return node_die("agent-cleanup", &e);
	return 0;
}
