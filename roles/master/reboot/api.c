/* SPDX-License-Identifier: Apache-2.0 */
/*
 * /dcos/v1/reboot. POST takes {"nodes": [IP…]} or {"all": true}, and "accept": the apps that may be
 * down, "acceptFewer": those that may fall below their minimum, and "noticeSeconds".
 * With ?dryRun=true it answers with each node's drain plan instead.
 */
#include "net/http/aside.h"
#include "net/http/unknown.h"
#include "roles/master/marathon/drain.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/reboot/reboot_int.h"
#include "store/kv_fork.h"

#define NODES_MAX 500 /* the preview of each node may look at every instance */

struct known_nodes {
	struct arena *arena;
	struct map by_ip; /* reboot_Node */
	struct quorum_master masters[STORE_MEMBERS_MAX];
	size_t master_count;
};

static reboot_Node *node_at(struct known_nodes *k, const char *ip)
{
	reboot_Node *node = map_find_c(&k->by_ip, ip);
	if (!node) {
		node = arena_new(k->arena, reboot_Node);
		node->ip = arena_strdup(k->arena, ip);
		(void)map_put_c(&k->by_ip, ip, node);
	}
	return node;
}

/* An address may also have had an agent that is now unreachable. */
static void add_agent(void *arg, const struct agent_standing *agent)
{
	reboot_Node *node = node_at(arg, agent->ip);
	if (!node->agent_id || agent->connected)
		node->agent_id = (char *)agent->id;
}

static void find_nodes(struct master *m, struct known_nodes *k)
{
	mesos_each_standing(m->mesos, add_agent, k);
	k->master_count = quorum_masters(m->quorum, k->masters);
	for (size_t i = 0; i < k->master_count; i++)
		(void)node_at(k, k->masters[i].host);
}

/* The leader comes last, so that leadership changes only once. */
static void choose_all(const struct master *m, struct known_nodes *k, reboot_Plan *p)
{
	map_each(&k->by_ip, entry)
		if (!cstr_eq(entry->key, m->node.ip))
			p->nodes[p->nodes_count++] = *(reboot_Node *)entry->value;
	p->nodes[p->nodes_count++] = *node_at(k, m->node.ip);
}

static int choose_named(struct known_nodes *k, yyjson_val *names, reboot_Plan *p, struct err *e)
{
	yyjson_val *name;
	size_t i, n;
	if (yyjson_arr_size(names) == 0)
		return err_set(e, E_INVALID, "no node is named; send \"nodes\" or \"all\"");
	yyjson_arr_foreach(names, i, n, name) {
		const char *ip = yyjson_is_str(name) ? yyjson_get_str(name) : "";
		const reboot_Node *node = map_remove_c(&k->by_ip, ip);
		if (!node)
			return err_set(e, E_INVALID,
				       "'%s' is named twice or is not the address of a node; see "
				       "`dcos node`",
				       ip);
		p->nodes[p->nodes_count++] = *node;
	}
	return 0;
}

static char **read_ids(struct arena *a, yyjson_val *list, pb_size_t *out_count)
{
	char **ids = arena_array(a, char *, yyjson_arr_size(list) + 1);
	yyjson_val *id;
	size_t i, n;
	*out_count = 0;
	yyjson_arr_foreach(list, i, n, id)
		if (yyjson_is_str(id))
			ids[(*out_count)++] = (char *)yyjson_get_str(id);
	return ids;
}

static struct agent_standing agent_on(const struct reboot *rb, const reboot_Node *node)
{
	struct agent_standing agent;
	(void)mesos_standing(rb->m->mesos, node->agent_id ? node->agent_id : "", &agent);
	return agent;
}

/* Refuses what would stop the plan halfway. */
static int check_nodes(const struct reboot *rb, const reboot_Plan *p, struct err *e)
{
	if (p->nodes_count > NODES_MAX)
		return err_set(e, E_INVALID, "name at most %d nodes at a time", NODES_MAX);
	for (size_t i = 0; i < p->nodes_count; i++) {
		struct agent_standing agent = agent_on(rb, &p->nodes[i]);
		if (agent.id && (!agent.connected || agent.scheduled))
			return err_set(e, E_CONFLICT,
				       "%s is %s; fix that, or name only other nodes", agent.ip,
				       agent.connected ? "in a maintenance schedule"
						       : "not connected");
	}
	return 0;
}

static int read_request(struct http_req *r, struct known_nodes *k, reboot_Plan *p, struct err *e)
{
	const struct reboot *rb = r->arg;
	static const char *const members[] = { "all",         "nodes",         "accept",
					       "acceptFewer", "noticeSeconds", NULL };
	yyjson_val *body;
	if (json_parse_in(&r->arena, r->body, &body, e) != 0 ||
	    unknown_member(body, members, e) != 0 ||
	    unknown_parameter(r->query, (const char *[]){ "dryRun", NULL }, e) != 0)
		return e->code;
	int64_t notice = json_int(body, "noticeSeconds", 0);
	if (notice < 0 || notice > REBOOT_NOTICE_MAX_US / SEC)
		return err_set(e, E_INVALID, "the notice can be five minutes at most");
	p->has_notice_us = true;
	p->notice_us = notice * SEC;
	p->accepted = read_ids(&r->arena, json_at(body, "accept"), &p->accepted_count);
	p->accepted_fewer =
		read_ids(&r->arena, json_at(body, "acceptFewer"), &p->accepted_fewer_count);
	p->nodes = arena_array(&r->arena, reboot_Node, map_count(&k->by_ip) + 1);
	if (!json_bool(body, "all", false))
		return choose_named(k, json_at(body, "nodes"), p, e);
	choose_all(rb->m, k, p);
	return 0;
}

