/* SPDX-License-Identifier: Apache-2.0 */
/* What a service runs, with which environment, options and resources. */
#include <math.h>

#include "roles/compose/load/model.h"
#include "roles/compose/translate/package_names.h"
#include "roles/compose/translate/service_int.h"
#include "roles/compose/translate/translate.h"
#include "roles/data/volume_names.h"

/* Docker reserves nothing. These are small enough for dozens of services on a small server. */
#define CPUS_DEFAULT  (COMPOSE_CPUS_DEFAULT_MILLI / 1000.0)
#define MEM_DEFAULT   (32 * MIB)
#define TENANT_MEM_MB 512
#define CPU_PERIOD_US 100000

/* clang-format off */
static const struct {
	const char *path, *parameter;
} parameters[] = {
	{ "cap_add",        "cap-add" },           { "cap_drop",      "cap-drop" },
	{ "cgroup",         "cgroupns" },          { "cpu_shares",    "cpu-shares" },
	{ "cpuset",         "cpuset-cpus" },       { "dns",           "dns" },
	{ "dns_opt",        "dns-option" },        { "dns_search",    "dns-search" },
	{ "extra_hosts",    "add-host" },          { "group_add",     "group-add" },
	{ "hostname",       "hostname" },          { "init",          "init" },
	{ "ipc",            "ipc" },               { "memswap_limit", "memory-swap" },
	{ "mem_swappiness", "memory-swappiness" }, { "oom_score_adj", "oom-score-adj" },
	{ "pid",            "pid" },               { "pids_limit",    "pids-limit" },
	{ "read_only",      "read-only" },         { "security_opt",  "security-opt" },
	{ "shm_size",       "shm-size" },          { "stdin_open",    "interactive" },
	{ "stop_signal",    "stop-signal" },       { "sysctls",       "sysctl" },
	{ "tmpfs",          "tmpfs" },             { "user",          "user" },
	{ "userns_mode",    "userns" },            { "uts",           "uts" },
	{ "working_dir",    "workdir" },           { "deploy.resources.limits.pids", "pids-limit" },
};
/* clang-format on */

const char *compose_key_of_parameter(const char *parameter)
{
	static const char *const lists[][2] = { { "devices", "device" },
						{ "ulimits", "ulimit" },
						{ "volumes", "volume" } };
	for (size_t i = 0; i < ARRAY_LEN(parameters); i++)
		if (cstr_eq(parameters[i].parameter, parameter))
			return parameters[i].path;
	for (size_t i = 0; i < ARRAY_LEN(lists); i++)
		if (cstr_eq(lists[i][1], parameter))
			return lists[i][0];
	return parameter;
}

/* The files that a service has brought from Docker may be named after its host name there. */
static void keep_host_name(struct compose_service *s)
{
	const char *name = json_str(yyjson_obj_get(s->to->host_names, s->name), "",
				    json_str(s->running, "labels." COMPOSE_HOSTNAME_LABEL, NULL));
	if (!name || s->several || s->to->one_off || dom_find(s->in, "hostname") ||
	    dom_find(s->in, "network_mode") || dom_find(s->in, "uts"))
		return;
	dom_put_text(s->labels, COMPOSE_HOSTNAME_LABEL, name);
	compose_add_parameter(s, s->in, "hostname", name);
}

static void add_options(struct compose_service *s)
{
	struct arena *a = s->app->arena;
	for (size_t i = 0; i < ARRAY_LEN(parameters); i++) {
		const struct dom *t = dom_at(s->in, parameters[i].path);
		if (t && t->text)
			compose_add_parameter(s, t, parameters[i].parameter, t->text);
		dom_each(t, item)
			compose_add_parameter(s, item, parameters[i].parameter,
					      item->key ? arena_printf(a, "%s=%s", item->key,
								       dom_text(item, "", ""))
							: item->text);
	}
	dom_each(dom_find(s->in, "ulimits"), limit) {
		const char *both = dom_text(limit, "", "0");
		compose_add_parameter(s, limit, "ulimit",
				      arena_printf(a, "%s=%s:%s", limit->key,
						   dom_text(limit, "soft", both),
						   dom_text(limit, "hard", both)));
	}
	dom_each(dom_find(s->in, "devices"), device) {
		const char *source = dom_text(device, "source", "");
		compose_add_parameter(s, device, "device",
				      arena_printf(a, "%s:%s:%s", source,
						   dom_text(device, "target", source),
						   dom_text(device, "permissions", "rwm")));
	}
	dom_put_bool(s->docker, "privileged", dom_true(s->in, "privileged"));
	if (dom_true(s->in, "tty"))
		dom_put_bool(s->app, "tty", true);
}

