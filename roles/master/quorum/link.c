/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Connections between masters. Every master dials every known address. If a pair has two
 * connections, both sides independently keep the one dialled by the lower fingerprint.
 *
 *   WAIT --timer--> CONNECT --open, master certificate--> HELLO --accepted--> link
 *    ^-- backoff, jitter <------- any failure --------------'                  |
 *    `-- at once <------------- the link's connection broke -------------------'
 *
 * A hello is accepted from masters in the address book or, while this master has no state, from any
 * master of its CA. Frames are accepted only on links. A refusal is logged and closes the
 * connection.
 */
#include "roles/master/quorum/quorum_int.h"

#include <stdio.h>

#include "gen/version.h"
#include "net/base/log.h"
#include "roles/node/known_masters.h"
#include "roles/node/machine/public_ip.h"
#include "roles/master/quorum/leadership.h"
#include "roles/node/machine/boot.h"
#include "roles/node/machine/switch.h"
#include "store/features.h"

#define HELLO_TIMEOUT_US (3 * SEC)
#define BACKOFF_MIN_US (20 * MSEC)
#define BACKOFF_MAX_US SEC
#define SILENCE_MIN_US SEC           /* the leader sends ten frames in that time */
#define SILENCE_MAX_US (5 * SEC)
#define SILENCE_GAPS 4               /* timeout as a multiple of the leader's recent gap */
#define SILENCE_FORGET 32            /* the timeout decays by 1/32 of the elapsed time */
#define DUPLICATE_US (5 * SEC)       /* recheck: the existing connection may be dying */

/* An address to dial for a master. */
struct dial {
	struct list link;
	struct quorum *q;
	struct sock_addr to;
	char text[SOCK_ADDR_TEXT];
	struct rpc_peer *peer;       /* owned until the hello is answered */
	struct rpc_call hello;
	struct loop_timer timer;
	int64_t backoff_us;
	bool wanted;
};

static void dial_go(struct loop_timer *t);

/* ---- hello ---- */

static int write_hello(struct quorum *q, struct buf *out, struct err *e)
{
	struct master_row r;
	char public_ip[INET_ADDRSTRLEN];
	quorum_self(q, &r);
	dcos_MasterHello h = {
		.has_member_id = true, .member_id = r.member_id, .name = r.name, .ip = r.ip, .has_rpc_port = true, .rpc_port = r.rpc_port,
		.has_mesos_port = true, .mesos_port = r.mesos_port, .has_marathon_port = true, .marathon_port = r.marathon_port,
		.has_adminrouter_port = true, .adminrouter_port = r.adminrouter_port,
		.cluster_id = (char *)store_cluster_id(q->m->store), .version = r.version, .has_feature_level = true,
		.feature_level = r.feature_level, .life = q->m->id,
		.public_ip = public_ip_read(&q->m->node, public_ip),
	};
	return pb_write(dcos_MasterHello_fields, &h, out, e);
}

static bool is_printable(const char *s)
{
	while (*s >= ' ' && *s <= '~')
		s++;
	return *s == '\0';
}

static bool port_ok(uint32_t port) { return port > 0 && port <= UINT16_MAX; }

static int read_hello(struct arena *a, struct str payload, dcos_MasterHello *h, struct master_row *out, struct err *e)
{
	struct sock_addr ip;
	int rc = pb_read(a, dcos_MasterHello_fields, payload, h, e);
	if (rc != 0)
		return rc;
	*out = (struct master_row){ .member_id = h->member_id, .rpc_port = (uint16_t)h->rpc_port, .mesos_port = (uint16_t)h->mesos_port,
				    .marathon_port = (uint16_t)h->marathon_port, .adminrouter_port = (uint16_t)h->adminrouter_port,
				    .feature_level = h->feature_level };
	bool ok = h->member_id != 0 && identity_name_ok(h->name) && h->ip && sock_addr_parse(&ip, h->ip, 1, e) == 0 &&
		  ip.sa.sa_family == AF_INET && port_ok(h->rpc_port) && port_ok(h->mesos_port) && port_ok(h->marathon_port) &&
		  port_ok(h->adminrouter_port) && h->life && h->life[0] && strlen(h->life) < sizeof(((struct link *)0)->life);
	ok = ok && str_put(out->name, sizeof(out->name), str_of(h->name)) && str_put(out->ip, sizeof(out->ip), str_of(h->ip)) &&
	     str_put(out->version, sizeof(out->version), str_of(h->version ? h->version : "")) &&
	     is_printable(out->version);
	return ok ? 0 : err_set(e, E_MALFORMED, "a master's hello is malformed");
}

/* Check that the holder of this key may take part. */
static int check_admitted(struct quorum *q, const struct master_row *is, const dcos_MasterHello *h, struct err *e)
{
	const char *own = store_cluster_id(q->m->store);
	struct store_member all[STORE_MEMBERS_MAX];
	size_t count = store_members(q->m->store, all);
	if (own[0] && h->cluster_id && h->cluster_id[0] && strcmp(own, h->cluster_id) != 0)
		return err_set(e, E_DENIED, "it belongs to another cluster");
	if (!features_are_neighbours(is->feature_level, FEATURE_LEVEL))
		return err_set(e, E_DENIED, "the versions %s and " DCOS_NODE_VERSION " are more than one release apart; " FEATURES_SKIP_ADVICE,
			       is->version);
	for (size_t i = 0; i < count; i++)
		if (all[i].id == is->member_id && strcmp(all[i].address, is->fingerprint) != 0)
			return err_set(e, E_CONFLICT, "it calls itself member %llu, which has another key",
				       (unsigned long long)is->member_id);
	struct link *same_id = links_find_id(q, is->member_id);
	if (same_id && strcmp(same_id->is.fingerprint, is->fingerprint) != 0)
		return err_set(e, E_CONFLICT, "it calls itself member %llu, as %s does", (unsigned long long)is->member_id,
			       same_id->is.name);
	const struct book *b = quorum_book(q);
	const struct master_row *row = book_find(b, is->fingerprint);
	if (b->count == 0 || (row && !row->leaving) || (!row && quorum_member(all, count, 0, is->fingerprint)))
		return 0;
	return err_set(e, E_DENIED,
		       "this cluster has no such master: it was removed or never admitted; stop "
		       "it, remove its state directory and join it with a new token (dcos-node "
		       "master token)");
}

/* Choose between two connections of one pair. E_BUSY keeps the old one. */
static int check_double(struct quorum *q, const struct link *old, const struct master_row *is, const char *life, bool dialled,
			struct err *e)
{
	bool lower_is_us = strcmp(q->m->node.identity.fingerprint, is->fingerprint) < 0;
	if (strcmp(old->life, life) == 0)
		return dialled == lower_is_us && old->dialled != dialled ? 0 : err_set(e, E_BUSY, "connected already");
	if (strcmp(old->is.ip, is->ip) == 0)
		return 0;               /* it has restarted */
	return err_set(e, E_CONFLICT, "a master with the same key is connected from %s; two machines must not share an identity",
		       old->is.ip);
}

/* Process a peer's hello and turn the connection into a link. */
static int greet(struct quorum *q, struct rpc_peer *p, struct str payload, bool dialled, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_MasterHello h = { 0 };
	struct master_row is;
	int rc = read_hello(&a, payload, &h, &is, e);
	if (rc != 0)
		return rc;
	if (!rpc_peer_fingerprint(p, is.fingerprint))
		return err_set(e, E_UNAUTHORIZED, "it has no certificate of this cluster");
	if (strcmp(is.fingerprint, q->m->node.identity.fingerprint) == 0)
		return strcmp(h.life, q->m->id) == 0
			? err_set(e, E_BUSY, "this is ourselves")
			: err_set(e, E_CONFLICT, "it has this master's own key; two machines must not share an identity");
	rc = check_admitted(q, &is, &h, e);
	struct link *l = links_find(q, is.fingerprint);
	if (rc == 0 && l)
		rc = check_double(q, l, &is, h.life, dialled, e);
	if (rc != 0)
		return rc;
	bool is_new = !l;
	if (l) {
		rpc_peer_close(MOVE(l->peer));
	} else {
		l = xcalloc(1, sizeof(*l));
		list_push(&q->links.links, &l->link);
	}
	l->is = is;
	(void)str_put(l->life, sizeof(l->life), str_of(h.life));
	(void)str_put(l->public_ip, sizeof(l->public_ip), str_of(h.public_ip));
	l->peer = p;
	l->dialled = dialled;
	if (is_new)
		LOG(INFO, "master connected", "name=%s ip=%s member=%llu key=%s", is.name, is.ip, (unsigned long long)is.member_id,
		    is.fingerprint);
	q->shut_out = false;
	quorum_step(q);
	return 0;
}

static void refuse(struct quorum *q, struct rpc_peer *p, const struct err *e)
{
	struct sock_addr from;
	char where[SOCK_ADDR_TEXT], name[128] = "?";
	rpc_peer_addr(p, &from);
	sock_addr_host(&from, where);
	(void)rpc_peer_name(p, name, sizeof(name));
	AUTO_FREE char *who = xasprintf("%s from %s", name, where);
	if (e->code != E_BUSY)
		quorum_complain(q, "master refused", who, e->text);
}

void links_serve_hello(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (!req)
		return;
	int rc = q->started ? write_hello(q, &out, &e) : err_set(&e, E_BUSY, "starting");
	if (rc == 0)
		rc = greet(q, p, payload, false, &e);
	if (rc == 0) {
		rpc_reply(req, buf_view(&out));
		return;
	}
	refuse(q, p, &e);
	excluded_tell(q, p);
	rpc_fail(req, &e);
	rpc_peer_close(p);
}

/* ---- dialling ---- */

static void dial_later(struct dial *d, int64_t delay_us)
{
	int64_t jitter = (int64_t)rnd_below(loop_rnd(d->q->m->node.loop), (uint64_t)delay_us / 2 + 1);
	loop_timer_start(d->q->m->node.loop, &d->timer, delay_us + jitter, dial_go);
}

static void dial_failed(struct dial *d, const struct err *e)
{
	rpc_call_cancel(&d->hello);
	rpc_peer_close(MOVE(d->peer));
	if (e->code != E_BUSY && e->code != E_CLOSED)
		quorum_complain(d->q, "master not reached", d->text, e->text);
	dial_later(d, e->code == E_BUSY ? DUPLICATE_US : d->backoff_us);
	d->backoff_us = MIN(d->backoff_us * 2, BACKOFF_MAX_US);
}

/* Log once that a master has refused our hello. */
static void told(struct dial *d, const struct err *e)
{
	if (e->code != E_DENIED || d->q->shut_out)
		return;
	d->q->shut_out = true;
	LOG(ERROR, "a master rejects this one", "at=%s reason=%s", d->text, e->text);
}

static void on_hello(struct rpc_call *c, struct str reply, const struct err *failure)
{
	struct dial *d = container_of(c, struct dial, hello);
	struct err e = *failure;
	if (e.code != 0) {
		told(d, &e);
		dial_failed(d, &e);
		return;
	}
	struct rpc_peer *p = d->peer;
	if (greet(d->q, p, reply, true, &e) != 0) {
		refuse(d->q, p, &e);
		excluded_tell(d->q, p);
		dial_failed(d, &e);
		return;
	}
	d->peer = NULL;                 /* now owned by the link */
	d->backoff_us = BACKOFF_MIN_US;
}

static struct dial *find_dial(struct quorum *q, const struct rpc_peer *p)
{
	list_each(&q->links.dials, it)
		if (list_entry(it, struct dial, link)->peer == p)
			return list_entry(it, struct dial, link);
	return NULL;
}

static void on_open(struct rpc_peer *p)
{
	struct quorum *q = quorum_of(p);
	struct dial *d = find_dial(q, p);
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	char name[128];
	if (!rpc_peer_name(p, name, sizeof(name)) || !cstr_starts(name, "master/"))
		(void)err_set(&e, E_DENIED, "its certificate is not a master's");
	else
		(void)write_hello(q, &out, &e);
	if (e.code == 0)
		excluded_greet(q, p);
	if (e.code != 0)
		dial_failed(d, &e);
	else
		rpc_call_start(p, &d->hello, dcos_Method_MASTER_HELLO, buf_view(&out), HELLO_TIMEOUT_US, on_hello);
}

static void on_closed(struct rpc_peer *p, const struct err *e)
{
	struct quorum *q = quorum_of(p);
	struct dial *d = find_dial(q, p);
	if (d) {
		d->peer = NULL;
		dial_failed(d, e);
	} else {
		links_closed(q, p);
	}
}

static bool is_connected(struct quorum *q, const struct dial *d)
{
	list_each(&q->links.links, it) {
		const struct link *l = list_entry(it, struct link, link);
		char host[SOCK_ADDR_TEXT];
		sock_addr_host(&d->to, host);
		if (strcmp(l->is.ip, host) == 0 && l->is.rpc_port == sock_addr_port(&d->to))
			return true;
	}
	return false;
}

static void dial_go(struct loop_timer *t)
{
	struct dial *d = container_of(t, struct dial, timer);
	struct quorum *q = d->q;
	if (d->peer || is_connected(q, d))
		return;
	d->peer = rpc_connect(q->m->node.loop, &d->to, q->m->node.identity.client, &q->links.handlers, q->m);
}

static bool is_self(const struct quorum *q, const char *text)
{
	char own[SOCK_ADDR_TEXT];
	(void)snprintf(own, sizeof(own), "%s:%u", q->m->node.ip, q->m->config.rpc_port);
	return strcmp(own, text) == 0;
}

static void want(struct quorum *q, const struct sock_addr *to)
{
	char text[SOCK_ADDR_TEXT];
	sock_addr_text(to, text);
	if (is_self(q, text))
		return;
	list_each(&q->links.dials, it) {
		struct dial *d = list_entry(it, struct dial, link);
		if (strcmp(d->text, text) != 0)
			continue;
		d->wanted = true;
		if (!d->peer && !loop_timer_active(&d->timer) && !is_connected(q, d))
			dial_later(d, d->backoff_us);
		return;
	}
	struct dial *d = xcalloc(1, sizeof(*d));
	*d = (struct dial){ .q = q, .to = *to, .backoff_us = BACKOFF_MIN_US, .wanted = true };
	(void)str_put(d->text, sizeof(d->text), str_of(text));
	list_push(&q->links.dials, &d->link);
	loop_timer_start(q->m->node.loop, &d->timer, 0, dial_go);
}

static void dial_free(struct dial *d)
{
	rpc_call_cancel(&d->hello);
	rpc_peer_close(d->peer);
	loop_timer_stop(&d->timer);
	list_remove(&d->link);
	free(d);
}

static void keep(struct quorum *q, const struct sock_addr *addrs, size_t count)
{
	uint32_t hash = (uint32_t)count;
	for (size_t i = 0; i < count; i++)
		hash = hash * 31 + map_hash(&addrs[i].in, sizeof(addrs[i].in));
	if (hash == q->links.kept)
		return;
	q->links.kept = hash;
	known_masters_write(&q->m->node, addrs, count);
	leadership_masters_changed(q->m->lead);
}

/*
 * Dial the addresses in the book and save them for the next start. Without a book, use the saved
 * addresses. Always dial those in the flags.
 */
void links_refresh(struct quorum *q)
{
	struct sock_addr addrs[KNOWN_MASTERS_MAX];
	const struct book *b = quorum_book(q);
	struct err e;
	size_t count = 0;
	list_each(&q->links.dials, it)
		list_entry(it, struct dial, link)->wanted = false;
	for (size_t i = 0; i < b->count; i++) {
		const struct master_row *r = &b->rows[i];
		if (quorum_is_active(q, r) && sock_addr_parse(&addrs[count], r->ip, r->rpc_port, &e) == 0)
			count++;
	}
	if (count > 0)
		keep(q, addrs, count);
	for (size_t i = 0; i < count; i++)
		want(q, &addrs[i]);
	if (count == 0) {
		count = known_masters_read(&q->m->node, addrs);
		for (size_t i = 0; i < count; i++)
			want(q, &addrs[i]);
	}
	for (size_t i = 0; i < node_master_count(&q->m->node); i++)
		if (node_master_addr(&q->m->node, i, &addrs[0], &e) == 0)
			want(q, &addrs[0]);
	list_each_safe(&q->links.dials, it)
		if (!list_entry(it, struct dial, link)->wanted)
			dial_free(list_entry(it, struct dial, link));
}

/* ---- links ---- */

/* Free a link whose connection is closed or closing. */
static void link_end(struct quorum *q, struct link *l)
{
	LOG(INFO, "master disconnected", "name=%s ip=%s", l->is.name, l->is.ip);
	list_remove(&l->link);
	store_peer_lost(q->m->store, l->is.fingerprint);
	free(l);
	quorum_step(q);
	links_refresh(q);
}

void links_closed(struct quorum *q, struct rpc_peer *p)
{
	struct link *l = links_find_peer(q, p);
	if (l)
		link_end(q, l);
}

void links_drop(struct quorum *q, const char *fingerprint)
{
	struct link *l = links_find(q, fingerprint);
	if (!l)
		return;
	rpc_peer_close(l->peer);
	link_end(q, l);
}

/* ---- frames ---- */

/*
 * The leader is partitioned or stalled, though its connection may stay open for long. A leader that
 * pauses now and then on a busy machine gets a longer timeout, since an election would only add
 * load.
 */
static void on_silence(struct loop_timer *t)
{
	struct quorum *q = container_of(t, struct quorum, links.silence);
	struct link *l = links_find_id(q, store_leader(q->m->store));
	if (!l || store_leads(q->m->store))
		return;
	LOG(INFO, "the leading master is silent", "name=%s ip=%s for_ms=%lld", l->is.name, l->is.ip, (long long)(q->links.patience_us / MSEC));
	q->links.patience_us = MIN(2 * q->links.patience_us, (int64_t)SILENCE_MAX_US);
	store_peer_lost(q->m->store, l->is.fingerprint);
}

int64_t links_patience(int64_t before_us, int64_t gap_us)
{
	int64_t patience = MAX(before_us - gap_us / SILENCE_FORGET, SILENCE_GAPS * gap_us);
	return MIN(MAX(patience, (int64_t)SILENCE_MIN_US), (int64_t)SILENCE_MAX_US);
}

static void heard_leader(struct quorum *q, uint64_t member)
{
	struct links *ls = &q->links;
	int64_t now = loop_now_us(q->m->node.loop), gap = ls->heard == member ? now - ls->heard_us : 0;
	ls->patience_us = links_patience(ls->patience_us, gap);
	ls->heard = member;
	ls->heard_us = now;
	loop_timer_start(q->m->node.loop, &ls->silence, ls->patience_us, on_silence);
}

void links_serve_frame(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct link *l = links_find_peer(q, p);
	struct err e = { 0 };
	int rc = l && !req ? store_receive(q->m->store, l->is.fingerprint, payload, &e)
			   : err_set(&e, E_DENIED, "a frame of the replicated state before hello");
	if (store_went_back(q->m->store))
		quorum_start_over(q, store_trouble(q->m->store)->text);
	if (rc == 0 && l->is.member_id == store_leader(q->m->store))
		heard_leader(q, l->is.member_id);
	if (rc == 0)
		return;
	if (req)
		rpc_fail(req, &e);
	refuse(q, p, &e);
	if (l)
		links_drop(q, l->is.fingerprint);
	else
		rpc_peer_close(p);
}

void links_send(void *ctx, uint64_t member, const char *address, struct str frame)
{
	struct link *l = links_find(ctx, address);
	(void)member;
	if (l)
		rpc_send(l->peer, dcos_Method_MASTER_FRAME, frame);
}

bool links_full(void *ctx, uint64_t member, const char *address)
{
	struct link *l = links_find(ctx, address);
	(void)member;
	return l && rpc_peer_full(l->peer);
}

/* ---- lifecycle ---- */

static void serve_boot(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	boot_serve(&quorum_of(p)->m->node, req, payload);
}

static void serve_switch(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	switch_serve(&quorum_of(p)->m->node, req, payload);
}

static const struct rpc_method link_methods[] = {
	{ dcos_Method_MACHINE_SWITCH, "machine-switch", serve_switch,       "rpc:quorum-write" },
	{ dcos_Method_MACHINE_BOOT,   "machine-boot",   serve_boot,         "rpc:quorum-write" },
	{ dcos_Method_MASTER_FRAME,   "master-frame",   links_serve_frame,  "rpc:state-write" },
	{ dcos_Method_MASTER_SUM_AT,  "master-sum-at",  sums_serve_at,      "rpc:state-read" },
	{ dcos_Method_MASTER_SUMS,    "master-sums",    sums_serve_report,  "rpc:state-write" },
	{ dcos_Method_MASTER_DIFFERS, "master-differs", sums_serve_differs, "rpc:state-write" },
	{ dcos_Method_MASTER_TROUBLE, "master-trouble", trouble_serve,      "rpc:quorum-write" },
	{ dcos_Method_MASTER_EXCLUDED, "master-excluded", excluded_serve,   "rpc:quorum-write" },
};

void links_init(struct quorum *q)
{
	list_init(&q->links.links);
	list_init(&q->links.dials);
	q->links.handlers = (struct rpc_handlers){
		.methods = link_methods, .count = ARRAY_LEN(link_methods), .opened = on_open, .closed = on_closed,
	};
}

void links_fini(struct quorum *q)
{
	loop_timer_stop(&q->links.silence);
	for (struct list *it; (it = list_pop(&q->links.links));) {
		struct link *l = list_entry(it, struct link, link);
		rpc_peer_close(l->peer);
		free(l);
	}
	list_each_safe(&q->links.dials, it)
		dial_free(list_entry(it, struct dial, link));
}
