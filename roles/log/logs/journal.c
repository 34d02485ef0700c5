/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See journal.h. Source: dcos-log, api/v1 and api/v2. Each request has one struct journal_reading, which
 * handles a bounded number of lines per loop iteration:
 *
 *   FORTH --> BACK --> TURN --> SEND --limit or end--> DONE
 *                                ^ `--end, following--> WAIT
 *                                `----a file changed-----'
 *
 * FORTH and BACK skip entries. The reader stands between two entries, so TURN takes it to the side
 * from which it reads the first one to send.
 *
 * One inotify descriptor watches all followed files.
 */
#include "roles/log/logs/journal.h"

#include <stdio.h>
#include <sys/inotify.h>
#include <time.h>
#include <zlib.h>

#include "net/limits.h"
#include "roles/log/logs/log_files.h"
#include "roles/log/log_int.h"
#include "roles/log/logs/log_reader.h"
#include "roles/log/node_agent.h"
#include "roles/log/logs/scan.h"
#include "roles/node/machine/components.h"

#define LINES_A_TURN 2000
#define FIELDS_MAX 8

struct journal {
	struct logs *lg;
	struct list readings;
	size_t count;
	struct loop_fd *watch;
	int fd;
};

enum state { READ_FORTH, READ_BACK, READ_TURN, READ_SEND, READ_WAIT, READ_DONE };

/* The state of one request; freed with the request. */
struct journal_reading {
	struct list link;
	struct journal *journal;
	struct http_req *r;
	struct log_reader lines;
	struct loop_timer timer;
	enum state state;
	struct log_ask ask;
	bool foreign;                    /* the requested unit is not one of ours */
	bool plain;                      /* MESSAGE is the verbatim line, with its time */
	bool file;                       /* a sandbox file: event IDs are offsets */
	bool changed;                    /* a file changed while the logs were being read */
	bool started;                    /* the response headers were sent */
	int64_t passed_back, passed_forth;       /* entries skipped, as dcos-log counts them */
	struct log_field task[FIELDS_MAX];       /* fields shared by all lines of a task's output */
	size_t task_count;
	int watches[LOG_READER_TEXTS];   /* inotify watch descriptors; 0: none */
};

/* ---- entries ---- */

static const char *priority_of(struct str line)
{
	switch (scan_severity(line)) {
	case SEVERITY_ERROR: return "3";
	case SEVERITY_WARN: return "4";
	case SEVERITY_DEBUG: return "7";
	default: return "6";
	}
}

/* Strips the leading timestamp of a component's line; entries carry the time separately. */
static struct str without_time(struct str line, int64_t at_us)
{
	int64_t at;
	ssize_t space = str_find(str_head(line, MIN(line.len, (size_t)32)), ' ');
	return space > 0 && scan_time(line, at_us, &at) && line.p[0] >= '0' && line.p[0] <= '9' ? str_from(line, (size_t)space + 1) : line;
}

static size_t fields_of(const struct journal_reading *g, const struct log_line *l, struct log_field out[FIELDS_MAX])
{
	const char *name = l->text->name, *unit = g->plain ? name : unit_of_role(name);
	size_t n = 0;
	out[n++] = (struct log_field){ "MESSAGE", g->plain || g->task_count > 0 ? l->line : without_time(l->line, l->at_us) };
	if (g->task_count > 0) {
		for (size_t i = 0; i < g->task_count; i++)
			out[n++] = g->task[i];
		out[n++] = (struct log_field){ g->file ? "FILE" : "STREAM", str_of(name) };
		return n;
	}
	out[n++] = (struct log_field){ "UNIT", str_of(unit) };
	out[n++] = (struct log_field){ "_SYSTEMD_UNIT", str_of(unit_of_role(name)) };
	out[n++] = (struct log_field){ "SYSLOG_IDENTIFIER", str_of(name) };
	out[n++] = (struct log_field){ "PRIORITY", str_of(priority_of(l->line)) };
	out[n++] = (struct log_field){ "_HOSTNAME", str_of(g->journal->lg->node.hostname) };
	return n;
}

