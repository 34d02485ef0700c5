/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mounts /proc, /sys and /dev for a container with an image, before any mount that others can write
 * to.
 */
#pragma once

#include "net/base/err.h"
#include "proto/container.pb.h"
#include "roles/runtime/container/cgroup.h"

#define SHM_OF_PARENT (-1)      /* as shm_bytes: a nested container uses its parent's /dev/shm */

/*
 * root_fd: the image's future root. h: the cgroups to expose, or NULL. users_fd: the user
 * namespace, or -1.
 */
int kernel_mounts(const dcos_ContainerSpec *s, const struct cgroup_host *h, int root_fd, int users_fd, struct err *e);
/* Writes the mount options of the container's /dev/shm. */
void kernel_shm_options(const dcos_ContainerSpec *s, char out[64]);
