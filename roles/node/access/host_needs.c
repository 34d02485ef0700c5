/* SPDX-License-Identifier: Apache-2.0 */
/* See host_needs.h. Each feature is one row of `features` and one function that detects it. */
#include "roles/node/access/host_needs.h"

#include <math.h>
#include <sys/resource.h>

#include "net/sock.h"
#include "roles/data/volume_names.h"
#include "roles/mesos/capability.h"
#include "roles/mesos/docker_run.h"
#include "roles/mesos/published.h"
#include "roles/mesos/sdk.h"
#include "roles/mesos/secrets.h"
#include "roles/mesos/view_labels.h"
#include "roles/node/access/permissions.h"

#define USER_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

/* The parts of a task that the rule reads. No pointer is NULL. */
struct facts {
	const mesos_v1_TaskInfo *task;
	const mesos_v1_CommandInfo *command;
	const mesos_v1_ContainerInfo *container;
	const mesos_v1_Labels *labels;
	const char *app;             /* "/shop/web", or "" */
	struct docker_run run;
	bool unreadable;             /* a Docker parameter is invalid */
};

bool host_has_image(const mesos_v1_TaskInfo *task)
{
	const mesos_v1_ContainerInfo *c = task->container;
	if (c && c->type == mesos_v1_ContainerInfo_Type_DOCKER)
		return c->docker && c->docker->image;
	return c && c->mesos && c->mesos->image && c->mesos->image->docker;
}

const char *host_vip_of_label(const char *key, const char *value, bool of_port)
{
	if (!key || !value)
		return NULL;
	if (of_port)
		return cstr_starts(key, "VIP") || cstr_starts(key, "vip") ? value : NULL;
	bool is_vip = strncasecmp(key, "vip_port", strlen("vip_port")) == 0;
	return is_vip && strlen(value) > strlen("tcp://") ? value + strlen("tcp://") : NULL;
}

/* ---- privileges ---- */

static bool is_privileged(const struct facts *f)
{
	return f->container->docker && f->container->docker->privileged;
}

static bool changes_seccomp(const struct facts *f)
{
	const mesos_v1_LinuxInfo *l = f->container->linux_info;
	return l && l->seccomp && (l->seccomp->unconfined || l->seccomp->profile_name);
}

/* Only other frameworks can ask for capabilities this way. */
static bool has_capabilities(const struct facts *f)
{
	const mesos_v1_LinuxInfo *l = f->container->linux_info;
	return l && (l->capability_info || l->effective_capabilities || l->bounding_capabilities);
}

static bool adds_privileges(const struct facts *f)
{
	return f->run.privileged || (f->run.cap_add & (~CAPABILITIES_DOCKER | CAPABILITY(NET_RAW))) ||
	       f->run.seccomp || f->run.devices_count > 0;
}

static bool is_unreadable(const struct facts *f) { return f->unreadable; }

static bool shares_namespaces(const struct facts *f)
{
	return f->run.host_namespaces != 0 || cstr_eq(f->run.users, "host");
}

static bool tunes_host(const struct facts *f)
{
	const mesos_v1_ContainerInfo_DockerInfo *d = f->container->docker;
	bool on_host = d && d->network == mesos_v1_ContainerInfo_DockerInfo_Network_HOST;
	for (size_t i = 0; on_host && i < f->run.sysctls.count; i++)
		if (cstr_starts(f->run.sysctls.rows[i], "net."))
			return true;
	for (size_t i = 0; i < f->run.rlimits_count; i++)
		if (f->run.rlimits[i].resource == RLIMIT_RTPRIO ||
		    f->run.rlimits[i].resource == RLIMIT_NICE)
			return true;
	if (f->run.cpu_shares != 0 || f->run.io_weight != 0)
		return true;
	return f->run.oom_score_adj < 0 && f->run.oom_score_adj != INT64_MIN;
}

/* ---- files ---- */

static bool leaves_sandbox(const char *path)
{
	return path && (path[0] == '/' || strstr(path, ".."));
}

static bool mounts_host_path(const struct facts *f)
{
	for (size_t i = 0; i < f->container->volumes_count; i++)
		if (leaves_sandbox(f->container->volumes[i].host_path))
			return true;
	return false;
}

