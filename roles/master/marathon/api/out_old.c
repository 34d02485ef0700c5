/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Apps in the format of Marathon <= 1.4: every member is present, unset ones as null, and networks
 * are in container.docker.network and ipAddress. Old clients request it with X-Marathon-Dialect:
 * 1.4 or ?dialect=1.4.
 */
#include "roles/master/marathon/api/out.h"

#include "roles/master/marathon/model.h"

static yyjson_val *get(yyjson_val *v, const char *key) { return yyjson_obj_get(v, key); }
static bool runs_docker(yyjson_val *app) { return strcmp(json_str(app, "container.type", ""), "DOCKER") == 0; }

/* Copies a stored member, or writes `none` if it is absent. */
static void member(struct jw *w, yyjson_val *from, const char *key, const char *none)
{
	AUTO_FREE char *text = get(from, key) ? yyjson_val_write(get(from, key), 0, NULL) : NULL;
	jw_raw(w, key, str_of(text ? text : none));
}

static void member_if_set(struct jw *w, yyjson_val *from, const char *key)
{
	if (get(from, key))
		member(w, from, key, "null");
}

/* Whether a non-Docker container maps ports to its agent's. `ipAddress` cannot express that. */
static bool has_host_ports(yyjson_val *app)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.portMappings"), i, n, row)
		if (get(row, "hostPort"))
			return !runs_docker(app);
	return false;
}

static void old_port_mappings(struct jw *w, yyjson_val *mappings)
{
	yyjson_val *row;
	size_t i, n;
	jw_arr(w, "portMappings");
	yyjson_arr_foreach(mappings, i, n, row) {
		jw_obj(w, NULL);
		member(w, row, "containerPort", "0");
		member_if_set(w, row, "hostPort");
		member(w, row, "servicePort", "0");
		member(w, row, "protocol", "\"tcp\"");
		member_if_set(w, row, "name");
		member(w, row, "labels", "{}");
		jw_end(w);
	}
	jw_end(w);
}

/* Only for Docker containers; others describe their network in ipAddress. */
static void old_docker_members(struct jw *w, yyjson_val *container, const struct spec *s)
{
	static const char *const networks[] = { [NETWORK_HOST] = "HOST", [NETWORK_BRIDGE] = "BRIDGE", [NETWORK_CONTAINER] = "USER" };
	jw_str(w, "network", networks[s->network]);
	if (s->network == NETWORK_HOST)
		jw_null(w, "portMappings");
	else
		old_port_mappings(w, get(container, "portMappings"));
	member(w, get(container, "docker"), "privileged", "false");
	member(w, get(container, "docker"), "parameters", "[]");
}

/* Keeps newer members that are set: a client that sends the container back replaces all of it. */
static void old_container(struct jw *w, yyjson_val *app, const struct spec *s)
{
	yyjson_val *container = get(app, "container"), *docker = get(container, "docker");
	if (!container) {
		jw_null(w, "container");
		return;
	}
	jw_obj(w, "container");
	member(w, container, "type", "\"DOCKER\"");
	member(w, container, "volumes", "[]");
	member_if_set(w, container, "linuxInfo");
	if (has_host_ports(app))
		member_if_set(w, container, "portMappings");
	if (docker) {
		jw_obj(w, "docker");
		member(w, docker, "image", "null");
		if (runs_docker(app))
			old_docker_members(w, container, s);
		member(w, docker, "forcePullImage", "false");
		member_if_set(w, docker, "pullConfig");
		jw_end(w);
	}
	jw_end(w);
}

static void old_fetch(struct jw *w, yyjson_val *fetch)
{
	yyjson_val *row;
	size_t i, n;
	jw_arr(w, "uris");
	yyjson_arr_foreach(fetch, i, n, row)
		jw_str(w, NULL, json_str(row, "uri", ""));
	jw_end(w);
	jw_arr(w, "fetch");
	yyjson_arr_foreach(fetch, i, n, row) {
		jw_obj(w, NULL);
		member(w, row, "uri", "\"\"");
		member(w, row, "extract", "true");
		member(w, row, "executable", "false");
		member(w, row, "cache", "false");
		if (get(row, "destPath"))
			jw_str(w, "outputFile", json_str(row, "destPath", ""));
		jw_end(w);
	}
	jw_end(w);
}

/* Whether the app has an ipAddress member. Bridged Docker containers use `docker` instead. */
static bool has_address(yyjson_val *app, const struct spec *s)
{
	return s->network == NETWORK_CONTAINER || (s->network == NETWORK_BRIDGE && !runs_docker(app));
}

