/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A cluster's id is a random UUID whose version digit tells which defaults the cluster began with:
 * 4 for the permissive ones of the first releases, 8 ("custom", RFC 9562) for today's. The id never
 * changes, is in every backup and reaches every node, so no cluster changes its behaviour by an
 * upgrade or a restore.
 */
#pragma once

#include "net/base/base.h"

#define CLUSTER_ID_BYTES 37

void cluster_id_make(char out[CLUSTER_ID_BYTES]);
/* Whether the stricter defaults apply to this cluster. False for "", an id that is not known yet. */
bool cluster_id_has_safe_defaults(const char *id);
