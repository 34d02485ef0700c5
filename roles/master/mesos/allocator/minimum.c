/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The smallest offer. Tiny offers keep schedulers busy and fragment agents. The operator sets the minimum (Mesos'
 * min_allocatable_resources); a framework may set its own for each role (offer_filters).
 */
#include "roles/master/mesos/allocator/allocator_int.h"

#include "net/base/array.h"

bool alloc_minimum_met(const struct amount_min *any_of, size_t count, const struct vec *scalars, uint64_t ports)
{
	for (size_t i = 0; i < count; i++)
		if (vec_covers(scalars, &any_of[i].scalars) && ports >= any_of[i].ports)
			return true;
	return count == 0;
}

bool alloc_worth_offering(struct allocator *a, const struct alloc_framework *f, const char *role,
			  const struct resource_set *p)
{
	struct vec scalars = { 0 };
	uint64_t ports = 0;
	bool some = false;
	for (size_t i = 0; i < p->count; i++) {
		struct vec v = alloc_vec(a, &p->v[i].r);
		vec_add(&scalars, &v, 1);
		ports += resources_port_count(&p->v[i].r);
		some |= !entry_shared(&p->v[i]) && !resources_empty(&p->v[i].r);
	}
	for (size_t i = 0; i < f->minimum_count; i++)
		if (strcmp(f->minimums[i].role, role) == 0)
			return some && alloc_minimum_met(f->minimums[i].any_of, f->minimums[i].count, &scalars, ports);
	return some && alloc_minimum_met(a->minimum, a->minimum_count, &scalars, ports);
}

static struct amount_min *minimum_new(struct allocator *a, const struct resources *any_of, size_t count)
{
	struct amount_min *out = xcalloc(count, sizeof(*out));
	for (size_t i = 0; i < count; i++)
		out[i] = (struct amount_min){ alloc_vec(a, &any_of[i]), resources_port_count(&any_of[i]) };
	return out;
}

void alloc_minimums_forget(struct allocator *a, struct alloc_framework *f)
{
	a->own_minimums -= f->minimum_count > 0;
	for (size_t i = 0; i < f->minimum_count; i++) {
		free(f->minimums[i].role);
		free(f->minimums[i].any_of);
	}
	free(f->minimums);
	f->minimums = NULL;
	f->minimum_count = 0;
}

void allocator_minimum(struct allocator *a, const struct resources *any_of, size_t count)
{
	free(a->minimum);
	a->minimum = minimum_new(a, any_of, count);
	a->minimum_count = count;
	a->all_dirty = true;
}

void allocator_framework_minimum(struct allocator *a, uint32_t fw, const char *role, const struct resources *any_of, size_t count)
{
	struct alloc_framework *f = alloc_framework(a, fw);
	a->all_dirty = true;
	if (!role) {
		alloc_minimums_forget(a, f);
		return;
	}
	a->own_minimums += f->minimum_count == 0;
	ARRAY_GROW_ONE(f->minimums, f->minimum_count);
	f->minimums[f->minimum_count++] = (struct minimum){ xstrdup(role), minimum_new(a, any_of, count), count };
}
