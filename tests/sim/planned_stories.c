/* SPDX-License-Identifier: Apache-2.0 */
/* Seeds of planned.c with rare orders of events. A run ends the process at a broken promise. */
#include "tests/lib/test.h"
#include "tests/sim/planned.h"

static void replay(uint64_t seed)
{
	struct chaos_figures figures = { 0 };
	planned_run(seed, &figures);
	TRUE(figures.crashes > 0);
}

TEST(planned, a_canary_doubled_by_a_cancelled_drain_does_not_spread_unproven)
{
	replay(2224);
}

TEST(planned, a_drain_ends_although_every_free_agent_has_failed_lately)
{
	replay(3741);
}
