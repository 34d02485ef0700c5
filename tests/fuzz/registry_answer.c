/* SPDX-License-Identifier: Apache-2.0 */
/* What a registry and its users' files say before an image: WWW-Authenticate, config.json, names. Nothing of it may break a header. */
#include "roles/runtime/image/image.h"
#include "roles/runtime/image/registry.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = { .max = 64 * MIB };
	struct str text = str_n((const char *)data, size);
	struct registry_challenge c;
	struct registry_login login;
	struct registry_ref ref;
	struct image_manifest manifest;
	yyjson_val *config = NULL;
	struct err e = { 0 };
	char *name;
	registry_challenge_read(&a, text, &c);
	assert(c.realm && c.service && c.scope);
	assert(c.auth != REGISTRY_BEARER || c.realm[0]);
	if (json_parse_in(&a, text, &config, &e) == 0 && registry_login_find(&a, config, "registry-1.docker.io", &login))
		assert(!login.basic || !strpbrk(login.basic, "\r\n"));
	if (image_parse_manifest(&a, text, &manifest, &e) == 0)
		for (size_t i = 0; i < manifest.layer_count; i++)
			assert(manifest.layers[i].size >= 0 && strlen(manifest.layers[i].digest) == IMAGE_DIGEST_SIZE - 1);
	if (image_ref_normalize(&a, text, &name, &e) == 0 && registry_ref_split(&a, name, &ref, &e) == 0)
		assert(ref.host[0] && ref.repo[0] && ref.version[0] && ref.repo[0] != '.' && !strstr(ref.repo, "/.") && !strpbrk(ref.repo, " \r\n?#"));
	return 0;
}
