/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps a tenant's task from using up what all tasks of a node share: processes and the disk. Such
 * a task has HOST_LIMITS_LABEL, which the masters add and its owner cannot remove.
 */
#pragma once

#include "roles/agent/containers.h"

#define TENANT_PROCESSES_MAX        2048        /* threads count too */
#define TENANT_DISK_ALLOWANCE_BYTES (256 * MIB) /* beyond `disk`, for logs and temporary files */

bool tenant_limits_hold(const struct container *c);
/* Lowers the limits of a finished spec, and gives a task without an image its own /tmp. */
int tenant_limits_apply(struct container *c, dcos_ContainerSpec *s, struct err *e);
