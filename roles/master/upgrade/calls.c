/* SPDX-License-Identifier: Apache-2.0 */
/* Serves UPGRADE_CALL, which starts, shows or cancels a plan, and the nodes' UPGRADE_REPORT. */
#include "net/protobuf/pb_util.h"
#include "net/tls/scram.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/reboot/reboot.h"
#include "roles/master/upgrade/upgrade_int.h"
#include "store/features.h"

#define NODES_MAX    1000 /* each phase of each node stores the whole plan */
#define SHA256_CHARS 64
#define REASON_MAX   400 /* bytes of a node's report that are kept */

/* ---- making a plan ---- */

struct known_node {
	upgrade_Node node;
	uint32_t level; /* of its agent, or else its master */
	bool agent_away, master_away;
};

struct node_census {
	struct master *m;
	struct arena *arena;
	struct map by_ip; /* struct known_node */
};

static struct known_node *node_at(struct node_census *c, const char *ip)
{
	struct known_node *k = map_find_c(&c->by_ip, ip);
	if (!k) {
		k = arena_new(c->arena, struct known_node);
		k->node.ip = arena_strdup(c->arena, ip);
		(void)map_put_c(&c->by_ip, ip, k);
	}
	return k;
}

/* An address may also have had an agent that is now unreachable. */
static void add_agent(void *arg, const struct agent_standing *agent)
{
	struct node_census *c = arg;
	struct known_node *k = node_at(c, agent->ip);
	if (k->node.agent_id && !agent->connected)
		return;
	k->node.agent_id = (char *)agent->id;
	k->agent_away = !agent->connected;
	k->level = mesos_agent_level(c->m->mesos, agent->id);
}

static void find_nodes(struct node_census *c)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	for (size_t i = quorum_masters(c->m->quorum, all); i-- > 0;) {
		struct known_node *k = node_at(c, all[i].host);
		k->node.master = true;
		k->master_away = !all[i].connected;
		k->level = all[i].feature_level;
	}
	mesos_each_standing(c->m->mesos, add_agent, c);
}

enum turn { TURN_ORIGIN, TURN_FOLLOWER, TURN_LEADER, TURN_AGENT };

/* The origin has the executable, so it goes first. */
static enum turn turn_of(const struct master *m, const upgrade_Start *s, const upgrade_Node *node)
{
	if (cstr_eq(node->ip, s->origin))
		return TURN_ORIGIN;
	if (!node->master)
		return TURN_AGENT;
	return cstr_eq(node->ip, m->node.ip) ? TURN_LEADER : TURN_FOLLOWER;
}

/* Refuses what would stop the plan halfway. */
static int check_nodes(struct node_census *c, const upgrade_Start *s, struct err *e)
{
	const struct known_node *origin = map_find_c(&c->by_ip, s->origin);
	if (!origin || !origin->node.master)
		return err_set(e, E_INVALID, "%s is not a master of this cluster", s->origin);
	if (map_count(&c->by_ip) > NODES_MAX)
		return err_set(
			e, E_TOOBIG,
			"the masters upgrade at most %d nodes; give --config FILE to use SSH",
			NODES_MAX);
	map_each(&c->by_ip, entry) {
		const struct known_node *k = entry->value;
		if (k->agent_away || k->master_away)
			return err_set(
				e, E_BUSY,
				"the %s on %s is not connected, so nothing was changed; bring "
				"it back or decommission it, or switch each machine without "
				"--all",
				k->master_away ? "master" : "agent", k->node.ip);
		if (!features_are_neighbours(k->level, s->target.feature_level))
			return err_set(e, E_UNSUPPORTED,
				       "%s runs a version that is more than one release from this "
				       "one, so nothing was changed; upgrade that machine first",
				       k->node.ip);
	}
	return 0;
}

static void list_nodes(struct node_census *c, const upgrade_Start *s, upgrade_Progress *out)
{
	upgrade_Plan *p = &out->plan;
	*p = (upgrade_Plan){ .id = s->id, .target = s->target };
	p->nodes = arena_array(c->arena, upgrade_Node, map_count(&c->by_ip));
	for (enum turn turn = TURN_ORIGIN; turn <= TURN_AGENT; turn++)
		map_each(&c->by_ip, entry) {
			const struct known_node *k = entry->value;
			if (turn_of(c->m, s, &k->node) == turn)
				p->nodes[p->nodes_count++] = k->node;
		}
}

static int make_plan(struct master *m, const upgrade_Start *s, struct arena *a,
		     upgrade_Progress *out, struct err *e)
{
	struct node_census c = { .m = m, .arena = a };
	find_nodes(&c);
	int rc = check_nodes(&c, s, e);
	if (rc == 0)
		list_nodes(&c, s, out);
	map_fini(&c.by_ip);
	return rc;
}

/* ---- calls ---- */

/* Whether the command can follow this plan, and knows at its end that all nodes have switched. */
static bool does_the_same(const upgrade_Plan *p, const upgrade_Start *s)
{
	bool has_origin = false;
	for (size_t i = 0; i < p->nodes_count; i++)
		has_origin |= cstr_eq(p->nodes[i].ip, s->origin);
	return upgrade_is_running(p) && p->id && cstr_eq(p->target.sha256, s->target.sha256) &&
	       has_origin;
}

