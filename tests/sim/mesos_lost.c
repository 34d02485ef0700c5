/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Machines that stop answering, in fifty ways: the master's model with up to 1,000 agents, and what happens to their machines and
 * networks. Each seed is one way, with its own times. What readers of the view and frameworks are told is compared with what happened.
 */
#include <stdio.h>
#include <unistd.h>

#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "tests/sim/mesos.h"
#include "tests/sim/mesos_readers.h"

#define STEP_US (50 * MSEC)
#define RUN_US (60 * SEC)
#define NOTICED_US (5 * SEC)             /* from the last answer until all readers of the view know */
#define GONE_US SEC                      /* … and until names, virtual IPs and the edge lead nobody there */
#define SERVICE "t.aware.mesos"          /* an instance on each machine */
#define FRAMEWORK_AWARE "aware"
#define FRAMEWORK_OLD "old"

enum outcome { STAYS, IS_LOST };            /* whether the machines that it happens to are to be lost: never when they are more than a third of many */
struct way {
	const char *name;
	enum outcome expected;
	int percent;                     /* of the machines; 0: one */
	int64_t length_us, up_us;        /* no answers for so long; up_us: then answers for so long, again and again */
	int64_t latency_us;              /* of answers meanwhile, instead of none */
	int lossy_percent;               /* of answers that are lost meanwhile, instead of all */
	int64_t heard_us;                /* nothing reaches it; its own probes arrive until it gives its connection up */
	int64_t stagger_us;              /* from one machine to the next */
	bool process_only;               /* the agent's process: its connection ends, or it does not react; the kernel answers */
	int64_t master_pause_us, clock_jump_us;
};

