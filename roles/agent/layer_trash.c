/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/layer_trash.h"

#include "net/base/str.h"
#include "roles/mesos/disk_space.h"

/* Returns how many layers of the same service the trash has. */
static size_t count_kin(const volume_Report *r, const volume_Copy *c, bool *out_is_newest)
{
	size_t count = 0;
	*out_is_newest = true;
	for (const volume_Copy *k = r->copies; k < r->copies + r->copies_count; k++) {
		if (!k->of_layer || !cstr_eq(k->dir, c->dir))
			continue;
		count++;
		*out_is_newest &= k->removed_us <= c->removed_us;
	}
	return count;
}

static bool is_smaller(const volume_Copy *a, const volume_Copy *b)
{
	return a->used_bytes != b->used_bytes ? a->used_bytes < b->used_bytes
					      : a->removed_us < b->removed_us;
}

ssize_t layer_trash_choose(const volume_Report *r)
{
	const enum disk_space space = disk_space_of(r->free_bytes, r->total_bytes);
	const volume_Copy *smallest = NULL, *oldest = NULL;
	int64_t bytes = 0;
	for (const volume_Copy *c = r->copies; c && c < r->copies + r->copies_count; c++) {
		bool is_newest;
		if (!c->of_layer)
			continue;
		const size_t kin = count_kin(r, c, &is_newest);
		bytes += c->used_bytes;
		if (kin > LAYER_TRASH_PER_APP && !is_newest &&
		    (!smallest || is_smaller(c, smallest)))
			smallest = c;
		if ((!is_newest || space == DISK_SPACE_NONE) &&
		    (!oldest || c->removed_us < oldest->removed_us))
			oldest = c;
	}
	if (smallest)
		return smallest - r->copies;
	const bool is_short =
		space != DISK_SPACE_AMPLE || bytes > r->total_bytes / LAYER_TRASH_PART;
	return oldest && is_short ? oldest - r->copies : -1;
}
