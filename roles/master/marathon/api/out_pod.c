/* SPDX-License-Identifier: Apache-2.0 */
/* Pods, their instances and their status as Marathon's JSON. */
#include "roles/master/marathon/api/out.h"

#include "roles/master/marathon/model.h"
#include "roles/master/marathon/scheduler/members.h"
#include "roles/master/marathon/waiting.h"
#include "roles/mesos/task.h"

static void raw_member(struct jw *w, const char *key, yyjson_val *v)
{
	AUTO_FREE char *text = yyjson_val_write(v, 0, NULL);
	if (text)
		jw_raw(w, key, str_of(text));
}

void out_pod_members(struct jw *w, const struct spec *s, unsigned embed)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	yyjson_obj_iter it = { 0 };
	yyjson_val *name;
	const struct str json = spec_text(s, embed & EMBED_VALUES);
	jw_str(w, "id", s->id);
	jw_str(w, "version", s->version);
	jw_str(w, "role", s->role);
	if (s->managed_by && !(embed & EMBED_STRICT))
		jw_str(w, "managedBy", s->managed_by);
	if (json_parse(json.p, json.len, &doc, NULL) == 0)
		yyjson_obj_iter_init(yyjson_obj_get(yyjson_doc_get_root(doc), "pod"), &it);
	while ((name = yyjson_obj_iter_next(&it)))
		raw_member(w, yyjson_get_str(name), yyjson_obj_iter_get_val(name));
	jw_obj(w, "scaling");
	jw_str(w, "kind", "fixed");
	jw_int(w, "instances", s->instances);
	jw_end(w);
}

void out_pod(struct jw *w, const char *key, const struct spec *s, unsigned embed)
{
	jw_obj(w, key);
	out_pod_members(w, s, embed);
	jw_end(w);
}

/* ---- instances ---- */

static const char *instance_status(const struct instance *i)
{
	if (i->killing || i->state == mesos_v1_TaskState_TASK_KILLING || task_ended(i->state))
		return "TERMINAL";
	if (i->state == mesos_v1_TaskState_TASK_STAGING || i->state == mesos_v1_TaskState_TASK_STARTING)
		return "STAGING";
	return instance_ready(i) ? "STABLE" : "DEGRADED";
}

static void resources(struct jw *w, const struct spec *s)
{
	jw_obj(w, "resources");
	jw_num(w, "cpus", (double)s->cpus_milli / 1000);
	jw_num(w, "mem", (double)s->mem_milli / 1000);
	jw_num(w, "disk", (double)s->disk_milli / 1000);
	jw_int(w, "gpus", s->gpus_milli / 1000);
	jw_end(w);
}

static bool has_run(const struct member *m)
{
	return m->state != mesos_v1_TaskState_TASK_STAGING && m->state != mesos_v1_TaskState_TASK_STARTING;
}

static void conditions(struct jw *w, const struct instance *i, const struct member *m)
{
	jw_arr(w, "conditions");
	for (size_t k = 0; k < m->check_count && has_run(m); k++) {
		const mesos_v1_CheckResult *c = &i->checks[m->first_check + k];
		jw_obj(w, NULL);
		jw_str(w, "name", "healthy");
		jw_str(w, "value", c->healthy ? "true" : "false");
		jw_str(w, "reason", c->has_healthy ? "health-reported-by-mesos" : "health-unreported-by-mesos");
		jw_time(w, "lastChanged", m->since_us);
		jw_time(w, "lastUpdated", m->since_us);
		jw_end(w);
	}
	jw_end(w);
}

/* first_port: index of this container's first port among the instance's. */
static void endpoints(struct jw *w, const struct instance *i, const struct member *m, yyjson_val *container, size_t first_port)
{
	yyjson_val *list = yyjson_obj_get(container, "endpoints"), *row;
	const char *checked = json_str(container, "healthCheck.http.endpoint", json_str(container, "healthCheck.tcp.endpoint", ""));
	size_t k, n;
	if (yyjson_arr_size(list) == 0)
		return;
	jw_arr(w, "endpoints");
	yyjson_arr_foreach(list, k, n, row) {
		const char *name = json_str(row, "name", "");
		uint32_t port = first_port + k < i->port_count ? i->ports[first_port + k] : 0;
		jw_obj(w, NULL);
		jw_str(w, "name", name);
		if (port)
			jw_int(w, "allocatedHostPort", port);
		if (strcmp(name, checked) == 0 && m->check_count > 0 && i->checks[m->first_check].has_healthy)
			jw_bool(w, "healthy", i->checks[m->first_check].healthy);
		jw_end(w);
	}
	jw_end(w);
}

/* s: the current spec if the instance runs it, else NULL. pod: its JSON. */
static void containers(struct jw *w, const struct instance *i, const struct spec *s, yyjson_val *pod)
{
	size_t port = 0;
	jw_arr(w, "containers");
	for (size_t k = 0; k < i->member_count; k++) {
		const struct member *m = &i->members[k];
		const struct spec *app = s && k < s->member_count ? s->members[k].app : NULL;
		jw_obj(w, NULL);
		jw_str(w, "name", m->name);
		jw_str(w, "status", task_state_name(m->state));
		jw_time(w, "statusSince", m->since_us);
		if (m->message && *m->message)
			jw_str(w, "message", m->message);
		conditions(w, i, m);
		jw_str(w, "containerId", m->task_id);
		if (app && !task_ended(m->state)) {
			endpoints(w, i, m, yyjson_arr_get(yyjson_obj_get(pod, "containers"), k), port);
			resources(w, app);
		}
		port += app ? app->port_count : 0;
		jw_time(w, "lastUpdated", m->since_us);
		jw_time(w, "lastChanged", m->since_us);
		jw_end(w);
	}
	jw_end(w);
}

