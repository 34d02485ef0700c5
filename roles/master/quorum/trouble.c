/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A master whose store cannot write (disk full or stalled, or a failed sync) notifies the other masters
 * every second, so that each can report it in `status`, `dcos node list` and the web page. If it leads,
 * it hands over to a master that can write. The leader also notes which masters do not keep up.
 */
#include "roles/master/quorum/quorum_int.h"

#include "net/protobuf/pb_util.h"

#define TELL_US SEC
#define HOLDS_US (5 * SEC)               /* a report expires unless repeated within this time */
#define STALLED_US (10 * SEC)            /* for one write of the log */
#define HAND_OVER_US (5 * SEC)

static bool set(char *out, size_t size, struct str text)
{
	bool changed = !str_eq_c(text, out);
	(void)str_put(out, size, text);
	return changed;
}

static void tell(struct quorum *q)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	dcos_MasterTrouble msg = { q->trouble };
	if (pb_write(dcos_MasterTrouble_fields, &msg, &out, &e) != 0)
		return;
	list_each(&q->links.links, it)
		rpc_send(list_entry(it, struct link, link)->peer, dcos_Method_MASTER_TROUBLE, buf_view(&out));
}

static void on_handed_over(struct propose *p, struct str reply, const struct err *e)
{
	(void)reply;
	if (e->code != 0)
		quorum_complain(container_of(p, struct quorum, hand_over), "leadership not handed over", "", e->text);
}

void quorum_hand_over(struct quorum *q, const char *reason)
{
	struct store *s = q->m->store;
	struct store_member all[STORE_MEMBERS_MAX];
	const struct store_member *best = NULL;
	if (q->hand_over.command || store_leader(s) != store_member_id(s))
		return;
	size_t count = store_members(s, all);
	for (size_t i = 0; i < count; i++) {
		const struct link *l = links_find_id(q, all[i].id);
		if (all[i].voter && l && !l->trouble[0] && (!best || all[i].matched > best->matched))
			best = &all[i];
	}
	if (!best)
		return;
	quorum_complain(q, "handing over leadership", links_find_id(q, best->id)->is.name, reason);
	store_transfer(s, best->id, HAND_OVER_US, &q->hand_over, on_handed_over);
}

static void find_laggards(struct quorum *q)
{
	struct store *s = q->m->store;
	struct store_member all[STORE_MEMBERS_MAX];
	size_t count = store_members(s, all);
	list_each(&q->links.links, it) {
		struct link *l = list_entry(it, struct link, link);
		const struct store_member *m = quorum_member(all, count, l->is.member_id, NULL);
		l->lags = store_leads(s) && m && m->matched < q->applied_at_look;
	}
	q->applied_at_look = store_applied(s);
}

static void on_look(struct loop_timer *t)
{
	struct quorum *q = container_of(t, struct quorum, look);
	const struct err *why = store_trouble(q->m->store);
	int64_t now_us = loop_now_us(q->m->node.loop);
	char text[TROUBLE_BYTES] = "";
	excluded_look(q);
	find_laggards(q);
	if (why)
		(void)str_put(text, sizeof(text), str_n(why->text, strnlen(why->text, sizeof(text) - 1)));
	else if (store_write_us(q->m->store) > STALLED_US)
		(void)str_put(text, sizeof(text), STR("its disk does not finish a write; check the disk"));
	if (text[0])
		quorum_hand_over(q, text);
	bool changed = set(q->trouble, sizeof(q->trouble), str_of(text));
	if (changed || q->trouble[0])
		tell(q);
	list_each(&q->links.links, it) {
		struct link *l = list_entry(it, struct link, link);
		if (l->trouble[0] && now_us - l->trouble_us > HOLDS_US)
			changed |= set(l->trouble, sizeof(l->trouble), STR(""));
	}
	if (changed)
		quorum_step(q);
	loop_timer_start_lazy(q->m->node.loop, t, TELL_US, on_look);
}

void trouble_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct link *l = links_find_peer(q, p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_MasterTrouble msg;
	struct err e = { 0 };
	if (req || !l || pb_read(&a, dcos_MasterTrouble_fields, payload, &msg, &e) != 0)
		return;
	l->trouble_us = loop_now_us(q->m->node.loop);
	const char *text = msg.text ? msg.text : "";
	if (set(l->trouble, sizeof(l->trouble), str_n(text, strnlen(text, sizeof(l->trouble) - 1))))
		quorum_step(q);
}

void trouble_start(struct quorum *q) { loop_timer_start_lazy(q->m->node.loop, &q->look, TELL_US, on_look); }

void trouble_stop(struct quorum *q)
{
	loop_timer_stop(&q->look);
	propose_cancel(&q->hand_over);
}
