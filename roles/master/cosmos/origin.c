/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The labels that record an app's package (render.h). DCOS_PACKAGE_DEFINITION is base64 of
 * {"metadata":{…},"data":base64 of the gzipped definition}. Any user can write labels, so their
 * size is limited and their content validated.
 */
#include <zlib.h>

#include "net/base/base64.h"
#include "net/limits.h"
#include "roles/data/volume_names.h"
#include "roles/master/cosmos/render.h"

#define GZIP_WINDOW (MAX_WBITS + 16)
#define DEFINITION_TYPE "application/vnd.dcos.universe.package+json;charset=utf-8;version=v4"

static void gzip(struct str text, struct buf *out)
{
	z_stream z = { 0 };
	int rc = deflateInit2(&z, Z_BEST_COMPRESSION, Z_DEFLATED, GZIP_WINDOW, 8, Z_DEFAULT_STRATEGY);
	assert(rc == Z_OK);
	size_t room = deflateBound(&z, text.len);
	z.next_in = (Bytef *)(uintptr_t)text.p;
	z.avail_in = (uInt)text.len;
	z.next_out = buf_room(out, room);
	z.avail_out = (uInt)room;
	rc = deflate(&z, Z_FINISH);
	assert(rc == Z_STREAM_END);
	buf_grew(out, room - z.avail_out);
	(void)deflateEnd(&z);
}

static bool gunzip(struct arena *a, struct str packed, struct str *out)
{
	z_stream z = { 0 };
	AUTO_FREE char *room = xmalloc(LIMIT_PACKAGE_BYTES);
	if (inflateInit2(&z, GZIP_WINDOW) != Z_OK)
		return false;
	z.next_in = (Bytef *)(uintptr_t)packed.p;
	z.avail_in = (uInt)packed.len;
	z.next_out = (Bytef *)room;
	z.avail_out = LIMIT_PACKAGE_BYTES;
	int rc = inflate(&z, Z_FINISH);
	(void)inflateEnd(&z);
	*out = str_of(arena_str(a, str_n(room, LIMIT_PACKAGE_BYTES - z.avail_out)));
	return rc == Z_STREAM_END;
}

static const char *encoded(struct arena *a, struct str bytes)
{
	AUTO_BUF struct buf out = BUF_INIT;
	base64_write(&out, bytes);
	return arena_str(a, buf_view(&out));
}

static bool decoded(struct arena *a, const char *text, struct str *out)
{
	size_t len = 0;
	if (!text || strlen(text) > LIMIT_PACKAGE_BYTES)
		return false;
	uint8_t *bytes = arena_alloc(a, base64_room(strlen(text)));
	bool ok = base64_read(str_of(text), bytes, &len);
	*out = str_n((const char *)bytes, len);
	return ok;
}

/* ---- writing ---- */

static const char *packed_definition(struct arena *a, yyjson_val *definition)
{
	AUTO_BUF struct buf text = BUF_INIT, packed = BUF_INIT, out = BUF_INIT;
	struct jw w = jw_start(&out);
	json_write(&text, definition, false);
	gzip(buf_view(&text), &packed);
	jw_obj(&w, NULL);
	jw_obj(&w, "metadata");
	jw_str(&w, "Content-Type", DEFINITION_TYPE);
	jw_str(&w, "Content-Encoding", "gzip");
	jw_end(&w);
	jw_str(&w, "data", encoded(a, buf_view(&packed)));
	jw_end(&w);
	return encoded(a, buf_view(&out));
}

static void put(yyjson_mut_doc *doc, yyjson_mut_val *labels, const char *name, const char *value)
{
	yyjson_mut_obj_put(labels, yyjson_mut_str(doc, name), yyjson_mut_strcpy(doc, value));
}

