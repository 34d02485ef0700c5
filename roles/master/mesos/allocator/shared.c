/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How shared volumes count towards a framework's share: once, however many of its offers and tasks hold the volume; likewise for each role
 * above it. They take nothing from the agent's free resources. Source: Mesos' sorter (allocated quantities of shared resources).
 */
#include <stdio.h>

#include "roles/master/mesos/allocator/allocator_int.h"

static char *key_of(uint32_t node, uint32_t agent, const struct resource_entry *p)
{
	return xasprintf("%u %u %s %s", node, agent, p->role, p->kind->volume ? p->kind->volume : "");
}

void shared_hold(struct allocator *a, uint32_t node, uint32_t agent, const struct resource_entry *p,
		 int sign)
{
	struct vec v = alloc_vec(a, &p->r);
	for (uint32_t n = node; n != 0; n = a->nodes[n].parent) {
		AUTO_FREE char *key = key_of(n, agent, p);
		uintptr_t before = (uintptr_t)map_find_c(&a->shared, key);
		uintptr_t now = sign > 0 ? before + p->copies : before - MIN(before, (uintptr_t)p->copies);
		if (now > 0)
			(void)map_put_c(&a->shared, key, (void *)now);
		else
			(void)map_remove_c(&a->shared, key);
		if ((before > 0) != (now > 0))
			line_hold_alone(a, n, &v, sign, false);
	}
}

void shared_forget(struct allocator *a, uint32_t node)
{
	char prefix[16];
	(void)snprintf(prefix, sizeof(prefix), "%u ", node);
	map_each(&a->shared, entry)
		if (strncmp(entry->key, prefix, strlen(prefix)) == 0)
			(void)map_remove_c(&a->shared, entry->key);
}
