/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/readiness.h"

#include "net/dom_json.h"
#include "tests/lib/test.h"

static yyjson_val *parse(struct arena *a, const char *text)
{
	yyjson_val *v = NULL;
	EQ_INT(json_parse_in(a, str_of(text), &v, NULL), 0);
	return v;
}

/* Of a new task without a health check, with these further members. */
static bool is_young(const char *members)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct readiness_question q = {
		.apps = parse(&a, arena_printf(&a,
					       "[{\"id\":\"/p/web\",\"version\":\"1\",\"tasks\":"
					       "[{\"startedAt\":\"2\"%s}]}]",
					       members)),
		.expected = dom_json_read(&a, parse(&a, "{\"/p/web\":\"\"}")),
		.deployed = dom_json_read(&a, parse(&a, "[\"/p/web\"]")),
		.steady_us = 2 * SEC,
		.watches = true,
	};
	const struct release_readiness v = readiness_of_apps(&a, &q);
	EQ_STR(v.failure, NULL);
	return v.is_young;
}

TEST(readiness, the_time_for_which_a_task_was_ready_in_its_deployment_counts_as_steady)
{
	TRUE(is_young(",\"readyForSeconds\":1"));
	FALSE(is_young(",\"readyForSeconds\":2"));
	TRUE(is_young(""));
}
