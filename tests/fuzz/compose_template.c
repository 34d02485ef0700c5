/* SPDX-License-Identifier: Apache-2.0 */
/* A template of --format. One that passes for the heading must pass for every row. */
#include "roles/cli/compose/template.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	const struct str template = str_n((const char *)data, size);
	struct dom *row = dom_new(&a, DOM_MAP);
	struct err e = { 0 };
	dom_put_text(row, "Name", "web");
	dom_open(row, "Ports", DOM_LIST);
	int heading = template_write(template, "ID Name Ports", NULL, &out, &e);
	int line = template_write(template, "ID Name Ports", row, &out, &e);
	assert(heading == line);
	return 0;
}
