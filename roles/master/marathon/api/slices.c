/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses a request with thousands of definitions over several loop iterations, so that other
 * clients are served meanwhile. Each definition is compared with its app as of that iteration. If
 * another request has changed the group by the end, the result is dropped and the request is parsed
 * again without pauses, so it always finishes.
 */
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/groups.h"

#define SLICE 200               /* definitions per iteration: about 5 ms */
#define SLICE_US (30 * MSEC)    /* ends an iteration early if they are large */

static const char *state_of(const struct slices *s)
{
	struct http_req *r = s->change->req;
	bool enforces = group_enforces(s->change->ma, s->group);       /* may be set on a parent group */
	return arena_printf(&r->arena, "%s %d", api_group_tag(r, s->group), enforces);
}

static void go_on(struct change *c) { api_read_in_slices(c->reader); }

bool api_refuse_count(struct http_req *r, size_t definitions)
{
	struct err e;
	if (definitions <= LIMIT_REQUEST_APPS)
		return false;
	(void)err_set(&e, E_TOOBIG, "the request has %zu apps, pods and groups, but the limit is %d; "
		      "split it into several requests", definitions, LIMIT_REQUEST_APPS);
	http_reply_err(r, &e);
	return true;
}

void api_read_in_slices(struct slices *s)
{
	struct change *c = s->change;
	struct http_req *r = c->req;
	size_t end = s->at_once ? s->count : MIN(s->next + SLICE, s->count);
	int64_t until_us = s->at_once ? INT64_MAX : time_now_us() + SLICE_US;
	const bool was_read = s->next == s->count;
	while (s->next < end) {
		if (!s->read(s, s->next++)) {
			change_free(c);
			return;
		}
		if (time_now_us() >= until_us)
			break;
	}
	if (s->next == s->count)
		yyjson_mut_doc_free(MOVE(c->body));
	if (s->next < s->count || (s->state && !was_read)) {      /* the checks get a turn of their own */
		s->state = s->state ? s->state : state_of(s);
		c->reader = s;
		change_pause(c, go_on);
	} else if (s->state && strcmp(s->state, state_of(s)) != 0) {
		change_free(c);
		s->again(r);
	} else {
		s->done(c);
	}
}
