/* SPDX-License-Identifier: Apache-2.0 */
/* A rule, a NUL, and a path. A valid rule makes a path that fits into a request line. */
#include "roles/discovery/edge_rewrite.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	AUTO_BUF struct buf url = BUF_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct str path = str_n((const char *)data, len);
	AUTO_FREE char *rule = str_dup(str_cut(&path, '\0'));
	struct err e = { 0 };
	size_t fixed;
	if (!str_starts(path, STR("/")))
		return 0;
	if (edge_redirects_check(str_of(rule), &e) == 0)
		(void)edge_redirects_apply(rule, path, &url);
	if (edge_rewrite_check(str_of(rule), &e) != 0 ||
	    edge_rewrite_apply(rule, path, &out, &fixed) != EDGE_CHANGED)
		return 0;
	assert(out.data[0] == '/');
	assert(fixed >= 1);
	assert(fixed <= out.len);
	for (const char *c = " \r\n?"; *c; c++)
		assert(str_find(buf_view(&out), *c) < 0 || str_find(path, *c) >= 0);
	return 0;
}
