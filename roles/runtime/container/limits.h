/* SPDX-License-Identifier: Apache-2.0 */
/* A container's cgroup limits other than CPU time and memory: pids, swap, I/O, cpuset, devices. */
#pragma once

#include "net/base/buf.h"
#include "proto/container.pb.h"
#include "roles/runtime/container/cgroup.h"

/*
 * Applies the limits before the program starts. first: the container's only process. E_UNSUPPORTED
 * names a limit that this host cannot apply.
 */
int limits_set(const struct cgroup_host *h, const char *path, pid_t first, const dcos_ContainerSpec *s, struct err *e);

#define LIMITS_SHARES_IDLE 1             /* only the time that its siblings leave, and the least of the disk */
/* Sets CPU shares on Docker's scale, where 1024 stands for one CPU. */
int limits_cpu_shares(const struct cgroup_host *h, const char *path, int64_t shares, struct err *e);

