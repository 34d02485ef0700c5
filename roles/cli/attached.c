/* SPDX-License-Identifier: Apache-2.0 */
/* See attached.h. Wire format: Mesos' agent API, LAUNCH_NESTED_CONTAINER_SESSION and ATTACH_CONTAINER_INPUT. */
#include "roles/cli/attached.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <termios.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "net/http/recordio.h"
#include "roles/cli/client_int.h"
#include "roles/cli/keys.h"
#include "roles/mesos/resume.h"

#define HEARTBEAT_US (30 * SEC)
#define RETURN_US MINUTE                 /* for a master or agent that restarts */
#define RETRY_US (250 * MSEC)
#define HINT_AFTER_US (3 * SEC)
#define LEAVE_US (2 * SEC)               /* for the agent to hear that we leave */
#define TYPED_BYTES (32 * 1024)
#define ERROR_BYTES_MAX (64 * 1024)

struct attached {
	struct loop_timer deadline;
	struct cli *cli;
	const struct attached_spec *spec;
	char *path, *key_line;
	size_t master;                   /* index of the one in use */
	struct attached_end result;
	struct err err;
	bool began;                      /* the agent has accepted the first request */
	bool resumable, leaving, over;

	/* output */
	struct http_call *out;           /* NULL: between two tries */
	int status;                      /* of its response; 0: none yet */
	struct record_reader records;
	struct buf refusal;
	struct loop_timer out_retry;
	int64_t broken_us;               /* when the last working stream ended */
	bool hinted;
	uint64_t received;               /* number of the last record shown */
	size_t unconfirmed_bytes;
	bool counted;                    /* a task's terminal: `count` is known */
	uint64_t count;                  /* of its bytes, after the last record */

	/* input */
	struct http_call *in;            /* NULL: none; flush opens one */
	bool in_ended, in_full;          /* the request takes no more records; its buffer is full */
	struct loop_timer in_retry, beat;
	struct resume_queue queue;       /* encoded calls; if not resumable, only unsent ones */
	uint64_t sent;                   /* number of the last record sent on this connection */
	struct loop_fd *typed;           /* NULL: stdin has ended or is not wanted */
	struct key_filter keys;
	struct termios before;
	bool raw;
};

static void flush(struct attached *a);
static void open_output(struct attached *a);

static int fd_of(const struct attached *a, int standard) { return a->spec->fds ? a->spec->fds[standard] : standard; }

/* ---- this terminal ---- */

bool attached_window(mesos_v1_TTYInfo_WindowSize *out)
{
	struct winsize size;
	if (ioctl(STDIN_FILENO, TIOCGWINSZ, &size) != 0)
		return false;
	*out = (mesos_v1_TTYInfo_WindowSize){ size.ws_row, size.ws_col };
	return true;
}

static void make_raw(struct attached *a)
{
	struct termios raw;
	if (tcgetattr(STDIN_FILENO, &a->before) != 0)
		return;
	raw = a->before;
	cfmakeraw(&raw);
	a->raw = tcsetattr(STDIN_FILENO, TCSADRAIN, &raw) == 0;
}

static void restore(struct attached *a)
{
	if (a->raw)
		(void)tcsetattr(STDIN_FILENO, TCSADRAIN, &a->before);
	a->raw = false;
}

static void end(struct attached *a)
{
	a->over = true;
	loop_stop(a->cli->loop);
}

/* ---- both requests ---- */

static bool connected(const struct attached *a) { return a->out && a->status == 200; }

