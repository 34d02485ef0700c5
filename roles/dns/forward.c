/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/dns/forward.h"

#include <ctype.h>
#include <errno.h>
#include <sys/socket.h>

#include "net/base/list.h"
#include "net/dns_wire.h"
#include "net/limits.h"
#include "net/stream.h"
#include "roles/dns/cache.h"
#include "roles/dns/tls_upstream.h"

#define RACE 2                           /* upstreams asked at once */
#define RACE_WIDE 4                      /* ... once those have been silent for WIDEN_AFTER_US */
#define WIDEN_AFTER_US SEC
#define TRUNCATED 0x02                   /* TC, in the third byte of a message */
#define FORGIVEN_US (60 * SEC)
#define CACHE_BYTES ((size_t)(4 * MIB))
#define STALE_AFTER_US (1800 * MSEC)     /* RFC 8767: then serve a stale answer */
#define SLOW_US (250 * MSEC)             /* then a query gives way to a new one if places are short */
#define KEPT_MAX (LIMIT_DNS_FORWARDS / 4)        /* never give way, or none might live to its answer */
#define JOINED_MAX (4 * LIMIT_DNS_FORWARDS)
#define JOINED_SLOW_MAX LIMIT_DNS_FORWARDS       /* retries for a dead zone leave room for others */

struct dns_upstream {
	struct sock_addr addr;
	char *zone;                      /* owned; lower case, e.g. "corp.example"; NULL: a default upstream */
	bool tls;
	char *tls_name;                  /* owned; certificate name; NULL: use the address */
	struct tls_upstream *connection; /* owned; NULL until the first query over TLS */
	unsigned failures;               /* in a row */
	int64_t failed_us;               /* time of the last failure */
};

struct forwarder {
	struct loop *loop;
	int64_t timeout_us;
	struct dns_upstream upstreams[FORWARD_UPSTREAMS_MAX];
	size_t count, next;
	uint32_t own;                    /* bit per upstream that is this server itself */
	uint32_t shunned;                /* bit per upstream */
	uint64_t failures;
	struct tls_ctx *tls;             /* borrowed; NULL: none */
	struct dns_cache *cache;
	struct list running;             /* oldest first */
	size_t placed;                   /* those that count towards LIMIT_DNS_FORWARDS */
	size_t kept;                     /* those of them that never give way */
	size_t joined;                   /* those that wait for the result of an equal query */
	uint8_t answer[DNS_TCP_MAX];     /* the answer being delivered */
};

/* A query to one upstream. */
struct upstream_query {
	struct forward *owner;           /* borrowed */
	struct dns_upstream *upstream;       /* borrowed; NULL: the slot is free */
	int fd;                          /* UDP; -1: none */
	struct loop_fd *watch;
	struct stream *stream;           /* TCP */
	struct tls_query tls;
};

/*
 * One query.  RACING --answer, no upstream left, or timeout--> over (freed, then done)
 * Owned by the forwarder's list until then. If the client gets a stale or error answer earlier, the
 * race goes on for the cache (RFC 8767, section 5).
 */
struct forward {
	struct list link;
	struct forwarder *f;
	struct loop_timer timer, widen;
	struct loop_timer patience;      /* runs if there is a stale or error answer to fall back on */
	struct upstream_query attempts[RACE_WIDE];
	size_t width;                    /* attempts that may run */
	uint32_t asked;                  /* bit per upstream: already tried, or excluded */
	bool tcp;
	bool placed;                     /* false: it asks no upstream, and `timer` ends it */
	bool kept;                       /* it never gives way */
	struct list joiners;             /* equal queries without a place, which share its result */
	struct list joiner_link;
	bool joined;
	struct buf shared;               /* the answer to the query that it joined */
	int64_t started_us;
	uint8_t *query;
	size_t query_len;
	uint8_t id[2];                   /* the client's; upstreams see a random one */
	uint8_t question[DNS_QUESTION_MAX];      /* in the client's case; upstreams see random case */
	size_t question_len;             /* 0: unparsable, forwarded unchanged */
	size_t answer_max;
	struct buf error;                /* the first error reply, as a fallback */
	void (*done)(void *arg, const uint8_t *answer, size_t len);      /* NULL: it has run */
	void *arg;
};
static_assert(FORWARD_UPSTREAMS_MAX <= 32, "a bit per upstream");

