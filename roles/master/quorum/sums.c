/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Checks that all masters have the same state. The leader periodically names an index. Each master
 * computes checksums of its tables at that index (store/sums.c) and sends them to the leader. A
 * master that differs from the majority of voters drops its state and rejoins:
 *
 *   leader:  every compare_us --> MASTER_SUM_AT to all
 *            a majority of reports agrees --> MASTER_DIFFERS to the rest
 *   others:  MASTER_SUM_AT --> compute checksums --> MASTER_SUMS
 *            MASTER_DIFFERS --> write mark, restart, drop state, rejoin
 *
 * Masters of different versions may encode rows differently, so they are not compared.
 */
#include "roles/master/quorum/quorum_int.h"

#include <stdio.h>

#include "gen/version.h"
#include "net/base/log.h"

#define REASON_MAX 1024
#define SUMS_BYTES_MAX ((size_t)(64 * KIB))

ssize_t sums_majority(const struct str *said, size_t count, size_t voters)
{
	for (size_t i = 0; i < count; i++) {
		size_t equal = 0;
		for (size_t j = 0; j < count; j++)
			equal += str_eq(said[i], said[j]);
		if (2 * equal > voters)
			return (ssize_t)i;
	}
	return -1;
}

/* ---- the master that differs ---- */

static const dcos_TableSum *find_table(const dcos_StateSums *s, const char *name)
{
	for (size_t i = 0; i < s->tables_count; i++)
		if (cstr_eq(s->tables[i].table, name))
			return &s->tables[i];
	return NULL;
}

/* List the tables that differ. */
static void list_different(const dcos_StateSums *own, const dcos_StateSums *theirs, struct buf *out)
{
	for (size_t i = 0; i < own->tables_count; i++) {
		const dcos_TableSum *a = &own->tables[i], *b = find_table(theirs, a->table);
		if (!b || a->rows != b->rows || a->crc != b->crc)
			buf_printf(out, "%s%s (%llu rows, theirs %llu)", out->len > 0 ? ", " : "", a->table,
				   (unsigned long long)a->rows, b ? (unsigned long long)b->rows : 0);
	}
}

static void differs(struct quorum *q, struct str truth)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf reason = { .max = REASON_MAX };
	dcos_StateSums own, theirs;
	struct err e;
	if (q->sums.own.len == 0 || str_eq(buf_view(&q->sums.own), truth) ||
	    pb_read(&a, dcos_StateSums_fields, buf_view(&q->sums.own), &own, &e) != 0 ||
	    pb_read(&a, dcos_StateSums_fields, truth, &theirs, &e) != 0 || own.index != theirs.index)
		return;
	list_different(&own, &theirs, &reason);
	AUTO_FREE char *text = xasprintf("at index %llu the majority has other tables: %.900s", (unsigned long long)own.index, buf_cstr(&reason));
	quorum_start_over(q, text);
}

void sums_serve_differs(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct link *l = links_find_peer(q, p);
	if (!req && l && l->is.member_id == store_leader(q->m->store))
		differs(q, payload);
}

/* ---- the leader's comparison ---- */

static void forget_reports(struct sums *s)
{
	for (size_t i = 0; i < s->count; i++)
		buf_fini(&s->reports[i].said);
	s->count = 0;
	s->complained = false;
}

static void judge(struct quorum *q)
{
	struct sums *s = &q->sums;
	struct store_member all[STORE_MEMBERS_MAX];
	struct str said[LIMIT_MASTERS];
	size_t count = store_members(q->m->store, all), voters = 0;
	for (size_t i = 0; i < count; i++)
		voters += all[i].voter;
	for (size_t i = 0; i < s->count; i++)
		said[i] = buf_view(&s->reports[i].said);
	ssize_t truth = sums_majority(said, s->count, voters);
	if (truth < 0 && s->count >= voters && !s->complained) {
		LOG(ERROR, "the masters hold different states and none has a majority; restore from a backup", "index=%llu",
		    (unsigned long long)s->index);
		s->complained = true;
	}
	for (size_t i = 0; truth >= 0 && i < s->count; i++) {
		struct link *l = links_find(q, s->reports[i].fingerprint);
		if (l && !str_eq(said[i], said[truth])) {
			LOG(ERROR, "a master's state differs from the majority's", "name=%s index=%llu", l->is.name, (unsigned long long)s->index);
			rpc_send(l->peer, dcos_Method_MASTER_DIFFERS, said[truth]);
		}
	}
	if (truth >= 0)
		differs(q, said[truth]);
}

