/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/history/history.h"

#include "net/base/log.h"
#include "proto/cluster.pb.h"
#include "roles/master/mesos/api/documents.h"
#include "roles/master/quorum/leadership.h"
#include "roles/node/identity/node_token.h"

#define SAMPLE_US (2 * SEC)
#define RENDER_SHARE 10                    /* samples take at most this fraction of the time */
#define REST_MAX_US MINUTE                 /* a slow sample may only mean that the master was paused */
#define MINUTE_SAMPLES 30
#define HOUR_SAMPLES 60
#define FIRST_COPY_US (5 * SEC)
#define AGENT_RETURN_US 500                /* for each agent, before a new leader's first sample */
#define PATH "/dcos-history-service"

/* The newest samples at one interval. */
struct series {
	struct pieces *rows;               /* ring buffer of `size` entries */
	size_t size, next, count;
};

struct history_service {
	struct master *master;
	struct series minute, hour;
	struct view_version seen;          /* of the last sample */
	struct document_ask *ask;          /* non-NULL while a sample is being rendered */
	int64_t asked_us, rest_until_us;
	struct loop_timer timer;
	unsigned ticks;
	struct http_call *copy;            /* fetches the leader's samples while following */
	unsigned wanted;                   /* samples to request in the next copy */
};

/* ---- series ---- */

static const struct pieces *latest(const struct series *s)
{
	return s->count > 0 ? &s->rows[(s->next + s->size - 1) % s->size] : NULL;
}

static void add(struct series *s, const struct pieces *p)
{
	pieces_fini(&s->rows[s->next]);
	s->rows[s->next] = pieces_share(p);
	s->next = (s->next + 1) % s->size;
	s->count = MIN(s->count + 1, s->size);
}

static void clear(struct series *s)
{
	for (size_t i = 0; i < s->size; i++)
		pieces_fini(&s->rows[i]);
	s->next = s->count = 0;
}

static void series_fini(struct series *s)
{
	clear(s);
	free(s->rows);
}

/* ---- sampling ---- */

static void keep(struct history_service *h, const struct pieces *p)
{
	add(&h->minute, p);
	if (h->ticks++ % (60 / (SAMPLE_US / SEC)) == 0)
		add(&h->hour, p);
}

static void on_rendered(struct document_ask *ask, const struct pieces *text, const struct err *e)
{
	struct history_service *h = ask->arg;
	h->ask = NULL;
	h->rest_until_us = h->asked_us + MIN((loop_now_us(h->master->node.loop) - h->asked_us) * RENDER_SHARE, REST_MAX_US);
	if (e->code == 0)
		keep(h, text);
	else
		LOG(WARN, "a sample of the cluster's history is missing", "reason=\"%s\"", e->text);
}

static void on_sample(struct loop_timer *t)
{
	struct history_service *h = container_of(t, struct history_service, timer);
	struct view_version now = view_version(h->master->node.view);
	struct err e = { 0 };
	bool moved = now.term != h->seen.term || now.seq != h->seen.seq;
	bool rests = loop_now_us(h->master->node.loop) < h->rest_until_us;
	loop_timer_start_lazy(h->master->node.loop, t, SAMPLE_US, on_sample);
	if (h->ask)
		return;                        /* still rendering the previous sample */
	if ((!moved || rests) && latest(&h->minute)) {
		struct pieces same = pieces_share(latest(&h->minute));
		keep(h, &same);
		pieces_fini(&same);
		return;
	}
	h->seen = now;
	h->asked_us = loop_now_us(h->master->node.loop);
	h->ask = documents_render(mesos_documents(h->master->mesos), &document_summary, on_rendered, h, &e);
}

/* ---- copying from the leader, so that a new leader has the last hour ---- */

/* Cuts the next object off the text of a JSON array. Returns false at the end. */
static bool next_object(struct str *rest, struct str *out)
{
	size_t depth = 0, begin = 0;
	bool quoted = false;
	for (size_t i = 1; i < rest->len; i++) {
		char c = rest->p[i];
		if (c == '\\' && quoted) {
			i++;
		} else if (c == '"') {
			quoted = !quoted;
		} else if (c == '{' && !quoted && depth++ == 0) {
			begin = i;
		} else if (c == '}' && !quoted && depth > 0 && --depth == 0) {
			*out = str_n(rest->p + begin, i + 1 - begin);
			*rest = str_from(*rest, i + 1);
			return true;
		}
	}
	return false;
}

