/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Long work claims its project, and one table says what happens when two claims meet. Pure.
 * Takeovers and restarts of crashed services take no claim, so no claim can delay them.
 */
#pragma once

#include "net/base/list.h"

#define CLAIM_PATIENCE_US (10 * MINUTE) /* of a bounded wait */

enum claim_kind {
	CLAIM_READS,    /* a backup, export or clone, until it has its snapshots */
	CLAIM_SENDS,    /* the same, while the snapshots travel */
	CLAIM_DEPLOYS,  /* a release */
	CLAIM_MOVES,    /* volumes to another node */
	CLAIM_REPLACES, /* a restore, import, undo or conversion */
	CLAIM_TRIES,    /* an update or a backup, on a copy */
	CLAIM_HALTS,    /* `down` or a recovery; `stop` and maintenance only ask */
	CLAIM_REBOOTS,  /* or upgrades a node; it only asks */
	CLAIM_KINDS
};

/* The members of a family do not wait for each other's claims. */
enum claim_family {
	CLAIM_ALONE,
	CLAIM_OF_RELEASES, /* they have their own queue, and may run side by side */
	CLAIM_OF_PIPES,    /* an export may feed an import */
};

enum claim_state { CLAIM_WAITING, CLAIM_HELD, CLAIM_INTERRUPTED };

struct claim;
struct claim_events { /* each may be NULL */
	/* Another claim of the project has changed, so ask again, but not within this call. */
	void (*may_ask)(const struct claim *c);
	/* Must end the claim. Required for releases and automatic work. */
	void (*cancelled)(const struct claim *c, const struct claim *by);
	/* The claim has outlasted the stop of an app, which its work must not undo. May end the claim. */
	void (*stopped)(const struct claim *c, const struct claim *by, const char *app);
};

struct claim {
	const char *project, *work; /* together they identify the claim */
	enum claim_kind kind;
	enum claim_family family;
	bool is_automatic;         /* a timer has begun the work, which has changed nothing yet */
	bool is_urgent;            /* a repair */
	bool is_forced;            /* a release with --force */
	bool has_stopped_services; /* only the end of the work brings them back */

	const char *title;         /* "release 3", "a backup" */
	const char *user, *cancel; /* either may be NULL; cancel: a command */
	const struct claim_events *events;
	void *owner;
	bool is_job;       /* on volumes; `work` is its id */
	bool is_operation; /* of projects/project_ops.h; likewise */
	int64_t release;   /* its number, in the family of releases */

	/* board.c */
	struct list link;
	enum claim_state state;
	int64_t since_us; /* in that state */
	bool was_passed;  /* it reads, and a repair or a very long release has run beside it */
};

enum claim_answer { CLAIM_RUN, CLAIM_WAIT, CLAIM_CANCEL_OTHER };

/* What `wanted` does about another claim of its project. */
enum claim_answer claim_decide(const struct claim *other, const struct claim *wanted,
			       int64_t now_us);
const char *claim_kind_name(enum claim_kind kind);