struct forwarder *forwarder_new(struct loop *l, int64_t timeout_us)
{
	struct forwarder *f = xcalloc(1, sizeof(*f));
	f->loop = l;
	f->timeout_us = timeout_us;
	f->cache = dns_cache_new(CACHE_BYTES);
	list_init(&f->running);
	return f;
}

/*
 * Normalise a zone name: "Corp.Example.", ".corp.example" and "*.corp.example" give "corp.example".
 * Returns "" if it is too long.
 */
static char *zone_name(struct str text)
{
	if (text.len > 2 && (str_starts(text, STR("*.")) || str_starts(text, STR("."))))
		(void)str_cut(&text, '.');
	struct str name = str_ends(text, STR(".")) ? str_head(text, text.len - 1) : text;
	char *out = str_dup(name.len <= DNS_NAME_MAX ? name : STR(""));
	for (char *c = out; *c; c++)
		*c = (char)tolower((unsigned char)*c);
	return out;
}

int forwarder_add(struct forwarder *f, const char *upstream, struct err *e)
{
	struct str rest = str_of(upstream), zone = { NULL, 0 }, name;
	if (f->count == FORWARD_UPSTREAMS_MAX)
		return err_set(e, E_TOOBIG, "more than %d upstream resolvers", FORWARD_UPSTREAMS_MAX);
	if (str_find(rest, '=') >= 0)
		zone = str_cut(&rest, '=');
	bool tls = str_starts(rest, STR("tls://"));
	name = tls ? str_from(rest, 6) : rest;
	AUTO_FREE char *address = str_dup(str_cut(&name, '#'));
	AUTO_FREE char *zone_text = zone.p ? zone_name(str_trim(zone)) : NULL;
	struct dns_upstream u = { .tls = tls };
	int rc = sock_addr_parse_hostport(&u.addr, address, tls ? 853 : 53, e);
	if (rc != 0)
		return rc;
	if (zone_text && !*zone_text)
		return err_set(e, E_INVALID, "upstream '%s' needs a zone name before '='", upstream);
	u.zone = MOVE(zone_text);
	u.tls_name = name.p ? str_dup(name) : NULL;
	f->upstreams[f->count++] = u;
	return 0;
}

static bool has_address(const struct dns_upstream *u, const struct sock_addr *a)
{
	return u->addr.len == a->len && memcmp(&u->addr.sa, &a->sa, a->len) == 0;
}

void forwarder_exclude(struct forwarder *f, const struct sock_addr *own)
{
	for (size_t i = 0; i < f->count; i++)
		if (has_address(&f->upstreams[i], own))
			f->own |= 1u << i;
}

uint32_t forwarder_defaults(const struct forwarder *f)
{
	uint32_t set = 0;
	for (size_t i = 0; i < f->count; i++)
		set |= f->upstreams[i].zone ? 0 : 1u << i;
	return set;
}

uint32_t forwarder_provide(struct forwarder *f, const char *address)
{
	struct sock_addr a;
	if (sock_addr_parse_hostport(&a, address, 53, NULL) != 0)
		return 0;
	for (size_t i = 0; i < f->count; i++)
		if (!f->upstreams[i].zone && has_address(&f->upstreams[i], &a))
			return 1u << i;
	const size_t number = f->count;
	return forwarder_add(f, address, NULL) == 0 ? 1u << number : 0;
}

const struct sock_addr *forwarder_address(const struct forwarder *f, size_t number) { return &f->upstreams[number].addr; }
void forwarder_shun(struct forwarder *f, uint32_t set) { f->shunned = set; }
uint64_t forwarder_failures(const struct forwarder *f) { return f->failures; }

void forwarder_set_tls(struct forwarder *f, struct tls_ctx *tls) { f->tls = tls; }