/* Without an image, a volume at /etc/passwd would decide who "nobody" is. */
static bool covers_host_path(const struct facts *f)
{
	for (size_t i = 0; i < f->container->volumes_count && !host_has_image(f->task); i++)
		if (leaves_sandbox(f->container->volumes[i].container_path))
			return true;
	return false;
}

/* Docker's named volumes count too: all tasks of an agent share their names. */
static bool mounts_by_parameter(const struct facts *f) { return f->run.volumes_count > 0; }

/* The name of a volume of the cluster, or NULL for any other mount. */
static const char *named_volume(const mesos_v1_Volume *v)
{
	const char *name = volume_name_of_mount(v);
	return name && volume_check_name(name, &(struct err){ 0 }) == 0 ? name : NULL;
}

static bool mounts_external(const struct facts *f)
{
	for (size_t i = 0; i < f->container->volumes_count; i++) {
		const mesos_v1_Volume_Source *source = f->container->volumes[i].source;
		if (source && source->docker_volume && !named_volume(&f->container->volumes[i]))
			return true;
	}
	return false;
}

/* Other schemes go to the agent's Hadoop client, which has the agent's credentials. */
static bool fetches_from_host(const struct facts *f)
{
	for (size_t i = 0; i < f->command->uris_count; i++) {
		const char *uri = f->command->uris[i].value;
		if (!cstr_starts(uri, "http://") && !cstr_starts(uri, "https://") &&
		    !cstr_starts(uri, "ftp://") && !cstr_starts(uri, "ftps://"))
			return true;
	}
	return false;
}

static bool reads_edge_file(const struct facts *f)
{
	for (size_t i = 0; i < f->labels->labels_count; i++) {
		struct str key = str_of(f->labels->labels[i].key);
		if (str_starts(key, STR("HAPROXY_")) && str_ends(key, STR("_SSL_CERT")))
			return true;
	}
	return false;
}

static bool collects_logs(const struct facts *f)
{
	const mesos_v1_Ports *ports = f->task->discovery ? f->task->discovery->ports : NULL;
	for (size_t i = 0; ports && i < ports->ports_count; i++) {
		const mesos_v1_Labels *labels = ports->ports[i].labels;
		for (size_t k = 0; labels && k < labels->labels_count; k++)
			if (cstr_eq(labels->labels[k].key, VIEW_LABEL_LOG_COLLECTOR))
				return true;
	}
	return false;
}

static void find_edge_secret(void *found, mesos_v1_Secret *s)
{
	*(bool *)found |= s->reference && cstr_eq(s->reference->name, SECRET_EDGE);
}

static bool reads_site_keys(const struct facts *f)
{
	bool found = false;
	mesos_v1_TaskInfo task = *f->task;
	secrets_each(mesos_v1_TaskInfo_fields, &task, find_edge_secret, &found);
	return found;
}

/* ---- addresses and names ---- */

static bool is_address(struct str text)
{
	char host[INET6_ADDRSTRLEN + 2];
	struct sock_addr a;
	return str_put(host, sizeof(host), text) && host[0] != '/' && sock_addr_parse(&a, host, 0, NULL) == 0;
}

static bool has_vip_address(const mesos_v1_Labels *labels, bool of_port)
{
	for (size_t i = 0; labels && i < labels->labels_count; i++) {
		const mesos_v1_Label *l = &labels->labels[i];
		const char *vip = host_vip_of_label(l->key, l->value, of_port);
		const char *colon = vip ? strrchr(vip, ':') : NULL;
		if (colon && is_address(str_n(vip, (size_t)(colon - vip))))
			return true;
	}
	return false;
}

static bool takes_address(const struct facts *f)
{
	const mesos_v1_Ports *ports = f->task->discovery ? f->task->discovery->ports : NULL;
	for (size_t i = 0; ports && i < ports->ports_count; i++)
		if (has_vip_address(ports->ports[i].labels, true))
			return true;
	return has_vip_address(f->labels, false);
}

/* Admin Router sends the tokens of its users to whichever task has the name. */
static bool takes_service_name(const struct facts *f)
{
	for (size_t i = 0; i < f->labels->labels_count; i++) {
		const mesos_v1_Label *l = &f->labels->labels[i];
		if (cstr_eq(l->key, "DCOS_SERVICE_NAME") && l->value &&
		    strcmp(l->value + strspn(l->value, "/"), f->app + strspn(f->app, "/")) != 0)
			return true;
	}
	return false;
}

