/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Validates a completed definition beyond types and ranges, with Marathon's error texts.
 * What Marathon accepts and an agent cannot do gets a warning; the agent repeats it at the launch.
 */
#include "roles/master/marathon/definition/app.h"

#include <strings.h>

#include "net/base/map.h"
#include "roles/discovery/edge_labels.h"
#include "roles/discovery/vips.h"
#include "roles/master/marathon/definition/group_networks.h"
#include "roles/mesos/stopping.h"
#include "roles/mesos/capability.h"
#include "roles/mesos/docker_run.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/like.h"
#include "roles/master/marathon/definition/mounts.h"
#include "roles/master/marathon/definition/spec.h"

static yyjson_mut_val *get(yyjson_mut_val *obj, const char *key) { return yyjson_mut_obj_get(obj, key); }
static const char *text(yyjson_mut_val *obj, const char *key) { return yyjson_mut_get_str(get(obj, key)); }
static bool is(yyjson_mut_val *obj, const char *key, const char *value) { return cstr_eq(text(obj, key), value); }
static size_t length(yyjson_mut_val *list) { return list ? yyjson_mut_arr_size(list) : 0; }
static int64_t integer(yyjson_mut_val *obj, const char *key) { return yyjson_mut_get_sint(get(obj, key)); }

static bool host_network(yyjson_mut_val *app) { return is(yyjson_mut_arr_get_first(get(app, "networks")), "mode", "host"); }

/* ---- what to run ---- */

static void check_fetch(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "fetch"), i, n, row)
		if (strpbrk(text(row, "uri"), " \t\r\n\"<>\\^`{|}"))
			fault_add(f, arena_printf(f->arena, "/fetch(%zu)/uri", i), "URI has invalid syntax.");
}

static void check_id(yyjson_mut_val *app, struct faults *f)
{
	const char *id = text(app, "id"), *fault = id ? path_fault(id) : "error.path.missing";
	if (!id)
		f->types = true;
	if (fault)
		fault_add(f, "/id", "%s", fault);
}

static void check_command(yyjson_mut_val *app, bool in_pod, struct faults *f)
{
	bool cmd = get(app, "cmd"), args = length(get(app, "args")) > 0;
	bool image = get(get(app, "container"), "docker");
	if (cmd && !*text(app, "cmd"))
		fault_add(f, "/cmd", "must not be empty");
	if ((cmd && args) || (!cmd && !args && !image && !in_pod))
		fault_add(f, "/", "AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'.");
	if (is(get(app, "container"), "type", "DOCKER") && !image)
		fault_add(f, "/container/docker", "not defined");
	if (get(app, "check") && is(get(app, "container"), "type", "DOCKER"))
		fault_add(f, "/", "AppDefinition must not use 'checks' if using docker");
}

/* Any non-empty name is valid, such as `spring.profiles.active`. */
static void check_env(yyjson_mut_val *app, struct faults *f)
{
	if (get(get(app, "env"), ""))
		fault_add(f, "/env", "must not be empty");
}

/* VIP_0 and so on are port labels. The only app label is DC/OS 1.7's vip_portN, for port N. */
static void check_vip_labels(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *mappings = get(get(app, "container"), "portMappings"), *key;
	size_t ports = length(mappings ? mappings : get(app, "portDefinitions"));
	yyjson_mut_obj_iter it;
	yyjson_mut_obj_iter_init(get(app, "labels"), &it);
	while (get(app, "labels") && (key = yyjson_mut_obj_iter_next(&it))) {
		struct str name = str_of(yyjson_mut_get_str(key));
		uint64_t at;
		if (name.len > 8 && str_ieq(str_head(name, 8), STR("vip_port")) && str_u64(str_from(name, 8), &at) && at >= ports)
			fault_warn(f, "label %s has no effect: there is no port %llu, the app has %zu", name.p, (unsigned long long)at, ports);
		else if (name.len > 4 && str_ieq(str_head(name, 4), STR("VIP_")) && str_u64(str_from(name, 4), &at))
			fault_warn(f, "label %s has no effect on an app: it belongs to a port, among the labels of %s", name.p,
				   mappings ? "its portMappings" : "its portDefinitions");
	}
}

/* Returns what a port's label that begins with VIP must hold, or NULL if it holds that. */
static const char *vip_label_needs(struct str key, struct str value)
{
	ssize_t colon = str_rfind(value, ':');
	uint64_t n;
	if (str_ieq(key, STR("VIP_WEIGHT")))
		return str_u64(value, &n) && n <= VIP_WEIGHT_MAX ? NULL : "a whole number from 0 to 100";
	if (str_ieq(key, STR("VIP_BALANCE"))) {
		bool known = str_ieq(value, STR("random")) || str_ieq(value, STR("source")) || str_ieq(value, STR("leastconn"));
		return known ? NULL : "random, source or leastconn";
	}
	if (str_ieq(key, STR("VIP_LOCALITY")))
		return str_ieq(value, STR("zone")) || str_ieq(value, STR("node")) ? NULL : "zone or node";
	if (colon > 0 && str_u64(str_from(value, (size_t)colon + 1), &n) && n > 0 && n <= UINT16_MAX)
		return NULL;
	return "a name or address with a port, such as /web:80; the options are VIP_WEIGHT, VIP_BALANCE and VIP_LOCALITY";
}

