/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A container without an image has its resolv.conf, hosts and hostname mounted over the host's.
 * When the host replaces such a file, as NetworkManager and systemd-resolved do, Linux drops the
 * mounts on it in all namespaces. This notices that, and mounts the container's file again.
 */
#pragma once

#include <sys/types.h>

#include "net/loop/loop.h"
#include "proto/container.pb.h"

struct covers;
/* Call before the first process `pid` gets its spec: later it could enter another namespace. */
struct covers *covers_new(struct loop *l, pid_t pid, const dcos_ContainerSpec *spec);
/* Call once the program runs. NULL ok. */
void covers_start(struct covers *c);
/* Releases the container's mounts. NULL ok. */
void covers_free(struct covers *c);
