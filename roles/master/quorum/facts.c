/* SPDX-License-Identifier: Apache-2.0 */
/* Lookups of this master, the address book, links and the leader, and rate-limited warnings. */
#include "gen/version.h"
#include "net/base/log.h"
#include "roles/master/quorum/quorum_int.h"

#define COMPLAINT_US MINUTE
#define BOOK_MAX_AGE_US SEC          /* a snapshot can replace it without a command */

void quorum_self(const struct quorum *q, struct master_row *out)
{
	const struct master *m = q->m;
	*out = (struct master_row){ .rpc_port = m->config.rpc_port, .mesos_port = m->config.mesos_port,
				    .marathon_port = m->config.marathon_port, .adminrouter_port = m->config.adminrouter_port,
				    .member_id = store_member_id(m->store), .feature_level = FEATURE_LEVEL };
	(void)str_put(out->fingerprint, sizeof(out->fingerprint), str_of(m->node.identity.fingerprint));
	(void)str_put(out->name, sizeof(out->name), str_of(m->node.name));
	(void)str_put(out->ip, sizeof(out->ip), str_of(m->node.ip));
	(void)str_put(out->version, sizeof(out->version), str_of(DCOS_NODE_VERSION));
}

const struct book *quorum_book(struct quorum *q)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	int64_t now = loop_now_us(q->m->node.loop);
	if (!q->started || (!q->book_stale && now - q->book_us < BOOK_MAX_AGE_US))
		return &q->book;
	q->book_stale = false;
	q->book_us = now;
	if (store_read(q->m->store, &txn, &e) != 0 || book_read(txn, &q->book, &e) != 0)
		quorum_complain(q, "list of masters not read", "", e.text);
	return &q->book;
}

const struct store_member *quorum_member(const struct store_member *all, size_t count, uint64_t id, const char *fingerprint)
{
	for (size_t i = 0; i < count; i++)
		if ((id != 0 && all[i].id == id) || (fingerprint && strcmp(all[i].address, fingerprint) == 0))
			return &all[i];
	return NULL;
}

bool quorum_is_active(struct quorum *q, const struct master_row *row)
{
	struct store_member all[STORE_MEMBERS_MAX];
	size_t count = store_members(q->m->store, all);
	return row->ip[0] && !row->leaving && quorum_member(all, count, 0, row->fingerprint);
}

int quorum_leader(struct quorum *q, struct master_row *out, bool *self, struct err *e)
{
	uint64_t id = store_leader(q->m->store);
	struct link *l = links_find_id(q, id);
	const struct master_row *row = book_find_id(quorum_book(q), id);
	*out = (struct master_row){ .member_id = 0 };
	*self = store_leads(q->m->store);
	if (*self)
		quorum_self(q, out);
	else if (id != 0 && l)
		*out = l->is;
	else if (id != 0 && row && row->ip[0] && id != store_member_id(q->m->store))
		*out = *row;
	else
		return err_set(e, E_NOTLEADER, "the masters have no leader at this moment");
	return 0;
}

void quorum_addresses(struct quorum *q, struct arena *a, dcos_Leader *out)
{
	const struct book *b = quorum_book(q);
	out->masters = arena_array(a, dcos_MasterAddress, b->count + 1);
	for (size_t i = 0; i < b->count; i++)
		if (quorum_is_active(q, &b->rows[i]))
			out->masters[out->masters_count++] = (dcos_MasterAddress){
				.ip = arena_strdup(a, b->rows[i].ip), .has_rpc_port = true, .rpc_port = b->rows[i].rpc_port,
			};
}

struct link *links_find(struct quorum *q, const char *fingerprint)
{
	list_each(&q->links.links, it)
		if (strcmp(list_entry(it, struct link, link)->is.fingerprint, fingerprint) == 0)
			return list_entry(it, struct link, link);
	return NULL;
}

struct link *links_find_id(struct quorum *q, uint64_t member_id)
{
	list_each(&q->links.links, it)
		if (list_entry(it, struct link, link)->is.member_id == member_id)
			return list_entry(it, struct link, link);
	return NULL;
}

struct link *links_find_peer(struct quorum *q, const struct rpc_peer *p)
{
	list_each(&q->links.links, it)
		if (list_entry(it, struct link, link)->peer == p)
			return list_entry(it, struct link, link);
	return NULL;
}

/* Peers control how often this is called, so log each `kind` of warning only once a minute. */
static void complain(struct quorum *q, const char *what, const char *who, const char *reason, const char *kind)
{
	AUTO_FREE char *all = xasprintf("%s|%s|%s", what, who, kind);
	uint32_t hash = map_hash(all, strlen(all));
	int64_t now = loop_now_us(q->m->node.loop);
	for (size_t i = 0; i < COMPLAINTS; i++)
		if (q->complaints[i].hash == hash && q->complaints[i].us + COMPLAINT_US > now && q->complaints[i].us != 0)
			return;
	q->complaints[q->next_complaint % COMPLAINTS].hash = hash;
	q->complaints[q->next_complaint++ % COMPLAINTS].us = now;
	LOG(WARN, what, "who=\"%s\" reason=\"%s\"", who, reason);
}

void quorum_complain(struct quorum *q, const char *what, const char *who, const char *reason)
{
	complain(q, what, who, reason, reason);
}

void quorum_complain_of_peer(struct quorum *q, const char *what, const struct rpc_peer *p, const struct err *e, const char *kind)
{
	struct sock_addr from;
	char where[SOCK_ADDR_TEXT];
	rpc_peer_addr(p, &from);
	sock_addr_host(&from, where);
	complain(q, what, where, e->text, kind);
}

void quorum_peer_refused(struct rpc_peer *p, const struct err *e)
{
	quorum_complain_of_peer(quorum_of(p), "connection refused", p, e, e->text);
	rpc_peer_close(p);
}
