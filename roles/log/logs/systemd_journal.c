/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves entries of systemd's journal. journalctl prints them as JSON lines, which are converted
 * and streamed to the client. It is terminated when the client disconnects or the limit is reached.
 *
 * journalctl cannot skip from a cursor, so it runs once for each skip and once more for the reply.
 * Each run starts at the entry that the one before has reached.
 */
#include <fcntl.h>
#include <signal.h>
#include <time.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/log/logs/journal.h"
#include "roles/log/log_int.h"

#define PIECE_BYTES 65536
#define ARGS_MAX 64

enum journal_run { RUN_FORTH, RUN_BACK, RUN_SEND };

/* The state of one request; freed with the request. */
struct journal_printer {
	struct http_req *r;
	struct log_ask ask;
	enum journal_run run;
	struct child child;
	struct loop_fd *out;             /* NULL after the end of the output */
	int fd;
	struct buf text;                 /* output that is not yet a complete line */
	struct buf at;                   /* the cursor of the entry that the skips have reached */
	int64_t passed[RUN_SEND];        /* entries skipped by each run */
	struct loop_timer ping;
	bool started, failed;
};

static void stop_run(struct journal_printer *p)
{
	if (p->child.pid > 0) {
		(void)kill(p->child.pid, SIGTERM);
		child_forget(&p->child);
	}
	p->child.pid = 0;
	loop_fd_free(MOVE(p->out));
	if (p->fd >= 0)
		(void)close(MOVE_FD(p->fd));
	buf_reset(&p->text);
}

static void printer_free(struct journal_printer *p)
{
	p->r->gone = p->r->drained = NULL;
	stop_run(p);
	loop_timer_stop(&p->ping);
	buf_fini(&p->text);
	buf_fini(&p->at);
	journal_ask_fini(&p->ask);
	free(p);
}

static void on_gone(struct http_req *r) { printer_free(r->user); }

static void on_drained(struct http_req *r)
{
	struct journal_printer *p = r->user;
	if (p->out)
		loop_fd_set(p->out, LOOP_READ);
}

/* ---- entries ---- */

/*
 * Appends a field's value. journalctl prints text with control characters or invalid UTF-8 as an
 * array of bytes, and a repeated field as an array of values, of which dcos-log keeps the last.
 */
static void put_value(struct buf *out, yyjson_val *v)
{
	yyjson_val *byte;
	size_t i, n;
	if (yyjson_is_arr(v) && !yyjson_is_num(yyjson_arr_get_last(v)))
		v = yyjson_arr_get_last(v);
	if (yyjson_is_str(v))
		buf_append(out, yyjson_get_str(v), yyjson_get_len(v));
	yyjson_arr_foreach(v, i, n, byte)
		buf_putc(out, (char)yyjson_get_int(byte));
}

static void write_value(struct jw *w, const char *name, yyjson_val *v)
{
	AUTO_BUF struct buf text = BUF_INIT;
	put_value(&text, v);
	jw_strn(w, name, str_n(buf_cstr(&text), text.len));
}

static int64_t number(yyjson_val *entry, const char *name)
{
	int64_t n = 0;
	(void)str_i64(str_of(json_str(entry, name, "0")), &n);
	return n;
}

static void write_json(yyjson_val *entry, struct buf *out)
{
	struct jw w = jw_start(out);
	yyjson_val *key, *value;
	size_t i, n;
	jw_obj(&w, NULL);
	jw_obj(&w, "fields");
	yyjson_obj_foreach(entry, i, n, key, value)
		if (!cstr_starts(yyjson_get_str(key), "__"))
			write_value(&w, yyjson_get_str(key), value);
	jw_end(&w);
	jw_str(&w, "cursor", json_str(entry, "__CURSOR", ""));
	jw_int(&w, "monotonic_timestamp", number(entry, "__MONOTONIC_TIMESTAMP"));
	jw_int(&w, "realtime_timestamp", number(entry, "__REALTIME_TIMESTAMP"));
	jw_end(&w);
}

