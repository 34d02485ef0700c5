/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "roles/master/iam/throttle.h"
#include "tests/lib/test.h"

static int tries(struct throttle *t, const char *address, const char *uid, int64_t now_us)
{
	int n = 0;
	for (; throttle_wait_us(t, address, uid, now_us) <= 0 && n < 1000; n++)
		throttle_failed(t, address, uid, now_us);
	return n;
}

TEST(iam_throttle, guessing_slows_the_guesser_and_not_the_owner)
{
	struct throttle t = { 0 };
	EQ_INT(tries(&t, "10.0.0.1", "bob", 0), 10);
	EQ_INT(throttle_wait_us(&t, "10.0.0.1", "bob", 0), 5 * SEC);
	EQ_INT(throttle_wait_us(&t, "10.0.0.2", "bob", 0), 0);
	EQ_INT(tries(&t, "10.0.0.1", "bob", 5 * SEC), 1);
	EQ_INT(tries(&t, "10.0.0.1", "bob", 100 * SEC), 10);
	throttle_succeeded(&t, "10.0.0.1", "bob");
	EQ_INT(tries(&t, "10.0.0.1", "bob", 100 * SEC), 10);
	throttle_fini(&t);
}

TEST(iam_throttle, many_names_from_one_address_count_together)
{
	struct throttle t = { 0 };
	char uid[16];
	int n = 0;
	for (; n < 1000; n++) {
		(void)snprintf(uid, sizeof(uid), "user%d", n);
		if (throttle_wait_us(&t, "10.0.0.1", uid, 0) > 0)
			break;
		throttle_failed(&t, "10.0.0.1", uid, 0);
	}
	EQ_INT(n, 50);
	throttle_fini(&t);
}

TEST(iam_throttle, a_flood_of_addresses_takes_bounded_memory)
{
	struct throttle t = { 0 };
	char address[32];
	for (int i = 0; i < 30000; i++) {
		(void)snprintf(address, sizeof(address), "10.%d.%d.1", i / 256, i % 256);
		throttle_failed(&t, address, "bob", i * MSEC);
		TRUE(map_count(&t.rows) <= 10001);
	}
	throttle_fini(&t);
}
