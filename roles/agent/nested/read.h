/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and validates the operator API's container calls. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/mesos_agent.pb.h"

/*
 * Returns the call's container id. E_INVALID with Mesos' message; E_UNSUPPORTED: not a container
 * call.
 */
int read_container(const mesos_v1_agent_Call *call, const mesos_v1_ContainerID **out, struct err *e);

/* One record of a container's input stream. */
struct typed {
	const mesos_v1_ContainerID *container;       /* set only in the first record */
	struct str data;
	bool ends;                                   /* EOF */
	const mesos_v1_TTYInfo_WindowSize *window;   /* new terminal size, or NULL */
	const mesos_v1_agent_ProcessIO *io;          /* all of it; NULL in the first record */
};
/* Decodes a record into the arena. Returns 0, or an HTTP error status with its text in e. */
int read_typed(struct arena *a, struct str record, bool json, bool first, struct typed *out, struct err *e);