/* Such a task can fill the masters' disks through its nodes in ZooKeeper. */
static bool is_scheduler(const struct facts *f)
{
	for (size_t i = 0; i < f->labels->labels_count; i++)
		if (cstr_eq(f->labels->labels[i].key, SDK_SCHEDULER_LABEL))
			return true;
	return false;
}

/* ---- resources ---- */

bool host_has_limits(const mesos_v1_Labels *labels)
{
	for (size_t i = 0; labels && i < labels->labels_count; i++)
		if (cstr_eq(labels->labels[i].key, HOST_LIMITS_LABEL))
			return !cstr_eq(labels->labels[i].value, "false");
	return false;
}

/* A limit for CPUs does no harm: the others get their shares first. */
static bool lifts_memory_limit(const struct facts *f)
{
	for (size_t i = 0; i < f->task->limits_count; i++)
		if (cstr_eq(f->task->limits[i].key, "mem") && isinf(f->task->limits[i].value->value))
			return host_has_limits(f->labels);
	return false;
}

/* ---- the rule ---- */

#define PRIVILEGED PERMISSION_HOST ":privileged"
#define FILES PERMISSION_HOST ":files"
#define NAMES PERMISSION_HOST ":names"
#define ZOOKEEPER PERMISSION_HOST ":zookeeper"
#define PARAMETERS { "[container.docker.parameters|an option]", NULL, "run.docker.parameters" }

static const struct feature {
	bool (*is_used)(const struct facts *f);
	const char *rid;
	const char *fields[HOST_FORMS];      /* in an app, a pod, a job; NULL: as in an app */
	const char *effect;
} features[] = {
	{ is_privileged,       PRIVILEGED, { "[container.docker.|]privileged", NULL, "privileged" },
	  "gives the [task|container] all rights on [the agent|its server]" },
	{ changes_seccomp,     PRIVILEGED, { "container.linuxInfo.seccomp", "linuxInfo.seccomp" },
	  "replaces the seccomp profile" },
	{ has_capabilities,    PRIVILEGED, { "linux_info" },
	  "sets capabilities" },
	{ adds_privileges,     PRIVILEGED, PARAMETERS,
	  "adds privileges (privileged, cap-add, device or security-opt)" },
	{ is_unreadable,       PRIVILEGED, PARAMETERS,
	  "has an unknown or unsupported parameter" },
	{ shares_namespaces,   PRIVILEGED, PARAMETERS,
	  "shares a namespace with the [agent|server] (pid, ipc, uts or userns)" },
	{ tunes_host,          PRIVILEGED, PARAMETERS,
	  "affects other [tasks|containers] (sysctl, cpu-shares, blkio-weight, oom-score-adj, or ulimit rtprio or nice)" },
	{ mounts_host_path,    FILES,      { "[container.volumes.hostPath|an entry of volumes]", "volumes.host",
					     "run.volumes.hostPath" },
	  "mounts a path of the [agent|server]" },
	{ covers_host_path,    FILES,      { "container.volumes.containerPath",
					     "volumeMounts.mountPath", "run.volumes.containerPath" },
	  "is outside the sandbox, and the task has no image" },
	{ mounts_by_parameter, FILES,      PARAMETERS,
	  "mounts a path or a named volume of the [agent|server]" },
	{ mounts_external,     FILES,      { "[container.volumes.external|driver_opts]" },
	  "can mount any volume that the [agent|server] can reach" },
	{ fetches_from_host,   FILES,      { "fetch.uri", "artifacts.uri", "run.artifacts.uri" },
	  "is not an HTTP or FTP URL, so it is read with the rights of the agent" },
	{ reads_edge_file,     FILES,      { "the label HAPROXY_n_SSL_CERT" },
	  "reads a key on the edge's machine" },
	{ collects_logs,       FILES,      { "the label " VIEW_LABEL_LOG_COLLECTOR },
	  "receives the logs of all nodes and tasks" },
	{ reads_site_keys,     PRIVILEGED, { "the secret " SECRET_EDGE },
	  "has the private keys of all sites" },
	{ takes_address,       NAMES,      { "a VIP label" },
	  "takes an IP address on all [nodes|servers]; a name such as /GROUP/APP:80 does not" },
	{ takes_service_name,  NAMES,      { "the label DCOS_SERVICE_NAME" },
	  "differs from the app's id" },
	{ is_scheduler,        ZOOKEEPER,  { "the label " SDK_SCHEDULER_LABEL },
	  "lets the task store data in the masters' ZooKeeper" },
	{ lifts_memory_limit,  PERMISSION_HOST_RESOURCES, { "[resourceLimits.mem|mem_limit]" },
	  "lets the [task|container] use memory that no quota counts; give a number, in a group of `dcos security tenant create`" },
};

