/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The schema of an app, and the conversion of client input to the canonical form. Sources:
 * Marathon's RAML types and AppNormalization.scala. Semantic rules are in app_validate.c.
 */
#include "roles/master/marathon/definition/app.h"

#include <ctype.h>

#include "net/limits.h"
#include "roles/data/volume_names.h"
#include "roles/master/marathon/definition/files.h"
#include "roles/master/marathon/definition/ids.h"
#include "roles/master/marathon/definition/schema_rows.h"

#define DEFAULT_NETWORK "dcos"       /* DC/OS sets MARATHON_DEFAULT_NETWORK_NAME to its overlay */

#define NAME_MAX_BYTES 63            /* both limits are Marathon's */
#define PATH_MAX_BYTES 1024

static const struct schema a_string = { .name = "", .kind = SCHEMA_STRING };
static const struct schema a_port = { .name = "", .kind = SCHEMA_INT, .flags = SCHEMA_RANGE, .lo = 0, .hi = 65535 };
static const struct schema a_network = { .name = "", .kind = SCHEMA_STRING, .flags = SCHEMA_NETWORK, .hi = NAME_MAX_BYTES };
static const struct schema a_string_list = { .name = "", .kind = SCHEMA_LIST, .of = &a_string };
static const struct schema a_code = { .name = "", .kind = SCHEMA_INT, .flags = SCHEMA_RANGE, .lo = 100, .hi = 999 };

static const struct schema secret_ref_fields[] = { TEXT_NEEDED("secret"), SCHEMA_END };
static const struct schema secret_ref = { .name = "", .kind = SCHEMA_OBJECT, .of = secret_ref_fields };
static const struct schema env_value = { .name = "", .kind = SCHEMA_STRING_OR, .of = &secret_ref };
static const struct schema secret_fields[] = {
	TEXT_NEEDED("source"), WORD("hash", NULL, "bcrypt"), SCHEMA_END,
};
static const struct schema secret_value = { .name = "", .kind = SCHEMA_OBJECT, .of = secret_fields };

static const struct schema key_value_fields[] = { TEXT_NEEDED("key"), TEXT("value", "\"\""), SCHEMA_END };
static const struct schema key_value = { .name = "", .kind = SCHEMA_OBJECT, .of = key_value_fields };

