/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Agent registration: from the registry when this master becomes leader, and from agents when they
 * connect or reconnect.
 *
 * A new agent gets an ID. The ID and every change of the agent's description are replicated before
 * they become visible. `changing` is set during that write, and an agent that registers meanwhile
 * is told to retry. Changed resources, attributes, names and addresses are always accepted. When a
 * connection breaks, all tasks get the same timeout, even those of non-checkpointing frameworks,
 * which Mesos loses at once: our agents keep every task. Source: Mesos' master (registration,
 * reregistration, reconciliation).
 */
#include <inttypes.h>
#include <pb_encode.h>

#include "net/base/log.h"
#include "net/limits.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/agents_int.h"
#include "roles/master/mesos/model/executors.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/launch_seal.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"
#include "roles/master/mesos/model/validate.h"
#include "roles/mesos/logged.h"
#include "store/features.h"

#define DOWN_LOOK_US (10 * SEC)                /* retry interval while its machine is DOWN */
#define ANSWER_US (2 * SEC)                    /* a live connection answers a ping within this */
#define ASKED_FOR_US MINUTE                    /* how long that answer stays valid */
#define TURNS_AT_ONCE 100                      /* burst size of the re-registration rate limit */

/* ---- recovery ---- */

void agents_load(struct model *m, const rec_Agent *row)
{
	if (!row->id || !row->info || agents_find(m, row->id))
		return;
	struct agent *a = agent_new(m, row->id, row->has_unreachable_us ? AGENT_UNREACHABLE : AGENT_RECOVERED);
	agent_set_facts(m, a, &(struct agent_facts){ row->info, row->id, row->ip, row->node, NULL, row->port, row->key });
	maintenance_agent(m, a);
	a->registered_us = row->registered_us;
	a->from_backup = row->from_backup;
	a->unreachable_us = row->has_unreachable_us ? row->unreachable_us : 0;
	publish_agent(m, a);
}

static void on_recovery_due(struct deadline *d, void *arg)
{
	(void)d;
	agent_recovery_check(arg);      /* each agent's own deadline marks it unreachable */
}

static void on_gc_due(struct deadline *d, void *arg)
{
	struct model *m = arg;
	list_each_safe(&m->agent_list, it) {
		struct agent *a = list_entry(it, struct agent, link);
		if (a->sm.state == AGENT_UNREACHABLE && !a->changing && a->unreachable_us < m->unix_us - REGISTRY_AGENT_AGE_US)
			agent_remove(m, a, "unreachable for two weeks");
	}
	agent_gone_trim(m);
	deadline_set(&m->deadlines, d, m->now_us + REGISTRY_GC_US, on_gc_due);
}

void agents_recovery_start(struct model *m)
{
	m->recovering = true;
	m->recovered_max = m->config.missing_max > 0 ? (size_t)(m->config.missing_max * (double)m->recovered_count) : m->recovered_count;
	deadline_set(&m->deadlines, &m->gc, m->now_us + REGISTRY_GC_US, on_gc_due);
	list_each(&m->agent_list, it) {
		struct agent *a = list_entry(it, struct agent, link);
		if (a->sm.state == AGENT_RECOVERED)
			agent_await(m, a, AGENT_REREGISTER_TIMEOUT_US);
	}
	deadline_set(&m->deadlines, &m->recovery, m->now_us, on_recovery_due);
	agents_look_start(m);
}

/* ---- registration ---- */

/* An AGENT_REGISTER that waits for the store: first for an agent number, then for the row. */
struct registration {
	struct pending p;
	struct conn *conn;          /* NULL: closed meanwhile */
	void *req;
	struct agent *agent;        /* we set its `changing`; NULL for a new agent */
	struct blob msg;            /* dcos.AgentRegister */
	char *id;                   /* set once the number is known */
	char key[RPC_FINGERPRINT];  /* copied from conn, which may close first */
};

static void registration_free(struct pending *p)
{
	struct registration *r = container_of(p, struct registration, p);
	blob_fini(&r->msg);
	free(r->id);
	free(r);
}

static void registration_drop(struct pending *p)
{
	model_fail(p->model, container_of(p, struct registration, p)->req,
		   &(struct err){ .code = E_NOTLEADER, .text = "this master no longer leads" });
	registration_free(p);
}