static void check_vip_values(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *mappings = get(get(app, "container"), "portMappings"), *port, *key, *value;
	size_t i, n, k, m;
	yyjson_mut_arr_foreach(mappings ? mappings : get(app, "portDefinitions"), i, n, port)
		yyjson_mut_obj_foreach(get(port, "labels"), k, m, key, value) {
			struct str name = str_of(yyjson_mut_get_str(key)), given = str_of(yyjson_mut_get_str(value));
			bool of_vip = given.len > 0 && name.len > 4 && str_ieq(str_head(name, 4), STR("VIP_"));
			const char *needs = of_vip ? vip_label_needs(name, given) : NULL;
			if (needs)
				fault_warn(f, "label %s of port %zu has no effect: '%s' is not %s", name.p, i, given.p, needs);
		}
}

/* A mistake in these would close the site. Marathon-LB's own labels stay as unchecked as there. */
static void check_edge_labels(yyjson_mut_val *app, struct faults *f)
{
	static const struct { const char *name, *needs; } rows[] = {
		{ "BACKEND_CA",           "a certificate as PEM text" },
		{ "BACKEND_TLS",          "true or false" },
		{ "FORWARD_AUTH",         "an app and a path, such as /login:/verify" },
		{ "FORWARD_AUTH_HEADERS", "names of fields, such as Remote-User,Remote-Groups" },
		{ "MAX_BODY",             "a size, such as 20MB" },
		{ "REDIRECT_REGEX",       "lines such as `^https://www.(.*) https://${1} permanent`" },
		{ "REQUEST_HEADERS",      "lines such as `Name: value` or `-Name`" },
		{ "REWRITE_PATH",         "a regular expression and a path, such as `^/old/(.*) /new/${1}`" },
		{ "TLS_PASSTHROUGH",      "true or false" },
		{ "TRUSTED_PROXIES",      "networks such as 10.0.0.0/8, or none" },
	};
	yyjson_mut_val *key, *value;
	size_t at, count;
	yyjson_mut_obj_foreach(get(app, "labels"), at, count, key, value) {
		struct str name = str_of(yyjson_mut_get_str(key)), given = str_trim(str_of(yyjson_mut_get_str(value)));
		uint64_t port;
		if (!str_eq_c(str_cut(&name, '_'), "HAPROXY") || !name.p || !str_u64(str_cut(&name, '_'), &port) || given.len == 0)
			continue;
		for (size_t i = 0; i < ARRAY_LEN(rows); i++)
			if (str_eq_c(name, rows[i].name) && !edge_label_find(name)->take(f->arena, &(struct edge_service){ 0 }, given))
				fault_add(f, "/labels", "%s must be %s", yyjson_mut_get_str(key), rows[i].needs);
	}
}

static void check_labels(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *labels = get(app, "labels"), *strategy = get(app, "upgradeStrategy");
	if (get(labels, STOP_DELAY_LABEL) && stopping_parse_us(yyjson_mut_get_str(get(labels, STOP_DELAY_LABEL))) < 0)
		fault_warn(f, "label " STOP_DELAY_LABEL " has no effect: expected whole seconds, such as \"30\"");
	if (is(labels, "MARATHON_SINGLE_INSTANCE_APP", "true")) {
		if (integer(app, "instances") > 1)
			fault_add_plain(f, "/instances",
					arena_printf(f->arena, "got %lld, expected 1 or less",
						     (long long)integer(app, "instances")),
					"the app is limited to one instance (label "
					"MARATHON_SINGLE_INSTANCE_APP): a second instance would "
					"not share its data, and clients would reach either of the "
					"two. Give this one more cpus or mem, or run a second app");
		if (yyjson_mut_get_num(get(strategy, "minimumHealthCapacity")) != 0)
			fault_add(f, "/upgradeStrategy/minimumHealthCapacity", "got %.1f, expected 0.0",
				  yyjson_mut_get_num(get(strategy, "minimumHealthCapacity")));
		if (yyjson_mut_get_num(get(strategy, "maximumOverCapacity")) != 0)
			fault_add(f, "/upgradeStrategy/maximumOverCapacity", "got %.1f, expected 0.0",
				  yyjson_mut_get_num(get(strategy, "maximumOverCapacity")));
	}
	const char *migration = text(labels, "DCOS_MIGRATION_API_VERSION");
	if (migration && *migration &&
	    (!get(labels, "DCOS_PACKAGE_FRAMEWORK_NAME") || !get(labels, "DCOS_MIGRATION_API_PATH")))
		fault_add(f, "/labels", "DCOS_PACKAGE_FRAMEWORK_NAME and DCOS_MIGRATION_API_PATH must be defined when using "
			  "DCOS_MIGRATION_API_VERSION");
}

static void check_unreachable(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *s = get(app, "unreachableStrategy");
	int64_t inactive = integer(s, "inactiveAfterSeconds"), expunge = integer(s, "expungeAfterSeconds");
	if (yyjson_mut_is_obj(s) && inactive > expunge)
		fault_add(f, "/unreachableStrategy", "inactiveAfterSeconds (%lld) must be less or equal to expungeAfterSeconds, which is %lld",
			  (long long)inactive, (long long)expunge);
}

