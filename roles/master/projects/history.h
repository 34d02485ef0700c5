/* SPDX-License-Identifier: Apache-2.0 */
/* A project's history, which the log roles keep: see roles/log/metrics/tallies.h. */
#pragma once

#include "roles/compose/release/record.h"
#include "roles/node/access/access.h"

/* Answers a client who may read the project. record NULL: there is no such project. */
void project_history_serve(const struct access_door *door, struct http_req *r, const char *id,
			   const struct project_record *record);
