/* SPDX-License-Identifier: Apache-2.0 */
/* Measures the processes of this node's roles, under the names of Telegraf's procstat plugin. */
#pragma once

#include "roles/log/metrics/families.h"

/* Zeroed is empty. */
struct procstat {
	struct map last;                 /* role -> its CPU time at the previous scrape */
};

void procstat_measure(struct procstat *ps, const char *state_dir, const char *host,
		      struct families *out);
void procstat_fini(struct procstat *ps);