static bool has_value(const struct log_field *fields, size_t count, const struct log_field *want)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(fields[i].name, want->name) == 0)
			return str_eq(fields[i].value, want->value);
	return false;
}

/* Applies the filters as journald does: OR within one field, AND across fields. */
static bool matches(const struct journal_reading *g, const struct log_line *l)
{
	struct log_field fields[FIELDS_MAX];
	size_t count = g->ask.filter_count > 0 ? fields_of(g, l, fields) : 0;
	for (size_t i = 0; i < g->ask.filter_count; i++) {
		bool any = false;
		for (size_t k = 0; k < g->ask.filter_count; k++)
			any |= strcmp(g->ask.filters[k].name, g->ask.filters[i].name) == 0 && has_value(fields, count, &g->ask.filters[k]);
		if (!any)
			return false;
	}
	return true;
}

static void write_json(const struct journal_reading *g, const struct log_line *l, struct buf *out)
{
	struct log_field fields[FIELDS_MAX];
	size_t count = fields_of(g, l, fields);
	struct loop *loop = g->journal->lg->node.loop;
	int64_t now_us = loop_now_us(loop), unix_us = loop_unix_us(loop);
	AUTO_BUF struct buf cursor = BUF_INIT;
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_obj(&w, "fields");
	for (size_t i = 0; i < count; i++)
		jw_strn(&w, fields[i].name, fields[i].value);
	jw_end(&w);
	if (!g->file) {
		log_cursor_write(l, now_us, unix_us, &cursor);
		jw_strn(&w, "cursor", buf_view(&cursor));
		jw_int(&w, "monotonic_timestamp", MAX(now_us - (unix_us - l->at_us), (int64_t)0));
		jw_int(&w, "realtime_timestamp", l->at_us);
	}
	jw_end(&w);
}

static void write_text(const struct journal_reading *g, const struct log_line *l, struct buf *out)
{
	struct log_field fields[FIELDS_MAX];
	char when[32];
	struct tm tm;
	const time_t seconds = l->at_us / SEC;
	if (g->plain) {
		buf_str(out, l->line);
		buf_putc(out, '\n');
		return;
	}
	(void)fields_of(g, l, fields);
	(void)strftime(when, sizeof(when), "%Y-%m-%d %H:%M:%S", localtime_r(&seconds, &tm));
	buf_printf(out, "%s: ", when);
	buf_str(out, fields[0].value);
	buf_putc(out, '\n');
}

static void write_entry(const struct journal_reading *g, const struct log_line *l, struct buf *out)
{
	if (g->ask.form == LOG_AS_TEXT) {
		write_text(g, l, out);
		return;
	}
	if (g->ask.ids && g->file)
		buf_printf(out, "id: %lld\n", (long long)l->end);
	else if (g->ask.ids) {
		buf_puts(out, "id: ");
		log_cursor_write(l, loop_now_us(g->r->loop), loop_unix_us(g->r->loop), out);
		buf_putc(out, '\n');
	}
	buf_puts(out, g->ask.form == LOG_AS_EVENTS ? "data: " : "");
	write_json(g, l, out);
	buf_puts(out, g->ask.form == LOG_AS_EVENTS ? "\n\n" : "\n");
}

/* ---- sending the reply ---- */

/* Drops watch `i`. The inotify watch stays if another reader of the file shares it. */
static void unwatch(struct journal_reading *g, size_t i)
{
	bool shared = false;
	int wd = g->watches[i];
	g->watches[i] = 0;
	list_each(&g->journal->readings, it)
		for (size_t k = 0; k < LOG_READER_TEXTS; k++)
			shared |= list_entry(it, struct journal_reading, link)->watches[k] == wd;
	if (wd > 0 && !shared)
		(void)inotify_rm_watch(g->journal->fd, wd);
}

static void reading_free(struct journal_reading *g)
{
	struct journal *j = g->journal;
	for (size_t i = 0; i < g->lines.count; i++)
		unwatch(g, i);
	list_remove(&g->link);
	j->count--;
	loop_timer_stop(&g->timer);
	journal_ask_fini(&g->ask);
	log_reader_fini(&g->lines);
	free(g);
}

