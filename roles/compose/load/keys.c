/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/keys.h"

/* clang-format off */
#define KEY(name_, ...)         { .name = (name_), .type = __VA_ARGS__ }
#define TEXT(name)              KEY(name, AS_TEXT)
#define TEXTS(name)             KEY(name, AS_TEXT, IS_LIST)
#define BOOL(name)              KEY(name, AS_BOOL)
#define INT(name)               KEY(name, AS_INT)
#define BYTES(name)             KEY(name, AS_BYTES)
#define DURATION(name)          KEY(name, AS_DURATION, IS_KEPT)
#define ANY(name)               KEY(name, AS_ANY)
#define CHOICE(name, choices_)  KEY(name, AS_CHOICE, .choices = (choices_))
#define OBJECT(name, ...)       KEY(name, AS_OBJECT, __VA_ARGS__)
#define LABELS(name)            KEY(name, AS_TEXT, IS_NAMED, .expand = short_form_labels)
#define VARIABLES(name)         KEY(name, AS_TEXT, IS_NAMED, .expand = short_form_variables)
#define HOSTS(name)             KEY(name, AS_TEXT, IS_LIST, .expand = short_form_hosts)
#define COMMAND(name)           KEY(name, AS_TEXT, IS_LIST | IS_WHOLE | IS_ALWAYS, .expand = short_form_command)
#define END                     { .name = NULL }

static const struct compose_key file_use[] = {
	KEY("source", AS_TEXT, IS_REQUIRED), KEY("target", AS_TEXT, IS_IDENTITY),
	TEXT("uid"), TEXT("gid"), KEY("mode", AS_MODE, IS_KEPT), END,
};
static const struct compose_key build[] = {
	KEY("context", AS_PATH), TEXT("dockerfile"), TEXT("dockerfile_inline"), TEXT("target"),
	VARIABLES("args"), LABELS("labels"), TEXT("network"), HOSTS("extra_hosts"),
	BOOL("no_cache"), ANY("no_cache_filter"), BOOL("pull"), TEXTS("cache_from"), TEXTS("cache_to"),
	KEY("additional_contexts", AS_PATH, IS_NAMED, .expand = short_form_labels),
	OBJECT("secrets", IS_LIST | IS_SHORT, file_use), TEXTS("ssh"), BYTES("shm_size"),
	TEXTS("platforms"), TEXTS("tags"), BOOL("privileged"), TEXTS("entitlements"),
	TEXT("isolation"), TEXT("provenance"), TEXT("sbom"), ANY("ulimits"), END,
};

static const struct compose_key device_request[] = {
	TEXTS("capabilities"), TEXT("driver"), ANY("count"), TEXTS("device_ids"), LABELS("options"), END,
};
static const struct compose_key limits[] = { KEY("cpus", AS_NUMBER), BYTES("memory"), INT("pids"), END };
static const struct compose_key reservations[] = {
	KEY("cpus", AS_NUMBER), BYTES("memory"), OBJECT("devices", IS_LIST, device_request),
	ANY("generic_resources"), END,
};
static const struct compose_key resources[] = {
	OBJECT("limits", IS_KEPT, limits), OBJECT("reservations", IS_KEPT, reservations), END,
};
static const struct compose_key update[] = {
	KEY("parallelism", AS_INT, IS_KEPT), KEY("delay", AS_DURATION), KEY("monitor", AS_DURATION),
	CHOICE("failure_action", "continue, rollback, pause"), KEY("max_failure_ratio", AS_NUMBER),
	CHOICE("order", "start-first, stop-first"), END,
};
static const struct compose_key restart_policy[] = {
	TEXT("condition"), DURATION("delay"), KEY("max_attempts", AS_INT, IS_KEPT), DURATION("window"), END,
};
static const struct compose_key preference[] = { KEY("spread", AS_TEXT, IS_REQUIRED), END };
static const struct compose_key placement[] = {
	TEXTS("constraints"), OBJECT("preferences", IS_LIST, preference), INT("max_replicas_per_node"), END,
};
static const struct compose_key deploy[] = {
	CHOICE("mode", "replicated, global, replicated-job, global-job"),
	KEY("replicas", AS_INT, IS_KEPT), LABELS("labels"), TEXT("endpoint_mode"),
	OBJECT("update_config", IS_KEPT, update), OBJECT("rollback_config", IS_KEPT, update),
	OBJECT("resources", IS_ALWAYS, resources), OBJECT("restart_policy", IS_KEPT, restart_policy),
	OBJECT("placement", IS_ALWAYS, placement), END,
};

