/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings an app's images to an agent before the task that serves is stopped. Agents that are too old
 * are skipped; those that are away are waited for. The leader asks the agent until it is done, and
 * then keeps the result for a while; after that, a failed pull is tried again.
 */
#pragma once

#include "roles/master/marathon/model.h"

#define PULL_GOES_ON 1

/* Returns 0 if nothing is left to wait for, PULL_GOES_ON, or an error. Touches the app when that changes. */
int pull_ahead(struct app *app, const char *agent_id, struct err *e);
/*
 * The same for an app whose update a failed pull would roll back, on the answering agents of its
 * instances. One success is enough. It needs neither room nor the app's turn in its deployment.
 */
int pull_ahead_anywhere(struct app *app, struct err *e);
void pull_ahead_forget(const struct app *app, const char *agent_id);
/* Forgets the app's failed pulls, so that they are tried again. Returns whether it had any. */
bool pull_ahead_retry(const struct app *app);
/* Asks the agent of a running instance for its digest, if data_image.h lacks it. */
void pull_ahead_learn_digest(const struct instance *i);
/* Whether the app has volumes, exclusive external ones included. */
bool pull_ahead_guards_data(const struct spec *s);
/*
 * Whether a failed pull keeps the instance from stopping. An app without volumes may start elsewhere,
 * so there it does only if no agent has got the new version and the failure rolls the update back.
 */
bool pull_ahead_must_succeed(const struct app *app);
/* Why the pull for which the app waits has failed, or NULL. */
const char *pull_ahead_failure(const struct app *app);
void pull_ahead_clear(struct marathon *ma);
