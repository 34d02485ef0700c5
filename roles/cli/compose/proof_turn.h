/* SPDX-License-Identifier: Apache-2.0 */
/* One proof runs at a time in a cluster. The turn of a killed command ends within a minute. */
#pragma once

#include "roles/cli/client_int.h"

/* Zeroed at first. */
struct proof_turn {
	struct cli *cli; /* NULL: it is not held */
	long long revision;
	struct loop_timer timer;
	struct http_call *renewal;
	struct client_head head;
	char *body;
	size_t master; /* that gets the next renewal */
};

/* Waits for the turn, and keeps it for as long as the command makes requests or pauses. */
int proof_turn_take(struct proof_turn *t, struct cli *c, struct err *e);
void proof_turn_end(struct proof_turn *t);
#define AUTO_TURN __attribute__((cleanup(proof_turn_end)))
