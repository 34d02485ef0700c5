/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Programs that a session runs from our own code, so that an image needs no shell, tar, ps or kill.
 * A tool is a session whose command is TOOLS_PROGRAM. It takes the same permission as any other
 * session, and runs in the container's namespaces as the session's user.
 *
 *   pack follow|plain PATH                 writes a tar stream, see parcel.h
 *   unpack file|archive packed|UID:GID PATH  reads one
 *   id                                     prints UID:GID
 *   origin PATH                            prints where PATH is in its file system; nothing if it is missing
 *   ps                                     prints a line of JSON for each process
 *   signal NUMBER                          signals the container's program
 *
 * A tool that fails prints one sentence on stderr, and ends with status 1.
 */
#pragma once

#include "proto/container.pb.h"

#define TOOLS_PROGRAM "dcos-builtin-tool"

/* Takes the place of exec for a session in a container: ends the process. */
[[noreturn]] void tools_run(const dcos_ContainerSpec *spec);
