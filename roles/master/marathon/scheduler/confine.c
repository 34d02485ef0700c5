/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/confine.h"

#include "net/json.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/usage.h"
#include "roles/mesos/docker_run.h"
#include "roles/mesos/group_network.h"
#include "roles/node/access/host_needs.h"
#include "roles/node/access/tenant.h"

#define LIMITS_PATH "labels." HOST_LIMITS_LABEL

/* ---- what a definition has ---- */

/* Beside enum group_reach. */
enum { IN_HOST_NETWORK = 64, IN_SHARED_NETWORK = 128, IN_NO_GROUP = 64 | 128 };

/* clang-format off */
static const struct way_out {
	unsigned bit;
	const char *rid, *effect;
} ways_out[] = {
	{ IN_HOST_NETWORK,   PERMISSION_HOST ":reach:host",       "is in the host's network, where it reaches all [tasks|containers]" },
	{ IN_SHARED_NETWORK, PERMISSION_HOST ":reach:shared",     "is in a network that it shares with other groups" },
	{ REACH_CLUSTER,     PERMISSION_HOST ":reach:cluster",    "reaches the ports of [nodes|servers]" },
	{ REACH_PUBLISHED,   PERMISSION_HOST ":reach:cluster",    "reaches the published ports of [nodes|servers]" },
	{ REACH_LINK_LOCAL,  PERMISSION_HOST ":reach:link-local", "reaches link-local addresses, where clouds keep credentials" },
};
/* clang-format on */

static unsigned reach_of(yyjson_val *run)
{
	yyjson_val *networks = yyjson_obj_get(run, "networks"), *row;
	unsigned all = yyjson_arr_size(networks) == 0 ? IN_HOST_NETWORK : 0, one;
	size_t i, n;
	yyjson_arr_foreach(networks, i, n, row) {
		if (cstr_eq(json_str(row, "mode", NULL), "host"))
			all |= IN_HOST_NETWORK;
		else if (!group_network_is(json_str(row, "name", NULL)))
			all |= IN_SHARED_NETWORK;
		else if (group_reach_parse(json_str(row, "labels." GROUP_LABEL_REACH, NULL), &one))
			all |= one;
	}
	return all;
}

struct confinement {
	unsigned reach;
	bool limited, exempt; /* by HOST_LIMITS_LABEL; neither: it has none */
	bool takes_any_memory;
};

static struct confinement confinement_of(const struct spec *s)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	if (!s)
		return (struct confinement){ 0 };
	(void)json_parse(s->json, s->json_len, &doc, NULL); /* it was parsed before */
	yyjson_val *app = yyjson_doc_get_root(doc);
	const char *label = json_str(app, LIMITS_PATH, NULL);
	const bool exempt = cstr_eq(label, "false");
	return (struct confinement){ reach_of(app), label && !exempt, exempt,
				     cstr_eq(json_str(app, "resourceLimits.mem", ""),
					     "unlimited") };
}

const char *confine_fault(yyjson_val *run)
{
	const unsigned reach = reach_of(run);
	for (size_t i = 0; i < ARRAY_LEN(ways_out); i++)
		if (reach & ways_out[i].bit)
			return ways_out[i].effect;
	return NULL;
}

/* ---- defaults ---- */

static yyjson_mut_val *get(yyjson_mut_val *object, const char *key)
{
	yyjson_mut_val *v = yyjson_mut_obj_get(object, key);
	return yyjson_mut_is_null(v) ? NULL : v;
}

static yyjson_mut_val *put(yyjson_mut_doc *doc, yyjson_mut_val *object, const char *key,
			   yyjson_mut_val *v)
{
	(void)yyjson_mut_obj_put(object, yyjson_mut_str(doc, key), v);
	return v;
}

static yyjson_mut_val *object_at(yyjson_mut_doc *doc, yyjson_mut_val *object, const char *key)
{
	return get(object, key) ? get(object, key) : put(doc, object, key, yyjson_mut_obj(doc));
}

