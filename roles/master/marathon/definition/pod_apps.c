/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Translates a pod and its containers into apps, validates those, and reports faults at the pod's
 * paths.
 */
#include <ctype.h>
#include <strings.h>

#include "roles/master/marathon/definition/pod_int.h"

/* Adds a copy of v as a member, unless v is NULL. */
static void put(const struct pod_reader *p, yyjson_mut_val *obj, const char *key, yyjson_mut_val *v)
{
	if (v)
		yyjson_mut_obj_put(obj, yyjson_mut_strcpy(p->doc, key), yyjson_mut_val_mut_copy(p->doc, v));
}

static void put_text(const struct pod_reader *p, yyjson_mut_val *obj, const char *key, const char *value)
{
	yyjson_mut_obj_put(obj, yyjson_mut_strcpy(p->doc, key), yyjson_mut_strcpy(p->doc, value));
}

/* ---- a container as an app ---- */

static yyjson_mut_val *merged(const struct pod_reader *p, yyjson_mut_val *all, yyjson_mut_val *own)
{
	yyjson_mut_val *out = all ? yyjson_mut_val_mut_copy(p->doc, all) : yyjson_mut_obj(p->doc), *key;
	yyjson_mut_obj_iter it;
	if (!own)
		return out;
	yyjson_mut_obj_iter_init(own, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		put(p, out, yyjson_mut_get_str(key), yyjson_mut_obj_iter_get_val(key));
	return out;
}

/* Returns the index of the container's first endpoint among all endpoints of the pod. */
static size_t first_endpoint(const struct pod_reader *p, yyjson_mut_val *c)
{
	yyjson_mut_val *row;
	size_t i, n, count = 0;
	yyjson_mut_arr_foreach(get(p->pod, "containers"), i, n, row) {
		if (row == c)
			break;
		count += length(get(row, "endpoints"));
	}
	return count;
}

/*
 * In Marathon-LB's HAPROXY_n_… labels, n counts the whole pod's endpoints in a pod label and the
 * container's in a container label. Returns a pod label renumbered for this container, or NULL if
 * it is for another container.
 */
static const char *label_of_container(const struct pod_reader *p, yyjson_mut_val *c, const char *label)
{
	static const char prefix[] = "HAPROXY_";
	char *end;
	if (!cstr_starts(label, prefix) || !isdigit((unsigned char)label[strlen(prefix)]))
		return label;
	size_t n = strtoul(label + strlen(prefix), &end, 10), first = first_endpoint(p, c);
	return n >= first && n - first < length(get(c, "endpoints")) ? arena_printf(p->f->arena, "%s%zu%s", prefix, n - first, end) : NULL;
}

static yyjson_mut_val *container_labels(const struct pod_reader *p, yyjson_mut_val *c)
{
	yyjson_mut_val *out = yyjson_mut_obj(p->doc), *key;
	yyjson_mut_obj_iter it;
	yyjson_mut_obj_iter_init(get(p->pod, "labels"), &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		const char *name = label_of_container(p, c, yyjson_mut_get_str(key));
		if (name)
			put(p, out, name, yyjson_mut_obj_iter_get_val(key));
	}
	return merged(p, out, get(c, "labels"));
}

/* Returns the transport protocol. Other names, such as "http", mean TCP. */
static const char *transport(yyjson_mut_val *protocols)
{
	yyjson_mut_val *one;
	size_t i, n, udp = 0;
	yyjson_mut_arr_foreach(protocols, i, n, one)
		udp += strcasecmp(yyjson_mut_get_str(one), "udp") == 0;
	return udp == 0 ? "tcp" : n == 1 ? "udp" : "udp,tcp";
}

/* Adds endpoints as an app's port definitions, or as port mappings if it has its own network. */
static void add_ports(const struct pod_reader *p, yyjson_mut_val *to, yyjson_mut_val *endpoints)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(endpoints, i, n, row) {
		yyjson_mut_val *port = yyjson_mut_arr_add_obj(p->doc, to);
		put(p, port, "name", get(row, "name"));
		put(p, port, p->own_network ? "hostPort" : "port", get(row, "hostPort"));
		put(p, port, "containerPort", get(row, "containerPort"));
		put(p, port, "networkNames", get(row, "networkNames"));
		put(p, port, "labels", get(row, "labels"));
		put_text(p, port, "protocol", transport(get(row, "protocol")));
	}
}

