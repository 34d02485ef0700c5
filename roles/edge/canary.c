/* SPDX-License-Identifier: Apache-2.0 */
/* Sends a share of an older app's requests to a canary app, until its error rate is too high. */
#include "net/base/log.h"
#include "roles/edge/edge_int.h"

#define CANARY_ANSWERS_MIN 20
#define CANARY_ERRORS_MAX 10             /* percent */

static bool sticks_to(struct edge_svc *s, const struct http_headers *h)
{
	return s->sticky && edge_pick_sticky(s, edge_cookie(h));
}

struct edge_svc *edge_svc_for(struct edge *e, const struct edge_route *r, const struct http_headers *h)
{
	struct edge_svc *older = edge_svc_of(r), *canary = r->canary ? r->canary->user : NULL;
	if (!canary || !canary->canary || canary->canary->reverted || edge_svc_up(canary) == 0 ||
	    sticks_to(older, h))
		return older;
	if (older->server_count == 0 || sticks_to(canary, h) ||
	    rnd_below(loop_rnd(e->loop), 100) < canary->rules.canary)
		return canary;
	return older;
}

void edge_svc_judge(struct edge_svc *s, int status)
{
	struct edge_slot *c = s->canary;
	if (!c || c->reverted)
		return;
	c->answers++;
	c->errors += status >= 500;
	uint64_t errors = atomic_load(&c->errors), answers = atomic_load(&c->answers);
	if (answers < CANARY_ANSWERS_MIN || errors * 100 <= answers * CANARY_ERRORS_MAX)
		return;
	if (!atomic_exchange(&c->reverted, true))
		LOG(WARN, "a canary fails: all requests go to the older app again", "app=%s answers=%llu errors=%llu",
		    s->app, (unsigned long long)answers, (unsigned long long)errors);
}
