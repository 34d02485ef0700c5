/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the objects of the v0 documents, one function each. */
#include "roles/master/mesos/api/state_json.h"

#include "roles/master/mesos/model/operator_rows.h"
#include "roles/mesos/task.h"
#include "roles/mesos/v0_json.h"
#include "roles/mesos/v1_shapes.h"

void state_counts_add(struct state_counts *c, int32_t state)
{
#define CASE(s) case mesos_v1_TaskState_##s: c->s++; return;
	switch (state) { STATE_COUNTS(CASE) }
#undef CASE
	if (task_state_terminal((mesos_v1_TaskState)state))
		c->TASK_LOST++;          /* DROPPED, GONE … count as LOST, their old name */
}

void state_counts_write(struct jw *w, const struct state_counts *c)
{
#define WRITE(s) jw_int(w, #s, c->s);
	STATE_COUNTS(WRITE)
#undef WRITE
}

/* ---- tasks ---- */

static const char *allocation_role(const mesos_v1_TaskInfo *t)
{
	if (t->resources_count == 0)
		return "*";
	const mesos_v1_Resource *r = &t->resources[0];
	return r->allocation_info && r->allocation_info->role ? r->allocation_info->role : r->role ? r->role : "*";
}

static void write_limits(struct jw *w, const mesos_v1_TaskInfo *t)
{
	if (t->limits_count == 0)
		return;
	jw_obj(w, "limits");
	for (size_t i = 0; i < t->limits_count; i++)
		if (t->limits[i].key && t->limits[i].value)
			jw_num(w, t->limits[i].key, t->limits[i].value->value);
	jw_end(w);
}

void state_json_task(struct jw *w, const dcos_ViewTask *t)
{
	const mesos_v1_TaskInfo *info = t->info;
	jw_obj(w, NULL);
	jw_str(w, "id", info->task_id->value);
	jw_str(w, "name", info->name);
	jw_str(w, "framework_id", t->framework_id);
	jw_str(w, "executor_id", info->executor ? info->executor->executor_id->value : "");
	jw_str(w, "slave_id", info->agent_id->value);
	jw_str(w, "state", task_state_name((mesos_v1_TaskState)t->state));
	v0_resources(w, "resources", info->resources, info->resources_count);
	write_limits(w, info);
	jw_str(w, "role", allocation_role(info));
	v0_statuses(w, t->statuses, t->statuses_count);
	if (operator_task_user(info))
		jw_str(w, "user", operator_task_user(info));
	if (info->labels)
		v0_labels(w, "labels", info->labels);
	v0_message(w, "discovery", &mesos_v1_DiscoveryInfo_json, info->discovery);
	v0_message(w, "container", &mesos_v1_ContainerInfo_json, info->container);
	v0_message(w, "health_check", &mesos_v1_HealthCheck_json, info->health_check);
	jw_end(w);
}

/* ---- agents ---- */

static double seconds(int64_t us) { return (double)us / 1e6; }

static void write_drain(struct jw *w, const dcos_ViewAgent *a)
{
	const mesos_v1_DrainConfig *config = a->drain ? a->drain->config : NULL;
	if (!config)
		return;
	jw_obj(w, "drain_info");
	jw_str(w, "state", mesos_v1_DrainState_name(a->drain->state));
	v0_message(w, "config", &mesos_v1_DrainConfig_json, config);
	jw_end(w);
	if (a->has_drain_us)
		jw_num(w, "estimated_drain_start_time_seconds", seconds(a->drain_us));
}

static void write_agent_facts(struct jw *w, const dcos_ViewAgent *a)
{
	AUTO_FREE char *pid = xasprintf("slave(1)@%s:%u", a->ip ? a->ip : "", a->port);
	jw_str(w, "id", a->info->id->value);
	jw_str(w, "hostname", a->info->hostname);
	jw_int(w, "port", a->port);
	v0_attributes(w, a->info);
	v0_message(w, "domain", &mesos_v1_DomainInfo_json, a->info->domain);
	jw_str(w, "pid", pid);                       /* of a recovered agent: our extension */
}