/* Adds an empty port list to the app, whose `container` must exist. */
static yyjson_mut_val *new_ports(const struct pod_reader *p, yyjson_mut_val *app)
{
	return p->own_network ? yyjson_mut_obj_add_arr(p->doc, get(app, "container"), "portMappings")
			      : yyjson_mut_obj_add_arr(p->doc, app, "portDefinitions");
}

/* Joins argv with shell quoting. */
static const char *quoted(const struct pod_reader *p, yyjson_mut_val *argv)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_mut_val *word;
	size_t i, n;
	yyjson_mut_arr_foreach(argv, i, n, word) {
		buf_puts(&out, i > 0 ? " '" : "'");
		for (const char *s = yyjson_mut_get_str(word); *s; s++)
			*s == '\'' ? buf_puts(&out, "'\\''") : buf_putc(&out, *s);
		buf_putc(&out, '\'');
	}
	return arena_strdup(p->f->arena, buf_cstr(&out));
}

/* Sets the check's portIndex from the name of its endpoint. */
static bool set_check_port(const struct pod_reader *p, yyjson_mut_val *check, yyjson_mut_val *endpoints, const char *name, const char *path)
{
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(endpoints, i, n, row) {
		if (cstr_eq(text(row, "name"), name)) {
			(void)yyjson_mut_obj_add_uint(p->doc, check, "portIndex", i);
			return true;
		}
	}
	fault_add(p->f, path, "contained in the container endpoints");
	return false;
}

/* Translates the health check. Returns NULL after reporting a fault. */
static yyjson_mut_val *health_check(const struct pod_reader *p, yyjson_mut_val *c, const char *path)
{
	static const char *const same[] = { "gracePeriodSeconds", "intervalSeconds", "maxConsecutiveFailures", "timeoutSeconds", "delaySeconds" };
	yyjson_mut_val *in = get(c, "healthCheck"), *http = get(in, "http"), *tcp = get(in, "tcp"), *exec = get(in, "exec");
	yyjson_mut_val *out = yyjson_mut_obj(p->doc);
	const char *at = arena_printf(p->f->arena, "%s/healthCheck", path);
	for (size_t i = 0; i < ARRAY_LEN(same); i++)
		put(p, out, same[i], get(in, same[i]));
	if (!!http + !!tcp + !!exec != 1) {
		fault_add(p->f, at, "Only one of http, tcp, or command may be specified");
		return NULL;
	} else if (exec) {
		yyjson_mut_val *command = get(exec, "command"), *value = yyjson_mut_obj_add_obj(p->doc, out, "command");
		put_text(p, out, "protocol", "COMMAND");
		put_text(p, value, "value", text(command, "shell") ? text(command, "shell") : quoted(p, get(command, "argv")));
	} else {
		put_text(p, out, "protocol", tcp ? "MESOS_TCP" : cstr_eq(text(http, "scheme"), "HTTPS") ? "MESOS_HTTPS" : "MESOS_HTTP");
		put(p, out, "path", get(http, "path"));
		if (!set_check_port(p, out, get(c, "endpoints"), text(tcp ? tcp : http, "endpoint"), at))
			return NULL;
	}
	return out;
}

/* Translates the generic Mesos check. It differs from an app's only in naming its port. */
static yyjson_mut_val *general_check(const struct pod_reader *p, yyjson_mut_val *c, const char *path)
{
	static const char *const kinds[] = { "http", "tcp" };
	yyjson_mut_val *out = yyjson_mut_val_mut_copy(p->doc, get(c, "check"));
	const char *at = arena_printf(p->f->arena, "%s/check", path);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		yyjson_mut_val *one = get(out, kinds[i]), *name = yyjson_mut_obj_remove_key(one, "endpoint");
		if (one && !set_check_port(p, one, get(c, "endpoints"), yyjson_mut_get_str(name), at))
			return NULL;
	}
	return out;
}

