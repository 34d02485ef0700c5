/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader keeps the Raft members and the address book consistent. It makes one change at a time
 * and then compares again:
 *
 *   a master is being removed       mark its row `leaving` --> remove member --> delete row
 *   a connected one is no member    add it under its own id; the store detects rejoins by key
 *   a row is outdated or missing    write the row from what the master reports
 *
 * The order matters if the leader changes in between: the next leader finds the mark and continues,
 * and a master without a row is not admitted.
 */
#include "roles/master/quorum/quorum_int.h"

#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "roles/node/known_masters.h"
#include "roles/master/quorum/leadership.h"
#include "store/disk.h"
#include "store/promote.h"

#define CHANGE_TIMEOUT_US (10 * SEC)
#define RETRY_US (300 * MSEC)

/* ---- the leader's changes ---- */

static void on_retry(struct loop_timer *t) { quorum_step(container_of(t, struct quorum, retry)); }

static void on_changed(struct propose *p, struct str reply, const struct err *e)
{
	struct quorum *q = container_of(p, struct quorum, change);
	(void)reply;
	q->changing = false;
	if (e->code == 0) {
		quorum_step(q);
		return;
	}
	if (e->code != E_BUSY)
		quorum_complain(q, "masters not changed", "", e->text);
	if (q->removal.req && e->code != E_BUSY)
		api_removed(q, e);
	loop_timer_start(q->m->node.loop, &q->retry, RETRY_US, on_retry);
}

static void change_book(struct quorum *q, const struct buf *b)
{
	q->changing = true;
	store_propose(q->m->store, rec_Op_OP_MASTERS, buf_view(b), CHANGE_TIMEOUT_US, &q->change, on_changed);
}

static void write_row(struct quorum *q, const struct master_row *row)
{
	AUTO_BUF struct buf b = BUF_INIT;
	book_write_row(row, &b);
	change_book(q, &b);
}

static bool step_removal(struct quorum *q, const struct book *b, const struct store_member *all, size_t count)
{
	const struct master_row *row = NULL;
	for (size_t i = 0; i < b->count && !row; i++)
		row = b->rows[i].leaving ? &b->rows[i] : NULL;
	if (!row && !q->removal.req)
		return false;
	if (!row)
		row = book_find(b, q->removal.fingerprint);
	const struct store_member *member = quorum_member(all, count, row ? 0 : q->removal.id, row ? row->fingerprint : NULL);
	if (row && !row->leaving) {
		struct master_row leaving = *row;
		leaving.leaving = true;
		write_row(q, &leaving);
	} else if (member) {
		LOG(INFO, "removing a master", "name=%s member=%llu", row ? row->name : "?", (unsigned long long)member->id);
		q->changing = true;
		store_member_remove(q->m->store, member->id, CHANGE_TIMEOUT_US, &q->change, on_changed);
	} else if (row) {
		AUTO_BUF struct buf out = BUF_INIT;
		links_drop(q, row->fingerprint);
		book_write_removed(row->fingerprint, &out);
		change_book(q, &out);
	} else if (q->removal.retires_server && count == 2 && all[0].voter && all[1].voter) {
		const struct store_member *other = all[0].self ? &all[1] : &all[0];
		LOG(INFO, "voter becomes learner", "member=%016llx", (unsigned long long)other->id);
		q->changing = true;
		store_member_demote(q->m->store, other->id, CHANGE_TIMEOUT_US, &q->change, on_changed);
	} else {
		struct err none = { 0 };
		api_removed(q, &none);
		return false;
	}
	return true;
}

/*
 * Return a lost master still in the book that matches this line of RECOVERED_FILE (a fingerprint or
 * RECOVERED_ALL), or NULL. The caller frees it.
 */
