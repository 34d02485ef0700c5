/* SPDX-License-Identifier: Apache-2.0 */
/* The columns that --wide adds. Results are in the arena; "" if there is nothing to show. */
#pragma once

#include "roles/cli/cli.h"

/* "90 s", "5 h": how long ago that was. */
const char *wide_age(struct arena *a, int64_t unix_us);
const char *wide_age_of_iso(struct arena *a, const char *time);
/* The app's first host name at the edge, or else its first virtual IP. */
const char *wide_app_address(struct arena *a, yyjson_val *app);
