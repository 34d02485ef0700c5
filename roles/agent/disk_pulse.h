/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that the disk of protected volumes has stopped answering. Their tasks can then be neither
 * used nor ended, although the machine answers. The leader is told, and treats the node as lost.
 */
#pragma once

#include "roles/agent/agent.h"

/* A keeper has opened a session. The disk is watched until the agent has had none for a while. */
void disk_pulse_wake(struct agent *a);
bool disk_pulse_hangs(const struct agent *a);
