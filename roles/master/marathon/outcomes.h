/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The outcomes of the last deployments that did not simply finish. Each is a value of the key-value
 * service, proposed ahead of the change that ends its deployment, so every leader that lacks the
 * deployment has the outcome. An outcome counts only once its deployment is gone: the change may
 * have been lost.
 */
#pragma once

#include "roles/master/marathon/change.h"
#include "roles/mesos/deployment_outcome.h"

/* Owned by ma->outcomes. */
struct ended_deployment {
	struct ended_deployment *older;
	struct arena arena;
	const char *id;
	const char *scope; /* the app or group that has all that it changed */
	int64_t unix_us;
	const struct deployment_outcome *outcome;
};

void outcomes_load(struct marathon *ma); /* after the records */
void outcomes_clear(struct marathon *ma);
/* Records the outcomes of the deployments that `c` ends. Call it before `c` is proposed. */
void outcomes_record(const struct change *c);

/* These return NULL if there is no such deployment. */
const struct ended_deployment *outcomes_find(struct marathon *ma, const char *id);
/* The deployment whose automatic rollback has this id or this version. */
const struct ended_deployment *outcomes_undone_by(const struct marathon *ma, const char *rollback);

/* Why it was rolled back, and which apps were not, if r's client may read all of its apps. */
const char *outcomes_reason(struct marathon *ma, struct http_req *r,
			    const struct ended_deployment *d);
/*
 * Writes the member "outcome", unless the deployment is under way, or an older master has cancelled
 * it. r: the client that asks; NULL for the master itself.
 */
void outcomes_write(struct marathon *ma, const struct http_req *r, const char *id, struct jw *w);
