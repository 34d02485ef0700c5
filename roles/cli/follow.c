/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See follow.h. Agents answer a long poll as soon as a file grows. Marathon's events signal new and
 * ended tasks; the state is also polled, for other frameworks. Callbacks only record what happened,
 * and step() acts on it.
 */
#include "roles/cli/follow.h"

#include <stdio.h>

#include "net/base/array.h"
#include "net/base/time.h"
#include "net/http/sse.h"
#include "roles/cli/marathon.h"

#define POLL_EVERY_US (2 * SEC)          /* for a reader's own sources */
#define LOOK_EVERY_US (5 * SEC)          /* state polling interval without events */
#define SETTLE_US (200 * MSEC)           /* coalesces a burst of events into one poll */
#define WAIT_SECONDS 10                  /* duration of one long poll */
#define ANSWER_US ((WAIT_SECONDS + 5) * SEC) /* after this, assume that the proxy is unreachable */
#define RETRY_US SEC
#define GIVE_UP_US (30 * SEC)            /* enough for a master or agent to return */
#define REFUSED_US (2 * SEC)             /* nodes may disagree about rights for a second */
#define MISSED_MAX 3                     /* polls until a missing task counts as gone */
#define LINE_BYTES_MAX (64 * 1024)       /* longer lines are printed in pieces */

/* ---- sources ---- */

struct source *source_new(struct sources *all, const struct task_ref *t)
{
	struct source *s = xcalloc(1, sizeof(*s));
	*s = (struct source){
		.id = xstrdup(t->id), .agent_id = xstrdup(t->agent_id), .path = cli_task_sandbox_path(t, all->file),
		.completed = t->completed, .held = BUF_INIT, .answer = BUF_INIT, .all = all,
	};
	return s;
}

void source_free(struct source *s)
{
	free(s->id);
	free(s->agent_id);
	free(s->path);
	free(s->file);
	free(s->stream.path);
	buf_fini(&s->answer);
	buf_fini(&s->held);
	free(s);
}

void sources_add(struct sources *all, struct source *s)
{
	ARRAY_GROW_ONE(all->rows, all->count);
	all->rows[all->count++] = s;
}

void sources_add_task(struct sources *all, const struct task_ref *t)
{
	if (all->reader && all->reader->wants && !all->reader->wants(all->reader->arg, t->id))
		return;
	sources_add(all, source_new(all, t));
	if (!all->reader)
		return;
	struct source *errors = source_new(all, t);
	free(errors->path);
	errors->path = cli_task_sandbox_path(t, "stderr");
	sources_add(all, errors);
}

void sources_fini(struct sources *all)
{
	for (size_t i = 0; i < all->count; i++)
		source_free(all->rows[i]);
	free(all->rows);
	*all = (struct sources){ 0 };
}

char *source_url(const struct source *s) { return cli_files_url(s->agent_id, "read", s->path); }

/* Updates the file position from a response. */
static void take_place(struct source *s, yyjson_val *answer)
{
	const char *file = json_str(answer, "file", NULL);
	s->end = json_int(answer, "next", s->end);
	if (!file)
		return;
	free(s->file);
	s->file = xstrdup(file);
}

int source_seek(struct cli *c, struct source *s, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *url = source_url(s);
	AUTO_FREE char *ask = xasprintf("%s&offset=-1&follow=0", url);
	int rc = client_get(c, ask, &a, e);
	if (rc == 0)
		take_place(s, answer_json(&a));
	return rc;
}

static size_t live(const struct sources *all)
{
	size_t n = 0;
	for (size_t i = 0; i < all->count; i++)
		n += !all->rows[i]->over;
	return n;
}

void source_header(struct sources *all, const struct source *s)
{
	if (all->last != s && (all->last || live(all) > 1))
		printf("%s===> task:%s:%s <===\n", !all->last || all->line_ended ? "" : "\n", s->id, all->file);
	all->last = s;
}