static void registration_refuse(struct model *m, struct registration *r, const struct err *e)
{
	if (r->agent)
		r->agent->changing = false;
	if (r->agent && !deadline_is_set(&r->agent->due) && r->agent->sm.state != AGENT_UNREACHABLE)
		agent_await(m, r->agent, agent_patience_us(m));
	model_fail(m, r->req, e);
	registration_free(&r->p);
}

static struct agent_facts facts_of(const dcos_AgentRegister *reg, const char *id, const char *key)
{
	return (struct agent_facts){ reg->info, id, reg->ip, reg->node, reg->version, reg->port, key };
}

/* Whether the agent's first task of this framework has a seal. */
static bool has_sealed_task(const struct model *m, const dcos_AgentRegister *reg, const char *framework_id)
{
	for (size_t i = 0; i < reg->tasks_count; i++)
		if (cstr_eq(reg->tasks[i].framework_id, framework_id))
			return launch_seal_fits(m->config.seal_key, &reg->tasks[i]);
	return false;
}

/* Adds the agent's frameworks that this leader does not know yet. Tasks of completed ones end. */
static void learn_frameworks(struct model *m, const struct conn *conn, const dcos_AgentRegister *reg)
{
	for (size_t i = 0; i < reg->frameworks_count; i++) {
		const mesos_v1_FrameworkInfo *info = &reg->frameworks[i];
		struct err e = { 0 };
		if (info->id && info->id->value && validate_framework(info, &e) == 0 &&
		    (!conn->own_id_only || has_sealed_task(m, reg, info->id->value)))
			(void)frameworks_learn(m, info);
	}
}

/* Tells the built-in schedulers about the tasks of an agent with a new address or host name. */
static void announce_move(struct model *m, struct agent *a)
{
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, agent_link);
		struct sched *s = t->framework->session;
		if (s)
			outbox_put(&m->out, (struct act){ .kind = ACT_VISIBLE, .to = s, .payload = outbox_text(&m->out, t->id) });
	}
}

/* as_known: it describes itself as the registry does, which has no version. */
static void admit(struct model *m, struct agent *a, struct conn *conn, void *req, const dcos_AgentRegister *reg, bool as_known)
{
	struct arena arena = ARENA_INIT;
	struct agent_facts f = facts_of(reg, a->id, conn->key);
	struct resource_set total = { 0 };
	struct err e = { 0 };
	bool first = a->registered_us == 0, again = a->conn == conn;
	bool away = first || a->sm.state == AGENT_RECOVERED || a->sm.state == AGENT_UNREACHABLE;
	int rc = operations_total(reg->info->resources, reg->info->resources_count, reg->converted, reg->converted_count, &total, &e);
	assert(rc == 0);       /* validated by check_register */
	bool moved = a->info && (!cstr_eq(a->ip, f.ip) || !cstr_eq(a->info->hostname, f.info->hostname));
	if (as_known && a->sm.state == AGENT_RECOVERED && reg->version)
		a->version = arena_strdup(&a->arena, reg->version);
	else
		agent_set_facts(m, a, &f);
	maintenance_agent(m, a);
	if (a->conn != conn)
		agent_drop_conn(m, a);
	a->conn = conn;
	conn->agent = a;
	(void)str_put(a->public_ip, sizeof(a->public_ip), str_of(reg->public_ip));
	a->feature_level = reg->feature_level;
	a->missed_pings = 0;
	a->changing = a->leaving = false;
	a->unreachable_us = 0;
	*(first ? &a->registered_us : &a->reregistered_us) = m->unix_us;
	*(first ? &m->metrics.slave_registrations : &m->metrics.slave_reregistrations) += 1;
	operations_reported(m, a, reg->operations, reg->operations_count, again, &total);
	agent_set_total(m, a, &total);
	dcos_AgentRegistered reply = {
		.agent_id = a->id, .has_ping_timeout_us = true,
		.ping_timeout_us = m->config.ping_timeout_us * m->config.ping_misses_max,
	};
	a->turn_us = 0;
	agents_answered(a, m->now_us);
	agent_mark(m, a, false, 0);
	if (!reg->digest)
		learn_frameworks(m, conn, reg);
	if (reg->digest)
		tasks_confirmed(m, a, &reply, &arena);
	else
		/* reads the old state: call before agent_move */
		tasks_reported(m, a, reg, again, &reply, &arena);
	tasks_opening(m, a, reg);
	operations_check_launches(m, a);
	executors_reported(m, a, reg, &reply, &arena);
	if (moved)
		announce_move(m, a);
	if (a->sm.state != AGENT_ACTIVE)
		agent_move(m, a, AGENT_ACTIVE);
	model_reply(m, req, dcos_AgentRegistered_fields, &reply);
	agent_activity(m, a);
	agent_removal_cancel(m, a);
	agent_watch(m, a);
	agent_life_resume(m, a);
	publish_agent(m, a);
	if (away)
		operator_agent_added(m, a);
	LOG(INFO, first ? LOGGED_AGENT_REGISTERED : LOGGED_AGENT_BACK, "id=%s ip=%s node=%s tasks=%u by=%s", a->id, a->ip, a->node,
	    (unsigned)(reg->digest ? reg->task_count : reg->tasks_count), reg->digest ? "digest" : "list");
	agent_recovery_check(m);
	resource_set_fini(&total);
	arena_fini(&arena);
}