static void write_entry(const struct journal_printer *p, yyjson_val *entry, struct buf *out)
{
	char when[32];
	struct tm tm;
	const time_t seconds = number(entry, "__REALTIME_TIMESTAMP") / SEC;
	if (p->ask.form == LOG_AS_TEXT) {
		(void)strftime(when, sizeof(when), "%Y-%m-%d %H:%M:%S", localtime_r(&seconds, &tm));
		buf_printf(out, "%s: ", when);
		put_value(out, json_at(entry, "MESSAGE"));
		buf_putc(out, '\n');
		return;
	}
	if (p->ask.ids)
		buf_printf(out, "id: %s\n", json_str(entry, "__CURSOR", ""));
	buf_puts(out, p->ask.form == LOG_AS_EVENTS ? "data: " : "");
	write_json(entry, out);
	buf_puts(out, p->ask.form == LOG_AS_EVENTS ? "\n\n" : "\n");
}

/* ---- sending the reply ---- */

static void on_ping(struct loop_timer *t)
{
	struct journal_printer *p = container_of(t, struct journal_printer, ping);
	loop_timer_start_lazy(t->loop, t, JOURNAL_PING_US, on_ping);
	(void)http_stream_write(p->r, ": ping\n\n", 8);
}

static void start_answer(struct journal_printer *p)
{
	if (p->started)
		return;
	p->started = true;
	journal_set_headers(p->r, &p->ask, p->passed[RUN_FORTH], p->passed[RUN_BACK]);
	journal_begin(p->r, &p->ask);
	if (p->ask.ids)
		loop_timer_start_lazy(p->r->loop, &p->ping, JOURNAL_PING_US, on_ping);
}

static void finish(struct journal_printer *p)
{
	struct http_req *r = p->r;
	bool started = p->started, failed = p->failed, marked = p->ask.cursor.len > 0;
	if (started)
		journal_flush(r, &p->ask);
	else
		journal_set_headers(r, &p->ask, p->passed[RUN_FORTH], p->passed[RUN_BACK]);
	printer_free(p);
	if (started)
		http_stream_end(r);
	else if (failed)
		http_reply_message(r, marked ? 400 : 500, "journalctl failed; check the cursor, the "
				   "filters, and that the log role may read the journal");
	else
		http_reply(r, 204, "text/plain", STR(""));
}

/* Whether this run needs more entries. */
static bool wants_more(const struct journal_printer *p)
{
	if (p->run == RUN_SEND)
		return p->ask.limit > 0;
	return (uint64_t)p->passed[p->run] < (p->run == RUN_BACK ? p->ask.back : p->ask.forth);
}

/* A skip does not count the entry it starts at. A reply does not start with the client's own. */
static void take_entry(struct journal_printer *p, yyjson_val *entry, struct buf *out)
{
	struct str cursor = str_of(json_str(entry, "__CURSOR", ""));
	if (str_eq(cursor, buf_view(&p->at)) && (p->run != RUN_SEND || str_eq(cursor, p->ask.cursor)))
		return;
	if (p->run == RUN_SEND) {
		write_entry(p, entry, out);
		p->ask.limit--;
		return;
	}
	p->passed[p->run]++;
	buf_reset(&p->at);
	buf_str(&p->at, cursor);
}

/* Takes the complete lines received so far. Returns false if the send buffer is full. */
static bool take_entries(struct journal_printer *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct str rest = buf_view(&p->text);
	while (wants_more(p) && str_find(rest, '\n') >= 0) {
		struct str line = str_cut(&rest, '\n');
		AUTO_JSON yyjson_doc *doc = yyjson_read(line.p, line.len, 0);
		if (doc)
			take_entry(p, yyjson_doc_get_root(doc), &out);
	}
	buf_drop(&p->text, p->text.len - rest.len);
	if (out.len == 0)
		return true;
	start_answer(p);
	return journal_send(p->r, &p->ask, buf_view(&out));
}

static void start_run(struct journal_printer *p, enum journal_run run);

static void end_run(struct journal_printer *p)
{
	stop_run(p);
	if (p->run == RUN_SEND || p->failed)
		finish(p);
	else
		start_run(p, p->run == RUN_FORTH && p->ask.back > 0 ? RUN_BACK : RUN_SEND);
}

/* Output may remain in the pipe. */
static void on_exited(struct child *c, int wait_status)
{
	struct journal_printer *p = container_of(c, struct journal_printer, child);
	c->pid = 0;
	p->failed = wait_status != 0;
	if (!p->out)
		end_run(p);
}