static size_t count_persistent(yyjson_mut_val *app)
{
	yyjson_mut_val *row;
	size_t i, n, count = 0;
	yyjson_mut_arr_foreach(get(get(app, "container"), "volumes"), i, n, row)
		count += get(row, "persistent") != NULL;
	return count;
}

/* Returns the first VIP of the app's ports, or NULL. */
static const char *virtual_name(yyjson_mut_val *app)
{
	yyjson_mut_val *mappings = get(get(app, "container"), "portMappings"), *port, *key, *value;
	size_t i, n, k, m;
	yyjson_mut_arr_foreach(mappings ? mappings : get(app, "portDefinitions"), i, n, port)
		yyjson_mut_obj_foreach(get(port, "labels"), k, m, key, value)
			if (str_ieq(str_head(str_of(yyjson_mut_get_str(key)), 4), STR("VIP_")) && yyjson_mut_is_str(value))
				return yyjson_mut_get_str(value);
	return NULL;
}

/*
 * Clustered databases replicate their data, but scaling a plain database creates separate copies.
 */
static void warn_of_separate_data(yyjson_mut_val *app, struct faults *f)
{
	const char *name = integer(app, "instances") > 1 && count_persistent(app) > 0 ? virtual_name(app) : NULL;
	if (name)
		fault_warn(f,
			   "each of the %lld instances has persistent volumes of its own, and %s "
			   "routes to any of them. Unless the program replicates its data, clients "
			   "get different data from each",
			   (long long)integer(app, "instances"), name);
}

static void check_observation(yyjson_mut_val *strategy, struct faults *f)
{
	bool observes = is(strategy, "kind", "canary") || is(strategy, "kind", "blueGreen");
	int64_t seconds = get(strategy, "observeSeconds") ? integer(strategy, "observeSeconds") : OBSERVE_SECONDS;
	int64_t deadline = integer(strategy, "deadlineSeconds");
	if (!observes && (get(strategy, "observeSeconds") || get(strategy, "canaryInstances")))
		fault_warn(f, "observeSeconds and canaryInstances have no effect in a rolling update; set kind to canary");
	if (observes && deadline > 0 && deadline <= seconds)
		fault_warn(f, "every update will be rolled back: deadlineSeconds must exceed observeSeconds (%lld)",
			   (long long)seconds);
}

static void check_upgrade(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *s = get(app, "upgradeStrategy");
	bool room = yyjson_mut_get_num(get(s, "maximumOverCapacity")) == 1 && count_persistent(app) == 0;
	if (count_persistent(app) > 0 && yyjson_mut_get_num(get(s, "maximumOverCapacity")) > 0)
		fault_warn(f, "maximumOverCapacity has no effect with persistent volumes: an "
			   "instance is replaced on the agent that holds its volumes");
	if (is(s, "kind", "blueGreen") && !room)
		fault_add(f, "/upgradeStrategy/kind", "blueGreen runs all new instances beside the old ones: it needs maximumOverCapacity 1 and no "
			  "persistent volumes");
	check_observation(s, f);
}

/* Only numeric limits are checked; "unlimited" always passes. */
static void check_limits(yyjson_mut_val *app, struct faults *f)
{
	static const char *const names[] = { "cpus", "mem" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		yyjson_mut_val *limit = get(get(app, "resourceLimits"), names[i]);
		double requested = yyjson_mut_get_num(get(app, names[i]));
		if (yyjson_mut_is_num(limit) && yyjson_mut_get_num(limit) < requested)
			fault_add(f, arena_printf(f->arena, "/resourceLimits/%s", names[i]),
				  "resource limit must be greater than or equal to requested resource (%g)", requested);
	}
}

/* A pod's containers share its IPC namespace; an app's container has its own. */
static void check_linux_info(yyjson_mut_val *app, bool in_pod, struct faults *f)
{
	yyjson_mut_val *info = get(get(app, "container"), "linuxInfo"), *ipc = get(info, "ipcInfo"), *seccomp = get(info, "seccomp");
	bool shares = is(ipc, "mode", "SHARE_PARENT");
	if (info && is(get(app, "container"), "type", "DOCKER"))
		fault_warn(f, "container.linuxInfo has no effect with the type DOCKER; "
			   "use the parameters security-opt, ipc and shm-size");
	else if (shares && !in_pod)
		fault_warn(f, "ipcInfo.mode SHARE_PARENT has no effect: an app has an IPC namespace of its own");
	if (shares && get(ipc, "shmSize"))
		fault_add(f, "/container/linuxInfo/ipcInfo", "ipcInfo shmSize can NOT be set when mode is SHARE_PARENT");
	if (get(seccomp, "profileName") && yyjson_mut_is_true(get(seccomp, "unconfined")))
		fault_add(f, "/container/linuxInfo/seccomp", "profileName and unconfined are mutually exclusive");
}

/* ---- ports and networks ---- */

/* Whether two rows have the same string or the same non-zero number in `member`. */
static bool doubled(yyjson_mut_val *list, const char *member)
{
	struct map seen = { 0 };
	yyjson_mut_val *row;
	bool found = false;
	size_t i, n;
	yyjson_mut_arr_foreach(list, i, n, row) {
		yyjson_mut_val *v = get(row, member);
		int64_t number = yyjson_mut_get_sint(v);
		if (yyjson_mut_is_str(v))
			found |= map_put_c(&seen, yyjson_mut_get_str(v), row) != NULL;
		else if (number != 0)
			found |= map_put(&seen, str_n((const char *)&number, sizeof(number)), row) != NULL;
	}
	map_fini(&seen);
	return found;
}