/* The addresses are in the same order as the networks. A network may add an IPv6 address. */
static void networks(struct jw *w, const struct instance *i, yyjson_val *pod)
{
	yyjson_val *list = yyjson_obj_get(pod, "networks");
	size_t count = i->ip_count > 0 ? i->ip_count : 1, network = 0;
	jw_arr(w, "networks");
	for (size_t k = 0; k < count && i->started_us; k++) {
		const char *name = json_str(yyjson_arr_get(list, network++), "name", NULL);
		jw_obj(w, NULL);
		if (name)
			jw_str(w, "name", name);
		jw_arr(w, "addresses");
		jw_str(w, NULL, i->ip_count > 0 ? i->ips[k] : i->agent_ip);
		bool spare = k + 1 < count && count - k - 1 + network > yyjson_arr_size(list);
		if (spare && strchr(i->ips[k + 1], ':'))
			jw_str(w, NULL, i->ips[++k]);
		jw_end(w);
		jw_end(w);
	}
	jw_end(w);
}

static void instance_members(struct jw *w, const struct instance *i, yyjson_val *pod)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct spec *s = i->app->spec && instance_current(i, i->app->spec) ? i->app->spec : NULL;
	const char *status = instance_status(i);
	jw_str(w, "id", i->task_id);
	jw_str(w, "status", status);
	jw_time(w, "statusSince", i->since_us);
	if (strcmp(status, "DEGRADED") == 0)
		jw_str(w, "message", i->state == mesos_v1_TaskState_TASK_RUNNING ? "at least one container is not healthy"
									       : "pod instance has become unreachable");
	jw_arr(w, "conditions");
	jw_end(w);
	jw_str(w, "agentHostname", i->host);
	jw_str(w, "agentId", i->agent_id);
	out_domain(w, i, "agentRegion", "agentZone");
	if (s)
		resources(w, s);
	networks(w, i, pod);
	containers(w, i, s, pod);
	jw_str(w, "specReference", arena_printf(&a, "/v2/pods%s::versions/%s", i->app->id, i->version));
	out_volumes(w, i);
	jw_time(w, "lastUpdated", i->since_us);
	jw_time(w, "lastChanged", i->since_us);
	jw_str(w, "role", i->role);
}

void out_pod_instance(struct jw *w, const struct instance *i)
{
	jw_obj(w, NULL);
	jw_obj(w, "instanceId");
	jw_str(w, "idString", i->task_id);
	jw_end(w);
	jw_obj(w, "agentInfo");
	jw_str(w, "host", i->host);
	jw_str(w, "agentId", i->agent_id);
	jw_end(w);
	jw_obj(w, "state");
	jw_str(w, "condition", i->killing ? "Killing" : "Running");
	jw_time(w, "since", i->since_us);
	jw_str(w, "goal", i->killing ? "Stopped" : "Running");
	jw_end(w);
	jw_str(w, "runSpecVersion", i->version);
	jw_end(w);
}

/* ---- pods ---- */

/* Writes the last failure as terminationHistory. */
static void last_failure(struct jw *w, const struct failure *f)
{
	jw_arr(w, "terminationHistory");
	if (f->task_id) {
		jw_obj(w, NULL);
		jw_str(w, "instanceID", f->task_id);
		jw_time(w, "terminatedAt", f->unix_us);
		jw_str(w, "message", f->message);
		jw_arr(w, "containers");
		jw_end(w);
		jw_end(w);
	}
	jw_end(w);
}

void out_pod_status(struct jw *w, const char *key, const struct app *app, unsigned embed)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	const struct spec *s = app->spec;
	int64_t stable = 0, changed = s->unix_us;
	for (size_t k = 0; k < app->instance_count; k++) {
		stable += strcmp(instance_status(app->instances[k]), "STABLE") == 0;
		changed = MAX(changed, app->instances[k]->since_us);
	}
	if (json_parse(s->json, strlen(s->json), &doc, NULL) != 0)
		return;
	jw_obj(w, key);
	jw_str(w, "id", s->id);
	out_pod(w, "spec", s, embed);
	jw_str(w, "status", stable >= s->instances ? "STABLE" : "DEGRADED");
	jw_time(w, "statusSince", changed);
	jw_arr(w, "instances");
	for (size_t k = 0; k < app->instance_count; k++) {
		jw_obj(w, NULL);
		instance_members(w, app->instances[k], yyjson_obj_get(yyjson_doc_get_root(doc), "pod"));
		jw_end(w);
	}
	jw_end(w);
	last_failure(w, &app->failure);
	if (!(embed & EMBED_STRICT))
		out_waiting(w, app);
	jw_time(w, "lastUpdated", changed);
	jw_time(w, "lastChanged", changed);
	jw_end(w);
}
