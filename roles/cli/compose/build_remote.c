/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The client's half of roles/runtime/build/channel.h. The Dockerfile's commands may have taken the
 * builder over, so it gets only listed files and the bases' repositories, whatever it asks for.
 */
#include "roles/cli/compose/build_remote.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/tls/tls.h"
#include "roles/cli/compose/build_link.h"
#include "roles/cli/compose/build_order.h"
#include "roles/runtime/build/channel.h"
#include "roles/runtime/image/names.h"
#include "roles/terminal/amounts.h"

#define TRIES             3
#define STORE_TRIES       5
#define STORE_US          (30 * SEC)
#define STORE_BYTES_A_SEC (2 * MIB) /* at least */
#define BLOB_PIECE_BYTES  (8 * MIB)

struct remote_build {
	struct cli *cli;
	struct arena *arena;
	const char *repository, *tag;
	struct build_order order;
	struct dom *known;
	struct build_link link;
	int64_t sent_bytes;
};

/* ---- sending ---- */

static int send_part(struct remote_build *b, struct str bytes, bool is_last, struct err *e)
{
	AUTO_BUF struct buf frames = BUF_INIT;
	if (channel_pack(bytes, &frames, e) != 0)
		return e->code;
	if (is_last)
		channel_pack_end(&frames);
	b->sent_bytes += (int64_t)bytes.len;
	return build_link_send(&b->link, buf_view(&frames), e);
}

static int send_file(struct remote_build *b, const char *path, struct err *e)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	AUTO_FREE char *piece = xmalloc(CHANNEL_PIECE_BYTES);
	for (ssize_t n = 1; n > 0;) {
		n = fd < 0 ? -1 : read(fd, piece, CHANNEL_PIECE_BYTES);
		if (n < 0)
			return err_sys(e, "read '%s'", path);
		if (send_part(b, str_n(piece, (size_t)n), n == 0, e) != 0)
			return e->code;
	}
	return 0;
}

static int send_files(struct remote_build *b, yyjson_val *indexes, struct err *e)
{
	const struct context_list *files = &b->order.files;
	yyjson_val *item;
	size_t i, n;
	b->sent_bytes = 0;
	yyjson_arr_foreach(indexes, i, n, item) {
		const uint64_t index = (uint64_t)json_int(item, "", -1);
		if (index >= files->count || !S_ISREG(files->rows[index].mode))
			return err_set(e, E_MALFORMED,
				       "the builder asks for a file that is not in the context");
		if (send_file(b, files->rows[index].source, e) != 0)
			return e->code;
	}
	(void)fprintf(stderr, "Sent %zu changed %s: %s of %s\n", n, n == 1 ? "file" : "files",
		      amounts_bytes(b->arena, b->sent_bytes),
		      amounts_bytes(b->arena, files->bytes));
	return 0;
}

/* ---- the cluster's registry ---- */

static int registry_get(struct remote_build *b, const char *below, const char *header,
			struct answer *out, struct err *e)
{
	static const int beyond_the_end[] = { 416, 0 };
	AUTO_FREE char *path = xasprintf("/v2/%s", below);
	b->cli->accept = header;
	const int rc = client_call(b->cli, GET, path, NULL, beyond_the_end, out, e);
	b->cli->accept = NULL;
	return rc;
}

/* path: REPOSITORY/manifests/REFERENCE or REPOSITORY/blobs/DIGEST. */
static bool is_of_base(const struct remote_build *b, const char *path)
{
	char digest[NAMES_DIGEST];
	dom_each(b->order.own_bases, repository) {
		if (!cstr_starts(path, repository->text) || path[strlen(repository->text)] != '/')
			continue;
		struct str name = str_of(path + strlen(repository->text) + 1),
			   kind = str_cut(&name, '/');
		if (name.p && (str_eq_c(kind, "manifests") || str_eq_c(kind, "blobs")) &&
		    (names_tag(name) || names_digest(name, digest)))
			return true;
	}
	return false;
}

