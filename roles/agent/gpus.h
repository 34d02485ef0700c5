/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GPU allocation. A container gets as many devices as its `gpus` resource says, for exclusive use.
 * One file per device in WORK_DIR/gpus holds the container's id, so that a restarted agent does not
 * allocate the device twice.
 */
#pragma once

#include "roles/agent/containers.h"
#include "roles/mesos/docker_run.h"

/*
 * Finds the devices from --nvidia-gpu-devices (N means /dev/nvidiaN; paths are taken as is).
 * Without the flag, uses the first NVIDIA devices that exist, as many as --resources offers.
 * E_USAGE if the flag and the resources disagree on the count. Call after detect_info.
 */
int gpus_detect(struct agent *a, struct err *e);
/* Parses a list of indexes and paths into device paths in the arena. E_USAGE. Pure. */
int gpus_read(struct arena *a, const char *text, struct image_strings *out, struct err *e);
/*
 * Allocates devices to the container and adds them to `run` with the driver's files and environment
 * variables. E_CONFLICT if too few are free.
 */
int gpus_give(struct container *c, bool has_image, struct docker_run *run, struct err *e);
/* Whether a custom executor's container has, or will get, the devices for this task too. */
bool gpus_suffice(const struct container *c, const mesos_v1_TaskInfo *task);
