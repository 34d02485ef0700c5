/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos node log`: reads component logs from a node's log role through Admin Router. With --follow,
 * the node pushes new lines.
 */
#include <stdio.h>

#include "net/http/sse.h"
#include "roles/cli/commands/node_find.h"
#include "roles/terminal/term.h"
#include "roles/roles.h"

#define LINES_DEFAULT 10
#define LINES_MAX 100000

/* ---- which node, which component ---- */

/* Builds the path (heap) of the node's log role. *out_component is the default component. */
static int node_path_of(struct cli *c, char **out, const char **out_component, struct err *e)
{
	const char *id = c->argc > 0 ? c->args[0] : c->flags.mesos_id;
	if (c->flags.leader == (id != NULL))
		return err_set(e, E_USAGE, "either '--leader' or '--mesos-id' must be provided; `dcos node` lists the ids");
	AUTO_MACHINE struct machine m = { .ip = NULL };
	bool leads = c->flags.leader || cstr_eq(id, "leader");
	int rc = leads ? 0 : machine_find(c, id, &m, e);
	if (rc == 0 && m.agent_id)
		rc = machine_check_routed(&m, e);
	if (rc != 0)
		return rc;
	*out_component = m.agent_id ? "agent" : "master";
	*out = m.agent_id   ? client_path("/system/v1/agent", m.agent_id, "/logs/v2/component")
	       : m.follower ? client_path("/system/v1/master", m.ip, "/logs/v2/component")
			    : xstrdup("/system/v1/leader/mesos/logs/v2/component");
	return 0;
}

/*
 * Maps DC/OS unit names such as "dcos-mesos-slave.service" to our components. Other systemd units
 * such as "docker.service" are passed on, and the node reads their journal.
 */
static char *component_name(const char *given)
{
	struct str s = str_of(given);
	if (str_find(s, '.') > 0 && !str_starts(s, STR("dcos-")))
		return xstrdup(given);
	if (str_ends(s, STR(".service")))
		s.len -= strlen(".service");
	struct str bare = str_starts(s, STR("dcos-")) ? str_from(s, strlen("dcos-")) : s;
	/* These are all part of the master process. */
	static const char *const in_master[] = { "marathon", "metronome", "adminrouter", "cosmos", "exhibitor", "bouncer", "secrets", "vault" };
	for (size_t i = 0; i < ARRAY_LEN(in_master); i++)
		if (str_eq_c(bare, in_master[i]))
			return xstrdup("master");
	for (const struct role *r = roles; r->name; r++)
		for (size_t i = 0; i < ARRAY_LEN(r->aliases) && r->aliases[i]; i++)
			if (str_eq_c(s, r->aliases[i]) || str_eq_c(bare, r->aliases[i]))
				return xstrdup(r->name);
	for (const struct role *r = roles; r->name; r++)
		if (str_eq_c(bare, r->name))
			return str_dup(bare);
	/* The node knows the other units of DC/OS, such as dcos-net. */
	return bare.len < s.len ? xasprintf(STR_FMT ".service", STR_ARG(s)) : str_dup(bare);
}

/* ---- printing ---- */

enum form { FORM_TEXT, FORM_JSON, FORM_JSON_PRETTY };

struct log_printer {
	enum form form;
	bool coloured;
	const char *component;
	struct cli *cli;
	struct sse_reader events;
	struct client_streams *streams;
	const char *path;                /* of the first request: "…?skip=-N&filter=…" */
	struct buf cursor;               /* of the last entry that was printed */
};

static enum colour colour_of(struct str line)
{
	static const struct { const char *level; enum colour c; } rows[] = { { " ERROR ", COLOUR_RED }, { " WARN ", COLOUR_YELLOW } };
	char head[64];
	(void)str_put(head, sizeof(head), line);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (strstr(head, rows[i].level))
			return rows[i].c;
	return COLOUR_NONE;
}

static void print_line(const struct log_printer *p, struct str line)
{
	AUTO_FREE char *text = str_dup(line);
	term_print(stdout, p->coloured, colour_of(line), text);
	puts("");
}

/* Prints one JSON entry: {"fields": {"MESSAGE": …}, …} */
static void print_entry(const struct log_printer *p, struct str json)
{
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_JSON yyjson_doc *doc = yyjson_read(json.p, json.len, 0);
	yyjson_val *entry = doc ? yyjson_doc_get_root(doc) : NULL, *message = json_at(entry, "fields.MESSAGE");
	if (!message)
		return;
	if (p->form == FORM_TEXT) {
		print_line(p, str_n(yyjson_get_str(message), yyjson_get_len(message)));
		return;
	}
	json_write(&out, entry, p->form == FORM_JSON_PRETTY);
	puts(buf_cstr(&out));
}

static void keep_cursor(struct log_printer *p, struct str json)
{
	AUTO_JSON yyjson_doc *doc = yyjson_read(json.p, json.len, 0);
	const char *cursor = json_str(yyjson_doc_get_root(doc), "cursor", NULL);
	if (!cursor)
		return;
	buf_reset(&p->cursor);
	buf_puts(&p->cursor, cursor);
}

static void on_piece(struct client_stream *stream, struct str piece)
{
	struct log_printer *p = stream->arg;
	struct sse_event ev;
	struct err e = { 0 };
	sse_reader_push(&p->events, piece);
	while (sse_reader_next(&p->events, &ev, &e) == 1) {
		print_entry(p, ev.data);
		keep_cursor(p, ev.data);
	}
	if (fflush(stdout) != 0)
		p->cli->interrupted = true;      /* stdout was closed */
}

/* Continues after the last entry when a master or the log role has restarted. */
static char *resume_component(struct client_stream *stream)
{
	struct log_printer *p = stream->arg;
	AUTO_BUF struct buf url = BUF_INIT;
	sse_reader_fini(&p->events);
	sse_reader_init(&p->events);
	if (p->cursor.len == 0)
		return xstrdup(p->path);
	buf_printf(&url, "%.*s?cursor=", (int)strcspn(p->path, "?"), p->path);
	url_encode(&url, buf_view(&p->cursor));
	buf_puts(&url, p->path + strcspn(p->path, "&"));
	return buf_take(&url);
}

static int follow_component(struct cli *c, struct log_printer *p, const char *path, struct err *e)
{
	const char *url;
	/* This may be the first request, and streams follow no redirects. */
	if (cli_url(c, &url, e) != 0 || client_use_tls(c, e) < 0)
		return e->code;
	struct client_stream stream = {
		.path = xstrdup(path), .accept = "Accept: text/event-stream", .piece = on_piece,
		.resume = resume_component, .arg = p,
	};
	struct client_streams *all = client_streams_new(c);
	p->path = path;
	buf_init(&p->cursor, KIB);
	sse_reader_init(&p->events);
	client_streams_add(all, &stream);
	while (!stream.ended && !c->interrupted)
		client_streams_run(all, MINUTE);
	client_streams_free(all);
	sse_reader_fini(&p->events);
	buf_fini(&p->cursor);
	free(stream.path);
	if (c->interrupted)
		return 0;
	return stream.err.code != 0 ? err_set(e, stream.err.code, "%s", stream.err.text)
				    : err_set(e, E_IO,
					      "the node closed the log stream of '%s'; the node or "
					      "its log role is shutting down",
					      p->component);
}

static int print_component(struct cli *c, const struct log_printer *p, const char *path, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	bool text = p->form == FORM_TEXT;
	c->accept = text ? NULL : "Accept: application/json";
	int rc = client_get(c, path, &a, e);
	c->accept = NULL;
	size_t lines = 0;
	for (struct str rest = str_n(a.body, rc == 0 ? a.len : 0); rest.p && rest.len > 0; lines++)
		(text ? print_line : print_entry)(p, str_cut(&rest, '\n'));
	if (lines == LINES_MAX)
		(void)fprintf(stderr, "These are the last %d lines; `dcos log search --until TIME` finds "
			      "older ones.\n", LINES_MAX);
	if (rc == 0 && a.len == 0)
		(void)fputs("No logs found\n", stderr);
	return rc;
}

static int parse_form(const char *word, enum form *out, struct err *e)
{
	static const struct { const char *word; enum form form; } forms[] = {
		{ "short", FORM_TEXT }, { "cat", FORM_TEXT }, { "json", FORM_JSON }, { "json-pretty", FORM_JSON_PRETTY },
	};
	for (size_t i = 0; i < ARRAY_LEN(forms); i++)
		if (strcmp(forms[i].word, word) == 0) {
			*out = forms[i].form;
			return 0;
		}
	return err_set(e, E_USAGE, "--output: expected short, cat, json or json-pretty, not '%s'", word);
}

/* ---- commands ---- */

static int cmd_components(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = NULL;
	AUTO_ANSWER struct answer a = { 0 };
	const char *unused;
	yyjson_arr_iter it;
	yyjson_val *name;
	int rc = node_path_of(c, &path, &unused, e);
	if (rc == 0)
		rc = client_get(c, path, &a, e);
	if (rc != 0)
		return rc;
	if (c->flags.json) {
		print_json(answer_json(&a));
		return 0;
	}
	yyjson_arr_iter_init(answer_json(&a), &it);
	while ((name = yyjson_arr_iter_next(&it)))
		puts(yyjson_is_str(name) ? yyjson_get_str(name) : "");
	return 0;
}

static int show_component(struct cli *c, struct log_printer *p, const char *path, int64_t lines,
			  struct err *e)
{
	AUTO_BUF struct buf url = BUF_INIT;
	buf_printf(&url, "%s/", path);
	url_encode(&url, str_of(p->component));
	buf_printf(&url, "?skip=-%lld", (long long)lines);
	for (struct str rest = str_of(c->flags.log_filters); rest.p && rest.len > 0;) {
		buf_puts(&url, "&filter=");
		url_encode(&url, str_cut(&rest, '\n'));
	}
	return c->flags.follow ? follow_component(c, p, buf_cstr(&url), e)
			       : print_component(c, p, buf_cstr(&url), e);
}

static bool has_entries(struct cli *c, const char *path, const char *unit)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *url = client_path(path, unit, "?skip=-1");
	return client_get(c, url, &a, &(struct err){ 0 }) == 0 && a.len > 0;
}

int cli_node_log(struct cli *c, struct err *e)
{
	AUTO_FREE char *path = NULL;
	const char *usual;
	int64_t lines = LINES_DEFAULT;
	struct log_printer p = { .cli = c, .coloured = term_coloured(STDOUT_FILENO) };
	if (c->flags.list_components)
		return cmd_components(c, e);
	if (c->flags.all)
		lines = LINES_MAX;
	else if (c->flags.lines && (!str_i64(str_of(c->flags.lines), &lines) || lines < 0))
		return err_set(e, E_INVALID, "Error parsing string as int");
	int rc = parse_form(c->flags.output ? c->flags.output : "short", &p.form, e);
	if (rc == 0)
		rc = node_path_of(c, &path, &usual, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *component = component_name(c->flags.component ? c->flags.component : usual);
	AUTO_FREE char *unit = xasprintf("%s.service", component);
	p.component = component;
	rc = show_component(c, &p, path, lines, e);
	if (rc == E_NOTFOUND && has_entries(c, path, unit)) {    /* DC/OS' CLI takes "docker" */
		*e = (struct err){ 0 };
		p.component = unit;
		rc = show_component(c, &p, path, lines, e);
	}
	return rc == E_NOTFOUND ? err_wrap(e, "logs of '%s'", component) : rc;
}

#define FLAG_LEADER   { "leader", FLAG_BOOL, FLAG_AT(leader), "false", 0, 0, NULL, "use the leading master" }, \
		      { "master", FLAG_BOOL, FLAG_AT(leader), "false", 0, 0, NULL, NULL }
#define FLAG_MESOS_ID { "mesos-id", FLAG_STRING, FLAG_AT(mesos_id), NULL, 0, 0, NULL, "use the agent with this ID" }, \
		      { "slave", FLAG_STRING, FLAG_AT(mesos_id), NULL, 0, 0, NULL, NULL }
static const struct flag log_flags[] = {
	FLAG_LEADER,
	FLAG_MESOS_ID,
	FLAG_JSON,
	{ "component", FLAG_STRING, FLAG_AT(component), NULL, 0, 0, NULL, "agent, dns, lb, log, master, or a unit such as docker.service" },
	{ "filter", FLAG_LIST, FLAG_AT(log_filters), NULL, 0, 0, NULL, "only entries with FIELD:VALUE, such as PRIORITY:3 (repeat)" },
	{ "list-components", FLAG_BOOL, FLAG_AT(list_components), "false", 0, 0, NULL, "list the components of the node" },
	FLAG_FOLLOW,
	FLAG_LINES,
	{ "all", FLAG_BOOL, FLAG_AT(all), "false", 0, 0, NULL, "print all lines" },
	{ "output", FLAG_STRING, FLAG_AT(output), NULL, 0, 0, NULL, "short, cat, json or json-pretty (default short)" },
	{ "o", FLAG_STRING, FLAG_AT(output), NULL, 0, 0, NULL, NULL },
	FLAG_END,
};
static const struct flag component_flags[] = { FLAG_LEADER, FLAG_MESOS_ID, FLAG_JSON, FLAG_END };
const struct command node_log_commands[] = {
	/* words                  args            min max flags            fn              help */
	{ "node diagnostics",     "",             0,  0,  NULL,            NULL,           "Collect logs and state for a bug report" },
	{ "node diagnostics create", "[<node>]...", 0, 100, NULL, cli_diagnostics,
	  "Start a bundle of all, masters, agents or named nodes; without any, write one here" },
	{ "node list-components", "[<node>]", 0,  1,  component_flags, cmd_components, "List the components that write logs on a node" },
	{ "node log",             "[<node>]", 0,  1,  log_flags,       cli_node_log,   "Show the log of a node's component" },
	CMD_END,
};
