/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/cut_off.h"

#include "net/base/array.h"
#include "net/base/log.h"
#include "proto/standing.pb.h"
#include "roles/agent/containers.h"
#include "roles/agent/disk_pulse.h"
#include "roles/agent/interim.h"
#include "roles/agent/link_watch.h"
#include "roles/agent/role_watch.h"
#include "roles/agent/volume_report.h"
#include "roles/discovery/edge_aside.h"
#include "roles/mesos/standing.h"
#include "roles/mesos/task.h"
#include "roles/node/access/node_peers.h"
#include "roles/node/access/permissions.h"
#include "roles/node/identity/node_token.h"
#include "roles/node/machine/boot.h"
#include "roles/node/machine/versions.h"
#include "roles/node/presence.h"

#define SILENT_US  (2 * SEC) /* of the leader's kernel, which a server probes every second */
#define CONNECT_US (2 * SEC)
#define ANSWER_US  (5 * SEC)
#define GRACE_US   (2 * SEC) /* for writers, whose further work would be lost */
#define BLIND_US   (5 * SEC)
#define HTTPS_PORT 443

struct asking_pace {
	int64_t look_us, patience_us; /* patience: out of touch for so long, it asks */
};
static const struct asking_pace server_pace = { SEC, 2 * SEC }, agent_pace = { 3 * SEC, 9 * SEC };

struct cut_off {
	struct agent *agent; /* borrowed */
	bool is_server;
	bool had_volumes; /* in use, since it was last in touch */
	bool ordered;     /* the edge has an order to step aside */
	int64_t news_us;  /* when the edge last got news, or the agent started */
	struct problem_report roles;
	struct link_watch *links; /* owned */
	struct standing standing;
	struct map asks; /* address -> struct standing_ask, owned */
	struct loop_timer timer;
};

struct standing_ask {
	struct cut_off *owner;
	struct http_call *call;
	int64_t asked_us;
	char address[];
};

static bool has_failed_disk(const struct agent *a)
{
	return disk_pulse_has_failed(a) || presence_is_read_only(&a->node);
}

/* How long the edge has had no news of instances. A restart of `lb` does not count. */
static int64_t blind_us(const struct cut_off *c)
{
	const int64_t down_us = loop_now_us(c->agent->node.loop) - c->news_us;
	return c->is_server && down_us >= BLIND_US ? down_us : 0;
}

/* ---- acting on an answer ---- */

static const char *cause_of(const struct cut_off *c)
{
	if (has_failed_disk(c->agent))
		return "its disk takes no writes";
	if (link_watch_misses_a_peer(c->links))
		return "its containers cannot reach another node";
	return c->agent->registered && blind_us(c) > 0 ? "its lb is down" : "it is cut off";
}

static void tell_edge(struct cut_off *c)
{
	const bool aside = standing_is_aside(&c->standing, loop_now_us(c->agent->node.loop));
	struct err e = { 0 };
	if (!c->is_server || (!aside && !c->ordered))
		return;
	if (edge_aside_order(EDGE_DIR, aside ? c->standing.aside_until_us : 0, &e) != 0) {
		LOG(ERROR, "cannot tell the edge whether to step aside", "reason=\"%s\"", e.text);
		return;
	}
	if (aside && !c->ordered)
		LOG(WARN, "stepping aside: the other servers go on without this one",
		    "agent=%s cause=\"%s\"", c->agent->info.id->value, cause_of(c));
	c->ordered = aside;
}

static void stop_writers(struct agent *a, const char *dir)
{
	static const int64_t grace_us = GRACE_US;
	interim_revoke(a, dir);
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		const bool hurries =
			c->kill_wanted && c->kill_has_grace && c->kill_grace_us <= grace_us;
		if (c->terminal || hurries || !volume_is_used_by(dir, c->info))
			continue;
		LOG(WARN, "stopping a task whose volume is given to another node",
		    "task=%s volume=\"%s\"", c->task_id, dir);
		container_kill(c, &grace_us);
	}
}

static void ask_on_done(struct http_call *call, const struct http_answer *reply,
			const struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_FREE struct standing_ask *ask = http_call_arg(call);
	struct cut_off *c = ask->owner;
	standing_Answer answer;
	(void)map_remove_c(&c->asks, ask->address);
	if (e->code != 0 || reply->status != 200 ||
	    pb_read(&arena, standing_Answer_fields, reply->body, &answer, NULL) != 0) {
		LOG(DEBUG, "no word from a master", "address=%s reason=\"%s\"", ask->address,
		    e->code != 0 ? e->text : "its answer is an error");
		return;
	}
	if (!standing_answered(&c->standing, ask->asked_us, answer.out, answer.yield))
		return;
	tell_edge(c);
	if (c->is_server) /* a failure costs a needless alert */
		(void)edge_aside_note_leader(EDGE_DIR, ask->asked_us + STANDING_LEASE_US,
					     &(struct err){ 0 });
	for (size_t i = 0; i < answer.stop_count; i++)
		stop_writers(c->agent, answer.stop[i]);
}

