/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/private_range.h"

#include "tests/lib/test.h"

static void expect_choice(const char *taken, const char *wanted)
{
	AUTO_FREE char *text = private_range_text(private_range_choose(taken));
	EQ_STR(text, wanted);
}

TEST(private_range, the_choice_avoids_what_is_taken)
{
	expect_choice("", "10.232.0.0/13");
	expect_choice("10.9.0.0/24,,junk,172.17.0.0/16", "10.232.0.0/13");
	expect_choice("10.239.255.1", "10.224.0.0/13");
	expect_choice("10.128.0.0/9", "10.120.0.0/13");
	expect_choice("10.0.0.0/8", "172.16.0.0/16");
	expect_choice("10.0.0.0/8,172.16.0.0/12", "0.0.0.0/0");
}

TEST(private_range, only_private_ranges_of_a_useful_size_are_accepted)
{
	static const char *const wrong[] = { "9.0.0.0/8",  "172.0.0.0/8", "10.0.0.0/21",
					     "10.0.0.0/7", "10.0.0.1",    "" };
	struct private_range r;
	struct err e;
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
		EQ_INT(private_range_parse(wrong[i], &r, &e), E_USAGE);
	EQ_INT(private_range_parse("192.168.77.1/20", &r, &e), 0);
	EQ_INT(r.ip4, 0xc0a84000);
	EQ_INT(private_range_apps(r).ip4, 0xc0a84800);
	const struct overlay_network containers = private_range_containers(r);
	EQ_INT(overlay_fits(&containers, 7), true);
	EQ_INT(overlay_fits(&containers, 8), false);
}

TEST(private_range, only_the_used_part_of_an_overlay_is_routed)
{
	const struct overlay_network dcos = { .ip4 = 0x09000000, .prefix = 8, .node_prefix = 24 };
	const struct overlay_network small = { .ip4 = 0x0a000000, .prefix = 22, .node_prefix = 24 };
	EQ_INT(overlay_used_prefix(&dcos, 0), 20);
	EQ_INT(overlay_used_prefix(&dcos, 15), 20);
	EQ_INT(overlay_used_prefix(&dcos, 16), 19);
	EQ_INT(overlay_used_prefix(&dcos, OVERLAY_NODES_MAX), 8);
	EQ_INT(overlay_used_prefix(&small, 0), 22);
}