static void on_gone(struct http_req *r) { reading_free(r->user); }

static void start_answer(struct journal_reading *g)
{
	if (g->started)
		return;
	g->started = true;
	journal_set_headers(g->r, &g->ask, g->passed_forth, g->passed_back);
	journal_begin(g->r, &g->ask);
}

static bool send_entry(struct journal_reading *g, const struct log_line *l)
{
	AUTO_BUF struct buf out = BUF_INIT;
	write_entry(g, l, &out);
	start_answer(g);
	g->ask.limit--;
	return journal_send(g->r, &g->ask, buf_view(&out));
}

static void finish(struct journal_reading *g)
{
	struct http_req *r = g->r;
	bool started = g->started, plain = g->plain;
	if (started)
		journal_flush(r, &g->ask);
	else
		journal_set_headers(r, &g->ask, g->passed_forth, g->passed_back);
	r->gone = r->drained = NULL;
	reading_free(g);
	if (started)
		http_stream_end(r);
	else
		http_reply(r, plain ? 200 : 204, "text/plain", STR(""));
}

/*
 * Watches the open files. Called before each wait, because rotation replaces them. Returns whether
 * a watch is new: no event reports what happened to its file before.
 */
static bool watch_files(struct journal_reading *g)
{
	bool added = false;
	for (size_t i = 0; i < g->lines.count; i++) {
		char link[64];
		(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", g->lines.texts[i].fd);
		int wd = g->lines.texts[i].fd >= 0 ? inotify_add_watch(g->journal->fd, link, IN_MODIFY | IN_ATTRIB) : 0;
		added |= wd > 0 && wd != g->watches[i];
		if (wd != g->watches[i])
			unwatch(g, i);
		g->watches[i] = MAX(wd, 0);
	}
	return added;
}

static void step(struct journal_reading *g);
static void on_turn(struct loop_timer *t) { step(container_of(t, struct journal_reading, timer)); }

static void on_silence(struct loop_timer *t)
{
	struct journal_reading *g = container_of(t, struct journal_reading, timer);
	loop_timer_start_lazy(t->loop, t, JOURNAL_PING_US, on_silence);
	if (g->ask.form == LOG_AS_EVENTS)
		(void)http_stream_write(g->r, ": ping\n\n", 8);
}

/* Skips one line towards `wanted` entries. Returns false if the skip is over. */
static bool skip_line(struct journal_reading *g, bool back, uint64_t wanted, int64_t *passed)
{
	struct log_line l;
	if ((*passed >= 0 && (uint64_t)*passed >= wanted) ||
	    !(back ? log_reader_prev : log_reader_next)(&g->lines, &l))
		return false;
	*passed += matches(g, &l);
	return true;
}

static void start_back(struct journal_reading *g)
{
	const struct log_ask *ask = &g->ask;
	g->state = READ_BACK;
	if (ask->cursor.len > 0)
		g->passed_back = -(ask->back > 0);       /* the entry it starts at does not count */
	else if (ask->back > 0 || ask->only_new || (ask->reverse && ask->forth == 0))
		log_reader_to_end(&g->lines);
}

/* Whether the reader has to cross the entry that the skips have reached. */
static bool must_turn(const struct journal_reading *g)
{
	const struct log_ask *ask = &g->ask;
	bool marked = ask->cursor.len > 0, ahead = (ask->back > 0) != ask->reverse;
	bool sent = !marked || g->passed_forth != g->passed_back;
	bool reached = marked ? g->passed_back >= 0 : g->passed_forth + g->passed_back > 0;
	return reached && sent != ahead;
}

/* Advances the state machine. Returns false if it must wait or has finished. */
static bool step_once(struct journal_reading *g)
{
	struct log_line l;
	int64_t turned = 0;
	switch (g->state) {
	case READ_FORTH:
		if (!skip_line(g, false, g->ask.forth, &g->passed_forth))
			start_back(g);
		return true;
	case READ_BACK:
		if (!skip_line(g, true, g->ask.back, &g->passed_back))
			g->state = must_turn(g) ? READ_TURN : READ_SEND;
		return true;
	case READ_TURN:
		if (!skip_line(g, g->ask.back == 0, 1, &turned) || turned > 0)
			g->state = READ_SEND;
		return true;
	case READ_SEND:
		if (g->ask.follows)
			start_answer(g);
		if (g->ask.limit == 0) {
			g->state = READ_DONE;
		} else if ((g->ask.reverse ? log_reader_prev : log_reader_next)(&g->lines, &l)) {
			return !matches(g, &l) || send_entry(g, &l);     /* if full, on_drained resumes */
		} else if (!g->ask.follows) {
			g->state = READ_DONE;
		} else {
			if (!watch_files(g) && !g->changed)
				g->state = READ_WAIT;
			g->changed = false;
			log_reader_again(&g->lines);
		}
		return true;
	case READ_WAIT:
		loop_timer_start_lazy(g->r->loop, &g->timer, JOURNAL_PING_US, on_silence);
		return false;
	case READ_DONE:
		finish(g);
		return false;
	}
	return false;
}

static void step(struct journal_reading *g)
{
	struct loop *loop = g->r->loop;
	g->lines.now_us = loop_unix_us(loop);
	loop_timer_stop(&g->timer);
	for (int i = 0; i < LINES_A_TURN; i++)
		if (!step_once(g))
			return;
	loop_timer_start(loop, &g->timer, 0, on_turn);
}

static void on_drained(struct http_req *r)
{
	struct journal_reading *g = r->user;
	if (g->state == READ_SEND)
		step(g);
}

static void on_changed(struct journal *j, const struct inotify_event *ev)
{
	list_each_safe(&j->readings, it) {
		struct journal_reading *g = list_entry(it, struct journal_reading, link);
		bool own = ev->mask & IN_Q_OVERFLOW;      /* overflow: any file may have changed */
		for (size_t i = 0; i < g->lines.count; i++)
			own |= g->watches[i] == ev->wd;
		if (!own)
			continue;
		g->changed = g->state != READ_WAIT;
		if (g->changed)
			continue;
		g->state = READ_SEND;
		step(g);
	}
}

static void on_inotify(struct loop_fd *w, int events UNUSED)
{
	struct journal *j = loop_fd_arg(w);
	alignas(struct inotify_event) char buf[4096];
	ssize_t n;
	while ((n = read(j->fd, buf, sizeof(buf))) > 0)
		for (char *at = buf; at < buf + n;) {
			const struct inotify_event *ev = (const struct inotify_event *)at;
			at += sizeof(*ev) + ev->len;
			on_changed(j, ev);
		}
}

void journal_rotated(struct journal *j, const char *file)
{
	list_each(&j->readings, it) {
		struct journal_reading *g = list_entry(it, struct journal_reading, link);
		if (g->task_count == 0)
			log_reader_rotated(&g->lines, file);
	}
}

/* ---- requests ---- */

static struct journal_reading *reading_new(struct http_req *r, const char *top)
{
	struct logs *lg = r->arg;
	struct journal *j = lg->journal;
	struct str accept = http_req_header(r, "Accept");
	if (j->count >= LIMIT_LOG_FOLLOWERS) {
		http_set_header(r, "Retry-After", "1");
		http_reply_text(r, 503,
				"this node already serves %d log readers; try again in a moment\n",
				LIMIT_LOG_FOLLOWERS);
		return NULL;
	}
	struct journal_reading *g = xcalloc(1, sizeof(*g));
	*g = (struct journal_reading){ .journal = j, .r = r, .ask.limit = UINT64_MAX };
	g->ask.form = str_starts(accept, STR("text/event-stream")) ? LOG_AS_EVENTS : str_starts(accept, STR("application/json")) ? LOG_AS_JSON : LOG_AS_TEXT;
	log_reader_init(&g->lines, top, loop_unix_us(r->loop));
	list_push(&j->readings, &g->link);
	j->count++;
	return g;
}

static void refuse(struct journal_reading *g, const char *why)
{
	struct http_req *r = g->r;
	reading_free(g);
	http_reply_text(r, 400, "%s\n", why);
}

/* Adds one component's log file to the reader. */
static void add_component(struct logs *lg UNUSED, const char *file, void *arg)
{
	struct journal_reading *g = arg;
	(void)log_reader_add(&g->lines, str_n(file, strlen(file) - strlen(".log")), file);
}

static void add_components(struct journal_reading *g, const char *role)
{
	AUTO_FREE char *file = role ? xasprintf("%s.log", role) : NULL;
	if (file)
		add_component(g->journal->lg, file, g);
	else
		logs_each(g->journal->lg, add_component, g);
}

/* Adds a filter. Unit names are normalized: several DC/OS units can share one role's log. */
static void add_filter(struct journal_reading *g, const char *name, struct str value)
{
	struct log_ask *ask = &g->ask;
	bool as_role = g->plain && strcmp(name, "UNIT") == 0;    /* see fields_of */
	/* The permission for a task's output must not open the journal of the machine. */
	if (g->task_count == 0 && (strcmp(name, "_SYSTEMD_UNIT") == 0 || strcmp(name, "UNIT") == 0)) {
		const char *role = component_role(arena_str(&g->r->arena, value));
		g->foreign |= !role && (!as_role || str_find(value, '.') >= 0);
		value = role ? str_of(as_role ? role : unit_of_role(role)) : value;
	}
	ask->filters[ask->filter_count++] = (struct log_field){ name, value };
}

/* Parses the ?filter= parameters. Returns NULL or an error message. */
static const char *read_filters(struct journal_reading *g)
{
	struct http_req *r = g->r;
	for (size_t i = 0; ; i++) {
		struct str value = http_query_n(r, "filter", i);
		if (!value.p)
			return NULL;
		struct str name = str_cut(&value, ':');
		if (!value.p || str_find(value, ':') >= 0 || i == ARRAY_LEN(g->ask.filters))
			return value.p && i == ARRAY_LEN(g->ask.filters) ? "at most 16 filters are allowed"
									 : "Incorrect filter parameter format, must be ?filter=key:value";
		char *upper = arena_str(&r->arena, name);
		for (char *c = upper; *c; c++) {
			*c = *c >= 'a' && *c <= 'z' ? (char)(*c - 'a' + 'A') : *c;
			if (!(*c >= 'A' && *c <= 'Z') && !(*c >= '0' && *c <= '9') && *c != '_')
				return "Incorrect filter: field names may contain only letters, digits and _";
		}
		add_filter(g, upper, value);
	}
}

static bool read_count(struct http_req *r, const char *name, uint64_t *out)
{
	struct str text = http_query(r, name);
	return text.len == 0 || str_u64(text, out);
}

static void reading_start(struct journal_reading *g)
{
	struct http_req *r = g->r;
	if (g->foreign) {
		struct log_ask ask = g->ask;
		g->ask.gzip = NULL;
		reading_free(g);
		systemd_journal_get(r, &ask);
		return;
	}
	r->user = g;
	r->gone = on_gone;
	r->drained = on_drained;
	g->lines.whole_lines = g->ask.follows;
	step(g);
}

static void place_and_start(struct journal_reading *g)
{
	if (!g->foreign && g->ask.cursor.len > 0 && !log_reader_seek(&g->lines, g->ask.cursor))
		refuse(g, "Incorrect cursor string");
	else
		reading_start(g);
}

/* ---- version 1 ---- */

static const char *read_v1(struct journal_reading *g)
{
	struct http_req *r = g->r;
	struct str cursor = http_query(r, "cursor"), last = http_req_header(r, "Last-Event-ID");
	uint64_t limit = 0, back = 0, forth = 0;
	const char *wrong = read_filters(g);
	if (wrong)
		return wrong;
	if (!read_count(r, "limit", &limit) || !read_count(r, "skip_next", &forth) || !read_count(r, "skip_prev", &back))
		return "limit, skip_next and skip_prev must be numbers";
	g->ask.reverse = http_query_bool(r, "read_reverse", false);
	if (g->ask.follows && (limit > 0 || g->ask.reverse))
		return "Unable to stream events with `limit` or `read_reverse` parameter";
	if (g->ask.follows && last.len > 0) {
		cursor = last;
		back = forth = 0;
	}
	g->ask.limit = limit > 0 ? limit : UINT64_MAX;
	g->ask.cursor = cursor;
	g->ask.back = back;
	g->ask.forth = forth;
	return NULL;
}

static void start_v1(struct journal_reading *g, bool follows, bool download, const char *name)
{
	struct http_req *r = g->r;
	struct str postfix = http_query(r, "postfix");
	g->ask.follows = follows;
	g->ask.ids = follows && g->ask.form == LOG_AS_EVENTS;
	const char *wrong = read_v1(g);
	for (size_t i = 0; i < postfix.len && !wrong; i++)
		if (postfix.p[i] <= ' ' || postfix.p[i] >= 127 || strchr("\";/\\", postfix.p[i]))
			wrong = "postfix must be valid as part of a file name";
	if (wrong) {
		refuse(g, wrong);
		return;
	}
	if (download) {
		g->ask.gzip = xcalloc(1, sizeof(*g->ask.gzip));
		(void)deflateInit2(g->ask.gzip, Z_BEST_SPEED, Z_DEFLATED, 15 + 16, 8, Z_DEFAULT_STRATEGY);
		http_set_header(r, "Content-Disposition", "attachment; filename=%s%s" STR_FMT ".log.gz", name, postfix.len > 0 ? "-" : "",
				STR_ARG(postfix));
	}
	place_and_start(g);
}

static void components_v1(struct http_req *r, bool follows, bool download)
{
	struct logs *lg = r->arg;
	struct journal_reading *g = reading_new(r, lg->config.common.state_dir);
	if (!g)
		return;
	add_components(g, NULL);
	start_v1(g, follows, download, "root-range");
}

static void get_range(struct http_req *r) { components_v1(r, false, false); }
static void get_stream(struct http_req *r) { components_v1(r, true, false); }
static void get_download(struct http_req *r) { components_v1(r, false, true); }

/*
 * "F/executor/E/container/C", optionally with /download. C of a nested container: "PARENT.CHILD".
 */
struct task_path { struct str framework, executor, container; bool download; };

static bool read_task_path(struct str path, struct task_path *out)
{
	struct str *const to[] = { &out->framework, NULL, &out->executor, NULL, &out->container };
	static const char *const words[] = { NULL, "executor", NULL, "container", NULL };
	for (size_t i = 0; i < ARRAY_LEN(to); i++) {
		struct str part = path.p ? str_cut(&path, '/') : str_n(NULL, 0);
		if (part.len == 0 || part.p[0] == '.' || (words[i] && !str_eq_c(part, words[i])))
			return false;
		if (to[i])
			*to[i] = part;
	}
	out->download = str_eq(path, STR("download"));
	return path.len == 0 || out->download;
}

static void task_v1(struct http_req *r, bool follows)
{
	struct logs *lg = r->arg;
	struct task_path p;
	if (!lg->work_dir || !lg->agent_id || !read_task_path(r->params[0], &p)) {
		http_reply_text(r, 404, "this node has no such container; the path is framework/ID/executor/ID/container/ID\n");
		return;
	}
	struct journal_reading *g = reading_new(r, lg->work_dir);
	if (!g)
		return;
	struct str child = p.container, parent = str_cut(&child, '.');
	const char *below = child.p ? arena_printf(&r->arena, "/containers/" STR_FMT, STR_ARG(child)) : "";
	const char *dir = arena_printf(&r->arena, "slaves/%s/frameworks/" STR_FMT "/executors/" STR_FMT "/runs/" STR_FMT "%s", lg->agent_id,
				       STR_ARG(p.framework), STR_ARG(p.executor), STR_ARG(parent), below);
	(void)log_reader_add(&g->lines, STR("STDOUT"), arena_printf(&r->arena, "%s/stdout", dir));
	(void)log_reader_add(&g->lines, STR("STDERR"), arena_printf(&r->arena, "%s/stderr", dir));
	log_times_load(lg->config.common.state_dir, &g->lines.times);
	g->task[g->task_count++] = (struct log_field){ "AGENT_ID", str_of(arena_strdup(&r->arena, lg->agent_id)) };
	g->task[g->task_count++] = (struct log_field){ "FRAMEWORK_ID", p.framework };
	g->task[g->task_count++] = (struct log_field){ "EXECUTOR_ID", p.executor };
	g->task[g->task_count++] = (struct log_field){ "CONTAINER_ID", p.container };
	start_v1(g, follows, p.download && !follows, arena_printf(&r->arena, "task-" STR_FMT, STR_ARG(p.container)));
}

static void task_range(struct http_req *r) { task_v1(r, false); }
static void task_stream(struct http_req *r) { task_v1(r, true); }
static void get_task_range(struct http_req *r) { logs_refresh_agent(r, task_range); }
static void get_task_stream(struct http_req *r) { logs_refresh_agent(r, task_stream); }

/* Finds the IDs that read_task_path takes in "slaves/A/frameworks/F/executors/E/runs/C/…". */
static void ids_of(struct arena *a, const struct log_source *f, const char **executor,
		   const char **container)
{
	struct str rest = str_of(f->path), parts[8];
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		parts[i] = str_cut(&rest, '/');
	*executor = arena_str(a, parts[5]);
	*container = str_eq_c(parts[7], f->container)
		? f->container : arena_printf(a, STR_FMT ".%s", STR_ARG(parts[7]), f->container);
}

/* Lists the values that a field has in this node's task logs. */
static void get_field(struct http_req *r)
{
	struct logs *lg = r->arg;
	struct log_files files = { .arena = &r->arena };
	struct map seen = { .count = 0 };
	static const char *const names[] = { "FRAMEWORK_ID", "AGENT_ID", "EXECUTOR_ID", "CONTAINER_ID", "STREAM" };
	size_t field = 0;
	while (field < ARRAY_LEN(names) && !str_eq_c(r->params[0], names[field]))
		field++;
	if (field == ARRAY_LEN(names)) {
		http_reply_text(r, 400, STR_FMT " is not an allowed field\n", STR_ARG(r->params[0]));
		return;
	}
	if (lg->work_dir)
		log_files_of_tasks(lg->work_dir, 0, &files);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < files.count; i++) {
		const struct log_source *f = &files.rows[i];
		const char *executor, *container;
		ids_of(&r->arena, f, &executor, &container);
		const char *const values[] = { f->framework, lg->agent_id, executor, container, strcmp(f->file, "stderr") == 0 ? "STDERR" : "STDOUT" };
		struct str value = str_of(values[field]);
		if (value.p && !map_put(&seen, value, &files))
			jw_strn(&w, NULL, value);
	}
	jw_end(&w);
	map_fini(&seen);
	if (files.count > 0)
		http_reply_json(r, 200, &out);
	else
		http_reply(r, 204, "text/plain", STR(""));
	buf_fini(&out);
}

