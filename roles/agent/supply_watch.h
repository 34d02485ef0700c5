/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that this machine runs short of a supply (roles/mesos/supplies.h), and finds the app or
 * volume that has the most of it. The leader learns both from the report on volumes.
 */
#pragma once

#include "roles/agent/volume_files.h"

/* Calls `tell` when the report is out of date. */
struct supply_watch *supply_watch_start(struct agent *a, void (*tell)(struct agent *a));
/* Looks now, instead of within a few seconds. */
void supply_watch_look(struct supply_watch *w);
/* Sets report->shortages, in the arena of `f`. The report must list its copies already. */
void supply_watch_fill(struct supply_watch *w, const struct volume_files *f, volume_Report *report);