static const struct way ways[] = {
	/* the machine */
	{ "power off",                                IS_LOST, .length_us = RUN_US },
	{ "power off, back after a minute's half",    IS_LOST, .length_us = 30 * SEC },
	{ "suspended for a moment",                   STAYS,   .length_us = 1 * SEC },
	{ "suspended for 12 seconds",                 IS_LOST, .length_us = 12 * SEC },
	{ "a tenth without power",                    IS_LOST, .percent = 10, .length_us = RUN_US },
	{ "a third without power",                    IS_LOST, .percent = 33, .length_us = RUN_US },
	{ "a tenth, one after the other",             IS_LOST, .percent = 10, .length_us = RUN_US, .stagger_us = 200 * MSEC },
	{ "a fifth restarts, one after the other",    IS_LOST, .percent = 20, .length_us = 15 * SEC, .stagger_us = 100 * MSEC },

	/* its network */
	{ "cut off for a second",                     STAYS,   .length_us = 1500 * MSEC },
	{ "cut off for two seconds",                  STAYS,   .length_us = 2 * SEC },
	{ "cut off for five seconds",                 IS_LOST, .length_us = 5 * SEC },
	{ "cut off for 45 seconds",                   IS_LOST, .length_us = 45 * SEC },
	{ "nothing reaches it, what it sends arrives", IS_LOST, .length_us = 40 * SEC, .heard_us = 8 * SEC },
	{ "the same for two seconds",                 STAYS,   .length_us = 2 * SEC, .heard_us = 8 * SEC },
	{ "the same for a rack",                      IS_LOST, .percent = 10, .length_us = 40 * SEC, .heard_us = 8 * SEC },
	{ "flapping fast",                            STAYS,   .length_us = 1500 * MSEC, .up_us = 1500 * MSEC },
	{ "flapping faster",                          STAYS,   .length_us = 300 * MSEC, .up_us = 700 * MSEC },
	{ "mostly down for two seconds",              STAYS,   .length_us = 2 * SEC, .up_us = 1200 * MSEC },
	{ "flapping slowly",                          IS_LOST, .length_us = 8 * SEC, .up_us = 8 * SEC },
	{ "mostly down",                              IS_LOST, .length_us = 12 * SEC, .up_us = 3 * SEC },
	{ "down now and then",                        IS_LOST, .length_us = 6 * SEC, .up_us = 20 * SEC },
	{ "a flapping rack",                          IS_LOST, .percent = 10, .length_us = 8 * SEC, .up_us = 8 * SEC },
	{ "a rack that flaps fast",                   STAYS,   .percent = 30, .length_us = 1500 * MSEC, .up_us = 1500 * MSEC },

	/* slow and lossy */
	{ "a third of a second late",                 STAYS,   .percent = 100, .length_us = 50 * SEC, .latency_us = 300 * MSEC },
	{ "slow",                                     STAYS,   .percent = 30, .length_us = 40 * SEC, .latency_us = 900 * MSEC },
	{ "so slow that others are preferred",        STAYS,   .percent = 10, .length_us = 40 * SEC, .latency_us = 2400 * MSEC },
	{ "every tenth packet is lost everywhere",    STAYS,   .percent = 100, .length_us = 40 * SEC, .lossy_percent = 10 },
	{ "every fifth packet is lost",               STAYS,   .length_us = 20 * SEC, .lossy_percent = 20 },
	{ "every third packet is lost for a while",   STAYS,   .length_us = 10 * SEC, .lossy_percent = 33 },

	/* racks and rooms */
	{ "a rack loses its switch",                  IS_LOST, .percent = 10, .length_us = 20 * SEC },
	{ "a rack's switch restarts",                 STAYS,   .percent = 10, .length_us = 2 * SEC },
	{ "a large rack is gone for good",            IS_LOST, .percent = 30, .length_us = RUN_US },
	{ "nearly half are cut off",                  IS_LOST, .percent = 45, .length_us = 30 * SEC },
	{ "most are cut off",                         IS_LOST, .percent = 80, .length_us = 10 * SEC },

	/* the agent's process */
	{ "the agent restarts",                       STAYS,   .length_us = 1 * SEC, .process_only = true },
	{ "agents are upgraded",                      STAYS,   .percent = 30, .length_us = 10 * SEC, .process_only = true },
	{ "all agents restart at once",               STAYS,   .percent = 100, .length_us = 3 * SEC, .process_only = true },
	{ "an agent is stopped for good",             STAYS,   .length_us = RUN_US, .process_only = true },
	{ "an agent ends again and again",            STAYS,   .length_us = 2 * SEC, .up_us = 2 * SEC, .process_only = true },

	/* the master, and clocks */
	{ "the master is cut off",                    IS_LOST, .percent = 100, .length_us = 30 * SEC },
	{ "the master is cut off for a moment",       STAYS,   .percent = 100, .length_us = 2 * SEC },
	{ "the master is paused for a moment",        STAYS,   .master_pause_us = 1200 * MSEC },
	{ "the master is paused",                     STAYS,   .master_pause_us = 15 * SEC },
	{ "the master is paused for long",            STAYS,   .master_pause_us = 50 * SEC },
	{ "power off while the master is paused",     IS_LOST, .length_us = RUN_US, .master_pause_us = 10 * SEC },
	{ "a rack is gone when the master goes on",   IS_LOST, .percent = 10, .length_us = RUN_US, .master_pause_us = 4 * SEC },
	{ "the clock jumps by an hour",               STAYS,   .clock_jump_us = HOUR },
	{ "the clock jumps by ten years",             STAYS,   .clock_jump_us = 87600 * HOUR },
	{ "the clock jumps as the power fails",       IS_LOST, .length_us = RUN_US, .clock_jump_us = HOUR },
	{ "the clock jumps as the network is cut",    IS_LOST, .percent = 10, .length_us = 10 * SEC, .clock_jump_us = 24 * HOUR },
};
static const int sizes[] = { 3, 10, 100, 1000 };

struct host {
	struct conn conn;
	bool connected;                  /* as the machine sees it */
	bool affected;
	int64_t later_us;                /* than the first */
	int64_t acked_us;                /* its kernel last acknowledged the connection */
	int64_t silent_us;               /* since when it does not answer; 0: it does */
	int64_t lost_us, back_us;        /* when the view said so */
	bool shown_lost;
	int losses, updates;             /* rows that say it is lost; updates for the framework that is aware */
	mesos_v1_TaskState state;        /* as that was told */
	char id[16], ip[16];
	uint32_t ip4;
};

struct lost_sim {
	uint64_t seed;
	struct rnd rnd;
	const struct way *way;
	enum outcome expected;
	struct model m;
	struct host *nodes;
	int count;
	int64_t now_us, begin_us, jumped_us;
	int64_t awake_us;                /* since when the master runs */
	uint64_t events;
	struct readers *readers;
};

[[noreturn]] static void fail(const struct lost_sim *s, const struct host *n, const char *what)
{
	printf("seed %llu: '%s', %d machines: after %lld ms: %s%s%s\nreplay: make sim SIM=lost SEEDS=%llu-%llu V=1\n", (unsigned long long)s->seed,
	       s->way->name, s->count, (long long)((s->now_us - s->begin_us) / MSEC), n ? n->id : "", n ? ": " : "", what, (unsigned long long)s->seed,
	       (unsigned long long)s->seed);
	fflush(stdout);
	_exit(1);
}

