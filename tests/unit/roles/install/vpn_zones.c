/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/vpn_zones.h"
#include "tests/lib/test.h"

TEST(vpn_zones, only_links_with_routing_domains_and_a_server_count)
{
	AUTO_BUF struct buf zones = BUF_INIT;
	vpn_zones_read(STR("Global: ~global.example\n"
			   "Link 2 (eth0): lan.example\n"
			   "Link 3 (wg0): ~.\n"
			   "Link 4 (wg1): ~silent.example\n"
			   "Link 5 (vpn0): team.example ~100.100.in-addr.arpa\n"
			   "        ~1.d.f.ip6.arpa ~corp"),
		       STR("Global: 192.0.2.9\n"
			   "Link 2 (eth0): 192.0.2.1\n"
			   "Link 3 (wg0): 192.0.2.3\n"
			   "Link 4 (wg1):\n"
			   "Link 5 (vpn0): fd00::53\n"
			   "        192.0.2.5\n"),
		       &zones);
	EQ_STR(buf_cstr(&zones), "team.example=192.0.2.5\ncorp=192.0.2.5\n");
}