static struct http_call *start(struct attached *a, const char *const more[2],
			       struct http_call_spec *spec, const struct http_call_events *ev)
{
	AUTO_HEAD struct client_head head = { 0 };
	const char *lines[ARRAY_LEN(head.lines) + 4] = { more[0], more[1] };
	size_t n = 2;
	if (client_head_fill(a->cli, a->path, "Accept: application/recordio", a->master, &head, &a->err) != 0) {
		end(a);
		return NULL;
	}
	lines[n++] = a->spec->launch || a->spec->attends ? a->key_line : RESUME_RECENT_HEADER ": true";
	for (size_t i = 1; i < ARRAY_LEN(head.lines) && head.lines[i]; i++)      /* skip the default Content-Type */
		lines[n++] = head.lines[i];
	spec->method = POST;
	spec->url = head.url;
	spec->headers = lines;
	spec->streaming = true;
	spec->timeout_us = CALL_TIMEOUT_US;
	if (a->began && client_masters_for(a->cli, a->path) > 1)
		spec->connect_timeout_us = CONNECT_TIMEOUT_US;
	return http_call_start(a->cli->loop, spec, ev, a);
}

/* ---- the input request ---- */

static void encode(struct buf *out, mesos_v1_agent_Call_AttachContainerInput *input)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { 0 };
	mesos_v1_agent_Call call = {
		.has_type = true, .type = mesos_v1_agent_Call_Type_ATTACH_CONTAINER_INPUT,
		.attach_container_input = input,
	};
	input->has_type = true;
	input->type = input->process_io ? mesos_v1_agent_Call_AttachContainerInput_Type_PROCESS_IO
					: mesos_v1_agent_Call_AttachContainerInput_Type_CONTAINER_ID;
	(void)pb_write(mesos_v1_agent_Call_fields, &call, &bytes, &e);   /* bounded: cannot fail */
	buf_printf(out, "%zu\n", bytes.len);
	buf_str(out, buf_view(&bytes));
}

static void encode_io(struct buf *out, mesos_v1_agent_ProcessIO *io)
{
	io->has_type = true;
	io->type = io->data ? mesos_v1_agent_ProcessIO_Type_DATA : mesos_v1_agent_ProcessIO_Type_CONTROL;
	encode(out, &(mesos_v1_agent_Call_AttachContainerInput){ .process_io = io });
}

static void write_input(struct attached *a, struct str bytes)
{
	a->in_full = !http_call_write(a->in, bytes.p, bytes.len);
}

/* In a resumable session a heartbeat also confirms the output, and says whether we leave. */
static void write_heartbeat(struct attached *a)
{
	AUTO_BUF struct buf out = BUF_INIT;
	mesos_v1_DurationInfo interval = { HEARTBEAT_US * 1000 };
	mesos_v1_agent_ProcessIO_Control_Heartbeat beat = { &interval };
	mesos_v1_agent_ProcessIO_Control control = {
		.has_type = true, .type = mesos_v1_agent_ProcessIO_Control_Type_HEARTBEAT,
		.heartbeat = &beat,
	};
	encode_io(&out, &(mesos_v1_agent_ProcessIO){
		.control = &control, .has_dcos_received = a->resumable, .dcos_received = a->received,
		.has_dcos_leave = a->leaving, .dcos_leave = true });
	write_input(a, buf_view(&out));
	a->unconfirmed_bytes = 0;
}

static void on_beat(struct loop_timer *t)
{
	struct attached *a = container_of(t, struct attached, beat);
	loop_timer_start(a->cli->loop, &a->beat, HEARTBEAT_US, on_beat);
	if (a->in && !a->in_ended)
		write_heartbeat(a);
}

/* Gives up the input request. The next one repeats all that may have been lost with it. */
static void drop_input(struct attached *a)
{
	http_call_cancel(MOVE(a->in));
	loop_timer_stop(&a->in_retry);
	a->in_ended = a->in_full = false;
	a->sent = 0;
	a->unconfirmed_bytes = RESUME_CONFIRM_BYTES;
}

static void on_in_retry(struct loop_timer *t) { flush(container_of(t, struct attached, in_retry)); }

static void on_in_done(struct http_call *call, const struct http_answer *answer,
		       const struct err *failure)
{
	struct attached *a = http_call_arg(call);
	int status = failure->code == 0 ? answer->status : 0;
	a->in = NULL;
	a->in_full = false;
	if (a->leaving) {
		end(a);
	} else if (!a->resumable) {
		a->in_ended = true;              /* the program exited or closed its input */
	} else if (status == 200 && a->in_ended) {
		a->in_ended = false;
	} else if (status == 400 || status == 401 || status == 403) {
		(void)client_explain(status, "", &a->err);
		end(a);
	} else {
		drop_input(a);
		loop_timer_start(a->cli->loop, &a->in_retry, RETRY_US, on_in_retry);
	}
	flush(a);
}

