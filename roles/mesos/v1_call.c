/* SPDX-License-Identifier: Apache-2.0 */
/* Bodies of Mesos' v1 calls, see v1_call.h. Content types are read leniently: parameters and case do not matter. */
#include "roles/mesos/v1_call.h"

#include "net/json_request.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"

bool v1_media_is(struct str header, const char *type)
{
	struct str rest = header;
	return str_ieq(str_trim(str_cut(&rest, ';')), str_of(type));
}

static bool read_json(struct http_req *r, struct v1_message type, void *out)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct err e = { 0 };
	if (json_parse_request(r->body, &doc, &e) != 0)
		http_reply_text(r, 400, "Failed to parse body into JSON: %s", e.text);
	else if (pb_json_read(&r->arena, type.json, yyjson_doc_get_root(doc), out, &e) != 0)
		http_reply_text(r, 400, "Failed to convert JSON into Call protobuf: %s", e.text);
	else
		return true;
	return false;
}

static bool read_body(struct http_req *r, struct v1_message type, void *out)
{
	struct str media = http_req_header(r, "Content-Type");
	struct err e = { 0 };
	if (!media.p) {
		http_reply_text(r, 400, "Expecting 'Content-Type' to be present");
		return false;
	}
	if (v1_media_is(media, V1_JSON))
		return read_json(r, type, out);
	if (!v1_media_is(media, V1_PROTOBUF)) {
		http_reply_text(r, 415, "Expecting 'Content-Type' of " V1_JSON " or " V1_PROTOBUF);
		return false;
	}
	if (pb_read(&r->arena, type.fields, r->body, out, &e) != 0) {
		http_reply_text(r, 400, "Failed to parse body into Call protobuf: %s", e.text);
		return false;
	}
	return true;
}

bool v1_read(struct http_req *r, struct v1_message type, void *out)
{
	size_t max = r->arena.max;
	r->arena.max = r->arena.used + LIMIT_CALL_DECODED_BYTES;
	bool ok = read_body(r, type, out);
	if (ok)                          /* else the reply has ended the request */
		r->arena.max = max;
	return ok;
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