static int send_refusal(struct remote_build *b, const char *message, struct err *e)
{
	struct dom *head = dom_new(b->arena, DOM_MAP);
	dom_put_number(head, "status", 403);
	dom_put_text(head, "message", message);
	return send_part(b, str_of(project_json(head)), true, e);
}

static int send_of_base(struct remote_build *b, const char *path, struct err *e)
{
	if (!is_of_base(b, path))
		return send_refusal(b,
				    "a build may read only those images of the cluster that its "
				    "FROM and --from name",
				    e);
	for (long long at = 0;; at += BLOB_PIECE_BYTES) {
		AUTO_ANSWER struct answer a = { 0 };
		AUTO_FREE char *range =
			xasprintf("Range: bytes=%lld-%lld", at, at + BLOB_PIECE_BYTES - 1);
		struct err why = { 0 };
		if (registry_get(b, path, range, &a, &why) != 0)
			return at == 0 ? send_refusal(b, why.text, e)
				       : err_set(e, why.code, "%s", why.text);
		const bool is_last = a.status != 206 || a.len < BLOB_PIECE_BYTES;
		if ((at == 0 && send_part(b, STR("{\"status\":200}"), true, e) != 0) ||
		    send_part(b, str_n(a.body, a.status == 416 ? 0 : a.len), is_last, e) != 0)
			return e->code;
		if (is_last)
			return 0;
	}
}

static bool has_blob(struct remote_build *b, const char *hex)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = xasprintf("/v2/%s/blobs/sha256:%s", b->repository, hex);
	return client_call(b->cli, HEAD, path, NULL, NULL, &a, &(struct err){ 0 }) == 0;
}

/* The builder need not pack the layers of the last image again. Without them it only takes longer. */
static void list_known_blobs(struct remote_build *b)
{
	AUTO_ANSWER struct answer last = { 0 };
	struct names_manifest m = { 0 };
	struct err none = { 0 };
	b->known = dom_put(b->order.members, "known", dom_new(b->arena, DOM_MAP));
	if (registry_get(b, arena_printf(b->arena, "%s/manifests/%s", b->repository, b->tag), NULL,
			 &last, &none) != 0 ||
	    names_manifest(b->arena, str_n(last.body, last.len), &m, &none) != 0)
		return;
	for (size_t i = 0; i < m.count; i++)
		if (has_blob(b, m.blobs[i]))
			dom_put_number(b->known, arena_printf(b->arena, "sha256:%s", m.blobs[i]),
				       (double)m.sizes[i]);
}

/* Outlasts a change of the leader. */
static int store(struct remote_build *b, const char *path, const char *body, int64_t bytes,
		 struct err *e)
{
	const int64_t timeout_us = b->cli->timeout_us;
	for (int tries = 1;; tries++) {
		AUTO_ANSWER struct answer a = { 0 };
		struct err why = { 0 };
		b->cli->timeout_us =
			STORE_US + MIN(MAX(bytes, (int64_t)0), (int64_t)LIMIT_IMAGE_BYTES) /
					   STORE_BYTES_A_SEC * SEC;
		const int rc = client_call(b->cli, PUT, path, body, NULL, &a, &why);
		b->cli->timeout_us = timeout_us;
		if (rc == 0)
			return 0;
		if (rc == E_DENIED || tries == STORE_TRIES)
			return err_set(e, rc, "the image was not stored: %s", why.text);
		if (build_link_pause(&b->link, tries * SEC, e) != 0)
			return e->code;
	}
}

static int store_image(struct remote_build *b, const char *manifest, const char **out_digest,
		       struct err *e)
{
	struct names_manifest m = { 0 };
	uint8_t sum[32];
	char hex[NAMES_DIGEST];
	if (names_manifest(b->arena, str_of(manifest), &m, e) != 0)
		return e->code;
	for (size_t i = 0; i < m.count; i++) {
		const char *digest = arena_printf(b->arena, "sha256:%s", m.blobs[i]);
		AUTO_FREE char *path = build_link_path(
			&b->link, "layers", arena_printf(b->arena, "&digest=%s", digest));
		if (!dom_find(b->known, digest) && store(b, path, NULL, m.sizes[i], e) != 0)
			return e->code;
	}
	if (store(b, arena_printf(b->arena, "/v2/%s/manifests/%s", b->repository, b->tag), manifest,
		  0, e) != 0)
		return e->code;
	sha256(manifest, strlen(manifest), sum);
	hex_encode(sum, sizeof(sum), hex);
	*out_digest = arena_printf(b->arena, "sha256:%s", hex);
	return 0;
}

