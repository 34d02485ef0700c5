/* SPDX-License-Identifier: Apache-2.0 */
/* Labels that task_view_name appends to those of a task. */
#pragma once

/* The task's network maps a port to the host, but not one of this task: usually of its pod. */
#define VIEW_LABEL_MAPPED "network-maps-ports"
