/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps out masters that were removed, or without which the cluster was recovered. Such a master's
 * own state still lists it as a member, so several of them could elect a leader and form a second
 * cluster. A master that refuses another therefore reports the state in which the peer is not a
 * member. The peer accepts this only if that state is newer than its own; otherwise a stale master
 * could evict masters that joined later. Newer means:
 *
 *   - it has a later recovery (the last recovery wins), or
 *   - it has the same history, is not behind, and comes from a known master.
 *
 * A master that stopped just after its admission has no state that lists it. It gives way if it has
 * no leader and the leader of the others refuses it, because a leader knows every admission.
 *
 * The excluded master writes MASTER_EXCLUDED_FILE, restarts, and idles until `dcos-node install`
 * joins the machine again.
 *
 * A recovery may be a mistake: the others had a leader at the time and ever since. Then they
 * continue and the recovered master gives way, unless new masters have joined it. The leader
 * decides, so that all masters agree:
 *
 *   recovered master --refusal with recovery time--> leader
 *   leader --goes_on, on the next connection--> recovered master
 *   recovered master --gives_way--> leader, which removes it
 */
#include <unistd.h>

#include "net/base/log.h"
#include "roles/master/quorum/quorum_int.h"
#include "roles/node/known_masters.h"
#include "roles/node/identity/removed.h"
#include "store/disk.h"

#define ELECTION_MAX_US (20 * SEC)       /* leaderless for longer: the majority was lost */
#define SEND_US (300 * MSEC)             /* time to flush the last message */

static void tell(struct quorum *q, struct rpc_peer *p, dcos_MasterExcluded *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	msg->cluster_id = (char *)store_cluster_id(q->m->store);
	if (pb_write(dcos_MasterExcluded_fields, msg, &out, &e) == 0)
		rpc_send(p, dcos_Method_MASTER_EXCLUDED, buf_view(&out));
}

void excluded_tell(struct quorum *q, struct rpc_peer *p)
{
	struct store_member all[STORE_MEMBERS_MAX];
	char fingerprint[RPC_FINGERPRINT];
	uint64_t applied = store_applied(q->m->store);
	q->book_stale = true;                    /* reread, so that it is not older than `applied` */
	const struct book *b = quorum_book(q);
	size_t count = store_members(q->m->store, all);
	if (!rpc_peer_fingerprint(p, fingerprint) || b->count == 0 || book_find(b, fingerprint) || quorum_member(all, count, 0, fingerprint))
		return;
	if (loop_timer_active(&q->excluded.end))         /* this master is the one giving way */
		return;
	tell(q, p, &(dcos_MasterExcluded){ .has_recovered_us = true, .recovered_us = b->recovered_us, .has_applied = true, .applied = applied,
					   .has_recovered_ago_us = b->recovered_us != 0,
					   .recovered_ago_us = loop_unix_us(q->m->node.loop) - b->recovered_us,
					   .has_masters = true, .masters = (uint32_t)count,
					   .has_leads = true, .leads = store_leads(q->m->store) });
}

/* ---- was the recovery a mistake? ---- */

void excluded_look(struct quorum *q)
{
	int64_t now_us = loop_now_us(q->m->node.loop);
	if (store_leader(q->m->store) == 0)
		return;
	if (q->excluded.led_last_us == 0 || now_us - q->excluded.led_last_us > ELECTION_MAX_US)
		q->excluded.led_since_us = now_us;
	q->excluded.led_last_us = now_us;
}

enum excluded_answer excluded_answer(const struct excluded_own *own, const struct excluded_claim *c)
{
	if (!book_find(own->book, own->self))    /* just joined; its own row has not arrived yet */
		return c->leads && !own->has_leader && c->recovered_us >= own->book->recovered_us ? EXCLUDED_GIVE_WAY : EXCLUDED_IGNORE;
	if (c->recovered_us == own->book->recovered_us)
		return c->applied >= own->applied && book_find(own->book, c->from) ? EXCLUDED_GIVE_WAY : EXCLUDED_IGNORE;
	if (c->recovered_us < own->book->recovered_us)
		return EXCLUDED_IGNORE;
	if (own->has_leader && !own->leads)
		return EXCLUDED_IGNORE;
	/* A master restored from a backup has a new key and is meant to replace all others. */
	bool known = book_find(own->book, c->from) || cstr_eq(own->mistaken, c->from);
	if (!own->has_leader || c->recovered_ago_us < 0 || c->masters != 1 || !known)
		return EXCLUDED_GIVE_WAY;
	return own->led_us > c->recovered_ago_us ? EXCLUDED_GO_ON : EXCLUDED_GIVE_WAY;
}

