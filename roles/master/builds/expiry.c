/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/builds/expiry.h"

#include "net/base/map.h"
#include "net/limits.h"

#define RELEASE_US HOUR /* a new image may still be on its way into a release */

void build_expiry_decide(struct build_expiry *builds, size_t count, int64_t keep_us)
{
	struct map kept = { .borrows = true };
	for (size_t i = 0; i < count; i++) {
		struct build_expiry *b = &builds[i];
		const bool is_old = b->age_us > keep_us ||
				    (count - i > LIMIT_BUILDS_KEPT && b->age_us > RELEASE_US);
		assert(b->image || !b->needed);
		b->forget = is_old && !(b->needed && !map_find_c(&kept, b->image));
		if (b->image && !b->forget)
			(void)map_put_c(&kept, b->image, b);
	}
	for (size_t i = count; i-- > 0;) {
		struct build_expiry *b = &builds[i];
		b->remove_image = b->image && !map_put_c(&kept, b->image, b);
		assert(!b->remove_image || (b->forget && !b->needed));
	}
	map_fini(&kept);
}
