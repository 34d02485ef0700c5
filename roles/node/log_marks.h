/* SPDX-License-Identifier: Apache-2.0 */
/* What the agent and the log role agree on about the logs of tasks. */
#pragma once

/* Below the work directory: the logs of deleted sandboxes, see roles/agent/old_logs.h. */
#define OLD_LOGS_DIR "old-logs"

/* An extended attribute: a rotation created this file, so an older one exists or was deleted. */
#define LOG_MARK_SUCCESSOR "user.dcos.successor"
