/* SPDX-License-Identifier: Apache-2.0 */
/* Requests to the log role of the same node, with the node's token. */
#pragma once

#include "net/http/http.h"
#include "roles/node/metrics/tally.h"
#include "roles/node/node.h"

/* Adds to an app's history. A tally that does not arrive is dropped, with a warning. */
void tally_send(struct node *n, const char *app, const struct app_tally *t);
/* Lets the log role answer r, which the caller has authorized. */
void tally_pass_request(struct node *n, struct http_req *r, const char *path_and_query);