static void on_in_body(struct http_call *call UNUSED, struct str piece UNUSED) { }

static void on_drained(struct http_call *call)
{
	struct attached *a = http_call_arg(call);
	a->in_full = false;
	flush(a);
}

static bool open_input(struct attached *a)
{
	static const char *const lines[] = { "Content-Type: application/recordio", "Message-Content-Type: application/x-protobuf" };
	static const struct http_call_events events = { .body = on_in_body, .done = on_in_done, .drained = on_drained };
	struct http_call_spec spec = { .body_streaming = true, .body_length = -1 };
	AUTO_BUF struct buf first = BUF_INIT;
	a->in = start(a, lines, &spec, &events);
	if (!a->in)
		return false;
	encode(&first, &(mesos_v1_agent_Call_AttachContainerInput){
		.container_id = (mesos_v1_ContainerID *)a->spec->container });
	write_input(a, buf_view(&first));
	return true;
}

static void send_due(struct attached *a)
{
	const struct resume_record *r = resume_after(&a->queue, a->sent);
	bool confirms = a->resumable && a->unconfirmed_bytes >= RESUME_CONFIRM_BYTES;
	if ((!r && !confirms) || (!a->in && !open_input(a)))
		return;
	for (; r; r = resume_next(&a->queue, r))
		write_input(a, str_n(r->bytes, r->len));
	a->sent = a->queue.last;
	if (confirms)
		write_heartbeat(a);
	if (!a->resumable)
		resume_confirm(&a->queue, a->sent);
	/* Some proxies pass on only whole requests, and the output needs our confirmations. */
	a->in_ended = a->resumable && !a->typed;
	if (a->in_ended)
		http_call_end(a->in);
}

/* Sends what is due, if it can, and reads stdin only while there is room. */
static void flush(struct attached *a)
{
	if (!a->over && connected(a) && !a->in_ended && !loop_timer_active(&a->in_retry))
		send_due(a);
	if (a->typed)
		loop_fd_set(a->typed, a->in_full || resume_full(&a->queue) ? 0 : LOOP_READ);
}

static void on_left(struct loop_timer *t) { end(container_of(t, struct attached, out_retry)); }

/* Ends the run. A resumable session has to be told, or it waits for us to return. */
static void leave(struct attached *a)
{
	if (!a->resumable || !connected(a) || a->leaving) {
		end(a);
		return;
	}
	a->leaving = true;
	loop_fd_free(MOVE(a->typed));
	drop_input(a);
	resume_confirm(&a->queue, a->queue.last);
	loop_timer_start(a->cli->loop, &a->out_retry, LEAVE_US, on_left);
	flush(a);
}

/* ---- stdin ---- */

static void send_io(struct attached *a, mesos_v1_agent_ProcessIO *io)
{
	AUTO_BUF struct buf out = BUF_INIT;
	io->has_dcos_number = a->resumable;
	io->dcos_number = a->queue.last + 1;
	encode_io(&out, io);
	resume_keep(&a->queue, buf_view(&out));
	flush(a);
}

/* Sends input. Empty `bytes` means EOF. */
static void send_typed(struct attached *a, struct str bytes)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_agent_ProcessIO_Data data = {
		.has_type = true, .type = mesos_v1_agent_ProcessIO_Data_Type_STDIN, .data = pb_bytes_put(&arena, bytes),
	};
	send_io(a, &(mesos_v1_agent_ProcessIO){ .data = &data });
}

static void send_size(struct attached *a, mesos_v1_TTYInfo_WindowSize size)
{
	mesos_v1_TTYInfo tty = { &size };
	mesos_v1_agent_ProcessIO_Control control = { .has_type = true, .type = mesos_v1_agent_ProcessIO_Control_Type_TTY_INFO, .tty_info = &tty };
	send_io(a, &(mesos_v1_agent_ProcessIO){ .control = &control });
}

