/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Why a task ended or is ill, as a code. Marathon's lastTaskFailure keeps nothing but the message
 * of a status, and agents of earlier releases send no more, so the beginnings below are part of the
 * protocol. Writers use these names, and only task_cause_of reads them.
 */
#pragma once

#include "net/base/str.h"

#define SAYS_LAUNCH_FAILED  "Failed to launch container: "
#define SAYS_OUT_OF_MEMORY  "Memory limit exceeded"
#define SAYS_NODE_IS_SHORT  "; its node has run out of memory" /* ends that line */
#define SAYS_CHECK_FAILED   "Health check failed: "
#define SAYS_CHECK_KILLED   "Task was killed since its health check failed "
#define SAYS_EXITED         "Command exited with status "
#define SAYS_SIGNALLED      "Command terminated with signal "
#define SAYS_IMAGE_VOLUMES  "The task starts again with a volume for its image"
#define SAYS_ENDED_UNSEEN   "Executor terminated while the agent was down"
#define SAYS_SECRET_BEFORE  "secret '"
#define SAYS_SECRET_MISSING "' does not exist"

enum task_cause_kind {
	CAUSE_OTHER,
	CAUSE_LAUNCH,
	CAUSE_MEMORY,
	CAUSE_HEALTH,
	CAUSE_IMAGE_VOLUMES, /* see TaskInfo.dcos_keeps_image_volumes */
	CAUSE_MACHINE,       /* it says nothing about the program */
};

struct task_cause { /* points into the message */
	enum task_cause_kind kind;
	const char *code;  /* for clients: "launch", "memory", "health", "machine" or "other" */
	struct str detail; /* one line, without the words that the code stands for */
	struct str secret; /* the name of a missing one, or empty */
	bool is_of_node;   /* CAUSE_MEMORY: the task was below its own limit */
};

/* message may be NULL. */
struct task_cause task_cause_of(const char *message);
/* The exit status of a task that has failed, as a shell would give it. */
int task_cause_exit_code(const char *message);
