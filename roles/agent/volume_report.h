/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the leader which volumes this agent has and how full they are, and empties old trash. */
#pragma once

#include "roles/agent/volume_files.h"

struct volume_reporter *volume_report_start(struct agent *a);
/* Call after registering and whenever the volumes change. */
void volume_report_send(struct agent *a);
/* The same for a change that nobody waits for. Many of these cost one report. */
void volume_report_within(struct agent *a, int64_t delay_us);
/* Reports if a supply has run out or is back, so that a task is replaced elsewhere. */
void volume_report_space(struct agent *a);
/* What the task's volumes held when they were last measured. Touches no disk. */
int64_t volume_report_bytes_of(const struct agent *a, const mesos_v1_TaskInfo *task);
/* The agent's disks and volumes at this moment. */
struct volume_files volume_report_files(struct agent *a, struct arena *arena);
