/* SPDX-License-Identifier: Apache-2.0 */
/* A leader of 0.6.0 leaves a trial to the command, and removes the copy unless that keeps asking for it. */
#pragma once

#include "roles/cli/client_int.h"

/* Zeroed at first. */
struct older_leader {
	struct cli *cli;
	char *path;
	struct loop_timer timer;
	struct client_head head;
	struct http_call *call;
};

/* It asks whenever the client's loop runs. */
void older_leader_keep_copy(struct older_leader *k, struct cli *c, const char *copy_id);
void older_leader_stop(struct older_leader *k);
