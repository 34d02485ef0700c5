/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Chooses the server for a request: round robin, least connections or by source. A failed server is
 * tried only after the others, for a period that doubles with each consecutive failure. If all have
 * failed, the one whose period ends first is chosen. Pure.
 */
#include "roles/edge/edge_int.h"

#define EJECT_US SEC
#define EJECT_DOUBLINGS 5      /* half a minute */

static bool may_ask(const struct edge_server *s, struct edge_server *const *tried, size_t tried_count)
{
	for (size_t i = 0; i < tried_count; i++)
		if (tried[i] == s)
			return false;
	return s->up && !s->draining && !s->gone;
}

/* Whether `a` is preferable to `b`, which comes earlier in the rotation. */
static bool better(const struct edge_svc *svc, const struct edge_server *a, const struct edge_server *b, int64_t now_us)
{
	bool out_a = a->slot->ejected_until_us > now_us, out_b = b->slot->ejected_until_us > now_us;
	if (out_a != out_b)
		return out_b;
	if (out_a)
		return a->slot->ejected_until_us < b->slot->ejected_until_us;
	return svc->rules.balance == BALANCE_LEAST && a->slot->current < b->slot->current;
}

unsigned edge_svc_up(const struct edge_svc *s)
{
	unsigned up = 0;
	for (size_t i = 0; i < s->server_count; i++)
		up += s->servers[i]->up && !s->servers[i]->draining;
	return up;
}

const char *edge_svc_why_none(const struct edge_svc *s, size_t attempts)
{
	if (attempts > 0)
		return "no instance accepts the connection; check that the app listens on this port at 0.0.0.0";
	if (s->replaced_until_us > 0)
		return "the old instance has stopped, and its successor is not ready yet";
	return s->server_count == 0 ? "no instance is running" : "every instance is starting, unhealthy or stopping";
}

struct edge_server *edge_pick(struct edge_svc *s, struct edge_server *const *tried, size_t tried_count, int64_t now_us)
{
	struct edge_server *best = NULL;
	size_t best_at = 0, turn = s->slot->turn;
	for (size_t i = 0; i < s->server_count; i++) {
		size_t at = (turn + i) % s->server_count;
		struct edge_server *one = s->servers[at];
		if (!may_ask(one, tried, tried_count) || (best && !better(s, one, best, now_us)))
			continue;
		best = one;
		best_at = at;
		if (s->rules.balance != BALANCE_LEAST && one->slot->ejected_until_us <= now_us)
			break;
	}
	if (best && best_at + 1 != turn)     /* two workers may pick the same server now and then */
		atomic_store_explicit(&s->slot->turn, (unsigned)best_at + 1, memory_order_relaxed);
	return best;
}

/*
 * Rendezvous hashing: the highest score wins, so adding or removing a server moves only its
 * clients.
 */
static uint32_t affinity(const struct edge_server *s, uint32_t client_id)
{
	uint32_t hash = client_id * 0x9e3779b1u;
	for (const char *c = s->name; *c; c++)
		hash = (hash ^ (unsigned char)*c) * 0x01000193u;
	hash ^= hash >> 15;
	hash *= 0x85ebca6bu;
	return hash ^ hash >> 13;
}

struct edge_server *edge_pick_for(struct edge_svc *s, uint32_t client_id, struct edge_server *const *tried, size_t tried_count, int64_t now_us)
{
	struct edge_server *best = NULL;
	if (s->rules.balance != BALANCE_SOURCE)
		return edge_pick(s, tried, tried_count, now_us);
	for (size_t i = 0; i < s->server_count; i++) {
		struct edge_server *one = s->servers[i];
		if (may_ask(one, tried, tried_count) && one->slot->ejected_until_us <= now_us &&
		    (!best || affinity(one, client_id) > affinity(best, client_id)))
			best = one;
	}
	return best ? best : edge_pick(s, tried, tried_count, now_us);
}

struct edge_server *edge_pick_sticky(struct edge_svc *s, struct str cookie)
{
	for (size_t i = 0; i < s->server_count; i++)
		if (str_eq_c(cookie, s->servers[i]->cookie) && may_ask(s->servers[i], NULL, 0))
			return s->servers[i];
	return NULL;
}

void edge_server_failed(struct edge_server *s, int64_t now_us)
{
	unsigned before = s->slot->failures++;
	s->slot->ejected_until_us = now_us + (EJECT_US << MIN(before, (unsigned)EJECT_DOUBLINGS));
}

void edge_server_worked(struct edge_server *s)
{
	if (s->slot->failures == 0 && s->slot->ejected_until_us == 0)
		return;                      /* avoid writing to shared memory in the usual case */
	s->slot->failures = 0;
	s->slot->ejected_until_us = 0;
}

static void count_end(struct edge_slot *slot, struct edge_counts *own)
{
	own->current--;
	slot->current--;
}

static void count_begin(struct edge_slot *slot, struct edge_counts *own, int64_t now_us)
{
	unsigned now = ++slot->current, most = slot->current_max;
	edge_count_session(own, now_us);
	own->current++;
	while (most < now && !atomic_compare_exchange_weak(&slot->current_max, &most, now))
		;
}

void edge_server_begin(struct edge_server *s, bool request, int64_t now_us)
{
	edge_server_ref(s);
	s->busy += request;
	count_begin(s->slot, s->counts, now_us);
	count_begin(s->svc->slot, s->svc->counts, now_us);
	count_begin(s->svc->edge->slot, s->svc->edge->counts, now_us);
}

static void less_busy(struct edge_server *s)
{
	struct edge *e = s->svc->edge;
	if (--s->busy == 0 && s->draining && e->drained)
		e->drained(e);
}

void edge_server_tunnel(struct edge_server *s) { less_busy(s); }

void edge_server_end(struct edge_server *s, bool request)
{
	count_end(s->slot, s->counts);
	count_end(s->svc->slot, s->svc->counts);
	count_end(s->svc->edge->slot, s->svc->edge->counts);
	if (request)
		less_busy(s);
	edge_server_unref(s);
}
