/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sandboxes: the directories where tasks find their files and write their output. The layout below
 * the work directory is Mesos':
 *   slaves/AGENT/frameworks/FRAMEWORK/executors/EXECUTOR/runs/CONTAINER/{stdout,stderr}, runs/latest -> CONTAINER
 * provisioner/containers/CONTAINER holds the writable layer of a container with an image.
 */
#pragma once

#include "net/base/err.h"

#define SANDBOX_IN_IMAGE "/mnt/mesos/sandbox"       /* mount point in containers with an image */

struct agent;
struct container;

char *sandbox_path(const struct agent *a, const char *framework_id, const char *executor_id, const char *container_id);      /* heap */
char *sandbox_writable(const struct agent *a, const char *container_id);         /* heap: path of the writable layer */
/*
 * Creates the sandbox, its log files and the owner's symlinks. E_INVALID: an id is not a valid
 * directory name.
 */
int sandbox_make(struct container *c, struct err *e);
/* Creates a mount point in the sandbox. Fetched symlinks cannot lead it outside. */
int sandbox_make_dir(const struct container *c, const char *path, struct err *e);
/* points runs/latest at the sandbox */
int sandbox_link_latest(const struct container *c, struct err *e);