void state_json_agent_open(struct jw *w, const dcos_ViewAgent *a, const dcos_ViewHolding *h, bool full)
{
	jw_obj(w, NULL);
	write_agent_facts(w, a);
	jw_num(w, "registered_time", seconds(a->registered_us));
	if (a->has_reregistered_us)
		jw_num(w, "reregistered_time", seconds(a->reregistered_us));
	v0_resources(w, "resources", a->info->resources, a->info->resources_count);
	v0_resources(w, "used_resources", h->used, h->used_count);
	v0_resources(w, "offered_resources", h->offered, h->offered_count);
	v0_reserved(w, "reserved_resources", a->info->resources, a->info->resources_count, false);
	v0_unreserved(w, "unreserved_resources", a->info->resources, a->info->resources_count, false);
	if (full) {
		v0_reserved(w, "reserved_resources_full", a->info->resources, a->info->resources_count, true);
		v0_unreserved(w, "unreserved_resources_full", a->info->resources, a->info->resources_count, true);
		v0_rows(w, "used_resources_full", h->used, h->used_count, NULL);
		v0_rows(w, "offered_resources_full", h->offered, h->offered_count, NULL);
	}
	jw_bool(w, "active", a->active);
	if (a->lost)                                 /* our extension: its machine does not answer */
		jw_bool(w, "lost", true);
	else if (a->suspect)                         /* our extension: disconnected or silent */
		jw_bool(w, "suspect", true);
	jw_bool(w, "deactivated", a->deactivated);
	jw_str(w, "version", MESOS_VERSION);
	jw_arr(w, "capabilities");
	for (size_t i = 0; i < agent_capability_count; i++)
		jw_str(w, NULL, mesos_v1_AgentInfo_Capability_Type_name(agent_capabilities[i]));
	jw_end(w);
	write_drain(w, a);
}

void state_json_agent_recovered(struct jw *w, const dcos_ViewAgent *a)
{
	jw_obj(w, NULL);
	write_agent_facts(w, a);
	jw_end(w);
}

/* ---- executors, offers ---- */