static void on_recorded(struct pending *p, struct str reply, const struct err *e)
{
	struct registration *r = container_of(p, struct registration, p);
	struct model *m = p->model;
	struct arena arena = ARENA_INIT;
	dcos_AgentRegister reg;
	(void)reply;
	if (e->code != 0) {
		registration_refuse(m, r, e);
		return;
	}
	blob_unpack(&r->msg, &arena, dcos_AgentRegister_fields, &reg);
	struct agent *a = r->agent ? r->agent : agent_new(m, r->id, AGENT_DISCONNECTED);
	a->changing = a->from_backup = false;
	if (r->conn) {
		admit(m, a, r->conn, r->req, &reg, false);
	} else {
		struct agent_facts f = facts_of(&reg, a->id, r->key);
		agent_set_facts(m, a, &f);
		maintenance_agent(m, a);
		if (a->sm.state == AGENT_DISCONNECTED)
			agent_await(m, a, agent_patience_us(m));
		model_fail(m, r->req, &(struct err){ .code = E_CLOSED, .text = "the agent's connection ended" });
	}
	registration_free(p);
	arena_fini(&arena);
}

/* Whether an agent has this id, or a registration is about to get it. */
static bool id_taken(const struct model *m, const char *id)
{
	list_each(&m->pending, it) {
		struct pending *p = list_entry(it, struct pending, link);
		if (p->drop == registration_drop && cstr_eq(container_of(p, struct registration, p)->id, id))
			return true;
	}
	return agents_find(m, id) != NULL;
}

static void on_numbered(struct pending *p, struct str reply, const struct err *e)
{
	struct registration *r = container_of(p, struct registration, p);
	struct model *m = p->model;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_AgentRegister reg;
	rec_CounterValue n = rec_CounterValue_init_zero;
	struct err why = *e;
	if (e->code != 0 || pb_read(&arena, rec_CounterValue_fields, reply, &n, &why) != 0) {
		registration_refuse(m, r, &why);
		return;
	}
	const char *id = arena_printf(&arena, "%s-S%" PRIu64, m->config.master_id, n.value - 1);
	if (id_taken(m, id)) {           /* ids are predictable, and an unknown agent may bring any */
		registration_refuse(m, r, &(struct err){ .code = E_BUSY, .text = "the next agent id is in use, try again" });
		return;
	}
	blob_unpack(&r->msg, &arena, dcos_AgentRegister_fields, &reg);
	r->id = xstrdup(id);
	r->p.done = on_recorded;
	struct agent_facts f = facts_of(&reg, r->id, r->key);
	agent_record(m, &f, m->unix_us, 0, &r->p);
}

static struct registration *registration_new(struct conn *conn, void *req, struct str payload, struct agent *a)
{
	struct registration *r = xcalloc(1, sizeof(*r));
	*r = (struct registration){ .p.drop = registration_drop, .conn = conn, .req = req, .agent = a };
	blob_put(&r->msg, payload);
	(void)str_put(r->key, sizeof(r->key), str_of(conn->key));
	if (a)
		a->changing = true;
	return r;
}

static struct agent *agent_at(const struct model *m, const char *ip, uint32_t port)
{
	AUTO_FREE char *key = xasprintf("%s:%u", ip, port);
	return map_find_c(&m->agents_at, key);
}

static struct registration *registration_over(const struct model *m, const struct conn *conn)
{
	list_each(&m->pending, it) {
		struct pending *p = list_entry(it, struct pending, link);
		struct registration *r = container_of(p, struct registration, p);
		if (p->drop == registration_drop && r->conn == conn)
			return r;
	}
	return NULL;
}

enum agent_answer { ANSWER_AWAITED, ANSWER_GIVEN, ANSWER_MISSED };

