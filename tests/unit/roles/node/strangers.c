/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/strangers.h"

#include "tests/lib/test.h"

TEST(strangers, only_addresses_that_the_internet_routes_are_public)
{
	static const char *const inside[] = { "127.0.65.1", "10.9.0.1",       "172.31.255.255",
					      "100.64.0.1", "192.168.65.1",   "::1",
					      "fd01:b::2",  "::ffff:10.0.0.1" };
	static const char *const outside[] = { "9.0.0.1",           "11.0.0.1",    "172.32.0.1",
					       "100.128.0.1",       "203.0.113.1", "2001:db8::1",
					       "::ffff:203.0.113.1" };
	for (size_t i = 0; i < ARRAY_LEN(inside); i++)
		EQ_INT(strangers_is_public(inside[i]), false);
	for (size_t i = 0; i < ARRAY_LEN(outside); i++)
		EQ_INT(strangers_is_public(outside[i]), true);
}