/* A bridge needs a host port for each port; a group's network does not. */
static void drop_any_host_ports(yyjson_mut_val *app)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(get(app, "container"), "portMappings"), i, n, row) {
		if (yyjson_mut_get_num(get(row, "hostPort")) == 0)
			(void)yyjson_mut_obj_remove_key(row, "hostPort");
	}
}

/* Definitions that name no network, or the bridge, get the tenant's. */
static void choose_network(yyjson_mut_doc *doc, yyjson_mut_val *run, struct str tenant)
{
	AUTO_FREE char *name = xasprintf(STR_FMT "/default", STR_ARG(tenant));
	yyjson_mut_val *networks = get(run, "networks"), *row;
	size_t i, n;
	if (!networks)
		networks = put(doc, run, "networks", yyjson_mut_arr(doc));
	if (yyjson_mut_arr_size(networks) == 0)
		(void)yyjson_mut_arr_add_obj(doc, networks);
	yyjson_mut_arr_foreach(networks, i, n, row) {
		yyjson_mut_val *mode = get(row, "mode");
		const bool bridge = yyjson_mut_equals_str(mode, "container/bridge");
		if (get(row, "name") ||
		    (mode && !bridge && !yyjson_mut_equals_str(mode, "container")))
			continue;
		if (bridge)
			drop_any_host_ports(run);
		(void)put(doc, row, "mode", yyjson_mut_str(doc, "container"));
		(void)put(doc, row, "name", yyjson_mut_strcpy(doc, name));
	}
}

/* Returns whether it is in a group's network. */
static bool narrow_reach(yyjson_mut_doc *doc, yyjson_mut_val *run, const char *reach)
{
	yyjson_mut_val *row;
	size_t i, n;
	bool found = false;
	yyjson_mut_arr_foreach(get(run, "networks"), i, n, row) {
		if (!group_network_is(yyjson_mut_get_str(get(row, "name"))))
			continue;
		found = true;
		yyjson_mut_val *labels = object_at(doc, row, "labels");
		if (!get(labels, GROUP_LABEL_REACH))
			(void)put(doc, labels, GROUP_LABEL_REACH, yyjson_mut_str(doc, reach));
	}
	return found;
}

/* Ports that were written for the host's network keep their names and labels. */
static void move_ports(yyjson_mut_doc *doc, yyjson_mut_val *app)
{
	yyjson_mut_val *ports = get(app, "portDefinitions"), *row;
	size_t i, n;
	if (!ports || yyjson_mut_arr_size(get(get(app, "container"), "portMappings")) > 0)
		return;
	if (!get(app, "container"))
		(void)put(doc, object_at(doc, app, "container"), "type",
			  yyjson_mut_str(doc, "MESOS"));
	ports = put(doc, get(app, "container"), "portMappings",
		    yyjson_mut_val_mut_copy(doc, ports));
	const bool fixed = yyjson_mut_get_bool(get(app, "requirePorts"));
	yyjson_mut_arr_foreach(ports, i, n, row) {
		const int64_t port =
			(int64_t)yyjson_mut_get_num(yyjson_mut_obj_remove_key(row, "port"));
		(void)put(doc, row, "containerPort", yyjson_mut_sint(doc, 0));
		(void)put(doc, row, fixed ? "hostPort" : "servicePort", yyjson_mut_sint(doc, port));
	}
}

/* Outside of tenants, limits depend on who writes the definition. */
static bool gets_limits(const struct confine_request *c, struct confinement had, bool confined,
			bool declines)
{
	const bool may_decline = access_sees(c->door, c->req, PERMISSION_HOST_RESOURCES, MAY_FULL);
	if (confined)
		return !declines || !(may_decline || had.exempt);
	return !may_decline && (!c->before || had.limited);
}

/* A definition from before the tenant stays as it is until its networks ask for another reach. */
static bool stays_as_it_was(struct confinement had, yyjson_mut_val *run)
{
	AUTO_JSON yyjson_doc *now = yyjson_mut_val_imut_copy(run, NULL);
	const bool is_older = had.reach == REACH_ALL || !(had.limited || had.exempt);
	return is_older && reach_of(yyjson_doc_get_root(now)) == had.reach;
}

