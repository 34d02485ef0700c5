/* SPDX-License-Identifier: Apache-2.0 */
/*
 * With --protect-host, keeps tasks from filling the disk that holds the master's state. While it is
 * nearly full, the container whose sandbox and root are furthest over its resources is killed.
 * Volumes do not count: killing a database would free nothing. Neither do the files that a service
 * keeps, apart from temporary ones; the large logs among them are emptied without a kill.
 *
 *   look --little is free--> measure all (worker) --> kill the worst, if any --pause--> look
 */
#pragma once

#include "roles/agent/agent.h"

/* The guard lasts as long as the process. */
void disk_guard_start(struct agent *a);
