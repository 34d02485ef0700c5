/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos log search`: searches all logs of the cluster and merges the lines by time. The nodes
 * search their own logs in parallel (roles/log/logs/search.c).
 * `dcos explain --since`: does the same for events in component logs (roles/log/logs/events.c).
 */
#include <stdio.h>
#include <unistd.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/cli/cli.h"
#include "roles/cli/commands/node_find.h"
#include "roles/cli/commands/node_round.h"
#include "roles/terminal/term.h"

#define LINES_DEFAULT 1000

struct cluster_log_search {
	struct cli *cli;
	struct node_round round;
	struct buf query;                /* "?text=…" */
	int64_t lines;
	bool future;                     /* --since is later than now */
	const char *subject;             /* whose events are wanted, unless it is a node; or NULL */
	int64_t searched;                /* files, on all nodes */
	const struct line_search *own;   /* the caller's callback; NULL: print the lines */
};

struct found_line {
	const char *time, *node;         /* ISO times sort as text */
	yyjson_val *line;
	size_t order;
};

static void add(struct buf *out, const char *name, const char *value)
{
	if (!value)
		return;
	buf_printf(out, "&%s=", name);
	url_encode(out, str_of(value));
}

/* what: such as "search/components". about: see event_is_about; NULL for everything. */
static void ask(struct cluster_log_search *s, const struct round_node *n, const char *what, const char *about)
{
	AUTO_BUF struct buf path = BUF_INIT;
	buf_printf(&path, "%s/logs/v2/%s%s", n->api, what, buf_cstr(&s->query));
	add(&path, "name", about);
	struct round_question *q = node_round_ask(&s->round, n, buf_cstr(&path));
	if (!n->agent_id && s->round.master_count == 1)
		q->node = "master";
}

/* ---- building the requests ---- */

/* Without a value, *at stays as it is. */
static int add_when(struct buf *out, const char *name, const char *value, int64_t *at,
		    struct err *e)
{
	if (!value)
		return 0;
	if (!time_parse_when(str_of(value), time_unix_us(), at))
		return err_set(e, E_USAGE,
			       "--%s: '%s' is not a time (expected one such as "
			       "2026-01-31T12:00:00, or an age such as 1h)",
			       name, value);
	/* --since is rounded down, because many lines state only whole seconds. */
	int64_t fraction_us = strcmp(name, "until") == 0 ? *at % SEC : 0;
	buf_printf(out, "&%s=%lld.%06lld", name, (long long)(*at / SEC), (long long)fraction_us);
	return 0;
}

static int make_query(struct cluster_log_search *s, struct err *e)
{
	const struct cli_flags *f = &s->cli->flags;
	s->lines = s->own ? LIMIT_LOG_SEARCH_LINES : LINES_DEFAULT;
	if (f->lines && (!str_i64(str_of(f->lines), &s->lines) || s->lines <= 0 || s->lines > LIMIT_LOG_SEARCH_LINES))
		return err_set(e, E_USAGE, "--lines must be a number from 1 to %d, not '%s'",
			       LIMIT_LOG_SEARCH_LINES, f->lines);
	buf_printf(&s->query, "?limit=%lld", (long long)s->lines);
	int64_t since_us = INT64_MIN, until_us = INT64_MAX;
	int rc = add_when(&s->query, "since", f->since, &since_us, e);
	if (rc == 0)
		rc = add_when(&s->query, "until", f->until, &until_us, e);
	s->future = since_us > time_unix_us();
	if (rc == 0 && since_us > until_us)
		return err_set(e, E_USAGE, "--since %s is later than --until %s; swap them",
			       f->since, f->until);
	return rc;
}

/* The master with the address `whole`, if any, is asked for everything. */
static void ask_masters(struct cluster_log_search *s, const char *what, const char *about,
			const char *whole)
{
	const struct node_round *r = &s->round;
	for (const struct round_node *n = r->nodes; n < r->nodes + r->master_count; n++)
		ask(s, n, what, whole && (r->master_count == 1 || cstr_eq(n->name, whole)) ? NULL : about);
}

/* Reports an agent that the master considers lost. Returns true if it should be skipped. */
static bool report_lost(const struct round_node *agent)
{
	if (agent->lost)
		(void)fprintf(stderr, "Skipping the logs of %s: the node does not answer\n", agent->name);
	return agent->lost;
}

/* Only a leader lists the agents. Without one, the masters' own logs can still say why. */
static bool only_masters(const struct node_round *r, struct err *e)
{
	if (!node_round_lacks_leader(r, e))
		return false;
	(void)fprintf(stderr, "Skipping the logs of all agents: %s\n", e->text);
	*e = (struct err){ 0 };
	return true;
}

static int ask_all(struct cluster_log_search *s, struct err *e)
{
	struct cli *c = s->cli;
	const struct cli_flags *f = &c->flags;
	struct node_round *r = &s->round;
	if (f->task && f->component)
		return err_set(e, E_USAGE, "use either --task or --component, not both");
	add(&s->query, "text", s->own ? s->own->text : c->argc > 0 ? c->args[0] : NULL);
	add(&s->query, "level", f->level);
	for (struct str rest = str_of(f->field); rest.p;) {
		AUTO_FREE char *field = str_dup(str_cut(&rest, '\n'));
		add(&s->query, "field", field);
	}
	add(&s->query, "name", f->task ? f->task : f->component);
	int rc = node_round_init(r, c, e);
	if (rc != 0 && (f->task || s->own || !only_masters(r, e)))
		return rc;
	bool components = f->component || (!f->task && !s->own && !r->tenant);
	if (components)
		ask_masters(s, "search/components", NULL, NULL);
	for (const struct round_node *agent = r->nodes + r->master_count; agent < r->nodes + r->node_count; agent++) {
		if (report_lost(agent))
			continue;
		if (components && !agent->on_master)
			ask(s, agent, "search/components", NULL);
		if (!f->component)
			ask(s, agent, "search/tasks", NULL);
	}
	return 0;
}

/* ---- printing ---- */

static int by_time(const void *a, const void *b)
{
	const struct found_line *x = a, *y = b;
	int order = strcmp(x->time, y->time);
	return order != 0 ? order : x->order < y->order ? -1 : 1;
}

/* An agent is asked twice, for components and for tasks, but is named once. */
static void report_skipped(const struct cluster_log_search *s)
{
	const char *named = NULL;
	for (size_t k = 0; k < s->round.question_count; k++) {
		const struct round_question *p = s->round.questions[k];
		if (p->doc || cstr_eq(named, p->node))
			continue;
		named = p->node;
		(void)fprintf(stderr, "Skipping the logs of %s: %s\n", named, p->stream.err.text);
	}
}

/* Merges the nodes' lines by time. Sets e if no node answered. */
static struct found_line *collect(struct cluster_log_search *s, size_t *out_count, bool *out_more, struct err *e)
{
	size_t answers = 0;
	struct found_line *all = NULL;
	yyjson_val *line;
	size_t i, n, count = 0;
	for (size_t k = 0; k < s->round.question_count; k++) {
		struct round_question *p = s->round.questions[k];
		yyjson_val *root = p->doc ? yyjson_doc_get_root(p->doc) : NULL, *lines = json_at(root, "lines");
		answers += lines != NULL;
		s->searched += json_int(root, "searched", json_int(root, "files", 0));
		*out_more |= json_bool(root, "more", false);
		all = xrealloc(all, (count + yyjson_arr_size(lines) + 1) * sizeof(*all));
		yyjson_arr_foreach(lines, i, n, line) {
			all[count] = (struct found_line){ json_str(line, "time", ""), p->node, line, count };
			count++;
		}
	}
	if (answers > 0)
		report_skipped(s);
	if (answers == 0 && s->round.question_count > 0)
		*e = s->round.questions[0]->stream.err;
	if (count > 0)
		qsort(all, count, sizeof(*all), by_time);
	*out_count = count;
	return all;
}

/* Counts identical consecutive events of one node, such as a failure retried every second. */
static size_t same_events(const struct found_line *f, size_t count)
{
	const char *event = json_str(f->line, "event", NULL);
	size_t same = 1;
	while (event && same < count && strcmp(f[same].node, f->node) == 0 && cstr_eq(json_str(f[same].line, "event", NULL), event))
		same++;
	return same;
}

/* Prints a message. On a terminal, strips colours and replaces control characters with '?'. */
static void print_message(struct str message)
{
	bool terminal = isatty(STDOUT_FILENO);
	for (const char *p = message.p; p < message.p + message.len; p++) {
		size_t colour = p[0] == '\033' && p[1] == '[' ? 2 + strspn(p + 2, "0123456789;") : 0;
		size_t control = text_control_length(str_from(message, (size_t)(p - message.p)));
		if (terminal && colour > 0 && p[colour] == 'm')
			p += colour;
		else if (!terminal || (control == 0 && *p != '\n' && *p != '\r'))
			(void)putchar(*p);
		else if (*p != '\r') {
			(void)putchar('?');
			p += control > 1 ? control - 1 : 0;
		}
	}
}

/* `last` is the last of a run of identical events, or f. */
static void print_line(const struct found_line *f, const struct found_line *last, bool coloured)
{
	const char *task = json_str(f->line, "task", NULL), *component = json_str(f->line, "component", "");
	AUTO_FREE char *head = xasprintf("%s  %s%s%s", f->time, task ? task : f->node, component[0] ? " " : "", component);
	struct str message = str_of(json_str(f->line, "message", json_str(f->line, "event", "")));
	if (str_starts(message, str_of(f->time)))        /* do not print the time twice */
		message = str_trim(str_from(message, strlen(f->time)));
	term_print(stdout, coloured, COLOUR_DIM, head);
	printf("  ");
	print_message(message);
	if (json_bool(f->line, "cut", false))
		printf("  (part of a longer line)");
	if (last > f)
		printf("  (%zu times until %s)", (size_t)(last - f) + 1, last->time);
	puts("");
}

static void print_json_line(struct json_list *list, const struct found_line *f)
{
	yyjson_mut_doc *doc = yyjson_mut_doc_new(NULL);
	yyjson_mut_val *copy = yyjson_val_mut_copy(doc, f->line);
	(void)yyjson_mut_obj_add_str(doc, copy, "node", f->node);
	yyjson_mut_doc_set_root(doc, copy);
	AUTO_JSON yyjson_doc *whole = yyjson_mut_doc_imut_copy(doc, NULL);
	json_list_add(list, yyjson_doc_get_root(whole));
	yyjson_mut_doc_free(doc);
}

/* Explains an empty result, so that a mistyped name does not look like a quiet log. */
static void report_nothing(const struct cluster_log_search *s)
{
	const struct cli_flags *f = &s->cli->flags;
	const char *when = f->since ? " in that time" : "";
	if (s->future)
		(void)fprintf(stderr, "--since %s is in the future; a time without a zone, such as "
			      "+02:00, is in UTC.\n", f->since);
	else if (s->searched == 0 && f->task)
		(void)fprintf(stderr, "No task that matches '%s' wrote a log%s; `dcos task --all` lists "
			      "the tasks.\n", f->task, when);
	else if (s->searched == 0 && f->component)
		(void)fprintf(stderr,
			      "No component '%s' wrote a log%s; `dcos node list-components` lists "
			      "a node's components.\n",
			      f->component, when);
	else if (isatty(STDERR_FILENO))
		(void)fputs("Nothing was found.\n", stderr);
}

/* Explains why a name has no events. Fails if the cluster does not know the name either. */
static int report_no_events(const struct cluster_log_search *s, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, "/dcos/v1/explain?id=");
	url_encode(&path, str_of(s->subject));
	if (client_get(s->cli, buf_cstr(&path), &a, &(struct err){ 0 }) == E_NOTFOUND)
		return err_set(e, E_NOTFOUND, "'%s' has no events in that time and is not a known app, "
			       "task, framework, job or node; check the name, or give an earlier --since",
			       s->subject);
	report_nothing(s);
	return 0;
}

static int print_found(struct cluster_log_search *s, struct err *e)
{
	struct json_list list = JSON_LIST_INIT;
	size_t count;
	bool more = false;
	AUTO_FREE struct found_line *all = collect(s, &count, &more, e);
	if (e->code != 0)
		return e->code;
	size_t from = count > (size_t)s->lines ? count - (size_t)s->lines : 0;
	for (size_t i = from, same = 1; i < count; i += same)
		if (s->own) {
			s->own->found(s->own->arg, all[i].node, all[i].line);
		} else if (s->cli->flags.json) {
			print_json_line(&list, &all[i]);
		} else {
			same = same_events(&all[i], count - i);
			print_line(&all[i], &all[i + same - 1], term_coloured(1));
		}
	if (s->cli->flags.json && !s->own)
		json_list_print(&list);
	buf_fini(&list.out);
	(void)fflush(stdout);
	if (count == 0 && s->subject && !s->future)
		return report_no_events(s, e);
	if (count == 0 && !s->own)
		report_nothing(s);
	if ((more || from > 0) && s->own && count > 0)
		(void)fprintf(stderr, "Only the newest %zu lines were read; see the older ones with "
			      "--until %s.\n", count - from, all[from].time);
	else if (more || from > 0)
		(void)fprintf(stderr,
			      "Older lines match, too: see them with --until %s or a larger "
			      "--lines.\n",
			      count > 0 ? all[from].time : "");
	return 0;
}

static int run(struct cli *c, const struct line_search *own, int (*ask_nodes)(struct cluster_log_search *s, struct err *e), struct err *e)
{
	struct cluster_log_search s = { .cli = c, .query = BUF_INIT, .own = own };
	int rc = make_query(&s, e);
	if (rc == 0)
		rc = ask_nodes(&s, e);
	if (rc == 0)
		node_round_wait(&s.round);
	if (rc == 0 && !c->interrupted)
		rc = print_found(&s, e);
	node_round_fini(&s.round);
	buf_fini(&s.query);
	return rc;
}

static int cmd_search(struct cli *c, struct err *e) { return run(c, NULL, ask_all, e); }
int cli_search_tasks(struct cli *c, const struct line_search *s, struct err *e) { return run(c, s, ask_all, e); }

/* ---- events ---- */

/* Requests the events. For a node: all of its own, and the masters' events about it. */
static int ask_events(struct cluster_log_search *s, struct err *e)
{
	struct cli *c = s->cli;
	const char *subject = c->argc > 0 ? c->args[0] : NULL;
	AUTO_FREE char *names = NULL;
	struct machine m = { .ip = NULL };
	struct node_round *r = &s->round;
	int rc = node_round_init(r, c, e);
	if (rc != 0 && (subject || !only_masters(r, e)))
		return rc;
	if (subject && !r->tenant && machine_find(c, subject, &m, &(struct err){ 0 }) == 0)
		names = m.agent_id ? xasprintf("%s,%s", m.ip, m.agent_id) : xstrdup(m.ip);
	if (subject && !names && !r->tenant && !strchr(subject, ','))
		s->subject = subject;
	bool on_master = !m.agent_id || node_round_has_master(r, m.ip);
	ask_masters(s, "events", names ? names : subject, on_master ? m.ip : NULL);
	for (const struct round_node *agent = r->nodes + r->master_count; agent < r->nodes + r->node_count; agent++) {
		bool wanted = !names || cstr_eq(agent->agent_id, m.agent_id);
		if (wanted && !agent->on_master && !report_lost(agent))
			ask(s, agent, "events", names ? NULL : subject);
	}
	machine_fini(&m);
	return 0;
}

int cli_events(struct cli *c, struct err *e) { return run(c, NULL, ask_events, e); }

static const struct flag search_flags[] = {
	{ "since", FLAG_STRING, FLAG_AT(since), NULL, 0, 0, NULL, "start: a time, or an age such as 1h" },
	{ "until", FLAG_STRING, FLAG_AT(until), NULL, 0, 0, NULL, "end: a time, or an age" },
	{ "level", FLAG_STRING, FLAG_AT(level), NULL, 0, 0, NULL, "minimum level: debug, info, warn or error" },
	{ "field", FLAG_LIST, FLAG_AT(field), NULL, 0, 0, NULL, "match NAME=VALUE, also in JSON lines: status=500 (repeat)" },
	{ "task", FLAG_STRING, FLAG_AT(task), NULL, 0, 0, NULL, "only tasks whose ID contains this, or of this /app" },
	{ "component", FLAG_STRING, FLAG_AT(component), NULL, 0, 0, NULL, "only this component, such as agent or marathon" },
	{ "lines", FLAG_STRING, FLAG_AT(lines), NULL, 0, 0, NULL, "show at most the last N lines (default 1000)" },
	FLAG_JSON, FLAG_END,
};
const struct command search_commands[] = {
	/* words       args       min max flags         fn          help */
	{ "log",        "",        0,  0,  NULL,         NULL,       "Search the logs of the whole cluster" },
	{ "log search", "[<text>]", 0, 1,  search_flags, cmd_search, "Search the logs of all nodes and tasks, including ended tasks" },
	CMD_END,
};
