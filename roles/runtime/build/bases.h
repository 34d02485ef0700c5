/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the images that a Dockerfile takes files from, so that its builder gets access to those and
 * to no others. An image that is missed here is still pulled, without a login. Pure.
 */
#pragma once

#include "net/dom.h"

/*
 * Appends the names after FROM, --from= and --mount=from= to the list `out`, except those of stages.
 * `arguments` maps the names of build arguments to their values.
 */
void bases_find(struct str dockerfile, const struct dom *arguments, struct dom *out);
