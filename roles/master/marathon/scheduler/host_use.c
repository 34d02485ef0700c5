/* SPDX-License-Identifier: Apache-2.0 */
/* See host_use.h. A definition is judged by the tasks of an instance that is never launched. */
#include "roles/master/marathon/scheduler/host_use.h"

#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/shared_use.h"
#include "roles/master/marathon/scheduler/confine.h"
#include "roles/master/marathon/scheduler/pod_launch.h"
#include "roles/master/marathon/scheduler/task.h"
#include "roles/node/access/refusal.h"
#include "roles/node/access/tenant.h"

#define SAMPLE_UUID "00000000-0000-0000-0000-000000000000"

static struct instance sample_instance(struct arena *a, const struct spec *s)
{
	struct instance in = {
		.task_id = arena_printf(a, "%s." SAMPLE_UUID, path_safe(a, s->id)),
		.version = (char *)s->version, .agent_id = "", .host = "", .agent_ip = "",
		.ports = arena_array(a, uint32_t, s->port_count + 1), .port_count = s->port_count,
	};
	in.members = arena_array(a, typeof(*in.members), s->member_count + 1);
	for (size_t i = 0; i < s->member_count; i++)
		in.members[i].task_id = in.task_id;
	return in;
}

/* out->executor is NULL except for pods. */
static int sample_tasks(struct arena *a, const struct spec *s,
			mesos_v1_Offer_Operation_LaunchGroup *out, struct err *e)
{
	struct instance in = sample_instance(a, s);
	const struct taken nothing = { 0 };
	if (spec_is_pod(s))
		return pod_build(a, "", s, &in, &nothing, out, e);
	out->task_group = arena_new(a, mesos_v1_TaskGroupInfo);
	out->task_group->tasks = arena_new(a, mesos_v1_TaskInfo);
	out->task_group->tasks_count = 1;
	return task_build(a, s, &in, &nothing, out->task_group->tasks, e);
}

/* The needs of all its tasks, in the arena. */
static struct host_need *needs_of(struct arena *a, const struct spec *s, enum host_form form)
{
	static struct host_need everything = { PERMISSION_HOST, "the definition cannot be read", NULL };
	struct host_need *first = NULL, **end = &first;
	mesos_v1_Offer_Operation_LaunchGroup sample = { 0 };
	struct err e = { 0 };
	if (sample_tasks(a, s, &sample, &e) != 0)
		return &everything;
	for (size_t i = 0; i < sample.task_group->tasks_count; i++)
		for (*end = host_needs(a, &sample.task_group->tasks[i], form); *end;)
			end = &(*end)->next;
	return first;
}

static bool permits_shared(const struct access_door *door, struct http_req *r, const struct spec *s,
			   const char *id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_Offer_Operation_LaunchGroup sample = { 0 };
	if (sample_tasks(&a, s, &sample, &(struct err){ 0 }) != 0)
		return access_permits(door, r, PERMISSION_HOST, MAY_FULL);
	for (size_t i = 0; i < sample.task_group->tasks_count; i++)
		if (!shared_use_permits(door, r, sample.task_group->tasks[i].container, s->id, id))
			return false;
	return !sample.executor || shared_use_permits(door, r, sample.executor->container, s->id, id);
}

bool host_use_is_free(const struct access_door *door, const struct http_req *r)
{
	return access_sees(door, r, PERMISSION_HOST, MAY_FULL);
}

bool host_use_permits(const struct access_door *door, struct http_req *r, const struct spec *s,
		      const char *job)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	enum host_form form = job ? HOST_JOB : spec_is_pod(s) ? HOST_POD : HOST_APP;
	for (const struct host_need *n = needs_of(&a, s, form); n; n = n->next) {
		const char *reason = arena_printf(&a, "in %s, %s", job ? job : s->id, n->reason);
		if (!access_permits_because(door, r, n->rid, MAY_FULL, reason))
			return false;
	}
	return permits_shared(door, r, s, job ? job : s->id);
}

