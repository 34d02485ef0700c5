/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The cluster's one stored default: {"on": {SAFEGUARD: true}, "except": {PROJECT: true}}. A cluster
 * that has never run `dcos safeguards on` has none, and then no safeguard holds.
 */
#pragma once

#include "net/dom.h"
#include "roles/master/master.h"
#include "roles/master/safeguards/table.h"

#define SAFEGUARDS_KEY "dcos/projects/safeguards"

/* Reads the default into the arena; an empty map if there is none. out_revision may be NULL. */
struct dom *safeguards_read(const struct master *m, struct arena *a, uint64_t *out_revision);
/* Whether the default has the safeguard on, and `project` has not opted out. project may be NULL. */
bool safeguards_hold(const struct dom *defaults, enum safeguard_id id, const char *project);
/* Both steps at once. */
bool safeguards_hold_now(const struct master *m, enum safeguard_id id, const char *project);
