/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The protections that `dcos safeguards` and the page list, one row each.
 *
 * The list that users see is derived from the settings at each request. After a release, a job of
 * the leader looks for PostgreSQL in the project's volumes, and starts to save its WAL.
 */
#pragma once

#include "net/base/base.h"

enum safeguard_id {
	GUARD_BACKUPS,
	GUARD_OFF_SITE,
	GUARD_PROOFS,
	GUARD_WAL,
	GUARD_POINTS,
	GUARD_STRICT,
	GUARD_PROBE,
	GUARD_ALERTS,
	GUARD_HEARTBEAT,
	GUARD_CALM,
	GUARD_IMAGES,
	GUARD_REBALANCING,
	GUARD_STANDBY,
	GUARD_AUTO_UPDATES,
	GUARD_PUSH_TRIALS,
	GUARD_SECOND_FACTOR,
	GUARD_COUNT,
};

enum safeguard_kind {
	GUARD_IS_DEFAULT, /* `dcos safeguards on` and `off` store a choice (defaults.h) */
	GUARD_IS_SETTING, /* of backups or alerts; `dcos safeguards on` uses their commands */
	GUARD_IS_CHOICE,  /* only its own command switches it on */
};

/* When it holds without a command. */
enum safeguard_start { GUARD_ON_REQUEST, GUARD_AT_ONCE, GUARD_WITH_TIMERS };

struct safeguard {
	const char *name; /* what commands take and programs see; it never changes */
	enum safeguard_kind kind;
	enum safeguard_start start;
	const char *setting; /* the switch in a project's record, or NULL */
	const char *words;   /* after `dcos compose`, they turn that switch on; or NULL */
	const char *title, *cost;
	const char *plan;    /* each restart, pause and new refusal that it brings */
	const char *command; /* NULL: `dcos safeguards on NAME` */
};
extern const struct safeguard safeguards[GUARD_COUNT];

/* Returns GUARD_COUNT for an unknown name. */
enum safeguard_id safeguard_named(const char *name);
