/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/wording.h"

#include <ctype.h>

#include "roles/compose/release/members.h"

#define ID_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789-_./"
#define UUID_BYTES 36

struct wording_pair {
	const char *theirs, *ours;
};

/* clang-format off */
/* Whole phrases, because a sentence may quote a program, and a service may be called "app". */
static const struct wording_pair phrases[] = {
	{ "the disk of its agent",                  "the disk of its node" },
	{ "there are no agents",                    "there are no nodes" },
	{ "for an offer",                           "for a node" },
	{ "attribute no agent has",                 "attribute no node has" },
	{ "when other apps there",                  "when other services there" },
	{ "is not offered to tasks",                "is not free for containers" },
	{ "kept for apps with gpus",                "kept for services with gpus" },
	{ "a third of the agents",                  "a third of the nodes" },
	{ "is a job, not an app",                   "needs 'restart: no'" },
	{ "gives the task all rights on the agent", "gives the container all rights on its node" },
	{ "mounts a path of the agent",             "mounts a path of the node" },
	{ "a namespace with the agent",             "a namespace with the node" },
	{ "that the agent can reach",               "that the node can reach" },
	{ "affects other tasks",                    "affects other containers" },
	{ "reaches all tasks",                      "reaches all containers" },
	{ "lets the task use",                      "lets the container use" },
	{ "everyNode starts tasks",                 "'mode: global' starts containers" },
	{ "container.docker.privileged",            "privileged" },
	{ "container.docker.parameters",            "an option" },
	{ "container.volumes.hostPath",             "an entry of volumes" },
	{ "container.volumes.external",             "driver_opts" },
	{ "resourceLimits.mem",                     "mem_limit" },
	{ "without the field networks",             "without network_mode and x-dcos.reach" },
	{ "publish takes port",                     "'ports' takes port" },
	{ "a domain, and in Compose `expose`",      "a domain" },
	{ "remove the app and that volume first",   "run `dcos compose rm -fsv SERVICE` first" },
	{ "set runOnce",                            "use service_completed_successfully" },
	{ "App is locked by",                       "The service is locked by" },
};

/* By their beginnings. */
static const struct wording_pair commands[] = {
	{ "`dcos task log ",                    "`dcos compose logs`" },
	{ "`dcos marathon app rollback",        "`dcos compose rollback`" },
	{ "`dcos marathon deployment watch ",   "`dcos compose ps`" },
};

/* The first that begins the field counts. */
static const struct wording_pair keys[] = {
	{ "args",                        "command" },
	{ "backoffSeconds",              "deploy.restart_policy.delay" },
	{ "constraints",                 "deploy.placement" },
	{ "container.docker.parameters", "options" },
	{ "container.docker.",           "" },
	{ "container.portMappings",      "ports" },
	{ "container.volumes",           "volumes" },
	{ "cpus",                        "deploy.resources.reservations.cpus" },
	{ "env",                         "environment" },
	{ "healthChecks[0]",             "healthcheck" },
	{ "healthChecks",                "healthcheck" },
	{ "instances",                   "scale" },
	{ "labels." COMPOSE_DOMAINS_LABEL,  "--domain" },
	{ "labels." COMPOSE_SCHEDULE_LABEL, "x-dcos.schedule" },
	{ "labels." COMPOSE_TIMEZONE_LABEL, "x-dcos.timezone" },
	{ "labels.HAPROXY_0_VHOST",      "x-dcos.domain" },
	{ "labels.HAPROXY_0_",           "x-dcos.edge." },
	{ "mem",                         "mem_reservation" },
	{ "resourceLimits.cpus",         "cpus" },
	{ "resourceLimits.mem",          "mem_limit" },
	{ "restartPolicy.condition",     "restart" },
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

/* ---- sentences: each put_ function returns how much of `text` it has replaced ---- */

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

static bool follows(const struct buf *out, const char *words)
{
	return str_ends(buf_view(out), str_of(words));
}

static size_t put_command(struct buf *out, const char *text)
{
	const struct wording_pair *command = find_pair(commands, ARRAY_LEN(commands), text);
	const char *end = strchr(text + 1, '`');
	const size_t len = end ? (size_t)(end - text) + 1 : strlen(text);
	buf_str(out, command ? str_of(command->ours) : str_n(text, len));
	return len;
}

/* A volume may have the path of a service. */
static size_t put_app(struct buf *out, const struct dom *names, const char *id)
{
	const struct dom *service = dom_find(names, id);
	if (!service || follows(out, "volume ") || follows(out, "volume '"))
		return 0;
	if (follows(out, "app '")) {
		out->len -= strlen("app '");
		buf_putc(out, '\'');
	}
	buf_puts(out, service->text);
	return strlen(id);
}

/* "shop_web.UUID" is of /shop/web. */
static size_t put_task(struct buf *out, const struct dom *names, const char *text, size_t len)
{
	if (len <= UUID_BYTES + 1 || text[len - UUID_BYTES - 1] != '.')
		return 0;
	AUTO_FREE char *id = xasprintf("/%.*s", (int)(len - UUID_BYTES - 1), text);
	for (char *p = id; (p = strchr(p, '_'));)
		*p = '/';
	const struct dom *service = dom_find(names, id);
	if (!service)
		return 0;
	if (follows(out, ": ") && cstr_starts(text + len, ": ")) /* the service was just named */
		return len + strlen(": ");
	if (follows(out, " task "))
		out->len -= strlen("task ");
	buf_printf(out, "%s%s", follows(out, "instance ") ? "of " : "", service->text);
	return len;
}

static size_t put_word(struct buf *out, const struct dom *names, const char *text)
{
	const struct wording_pair *phrase = find_pair(phrases, ARRAY_LEN(phrases), text);
	if (phrase) {
		buf_puts(out, phrase->ours);
		return strlen(phrase->theirs);
	}
	size_t len = strspn(text, ID_LETTERS);
	len -= len > 0 && text[len - 1] == '.';
	AUTO_FREE char *word = str_dup(str_n(text, len));
	if (cstr_eq(word, "agents") && out->len >= 2 && isdigit(out->data[out->len - 2])) {
		buf_puts(out, "nodes");
		return len;
	}
	return text[0] == '/' ? put_app(out, names, word) : put_task(out, names, text, len);
}

const char *wording_sentence(struct arena *a, const struct dom *names, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *p = text; *p;) {
		const bool begins_word = p == text || strchr(" '(", p[-1]);
		const size_t replaced = *p == '`'     ? put_command(&out, p)
					: begins_word ? put_word(&out, names, p)
						      : 0;
		if (replaced == 0)
			buf_putc(&out, *p++);
		p += replaced;
	}
	return arena_strdup(a, buf_cstr(&out));
}