static void on_resized(struct loop *l UNUSED, int signo UNUSED, void *arg)
{
	mesos_v1_TTYInfo_WindowSize size;
	if (attached_window(&size))
		send_size(arg, size);
}

static void stop_input(struct attached *a)
{
	loop_fd_free(MOVE(a->typed));
	send_typed(a, STR(""));
}

static void on_typed(struct loop_fd *w, int events UNUSED)
{
	struct attached *a = loop_fd_arg(w);
	AUTO_BUF struct buf passed = BUF_INIT;
	char typed[TYPED_BYTES];
	ssize_t n = read(fd_of(a, STDIN_FILENO), typed, sizeof(typed));
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		stop_input(a);
		return;
	}
	if (!a->spec->terminal)
		buf_append(&passed, typed, (size_t)n);
	else if (keys_take(&a->keys, str_n(typed, (size_t)n), &passed)) {
		a->result.left = true;
		leave(a);
		return;
	}
	if (passed.len > 0)
		send_typed(a, buf_view(&passed));
}

static void start_input(struct attached *a)
{
	loop_timer_start(a->cli->loop, &a->beat, HEARTBEAT_US, on_beat);
	if (!a->spec->typed) {
		stop_input(a);
		return;
	}
	a->typed = loop_fd_new(a->cli->loop, fd_of(a, STDIN_FILENO), LOOP_READ, on_typed, a);
	if (a->spec->terminal) {
		loop_signal(a->cli->loop, SIGWINCH, on_resized, a);
		make_raw(a);
	}
}

/* A change of size makes a task's program redraw the screen, whose output we may have missed. */
static void tell_window(struct attached *a)
{
	mesos_v1_TTYInfo_WindowSize size;
	if (!a->typed || !a->spec->terminal || !attached_window(&size))
		return;
	if (!a->spec->launch)
		send_size(a, (mesos_v1_TTYInfo_WindowSize){ 0, 0 });
	send_size(a, size);
}

/* ---- output ---- */

/* A reader may leave early, as head(1) does. A full disk must not look like success. */
static void put(struct attached *a, const mesos_v1_agent_ProcessIO_Data *d, size_t from)
{
	int fd = d->type == mesos_v1_agent_ProcessIO_Data_Type_STDERR ? STDERR_FILENO : STDOUT_FILENO;
	if (file_write_all(fd_of(a, fd), str_from(pb_bytes_view(d->data), from)) != 0 && fd == STDOUT_FILENO && errno != EPIPE)
		(void)err_sys(&a->err, "write the command's output");
}

/* Returns how many bytes of a terminal's record were shown already, or precede the attaching. */
static size_t old_bytes(struct attached *a, const mesos_v1_agent_ProcessIO *io)
{
	size_t len = pb_bytes_view(io->data->data).len;
	uint64_t news = a->counted ? io->dcos_number - a->count : 0;
	a->counted = true;
	a->count = io->dcos_number;
	if (news <= len)
		return len - (size_t)news;
	(void)fprintf(stderr, "\r\n%llu bytes of output are missing here; see `dcos task log`\r\n",
		      (unsigned long long)(news - len));
	return 0;
}

static void show(struct attached *a, struct str record)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_agent_ProcessIO io;
	if (pb_read(&arena, mesos_v1_agent_ProcessIO_fields, record, &io, &a->err) != 0)
		return;
	resume_confirm(&a->queue, io.dcos_received);
	if (a->resumable && io.dcos_number != a->received + 1)
		return;
	a->received++;
	a->unconfirmed_bytes += record.len + RESUME_RECORD_BYTES;
	if (io.data)
		put(a, io.data, !a->resumable && io.has_dcos_number ? old_bytes(a, &io) : 0);
	if (io.has_dcos_wait_status) {
		a->result.wait_status = io.dcos_wait_status;
		leave(a);
	}
}