void source_print(struct sources *all, struct source *s, bool all_of_it)
{
	ssize_t newline = str_rfind(buf_view(&s->held), '\n');
	size_t len = all_of_it || s->held.len > LINE_BYTES_MAX ? s->held.len : (size_t)(newline + 1);
	if (len == 0)
		return;
	if (all->reader) {
		all->reader->print(all->reader->arg, s, str_head(buf_view(&s->held), len));
	} else {
		source_header(all, s);
		(void)fwrite(s->held.data, 1, len, stdout);
	}
	(void)fflush(stdout);
	all->line_ended = s->held.data[len - 1] == '\n';
	buf_drop(&s->held, len);
}

/* ---- streams ---- */

static void on_piece(struct client_stream *stream, struct str piece)
{
	struct source *s = stream->arg;
	buf_str(&s->answer, piece);
}

/* Discards a partial response and repeats the request. */
static char *on_broken(struct client_stream *stream)
{
	struct source *s = stream->arg;
	buf_reset(&s->answer);
	return xstrdup(stream->path);
}

/* Requests the next data, without waiting if the task has ended. */
static void ask(struct source *s)
{
	AUTO_FREE char *url = source_url(s);
	free(s->stream.path);
	buf_reset(&s->answer);
	s->stream = (struct client_stream){ .piece = on_piece, .timeout_us = ANSWER_US, .resume = on_broken, .arg = s };
	s->stream.path = xasprintf("%s&offset=%lld&follow=%d%s%s", url, (long long)s->end, s->gone ? 0 : WAIT_SECONDS,
				   s->file ? "&file=" : "", s->file ? s->file : "");
	client_streams_add(s->all->streams, &s->stream);
}

static void source_end(struct source *s)
{
	client_streams_drop(s->all->streams, &s->stream);
	source_print(s->all, s, true);
	s->over = true;
}

/*
 * Prints a response: only whole lines if several tasks are live, else everything, so that prompts
 * appear at once. Returns the number of bytes received.
 */
static size_t take_answer(struct source *s)
{
	AUTO_JSON yyjson_doc *doc = yyjson_read(buf_cstr(&s->answer), s->answer.len, 0);
	yyjson_val *root = doc ? yyjson_doc_get_root(doc) : NULL, *data = json_at(root, "data");
	size_t len = yyjson_get_len(data);
	take_place(s, root);
	buf_append(&s->held, yyjson_get_str(data), len);
	source_print(s->all, s, live(s->all) == 1);
	if (ferror(stdout))
		s->all->cli->interrupted = true;       /* stdout was closed */
	return len;
}

static bool is_refusal(int code) { return code == E_UNAUTHORIZED || code == E_DENIED; }

/* Whether the requests have failed for long enough to give up. */
static bool is_hopeless(const struct source *s, int64_t now)
{
	if (s->stream.err.code == E_NOTFOUND)
		return false;            /* there is no sandbox while the image is being pulled */
	bool revoked = s->stream.err.code == E_DENIED && s->file;      /* it could be read before */
	return now - s->failed_us > (revoked ? REFUSED_US : GIVE_UP_US);
}

/* Handles a finished or failed request. Returns true if a refusal has ended the source. */
static bool source_step(struct source *s, int64_t now)
{
	if (s->stream.err.code == 0) {
		s->failed_us = 0;
		if (take_answer(s) == 0 && s->gone)
			source_end(s);
		else
			ask(s);
		return false;
	}
	if (s->failed_us == 0)
		s->failed_us = now;
	if (s->gone || is_hopeless(s, now)) {
		source_end(s);
		bool refused = !s->gone && is_refusal(s->stream.err.code);
		bool ends_command = refused && live(s->all) == 0;      /* which prints the reason */
		if (!s->gone && !ends_command)
			(void)fprintf(stderr, "stopped following task %s: %s\n", s->id, s->stream.err.text);
		return refused;
	}
	if (now >= s->retry_us) {
		s->retry_us = now + RETRY_US;
		ask(s);
	}
	return false;
}

