/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/wording.h"

#include <ctype.h>

#include "roles/compose/release/members.h"

#define ID_LETTERS  "abcdefghijklmnopqrstuvwxyz0123456789-_./"
#define UUID_BYTES  36
#define CHECK_QUOTE "health check: "

struct wording_pair {
	const char *theirs, *ours;
};

/* clang-format off */
/* Whole phrases, because a sentence may quote a program, and a service may be called "app". */
static const struct wording_pair phrases[] = {
	{ "the disk of its agent",                  "the disk of its server" },
	{ "there are no agents",                    "there are no servers" },
	{ "for an offer",                           "for a server" },
	{ "the last unsuitable offer arrived",      "a server was last found unsuitable" },
	{ "the last offer was used",                "a server was last chosen" },
	{ "attribute no agent has",                 "attribute no server has" },
	{ "when other apps there",                  "when other services there" },
	{ "is not offered to tasks",                "is not free for containers" },
	{ "kept for apps with gpus",                "kept for services with gpus" },
	{ "a third of the agents",                  "a third of the servers" },
	{ "is a job, not an app",                   "needs 'restart: no'" },
	{ "gives the task all rights on the agent", "gives the container all rights on its server" },
	{ "mounts a path of the agent",             "mounts a path of the server" },
	{ "a namespace with the agent",             "a namespace with the server" },
	{ "that the agent can reach",               "that the server can reach" },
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
	{ "its agent is not connected",             "it is not connected" },
	{ "by name and virtual IP on every node",   "by name on every server" },
	{ "another app's task releases",            "another service releases" },
	{ "if that node is gone",                   "if that server is gone" },
	{ "bring that node back",                   "bring that server back" },
	{ "a node has an unknown copy",             "a server has an unknown copy" },
	{ "on a node that is not back",             "on a server that is not back" },
	{ "the node of its other volumes",          "the server of its other volumes" },
	{ "there is no other agent",                "there is no other server" },
	{ "make room or add a node",                "make room or add a server" },
	{ "on all nodes; a ",                       "on all servers; a " },
	{ "ports of nodes",                         "ports of servers" },
	{ "named volume of the agent",              "named volume of the server" },
	{ "has the edge ask an app",                "has the edge ask a service" },
	{ "this server runs tasks",                 "this server runs containers" },
	{ "may start apps in it",                   "may start services in it" },
	{ "left of the quota of role",              "left of the quota of" },
	{ "its restartPolicy leaves",               "its 'restart' leaves" },
	{ "Unreachable agent re-reregistered",      "its server was away" },
	{ "Agent has been marked gone",             "its server was removed" },
	{ "Task is unknown to the agent",           "its server has lost the container" },
	{ "Executor terminated",                    "the container has ended" },
	{ "deploy a fix by `app update` or `apply`", "deploy a fix by `dcos compose up`" },
	{ "\"upgradeStrategy\": {\"minimumHealthCapacity\": 0, \"maximumOverCapacity\": 0}",
	  "'deploy.update_config.order: stop-first'" },
};

/* These count only after a determiner or a number, and only where nobody is quoted. */
static const struct wording_pair nouns[] = {
	{ "agent", "server" }, { "app", "service" }, { "machine", "server" }, { "node", "server" },
	{ "task", "container" },
};
static const char *const determiners[] = {
	"a", "absent", "all", "another", "connected", "each", "further", "its", "missing", "new", "no",
	"one", "other", "own", "that", "the", "this", "volume's",
};

/* In a sentence about volumes, an id is a service's only after these words. */
static const char *const before_services[] = {
	"because", "has paused", "image of", "memory of", "programs of", "restart of",
};

/* translate/life.c gives a service with a domain a second check. */
static const struct wording_pair checks[] = {
	{ "check 1: ", "" },
	{ "check 2: ", "the port of its domain: " },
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

struct rewording {
	const struct dom *names;
	unsigned traits;
	bool may_quote;     /* a colon has passed */
	size_t service_end; /* of the last service in `out`, or 0 */
	struct buf out;
};

static bool follows(const struct rewording *r, const char *words)
{
	return str_ends(buf_view(&r->out), str_of(words));
}

/* Whether one of these words and a space came last. */
static bool follows_one_of(const struct rewording *r, const char *const *words, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		AUTO_FREE char *spaced = xasprintf(" %s ", words[i]);
		if (follows(r, spaced) || str_eq_c(buf_view(&r->out), spaced + 1))
			return true;
	}
	return false;
}

static size_t put_pair(struct rewording *r, const struct wording_pair *pair)
{
	buf_puts(&r->out, pair ? pair->ours : "");
	return pair ? strlen(pair->theirs) : 0;
}

/* What a program has printed stays, up to the sentence's next clause. */
static size_t put_quote(struct rewording *r, const char *text)
{
	const size_t len = strcspn(text, ";");
	buf_append(&r->out, text, len);
	r->may_quote = true;
	return len;
}

static size_t put_command(struct rewording *r, const char *text)
{
	const struct wording_pair *command =
		r->traits & (WORDING_ACROSS_PROJECTS | WORDING_OF_VOLUMES)
			? NULL
			: find_pair(commands, ARRAY_LEN(commands), text);
	const char *end = strchr(text + 1, '`');
	const size_t len = end ? (size_t)(end - text) + 1 : strlen(text);
	buf_puts(&r->out, command && follows(r, ". ") && cstr_eq(text + len, ".") ? "See " : "");
	buf_str(&r->out, command ? str_of(command->ours) : str_n(text, len));
	return len;
}