static const struct compose_key dependency[] = {
	KEY("condition", AS_CHOICE, .fallback = "service_started",
	    .choices = "service_started, service_healthy, service_completed_successfully"),
	BOOL("restart"), KEY("required", AS_BOOL, IS_KEPT, .fallback = "true"), END,
};
static const struct compose_key device[] = {
	KEY("source", AS_TEXT, IS_REQUIRED), KEY("target", AS_TEXT, IS_IDENTITY), TEXT("permissions"), END,
};
static const struct compose_key env_file[] = {
	KEY("path", AS_PATH, IS_REQUIRED | IS_IDENTITY), CHOICE("format", "raw"),
	KEY("required", AS_BOOL, IS_KEPT, .fallback = "true"), END,
};
static const struct compose_key extends[] = { TEXT("service"), KEY("file", AS_PATH), END };
static const struct compose_key healthcheck[] = {
	KEY("test", AS_TEXT, IS_LIST | IS_WHOLE, .expand = short_form_test),
	DURATION("interval"), DURATION("timeout"), DURATION("start_period"), DURATION("start_interval"),
	KEY("retries", AS_INT, IS_KEPT), BOOL("disable"), END,
};
static const struct compose_key hook[] = {
	COMMAND("command"), TEXT("user"), BOOL("privileged"), TEXT("working_dir"), VARIABLES("environment"), END,
};
static const struct compose_key logging[] = { TEXT("driver"), LABELS("options"), END };
static const struct compose_key attachment[] = {
	TEXTS("aliases"), TEXT("ipv4_address"), TEXT("ipv6_address"), TEXTS("link_local_ips"),
	TEXT("mac_address"), TEXT("interface_name"), LABELS("driver_opts"),
	INT("priority"), INT("gw_priority"), END,
};
static const struct compose_key port[] = {
	KEY("host_ip", AS_TEXT, IS_IDENTITY), KEY("published", AS_TEXT, IS_IDENTITY),
	KEY("target", AS_INT, IS_IDENTITY | IS_REQUIRED),
	KEY("protocol", AS_CHOICE, IS_IDENTITY, .fallback = "tcp", .choices = "tcp, udp, sctp"),
	KEY("mode", AS_CHOICE, .fallback = "ingress", .choices = "ingress, host"),
	TEXT("name"), TEXT("app_protocol"), END,
};
static const struct compose_key ulimit[] = { INT("soft"), INT("hard"), END };

static const struct compose_key bind_options[] = {
	TEXT("propagation"), TEXT("selinux"), TEXT("recursive"), KEY("create_host_path", AS_BOOL, IS_KEPT), END,
};
static const struct compose_key volume_options[] = { BOOL("nocopy"), TEXT("subpath"), LABELS("labels"), END };
static const struct compose_key tmpfs_options[] = { BYTES("size"), INT("mode"), END };
static const struct compose_key mount[] = {
	KEY("type", AS_CHOICE, IS_REQUIRED, .choices = "bind, volume, tmpfs, image, npipe, cluster"),
	KEY("source", AS_SOURCE), KEY("target", AS_TARGET, IS_REQUIRED | IS_IDENTITY),
	BOOL("read_only"), TEXT("consistency"), OBJECT("bind", IS_KEPT, bind_options),
	OBJECT("volume", IS_KEPT, volume_options), OBJECT("tmpfs", IS_KEPT, tmpfs_options), ANY("image"), END,
};

/* Our extension. */
static const struct compose_key probe[] = { TEXT("path"), TEXT("text"), END };
static const struct compose_key x_dcos[] = { TEXTS("domain"), TEXTS("reach"), LABELS("edge"), LABELS("packages"),
					     TEXT("schedule"), TEXT("timezone"), TEXTS("remove"), OBJECT("probe", 0, probe), ANY("app"), END };

