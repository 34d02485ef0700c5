/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by the commands that maintain a node, which is their first argument. */
#pragma once

#include "roles/cli/cli.h"

int cli_find_agent(struct cli *c, char **out_id, struct err *e); /* the caller frees the ID */
/* Sends the call `type`. Its member `key` has the agent's ID and whatever `more` writes. */
int cli_call_agent(struct cli *c, const char *type, const char *key,
		   void (*more)(struct cli *c, struct jw *w), struct err *e);
