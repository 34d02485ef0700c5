/* SPDX-License-Identifier: Apache-2.0 */
/* Judges from Marathon's answers whether the services of a release run. */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/* Texts are in the arena that was given. */
struct release_verdict {
	const char *failure; /* why waiting is of no use, or NULL */
	const char *task;    /* a task that has failed, or NULL */
	const char *awaits;  /* what is not ready yet, or NULL */
	const char *runs;    /* what runs */
	bool is_young;  /* a new instance has no health check, so that only time can judge it */
	bool backs_off; /* a new instance has ended */
};

/* Judges a row of /v2/deployments. `names` is as in mesos/causes.h. */
struct release_verdict verdict_on_deployment(struct arena *a, yyjson_val *deployment,
					     const struct dom *names);

struct verdict_question {
	yyjson_val *apps; /* as /v2/apps lists them */
	const struct dom *names;
	const struct dom *expected; /* app id -> the time of the configuration that it must have */
	const struct dom *deployed; /* the ids of those that the release has started */
	const struct dom *outdated; /* tasks that had failed before their app was tried again */
	int64_t steady_us;          /* for which one of those must have been ready */
	bool watches;               /* those count as failed if an instance is missing */
	bool is_strict;             /* an app that has failed lately is not ready */
};
struct release_verdict verdict_on_apps(struct arena *a, const struct verdict_question *q);