/* A container without a seccomp profile of its own inherits that of its pod. */
static yyjson_mut_val *linux_info(const struct pod_reader *p, yyjson_mut_val *c)
{
	yyjson_mut_val *seccomp = get(get(p->pod, "linuxInfo"), "seccomp"), *own = get(c, "linuxInfo");
	if (!seccomp || get(own, "seccomp"))
		return own;
	yyjson_mut_val *out = own ? yyjson_mut_val_mut_copy(p->doc, own) : yyjson_mut_obj(p->doc);
	put(p, out, "seccomp", seccomp);
	return out;
}

static yyjson_mut_val *app_container(const struct pod_reader *p, yyjson_mut_val *c)
{
	yyjson_mut_val *out = yyjson_mut_obj(p->doc), *image = get(c, "image");
	put_text(p, out, "type", "MESOS");
	put(p, out, "linuxInfo", linux_info(p, c));
	if (!image)
		return out;
	yyjson_mut_val *docker = yyjson_mut_obj_add_obj(p->doc, out, "docker");
	put(p, docker, "image", get(image, "id"));
	put(p, docker, "forcePullImage", get(image, "forcePull"));
	put(p, docker, "pullConfig", get(image, "pullConfig"));
	return out;
}

static yyjson_mut_val *container_app(const struct pod_reader *p, yyjson_mut_val *c, const char *path)
{
	static const char *const resources[] = { "cpus", "mem", "disk", "gpus" };
	yyjson_mut_doc *doc = p->doc;
	yyjson_mut_val *app = yyjson_mut_obj(doc), *command = get(get(c, "exec"), "command");
	put_text(p, app, "id", p->id);
	put(p, app, "cmd", get(command, "shell"));
	put(p, app, "args", get(command, "argv"));
	for (size_t i = 0; i < ARRAY_LEN(resources); i++)
		put(p, app, resources[i], get(get(c, "resources"), resources[i]));
	(void)yyjson_mut_obj_add_val(doc, app, "env", merged(p, get(p->pod, "environment"), get(c, "environment")));
	(void)yyjson_mut_obj_add_val(doc, app, "labels", container_labels(p, c));
	(void)yyjson_mut_obj_add_val(doc, app, "container", app_container(p, c));
	put(p, app, "secrets", get(p->pod, "secrets"));
	put(p, app, "networks", get(p->pod, "networks"));
	add_ports(p, new_ports(p, app), get(c, "endpoints"));
	put(p, app, "fetch", get(c, "artifacts"));
	put(p, app, "user", yyjson_mut_get_len(get(c, "user")) > 0 ? get(c, "user") : get(p->pod, "user"));
	put(p, app, "tty", get(c, "tty"));
	put(p, app, "resourceLimits", get(c, "resourceLimits"));
	put(p, app, "taskKillGracePeriodSeconds", get(get(c, "lifecycle"), "killGracePeriodSeconds"));
	yyjson_mut_val *check = get(c, "healthCheck") ? health_check(p, c, path) : NULL;
	if (check)
		yyjson_mut_arr_append(yyjson_mut_obj_add_arr(doc, app, "healthChecks"), check);
	yyjson_mut_val *general = get(c, "check") ? general_check(p, c, path) : NULL;
	if (general)
		(void)yyjson_mut_obj_add_val(doc, app, "check", general);
	return app;
}

/* ---- the whole pod as an app ---- */

static void add_constraints(const struct pod_reader *p, yyjson_mut_val *app, yyjson_mut_val *list)
{
	yyjson_mut_val *out = yyjson_mut_obj_add_arr(p->doc, app, "constraints"), *row;
	size_t i, n;
	yyjson_mut_arr_foreach(list, i, n, row) {
		yyjson_mut_val *one = yyjson_mut_arr_add_arr(p->doc, out);
		(void)yyjson_mut_arr_add_strcpy(p->doc, one, text(row, "fieldName"));
		(void)yyjson_mut_arr_add_strcpy(p->doc, one, text(row, "operator"));
		if (text(row, "value"))
			(void)yyjson_mut_arr_add_strcpy(p->doc, one, text(row, "value"));
	}
}

