/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as the documents of an image archive: refused or understood; what is understood stays inside the archive. */
#include "net/json.h"
#include "roles/runtime/image/build.h"
#include "roles/runtime/image/image.h"

/* An image may stand on any other: what is made of it is a config again. */
static void build_on(struct arena *a, struct str text)
{
	const struct build_settings s = { .entrypoint = "[\"x\"]", .cmd = "y", .env = "A=1", .labels = "b=2", .expose = "80", .user = "u", .workdir = "/" };
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_val *root;
	struct err e;
	if (build_config(a, text, &s, "00", &out, &e) == 0)
		assert(json_parse_in(a, buf_view(&out), &root, &e) == 0 && json_at(root, "rootfs.diff_ids.0"));
}

static void inside(const struct image_blob *b)
{
	struct str rest = str_of(b->path);
	assert(rest.len > 0 && rest.p[0] != '/');
	while (rest.p)
		assert(!str_eq_c(str_cut(&rest, '/'), ".."));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct str text = str_n((const char *)data, size);
	struct image_config config;
	struct image_manifest m;
	struct image_blob blob;
	struct image image;
	struct image_strings names;
	struct err e;
	char *ref;
	(void)image_parse_config(&a, text, &config, &e);
	(void)image_read(&a, text, &image, &e);
	build_on(&a, text);
	if (image_parse_names(&a, text, &names, &e) == 0)
		for (size_t i = 0; i < names.count; i++)
			assert(strchr(names.rows[i], '/'));
	if (image_parse_index(&a, text, NULL, &blob, &e) == 0)
		inside(&blob);
	if (image_parse_manifest(&a, text, &m, &e) == 0)
		inside(&m.config);
	if (image_parse_docker(&a, text, "docker.io/library/x:1", &m, &e) == 0)
		for (size_t i = 0; i < m.layer_count; i++)
			inside(&m.layers[i]);
	if (image_ref_normalize(&a, text, &ref, &e) == 0)
		assert(strchr(ref, '/'));
	return 0;
}