/* ---- version 2 ---- */

static const char *read_v2(struct journal_reading *g)
{
	struct http_req *r = g->r;
	struct str cursor = http_query(r, "cursor"), last = http_req_header(r, "Last-Event-ID"), text = http_query(r, "skip");
	uint64_t limit = 0;
	int64_t skip = 0;
	const char *wrong = read_filters(g);
	if (wrong)
		return wrong;
	if (!read_count(r, "limit", &limit) || (text.len > 0 && !str_i64(text, &skip)))
		return "unable to parse limit or skip parameter: not an integer";
	if (last.len > 0) {
		cursor = last;
		skip = 0;
	} else if (str_eq(cursor, STR("BEG")) || str_eq(cursor, STR("END"))) {
		skip = str_eq(cursor, STR("END")) && skip >= 0 ? -1 : skip;
		cursor = STR("");
	}
	g->ask.limit = limit > 0 ? limit : UINT64_MAX;
	g->ask.cursor = cursor;
	g->ask.back = skip < 0 ? -(uint64_t)skip : 0;
	g->ask.forth = skip > 0 ? (uint64_t)skip : 0;
	g->ask.only_new = skip == 0 && str_starts(text, STR("-"));
	return NULL;
}

void journal_of_unit(struct http_req *r, const char *unit)
{
	struct logs *lg = r->arg;
	struct journal_reading *g = reading_new(r, lg->config.common.state_dir);
	const char *role = unit ? component_role(unit) : NULL;
	if (!g)
		return;
	if (role || !unit)
		add_components(g, role);
	g->ask.follows = g->ask.ids = g->ask.form == LOG_AS_EVENTS;
	g->ask.unit = unit;
	const char *wrong = read_v2(g);
	g->foreign |= unit && !role;
	if (wrong)
		refuse(g, wrong);
	else
		place_and_start(g);
}

