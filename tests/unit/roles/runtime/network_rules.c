/* SPDX-License-Identifier: Apache-2.0 */
/* Packet rules of containers, in a network namespace of each test's own. Takes root. */
#include <netinet/in.h>
#include <sched.h>
#include <stdio.h>

#include "net/linux/netlink.h"
#include "roles/runtime/network/rules.h"
#include "tests/lib/test.h"

static struct err e;

static void ok(int rc)
{
	if (rc != 0)
		FAIL("%s", e.text);
}

/* false: the test cannot run here. */
static bool begin(void)
{
	if (geteuid() == 0 && unshare(CLONE_NEWNET) == 0)
		return true;
	(void)printf("skipped: it takes root to make a network namespace\n");
	return false;
}

static size_t ports_of(const char *owner)
{
	size_t n = 99;
	ok(rules_count_ports(owner, &n, &e));
	return n;
}

TEST(network_rules, ports_are_mapped_taken_over_and_given_back)
{
	const struct rules_port web[] = { { IPPROTO_TCP, 8080, 80, 0 }, { IPPROTO_UDP, 8080, 53, 0 } };
	if (!begin())
		return;
	EQ_INT(ports_of("a"), 0);
	ok(rules_ports("a", 0xac1ffe02, 24, NULL, 0, &e));
	ok(rules_ports("a", 0xac1ffe02, 24, web, 2, &e));
	ok(rules_ports("a", 0xac1ffe02, 24, web, 2, &e));
	EQ_INT(ports_of("a"), 2);
	ok(rules_ports("b", 0xac1ffe03, 24, web, 1, &e));
	EQ_INT(ports_of("a"), 1);
	EQ_INT(ports_of("b"), 1);
	ok(rules_ports("a", 0, 0, NULL, 0, &e));
	EQ_INT(ports_of("a"), 0);
	EQ_INT(ports_of("b"), 1);
	rules_forget_flows(web, 2);
}

TEST(network_rules, a_port_of_one_address_leaves_those_of_others)
{
	const struct rules_port here = { IPPROTO_TCP, 8080, 80, 0x7f000001 }, there = { IPPROTO_TCP, 8080, 80, 0xc0a80001 };
	const struct rules_port all = { IPPROTO_TCP, 8080, 80, 0 };
	bool taken = false;
	if (!begin())
		return;
	ok(rules_ports("a", 0xac1ffe02, 24, &here, 1, &e));
	ok(rules_port_taken(&there, &taken, &e));
	FALSE(taken);
	ok(rules_port_taken(&all, &taken, &e));
	TRUE(taken);
	ok(rules_ports("b", 0xac1ffe03, 24, &there, 1, &e));
	EQ_INT(ports_of("a") + ports_of("b"), 2);
	ok(rules_ports("c", 0xac1ffe04, 24, &all, 1, &e));
	EQ_INT(ports_of("a") + ports_of("b"), 0);
}

/* What nft(8) prints of all rules; NULL: it is not here. */
static const char *ruleset(void)
{
	static char text[8192];
	FILE *f = popen("nft list ruleset 2>/dev/null", "re");
	text[f ? fread(text, 1, sizeof(text) - 1, f) : 0] = '\0';
	if (f && pclose(f) == 0)
		return text;
	(void)printf("skipped: nft(8) is not here\n");
	return NULL;
}

TEST(network_rules, nft_reads_them_as_they_are_meant)
{
	const struct rules_port web[] = { { IPPROTO_TCP, 8080, 80, 0 }, { IPPROTO_UDP, 53, 53, 0x7f000001 } };
	if (!begin())
		return;
	ok(rules_bridge("br0", 0xac1ffe01, 24, true, NULL, 0, &e));
	ok(rules_bridge("br0", 0xac1ffe01, 24, true, NULL, 0, &e));
	ok(rules_names("br0", 0xac1ffe01, 0x7f000035, &e));
	ok(rules_ports("c1", 0xac1ffe02, 24, web, 2, &e));
	const char *text = ruleset();
	if (!text)
		return;
	HAS(text, "elements = { tcp . 8080 comment \"c1\" : 172.31.254.2 . 80 }");
	HAS(text, "elements = { 127.0.0.1 . udp . 53 comment \"c1\" : 172.31.254.2 . 53 }");
	HAS(text, "type nat hook prerouting priority dstnat; policy accept;\n"
		  "\t\tip daddr 198.51.100.0/24 return\n"
		  "\t\tip daddr 11.0.0.0/8 return\n"
		  "\t\tfib daddr type local dnat ip to ip daddr . meta l4proto . th dport map @bound\n"
		  "\t\tfib daddr type local dnat ip to meta l4proto . th dport map @ports\n");
	HAS(text, "chain hairpin-172.31.254.0-24 {\n"
		  "\t\ttype nat hook postrouting priority srcnat; policy accept;\n"
		  "\t\tct status dnat ip saddr 172.31.254.0/24 ip daddr 172.31.254.0/24 masquerade\n"
		  "\t\tip saddr 127.0.0.0/8 ip daddr 172.31.254.0/24 masquerade\n\t}\n");
	HAS(text, "iif != \"lo\" ip daddr 127.0.0.0/8 drop");
	HAS(text, "chain leave-172.31.254.0-24 {\n"
		  "\t\ttype nat hook postrouting priority srcnat; policy accept;\n"
		  "\t\tip saddr 172.31.254.0/24 ip daddr != 172.31.254.0/24 ip daddr != 224.0.0.0/4 masquerade\n\t}\n");
	HAS(text, "iifname \"br0\" ip daddr 172.31.254.1 udp dport 53 dnat to 127.0.0.53:53\n"
		  "\t\tiifname \"br0\" ip daddr 172.31.254.1 tcp dport 53 dnat to 127.0.0.53:53\n");
	HAS(text, "iifname \"br0\" ip daddr 127.0.0.0/8 snat to 127.0.0.1\n");
}

TEST(network_rules, networks_that_know_the_way_back_see_containers_as_they_are)
{
	const struct rules_network near[] = { { 0x09000000, 8 }, { 0x2c800000, 16 } };
	if (!begin())
		return;
	ok(rules_bridge("m-dcos", 0x09000201, 25, true, near, 2, &e));
	const char *text = ruleset();
	if (text)
		HAS(text, "ip saddr 9.0.2.0/25 ip daddr != 9.0.2.0/25 ip daddr != 224.0.0.0/4 ip daddr != 9.0.0.0/8 ip daddr != 44.128.0.0/16 masquerade");
}

TEST(network_rules, nothing_is_left_behind_the_last)
{
	const struct rules_port web = { IPPROTO_TCP, 8080, 80, 0 };
	if (!begin())
		return;
	ok(rules_bridge("br0", 0xac1ffe01, 24, true, NULL, 0, &e));
	ok(rules_ports("a", 0xac1ffe02, 24, &web, 1, &e));
	ok(rules_ports("a", 0, 0, NULL, 0, &e));
	ok(rules_bridge_gone("br0", &e));
	ok(rules_bridge_gone("br0", &e));
	const char *text = ruleset();
	EQ_STR(text ? text : "", "");
}
