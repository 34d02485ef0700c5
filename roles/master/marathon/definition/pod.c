/* SPDX-License-Identifier: Apache-2.0 */
/* Schema and validation of pods. Sources: Marathon's RAML for pods, and PodsValidation. */
#include "roles/master/marathon/definition/pod.h"

#include "net/base/map.h"
#include "net/limits.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/pod_int.h"
#include "roles/master/marathon/definition/schema_rows.h"

static const struct schema a_string = { .name = "", .kind = SCHEMA_STRING };
static const struct schema a_protocol = { .name = "", .kind = SCHEMA_STRING, .flags = SCHEMA_NONEMPTY, .hi = 63 };
static const struct schema a_network = { .name = "", .kind = SCHEMA_STRING, .flags = SCHEMA_NETWORK, .hi = 63 };
static const struct schema secret_ref_fields[] = { TEXT_NEEDED("secret"), SCHEMA_END };
static const struct schema secret_ref = { .name = "", .kind = SCHEMA_OBJECT, .of = secret_ref_fields };
static const struct schema secret_fields[] = { TEXT_NEEDED("source"), SCHEMA_END };
static const struct schema secret_value = { .name = "", .kind = SCHEMA_OBJECT, .of = secret_fields };
static const struct schema env_value = { .name = "", .kind = SCHEMA_STRING_OR, .of = &secret_ref };

/* ---- containers ---- */

