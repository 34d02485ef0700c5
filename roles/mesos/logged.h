/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The log messages that are events of `dcos explain --since`. In a log line the constant text is
 * the code, and the fields follow it. Logs of earlier releases have these texts, so they stay.
 */
#pragma once

/* clang-format off */
#define LOGGED_AGENTS_SILENT          "too many agents stopped answering at once: none of them is treated as lost"
#define LOGGED_AGENT_BACK             "agent re-registered"
#define LOGGED_AGENT_LOST             "agent lost: its machine does not answer"
#define LOGGED_AGENT_REGISTERED       "agent registered"
#define LOGGED_BACKUP_BEGINS          "backup of a volume begins"
#define LOGGED_BUILD_STATE            "build changed its state"
#define LOGGED_DEPLOYMENT_CANCELLED   "deployment cancelled"
#define LOGGED_DEPLOYMENT_DONE        "deployment done"
#define LOGGED_DEPLOYMENT_STARTED     "deployment started"
#define LOGGED_DISK_FREE              "disk has room again"
#define LOGGED_DISK_FULL              "disk is nearly full"
#define LOGGED_EDGE_FAILURE           "requests fail at an edge"
#define LOGGED_FRAMEWORK_DISCONNECTED "framework disconnected"
#define LOGGED_FRAMEWORK_REMOVED      "framework removed"
#define LOGGED_FRAMEWORK_SUBSCRIBED   "framework subscribed"
#define LOGGED_LEADING                "leading"
#define LOGGED_MAINTENANCE            "maintenance changed"
#define LOGGED_MEMORY_FREE            "memory is free again"
#define LOGGED_MEMORY_FULL            "memory is nearly used up"
#define LOGGED_NOT_LEADING            "no longer leading"
#define LOGGED_PROCESS_KILLED         "process killed for memory"
#define LOGGED_QUOTA                  "quota set"
#define LOGGED_RUN_BEGINS             "run of a job begins"
#define LOGGED_RUN_ENDED              "run of a job ended"
#define LOGGED_RUN_LAUNCHED           "task of a job launched"
#define LOGGED_RUN_MISSED             "run of a job did not take place"
#define LOGGED_TAKEOVER               "volume taken over"
#define LOGGED_TASK_CPU_FREE          "task has enough CPU again"
#define LOGGED_TASK_ENDED             "task ended"
#define LOGGED_TASK_LAUNCHED          "task launched"
#define LOGGED_TASK_MEMORY_FREE       "task has enough memory again"
#define LOGGED_TASK_MEMORY_FULL       "task has nearly used up its memory"
#define LOGGED_TASK_STATE             "task state"
#define LOGGED_TASK_THROTTLED         "task is slowed down by its CPU limit"
#define LOGGED_TASK_UNHEALTHY         "task is unhealthy"
#define LOGGED_VOLUME_STEP            "volume operation"
/* clang-format on */
