/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the requests of a period with those of the time around it. Pure. */
#pragma once

#include "roles/cli/compose/periods.h"

/* In requests a minute. */
struct period_traffic {
	double during;
	double usual; /* the median of the other whole steps; negative if there is none */
};

/* `history` is the one in which the period was found. */
struct period_traffic traffic_compare(struct arena *a, yyjson_val *history,
				      const struct period *period);
