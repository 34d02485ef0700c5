/* SPDX-License-Identifier: Apache-2.0 */
/* What follows when a deployment is cancelled before its last step. */
#pragma once

#include "roles/master/marathon/model.h"

/* Remembers the deployment for clients that wait for it. */
static inline void cancel_remember(struct marathon *ma, struct str deployment_id)
{
	char *id = ma->cancelled[ma->cancelled_count++ % ARRAY_LEN(ma->cancelled)];
	(void)str_put(id, sizeof(ma->cancelled[0]), deployment_id);
}

bool cancel_is_recent(const struct marathon *ma, const char *deployment_id);
/* Stops the rollout: the old instances of its apps stay until the next change or restart. */
void cancel_halt(struct marathon *ma, const struct deployment *d);
