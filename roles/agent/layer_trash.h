/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The budget for the layers in an agent's trash. Nobody has asked to keep them, so they give way
 * before the week is over. Pure.
 */
#pragma once

#include <sys/types.h>

#include "proto/volume.pb.h"

#define LAYER_TRASH_PER_APP 5
#define LAYER_TRASH_PART    20 /* of the disk */

/*
 * Returns the index of the copy to delete next, or -1. `used_bytes` must be set.
 *
 *   a service has too many         its smallest, as the others are likelier to hold data
 *   they exceed their part,
 *   or the disk is filling         the oldest
 *
 * The newest of each service stays in both cases, unless the disk is full.
 */
ssize_t layer_trash_choose(const volume_Report *r);
