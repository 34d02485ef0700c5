/* SPDX-License-Identifier: Apache-2.0 */
/* What clients of the cluster's own registry write: names that become keys and files, manifests. */
#include "net/limits.h"
#include "roles/runtime/image/names.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = { .max = 64 * MIB };
	struct str text = str_n((const char *)data, size);
	struct names_manifest m;
	char digest[NAMES_DIGEST];
	struct err e = { 0 };
	if (names_repo(text))
		for (size_t i = 0; i < text.len; i++)
			assert(text.p[i] > ' ' && (text.p[i] != '/' || (i + 1 < text.len && text.p[i + 1] != '/' && text.p[i + 1] != '.')));
	if (names_tag(text))
		assert(text.len <= LIMIT_REGISTRY_TAG_BYTES && str_find(text, '/') < 0 && str_find(text, '\0') < 0 && text.p[0] != '.');
	if (names_digest(text, digest))
		assert(strlen(digest) == NAMES_DIGEST - 1);
	if (names_manifest(&a, text, &m, &e) == 0)
		for (size_t i = 0; i < m.count; i++)
			assert(strspn(m.blobs[i], "0123456789abcdef") == NAMES_DIGEST - 1);
	return 0;
}