static const struct schema command_fields[] = { TEXT_FILLED("shell", 0), LIST("argv", &a_string, NULL, 0), SCHEMA_END };
static const struct schema exec_fields[] = {
	OBJECT("command", command_fields, NULL, SCHEMA_REQUIRED), BOOL("overrideEntrypoint", NULL), SCHEMA_END,
};
static const struct schema resources_fields[] = {
	NUM("cpus", "1", 0, INFINITY), NUM("mem", "128", 0, INFINITY), NUM("disk", "0", 0, INFINITY), INT("gpus", "0", 0, INFINITY), SCHEMA_END,
};
static const struct schema endpoint_fields[] = {
	NAME("name", SCHEMA_REQUIRED | SCHEMA_NAME, 63),
	INT("containerPort", NULL, 0, 65535),
	INT("hostPort", NULL, 0, 65535),
	LIST("protocol", &a_protocol, "[\"tcp\"]", 0),      /* for discovery only, so "http" is valid too */
	MAP("labels", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	LIST("networkNames", &a_network, NULL, SCHEMA_HIDE_EMPTY),
	SCHEMA_END,
};
static const struct schema endpoint = { .name = "", .kind = SCHEMA_OBJECT, .of = endpoint_fields };
static const struct schema image_fields[] = {
	WORD("kind", "\"DOCKER\"", "DOCKER"), NAME("id", SCHEMA_REQUIRED | SCHEMA_NONEMPTY, 1024), BOOL("forcePull", NULL), MAP("labels", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	OBJECT("pullConfig", secret_ref_fields, NULL, 0), SCHEMA_END,
};
static const struct schema check_http_fields[] = {
	TEXT_NEEDED("endpoint"),
	{ .name = "path", .kind = SCHEMA_STRING, .def = "\"/\"", .hi = 1024 },
	WORD("scheme", "\"HTTP\"", "HTTP|HTTPS"), SCHEMA_END,
};
static const struct schema check_tcp_fields[] = { TEXT_NEEDED("endpoint"), SCHEMA_END };
static const struct schema check_exec_fields[] = { OBJECT("command", command_fields, NULL, SCHEMA_REQUIRED), SCHEMA_END };
static const struct schema health_fields[] = {
	OBJECT("http", check_http_fields, NULL, 0),
	OBJECT("tcp", check_tcp_fields, NULL, 0),
	OBJECT("exec", check_exec_fields, NULL, 0),
	INT("gracePeriodSeconds", "300", 0, INFINITY),
	INT("intervalSeconds", "60", 0, INFINITY),
	INT("maxConsecutiveFailures", "3", 0, INFINITY),
	INT("timeoutSeconds", "20", 0, INFINITY),
	INT("delaySeconds", "15", 0, INFINITY),
	SCHEMA_END,
};
static const struct schema general_check_fields[] = {
	OBJECT("http", check_http_fields, NULL, 0),
	OBJECT("tcp", check_tcp_fields, NULL, 0),
	OBJECT("exec", check_exec_fields, NULL, 0),
	INT("intervalSeconds", "60", 0, INFINITY),
	INT("timeoutSeconds", "20", 0, INFINITY),
	INT("delaySeconds", "15", 0, INFINITY),
	SCHEMA_END,
};
static const struct schema mount_fields[] = { TEXT_NEEDED("name"), TEXT_NEEDED("mountPath"), BOOL("readOnly", NULL), SCHEMA_END };
static const struct schema mount = { .name = "", .kind = SCHEMA_OBJECT, .of = mount_fields };
static const struct schema artifact_fields[] = {
	TEXT_NEEDED("uri"), BOOL("extract", "true"), BOOL("executable", "false"), BOOL("cache", "false"), TEXT("destPath", NULL), SCHEMA_END,
};
static const struct schema artifact = { .name = "", .kind = SCHEMA_OBJECT, .of = artifact_fields };
static const struct schema lifecycle_fields[] = { NUM("killGracePeriodSeconds", NULL, 0, INFINITY), SCHEMA_END };
static const struct schema container_fields[] = {
	TEXT_NEEDED("name"),
	OBJECT("exec", exec_fields, NULL, 0),
	OBJECT("resources", resources_fields, "{\"cpus\":1,\"mem\":128,\"disk\":0,\"gpus\":0}", 0),
	LIST("endpoints", &endpoint, NULL, SCHEMA_HIDE_EMPTY),
	OBJECT("image", image_fields, NULL, 0),
	MAP("environment", &env_value, NULL, SCHEMA_HIDE_EMPTY),
	TEXT("user", NULL),
	OBJECT("healthCheck", health_fields, NULL, 0),
	OBJECT("check", general_check_fields, NULL, 0),
	OBJECT("linuxInfo", app_linux_fields, NULL, 0),
	OBJECT("resourceLimits", app_limit_fields, NULL, 0),
	LIST("volumeMounts", &mount, NULL, SCHEMA_HIDE_EMPTY),
	LIST("artifacts", &artifact, NULL, SCHEMA_HIDE_EMPTY),
	MAP("labels", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	OBJECT("lifecycle", lifecycle_fields, NULL, 0),
	BOOL("tty", NULL),
	SCHEMA_END,
};
static const struct schema container = { .name = "", .kind = SCHEMA_OBJECT, .of = container_fields };

/* ---- the pod ---- */

static const struct schema volume_fields[] = {
	TEXT_NEEDED("name"), TEXT("host", NULL), TEXT("secret", NULL), OBJECT("persistent", app_persistent_fields, NULL, 0),
	OBJECT("external", app_named_volume_fields, NULL, 0), SCHEMA_END,
};
static const struct schema volume = { .name = "", .kind = SCHEMA_OBJECT, .of = volume_fields };
static const struct schema network_fields[] = {
	TEXT("name", NULL), WORD("mode", "\"container\"", "container|container/bridge|host"), MAP("labels", &a_string, NULL, SCHEMA_HIDE_EMPTY), SCHEMA_END,
};
static const struct schema network = { .name = "", .kind = SCHEMA_OBJECT, .of = network_fields };
static const struct schema scaling_fields[] = { TEXT("kind", "\"fixed\""), INT("instances", "1", 0, INFINITY), ANSWERED("maxInstances"), SCHEMA_END };
static const struct schema backoff_fields[] = {
	NUM("backoff", "1", 0, INFINITY), NUM("backoffFactor", "1.15", 0, INFINITY), NUM("maxLaunchDelay", "300", 0, INFINITY), SCHEMA_END,
};
static const struct schema upgrade_fields[] = {
	NUM("minimumHealthCapacity", "1", 0, 1), NUM("maximumOverCapacity", "1", 0, 1), APP_UPGRADE_EXTENSIONS, SCHEMA_END,
};
static const struct schema constraint_fields[] = { TEXT_NEEDED("fieldName"), TEXT_NEEDED("operator"), TEXT("value", NULL), SCHEMA_END };
static const struct schema constraint = { .name = "", .kind = SCHEMA_OBJECT, .of = constraint_fields };
static const struct schema placement_fields[] = {
	LIST("constraints", &constraint, "[]", 0), LIST("acceptedResourceRoles", &a_string, "[]", 0), SCHEMA_END,
};
static const struct schema unreachable_fields[] = {
	INT("inactiveAfterSeconds", "0", 0, INFINITY), INT("expungeAfterSeconds", "0", 0, INFINITY), SCHEMA_END,
};
static const struct schema unreachable = { .name = "", .kind = SCHEMA_OBJECT, .of = unreachable_fields };
#define UNREACHABLE "{\"inactiveAfterSeconds\":0,\"expungeAfterSeconds\":0}"
#define BACKOFF "{\"backoff\":1,\"backoffFactor\":1.15,\"maxLaunchDelay\":300}"
#define UPGRADE "{\"minimumHealthCapacity\":1,\"maximumOverCapacity\":1}"
#define PLACEMENT "{\"constraints\":[],\"acceptedResourceRoles\":[]}"
static const struct schema scheduling_fields[] = {
	OBJECT("backoff", backoff_fields, BACKOFF, 0),
	OBJECT("upgrade", upgrade_fields, UPGRADE, 0),
	OBJECT("placement", placement_fields, PLACEMENT, 0),
	WORD("killSelection", "\"YOUNGEST_FIRST\"", "YOUNGEST_FIRST|OLDEST_FIRST"),
	{ .name = "unreachableStrategy", .kind = SCHEMA_STRING_OR, .of = &unreachable, .words = "disabled", .def = UNREACHABLE },
	SCHEMA_END,
};
static const struct schema executor_fields[] = {
	NUM("cpus", "0.1", 0, INFINITY), NUM("mem", "32", 0, INFINITY), NUM("disk", "10", 0, INFINITY), SCHEMA_END,
};
static const struct schema pod_fields[] = {
	TEXT("id", NULL),
	MAP("labels", &a_string, "{}", 0),
	TEXT("user", NULL),
	MAP("environment", &env_value, "{}", 0),
	LIST("containers", &container, "[]", 0),
	MAP("secrets", &secret_value, NULL, SCHEMA_HIDE_EMPTY),
	LIST("volumes", &volume, "[]", 0),
	{ .name = "networks", .kind = SCHEMA_LIST, .of = &network, .def = "[{\"mode\":\"host\"}]", .hi = LIMIT_CNI_NETWORKS },
	OBJECT("scaling", scaling_fields, "{\"kind\":\"fixed\",\"instances\":1}", 0),
	OBJECT("scheduling", scheduling_fields,
	       "{\"backoff\":" BACKOFF ",\"upgrade\":" UPGRADE ",\"placement\":" PLACEMENT ",\"killSelection\":\"YOUNGEST_FIRST\","
	       "\"unreachableStrategy\":" UNREACHABLE "}", 0),
	OBJECT("executorResources", executor_fields, "{\"cpus\":0.1,\"mem\":32,\"disk\":10}", 0),
	TEXT("role", NULL),
	TEXT("managedBy", NULL),
	BOOL("legacySharedCgroups", NULL),
	OBJECT("linuxInfo", app_linux_fields, NULL, 0),
	ANSWERED("version"), ANSWERED("warnings"),
	SCHEMA_END,
};

/* ---- rules ---- */

/* Names and ports that must be unique in a pod. */
struct seen {
	struct map containers, endpoints, host_ports, container_ports;
};

static void once(struct faults *f, struct map *seen, const char *name, const char *path, const char *rule)
{
	if (map_put_c(seen, name, f))
		fault_add(f, path, "%s", rule);
}

static void port_once(struct faults *f, struct map *seen, yyjson_mut_val *port, const char *rule)
{
	if (yyjson_mut_get_sint(port) > 0)
		once(f, seen, arena_printf(f->arena, "%lld", (long long)yyjson_mut_get_sint(port)), "/", rule);
}

static bool name_ok(const char *name)
{
	size_t n = strlen(name), plain = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
	return n > 0 && n <= 63 && plain == n && *name != '-' && name[n - 1] != '-';
}

static const char *container_port_fault(const struct pod_reader *p, yyjson_mut_val *row)
{
	yyjson_mut_val *port = get(row, "containerPort");
	if (!p->own_network)
		return port ? "is not allowed when using host-mode networking" : NULL;
	if (port)
		return yyjson_mut_get_sint(port) == 0 && !get(row, "hostPort")
			       ? "0 means the same as hostPort, but hostPort is not set"
			       : NULL;
	return p->bridged ? NULL : "is required when using container-mode networking";
}

static void check_protocols(const struct pod_reader *p, yyjson_mut_val *list, const char *path)
{
	struct map seen = { 0 };
	yyjson_mut_val *protocol;
	size_t i, n;
	if (length(list) == 0)
		fault_add(p->f, path, "must not be empty");
	yyjson_mut_arr_foreach(list, i, n, protocol)
		once(p->f, &seen, yyjson_mut_get_str(protocol), path, "Duplicate protocols within the same endpoint are not allowed");
	map_fini(&seen);
}

static void check_endpoints(const struct pod_reader *p, yyjson_mut_val *list, struct seen *seen, const char *path)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(list, i, n, row) {
		const char *at = arena_printf(p->f->arena, "%s/endpoints(%zu)", path, i), *fault = container_port_fault(p, row);
		/* the typo is Marathon's */
		once(p->f, &seen->endpoints, text(row, "name"), "/", "endpoint names nust be unique across all containers");
		port_once(p->f, &seen->host_ports, get(row, "hostPort"), "host ports must be unique across all containers");
		port_once(p->f, &seen->container_ports, get(row, "containerPort"), "container ports must be unique across all containers");
		if (fault)
			fault_add(p->f, arena_printf(p->f->arena, "%s/containerPort", at), "%s", fault);
		check_protocols(p, get(row, "protocol"), arena_printf(p->f->arena, "%s/protocol", at));
	}
}

static void check_volumes(const struct pod_reader *p)
{
	struct map volumes = { 0 }, mounted = { 0 };
	yyjson_mut_val *row, *one;
	size_t i, n, k, m;
	yyjson_mut_arr_foreach(get(p->pod, "volumes"), i, n, row)
		once(p->f, &volumes, text(row, "name"), "/volumes", "volume names must be unique");
	yyjson_mut_arr_foreach(get(p->pod, "containers"), i, n, row) {
		yyjson_mut_arr_foreach(get(row, "volumeMounts"), k, m, one) {
			(void)map_put_c(&mounted, text(one, "name"), p->f);
			if (!map_find_c(&volumes, text(one, "name")))
				fault_add(p->f, arena_printf(p->f->arena, "/containers(%zu)/volumeMounts(%zu)", i, k),
					  "Referenced Volume in VolumeMount should exist");
		}
	}
	yyjson_mut_arr_foreach(get(p->pod, "volumes"), i, n, row) {
		const char *path = arena_printf(p->f->arena, "/volumes(%zu)", i);
		if (!map_find_c(&mounted, text(row, "name")))
			fault_add(p->f, path, "volume must be referenced by at least one container");
		if (get(row, "secret") && !get(get(p->pod, "secrets"), text(row, "secret")))
			fault_add(p->f, path, "volume.secret must refer to an existing secret");
		app_check_profile(get(row, "persistent"), p->f);
	}
	map_fini(&volumes);
	map_fini(&mounted);
}

static void check_container(const struct pod_reader *p, yyjson_mut_val *c, struct seen *seen, const char *path)
{
	yyjson_mut_val *command = get(get(c, "exec"), "command"), *check = get(c, "healthCheck");
	int64_t timeout = yyjson_mut_get_sint(get(check, "timeoutSeconds")), interval = yyjson_mut_get_sint(get(check, "intervalSeconds"));
	const char *name = text(c, "name");
	if (!name_ok(name))
		fault_add(p->f, arena_printf(p->f->arena, "%s/name", path), "must fully match regular expression '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'");
	once(p->f, &seen->containers, name, "/containers", "container names must be unique");
	if (command && !get(command, "shell") == (length(get(command, "argv")) == 0))
		fault_add(p->f, arena_printf(p->f->arena, "%s/exec/command", path), "either shell or argv must be given");
	if (check && timeout >= interval)
		fault_add(p->f, arena_printf(p->f->arena, "%s/healthCheck/timeoutSeconds", path), "got %lld, expected less than %lld",
			  (long long)timeout, (long long)interval);
	if (name && !command && !get(c, "image"))
		fault_warn(p->f, WILL_FAIL "container %s has neither exec nor image", name);
	if (name && cstr_eq(text(get(get(c, "linuxInfo"), "ipcInfo"), "mode"), "PRIVATE"))
		fault_warn(p->f, "ipcInfo.mode PRIVATE gives container %s only its own /dev/shm: the "
			   "containers of a pod share one IPC namespace", name);
	check_endpoints(p, get(c, "endpoints"), seen, path);
}

static void check_pod(const struct pod_reader *p)
{
	struct seen seen = { 0 };
	yyjson_mut_val *containers = get(p->pod, "containers"), *row;
	size_t i, n;
	if (length(containers) == 0)
		fault_add(p->f, "/containers", "must not be empty");
	if (length(containers) > LIMIT_GROUP_TASKS)
		fault_add(p->f, "/containers", "must not have more than %d elements", LIMIT_GROUP_TASKS);
	if (!cstr_eq(text(get(p->pod, "scaling"), "kind"), "fixed"))
		fault_add(p->f, "/scaling", "Not a fixed scaling policy");
	yyjson_mut_arr_foreach(containers, i, n, row)
		check_container(p, row, &seen, arena_printf(p->f->arena, "/containers(%zu)", i));
	map_fini(&seen.containers);
	map_fini(&seen.endpoints);
	map_fini(&seen.host_ports);
	map_fini(&seen.container_ports);
	check_volumes(p);
}

/* Defaults hostPort to 0 (any agent port), except on container networks, which need none. */
static void complete_ports(const struct pod_reader *p)
{
	yyjson_mut_val *member, *row;
	size_t i, n, k, m;
	if (p->own_network && !p->bridged)
		return;
	yyjson_mut_arr_foreach(get(p->pod, "containers"), i, n, member)
		yyjson_mut_arr_foreach(get(member, "endpoints"), k, m, row)
			if (!get(row, "hostPort"))
				(void)yyjson_mut_obj_add_int(p->doc, row, "hostPort", 0);
}

/*
 * With persistent volumes, an instance is replaced in place, and never while its agent is
 * unreachable.
 */
static void complete_strategies(const struct pod_reader *p, yyjson_mut_val *in)
{
	yyjson_mut_val *given = get(in, "scheduling"), *how = get(p->pod, "scheduling"), *upgrade, *row;
	bool kept = false;
	size_t i, n;
	yyjson_mut_arr_foreach(get(p->pod, "volumes"), i, n, row)
		kept |= get(row, "persistent") != NULL;
	if (kept && !get(given, "unreachableStrategy"))
		yyjson_mut_obj_put(how, yyjson_mut_str(p->doc, "unreachableStrategy"), yyjson_mut_str(p->doc, "disabled"));
	if (kept && get(given, "upgrade") && !get(get(given, "upgrade"), "maximumOverCapacity"))
		yyjson_mut_obj_put(get(how, "upgrade"), yyjson_mut_str(p->doc, "maximumOverCapacity"), yyjson_mut_int(p->doc, 0));
	if (!kept || get(given, "upgrade"))
		return;
	upgrade = yyjson_mut_obj(p->doc);
	(void)yyjson_mut_obj_add_real(p->doc, upgrade, "minimumHealthCapacity", 0.5);
	(void)yyjson_mut_obj_add_int(p->doc, upgrade, "maximumOverCapacity", 0);
	yyjson_mut_obj_put(how, yyjson_mut_str(p->doc, "upgrade"), upgrade);
}

yyjson_mut_val *pod_read(yyjson_mut_doc *doc, yyjson_mut_val *in, const char *base, const struct app_roles *roles, struct faults *f)
{
	struct schema_pass pass = { .rows = pod_fields, .doc = doc, .faults = f, .canonical = true };
	const char *given = text(in, "id");
	f->id = given ? path_resolve(f->arena, base, given) : NULL;
	struct pod_reader p = { .doc = doc, .f = f, .roles = roles, .pod = schema_read(&pass, in) };
	if (!p.pod || f->types)
		return NULL;
	const char *mode = text(yyjson_mut_arr_get_first(get(p.pod, "networks")), "mode");
	p.own_network = mode && strcmp(mode, "host") != 0;
	p.bridged = p.own_network && strcmp(mode, "container/bridge") == 0;
	p.id = path_resolve(f->arena, base, text(p.pod, "id") ? text(p.pod, "id") : "");
	app_name_networks(doc, get(p.pod, "networks"));
	complete_ports(&p);
	complete_strategies(&p, in);
	if (cstr_eq(text(get(get(p.pod, "linuxInfo"), "ipcInfo"), "mode"), "SHARE_PARENT"))
		fault_warn(f, "ipcInfo.mode SHARE_PARENT has no effect: a pod has an IPC namespace of its own");
	check_pod(&p);
	return length(get(p.pod, "containers")) <= LIMIT_GROUP_TASKS ? pod_as_app(&p) : NULL;
}