void journal_lines(struct http_req *r, const char *component, int64_t lines)
{
	struct logs *lg = r->arg;
	struct journal_reading *g = reading_new(r, lg->config.common.state_dir);
	if (!g)
		return;
	add_components(g, component);
	g->plain = true;
	const char *wrong = read_filters(g);
	if (wrong) {
		refuse(g, wrong);
		return;
	}
	g->ask.follows = g->ask.ids = g->ask.form == LOG_AS_EVENTS;
	g->ask.cursor = g->ask.follows ? http_req_header(r, "Last-Event-ID") : str_n(NULL, 0);
	if (g->ask.cursor.len == 0)
		g->ask.cursor = http_query(r, "cursor");
	g->ask.back = g->ask.cursor.len > 0 ? 0 : (uint64_t)lines;
	g->ask.only_new = lines == 0;
	place_and_start(g);
}

void journal_follow_file(struct http_req *r, const char *path, int64_t offset)
{
	static const char *const names[] = { "AGENT_ID", "FRAMEWORK_ID", "EXECUTOR_ID", "CONTAINER_ID" };
	struct logs *lg = r->arg;
	struct journal_reading *g = reading_new(r, lg->work_dir);
	if (!g)
		return;
	(void)log_reader_add(&g->lines, str_from(str_of(path), (size_t)(str_rfind(str_of(path), '/') + 1)), path);
	log_reader_to_end(&g->lines);
	g->lines.texts[0].offset = offset;
	g->ask.follows = g->ask.ids = g->file = true;
	/* slaves/AGENT/frameworks/F/executors/E/runs/C/… */
	struct str rest = str_of(arena_strdup(&r->arena, path));
	for (size_t i = 0; i < ARRAY_LEN(names) && rest.p; i++) {
		(void)str_cut(&rest, '/');
		if (rest.p)
			g->task[g->task_count++] = (struct log_field){ names[i], str_cut(&rest, '/') };
	}
	reading_start(g);
}

