/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a deployment has ended, as Marathon records it (marathon/outcomes.h) and as releases read it.
 * A cause is a code with arguments, so that each reader words it for its own users. Pure.
 */
#pragma once

#include "net/dom.h"
#include "net/json.h"

enum deployment_cause_code {
	BLAME_UNKNOWN,
	BLAME_HIDDEN, /* from this reader */
	BLAME_INSTANCE_ENDED,
	BLAME_INSTANCE_LOST,
	BLAME_DISK_FULL,
	BLAME_UNREADY,
	BLAME_UNHEALTHY,
	BLAME_PULL,
	BLAME_STANDBY,
	BLAME_DEADLINE,
	BLAME_SITE,
};

/* Each text may be NULL. */
struct deployment_cause {
	enum deployment_cause_code code;
	const char *app, *task;
	const char *output; /* of a program, a check or a registry; always quoted as it is */
	int64_t seconds;
};

/* Appends the sentence: in the words of Compose if the app's `service` is given, else in Marathon's. */
void deployment_cause_say(struct buf *out, const struct deployment_cause *c, const char *service);
/* One allocation with the texts, for free(). */
struct deployment_cause *deployment_cause_dup(const struct deployment_cause *c);

enum deployment_end {
	ENDED_FINISHED,
	ENDED_ROLLED_BACK,        /* automatically */
	ENDED_PARTLY_ROLLED_BACK, /* the same, except for the apps in `kept` */
	ENDED_CANCELLED,          /* stopped or rolled back on request */
	ENDED_REPLACED,           /* by a forced change */
};

struct deployment_outcome {
	enum deployment_end kind;
	struct deployment_cause cause; /* of an automatic rollback */
	/* Its apps: as they were before it, as it has made them, or as a later change has. */
	int64_t reverted, remaining, replaced;
	struct dom *kept; /* ids of apps whose new version may have changed data; may be NULL */
	struct dom *
		siblings; /* of those that only share a built image with such an app: id -> its id */
	const char *undone_by, *undone_at; /* id and version of the automatic rollback, or NULL */
};

bool deployment_outcome_is_rollback(const struct deployment_outcome *o);
/* Appends why the app `id` of `kept` was not rolled back. `names` is as in causes.h. */
void deployment_outcome_say_kept(struct buf *out, const struct deployment_outcome *o,
				 const char *id, const struct dom *names);
void deployment_outcome_write(struct jw *w, const char *key, const struct deployment_outcome *o);
/* Copies into the arena. NULL if v is absent, or of a kind that this version does not know. */
struct deployment_outcome *deployment_outcome_read(struct arena *a, yyjson_val *v);