static void confine_sender(const struct confine_request *c, yyjson_mut_doc *doc,
			   yyjson_mut_val *whole, yyjson_mut_val *run)
{
	const struct str tenant = tenant_of(c->door, c->path);
	if (!run || !c->req ||
	    (tenant.len == 0 && access_sees(c->door, c->req, PERMISSION_HOST, MAY_FULL)))
		return;
	const struct confinement had = confinement_of(c->before);
	if (tenant.len > 0 && !(had.reach & IN_NO_GROUP))
		choose_network(doc, run, tenant);
	const bool confined = tenant.len > 0 && !(c->before && stays_as_it_was(had, run)) &&
			      narrow_reach(doc, run, "outside");
	if (confined)
		move_ports(doc, run);
	const bool declines =
		yyjson_mut_equals_str(get(get(whole, "labels"), HOST_LIMITS_LABEL), "false");
	if (gets_limits(c, had, confined, declines))
		(void)put(doc, object_at(doc, whole, "labels"), HOST_LIMITS_LABEL,
			  yyjson_mut_str(doc, "true"));
}

static bool asks_for_host(yyjson_mut_val *run)
{
	yyjson_mut_val *container = get(run, "container"), *row;
	yyjson_mut_val *docker =
		get(container ? container : run, "docker"); /* a job has no container */
	size_t i, n;
	yyjson_mut_arr_foreach(get(docker, "parameters"), i, n, row) {
		if (yyjson_mut_equals_str(get(row, "key"), "add-host") &&
		    str_ends(str_of(yyjson_mut_get_str(get(row, "value"))),
			     STR(DOCKER_HOST_GATEWAY)))
			return true;
	}
	return false;
}

static bool gets_project_reach(const struct confine_request *c, yyjson_mut_val *whole)
{
	return c->req && get(get(whole, "labels"), GROUP_LABEL_PROJECT) &&
	       tenant_of(c->door, c->path).len == 0 && !c->reaches_all;
}

static bool is_by_token(const struct access_door *door, const struct http_req *r)
{
	return door && r && policy_is_delegate(access_policy(door->access), r->uid);
}

void confine_definition(const struct confine_request *c, yyjson_mut_doc *doc, yyjson_mut_val *whole,
			yyjson_mut_val *run)
{
	confine_sender(c, doc, whole, run);
	if (gets_project_reach(c, whole) ||
	    (is_by_token(c->door, c->req) &&
	     (confinement_of(c->before).reach & REACH_ALL) != REACH_ALL))
		(void)narrow_reach(doc, run,
				   asks_for_host(run) ? "outside,cluster" : PROJECT_REACH);
}

/* ---- permissions ---- */

static bool permits(const struct confine_request *c, const char *rid, const char *id,
		    const char *effect, const char *advice)
{
	return access_permits_because(
		c->door, c->req, rid, MAY_FULL,
		arena_printf(&c->req->arena, "%s %s; %s", id, effect, advice));
}

/* host_use.h asks for the ports that a definition chooses. */
static bool takes_any_host_port(const struct spec *s)
{
	for (size_t i = 0; s && s->mappings && i < s->port_count; i++)
		if (s->mappings[i].host == 0)
			return true;
	return false;
}

static bool permits_edge_label(const struct confine_request *c, struct str key, struct str value,
			       const char *id)
{
	struct arena *a = &c->req->arena;
	if (str_ends(key, STR("_BIND_ADDR")) && !str_eq_c(value, "127.0.0.1"))
		return permits(c, PERMISSION_HOST ":public", id,
			       "opens a port of the edge's machines",
			       "remove BIND_ADDR and use a VHOST");
	const struct str judge = str_cut(&value, ':');
	if (!str_ends(key, STR("_FORWARD_AUTH")))
		return true;
	const struct str tenant = tenant_of(c->door, c->path);
	const char *app = arena_str(a, judge);
	if (tenant.len > 0
		    ? group_contains(tenant, judge)
		    : app[0] == '/' && !path_fault(app) &&
			      access_sees(c->door, c->req,
					  arena_printf(a, PERMISSION_APPS ":%s", app), MAY_UPDATE))
		return true;
	return permits(c,
		       arena_printf(a, PERMISSION_HOST ":share:%s",
				    app[0] != '/' || path_fault(app) ? "/" : app),
		       id, "has the edge ask [an app|a service] of another group",
		       "name one of its own in FORWARD_AUTH");
}

