/* SPDX-License-Identifier: Apache-2.0 */
/* Reference counts of services, servers and fronts, and the limit on accepted connections. */
#include <netinet/tcp.h>

#include "roles/edge/edge_int.h"

#define ACCEPT_RETRY_US (100 * MSEC)
#define PROBE_S 15                       /* with PROBES, Go's defaults, and so Caddy's and Traefik's */
#define PROBES 9

void edge_svc_ref(struct edge_svc *s) { s->refs++; }

void edge_svc_unref(struct edge_svc *s)
{
	if (--s->refs > 0)
		return;
	free(s->servers);
	edge_slot_drop(&s->edge->shared, s->slot);
	edge_slot_drop(&s->edge->shared, s->canary);
	free(s->version);
	free(s->key);
	free(s->name);
	free(s->app);
	arena_fini(&s->texts);
	free(s);
}

void edge_server_ref(struct edge_server *s) { s->refs++; }

void edge_server_unref(struct edge_server *s)
{
	if (--s->refs > 0)
		return;
	assert(list_empty(&s->idle));
	struct edge_svc *svc = s->svc;
	edge_slot_drop(&svc->edge->shared, s->slot);
	tls_ctx_free(s->tls);
	free(s->key);
	free(s->name);
	free(s);
	edge_svc_unref(svc);
}

void edge_front_unref(struct edge_front *f)
{
	if (--f->refs > 0)
		return;
	if (f->svc)
		edge_svc_unref(f->svc);
	free(f);
}

/* ---- connection limit ---- */

static void set_paused(struct edge *e, bool paused)
{
	e->accept_paused = paused;
	list_each(&e->fronts, it) {
		const struct edge_front *f = list_entry(it, struct edge_front, link);
		if (f->watch)
			loop_fd_set(f->watch, paused ? 0 : LOOP_READ);
	}
}

/* Connections may become idle, and descriptors free, without any connection ending. */
static void on_accept_retry(struct loop_timer *t) { set_paused(container_of(t, struct edge, accept_retry), false); }

void edge_accept_off(struct edge *e)
{
	set_paused(e, true);
	loop_timer_start(e->loop, &e->accept_retry, ACCEPT_RETRY_US, on_accept_retry);
}

void edge_accept_again(struct edge *e)
{
	if (!e->accept_paused || e->counts->connections >= e->max_connections)
		return;
	loop_timer_stop(&e->accept_retry);
	set_paused(e, false);
}

void edge_probe_peer(int fd)
{
	const int on = 1, probe_s = PROBE_S, count = PROBES;
	if (fd < 0)
		return;
	(void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &probe_s, sizeof(probe_s));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &probe_s, sizeof(probe_s));
	(void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof(count));
}
