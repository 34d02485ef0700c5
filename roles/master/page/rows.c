/* SPDX-License-Identifier: Apache-2.0 */
/* See rows.h. */
#include "roles/master/page/rows.h"

#include "roles/mesos/conversion.h"
#include "roles/mesos/resources.h"
#include "roles/mesos/task.h"
#include "roles/mesos/task_cause.h"

#define OLD_US (10 * MINUTE)

void row_master(struct jw *w, const char *id, const dcos_ViewMaster *m)
{
	bool leads = m->has_leader && m->leader;
	jw_obj(w, NULL);
	jw_str(w, "id", id);
	jw_str(w, "name", m->node ? m->node : m->hostname);
	jw_str(w, "ip", m->ip);
	jw_str(w, "role", "master");
	jw_str(w, "state", leads ? "leading" : "following");
	if (m->trouble && m->trouble[0])
		jw_str(w, "trouble", m->trouble);
	jw_end(w);
}

/* "cpus":[used,total] */
static void share(struct jw *w, const char *key, int64_t used_milli, int64_t total_milli)
{
	jw_arr(w, key);
	jw_num(w, NULL, (double)used_milli / 1000);
	jw_num(w, NULL, (double)total_milli / 1000);
	jw_end(w);
}

/* Operator states take precedence, but "lost" overrides "draining", which cannot finish then. */
static const char *agent_state(const dcos_ViewAgent *a)
{
	if (a->drain && a->drain->state == mesos_v1_DrainState_DRAINED)
		return "drained";
	if (a->drain)
		return a->lost ? "lost" : "draining";
	if (a->deactivated)
		return "deactivated";
	return a->lost ? "lost" : a->active && !a->suspect ? "active" : "disconnected";
}

void row_agent(struct jw *w, const char *id, const dcos_ViewAgent *a, const dcos_ViewHolding *holding)
{
	static const mesos_v1_AgentInfo unknown = { .hostname = NULL };
	const mesos_v1_AgentInfo *info = a->info ? a->info : &unknown;
	struct resources total = { 0 }, used = { 0 };
	/* invalid resources count as none */
	(void)resources_from_v1(&total, info->resources, info->resources_count, NULL);
	if (holding)
		(void)resources_from_v1(&used, holding->used, holding->used_count, NULL);
	jw_obj(w, NULL);
	jw_str(w, "id", id);
	jw_str(w, "name", a->node ? a->node : info->hostname);
	jw_str(w, "ip", a->ip);
	jw_str(w, "role", reserved_by_flags(info, "slave_public") ? "public agent" : "agent");
	jw_str(w, "state", agent_state(a));
	if (a->version)
		jw_str(w, "version", a->version);
	if (a->public_ip)
		jw_str(w, "publicIp", a->public_ip);
	share(w, "cpus", used.cpus_milli, total.cpus_milli);
	share(w, "mem", used.mem_milli, total.mem_milli);
	share(w, "disk", used.disk_milli, total.disk_milli);
	jw_end(w);
	resources_fini(&total);
	resources_fini(&used);
}

/* Marathon gives a port to apps that ask for none. Most of them listen on no port. */
static bool only_default_port(const dcos_ViewName *n)
{
	return n->ports_count == 1 && cstr_eq(n->ports[0].name, "default") && n->ports[0].vips_count == 0;
}

static void addresses(struct jw *w, const dcos_ViewName *n)
{
	jw_arr(w, "ports");
	for (size_t i = 0; i < n->ports_count; i++)
		jw_int(w, NULL, n->ports[i].number);
	jw_end(w);
	if (only_default_port(n))
		jw_bool(w, "defaultPort", true);
	const char *own_ip = n->container_ips_count > 0 ? n->container_ips[0] : n->agent_ip;
	jw_str(w, "ip", n->ports_count > 0 ? task_ip(n, &n->ports[0]) : own_ip);
	if (n->has_healthy)
		jw_bool(w, "healthy", n->healthy);
	if (n->draining)
		jw_bool(w, "draining", true);
	if (n->lost)
		jw_bool(w, "lost", true);
	if (n->app_id)
		jw_str(w, "app", n->app_id);
}

/* Reports zero resources, because none can be used. */
void row_unreachable(struct jw *w, const struct unreachable_agent *a)
{
	AUTO_FREE char *id = xasprintf("agent:%s", a->id);
	jw_obj(w, NULL);
	jw_str(w, "id", id);
	jw_str(w, "name", a->name);
	jw_str(w, "ip", a->ip);
	jw_str(w, "role", "agent");
	jw_str(w, "state", "unreachable");
	jw_int(w, "since", a->since_us / 1000);
	share(w, "cpus", 0, 0);
	share(w, "mem", 0, 0);
	share(w, "disk", 0, 0);
	jw_end(w);
}

/* Writes the task's sandbox path in the agent's files API. */
static void sandbox(struct jw *w, const dcos_PageTask *t)
{
	const dcos_PageTask_Executor *x = &t->info.executor;
	const char *executor = x->executor_id.value ? x->executor_id.value : t->info.task_id.value;
	bool in_group = x->type == mesos_v1_ExecutorInfo_Type_DEFAULT;
	AUTO_FREE char *path = xasprintf("/frameworks/%s/executors/%s/runs/latest%s%s", t->framework_id, executor, in_group ? "/tasks/" : "",
					 in_group ? t->info.task_id.value : "");
	jw_str(w, "sandbox", path);
}

static void message(struct jw *w, const char *text)
{
	struct task_cause cause = task_cause_of(text);
	jw_str(w, "message", text);
	if (cause.kind != CAUSE_OTHER) {
		jw_str(w, "cause", cause.code);
		jw_strn(w, "detail", cause.detail);
	}
	if (cause.secret.len > 0)
		jw_strn(w, "missingSecret", cause.secret);
}

void row_task(struct jw *w, const char *id, const dcos_PageTask *t, const dcos_ViewName *name)
{
	const dcos_PageTask_Status *last = t->statuses_count > 0 ? &t->statuses[t->statuses_count - 1] : NULL;
	jw_obj(w, NULL);
	jw_str(w, "id", id);
	if (t->info.task_id.value && t->info.agent_id.value) {
		jw_str(w, "task", t->info.task_id.value);
		jw_str(w, "name", t->info.name);
		jw_str(w, "agent", t->info.agent_id.value);
		sandbox(w, t);
	}
	jw_str(w, "state", task_state_name((mesos_v1_TaskState)t->state));
	jw_int(w, "since", t->status_update_us / 1000);
	if (task_state_terminal((mesos_v1_TaskState)t->state))
		jw_bool(w, "ended", true);
	if (last && last->message)
		message(w, last->message);
	if (name)
		addresses(w, name);
	jw_end(w);
}

bool row_task_old(const dcos_PageTask *t, int64_t unix_us)
{
	return task_state_terminal((mesos_v1_TaskState)t->state) && unix_us - t->status_update_us > OLD_US;
}
