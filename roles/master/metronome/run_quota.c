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
	map_each(&me->tasks, entry) {
		const struct run *r = entry->value;
		const struct job_definition *d = r->definition;
		if (is_live_task(r, entry->key) &&
		    path_within(job_run_path(&a, d->id, r->id), group))
			take(left, d->cpus_milli, d->mem_milli);
	}
}

/* NULL: the group has no quota. Reads all apps, once for each group that has one. */
static struct group_quota *left_in(struct run_quotas *q, const char *group)
{
	struct group_quota quota, *left = map_find_c(&q->left, group);
	AUTO_TXN struct kv_txn *state = NULL;
	if (left || store_read(q->me->store, &state, NULL) != 0 ||
	    group_quota_get(state, group, &quota, NULL) != 0)
		return left;
	left = xcalloc(1, sizeof(*left));
	*left = group_quota_left(q->me->master->marathon, group, &quota);
	take_running(q->me, group, left);
	(void)map_put_c(&q->left, group, left);
	return left;
}

const char *run_quota_exceeded(struct run_quotas *q, struct arena *a, const struct spec *s)
{
	/* Older clusters have quotas that were chosen for their apps alone. */
	if (!cluster_id_has_safe_defaults(store_cluster_id(q->me->store)))
		return NULL;
	for (const char *at = path_parent(a, s->id); !cstr_eq(at, "/"); at = path_parent(a, at)) {
		const struct group_quota *left = left_in(q, at);
		if (left && (left->cpus_milli < s->cpus_milli || left->mem_milli < s->mem_milli ||
			     left->instances < 1)) {
			q->exceeded = true;
			return at;
		}
	}
	return NULL;
}

void run_quota_take(struct run_quotas *q, const struct spec *s)
{
	map_each(&q->left, entry) {
		if (path_within(s->id, entry->key))
			take(entry->value, s->cpus_milli, s->mem_milli);
	}
}

void run_quotas_fini(struct run_quotas *q)
{
	map_each(&q->left, entry) {
		free(entry->value);
	}
	map_fini(&q->left);
}
