/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/volumes.h"

#include "roles/data/volume_names.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/operations.h"

static bool is_connected(const struct agent *a)
{
	return a && a->sm.state == AGENT_ACTIVE && a->conn && a->lost_us == 0;
}

static struct agent *find_connected(struct mesos *ms, const char *agent_id)
{
	struct agent *a = ms->model && agent_id ? agents_find(ms->model, agent_id) : NULL;
	return is_connected(a) ? a : NULL;
}

struct rpc_peer *mesos_volumes_peer(struct mesos *ms, const char *agent_id)
{
	const struct agent *a = find_connected(ms, agent_id);
	return a ? turn_peer(a->conn) : NULL;
}

bool mesos_volumes_all_connected(struct mesos *ms)
{
	list_each(&ms->model->agent_list, it)
		if (!is_connected(list_entry(it, struct agent, link)))
			return false;
	return true;
}

bool mesos_volumes_absence(struct mesos *ms, const char *agent_id, struct agent_absence *out)
{
	const struct agent *a = agents_find(ms->model, agent_id);
	if (a)
		*out = (struct agent_absence){ .ip = a->ip,
					       .key = a->key,
					       .from_backup = a->from_backup,
					       .lost = a->lost_us != 0 ||
						       a->sm.state == AGENT_UNREACHABLE };
	else
		*out = (struct agent_absence){ .gone = agents_gone_us(ms->model, agent_id) != 0 };
	return a || out->gone;
}

static bool is_called(const struct agent *a, const char *word)
{
	return cstr_eq(a->id, word) || cstr_eq(a->ip, word) || cstr_eq(a->node, word) ||
	       cstr_eq(a->info->hostname, word) || cstr_eq(a->public_ip, word);
}

bool mesos_volumes_knows_agent(struct mesos *ms, const char *word)
{
	list_each(&ms->model->agent_list, it)
		if (is_called(list_entry(it, struct agent, link), word))
			return true;
	return false;
}

int mesos_volumes_find_agent(struct mesos *ms, const char *word, const char **out_id, struct err *e)
{
	size_t count = 0;
	list_each(&ms->model->agent_list, it) {
		const struct agent *a = list_entry(it, struct agent, link);
		if (is_connected(a) && (!word || is_called(a, word))) {
			*out_id = a->id;
			count++;
		}
	}
	if (count == 1)
		return 0;
	if (!word)
		return err_set(e, E_USAGE,
			       "the cluster has %zu agents; name one, as in NODE:/var/backups/dcos",
			       count);
	return err_set(e, E_NOTFOUND, "%s connected agent is called '%s'; see `dcos node list`",
		       count > 0 ? "more than one" : "no", word);
}

mesos_v1_Resource *mesos_volumes_resources(struct mesos *ms, const char *agent_id, struct arena *a,
					   size_t *out_count)
{
	const struct agent *at = find_connected(ms, agent_id);
	*out_count = 0;
	if (!at)
		return NULL;
	return resource_set_to_v1(a, allocator_agent_total(ms->model->alloc, at->slot), NULL, true,
				  out_count);
}

mesos_v1_Resource *mesos_volumes_find(struct mesos *ms, const char *agent_id, const char *dir,
				      struct arena *a)
{
	size_t count;
	mesos_v1_Resource *all = mesos_volumes_resources(ms, agent_id, a, &count);
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(volume_dir_of_resource(a, &all[i]), dir))
			return &all[i];
	return NULL;
}

static const char *path_root(const mesos_v1_Resource *r)
{
	return r && r->disk && r->disk->source && r->disk->source->path
		       ? r->disk->source->path->root
		       : NULL;
}

mesos_v1_Resource_DiskInfo *mesos_volumes_like_disk(struct mesos *ms, const char *agent_id,
						    const mesos_v1_Resource *volume,
						    struct arena *a)
{
	size_t count;
	const mesos_v1_Resource *all = mesos_volumes_resources(ms, agent_id, a, &count);
	for (size_t i = 0; path_root(volume) && i < count; i++)
		if (all[i].reservations_count == 0 &&
		    cstr_eq(path_root(&all[i]), path_root(volume)) &&
		    all[i].scalar->value >= volume->scalar->value)
			return all[i].disk;
	return NULL;
}

int mesos_volumes_operate(struct mesos *ms, const char *agent_id,
			  const mesos_v1_Offer_Operation *op, struct err *e)
{
	return operations_operator(mesos_enter(ms), find_connected(ms, agent_id), VOLUME_PRINCIPAL,
				   op, NULL, e);
}

const char *mesos_volumes_user(struct mesos *ms, const char *agent_id, const char *dir,
			       bool starting, const char *except_framework)
{
	const struct agent *a = agents_find(ms->model, agent_id);
	if (!a)
		return NULL;
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		bool starts = t->state == mesos_v1_TaskState_TASK_STAGING ||
			      t->state == mesos_v1_TaskState_TASK_STARTING;
		AUTO_ARENA struct arena arena = ARENA_INIT;
		mesos_v1_TaskInfo info;
		if (task_state_terminal(t->state) || (starting && !starts) ||
		    cstr_eq(t->framework->id, except_framework))
			continue;
		blob_unpack(&t->info, &arena, mesos_v1_TaskInfo_fields, &info);
		if (volume_is_used_by(dir, &info))
			return t->id;
	}
	return NULL;
}

mesos_v1_FrameworkInfo *mesos_volumes_task(struct mesos *ms, const char *agent_id,
					   const char *task_id, struct arena *arena,
					   mesos_v1_TaskInfo *out)
{
	const struct agent *a = find_connected(ms, agent_id);
	if (!a)
		return NULL;
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		if (cstr_eq(t->id, task_id)) {
			blob_unpack(&t->info, arena, mesos_v1_TaskInfo_fields, out);
			return t->framework->info;
		}
	}
	return NULL;
}

void mesos_volumes_lose(struct mesos *ms, const char *agent_id)
{
	struct agent *a = ms->model ? agents_find(ms->model, agent_id) : NULL;
	if (a && a->lost_us == 0 && a->sm.state != AGENT_UNREACHABLE && !a->changing)
		agents_lose(mesos_enter(ms), a);
}