/* ---- what happens to the machines ---- */

static bool is_struck(const struct lost_sim *s, const struct host *n)
{
	int64_t since_us = s->now_us - s->begin_us - n->later_us, period_us = s->way->length_us + s->way->up_us;
	if (!n->affected || since_us < 0)
		return false;
	return s->way->up_us ? since_us % period_us < s->way->length_us : since_us < s->way->length_us;
}

static bool answers(struct lost_sim *s, const struct host *n)
{
	if (!is_struck(s, n) || s->way->process_only || s->way->latency_us)
		return true;
	return s->way->lossy_percent > 0 && (int)rnd_below(&s->rnd, 100) >= s->way->lossy_percent;
}

/* What it sends arrives, though it gets no answers. */
static bool is_heard(const struct lost_sim *s, const struct host *n) { return s->now_us - s->begin_us < s->way->heard_us && is_struck(s, n); }

/* ---- the agent ---- */

/* The service's port, with a virtual IP, and a host name at the edge. */
static const mesos_v1_Labels vip = { 1, &(mesos_v1_Label){ "VIP_0", "/t:80" } };
static const mesos_v1_Ports ports = { 1, &(mesos_v1_Port){ .number = 31000, .protocol = "tcp", .labels = (mesos_v1_Labels *)&vip } };
static const mesos_v1_DiscoveryInfo discovery = { .name = "t", .ports = (mesos_v1_Ports *)&ports };
static mesos_v1_Label edge_rows[] = { { "HAPROXY_GROUP", "external" }, { "HAPROXY_0_VHOST", "t.example.com" } };
static const mesos_v1_Labels edge_labels = { ARRAY_LEN(edge_rows), edge_rows };

static void agent_register(struct lost_sim *s, struct host *n)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { 0 };
	char *frameworks[] = { FRAMEWORK_AWARE, FRAMEWORK_OLD };
	mesos_v1_AgentID id = { n->id };
	mesos_v1_AgentInfo info = { .id = &id, .hostname = n->id };
	mesos_v1_TaskInfo tasks[2];
	mesos_v1_TaskID task_ids[2];
	mesos_v1_TaskStatus statuses[2];
	dcos_AgentTask rows[2] = { { 0 }, { 0 } };
	dcos_AgentRegister reg = { .info = &info, .ip = n->ip, .has_port = true, .port = 5051, .tasks = rows, .tasks_count = 2 };
	for (int i = 0; i < 2; i++) {
		task_ids[i].value = arena_printf(&a, "%s.%s", frameworks[i], n->id);
		tasks[i] = (mesos_v1_TaskInfo){ .name = "t", .task_id = &task_ids[i], .agent_id = &id,
						.discovery = (mesos_v1_DiscoveryInfo *)&discovery, .labels = (mesos_v1_Labels *)&edge_labels };
		statuses[i] = (mesos_v1_TaskStatus){ .task_id = &task_ids[i], .state = mesos_v1_TaskState_TASK_RUNNING };
		rows[i] = (dcos_AgentTask){ .task = &tasks[i], .framework_id = frameworks[i], .status = &statuses[i] };
	}
	if (pb_write(dcos_AgentRegister_fields, &reg, &bytes, &e) != 0)
		fail(s, n, e.text);
	n->connected = true;
	n->acked_us = s->now_us;
	agents_register(&s->m, &n->conn, n, buf_view(&bytes));
}

/* ---- what the master does ---- */

static struct host *node_of(struct lost_sim *s, struct str id)
{
	uint64_t at;
	return str_starts(id, STR("n")) && str_u64(str_from(id, 1), &at) && at < (uint64_t)s->count ? &s->nodes[at] : NULL;
}

static void on_ask(struct lost_sim *s, struct host *n, const struct act *act)
{
	struct agent *a = agents_find(&s->m, n->id);
	if (act->to)
		agents_answered(a, n->acked_us);
	if (answers(s, n))
		agents_answered(a, s->now_us - (is_struck(s, n) ? s->way->latency_us : 0));
}

/* A row of a task's name: "framework/framework.n12". */
static void on_name(struct lost_sim *s, const struct act *act)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewName row;
	struct err e = { 0 };
	struct host *n = node_of(s, str_from(act->key, (size_t)str_rfind(act->key, '.') + 1));
	if (!n || pb_read(&a, dcos_ViewName_fields, act->payload, &row, &e) != 0)
		fail(s, n, "a row of the view cannot be read");
	if (row.state != mesos_v1_TaskState_TASK_RUNNING)
		fail(s, n, "the view forgot that its tasks ran: a service could lose its last address");
	if (row.lost && !n->shown_lost) {
		n->lost_us = s->now_us;
		n->losses++;
	} else if (!row.lost && n->shown_lost) {
		n->back_us = s->now_us;
	}
	n->shown_lost = row.lost;
	if (str_starts(act->key, STR(FRAMEWORK_AWARE)))
		readers_tell(s->readers, s->now_us, act->key, act->payload);
}