const struct route journal_routes[] = {
	/* method path                              handler           permission    body help */
	{ GET, "/v1/range",                         get_range,        "logs:read",  0,   "Entries of this node's components. ?filter=FIELD:VALUE ?cursor= ?skip_prev= ?skip_next= ?limit= ?read_reverse=" },
	{ GET, "/v1/range/download",                get_download,     "logs:read",  0,   "… as a download. ?postfix= extends the file name" },
	{ GET, "/v1/stream",                        get_stream,       "logs:read",  0,   "… as a live stream" },
	{ GET, "/v1/range/framework/{*rest}",       get_task_range,   "task:files", 0,   "Output of a container on this node: framework/ID/executor/ID/container/ID" },
	{ GET, "/v1/stream/framework/{*rest}",      get_task_stream,  "task:files", 0,   "… as a live stream" },
	{ GET, "/v1/fields/{field}",                get_field,        "agent:files", 0,  "Values of FRAMEWORK_ID, AGENT_ID, EXECUTOR_ID, CONTAINER_ID or STREAM" },
	ROUTE_END,
};

/* ---- the journal ---- */

struct journal *journal_new(struct logs *lg)
{
	struct journal *j = xcalloc(1, sizeof(*j));
	j->lg = lg;
	list_init(&j->readings);
	j->fd = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	if (j->fd >= 0)
		j->watch = loop_fd_new(lg->node.loop, j->fd, LOOP_READ, on_inotify, j);
	return j;
}

void journal_free(struct journal *j)
{
	if (!j)
		return;
	loop_fd_free(j->watch);
	if (j->fd >= 0)
		(void)close(j->fd);
	free(j);
}