static void report(struct quorum *q, const char *fingerprint, struct str said)
{
	struct sums *s = &q->sums;
	struct store_member all[STORE_MEMBERS_MAX];
	const struct store_member *m = quorum_member(all, store_members(q->m->store, all), 0, fingerprint);
	for (size_t i = 0; i < s->count; i++)
		if (strcmp(s->reports[i].fingerprint, fingerprint) == 0)
			return;
	if (!m || !m->voter || s->count == ARRAY_LEN(s->reports))
		return;
	(void)str_put(s->reports[s->count].fingerprint, sizeof(s->reports[0].fingerprint), str_of(fingerprint));
	buf_init(&s->reports[s->count].said, SUMS_BYTES_MAX);
	(void)buf_str(&s->reports[s->count++].said, said);
	judge(q);
}

void sums_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct link *l = links_find_peer(q, p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_StateSums in;
	struct err e = { 0 };
	if (req || !l || !store_leads(q->m->store) || payload.len > SUMS_BYTES_MAX)
		return;
	if (pb_read(&a, dcos_StateSums_fields, payload, &in, &e) != 0)
		quorum_complain(q, "sums not read", l->is.name, e.text);
	else if (in.index == q->sums.index)
		report(q, l->is.fingerprint, payload);
}

static bool one_version(struct quorum *q)
{
	size_t links = 0;
	list_each(&q->links.links, it) {
		if (strcmp(list_entry(it, struct link, link)->is.version, DCOS_NODE_VERSION) != 0)
			return false;
		links++;
	}
	return links > 0;
}

static void compare(struct loop_timer *t)
{
	struct quorum *q = container_of(t, struct quorum, sums.timer);
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	loop_timer_start_lazy(q->m->node.loop, t, q->m->config.compare_us, compare);
	if (!one_version(q))
		return;
	forget_reports(&q->sums);
	q->sums.index = store_sum_next(q->m->store);
	if (pb_write(dcos_StateSums_fields, &(dcos_StateSums){ .has_index = true, .index = q->sums.index }, &out, &e) != 0)
		return;
	list_each(&q->links.links, it)
		rpc_send(list_entry(it, struct link, link)->peer, dcos_Method_MASTER_SUM_AT, buf_view(&out));
}

void sums_lead(struct quorum *q, bool leads)
{
	forget_reports(&q->sums);
	q->sums.index = 0;
	if (leads)
		loop_timer_start_lazy(q->m->node.loop, &q->sums.timer, q->m->config.compare_us, compare);
	else
		loop_timer_stop(&q->sums.timer);
}

/* ---- every master's part ---- */

void sums_serve_at(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_StateSums in;
	struct err e;
	if (!req && links_find_peer(q, p) && pb_read(&a, dcos_StateSums_fields, payload, &in, &e) == 0)
		store_sum_at(q->m->store, in.index);
}

static void on_sum(void *arg, uint64_t index, const struct store_sum *sums, size_t count, const struct err *failure)
{
	struct quorum *q = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = *failure;
	dcos_StateSums out = { .has_index = true, .index = index, .tables = arena_array(&a, dcos_TableSum, count),
			       .tables_count = (pb_size_t)count };
	if (e.code == E_CORRUPT)
		quorum_start_over(q, e.text);
	for (size_t i = 0; i < count; i++)
		out.tables[i] = (dcos_TableSum){ .table = (char *)sums[i].table, .has_rows = true, .rows = sums[i].rows,
						 .has_crc = true, .crc = sums[i].crc };
	buf_reset(&q->sums.own);
	if (e.code != 0 || pb_write(dcos_StateSums_fields, &out, &q->sums.own, &e) != 0) {
		quorum_complain(q, "tables not summed up", "", e.text);
		return;
	}
	struct link *l = links_find_id(q, store_leader(q->m->store));
	if (store_leads(q->m->store) && index == q->sums.index)
		report(q, q->m->node.identity.fingerprint, buf_view(&q->sums.own));
	else if (l)
		rpc_send(l->peer, dcos_Method_MASTER_SUMS, buf_view(&q->sums.own));
}

void sums_init(struct quorum *q)
{
	buf_init(&q->sums.own, SUMS_BYTES_MAX);
	store_on_sum(q->m->store, on_sum, q);
}

void sums_fini(struct quorum *q)
{
	loop_timer_stop(&q->sums.timer);
	forget_reports(&q->sums);
	buf_fini(&q->sums.own);
}
