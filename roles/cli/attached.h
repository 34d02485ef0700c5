/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connects stdin, stdout and stderr to a container through its agent. Uses two concurrent requests:
 * one streams the output in its response, the other streams the input in its body.
 *
 * It connects again when the agent or a master restarts. A resumable session (roles/mesos/resume.h)
 * loses nothing then; a task's terminal misses the output of the gap.
 */
#pragma once

#include "proto/mesos_agent.pb.h"
#include "roles/cli/cli.h"

struct attached_spec {
	const char *agent_id;
	const mesos_v1_ContainerID *container;       /* receives the input */
	const mesos_v1_agent_Call *launch;           /* starts a session; NULL: attach to a task */
	bool attends;                                /* the task waits for this client */
	bool detached;                               /* only start the session */
	bool typed;                                  /* forward stdin; false: send EOF at once */
	bool terminal;                               /* use a TTY at both ends */
	int64_t timeout_us;                          /* of attached_run; 0: none */
	const int *fds;                              /* in place of stdin, stdout and stderr; or NULL */
};

struct attached_end {
	bool left;                                   /* the user detached with Ctrl-P Ctrl-Q */
	int wait_status;                             /* -1: the agent did not send it */
};

/* Runs until the program exits, the user leaves or a signal arrives. */
int attached_run(struct cli *c, const struct attached_spec *spec, struct attached_end *out_end,
		 struct err *e);
/* The same in parts. The session goes on whenever the loop runs, as in client_call. */
struct attached *attached_start(struct cli *c, const struct attached_spec *spec);
bool attached_is_over(const struct attached *a);
void attached_reconnect(struct attached *a);                 /* by the master that answered last */
int attached_finish(struct attached *a, struct attached_end *out_end, struct err *e);        /* frees a */
/* Gets the terminal's size. Returns false if stdin is not a terminal. */
bool attached_window(mesos_v1_TTYInfo_WindowSize *out);