static const struct schema port_mapping_fields[] = {
	INT("containerPort", "0", 0, 65535),
	INT("hostPort", NULL, 0, 65535),
	MAP("labels", &a_string, "{}", 0),
	NAME("name", SCHEMA_NAME, 0),
	LIST("networkNames", &a_network, NULL, SCHEMA_HIDE_EMPTY),
	WORD("protocol", "\"tcp\"", "tcp|udp|udp,tcp"),
	LIST("publish", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	INT("servicePort", "0", 0, 65535),
	SCHEMA_END,
};
static const struct schema port_mapping = { .name = "", .kind = SCHEMA_OBJECT, .of = port_mapping_fields };

static const struct schema pull_config_fields[] = { TEXT_NEEDED("secret"), SCHEMA_END };
static const struct schema docker_fields[] = {
	BOOL("forcePullImage", "false"),
	TEXT_NEEDED("image"),
	LIST("parameters", &key_value, "[]", 0),
	BOOL("privileged", "false"),
	OBJECT("pullConfig", pull_config_fields, NULL, 0),
	{ .name = "network", .kind = SCHEMA_STRING, .words = "HOST|BRIDGE|NONE|USER" },
	LIST("portMappings", &port_mapping, NULL, 0),
	SCHEMA_END,
};

const struct schema app_named_volume_fields[] = {
	TEXT_NEEDED("name"), WORD("provider", "\"" VOLUME_PROVIDER "\"", VOLUME_PROVIDER), BOOL("shared", NULL), SCHEMA_END,
};
const struct schema app_persistent_fields[] = {
	INT("maxSize", NULL, 0, INFINITY),
	TEXT("profileName", NULL),
	{ .name = "size", .kind = SCHEMA_INT, .flags = SCHEMA_RANGE | SCHEMA_REQUIRED, .lo = 1, .hi = INFINITY },
	WORD("type", "\"root\"", "root|path|mount"),
	LIST("constraints", &a_string_list, "[]", 0),
	SCHEMA_END,
};
/* Only the options of a CSI volume are nested: {"capability": {"mountFlags": […]}}. */
static const struct schema csi_value = { .name = "", .kind = SCHEMA_STRING_OR, .of = &a_string_list };
static const struct schema csi_option = { .name = "", .kind = SCHEMA_MAP, .of = &csi_value };
static const struct schema an_option = { .name = "", .kind = SCHEMA_STRING_OR, .of = &csi_option };
static const struct schema external_fields[] = {
	TEXT("name", NULL),
	MAP("options", &an_option, "{}", 0),
	TEXT("provider", NULL),
	BOOL("shared", NULL),
	INT("size", NULL, 1, INFINITY),
	SCHEMA_END,
};
static const struct schema volume_fields[] = {
	TEXT_FILLED("containerPath", 0),
	OBJECT("external", external_fields, NULL, 0),
	TEXT_FILLED("hostPath", 0),
	WORD("mode", NULL, "RO|RW"),
	OBJECT("persistent", app_persistent_fields, NULL, 0),
	TEXT("secret", NULL),
	FILES_OWNER_FIELDS,
	BOOL("mustExist", NULL),
	BOOL("noCopy", NULL),
	TEXT("subPath", NULL),
	SCHEMA_END,
};
static const struct schema volume = { .name = "", .kind = SCHEMA_OBJECT, .of = volume_fields };

static const struct schema seccomp_fields[] = { TEXT("profileName", NULL), BOOL("unconfined", "false"), SCHEMA_END };
static const struct schema ipc_fields[] = { WORD("mode", "\"PRIVATE\"", "PRIVATE|SHARE_PARENT"), INT("shmSize", NULL, 1, UINT32_MAX), SCHEMA_END };
const struct schema app_linux_fields[] = { OBJECT("ipcInfo", ipc_fields, NULL, 0), OBJECT("seccomp", seccomp_fields, NULL, 0), SCHEMA_END };

static const struct schema container_fields[] = {
	WORD("type", "\"DOCKER\"", "DOCKER|MESOS"),
	OBJECT("docker", docker_fields, NULL, 0),
	WORD("imageVolumes", NULL, "keep|share"),
	OBJECT("linuxInfo", app_linux_fields, NULL, 0),
	LIST("portMappings", &port_mapping, NULL, 0),
	LIST("volumes", &volume, "[]", 0),
	SCHEMA_END,
};

static const struct schema port_definition_fields[] = {
	MAP("labels", &a_string, "{}", 0),
	NAME("name", SCHEMA_NAME, 0),
	INT("port", "0", 0, 65535),
	WORD("protocol", "\"tcp\"", "tcp|udp|udp,tcp"),
	LIST("publish", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	SCHEMA_END,
};
static const struct schema port_definition = { .name = "", .kind = SCHEMA_OBJECT, .of = port_definition_fields };

static const struct schema network_fields[] = {
	MAP("labels", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	WORD("mode", "\"container\"", "container|container/bridge|host"),
	NAME("name", SCHEMA_NETWORK, NAME_MAX_BYTES),
	SCHEMA_END,
};
static const struct schema network = { .name = "", .kind = SCHEMA_OBJECT, .of = network_fields };

static const struct schema command_fields[] = {
	LIST("argv", &a_string, NULL, 0), WORD("image", NULL, "all|command"), INT("retries", NULL, 1, 1000),
	TEXT("value", NULL), SCHEMA_END,
};
static const struct schema health_check_fields[] = {
	OBJECT("command", command_fields, NULL, 0),
	INT("delaySeconds", NULL, 0, INFINITY),
	INT("gracePeriodSeconds", "300", 0, INFINITY),
	BOOL("ignoreHttp1xx", NULL),
	INT("intervalSeconds", "60", 0, INFINITY),
	WORD("ipProtocol", "\"IPv4\"", "IPv4|IPv6"),
	INT("maxConsecutiveFailures", "3", 0, INFINITY),
	TEXT("path", NULL),
	INT("port", NULL, 0, 65535),
	INT("portIndex", NULL, 0, INFINITY),
	WORD("protocol", "\"HTTP\"", "HTTP|HTTPS|TCP|COMMAND|MESOS_HTTP|MESOS_HTTPS|MESOS_TCP"),
	INT("timeoutSeconds", "20", 0, INFINITY),
	SCHEMA_END,
};
static const struct schema health_check = { .name = "", .kind = SCHEMA_OBJECT, .of = health_check_fields };

static const struct schema readiness_check_fields[] = {
	LIST("httpStatusCodesForReady", &a_code, "[200]", 0),
	INT("intervalSeconds", "30", 1, INFINITY),
	TEXT("name", "\"readinessCheck\""),
	TEXT("path", "\"/\""),
	TEXT("portName", "\"http-api\""),
	BOOL("preserveLastResponse", "false"),
	WORD("protocol", "\"HTTP\"", "HTTP|HTTPS"),
	INT("timeoutSeconds", "10", 1, INFINITY),
	SCHEMA_END,
};
static const struct schema readiness_check = { .name = "", .kind = SCHEMA_OBJECT, .of = readiness_check_fields };

static const struct schema check_http_fields[] = {
	NAME("path", 0, PATH_MAX_BYTES), INT("port", NULL, 0, 65535),
	INT("portIndex", NULL, 0, INFINITY), TEXT("scheme", NULL), SCHEMA_END,
};
static const struct schema check_tcp_fields[] = { INT("port", NULL, 0, 65535), INT("portIndex", NULL, 0, INFINITY), SCHEMA_END };
static const struct schema check_command_fields[] = { LIST("argv", &a_string, NULL, 0), TEXT_FILLED("shell", 0), SCHEMA_END };
static const struct schema check_exec_fields[] = { OBJECT("command", check_command_fields, NULL, SCHEMA_REQUIRED), SCHEMA_END };
static const struct schema check_fields[] = {
	INT("delaySeconds", "15", 0, INFINITY),
	OBJECT("exec", check_exec_fields, NULL, 0),
	OBJECT("http", check_http_fields, NULL, 0),
	INT("intervalSeconds", "60", 0, INFINITY),
	OBJECT("tcp", check_tcp_fields, NULL, 0),
	INT("timeoutSeconds", "20", 0, INFINITY),
	SCHEMA_END,
};

static const struct schema fetch_fields[] = {
	BOOL("cache", "false"), NAME("destPath", 0, PATH_MAX_BYTES), BOOL("executable", "false"),
	BOOL("extract", "true"), NAME("outputFile", SCHEMA_OLD, 0), TEXT_NEEDED("uri"), SCHEMA_END,
};
static const struct schema fetch_row = { .name = "", .kind = SCHEMA_OBJECT, .of = fetch_fields };

/* APP_UPGRADE_EXTENSIONS are our own members; see spec.h. */
static const struct schema upgrade_fields[] = {
	NUM("maximumOverCapacity", NULL, 0, 1), NUM("minimumHealthCapacity", NULL, 0, 1), APP_UPGRADE_EXTENSIONS,
	BOOL("irreversible", NULL), INT("readySeconds", NULL, 1, INT32_MAX), SCHEMA_END,
};
static const struct schema restart_fields[] = {
	WORD("condition", "\"always\"", "always|on-failure|never"), INT("maxRetries", NULL, 0, INT32_MAX), SCHEMA_END,
};
static const struct schema start_after_fields[] = { TEXT_NEEDED("app"), WORD("condition", "\"ready\"", "started|ready"), SCHEMA_END };
static const struct schema start_after = { .name = "", .kind = SCHEMA_OBJECT, .of = start_after_fields };
static const struct schema unreachable_fields[] = {
	INT("expungeAfterSeconds", "0", 0, INFINITY), INT("inactiveAfterSeconds", "0", 0, INFINITY), SCHEMA_END,
};
static const struct schema unreachable_object = { .name = "", .kind = SCHEMA_OBJECT, .of = unreachable_fields };
static const struct schema executor_resources_fields[] = {
	NUM("cpus", "0.1", 0, INFINITY), NUM("disk", "10", 0, INFINITY), NUM("mem", "32", 0, INFINITY), SCHEMA_END,
};
static const struct schema a_limit = { .name = "", .kind = SCHEMA_NUM, .flags = SCHEMA_RANGE, .lo = 0, .hi = INFINITY };
const struct schema app_limit_fields[] = {
	{ .name = "cpus", .kind = SCHEMA_STRING_OR, .of = &a_limit, .words = "unlimited" },
	{ .name = "mem", .kind = SCHEMA_STRING_OR, .of = &a_limit, .words = "unlimited" },
	SCHEMA_END,
};
static const struct schema residency_fields[] = {
	INT("relaunchEscalationTimeoutSeconds", "3600", 0, INFINITY),
	WORD("taskLostBehavior", "\"WAIT_FOREVER\"", "WAIT_FOREVER|RELAUNCH_AFTER_TIMEOUT"),
	SCHEMA_END,
};

static const struct schema discovery_port_fields[] = {
	MAP("labels", &a_string, "{}", 0), TEXT("name", NULL), INT("number", "0", 0, 65535), WORD("protocol", "\"tcp\"", "tcp|udp|udp,tcp"), SCHEMA_END,
};
static const struct schema discovery_port = { .name = "", .kind = SCHEMA_OBJECT, .of = discovery_port_fields };
static const struct schema discovery_fields[] = { LIST("ports", &discovery_port, NULL, 0), SCHEMA_END };
static const struct schema ip_address_fields[] = {
	OBJECT("discovery", discovery_fields, NULL, 0), LIST("groups", &a_string, NULL, 0), MAP("labels", &a_string, NULL, 0),
	TEXT_FILLED("networkName", 0), SCHEMA_END,
};

/* In the order in which replies list them. */
static const struct schema app_fields[] = {
	TEXT("id", NULL),
	LIST("acceptedResourceRoles", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	LIST("args", &a_string, NULL, 0),
	NUM("backoffFactor", "1.15", 1, INFINITY),
	NUM("backoffSeconds", "1", 0, INFINITY),
	OBJECT("check", check_fields, NULL, 0),
	TEXT("cmd", NULL),
	LIST("constraints", &a_string_list, NULL, SCHEMA_HIDE_EMPTY),
	OBJECT("container", container_fields, NULL, 0),
	NUM("cpus", "1", 0, INFINITY),
	LIST("dependencies", &a_string, NULL, SCHEMA_HIDE_EMPTY),
	NUM("disk", "0", 0, INFINITY),
	MAP("env", &env_value, NULL, SCHEMA_HIDE_EMPTY),
	BOOL("everyNode", NULL),
	TEXT("executor", "\"\""),
	OBJECT("executorResources", executor_resources_fields, NULL, 0),
	LIST("fetch", &fetch_row, NULL, SCHEMA_HIDE_EMPTY),
	LIST("files", &files_row, NULL, SCHEMA_HIDE_EMPTY),
	INT("gpus", "0", 0, INFINITY),
	{ .name = "healthChecks", .kind = SCHEMA_LIST, .of = &health_check, .flags = SCHEMA_HIDE_EMPTY, .hi = LIMIT_TASK_CHECKS },
	INT("instances", "1", 0, INFINITY),
	WORD("killSelection", "\"YOUNGEST_FIRST\"", "YOUNGEST_FIRST|OLDEST_FIRST"),
	MAP("labels", &a_string, "{}", 0),
	NUM("maxLaunchDelaySeconds", "300", 0, INFINITY),
	NUM("mem", "128", 0, INFINITY),
	{ .name = "networks", .kind = SCHEMA_LIST, .of = &network, .hi = LIMIT_CNI_NETWORKS },
	LIST("portDefinitions", &port_definition, NULL, 0),
	BOOL("portVariables", NULL),
	LIST("readinessChecks", &readiness_check, NULL, SCHEMA_HIDE_EMPTY),
	BOOL("requirePorts", "false"),
	OBJECT("resourceLimits", app_limit_fields, NULL, 0),
	OBJECT("restartPolicy", restart_fields, NULL, 0),
	TEXT("role", NULL),
	BOOL("runOnce", NULL),
	MAP("secrets", &secret_value, NULL, SCHEMA_HIDE_EMPTY),
	LIST("startAfter", &start_after, NULL, SCHEMA_HIDE_EMPTY),
	NUM("taskKillGracePeriodSeconds", NULL, 0, INFINITY),
	BOOL("tty", NULL),
	{ .name = "unreachableStrategy", .kind = SCHEMA_STRING_OR, .of = &unreachable_object, .words = "disabled",
	  .def = "{\"expungeAfterSeconds\":0,\"inactiveAfterSeconds\":0}" },
	OBJECT("upgradeStrategy", upgrade_fields, "{\"maximumOverCapacity\":1,\"minimumHealthCapacity\":1}", 0),
	TEXT("user", NULL),
	TEXT("managedBy", NULL),      /* must be last: spec.c omits it for strict Marathon clients */
	OBJECT("ipAddress", ip_address_fields, NULL, SCHEMA_OLD),
	LIST("ports", &a_port, NULL, SCHEMA_OLD),
	OBJECT("residency", residency_fields, NULL, SCHEMA_OLD),     /* derived from the volumes */
	LIST("storeUrls", &a_string, NULL, SCHEMA_OLD),
	LIST("uris", &a_string, NULL, SCHEMA_OLD),
	ANSWERED("version"), ANSWERED("versionInfo"), ANSWERED("tasksStaged"), ANSWERED("tasksRunning"), ANSWERED("tasksHealthy"),
	ANSWERED("tasksUnhealthy"), ANSWERED("deployments"), ANSWERED("tasks"), ANSWERED("lastTaskFailure"), ANSWERED("taskStats"),
	ANSWERED("readinessCheckResults"), ANSWERED("waitingFor"), ANSWERED("waitingForReason"), ANSWERED("failing"), ANSWERED("warnings"),
	ANSWERED("waiting"), ANSWERED("failedTask"), ANSWERED("stuck"), ANSWERED("tasksWanted"), ANSWERED("ended"),
	SCHEMA_END,
};
static_assert(ARRAY_LEN(app_fields) <= SCHEMA_ROWS_MAX, "too many fields for schema.c");

/* ---- deprecated forms ---- */

static yyjson_mut_val *get(yyjson_mut_val *obj, const char *key) { return yyjson_mut_obj_get(obj, key); }
static yyjson_mut_val *take(yyjson_mut_val *obj, const char *key) { return yyjson_mut_obj_remove_key(obj, key); }

static void put(yyjson_mut_doc *doc, yyjson_mut_val *obj, const char *key, yyjson_mut_val *v)
{
	yyjson_mut_obj_put(obj, yyjson_mut_str(doc, key), v);
}

/* A yyjson value can have only one parent. */
static yyjson_mut_val *copy(yyjson_mut_doc *doc, yyjson_mut_val *v) { return yyjson_mut_val_mut_copy(doc, v); }

static size_t length(yyjson_mut_val *list) { return list ? yyjson_mut_arr_size(list) : 0; }

/* Marathon looks at the URI's path, without the query. */
static bool is_archive(const char *uri)
{
	static const char *const endings[] = {
		".tgz", ".tar.gz", ".tbz2", ".tar.bz2", ".txz", ".tar.xz", ".zip", ".tar", ".gz",
	};
	struct str whole = str_of(uri), path = str_n(uri, strcspn(uri, "?#"));
	for (size_t i = 0; i < ARRAY_LEN(endings); i++)
		if (str_ends(whole, str_of(endings[i])) || str_ends(path, str_of(endings[i])))
			return true;
	return false;
}

/* Marathon 1.4 calls destPath outputFile. */
static void migrate_output_files(yyjson_mut_doc *doc, yyjson_mut_val *app)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "fetch"), i, n, row) {
		yyjson_mut_val *name = take(row, "outputFile");
		if (name && !get(row, "destPath"))
			put(doc, row, "destPath", copy(doc, name));
	}
}

static void migrate_uris(yyjson_mut_doc *doc, yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *uris = take(app, "uris"), *uri, *fetch;
	size_t i, n;
	if (length(uris) == 0)
		return;
	if (length(get(app, "fetch")) > 0) {
		fault_add(f, "/uris", "may not be set in conjunction with fetch");
		return;
	}
	fetch = yyjson_mut_arr(doc);
	yyjson_mut_arr_foreach(uris, i, n, uri) {
		if (yyjson_mut_get_len(uri) == 0)
			continue;
		yyjson_mut_val *row = yyjson_mut_arr_add_obj(doc, fetch);
		yyjson_mut_obj_add_bool(doc, row, "cache", false);
		yyjson_mut_obj_add_bool(doc, row, "executable", false);
		yyjson_mut_obj_add_bool(doc, row, "extract", is_archive(yyjson_mut_get_str(uri)));
		yyjson_mut_obj_add_strcpy(doc, row, "uri", yyjson_mut_get_str(uri));
	}
	put(doc, app, "fetch", fetch);
}

static bool same_ports(yyjson_mut_val *ports, yyjson_mut_val *definitions)
{
	yyjson_mut_val *port, *row = yyjson_mut_arr_get_first(definitions);
	size_t i, n;
	if (length(ports) != length(definitions))
		return false;
	yyjson_mut_arr_foreach(ports, i, n, port) {
		if (yyjson_mut_get_sint(port) != yyjson_mut_get_sint(get(row, "port")))
			return false;
		row = row->next;
	}
	return true;
}

/* Marathon ≤ 1.4 returns the same ports in both members, and clients send them back that way. */
static void migrate_ports(yyjson_mut_doc *doc, yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *ports = take(app, "ports"), *port, *definitions = get(app, "portDefinitions");
	size_t i, n;
	if (!ports)
		return;
	if (definitions) {
		if (length(ports) > 0 && !same_ports(ports, definitions))
			fault_add(f, "/", "cannot specify both ports and port definitions");
		return;
	}
	definitions = yyjson_mut_arr(doc);
	yyjson_mut_arr_foreach(ports, i, n, port) {
		yyjson_mut_val *row = yyjson_mut_arr_add_obj(doc, definitions);
		yyjson_mut_obj_add_val(doc, row, "labels", yyjson_mut_obj(doc));
		yyjson_mut_obj_add_int(doc, row, "port", yyjson_mut_get_sint(port));
		yyjson_mut_obj_add_str(doc, row, "protocol", "tcp");
	}
	put(doc, app, "portDefinitions", definitions);
}

static void set_network(yyjson_mut_doc *doc, yyjson_mut_val *app, const char *mode, yyjson_mut_val *ip)
{
	yyjson_mut_val *list = yyjson_mut_arr(doc), *row = yyjson_mut_arr_add_obj(doc, list);
	if (ip && get(ip, "labels"))
		yyjson_mut_obj_add_val(doc, row, "labels", copy(doc, get(ip, "labels")));
	yyjson_mut_obj_add_str(doc, row, "mode", mode);
	if (ip && get(ip, "networkName") && strcmp(mode, "container") == 0)
		yyjson_mut_obj_add_val(doc, row, "name", copy(doc, get(ip, "networkName")));
	put(doc, app, "networks", list);
}

static void migrate_discovery(yyjson_mut_doc *doc, yyjson_mut_val *container, yyjson_mut_val *ip, struct faults *f)
{
	yyjson_mut_val *ports = get(get(ip, "discovery"), "ports"), *port, *mappings;
	size_t i, n;
	if (length(ports) == 0)
		return;
	if (length(get(container, "portMappings")) > 0) {
		fault_add(f, "/container/portMappings", "must not be set in conjunction with ipAddress/discovery");
		return;
	}
	mappings = yyjson_mut_arr(doc);
	yyjson_mut_arr_foreach(ports, i, n, port) {
		yyjson_mut_val *row = yyjson_mut_arr_add_obj(doc, mappings);
		yyjson_mut_obj_add_val(doc, row, "containerPort", copy(doc, get(port, "number")));
		yyjson_mut_obj_add_val(doc, row, "labels", copy(doc, get(port, "labels")));
		if (get(port, "name"))
			yyjson_mut_obj_add_val(doc, row, "name", copy(doc, get(port, "name")));
		yyjson_mut_obj_add_val(doc, row, "protocol", copy(doc, get(port, "protocol")));
		yyjson_mut_obj_add_int(doc, row, "servicePort", 0);
	}
	put(doc, container, "portMappings", mappings);
}

static void check_combinations(yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *container = get(app, "container");
	bool ports = length(get(app, "ports")) > 0 || length(get(app, "portDefinitions")) > 0;
	if (get(app, "ipAddress") && ports)
		fault_add_plain(f, "/", "cannot specify both an IP address and port",
				"ipAddress and ports are mutually exclusive; a container with its "
				"own address uses container.portMappings");
	if (cstr_eq(yyjson_mut_get_str(get(container, "type")), "MESOS") &&
	    length(get(get(container, "docker"), "parameters")) > 0)
		fault_warn(f, "container.docker.parameters have no effect with the type MESOS; "
			   "use the type DOCKER");
	if (get(get(container, "docker"), "network") &&
	    length(get(get(get(app, "ipAddress"), "discovery"), "ports")) > 0)
		fault_warn(f, "ipAddress.discovery has no effect with container.docker.network; "
			   "use container.portMappings");
}

static void migrate_docker_network(yyjson_mut_doc *doc, yyjson_mut_val *app, yyjson_mut_val *network_name, yyjson_mut_val *ip, struct faults *f)
{
	const char *name = yyjson_mut_get_str(network_name);
	if (length(get(app, "networks")) > 0)
		fault_add(f, "/container/docker/network", "must not specify both container.docker.network and networks");
	else if (strcmp(name, "HOST") == 0)
		set_network(doc, app, "host", NULL);
	else if (strcmp(name, "BRIDGE") == 0)
		set_network(doc, app, "container/bridge", NULL);
	else if (strcmp(name, "USER") == 0)
		set_network(doc, app, "container", ip);
	else
		fault_add(f, "/container/docker/network",
			  "network NONE is no longer supported; set a mode in the networks field");
}

static void migrate_ip_address(yyjson_mut_doc *doc, yyjson_mut_val *app, yyjson_mut_val *ip, struct faults *f)
{
	yyjson_mut_val *container = get(app, "container");
	const char *name = yyjson_mut_get_str(get(ip, "networkName"));
	if (length(get(app, "networks")) > 0) {
		fault_add(f, "/ipAddress", "must not specify both networks and ipAddress");
		return;
	}
	set_network(doc, app, name && strcmp(name, "mesos-bridge") == 0 ? "container/bridge" : "container", ip);
	if (!container) {
		container = yyjson_mut_obj(doc);
		yyjson_mut_obj_add_str(doc, container, "type", "MESOS");
		yyjson_mut_obj_add_val(doc, container, "volumes", yyjson_mut_arr(doc));
		put(doc, app, "container", container);
	}
	migrate_discovery(doc, container, ip, f);
}

/* Converts docker.network, docker.portMappings and ipAddress of Marathon < 1.5. */
static void migrate_networks(yyjson_mut_doc *doc, yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *container = get(app, "container"), *docker = get(container, "docker");
	yyjson_mut_val *network_name = docker ? take(docker, "network") : NULL;
	yyjson_mut_val *mappings = docker ? take(docker, "portMappings") : NULL;
	yyjson_mut_val *ip = take(app, "ipAddress");
	if (length(mappings) > 0 && length(get(container, "portMappings")) > 0)
		fault_add(f, "/container/docker/portMappings", "must not specify both container.docker.portMappings and container.portMappings");
	else if (mappings && length(get(container, "portMappings")) == 0)
		put(doc, container, "portMappings", mappings);
	if (network_name)
		migrate_docker_network(doc, app, network_name, ip, f);
	else if (ip)
		migrate_ip_address(doc, app, ip, f);
}

/* "/var/lib/db" -> "var-lib-db" */
static const char *name_of_place(struct arena *a, const char *path)
{
	char *name = arena_strdup(a, path + strspn(path, "/"));
	size_t len = strlen(name);
	while (len > 0 && name[len - 1] == '/')
		name[--len] = 0;
	for (char *c = name; *c; c++)
		*c = *c == '/' ? '-' : *c;
	return name;
}

/*
 * An image keeps its data at an absolute path, but a persistent volume is a directory in the
 * sandbox. Marathon therefore needs two volumes: that directory, and a mount of it at the path.
 * Expands a persistent volume with an absolute path into these two.
 */
static void migrate_volumes(yyjson_mut_doc *doc, yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *container = get(app, "container"), *row, *out = yyjson_mut_arr(doc);
	size_t i, n;
	if (!get(get(container, "docker"), "image"))
		return;
	yyjson_mut_arr_foreach(get(container, "volumes"), i, n, row) {
		const char *place = yyjson_mut_get_str(get(row, "containerPath"));
		yyjson_mut_val *kept = copy(doc, row);
		yyjson_mut_arr_append(out, kept);
		if (!get(row, "persistent") || !place || place[0] != '/')
			continue;
		const char *name = name_of_place(f->arena, place);
		yyjson_mut_val *mount = yyjson_mut_arr_add_obj(doc, out);
		put(doc, kept, "containerPath", yyjson_mut_strcpy(doc, name));
		yyjson_mut_obj_add_strcpy(doc, mount, "containerPath", place);
		yyjson_mut_obj_add_strcpy(doc, mount, "hostPath", name);
		yyjson_mut_obj_add_str(doc, mount, "mode", "RW");
	}
	if (get(container, "volumes"))
		put(doc, container, "volumes", out);
}

/* Constraint operators are stored in upper case. */
static void raise_operators(yyjson_mut_doc *doc, yyjson_mut_val *app, struct faults *f)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(app, "constraints"), i, n, row) {
		char *op = arena_strdup(f->arena, yyjson_mut_get_str(yyjson_mut_arr_get(row, 1)));
		for (char *c = op; c && *c; c++)
			*c = (char)toupper((unsigned char)*c);
		if (op)
			(void)yyjson_mut_arr_replace(row, 1, yyjson_mut_strcpy(doc, op));
	}
}

