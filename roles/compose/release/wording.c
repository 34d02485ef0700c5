/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/wording.h"

#include "roles/compose/release/members.h"
#include "roles/mesos/probe_labels.h"

#define ID_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-_./"
#define UUID_BYTES 36
#define TASK       "task "

struct wording_pair {
	const char *theirs, *ours;
};

/* clang-format off */
/* The first that begins the field counts. */
static const struct wording_pair keys[] = {
	{ "args",                        "command" },
	{ "backoffSeconds",              "deploy.restart_policy.delay" },
	{ "constraints",                 "deploy.placement" },
	{ "container.docker.parameters", "options" },
	{ "container.docker.pullConfig", "registry login" },
	{ "container.docker.",           "" },
	{ "container.imageVolumes",      "volumes of the image" },
	{ "container.portMappings",      "ports" },
	{ "container.volumes",           "volumes" },
	{ "cpus",                        "deploy.resources.reservations.cpus" },
	{ "env",                         "environment" },
	{ "everyNode",                   "deploy.mode: global" },
	{ "healthChecks[0]",             "healthcheck" },
	{ "healthChecks",                "healthcheck" },
	{ "instances",                   "scale" },
	{ "labels." COMPOSE_DOMAINS_LABEL,  "--domain" },
	{ "labels." COMPOSE_ROLLBACK_LABEL, "rollback despite data" },
	{ "labels." COMPOSE_SCHEDULE_LABEL, "x-dcos.schedule" },
	{ "labels." COMPOSE_TIMEZONE_LABEL, "x-dcos.timezone" },
	{ "labels." PROBE_PATH_LABEL,    "x-dcos.probe.path" },
	{ "labels." PROBE_TEXT_LABEL,    "x-dcos.probe.text" },
	{ "labels.HAPROXY_0_VHOST",      "x-dcos.domain" },
	{ "labels.HAPROXY_0_",           "x-dcos.edge." },
	{ "mem",                         "mem_reservation" },
	{ "resourceLimits.cpus",         "cpus" },
	{ "resourceLimits.mem",          "mem_limit" },
	{ "restartPolicy.condition",     "restart" },
	{ "restartPolicy.maxRetries",    "deploy.restart_policy.max_attempts" },
	{ "runOnce",                     "runs to completion" },
	{ "secrets.env-",                "environment." },
	{ "startAfter",                  "depends_on" },
	{ "taskKillGracePeriodSeconds",  "stop_grace_period" },
	{ "upgradeStrategy",             "deploy.update_config" },
};
/* clang-format on */

static const struct wording_pair *find_pair(const struct wording_pair *rows, size_t count,
					    const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (cstr_starts(text, rows[i].theirs))
			return &rows[i];
	return NULL;
}

const char *wording_key(struct arena *a, const char *field)
{
	const struct wording_pair *key = find_pair(keys, ARRAY_LEN(keys), field);
	if (!key)
		return arena_strdup(a, field);
	struct str rest = str_of(field + strlen(key->theirs));
	if (cstr_starts(field, "secrets.") && str_ends(rest, STR(".source")))
		rest.len -= strlen(".source");
	return arena_printf(a, "%s" STR_FMT, key->ours, STR_ARG(rest));
}

/* ---- ids ---- */

void wording_learn(struct dom *names, const char *group, const char *project, yyjson_val *apps)
{
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(apps, i, n, app) {
		const char *id = json_str(app, "id", ""),
			   *service = members_service(group, project, app);
		if (service && !dom_find(names, id))
			dom_put_text(names, arena_strdup(names->arena, id),
				     arena_strdup(names->arena, service));
	}
}

/* Without a full stop. */
static struct str word_at(const char *text)
{
	const size_t len = strspn(text, ID_LETTERS);
	return str_n(text, len - (len > 0 && text[len - 1] == '.'));
}

/* "shop_web.UUID" is of /shop/web. The caller frees the id; NULL if the word can name no app. */
static char *app_of(struct str word)
{
	if (str_starts(word, STR("/")))
		return str_dup(word);
	if (word.len <= UUID_BYTES + 1 || word.p[word.len - UUID_BYTES - 1] != '.')
		return NULL;
	char *id = xasprintf("/%.*s", (int)(word.len - UUID_BYTES - 1), word.p);
	for (char *p = id; (p = strchr(p, '_'));)
		*p = '/';
	return id;
}