static void on_event(struct lost_sim *s, const struct act *act)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_scheduler_Event ev;
	struct err e = { 0 };
	const struct sched *to = act->to;
	if (pb_read(&a, mesos_v1_scheduler_Event_fields, act->payload, &ev, &e) != 0 || !ev.update)
		return;
	struct str id = str_of(ev.update->status->task_id->value);
	struct host *n = node_of(s, str_from(id, (size_t)str_rfind(id, '.') + 1));
	if (strcmp(to->framework_id, FRAMEWORK_OLD) == 0)
		fail(s, n, "a framework that is not PARTITION_AWARE heard of it before Mesos would tell it");
	n->state = ev.update->status->state;
	n->updates++;
}

static void carry_out(struct lost_sim *s, const struct act *act)
{
	static const struct err fine = { 0 };
	struct host *n;
	s->events++;
	switch (act->kind) {
	case ACT_PROPOSE:
		if (act->pending)
			model_proposed(act->pending, STR(""), &fine);
		return;
	case ACT_ASK:
		on_ask(s, node_of(s, act->key), act);
		return;
	case ACT_DROP:
		n = container_of((struct conn *)act->to, struct host, conn);
		n->connected = false;
		return;
	case ACT_PING:
		n = container_of((struct conn *)act->to, struct host, conn);
		if (n->conn.agent && answers(s, n))              /* else nothing comes before the run ends: Mesos is patient */
			agents_pong(&s->m, n->conn.agent, true);
		return;
	case ACT_VIEW_PUT:
		if (act->number == dcos_ViewTable_VIEW_NAME)
			on_name(s, act);
		return;
	case ACT_EVENT:
		on_event(s, act);
		return;
	default:
		return;
	}
}

static void turn(struct lost_sim *s)
{
	for (bool more = true; more; ) {
		s->m.now_us = s->now_us;
		s->m.unix_us = s->now_us + 1700000000LL * SEC + s->jumped_us;
		model_tick(&s->m);
		model_flush(&s->m);
		struct outbox out = s->m.out;
		s->m.out = (struct outbox)OUTBOX_INIT;
		for (size_t i = 0; i < out.count; i++)
			carry_out(s, &out.v[i]);
		more = out.count > 0 && model_due_us(&s->m) <= s->now_us;
		outbox_fini(&out);
	}
}

/* ---- a run ---- */

static void step_node(struct lost_sim *s, struct host *n, int64_t at)
{
	bool struck = is_struck(s, n), fine = answers(s, n), arrives = fine || is_heard(s, n);
	if (arrives && (s->now_us / STEP_US + at) % (SEC / STEP_US) == 0)       /* keepalive: each machine at its own moment */
		n->acked_us = s->now_us;
	n->silent_us = arrives ? 0 : n->silent_us ? n->silent_us : s->now_us;
	if (struck && (s->way->process_only || (s->way->heard_us && !arrives)) && n->connected) {
		n->connected = false;
		agents_gone(&s->m, &n->conn);
	} else if (!n->connected && fine && !(struck && s->way->process_only)) {
		agent_register(s, n);
	}
	if (s->expected == STAYS && n->shown_lost)
		fail(s, n, "it is lost, and should not be");
	if (s->expected == IS_LOST && n->affected && n->silent_us && s->now_us - MAX(n->silent_us, s->awake_us) > NOTICED_US && !n->shown_lost)
		fail(s, n, "nobody noticed that it is lost");
	if (!n->affected && n->shown_lost)
		fail(s, n, "it is lost, and nothing happened to it");
	if (s->expected == IS_LOST && n->affected && n->silent_us && s->now_us - MAX(n->silent_us, s->awake_us) > NOTICED_US + GONE_US) {
		const char *who = readers_lead_to(s->readers, SERVICE, n->ip4);
		if (who)
			fail(s, n, arena_printf(&(struct arena)ARENA_INIT, "%s still lead clients to it", who));
	}
}

