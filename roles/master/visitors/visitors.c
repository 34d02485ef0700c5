/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/visitors/visitors.h"

#include "roles/master/quorum/quorum.h"
#include "roles/master/visitors/hooks.h"

#define AGENTS_RETURN_US (20 * SEC) /* after an election */
#define ROUTINE_US       (10 * SEC)
#define ROUTINE_SERVERS  3 /* with fewer, nobody can tell whose public link is broken */

static bool is_watched(const struct visitors *v, const struct public_edge *edge,
		       struct problem_list *l)
{
	const struct problem *p = problems_find(l, PROBLEM_NODE_LOST, edge->host);
	return map_count(&v->hooks) > 0 || (p && p->rule == &problem_rules[PROBLEM_NODE_LOST]);
}

void visitors_step(struct visitors *v, struct problem_list *problems)
{
	struct master *m = v->master;
	public_edges_update(&v->edges, m);
	if (!m->leads || m->node.rehearsal)
		return;
	(void)address_hooks_load(&v->hooks, m,
				 &(struct err){ 0 }); /* else they stay as they were */

	bool any_watched = map_count(&v->hooks) > 0, any_dead = false;
	size_t servers = 0;
	map_each(&v->edges.by_ip, entry) {
		const struct public_edge *edge = entry->value;
		any_watched |= is_watched(v, edge, problems);
		any_dead |= readiness_is_dead(&edge->is);
		servers += public_edge_is_server(edge);
	}
	if (!any_watched && servers < ROUTINE_SERVERS) {
		visitors_stop(v);
		return;
	}
	if (any_watched || loop_now_us(m->node.loop) >= v->routine_due_us) {
		v->routine_due_us = loop_now_us(m->node.loop) + ROUTINE_US;
		public_edges_probe(&v->edges, m, !any_watched);
	}
	if (any_dead)
		site_records_step(&v->records, m);
	else
		site_records_clear(&v->records);
	if (v->edges.lacks_agent &&
	    loop_unix_us(m->node.loop) - m->elected_unix_us < AGENTS_RETURN_US)
		return;
	map_each(&v->hooks, entry) {
		address_hook_step(entry->value, &v->edges);
	}
	if (readiness_blames_leader(&v->edges.readiness))
		quorum_hand_over(m->quorum, "it has lost the public network");
}

/* Servers behind one NAT or balancer share an address. */
static bool is_dead_address(const struct visitors *v, const char *ip)
{
	map_each(&v->edges.by_ip, entry) {
		const struct public_edge *edge = entry->value;
		if (cstr_eq(edge->public_ip, ip) && !readiness_is_dead(&edge->is))
			return false;
	}
	return true;
}

void visitors_find_problems(const struct visitors *v, struct problem_list *l)
{
	map_each(&v->edges.by_ip, entry) {
		const struct public_edge *edge = entry->value;
		AUTO_BUF struct buf names = BUF_INIT;
		if (is_dead_address(v, edge->public_ip) &&
		    (public_edge_is_server(edge) || is_watched(v, edge, l)))
			site_records_names_of(&v->records, edge->public_ip, &names);
		if (names.len > 0)
			(void)problems_add(l, PROBLEM_ADDRESS_DEAD, edge->public_ip,
					   "this address does not answer, but DNS still gives it "
					   "to visitors of %s",
					   buf_cstr(&names));
	}
	if (v->master->node.rehearsal)
		return;
	map_each(&v->hooks, entry) {
		const struct address_hook *h = entry->value;
		if (address_hook_is_paused(h))
			(void)problems_add(
				l, PROBLEM_HOOK_PAUSED, h->name,
				"this hook is off, because the masters were restored or recovered");
		else if (h->failure.code != 0)
			(void)problems_add(
				l, PROBLEM_HOOK_FAILING, h->name,
				"this hook cannot lead visitors to the ready servers: %s",
				h->failure.text);
	}
}

void visitors_stop(struct visitors *v)
{
	address_hooks_clear(&v->hooks);
	public_edges_stop(&v->edges);
	site_records_clear(&v->records);
}

void visitors_fini(struct visitors *v)
{
	visitors_stop(v);
	public_edges_fini(&v->edges);
}
