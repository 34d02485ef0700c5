/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/edge_int.h"
#include "roles/edge/args.h"
#include "tests/lib/test.h"

static struct edge_server servers[3];
static struct edge_server *list[3];
static struct edge_svc svc;
static struct edge_shared shared = { .fd = -1 };

static void begin(void)
{
	struct err e;
	edge_shared_close(&shared);
	EQ_INT(edge_shared_create(&shared, 1, &e), 0);
	svc = (struct edge_svc){ .servers = list, .server_count = 3, .slot = edge_slot_take(&shared, "svc") };
	for (size_t i = 0; i < 3; i++) {
		servers[i] = (struct edge_server){ .svc = &svc, .up = true, .name = (char *)(uintptr_t)(i == 0 ? "a" : i == 1 ? "b" : "c") };
		(void)str_put(servers[i].cookie, sizeof(servers[i].cookie), str_of(servers[i].name));
		servers[i].slot = edge_slot_take(&shared, "%zu", i);
		list[i] = &servers[i];
	}
}

static const char *picked(struct edge_server *const *tried, size_t n, int64_t now_us)
{
	struct edge_server *s = edge_pick(&svc, tried, n, now_us);
	return s ? s->name : "none";
}

TEST(edge_pick, in_turn)
{
	begin();
	EQ_STR(picked(NULL, 0, 0), "a");
	EQ_STR(picked(NULL, 0, 0), "b");
	EQ_STR(picked(NULL, 0, 0), "c");
	EQ_STR(picked(NULL, 0, 0), "a");
}

TEST(edge_pick, not_those_that_are_down_drain_or_were_tried)
{
	begin();
	servers[0].up = false;
	servers[1].draining = true;
	for (int i = 0; i < 3; i++)
		EQ_STR(picked(NULL, 0, 0), "c");
	struct edge_server *tried[] = { &servers[2] };
	EQ_STR(picked(tried, 1, 0), "none");
}

TEST(edge_pick, fewest_under_way)
{
	begin();
	svc.rules.balance = BALANCE_LEAST;
	servers[0].slot->current = 2;
	servers[1].slot->current = 1;
	servers[2].slot->current = 3;
	EQ_STR(picked(NULL, 0, 0), "b");
	EQ_STR(picked(NULL, 0, 0), "b");
}

TEST(edge_pick, a_client_keeps_its_server_and_few_move_when_one_goes)
{
	const struct edge_server *before[100];
	size_t moved = 0, of[3] = { 0 };
	begin();
	svc.rules.balance = BALANCE_SOURCE;
	for (uint32_t i = 0; i < 100; i++) {
		before[i] = edge_pick_for(&svc, 0x0a000000 + i, NULL, 0, 0);
		of[before[i] - servers]++;
		TRUE(edge_pick_for(&svc, 0x0a000000 + i, NULL, 0, 0) == before[i]);
	}
	for (size_t i = 0; i < 3; i++)
		TRUE(of[i] > 10);
	servers[1].up = false;
	for (uint32_t i = 0; i < 100; i++)
		moved += edge_pick_for(&svc, 0x0a000000 + i, NULL, 0, 0) != before[i];
	EQ_INT(moved, of[1]);
}

TEST(edge_pick, one_that_failed_comes_last_and_longer_each_time)
{
	begin();
	edge_server_failed(&servers[0], 0);
	EQ_STR(picked(NULL, 0, 1), "b");
	EQ_STR(picked(NULL, 0, 1), "c");
	EQ_STR(picked(NULL, 0, 1), "b");
	struct edge_server *tried[] = { &servers[1], &servers[2] };
	EQ_STR(picked(tried, 2, 1), "a");                /* better than nobody */
	svc.slot->turn = 0;
	EQ_STR(picked(NULL, 0, SEC), "a");
	edge_server_failed(&servers[0], SEC);
	svc.slot->turn = 0;
	EQ_STR(picked(NULL, 0, 2 * SEC + 1), "b");
	EQ_STR(picked(tried, 2, 3 * SEC), "a");
	edge_server_worked(&servers[0]);
	edge_server_failed(&servers[0], 0);
	EQ_INT(servers[0].slot->ejected_until_us, SEC);
	for (int i = 0; i < 50; i++)
		edge_server_failed(&servers[0], 0);
	EQ_INT(servers[0].slot->ejected_until_us, 32 * SEC);
}

TEST(edge_pick, when_all_have_failed_the_one_whose_time_is_over_first)
{
	begin();
	edge_server_failed(&servers[0], 3000);
	edge_server_failed(&servers[1], 1000);
	edge_server_failed(&servers[2], 2000);
	EQ_STR(picked(NULL, 0, 4000), "b");
	EQ_STR(picked(NULL, 0, 4000), "b");
}

TEST(edge_pick, a_cookie_leads_to_its_server_while_that_may_be_asked)
{
	begin();
	TRUE(edge_pick_sticky(&svc, STR("b")) == &servers[1]);
	TRUE(!edge_pick_sticky(&svc, STR("z")));
	servers[1].draining = true;
	TRUE(!edge_pick_sticky(&svc, STR("b")));
}

static int ignored_count;
static void ignored(const char *flag UNUSED) { ignored_count++; }

TEST(edge_args, marathon_lbs_command_line_is_taken)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *argv[] = { "lb", "sse", "-m", "http://a:8080", "http://b:8080", "--group", "event", "-H", "--dont-bind-http-https",
			 "--max-backoff=3", "--reload-interval", "5", "--command", "true",
			 "--dcos-auth-credentials", "{}", "--log-level", "WARNING", NULL };
	int argc;
	TRUE(edge_args_wanted(ARRAY_LEN(argv) - 1, argv));
	char **own = edge_args_own(&a, ARRAY_LEN(argv) - 1, argv, &argc, ignored);
	EQ_INT(argc, 6);
	EQ_STR(own[1], "--group");
	EQ_STR(own[2], "event");
	EQ_STR(own[3], "--no-bind-http-https");
	EQ_STR(own[5], "warn");
	TRUE(!own[6]);
	EQ_INT(ignored_count, 1);
	FALSE(edge_args_wanted(2, (char *[]){ "lb", "--vips", NULL }));
	TRUE(edge_args_wanted(3, (char *[]){ "lb", "--group=x", "--edge", NULL }));
}