static void add_persistent(const struct pod_reader *p, yyjson_mut_val *app)
{
	yyjson_mut_val *to = yyjson_mut_obj_add_arr(p->doc, get(app, "container"), "volumes"), *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(p->pod, "volumes"), i, n, row) {
		const char *kind = get(row, "persistent") ? "persistent" : "external";
		if (!get(row, kind))
			continue;
		yyjson_mut_val *v = yyjson_mut_arr_add_obj(p->doc, to);
		put(p, v, "containerPath", get(row, "name"));
		put(p, v, kind, get(row, kind));
		put_text(p, v, "mode", "RW");
	}
}

static double sum_of(const struct pod_reader *p, const char *resource)
{
	double sum = yyjson_mut_get_num(get(get(p->pod, "executorResources"), resource));
	yyjson_mut_val *row;
	size_t i, n;
	yyjson_mut_arr_foreach(get(p->pod, "containers"), i, n, row)
		sum += yyjson_mut_get_num(get(get(row, "resources"), resource));
	return sum;
}

static yyjson_mut_val *whole_app(const struct pod_reader *p)
{
	static const char *const resources[] = { "cpus", "mem", "disk" };
	yyjson_mut_doc *doc = p->doc;
	yyjson_mut_val *app = yyjson_mut_obj(doc), *how = get(p->pod, "scheduling"), *placement = get(how, "placement"), *ports, *row;
	bool fixed = false;
	size_t i, n;
	if (text(p->pod, "id"))
		put_text(p, app, "id", p->id);
	put_text(p, app, "cmd", "pod");      /* placeholder: an app needs a cmd */
	for (size_t k = 0; k < ARRAY_LEN(resources); k++)
		(void)yyjson_mut_obj_add_real(doc, app, arena_strdup(p->f->arena, resources[k]), sum_of(p, resources[k]));
	(void)yyjson_mut_obj_add_sint(doc, app, "gpus", (int64_t)sum_of(p, "gpus"));
	put(p, app, "instances", get(get(p->pod, "scaling"), "instances"));
	put(p, app, "secrets", get(p->pod, "secrets"));
	put(p, app, "backoffSeconds", get(get(how, "backoff"), "backoff"));
	/* Pods allow a factor below 1 and apps do not; the delay then stays constant. */
	(void)yyjson_mut_obj_add_real(doc, app, "backoffFactor", MAX(yyjson_mut_get_num(get(get(how, "backoff"), "backoffFactor")), 1.0));
	put(p, app, "maxLaunchDelaySeconds", get(get(how, "backoff"), "maxLaunchDelay"));
	put(p, app, "upgradeStrategy", get(how, "upgrade"));
	put(p, app, "killSelection", get(how, "killSelection"));
	put(p, app, "unreachableStrategy", get(how, "unreachableStrategy"));
	put(p, app, "role", get(p->pod, "role"));
	put(p, app, "managedBy", get(p->pod, "managedBy"));
	put(p, app, "acceptedResourceRoles", get(placement, "acceptedResourceRoles"));
	add_constraints(p, app, get(placement, "constraints"));
	put(p, app, "networks", get(p->pod, "networks"));
	put_text(p, yyjson_mut_obj_add_obj(doc, app, "container"), "type", "MESOS");
	add_persistent(p, app);
	ports = new_ports(p, app);
	yyjson_mut_arr_foreach(get(p->pod, "containers"), i, n, row)
		add_ports(p, ports, get(row, "endpoints"));
	yyjson_mut_arr_foreach(ports, i, n, row)
		fixed |= yyjson_mut_get_sint(get(row, "port")) > 0;
	(void)yyjson_mut_obj_add_bool(doc, app, "requirePorts", fixed);
	return app;
}

/* ---- faults ---- */