static void on_output(struct loop_fd *w, int events UNUSED)
{
	struct journal_printer *p = loop_fd_arg(w);
	uint8_t *room = buf_room(&p->text, PIECE_BYTES);
	ssize_t n = room ? read(p->fd, room, PIECE_BYTES) : 0;
	if (n < 0)
		return;
	buf_grew(&p->text, (size_t)n);
	bool space = take_entries(p);
	if (n > 0 ? !wants_more(p) : !room || p->child.pid == 0)
		end_run(p);
	else if (n == 0)
		loop_fd_free(MOVE(p->out));      /* on_exited continues */
	else if (!space)
		loop_fd_set(w, 0);
}

/* ---- running journalctl ---- */

struct args { struct arena *arena; char *v[ARGS_MAX + 1]; size_t count; };

static void add(struct args *a, char *arg)
{
	if (a->count < ARGS_MAX)
		a->v[a->count++] = arg;
}

/*
 * Adds NAME=VALUE matches; they start with a letter or '_', so they cannot be options. The caller
 * ORs the unit's own entries with systemd's entries about it.
 */
static void add_matches(struct args *a, const struct log_ask *ask, const char *unit_field)
{
	if (ask->unit)
		add(a, arena_printf(a->arena, "%s=%s", unit_field, ask->unit));
	for (size_t i = 0; i < ask->filter_count; i++)
		add(a, arena_printf(a->arena, "%s=" STR_FMT, ask->filters[i].name, STR_ARG(ask->filters[i].value)));
}

static void build_args(struct args *a, const struct journal_printer *p)
{
	const struct log_ask *ask = &p->ask;
	add(a, "journalctl");
	add(a, "--output=json");
	add(a, "--all");
	add(a, "--quiet");
	add(a, "--no-pager");
	if (p->run == RUN_BACK || (p->run == RUN_SEND && ask->reverse))
		add(a, "--reverse");
	if (p->run == RUN_SEND && ask->follows)
		add(a, "--follow");
	if (ask->only_new && p->at.len == 0)
		add(a, "--lines=0");
	else if (p->run == RUN_SEND && ask->follows)
		add(a, "--lines=all");
	/* --after-cursor would drop an entry if that of the cursor is gone. */
	if (p->at.len > 0)
		add(a, arena_printf(a->arena, "--cursor=" STR_FMT, STR_ARG(buf_view(&p->at))));
	add_matches(a, ask, "_SYSTEMD_UNIT");
	if (ask->unit) {
		add(a, "+");
		add_matches(a, ask, "UNIT");
	}
}

static int start_journalctl(struct journal_printer *p, struct err *e)
{
	AUTO_FREE char *program = file_program("journalctl");
	struct args args = { .arena = &p->r->arena };
	int out[2];
	if (!program)
		return err_set(e, E_NOTFOUND,
			       "no such component logs on this node, and journalctl is not installed");
	if (pipe2(out, O_CLOEXEC) != 0)
		return err_sys(e, "make a pipe for journalctl");
	AUTO_FD int input = out[1];
	p->fd = out[0];
	build_args(&args, p);
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.path = program;
	spec.argv = args.v;
	spec.stdout_fd = input;
	spec.pdeathsig = SIGTERM;
	return child_start(p->r->loop, &p->child, &spec, on_exited, e);
}

static void start_run(struct journal_printer *p, enum journal_run run)
{
	struct http_req *r = p->r;
	struct err e = { 0 };
	p->run = run;
	if (run == RUN_BACK && p->ask.cursor.len == 0)
		buf_reset(&p->at);               /* from the end */
	if (start_journalctl(p, &e) != 0) {
		printer_free(p);
		http_reply_err(r, &e);
		return;
	}
	(void)fcntl(p->fd, F_SETFL, O_NONBLOCK);
	p->out = loop_fd_new(r->loop, p->fd, LOOP_READ, on_output, p);
	if (run == RUN_SEND && p->ask.follows)
		start_answer(p);
}

void systemd_journal_get(struct http_req *r, const struct log_ask *ask)
{
	struct journal_printer *p = xcalloc(1, sizeof(*p));
	*p = (struct journal_printer){ .r = r, .ask = *ask, .fd = -1, .text = BUF_INIT, .at = BUF_INIT };
	buf_str(&p->at, ask->cursor);
	r->user = p;
	r->gone = on_gone;
	r->drained = on_drained;
	/* A stream sends its status at once, so a skip of no entries tries its cursor first. */
	bool forth = ask->forth > 0 || (ask->follows && ask->cursor.len > 0);
	start_run(p, forth ? RUN_FORTH : ask->back > 0 ? RUN_BACK : RUN_SEND);
}
