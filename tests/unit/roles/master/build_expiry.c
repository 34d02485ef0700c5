/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/arena.h"
#include "net/base/map.h"
#include "net/base/rnd.h"
#include "net/limits.h"
#include "roles/master/builds/expiry.h"
#include "tests/lib/test.h"

/* Returns how many builds are left. */
static size_t expire(struct build_expiry *builds, size_t count, struct map *registry)
{
	size_t left = 0;
	build_expiry_decide(builds, count, WEEK);
	for (size_t i = 0; i < count; i++) {
		if (builds[i].remove_image)
			TRUE(map_remove_c(registry, builds[i].image));
		if (!builds[i].forget)
			builds[left++] = builds[i];
	}
	return left;
}

TEST(build_expiry, a_year_of_pushes_keeps_the_releases_images_and_a_week_of_builds)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct build_expiry *builds = arena_array(&a, struct build_expiry, 365);
	const char *releases[LIMIT_RELEASES] = { NULL }, *image = "first";
	struct map registry = { 0 };
	size_t count = 0, release_count = 0;
	struct rnd r;
	rnd_seed(&r, test_seed());
	for (int day = 0; day < 365; day++) {
		const bool fails = rnd_below(&r, 5) == 0;
		image = rnd_below(&r, 4) == 0 ? image : arena_printf(&a, "%d", day);
		builds[count++] = (struct build_expiry){ .image = fails ? NULL : image };
		if (!fails) {
			(void)map_put_c(&registry, image, &registry);
			releases[release_count++ % LIMIT_RELEASES] = image;
		}
		for (struct build_expiry *b = builds; b < builds + count; b++) {
			b->age_us += DAY;
			b->needed = false;
			for (size_t i = 0; i < LIMIT_RELEASES; i++)
				b->needed |= b->image && b->image == releases[i];
		}
		count = expire(builds, count, &registry);
		for (size_t i = 0; i < LIMIT_RELEASES; i++)
			TRUE(!releases[i] || map_find_c(&registry, releases[i]));
		TRUE(count <= LIMIT_RELEASES + 7);
		TRUE(map_count(&registry) <= LIMIT_RELEASES);
	}
	map_fini(&registry);
}

TEST(build_expiry, too_many_builds_go_before_their_time)
{
	struct build_expiry builds[LIMIT_BUILDS_KEPT + 1] = { { .age_us = DAY },
							      { .age_us = DAY } };
	build_expiry_decide(builds, ARRAY_LEN(builds), WEEK);
	TRUE(builds[0].forget);
	FALSE(builds[1].forget);
}
