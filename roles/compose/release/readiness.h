/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Readiness: whether a deployment has come up, by Marathon's answers. Releases ask this, and so does
 * every --wait of the command. Whether a running service works is a verdict (roles/master/verdicts).
 */
#pragma once

#include "net/dom.h"
#include "net/json.h"

/* What the row of an app or pod says. Texts are borrowed from it. */
struct app_readiness {
	long long exit_status; /* of a program that has ended, and is not restarted; else 0 */
	bool is_young; /* a new instance has no health check, and was ready for less than steady_us */
	bool ends_at_once;                 /* its deployment is over, yet an instance is missing */
	const char *failure, *failed_task; /* of that instance, if it has failed; or NULL */
};
struct app_readiness readiness_of_app(yyjson_val *app, int64_t steady_us);
/* Adds "web runs 2 instances of nginx" to a list. With `names` NULL, the image keeps its registry and digest. */
void readiness_say_runs(struct buf *out, const char *name, const struct dom *names,
			yyjson_val *app);

/* Texts are in the arena that was given. */
struct release_readiness {
	const char *failure; /* why waiting is of no use, or NULL */
	const char *task;    /* a task that has failed, or NULL */
	const char *awaits;  /* what is not ready yet, or NULL */
	const char *runs;    /* what runs */
	bool is_young;  /* a new instance has no health check, so that only time can judge it */
	bool backs_off; /* a new instance has ended */
};

/* Judges a row of /v2/deployments. `names` is as in mesos/causes.h. */
struct release_readiness readiness_of_deployment(struct arena *a, yyjson_val *deployment,
						 const struct dom *names);

struct readiness_question {
	yyjson_val *apps; /* as /v2/apps lists them */
	const struct dom *names;
	const struct dom *expected; /* app id -> the time of the configuration that it must have */
	const struct dom *deployed; /* the ids of those that the release has started */
	const struct dom *outdated; /* tasks that had failed before their app was tried again */
	int64_t steady_us;          /* for which one of those must have been ready */
	bool watches;               /* those count as failed if an instance is missing */
	bool is_strict;             /* an app that has failed lately is not ready */
};
struct release_readiness readiness_of_apps(struct arena *a, const struct readiness_question *q);
