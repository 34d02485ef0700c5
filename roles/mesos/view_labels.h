/* SPDX-License-Identifier: Apache-2.0 */
/* Labels of tasks that have a meaning for readers of the view. */
#pragma once

/* The task's network maps a port to the host, but not one of this task: usually of its pod. task_view_name adds it. */
#define VIEW_LABEL_MAPPED "network-maps-ports"
/* With the value "syslog" on a port: all nodes send their logs there. */
#define VIEW_LABEL_LOG_COLLECTOR "DCOS_LOG_COLLECTOR"
