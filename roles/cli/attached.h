/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connects stdin, stdout and stderr to a container through its agent. Uses two concurrent requests:
 * one streams the output in its response, the other streams the input in its body.
 */
#pragma once

#include "proto/mesos_agent.pb.h"
#include "roles/cli/cli.h"

struct attached_spec {
	const char *agent_id;
	const mesos_v1_ContainerID *container;       /* receives the input */
	const mesos_v1_agent_Call *call;             /* the call whose response is the output */
	bool typed;                                  /* forward stdin; false: send EOF at once */
	bool terminal;                               /* use a TTY at both ends */
	bool redraw;                                 /* make the program redraw its screen */
};

enum attached_end {
	ATTACHED_OVER,           /* the program exited, or the agent refused */
	ATTACHED_LEFT,           /* the user detached with Ctrl-P Ctrl-Q */
	ATTACHED_BROKEN,         /* the connection ended while the program ran */
	ATTACHED_UNREACHED,      /* the master or the agent does not answer */
};

/* Runs until one of those happens. Errors carry the agent's message. */
int attached_run(struct cli *c, const struct attached_spec *spec, enum attached_end *out_end,
		 struct err *e);
/* Gets the terminal's size. Returns false if stdin is not a terminal. */
bool attached_window(mesos_v1_TTYInfo_WindowSize *out);
