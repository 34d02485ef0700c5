/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a machine can run out of, whatever its tasks have reserved: bytes and inodes of its disk,
 * processes, and memory. Agents and masters judge alike. Pure.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/volume.pb.h"
#include "roles/mesos/disk_space.h"

/* Low is below a tenth, and used up below a hundredth. A supply without a total is ample. */
enum disk_space supply_level(const protect_Supply *s);
/* Whether it has less than half as much again as low, so that a warning does not end yet. */
bool supply_is_short(const protect_Supply *s);
const char *supply_name(protect_Supply_Kind kind); /* "inodes" */

/* The strings are the report's. An agent of 0.5.0 reports only its bytes. */
protect_Supply supply_in(const volume_Report *report, protect_Supply_Kind kind);
/* Finds the first supply that is used up. `out` may be NULL. */
bool supply_find_used_up(const volume_Report *report, protect_Supply *out);