/* Pings a connected agent whose place another claims. The other retries until the result is known. */
static enum agent_answer ask_agent(struct model *m, struct agent *a)
{
	if (a->asked_us == 0 || m->now_us - a->asked_us > ASKED_FOR_US) {
		a->asked_us = m->now_us;
		outbox_put(&m->out, (struct act){ .kind = ACT_PING, .to = a->conn });
	}
	if (a->heard_us > a->asked_us)
		return ANSWER_GIVEN;
	return m->now_us - a->asked_us >= ANSWER_US ? ANSWER_MISSED : ANSWER_AWAITED;
}

static void register_new(struct model *m, struct conn *conn, void *req, const dcos_AgentRegister *reg, struct str payload)
{
	struct agent *old = agent_at(m, reg->ip, reg->port);
	rec_Counter counter = { "agents" };
	m->metrics.messages_register_slave++;
	if (old && old->conn == conn) {          /* our reply was lost */
		admit(m, old, conn, req, reg, false);
		return;
	}
	if (old && old->changing) {
		model_fail(m, req,
			   &(struct err){.code = E_BUSY,
					 .text = "an agent at this address is being updated, try "
						 "again"});
		return;
	}
	if (old && old->conn && strcmp(old->conn->key, conn->key) != 0 && ask_agent(m, old) != ANSWER_MISSED) {
		model_fail(m, req, &(struct err){ .code = E_BUSY, .text = "another agent is connected with this address and port" });
		return;
	}
	if (old) {
		m->metrics.slave_removals_registered++;
		agent_remove(m, old, "a new agent registered at the same address");
	}
	struct registration *r = registration_new(conn, req, payload, NULL);
	r->p.done = on_numbered;
	model_propose(m, rec_Op_OP_COUNTER, rec_Counter_fields, &counter, &r->p);
}

/* Whether the registry row is stale. */
static bool info_differs(const struct agent *a, const struct conn *conn, const dcos_AgentRegister *reg)
{
	return strcmp(a->key, conn->key) != 0 || !pb_equal(mesos_v1_AgentInfo_fields, a->info, reg->info) || a->port != reg->port ||
	       strcmp(a->ip, reg->ip) != 0 || !cstr_eq(a->node, reg->node ? reg->node : "") || a->from_backup;
}

/*
 * Rate-limits re-registration (--agent-reregister-rate), because all agents register at once with a
 * new leader. Returns how long this agent must wait, or 0.
 */
static int64_t turn_in_us(struct model *m, struct agent *a)
{
	if (m->config.reregister_rate == 0 || a->sm.state == AGENT_ACTIVE)
		return 0;
	int64_t pause_us = SEC / m->config.reregister_rate;
	if (a->turn_us == 0)
		m->last_turn_us = a->turn_us = MAX(m->last_turn_us, m->now_us - TURNS_AT_ONCE * pause_us) + pause_us;
	return MAX(a->turn_us - m->now_us, (int64_t)0);
}

static bool digest_equal(const struct agent *a, const dcos_AgentRegister *reg)
{
	struct task_digest known;
	tasks_digest(a, &known);
	return reg->task_count == known.count && str_eq(pb_bytes_view(reg->digest), str_n((const char *)known.sum, sizeof(known.sum)));
}

static void come_again(struct model *m, void *req, const char *id, bool want_tasks, int64_t in_us)
{
	dcos_AgentRegistered reply = {
		.agent_id = (char *)id, .has_want_tasks = want_tasks, .want_tasks = want_tasks, .has_come_in_us = !want_tasks, .come_in_us = in_us,
	};
	model_reply(m, req, dcos_AgentRegistered_fields, &reply);
}

/*
 * Two machines may have the same agent id when the disk of one is a copy of the other's. When an agent registers from another address
 * or with another key while its old connection is open, ping the old connection. If it answers, refuse the new agent as a copy. If not,
 * the agent has moved. Returns false if the request has been answered.
 */
static bool moved(struct model *m, struct agent *a, const struct conn *conn, void *req, const dcos_AgentRegister *reg)
{
	if (!a->conn || a->conn == conn || (strcmp(a->ip, reg->ip) == 0 && strcmp(a->conn->key, conn->key) == 0))
		return true;
	enum agent_answer answer = ask_agent(m, a);
	if (answer == ANSWER_GIVEN) {
		struct err e;
		(void)err_set(&e, E_CONFLICT,
			      "this machine is a copy of %s, which runs as agent '%s'; run "
			      "`dcos-node uninstall --purge` here, then install it as a new agent",
			      a->ip, a->id);
		model_fail(m, req, &e);
		return false;
	}
	if (answer == ANSWER_MISSED)
		return true;
	come_again(m, req, a->id, false, ANSWER_US);
	return false;
}

