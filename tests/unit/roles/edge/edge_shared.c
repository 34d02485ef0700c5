/* SPDX-License-Identifier: Apache-2.0 */
/* Two workers' mappings of the same memory, in one process. */
#include "roles/edge/workers.h"

#include "net/base/time.h"
#include "tests/lib/test.h"

static struct edge_shared first, second;

static void begin(void)
{
	struct err e;
	EQ_INT(edge_shared_create(&first, 2, &e), 0);
	EQ_INT(edge_shared_join(&second, dup(first.fd), 1, 2, &e), 0);
}

static void end(void)
{
	edge_shared_close(&first);
	edge_shared_close(&second);
}

TEST(edge_shared, a_slot_lives_while_any_worker_holds_it)
{
	begin();
	struct edge_slot *a = edge_slot_take(&first, "web"), *b = edge_slot_take(&second, "web");
	a->counts[0].requests = 2;
	b->counts[1].requests = 3;
	edge_slot_drop(&first, a);
	EQ_INT(edge_slot_sum(&second, b).requests, 5);
	EQ_INT(edge_slot_sum(&first, edge_slot_take(&first, "other")).requests, 0);
	edge_slot_drop(&second, b);
	EQ_INT(edge_slot_sum(&first, edge_slot_take(&first, "web")).requests, 0);
	end();
}

TEST(edge_shared, a_rate_covers_the_last_second_of_all_workers)
{
	begin();
	struct edge_slot *slot = edge_slot_take(&first, "web");
	for (int i = 0; i < 200; i++)
		edge_count_session(&slot->counts[i % 2], 10 * SEC + i * (10 * MSEC));
	EQ_INT(edge_slot_sum(&first, slot).sessions, 200);
	EQ_INT(edge_slot_rate(&first, slot, 12 * SEC - 1), 100);
	EQ_INT(edge_slot_rate(&first, slot, 12 * SEC + 250 * MSEC), 75);
	EQ_INT(edge_slot_rate(&first, slot, 13 * SEC), 0);
	edge_count_session(&slot->counts[0], 20 * SEC);
	EQ_INT(edge_slot_rate(&first, slot, 20 * SEC), 1);
	end();
}

TEST(edge_shared, slots_of_one_bucket_come_and_go_in_any_order)
{
	enum { COUNT = 20000 };
	static struct edge_slot *slots[COUNT];
	begin();
	for (unsigned i = 0; i < COUNT; i++)
		(slots[i] = edge_slot_take(&first, "%u", i))->turn = i + 1;
	for (unsigned i = 0; i < COUNT; i += 2)
		edge_slot_drop(&first, slots[i]);
	for (unsigned i = 0; i < COUNT; i++)
		EQ_INT(edge_slot_take(&second, "%u", i)->turn, i % 2 ? i + 1 : 0);
	end();
}

TEST(edge_shared, a_rate_is_of_one_client_and_one_service_at_all_workers)
{
	begin();
	struct edge_slot *a = edge_slot_take(&first, "web"), *b = edge_slot_take(&second, "web");
	TRUE(edge_shared_admit(&first, a, 7, 2, SEC));
	TRUE(edge_shared_admit(&second, b, 7, 2, SEC));
	FALSE(edge_shared_admit(&first, a, 7, 2, SEC));
	TRUE(edge_shared_admit(&first, a, 8, 2, SEC));
	TRUE(edge_shared_admit(&first, edge_slot_take(&first, "other"), 7, 2, SEC));
	TRUE(edge_shared_admit(&second, b, 7, 2, SEC + 500 * MSEC));
	end();
}

TEST(edge_shared, one_worker_for_each_cpu_of_the_task)
{
	EQ_INT(edge_workers_for(NULL, 8), 1);
	EQ_INT(edge_workers_for("0.1", 8), 1);
	EQ_INT(edge_workers_for("2.0", 8), 2);
	EQ_INT(edge_workers_for("2.5", 8), 3);
	EQ_INT(edge_workers_for("16", 8), 8);
	EQ_INT(edge_workers_for("1e9", 1000), EDGE_WORKERS_MAX);
	EQ_INT(edge_workers_for("many", 8), 1);
}
