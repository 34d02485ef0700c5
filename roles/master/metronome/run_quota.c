/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/metronome/run_quota.h"

#include "roles/master/marathon/api/group_quota.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/mesos/task.h"
#include "store/cluster_id.h"

static void take(struct group_quota *left, int64_t cpus_milli, int64_t mem_milli)
{
	left->cpus_milli -= cpus_milli;
	left->mem_milli -= mem_milli;
	left->instances--;
}

static bool is_live_task(const struct run *r, const char *task_id)
{
	const struct attempt *last = &r->attempts[r->attempt_count - 1];
	return cstr_eq(last->task_id, task_id) && !task_state_terminal(last->state);
}

static void take_running(const struct metronome *me, const char *group, struct group_quota *left)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	map_each(&me->tasks, entry)
	{
		const struct run *r = entry->value;
		const struct job_definition *d = r->definition;
		if (is_live_task(r, entry->key) &&
		    path_within(job_run_path(&a, d->id, r->id), group))
			take(left, d->cpus_milli, d->mem_milli);
	}
}

const char *run_quota_exceeded(const struct metronome *me, struct arena *a, const struct spec *s)
{
	AUTO_TXN struct kv_txn *state = NULL;
	/* Older clusters have quotas that were chosen for their apps alone. */
	if (!cluster_id_has_safe_defaults(store_cluster_id(me->store)) ||
	    store_read(me->store, &state, NULL) != 0)
		return NULL;
	for (const char *at = path_parent(a, s->id); !cstr_eq(at, "/"); at = path_parent(a, at)) {
		struct group_quota quota;
		if (group_quota_get(state, at, &quota, NULL) != 0)
			continue;
		struct group_quota left = group_quota_left(me->master->marathon, at, &quota);
		take_running(me, at, &left);
		take(&left, s->cpus_milli, s->mem_milli);
		if (left.cpus_milli < 0 || left.mem_milli < 0 || left.instances < 0)
			return at;
	}
	return NULL;
}
