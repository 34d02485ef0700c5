/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/image/peer_get.h"

#include <sys/stat.h>

#include "net/base/rnd.h"
#include "net/limits.h"
#include "roles/runtime/image/offered.h"

#define PAUSE_US   (50 * MSEC) /* while the holder itself waits for data */
#define PACE_US    (10 * SEC)
#define PACE_BYTES (2 * MIB) /* per PACE_US; low, or a thin uplink would send all to the registry */

static void next_holder(struct peer_get *p);

/* The ticket of a holder, which is "ADDRESS ID"; for "", the topic. */
static char *name_at(const struct peer_get *p, const char *holder)
{
	const struct registry *r = p->get->registry;
	const char *text = arena_printf(r->arena, "%s %s", holder, registry_url(r, p->get->path));
	uint8_t sum[32];
	char *hex = arena_alloc(r->arena, 2 * sizeof(sum) + 1);
	sha256(text, strlen(text), sum);
	hex_encode(sum, sizeof(sum), hex);
	return hex;
}

static char *url_of(const struct peer_get *p, const char *name, const char *agent)
{
	return arena_printf(p->get->registry->arena, "http://%s:%u" PEER_GET_PATH "%s?agent=%s",
			    p->job->agent_ip, p->job->agent_port, name, agent);
}

static void ask(struct peer_get *p, enum http_method method, const char *url,
		const struct http_call_events *events)
{
	const char *const headers[] = { p->job->own_login, NULL };
	struct http_call_spec spec = { .method = method,
				       .url = url,
				       .headers = headers,
				       .streaming = events->body != NULL,
				       .body_max = KIB };
	p->call = http_call_start(p->get->registry->loop, &spec, events, p);
}

static void leave_peers(struct peer_get *p)
{
	struct registry_get *g = p->get;
	http_call_cancel(MOVE(p->call));
	loop_timer_stop(&p->pause);
	loop_timer_stop(&p->pace);
	if (g->err.code != 0 || g->bytes == g->bytes_max)
		g->done(g);
	else
		registry_get_start(g);
}

/*
 * A large layer must arrive in half of the pull's time, which leaves the rest for the registry.
 * That would be no faster if the holder itself waits for data.
 */
static bool keeps_pace(const struct peer_get *p)
{
	int64_t in_time = p->caught_up ? 0 : p->get->bytes_max / (LIMIT_IMAGE_US / 2 / PACE_US);
	return p->get->bytes - p->paced_bytes >= MAX(in_time, (int64_t)PACE_BYTES);
}

static void on_pace(struct loop_timer *t)
{
	struct peer_get *p = container_of(t, struct peer_get, pace);
	bool slow = !keeps_pace(p);
	p->paced_bytes = p->get->bytes;
	p->caught_up = false;
	loop_timer_start(p->get->registry->loop, t, PACE_US, on_pace);
	*p->too_slow |= slow && p->holders.len == 0;
	if (slow)
		next_holder(p);
}

/* ---- reading from a holder ---- */

static void read_on(struct loop_timer *t);

static void on_head(struct http_call *c, const struct http_answer *a)
{
	if (a->status != 200)
		next_holder(http_call_arg(c));
}

static void on_body(struct http_call *c, struct str piece)
{
	struct peer_get *p = http_call_arg(c);
	struct registry_get *g = p->get;
	if ((int64_t)piece.len > g->bytes_max - g->bytes) {
		next_holder(p);
		return;
	}
	if (g->bytes == 0)
		(void)mkdir(PEER_GET_MARK, 0700);
	g->bytes += (int64_t)piece.len;
	if (g->piece(g, piece, &g->err) != 0)
		leave_peers(p);
}

static void on_read(struct http_call *c, const struct http_answer *a UNUSED, const struct err *e)
{
	struct peer_get *p = http_call_arg(c);
	p->call = NULL;
	p->caught_up |= e->code == 0;
	if (p->get->bytes == p->get->bytes_max)
		leave_peers(p);
	else if (e->code != 0)
		next_holder(p);
	else
		loop_timer_start(p->get->registry->loop, &p->pause, PAUSE_US, read_on);
}

static void read_on(struct loop_timer *t)
{
	static const struct http_call_events events = { .head = on_head,
							.body = on_body,
							.done = on_read };
	struct peer_get *p = container_of(t, struct peer_get, pause);
	AUTO_FREE char *url = xasprintf("%s&offset=%lld", p->url, (long long)p->get->bytes);
	ask(p, GET, url, &events);
}

static void next_holder(struct peer_get *p)
{
	http_call_cancel(MOVE(p->call));
	loop_timer_stop(&p->pause);
	if (p->holders.len == 0) {
		leave_peers(p);
		return;
	}
	struct arena *a = p->get->registry->arena;
	struct str holder = str_cut(&p->holders, '\n');
	const char *ticket = name_at(p, arena_str(a, holder));
	p->url = url_of(p, ticket, arena_str(a, str_cut(&holder, ' ')));
	read_on(&p->pause);
}

/* ---- claiming ---- */

static void on_claimed(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct peer_get *p = http_call_arg(c);
	p->call = NULL;
	if (e->code == 0 && a->status == 200) {
		const char *text = arena_str(p->get->registry->arena, a->body);
		p->holders = str_n(text, strspn(text, "0123456789. \n"));
	}
	next_holder(p);
}

void peer_get_start(struct peer_get *p, const char *file)
{
	static const struct http_call_events events = { .done = on_claimed };
	uint32_t id;
	rnd_bytes(&id, sizeof(id));
	AUTO_FREE char *self = xasprintf("%s %u", p->job->agent_ip, id);
	AUTO_FREE char *offer = xasprintf(OFFERED_DIR "/%s", name_at(p, self));
	assert(!p->get->digest); /* it would cover only the registry's part */
	(void)mkdir(OFFERED_DIR, 0700);
	if (*p->too_slow || link(file, offer) != 0) {
		leave_peers(p);
		return;
	}
	loop_timer_start(p->get->registry->loop, &p->pace, PACE_US, on_pace);
	AUTO_FREE char *url =
		xasprintf("%s&id=%u", url_of(p, name_at(p, ""), p->job->agent_ip), id);
	ask(p, POST, url, &events);
}