static bool pauses_masters(const struct known_nodes *k, const char *ip)
{
	size_t voters = 0;
	bool votes = false;
	for (size_t i = 0; i < k->master_count; i++) {
		voters += k->masters[i].voter;
		votes |= k->masters[i].voter && cstr_eq(k->masters[i].host, ip);
	}
	return votes && !reboot_keeps_majority(voters);
}

static void reply_preview(struct http_req *r, const struct known_nodes *k, const reboot_Plan *p)
{
	struct marathon *ma = ((struct reboot *)r->arg)->m->marathon;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct drain_plan *drains = arena_array(&r->arena, struct drain_plan, p->nodes_count);
	struct map by_agent = { 0 };
	for (size_t i = 0; i < p->nodes_count; i++) {
		drains[i].agent_id = p->nodes[i].agent_id ? p->nodes[i].agent_id : "";
		(void)map_put_c(&by_agent, drains[i].agent_id, &drains[i]);
	}
	drain_plan_all(ma, &r->arena, &by_agent, DRAIN_EACH);
	map_fini(&by_agent);

	jw_obj(&w, NULL);
	jw_arr(&w, "nodes");
	for (size_t i = 0; i < p->nodes_count; i++) {
		jw_obj(&w, NULL);
		jw_str(&w, "ip", p->nodes[i].ip);
		jw_bool(&w, "pausesMasters", pauses_masters(k, p->nodes[i].ip));
		jw_bool(&w, "staysDrained", agent_on(r->arg, &p->nodes[i]).deactivated);
		drain_plan_write(&w, ma, &drains[i]);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* Returns false if r has been answered or passed on. */
static bool begin(struct http_req *r, void (*handler)(struct http_req *r), reboot_Plan *out)
{
	struct reboot *rb = r->arg;
	struct err e = { 0 };
	if (!at_leader(rb->m, r, handler))
		return false;
	int rc = reboot_read(rb, &r->arena, out, &e);
	if (rc == 0 && r->method != GET && rb->write.command)
		rc = err_set(&e, E_BUSY, "the plan of reboots is just changing; try again");
	if (rc == 0 && r->method != GET && rb->held)
		rc = err_set(&e, E_CONFLICT,
			     "the nodes are being upgraded; wait for that, or end it with "
			     "`dcos-node upgrade --all --cancel`");
	if (rc != 0)
		http_reply_err(r, &e);
	return rc == 0;
}

static void post_plan(struct http_req *r)
{
	struct reboot *rb = r->arg;
	reboot_Plan old, p = { 0 };
	struct err e = { 0 };
	if (!begin(r, post_plan, &old))
		return;
	if (reboot_is_running(&old)) {
		http_reply_message(
			r, 409, "nodes are being rebooted already; see `dcos node reboot status`");
		return;
	}
	const bool is_preview = http_query_bool(r, "dryRun", false);
	if (is_preview && drain_plan_all_is_long(rb->m->marathon) &&
	    aside_takes(r, kv_fork_enter_child))
		return;
	struct known_nodes *k = arena_new(&r->arena, struct known_nodes);
	k->arena = &r->arena;
	find_nodes(rb->m, k);
	int rc = read_request(r, k, &p, &e);
	map_fini(&k->by_ip);
	if (rc == 0)
		rc = check_nodes(rb, &p, &e);
	if (rc != 0)
		http_reply_err(r, &e);
	else if (is_preview)
		reply_preview(r, k, &p);
	else
		reboot_write(rb, &p, r);
}

static void get_plan(struct http_req *r)
{
	static const char *const phases[] = { "checking", "draining", "rebooting", "recovering" };
	const struct reboot *rb = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	reboot_Plan p;
	if (!begin(r, get_plan, &p))
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "state",
	       p.error                 ? "stopped"
	       : reboot_is_running(&p) ? "running"
	       : p.nodes_count > 0     ? "done"
				       : "none");
	jw_arr(&w, "nodes");
	for (size_t i = 0; i < p.nodes_count; i++)
		jw_str(&w, NULL, p.nodes[i].ip);
	jw_end(&w);
	jw_arr(&w, "drained");
	for (size_t i = 0; i < p.finished && i < p.nodes_count; i++)
		if (agent_on(rb, &p.nodes[i]).deactivated)
			jw_str(&w, NULL, p.nodes[i].ip);
	jw_end(&w);
	jw_int(&w, "finished", p.finished);
	if (p.finished < p.nodes_count) {
		jw_str(&w, "node", p.nodes[p.finished].ip);
		jw_str(&w, "phase", phases[p.phase]);
		jw_str(&w, "message", p.error ? p.error : rb->awaits);
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* A node that is going down is still brought back. */
static void delete_plan(struct http_req *r)
{
	reboot_Plan p;
	if (!begin(r, delete_plan, &p))
		return;
	if (p.finished >= p.nodes_count) {
		http_reply_message(r, 404, "no reboot is under way");
		return;
	}
	if (!p.error)
		reboot_undo_drain(r->arg, &p);
	if (!p.error && p.phase >= reboot_Phase_BOOT)
		p.nodes_count = p.finished + 1;
	else
		p = (reboot_Plan){ 0 };
	reboot_write(r->arg, &p, r);
}

/* clang-format off */
const struct route reboot_routes[] = {
	/* method  path               handler      permission        body  help */
	{ GET,     "/dcos/v1/reboot", get_plan,    "dcos:superuser", 0,    "How far the reboots have come" },
	{ POST,    "/dcos/v1/reboot", post_plan,   "dcos:superuser", MIB,  "Reboot nodes, one at a time. ?dryRun=" },
	{ DELETE,  "/dcos/v1/reboot", delete_plan, "dcos:superuser", 0,    "Reboot no further nodes" },
	ROUTE_END,
};
/* clang-format on */