bool forwarder_wants_tls(const struct forwarder *f)
{
	bool any = false;
	for (size_t i = 0; i < f->count; i++)
		any |= f->upstreams[i].tls;
	return any;
}

/* ---- finishing attempts and queries ---- */

static void attempt_close(struct upstream_query *a)
{
	loop_fd_free(MOVE(a->watch));
	stream_free(MOVE(a->stream));
	tls_query_cancel(&a->tls);
	if (a->fd >= 0)
		(void)close(MOVE_FD(a->fd));
	a->upstream = NULL;
}

static void forward_on_timeout(struct loop_timer *t);

/* End the joiners in the next turn, since their callbacks may overwrite `answer`. NULL fails them. */
static void release_joiners(struct forward *w, const uint8_t *answer, size_t len)
{
	for (struct list *it; (it = list_pop(&w->joiners)); ) {
		struct forward *joiner = list_entry(it, struct forward, joiner_link);
		if (answer)
			(void)buf_str(&joiner->shared, str_n((const char *)answer, len));
		loop_timer_start(w->f->loop, &joiner->timer, 0, forward_on_timeout);
	}
}

static void forward_stop_race(struct forward *w)
{
	release_joiners(w, NULL, 0);
	for (size_t i = 0; i < RACE_WIDE; i++)
		attempt_close(&w->attempts[i]);
	loop_timer_stop(&w->widen);
	w->f->placed -= w->placed;
	w->f->kept -= w->kept;
	w->placed = w->kept = false;
}

static void forward_free(struct forward *w)
{
	forward_stop_race(w);
	loop_timer_stop(&w->timer);
	loop_timer_stop(&w->patience);
	list_remove(&w->link);
	list_remove(&w->joiner_link);
	w->f->joined -= w->joined;
	buf_fini(&w->shared);
	free(w->query);
	buf_fini(&w->error);
	free(w);
}

void forward_cancel(struct forward *w) { forward_free(w); }

void forwarder_free(struct forwarder *f)
{
	if (!f)
		return;
	list_each_safe(&f->running, it)
		forward_free(list_entry(it, struct forward, link));
	for (size_t i = 0; i < f->count; i++) {
		free(f->upstreams[i].zone);
		free(f->upstreams[i].tls_name);
		tls_upstream_free(f->upstreams[i].connection);
	}
	dns_cache_free(f->cache);
	free(f);
}

/*
 * Adapt `answer`, which is f->answer, to the client. For NULL, use a stale or error answer. Returns
 * the length in f->answer, or 0 if there is none.
 */
static size_t client_answer(struct forward *w, uint8_t *answer, size_t len)
{
	struct forwarder *f = w->f;
	if (!answer) {
		int64_t now_us = loop_now_us(f->loop);
		f->failures++;
		dns_cache_failed(f->cache, w->query, w->query_len, now_us);
		len = dns_cache_get(f->cache, w->query, w->query_len, true, now_us, f->answer,
				    sizeof(f->answer));
		answer = len > 0 ? f->answer : NULL;
	}
	if (!answer && (len = w->error.len) > 0)
		answer = memcpy(f->answer, w->error.data, len);
	if (answer && len > w->answer_max) {     /* it came by TCP or TLS, and the client uses UDP */
		len = dns_error_write(answer, w->answer_max, w->query, w->query_len, DNS_NOERROR);
		answer[2] |= TRUNCATED;
	}
	if (answer)
		memcpy(answer, w->id, sizeof(w->id));
	if (answer && len >= DNS_HEADER + w->question_len)
		memcpy(answer + DNS_HEADER, w->question, w->question_len);
	return len;
}

/* Free the query and call `done`, unless that has run. `answer` is as for client_answer. */
static void forward_finish(struct forward *w, uint8_t *answer, size_t len)
{
	void (*done)(void *, const uint8_t *, size_t) = w->done;
	void *arg = w->arg;
	const struct forwarder *f = w->f;
	len = done ? client_answer(w, answer, len) : 0;
	forward_free(w);
	if (done)
		done(arg, len > 0 ? f->answer : NULL, len);
}

