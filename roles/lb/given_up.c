/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/given_up.h"

#include <arpa/inet.h>

#define RETURN_US (10 * SEC) /* an agent that has returned reports its dead tasks in this time */

/*
 * The rules of peers. A task that was only suspect when it ended either went down with its machine,
 * or ended normally while its agent restarted. In the second case a slow reader may still be
 * receiving its last bytes.
 */
static char all_connections, unless_unread;

struct silent_task {
	char *agent_id;
	bool lost, ended; /* ended: its peers were added */
	size_t peer_count;
	struct tcp_end peers[];
};

static struct str key_of(const struct tcp_end *peer)
{
	return str_n((const char *)peer, sizeof(*peer));
}

static void add_peer(struct silent_task *t, const char *ip, uint32_t port)
{
	struct tcp_end peer = { .ip.s6_addr32[2] = htonl(0xffff), .port = port };
	if (ip && (inet_pton(AF_INET, ip, &peer.ip.s6_addr32[3]) == 1 ||
		   inet_pton(AF_INET6, ip, &peer.ip) == 1))
		t->peers[t->peer_count++] = peer;
}

/* A container's own address also covers the connections that it has opened. */
static struct silent_task *task_new(const dcos_ViewName *row)
{
	const size_t most = (size_t)row->container_ips_count + row->ports_count;
	struct silent_task *t = xcalloc(1, sizeof(*t) + most * sizeof(*t->peers));
	t->agent_id = xstrdup(row->agent_id ? row->agent_id : "");
	t->lost = row->lost;
	for (size_t i = 0; i < row->container_ips_count; i++)
		if (!cstr_eq(row->container_ips[i], row->agent_ip))
			add_peer(t, row->container_ips[i], 0);
	for (const dcos_ViewPort *p = row->ports; p && p < row->ports + row->ports_count; p++)
		if (!p->inside && p->number != 0 && !cstr_eq(p->protocol, "udp"))
			add_peer(t, row->agent_ip, p->number);
	return t;
}

static void task_free(struct silent_task *t)
{
	if (t)
		free(t->agent_id);
	free(t);
}

static void give_up(struct given_up *g, struct silent_task *t)
{
	if (t->ended)
		return;
	t->ended = true;
	for (size_t i = 0; i < t->peer_count; i++)
		(void)map_put(&g->peers, key_of(&t->peers[i]),
			      t->lost ? &all_connections : &unless_unread);
	for (size_t i = 0; t->lost && i < t->peer_count; i++)
		free(map_put(&g->lingering, key_of(&t->peers[i]), xstrdup(t->agent_id)));
	g->news |= t->peer_count > 0;
}

static void note_answering(struct given_up *g, struct str key, const dcos_ViewName *task)
{
	struct silent_task *before = map_remove(&g->answering, key);
	task_free(before && !task ? map_put(&g->removed, key, before) : before);
	if (task && !task->suspect && !task->lost && task->container_ips_count > 0 &&
	    !cstr_eq(task->container_ips[0], task->agent_ip))
		(void)map_put(&g->answering, key, task_new(task));
}

void given_up_put_task(struct given_up *g, struct str key, const dcos_ViewName *task)
{
	note_answering(g, key, task);
	struct silent_task *before = map_remove(&g->silent, key);
	if (!task && before)
		give_up(g, before);
	if (task && (task->suspect || task->lost)) {
		struct silent_task *t = task_new(task);
		t->ended = before && before->ended;
		(void)map_put(&g->silent, key, t);
		if (task->lost && task->draining)
			give_up(g, t);
	}
	task_free(before);
}

void given_up_put_agent(struct given_up *g, struct str agent_id, const dcos_ViewAgent *agent)
{
	int64_t *return_us = xmalloc(sizeof(*return_us));
	*return_us = agent->reregistered_us;
	free(map_put(&g->returns, agent_id, return_us));
}

void given_up_remove_agent(struct given_up *g, struct str agent_id)
{
	free(map_remove(&g->returns, agent_id));
	map_each(&g->silent, entry) {
		struct silent_task *t = entry->value;
		if (t->lost && str_eq_c(agent_id, t->agent_id))
			give_up(g, t);
	}
}

void given_up_put_own_agent(struct given_up *g, const dcos_ViewAgent *agent)
{
	g->is_away = agent->lost || agent->suspect;
	g->was_away |= g->is_away || agent->reregistered_us != g->reregistered_us;
	g->reregistered_us = agent->reregistered_us;
}

static void tasks_free(struct map *tasks)
{
	map_each(tasks, entry)
		task_free(entry->value);
	map_fini(tasks);
}

void given_up_settle(struct given_up *g, int64_t unix_us)
{
	map_each(&g->removed, entry) {
		struct silent_task *t = entry->value;
		const int64_t *return_us = map_find_c(&g->returns, t->agent_id);
		if (g->was_away || (return_us && llabs(unix_us - *return_us) < RETURN_US))
			give_up(g, t);
	}
	tasks_free(&g->removed);
	g->was_away = g->is_away;
}

bool given_up_has(const struct given_up *g, const struct tcp_end *peer, bool unread)
{
	const char *rule = map_find(&g->peers, key_of(peer));
	if (!rule)
		rule = map_find(&g->peers, key_of(&(struct tcp_end){ .ip = peer->ip }));
	return rule == &all_connections || (rule == &unless_unread && !unread);
}

void given_up_forget_peers(struct given_up *g)
{
	map_clear(&g->peers);
}

static void forget_lingering(struct given_up *g)
{
	map_each(&g->lingering, entry)
		free(entry->value);
	map_fini(&g->lingering);
}

void given_up_repeat(struct given_up *g, int64_t unix_us)
{
	map_each(&g->lingering, entry) {
		const int64_t *return_us = map_find_c(&g->returns, entry->value);
		if (!return_us || unix_us - *return_us < MINUTE)
			continue;
		(void)map_put(&g->peers, str_n(entry->key, sizeof(struct tcp_end)),
			      &all_connections);
		g->news = true;
	}
	forget_lingering(g);
}

void given_up_fini(struct given_up *g)
{
	forget_lingering(g);
	tasks_free(&g->silent);
	tasks_free(&g->answering);
	tasks_free(&g->removed);
	map_each(&g->returns, entry)
		free(entry->value);
	map_fini(&g->returns);
	map_fini(&g->peers);
}