/* ---- new and ended tasks ---- */

struct follow_watch {
	struct sources *all;
	struct client_stream stream;
	struct sse_reader events;
	bool dirty;                      /* an event concerned a matching task */
	bool waits;                      /* no task is left, but another is expected */
	int64_t look_at_us, wake_us;     /* next state poll; next step() */
	int64_t poll_at_us;
	bool look_refused;               /* the last poll was refused */
	struct err refusal;              /* the command's result */
};

/* Marathon's status_update_event: {"taskId": …}. */
static void on_events(struct client_stream *stream, struct str piece)
{
	struct follow_watch *w = stream->arg;
	struct sse_event ev;
	struct err e = { 0 };
	sse_reader_push(&w->events, piece);
	while (sse_reader_next(&w->events, &ev, &e) == 1) {
		AUTO_JSON yyjson_doc *doc = yyjson_read(ev.data.p, ev.data.len, 0);
		const char *task = doc ? json_str(yyjson_doc_get_root(doc), "taskId", NULL) : NULL;
		if (!task || !cli_task_matches(w->all->filter, task))
			continue;
		w->dirty = true;
		client_streams_wake(w->all->streams);
	}
}

static struct source *source_find(const struct sources *all, const char *id)
{
	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->rows[i]->id, id) == 0)
			return all->rows[i];
	return NULL;
}

static void say_end(const struct source *s, const struct tasks *t)
{
	yyjson_val *task = cli_tasks_find(t, s->id), *statuses = json_at(task, "statuses");
	const char *why = json_str(yyjson_arr_get_last(statuses), "message", "");
	(void)fprintf(stderr, "task %s ended: %s%s%s%s\n", s->id, json_str(task, "state", "it is no longer known"), why[0] ? " (" : "", why,
		      why[0] ? ")" : "");
}

/* Polls the state for ended and new tasks. A failed poll changes nothing. */
static int look_at_tasks(struct sources *all, struct err *e)
{
	AUTO_TASKS struct tasks t = { 0 };
	int rc = cli_tasks_load(all->cli, all->filter, &t, e);
	if (rc != 0)
		return rc;
	for (size_t i = 0; i < all->count; i++) {
		struct source *s = all->rows[i];
		bool runs = false;
		for (size_t j = 0; j < t.count; j++)
			runs = runs || (!t.rows[j].completed && strcmp(t.rows[j].id, s->id) == 0);
		s->missed = runs ? 0 : s->missed + 1;
		/* A new leader may not know the task yet, so only a reported end counts at once. */
		if (s->gone || runs || (s->missed < MISSED_MAX && !cli_tasks_find(&t, s->id)))
			continue;
		s->gone = true;
		if (!s->completed && !all->reader)
			say_end(s, &t);
		client_streams_drop(all->streams, &s->stream);     /* stop the long poll and read the rest */
		ask(s);
	}
	for (size_t j = 0; j < t.count; j++) {
		if (t.rows[j].completed || source_find(all, t.rows[j].id))
			continue;
		size_t added = all->count;
		sources_add_task(all, &t.rows[j]);
		while (added < all->count)
			ask(all->rows[added++]);
	}
	return 0;
}

/* Whether Marathon will start another task for one of these tasks' apps. If not, `e` may say why. */
static bool more_will_come(struct sources *all, struct err *e)
{
	for (size_t i = 0; i < all->count; i++) {
		AUTO_ANSWER struct answer a = { 0 };
		if (all->filter && strcmp(all->filter, all->rows[i]->id) == 0)
			return false;                   /* only this task was requested */
		AUTO_FREE char *app = cli_task_app_id(all->rows[i]->id);
		AUTO_FREE char *path = marathon_path("/v2/apps", app, "");
		if (client_get(all->cli, path, &a, e) == 0 &&
		    json_int(answer_json(&a), "app.tasksWanted", json_int(answer_json(&a), "app.instances", 0)) > 0)
			return true;
	}
	return false;
}

