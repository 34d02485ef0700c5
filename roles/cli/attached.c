/* SPDX-License-Identifier: Apache-2.0 */
/* See attached.h. Wire format: Mesos' agent API, LAUNCH_NESTED_CONTAINER_SESSION and ATTACH_CONTAINER_INPUT. */
#include "roles/cli/attached.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <termios.h>

#include "net/base/file.h"
#include "net/protobuf/pb_util.h"
#include "net/http/recordio.h"
#include "roles/cli/client_int.h"
#include "roles/cli/keys.h"

#define HEARTBEAT_US (30 * SEC)
#define TYPED_BYTES (32 * 1024)
#define ERROR_BYTES_MAX (64 * 1024)

struct attached {
	struct cli *cli;
	const struct attached_spec *spec;
	char *path;
	struct http_call *out, *in;      /* output and input streams; NULL: ended */
	int status;                      /* of the output response */
	struct record_reader records;
	struct buf refusal;
	struct err err;
	struct loop_fd *typed;
	struct loop_timer beat;
	struct key_filter keys;
	struct termios before;
	enum attached_end how;
	bool raw, over;
};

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

/* ---- output ---- */

static void put(int fd, struct str bytes)
{
	(void)file_write_all(fd, bytes);         /* fails only if the reader is gone */
}

static int show(struct str record, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_agent_ProcessIO io;
	int rc = pb_read(&arena, mesos_v1_agent_ProcessIO_fields, record, &io, e);
	if (rc == 0 && io.data)
		put(io.data->type == mesos_v1_agent_ProcessIO_Data_Type_STDERR ? STDERR_FILENO : STDOUT_FILENO, pb_bytes_view(io.data->data));
	return rc;
}

static void on_body(struct http_call *call, struct str piece)
{
	struct attached *a = http_call_arg(call);
	struct str record;
	int rc;
	if (a->status >= 300) {
		buf_str(&a->refusal, piece);
		return;
	}
	record_reader_push(&a->records, piece);
	while ((rc = record_reader_next(&a->records, &record, &a->err)) == 1)
		if (show(record, &a->err) != 0)
			break;
	if (a->err.code != 0)
		end(a);
}

static void on_out_done(struct http_call *call, const struct http_answer *answer UNUSED, const struct err *failure)
{
	struct attached *a = http_call_arg(call);
	a->out = NULL;
	if (failure->code != 0 && a->status == 200)
		a->how = ATTACHED_BROKEN;
	else if (failure->code != 0 || (a->status >= 502 && a->status <= 504))
		a->how = ATTACHED_UNREACHED;
	if (failure->code != 0)
		a->err = *failure;
	else if (a->status >= 300)
		(void)err_set(&a->err, a->status == 404 ? E_NOTFOUND : E_IO, "%s", a->refusal.len > 0 ? buf_cstr(&a->refusal) : http_status_text(a->status));
	end(a);
}

/* ---- input ---- */

static void send_record(struct attached *a, const mesos_v1_agent_Call_AttachContainerInput *input)
{
	AUTO_BUF struct buf bytes = BUF_INIT, out = BUF_INIT;
	struct err e = { 0 };
	mesos_v1_agent_Call call = {
		.has_type = true, .type = mesos_v1_agent_Call_Type_ATTACH_CONTAINER_INPUT,
		.attach_container_input = (mesos_v1_agent_Call_AttachContainerInput *)input,
	};
	if (!a->in || pb_write(mesos_v1_agent_Call_fields, &call, &bytes, &e) != 0)
		return;
	buf_printf(&out, "%zu\n", bytes.len);
	buf_str(&out, buf_view(&bytes));
	if (!http_call_write(a->in, out.data, out.len) && a->typed)
		loop_fd_set(a->typed, 0);        /* pause stdin until drained */
}

static void send_io(struct attached *a, mesos_v1_agent_ProcessIO *io)
{
	io->has_type = true;
	io->type = io->data ? mesos_v1_agent_ProcessIO_Type_DATA : mesos_v1_agent_ProcessIO_Type_CONTROL;
	send_record(a, &(mesos_v1_agent_Call_AttachContainerInput){
		.has_type = true, .type = mesos_v1_agent_Call_AttachContainerInput_Type_PROCESS_IO, .process_io = io });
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

static void on_beat(struct loop_timer *t)
{
	struct attached *a = container_of(t, struct attached, beat);
	mesos_v1_DurationInfo interval = { HEARTBEAT_US * 1000 };
	mesos_v1_agent_ProcessIO_Control_Heartbeat beat = { &interval };
	mesos_v1_agent_ProcessIO_Control control = { .has_type = true, .type = mesos_v1_agent_ProcessIO_Control_Type_HEARTBEAT, .heartbeat = &beat };
	loop_timer_start(a->cli->loop, &a->beat, HEARTBEAT_US, on_beat);
	send_io(a, &(mesos_v1_agent_ProcessIO){ .control = &control });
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
	ssize_t n = read(STDIN_FILENO, typed, sizeof(typed));
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n <= 0) {
		stop_input(a);
		return;
	}
	if (!a->spec->terminal)
		buf_append(&passed, typed, (size_t)n);
	else if (keys_take(&a->keys, str_n(typed, (size_t)n), &passed)) {
		a->how = ATTACHED_LEFT;
		end(a);
		return;
	}
	if (passed.len > 0)
		send_typed(a, buf_view(&passed));
}