/* A volume may have the path of a service. */
static bool expects_volume(const struct rewording *r)
{
	if (!(r->traits & WORDING_OF_VOLUMES))
		return follows(r, "volume ") || follows(r, "volume '");
	const bool continues_list = r->service_end > 0 && follows(r, ", ") &&
				    r->service_end + strlen(", ") == r->out.len;
	return !continues_list && !follows_one_of(r, before_services, ARRAY_LEN(before_services));
}

static size_t put_app(struct rewording *r, const char *id)
{
	const struct dom *service = dom_find(r->names, id);
	if (!service || expects_volume(r))
		return 0;
	if (follows(r, "app '") || follows(r, "App '")) {
		r->out.len -= strlen("app '");
		buf_putc(&r->out, '\'');
	}
	buf_puts(&r->out, service->text);
	r->service_end = r->out.len;
	return strlen(id);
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

static size_t put_task(struct rewording *r, const char *app, const char *text, size_t len)
{
	const struct dom *service = dom_find(r->names, app);
	if (!service)
		return 0;
	if (follows(r, ": ") && cstr_starts(text + len, ": ")) { /* the service was just named */
		len += strlen(": ");
		len += put_pair(r, find_pair(checks, ARRAY_LEN(checks), text + len));
		return len + put_quote(r, text + len);
	}
	if (follows_one_of(r, (const char *[]){ "task" }, 1))
		r->out.len -= strlen("task ");
	buf_printf(&r->out, "%s%s", follows(r, "instance ") ? "of " : "", service->text);
	return len;
}

/* `rest` follows a noun, as in "node 10.0.0.1 does not answer". */
static bool names_absent_host(const char *rest)
{
	const char *after = rest[0] == ' ' ? rest + 1 + strcspn(rest + 1, " :") : "";
	return cstr_starts(after, " does not answer") || cstr_starts(after, ": its agent is not");
}

static size_t put_noun(struct rewording *r, const char *text, struct str word)
{
	const struct wording_pair *noun = find_pair(nouns, ARRAY_LEN(nouns), text);
	if (!noun)
		return 0;
	const struct str ending = str_from(word, strlen(noun->theirs));
	if (ending.len > 0 && !str_eq_c(ending, "s"))
		return 0;
	const bool is_counted = r->out.len >= 2 && isdigit(r->out.data[r->out.len - 2]);
	const bool is_own = !r->may_quote || r->traits & WORDING_QUOTES_NOBODY;
	if ((is_counted && (is_own || str_eq_c(word, "agents"))) ||
	    (is_own && follows_one_of(r, determiners, ARRAY_LEN(determiners))) ||
	    names_absent_host(text + word.len))
		return put_pair(r, noun);
	return 0;
}

static size_t put_word(struct rewording *r, const char *text)
{
	const struct wording_pair *phrase = find_pair(phrases, ARRAY_LEN(phrases), text);
	if (phrase)
		return put_pair(r, phrase);
	if (cstr_starts(text, CHECK_QUOTE))
		return put_quote(r, text);
	const struct str word = word_at(text);
	AUTO_FREE char *app = app_of(word);
	if (!app)
		return put_noun(r, text, word);
	return text[0] == '/' ? put_app(r, app) : put_task(r, app, text, word.len);
}

static bool begins_word(const char *text, const char *at)
{
	return at == text || strchr(" '(", at[-1]);
}

const char *wording_sentence_as(struct arena *a, const struct dom *names, unsigned traits,
				const char *text)
{
	struct rewording r = { .names = names, .traits = traits, .out = BUF_INIT };
	for (const char *p = text; *p;) {
		const size_t replaced = *p == '`'              ? put_command(&r, p)
					: begins_word(text, p) ? put_word(&r, p)
							       : 0;
		r.may_quote |= cstr_starts(p, ": ");
		if (replaced == 0)
			buf_putc(&r.out, *p++);
		p += replaced;
	}
	const char *sentence = arena_strdup(a, buf_cstr(&r.out));
	buf_fini(&r.out);
	return sentence;
}

const char *wording_sentence(struct arena *a, const struct dom *names, const char *text)
{
	return wording_sentence_as(a, names, 0, text);
}

struct dom *wording_ids(struct arena *a, const char *text)
{
	struct dom *ids = dom_new(a, DOM_LIST);
	for (const char *p = text; *p; p++) {
		AUTO_FREE char *id = begins_word(text, p) ? app_of(word_at(p)) : NULL;
		dom_put_text(ids, NULL, arena_strdup(a, id));
	}
	return ids;
}

const char *wording_full_name(struct arena *a, const char *id, const char *service)
{
	const ssize_t slash = str_rfind(str_of(id), '/');
	return slash <= 0 ? service : arena_printf(a, "%.*s%s", (int)slash, id + 1, service);
}

/* ---- commands to paste ---- */

#define EXPLAIN       "`dcos explain "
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

const char *wording_runs(struct arena *a, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (const char *at; (at = strstr(text, " of " OWN_REGISTRY));) {
		const char *image = wording_image(at + strlen(" of "));
		buf_printf(&out, "%.*s of %.*s", (int)(at - text), text,
			   (int)strcspn(image, "@,; "), image);
		text = image + strcspn(image, ",; ");
	}
	return arena_printf(a, "%s%s", buf_cstr(&out), text);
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
	if (!strstr(text, "Missing permission: "))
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
