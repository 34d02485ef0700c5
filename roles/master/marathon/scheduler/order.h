/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When an app's turn in its deployment has come. Usually that is its step of the plan. With
 * startAfter it may be earlier, and it is never before the runOnce apps that it depends on have run.
 * Pure.
 */
#pragma once

#include "roles/master/marathon/scheduler/state.h"

/* Whether the app has to wait for its turn. */
bool order_holds(const struct cluster_facts *f, const struct app *app);
/* Whether a waiting app waits for other apps, rather than only for its step. */
bool order_has_conditions(const struct app *app);
/* Whether an app of `d` waits for other apps and need not any more. Ask when no app is dirty. */
bool order_releases(const struct cluster_facts *f, const struct deployment *d,
		    const struct app *app);
/*
 * True if a dependency of `app` should be running but has no ready instance. Also follows the
 * dependencies of runOnce apps.
 */
bool order_lacks_service(const struct cluster_facts *f, const struct app *app);
/* True if a dependency of `app` is still coming up in the same deployment. */
bool order_awaits_service(const struct cluster_facts *f, const struct app *app);
/* True if `app` and an app of its startAfter were stopped for their volumes, and that one is not back. */
bool order_awaits_return(const struct cluster_facts *f, const struct app *app);