static void subscribe(struct lost_sim *s, const char *id, bool aware)
{
	static const struct sched_sink sink = { 0 };
	mesos_v1_FrameworkInfo_Capability cap = { true, mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE };
	mesos_v1_FrameworkID fid = { (char *)id };
	mesos_v1_FrameworkInfo info = { .user = "root", .name = (char *)id, .id = &fid, .capabilities = &cap, .capabilities_count = aware };
	struct err e = { 0 };
	if (!frameworks_subscribe(&s->m, &(mesos_v1_scheduler_Call_Subscribe){ .framework_info = &info }, sink, &e))
		fail(s, NULL, e.text);
	turn(s);
}

static void begin(struct lost_sim *s)
{
	struct model_config config = { .master_id = "m", .ip = "192.0.2.1", .hostname = "m", .version = "1", .port = 5050,
				       .ping_timeout_us = 15 * SEC, .ping_misses_max = 20, .offer_timeout_us = HOUR };
	s->now_us = 1000 * SEC;
	model_init(&s->m, &config);
	turn(s);
	agents_recovery_start(&s->m);
	subscribe(s, FRAMEWORK_AWARE, true);
	subscribe(s, FRAMEWORK_OLD, false);
	for (int i = 0; i < s->count; i++) {
		(void)snprintf(s->nodes[i].id, sizeof(s->nodes[i].id), "n%d", i);
		(void)snprintf(s->nodes[i].ip, sizeof(s->nodes[i].ip), "10.0.%d.%d", (uint8_t)(i / 250), (uint8_t)(i % 250 + 1));
		s->nodes[i].ip4 = 10U << 24 | (uint32_t)(i / 250) << 8 | (uint32_t)(i % 250 + 1);
		agent_register(s, &s->nodes[i]);
	}
	turn(s);
	s->begin_us = s->now_us + 3 * SEC + (int64_t)rnd_below(&s->rnd, 2 * SEC);
	int struck = MAX(s->count * s->way->percent / 100, 1), first = (int)rnd_below(&s->rnd, (uint64_t)s->count);
	if (s->way->percent > 0 && struck > (s->count <= 5 ? s->count - 1 : s->count / 3))
		s->expected = STAYS;
	for (int i = 0; i < struck; i++) {
		struct host *n = &s->nodes[(first + i) % s->count];
		n->affected = true;
		n->later_us = i * s->way->stagger_us;
	}
}

static void check_end(struct lost_sim *s)
{
	for (int i = 0; i < s->count; i++) {
		struct host *n = &s->nodes[i];
		bool lost = s->expected == IS_LOST && n->affected;
		if ((n->losses > 0) != lost)
			fail(s, n, lost ? "it was never lost" : "it was lost");
		if (!n->silent_us && n->shown_lost)
			fail(s, n, "it is back, and nobody says so");
		if (n->updates != n->losses + (n->back_us ? n->losses - n->shown_lost : 0))
			fail(s, n, "its framework did not hear once of each loss and each return");
		if (lost && n->state != (n->shown_lost ? mesos_v1_TaskState_TASK_UNREACHABLE : mesos_v1_TaskState_TASK_RUNNING))
			fail(s, n, "its framework heard something else last");
	}
}

void lost_run(uint64_t seed, struct chaos_figures *out)
{
	struct lost_sim s = { .seed = seed, .way = &ways[seed % ARRAY_LEN(ways)], .expected = ways[seed % ARRAY_LEN(ways)].expected,
			      .count = sizes[(seed + seed / ARRAY_LEN(ways)) % ARRAY_LEN(sizes)] };
	rnd_seed(&s.rnd, seed);
	s.readers = readers_new(seed);
	s.nodes = xcalloc((size_t)s.count, sizeof(*s.nodes));
	begin(&s);
	for (int64_t end_us = s.now_us + RUN_US; s.now_us < end_us; s.now_us += STEP_US) {
		bool now = s.now_us <= s.begin_us && s.begin_us < s.now_us + STEP_US;
		if (now && s.way->master_pause_us)
			s.awake_us = s.now_us += s.way->master_pause_us;
		if (now)
			s.jumped_us = s.way->clock_jump_us * (seed % 2 ? 1 : -1);
		readers_pass(s.readers, s.now_us);
		for (int i = 0; i < s.count; i++)
			step_node(&s, &s.nodes[i], i);
		turn(&s);
		if (s.now_us > s.begin_us) {
			const char *empty = readers_lead_nowhere(s.readers, SERVICE);
			if (empty)
				fail(&s, NULL, arena_printf(&(struct arena)ARENA_INIT, "%s lead clients nowhere", empty));
		}
	}
	check_end(&s);
	*out = (struct chaos_figures){ .events = s.events, .operations = (uint64_t)s.count, .leaders = 1 };
}
