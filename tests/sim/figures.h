/* SPDX-License-Identifier: Apache-2.0 */
/* How much happened in one simulated run. */
#pragma once

#include <stdint.h>

struct chaos_figures {
	uint64_t events, crashes, operations, leaders;
};
