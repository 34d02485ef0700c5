/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns component log lines into cluster events: deployments, placements, task states and health,
 * nodes, resource shortages. Pure. Warnings and errors are events verbatim; other lines are events
 * only if events.c has a row for them.
 */
#pragma once

#include "net/base/buf.h"

/* Appends the line's event as a sentence. Returns false and appends nothing if it has none. */
bool event_read(struct str line, struct buf *out);
/* Returns "backup", "build", "run" or "takeover", and NULL for any other line. */
const char *event_kind(struct str line);
/*
 * Whether a line is about one of the comma-separated subjects: an app, group, job, task, or a node
 * (by address or ID). An app also matches its tasks. An empty list matches every line.
 */
bool event_is_about(struct str line, struct str subjects);

/* What an event concerns. Both are empty for warnings and for the events of frameworks and nodes. */
struct event_owner {
	struct str job;              /* "db.backup" */
	struct str ids;              /* of a task, of apps or of a machine, separated by commas */
};
struct event_owner event_owner_of(struct str line);
