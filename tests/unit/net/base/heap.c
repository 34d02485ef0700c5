/* SPDX-License-Identifier: Apache-2.0 */
/* The heap of points in time, and growing arrays. */
#include "net/base/array.h"
#include "net/base/heap.h"
#include "net/base/rnd.h"
#include "tests/lib/test.h"

static int64_t earliest(const struct heap_node *nodes, size_t count)
{
	int64_t due_us = INT64_MAX;
	for (size_t i = 0; i < count; i++)
		if (nodes[i].at != 0)
			due_us = MIN(due_us, nodes[i].due_us);
	return due_us;
}

TEST(heap, the_earliest_node_is_first_after_any_sets_and_removals)
{
	struct heap_node nodes[100] = { 0 };
	struct heap h = { 0 };
	struct rnd rnd;
	rnd_seed(&rnd, test_seed());
	for (size_t round = 0; round < test_rounds(5000); round++) {
		struct heap_node *n = &nodes[rnd_below(&rnd, ARRAY_LEN(nodes))];
		if (rnd_below(&rnd, 3) == 0)
			heap_remove(&h, n);
		else
			heap_set(&h, n, (int64_t)rnd_below(&rnd, 1000));
		EQ_INT(heap_due_us(&h), earliest(nodes, ARRAY_LEN(nodes)));
	}
	heap_fini(&h);
}

TEST(heap, only_due_nodes_are_popped_earliest_first)
{
	struct heap_node late = { 0 }, first = { 0 }, second = { 0 };
	struct heap h = { 0 };
	heap_set(&h, &late, 30);
	heap_set(&h, &second, 20);
	heap_set(&h, &first, 10);
	TRUE(heap_pop_due(&h, 20) == &first);
	TRUE(heap_pop_due(&h, 20) == &second);
	TRUE(heap_pop_due(&h, 20) == NULL);
	EQ_INT(heap_due_us(&h), 30);
	heap_fini(&h);
}

TEST(array, it_keeps_its_elements_when_it_grows_past_the_ceiling_of_its_arena)
{
	AUTO_ARENA struct arena arena = { .max = 1000 };
	size_t *v = NULL, count = 0, cap = 0;
	while (count < 10000) {
		ARRAY_GROW_IN(&arena, v, count, cap, 4);
		v[count] = count;
		count++;
	}
	for (size_t i = 0; i < count; i++)
		EQ_INT(v[i], i);
	TRUE(arena_full(&arena));
}