/* Replaces out->plan, unless it is the one that was asked for. */
static int start(struct upgrade *u, const upgrade_Start *s, struct arena *a, upgrade_Progress *out,
		 bool *out_changed, struct err *e)
{
	const upgrade_Plan *old = &out->plan;
	const char *sha256 = s->target.sha256;
	if (!s->id || !s->origin || !sha256 || strlen(sha256) != SHA256_CHARS ||
	    strspn(sha256, "0123456789abcdef") != SHA256_CHARS)
		return err_set(e, E_MALFORMED, "a plan needs an id, an origin and a SHA-256");
	if (cstr_eq(old->id, s->id) || does_the_same(old, s))
		return 0;
	if (upgrade_is_running(old))
		return err_set(e, E_CONFLICT,
			       "another upgrade is under way; wait for that, or end "
			       "it with `dcos-node upgrade --all --cancel`");
	int rc = make_plan(u->m, s, a, out, e);
	*out_changed = rc == 0;
	return rc;
}

/* A node that has got its order is still looked after. */
static int cancel(upgrade_Plan *p, struct err *e)
{
	if (p->finished >= p->nodes_count)
		return err_set(e, E_NOTFOUND, "no upgrade is under way or has stopped");
	p->id = NULL;
	if (!p->error && p->phase != upgrade_Phase_CHECK)
		p->nodes_count = p->finished + 1;
	else
		*p = (upgrade_Plan){ 0 };
	return 0;
}

static int read_plan(struct upgrade *u, bool to_change, struct arena *a, upgrade_Plan *out,
		     struct err *e)
{
	if (!u->m->leads)
		return err_set(e, E_NOTLEADER, "this master does not lead");
	if (to_change && u->write.command)
		return err_set(e, E_BUSY, "the plan of the upgrade is just changing; try again");
	if (to_change && reboot_is_busy(u->m->reboot))
		return err_set(
			e, E_BUSY,
			"nodes are being rebooted; wait for `dcos node reboot status --wait`");
	return upgrade_read(u, a, out, e);
}

static int encode_progress(upgrade_Progress shown, struct buf *out, struct err *e)
{
	shown.plan.ticket = NULL;
	return pb_write(upgrade_Progress_fields, &shown, out, e);
}

void upgrade_serve_call(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct upgrade *u = ((struct master *)rpc_peer_arg(p))->upgrade;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf reply = BUF_INIT;
	upgrade_Progress progress = { .awaits = u->awaits };
	upgrade_Call call;
	struct err e = { 0 };
	bool changed = false;
	if (!req)
		return;
	int rc = pb_read(&a, upgrade_Call_fields, payload, &call, &e);
	if (rc == 0)
		rc = read_plan(u, call.has_start || call.cancel, &a, &progress.plan, &e);
	if (rc == 0 && call.has_start) {
		rc = start(u, &call.start, &a, &progress, &changed, &e);
	} else if (rc == 0 && call.cancel) {
		rc = cancel(&progress.plan, &e);
		changed = true;
	}
	if (rc != 0 || encode_progress(progress, &reply, &e) != 0)
		rpc_fail(req, &e);
	else if (changed)
		upgrade_write(u, &progress.plan, req, buf_view(&reply));
	else
		rpc_reply(req, buf_view(&reply));
}

static bool is_awaited(const upgrade_Plan *p, const upgrade_Report *r)
{
	return upgrade_is_running(p) && p->phase == upgrade_Phase_SWITCH && r->ticket &&
	       strlen(r->ticket) == strlen(p->ticket) &&
	       bytes_same(r->ticket, p->ticket, strlen(p->ticket));
}

/* The text reaches the operator's terminal, so only its printable ASCII start is kept. */
static const char *reason_of(struct arena *a, const char *text)
{
	size_t len = 0;
	while (len < REASON_MAX && text[len] >= ' ' && text[len] <= '~')
		len++;
	return arena_str(a, str_n(text, len));
}

/* Any node may call, but only the current node knows the ticket. A repeated report is ignored. */
void upgrade_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct upgrade *u = ((struct master *)rpc_peer_arg(p))->upgrade;
	AUTO_ARENA struct arena a = ARENA_INIT;
	upgrade_Report report;
	upgrade_Plan plan = { 0 };
	struct err e = { 0 };
	if (!req)
		return;
	if (pb_read(&a, upgrade_Report_fields, payload, &report, &e) != 0 ||
	    read_plan(u, true, &a, &plan, &e) != 0) {
		rpc_fail(req, &e);
	} else if (!is_awaited(&plan, &report)) {
		rpc_reply(req, STR(""));
	} else if (report.error) {
		upgrade_stop(u, &plan, reason_of(&a, report.error), req);
	} else {
		plan.phase = upgrade_Phase_RECOVER;
		upgrade_write(u, &plan, req, STR(""));
	}
}
