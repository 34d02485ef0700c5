/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Attaches containers to networks and detaches them. All calls block, so the agent runs them in a
 * child process (main.c).
 */
#pragma once

#include "net/protobuf/pb_util.h"
#include "proto/network.pb.h"

/* Paths relative to the agent's run directory. */
#define NETWORK_RECORDS "networks"       /* a file for each container */
#define NETWORK_NAMESPACES "netns"       /* a separate mount, to unmount all at once */
#define NETWORK_POOLS "addresses"

/* Run the job and append its output to *out. */
int network_do(const dcos_NetworkJob *job, struct buf *out, struct err *e);
/*
 * Read a container's network record into the arena. E_NOTFOUND: the container has no network
 * namespace of its own.
 */
int network_read(struct arena *a, const char *dir, const char *container_id, dcos_ContainerNetwork *out, struct err *e);
/* Return the container ID for the name of a record or of its temporary file, else NULL. */
const char *network_id(const char *name);
/* Detach all recorded containers, to clean up after an agent that has exited. */
int network_clear(const char *dir, struct err *e);