static char *find_lost(const struct quorum *q, const struct book *b, struct str line)
{
	AUTO_FREE char *fingerprint = str_dup(line);
	for (size_t i = 0; i < b->count && strcmp(fingerprint, RECOVERED_ALL) == 0; i++)
		if (strcmp(b->rows[i].fingerprint, q->m->node.identity.fingerprint) != 0)
			return xstrdup(b->rows[i].fingerprint);
	return book_find(b, fingerprint) ? MOVE(fingerprint) : NULL;
}

/*
 * After a recovery or restore, remove the lost masters. Their state differs, so they must not
 * rejoin with it.
 */
static bool step_recovered(struct quorum *q, const struct book *b)
{
	AUTO_FREE char *path = node_path(&q->m->node, RECOVERED_FILE);
	AUTO_BUF struct buf text = { .max = (size_t)(64 * KIB) };
	struct err e = { 0 };
	if (!q->recovered)
		return false;
	int rc = disk_read_file(&disk_real, path, (size_t)(64 * KIB), &text, &e);
	if (rc != 0 && rc != E_NOTFOUND)
		quorum_complain(q, "lost masters not known", path, e.text);
	if (rc == 0 && !q->recovery_noted) {             /* record this first: it tells the lost masters that they are excluded */
		AUTO_BUF struct buf out = BUF_INIT;
		q->recovery_noted = true;
		book_write_recovered(&out);
		change_book(q, &out);
		return true;
	}
	for (struct str rest = buf_view(&text); rest.p && rest.len > 0;) {
		AUTO_FREE char *fingerprint = find_lost(q, b, str_cut(&rest, '\n'));
		if (!fingerprint)
			continue;
		AUTO_BUF struct buf out = BUF_INIT;
		links_drop(q, fingerprint);
		book_write_removed(fingerprint, &out);
		change_book(q, &out);
		return true;
	}
	q->recovered = false;
	(void)unlink(path);
	return false;
}

/* Remove a mistakenly recovered master that has given way, so that its machine can rejoin. */
static bool step_gave_way(struct quorum *q, const struct book *b)
{
	const struct master_row *row = q->excluded.gave_way[0] ? book_find(b, q->excluded.gave_way) : NULL;
	if (!row || row->leaving)
		return false;
	struct master_row leaving = *row;
	leaving.leaving = true;
	write_row(q, &leaving);
	return true;
}

static bool step_member(struct quorum *q, const struct book *b, const struct store_member *all, size_t count)
{
	list_each(&q->links.links, it) {
		struct link *l = list_entry(it, struct link, link);
		const struct store_member *member = quorum_member(all, count, l->is.member_id, NULL);
		const struct master_row *row = book_find(b, l->is.fingerprint);
		if (member || !row || row->leaving)
			continue;
		LOG(INFO, "taking a master in", "name=%s member=%llu key=%s", l->is.name, (unsigned long long)l->is.member_id,
		    l->is.fingerprint);
		q->changing = true;
		store_member_add(q->m->store, l->is.member_id, l->is.fingerprint, CHANGE_TIMEOUT_US, &q->change, on_changed);
		return true;
	}
	return false;
}

static bool step_row(struct quorum *q, const struct book *b, const struct master_row *is)
{
	const struct master_row *row = book_find(b, is->fingerprint);
	if (row && (row->leaving || book_row_eq(row, is)))
		return false;
	if (row && row->ip[0] && strcmp(row->ip, is->ip) != 0)
		LOG(INFO, "a master has moved", "name=%s from=%s to=%s", is->name, row->ip, is->ip);
	write_row(q, is);
	return true;
}

static bool step_rows(struct quorum *q, const struct book *b)
{
	struct master_row self;
	quorum_self(q, &self);
	if (step_row(q, b, &self))
		return true;
	list_each(&q->links.links, it)
		if (step_row(q, b, &list_entry(it, struct link, link)->is))
			return true;
	return false;
}