/* ---- asking ---- */

static bool is_in_use(const struct agent *a, const char *dir)
{
	map_each(&a->by_container, row) {
		const struct container *c = row->value;
		if (!c->terminal && volume_is_used_by(dir, c->info))
			return true;
	}
	return interim_may_start(a, dir);
}

/* The edge learns only through a leader that an instance has become ready. */
static bool is_unready_in_view(struct view *view, struct arena *a, const struct container *box)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	const char *key = arena_printf(a, "%s/%s", box->framework_id, box->task_id);
	struct str value;
	dcos_ViewName row;
	return view_begin(view, &txn, NULL) == 0 &&
	       view_get(txn, dcos_ViewTable_VIEW_NAME, str_of(key), &value, NULL) == 0 &&
	       pb_read(a, dcos_ViewName_fields, value, &row, NULL) == 0 &&
	       row.state != mesos_v1_TaskState_TASK_UNREACHABLE && !task_takes_connections(&row);
}

static standing_Question question_of(const struct cut_off *c, struct arena *arena)
{
	struct agent *a = c->agent;
	const struct volume_files files = volume_report_files(a, arena);
	volume_Report all;
	volume_files_list(&files, &all);
	standing_Question q = {
		.agent_id = a->info.id->value,
		.apps = arena_array(arena, char *, map_count(&a->by_container) + 1),
		.dirs = arena_array(arena, char *, all.copies_count + 1),
		.aside = c->ordered,
		.blind_us = blind_us(c),
		.disk_failed = has_failed_disk(a),
		.reaches_a_peer = link_watch_reaches_a_peer(c->links),
	};
	q.unreached = link_watch_unreached(c->links, arena, &q.unreached_count);
	for (size_t i = 0; i < all.copies_count; i++)
		if (!all.copies[i].trash && is_in_use(a, all.copies[i].dir))
			q.dirs[q.dirs_count++] = all.copies[i].dir;
	map_each(&a->by_container, row) {
		const struct container *box = row->value;
		char *app = permission_app_of_task(arena, str_of(box->task_id));
		if (app && box->state == mesos_v1_TaskState_TASK_RUNNING && !box->kill_wanted &&
		    !is_unready_in_view(a->node.view, arena, box))
			q.apps[q.apps_count++] = app;
	}
	return q;
}

/* The URL names the master's own address, by which its certificate is checked. */
static void ask_at(struct cut_off *c, const char *master_ip, const char *address, struct str body)
{
	static const struct http_call_events events = { .done = ask_on_done };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct node *n = &c->agent->node;
	struct sock_addr to;
	if (!address || map_find_c(&c->asks, address) ||
	    sock_addr_parse(&to, address, HTTPS_PORT, NULL) != 0)
		return;
	const char *const headers[] = { node_token_header(n, &a), NULL };
	const struct http_call_spec spec = {
		.method = POST,
		.url = arena_printf(&a, "http://%s:%d" STANDING_PATH, master_ip, HTTPS_PORT),
		.addr = &to,
		.headers = headers,
		.body = body,
		.peers = node_peers_encrypted(n),
		.timeout_us = ANSWER_US,
		.connect_timeout_us = CONNECT_US,
	};
	struct standing_ask *ask = xcalloc(1, sizeof(*ask) + strlen(address) + 1);
	memcpy(ask->address, address, strlen(address));
	ask->owner = c;
	ask->asked_us = loop_now_us(n->loop);
	(void)map_put_c(&c->asks, address, ask);
	ask->call = http_call_start(n->loop, &spec, &events, ask);
}

struct known_masters {
	struct arena *arena;
	dcos_ViewMaster *rows;
	size_t count, cap;
};

static bool add_master(void *arg, struct str key UNUSED, struct str value)
{
	struct known_masters *all = arg;
	ARRAY_GROW_IN(all->arena, all->rows, all->count, all->cap, 8);
	dcos_ViewMaster *m = &all->rows[all->count];
	all->count += pb_read(all->arena, dcos_ViewMaster_fields, value, m, NULL) == 0 && m->ip;
	return true;
}