/* An agent's id leads to its tasks' secrets. A row of an older version has no key and gets the first that registers. */
static int check_owner(const struct agent *a, const struct conn *conn, struct err *e)
{
	if (!conn->own_id_only || !a->key[0] || strcmp(a->key, conn->key) == 0)
		return 0;
	return err_set(e, E_DENIED,
		       "agent '%s' has registered with another key; put its identity directory back, or delete "
		       "its state directory to start a new agent (if installed: `dcos-node uninstall --purge`)", a->id);
}

static void register_known(struct model *m, struct conn *conn, void *req, const dcos_AgentRegister *reg, struct str payload)
{
	const char *id = reg->info->id->value;
	struct agent *a = agents_find(m, id);
	struct err e = { 0 };
	m->metrics.messages_reregister_slave++;
	if (a && check_owner(a, conn, &e) != 0) {
		model_fail(m, req, &e);
		return;
	}
	if (a ? a->changing : id_taken(m, id)) {
		model_fail(m, req,
			   &(struct err){.code = E_BUSY,
					 .text = "this agent's registry entry is being updated, "
						 "try again"});
		return;
	}
	bool as_known = a && a->sm.state != AGENT_UNREACHABLE && !info_differs(a, conn, reg);
	bool confirmed = reg->digest && as_known && digest_equal(a, reg);
	int64_t wait_us = a && !(confirmed && m->config.digests_pass) ? turn_in_us(m, a) : 0;
	if (wait_us > 0) {
		come_again(m, req, id, false, wait_us);
		return;
	}
	if (a && !moved(m, a, conn, req, reg))
		return;
	if (reg->digest && !confirmed) {
		come_again(m, req, id, true, 0);
		return;
	}
	if (as_known) {
		admit(m, a, conn, req, reg, true);
		return;
	}
	struct registration *r = registration_new(conn, req, payload, a);
	r->id = xstrdup(id);
	r->p.done = on_recorded;
	struct agent_facts f = facts_of(reg, r->id, r->key);
	agent_record(m, &f, a && a->registered_us ? a->registered_us : m->unix_us, 0, &r->p);
}

static int check_info(const mesos_v1_AgentInfo *info, const mesos_v1_Resource *converted, size_t converted_count, struct err *e)
{
	struct resource_set total = { 0 };
	size_t size;
	if (!pb_get_encoded_size(&size, mesos_v1_AgentInfo_fields, info) || size > LIMIT_AGENT_INFO_BYTES)
		return err_set(e, E_TOOBIG, "an agent's info must not be larger than %d bytes", LIMIT_AGENT_INFO_BYTES);
	int rc = operations_total(info->resources, info->resources_count, converted, converted_count, &total, e);
	resource_set_fini(&total);
	return rc;
}

static int check_register(struct model *m, struct arena *arena, struct str payload, dcos_AgentRegister *reg, struct err *e)
{
	int rc = pb_read(arena, dcos_AgentRegister_fields, payload, reg, e);
	if (rc == 0 && (!reg->info || !reg->ip || !reg->has_port))
		rc = err_set(e, E_MALFORMED, "a registration needs info, ip and port");
	if (rc == 0)
		rc = check_info(reg->info, reg->converted, reg->converted_count, e);
	if (rc == 0 && reg->version && !features_are_neighbours(reg->feature_level, FEATURE_LEVEL))
		rc = err_set(e, E_INVALID,
			     "this agent's version %s is more than one release from the leading "
			     "master's; " FEATURES_SKIP_ADVICE,
			     reg->version);
	if (rc == 0 && reg->info->domain && reg->info->domain->fault_domain && !m->config.region)
		rc = err_set(e, E_INVALID,
			     "the agent has a fault domain, but the masters have none: give them a "
			     "--domain first");
	if (rc == 0 && reg->info->id && (!validate_id(reg->info->id->value, e)))
		rc = err_wrap(e, "the agent's id");
	if (rc != 0)
		m->metrics.dropped_messages++;
	return rc;
}

static bool runs_something(const dcos_AgentRegister *reg)
{
	for (size_t i = 0; i < reg->tasks_count; i++)
		if (!reg->tasks[i].status || !task_state_terminal(reg->tasks[i].status->state))
			return true;
	return false;
}

