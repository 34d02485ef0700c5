/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster's id records the feature level (store/features.h) at which the cluster began. Releases
 * up to 0.6.0 chose their defaults by that level. Now only an upgrade reads it, to store the values
 * that were in force (roles/node/kept_flags.h, roles/compose/release/kept_defaults.h).
 *
 * The id is a UUID of version 8 ("custom", RFC 9562), with the level in hexadecimal:
 *
 *   xxxxxxxx-xxxx-8LLL-8dc0-5dc0xxxxxxxx      x: random
 *
 * Releases before 0.4.0 made random ids: of version 8 at level 4, and of version 4 before that.
 */
#pragma once

#include "net/base/base.h"

#define CLUSTER_ID_BYTES 37

void cluster_id_make(char out[CLUSTER_ID_BYTES]);
/* Returns the feature level at which the cluster began, or 0 for "", an id that is not known yet. */
uint32_t cluster_id_level(const char *id);
