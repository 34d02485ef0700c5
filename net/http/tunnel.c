/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/tunnel.h"

#include "net/http/held.h"
#include "net/limits.h"
#include "net/stream_end.h"

struct http_tunnel {
	struct stream *ends[2];  /* owned */
	bool ended[2];           /* EOF received from that end */
	struct http_req *opener; /* kept for its checks */
};

static size_t tunnel_index(const struct http_tunnel *t, const struct stream *s)
{
	return s == t->ends[1];
}

/* A peer may pause as long as it likes, until the other one is gone. */
static void tunnel_free(struct http_tunnel *t, bool orderly)
{
	for (size_t i = 0; i < 2; i++) {
		stream_set_patience(t->ends[i], LIMIT_HTTP_STALL_US);
		(orderly ? stream_close_after_flush : stream_break_off)(t->ends[i]);
	}
	if (t->opener)
		held_release(t->opener);
	free(t);
}

static void tunnel_on_revoked(void *t)
{
	tunnel_free(t, false);
}

/* Forward all input of end `from` to the other end. */
static void tunnel_pump(struct http_tunnel *t, size_t from)
{
	struct stream *in = t->ends[from], *out = t->ends[1 - from];
	struct buf *bytes = stream_in(in);
	stream_write(out, bytes->data, bytes->len);
	buf_drop(bytes, bytes->len);
	stream_pause(in, stream_full(out));
}

static void tunnel_on_data(struct stream *s)
{
	struct http_tunnel *t = stream_arg(s);
	tunnel_pump(t, tunnel_index(t, s));
}

static void tunnel_on_drained(struct stream *s)
{
	struct http_tunnel *t = stream_arg(s);
	tunnel_pump(t, 1 - tunnel_index(t, s));
}

static void tunnel_on_eof(struct stream *s)
{
	struct http_tunnel *t = stream_arg(s);
	size_t from = tunnel_index(t, s);
	tunnel_pump(t, from);
	t->ended[from] = true;
	if (t->ended[1 - from])
		tunnel_free(t, true);
	else
		stream_shutdown(t->ends[1 - from]);
}

static void tunnel_on_closed(struct stream *s, const struct err *e)
{
	struct http_tunnel *t = stream_arg(s);
	tunnel_pump(t, tunnel_index(t, s));
	tunnel_free(t, e->code == 0);
}

static const struct stream_events tunnel_events = {
	.data = tunnel_on_data,
	.drained = tunnel_on_drained,
	.eof = tunnel_on_eof,
	.closed = tunnel_on_closed,
};

void http_tunnel_start(struct http_req *opener, struct stream *client, struct stream *server)
{
	struct http_tunnel *t = xcalloc(1, sizeof(*t));
	t->opener = opener;
	if (opener)
		held_keep(opener, tunnel_on_revoked, t);
	t->ends[0] = client;
	t->ends[1] = server;
	for (size_t i = 0; i < 2; i++) {
		stream_set(t->ends[i], &tunnel_events, t);
		stream_guard_end(t->ends[i]);
	}
	for (size_t i = 0; i < 2; i++)
		tunnel_pump(t, i); /* bytes that arrived with the heads */
}
