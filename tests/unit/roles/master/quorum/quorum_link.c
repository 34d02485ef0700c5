/* SPDX-License-Identifier: Apache-2.0 */
/* How long a master that leads may be silent. */
#include "roles/master/quorum/quorum_int.h"
#include "tests/lib/test.h"

TEST(quorum_link, a_leader_that_speaks_in_time_may_be_silent_for_a_second)
{
	int64_t patience = links_patience(0, 0);
	EQ_INT(patience, SEC);
	for (int i = 0; i < 100; i++)
		patience = links_patience(patience, 100 * MSEC);
	EQ_INT(patience, SEC);
}

TEST(quorum_link, one_that_makes_long_pauses_is_given_longer_and_that_wears_off)
{
	int64_t patience = links_patience(SEC, 700 * MSEC);
	EQ_INT(patience, 2800 * MSEC);
	EQ_INT(links_patience(patience, 3 * SEC), 5 * SEC);
	int64_t passed = 0;
	for (; patience > SEC && passed < 120 * SEC; passed += 100 * MSEC)
		patience = links_patience(patience, 100 * MSEC);
	EQ_INT(patience, SEC);
	TRUE(passed > 30 * SEC);
}
