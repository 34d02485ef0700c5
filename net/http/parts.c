/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/parts.h"

#define TURN_BYTES MIB           /* written in one loop iteration */

struct parts {
	struct http_req *req;
	http_part_fn *next;
	void *arg;
	struct loop_timer more;
};

/* Returns whether more follows. */
static bool fill(const struct parts *p, struct buf *out)
{
	bool more = true;
	while (more && out->len < TURN_BYTES)
		more = p->next(p->arg, out);
	return more;
}

static void on_more(struct loop_timer *t)
{
	struct parts *p = container_of(t, struct parts, more);
	AUTO_BUF struct buf out = BUF_INIT;
	bool more = fill(p, &out);
	bool has_room = http_stream_write(p->req, out.data, out.len);
	if (!more)
		http_stream_end(p->req);
	else if (has_room)
		loop_timer_start(p->req->loop, &p->more, 1, on_more);
}

static void on_drained(struct http_req *r)
{
	struct parts *p = r->user;
	loop_timer_start(r->loop, &p->more, 1, on_more);
}

static void on_gone(struct http_req *r)
{
	struct parts *p = r->user;
	loop_timer_stop(&p->more);
}

void http_reply_parts(struct http_req *r, const char *content_type, http_part_fn *next, void *arg)
{
	struct parts *p = arena_new(&r->arena, struct parts);
	AUTO_BUF struct buf out = BUF_INIT;
	*p = (struct parts){ .req = r, .next = next, .arg = arg };
	if (!fill(p, &out)) {
		http_reply(r, 200, content_type, buf_view(&out));
		return;
	}
	r->user = p;
	r->gone = on_gone;
	r->drained = on_drained;
	http_stream_start(r, 200, content_type, -1);
	if (http_stream_write(r, out.data, out.len))
		on_drained(r);
}