static void on_body(struct http_call *call, struct str piece)
{
	struct attached *a = http_call_arg(call);
	struct str record;
	if (a->status != 200) {
		buf_str(&a->refusal, piece);
		return;
	}
	if (a->leaving || a->over)
		return;
	record_reader_push(&a->records, piece);
	while (!a->leaving && a->err.code == 0 &&
	       record_reader_next(&a->records, &record, &a->err) == 1)
		show(a, record);
	if (a->err.code != 0 && !a->leaving)
		leave(a);
	flush(a);
}

static void on_head(struct http_call *call, const struct http_answer *answer)
{
	struct attached *a = http_call_arg(call);
	bool resumable = http_header_get(&answer->headers, RESUME_HEADER).p != NULL;
	a->status = answer->status;
	if (a->status != 200)
		return;
	a->resumable = resumable;
	if (!a->began && !a->spec->detached)
		start_input(a);
	a->began = true;
	tell_window(a);
	flush(a);
}

/* Finds out why the output ended too early. Returns whether another try may succeed. */
static bool explain_end(struct attached *a, const struct err *failure, struct err *why)
{
	const char *text = a->refusal.len > 0 ? buf_cstr(&a->refusal) : http_status_text(a->status);
	/* The other 404 comes from a master that does not know the agent yet. */
	bool ended = a->status == 404 && cstr_starts(text, "Container ");
	if (a->began && (a->spec->launch || a->spec->attends) && (ended || !a->resumable)) {
		(void)err_set(why, E_CLOSED, "The connection to the server was lost, and the command "
			      "has ended; its output may be incomplete. Run the command again");
		return false;
	}
	if (failure->code != 0)
		*why = *failure;
	else if (a->status == 401 || (a->status == 403 && text[0] == '{'))
		(void)client_explain(a->status, text, why);
	else
		(void)err_set(why, a->status == 404 ? E_NOTFOUND : E_IO, "%s", text);
	bool passes = failure->code != 0 || a->status == 200 || (a->status == 404 && !ended) ||
		      (a->status >= 502 && a->status <= 504);
	return a->began && passes;
}

static void on_out_retry(struct loop_timer *t)
{
	struct attached *a = container_of(t, struct attached, out_retry);
	bool lasts = loop_now_us(t->loop) - a->broken_us > HINT_AFTER_US;
	if (lasts && !a->hinted && isatty(STDERR_FILENO)) {
		(void)fputs("\r\nThe server does not answer; trying for a minute …\r\n", stderr);
		a->hinted = true;
	}
	a->master = (a->master + 1) % client_masters_for(a->cli, a->path);
	open_output(a);
}

static void on_out_done(struct http_call *call, const struct http_answer *answer UNUSED, const struct err *failure)
{
	struct attached *a = http_call_arg(call);
	int64_t now_us = time_now_us();
	struct err why = { 0 };
	a->out = NULL;
	if (a->over || a->leaving || (a->status == 200 && failure->code == 0 && !a->resumable)) {
		end(a);
		return;
	}
	if (a->status == 200) {
		a->broken_us = now_us;
		a->hinted = false;
	}
	if (!explain_end(a, failure, &why) || now_us - a->broken_us > RETURN_US) {
		a->err = why;
		end(a);
		return;
	}
	drop_input(a);
	flush(a);
	loop_timer_start(a->cli->loop, &a->out_retry, RETRY_US, on_out_retry);
}

/* Launches the session, or attaches to what runs. */
static void open_output(struct attached *a)
{
	static const char *const lines[] = { "Content-Type: application/x-protobuf", "Message-Accept: application/x-protobuf" };
	static const struct http_call_events events = { .head = on_head, .body = on_body, .done = on_out_done };
	AUTO_BUF struct buf body = BUF_INIT;
	mesos_v1_agent_Call_AttachContainerOutput output = {
		(mesos_v1_ContainerID *)a->spec->container,
	};
	mesos_v1_agent_Call attach = {
		.has_type = true, .type = mesos_v1_agent_Call_Type_ATTACH_CONTAINER_OUTPUT,
		.attach_container_output = &output,
	};
	const mesos_v1_agent_Call *call = a->spec->launch && !a->began ? a->spec->launch : &attach;
	a->status = 0;
	buf_reset(&a->refusal);
	record_reader_fini(&a->records);
	record_reader_init(&a->records);
	if (pb_write(mesos_v1_agent_Call_fields, call, &body, &a->err) != 0) {
		end(a);
		return;
	}
	a->out = start(a, lines, &(struct http_call_spec){ .body = buf_view(&body) }, &events);
}

