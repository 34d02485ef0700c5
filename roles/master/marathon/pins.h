/* SPDX-License-Identifier: Apache-2.0 */
/* Tells agents which images a full disk must not evict, because no registry may have them. */
#pragma once

#include "net/rpc.h"

#define PROJECT_PIN_KEYS "dcos/projects/pins" /* and the group; lines of @DIGEST */

/* Answers PINNED_IMAGES with the digests of apps, volumes and projects, also of those that are down. */
void pins_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload);
