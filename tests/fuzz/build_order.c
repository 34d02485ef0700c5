/* SPDX-License-Identifier: Apache-2.0 */
/* The input as a Dockerfile, as the list of a context, and as the frames of a client. */
#include <sys/mman.h>

#include "roles/runtime/build/bases.h"
#include "roles/runtime/build/channel.h"
#include "roles/runtime/build/context.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FD int fd = memfd_create("frames", 0);
	const struct str text = str_n((const char *)data, size);
	struct context_list list = { .arena = &a };
	struct err e = { 0 };
	yyjson_val *json = NULL;
	(void)bases_find(&a, text, NULL);
	if (json_parse_in(&a, text, &json, &e) == 0 && context_read(&list, json, &e) == 0)
		for (size_t i = 0; i < list.count; i++)
			assert(list.rows[i].path[0] != '/' &&
			       !strstr(arena_printf(&a, "/%s/", list.rows[i].path), "/../"));
	if (pwrite(fd, data, size, 0) == (ssize_t)size)
		(void)channel_read_json(fd, &a, &json, &e);
	return 0;
}
