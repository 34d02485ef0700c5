/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/logs/events.h"

#include "roles/log/logs/scan.h"
#include "roles/mesos/logged.h"
#include "roles/mesos/task_cause.h"

/*
 * {name} is replaced by that field of the line. A part in [brackets] is omitted if one of its
 * fields is missing or empty. The line is not an event if a field outside brackets is missing or
 * the sentence is empty. Supervisors and their agent log the same messages, so `from` names the
 * component whose line is used.
 */
static const struct event_row {
	const char *message, *from, *sentence;
} rows[] = {
	{ LOGGED_AGENT_LOST,             "master",   "node {ip} does not answer" },
	{ LOGGED_AGENTS_SILENT,          "master",   "{silent} of {agents} agents do not answer: too many to treat any of them as lost" },
	{ LOGGED_AGENT_REGISTERED,       "master",   "node {node} at {ip} registered, with {tasks} tasks" },
	{ LOGGED_AGENT_BACK,             "master",   "node {node} at {ip} registered again, with {tasks} tasks" },
	{ LOGGED_BACKUP_BEGINS,          "master",   "a backup of {volume} begins" },
	{ LOGGED_BUILD_STATE,            "master",   "build {number} of {project}: {phase}" },
	{ LOGGED_DEPLOYMENT_CANCELLED,   "master",   "deployment {id}[ of {of}] was cancelled" },
	{ LOGGED_DEPLOYMENT_DONE,        "master",   "deployment {id}[ of {of}] is done" },
	{ LOGGED_DEPLOYMENT_STARTED,     "master",   "deployment {id} begins[ and changes {of}]" },
	{ LOGGED_DISK_FREE,              "log",      "the disk of {of} has room again" },
	{ LOGGED_DISK_FULL,              "log",      "the disk of {of} is {percent} % full[; {by} has written the most]" },
	{ LOGGED_EDGE_FAILURE,           "master",   "a request for {of} failed at an edge: {reason}" },
	{ LOGGED_FRAMEWORK_DISCONNECTED, "master",   "framework {name} disconnected" },
	{ LOGGED_FRAMEWORK_REMOVED,      "master",   "framework {name} was removed, with {tasks} tasks" },
	{ LOGGED_FRAMEWORK_SUBSCRIBED,   "master",   "framework {name} subscribed" },
	{ LOGGED_LEADING,                "master",   "the master at {ip} leads" },
	{ LOGGED_MAINTENANCE,            "master",   "the maintenance schedule changed: {machines} machines, {down} of them down" },
	{ LOGGED_MEMORY_FREE,            "log",      "{of} has enough memory again" },
	{ LOGGED_MEMORY_FULL,            "log",      "{of} is short of memory: {percent} % are used" },
	{ LOGGED_NOT_LEADING,            "master",   "the master at {ip} no longer leads" },
	{ LOGGED_PROCESS_KILLED,         "log",      "a process of {of} was killed for memory, at {mib} MiB" },
	{ LOGGED_QUOTA,                  "master",   "the quota of role {role} changed" },
	{ LOGGED_RUN_BEGINS,             "master",   "run {run} of job {job} begins" },
	{ LOGGED_RUN_MISSED,             "master",   "a run of job {job} did not take place: {reason}" },
	{ LOGGED_RUN_ENDED,              "master",   "run {run} of job {job} ended: {outcome}[, {reason}]" },
	{ LOGGED_TAKEOVER,               "master",   "{to} has taken over {volume} from {from}: {reason}" },
	{ LOGGED_TASK_ENDED,             "master",   "{task} {lost}[: {message}]" },
	{ LOGGED_TASK_CPU_FREE,          "log",      "{of} is no longer slowed down by its CPU limit" },
	{ LOGGED_TASK_MEMORY_FREE,       "log",      "{of} has enough memory again" },
	{ LOGGED_TASK_MEMORY_FULL,       "log",      "{of} uses {percent} % of the memory that it may have" },
	{ LOGGED_TASK_THROTTLED,         "log",      "{of} is slowed down by its CPU limit, {percent} % of the time" },
	{ LOGGED_TASK_UNHEALTHY,         "executor", "" },         /* its agent reports the same */
	{ LOGGED_TASK_LAUNCHED,          "master",   "{task} is launched on {host}" },
	{ LOGGED_RUN_LAUNCHED,           "master",   "{task} is launched on {host}" },
	{ LOGGED_TASK_STATE,             "agent",    "{task} {state}[, {healthy}][: {message}]" },
	{ LOGGED_VOLUME_STEP,            "master",   "{step}" },
};

