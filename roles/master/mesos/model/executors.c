/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Accounts for the resources of frameworks' custom executors. While an executor has tasks, one of
 * them holds its resources (task.executor_used). After its last task it keeps running idle, and its
 * resources stay allocated until the agent reports its exit. A new leader learns of idle executors
 * when their agents register. Source: Mesos' master (addExecutor, exitedExecutor).
 */
#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/publish.h"

/* An executor without tasks; in agent.idle. */
struct idle {
	struct list link;
	struct framework *framework;           /* borrowed; see executors_framework_removed */
	char *id, *role;
	struct resource_set used;              /* allocated, and counted in framework.used */
};

static struct idle *find(const struct agent *a, const struct framework *f, const char *id)
{
	list_each(&a->idle, it) {
		struct idle *x = list_entry(it, struct idle, link);
		if (x->framework == f && strcmp(x->id, id) == 0)
			return x;
	}
	return NULL;
}

static void idle_free(struct idle *x)
{
	list_remove(&x->link);
	resource_set_fini(&x->used);
	free(x->role);
	free(x->id);
	free(x);
}

static void give_back(struct model *m, struct agent *a, struct framework *f, const char *role,
		      struct resource_set *used)
{
	resource_set_sub_scalars(&f->used, used);
	if (a->slot != ALLOC_NONE)
		allocator_recover(m->alloc, f->slot, role, a->slot, used, 0, m->now_us);
	resource_set_fini(used);
	publish_agent(m, a);
	publish_framework(m, f);
}

static void end(struct model *m, struct agent *a, struct idle *x)
{
	give_back(m, a, x->framework, x->role, &x->used);
	idle_free(x);
}

bool executors_idle(const struct agent *a, const struct framework *f, const char *id) { return find(a, f, id) != NULL; }

void executors_rest(struct task *t)
{
	struct idle *x = xcalloc(1, sizeof(*x));
	*x = (struct idle){ .framework = t->framework, .id = xstrdup(t->executor_id),
			    .role = xstrdup(t->role), .used = resource_set_move(&t->executor_used) };
	list_push(&t->agent->idle, &x->link);
}

void executors_wake(struct task *t)
{
	struct idle *x = t->executor_id[0] ? find(t->agent, t->framework, t->executor_id) : NULL;
	if (!x)
		return;
	resource_set_add(&t->executor_used, &x->used);
	idle_free(x);
}

void executors_ended(struct model *m, struct agent *a, struct framework *f, const char *id)
{
	struct idle *x = find(a, f, id);
	if (x)
		end(m, a, x);
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (t->framework == f && t->holds && strcmp(t->executor_id, id) == 0 &&
		    !resource_set_empty(&t->executor_used))
			give_back(m, a, f, t->role, &t->executor_used);
	}
}

void executors_agent_gone(struct model *m, struct agent *a)
{
	list_each_safe(&a->idle, it)
		end(m, a, list_entry(it, struct idle, link));
}

void executors_free(struct agent *a)
{
	list_each_safe(&a->idle, it)
		idle_free(list_entry(it, struct idle, link));
}

void executors_each_idle(const struct agent *a,
			 void (*fn)(void *arg, const char *framework, const char *role,
				    const char *agent, const struct resource_set *used),
			 void *arg)
{
	list_each(&a->idle, it) {
		const struct idle *x = list_entry(it, struct idle, link);
		fn(arg, x->framework->id, x->role, a->id, &x->used);
	}
}

void executors_framework_removed(struct model *m, struct framework *f)
{
	list_each(&m->agent_list, agent) {
		struct agent *a = list_entry(agent, struct agent, link);
		list_each_safe(&a->idle, it)
			if (list_entry(it, struct idle, link)->framework == f)
				end(m, a, list_entry(it, struct idle, link));
	}
}

static void learn(struct model *m, struct agent *a, const dcos_AgentExecutor *from)
{
	struct framework *f = from->framework_id ? frameworks_find(m, from->framework_id) : NULL;
	struct resource_set used = { 0 };
	struct err e = { 0 };
	if (!f || !from->executor_id || executors_live(a, f, from->executor_id, NULL) ||
	    resource_set_from_v1(&used, from->resources, from->resources_count, &e) != 0)
		return;
	if (resource_set_empty(&used)) {
		resource_set_fini(&used);
		return;
	}
	struct idle *x = xcalloc(1, sizeof(*x));
	*x = (struct idle){ .framework = f, .id = xstrdup(from->executor_id), .used = used,
			    .role = xstrdup(tasks_role(f, from->resources, from->resources_count)) };
	list_push(&a->idle, &x->link);
	allocator_take(m->alloc, f->slot, x->role, a->slot, &used);
	resource_set_add_scalars(&f->used, &used);
	publish_holding(m, a);
	publish_framework(m, f);
}

void executors_reported(struct model *m, struct agent *a, const dcos_AgentRegister *reg, dcos_AgentRegistered *reply, struct arena *arena)
{
	struct map there = { 0 };
	reply->gone_frameworks = arena_array(arena, char *, reg->executors_count + 1u);
	for (size_t i = 0; i < reg->executors_count; i++) {
		struct str rest = str_of(reg->executors[i]);
		char *framework = arena_str(arena, str_cut(&rest, '/'));
		(void)map_put_c(&there, reg->executors[i], a);
		if (!frameworks_find(m, framework))
			reply->gone_frameworks[reply->gone_frameworks_count++] = framework;
	}
	list_each_safe(&a->idle, it) {
		struct idle *x = list_entry(it, struct idle, link);
		AUTO_FREE char *key = xasprintf("%s/%s", x->framework->id, x->id);
		if (!map_find_c(&there, key))
			end(m, a, x);
	}
	for (size_t i = 0; i < reg->brought_count; i++)
		learn(m, a, &reg->brought[i]);
	map_fini(&there);
}

void executors_used(const struct agent *a, struct resource_set *out)
{
	list_each(&a->idle, it)
		resource_set_add(out, &list_entry(it, struct idle, link)->used);
}

size_t executors_ids(const struct agent *a, const struct framework *f, struct arena *arena, mesos_v1_ExecutorID *out)
{
	size_t count = 0;
	list_each(&a->idle, it) {
		const struct idle *x = list_entry(it, struct idle, link);
		if (x->framework == f && out)
			out[count].value = arena_strdup(arena, x->id);
		count += x->framework == f;
	}
	return count;
}

struct task *executors_heir(const struct agent *a, const struct framework *f, const char *executor_id, const struct task *except)
{
	list_each(&a->tasks, it) {
		struct task *t = list_entry(it, struct task, agent_link);
		if (t != except && t->framework == f && t->holds && executor_id[0] && strcmp(t->executor_id, executor_id) == 0)
			return t;
	}
	return NULL;
}

bool executors_live(const struct agent *a, const struct framework *f, const char *executor_id, const struct task *except)
{
	return executors_heir(a, f, executor_id, except) != NULL || executors_idle(a, f, executor_id);
}