static void write_command(struct jw *w, const mesos_v1_CommandInfo *c)
{
	static const mesos_v1_CommandInfo none;
	c = c ? c : &none;
	jw_obj(w, "command");
	if (c->has_shell)
		jw_bool(w, "shell", c->shell);
	if (c->value)
		jw_str(w, "value", c->value);
	jw_arr(w, "argv");
	for (size_t i = 0; i < c->arguments_count; i++)
		jw_str(w, NULL, c->arguments[i]);
	jw_end(w);
	v0_message(w, "environment", &mesos_v1_Environment_json, c->environment);
	jw_arr(w, "uris");
	for (size_t i = 0; i < c->uris_count; i++) {
		jw_obj(w, NULL);
		jw_str(w, "value", c->uris[i].value);
		jw_bool(w, "executable", c->uris[i].executable);
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}

void state_json_executor(struct jw *w, const mesos_v1_ExecutorInfo *x, const char *framework_id, const char *agent_id)
{
	const mesos_v1_Resource *first = x->resources_count > 0 ? x->resources : NULL;
	jw_obj(w, NULL);
	jw_str(w, "executor_id", x->executor_id->value);
	jw_str(w, "name", x->name ? x->name : "");
	jw_str(w, "source", x->source ? x->source : "");
	jw_str(w, "framework_id", framework_id);
	write_command(w, x->command);
	v0_resources(w, "resources", x->resources, x->resources_count);
	if (first)
		jw_str(w, "role", first->allocation_info && first->allocation_info->role ? first->allocation_info->role : "*");
	if (x->labels)
		v0_labels(w, "labels", x->labels);
	if (x->has_type)
		jw_str(w, "type", mesos_v1_ExecutorInfo_Type_name(x->type));
	jw_str(w, "slave_id", agent_id);
	jw_end(w);
}

void state_json_offer(struct jw *w, const dcos_ViewOffer *o, const char *agent_id)
{
	jw_obj(w, NULL);
	jw_str(w, "id", o->id);
	jw_str(w, "framework_id", o->framework_id);
	jw_obj(w, "allocation_info");
	jw_str(w, "role", o->role);
	jw_end(w);
	jw_str(w, "slave_id", agent_id);
	v0_resources(w, "resources", o->resources, o->resources_count);
	jw_end(w);
}

/* ---- frameworks ---- */

static bool has_capability(const mesos_v1_FrameworkInfo *info, mesos_v1_FrameworkInfo_Capability_Type type)
{
	for (size_t i = 0; i < info->capabilities_count; i++)
		if (info->capabilities[i].has_type && info->capabilities[i].type == type)
			return true;
	return false;
}

void state_json_framework_open(struct jw *w, const dcos_ViewFramework *f)
{
	const mesos_v1_FrameworkInfo *info = f->info;
	jw_obj(w, NULL);
	jw_str(w, "id", info->id->value);
	jw_str(w, "name", info->name);
	if (f->pid)
		jw_str(w, "pid", f->pid);
	v0_resources(w, "used_resources", f->used, f->used_count);
	v0_resources(w, "offered_resources", f->offered, f->offered_count);
	jw_arr(w, "capabilities");
	for (size_t i = 0; i < info->capabilities_count; i++)
		jw_str(w, NULL, mesos_v1_FrameworkInfo_Capability_Type_name(info->capabilities[i].type));
	jw_end(w);
	jw_str(w, "hostname", info->hostname ? info->hostname : "");
	jw_str(w, "webui_url", info->webui_url ? info->webui_url : "");
	jw_bool(w, "active", f->active);
	jw_bool(w, "connected", f->connected);
	jw_bool(w, "recovered", !f->active && !f->connected && !f->has_reregistered_us && !f->has_unregistered_us);
}

/* Writes the sum of the framework's used and offered resources. */
static void write_both(struct jw *w, const dcos_ViewFramework *f)
{
	struct resources used = { 0 }, offered = { 0 };
	struct err e = { 0 };
	/* cannot fail: we wrote these rows */
	(void)resources_from_v1(&used, f->used, f->used_count, &e);
	(void)resources_from_v1(&offered, f->offered, f->offered_count, &e);
	resources_add(&used, &offered);
	v0_amounts(w, "resources", &used, NULL);
	resources_fini(&used);
	resources_fini(&offered);
}

void state_json_framework_full(struct jw *w, const dcos_ViewFramework *f)
{
	const mesos_v1_FrameworkInfo *info = f->info;
	jw_str(w, "user", info->user);
	jw_num(w, "failover_timeout", info->has_failover_timeout ? info->failover_timeout : 0);
	jw_bool(w, "checkpoint", info->has_checkpoint && info->checkpoint);
	jw_num(w, "registered_time", seconds(f->registered_us));
	jw_num(w, "unregistered_time", seconds(f->has_unregistered_us ? f->unregistered_us : 0));
	if (info->principal)
		jw_str(w, "principal", info->principal);
	write_both(w, f);
	if (f->has_reregistered_us)
		jw_num(w, "reregistered_time", seconds(f->reregistered_us));
	if (has_capability(info, mesos_v1_FrameworkInfo_Capability_Type_MULTI_ROLE)) {
		jw_arr(w, "roles");
		for (size_t i = 0; i < info->roles_count; i++)
			jw_str(w, NULL, info->roles[i]);
		jw_end(w);
	} else {
		jw_str(w, "role", info->role ? info->role : "*");
	}
	if (info->labels)
		v0_labels(w, "labels", info->labels);
	v0_message(w, "offer_constraints", &mesos_v1_scheduler_OfferConstraints_json, f->constraints);
}