/* Set the lowest feature level of all members, which gates newer commands. */
static void set_level(struct quorum *q, const struct book *b, const struct store_member *all, size_t count)
{
	uint32_t lowest = FEATURE_LEVEL;
	for (size_t i = 0; i < b->count; i++)
		if (b->rows[i].ip[0] && quorum_member(all, count, 0, b->rows[i].fingerprint))
			lowest = MIN(lowest, b->rows[i].feature_level);
	store_feature_level(q->m->store, lowest);
}

/* Pass the leader's address on, for the view and for proxied requests. */
static void point_to_leader(struct quorum *q)
{
	struct master_row leader;
	struct sock_addr to;
	struct err e;
	bool self;
	if (quorum_leader(q, &leader, &self, &e) == 0 && !self && sock_addr_parse(&to, leader.ip, leader.rpc_port, &e) == 0)
		leadership_changed(q->m->lead, &to);
}

static void step(struct loop_defer *d)
{
	struct quorum *q = container_of(d, struct quorum, again);
	struct store_member all[STORE_MEMBERS_MAX];
	if (!q->started)
		return;
	q->book_stale = true;
	links_refresh(q);
	point_to_leader(q);
	q->m->masters_changed(q->m);
	if (!store_leads(q->m->store) || q->changing)
		return;
	const struct book *b = quorum_book(q);
	size_t count = store_members(q->m->store, all);
	set_level(q, b, all, count);
	if (!step_recovered(q, b) && !step_gave_way(q, b) && !step_removal(q, b, all, count) && !step_member(q, b, all, count) &&
	    !step_rows(q, b))
		join_offer_first(q);
}

void quorum_step(struct quorum *q) { loop_defer(q->m->node.loop, &q->again, step); }

/* ---- lifecycle ---- */

static void on_members(void *arg) { quorum_step(arg); }
static void on_role(void *arg, bool leads)
{
	struct quorum *q = arg;
	struct err e = { 0 };
	if (!leads && q->removal.req) {
		(void)err_set(&e, E_NOTLEADER,
			      "this master is no longer the leader; ask the new leader whether the "
			      "removal is done");
		api_removed(q, &e);
	}
	sums_lead(q, leads);
	quorum_step(q);
}

static void on_applied(void *arg, uint64_t index)
{
	struct quorum *q = arg;
	(void)index;
	if (q->book_stale)
		quorum_step(q);
}

struct quorum *quorum_new(struct master *m)
{
	struct quorum *q = xcalloc(1, sizeof(*q));
	q->m = m;
	q->recovered = true;            /* checked when we first become leader */
	q->net = (struct store_net){ .ctx = q, .send = links_send, .full = links_full };
	list_init(&q->joins);
	list_init(&q->asks);
	links_init(q);
	return q;
}

const struct store_net *quorum_net(struct quorum *q) { return &q->net; }

void quorum_attach(struct quorum *q)
{
	store_register(q->m->store, book_tables, book_ops, ARRAY_LEN(book_ops), q);
	store_on_role(q->m->store, on_role, q);
	store_on_members(q->m->store, on_members, q);
	store_on_applied(q->m->store, on_applied, q);
	sums_init(q);
}

void quorum_start(struct quorum *q)
{
	q->started = true;
	trouble_start(q);
	quorum_step(q);
}

void quorum_free(struct quorum *q)
{
	if (!q)
		return;
	propose_cancel(&q->change);
	loop_timer_stop(&q->retry);
	trouble_stop(q);
	excluded_stop(q);
	loop_defer_cancel(&q->again);
	join_fini(q);
	api_fini(q);
	sums_fini(q);
	links_fini(q);
	free(q);
}

void quorum_peer_closed(struct quorum *q, struct rpc_peer *p, const struct err *e)
{
	if (e->code == E_MALFORMED || e->code == E_TOOBIG || e->code == E_DENIED)
		/* e->text has peer-controlled numbers */
		quorum_complain_of_peer(q, "connection closed", p, e, err_meaning(e->code));
	join_closed(q, p);
	links_closed(q, p);
}
