/* SPDX-License-Identifier: Apache-2.0 */
/* Extended attributes that the agent sets on the logs of tasks, and the log role reads. */
#pragma once

/* A rotation created this file, so an older one exists or was deleted. */
#define LOG_MARK_SUCCESSOR "user.dcos.successor"
