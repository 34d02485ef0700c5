/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/build_caches.h"

#include "tests/lib/test.h"

/* It is day 100. */
static struct build_cache cache(const char *name, int64_t gb, int64_t created_day, int64_t used_day)
{
	return (struct build_cache){ .path = name,
				     .bytes = gb * GIB,
				     .limit_bytes = 10 * GIB,
				     .created_unix_us = created_day * DAY,
				     .used_unix_us = used_day * DAY };
}

static void check_discarded(struct build_cache *caches, size_t count, int64_t free_gb,
			    const char *names)
{
	AUTO_BUF struct buf found = BUF_INIT;
	build_caches_choose(caches, count, (struct build_disk){ 80 * GIB, free_gb * GIB },
			    100 * DAY);
	for (size_t i = 0; i < count; i++)
		buf_puts(&found, caches[i].discard ? caches[i].path : "");
	EQ_STR(buf_cstr(&found), names);
}

TEST(build_caches, unused_old_and_large_ones_go)
{
	struct build_cache all[] = { cache("a", 1, 80, 85), cache("b", 1, 39, 98),
				     cache("c", 11, 90, 99), cache("d", 10, 40, 86) };
	check_discarded(all, ARRAY_LEN(all), 40, "abc");
}

TEST(build_caches, the_least_recently_used_make_room_unless_a_build_runs)
{
	struct build_cache all[] = { cache("c", 6, 90, 99), cache("a", 6, 90, 97),
				     cache("b", 6, 90, 98) };
	check_discarded(all, ARRAY_LEN(all), 40, "a");
	check_discarded(all, ARRAY_LEN(all), 3, "ab");
	all[0].in_use = true;
	check_discarded(all, ARRAY_LEN(all), 3, "bc");
}
