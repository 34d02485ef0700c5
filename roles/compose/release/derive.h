/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Requests that build on a stored release: `edit` on the project's own, `cloneOf` on the original's.
 * They become ordinary requests with files before they are planned or stored, so they no longer
 * depend on that release when their turn comes. Pure.
 */
#pragma once

#include "roles/compose/release/plan.h"

struct release_base {
	const char *name; /* of its project */
	struct release_past release;
	yyjson_val *source;
	yyjson_val *packages; /* for a trial; see packages.h */
};

/* The release of `record` on which the request builds, or NULL. */
const struct release *release_derive_base(const struct project_record *record, yyjson_val *order);
/* Whether the request takes files, variables or data from the project that it clones. */
bool release_derive_needs_original(yyjson_val *order);
/*
 * Returns in->order, completed from `base`. With `withData` it gains `copies`, a map from services
 * to a map from their mount points to the original's volumes. For the plan's warnings, `replaced`
 * lists the variables that a clone sets itself, and `lacking` the original's that it does not get.
 * `inherits` says that it takes variables or data.
 */
yyjson_val *release_derive(struct arena *a, const struct release_input *in,
			   const struct release_base *base);
