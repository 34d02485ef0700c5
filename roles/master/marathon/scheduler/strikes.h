/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where the tasks of one app or job have failed lately, and where they work. A broken agent always
 * has the fewest instances, so spreading alone would choose it forever. Pure.
 *
 * Failures on an agent only break ties, unless the same tasks work on another one: then it comes
 * last. An app that fails everywhere thus stays spread out and accuses no agent.
 */
#pragma once

#include "net/base/base.h"

#define STRIKE_US (5 * MINUTE) /* then an agent is tried again */

struct strike {
	char *agent_id;
	char *launch_error; /* why the program could not even be started; NULL: it ran */
	unsigned count;
	int64_t first_us, last_us;
};

/* Zeroed is empty. Owns its rows and strings. */
struct strikes {
	struct strike *rows;
	size_t count;
	char *works[2]; /* the last agents on which a task came up, and none has failed since */
};

void strikes_fini(struct strikes *s);
void strikes_drop(struct strikes *s, struct strike *row); /* the last row takes its place */
void strikes_fail(struct strikes *s, const char *agent_id, const char *launch_error,
		  int64_t now_us);
void strikes_work(struct strikes *s, const char *agent_id);

const struct strike *strikes_find(const struct strikes *s, const char *agent_id, int64_t now_us);
/* Whether the agent should get one of these tasks only if no other can take it. */
bool strikes_shun(const struct strikes *s, const char *agent_id, int64_t now_us);
/* The only agent that cannot launch what works elsewhere, or NULL. All apps should avoid it. */
const struct strike *strikes_culprit(const struct strikes *s, int64_t now_us);
/* Whether one agent may be the whole reason why a task launched at staged_us has failed. */
bool strikes_excuse(const struct strikes *s, int64_t staged_us);