static void forward_on_patience(struct loop_timer *t)
{
	struct forward *w = container_of(t, struct forward, patience);
	void (*done)(void *, const uint8_t *, size_t) = w->done;
	size_t len = client_answer(w, NULL, 0);
	if (len == 0)
		return;                  /* the cache has dropped the stale answer */
	w->done = NULL;
	done(w->arg, w->f->answer, len);
}

static void forward_limit_patience(struct forward *w)
{
	if (w->done && !loop_timer_active(&w->patience))
		loop_timer_start(w->f->loop, &w->patience, STALE_AFTER_US, forward_on_patience);
}

static void upstream_blame(struct forwarder *f, struct dns_upstream *u)
{
	u->failures++;
	u->failed_us = loop_now_us(f->loop);
}

static void blame_silent(struct forward *w)
{
	for (size_t i = 0; i < w->width; i++)
		if (w->attempts[i].upstream)
			upstream_blame(w->f, w->attempts[i].upstream);
}

static void forward_on_timeout(struct loop_timer *t)
{
	struct forward *w = container_of(t, struct forward, timer);
	size_t len = w->shared.len;
	blame_silent(w);
	forward_finish(w, len > 0 ? memcpy(w->f->answer, w->shared.data, len) : NULL, len);
}

bool forward_give_way(struct forward *w)
{
	if (!w->placed || w->kept || loop_now_us(w->f->loop) - w->started_us < SLOW_US)
		return false;
	forward_stop_race(w);
	loop_timer_start(w->f->loop, &w->timer, 0, forward_on_timeout);
	return true;
}

/* The oldest query with a place that differs from this one only in its ID, or NULL. */
static struct forward *find_equal(struct forwarder *f, const uint8_t *query, size_t len, bool tcp)
{
	list_each(&f->running, it) {
		struct forward *w = list_entry(it, struct forward, link);
		const size_t id = sizeof(w->id), end = DNS_HEADER + w->question_len;
		if (w->placed && w->query_len == len && w->tcp == tcp &&
		    memcmp(query + DNS_HEADER, w->question, w->question_len) == 0 &&
		    memcmp(query + id, w->query + id, DNS_HEADER - id) == 0 &&
		    memcmp(query + end, w->query + end, len - end) == 0)
			return w;
	}
	return NULL;
}

bool forward_is_pending(struct forwarder *f, const uint8_t *query, size_t len)
{
	return find_equal(f, query, len, false) != NULL;
}

static void join(struct forward *w, struct forward *equal)
{
	if (w->f->joined >= (w->started_us - equal->started_us < SLOW_US ? JOINED_MAX : JOINED_SLOW_MAX))
		return;
	w->joined = true;
	w->f->joined++;
	list_push(&equal->joiners, &w->joiner_link);
}

/* Whether a new query may start. The oldest one makes room for it if that is slow. */
static bool find_place(struct forwarder *f)
{
	if (f->placed < LIMIT_DNS_FORWARDS)
		return true;
	list_each(&f->running, it) {
		struct forward *w = list_entry(it, struct forward, link);
		if (w->placed && !w->kept)
			return forward_give_way(w);
	}
	return false;
}

static bool forward_race(struct forward *w);

/* Replace the attempt with one to the next upstream. */
static void attempt_replace(struct upstream_query *a)
{
	struct forward *w = a->owner;
	attempt_close(a);
	if (!forward_race(w))
		forward_finish(w, NULL, 0);
}

static void attempt_failed(struct upstream_query *a)
{
	upstream_blame(a->owner->f, a->upstream);
	attempt_replace(a);
}

/*
 * Keep the error as a fallback and shorten the client's wait. A broken upstream is often the fastest,
 * so its error must not win the race.
 */
static void attempt_got_error(struct upstream_query *a, size_t len, int rcode)
{
	struct forward *w = a->owner;
	struct forwarder *f = w->f;
	if (w->error.len == 0)
		(void)buf_str(&w->error, str_n((const char *)f->answer, len));
	forward_limit_patience(w);
	if (rcode == DNS_REFUSED)            /* SERVFAIL may be the zone's fault */
		upstream_blame(f, a->upstream);
	attempt_replace(a);
}

