/* SPDX-License-Identifier: Apache-2.0 */
/* One run of a protected database under faults; see failover.c. */
#pragma once

#include "tests/sim/figures.h"

void failover_run(uint64_t seed, struct chaos_figures *out);
