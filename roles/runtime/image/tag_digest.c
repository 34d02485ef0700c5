/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/tag_digest.h"

#include "net/limits.h"
#include "roles/runtime/image/registry_open.h"

struct manifest_get {
	struct registry_get get;
	struct buf text;
};

static int on_piece(struct registry_get *g, struct str piece, struct err *e UNUSED)
{
	buf_str(&container_of(g, struct manifest_get, get)->text, piece);
	return 0;
}

static void on_done(struct registry_get *g)
{
	loop_stop(g->registry->loop);
}

static bool is_digest(const char *text)
{
	const char *hex = text && cstr_starts(text, "sha256:") ? text + strlen("sha256:") : "";
	return strspn(hex, "0123456789abcdef") == 64 && !hex[64];
}

/* Returns NULL if the request fails, or if a HEAD is answered without the digest. */
static const char *ask(struct registry *r, bool head, bool *out_limited, struct err *e)
{
	struct manifest_get m = { .text = BUF_INIT };
	uint8_t sum[32];
	char hex[65];
	m.get = (struct registry_get){
		.registry = r,
		.path = arena_printf(r->arena, "manifests/%s", r->ref.version),
		.accept = MANIFEST_TYPES,
		.head = head,
		.bytes_max = LIMIT_IMAGE_JSON_BYTES,
		.piece = on_piece,
		.done = on_done,
	};
	registry_get_start(&m.get);
	loop_run(r->loop);
	sha256(buf_cstr(&m.text), m.text.len, sum);
	hex_encode(sum, sizeof(sum), hex);
	buf_fini(&m.text);
	*e = (struct err){ 0 };
	*out_limited = m.get.status == 429;
	if (m.get.err.code != 0) {
		(void)registry_failed(r, &m.get.err, e);
		return NULL;
	}
	if (head)
		return is_digest(m.get.named_digest) ? m.get.named_digest : NULL;
	return arena_printf(r->arena, "sha256:%s", hex);
}

int tag_digest(struct arena *a, const dcos_ImageJob *job, const char **out, struct err *e)
{
	struct registry_list list = { 0 };
	if (registry_enter_network(a, job, e) != 0 || registry_open(a, job, &list, e) != 0 ||
	    registry_be_nobody(e) != 0)
		return e->code;
	struct loop *loop = loop_new();
	*out = NULL;
	for (struct registry *r = list.rows; !*out && r < list.rows + list.count; r++) {
		r->loop = loop;
		bool is_limited;
		*out = ask(r, true, &is_limited, e);
		if (!*out && r->reached && !is_limited)
			*out = ask(r, false, &is_limited, e);
	}
	loop_free(loop);
	return e->code;
}

static int get_document(struct registry *r, const char *kind, const char *name, struct str *out,
			struct err *e)
{
	struct manifest_get m = { .text = BUF_INIT };
	m.get = (struct registry_get){
		.registry = r,
		.path = arena_printf(r->arena, "%s/%s", kind, name),
		.accept = cstr_eq(kind, "manifests") ? MANIFEST_TYPES : NULL,
		.bytes_max = LIMIT_IMAGE_JSON_BYTES,
		.piece = on_piece,
		.done = on_done,
	};
	registry_get_start(&m.get);
	loop_run(r->loop);
	*out = str_of(arena_strdup(r->arena, buf_cstr(&m.text)));
	buf_fini(&m.text);
	return m.get.err.code != 0 ? registry_failed(r, &m.get.err, e) : 0;
}

static int get_config(struct registry *r, struct image_config *out, struct err *e)
{
	struct arena *a = r->arena;
	struct image_manifest manifest;
	struct image_blob chosen = { .path = NULL };
	struct str text;
	if (get_document(r, "manifests", r->ref.version, &text, e) != 0 ||
	    (image_parse_index(a, text, NULL, &chosen, &(struct err){ 0 }) == 0 &&
	     get_document(r, "manifests", arena_printf(a, "sha256:%s", chosen.digest), &text, e) !=
		     0) ||
	    image_parse_manifest(a, text, &manifest, e) != 0 ||
	    get_document(r, "blobs", arena_printf(a, "sha256:%s", manifest.config.digest), &text,
			 e) != 0)
		return e->code;
	return image_parse_config(a, text, out, e);
}

int tag_config(struct arena *a, const dcos_ImageJob *job, struct image_config *out, struct err *e)
{
	struct registry_list list = { 0 };
	if (registry_enter_network(a, job, e) != 0 || registry_open(a, job, &list, e) != 0 ||
	    registry_be_nobody(e) != 0)
		return e->code;
	struct loop *loop = loop_new();
	for (struct registry *r = list.rows; r < list.rows + list.count; r++) {
		r->loop = loop;
		*e = (struct err){ 0 };
		if (get_config(r, out, e) == 0)
			break;
	}
	loop_free(loop);
	return e->code;
}
