/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what else took a node's CPUs in some period, from the samples of all its containers. */
#pragma once

#include "roles/log/metrics/tally_file.h"

/*
 * Writes {"neighbour": APP, "cpus": MEAN} for the busiest app outside of `prefix` ("shop_"), or
 * nothing if no container with that prefix ran here. Reads the files in `dir`, so it blocks.
 */
void neighbours_write_busiest(struct jw *w, const char *dir, const char *prefix,
			      const struct tally_window *win, int64_t now_sec);
