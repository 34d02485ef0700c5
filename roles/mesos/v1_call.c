/* SPDX-License-Identifier: Apache-2.0 */
/* Bodies of Mesos' v1 calls, see v1_call.h. Content types are read leniently: parameters and case do not matter. */
#include "roles/mesos/v1_call.h"

#include "net/json_request.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"

#define AT_ONCE_BYTES (1024 * 1024)     /* about 5 ms */

bool v1_media_is(struct str header, const char *type)
{
	struct str rest = header;
	return str_ieq(str_trim(str_cut(&rest, ';')), str_of(type));
}

/* One body on its way to a message. */
struct v1_reading {
	struct work work;
	struct list link;               /* in *queue */
	struct list *queue;
	struct http_req *req;
	struct v1_message type;
	void *out;
	v1_call_fn *then;
	int status;                     /* of the refusal; 0: none */
	const char *refusal;            /* the reply begins with this, and goes on with `err` */
	struct err err;
};

static void refuse(struct v1_reading *x, int status, const char *text)
{
	x->status = status;
	x->refusal = text;
}

static void decode_json(struct v1_reading *x)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	if (json_parse_request(x->req->body, &doc, &x->err) != 0)
		refuse(x, 400, "Failed to parse body into JSON: ");
	else if (pb_json_read(&x->req->arena, x->type.json, yyjson_doc_get_root(doc), x->out, &x->err) != 0)
		refuse(x, 400, "Failed to convert JSON into Call protobuf: ");
}

/* May run on a worker: a request without `gone` stays untouched until it is answered. */
static void decode(struct work *w)
{
	struct v1_reading *x = container_of(w, struct v1_reading, work);
	struct http_req *r = x->req;
	struct str media = http_req_header(r, "Content-Type");
	size_t max = r->arena.max;
	r->arena.max = r->arena.used + LIMIT_CALL_DECODED_BYTES;
	if (!media.p)
		refuse(x, 400, "Expecting 'Content-Type' to be present");
	else if (v1_media_is(media, V1_JSON))
		decode_json(x);
	else if (!v1_media_is(media, V1_PROTOBUF))
		refuse(x, 415, "Expecting 'Content-Type' of " V1_JSON " or " V1_PROTOBUF);
	else if (pb_read(&r->arena, x->type.fields, r->body, x->out, &x->err) != 0)
		refuse(x, 400, "Failed to parse body into Call protobuf: ");
	r->arena.max = max;
}

static bool decoded_or_reply(const struct v1_reading *x)
{
	if (x->status == 0)
		return true;
	http_reply_text(x->req, x->status, "%s%s", x->refusal, x->err.text);
	return false;
}

bool v1_read(struct http_req *r, struct v1_message type, void *out)
{
	struct v1_reading x = { .req = r, .type = type, .out = out };
	decode(&x.work);
	return decoded_or_reply(&x);
}

static void on_decoded(struct work *w)
{
	struct v1_reading *x = container_of(w, struct v1_reading, work);
	list_remove(&x->link);
	if (!list_empty(x->queue))
		work_submit(x->req->loop, &list_entry(x->queue->next, struct v1_reading, link)->work, decode, on_decoded);
	if (decoded_or_reply(x))
		x->then(x->req, x->out);
}

void v1_read_large(struct http_req *r, struct v1_message type, void *out, struct list *queue, v1_call_fn *then)
{
	if (r->body.len <= AT_ONCE_BYTES) {
		if (v1_read(r, type, out))
			then(r, out);
		return;
	}
	assert(!r->gone);
	struct v1_reading *x = arena_new(&r->arena, struct v1_reading);
	*x = (struct v1_reading){ .queue = queue, .req = r, .type = type, .out = out, .then = then };
	list_push(queue, &x->link);
	if (queue->next == &x->link)
		work_submit(r->loop, &x->work, decode, on_decoded);
}

bool v1_accept(struct http_req *r, bool *out_json)
{
	*out_json = http_accepts(r, V1_JSON);
	if (*out_json || http_accepts(r, V1_PROTOBUF))
		return true;
	http_reply_text(r, 406, "Expecting 'Accept' to allow " V1_JSON " or " V1_PROTOBUF);
	return false;
}

void v1_write(struct buf *out, struct v1_message type, const void *msg, bool json)
{
	struct err e = { 0 };
	int rc = json ? pb_json_write(out, type.json, msg) : pb_write(type.fields, msg, out, &e);
	assert(rc == 0);
}

void v1_reply(struct http_req *r, struct v1_message type, const void *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	bool json;
	if (!v1_accept(r, &json))
		return;
	v1_write(&out, type, msg, json);
	http_reply(r, 200, json ? V1_JSON : V1_PROTOBUF, buf_view(&out));
}