void excluded_greet(struct quorum *q, struct rpc_peer *p)
{
	char fingerprint[RPC_FINGERPRINT];
	if (q->excluded.mistaken[0] && store_leads(q->m->store) && rpc_peer_fingerprint(p, fingerprint) &&
	    strcmp(fingerprint, q->excluded.mistaken) == 0)
		tell(q, p, &(dcos_MasterExcluded){ .has_recovered_us = true, .recovered_us = quorum_book(q)->recovered_us,
						   .has_goes_on = true, .goes_on = true });
}

/* ---- giving way ---- */

static void give_way(struct quorum *q)
{
	struct err e = { 0 };
	AUTO_FREE char *dir = node_path(&q->m->node, "master");
	AUTO_FREE char *mark = node_path(&q->m->node, MASTER_EXCLUDED_FILE);
	if (disk_write_file(&disk_real, dir, mark, "", 0, &e) == 0)
		(void)node_start_again(&q->m->node, q->m->argv, &e);
	exit(node_die("master", &e));
}

static void on_end(struct loop_timer *t) { give_way(container_of(t, struct quorum, excluded.end)); }

void excluded_stop(struct quorum *q) { loop_timer_stop(&q->excluded.end); }

/* The other masters' leader reports that they continue without us. */
static void serve_goes_on(struct quorum *q, struct rpc_peer *p, const dcos_MasterExcluded *in, const char *where)
{
	struct sock_addr at;
	struct err e = { 0 };
	const struct book *b = quorum_book(q);
	if (b->count != 1 || b->recovered_us <= in->recovered_us)
		return;
	tell(q, p, &(dcos_MasterExcluded){ .has_gives_way = true, .gives_way = true });
	if (loop_timer_active(&q->excluded.end))
		return;
	LOG(ERROR, "this master was recovered although the others kept their majority; it stays idle", "at=%s", where);
	if (sock_addr_parse(&at, where, q->m->config.rpc_port, &e) == 0)         /* remember where the cluster is */
		known_masters_write(&q->m->node, &at, 1);
	loop_timer_start(q->m->node.loop, &q->excluded.end, SEND_US, on_end);
}

static void serve_claim(struct quorum *q, const dcos_MasterExcluded *in, const char *from, const char *where)
{
	excluded_look(q);
	struct excluded_claim claim = { from, in->recovered_us, in->applied, in->has_recovered_ago_us ? in->recovered_ago_us : -1, in->masters,
					in->leads };
	struct excluded_own own = {
		.book = quorum_book(q), .self = q->m->node.identity.fingerprint, .applied = store_applied(q->m->store),
		.has_leader = store_leader(q->m->store) != 0, .leads = store_leads(q->m->store),
		.led_us = q->excluded.led_last_us - q->excluded.led_since_us, .mistaken = q->excluded.mistaken,
	};
	switch (excluded_answer(&own, &claim)) {
	case EXCLUDED_IGNORE:
		break;
	case EXCLUDED_GO_ON:
		quorum_complain(q, "a master was recovered by mistake", where, "the others had a majority all the time: they go on without it");
		(void)str_put(q->excluded.mistaken, sizeof(q->excluded.mistaken), str_of(from));
		break;
	case EXCLUDED_GIVE_WAY:
		LOG(WARN, "the other masters continue without this one", "at=%s recovered_since=%s", where,
		    in->recovered_us > own.book->recovered_us ? "true" : "false");
		give_way(q);
	}
}

void excluded_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_MasterExcluded in = { 0 };
	struct sock_addr from;
	char name[128], fingerprint[RPC_FINGERPRINT], where[SOCK_ADDR_TEXT];
	struct err e = { 0 };
	const char *cluster = store_cluster_id(q->m->store);
	bool master = rpc_peer_name(p, name, sizeof(name)) && cstr_starts(name, "master/") && rpc_peer_fingerprint(p, fingerprint);
	if (req || !master || pb_read(&a, dcos_MasterExcluded_fields, payload, &in, &e) != 0)
		return;
	if (cluster[0] && !cstr_eq(in.cluster_id, cluster))      /* without any state, the CA is all it knows */
		return;
	rpc_peer_addr(p, &from);
	sock_addr_host(&from, where);
	if (in.goes_on) {
		serve_goes_on(q, p, &in, where);
	} else if (!in.gives_way) {
		serve_claim(q, &in, fingerprint, where);
	} else if (store_leads(q->m->store) && strcmp(fingerprint, q->excluded.mistaken) == 0) {
		(void)str_put(q->excluded.gave_way, sizeof(q->excluded.gave_way), str_of(fingerprint));
		quorum_step(q);
	}
}

bool quorum_is_excluded(const struct master *m)
{
	AUTO_FREE char *mark = node_path(&m->node, MASTER_EXCLUDED_FILE);
	return access(mark, F_OK) == 0;
}