/* Writes the ports of a non-Docker container. */
static void old_discovery(struct jw *w, yyjson_val *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *row;
	size_t i, n;
	bool elsewhere = runs_docker(app) || has_host_ports(app);
	jw_obj(w, "discovery");
	jw_arr(w, "ports");
	yyjson_arr_foreach(elsewhere ? NULL : json_at(app, "container.portMappings"), i, n, row) {
		jw_obj(w, NULL);
		jw_int(w, "number", json_int(row, "containerPort", 0));
		/* a name was required in 1.4 */
		jw_str(w, "name", json_str(row, "name", arena_printf(&a, "port%zu", i)));
		member(w, row, "protocol", "\"tcp\"");
		member(w, row, "labels", "{}");
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}

static void old_ip_address(struct jw *w, yyjson_val *app, const struct spec *s)
{
	if (!has_address(app, s)) {
		jw_null(w, "ipAddress");
		return;
	}
	jw_obj(w, "ipAddress");
	jw_raw(w, "groups", STR("[]"));
	member(w, yyjson_arr_get_first(get(app, "networks")), "labels", "{}");
	old_discovery(w, app);
	jw_str(w, "networkName", s->network == NETWORK_BRIDGE ? "mesos-bridge" : s->network_name ? s->network_name : "");
	jw_end(w);
}

/* Service ports, and a definition of each. */
static void old_ports(struct jw *w, yyjson_val *app, const struct spec *s)
{
	yyjson_val *rows = s->mappings ? json_at(app, "container.portMappings") : get(app, "portDefinitions");
	jw_arr(w, "ports");
	for (size_t i = 0; i < s->port_count; i++)
		jw_int(w, NULL, s->ports[i]);
	jw_end(w);
	jw_arr(w, "portDefinitions");
	for (size_t i = 0; i < s->port_count; i++) {
		yyjson_val *row = yyjson_arr_get(rows, i);
		jw_obj(w, NULL);
		jw_int(w, "port", s->ports[i]);
		member(w, row, "protocol", "\"tcp\"");
		member_if_set(w, row, "name");
		member(w, row, "labels", "{}");
		jw_end(w);
	}
	jw_end(w);
	member(w, app, "requirePorts", "false");
}

static void old_residency(struct jw *w, const struct spec *s)
{
	if (s->volume_count > 0)
		jw_raw(w, "residency", RESIDENCY);
	else
		jw_null(w, "residency");
}

void out_old_members(struct jw *w, const struct spec *s, struct str json)
{
	static const struct { const char *key, *none; } before[] = {
		{ "cmd", "null" }, { "args", "null" }, { "user", "null" }, { "env", "{}" }, { "instances", "1" }, { "cpus", "1" }, { "mem", "128" },
		{ "disk", "0" }, { "gpus", "0" }, { "executor", "\"\"" }, { "constraints", "[]" },
	}, after[] = {
		{ "backoffSeconds", "1" }, { "backoffFactor", "1.15" }, { "maxLaunchDelaySeconds", "3600" }, { "healthChecks", "[]" },
		{ "readinessChecks", "[]" }, { "dependencies", "[]" }, { "upgradeStrategy", "{}" }, { "labels", "{}" },
		{ "acceptedResourceRoles", "null" }, { "secrets", "{}" }, { "taskKillGracePeriodSeconds", "null" },
		{ "unreachableStrategy", "null" }, { "killSelection", "null" },
	};
	AUTO_JSON yyjson_doc *doc = NULL;
	(void)json_parse(json.p, json.len, &doc, NULL);      /* it was parsed before */
	yyjson_val *app = yyjson_doc_get_root(doc);
	jw_str(w, "id", s->id);
	for (size_t i = 0; i < ARRAY_LEN(before); i++)
		member(w, app, before[i].key, before[i].none);
	old_fetch(w, get(app, "fetch"));
	jw_raw(w, "storeUrls", STR("[]"));
	old_container(w, app, s);
	for (size_t i = 0; i < ARRAY_LEN(after); i++)
		member(w, app, after[i].key, after[i].none);
	old_ip_address(w, app, s);
	old_residency(w, s);
	if (!has_address(app, s))
		old_ports(w, app, s);
	jw_str(w, "version", s->version);
	jw_obj(w, "versionInfo");
	jw_str(w, "lastScalingAt", s->last_scaling_at);
	jw_str(w, "lastConfigChangeAt", s->last_config_change_at);
	jw_end(w);
}
