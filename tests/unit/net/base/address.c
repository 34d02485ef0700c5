/* SPDX-License-Identifier: Apache-2.0 */
/* What counts as an address, of each kind that flags ask for. */
#include "net/base/address.h"
#include "tests/lib/test.h"

TEST(address, each_kind_takes_its_forms_only)
{
	static const struct { const char *text; bool ip, ip_port, host_port, registry; } rows[] = {
		/* text                   ip     ip_port host_port registry */
		{ "10.0.0.1",             true,  true,   true,     true },
		{ " 10.0.0.1 ",           true,  true,   true,     true },
		{ "fd00::1",              true,  true,   true,     true },
		{ "[fd00::1]",            true,  true,   true,     true },
		{ "10.0.0.1:53",          false, true,   true,     true },
		{ "[fd00::1]:53",         false, true,   true,     true },
		{ "r.example:5000",       false, false,  true,     true },
		{ "http://r:5000/",       false, false,  true,     true },
		{ "my_host",              false, false,  true,     true },
		{ "10.0.0.0/8",           false, false,  false,    true },
		{ "fd00::/8",             false, false,  false,    true },
		{ "10.0.0.0/33",          false, false,  false,    false },
		{ "10.0.0.1:0",           false, false,  false,    false },
		{ "10.0.0.1:99999",       false, false,  false,    false },
		{ "r:abc",                false, false,  false,    false },
		{ "r:",                   false, false,  false,    false },
		{ "[10.0.0.1]",           false, false,  false,    false },
		{ "a b",                  false, false,  false,    false },
		{ "ftp://r",              false, false,  false,    false },
		{ "",                     false, false,  false,    false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const bool want[] = { true, rows[i].ip, rows[i].ip_port, rows[i].host_port, rows[i].registry };
		for (int kind = ADDRESS_IP; kind <= ADDRESS_REGISTRY; kind++) {
			struct str s = str_of(rows[i].text);
			if (address_is(&s, (enum address_kind)kind) != want[kind])
				FAIL("'%s' as %s", rows[i].text, address_kind_text((enum address_kind)kind));
		}
	}
}

TEST(address, what_surrounds_a_host_is_cut_off)
{
	struct str s = STR(" https://r.example:5000/ ");
	TRUE(address_is(&s, ADDRESS_REGISTRY));
	TRUE(str_eq(s, STR("r.example:5000")));
}
