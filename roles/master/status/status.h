/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the list of problems current while this master leads, serves it, and sends its alerts.
 *
 * Every few seconds the leader asks its subsystems what is wrong; nodes report what only they can
 * see. problems/ has the rules and remedies, and predicts what the loss of each node would stop.
 *
 * alerts/ keeps a replicated ledger of what each receiver knows. A message is the difference
 * between that ledger and the list, so a new leader goes on where the old one stopped. Without a
 * majority, each master alerts from a ledger on its own disk (no_majority.h).
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

struct cluster_status;
struct cluster_status *status_new(struct master *m);
void status_free(struct cluster_status *s); /* NULL ok */
void status_lead(struct cluster_status *s, bool leads);

extern const struct route status_routes[]; /* arg: struct cluster_status * */
void status_routes_add(struct http_routes *rs, struct http_routes *for_nodes,
		       struct cluster_status *s);
