/* SPDX-License-Identifier: Apache-2.0 */
/* Drains and releases. Apart from sim.h, whose members are stores and not a pod's. */
#pragma once

#include "tests/sim/figures.h"

void planned_run(uint64_t seed, struct chaos_figures *out);  /* of one app */
void projects_run(uint64_t seed, struct chaos_figures *out); /* of whole projects */
void team_run(uint64_t seed, struct chaos_figures *out);