/* Handle the answer in f->answer. */
static void forward_answered(struct upstream_query *a, size_t len)
{
	struct forwarder *f = a->owner->f;
	int rcode = f->answer[3] & 15;
	if (rcode != DNS_NOERROR && rcode != DNS_NXDOMAIN) {
		attempt_got_error(a, len, rcode);
		return;
	}
	a->upstream->failures = 0;
	if (a->owner->question_len > 0)      /* or getaddrinfo would report our random case as the host's name */
		dns_set_owners(f->answer, len, a->owner->question, a->owner->question_len - 4);
	dns_cache_put(f->cache, a->owner->query, a->owner->query_len, f->answer, len, loop_now_us(f->loop));
	release_joiners(a->owner, f->answer, len);
	forward_finish(a->owner, f->answer, len);
}

/* ---- TCP ---- */

static void tcp_opened(struct stream *s)
{
	const struct forward *w = ((struct upstream_query *)stream_arg(s))->owner;
	uint8_t len[2] = { (uint8_t)(w->query_len >> 8), (uint8_t)w->query_len };
	stream_write(s, len, sizeof(len));
	stream_write(s, w->query, w->query_len);
}

static void tcp_data(struct stream *s)
{
	struct upstream_query *a = stream_arg(s);
	const struct buf *in = stream_in(s);
	if (in->len < 2)
		return;
	size_t len = (size_t)in->data[0] << 8 | in->data[1];
	if (in->len - 2 < len)
		return;
	if (!dns_answers(in->data + 2, len, a->owner->query, a->owner->query_len)) {
		attempt_failed(a);
		return;
	}
	memcpy(a->owner->f->answer, in->data + 2, len);
	forward_answered(a, len);
}

static void tcp_closed(struct stream *s, const struct err *e)
{
	(void)e;
	attempt_failed(stream_arg(s));
}

/* A failure is reported by the callback. */
static void ask_tcp(struct upstream_query *a)
{
	static const struct stream_events ev = { .opened = tcp_opened, .data = tcp_data, .closed = tcp_closed };
	struct forwarder *f = a->owner->f;
	a->stream = stream_connect(f->loop, &a->upstream->addr, NULL, NULL, f->timeout_us, &ev, a);
}

/* ---- TLS: one connection per upstream ---- */

static void tls_done(struct tls_query *q, const uint8_t *answer, size_t len)
{
	struct upstream_query *a = container_of(q, struct upstream_query, tls);
	if (!answer) {
		attempt_failed(a);
		return;
	}
	memcpy(a->owner->f->answer, answer, len);
	forward_answered(a, len);
}

static bool ask_tls(struct upstream_query *a)
{
	const struct forward *w = a->owner;
	struct dns_upstream *u = a->upstream;
	if (!w->f->tls)
		return false;
	if (!u->connection)
		u->connection = tls_upstream_new(w->f->loop, &u->addr, w->f->tls, u->tls_name);
	a->tls = (struct tls_query){ .msg = w->query, .len = w->query_len, .done = tls_done };
	return tls_upstream_ask(u->connection, &a->tls);
}

/* ---- UDP: one socket per attempt, so that the source port is random too ---- */

static bool same_letters(const struct forward *w, size_t len)
{
	return len >= DNS_HEADER + w->question_len && memcmp(w->f->answer + DNS_HEADER, w->query + DNS_HEADER, w->question_len) == 0;
}

/* Retry over TCP, which cannot be spoofed. The answer was forged, or the server changes case. */
static void ask_again_by_tcp(struct upstream_query *a)
{
	struct dns_upstream *u = a->upstream;
	attempt_close(a);
	a->upstream = u;
	ask_tcp(a);
}