/*
 * Refuses an agent whose machine is down for maintenance. It is shut down if it still runs tasks;
 * an idle one retries until the machine is up.
 */
static void turn_away_for_now(struct model *m, struct conn *conn, void *req, const dcos_AgentRegister *reg)
{
	if (runs_something(reg))
		agent_send_shutdown(m, conn, "Machine is `DOWN`");
	if (runs_something(reg) || !reg->info->id)
		model_fail(m, req, &(struct err){ .code = E_DENIED, .text = "Machine is `DOWN`: its maintenance has not been ended" });
	else
		come_again(m, req, reg->info->id->value, reg->digest && reg->task_count > 0, DOWN_LOOK_US);
}

/* Refuse agents that are marked gone or whose machine is down for maintenance. Returns whether the request has been answered. */
static bool turned_away(struct model *m, struct conn *conn, void *req, const dcos_AgentRegister *reg)
{
	bool gone = reg->info->id && agents_gone_us(m, reg->info->id->value) != 0;
	if (gone) {
		agent_send_shutdown(m, conn, "Agent has been marked gone");
		model_fail(m, req, &(struct err){ .code = E_DENIED, .text = "Agent has been marked gone" });
	} else if (maintenance_down(m, reg->info->hostname, reg->ip)) {
		turn_away_for_now(m, conn, req, reg);
		return true;
	}
	return gone;
}

static bool serves_another(const struct model *m, const struct conn *conn, const dcos_AgentRegister *reg)
{
	return conn->agent && conn->agent != (reg->info->id ? agents_find(m, reg->info->id->value) : agent_at(m, reg->ip, reg->port));
}

void agents_register(struct model *m, struct conn *conn, void *req, struct str payload)
{
	struct arena arena = ARENA_INIT;
	dcos_AgentRegister reg;
	struct err e = { 0 };
	int rc = check_register(m, &arena, payload, &reg, &e);
	if (rc == 0 && registration_over(m, conn))
		rc = err_set(&e, E_BUSY, "this agent's registration is already in progress");
	if (rc == 0 && serves_another(m, conn, &reg))
		rc = err_set(&e, E_CONFLICT, "this connection belongs to agent '%s'", conn->agent->id);
	if (rc != 0)
		model_fail(m, req, &e);
	else if (turned_away(m, conn, req, &reg))
		LOG(DEBUG, "agent turned away", "ip=%s", reg.ip);
	else if (reg.info->id)
		register_known(m, conn, req, &reg, payload);
	else
		register_new(m, conn, req, &reg, payload);
	arena_fini(&arena);
}

void agents_gone(struct model *m, struct conn *conn)
{
	struct agent *a = conn->agent;
	struct registration *r = registration_over(m, conn);
	if (r)
		r->conn = NULL;
	if (!a)
		return;
	LOG(WARN, "agent disconnected", "id=%s ip=%s", a->id, a->ip);
	a->conn = NULL;
	conn->agent = NULL;
	agent_cut(m, a);
	agent_mark(m, a, true, a->lost_us);
}

void agents_resources(struct model *m, struct agent *a, struct str payload)
{
	struct arena arena = ARENA_INIT;
	dcos_AgentResources msg;
	mesos_v1_AgentInfo info = *a->info;
	struct resource_set total = { 0 };
	struct err e = { 0 };
	int rc = pb_read(&arena, dcos_AgentResources_fields, payload, &msg, &e);
	m->metrics.messages_update_slave++;
	if (rc == 0) {
		info.resources = msg.resources;
		info.resources_count = msg.resources_count;
		rc = check_info(&info, msg.converted, msg.converted_count, &e);
	}
	if (rc == 0)
		rc = operations_total(info.resources, info.resources_count, msg.converted, msg.converted_count, &total, &e);
	if (rc == 0) {
		operations_reported(m, a, msg.operations, msg.operations_count, true, &total);
		agent_set_facts(m, a, &(struct agent_facts){ &info, a->id, a->ip, a->node, a->version, a->port, a->key });
		maintenance_agent(m, a);
		agent_set_total(m, a, &total);
		operations_check_launches(m, a);
		publish_agent(m, a);
	} else {
		m->metrics.dropped_messages++;
		LOG(WARN, "agent's resources ignored", "id=%s error=%s", a->id, e.text);
	}
	resource_set_fini(&total);
	arena_fini(&arena);
}