/*
 * Resolving an id removes "." and "..", so check first: Marathon rejects them at the end of an id
 * and where they lead above the root. Returns the error text, or NULL.
 */
static const char *dots_fault(const char *id)
{
	struct str text = str_of(id);
	if (str_ends(text, STR("/.")) || str_ends(text, STR("/..")))
		return "must not end with any of the following reserved keywords: restart, tasks, versions, ., ..";
	return cstr_starts(id, "/../") ? "must not lead above the root" : NULL;
}

/* Resolves ids relative to the group that contains the definition. */
static void resolve_ids(yyjson_mut_doc *doc, yyjson_mut_val *app, const char *base, struct faults *f)
{
	yyjson_mut_val *id = get(app, "id"), *deps = get(app, "dependencies"), *dep;
	size_t i, n;
	if (id) {
		const char *fault = dots_fault(yyjson_mut_get_str(id));
		if (fault)
			fault_add(f, "/id", "%s", fault);
		f->id = path_resolve(f->arena, base, yyjson_mut_get_str(id));
		put(doc, app, "id", yyjson_mut_strcpy(doc, f->id));
	}
	const char *group = id ? path_parent(f->arena, f->id) : base;
	yyjson_mut_arr_foreach(get(app, "startAfter"), i, n, dep)
		put(doc, dep, "app", yyjson_mut_strcpy(doc, path_resolve(f->arena, group, yyjson_mut_get_str(get(dep, "app")))));
	if (!deps)
		return;
	yyjson_mut_val *resolved = yyjson_mut_arr(doc);
	yyjson_mut_arr_foreach(deps, i, n, dep) {
		/* Nothing is above the root, so there "../db" starts at the app: its sibling. */
		const char *path = yyjson_mut_get_str(dep);
		bool from_app = id && strcmp(base, "/") == 0 && cstr_starts(path, "../");
		path = path_resolve(f->arena, from_app ? f->id : base, path);
		yyjson_mut_arr_add_strcpy(doc, resolved, path);
	}
	put(doc, app, "dependencies", resolved);
}

