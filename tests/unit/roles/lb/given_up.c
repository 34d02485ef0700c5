/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/given_up.h"

#include <arpa/inet.h>

#include "tests/lib/test.h"

enum { SUSPECT = 1, LOST = 2 | SUSPECT, KILLED = 4 };

static void put(struct given_up *g, int flags)
{
	char *ips[] = { "9.0.2.130", "10.0.0.2" };
	dcos_ViewPort ports[] = { { .number = 31000 }, { .number = 8000, .inside = true } };
	const dcos_ViewName row = {
		.agent_id = "a2",
		.agent_ip = "10.0.0.2",
		.container_ips = ips,
		.container_ips_count = ARRAY_LEN(ips),
		.ports = ports,
		.ports_count = ARRAY_LEN(ports),
		.suspect = (flags & SUSPECT) != 0,
		.lost = (flags & LOST) == LOST,
		.draining = (flags & KILLED) != 0,
	};
	given_up_put_task(g, STR("f/web.1"), &row);
}

static void remove_row(struct given_up *g)
{
	given_up_put_task(g, STR("f/web.1"), NULL);
}

static bool ends(const struct given_up *g, const char *mapped_ip, uint16_t port, bool unread)
{
	struct tcp_end peer = { .port = port };
	EQ_INT(inet_pton(AF_INET6, mapped_ip, &peer.ip), 1);
	return given_up_has(g, &peer, unread);
}

TEST(given_up, a_lost_task_that_is_killed_loses_its_connections_and_its_neighbours_do_not)
{
	struct given_up g = { 0 };
	put(&g, LOST | KILLED);
	TRUE(g.news);
	TRUE(ends(&g, "::ffff:9.0.2.130", 8000, true));
	TRUE(ends(&g, "::ffff:9.0.2.130", 45678, false));
	TRUE(ends(&g, "::ffff:10.0.0.2", 31000, false));
	FALSE(ends(&g, "::ffff:10.0.0.2", 22, false));
	FALSE(ends(&g, "::ffff:10.0.0.2", 8000, false));
	FALSE(ends(&g, "::ffff:9.0.2.131", 8000, false));
	given_up_fini(&g);
}

TEST(given_up, a_lost_task_is_given_up_once_more_unless_its_agent_is_back)
{
	for (int is_back = 0; is_back <= 1; is_back++) {
		struct given_up g = { 0 };
		const dcos_ViewAgent agent = { .reregistered_us = is_back ? HOUR - SEC : 0 };
		put(&g, LOST | KILLED);
		given_up_forget_peers(&g);
		given_up_put_agent(&g, STR("a2"), &agent);
		given_up_repeat(&g, HOUR);
		EQ_INT(ends(&g, "::ffff:9.0.2.130", 8000, true), !is_back);
		given_up_forget_peers(&g);
		given_up_repeat(&g, HOUR);
		FALSE(ends(&g, "::ffff:9.0.2.130", 8000, true));
		given_up_fini(&g);
	}
}

TEST(given_up, a_task_that_is_silent_returns_and_stops_keeps_its_connections)
{
	static const int life[] = { 0, SUSPECT, LOST, 0, KILLED, SUSPECT | KILLED, KILLED };
	struct given_up g = { 0 };
	for (size_t i = 0; i < ARRAY_LEN(life); i++)
		put(&g, life[i]);
	remove_row(&g);
	FALSE(g.news);
	FALSE(ends(&g, "::ffff:9.0.2.130", 8000, false));
	given_up_fini(&g);
}

TEST(given_up, a_suspect_task_that_has_ended_may_still_deliver_to_a_slow_reader)
{
	struct given_up g = { 0 };
	put(&g, SUSPECT);
	remove_row(&g);
	TRUE(ends(&g, "::ffff:9.0.2.130", 8000, false));
	FALSE(ends(&g, "::ffff:9.0.2.130", 8000, true));
	given_up_fini(&g);
}

TEST(given_up, a_node_that_was_cut_off_ends_the_connections_to_tasks_that_stopped_meanwhile)
{
	static const struct {
		dcos_ViewAgent own;
		bool ends;
	} rounds[] = { { { .lost = false }, false },
		       { { .lost = true }, true },
		       { { .lost = false }, true },
		       { { .reregistered_us = 7 }, true },
		       { { .reregistered_us = 7 }, false } };
	struct given_up g = { 0 };
	for (size_t i = 0; i < ARRAY_LEN(rounds); i++) {
		put(&g, 0);
		given_up_settle(&g, 0);
		remove_row(&g);
		given_up_put_own_agent(&g, &rounds[i].own);
		given_up_settle(&g, 0);
		EQ_INT(ends(&g, "::ffff:9.0.2.130", 8000, false), rounds[i].ends);
		FALSE(ends(&g, "::ffff:9.0.2.130", 8000, true));
		given_up_forget_peers(&g);
	}
	given_up_fini(&g);
}

TEST(given_up, a_machine_that_restarts_before_it_is_suspect_loses_its_connections)
{
	struct given_up g = { 0 };
	given_up_put_agent(&g, STR("a2"), &(dcos_ViewAgent){ .reregistered_us = MINUTE });
	put(&g, 0);
	remove_row(&g);
	given_up_settle(&g, MINUTE + SEC);
	TRUE(ends(&g, "::ffff:9.0.2.130", 8000, false));
	given_up_forget_peers(&g);

	put(&g, 0);
	remove_row(&g);
	given_up_settle(&g, 2 * MINUTE);
	FALSE(ends(&g, "::ffff:9.0.2.130", 8000, false));
	given_up_fini(&g);
}

TEST(given_up, a_task_is_given_up_with_its_agent_and_only_once)
{
	struct given_up g = { 0 };
	put(&g, LOST);
	given_up_remove_agent(&g, STR("a1"));
	FALSE(g.news);
	given_up_remove_agent(&g, STR("a2"));
	TRUE(ends(&g, "::ffff:10.0.0.2", 31000, true));
	given_up_forget_peers(&g);
	put(&g, LOST | KILLED);
	remove_row(&g);
	FALSE(ends(&g, "::ffff:10.0.0.2", 31000, false));
	given_up_fini(&g);
}
