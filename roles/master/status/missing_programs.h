/* SPDX-License-Identifier: Apache-2.0 */
/* Which servers lack the programs that a safeguard needs, by the agents' own reports. For the leader. */
#pragma once

#include "net/http/http.h"
#include "roles/data/programs.h"
#include "roles/master/master.h"

/*
 * Asks each connected agent for a new report, since a program may have been installed a moment ago.
 * Takes r over, and gives it to `then` once all have answered, or after two seconds.
 */
void missing_programs_ask(struct master *m, struct http_req *r, void (*then)(struct http_req *r));
/*
 * A sentence with the servers, the consequence and the remedy; NULL if no server has reported such a
 * program as missing. agent_id: look at this server only; may be NULL.
 */
const char *missing_programs_say(struct master *m, struct arena *a, enum program_use use,
				 const char *agent_id);