/* Stops on a signal, so that the terminal is restored. */
static void on_term(struct loop *l UNUSED, int signo UNUSED, void *arg)
{
	struct attached *a = arg;
	a->cli->interrupted = true;
	leave(a);
}

/* The caller may use the loop again, when `attached` is gone. */
static void on_later_term(struct loop *l, int signo UNUSED, void *cli)
{
	((struct cli *)cli)->interrupted = true;
	loop_stop(l);
}

static void on_later_resize(struct loop *l UNUSED, int signo UNUSED, void *arg UNUSED) { }

static void attached_fini(struct attached *a)
{
	client_catch_interrupt(a->cli);
	loop_signal(a->cli->loop, SIGTERM, on_later_term, a->cli);
	loop_signal(a->cli->loop, SIGHUP, on_later_term, a->cli);
	loop_signal(a->cli->loop, SIGWINCH, on_later_resize, NULL);
	restore(a);
	drop_input(a);
	http_call_cancel(a->out);
	loop_timer_stop(&a->deadline);
	loop_timer_stop(&a->beat);
	loop_timer_stop(&a->out_retry);
	loop_fd_free(MOVE(a->typed));
	resume_confirm(&a->queue, a->queue.last);
	record_reader_fini(&a->records);
	buf_fini(&a->refusal);
	free(a->path);
	free(a->key_line);
}

struct attached *attached_start(struct cli *c, const struct attached_spec *spec)
{
	struct attached *a = xmalloc(sizeof(*a));
	char key[37];
	rnd_uuid4(key);
	*a = (struct attached){
		.cli = c, .spec = spec, .path = xasprintf("/slave/%s/api/v1", spec->agent_id),
		.key_line = xasprintf(RESUME_HEADER ": %s", spec->detached ? RESUME_DETACHED : key),
		.result = { .wait_status = -1 },
		.refusal = { .max = ERROR_BYTES_MAX },
	};
	list_init(&a->queue.records);
	record_reader_init(&a->records);
	loop_signal(c->loop, SIGTERM, on_term, a);
	loop_signal(c->loop, SIGHUP, on_term, a);
	loop_signal(c->loop, SIGINT, on_term, a);
	open_output(a);
	return a;
}

bool attached_is_over(const struct attached *a) { return a->over; }

void attached_reconnect(struct attached *a)
{
	if (!a->resumable || a->over || a->leaving)
		return;
	http_call_cancel(MOVE(a->out));
	loop_timer_stop(&a->out_retry);
	drop_input(a);
	a->broken_us = time_now_us();
	a->master = 0;
	open_output(a);
}

int attached_finish(struct attached *a, struct attached_end *out_end, struct err *e)
{
	const int rc = a->err.code;
	attached_fini(a);
	*out_end = a->result;
	if (rc != 0)
		*e = a->err;
	free(a);
	return rc;
}

static void on_deadline(struct loop_timer *t)
{
	struct attached *a = container_of(t, struct attached, deadline);
	(void)err_set(&a->err, E_TIMEOUT, "the container has not answered within %lld s", (long long)(a->spec->timeout_us / SEC));
	end(a);
}

int attached_run(struct cli *c, const struct attached_spec *spec, struct attached_end *out_end,
		 struct err *e)
{
	struct attached *a = attached_start(c, spec);
	if (spec->timeout_us > 0)
		loop_timer_start(c->loop, &a->deadline, spec->timeout_us, on_deadline);
	while (!a->over)
		loop_run(c->loop);
	return attached_finish(a, out_end, e);
}
