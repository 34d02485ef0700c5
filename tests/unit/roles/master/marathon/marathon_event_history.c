/* SPDX-License-Identifier: Apache-2.0 */
/* Events kept for listeners that come back: what is there of what they missed, and that it stays bounded. */
#include "net/limits.h"
#include "roles/master/marathon/event_history.h"
#include "tests/lib/test.h"

static void add(struct event_history *p, size_t n, size_t bytes)
{
	AUTO_FREE char *data = xcalloc(1, bytes + 1);
	memset(data, 'x', bytes);
	while (n-- > 0)
		event_history_sent(p, event_history_add(p, "t", str_n(data, bytes)));
}

TEST(marathon_event_history, what_was_missed_is_there)
{
	struct event_history p = { 0 };
	size_t from;
	TRUE(event_history_after(&p, 0, &from));
	EQ_INT(event_history_add(&p, "a", STR("one")), 1);
	EQ_INT(event_history_add(&p, "b", STR("two")), 2);
	TRUE(event_history_after(&p, 1, &from));
	EQ_INT(from, 1);
	EQ_STR(event_history_at(&p, from)->type, "b");
	EQ_STR(event_history_at(&p, from)->data, "two");
	EQ_INT(event_history_at(&p, from)->number, 2);
	TRUE(event_history_after(&p, 2, &from));
	EQ_INT(from, p.count);                        /* nothing was missed */
	FALSE(event_history_after(&p, 3, &from));              /* never was */
	event_history_fini(&p);
	FALSE(event_history_after(&p, 0, &from));
	EQ_INT(event_history_add(&p, "c", STR("three")), 3);
	event_history_fini(&p);
}

TEST(marathon_event_history, the_oldest_make_room)
{
	struct event_history p = { 0 };
	size_t from;
	add(&p, LIMIT_EVENTS_KEPT, 1);
	TRUE(event_history_after(&p, 0, &from));
	add(&p, 1, 1);
	EQ_INT(p.count, LIMIT_EVENTS_KEPT);
	FALSE(event_history_after(&p, 0, &from));
	TRUE(event_history_after(&p, 1, &from));
	EQ_INT(event_history_at(&p, from)->number, 2);
	EQ_INT(event_history_at(&p, p.count - 1)->number, LIMIT_EVENTS_KEPT + 1);
	event_history_fini(&p);
}

TEST(marathon_event_history, bytes_are_bounded_too)
{
	struct event_history p = { 0 };
	add(&p, 10, LIMIT_EVENTS_KEPT_BYTES / 4);
	EQ_INT(p.count, 4);
	EQ_INT(p.bytes, LIMIT_EVENTS_KEPT_BYTES);
	add(&p, 1, LIMIT_EVENTS_KEPT_BYTES + 1);      /* larger than all that is kept: alone, until the next */
	EQ_INT(p.count, 1);
	add(&p, 1, 1);
	EQ_INT(p.count, 1);
	EQ_INT(p.bytes, 1);
	event_history_fini(&p);
}

TEST(marathon_event_history, unsent_events_stay_beyond_the_limits)
{
	struct event_history p = { 0 };
	size_t from;
	add(&p, LIMIT_EVENTS_KEPT + 100, 1);          /* the ring has wrapped before it grows */
	int64_t sent = p.number;
	for (size_t i = 0; i < 3 * LIMIT_EVENTS_KEPT; i++)
		(void)event_history_add(&p, "t", STR("x"));
	event_history_sent(&p, sent + 1);
	TRUE(event_history_after(&p, sent + 1, &from));
	EQ_INT(from, 0);
	for (size_t k = 0; k < p.count; k++)
		EQ_INT(event_history_at(&p, k)->number, sent + 2 + (int64_t)k);
	event_history_sent(&p, p.number);
	EQ_INT(p.count, LIMIT_EVENTS_KEPT);
	event_history_fini(&p);
}