void host_use_list_missing(const struct access_door *door, struct http_req *r, const struct spec *s, struct dom *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (const struct host_need *n = needs_of(&a, s, HOST_APP); n && out->count < LIMIT_APP_PUBLISHED_PORTS; n = n->next) {
		if (access_sees(door, r, n->rid, MAY_FULL))
			continue;
		struct dom *row = dom_open(out, NULL, DOM_MAP);
		dom_put_text(row, "app", s->id);
		dom_put_text(row, "resource", arena_strdup(out->arena, n->rid));
		dom_put_text(row, "action", "full");
		const char *reason = arena_printf(&a, "in %s, %s", s->id, n->reason);
		dom_put_text(row, "message", access_refusal(r, n->rid, reason, WORDS_OF_DCOS));
		dom_put_text(row, "messageForCompose", access_refusal(r, n->rid, reason, WORDS_OF_COMPOSE));
	}
}

static bool accepts_public(const struct spec *s)
{
	for (size_t i = 0; s && i < s->role_count; i++)
		if (cstr_eq(s->roles[i], "slave_public"))
			return true;
	return false;
}

/* The port of the agent that the app chooses for its i-th port; 0 or less: it takes any, or none. */
static int64_t chosen_port(const struct spec *s, size_t i)
{
	if (s->mappings)
		return s->mappings[i].host;
	return s->require_ports ? s->ports[i] : 0;
}

static bool chooses_port(const struct spec *s, int64_t port)
{
	for (size_t i = 0; s && i < s->port_count; i++)
		if (chosen_port(s, i) == port)
			return true;
	return false;
}

static bool permits_every_node(const struct access_door *door, struct http_req *r, const struct spec *s,
			       const struct spec *before)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	bool same_size = before && before->every_node && s->cpus_milli <= before->cpus_milli && s->mem_milli <= before->mem_milli;
	return !s->every_node || same_size ||
	       access_permits_because(door, r, PERMISSION_HOST_RESOURCES, MAY_FULL,
				      arena_printf(&a, "in %s, [everyNode starts tasks|'mode: global' starts containers] that no quota counts", s->id));
}

bool host_use_permits_ports(const struct access_door *door, struct http_req *r, const struct spec *s,
			    const struct spec *before)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!permits_every_node(door, r, s, before))
		return false;
	if (!door)
		return true;
	if (accepts_public(s) && !accepts_public(before) &&
	    !access_permits_because(door, r, PERMISSION_HOST ":public", MAY_FULL,
				    arena_printf(&a, "in %s, acceptedResourceRoles puts tasks beside "
						 "the edge; HAPROXY_ labels publish it without that", s->id)))
		return false;
	for (size_t i = 0; i < s->port_count; i++) {
		long long port = chosen_port(s, i);
		if (port <= 0 || chooses_port(before, port))
			continue;
		const char *rid = arena_printf(&a, PERMISSION_HOST ":port:%lld", port);
		const char *reason = arena_printf(&a, "%s chooses host port %lld, and would get the "
						  "requests for it; %s", s->id, port,
						  tenant_of(door, s->id).len > 0 ? "its group and the edge reach it without one"
										 : "0 takes any free one");
		if (!access_permits_because(door, r, rid, MAY_FULL, reason))
			return false;
	}
	return true;
}

bool host_use_sets_user(const struct access_door *door, const struct http_req *r,
			const struct spec *before)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (access_sees(door, r, PERMISSION_HOST_ROOT, MAY_FULL))
		return false;
	for (const struct host_need *n = before ? needs_of(&a, before, HOST_APP) : NULL; n; n = n->next)
		if (strcmp(n->rid, PERMISSION_HOST_ROOT) == 0)
			return false;
	return true;
}

void host_use_set_user(yyjson_mut_doc *doc, yyjson_mut_val *object)
{
	yyjson_mut_val *user = yyjson_mut_obj_get(object, "user");
	if (!user || yyjson_mut_is_null(user) || yyjson_mut_equals_str(user, ""))
		(void)yyjson_mut_obj_put(object, yyjson_mut_str(doc, "user"),
					 yyjson_mut_str(doc, HOST_SAFE_USER));
}
