/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Production comes first: the room on each agent that clones, trials and proofs must leave free.
 * That is the room of instances which have stopped and will start again, and enough for the
 * largest service to start a new instance before its old one stops.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/map.h"

struct marathon;

struct room {
	int64_t cpus_milli, mem_milli;
};

/* Zeroed at first. Valid for this turn. */
struct kept_room {
	bool is_known;
	struct room anywhere;
	struct map agents; /* id -> struct kept_on_agent, owned */
};

/* The first call looks at all apps. */
struct room kept_room_on(struct kept_room *k, struct marathon *ma, const char *agent_id);
void kept_room_fini(struct kept_room *k);