/* The events that stand beside a project's figures. Clients rely on these names. */
static const struct {
	const char *message, *kind;
} kinds[] = {
	{ LOGGED_BACKUP_BEGINS, "backup" },
	{ LOGGED_BUILD_STATE,   "build" },
	{ LOGGED_RUN_BEGINS,    "run" },
	{ LOGGED_TAKEOVER,      "takeover" },
};

/* Words for field values. A state that is not listed produces no event. */
static const struct {
	const char *field, *value, *word;
} words[] = {
	{ "state",   "TASK_RUNNING",          "runs" },
	{ "state",   "TASK_FINISHED",         "finished" },
	{ "state",   "TASK_FAILED",           "failed" },
	{ "state",   "TASK_KILLED",           "was stopped" },
	{ "state",   "TASK_ERROR",            "could not be launched" },
	{ "state",   "TASK_LOST",             "is lost" },
	{ "state",   "TASK_DROPPED",          "was dropped" },
	{ "state",   "TASK_GONE",             "is gone" },
	/* States that the master sets because the agent is unreachable or its machine is gone. */
	{ "lost",    "TASK_LOST",             "is lost" },
	{ "lost",    "TASK_UNREACHABLE",      "is unreachable" },
	{ "lost",    "TASK_GONE",             "is gone" },
	{ "lost",    "TASK_GONE_BY_OPERATOR", "is gone: an operator marked its node as gone" },
	{ "healthy", "true",                  "healthy" },
	{ "healthy", "false",                 "unhealthy" },
};

/*
 * ---- parsing lines of log_write (net/base/log.c): TIME LEVEL COMPONENT: MESSAGE NAME=VALUE … ----
 */

static bool is_name(char c) { return (c >= 'a' && c <= 'z') || c == '_'; }

/* Returns the offset of the next " name=", or s.len. */
static size_t next_field(struct str s)
{
	for (size_t i = 0; i < s.len; i++) {
		size_t end = i + 1;
		if (s.p[i] != ' ')
			continue;
		while (end < s.len && is_name(s.p[end]))
			end++;
		if (end > i + 1 && end < s.len && s.p[end] == '=')
			return i;
	}
	return s.len;
}

/* Returns a field's value, which ends at the next field or at its closing quote. */
static struct str value_of(struct str fields, struct str name)
{
	while (fields.len > 0) {
		struct str field = str_from(fields, 1), key = str_cut(&field, '=');
		size_t len = next_field(field);
		if (field.len > 0 && field.p[0] == '"') {
			ssize_t quote = str_find(str_from(field, 1), '"');
			len = quote >= 0 ? (size_t)quote + 2 : field.len;
		}
		struct str value = str_trim(str_head(field, len));
		if (str_eq(key, name))
			return value.len >= 2 && value.p[0] == '"' ? str_n(value.p + 1, value.len - 2) : value;
		fields = str_from(field, len);
		fields = str_from(fields, next_field(fields));
	}
	return (struct str){ NULL, 0 };
}

static struct str word_for(struct str fields, struct str name)
{
	struct str value = value_of(fields, str_eq_c(name, "lost") || str_eq_c(name, "phase") ? STR("state") : name);
	bool translated = false;
	if (str_eq_c(value, SAYS_ENDED_UNSEEN))
		return STR("it ended while its server was off, or its agent was stopped");
	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		if (!str_eq_c(name, words[i].field))
			continue;
		translated = true;
		if (str_eq_c(value, words[i].value))
			return str_of(words[i].word);
	}
	return translated ? (struct str){ NULL, 0 } : value;
}

/* ---- sentences ---- */

/* Expands the template `part` into `out`. Returns false if a field is missing. */
static bool fill(struct str part, struct str fields, struct buf *out)
{
	while (part.len > 0) {
		if (part.p[0] == '[') {
			struct str optional = str_from(part, 1);
			size_t len = out->len;
			optional = str_cut(&optional, ']');
			if (!fill(optional, fields, out))
				out->len = len;
			part = str_from(part, optional.len + 2);
		} else if (part.p[0] == '{') {
			struct str name = str_from(part, 1);
			name = str_cut(&name, '}');
			struct str value = word_for(fields, name);
			if (value.len == 0)
				return false;
			buf_str(out, value);
			part = str_from(part, name.len + 2);
		} else {
			buf_putc(out, part.p[0]);
			part = str_from(part, 1);
		}
	}
	return true;
}

struct event_line {
	enum log_severity severity;      /* SEVERITY_NONE: not a line of log_write */
	struct str text, fields;         /* text: all after the level */
	const struct event_row *row;     /* NULL: none */
};

