/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Volumes that only a database's service mounts, as for its dumps, follow it to its standby. A keeper
 * mirrors their changed files to that node, with neither a freeze nor a lease: their only writer is
 * fenced as the primary.
 */
#pragma once

#include "roles/master/storage/job/watch.h"

struct pg_mirror {
	struct mirrored_volume {
		struct remote_copier from, to;
	} * volumes;
	size_t count;
};

/* *out lasts as long as `a`. This ends the mirror of any other job. */
int pg_mirror_open(struct volume_job *j, struct arena *a, const struct volume_watch *w,
		   bool for_switch, struct pg_mirror *out);
/* `last`: the service is stopped, and the two trees are compared. */
int pg_mirror_pass(struct pg_mirror *m, bool last);
/* Puts the mirrors in the volumes' place on the standby's node. Can be repeated. */
int pg_followers_install(struct volume_job *j, const struct volume_watch *w);