static bool port_name_ok(const char *name)
{
	size_t n = strlen(name);
	return n > 0 && strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-") == n && *name != '-' && name[n - 1] != '-';
}

static void check_port_names(yyjson_mut_val *list, const char *path, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(list, i, n, row)
		if (get(row, "name") && !port_name_ok(text(row, "name")))
			fault_add(f, arena_printf(f->arena, "%s(%zu)/name", path, i),
				  "must fully match regular expression '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'");
	if (doubled(list, "name"))
		fault_add(f, path, "Port names must be unique.");
}

static void check_ports(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *definitions = get(app, "portDefinitions"), *mappings = get(get(app, "container"), "portMappings");
	if (definitions && !host_network(app))
		fault_add(f, "/portDefinitions", "portDefinitions are only allowed with host-networking");
	if (length(mappings) > 0 && host_network(app))
		fault_add(f, "/container/portMappings", "portMappings are not allowed with host-networking");
	check_port_names(definitions, "/portDefinitions", f);
	check_port_names(mappings, "/container/portMappings", f);
	if (doubled(definitions, "port"))
		fault_add(f, "/portDefinitions", "Ports must be unique.");
}

static const char *network_names(yyjson_mut_val *networks, struct arena *a)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_mut_val *network;
	size_t i, n;
	yyjson_mut_arr_foreach(networks, i, n, network)
		buf_printf(&out, "%s%s", i > 0 ? "," : "", text(network, "name") ? text(network, "name") : "");
	return arena_strdup(a, buf_cstr(&out));
}

static bool names_network(yyjson_mut_val *networks, const char *name)
{
	yyjson_mut_val *network;
	size_t i, n;
	yyjson_mut_arr_foreach(networks, i, n, network)
		if (is(network, "name", name))
			return true;
	return false;
}

/* Validates the ports' networkNames. An app has at most LIMIT_CNI_NETWORKS networks. */
static void check_network_names(yyjson_mut_val *app, yyjson_mut_val *networks, size_t interfaces, struct faults *f)
{
	yyjson_mut_val *row, *name;
	size_t i, k, n, names;
	yyjson_mut_arr_foreach(get(get(app, "container"), "portMappings"), i, n, row) {
		yyjson_mut_arr_foreach(get(row, "networkNames"), k, names, name)
			if (!names_network(networks, yyjson_mut_get_str(name)))
				fault_add(f, arena_printf(f->arena, "/container/portMappings(%zu)/networkNames(%zu)", i, k), "is not one of (%s)",
					  network_names(networks, f->arena));
		if (get(row, "hostPort") && interfaces > 1 && length(get(row, "networkNames")) != 1)
			fault_add(f, arena_printf(f->arena, "/container/portMappings(%zu)/networkNames", i),
				  "networkNames must be a single item list when hostPort is specified and more than 1 container network is defined");
	}
}

static void check_networks(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *networks = get(app, "networks"), *row;
	size_t hosts = 0, bridges = 0, i, n;
	yyjson_mut_arr_foreach(networks, i, n, row) {
		bool host = is(row, "mode", "host"), bridge = is(row, "mode", "container/bridge");
		const char *path = arena_printf(f->arena, "/networks(%zu)", i);
		hosts += host;
		bridges += bridge;
		if (host && (get(row, "name") || get(row, "labels")))
			fault_add(f, path, "Host networks may not have names or labels");
		if (bridge && get(row, "name"))
			fault_add(f, path, "Bridge networks may not have names");
		if (!host && !bridge && !get(row, "name"))
			fault_add(f, path, "Network name must be specified when container network is selected.");
	}
	if ((hosts > 0 || bridges > 0) && length(networks) > 1)
		fault_add(f, "/networks", "Must specify either a single host network, single bridge network, or else 1-to-n container networks");
	if (doubled(networks, "name"))
		fault_add(f, "/networks", "Duplicate networks are not allowed");
	const size_t interfaces = app_check_group_networks(app, f) ? 1 : length(networks);
	if (interfaces > 1 && is(get(app, "container"), "type", "DOCKER"))
		fault_add(f, "/networks", "may only specify a single container network when using the Docker container engine");
	check_network_names(app, networks, interfaces, f);
}

static void check_health(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t ports = length(get(app, "portDefinitions")) + length(get(get(app, "container"), "portMappings")), i, n, by_mesos = 0;
	yyjson_mut_arr_foreach(get(app, "healthChecks"), i, n, row) {
		bool command = is(row, "protocol", "COMMAND");
		const char *path = arena_printf(f->arena, "/healthChecks(%zu)", i);
		by_mesos += !command && cstr_starts(text(row, "protocol"), "MESOS_");
		if (command && !get(row, "command"))
			fault_add(f, arena_printf(f->arena, "%s/command", path), "not defined");
		if (!command && get(row, "command"))
			fault_warn(f, "healthChecks[%zu].command has no effect with the protocol %s; "
				   "set \"protocol\": \"COMMAND\"", i, text(row, "protocol"));
		if (is(row, "ipProtocol", "IPv6") &&
		    (!cstr_starts(text(row, "protocol"), "MESOS_") || !is(get(app, "container"), "type", "DOCKER")))
			fault_add(f, path, "IPv6 can only be used for container type DOCKER and Mesos http/https/tcp health checks");
		if (!command && !get(row, "port") && (!get(row, "portIndex") || (uint64_t)integer(row, "portIndex") >= ports))
			fault_add(f, path, "Health check port indices must address an element of the ports array or container port mappings.");
	}
	if (by_mesos > 1)
		fault_add(f, "/", "AppDefinition can contain at most one Mesos health check");
}

