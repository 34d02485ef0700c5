/* SPDX-License-Identifier: Apache-2.0 */
/*
 * --protect-host: bounds what all tasks together take of a machine that is also a master. Limits of
 * single tasks do not, because they may be raised above the resources, or be absent. disk_guard.c
 * guards the disk, and tenancy.c the keys.
 */
#pragma once

#include "roles/agent/agent.h"

/* Limits the parent cgroup of all containers, and makes room for them in the kernel's tables. */
void protect_host(const struct agent *a);
/* Keeps a container without a limit of its own from taking all processes. l may be NULL. */
void protect_neighbours(const struct agent *a, dcos_ContainerLimits *l);
