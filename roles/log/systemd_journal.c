/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves entries of systemd's journal. journalctl prints them as JSON lines, which are converted
 * and streamed to the client. It is terminated when the client disconnects or the limit is reached.
 *
 * journalctl cannot skip backward from a cursor. A first run in reverse finds the entry at which
 * the second run starts.
 */
#include <fcntl.h>
#include <signal.h>
#include <time.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/log/journal.h"
#include "roles/log/log_int.h"

#define PIECE_BYTES 65536
#define ARGS_MAX 64

struct journal_printer {
	struct http_req *r;
	struct log_ask ask;
	struct child child;
	struct loop_fd *out;
	int fd;
	struct buf text;                 /* output that is not yet a complete line */
	bool started;
	bool seeks;                      /* the first of two runs */
	struct buf passed;               /* the cursor of the last entry that it skipped */
};

static void on_exited(struct child *c, int wait_status UNUSED) { c->pid = 0; }      /* output may remain in the pipe */

static void printer_free(struct journal_printer *p)
{
	if (p->child.pid > 0) {
		(void)kill(p->child.pid, SIGTERM);
		child_forget(&p->child);
	}
	loop_fd_free(p->out);
	(void)close(p->fd);
	buf_fini(&p->text);
	buf_fini(&p->passed);
	free(p);
}

static void on_gone(struct http_req *r) { printer_free(r->user); }

static void on_drained(struct http_req *r)
{
	struct journal_printer *p = r->user;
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

static void start_answer(struct journal_printer *p)
{
	static const char *const types[] = { "text/plain", "application/json", "text/event-stream" };
	if (p->started)
		return;
	p->started = true;
	http_set_header(p->r, "Cache-Control", "no-cache");
	http_set_header(p->r, "Access-Control-Allow-Origin", "*");
	if (p->ask.follows)
		http_set_header(p->r, "X-Accel-Buffering", "no");
	http_stream_start(p->r, 200, types[p->ask.form], -1);
}

enum journal_run { RUN_AFTER_CURSOR, RUN_SEEK, RUN_AT_CURSOR };
static void run(struct http_req *r, const struct log_ask *ask, enum journal_run how);

static void finish_seek(struct journal_printer *p)
{
	struct http_req *r = p->r;
	struct log_ask ask = p->ask;
	if (p->passed.len > 0)
		ask.cursor = str_of(arena_str(&r->arena, buf_view(&p->passed)));
	ask.back = 0;
	r->gone = r->drained = NULL;
	printer_free(p);
	run(r, &ask, RUN_AT_CURSOR);
}

static void finish(struct journal_printer *p)
{
	struct http_req *r = p->r;
	bool started = p->started;
	r->gone = r->drained = NULL;
	printer_free(p);
	if (started)
		http_stream_end(r);
	else
		http_reply(r, 204, "text/plain", STR(""));
}

static void pass_entry(struct journal_printer *p, yyjson_val *entry)
{
	if (p->ask.back == 0)
		return;
	p->ask.back--;
	buf_drop(&p->passed, p->passed.len);
	buf_puts(&p->passed, json_str(entry, "__CURSOR", ""));
}

/* Sends the complete lines received so far. Returns false if the send buffer is full. */
static bool send_entries(struct journal_printer *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct str rest = buf_view(&p->text);
	for (ssize_t at; p->ask.limit > 0 && (at = str_find(rest, '\n')) >= 0; rest = str_from(rest, (size_t)at + 1)) {
		AUTO_JSON yyjson_doc *doc = yyjson_read(rest.p, (size_t)at, 0);
		if (!doc)
			continue;
		if (p->seeks) {
			pass_entry(p, yyjson_doc_get_root(doc));
			continue;
		}
		if (p->ask.forth > 1) {
			p->ask.forth--;
			continue;
		}
		write_entry(p, yyjson_doc_get_root(doc), &out);
		p->ask.limit--;
	}
	buf_drop(&p->text, p->text.len - rest.len);
	if (out.len == 0)
		return true;
	start_answer(p);
	return http_stream_write(p->r, out.data, out.len);
}

static void on_output(struct loop_fd *w, int events UNUSED)
{
	struct journal_printer *p = loop_fd_arg(w);
	uint8_t *room = buf_room(&p->text, PIECE_BYTES);
	ssize_t n = room ? read(p->fd, room, PIECE_BYTES) : 0;
	if (n < 0)
		return;
	buf_grew(&p->text, (size_t)n);
	bool space = send_entries(p);
	if (p->seeks && (n == 0 || p->ask.back == 0))
		finish_seek(p);
	else if (n == 0 || p->ask.limit == 0)
		finish(p);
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

static void build_args(struct args *a, const struct log_ask *ask, enum journal_run how)
{
	bool seeks = how == RUN_SEEK, follows = ask->follows && !seeks;
	add(a, "journalctl");
	add(a, "--output=json");
	add(a, "--all");
	add(a, "--quiet");
	add(a, "--no-pager");
	if (ask->reverse || seeks)
		add(a, "--reverse");
	if (follows)
		add(a, "--follow");
	if (ask->cursor.len > 0)
		add(a, arena_printf(a->arena, "--%scursor=" STR_FMT, how == RUN_AT_CURSOR ? "" : "after-",
				    STR_ARG(ask->cursor)));
	if (ask->back > 0 && ask->cursor.len == 0)
		add(a, arena_printf(a->arena, "--lines=%llu", (unsigned long long)MIN(ask->back, (uint64_t)INT32_MAX)));
	else if (follows)
		add(a, "--lines=all");
	add_matches(a, ask, "_SYSTEMD_UNIT");
	if (ask->unit) {
		add(a, "+");
		add_matches(a, ask, "UNIT");
	}
}

static void run(struct http_req *r, const struct log_ask *ask, enum journal_run how)
{
	AUTO_FREE char *program = file_program("journalctl");
	struct args args = { .arena = &r->arena };
	struct err e = { 0 };
	int out[2];
	if (!program) {
		http_reply_message(r, 404, "no such component logs on this node, and journalctl is not installed");
		return;
	}
	if (pipe2(out, O_CLOEXEC) != 0) {
		(void)err_sys(&e, "make a pipe for journalctl");
		http_reply_err(r, &e);
		return;
	}
	build_args(&args, ask, how);
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.path = program;
	spec.argv = args.v;
	spec.stdout_fd = out[1];
	spec.pdeathsig = SIGTERM;
	struct journal_printer *p = xcalloc(1, sizeof(*p));
	*p = (struct journal_printer){ .r = r, .ask = *ask, .fd = out[0], .text = BUF_INIT,
				       .seeks = how == RUN_SEEK, .passed = BUF_INIT };
	int rc = child_start(r->loop, &p->child, &spec, on_exited, &e);
	(void)close(out[1]);
	if (rc != 0) {
		printer_free(p);
		http_reply_err(r, &e);
		return;
	}
	(void)fcntl(p->fd, F_SETFL, O_NONBLOCK);
	p->out = loop_fd_new(r->loop, p->fd, LOOP_READ, on_output, p);
	r->user = p;
	r->gone = on_gone;
	r->drained = on_drained;
	if (ask->follows && !p->seeks)
		start_answer(p);
}

void systemd_journal_get(struct http_req *r, const struct log_ask *ask)
{
	bool seeks = ask->back > 0 && (ask->cursor.len > 0 || ask->reverse);
	run(r, ask, seeks ? RUN_SEEK : RUN_AFTER_CURSOR);
}
