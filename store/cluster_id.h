/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster's id records the feature level (store/features.h) at which the cluster began. The id
 * never changes, is in every backup and reaches every node, even under a leader of an older
 * release. A default that depends on this level therefore survives upgrades, reverts and restores.
 *
 * The id is a UUID of version 8 ("custom", RFC 9562), with the level in hexadecimal:
 *
 *   xxxxxxxx-xxxx-8LLL-8dc0-5dc0xxxxxxxx      x: random
 *
 * Releases before 0.4.0 made random ids: of version 8 at level 4, and of version 4 before that.
 */
#pragma once

#include "net/base/base.h"

#define CLUSTER_ID_BYTES            37
#define CLUSTER_LEVEL_SAFE_DEFAULTS 4 /* strict mode, no swap for tasks, and others */

void cluster_id_make(char out[CLUSTER_ID_BYTES]);
/*
 * Returns the feature level at which the cluster began, or 0 for "", an id that is not known yet.
 * A new default applies if the result is at least the level of the release that introduced it.
 */
uint32_t cluster_id_level(const char *id);
/* Whether the cluster began at CLUSTER_LEVEL_SAFE_DEFAULTS or later. */
bool cluster_id_has_safe_defaults(const char *id);