/* Returns the length of the id at `text`, or 0 if it is of no service. */
static size_t put_service(struct buf *out, const struct dom *names, const char *text)
{
	const size_t prefix = cstr_starts(text, TASK) ? strlen(TASK) : 0;
	const struct str word = word_at(text + prefix);
	AUTO_FREE char *app = app_of(word);
	const struct dom *service = app ? dom_find(names, app) : NULL;
	if (!service)
		return 0;
	buf_puts(out, service->text);
	return prefix + word.len;
}

const char *wording_names(struct arena *a, const struct dom *names, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	bool is_command = false;
	for (const char *p = text; *p;) {
		const bool begins_word = p == text || strchr(" '(", p[-1]);
		const size_t replaced =
			begins_word && !is_command ? put_service(&out, names, p) : 0;
		is_command ^= *p == '`';
		if (replaced == 0)
			buf_putc(&out, *p++);
		p += replaced;
	}
	return arena_strdup(a, buf_cstr(&out));
}

struct dom *wording_unambiguous(struct arena *a, const struct dom *names, yyjson_val *apps)
{
	struct dom *left = dom_new(a, DOM_MAP);
	yyjson_val *app, *volume;
	size_t i, n, k, count;
	yyjson_arr_foreach(apps, i, n, app) {
		const char *id = json_str(app, "id", "");
		dom_put_text(left, id, dom_text(dom_find(names, id), "", NULL));
	}
	yyjson_arr_foreach(apps, i, n, app)
		yyjson_arr_foreach(json_at(app, "container.volumes"), k, count, volume)
			dom_remove(left, dom_find(left, json_str(volume, "external.name", "")));
	return left;
}

const char *wording_full_name(struct arena *a, const char *id, const char *service)
{
	const ssize_t slash = str_rfind(str_of(id), '/');
	return slash <= 0 ? service : arena_printf(a, "%.*s%s", (int)slash, id + 1, service);
}

/* ---- commands to paste ---- */

#define EXPLAIN       "`dcos explain "
#define GRANT         "dcos security org users grant "
#define RIGHT_TO_APPS "dcos:service:marathon:marathon:services:"
#define RIGHT_TO_EXEC "dcos:mesos:agent:nested_container_session:app_id:"
#define OWN_REGISTRY  "master.mesos:5000/"
#define RIGHT_TO_ASK  "dcos:adminrouter:service:marathon full"

static const char *substitute(struct arena *a, const char *text, const char *theirs,
			      const char *ours)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *at; (at = strstr(text, theirs)); text = at + strlen(theirs))
		buf_printf(&out, "%.*s%s", (int)(at - text), text, ours);
	return arena_printf(a, "%s%s", buf_cstr(&out), text);
}

const char *wording_explain(struct arena *a, const char *id, const char *name, const char *text)
{
	AUTO_FREE char *theirs = xasprintf(EXPLAIN "%s`", id);
	AUTO_FREE char *ours = xasprintf(EXPLAIN "%s`", name);
	return strstr(text, theirs) ? substitute(a, text, theirs, ours) : text;
}

const char *wording_job(struct arena *a, const char *id, const char *name, const char *text)
{
	text = substitute(a, text, arena_printf(a, " %s`", id), arena_printf(a, " %s`", name));
	return substitute(a, text, arena_printf(a, " %s\n", id), arena_printf(a, " %s\n", name));
}

const char *wording_image(const char *image)
{
	return cstr_starts(image, OWN_REGISTRY) ? image + strlen(OWN_REGISTRY) : image;
}

/* The right to update an app also allows `exec` in that app; see permission_for_apps. */
static const char *exec_as_update(struct arena *a, const char *text)
{
	const char *right = strstr(text, RIGHT_TO_EXEC "/");
	if (!right)
		return text;
	const char *id = arena_str(a, str_n(right, strcspn(right, " "))) + strlen(RIGHT_TO_EXEC);
	return substitute(a, text, arena_printf(a, RIGHT_TO_EXEC "%s create", id),
			  arena_printf(a, RIGHT_TO_APPS "%s update", id));
}

const char *wording_grant(struct arena *a, const char *group, const char *text)
{
	if (!strstr(text, GRANT))
		return text;
	text = exec_as_update(a, text);
	const char *right = strstr(text, RIGHT_TO_APPS "/");
	if (!right)
		return substitute(a, text, RIGHT_TO_ASK, arena_printf(a, "%s read", group));
	right = arena_str(a, str_n(right, strcspn(right, " ")));
	const char *path = right + strlen(RIGHT_TO_APPS);
	const bool is_inside = cstr_starts(path, group) && path[strlen(group)] == '/';
	return substitute(a, text, right, is_inside ? group : path);
}
