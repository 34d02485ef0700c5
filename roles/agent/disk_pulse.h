/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Notices that the disk of protected volumes hangs or refuses writes. Their tasks can then be neither
 * used nor ended, although the machine answers. The leader is told, and treats the node as lost if a
 * copy could take over. For an agent that hangs with its disk, see the master's storage/job/pg_stall.h.
 */
#pragma once

#include "roles/agent/agent.h"

/* A keeper has opened a session. The disk is watched until the agent has had none for a while. */
void disk_pulse_wake(struct agent *a);
bool disk_pulse_has_failed(const struct agent *a);
/* Whether the last beat could not make a new file. A full disk has not failed. */
bool disk_pulse_found_no_room(const struct agent *a);
/* Whether the agent must not register, as the leader would only give it up again. */
bool disk_pulse_keeps_out(const struct agent *a);
void disk_pulse_note_registration(struct agent *a);