/*
 * The DC/OS UI leaves an empty command when one is deleted. Drops it if something else says what to
 * run.
 */
static void drop_empty_command(yyjson_mut_val *app)
{
	yyjson_mut_val *cmd = get(app, "cmd"), *args = get(app, "args");
	if (args && cmd && length(args) == 0)
		take(app, "args");
	if (cmd && yyjson_mut_get_len(cmd) == 0 && (length(args) > 0 || get(app, "container")))
		take(app, "cmd");
}

/*
 * Forms and templates leave empty members of the other kinds in a volume. Marathon reads a volume
 * as the first kind that fits and ignores the rest.
 */
static void drop_blank_sources(yyjson_mut_val *in)
{
	static const char *const sources[] = { "hostPath", "persistent", "secret" };
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(get(in, "container"), "volumes"), i, n, row) {
		for (size_t k = 0; k < ARRAY_LEN(sources); k++) {
			yyjson_mut_val *v = get(row, sources[k]);
			if ((yyjson_mut_is_str(v) || yyjson_mut_is_obj(v)) && yyjson_mut_get_len(v) == 0)
				take(row, sources[k]);
		}
	}
}

#define NO_PROGRAM "AppDefinition must either contain one of 'cmd' or 'args', and/or a 'container'."

/* Detects a group or pod that was sent as an app, a common mistake. */
static bool is_something_else(yyjson_mut_val *in, struct faults *f)
{
	bool group = get(in, "apps") || get(in, "groups") || get(in, "pods"), pod = get(in, "containers");
	if ((!group && !pod) || get(in, "cmd") || get(in, "args") || get(in, "container"))
		return false;
	fault_add_plain(f, "/", NO_PROGRAM, group ? "this is a group, not an app: add it with `dcos marathon group add` (POST /v2/groups)"
						  : "this is a pod, not an app: add it with `dcos marathon pod add` (POST /v2/pods)");
	return true;
}

