/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/build/bases.h"
#include "tests/lib/test.h"

static bool warns(const char *dockerfile)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return bases_find(&a, str_of(dockerfile), NULL).pitfall;
}

TEST(build_pitfalls, an_exclusion_counts_only_with_another_stage)
{
	TRUE(warns("FROM a\nCOPY --exclude=var \\\n --from=b /app /app\n"));
	FALSE(warns("FROM a\nCOPY --exclude=var . /app\nCOPY --from=b /app /app\n"));
}

TEST(build_pitfalls, an_escaped_dollar_counts_only_in_an_unquoted_document)
{
	TRUE(warns("FROM a\nCOPY <<END /site.conf\ntry_files \\$uri;\nEND\n"));
	FALSE(warns("FROM a\nCOPY <<'END' /site.conf\ntry_files \\$uri;\nEND\n"));
	FALSE(warns("FROM a\nCOPY <<-END /a\n\tb\n\tEND\nRUN echo \\$uri\n"));
}
