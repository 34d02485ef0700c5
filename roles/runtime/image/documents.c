/* SPDX-License-Identifier: Apache-2.0 */
/* The documents of images, see documents.h. Specifications: OCI image-spec 1.0, Docker image specification 1.2. */
#include "roles/runtime/image/documents.h"

#include <fcntl.h>

#include "net/json.h"

const char *documents_layer_type(const char *path)
{
	static const struct { uint8_t begin[4]; size_t len; const char *type; } types[] = {
		{ { 0x1f, 0x8b }, 2, TYPE_LAYER "+gzip" },
		{ { 0x28, 0xb5, 0x2f, 0xfd }, 4, TYPE_LAYER "+zstd" },
	};
	uint8_t begin[4] = { 0 };
	AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	(void)!read(fd, begin, sizeof(begin));       /* an empty file is plain */
	for (size_t i = 0; i < ARRAY_LEN(types); i++)
		if (memcmp(begin, types[i].begin, types[i].len) == 0)
			return types[i].type;
	return TYPE_LAYER;
}

static void digest_write(struct jw *w, const char *key, const char *digest)
{
	AUTO_FREE char *text = xasprintf("sha256:%s", digest);
	jw_str(w, key, text);
}

static void blob_write(struct jw *w, const char *key, const struct image_blob *b, const char *type)
{
	jw_obj(w, key);
	jw_str(w, "mediaType", b->type ? b->type : type);
	digest_write(w, "digest", b->digest);
	jw_int(w, "size", b->size);
	jw_end(w);
}

void documents_manifest(struct buf *out, const struct image_manifest *m)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_int(&w, "schemaVersion", 2);
	jw_str(&w, "mediaType", TYPE_MANIFEST);
	blob_write(&w, "config", &m->config, TYPE_CONFIG);
	jw_arr(&w, "layers");
	for (size_t i = 0; i < m->layer_count; i++)
		blob_write(&w, NULL, &m->layers[i], TYPE_LAYER);
	jw_end(&w);
	jw_end(&w);
}

void documents_index(struct buf *out, const struct documents_entry *rows, size_t count)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_int(&w, "schemaVersion", 2);
	jw_str(&w, "mediaType", TYPE_INDEX);
	jw_arr(&w, "manifests");
	for (size_t i = 0; i < count; i++) {
		jw_obj(&w, NULL);
		jw_str(&w, "mediaType", rows[i].type);
		digest_write(&w, "digest", rows[i].digest);
		jw_int(&w, "size", rows[i].size);
		jw_obj(&w, "annotations");
		jw_str(&w, "io.containerd.image.name", rows[i].ref);
		jw_str(&w, "org.opencontainers.image.ref.name", rows[i].ref);
		jw_end(&w);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
}

static void path_write(struct jw *w, const char *key, const char *digest)
{
	AUTO_FREE char *path = xasprintf("blobs/sha256/%s", digest);
	jw_str(w, key, path);
}

void documents_docker(struct buf *out, const struct documents_entry *rows, size_t count)
{
	struct jw w = jw_start(out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++) {
		jw_obj(&w, NULL);
		path_write(&w, "Config", rows[i].manifest->config.digest);
		jw_arr(&w, "RepoTags");
		if (!strchr(rows[i].ref, '@'))
			jw_str(&w, NULL, rows[i].ref);
		jw_end(&w);
		jw_arr(&w, "Layers");
		for (size_t j = 0; j < rows[i].manifest->layer_count; j++)
			path_write(&w, NULL, rows[i].manifest->layers[j].digest);
		jw_end(&w);
		jw_end(&w);
	}
	jw_end(&w);
}