static bool names_port(yyjson_mut_val *app, const char *name)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "portDefinitions"), i, n, row)
		if (is(row, "name", name))
			return true;
	yyjson_mut_arr_foreach(get(get(app, "container"), "portMappings"), i, n, row)
		if (is(row, "name", name))
			return true;
	return false;
}

static void check_readiness(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	if (length(get(app, "readinessChecks")) > 1)
		fault_add(f, "/readinessChecks", "got %zu, expected 1 or less", length(get(app, "readinessChecks")));
	yyjson_mut_arr_foreach(get(app, "readinessChecks"), i, n, row) {
		const char *path = arena_printf(f->arena, "/readinessChecks(%zu)", i);
		if (!names_port(app, text(row, "portName")))
			fault_add(f, path, "No port definition reference for portName %s", text(row, "portName"));
		if (integer(row, "timeoutSeconds") >= integer(row, "intervalSeconds"))
			fault_add(f, arena_printf(f->arena, "%s/timeoutSeconds", path), "got %lld, expected less than %lld",
				  (long long)integer(row, "timeoutSeconds"), (long long)integer(row, "intervalSeconds"));
	}
}

/* Validates the generic Mesos check: exactly one kind, on a port that the app has. */
static void check_check(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *check = get(app, "check"), *http = get(check, "http"), *tcp = get(check, "tcp"), *exec = get(check, "exec");
	yyjson_mut_val *command = get(exec, "command"), *by_port = http ? http : tcp;
	if (!check)
		return;
	if (!!http + !!tcp + !!exec != 1)
		fault_add(f, "/check", "Only one of http, tcp, or command may be specified");
	if (get(http, "scheme") && strcasecmp(text(http, "scheme"), "http") != 0 && strcasecmp(text(http, "scheme"), "https") != 0)
		fault_add(f, "/check/http/scheme", "got %s, expected one of: [HTTP, HTTPS]", text(http, "scheme"));
	size_t ports = length(get(app, "portDefinitions")) + length(get(get(app, "container"), "portMappings"));
	if (by_port && !get(by_port, "port") && (uint64_t)integer(by_port, "portIndex") >= ports)
		fault_add(f, "/check", "Health check port indices must address an element of the ports array or container port mappings.");
	if (exec && !get(command, "shell") == (length(get(command, "argv")) == 0))
		fault_add(f, "/check/exec/command", "either shell or argv must be given");
}

/* ---- placement ---- */

static bool whole_number(const char *s)
{
	int64_t n;
	return s && str_i64(str_of(s), &n) && n >= 0;
}

static const char *constraint_fault(struct arena *a, const char *op, const char *value)
{
	struct err e = { 0 };
	if (strcmp(op, "UNIQUE") == 0)
		return value ? "UNIQUE does not accept a value" : NULL;
	if (strcmp(op, "CLUSTER") == 0 || strcmp(op, "IS") == 0)
		return NULL;
	if (strcmp(op, "MAX_PER") == 0)
		return whole_number(value) ? NULL : "MAX_PER requires an integer value";
	if (strcmp(op, "GROUP_BY") == 0)
		return !value || whole_number(value) ? NULL : "GROUP BY must define an integer value or else no value at all";
	if (strcmp(op, "LIKE") == 0 || strcmp(op, "UNLIKE") == 0) {
		if (!value)
			return "LIKE and UNLIKE require a non-empty, regular expression value";
		return !*value || like_check(value, &e) == 0 ? NULL : arena_printf(a, "is not a valid regular expression: %s", e.text);
	}
	return "operator must be one of the following UNIQUE, CLUSTER, GROUP_BY, LIKE, MAX_PER, UNLIKE or IS";
}

static void check_constraints(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "constraints"), i, n, row) {
		const char *path = arena_printf(f->arena, "/constraints(%zu)", i), *fault;
		if (length(row) < 2 || length(row) > 3) {
			fault_add(f, path, "Each constraint must have either 2 or 3 fields");
			continue;
		}
		fault = constraint_fault(f->arena, yyjson_mut_get_str(yyjson_mut_arr_get(row, 1)), yyjson_mut_get_str(yyjson_mut_arr_get(row, 2)));
		if (!*yyjson_mut_get_str(yyjson_mut_arr_get(row, 0)))
			fault = "missing field for constraint declaration";
		if (fault)
			fault_add(f, path, "%s", fault);
	}
}

static void check_accepted(yyjson_mut_val *app, struct faults *f)
{
	const char *own = text(app, "role");
	yyjson_mut_val *role;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "acceptedResourceRoles"), i, n, role) {
		if (cstr_eq(yyjson_mut_get_str(role), "*") || cstr_eq(yyjson_mut_get_str(role), own))
			continue;
		fault_add(f, "/acceptedResourceRoles", "acceptedResourceRoles can only contain *%s%s", strcmp(own, "*") == 0 ? "" : " and ",
			  strcmp(own, "*") == 0 ? "" : own);
		return;
	}
}