static const char *pin_of(yyjson_val *app, const char *image)
{
	const char *running = json_str(app, "container.docker.image", "");
	return cstr_starts(running, image) && strchr("@", running[strlen(image)]) ? running : NULL;
}

/* What the last pull has found. A service that is new to the tag gets what the others have. */
static const char *last_pulled(const struct compose_service *s, const char *image)
{
	const char *found = pin_of(s->running, image);
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(s->to->apps, i, n, app)
		if (!found && !cstr_eq(pin_of(app, image), image) &&
		    volume_is_within(json_str(app, "id", ""), s->to->group))
			found = pin_of(app, image);
	return found ? arena_strdup(s->app->arena, found) : image;
}

static void add_image(struct compose_service *s)
{
	const char *name = compose_image_name(s->compose, s->in);
	const char *known = dom_text(dom_find(s->to->images, name), "", NULL);
	const char *image = known ? known : last_pulled(s, name);
	if (!s->to->images && (cstr_eq(dom_text(s->in, "pull_policy", ""), "always") ||
			       compose_model_pull_period(s->in, &(int64_t){ 0 })))
		compose_warn(s->compose, dom_find(s->in, "pull_policy"),
			     "%s keeps the image that it has; to look for a newer "
			     "one, " COMPOSE_NEEDS_DIRECTORY,
			     s->name);
	if (!known && dom_find(s->in, "build"))
		compose_fail(s->compose, dom_find(s->in, "build"),
			     "%s has to be built; " COMPOSE_NEEDS_DIRECTORY, s->name);
	else if (strpbrk(image, " \t\n") || image[0] == '/' || str_ends(str_of(image), STR(":")))
		compose_fail(s->compose, dom_find(s->in, "image"),
			     "'%.200s' is not an image's name; check that its variables are set",
			     image);
	dom_put_text(s->docker, "image", image);
	dom_put_bool(s->docker, "forcePullImage", false);
}

/* A login that was sent along earlier stays, so that `up` elsewhere does not take it away. */
static void add_login(struct compose_service *s)
{
	const char *given = dom_text(dom_find(s->to->logins, s->name), "", NULL);
	const char *sealed = json_str(s->running, "secrets." COMPOSE_LOGIN_SECRET ".source", NULL);
	if (given)
		(void)compose_add_secret(s, COMPOSE_LOGIN_SECRET, str_of(given));
	else if (sealed && !s->to->one_off)
		dom_put_text(dom_open(dom_open(s->app, "secrets", DOM_MAP), COMPOSE_LOGIN_SECRET,
				      DOM_MAP),
			     "source", arena_strdup(s->app->arena, sealed));
	else
		return;
	dom_put_text(dom_open(s->docker, "pullConfig", DOM_MAP), "secret", COMPOSE_LOGIN_SECRET);
}

static void add_command(struct compose_service *s)
{
	const struct dom *entrypoint = dom_find(s->in, "entrypoint");
	struct dom *args = dom_open(s->app, "args", DOM_LIST);
	if (dom_is(entrypoint, DOM_LIST))
		compose_add_parameter(s, entrypoint, "entrypoint", "");
	if (dom_text(dom_first(entrypoint), "", "")[0])
		compose_add_words(s, args, dom_first(entrypoint));
	compose_add_words(s, args, dom_first(dom_find(s->in, "command")));
	if (!args->first)
		dom_remove(s->app, args);
}

/* The package /shop/queue keeps its URL in the secret shop/queue-url. */
static void add_package_urls(struct compose_service *s, struct dom *env)
{
	dom_each(dom_at(s->in, "x-dcos.packages"), variable) {
		const char *package = dom_text(variable, "", "");
		const char *name = arena_printf(env->arena, "url-%s", variable->key);
		if (!package[0] ||
		    package[strspn(package, "abcdefghijklmnopqrstuvwxyz0123456789-")])
			compose_fail(s->compose, variable,
				     "%s names no package; write 'db' for the package %s/db",
				     variable->key, s->to->group);
		const struct dom *of_copy =
			dom_find(s->compose->stored,
				 arena_printf(env->arena, COMPOSE_PACKAGE_URL "%s", package));
		if (of_copy)
			(void)compose_add_secret(s, name, str_of(of_copy->text));
		else
			dom_put_text(
				dom_open(dom_open(s->app, "secrets", DOM_MAP), name, DOM_MAP),
				"source",
				arena_printf(env->arena, "%s/%s-url", s->to->group + 1, package));
		dom_put_text(dom_open(env, variable->key, DOM_MAP), "secret", name);
	}
}