yyjson_mut_val *app_read(yyjson_mut_doc *doc, yyjson_mut_val *in, const char *base, struct faults *f)
{
	struct schema_pass p = { .rows = app_fields, .doc = doc, .faults = f };
	const char *id = yyjson_mut_get_str(get(in, "id"));
	if (id && !f->id)
		f->id = path_resolve(f->arena, base, id);
	if (is_something_else(in, f))
		return NULL;
	drop_blank_sources(in);
	yyjson_mut_val *app = schema_read(&p, in);
	if (!app || f->types)
		return NULL;
	if (length(take(app, "storeUrls")) > 0)
		fault_warn(f, "storeUrls has no effect: there is no artifact store; use fetch");
	check_combinations(app, f);
	migrate_output_files(doc, app);
	migrate_uris(doc, app, f);
	migrate_ports(doc, app, f);
	migrate_networks(doc, app, f);
	migrate_volumes(doc, app, f);
	if (yyjson_mut_is_str(get(app, "role")) && yyjson_mut_get_len(get(app, "role")) == 0)
		take(app, "role");           /* Marathon's UI sends "" for no role */
	raise_operators(doc, app, f);
	resolve_ids(doc, app, base, f);
	return app;
}

/* ---- updates ---- */

static const char *network_mode(yyjson_mut_val *app)
{
	const char *mode = yyjson_mut_get_str(get(yyjson_mut_arr_get_first(get(app, "networks")), "mode"));
	return mode ? mode : "host";
}

