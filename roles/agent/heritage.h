/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets a new volume take over the files that a service had at the volume's path: in its layer, in a
 * VOLUME of its image, or in another volume. The container copies them as it starts, unless the
 * volume holds data (roles/runtime/container/fill.h). By then the leader has stopped the predecessor.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/agent/containers.h"

/* Sets `heritage` in those mounts of c->spec that the predecessor did not have. */
void heritage_offer(struct container *c, const volume_Layer *predecessor);
