/* SPDX-License-Identifier: Apache-2.0 */
/* The keys that are valid in Compose but are not translated. None may pass without a word. */
#include "roles/compose/translate/support.h"

#include "net/base/parse.h"
#include "roles/compose/load/model.h"
#include "roles/compose/translate/service_int.h"

struct unsupported {
	const char *path; /* "*" stands for each item */
	enum { REFUSED, IGNORED } verdict;
	const char *harmless; /* values that say what happens anyway */
	const char *advice;
};

#define BY_NAME "use the service's name, whose address stays the same"
#define CHOSEN  "the cluster chooses addresses and interfaces"
#define WINDOWS "it is for Windows; remove it"
#define BY_HAND "build and push the image yourself, and name it in 'image:'"

/* clang-format off */
static const struct unsupported of_services[] = {
	{ "annotations",                 IGNORED, NULL, "use labels" },
	{ "blkio_config",                REFUSED, NULL, "set Docker's parameters under x-dcos.app.container.docker" },
	{ "build.entitlements",          REFUSED, NULL, BY_HAND },
	{ "build.isolation",             REFUSED, "default", WINDOWS },
	{ "build.no_cache_filter",       REFUSED, NULL, "use 'no_cache: true', which builds every stage anew" },
	{ "build.platforms.*",           IGNORED, "linux/amd64", "images are built for linux/amd64" },
	{ "build.privileged",            REFUSED, NULL, BY_HAND },
	{ "build.provenance",            IGNORED, "false", BY_HAND },
	{ "build.sbom",                  IGNORED, "false", BY_HAND },
	{ "build.tags",                  IGNORED, NULL, "the image goes only to the cluster's registry" },
	{ "build.ulimits",               IGNORED, NULL, BY_HAND },
	{ "cgroup_parent",               IGNORED, NULL, "the server chooses the cgroup" },
	{ "cpu_count",                   IGNORED, NULL, "use cpus" },
	{ "cpu_percent",                 IGNORED, NULL, "use cpus" },
	{ "cpu_rt_period",               REFUSED, NULL, "reserve CPUs in deploy.resources" },
	{ "cpu_rt_runtime",              REFUSED, NULL, "reserve CPUs in deploy.resources" },
	{ "credential_spec",             REFUSED, NULL, WINDOWS },
	{ "deploy.endpoint_mode",        IGNORED, "vip", "tasks.NAME resolves to all instances" },
	{ "deploy.resources.reservations.generic_resources", REFUSED, NULL, "use placement constraints" },
	{ "deploy.restart_policy.window", IGNORED, NULL, "max_attempts counts the failures of one version" },
	{ "deploy.rollback_config",      IGNORED, NULL, "a rollback follows update_config" },
	{ "deploy.update_config.delay",  IGNORED, NULL, "the next instance follows when the last is healthy" },
	{ "deploy.update_config.max_failure_ratio", IGNORED, NULL, "the first failure counts" },
	{ "develop",                     IGNORED, NULL, "there is no `watch`" },
	{ "device_cgroup_rules",         REFUSED, NULL, "name each device in 'devices:'" },
	{ "domainname",                  IGNORED, NULL, "put the full name into hostname" },
	{ "external_links",              REFUSED, NULL, "let both services join an external network" },
	{ "isolation",                   REFUSED, "default", WINDOWS },
	{ "logging.driver",              IGNORED, "json-file, local", "see `dcos-node help logs-forwarding`" },
	{ "logging.options",             IGNORED, NULL, "the server rotates logs itself" },
	{ "mac_address",                 REFUSED, NULL, CHOSEN },
	{ "models",                      REFUSED, NULL, "run the model's server as a service" },
	{ "networks.*.driver_opts",      IGNORED, NULL, CHOSEN },
	{ "networks.*.gw_priority",      IGNORED, NULL, CHOSEN },
	{ "networks.*.interface_name",   IGNORED, "eth0", CHOSEN },
	{ "networks.*.ipv4_address",     REFUSED, NULL, BY_NAME },
	{ "networks.*.ipv6_address",     REFUSED, NULL, BY_NAME },
	{ "networks.*.link_local_ips",   REFUSED, NULL, BY_NAME },
	{ "networks.*.mac_address",      REFUSED, NULL, CHOSEN },
	{ "networks.*.priority",         IGNORED, NULL, CHOSEN },
	{ "oom_kill_disable",            IGNORED, NULL, "mem_reservation protects a service" },
	{ "platform",                    REFUSED, "linux, amd64, linux/amd64, linux/x86_64", "use an image for linux/amd64" },
	{ "ports.*.protocol",            REFUSED, "tcp, udp", "use tcp, udp, or network_mode: host" },
	{ "post_start",                  REFUSED, NULL, "make it a service that depends on this one" },
	{ "pre_start",                   REFUSED, NULL, "make each step a service, and let this one depend on it with 'condition: service_completed_successfully'" },
	{ "pre_stop",                    REFUSED, NULL, "handle stop_signal in the entrypoint" },
	{ "provider",                    REFUSED, NULL, "run it as a service with an image" },
	{ "pull_refresh_after",          REFUSED, NULL, "write the period into pull_policy, as in every_12h" },
	{ "runtime",                     REFUSED, "runc, crun", "remove it; for NVIDIA's, use 'gpus:'" },
	{ "storage_opt",                 IGNORED, NULL, "x-dcos.app.disk limits a service's files" },
	{ "use_api_socket",              REFUSED, NULL, "there is no Docker daemon; see `dcos-node help api`" },
	{ "volumes.*.bind.propagation",  IGNORED, "private, rprivate", "restart the service to see new mounts" },
	{ "volumes.*.bind.recursive",    REFUSED, "enabled", "mount each directory by itself" },
	{ "volumes.*.type",              REFUSED, "bind, volume, tmpfs", "use bind, volume or tmpfs" },
	{ "volumes.*.volume.labels",     IGNORED, NULL, "volumes have no labels" },
	{ "volumes_from",                REFUSED, NULL, "mount a named volume in both services" },
};
static const struct unsupported of_pulls =
	{ "pull_policy",                 IGNORED, "always, missing, build, never", "write always, missing, daily, weekly or every_12h" };
