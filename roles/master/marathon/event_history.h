/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recent status events, numbered from 1, so that a reconnecting subscriber gets the ones it missed.
 * Those that all subscribers have been sent are bounded in count and bytes. Pure.
 */
#pragma once

#include "net/base/str.h"
#include "net/loop/loop.h"

struct kept_event {
	int64_t number;
	const char *type;           /* borrowed: a string literal */
	char *data;                 /* owned */
	size_t len;
};

/* A zeroed struct is an empty history. */
struct event_history {
	struct kept_event *ring;    /* `cap` entries */
	size_t first, count, cap, bytes;
	int64_t number;             /* of the last event */

	/* For events.c, which sends one loop iteration's events to each subscriber in one write. */
	struct loop_defer send;
	struct loop_timer send_more;
};

/* Returns the event's number. */
int64_t event_history_add(struct event_history *p, const char *type, struct str data);
/* All subscribers have the events up to `number`. Drops the oldest of these that exceed the limits. */
void event_history_sent(struct event_history *p, int64_t number);
/*
 * Sets *out_from to the index of the first event after `number`, or to p->count. Returns false if
 * some were dropped or the number is in the future.
 */
bool event_history_after(const struct event_history *p, int64_t number, size_t *out_from);
const struct kept_event *event_history_at(const struct event_history *p, size_t k);     /* k < p->count, oldest first */
/* Drop all events; numbering continues. */
void event_history_fini(struct event_history *p);
