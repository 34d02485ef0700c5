/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Which safeguards hold in this cluster. Two keys decide:
 *
 *     SAFEGUARDS_KEY        {on, off, except}: maps of the safeguards and projects that commands have named
 *     SAFEGUARDS_BASE_KEY   {base, timers}: what holds without a command. The first leader stores its
 *                           flag --safeguards there. `timers` is when those begin in Unix seconds, or 0
 *                           once they run (status/safeguard_timers.h)
 */
#pragma once

#include "net/dom.h"
#include "roles/data/safeguards_base.h"
#include "roles/master/master.h"
#include "roles/master/safeguards/table.h"

#define SAFEGUARDS_KEY      "dcos/projects/safeguards"
#define SAFEGUARDS_BASE_KEY "dcos/projects/safeguards-base"

#define SAFEGUARDS_TIMERS_UNDATED (-1)

#define SAFEGUARDS_STORE_DIRECTORY "/var/backups/dcos" /* of backups, without a command */

struct safeguard_choices {
	struct dom *named; /* the value of SAFEGUARDS_KEY; an empty map if there is none */
	uint64_t revision; /* of that key */
	const char *base;
	bool is_base_stored;
	int64_t timers_s;
};

struct safeguard_choices safeguards_read(const struct master *m, struct arena *a);
/* Whether a command has switched it on, or off. */
bool safeguards_are_named(const struct safeguard_choices *c, enum safeguard_id id, bool is_on);
/* Whether it is on in the cluster, and `project` has not opted out. project may be NULL. */
bool safeguards_hold(const struct safeguard_choices *c, enum safeguard_id id, const char *project);
/* Both steps at once. */
bool safeguards_hold_now(const struct master *m, enum safeguard_id id, const char *project);
