/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever a page holds, its links stay within the site and cannot end a request's line. */
#include "roles/master/verdicts/links.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct probed_site site = { .hosts = "1", .root = "/", .url = "http://1/" };
	const struct dom *links = links_choose(&a, &site, site.url, str_n((const char *)data, len));
	assert(links->count <= LINKS_MAX);
	dom_each(links, link)
		assert(cstr_starts(link->text, site.url) && !strpbrk(link->text, " \r\n"));
	return 0;
}
