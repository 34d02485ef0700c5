/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A machine that was made from a copy of another machine's disk has the original's keys. Once such
 * a clone has seen its original run, a marker file keeps all its roles away from the cluster. The
 * marker outlasts reboots, so the clone cannot take over while the original merely restarts.
 * `dcos-node install` removes the marker, which is how a machine is moved on purpose.
 */
#pragma once

#include "roles/node/node.h"

#define CLONE_FILE "clone" /* in the state directory; holds the cause */

/* `master leave` says this on a clone, and `uninstall` passes it on. */
#define CLONE_ORIGINAL_STAYS "which stays a master of the cluster"

/* Set the marker. `cause` names the original; a remedy that follows a semicolon is left out. */
void clone_note(const struct node *n, const char *cause);
/* For an agent: remember the address at which it has registered. */
void clone_note_address(const struct node *n);
/*
 * For an agent whose id another machine uses. True if this machine has registered at its present
 * address before: then it is the original, although its clone has come first.
 */
bool clone_is_elsewhere(const struct node *n);
/* E_CONFLICT, with the cause and the remedy, if this machine is known to be a clone. */
int clone_check(const char *state_dir, struct err *e);
/*
 * For a master that starts at `own`. If the masters know it under another address, ask their
 * addresses whether one has the same key, and then set the marker. Blocks for up to two seconds.
 */
void clone_look_for_original(const struct node *n, const struct sock_addr *own);
