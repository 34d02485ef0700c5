/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The history of services, in <state dir>/metrics/services/GROUP_APP. Each node keeps what its own
 * containers and edges have done, so no leader is needed to record it. tallies.c has this node's
 * part; project_history.c merges the parts of all nodes.
 */
#pragma once

#include "roles/log/log_int.h"
#include "roles/log/metrics/tally_file.h"

#define TALLIES_DIR "metrics/services"

/* Ignores an app outside of any group, since only projects show a history. */
void tallies_add(const struct logs *lg, const char *app, const struct app_tally *t);
/* Reads ?since= ?until= ?points= ?born=, as seen at now_sec. Returns false after answering r. */
bool tallies_read_window(struct http_req *r, int64_t now_sec, struct tally_window *out);

extern const struct route tally_routes[], project_history_routes[]; /* arg: struct logs */
