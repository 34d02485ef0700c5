/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Watchers of the replicated state: leadership changes, applied commands, membership changes and
 * table checksums.
 */
#include "store/state_int.h"

#include "net/base/array.h"

struct store_watch {
	void (*role)(void *arg, bool leads);             /* exactly one of the four is set */
	void (*applied)(void *arg, uint64_t index);
	void (*members)(void *arg);
	void (*sum)(void *arg, uint64_t index, const struct store_sum *sums, size_t count, const struct err *e);
	void *arg;
	bool told;                                       /* last value passed to `role` */
};

static void watch(struct store *s, struct store_watch w)
{
	ARRAY_GROW_ONE(s->watches, s->watch_count);
	s->watches[s->watch_count++] = w;
}

void store_on_role(struct store *s, void (*fn)(void *arg, bool leads), void *arg)
{
	watch(s, (struct store_watch){ .role = fn, .arg = arg });
}

void store_on_applied(struct store *s, void (*fn)(void *arg, uint64_t index), void *arg)
{
	watch(s, (struct store_watch){ .applied = fn, .arg = arg });
}

void store_on_members(struct store *s, void (*fn)(void *arg), void *arg)
{
	watch(s, (struct store_watch){ .members = fn, .arg = arg });
}

void store_on_sum(struct store *s, void (*fn)(void *arg, uint64_t index, const struct store_sum *sums, size_t count,
					      const struct err *e), void *arg)
{
	watch(s, (struct store_watch){ .sum = fn, .arg = arg });
}

void state_tell_sum(struct store *s, uint64_t index, const struct store_sum *sums, const struct err *e)
{
	for (size_t i = 0; i < s->watch_count; i++)
		if (s->watches[i].sum)
			s->watches[i].sum(s->watches[i].arg, index, sums, s->table_count, e);
}

void state_tell_applied(struct store *s)
{
	for (size_t i = 0; i < s->watch_count; i++)
		if (s->watches[i].applied)
			s->watches[i].applied(s->watches[i].arg, s->fsm.meta.index);
}

void state_tell_members(struct store *s)
{
	for (size_t i = 0; i < s->watch_count; i++)
		if (s->watches[i].members)
			s->watches[i].members(s->watches[i].arg);
}

void state_tell_role(struct store *s)
{
	for (size_t i = 0; i < s->watch_count; i++) {
		struct store_watch *w = &s->watches[i];
		if (w->role && w->told != s->leads) {
			w->told = s->leads;
			w->role(w->arg, s->leads);
		}
	}
}
