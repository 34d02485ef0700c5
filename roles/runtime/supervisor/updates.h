/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Status updates that the agent does not have on disk yet, oldest first. If the queue fills up, a
 * new check result supersedes the previous one. Pure except for the random ids.
 */
#pragma once

#include "net/base/buf.h"

#define UPDATES_MAX 9            /* RUNNING, check results, KILLING and one terminal */

struct update {
	uint8_t uuid[16];
	bool of_checks;
	struct buf bytes;        /* dcos.TaskUpdate, filled by the caller */
};

struct updates {
	struct update rows[UPDATES_MAX];
	size_t count;
};

/*
 * Appends an update with a new id. At most three updates are not check results, and no check runs
 * after KILLING.
 */
struct update *updates_add(struct updates *u, bool of_checks);
/* Removes an update that is on disk. Ignores unknown ids, which belong to superseded updates. */
void updates_acknowledge(struct updates *u, const uint8_t uuid[16]);
