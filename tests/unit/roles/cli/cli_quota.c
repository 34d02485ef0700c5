/* SPDX-License-Identifier: Apache-2.0 */
/* What `dcos quota` says of limits and of what is used of them. */
#include "roles/cli/commands/quota.h"
#include "tests/lib/test.h"

static void share_is(const char *quota, const char *name, const char *want)
{
	AUTO_JSON yyjson_doc *doc = yyjson_read(quota, strlen(quota), 0);
	AUTO_FREE char *text = quota_share_text(yyjson_doc_get_root(doc), name);
	EQ_STR(text, want);
}

TEST(cli_quota, a_share_says_how_much_of_what)
{
	const char *quota = "{\"limit\":{\"cpus\":10,\"gpus\":0,\"mem\":500,\"disk\":4096},\"consumed\":{\"cpus\":0.1,\"mem\":128,\"disk\":2560}}";
	share_is(quota, "cpus", "1.00% (0.1 of 10 Cores)");
	share_is(quota, "mem", "25.60% (128 MiB of 500 MiB)");
	share_is(quota, "disk", "62.50% (2.5 GiB of 4 GiB)");
	share_is(quota, "gpus", "(0 of 0 Cores)");
}

TEST(cli_quota, what_is_not_limited_says_so)
{
	share_is("{\"role\":\"ops\",\"consumed\":{\"cpus\":3}}", "cpus", "No limit");
	share_is("{\"limit\":{\"cpus\":\"NaN\"}}", "cpus", "No limit");
	share_is("null", "mem", "No limit");
}
