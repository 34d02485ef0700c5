/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Copies all of this node's blobs to other nodes, before the machine is retired. The request is
 * answered once each blob is on the disk of at least one other node.
 */
#include "roles/registry/registry.h"

#define RETRY_US SEC

/* In the request's arena. */
struct hand_over {
	struct http_req *r;
	char **digests;
	size_t count, next;
	struct replication spread;
	struct loop_timer retry;
};

static void hand_over_end(struct http_req *r)
{
	struct hand_over *h = r->user;
	spread_cancel(&h->spread);
	loop_timer_stop(&h->retry);
	for (size_t i = 0; i < h->count; i++)
		free(h->digests[i]);
	free(h->digests);
	r->gone = NULL;
}

static void hand_over_next(struct loop_timer *t);

static void hand_over_on_spread(struct replication *s)
{
	struct hand_over *h = container_of(s, struct hand_over, spread);
	struct http_req *r = h->r;
	if (s->have == 0 && s->arriving == 0 && blob_size(s->registry, s->digest) >= 0) {
		hand_over_end(r);
		http_reply_text(
			r, 507,
			"no other node takes the blob sha256:%s; add a node or free some space",
			s->digest);
		return;
	}
	bool waits = s->have == 0 && s->arriving > 0;
	h->next += !waits;
	loop_timer_start(r->loop, &h->retry, waits ? RETRY_US : 0, hand_over_next);
}

static void hand_over_next(struct loop_timer *t)
{
	struct hand_over *h = container_of(t, struct hand_over, retry);
	if (h->next == h->count) {
		hand_over_end(h->r);
		http_reply(h->r, 204, NULL, STR(""));
		return;
	}
	spread_start(&h->spread, h->r->arg, h->digests[h->next], false, hand_over_on_spread);
	h->spread.wanted = PLACES_COPIES; /* this node's copy does not count */
}

void hand_over_start(struct http_req *r)
{
	struct hand_over *h = arena_new(&r->arena, struct hand_over);
	h->r = r;
	h->digests = blob_list(r->arg, &h->count);
	r->user = h;
	r->gone = hand_over_end;
	hand_over_next(&h->retry);
}
