/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as the name or directory of a volume: what is accepted converts without loss. */
#include "roles/data/volume_names.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *text = xstrndup((const char *)data, size);
	struct app_volume parts;
	if (volume_check_name(text, NULL) == 0) {
		const char *dir = volume_dir_of_name(&a, text);
		assert(volume_dir_is_valid(dir));
		assert(cstr_eq(volume_name_of_dir(&a, dir), text));
	}
	if (volume_dir_is_valid(text))
		assert(!strstr(text, "/../") && volume_name_of_dir(&a, text));
	if (volume_dir_split(&a, text, &parts))
		assert(cstr_eq(volume_dir_of_id(&a, parts.role, parts.id), text));
	assert(!volume_is_backup_id(text) || strlen(text) == 16);
	return 0;
}
