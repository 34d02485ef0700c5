/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/visitors/edges.h"

#include <arpa/inet.h>

#include "net/limits.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/storage/storage.h"
#include "roles/node/machine/public_ip.h"

#define PADDING_BYTES    1500
#define ANSWER_US        (3 * SEC)
#define ANSWER_BYTES_MAX ((size_t)(64 * KIB))

static void edge_stop(struct public_edge *edge)
{
	http_call_cancel(edge->at_public.call);
	http_call_cancel(edge->at_private.call);
	edge->at_public = edge->at_private = (struct edge_question){ 0 };
	edge->is = (struct edge_readiness){ 0 };
}

/* A node that is away names no public address, and keeps its last one. */
static struct public_edge *note_node(struct public_edges *all, const char *ip,
				     const char *public_ip)
{
	struct public_edge *edge = map_find_c(&all->by_ip, ip);
	struct in_addr parsed;
	const bool has_address = inet_pton(AF_INET, public_ip, &parsed) == 1;
	if (!edge && has_address && map_count(&all->by_ip) < LIMIT_HOOK_EDGES) {
		edge = xcalloc(1, sizeof(*edge));
		(void)map_put_c(&all->by_ip, ip, edge);
	}
	if (!edge)
		return NULL;
	if (has_address && !cstr_eq(edge->public_ip, public_ip)) {
		edge_stop(edge);
		(void)str_put(edge->public_ip, sizeof(edge->public_ip), str_of(public_ip));
	}
	edge->is_member = true;
	return edge;
}

static void note_agent(void *arg, const struct agent_standing *agent)
{
	struct public_edges *all = arg;
	struct public_edge *edge = agent->ip ? note_node(all, agent->ip, agent->public_ip) : NULL;
	all->lacks_agent |= !edge && !agent->connected;
	if (edge)
		(void)str_put(edge->host, sizeof(edge->host), str_of(agent->host));
}

/* The address of a retired node may soon belong to a stranger. */
static void drop_unmarked(struct public_edges *all)
{
	map_each(&all->by_ip, entry) {
		struct public_edge *edge = entry->value;
		if (edge->is_member) {
			edge->is_member = false;
			continue;
		}
		edge_stop(edge);
		free(map_remove_c(&all->by_ip, entry->key));
	}
}

void public_edges_update(struct public_edges *all, struct master *m)
{
	struct quorum_master masters[STORE_MEMBERS_MAX];
	const size_t count = quorum_masters(m->quorum, masters);
	char own[INET_ADDRSTRLEN];
	if (!all->has_read_own && public_ip_read(&m->node, own))
		(void)note_node(all, m->node.ip, own);
	(void)note_node(all, m->node.ip, ""); /* also while this master is joining */
	all->has_read_own = true;
	all->lacks_agent = false;
	/* The leader asks only the agents, so that two sources cannot disagree. */
	for (size_t i = 0; i < count; i++) {
		struct public_edge *edge =
			note_node(all, masters[i].host, m->leads ? "" : masters[i].public_ip);
		if (edge)
			edge->is_master = true;
	}
	mesos_each_standing(m->mesos, note_agent, all);
	drop_unmarked(all);
}

/* A node without an edge may run a web server that answers 200 at every path. */
static bool says_ready(const struct http_answer *a)
{
	const struct str line = STR("\nReady.\n");
	return a->status == 200 && a->body.p && memmem(a->body.p, a->body.len, line.p, line.len);
}

static void question_on_answer(struct http_call *c, const struct http_answer *a,
			       const struct err *e)
{
	struct edge_question *q = http_call_arg(c);
	q->call = NULL;
	if (e->code == 0)
		q->answer = says_ready(a) ? EDGE_IS_READY : EDGE_IS_UNREADY;
}

static void ask(struct edge_question *q, struct loop *loop, const char *ip)
{
	static const struct http_call_events events = { .done = question_on_answer };
	/* An edge that gets no full packet serves no visitor. */
	AUTO_FREE char *padding = xasprintf("DCOS-Padding: %0*d", PADDING_BYTES, 0);
	const char *const headers[] = { "Connection: close", padding, NULL };
	AUTO_FREE char *url = xasprintf("http://%s/_dcos/ready", ip);
	const struct http_call_spec spec = {
		.method = GET,
		.url = url,
		.headers = headers,
		.timeout_us = ANSWER_US,
		.body_max = ANSWER_BYTES_MAX,
	};
	q->answer = EDGE_IS_SILENT;
	q->call = http_call_start(loop, &spec, &events, q);
}

bool public_edge_is_server(const struct public_edge *edge)
{
	return edge->is_master && edge->host[0];
}

void public_edges_probe(struct public_edges *all, struct master *m, bool only_servers)
{
	struct edge_readiness *round[LIMIT_HOOK_EDGES];
	size_t count = 0;
	if (only_servers != all->only_servers)
		public_edges_stop(all);
	all->only_servers = only_servers;
	map_each(&all->by_ip, entry) {
		struct public_edge *edge = entry->value;
		if (only_servers && !public_edge_is_server(edge))
			continue;
		if (edge->at_public.call || edge->at_private.call)
			return;
		edge->is.is_leader = cstr_eq(entry->key, m->node.ip);
		edge->is.missed = storage_score_missed(m->storage, entry->key);
		edge->is.at_public = edge->at_public.answer;
		edge->is.at_private = edge->at_private.answer;
		round[count++] = &edge->is;
	}
	if (all->in_round)
		readiness_end_round(&all->readiness, round, count);
	all->in_round = true;
	map_each(&all->by_ip, entry) {
		struct public_edge *edge = entry->value;
		if (only_servers && !public_edge_is_server(edge))
			continue;
		ask(&edge->at_public, m->node.loop, edge->public_ip);
		ask(&edge->at_private, m->node.loop, entry->key);
	}
}

void public_edges_stop(struct public_edges *all)
{
	map_each(&all->by_ip, entry) {
		edge_stop(entry->value);
	}
	all->readiness = (struct readiness){ 0 };
	all->in_round = false;
}

void public_edges_fini(struct public_edges *all)
{
	drop_unmarked(all);
	map_fini(&all->by_ip);
}