static struct event_line parse_line(struct str rest)
{
	struct event_line l = { .row = NULL };
	(void)str_cut(&rest, ' ');                       /* the time */
	l.severity = scan_severity_of(str_cut(&rest, ' '));
	l.text = rest = str_trim(rest);                  /* log_write puts a space after the message */
	struct str from = str_cut(&rest, ':');
	if (!rest.p || l.severity == SEVERITY_NONE)
		return (struct event_line){ .severity = SEVERITY_NONE };
	rest = str_trim(rest);
	struct str message = str_head(rest, next_field(rest));
	l.fields = str_from(rest, message.len);
	for (size_t i = 0; i < ARRAY_LEN(rows) && !l.row; i++)
		if (str_eq_c(message, rows[i].message) && str_eq_c(from, rows[i].from))
			l.row = &rows[i];
	return l;
}

bool event_read(struct str line, struct buf *out)
{
	struct event_line l = parse_line(line);
	size_t before = out->len;
	if (!l.row)
		return l.severity >= SEVERITY_WARN && buf_str(out, l.text);
	if (fill(str_of(l.row->sentence), l.fields, out) && out->len > before)
		return true;
	out->len = before;
	return false;
}

const char *event_kind(struct str line)
{
	const struct event_row *row = parse_line(line).row;
	for (size_t i = 0; row && i < ARRAY_LEN(kinds); i++)
		if (cstr_eq(kinds[i].message, row->message))
			return kinds[i].kind;
	return NULL;
}

struct event_owner event_owner_of(struct str line)
{
	struct event_line l = parse_line(line);
	struct event_owner owner = { .job = STR(""), .ids = STR("") };
	/* The sentence decides, because a task's message may contain text that looks like a field. */
	const char *sentence = l.row ? l.row->sentence : "";
	if (strstr(sentence, "{job}"))
		owner.job = value_of(l.fields, STR("job"));
	else if (strstr(sentence, "{task}"))
		owner.ids = value_of(l.fields, STR("task"));
	else if (strstr(sentence, "{of}"))
		owner.ids = value_of(l.fields, STR("of"));
	else if (strstr(sentence, "{project}"))
		owner.ids = value_of(l.fields, STR("project"));
	else if (strstr(sentence, "{volume}"))
		owner.ids = value_of(l.fields, STR("volume"));
	return owner;
}

/* ---- matching subjects ---- */

static bool in_id(char c) { return is_name(c) || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' || c == '/'; }

/*
 * Whether the line contains `id` as a whole word or followed by a character of `more`: "shop_web"
 * matches "shop_web.1b7b", but not "shop_web2.1b7b".
 */
static bool has_id(struct str line, struct str id, const char *more)
{
	while (line.len >= id.len) {
		ssize_t at = scan_find(line, id, false);
		if (at < 0)
			return false;
		struct str behind = str_from(line, (size_t)at + id.len);
		bool begins = at == 0 || !in_id(line.p[at - 1]);
		if (begins && (behind.len == 0 || !in_id(behind.p[0]) || strchr(more, behind.p[0])))
			return true;
		line = str_from(line, (size_t)at + 1);
	}
	return false;
}

/*
 * Whether the line names `app` (no leading slash): as /shop/web, as a task shop_web.UUID, or as a
 * task of a pod or job, shop_web_…
 */
static bool has_app(struct str line, struct str app)
{
	char path[512] = "/";
	if (app.len == 0 || !str_put(path + 1, sizeof(path) - 1, app))
		return false;
	if (has_id(line, str_of(path), "/"))
		return true;
	for (char *c = path; *c; c++)
		*c = *c == '/' ? '_' : *c;
	return has_id(line, str_of(path + 1), "._");
}

/* The tasks of the job nightly.backup have IDs such as nightly_backup_RUN.UUID. */
static bool has_job_task(struct str line, struct str job)
{
	char start[512];
	if (str_find(job, '.') < 0 || str_find(job, '/') >= 0 || !str_put(start, sizeof(start), job))
		return false;
	for (char *c = start; *c; c++)
		*c = *c == '.' ? '_' : *c;
	return has_id(line, str_of(start), "_");
}

/* The jobs of the group team/shop have IDs such as team.shop.nightly. */
static bool has_job_of_group(struct str line, struct str group)
{
	char start[512];
	if (str_find(group, '/') < 0 || !str_put(start, sizeof(start), group))
		return false;
	for (char *c = start; *c; c++)
		*c = *c == '/' ? '.' : *c;
	return has_id(line, str_of(start), ".");
}

bool event_is_about(struct str line, struct str subjects)
{
	if (subjects.len == 0)
		return true;
	while (subjects.p) {
		struct str one = str_cut(&subjects, ',');
		struct str path = one.len > 0 && one.p[0] == '/' ? str_from(one, 1) : one;
		if (has_app(line, path) || has_job_of_group(line, path) || has_job_task(line, one))
			return true;
	}
	return false;
}