/* Polls the state. Returns false if it is refused twice in a row. */
static bool look(struct follow_watch *w, int64_t now)
{
	struct err e = { 0 };
	int rc = look_at_tasks(w->all, &e);
	/* The state omits what the user may not see, so only Marathon tells of a lost grant. */
	if (rc == 0 && w->waits && live(w->all) == 0 && !more_will_come(w->all, &e))
		rc = e.code;
	if (is_refusal(rc) && w->look_refused) {
		w->refusal = e;
		return false;
	}
	w->look_refused = is_refusal(rc);
	w->look_at_us = now + (w->look_refused ? REFUSED_US : LOOK_EVERY_US);
	return true;
}

static void poll_reader(struct follow_watch *w, int64_t now)
{
	if (now >= w->poll_at_us) {
		w->all->reader->poll(w->all->reader->arg);
		w->poll_at_us = time_now_us() + POLL_EVERY_US;
	}
	w->wake_us = MIN(w->wake_us, w->poll_at_us);
}

/* Handles streams, events and timers once. Returns false if nothing is left to wait for. */
static bool step(struct follow_watch *w)
{
	struct sources *all = w->all;
	int64_t now = time_now_us();
	if (w->dirty)
		w->look_at_us = MIN(w->look_at_us, now + SETTLE_US);
	w->dirty = false;
	if (now >= w->look_at_us && !look(w, now))
		return false;
	w->wake_us = w->look_at_us;
	if (all->reader && all->reader->poll)
		poll_reader(w, now);
	for (size_t i = 0; i < all->count; i++) {
		struct source *s = all->rows[i];
		if (s->over || !s->stream.ended)
			continue;
		/* The poll decides about a login, because it can renew root's local one. */
		if (s->stream.err.code == E_UNAUTHORIZED && s->failed_us == 0 && !w->look_refused)
			w->look_at_us = w->wake_us = now;
		if (source_step(s, now)) {
			w->refusal = s->stream.err;
			if (live(all) == 0)
				return false;
		}
		if (!s->over && s->stream.ended)
			w->wake_us = now + SETTLE_US;
	}
	if (live(all) > 0) {
		w->waits = false;
		return true;
	}
	if (!w->waits && !more_will_come(all, &(struct err){ 0 }))
		return false;
	if (!w->waits)
		(void)fputs("no matching task is running; waiting for the next\n", stderr);
	w->waits = true;
	return true;
}

static char *events_path(struct client_stream *stream UNUSED) { return xstrdup(MARATHON "/v2/events?event_type=status_update_event"); }

int follow_sources(struct sources *all, struct err *e)
{
	/* The first poll is early: a task may end before the stream of events has begun. */
	struct follow_watch w = { .all = all, .look_at_us = time_now_us() + SETTLE_US };
	const char *base;
	int rc = cli_url(all->cli, &base, e);
	if (rc != 0)
		return rc;
	all->streams = client_streams_new(all->cli);
	for (size_t i = 0; i < all->count; i++)
		source_print(all, all->rows[i], true);
	for (size_t i = 0; i < all->count; i++) {
		all->rows[i]->gone = all->rows[i]->completed;
		ask(all->rows[i]);
	}
	sse_reader_init(&w.events);
	w.stream = (struct client_stream){
		.path = events_path(NULL), .accept = "Accept: text/event-stream", .piece = on_events, .resume = events_path, .arg = &w,
	};
	client_streams_add(all->streams, &w.stream);
	while (!all->cli->interrupted && step(&w))
		client_streams_run(all->streams, MAX(w.wake_us - time_now_us(), MSEC));
	client_streams_free(all->streams);
	all->streams = NULL;
	sse_reader_fini(&w.events);
	free(w.stream.path);
	for (size_t i = 0; w.refusal.code != 0 && i < all->count; i++)
		source_print(all, all->rows[i], true);
	if (w.refusal.code == 0 || all->cli->interrupted)
		return 0;
	*e = w.refusal;
	return e->code;
}
