/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The caches of builds, one for each project that has built here, and the limit on a build's disk.
 * <work dir>/build-caches/ID has `data`, which the builder mounts, and `terms`: "LIMIT CREATED USED".
 * A cache is only ever removed as a whole, because the agent does not read what a build has written.
 *
 *   look --a measure is due--> sync and measure (worker) --> kill builds, discard caches --> look
 */
#pragma once

#include "roles/agent/containers.h"

struct build_cache {
	const char *path;
	int64_t bytes, limit_bytes, created_unix_us, used_unix_us;
	bool in_use, discard;
};

struct build_disk {
	int64_t total_bytes, free_bytes;
};

/* Sorts the caches, the least recently used first, and sets `discard`. Pure. */
void build_caches_choose(struct build_cache *caches, size_t count, struct build_disk disk,
			 int64_t now_unix_us);

/* It lasts as long as the process. */
void build_caches_start(struct agent *a);
/* Discards caches now, as if the disk had so many bytes less. */
void build_caches_reclaim(struct agent *a, int64_t bytes);
bool build_caches_are_reclaiming(const struct agent *a);
/* Creates the cache of a build's container if it is missing. *out_path is in the spec's arena. */
int build_caches_open(struct container *c, char **out_path, struct err *e);
/* The number in a label of the build's task, or 0. */
int64_t build_caches_amount(const struct container *c, const char *label);
