/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A rehearsal is a cluster of one machine that was restored from a backup while its original keeps
 * running. It has the original's receivers, credentials and schedules, so it must not act on them.
 * `dcos-node restore --rehearse` leaves a marker file, which sets `rehearsal` in every role's node:
 *
 *   master  sends no alerts or heartbeats, starts no scheduled job, orders no certificate, writes
 *           and deletes no backup, and neither admits nor answers another node
 *   agent   mounts no external volume, and lets no task connect to another machine
 *
 * A rehearsal never becomes an ordinary cluster.
 */
#pragma once

#include "roles/node/node.h"

#define REHEARSAL_FILE         "rehearsal" /* in the state directory */
/* The packet rules of roles/agent/no_outbound.h, which `uninstall` removes. */
#define REHEARSAL_RULES_TABLE  "dcos-rehearsal"
#define REHEARSAL_RULES_FAMILY 1 /* NFPROTO_INET */

bool rehearsal_is_marked(const char *state_dir);
int rehearsal_mark(const char *state_dir, struct err *e);
/* E_CONFLICT in a rehearsal. `deed` continues "this cluster is a rehearsal, and ". */
int rehearsal_forbids(const struct node *n, const char *deed, struct err *e);