yyjson_mut_val *app_merge(yyjson_mut_doc *doc, yyjson_mut_val *stored, yyjson_mut_val *update)
{
	yyjson_mut_val *out = yyjson_mut_val_mut_copy(doc, stored), *key;
	yyjson_mut_obj_iter it;
	yyjson_mut_obj_iter_init(update, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		put(doc, out, yyjson_mut_get_str(key), copy(doc, yyjson_mut_obj_iter_get_val(key)));
	/* cmd and args are mutually exclusive; the one in the update wins, unless it is empty. */
	if (yyjson_mut_get_len(get(update, "cmd")) > 0 && !get(update, "args"))
		take(out, "args");
	if (length(get(update, "args")) > 0 && !get(update, "cmd"))
		take(out, "cmd");
	return out;
}

/* Whether the member affects how an instance runs. */
static bool is_config(const char *name) { return strcmp(name, "instances") != 0 && strcmp(name, "managedBy") != 0; }

/* Whether a has a configuration member that is missing or different in b. */
static bool has_more(yyjson_mut_val *a, yyjson_mut_val *b)
{
	yyjson_mut_val *key;
	yyjson_mut_obj_iter it;
	yyjson_mut_obj_iter_init(a, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		const char *name = yyjson_mut_get_str(key);
		yyjson_mut_val *other = get(b, name);
		if (is_config(name) && (!other || !yyjson_mut_equals(yyjson_mut_obj_iter_get_val(key), other)))
			return true;
	}
	return false;
}

bool app_config_differs(yyjson_mut_val *a, yyjson_mut_val *b) { return has_more(a, b) || has_more(b, a); }

/* ---- defaults that depend on other members ---- */

static yyjson_mut_val *one_dynamic_port(yyjson_mut_doc *doc, const char *number_key)
{
	yyjson_mut_val *list = yyjson_mut_arr(doc), *row = yyjson_mut_arr_add_obj(doc, list);
	yyjson_mut_obj_add_int(doc, row, number_key, 0);
	yyjson_mut_obj_add_str(doc, row, "name", "default");
	return list;
}

void app_name_networks(yyjson_mut_doc *doc, yyjson_mut_val *networks)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(networks, i, n, row)
		if (strcmp(yyjson_mut_get_str(get(row, "mode")), "container") == 0 && !get(row, "name"))
			put(doc, row, "name", yyjson_mut_str(doc, DEFAULT_NETWORK));
}