static void on_drained(struct http_call *call)
{
	struct attached *a = http_call_arg(call);
	if (a->typed)
		loop_fd_set(a->typed, LOOP_READ);
}

/* The program exited or closed its input. The output stream reports the result. */
static void on_in_done(struct http_call *call, const struct http_answer *answer UNUSED, const struct err *failure UNUSED)
{
	struct attached *a = http_call_arg(call);
	a->in = NULL;
	loop_fd_free(MOVE(a->typed));
	loop_timer_stop(&a->beat);
}

static void on_in_body(struct http_call *call UNUSED, struct str piece UNUSED) { }

/* ---- both requests ---- */

static struct http_call *start(struct attached *a, const char *const more[2], struct http_call_spec *spec, const struct http_call_events *ev)
{
	AUTO_HEAD struct client_head head = { 0 };
	const char *lines[ARRAY_LEN(head.lines) + 3] = { more[0], more[1] };
	size_t n = 2;
	if (client_head_fill(a->cli, a->path, NULL, 0, &head, &a->err) != 0)
		return NULL;
	for (size_t i = 1; i < ARRAY_LEN(head.lines) && head.lines[i]; i++)      /* skip the default Content-Type */
		lines[n++] = head.lines[i];
	spec->method = POST;
	spec->url = head.url;
	spec->headers = lines;
	spec->streaming = true;
	spec->timeout_us = CALL_TIMEOUT_US;
	return http_call_start(a->cli->loop, spec, ev, a);
}

static void start_input(struct attached *a)
{
	static const char *const lines[] = { "Content-Type: application/recordio", "Message-Content-Type: application/x-protobuf" };
	static const struct http_call_events events = { .body = on_in_body, .done = on_in_done, .drained = on_drained };
	struct http_call_spec spec = { .body_streaming = true, .body_length = -1 };
	mesos_v1_TTYInfo_WindowSize size;
	a->in = start(a, lines, &spec, &events);
	send_record(a, &(mesos_v1_agent_Call_AttachContainerInput){
		.has_type = true, .type = mesos_v1_agent_Call_AttachContainerInput_Type_CONTAINER_ID,
		.container_id = (mesos_v1_ContainerID *)a->spec->container });
	if (!a->spec->typed) {
		send_typed(a, STR(""));
		return;
	}
	if (a->spec->terminal && attached_window(&size)) {
		if (a->spec->redraw)
			send_size(a, (mesos_v1_TTYInfo_WindowSize){ 0, 0 });
		send_size(a, size);
		loop_signal(a->cli->loop, SIGWINCH, on_resized, a);
		make_raw(a);
	}
	loop_timer_start(a->cli->loop, &a->beat, HEARTBEAT_US, on_beat);
	a->typed = loop_fd_new(a->cli->loop, STDIN_FILENO, LOOP_READ, on_typed, a);
}

static void on_head(struct http_call *call, const struct http_answer *answer)
{
	struct attached *a = http_call_arg(call);
	a->status = answer->status;
	if (a->status < 300)
		start_input(a);
}

/* Stops on a signal, so that the terminal is restored. */
static void on_term(struct loop *l UNUSED, int signo UNUSED, void *arg)
{
	struct attached *a = arg;
	a->cli->interrupted = true;
	end(a);
}

int attached_run(struct cli *c, const struct attached_spec *spec, enum attached_end *out_end,
		 struct err *e)
{
	static const char *const lines[] = { "Content-Type: application/x-protobuf", "Message-Accept: application/x-protobuf" };
	static const struct http_call_events events = { .head = on_head, .body = on_body, .done = on_out_done };
	struct attached a = { .cli = c, .spec = spec, .refusal = { .max = ERROR_BYTES_MAX } };
	AUTO_BUF struct buf body = BUF_INIT;
	AUTO_FREE char *path = xasprintf("/slave/%s/api/v1", spec->agent_id);
	int rc = pb_write(mesos_v1_agent_Call_fields, spec->call, &body, e);
	if (rc != 0)
		return rc;
	a.path = path;
	record_reader_init(&a.records);
	c->accept = "Accept: application/recordio";
	loop_signal(c->loop, SIGTERM, on_term, &a);
	loop_signal(c->loop, SIGHUP, on_term, &a);
	loop_signal(c->loop, SIGINT, on_term, &a);
	a.out = start(&a, lines, &(struct http_call_spec){ .body = buf_view(&body) }, &events);
	while (a.out && !a.over)
		loop_run(c->loop);
	restore(&a);
	loop_timer_stop(&a.beat);
	loop_fd_free(a.typed);
	http_call_cancel(a.in);
	http_call_cancel(a.out);
	record_reader_fini(&a.records);
	buf_fini(&a.refusal);
	c->accept = NULL;
	*out_end = a.how;
	if (a.err.code != 0)
		*e = a.err;
	return a.err.code;
}
