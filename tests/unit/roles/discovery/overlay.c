/* SPDX-License-Identifier: Apache-2.0 */
/* Networks that span all nodes: what the master's flag says, and what a node's number comes to. */
#include "roles/discovery/overlay.h"

#include <arpa/inet.h>
#include <sched.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/linux/netlink.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/lb/tunnel.h"
#include "tests/lib/net.h"

static struct overlay_network networks[OVERLAY_NETWORKS_MAX];
static size_t count;

TEST(overlay, networks_are_read_as_people_write_them)
{
	struct err e = { 0 };
	EQ_INT(overlay_read(OVERLAY_DEFAULT, networks, &count, &e), 0);
	EQ_INT(count, 1);
	EQ_INT(overlay_read(" dcos = 9.1.2.3/8 , lab_2=10.64.0.0/16,", networks, &count, &e), 0);
	EQ_INT(count, 2);
	EQ_STR(networks[1].name, "lab_2");
	EQ_INT(networks[0].ip4, 0x09000000);
	EQ_INT(overlay_read("", networks, &count, &e), 0);
	EQ_INT(count, 0);
}

TEST(overlay, what_cannot_work_is_refused_with_its_reason)
{
	static const struct { const char *text, *says; } rows[] = {
		{ "dcos", "requires a subnet such as 9.0.0.0/8" }, { "dcos=9.0.0.0", "requires a subnet" }, { "dcos=9.0.0.0/25", "requires a subnet" },
		{ "dcos=fd02::/64", "requires an IPv4 network" }, { "=9.0.0.0/8", "1 to 13 characters" }, { "fourteen-chars=9.0.0.0/8", "1 to 13 characters" },
		{ "a b=9.0.0.0/8", "letters, digits" }, { "host=9.0.0.0/8", "reserved network name" }, { "x=11.4.0.0/16", "virtual IPs" },
		{ "a=9.0.0.0/8/29", "16 to 28" }, { "a=9.0.0.0/8/", "16 to 28" },
		{ "a=9.0.0.0/22/20", "up to 20" }, { "a=fd02::/64/97", "up to 96" }, { "a=fe80::/64", "unique local" }, { "a=fd02::", "such as" },
		{ "a=fd00::/8", "reserved for the tunnel" }, { "a=fd02::/64,b=fd03::/64", "only one" }, { "a=9.0.0.0/8,a=fd02::/64", "another name" },
		{ "x=44.0.0.0/8", "44.128.0.0/16" }, { "a=9.0.0.0/8,b=9.9.0.0/16", "'b' and 'a'" }, { "a=9.0.0.0/8,a=10.0.0.0/8", "same name" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		if (overlay_read(rows[i].text, networks, &count, &e) == 0)
			FAIL("'%s' was taken", rows[i].text);
		HAS(e.text, rows[i].says);
	}
}

TEST(overlay, addresses_follow_from_the_number_as_in_dcos)
{
	struct err e;
	uint8_t mac[6];
	EQ_INT(overlay_read("dcos=9.0.0.0/8,small=10.0.0.0/20", networks, &count, &e), 0);
	EQ_INT(overlay_subnet(&networks[0], 0), 0x09000000);
	EQ_INT(overlay_subnet(&networks[0], 300), 0x09012c00);
	EQ_INT(overlay_tunnel_ip(1), 0x2c800002);
	overlay_tunnel_mac(1, mac);
	EQ_MEM(mac, ((uint8_t[]){ 0x70, 0xb3, 0xd5, 0x80, 0x00, 0x02 }), 6);
	EQ_INT(overlay_room(networks, 1), OVERLAY_NODES_MAX);
	EQ_INT(overlay_room(networks, 2), 16);
	EQ_INT(overlay_read("dcos=172.20.0.0/23/27", networks, &count, &e), 0);
	EQ_INT(overlay_room(networks, 1), 16);
	EQ_INT(overlay_subnet(&networks[0], 9), 0xac140120);
	EQ_INT(overlay_subnet_of6(&networks[0], 9), 0xac140130);
}

static void has_ip6(const uint8_t ip6[16], const char *text)
{
	char out[INET6_ADDRSTRLEN];
	EQ_STR(inet_ntop(AF_INET6, ip6, out, sizeof(out)), text);
}

TEST(overlay, containers_of_dcos6_have_an_address_that_follows_from_the_other)
{
	struct err e;
	uint8_t ip6[16];
	EQ_INT(overlay_read(OVERLAY_DEFAULT, networks, &count, &e), 0);
	TRUE(overlay_has6(networks, count));
	EQ_INT(overlay_subnet_of6(&networks[0], 2), 0x09000280);
	overlay_ip6(networks, 2, 0, ip6);
	has_ip6(ip6, "fd01:b:0:0:2::");
	overlay_ip6(networks, 2, 0x09000282, ip6);
	has_ip6(ip6, "fd01:b::2:0:900:282");
	overlay_tunnel_ip6(2, ip6);
	has_ip6(ip6, "fd01:a::2c80:3");
	EQ_INT(overlay_read("a=9.0.0.0/8,dcos6=10.0.0.0/8", networks, &count, &e), 0);
	TRUE(!overlay_has6(networks, count) && !overlay_has6(networks, 0));
	EQ_INT(overlay_read("six=fd02:1::7/60/70,a=9.0.0.0/8", networks, &count, &e), 0);
	EQ_STR(networks[0].six.name, "six");
	EQ_INT(overlay_room(networks, count), 1024);
	overlay_ip6(networks, 0x3c1, 0x09000282, ip6);
	has_ip6(ip6, "fd02:1:0:f:400:0:900:282");
}

TEST(overlay, packets_of_containers_leave_room_for_the_tunnel)
{
	EQ_INT(overlay_mtu(1500, false), 1420);             /* as in DC/OS */
	EQ_INT(overlay_mtu(9000, false), 1420);
	EQ_INT(overlay_mtu(1400, false), 1350);
	EQ_INT(overlay_mtu(626, false), 576);
	EQ_INT(overlay_mtu(625, false), 0);
	EQ_INT(overlay_mtu(1500, true), 1420);       /* running containers need no change */
	EQ_INT(overlay_mtu(1400, true), 1340);
	EQ_INT(overlay_mtu(635, true), 0);
}

static void put_row(struct tunnel *t, const char *key, const dcos_ViewOverlay *row)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	EQ_INT(pb_write(dcos_ViewOverlay_fields, row, &bytes, NULL), 0);
	tunnel_row(t, str_of(key), buf_view(&bytes));
}