/* ---- all of it ---- */

static int converse(struct remote_build *b, const char **out_digest, struct err *e)
{
	AUTO_BUF struct buf order = BUF_INIT;
	list_known_blobs(b);
	build_order_write(&b->order, &order);
	int rc = send_part(b, buf_view(&order), true, e);
	while (rc == 0) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		yyjson_val *asked = NULL;
		if (build_link_receive(&b->link, &a, &asked, e) != 0)
			return e->code;
		if (json_at(asked, "manifest"))
			return store_image(b, json_str(asked, "manifest", ""), out_digest, e);
		if (json_at(asked, "files"))
			rc = send_files(b, json_at(asked, "files"), e);
		else if (json_at(asked, "get"))
			rc = send_of_base(b, json_str(asked, "get", ""), e);
		else
			rc = err_set(
				e, E_IO, "%s",
				json_str(asked, "error",
					 "the builder is newer than this command; upgrade `dcos`"));
	}
	return rc;
}

static struct dom *request_for(struct project *p, const struct dom *service, const char *name)
{
	struct dom *request = dom_new(&p->facts, DOM_MAP);
	struct str tag = str_of(name);
	dom_put_text(request, "service", service->key);
	dom_put_text(request, "repository", arena_str(&p->facts, str_cut(&tag, ':')));
	dom_put_text(request, "tag", tag.p);
	dom_put_text(request, "commit", project_commit(p));
	return request;
}

void build_remote_record(struct project *p, const struct dom *service, const char *name,
			 const char *pinned)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(COMPOSE_API "/builds", p->to.group, "");
	struct dom *request = request_for(p, service, name);
	const char *at = strchr(pinned, '@');
	char *key = arena_alloc(&p->facts, 37);
	struct err e = { 0 };
	if (!p->is_stored || !at)
		return;
	rnd_uuid4(key);
	dom_put_text(request, "key", key);
	dom_put_text(request, "pushed", at + 1);
	if (client_call(p->cli, PUT, path, project_json(request), NULL, &a, &e) != 0)
		(void)fprintf(stderr,
			      "Warning: the image of %s stays until `dcos image remove`: %s\n",
			      service->key, e.text);
}

int build_remote(struct project *p, const struct dom *service, const char *name,
		 const char **out_pinned, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct remote_build b = { .cli = p->cli, .arena = &a, .order.files.arena = &a };
	struct dom *request = request_for(p, service, name);
	b.repository = dom_text(request, "repository", "");
	b.tag = dom_text(request, "tag", "");
	if (project_ask_stored(p, false, e) != 0 || project_require_stored(p, e) != 0)
		return err_wrap(e, "build on the cluster, in place of docker, podman or buildah");
	if (build_order_make(p, service, &b.order, e) != 0)
		return e->code;
	for (int tries = 1;; tries++) {
		const char *digest = NULL;
		struct err why = { 0 };
		if (build_link_open(&b.link, p, request, &why) == 0)
			(void)converse(&b, &digest, &why);
		if (build_link_close(&b.link, digest, &why) == 0) {
			*out_pinned = arena_printf(&p->compose.arena, COMPOSE_REGISTRY "/%s@%s",
						   b.repository, digest);
			return 0;
		}
		if (!b.link.lost || tries == TRIES || p->cli->interrupted)
			return err_set(e, why.code, "%s was not built: %s", service->key, why.text);
		(void)fprintf(stderr, "The builder was lost; building %s again\n", service->key);
	}
}