static const struct unsupported of_projects[] = {
	{ "configs.*.template_driver",   REFUSED, NULL, "use 'content:' with variables" },
	{ "jobs",                        REFUSED, NULL, "make each job a service, with x-dcos.schedule or with a profile for `dcos compose run`" },
	{ "networks.*.driver",           REFUSED, "bridge, overlay", "remove it, or use network_mode: host" },
	{ "networks.*.driver_opts",      IGNORED, NULL, CHOSEN },
	{ "networks.*.enable_ipv4",      IGNORED, "true", "a project's networks have IPv4" },
	{ "networks.*.enable_ipv6",      IGNORED, "false", "a project's networks have IPv4" },
	{ "networks.*.ipam.*",           IGNORED, "default", CHOSEN },
	{ "networks.*.labels",           IGNORED, NULL, "networks have no labels" },
	{ "secrets.*.driver",            REFUSED, NULL, "use 'external: true' and `dcos security secrets`" },
	{ "secrets.*.template_driver",   REFUSED, NULL, "use 'environment:' or 'file:'" },
	{ "volumes.*.driver",            REFUSED, "local", "see `dcos-node help volumes-external`" },
	{ "volumes.*.labels",            IGNORED, NULL, "volumes have no labels" },
};
/* clang-format on */

static void report(struct compose *c, const struct unsupported *row, const struct dom *t)
{
	for (struct str rest = str_of(row->harmless), value; t->text && parse_item(&rest, &value);)
		if (str_eq_c(value, t->text))
			return;
	AUTO_FREE char *what =
		xasprintf("%s%s%.80s", row->path, t->text ? ": " : "", t->text ? t->text : "");
	if (row->verdict == REFUSED)
		compose_fail(c, t, "'%s' is not supported; %s", what, row->advice);
	else
		compose_warn(c, t, "'%s' has no effect; %s", what, row->advice);
}

static void search(struct compose *c, const struct unsupported *row, const struct dom *t,
		   struct str path)
{
	if (!path.p) {
		report(c, row, t);
		return;
	}
	struct str key = str_cut(&path, '.');
	dom_each(t, child)
		if (str_eq_c(key, "*") || str_eq(key, str_of(child->key)))
			search(c, row, child, path);
}

void compose_check_support(struct compose_service *s)
{
	for (size_t i = 0; i < ARRAY_LEN(of_services); i++)
		search(s->compose, &of_services[i], s->in, str_of(of_services[i].path));
	if (!compose_model_pull_period(s->in, &(int64_t){ 0 }))
		search(s->compose, &of_pulls, s->in, str_of(of_pulls.path));
	for (size_t i = 0; i < ARRAY_LEN(of_projects); i++)
		search(s->compose, &of_projects[i], s->compose->model, str_of(of_projects[i].path));
}

bool compose_describe_support(const char *path, struct buf *out)
{
	const bool of_service = cstr_starts(path, "services.*.");
	const struct unsupported *rows = of_service ? of_services : of_projects;
	const size_t count = of_service ? ARRAY_LEN(of_services) : ARRAY_LEN(of_projects);
	path += of_service ? strlen("services.*.") : 0;
	AUTO_FREE char *each = xasprintf("%s.*", path);
	for (const struct unsupported *row = rows; row < rows + count; row++) {
		if (!cstr_eq(row->path, path) && !cstr_eq(row->path, each))
			continue;
		buf_puts(out, row->verdict == REFUSED ? " **Refused**" : " **Ignored**");
		if (row->harmless)
			buf_printf(out, ", except for %s", row->harmless);
		buf_printf(out, ": %s.", row->advice);
		return false;
	}
	return true;
}
