/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts a protected database while no master answers. With fewer than three voters no standby is
 * promoted without a person, so the leader gives the primary's agent a permit: the launch of the
 * running task. If that task ends during an outage, an interim container takes its volume and its
 * address. No scheduler knows that container, so it has ended before the agent registers again.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/agent/agent.h"

void interim_start(struct agent *a); /* after recovery */
/* Serves PERMIT. */
int interim_permit(struct agent *a, const volume_Ask *ask, struct err *e);
/* A leader answers: ends all permits and containers. Returns whether nothing is left of those. */
bool interim_yield(struct agent *a);
/* A permit counts as a writer, so it ends when its volume is given to another node. */
bool interim_may_start(const struct agent *a, const char *dir);
void interim_revoke(struct agent *a, const char *dir);
size_t interim_count(const struct agent *a); /* of containers */

bool interim_is_row(const rec_CheckpointTask *row);
int interim_restore(struct agent *a, const rec_CheckpointTask *row, struct err *e);