void origin_write(yyjson_mut_doc *doc, yyjson_mut_val *labels, struct arena *a, const struct render_wish *wish)
{
	const struct package *p = wish->package;
	AUTO_BUF struct buf options = BUF_INIT;
	if (wish->options)
		json_write(&options, wish->options, false);
	else
		buf_puts(&options, "{}");
	put(doc, labels, "DCOS_PACKAGE_NAME", p->name);
	put(doc, labels, "DCOS_PACKAGE_VERSION", p->version);
	put(doc, labels, "DCOS_PACKAGE_SOURCE", p->source ? p->source : CATALOGUE_URI);
	put(doc, labels, "DCOS_PACKAGE_OPTIONS", encoded(a, buf_view(&options)));
	put(doc, labels, "DCOS_PACKAGE_DEFINITION", packed_definition(a, p->definition));
	if (json_str(p->definition, "data.dump", NULL)) {
		put(doc, labels, VOLUME_DUMP_LABEL, json_str(p->definition, "data.dump", ""));
		put(doc, labels, VOLUME_RESTORE_LABEL, json_str(p->definition, "data.restore", ""));
	}
	/* read by DC/OS 1.8 clients */
	if (!yyjson_mut_obj_get(labels, "DCOS_PACKAGE_IS_FRAMEWORK"))
		put(doc, labels, "DCOS_PACKAGE_IS_FRAMEWORK", json_bool(p->definition, "framework", false) ? "true" : "false");
	put(doc, labels, "DCOS_PACKAGE_RELEASE", arena_printf(a, "%lld", (long long)p->release));
	put(doc, labels, "DCOS_PACKAGE_REGISTRY_VERSION", json_str(p->definition, "packagingVersion", "4.0"));
}

void origin_follow(yyjson_mut_doc *doc, yyjson_mut_val *labels, yyjson_val *app)
{
	static const char *const kept[] = { "DCOS_PACKAGE_VERSION", "DCOS_PACKAGE_OPTIONS", "DCOS_PACKAGE_DEFINITION" };
	yyjson_val *old = yyjson_obj_get(app, "labels");
	bool same = true;
	for (size_t i = 0; i < ARRAY_LEN(kept); i++) {
		const char *now = yyjson_mut_get_str(yyjson_mut_obj_get(labels, kept[i]));
		same = same && now && cstr_eq(now, json_str(old, kept[i], NULL));
	}
	const char *previous = same ? json_str(old, "DCOS_PACKAGE_PREVIOUS", NULL) : json_str(app, "version", NULL);
	if (previous)
		put(doc, labels, "DCOS_PACKAGE_PREVIOUS", previous);
}

/* ---- reading ---- */

static yyjson_val *unpacked_definition(struct arena *a, const char *label)
{
	struct str envelope, packed, text;
	yyjson_val *root, *definition;
	if (a->used > a->max / 2)        /* very many apps: leave room for the response */
		return NULL;
	if (!decoded(a, label, &envelope) || json_parse_in(a, envelope, &root, NULL) != 0)
		return NULL;
	if (!decoded(a, json_str(root, "data", NULL), &packed) || !gunzip(a, packed, &text))
		return NULL;
	return json_parse_in(a, text, &definition, NULL) == 0 && yyjson_is_obj(definition) ? definition : NULL;
}

bool origin_read(struct arena *a, yyjson_val *labels, struct origin *out)
{
	struct str text;
	*out = (struct origin){
		.name = json_str(labels, "DCOS_PACKAGE_NAME", NULL), .version = json_str(labels, "DCOS_PACKAGE_VERSION", ""),
		.source = json_str(labels, "DCOS_PACKAGE_SOURCE", NULL),
	};
	if (!out->name)
		return false;
	out->definition = unpacked_definition(a, json_str(labels, "DCOS_PACKAGE_DEFINITION", NULL));
	if (decoded(a, json_str(labels, "DCOS_PACKAGE_OPTIONS", NULL), &text))
		(void)json_parse_in(a, text, &out->options, NULL);
	return true;
}
