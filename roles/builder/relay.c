/* SPDX-License-Identifier: Apache-2.0 */
/*
 * As much of the OCI distribution API as buildah uses, on the container's loopback. Reads go to the
 * client, which decides whether to answer. Pushed blobs go to the outbox; the cluster's registry
 * checks their digests. Only with a registry does buildah skip the layers that it has pushed before.
 */
#include <fcntl.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/http/send_file.h"
#include "roles/builder/builder_int.h"
#include "roles/runtime/build/channel.h"
#include "roles/runtime/image/names.h"

#define FETCHED BUILDER_TMP "/fetched"

/* buildah prints the message. */
static void refuse(struct http_req *r, int status, const char *message)
{
	struct buf out = BUF_INIT;
	buf_puts(&out, "{\"errors\":[{\"code\":\"DENIED\",\"message\":");
	buf_json_cstr(&out, message);
	buf_puts(&out, "}]}");
	http_reply_json(r, status, &out);
}

static void get_base(struct http_req *r)
{
	http_reply(r, 200, "application/json", STR("{}"));
}

/* ---- bases ---- */

/* Blocks, as the channel carries one answer at a time. Returns false after it has refused r. */
static bool fetch(struct http_req *r)
{
	yyjson_val *head = NULL;
	struct err e = { 0 };
	(void)unlink(FETCHED); /* an earlier reply may still read it */
	if (channel_ask_text(STDOUT_FILENO, "get", str_from(r->path, strlen("/v2/")), &e) == 0 &&
	    channel_read_json(STDIN_FILENO, &r->arena, &head, &e) == 0 &&
	    json_int(head, "status", 0) == 200 && channel_read_file(STDIN_FILENO, FETCHED, &e) == 0)
		return true;
	refuse(r, 403, json_str(head, "message", e.text));
	return false;
}

static void get_manifest(struct http_req *r)
{
	AUTO_FREE char *text = NULL;
	yyjson_val *json = NULL;
	struct err e = { 0 };
	if (!fetch(r))
		return;
	if (file_read(FETCHED, &text, &e) != 0 ||
	    json_parse_in(&r->arena, str_of(text), &json, &e) != 0) {
		refuse(r, 500, e.text);
		return;
	}
	const char *unstated = json_at(json, "manifests")
				       ? "application/vnd.oci.image.index.v1+json"
				       : "application/vnd.oci.image.manifest.v1+json";
	http_reply(r, 200, json_str(json, "mediaType", unstated), str_of(text));
}

static void head_blob(struct http_req *r)
{
	const struct build_program *b = r->arg;
	yyjson_val *size =
		yyjson_obj_getn(json_at(b->order, "known"), r->params[1].p, r->params[1].len);
	http_stream_start(r, size ? 200 : 404, "application/octet-stream", json_int(size, "", 0));
	http_stream_end(r);
}

static void get_blob(struct http_req *r)
{
	if (r->head)
		head_blob(r);
	else if (fetch(r))
		http_reply_file_rest(r, open(FETCHED, O_RDONLY | O_CLOEXEC),
				     "application/octet-stream");
}

/* ---- the result ---- */

static char *upload_path(struct http_req *r)
{
	const struct build_program *b = r->arg;
	return xasprintf("%s/upload-" STR_FMT, b->outbox, STR_ARG(r->params[0]));
}

static void begin_upload(struct http_req *r)
{
	struct build_program *b = r->arg;
	http_set_header(r, "Location", "/uploads/%u", ++b->upload_count);
	http_reply(r, 202, NULL, STR(""));
}

static void upload_on_piece(struct http_req *r, struct str piece)
{
	AUTO_FREE char *path = upload_path(r);
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
	struct err e = { 0 };
	if (fd >= 0 && file_write_all(fd, piece) == 0)
		return;
	(void)err_sys(&e, "write a layer");
	refuse(r, 507, e.text);
}

static void upload_on_end(struct http_req *r)
{
	const struct build_program *b = r->arg;
	AUTO_FREE char *path = upload_path(r);
	char digest[NAMES_DIGEST];
	http_set_header(r, "Location", STR_FMT, STR_ARG(r->path));
	if (r->method != PUT)
		http_reply(r, 202, NULL, STR(""));
	else if (names_digest(http_query(r, "digest"), digest) &&
		 rename(path, arena_printf(&r->arena, "%s/%s", b->outbox, digest)) == 0)
		http_reply(r, 201, NULL, STR(""));
	else
		refuse(r, 400, "the upload has no data or no digest");
}

static void take_upload(struct http_req *r)
{
	http_body_start(r, upload_on_piece, upload_on_end);
}

static void put_manifest(struct http_req *r)
{
	struct build_program *b = r->arg;
	b->manifest = str_n(arena_str(&b->arena, r->body), r->body.len);
	http_reply(r, 201, NULL, STR(""));
}

/* clang-format off */
const struct route builder_relay_routes[] = {
	/* method      path                                 handler       permission  body              help */
	{ GET,         "/v2/",                              get_base,     "public",   0,                "OCI distribution API" },
	{ GET,         "/v2/{*name}/manifests/{reference}", get_manifest, "public",   0,                "A base's manifest" },
	{ PUT,         "/v2/{*name}/manifests/{reference}", put_manifest, "public",   LIMIT_REGISTRY_MANIFEST_BYTES, "The result" },
	{ POST,        "/v2/{*name}/blobs/uploads/",        begin_upload, "public",   0,                "Begin an upload" },
	{ GET,         "/v2/{*name}/blobs/{digest}",        get_blob,     "public",   0,                "A base's blob; HEAD: whether the cluster has it" },
	{ PATCH | PUT, "/uploads/{id}",                     take_upload,  "public",   HTTP_BODY_STREAM, "Append to an upload; PUT completes it" },
	ROUTE_END,
};
/* clang-format on */
