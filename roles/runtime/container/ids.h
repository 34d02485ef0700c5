/* SPDX-License-Identifier: Apache-2.0 */
/* Container ids. A nested container's id is "parent.child", as Mesos prints it. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/mesos.pb.h"

/* Validates an id. E_INVALID with Mesos' messages; E_TOOBIG beyond LIMIT_CONTAINER_DEPTH. */
int container_id_check(const mesos_v1_ContainerID *id, struct err *e);
char *container_id_text(struct arena *a, const mesos_v1_ContainerID *id);
mesos_v1_ContainerID *container_id_read(struct arena *a, const char *text);
/* Return the id's last component, and the length of the parent's id (0: not nested). */
const char *container_id_own(const char *text);
size_t container_id_parent(const char *text);
/*
 * Returns the cgroup path below the agent's (heap): "parent/mesos/child", as in Mesos. User-chosen
 * top-level ids get a prefix, so that they cannot collide with other groups.
 */
char *container_id_path(const char *text);
/* Returns the container id for a child of the agent's cgroup, or NULL if it is not a container. */
const char *container_id_of_path(const char *name);