/*
 * An app has portDefinitions on the host network and portMappings on others. On other networks,
 * portDefinitions only set a minimum number of ports.
 */
static void default_ports(yyjson_mut_doc *doc, yyjson_mut_val *app)
{
	yyjson_mut_val *container = get(app, "container"), *row, *mappings;
	const char *mode = network_mode(app);
	size_t i, n;
	if (strcmp(mode, "host") == 0) {
		if (!get(app, "portDefinitions"))
			put(doc, app, "portDefinitions", one_dynamic_port(doc, "port"));
		if (container)
			take(container, "portMappings");
		return;
	}
	size_t wanted = length(take(app, "portDefinitions"));
	put(doc, app, "requirePorts", yyjson_mut_bool(doc, false));
	if (!container) {
		container = yyjson_mut_obj(doc);
		yyjson_mut_obj_add_str(doc, container, "type", "MESOS");
		put(doc, app, "container", container);
	}
	if (!get(container, "portMappings"))
		put(doc, container, "portMappings", one_dynamic_port(doc, "containerPort"));
	mappings = get(container, "portMappings");
	while (length(mappings) < wanted)
		yyjson_mut_obj_add_int(doc, yyjson_mut_arr_add_obj(doc, mappings), "containerPort", 0);
	yyjson_mut_arr_foreach(mappings, i, n, row)
		if (strcmp(mode, "container/bridge") == 0 && !get(row, "hostPort"))
			put(doc, row, "hostPort", yyjson_mut_sint(doc, 0));
}

