/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings an app's images to an agent before the task that serves is stopped. Agents that are too old
 * are skipped; those that are away are waited for. The leader asks the agent until it is done, and
 * then keeps the result for a while; after that, a failed pull is tried again.
 */
#pragma once

#include "roles/master/marathon/model.h"

#define PULL_GOES_ON 1

/* Starts a pull, unless one is known. Touches the app when it ends. scheduler/pulls.h reads the results. */
void pull_ahead_start(struct marathon *ma, const struct app *app, const char *agent_id);
/* The same, and returns 0 if nothing is left to wait for, PULL_GOES_ON, or an error. */
int pull_ahead(struct app *app, const char *agent_id, struct err *e);
/* Like pull_ahead, but the agent only finds out whether it could pull. Each result is returned once. */
int pull_ahead_look(const struct app *app, const char *agent_id, struct err *e);
/* The same, but it fails only if the registry says that it lacks the image, whatever the agent has. */
int pull_ahead_ask_registry(const struct app *app, const char *agent_id, struct err *e);
void pull_ahead_forget(const struct app *app, const char *agent_id);
/* Forgets the app's failed pulls, so that they are tried again. Returns whether it had any. */
bool pull_ahead_retry(const struct app *app);
/* Asks the agent of a running instance for its digest, if data_image.h lacks it. */
void pull_ahead_learn_digest(const struct instance *i);
/* Why the pull for which the app waits has failed, or NULL. */
const char *pull_ahead_failure(const struct app *app);
void pull_ahead_clear(struct marathon *ma);
