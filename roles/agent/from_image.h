/* SPDX-License-Identifier: Apache-2.0 */
/* Completes a container's spec with what its task asks to take from the image. Pure. */
#pragma once

#include "proto/container.pb.h"
#include "roles/runtime/image/image.h"

/* Puts the image's HEALTHCHECK into the checks that ask for it. Call after checks_build. image may be NULL. */
void from_image_checks(struct arena *a, const mesos_v1_TaskInfo *task,
		       const struct image_config *image, dcos_ContainerSpec *s);
/*
 * Mounts a directory of the task's image volume at each VOLUME that nothing else covers. Call after
 * runtime_build. False: the task has to keep them, and has no such volume.
 */
bool from_image_volumes(struct arena *a, const mesos_v1_TaskInfo *task, dcos_ContainerSpec *s);
/* The name of a VOLUME's directory in the volume of its app: "/var/lib/data/" gives "var+lib+data". */
char *from_image_flat_name(struct arena *a, const char *path);
