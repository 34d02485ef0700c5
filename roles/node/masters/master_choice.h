/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the master for master_call_at, for commands that run as root on a node. */
#pragma once

#include "roles/node/masters/master_client.h"

/*
 * In place of master_client_init; the caller loads the identity, and frees n->loop. `master` is the
 * IP[:PORT] to ask first, or NULL for the known masters.
 */
void master_choice_init(struct master_client *c, struct node *n, const char *master);
/* Tries the masters in turn until one call succeeds. */
int master_call_any(struct master_client *c, uint32_t method, struct str payload,
		    struct sock_addr *out_at, struct err *e);
int master_call_find_leader(struct master_client *c, struct sock_addr *out, struct err *e);
/* Calls the current leader. Repeats the call for a few seconds during an election. */
int master_call_leader(struct master_client *c, uint32_t method, struct str payload, struct err *e);
