/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Request handling shared by all Mesos v1 endpoints: content types, bodies and replies. A call is
 * one message in JSON or protobuf. The status codes, their precedence and the texts are those of
 * Mesos.
 */
#pragma once

#include "net/http/http.h"
#include "net/protobuf/pb_json.h"

#define V1_JSON "application/json"
#define V1_PROTOBUF "application/x-protobuf"

/* A message in both of its forms: V1_MESSAGE(mesos_v1_executor_Call). */
struct v1_message {
	const struct pb_json_type *json;
	const pb_msgdesc_t *fields;
};
#define V1_MESSAGE(M) ((struct v1_message){ &M##_json, M##_fields })

/* The call's submessage whose pointer is at offset `at`, or NULL. */
static inline const void *v1_member(const void *call, size_t at)
{
	const void *member;
	memcpy(&member, (const char *)call + at, sizeof(member));
	return member;
}

/* Whether the header names this media type, ignoring parameters and case. */
bool v1_media_is(struct str header, const char *type);

/*
 * Decode the body into *out, in the request's arena. On failure, reply 400 or 415 and return false.
 */
bool v1_read(struct http_req *r, struct v1_message type, void *out);

/*
 * Like v1_read, but a worker decodes a large body; `then` gets the message. *out must be in the
 * request's arena. The bodies of one queue take turns, so that they leave a worker for the disk.
 */
typedef void v1_call_fn(struct http_req *r, void *call);
void v1_read_large(struct http_req *r, struct v1_message type, void *out, struct list *queue, v1_call_fn *then);

/*
 * Choose the response format: JSON unless only protobuf is accepted. If neither is, reply 406 and
 * return false.
 */
bool v1_accept(struct http_req *r, bool *out_json);

/* Append the message as JSON or protobuf. All required fields must be set. */
void v1_write(struct buf *out, struct v1_message type, const void *msg, bool json);

/* 200 with the message in the form the client accepts, or 406. */
void v1_reply(struct http_req *r, struct v1_message type, const void *msg);
