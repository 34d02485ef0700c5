/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Streams a blob from a build's sandbox into the registry, so that an image does not pass the client's
 * line. Both requests go to this master's Admin Router with the client's login, and so can do nothing
 * that the client may not.
 */
#include "roles/master/builds/builds_int.h"
#include "roles/mesos/build_task.h"

/* In the request's arena. */
struct layer_copy {
	struct http_req *req;
	const char *headers[2], *upload_url, *key;
	struct http_call *download, *upload;
	int64_t noted_us;
};

static void copy_on_gone(struct http_req *r)
{
	struct layer_copy *c = r->user;
	r->gone = NULL;
	http_call_cancel(MOVE(c->download));
	http_call_cancel(MOVE(c->upload));
}

static void upload_on_drained(struct http_call *call)
{
	struct layer_copy *c = http_call_arg(call);
	if (c->download)
		http_call_pause(c->download, false);
}

static void upload_on_done(struct http_call *call, const struct http_answer *a, const struct err *e)
{
	struct layer_copy *c = http_call_arg(call);
	c->upload = NULL;
	copy_on_gone(c->req);
	if (e->code != 0)
		http_reply_message(c->req, 502, "the registry did not take a layer: %s", e->text);
	else
		http_reply(c->req, a->status, "application/json", a->body);
}

static void download_on_head(struct http_call *call, const struct http_answer *a)
{
	static const struct http_call_events events = { .done = upload_on_done,
							.drained = upload_on_drained };
	struct layer_copy *c = http_call_arg(call);
	const struct http_call_spec spec = { .method = POST,
					     .url = c->upload_url,
					     .headers = c->headers,
					     .timeout_us = LIMIT_IMAGE_US,
					     .body_streaming = true,
					     .body_length = -1 };
	if (a->status == 200)
		c->upload = http_call_start(c->req->loop, &spec, &events, c);
}

/* The client cannot report while it waits for this request. */
static void note_client(struct layer_copy *c)
{
	const int64_t now_us = loop_now_us(c->req->loop);
	if (now_us - c->noted_us < SEC)
		return;
	c->noted_us = now_us;
	builds_each((struct builds *)c->req->arg, b)
		if (b->heard_us != 0 && cstr_eq(build_text(b, "key"), c->key))
			b->heard_us = now_us;
}

static void download_on_body(struct http_call *call, struct str piece)
{
	struct layer_copy *c = http_call_arg(call);
	note_client(c);
	if (c->upload && !http_call_write(c->upload, piece.p, piece.len))
		http_call_pause(call, true);
}

static void download_on_done(struct http_call *call, const struct http_answer *a,
			     const struct err *e)
{
	struct layer_copy *c = http_call_arg(call);
	c->download = NULL;
	if (e->code == 0 && c->upload) {
		http_call_end(c->upload);
		return;
	}
	copy_on_gone(c->req);
	http_reply_message(c->req, 502, "the builder's server did not hand over a layer: %s",
			   e->code != 0 ? e->text : http_status_text(a->status));
}

void build_copy_layer(struct http_req *r, struct cluster_build *b, const char *digest)
{
	static const struct http_call_events events = { .head = download_on_head,
							.body = download_on_body,
							.done = download_on_done };
	const struct builds *bs = r->arg;
	struct arena *a = &r->arena;
	struct layer_copy *c = arena_new(a, struct layer_copy);
	const struct str login = http_req_header(r, "Authorization");
	const char *router = arena_printf(a, "http://%s:%u", bs->master->node.ip,
					  bs->master->config.adminrouter_port);
	c->req = r;
	c->key = arena_strdup(a, build_text(b, "key"));
	c->headers[0] = login.p ? arena_printf(a, "Authorization: " STR_FMT, STR_ARG(login)) : NULL;
	c->upload_url = arena_printf(a, "%s/v2/%s/blobs/uploads/?digest=sha256:%s", router,
				     build_text(b, "repository"), digest);
	const struct http_call_spec spec = {
		.method = GET,
		.url = arena_printf(a,
				    "%s/slave/%s/files/download?path=/frameworks/%s/executors/%s/"
				    "runs/%s/" BUILD_OUTBOX "/%s",
				    router, build_text(b, "agent"), bs->client.id,
				    build_text(b, "task"), build_text(b, "container"), digest),
		.headers = c->headers,
		.streaming = true,
	};
	r->user = c;
	r->gone = copy_on_gone;
	c->download = http_call_start(r->loop, &spec, &events, c);
}