/* Adds a copied sample, sharing memory with the previous one if they are equal. */
static void add_copy(struct series *s, struct str sample)
{
	const struct pieces *before = latest(s);
	struct pieces p = { .v = NULL };
	if (before && before->count == 1 && str_eq(str_n((const char *)before->v[0]->data, before->v[0]->len), sample))
		pieces_copy(&p, before);
	else
		pieces_str(&p, sample);
	add(s, &p);
	pieces_fini(&p);
}

static void on_copied(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct history_service *h = http_call_arg(c);
	struct str rest = a->body, sample;
	h->copy = NULL;
	if (e->code == E_TOOBIG)
		h->wanted = MAX(h->wanted / 2, 1U);
	if (e->code != 0 || a->status != 200)
		return;                        /* leaves a gap of one minute */
	h->wanted = 1;
	while (next_object(&rest, &sample))
		add_copy(&h->hour, sample);
}

static void on_copy(struct loop_timer *t)
{
	struct history_service *h = container_of(t, struct history_service, timer);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct leader_info f;
	if (!leadership_current(h->master->lead, &f) || f.self) {
		loop_timer_start_lazy(h->master->node.loop, t, FIRST_COPY_US, on_copy);
		return;
	}
	loop_timer_start_lazy(h->master->node.loop, t, MINUTE, on_copy);
	const char *const headers[] = { node_token_header(&h->master->node, &a), NULL };
	struct http_call_spec spec = { .method = GET, .headers = headers, .peers = h->master->node.peers,
		.url = arena_printf(&a, "http://%s:%u" PATH "/history/copy?count=%u", f.ip, f.adminrouter_port, h->wanted) };
	http_call_cancel(h->copy);
	h->copy = http_call_start(h->master->node.loop, &spec, &(struct http_call_events){ .done = on_copied }, h);
}

static void follow(struct history_service *h)
{
	if (h->master->config.only)
		return;
	h->wanted = h->hour.count > 0 ? 1 : HOUR_SAMPLES;
	loop_timer_start_lazy(h->master->node.loop, &h->timer, FIRST_COPY_US, on_copy);
}

static void stop(struct history_service *h)
{
	loop_timer_stop(&h->timer);
	http_call_cancel(MOVE(h->copy));
	if (h->ask)
		h->ask->done = NULL;
	h->ask = NULL;
}

void history_lead(struct history_service *h, bool leads)
{
	stop(h);
	clear(&h->minute);
	if (leads && h->hour.count == 0)         /* samples are only in the masters' memory */
		LOG(INFO, "the history service starts without earlier samples", NULL);
	int64_t agents = (int64_t)view_count(h->master->node.view, dcos_ViewTable_VIEW_AGENT);
	if (leads)                               /* a sample now would compete with the agents' return */
		loop_timer_start(h->master->node.loop, &h->timer, agents * AGENT_RETURN_US, on_sample);
	else
		follow(h);
}

/* ---- HTTP ---- */

static void set_headers(struct http_req *r)
{
	http_set_header(r, "Access-Control-Allow-Origin", "*");
	http_set_header(r, "Access-Control-Allow-Credentials", "true");
	http_set_header(r, "Access-Control-Allow-Methods", "HEAD, GET, PUT, POST, PATCH, DELETE");
	http_set_header(r, "Access-Control-Allow-Headers", "accept, accept-charset, accept-encoding, accept-language, authorization, content-length, "
			"content-type, host, origin, proxy-connection, referer, user-agent, x-requested-with");
	http_set_header(r, "Access-Control-Max-Age", "86400");
}

static void reply(struct http_req *r, struct pieces *p)
{
	struct str accept = http_req_header(r, "Accept-Encoding");
	struct pieces packed = { .v = NULL };
	set_headers(r);
	if (accept.p && memmem(accept.p, accept.len, "gzip", 4)) {
		pieces_gzip(p, &packed);
		http_set_header(r, "Content-Encoding", "gzip");
		pieces_reply(r, 200, "application/json", &packed);
	} else {
		pieces_reply(r, 200, "application/json", p);
	}
	pieces_fini(&packed);
	pieces_fini(p);
}

static void nobody_leads(struct http_req *r)
{
	http_set_header(r, "Retry-After", "1");
	http_reply_message(r, 503, "No master leads at the moment");
}

static void pass_on(struct http_req *r);

