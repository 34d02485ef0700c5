/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos log trace`: shows where a request spent its time. Edge load balancers log each request with
 * its trace ID (roles/edge/log.c) and forward the ID. Lines of any task that logs it are
 * included, also behind virtual IPs.
 */
#include <ctype.h>
#include <stdlib.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "roles/cli/cli.h"
#include "roles/discovery/edge_logs.h"

#define SLOWEST_SHOWN 20
#define TRACE_ID_LEN 32
#define TRACEPARENT_LEN 55               /* 00-ID-SPAN-FLAGS */

/* A line of an edge's access log. */
struct request {
	struct str client, server, status, trace, what;       /* server: "web_10000/10_0_0_1_31005" */
	int64_t read_ms, connect_ms, answer_ms, total_ms;     /* -1: the phase was not reached */
};

struct hop { int64_t at_us; char *where, *what; size_t order; };
struct slow { int64_t ms; char *time, *status, *what, *trace; };

struct trace {
	yyjson_val *tasks;               /* Marathon's */
	struct hop *hops;
	struct slow *slowest;
	size_t count;
};

static bool read_request(struct str line, struct request *out)
{
	struct str words[12];
	int64_t queue_ms, *const times[] = { &out->read_ms, &queue_ms, &out->connect_ms, &out->answer_ms, &out->total_ms };
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		words[i] = str_cut(&line, ' ');
	for (size_t i = 0; i < ARRAY_LEN(times); i++)
		if (!str_i64(str_cut(&words[4], '/'), times[i]))
			return false;
	if (line.len < 2 || line.p[0] != '{')
		return false;
	line = str_from(line, 1);
	out->client = words[0];
	out->server = words[3];
	out->status = words[5];
	out->trace = str_cut(&line, '}');
	out->what = str_trim(line);
	return true;
}

/* Converts "web_10000/10_0_0_1_31005" to an address, with its Marathon task if known. Heap. */
static char *server_text(yyjson_val *tasks, struct str server)
{
	char address[64];
	yyjson_val *task, *port;
	size_t i, n, k, ports;
	ssize_t slash = str_find(server, '/');
	if (!str_put(address, sizeof(address), str_from(server, (size_t)(slash + 1))))
		return str_dup(server);
	for (char *c = address; *c; c++)
		*c = *c == '_' ? '.' : *c;
	char *colon = strrchr(address, '.');
	if (!colon)
		return str_dup(server);
	*colon = '\0';
	yyjson_arr_foreach(tasks, i, n, task)
		yyjson_arr_foreach(json_at(task, "ports"), k, ports, port)
			if (strcmp(json_str(task, "host", ""), address) == 0 && yyjson_get_int(port) == atoi(colon + 1))
				return xasprintf("%s at %s:%s", json_str(task, "id", ""), address, colon + 1);
	return xasprintf("%s:%s", address, colon + 1);
}

/* ---- one trace ---- */

static void add_hop(struct trace *t, int64_t at_us, const char *where, char *what)
{
	ARRAY_GROW_ONE(t->hops, t->count);
	t->hops[t->count] = (struct hop){ at_us, xstrdup(where), what, t->count };
	t->count++;
}

/* Says how a request ended. Without a server's answer, a status is the edge's own. Heap. */
static char *ending_text(const struct request *r, const char *server)
{
	long long ms = r->total_ms;
	if (r->answer_ms >= 0)
		return xasprintf("the request ended after %lld ms", ms);
	if (str_eq_c(r->status, "-1"))
		return xasprintf("the client left after %lld ms, without an answer from %s", ms, server);
	if (str_ends(r->server, STR("<NOSRV>")))
		return xasprintf("answered " STR_FMT " itself", STR_ARG(r->status));
	return xasprintf("no %s %s; answered " STR_FMT " itself after %lld ms",
			 r->connect_ms < 0 ? "connection to" : "answer from", server, STR_ARG(r->status), ms);
}

static void add_request(struct trace *t, int64_t begun_us, const char *edge, const struct request *r)
{
	AUTO_FREE char *server = server_text(t->tasks, r->server);
	int64_t at = begun_us + MAX(r->read_ms, 0) * MSEC;
	add_hop(t, at, edge, xasprintf(STR_FMT " came from " STR_FMT, STR_ARG(r->what), STR_ARG(r->client)));
	if (r->connect_ms >= 0)
		add_hop(t, at + r->connect_ms * MSEC, edge,
			xasprintf("connected to %s within %lld ms", server, (long long)r->connect_ms));
	if (r->answer_ms >= 0)
		add_hop(t, at + (r->connect_ms + r->answer_ms) * MSEC, edge,
			xasprintf("%s answered " STR_FMT " after %lld ms", server, STR_ARG(r->status),
				  (long long)r->answer_ms));
	add_hop(t, begun_us + r->total_ms * MSEC, edge, ending_text(r, server));
}

static void on_line(void *arg, const char *node, yyjson_val *line)
{
	struct trace *t = arg;
	struct request r;
	int64_t at = 0;
	struct str message = str_of(json_str(line, "message", ""));
	const char *task = json_str(line, "task", node);
	(void)time_parse_iso(str_of(json_str(line, "time", "")), &at);
	if (!read_request(message, &r)) {
		add_hop(t, at, task, str_dup(message));
		return;
	}
	add_request(t, at, task, &r);
}

static int by_time(const void *a, const void *b)
{
	const struct hop *x = a, *y = b;
	return (x->at_us != y->at_us ? x->at_us < y->at_us : x->order < y->order) ? -1 : 1;
}

static void print_hops(struct trace *t)
{
	struct table *table = table_new("<TIME|<TASK|<EVENT");
	if (t->count > 0)
		qsort(t->hops, t->count, sizeof(*t->hops), by_time);
	for (size_t i = 0; i < t->count; i++) {
		char when[32];
		time_iso(t->hops[i].at_us, when);
		table_add(table, (const char *[]){ when, t->hops[i].where, t->hops[i].what });
	}
	table_print(table);
	table_free(table);
}

/* ---- the slowest requests ---- */

static int slowest_first(const void *a, const void *b)
{
	const struct slow *x = a, *y = b;
	return x->ms != y->ms ? (x->ms > y->ms ? -1 : 1) : 0;
}

static void on_request(void *arg, const char *node UNUSED, yyjson_val *line)
{
	struct trace *t = arg;
	struct request r;
	if (!read_request(str_of(json_str(line, "message", "")), &r))
		return;
	struct str id = r.trace;
	(void)str_cut(&id, '-');                         /* VERSION-ID-SPAN-FLAGS */
	ARRAY_GROW_ONE(t->slowest, t->count);
	t->slowest[t->count++] = (struct slow){ r.total_ms, xstrdup(json_str(line, "time", "")), str_dup(r.status), str_dup(r.what),
						str_dup(str_cut(&id, '-')) };
}

static void print_slowest(struct trace *t)
{
	struct table *table = table_new("MS|<TIME|STATUS|<REQUEST|<TRACE");
	if (t->count > 0)
		qsort(t->slowest, t->count, sizeof(*t->slowest), slowest_first);
	for (size_t i = 0; i < MIN(t->count, (size_t)SLOWEST_SHOWN); i++) {
		const struct slow *s = &t->slowest[i];
		AUTO_FREE char *ms = xasprintf("%lld", (long long)s->ms);
		table_add(table, (const char *[]){ ms, s->time, s->status, s->what, s->trace });
	}
	table_print(table);
	table_free(table);
}

static void trace_fini(struct trace *t)
{
	for (size_t i = 0; i < t->count && t->hops; i++) {
		free(t->hops[i].where);
		free(t->hops[i].what);
	}
	for (size_t i = 0; i < t->count && t->slowest; i++) {
		free(t->slowest[i].time);
		free(t->slowest[i].status);
		free(t->slowest[i].what);
		free(t->slowest[i].trace);
	}
	free(t->hops);
	free(t->slowest);
}

/* Returns the ID in lower case. Of a whole traceparent, only the ID stays the same on every hop. */
static char *id_of(const char *given)
{
	struct str line = str_of(given), id = str_trim(str_cut(&line, '\r'));    /* cut from a header */
	if (id.len == TRACEPARENT_LEN && str_starts(id, STR("00-")))
		id = str_n(id.p + strlen("00-"), TRACE_ID_LEN);
	char *lower = str_dup(id);
	for (char *at = lower; *at; at++)
		*at = (char)tolower((unsigned char)*at);
	return lower;
}

/* A package's edge is a task. The lines of a server's edge count as those of a component. */
static int search(struct cli *c, const struct line_search *s, struct err *e)
{
	int rc = cli_search_tasks(c, s, e);
	c->flags.component = (char *)EDGE_TRACES_LOG;
	if (rc == 0)
		(void)cli_search_tasks(c, s, &(struct err){ 0 });    /* a tenant may not read those */
	c->flags.component = NULL;
	return rc;
}

static int cmd_trace(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct trace t = { 0 };
	AUTO_FREE char *id = c->argc > 0 ? id_of(c->args[0]) : NULL;
	const char *when = c->flags.since || c->flags.until ? " in that time" : "";
	int rc = id ? client_get(c, "/service/marathon/v2/tasks", &a, e) : 0;
	if (rc != 0)
		return rc;
	t.tasks = id ? json_at(answer_json(&a), "tasks") : NULL;
	rc = search(c, &(struct line_search){ id ? id : "{00-", id ? on_line : on_request, &t }, e);
	if (rc == 0 && t.count == 0)
		rc = id ? err_set(e, E_NOTFOUND, "no task logged '%s'%s; `dcos log trace` lists trace IDs", id, when)
			: err_set(e, E_NOTFOUND,
				  "no edge load balancer logged a traced request%s; on servers run `dcos-node "
				  "install --role-flag edge.trace-headers=true`, or else set the package option "
				  "marathon-lb.trace-requests. TCP ports are not traced: give the app "
				  "the label HAPROXY_0_MODE=http", when);
	else if (rc == 0 && id)
		print_hops(&t);
	else if (rc == 0)
		print_slowest(&t);
	trace_fini(&t);
	return rc;
}

static const struct flag trace_flags[] = {
	{ "since", FLAG_STRING, FLAG_AT(since), NULL, 0, 0, NULL, "start: a time, or an age such as 1h" },
	{ "until", FLAG_STRING, FLAG_AT(until), NULL, 0, 0, NULL, "end: a time, or an age" },
	FLAG_END,
};
const struct command trace_commands[] = {
	/* words       args     min max flags        fn         help */
	{ "log trace", "[<id>]", 0,  1,  trace_flags, cmd_trace, "Show the timeline of a trace ID, or list the slowest requests" },
	CMD_END,
};