static const struct compose_key service[] = {
	/* what runs */
	TEXT("image"), OBJECT("build", IS_SHORT | IS_KEPT, build), TEXT("platform"),
	TEXT("pull_policy"), TEXT("pull_refresh_after"),
	COMMAND("command"), COMMAND("entrypoint"), TEXT("user"), TEXTS("group_add"), TEXT("working_dir"),
	VARIABLES("environment"), OBJECT("env_file", IS_LIST | IS_SHORT, env_file),
	LABELS("labels"), OBJECT("label_file", IS_LIST | IS_SHORT, env_file), LABELS("annotations"),
	KEY("init", AS_BOOL, IS_KEPT), BOOL("tty"), BOOL("stdin_open"), KEY("attach", AS_BOOL, IS_KEPT),
	OBJECT("logging", IS_KEPT, logging), OBJECT("extends", IS_SHORT, extends),
	OBJECT("x-dcos", IS_SHORT, x_dcos),
	/* when, and how often */
	TEXTS("profiles"), OBJECT("depends_on", IS_NAMED | IS_EACH, dependency, short_form_dependency),
	OBJECT("deploy", IS_KEPT, deploy), KEY("scale", AS_INT, IS_KEPT), TEXT("restart"),
	OBJECT("healthcheck", IS_KEPT, healthcheck), DURATION("stop_grace_period"), TEXT("stop_signal"),
	ANY("pre_start"), OBJECT("post_start", IS_LIST, hook), OBJECT("pre_stop", IS_LIST, hook),
	/* network */
	OBJECT("networks", IS_NAMED, attachment), TEXT("network_mode"),
	OBJECT("ports", IS_LIST, port, short_form_ports), TEXTS("expose"), TEXTS("links"),
	TEXTS("external_links"), TEXT("container_name"), TEXT("hostname"), TEXT("domainname"),
	TEXTS("dns"), TEXTS("dns_opt"), TEXTS("dns_search"), HOSTS("extra_hosts"), TEXT("mac_address"),
	/* files */
	OBJECT("volumes", IS_LIST | IS_EACH, mount, short_form_mount), TEXTS("volumes_from"),
	OBJECT("configs", IS_LIST | IS_SHORT, file_use),
	OBJECT("secrets", IS_LIST | IS_EACH, file_use, short_form_secret),
	TEXTS("tmpfs"), BOOL("read_only"), BYTES("shm_size"), LABELS("storage_opt"),
	/* resources */
	KEY("cpus", AS_NUMBER), INT("cpu_shares"), TEXT("cpuset"), INT("cpu_period"), INT("cpu_quota"),
	INT("cpu_count"), KEY("cpu_percent", AS_NUMBER), ANY("cpu_rt_period"), ANY("cpu_rt_runtime"),
	BYTES("mem_limit"), BYTES("mem_reservation"), BYTES("memswap_limit"), BYTES("mem_swappiness"),
	BOOL("oom_kill_disable"), INT("oom_score_adj"), INT("pids_limit"), ANY("blkio_config"),
	KEY("ulimits", AS_INT, IS_NAMED, ulimit), ANY("gpus"),
	/* isolation */
	TEXTS("cap_add"), TEXTS("cap_drop"), BOOL("privileged"), TEXTS("security_opt"), LABELS("sysctls"),
	OBJECT("devices", IS_LIST | IS_EACH, device, short_form_device), TEXTS("device_cgroup_rules"),
	TEXT("pid"), TEXT("ipc"), TEXT("uts"), TEXT("userns_mode"), TEXT("cgroup"), TEXT("cgroup_parent"),
	/* of Docker's own tools */
	TEXT("runtime"), TEXT("isolation"), ANY("credential_spec"), ANY("develop"), ANY("models"),
	ANY("provider"), BOOL("use_api_socket"), END,
};

static const struct compose_key ipam[] = { TEXT("driver"), ANY("config"), LABELS("options"), END };
static const struct compose_key network[] = {
	TEXT("name"), BOOL("external"), TEXT("driver"), LABELS("driver_opts"), LABELS("labels"),
	OBJECT("ipam", IS_ALWAYS, ipam), BOOL("internal"), BOOL("attachable"),
	KEY("enable_ipv4", AS_BOOL, IS_KEPT), KEY("enable_ipv6", AS_BOOL, IS_KEPT), END,
};
static const struct compose_key volume[] = {
	TEXT("name"), BOOL("external"), TEXT("driver"), LABELS("driver_opts"), LABELS("labels"), END,
};
static const struct compose_key content[] = {
	TEXT("name"), BOOL("external"), TEXT("driver"), LABELS("driver_opts"), LABELS("labels"),
	KEY("file", AS_PATH), TEXT("environment"), KEY("content", AS_TEXT, IS_KEPT), TEXT("template_driver"), END,
};
static const struct compose_key include[] = {
	KEY("path", AS_PATH, IS_LIST), KEY("env_file", AS_PATH, IS_LIST), KEY("project_directory", AS_PATH), END,
};
static const struct compose_key trial[] = { TEXT("test"), BOOL("pushes"), BOOL("partial"), END };
static const struct compose_key x_dcos_of_project[] = { LABELS("edge"), OBJECT("trial", 0, trial), END };
static const struct compose_key top[] = {
	TEXT("name"), TEXT("version"), OBJECT("include", IS_LIST | IS_SHORT, include),
	OBJECT("services", IS_NAMED | IS_KEPT, service),
	OBJECT("networks", IS_NAMED | IS_EACH, network, short_form_external),
	OBJECT("volumes", IS_NAMED | IS_EACH, volume, short_form_external),
	OBJECT("secrets", IS_NAMED | IS_EACH, content, short_form_external),
	OBJECT("configs", IS_NAMED | IS_EACH, content, short_form_external),
	ANY("jobs"), ANY("models"), OBJECT("x-dcos", 0, x_dcos_of_project), END,
};
const struct compose_key compose_file_key = OBJECT("a Compose file", 0, top);
/* clang-format on */
