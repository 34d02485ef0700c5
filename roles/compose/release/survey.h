/* SPDX-License-Identifier: Apache-2.0 */
/* What a translation must know about the cluster, as a series of GET requests to its API. */
#pragma once

#include "roles/compose/translate/target.h"

struct compose_survey {
	struct compose *compose; /* its model may be NULL */
	struct compose_target *to;
	bool more_mounts; /* than the model has; they may be absolute paths */
	size_t asked;
};

/* Returns the path of the next request, or NULL when `to` is complete. */
const char *compose_survey_next(struct compose_survey *s);
/*
 * Takes the answer to that request, from which `to` borrows. NULL: the request was refused.
 * Returns false if the survey cannot do without it.
 */
bool compose_survey_take(struct compose_survey *s, yyjson_val *answer);

/* The request that lists the apps of a group with their state, and those of groups named alike. */
const char *compose_survey_apps(struct arena *a, const char *group);
/* The group whose apps the translation needs: the project's, or the one above it. */
const char *compose_survey_scope(struct compose *c, const struct compose_target *to);
/* Percent-encodes an id for a path or a query. */
const char *compose_survey_quote(struct arena *a, const char *id);
