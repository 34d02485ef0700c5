/* SPDX-License-Identifier: Apache-2.0 */
/* A recovery file, as a user may have edited it. */
#include "roles/data/recovery_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	struct recovery_file file;
	if (recovery_file_parse(&a, str_n((const char *)data, size), &file, &(struct err){ 0 }) ==
	    0)
		recovery_file_write(&file, &text);
	return 0;
}
