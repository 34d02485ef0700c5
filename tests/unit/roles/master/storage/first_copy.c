/* SPDX-License-Identifier: Apache-2.0 */
/* When a first copy counts as stuck. */
#include "roles/master/storage/first_copy.h"

#include "tests/lib/test.h"

#define BYTES (3000LL * MIB)

static const protect_Replica starting = { .state = protect_Replica_State_STARTING };
static const protect_Replica troubled = { .state = protect_Replica_State_TROUBLED };
static const protect_Replica following = { .state = protect_Replica_State_FOLLOWING,
					   .as_of_us = DAY };

TEST(first_copy, a_transfer_may_take_long_but_not_stand_still)
{
	struct first_copy f = { .moved_us = DAY };
	first_copy_note_piece(&f, &starting, false, 2 * DAY);
	TRUE(first_copy_goes_on(&f, &starting, BYTES, 2 * DAY + MINUTE));
	FALSE(first_copy_goes_on(&f, &starting, BYTES, 2 * DAY + MINUTE + 1));
	FALSE(first_copy_goes_on(&f, &troubled, BYTES, 2 * DAY));
}

TEST(first_copy, a_silent_step_gets_a_time_by_size)
{
	struct first_copy f = { .moved_us = HOUR };
	first_copy_note_piece(&f, &starting, false, DAY);
	first_copy_note_piece(&f, &starting, true, DAY);
	TRUE(first_copy_goes_on(&f, &starting, BYTES, DAY + 13 * MINUTE));
	FALSE(first_copy_goes_on(&f, &starting, BYTES, DAY + 13 * MINUTE + 1));
}

TEST(first_copy, rounds_that_never_catch_up_are_no_progress)
{
	struct first_copy f = { .moved_us = 2 * DAY };
	first_copy_note_report(&f, &following, 2 * DAY);
	TRUE(first_copy_goes_on(&f, &following, BYTES, 2 * DAY));
	first_copy_note_piece(&f, &following, false, 3 * DAY);
	FALSE(first_copy_goes_on(&f, &following, BYTES, 3 * DAY));
}

TEST(first_copy, one_that_has_caught_up_has_no_more_excuse)
{
	struct first_copy f = { .moved_us = DAY };
	first_copy_note_report(&f, &following, DAY + SEC);
	FALSE(first_copy_goes_on(&f, &following, BYTES, DAY + 2 * MINUTE));
}

TEST(first_copy, a_rebuild_is_not_a_first_copy)
{
	struct first_copy f = { .moved_us = 2 * DAY };
	first_copy_note_report(&f, &following, 2 * DAY);
	first_copy_note_report(&f, &starting, 2 * DAY);
	first_copy_note_piece(&f, &starting, false, 2 * DAY);
	FALSE(first_copy_goes_on(&f, &starting, BYTES, 2 * DAY));
}