/* Whether the kernel routes 9.0.1.0/24 through that gateway, as /proc/net/route prints it. */
static bool routes_by(const char *gateway)
{
	AUTO_FREE char *text = NULL, *wanted = xasprintf("00010009\t%s", gateway);
	return file_read("/proc/self/net/route", &text, NULL) == 0 && strstr(text, wanted);
}

TEST(overlay, a_new_node_keeps_its_routes_when_it_gets_the_number_of_one_that_left)
{
	const dcos_ViewOverlay one = { .has_number = true, .number = 1 };
	if (geteuid() != 0) {
		printf("left out, needs root\n");
		return;
	}
	struct node n = { .loop = loop_new(), .ip = "10.0.0.1" };
	struct tunnel *t = tunnel_new(&n);
	EQ_INT(unshare(CLONE_NEWNET), 0);
	EQ_INT(nl_bridge_add("wire", NULL), 0);
	EQ_INT(nl_addr_add("wire", 0x0a000001, 24, NULL), 0);
	EQ_INT(nl_link_up("wire", NULL), 0);
	put_row(t, OVERLAY_NETWORKS_KEY, &(dcos_ViewOverlay){ .networks = "dcos=9.0.0.0/8" });
	put_row(t, "10.0.0.2", &(dcos_ViewOverlay){ .has_number = true, .number = 2 });
	put_row(t, "10.0.0.3", &one);
	tunnel_settle(t);
	UNTIL(n.loop, routes_by("0300000A"));
	put_row(t, "10.0.0.2", &one);
	tunnel_row(t, STR("10.0.0.3"), (struct str){ NULL, 0 });
	tunnel_settle(t);
	UNTIL(n.loop, routes_by("0200000A"));
	tunnel_free(t);
	loop_free(n.loop);
}
