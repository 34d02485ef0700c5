/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/metronome/run_quota.h"

#include "roles/master/iam/iam.h"
#include "roles/master/marathon/api/group_quota.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/usage.h"
#include "roles/mesos/task.h"

static int64_t disk_mb(const char *json, int64_t disk_milli)
{
	return usage_counts_all(json) ? disk_milli / 1000 : 0;
}

static bool is_live_task(const struct run *r, const char *task_id)
{
	const struct attempt *last = &r->attempts[r->attempt_count - 1];
	return cstr_eq(last->task_id, task_id) && !task_state_terminal(last->state);
}

static void add_running(const struct metronome *me, const char *group, struct group_quota *used)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	map_each(&me->tasks, entry) {
		const struct run *r = entry->value;
		const struct job_definition *d = r->definition;
		const char *path = job_run_path(&a, d->id, r->id);
		if (!is_live_task(r, entry->key) || !path_within(path, group))
			continue;
		used->cpus_milli += d->cpus_milli;
		used->mem_milli += d->mem_milli;
		used->disk_mb += disk_mb(d->json, d->disk_milli);
		used->instances++;
	}
}

void run_quota_register(struct metronome *me)
{
	if (me->master->marathon)
		me->master->marathon->add_runs = add_running;
}

static void take(struct group_quota *left, struct group_quota used)
{
	left->cpus_milli -= used.cpus_milli;
	left->mem_milli -= used.mem_milli;
	left->instances -= used.instances;
	left->disk_mb -= used.disk_mb;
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
	*left = quota;
	take(left, group_quota_used(q->me->master->marathon, group));
	(void)map_put_c(&q->left, group, left);
	return left;
}

const char *run_quota_exceeded(struct run_quotas *q, struct arena *a, const struct spec *s)
{
	for (const char *at = path_parent(a, s->id); !cstr_eq(at, "/"); at = path_parent(a, at)) {
		const struct group_quota *left = left_in(q, at);
		if (left && (left->cpus_milli < s->cpus_milli || left->mem_milli < s->mem_milli ||
			     left->instances < 1 ||
			     MAX(left->disk_mb, (int64_t)0) < disk_mb(s->json, s->disk_milli))) {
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
			take(entry->value,
			     (struct group_quota){ s->cpus_milli, s->mem_milli, 1,
						   .disk_mb = disk_mb(s->json, s->disk_milli) });
	}
}

void run_quotas_fini(struct run_quotas *q)
{
	map_each(&q->left, entry) {
		free(entry->value);
	}
	map_fini(&q->left);
}