static void check_role(yyjson_mut_val *app, const struct app_roles *roles, struct faults *f)
{
	AUTO_BUF struct buf all = BUF_INIT;
	const char *role = text(app, "role");
	bool found = false;
	for (size_t i = 0; i < ARRAY_LEN(roles->valid) && roles->valid[i]; i++) {
		found |= strcmp(roles->valid[i], role) == 0;
		buf_printf(&all, "%s%s", i > 0 ? ", " : "", roles->valid[i]);
	}
	if (!found)
		fault_add(f, "/role", "got %s, expected one of: [%s]", role, buf_cstr(&all));
	else
		check_accepted(app, f);
}

static void check_resident(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *roles = get(app, "acceptedResourceRoles");
	if (count_persistent(app) == 0)
		return;
	if (length(roles) > 0 && !(length(roles) == 1 && cstr_eq(yyjson_mut_get_str(yyjson_mut_arr_get(roles, 0)), "*")))
		fault_add(f, "/acceptedResourceRoles", "A resident app must have `acceptedResourceRoles = [\"*\"]`.");
	if (!is(app, "unreachableStrategy", "disabled"))
		fault_add(f, "/", "unreachableStrategy must be disabled for resident tasks");
	if (is(app, "role", "*"))
		fault_add(f, "/role", "Resident apps cannot have the role *");
}

static bool same(yyjson_mut_val *a, yyjson_mut_val *b, const char *key)
{
	yyjson_mut_val *x = get(a, key), *y = get(b, key);
	return x == y || (x && y && yyjson_mut_equals(x, y));
}

/* Advances to the next persistent volume. Returns NULL at the end. */
static yyjson_mut_val *next_persistent(yyjson_mut_arr_iter *volumes)
{
	yyjson_mut_val *row;
	while ((row = yyjson_mut_arr_iter_next(volumes)))
		if (get(row, "persistent"))
			break;
	return row;
}

static bool same_but(yyjson_mut_val *a, yyjson_mut_val *b, const char *key)
{
	yyjson_mut_val *name, *value;
	size_t i, n;
	if (yyjson_mut_obj_size(a) != yyjson_mut_obj_size(b))
		return false;
	yyjson_mut_obj_foreach(a, i, n, name, value) {
		const char *member = yyjson_mut_get_str(name);
		if (strcmp(member, key) != 0 && !same(a, b, member))
			return false;
	}
	return true;
}

/*
 * Whether the volume is unchanged or has only grown. A mount volume is a whole disk and cannot
 * grow.
 */
static bool keeps_volume(yyjson_mut_val *before, yyjson_mut_val *after)
{
	yyjson_mut_val *old = get(before, "persistent"), *new = get(after, "persistent");
	if (!old || !new || !same_but(before, after, "persistent") || !same_but(old, new, "size"))
		return false;
	return same(old, new, "size") || (!is(old, "type", "mount") && integer(new, "size") > integer(old, "size"));
}

/* Other volumes, such as secret files, may be added and removed. */
static bool keeps_persistent_volumes(yyjson_mut_val *before, yyjson_mut_val *after)
{
	yyjson_mut_arr_iter old, new;
	(void)yyjson_mut_arr_iter_init(get(get(before, "container"), "volumes"), &old);
	(void)yyjson_mut_arr_iter_init(get(get(after, "container"), "volumes"), &new);
	for (yyjson_mut_val *row; (row = next_persistent(&old));)
		if (!keeps_volume(row, next_persistent(&new)))
			return false;
	return !next_persistent(&new);
}

/*
 * Marathon also rejects changes of cpus, mem, disk, gpus and ports. We apply those on the agent
 * that holds the volumes (reservations.c, api/room.c).
 */
void app_check_resident_update(yyjson_mut_val *before, yyjson_mut_val *after, const struct app_roles *roles, struct faults *f)
{
	if (count_persistent(before) + count_persistent(after) == 0)
		return;
	if (!same(before, after, "role") && !roles->force)
		fault_add(f, "/role", "It is not possible to change the role for existing reservations. If you proceed with this change, all existing "
			  "instances will continue to run under the previous role, %s. Only new instances will be allocated with the new role, "
			  "%s. In order to continue, retry your request with ?force=true", text(before, "role"), text(after, "role"));
	if (!keeps_persistent_volumes(before, after))
		fault_add_plain(f, "/", "Persistent volumes can not be changed!",
				"only the size of a persistent volume may change, and only "
				"upwards; for other changes create a new service");
}

void app_validate(yyjson_mut_val *app, const struct app_roles *roles, struct faults *f)
{
	check_id(app, f);
	check_command(app, !roles, f);
	check_env(app, f);
	app_check_secrets(app, f);
	check_vip_labels(app, f);
	check_vip_values(app, f);
	check_edge_labels(app, f);
	check_unreachable(app, f);
	check_upgrade(app, f);
	warn_of_separate_data(app, f);
	check_linux_info(app, !roles, f);
	check_limits(app, f);
	check_ports(app, f);
	check_networks(app, f);
	check_health(app, f);
	check_readiness(app, f);
	check_check(app, f);
	check_constraints(app, f);
	if (roles) {
		check_labels(app, f);
		check_fetch(app, f);
		check_role(app, roles, f);
	}
	check_resident(app, f);
}

