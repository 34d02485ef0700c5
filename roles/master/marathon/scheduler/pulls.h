/* SPDX-License-Identifier: Apache-2.0 */
/* What the pulls ahead of a stop mean for an app. pull_ahead.h carries the pulls out. Pure. */
#pragma once

#include "roles/master/marathon/scheduler/state.h"

enum pull_state { PULL_UNKNOWN, PULL_RUNNING, PULL_DONE, PULL_FAILED };

/* The pull of one configuration's images on one agent. */
struct pull_status {
	const char *app_id, *agent_id, *config;
	enum pull_state state;
	const char *error; /* of PULL_FAILED */
};

/* Returns the key in cluster_facts.pulls for the app's current configuration (heap). */
char *pulls_key(const struct app *app, const char *agent_id);
/*
 * Returns how far the agent is with the app's images, and for PULL_FAILED sets *out_error. An app
 * without volumes may run elsewhere, so its failure counts only when the other agents have answered.
 */
enum pull_state pulls_state(const struct cluster_facts *f, const struct app *app,
			    const char *agent_id, const char **out_error);
/* Whether the app has volumes, exclusive external ones included. */
bool pulls_guard_data(const struct spec *s);
/*
 * Whether a failed pull keeps an old instance from stopping. For an app without volumes it does only
 * if no agent has got the new version and the failure rolls the update back.
 */
bool pulls_must_succeed(const struct cluster_facts *f, const struct app *app);
/* Returns why the pull for which the app waits has failed, or NULL. */
const char *pulls_failure(const struct cluster_facts *f, const struct app *app);