static struct known_masters masters_in_view(struct view *view, struct arena *a)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct known_masters all = { .arena = a };
	if (view_begin(view, &txn, NULL) == 0)
		(void)view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, &all, NULL);
	return all;
}

/* After a failure, the edge passes no visitor on. */
static void note_apps_if_alone(const struct cut_off *c, const standing_Question *q)
{
	const int64_t now_us = loop_now_us(c->agent->node.loop);
	if (c->is_server &&
	    now_us - MAX(c->standing.touch_us, c->standing.asked_us) >= STANDING_LEASE_US)
		(void)edge_aside_note_apps(EDGE_DIR, now_us + ANSWER_US, NULL, q->apps,
					   q->apps_count, &(struct err){ 0 });
}

static void ask_masters(struct cut_off *c)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct node *n = &c->agent->node;
	standing_Question q = question_of(c, &a);
	c->had_volumes |= q.dirs_count > 0;
	note_apps_if_alone(c, &q);
	const bool has_cut_off_edge = c->agent->config.public && q.unreached_count > 0;
	if (!c->is_server && !c->had_volumes && !has_cut_off_edge)
		return;
	const struct known_masters all = masters_in_view(n->view, &a);
	for (const dcos_ViewMaster *m = all.rows; m && m < all.rows + all.count; m++) {
		AUTO_BUF struct buf body = BUF_INIT;
		q.asked = m->ip;
		if (cstr_eq(m->ip, n->ip) ||
		    pb_write(standing_Question_fields, &q, &body, NULL) != 0)
			continue;
		ask_at(c, m->ip, m->public_ip, buf_view(&body));
		/* It may be cut off from the leader alone, or only in the overlay. */
		if (c->is_server || q.unreached_count > 0)
			ask_at(c, m->ip, m->ip, buf_view(&body));
	}
}

/* ---- the clock ---- */

static bool is_in_touch(const struct cut_off *c)
{
	const struct rpc_peer *leader = c->agent->registered ? leader_peer(c->agent->leader) : NULL;
	if (!leader || !c->is_server) /* heartbeats end a dead connection within 20 s */
		return leader != NULL;
	const int64_t silent_us = rpc_peer_silence_us(leader);
	if (silent_us > SEC / 2)
		rpc_peer_probe_often(leader);
	return silent_us < SILENT_US;
}

static void cut_off_on_time(struct loop_timer *t)
{
	struct cut_off *c = container_of(t, struct cut_off, timer);
	const struct asking_pace *pace = c->is_server ? &server_pace : &agent_pace;
	struct loop *l = c->agent->node.loop;
	loop_timer_start_lazy(l, t, pace->look_us, cut_off_on_time);
	/* `lb` reads the instances from the view, which is a file. */
	if (c->is_server && presence_works(INSTALLED_STATE_DIR, "lb") && !has_failed_disk(c->agent))
		c->news_us = loop_now_us(l);
	/* A peer counts as missed only after a patience of its own. */
	const bool misses_a_peer = link_watch_misses_a_peer(c->links);
	const int64_t patience_us = misses_a_peer ? server_pace.patience_us : pace->patience_us;
	if (is_in_touch(c) && blind_us(c) == 0 && !misses_a_peer) {
		standing_in_touch(&c->standing, loop_now_us(l));
		c->had_volumes = false;
	} else if (c->agent->info.id && loop_now_us(l) - c->standing.touch_us >= patience_us) {
		ask_masters(c);
	}
	tell_edge(c);
}

struct cut_off *cut_off_start(struct agent *a)
{
	char edge_dir[sizeof(EDGE_DIR)];
	struct cut_off *c = xcalloc(1, sizeof(*c));
	c->agent = a;
	c->is_server = cstr_eq(a->config.common.state_dir, INSTALLED_STATE_DIR) &&
		       installed_setting("master", "edge-dir", edge_dir, sizeof(edge_dir));
	c->news_us = loop_now_us(a->node.loop);
	role_watch_start(&c->roles, &a->node);
	c->links = link_watch_start(a);
	standing_in_touch(&c->standing, loop_now_us(a->node.loop));
	loop_timer_start(a->node.loop, &c->timer, SEC, cut_off_on_time);
	return c;
}

void cut_off_stop(struct cut_off *c)
{
	if (!c)
		return;
	loop_timer_stop(&c->timer);
	problem_report_stop(&c->roles);
	link_watch_stop(c->links);
	map_each(&c->asks, row) {
		http_call_cancel(((struct standing_ask *)row->value)->call);
		free(row->value);
	}
	map_fini(&c->asks);
	free(c);
}
