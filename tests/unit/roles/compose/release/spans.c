/* SPDX-License-Identifier: Apache-2.0 */
/* To which release a line of a log belongs. */
#include "roles/compose/release/spans.h"

#include "roles/master/marathon/definition/ids.h"
#include "tests/lib/test.h"

#define AT(key, second) "\"" key "\":\"1970-01-01T00:00:" #second "Z\","
#define RELEASE(number, from, to, more)                                                            \
	"{" AT("created", from) AT("ended", to) more                                               \
		"\"replaced\":[\"/p/web\"],\"number\":" #number "}"
#define GOOD "\"state\":\"succeeded\",\"restorable\":true,"

/* Release 3 fails, and release 4 waits for it. */
static int64_t release_of(const char *app, int64_t launched_s, int64_t written_s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *json =
		arena_printf(&a, "[%s,%s,%s]", RELEASE(2, 10, 15, GOOD),
			     RELEASE(3, 20, 30, AT("withdrawn", 25)), RELEASE(4, 21, 40, GOOD));
	yyjson_val *releases = NULL;
	char uuid[37];
	EQ_INT(json_parse_in(&a, str_of(json), &releases, NULL), 0);
	uuid1_next(&(struct uuid1){ 0 }, launched_s * SEC, uuid);
	const struct release_spans all = spans_read(&a, releases);
	return spans_release_of(&all, app, arena_printf(&a, "p_x.%s", uuid), written_s * SEC);
}

TEST(release_spans, a_replaced_container_stays_with_its_release)
{
	EQ_INT(release_of("/p/web", 5, 12), 0);
	EQ_INT(release_of("/p/web", 11, 35), 2);
	EQ_INT(release_of("/p/web", 22, 35), 3);
	EQ_INT(release_of("/p/web", 26, 27), 2);
	EQ_INT(release_of("/p/web", 31, 31), 4);
}

TEST(release_spans, a_container_that_stays_passes_to_the_next_lasting_release)
{
	EQ_INT(release_of("/p/db", 5, 22), 2);
	EQ_INT(release_of("/p/db", 5, 31), 4);
}