static void udp_ready(struct loop_fd *watch, int events)
{
	struct upstream_query *a = loop_fd_arg(watch);
	const struct forward *w = a->owner;
	(void)events;
	ssize_t n = recv(a->fd, w->f->answer, sizeof(w->f->answer), 0);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (n < 0)
		attempt_failed(a);        /* e.g. ICMP port unreachable */
	else if (dns_answers(w->f->answer, (size_t)n, w->query, w->query_len) && same_letters(w, (size_t)n))
		forward_answered(a, (size_t)n);
	else if (dns_answers(w->f->answer, (size_t)n, w->query, w->query_len))
		ask_again_by_tcp(a);
	/* otherwise ignore the packet; the real answer may still arrive */
}

static bool ask_udp(struct upstream_query *a)
{
	const struct forward *w = a->owner;
	const struct sock_addr *to = &a->upstream->addr;
	a->fd = socket(to->sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (a->fd < 0 || connect(a->fd, &to->sa, to->len) != 0 || send(a->fd, w->query, w->query_len, 0) != (ssize_t)w->query_len)
		return false;
	a->watch = loop_fd_new(w->f->loop, a->fd, LOOP_READ, udp_ready, a);
	return true;
}

/* ---- the race ---- */

static unsigned recent_failures(const struct forwarder *f, const struct dns_upstream *u)
{
	return loop_now_us(f->loop) - u->failed_us > FORGIVEN_US ? 0 : u->failures;
}

/* Pick the untried upstream with the fewest failures and mark it as tried. Ties rotate. */
static struct dns_upstream *pick(struct forward *w)
{
	struct forwarder *f = w->f;
	size_t best = SIZE_MAX;
	for (size_t i = 0; i < f->count; i++) {
		size_t at = (f->next + i) % f->count;
		if (w->asked & 1u << at)
			continue;
		if (best == SIZE_MAX || recent_failures(f, &f->upstreams[at]) < recent_failures(f, &f->upstreams[best]))
			best = at;
	}
	if (best == SIZE_MAX)
		return NULL;
	w->asked |= 1u << best;
	return &f->upstreams[best];
}

static bool ask(struct upstream_query *a)
{
	if (a->upstream->tls)
		return ask_tls(a);
	if (!a->owner->tcp)
		return ask_udp(a);
	ask_tcp(a);
	return true;
}

static void attempt_start(struct upstream_query *a)
{
	struct forward *w = a->owner;
	while (!a->upstream && (a->upstream = pick(w))) {
		if (ask(a))
			return;
		upstream_blame(w->f, a->upstream);
		attempt_close(a);
	}
}

/* Fill the free slots. Returns false if no attempt is running and no upstream is left. */
static bool forward_race(struct forward *w)
{
	bool racing = false;
	for (size_t i = 0; i < w->width; i++) {
		attempt_start(&w->attempts[i]);
		racing |= w->attempts[i].upstream != NULL;
	}
	return racing;
}

/* Ask further upstreams too. The silent ones may still answer. */
static void forward_on_widen(struct loop_timer *t)
{
	struct forward *w = container_of(t, struct forward, widen);
	blame_silent(w);
	w->width = RACE_WIDE;
	(void)forward_race(w);
}

static bool in_zone(struct str name, const char *zone)
{
	struct str z = str_of(zone);
	return str_ends(name, z) && (name.len == z.len || name.p[name.len - z.len - 1] == '.');
}

/* Exclude all upstreams except those for the longest zone that contains the name. */
static void keep_to_zone(struct forward *w, struct str name)
{
	const struct forwarder *f = w->f;
	size_t longest = 0;
	for (size_t i = 0; i < f->count; i++)
		if (f->upstreams[i].zone && in_zone(name, f->upstreams[i].zone))
			longest = MAX(longest, strlen(f->upstreams[i].zone));
	for (size_t i = 0; i < f->count; i++) {
		const char *zone = f->upstreams[i].zone;
		if (zone ? longest == 0 || strlen(zone) != longest || !in_zone(name, zone) : longest > 0)
			w->asked |= 1u << i;
	}
}

size_t forward_known(struct forwarder *f, const uint8_t *query, size_t len, uint8_t *out, size_t max)
{
	return dns_cache_get(f->cache, query, len, false, loop_now_us(f->loop), out, max);
}

/* Save the question, and randomise its case to hinder spoofing (draft-vixie-dnsext-dns0x20). */
static void keep_question(struct forward *w)
{
	struct dns_query q;
	uint8_t random[DNS_QUESTION_MAX];
	w->answer_max = DNS_TCP_MAX;
	bool readable = dns_query_parse(w->query, w->query_len, &q, NULL) == 0 && q.question_count == 1 && q.question_len <= sizeof(w->question);
	keep_to_zone(w, readable ? str_n(q.name.text, q.name.len) : STR(""));
	if (!readable)
		return;
	w->question_len = q.question_len;
	memcpy(w->question, q.question, q.question_len);
	if (w->tcp)
		return;
	w->answer_max = q.udp_size;
	rnd_bytes(random, q.question_len);
	for (size_t i = 0; i < q.question_len - 4; i++) {       /* the last four are type and class */
		uint8_t *c = &w->query[DNS_HEADER + i];
		if (((*c | 0x20) >= 'a' && (*c | 0x20) <= 'z') && (random[i] & 1))
			*c ^= 0x20;
	}
}

static struct forward *forward_new(struct forwarder *f, const uint8_t *query, size_t len, bool tcp, bool may_place,
				   uint32_t excluded, void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg)
{
	struct forward *w = xcalloc(1, sizeof(*w));
	assert(len >= DNS_HEADER);
	assert(len <= DNS_TCP_MAX);
	*w = (struct forward){ .f = f, .tcp = tcp, .query = xmalloc(len), .query_len = len, .error = BUF_INIT, .done = done, .arg = arg };
	w->shared = (struct buf)BUF_INIT;
	list_init(&w->joiners);
	memcpy(w->id, query, sizeof(w->id));
	memcpy(w->query, query, len);
	rnd_bytes(w->query, sizeof(w->id));      /* a random ID hinders spoofing */
	keep_question(w);
	bool stale = dns_cache_get(f->cache, query, len, true, loop_now_us(f->loop), f->answer, sizeof(f->answer)) > 0;
	w->width = RACE;
	w->asked |= excluded;
	for (size_t i = 0; i < RACE_WIDE; i++)
		w->attempts[i] = (struct upstream_query){ .owner = w, .fd = -1 };
	w->started_us = loop_now_us(f->loop);
	bool crowded = !may_place || f->placed >= LIMIT_DNS_FORWARDS;
	struct forward *equal = crowded ? find_equal(f, query, len, tcp) : NULL;
	if (equal)
		join(w, equal);
	w->placed = may_place && !equal && find_place(f);
	w->kept = w->placed && f->placed >= LIMIT_DNS_FORWARDS / 2 && f->kept < KEPT_MAX;
	f->kept += w->kept;
	f->placed += w->placed;
	list_push(&f->running, &w->link);
	bool racing = w->placed && forward_race(w);
	f->next = f->count > 0 ? (f->next + 1) % f->count : 0;
	loop_timer_start(f->loop, &w->timer, racing || w->joined ? f->timeout_us : 0, forward_on_timeout);
	if (racing && f->count > RACE)
		loop_timer_start(f->loop, &w->widen, WIDEN_AFTER_US, forward_on_widen);
	if (stale)
		forward_limit_patience(w);
	return w;
}

struct forward *forward_start(struct forwarder *f, const uint8_t *query, size_t len, bool tcp,
			      void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg)
{
	return forward_new(f, query, len, tcp, true, f->own | f->shunned, done, arg);
}

struct forward *forward_join(struct forwarder *f, const uint8_t *query, size_t len,
			     void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg)
{
	return forward_new(f, query, len, false, false, UINT32_MAX, done, arg);
}

struct forward *forward_probe(struct forwarder *f, size_t number, const uint8_t *query, size_t len,
			      void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg)
{
	return forward_new(f, query, len, false, true, ~(1u << number), done, arg);
}
