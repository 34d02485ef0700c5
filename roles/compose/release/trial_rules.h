/* SPDX-License-Identifier: Apache-2.0 */
/* What a trial on a copy of a project looks at, and how it judges what it sees. Pure. */
#pragma once

#include "net/dom.h"
#include "net/json.h"
#include "roles/compose/release/record.h"

#define VERDICT_PASSED     "passed"
#define VERDICT_FAILED     "failed"
#define VERDICT_NOT_JUDGED "not judged"
#define VERDICT_DEPLOYED   "deployed" /* of an automatic update */

/*
 * Adds NAME -> IMAGE@DIGEST to `pins` for the services of a release; `only` lists some, or is NULL.
 * Returns NULL, or a name that does not stand for exactly one digest.
 */
const char *trial_rules_pin(yyjson_val *release, const struct dom *only, struct dom *pins);
/* The number of the release that ran at this time; 0 if none is kept, or one was under way. */
int64_t trial_rules_release_at(yyjson_val *releases, const char *iso_time);
/* The release of the project `id` that a backup's volumes name; 0 if they name none. */
int64_t trial_rules_writer(const char *id, yyjson_val *volumes);
/* That release, or 0 if it is not kept. A backup that names none is judged by its time. */
int64_t trial_rules_release_of(const char *id, yyjson_val *releases, yyjson_val *volumes,
			       const char *iso_time);
/* Both count a database's tables with rows. A program fills a few tables of an empty one itself. */
bool trial_rules_looks_emptied(int64_t restored, int64_t in_production);
/* A service of the release `now` that had another image in `then`, or NULL. Both may be NULL. */
const char *trial_rules_other_image(const struct release *now, const struct release *then);
