/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Initializes a new volume from the image's directory at its mount point, as Docker does: files,
 * owner and mode. Images rely on this for a writable, prepopulated data directory. Unlike in Docker,
 * the volume also takes over what the container's predecessor had there.
 */
#pragma once

#include "net/base/err.h"
#include "proto/container.pb.h"

/*
 * Does nothing if the volume holds data, or if there is nothing to copy. If several containers start
 * on one new volume, the first fills it and the others wait.
 * source_fd: the volume. users_fd: the container's user namespace, or -1. root_fd: the image's
 * root, with nothing mounted at the target yet.
 */
int fill_volume(int source_fd, int users_fd, int root_fd, const dcos_ContainerMount *m, struct err *e);
/* If the mount stands for a SQLite file (roles/data/kept_files.h), puts a link in that file's place. */
int fill_link(int root_fd, const char *writable, const dcos_ContainerMount *m, struct err *e);