static void add_environment(struct compose_service *s)
{
	struct dom *env = dom_open(s->app, "env", DOM_MAP);
	dom_put_bool(s->app, "portVariables", false);
	add_package_urls(s, env);
	dom_each(dom_find(s->in, "environment"), variable) {
		if (dom_find(dom_at(s->in, "x-dcos.packages"), variable->key))
			continue; /* the value for Docker */
		if (variable->marks & COMPOSE_LOGINS)
			continue;
		if (!(variable->marks & COMPOSE_HIDDEN) || !dom_text(variable, "", "")[0]) {
			dom_put_text(env, variable->key, variable->text);
			continue;
		}
		const char *name = arena_printf(env->arena, "env-%s", variable->key);
		dom_put_text(dom_open(env, variable->key, DOM_MAP), "secret",
			     compose_add_secret(s, name, str_of(variable->text)));
	}
	dom_sort(env);
}

/* `reserved` and `limit` are 0 or less if they are not given. */
static void add_resource(struct compose_service *s, const char *name, double reserved, double limit,
			 double fallback)
{
	struct dom *limits = dom_open(s->app, "resourceLimits", DOM_MAP);
	if (limit > 0 && reserved > limit)
		compose_fail(s->compose, s->in,
			     "%s reserves more %s than its limit allows; raise the limit", s->name,
			     name);
	dom_put_number(s->app, name,
		       reserved > 0 ? reserved
		       : limit > 0  ? fmin(limit, fallback)
				    : fallback);
	if (limit > 0)
		dom_put_number(limits, name, limit);
	else
		dom_put_text(limits, name, "unlimited");
}

static void add_gpus(struct compose_service *s, const struct dom *requests)
{
	dom_each(requests, request) {
		const struct dom *ids = dom_find(request, "device_ids");
		double count = dom_number(request, "count", -1);
		if (count < 0) {
			count = ids ? ids->count : 1;
			compose_warn(
				s->compose, request,
				"%s gets %g of a server's GPUs, which the cluster chooses; set "
				"'count:' for more",
				s->name, count);
		}
		dom_put_number(s->app, "gpus", dom_number(s->app, "gpus", 0) + count);
	}
}

static void add_resources(struct compose_service *s)
{
	const struct dom *limits = dom_at(s->in, "deploy.resources.limits");
	const struct dom *reserved = dom_at(s->in, "deploy.resources.reservations");
	double quota =
		dom_number(s->in, "cpu_quota", 0) / dom_number(s->in, "cpu_period", CPU_PERIOD_US);
	add_resource(s, "cpus", dom_number(reserved, "cpus", 0),
		     dom_number(limits, "cpus", dom_number(s->in, "cpus", quota)), CPUS_DEFAULT);

	double least =
		ceil(dom_number(reserved, "memory", dom_number(s->in, "mem_reservation", 0)) / MIB);
	double most = ceil(dom_number(limits, "memory", dom_number(s->in, "mem_limit", 0)) / MIB);
	bool was_unlimited = cstr_eq(json_str(s->running, "resourceLimits.mem", ""), "unlimited");
	if (most <= 0 && s->to->tenant && (!was_unlimited || s->to->one_off)) {
		most = fmax(least, TENANT_MEM_MB);
		compose_inform(s->compose, s->in,
			       "%s: may use %g MB of the tenant's quota; mem_limit changes that",
			       s->name, most);
	}
	add_resource(s, "mem", least, most, (double)MEM_DEFAULT / MIB);
	add_gpus(s, dom_find(s->in, "gpus"));
	add_gpus(s, dom_find(reserved, "devices"));
}

void compose_translate_process(struct compose_service *s)
{
	add_image(s);
	add_login(s);
	add_command(s);
	add_environment(s);
	add_options(s);
	keep_host_name(s);
	add_resources(s);
}