static void read_facts(struct arena *a, const mesos_v1_TaskInfo *task, struct facts *f)
{
	static const mesos_v1_CommandInfo no_command;
	static const mesos_v1_ContainerInfo no_container;
	static const mesos_v1_Labels no_labels;
	const char *app = permission_app_of_task(a, str_of(task->task_id->value));
	*f = (struct facts){
		.task = task, .app = app ? app : "",
		.command = task->command ? task->command : &no_command,
		.container = task->container ? task->container : &no_container,
		.labels = task->labels ? task->labels : &no_labels,
	};
	const mesos_v1_ContainerInfo_DockerInfo *d = f->container->docker;
	docker_run_init(&f->run);
	for (size_t i = 0; d && i < d->parameters_count; i++) {
		const mesos_v1_Parameter *p = &d->parameters[i];
		struct err e = { 0 };
		f->unreadable |= docker_run_read(&f->run, a, p->key, p->value, &e) != 0;
	}
}

/* In an image any user is allowed, because the container limits it. */
static struct host_need *need_of_user(struct arena *a, const struct facts *f, enum host_form form)
{
	const char *user = f->command->user && f->command->user[0] ? f->command->user : "root";
	if (host_has_image(f->task) || strcmp(user, HOST_SAFE_USER) == 0)
		return NULL;
	struct host_need *need = arena_new(a, struct host_need);
	bool plain = user[strspn(user, USER_LETTERS)] == '\0';      /* not "USER:GROUP" */
	need->rid = plain ? arena_printf(a, PERMISSION_HOST ":user:%s", user) : PERMISSION_HOST ":user";
	need->reason = arena_printf(a, "the field %s must be " HOST_SAFE_USER " for a task without an image",
				    form == HOST_JOB ? "run.user" : "user");
	return need;
}

/* Appends a need for each published port, and returns the list's new end. */
static struct host_need **add_published(struct arena *a, const mesos_v1_Labels *of_port, struct host_need **end)
{
	const char *all = of_port ? published_label(of_port->labels, of_port->labels_count) : NULL;
	struct published_port p;
	for (struct str rest = str_of(all); rest.p;) {
		if (!published_parse(str_cut(&rest, ','), &p))
			continue;
		*end = arena_new(a, struct host_need);
		(*end)->rid = arena_printf(a, PERMISSION_HOST ":port:%u", p.port);
		(*end)->reason = arena_printf(a, "[publish|'ports'] takes port %u on all [nodes|servers]; "
						 "a site needs only a domain[, and in Compose `expose`|]", p.port);
		end = &(*end)->next;
	}
	return end;
}

struct host_need *host_needs(struct arena *a, const mesos_v1_TaskInfo *task, enum host_form form)
{
	struct host_need *first = NULL, **end = &first;
	struct facts f;
	assert(form < HOST_FORMS);
	read_facts(a, task, &f);
	for (size_t i = 0; i < ARRAY_LEN(features); i++) {
		const struct feature *row = &features[i];
		if (!row->is_used(&f))
			continue;
		const char *field = row->fields[form] ? row->fields[form] : row->fields[HOST_APP];
		*end = arena_new(a, struct host_need);
		(*end)->rid = row->rid;
		(*end)->reason = arena_printf(a, "%s %s", field, row->effect);
		end = &(*end)->next;
	}
	const mesos_v1_Ports *ports = task->discovery ? task->discovery->ports : NULL;
	for (size_t i = 0; ports && i < ports->ports_count; i++)
		end = add_published(a, ports->ports[i].labels, end);
	for (size_t i = 0; i < f.container->volumes_count; i++) {
		const char *name = named_volume(&f.container->volumes[i]);
		if (!name || volume_is_open_to(name, f.app))
			continue;
		*end = arena_new(a, struct host_need);
		(*end)->rid = arena_printf(a, PERMISSION_HOST ":volume:%s", name);
		(*end)->reason = "a named volume belongs to another group";
		end = &(*end)->next;
	}
	*end = need_of_user(a, &f, form);
	return first;
}