/* ---- what the agent is given ---- */

static void warn_of_executor(yyjson_mut_val *app, struct faults *f)
{
	const char *executor = text(app, "executor");
	bool checked = length(get(app, "healthChecks")) + length(get(app, "readinessChecks")) > 0;
	if (checked && *executor && !cstr_eq(executor, "//cmd"))
		fault_warn(f, "the app's own executor has to run its health and readiness checks; "
			      "if it does not, remove them, or the deployment never finishes");
}

static const char *volume_constraint_fault(struct arena *a, yyjson_mut_val *c)
{
	const char *op = yyjson_mut_get_str(yyjson_mut_arr_get(c, 1)), *value = yyjson_mut_get_str(yyjson_mut_arr_get(c, 2));
	struct err e;
	if (length(c) != 3 || !cstr_eq(yyjson_mut_get_str(yyjson_mut_arr_get(c, 0)), "path"))
		return "Unsupported constraint: it has to be [\"path\", \"LIKE\" or \"UNLIKE\", expression]";
	if (strcmp(op, "LIKE") != 0 && strcmp(op, "UNLIKE") != 0)
		return "Operator must be one of LIKE, UNLIKE";
	return like_check(value, &e) == 0 ? NULL : arena_printf(a, "Invalid regular expression: %s", e.text);
}

void app_check_profile(yyjson_mut_val *persistent, struct faults *f)
{
	if (get(persistent, "profileName") && is(persistent, "type", "root"))
		fault_warn(f, "profileName has no effect on a volume of type root: set "
			   "\"type\": \"mount\" to use a disk with that profile");
}

static void check_disk(yyjson_mut_val *p, const char *path, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	app_check_profile(p, f);
	if (is(p, "type", "root") && length(get(p, "constraints")) > 0)
		fault_add(f, arena_printf(f->arena, "%s/constraints", path), "Constraints on root volumes are not supported");
	yyjson_mut_arr_foreach(get(p, "constraints"), i, n, row) {
		const char *fault = is(p, "type", "root") ? NULL : volume_constraint_fault(f->arena, row);
		if (fault)
			fault_add(f, arena_printf(f->arena, "%s/constraints(%zu)", path, i), "%s", fault);
	}
	if (get(p, "maxSize") && !is(p, "type", "mount"))
		fault_add(f, arena_printf(f->arena, "%s/maxSize", path), "Only mount volumes can have maxSize");
	if (get(p, "maxSize") && integer(p, "maxSize") <= integer(p, "size"))
		fault_add(f, arena_printf(f->arena, "%s/maxSize", path), "Max size must be larger than size");
}

static void check_persistent(yyjson_mut_val *row, const char *path, struct faults *f)
{
	const char *inside = text(row, "containerPath");
	if (!inside || !*inside || strchr(inside, '/') || strcmp(inside, ".") == 0 || strcmp(inside, "..") == 0)
		fault_add_plain(f, arena_printf(f->arena, "%s/containerPath", path),
				"value must not contain \"/\"",
				"must be the name of a directory in the sandbox, such as data; an "
				"app with an image may use an absolute path, such as /data");
	else if (strlen(inside) > VOLUME_PATH_MAX)
		fault_add(f, arena_printf(f->arena, "%s/containerPath", path), "error.maxLength");
	if (!is(row, "mode", "RW"))
		fault_add(f, arena_printf(f->arena, "%s/mode", path), "got %s, expected RW", text(row, "mode") ? text(row, "mode") : "nothing");
	check_disk(get(row, "persistent"), arena_printf(f->arena, "%s/persistent", path), f);
}

static void check_options(yyjson_mut_val *options, const char *provider, const char *path, struct faults *f)
{
	yyjson_mut_val *key, *value;
	size_t i, n;
	yyjson_mut_obj_foreach(options, i, n, key, value) {
		const char *option = yyjson_mut_get_str(key);
		if (!yyjson_mut_is_str(value))
			fault_add(f, arena_printf(f->arena, "%s/options/%s", path, option), "error.expected.jsstring");
		else if (!external_option(provider, option))
			fault_warn(f, "volume option %s has no effect: it does not begin with %s/", option, provider);
	}
}

/* The provider is either dvdi, with the driver in option dvdi/driver as in DC/OS, or the driver. */
static void check_named_volume(yyjson_mut_val *app, yyjson_mut_val *external, const char *path, struct faults *f)
{
	const char *name = text(external, "name");
	struct err e = { 0 };
	if (name && volume_check_name(name, &e) != 0)
		fault_add(f, arena_printf(f->arena, "%s/name", path), "%s", e.text);
	if (get(external, "size"))
		fault_add(f, arena_printf(f->arena, "%s/size", path), "a named volume gets its size from `dcos volume create` or `resize`; leave it out here");
	if (integer(app, "instances") > 1 && !yyjson_mut_get_bool(get(external, "shared")))
		fault_add(f, path, "several instances would write to one volume; if they can share it, set \"shared\": true");
}

