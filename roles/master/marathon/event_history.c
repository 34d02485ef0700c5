/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/event_history.h"

#include "net/base/base.h"
#include "net/limits.h"

static void drop_first(struct event_history *p)
{
	struct kept_event *e = &p->ring[p->first];
	p->bytes -= e->len;
	free(MOVE(e->data));
	p->first = (p->first + 1) % p->cap;
	p->count--;
}

static void grow(struct event_history *p)
{
	size_t cap = p->cap ? 2 * p->cap : 256;
	struct kept_event *ring = xcalloc(cap, sizeof(*ring));
	for (size_t k = 0; k < p->count; k++)
		ring[k] = *event_history_at(p, k);
	free(p->ring);
	p->ring = ring;
	p->cap = cap;
	p->first = 0;
}

int64_t event_history_add(struct event_history *p, const char *type, struct str data)
{
	if (p->count == p->cap)
		grow(p);
	p->ring[(p->first + p->count++) % p->cap] =
		(struct kept_event){ ++p->number, type, xstrndup(data.p, data.len), data.len };
	p->bytes += data.len;
	return p->number;
}

void event_history_sent(struct event_history *p, int64_t number)
{
	while (p->count > 1 && p->ring[p->first].number <= number &&
	       (p->count > LIMIT_EVENTS_KEPT || p->bytes > LIMIT_EVENTS_KEPT_BYTES))
		drop_first(p);
}

bool event_history_after(const struct event_history *p, int64_t number, size_t *out_from)
{
	int64_t oldest = p->number + 1 - (int64_t)p->count;
	if (number > p->number || number < oldest - 1)
		return false;
	*out_from = (size_t)(number + 1 - oldest);
	return true;
}

const struct kept_event *event_history_at(const struct event_history *p, size_t k)
{
	assert(k < p->count);
	return &p->ring[(p->first + k) % p->cap];
}

void event_history_fini(struct event_history *p)
{
	while (p->count > 0)
		drop_first(p);
	free(MOVE(p->ring));
	p->first = p->cap = 0;
}