static yyjson_val *labels_of(struct arena *a, const struct spec *s)
{
	yyjson_val *app = NULL;
	if (s && strstr(s->json, "HAPROXY_"))
		(void)json_parse_in(a, str_n(s->json, s->json_len), &app, NULL); /* as before */
	return yyjson_obj_get(app, "labels");
}

/* s is the app or pod, or one of its containers. */
static bool permits_edge_labels(const struct confine_request *c, const struct spec *s,
				const char *id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *has = labels_of(&a, s), *had = labels_of(&a, c->before), *key, *value;
	size_t i, n;
	yyjson_obj_foreach(has, i, n, key, value) {
		const char *name = yyjson_get_str(key);
		if (cstr_starts(name, "HAPROXY_") &&
		    !yyjson_equals(value, yyjson_obj_get(had, name)) &&
		    !permits_edge_label(c, str_of(name), str_trim(str_of(yyjson_get_str(value))),
					id))
			return false;
	}
	return true;
}

/* `gained` is the reach that the definition did not have before. */
static bool permits_ways_out(const struct confine_request *c, const struct spec *s, unsigned gained,
			     const char *shown_id)
{
	for (const struct way_out *w = ways_out; w < ways_out + ARRAY_LEN(ways_out); w++)
		if ((gained & w->bit) && !permits(c, w->rid, shown_id, w->effect,
						  "without [the field networks|network_mode and "
						  "x-dcos.reach] it gets its group's own"))
			return false;
	for (size_t i = 0; i < s->member_count; i++)
		if (!permits_edge_labels(c, s->members[i].app, shown_id))
			return false;
	return permits_edge_labels(c, s, shown_id);
}

static bool permits_burst(const struct confine_request *c, const struct spec *s,
			  const char *shown_id)
{
	return spec_burst_milli(s) == 0 ||
	       permits(c, PERMISSION_HOST_RESOURCES, shown_id,
		       "has [resourceLimits.mem|mem_limit], but no tenant's quota",
		       "raise mem instead, or ask for `dcos security tenant create GROUP`");
}

bool confine_permits(const struct confine_request *c, const struct spec *s, const char *shown_id)
{
	const struct confinement has = confinement_of(s), had = confinement_of(c->before);
	if (had.limited && !has.limited &&
	    !permits(c, PERMISSION_HOST_RESOURCES, shown_id, "had no limits in that version",
		     "send its definition instead"))
		return false;
	if (tenant_of(c->door, c->path).len == 0) {
		if (is_by_token(c->door, c->req) &&
		    !permits_ways_out(c, s, has.reach & ~had.reach & ~(unsigned)REACH_PUBLISHED,
				      shown_id))
			return false;
		return !has.limited || permits_burst(c, s, shown_id);
	}
	if (s->gpus_milli > (c->before ? c->before->gpus_milli : 0) &&
	    !permits(c, PERMISSION_HOST ":gpus", shown_id, "asks for GPUs", "no quota counts them"))
		return false;
	if (takes_any_host_port(s) && !takes_any_host_port(c->before) &&
	    !permits(c, PERMISSION_HOST ":port:0", shown_id, "has a hostPort",
		     "its group and the edge reach it without one"))
		return false;
	return permits_ways_out(c, s, has.reach & ~had.reach, shown_id);
}

bool confine_permits_anew(const struct confine_request *c, const struct spec *s,
			  const char *shown_id)
{
	assert(!c->before);
	return confine_permits(c, s, shown_id) &&
	       (!confinement_of(s).takes_any_memory ||
		permits(c, PERMISSION_HOST_RESOURCES, shown_id,
			"would be added again without [resourceLimits.mem|mem_limit]",
			"no quota counts such memory")) &&
	       (tenant_of(c->door, c->path).len > 0 || permits_burst(c, s, shown_id));
}