static void check_external(yyjson_mut_val *app, yyjson_mut_val *row, const char *path, struct faults *f)
{
	yyjson_mut_val *external = get(row, "external"), *options = get(external, "options");
	const char *provider = text(external, "provider"), *name = text(external, "name");
	if (!get(row, "containerPath") || !get(row, "mode"))
		fault_add(f, path, "a volume needs containerPath and mode");
	if (!name || !*name)
		fault_add(f, arena_printf(f->arena, "%s/name", path), "not defined");
	if (!provider || !*provider) {
		fault_add(f, arena_printf(f->arena, "%s/provider", path), "not defined");
		return;
	}
	if (strcmp(provider, VOLUME_PROVIDER) == 0) {
		check_named_volume(app, external, path, f);
		return;
	}
	if (strcmp(provider, "csi") == 0 && text(options, EXTERNAL_CSI_OPTION)) {
		fault_warn(f, WILL_FAIL "agents have no CSI plugins; use the provider nfs or a volume plugin");
		return;
	}
	bool dvdi = strcmp(provider, "dvdi") == 0, nfs = is(external, "provider", "nfs") || is(options, EXTERNAL_DRIVER_OPTION, "nfs");
	if (dvdi && !text(options, EXTERNAL_DRIVER_OPTION))
		fault_add(f, arena_printf(f->arena, "%s/options/\"" EXTERNAL_DRIVER_OPTION "\"", path), "not defined");
	if (nfs && name && !strstr(name, ":/"))
		fault_warn(f, WILL_FAIL "an NFS volume is named SERVER:/PATH, not '%s'", name);
	check_options(options, provider, path, f);
	yyjson_mut_val *shared = get(external, "shared");
	if (integer(app, "instances") > 1 && (shared ? !yyjson_mut_get_bool(shared) : !nfs))
		fault_add(f, "/container/volumes", "Number of instances is limited to 1 when declaring DVDI volumes in app [%s]", text(app, "id"));
}

/* Docker's "-v uploads:/data" names a volume, but such a hostPath is a directory of the sandbox. */
static void warn_of_sandbox_path(yyjson_mut_val *app, yyjson_mut_val *mount, struct faults *f)
{
	const char *name = text(mount, "hostPath");
	yyjson_mut_val *row;
	size_t i, n;
	if (!name || strpbrk(name, "/.") || !is(mount, "mode", "RW") || yyjson_mut_arr_size(get(app, "fetch")) > 0)
		return;
	yyjson_mut_arr_foreach(get(get(app, "container"), "volumes"), i, n, row)
		if (row != mount && is(row, "containerPath", name))
			return;
	fault_warn(f, "the hostPath '%s' is a directory of the task's sandbox, so its files are lost at each "
		   "restart; to keep them, use a named volume (`dcos-node help volumes`)", name);
}

static void check_volumes(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(get(app, "container"), "volumes"), i, n, row) {
		const char *path = arena_printf(f->arena, "/container/volumes(%zu)", i);
		if (get(row, "persistent"))
			check_persistent(row, path, f);
		else if (get(row, "external"))
			check_external(app, row, arena_printf(f->arena, "%s/external", path), f);
		else if (!get(row, "containerPath") || (!get(row, "secret") && (!get(row, "hostPath") || !get(row, "mode"))))
			fault_add_plain(f, path, "Unknown app volume type",
					"a volume needs containerPath and one of hostPath (with "
					"mode RO or RW), persistent, secret");
		else
			warn_of_sandbox_path(app, row, f);
	}
}

static void check_parameters(yyjson_mut_val *parameters, struct faults *f)
{
	struct docker_run run;
	struct err e;
	yyjson_mut_val *row;
	size_t i, n;
	docker_run_init(&run);
	yyjson_mut_arr_foreach(parameters, i, n, row) {
		const char *key = text(row, "key"), *ignored = docker_run_ignored(key);
		int rc = docker_run_read(&run, f->arena, key, text(row, "value"), &e);
		if (rc == E_TOOBIG)
			fault_add(f, "/container/docker/parameters", "%s", e.text);
		else if (rc != 0)
			fault_warn(f, WILL_FAIL "%s", e.text);
		else if (ignored)
			fault_warn(f, "docker parameter '%s' has no effect: %s", key, ignored);
	}
	if (cstr_eq(run.users, "private") && !run.privileged &&
	    (run.host_namespaces || run.devices_count > 0 || (run.cap_add & ~CAPABILITIES_DOCKER)))
		fault_warn(f, WILL_FAIL "userns=private goes with no device, no namespace of the host, and no "
			   "capability beyond Docker's defaults");
}

static void warn_of_docker_volumes(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	if (integer(app, "instances") <= 1 || is(get(app, "labels"), MOUNTS_CACHE_LABEL, "true"))
		return;
	yyjson_mut_arr_foreach(get(get(get(app, "container"), "docker"), "parameters"), i, n, row)
		if (volume_dir_of_parameter(f->arena, text(row, "key"), text(row, "value")))
			fault_warn(f, "the Docker volume '%s' has other files on each node, and no backup; for data, "
				   "use a named volume (`dcos-node help volumes`)", text(row, "value"));
}

void app_check_launch(yyjson_mut_val *app, struct faults *f)
{
	warn_of_executor(app, f);
	if (is(get(app, "container"), "type", "DOCKER"))
		check_parameters(get(get(get(app, "container"), "docker"), "parameters"), f);
	check_volumes(app, f);
	warn_of_docker_volumes(app, f);
}
