/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Serves HTTP/2 clients, by ALPN or in clear text. net/http/h2.c presents their requests as
 * HTTP/1.1 connections, which conn.c serves like any other, with the same labels, retries and
 * counters.
 */
#include "net/http/h2.h"
#include "roles/edge/edge_int.h"

struct edge_h2_front {
	struct list link;                /* in edge.h2_fronts */
	struct edge_front *front;        /* holds a reference */
	struct h2 *h2;                   /* owned */
	struct edge_client peer;
	edge_h2_request_fn *request;
};

static void on_request(void *arg, struct stream *client)
{
	struct edge_h2_front *f = arg;
	f->request(f->front, client, &f->peer);
}

static void front_free(struct edge_h2_front *f)
{
	struct edge *e = f->front->edge;
	list_remove(&f->link);
	edge_front_unref(f->front);
	free(f);
	e->counts->connections--;
	edge_accept_again(e);
}

static void on_closed(void *arg) { front_free(arg); }

void edge_h2_new(struct edge_front *front, struct stream *client, const struct edge_client *peer, edge_h2_request_fn *request)
{
	static const struct h2_events events = { .request = on_request, .closed = on_closed };
	struct edge *e = front->edge;
	struct edge_h2_front *f = xcalloc(1, sizeof(*f));
	f->front = front;
	front->refs++;
	e->counts->connections++;
	f->peer = *peer;
	f->request = request;
	list_push(&e->h2_fronts, &f->link);
	edge_probe_peer(stream_fd(client));
	f->h2 = h2_server(client, e->times.idle_us, e->times.server_us, &events, f);
}

void edge_h2_end_soon(struct edge_front *front)
{
	list_each_safe(&front->edge->h2_fronts, it) {
		struct edge_h2_front *f = list_entry(it, struct edge_h2_front, link);
		if (f->front == front)
			h2_end_soon(f->h2);
	}
}

void edge_h2_cut_all(struct edge *e)
{
	list_each_safe(&e->h2_fronts, it) {
		struct edge_h2_front *f = list_entry(it, struct edge_h2_front, link);
		h2_free(MOVE(f->h2));
		front_free(f);
	}
}

bool edge_h2_make_room(struct edge *e, int64_t since_us)
{
	size_t closed = 0;
	list_each_safe(&e->h2_fronts, it) {
		struct edge_h2_front *f = list_entry(it, struct edge_h2_front, link);
		if (!h2_free_if_idle(f->h2, since_us))
			continue;
		front_free(f);
		if (++closed == EDGE_ROOM_CONNECTIONS)
			break;
	}
	return closed > 0;
}