/* Whether this master leads. If not, the request is forwarded to the leader. */
static bool here(struct http_req *r)
{
	struct history_service *h = r->arg;
	if (h->master->leads)
		return true;
	pass_on(r);
	return false;
}

static void pass_on(struct http_req *r)
{
	struct history_service *h = r->arg;
	struct leader_info f;
	struct leader_service to = { LEADER_ADMINROUTER, arena_str(&r->arena, r->target), NULL, r->route->fn, nobody_leads };
	if (!leadership_current(h->master->lead, &f))
		leadership_wait(h->master->lead, r, r->route->fn, nobody_leads);
	else if (f.self)
		nobody_leads(r);               /* elected, but not ready yet */
	else
		leadership_proxy(h->master->lead, r, &to);
}

static void get_last(struct http_req *r)
{
	struct history_service *h = r->arg;
	struct pieces out = { .v = NULL };
	if (!here(r))
		return;
	const struct pieces *newest = latest(&h->minute) ? latest(&h->minute) : latest(&h->hour);
	if (newest)
		pieces_copy(&out, newest);
	else
		pieces_str(&out, STR("{}"));
	reply(r, &out);
}

/* Replies with the newest `count` samples, oldest first. */
static void reply_series(struct http_req *r, const struct series *s, size_t count)
{
	struct pieces out = { .v = NULL };
	count = MIN(count, s->count);
	pieces_str(&out, STR("["));
	for (size_t i = 0; i < count; i++) {
		if (i > 0)
			pieces_str(&out, STR(","));
		pieces_copy(&out, &s->rows[(s->next + s->size - count + i) % s->size]);
	}
	pieces_str(&out, STR("]"));
	reply(r, &out);
}

static void get_minute(struct http_req *r)
{
	if (here(r))
		reply_series(r, &((struct history_service *)r->arg)->minute, MINUTE_SAMPLES);
}

static void get_hour(struct http_req *r)
{
	if (here(r))
		reply_series(r, &((struct history_service *)r->arg)->hour, HOUR_SAMPLES);
}

static void get_copy(struct http_req *r)
{
	int64_t count;
	if (str_i64(http_query(r, "count"), &count) && count >= 1 && count <= HOUR_SAMPLES)
		reply_series(r, &((struct history_service *)r->arg)->hour, (size_t)count);
	else
		http_reply_text(r, 400, "?count= must be from 1 to %d", HOUR_SAMPLES);
}

static void get_ping(struct http_req *r) { http_reply(r, 200, "text/plain", STR("pong")); }

static void get_index(struct http_req *r)
{
	http_reply(r, 200, "text/plain",
		   STR("history/last    the newest sample of the cluster's state\n"
		       "history/minute  the samples of the last minute\n"
		       "history/hour    the samples of the last hour\n"
		       "ping            answers with pong\n"));
}

const struct route history_routes[] = {
	/* method path                        handler     permission                     body help */
	{ GET, PATH "/",                      get_index,  "dcos:adminrouter:ops:mesos",  0,   "Lists the paths of the history service" },
	{ GET, PATH "/ping",                  get_ping,   "public",                      0,   "pong" },
	{ GET, PATH "/history/last",          get_last,   "dcos:adminrouter:ops:mesos",  0,   "The newest sample of /state-summary" },
	{ GET, PATH "/history/minute",        get_minute, "dcos:adminrouter:ops:mesos",  0,   "Samples of the last minute, one every two seconds" },
	{ GET, PATH "/history/hour",          get_hour,   "dcos:adminrouter:ops:mesos",  0,   "Samples of the last hour, one per minute" },
	{ GET, PATH "/history/copy",          get_copy,   "history:copy",                0,   "This master's newest ?count= samples of the last hour" },
	ROUTE_END,
};

struct history_service *history_new(struct master *m)
{
	struct history_service *h = xcalloc(1, sizeof(*h));
	h->master = m;
	h->minute = (struct series){ .rows = xcalloc(MINUTE_SAMPLES, sizeof(struct pieces)), .size = MINUTE_SAMPLES };
	h->hour = (struct series){ .rows = xcalloc(HOUR_SAMPLES, sizeof(struct pieces)), .size = HOUR_SAMPLES };
	follow(h);
	return h;
}

void history_free(struct history_service *h)
{
	if (!h)
		return;
	stop(h);
	series_fini(&h->minute);
	series_fini(&h->hour);
	free(h);
}
