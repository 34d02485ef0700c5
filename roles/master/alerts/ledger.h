/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What one receiver knows, and what it has yet to be told. A message is all pending entries, so
 * there is no queue that grows while a receiver is down. Pure.
 *
 *   problem lasts --> pending --delivered--> known --stays away--> ended, pending --delivered--> gone
 *                        ^-----grows worse-----'
 */
#pragma once

#include "roles/master/alerts/receiver.h"

#define ALERT_AFTER_US       (10 * SEC)   /* a problem that is listed for less sends nothing */
#define ALERT_END_AFTER_US   (30 * SEC)   /* one that returns sooner has not ended */
#define ALERT_CALM_US        (5 * MINUTE) /* to trust that one is milder, or stays away */
#define ALERT_ENDS_MAX       2            /* told at once, of a problem that keeps returning */
#define ALERT_RECOVERY_US    MINUTE       /* for apps to start after planned work */
#define ALERT_PLANNED_MAX_US HOUR         /* a longer outage was forgotten rather than planned */

/* Owns its strings. Times are of the wall clock. */
struct alert {
	const struct problem_rule *rule;   /* the worst that the problem has had lately */
	const struct problem_rule *milder; /* what it was before it grew worse, or NULL */
	char *object, *cause, *remedy;
	char *remedies; /* a JSON array */
	int64_t since_us;
	int64_t begun_us;  /* when it last became news; not stored */
	int64_t absent_us; /* since when the problem is gone; 0: it is there */
	bool ended, pending;
};

/* All zero is an empty one. */
struct alert_ledger {
	struct map alerts;        /* problem key -> struct alert, owned */
	struct map ends;          /* problem key -> struct alert_ends, owned; not stored */
	int64_t no_ends_until_us; /* a new leader has yet to learn what is wrong */
	bool changed;             /* ledger_write would differ; the caller clears it */
};

/* No alert begins for this app, group, job or node; "": for anything. */
struct alert_silence {
	const char *object;
	int64_t until_us;
	const struct alert_silence *next;
};

/* Whether a silence or planned work keeps the problem from beginning an alert. */
bool ledger_excuses(const struct problem *p, const struct alert_silence *silences, int64_t now_us);

void ledger_fini(struct alert_ledger *l);
void ledger_update(struct alert_ledger *l, const struct alert_receiver *r,
		   const struct problem_list *problems, const struct alert_silence *silences);
bool ledger_has_news(const struct alert_ledger *l);
/* The receiver has taken all pending entries. */
void ledger_delivered(struct alert_ledger *l);

/* For the next leader. Causes and remedies are left out, as it finds them again. */
void ledger_write(const struct alert_ledger *l, struct buf *out);
/* Skips what it does not understand, such as the rules of a later release. */
void ledger_read(struct alert_ledger *l, struct str json);