static void default_health_ports(yyjson_mut_doc *doc, yyjson_mut_val *app)
{
	yyjson_mut_val *checks = get(app, "healthChecks"), *row;
	bool has_port = length(get(app, "portDefinitions")) > 0 || length(get(get(app, "container"), "portMappings")) > 0;
	size_t i, n;
	if (!checks || !has_port)
		return;
	yyjson_mut_arr_foreach(checks, i, n, row)
		if (!get(row, "port") && !get(row, "portIndex") && strcmp(yyjson_mut_get_str(get(row, "protocol")), "COMMAND") != 0)
			put(doc, row, "portIndex", yyjson_mut_sint(doc, 0));
}

/* kind: "persistent" or "external" */
static bool has_volume(yyjson_mut_val *app, const char *kind)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(get(app, "container"), "volumes"), i, n, row)
		if (get(row, kind))
			return true;
	return false;
}

static void put_default(yyjson_mut_doc *doc, yyjson_mut_val *obj, const char *key, double v)
{
	if (!get(obj, key))
		put(doc, obj, key, yyjson_mut_real(doc, v));
}

/*
 * An instance with volumes is replaced in place; a single-instance app only after it has stopped.
 */
static void default_strategies(yyjson_mut_doc *doc, yyjson_mut_val *app)
{
	bool single = cstr_eq(yyjson_mut_get_str(get(get(app, "labels"), "MARATHON_SINGLE_INSTANCE_APP")), "true");
	if (has_volume(app, "persistent") && !get(app, "unreachableStrategy"))
		put(doc, app, "unreachableStrategy", yyjson_mut_str(doc, "disabled"));
	if (!get(app, "upgradeStrategy"))
		put(doc, app, "upgradeStrategy", yyjson_mut_obj(doc));
	bool stays = has_volume(app, "persistent") || has_volume(app, "external");
	put_default(doc, get(app, "upgradeStrategy"), "maximumOverCapacity", stays || single ? 0 : 1);
	put_default(doc, get(app, "upgradeStrategy"), "minimumHealthCapacity", single ? 0 : stays ? 0.5 : 1);
}

yyjson_mut_val *app_complete(yyjson_mut_doc *doc, yyjson_mut_val *app, const struct app_roles *roles, struct faults *f)
{
	struct schema_pass p = { .rows = app_fields, .doc = doc, .faults = f, .canonical = true };
	drop_empty_command(app);
	if (cstr_eq(yyjson_mut_get_str(get(app, "user")), ""))
		take(app, "user");
	if (length(get(app, "networks")) == 0)
		set_network(doc, app, "host", NULL);
	app_name_networks(doc, get(app, "networks"));
	if (cstr_eq(network_mode(app), "host") && length(get(get(app, "container"), "portMappings")) > 0)
		fault_warn(f, "container.portMappings have no effect in the host's network; add "
			   "\"networks\": [{\"mode\": \"container/bridge\"}]");
	default_ports(doc, app);
	default_health_ports(doc, app);
	default_strategies(doc, app);
	if (roles && (!get(app, "role") || yyjson_mut_get_len(get(app, "role")) == 0))
		put(doc, app, "role", yyjson_mut_strcpy(doc, roles->usual));
	return schema_read(&p, app);
}

void app_check(yyjson_mut_val *app, const struct app_roles *roles, struct faults *f)
{
	app_validate(app, roles, f);
	app_check_launch(app, f);
	app_check_extensions(app, f);
}
