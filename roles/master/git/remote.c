/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The two requests of a push (gitprotocol-http(5)). The body goes to a job's standard input, and
 * the job's output is the answer. Git shows an error's text only if that is text/plain.
 */
#include "roles/master/git/git_int.h"
#include "roles/node/access/access.h"

/* Lives until the job has ended and its output is over. */
struct git_relay {
	struct git_project *project; /* NULL: the job has ended */
	struct http_req *req;        /* NULL: it is answered, or its client has gone */
	struct stream *job;          /* NULL: the output is over, or unwanted */
	int64_t body_bytes;
	bool is_answering;
	struct err outcome;
};

static void refuse_size(struct http_req *r)
{
	http_reply_text(r, 413,
			"the push has more than %lld MB; push from a clone made with --depth 1",
			LIMIT_GIT_PACK_BYTES / MIB);
}

static void begin_answer(struct git_relay *x)
{
	if (x->is_answering)
		return;
	x->is_answering = true;
	http_set_header(x->req, "Cache-Control", "no-store");
	http_stream_start(x->req, 200,
			  x->req->method == GET ? "application/x-git-receive-pack-advertisement"
						: "application/x-git-receive-pack-result",
			  -1);
}

static void relay_step(struct git_relay *x)
{
	if (!x->req)
		stream_free(MOVE(x->job));
	if (x->job || x->project)
		return;
	if (x->req && !x->is_answering && x->outcome.code != 0) {
		http_reply_text(x->req, err_http(x->outcome.code), "%s", x->outcome.text);
	} else if (x->req && x->outcome.code != 0) {
		http_stream_abort(x->req); /* after an orderly end, git would wait for its report */
	} else if (x->req) {
		begin_answer(x);
		http_stream_end(x->req);
	}
	free(x);
}

static void relay_on_output(struct stream *s)
{
	struct git_relay *x = stream_arg(s);
	struct buf *in = stream_in(s);
	begin_answer(x);
	if (!http_stream_write(x->req, in->data, in->len))
		stream_pause(s, true);
	buf_drop(in, in->len);
}

static void relay_on_taken(struct stream *s)
{
	http_body_pause(((struct git_relay *)stream_arg(s))->req, false);
}

static void relay_on_closed(struct stream *s, const struct err *e UNUSED)
{
	struct git_relay *x = stream_arg(s);
	stream_free(MOVE(x->job));
	relay_step(x);
}

/* The look sets the timer for the end of a new preview, and settles the row of a job that died. */
static void relay_on_ended(void *arg, const struct err *outcome, bool again)
{
	struct git_relay *x = arg;
	x->project->pushes--;
	if (again || outcome->code != 0 || git_record_is_empty(x->project))
		git_look_soon(x->project);
	x->project = NULL;
	x->outcome = *outcome;
	if (outcome->code != 0)
		stream_free(MOVE(x->job));
	relay_step(x);
}

static void relay_on_piece(struct http_req *r, struct str piece)
{
	struct git_relay *x = r->user;
	x->body_bytes += (int64_t)piece.len;
	if (x->body_bytes > LIMIT_GIT_PACK_BYTES) {
		refuse_size(MOVE(x->req)); /* a job writes nothing before the body's end */
		relay_step(x);
	} else if (x->job) {
		stream_write(x->job, piece.p, piece.len);
		if (stream_full(x->job))
			http_body_pause(r, true);
	}
}

static void relay_on_body_end(struct http_req *r)
{
	const struct git_relay *x = r->user;
	if (x->job)
		stream_shutdown(x->job);
}

static void relay_on_drained(struct http_req *r)
{
	const struct git_relay *x = r->user;
	if (x->job)
		stream_pause(x->job, false);
}

static void relay_on_gone(struct http_req *r)
{
	struct git_relay *x = r->user;
	x->req = NULL;
	relay_step(x);
}

static int relay_start(struct git_project *p, struct http_req *r, bool only_previews, struct err *e)
{
	static const struct stream_events events = { .data = relay_on_output,
						     .drained = relay_on_taken,
						     .closed = relay_on_closed };
	AUTO_FREE struct git_relay *x = xmalloc(sizeof(*x));
	AUTO_FD int own_fd = -1, its_fd = -1;
	const struct str token = access_token(r, &(bool){ false });
	if (git_jobs_admit_push(p, e) != 0 || git_jobs_open_pair(&own_fd, &its_fd, e) != 0)
		return e->code;
	const struct git_order order = {
		.project = p,
		.verb = r->method == GET ? "advertise" : "receive",
		.token = token.p ? arena_str(&r->arena, token) : NULL,
		.only_previews = only_previews,
		.io_fd = its_fd,
		.ended = relay_on_ended,
		.arg = x,
	};
	if (git_jobs_start(&order, e) != 0)
		return e->code;
	p->pushes++;
	*x = (struct git_relay){ .project = p, .req = r };
	x->job = stream_accepted(r->loop, MOVE_FD(own_fd), NULL, &events, x);
	r->user = MOVE(x);
	r->gone = relay_on_gone;
	r->drained = relay_on_drained;
	if (r->method == POST)
		http_body_start(r, relay_on_piece, relay_on_body_end);
	return 0;
}

void git_remote_serve(struct git_project *p, struct http_req *r, bool only_previews)
{
	struct err e = { 0 };
	if (http_body_length(r) > LIMIT_GIT_PACK_BYTES)
		refuse_size(r);
	else if (relay_start(p, r, only_previews, &e) != 0)
		http_reply_text(r, err_http(e.code), "%s", e.text);
}