/* Maps an app's fault paths to those of a pod and of a container. NULL: reported elsewhere. */
static const struct { const char *app, *pod, *container; } places[] = {
	{ "/acceptedResourceRoles",   "/scheduling/placement/acceptedResourceRoles", NULL },
	{ "/constraints",             "/scheduling/placement/constraints", NULL },
	{ "/check",                   NULL,             "/check" },
	{ "/container/linuxInfo",     NULL,             "/linuxInfo" },
	{ "/container/docker/image",  NULL,             "/image/id" },
	{ "/container/docker/pullConfig", NULL,         "/image/pullConfig" },
	{ "/container/portMappings",  NULL,             "/endpoints" },
	{ "/container/volumes",       "/volumes",       NULL },
	{ "/env",                     NULL,             "/environment" },
	{ "/fetch",                   NULL,             "/artifacts" },
	{ "/gpus",                    NULL,             "/resources/gpus" },
	{ "/healthChecks(0)",         NULL,             "/healthCheck" },
	{ "/id",                      "/id",            NULL },
	{ "/labels",                  "/labels",        NULL },
	{ "/networks",                "/networks",      NULL },
	{ "/portDefinitions",         NULL,             "/endpoints" },
	{ "/secrets",                 "/secrets",       NULL },
	{ "/unreachableStrategy",     "/scheduling/unreachableStrategy", NULL },
	{ "/upgradeStrategy",         "/scheduling/upgrade", NULL },
	{ "/",                        "",               "" },
};

/* container: the container's path, or NULL for the pod. */
static void add_fault(const struct pod_reader *p, const char *container, const struct fault *fault)
{
	size_t i = 0;
	while (!cstr_starts(fault->path, places[i].app))
		i++;
	bool other = strcmp(places[i].app, "/") == 0;
	const char *to = container ? places[i].container : places[i].pod;
	const char *rest = other && strcmp(fault->path, "/") != 0 ? fault->path : fault->path + strlen(places[i].app);
	const char *path = to ? arena_printf(p->f->arena, "%s%s%s", container ? container : "", to, rest) : NULL;
	if (path)
		fault_add(p->f, *path ? path : "/", "%s", fault->text);
}

/* Completes and validates an app. Returns its canonical form. */
static yyjson_mut_val *checked(const struct pod_reader *p, yyjson_mut_val *app, const char *container)
{
	struct faults own = { .arena = p->f->arena };
	const struct app_roles *roles = container ? NULL : p->roles;
	yyjson_mut_val *out = app_complete(p->doc, app, roles, &own);
	if (out && !own.types)
		app_check(out, roles, &own);
	for (size_t i = 0; i < own.count; i++)
		add_fault(p, container, &own.rows[i]);
	p->f->types |= own.types;
	return out;
}

yyjson_mut_val *pod_as_app(const struct pod_reader *p)
{
	yyjson_mut_doc *doc = p->doc;
	yyjson_mut_val *whole = checked(p, whole_app(p), NULL), *row;
	yyjson_mut_val *members = yyjson_mut_arr(doc), *checks = yyjson_mut_arr(doc);
	size_t i, n;
	yyjson_mut_arr_foreach(get(p->pod, "containers"), i, n, row) {
		const char *path = arena_printf(p->f->arena, "/containers(%zu)", i);
		yyjson_mut_val *app = checked(p, container_app(p, row, path), path), *member = yyjson_mut_arr_add_obj(doc, members);
		if (!app)
			return NULL;
		put(p, member, "name", get(row, "name"));
		if (get(app, "healthChecks"))
			yyjson_mut_arr_append(checks, yyjson_mut_val_mut_copy(doc, yyjson_mut_arr_get_first(get(app, "healthChecks"))));
		(void)yyjson_mut_obj_add_val(doc, member, "app", app);
	}
	if (!whole)
		return NULL;
	put(p, whole, "labels", get(p->pod, "labels"));      /* late: the rules for an app's labels do not apply */
	(void)yyjson_mut_obj_remove_key(whole, "cmd");
	(void)yyjson_mut_obj_remove_key(p->pod, "id");
	(void)yyjson_mut_obj_remove_key(p->pod, "scaling");
	(void)yyjson_mut_obj_remove_key(p->pod, "role");
	(void)yyjson_mut_obj_remove_key(p->pod, "managedBy");     /* all four are stored in the app */
	(void)yyjson_mut_obj_add_val(doc, whole, "healthChecks", checks);
	(void)yyjson_mut_obj_add_val(doc, whole, "pod", p->pod);
	(void)yyjson_mut_obj_add_val(doc, whole, "members", members);
	return whole;
}
