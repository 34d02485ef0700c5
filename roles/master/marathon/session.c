/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Marathon's side of its session (sched_client.h): takes offers and updates.
 * An update is acknowledged once it is stored; if storing fails, it is resent. TASK_STARTING is not
 * stored and is acknowledged at once.
 */
#include "roles/master/marathon/session.h"

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/health.h"
#include "roles/master/marathon/kill.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/offers.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/marathon/rollback.h"
#include "roles/master/marathon/scheduler/ends.h"
#include "roles/master/marathon/scheduler/members.h"
#include "roles/mesos/logged.h"
#include "roles/mesos/task.h"
#include "roles/mesos/task_cause.h"
#include "roles/mesos/update_labels.h"

#define RECONCILE_FIRST_US (15 * SEC)        /* --reconciliation_initial_delay */
#define YOUNG_US MINUTE                      /* an instance that fails later had no trouble starting */
#define RESTORE_PAUSE_US (3 * SEC)

/* ---- acknowledgements ---- */

struct pending_ack {
	struct list link;
	struct marathon *ma;
	struct propose propose;
	struct arena arena;
	mesos_v1_scheduler_Call_Acknowledge *ack;
};

static void ack_free(struct pending_ack *a)
{
	list_remove(&a->link);
	arena_fini(&a->arena);
	free(a);
}

static void on_stored(struct propose *p, struct str reply, const struct err *e)
{
	struct pending_ack *a = container_of(p, struct pending_ack, propose);
	(void)reply;
	sched_client_ack(&a->ma->client, a->ack, e);
	ack_free(a);
}

static struct pending_ack *ack_new(struct marathon *ma, const mesos_v1_TaskStatus *s)
{
	struct pending_ack *a = xcalloc(1, sizeof(*a));
	a->ma = ma;
	arena_init(&a->arena, ARENA_MAX_DEFAULT);
	list_push(&ma->acks, &a->link);
	a->ack = sched_client_ack_of(&a->arena, s);
	return a;
}

/* Store the change, then acknowledge. */
static void store_all_and_ack(struct marathon *ma, rec_Instances *c, rec_Reservations *reservations, const mesos_v1_TaskStatus *s)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	rec_Op op;
	struct err e = { 0 };
	struct pending_ack *a = ack_new(ma, s);
	if (records_instances(c, reservations, &bytes, &op, &e) != 0)
		on_stored(&a->propose, str_n(NULL, 0), &e);
	else
		store_propose(ma->store, op, buf_view(&bytes), STORE_TIMEOUT_US, &a->propose, on_stored);
}

static void store_and_ack(struct marathon *ma, rec_Instances *c, const mesos_v1_TaskStatus *s)
{
	store_all_and_ack(ma, c, &(rec_Reservations){ 0 }, s);
}

static void ack_at_once(struct marathon *ma, const mesos_v1_TaskStatus *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	sched_client_ack(&ma->client, sched_client_ack_of(&a, s), NULL);
}

/* ---- updates ---- */

static bool is_failure(mesos_v1_TaskState s)
{
	return s != mesos_v1_TaskState_TASK_FINISHED && s != mesos_v1_TaskState_TASK_KILLED;
}

/* Whether the task itself ended, as opposed to being killed or lost. */
static bool ended_by_itself(mesos_v1_TaskState s)
{
	return s == mesos_v1_TaskState_TASK_FAILED || s == mesos_v1_TaskState_TASK_ERROR || s == mesos_v1_TaskState_TASK_FINISHED;
}

/* Instances that are lost together, as with their agent, count as one failure. */
static bool adds_delay(const struct app *app, mesos_v1_TaskState s)
{
	return ended_by_itself(s) || (is_failure(s) && loop_now_us(app->ma->loop) >= app->delay_until_us);
}

/* An instance has ended unasked. A version is not blamed for what may be one agent's fault. */
static void blame(struct instance *i, const mesos_v1_TaskStatus *s, bool sick)
{
	struct app *app = i->app;
	int64_t now = loop_unix_us(app->ma->loop);
	bool young = i->started_us == 0 || now - i->started_us < YOUNG_US || (sick && !health_ever_good(i));
	bool current = app->spec && instance_current(i, app->spec);
	bool strikes = young && current && (sick || s->state == mesos_v1_TaskState_TASK_FAILED);
	if (strikes)
		avoid_note_failure(app->ma->master, &app->strikes, app->id, i->agent_id, s);
	if (young && current)
		app_note_vain(app, i);
	if (young && !current) {
		app->fallback.pause_until_us = now + RESTORE_PAUSE_US;
		strikes_fail(&app->fallback.strikes, i->agent_id, NULL, now);
	}
	const struct cluster_facts facts = model_facts(app->ma);
	if (ends_fail_update(&facts, i, strikes))
		rollback_fail(app, i->task_id, s->message);
}

static void on_ended(struct instance *i, const mesos_v1_TaskStatus *s)
{
	struct app *app = i->app;
	struct marathon *ma = app->ma;
	char *ids[] = { i->task_id };
	rec_Instances c = { .removed = ids, .removed_count = 1 };
	rec_TaskFailure f = {
		.app_id = app->id, .task_id = i->task_id, .host = i->host, .agent_id = i->agent_id, .has_state = true, .state = (int32_t)s->state,
		.message = s->message, .version = i->version, .has_unix_us = true, .unix_us = loop_unix_us(ma->loop),
	};
	LOG(INFO, LOGGED_TASK_ENDED, "task=%s state=%s message=\"%s\"", i->task_id, task_state_name(s->state), s->message ? s->message : "");
	bool sick = health_killed(i, s);
	event_instance(i, s->state);
	if (sick)
		event_health_kill(i, s->message ? s->message : "");
	if (i->is_writer && update_label(s->labels, LABEL_DATA_UNCHANGED))
		app->writers--;
	int64_t ended_before = app_ended(app);
	const struct cluster_facts facts = model_facts(ma);
	rec_Ends ends;
	bool counted = ends_count(&facts, i, s, &ends);
	if (counted)
		app_set_ends(app, &ends);
	bool succeeded = app_ended(app) > ended_before && !is_failure(s->state);
	if (!i->killing && !succeeded && (sick || ended_by_itself(s->state)))
		blame(i, s, sick);
	app->finished = s->state == mesos_v1_TaskState_TASK_FINISHED && !sick;
	if ((sick || is_failure(s->state)) && app->spec && !(i->leaving && i->killing)) {
		c.failures_count = 1;
		app_set_failure(app, &f);
		app->failure.outdated = !instance_current(i, app->spec);
	}
	rec_TaskFailure row = app_failure_record(app);
	c.failures = &row;
	c.failures_count |= counted;
	/*
	 * Replace an instance at once if it was ever healthy; otherwise back off. Failures of an
	 * older configuration do not count.
	 */
	if (app->spec && instance_current(i, app->spec) && !i->killing && !succeeded && (sick ? !health_ever_good(i) : adds_delay(app, s->state)))
		app_delay(app);
	reservation_drop_unproven(i);
	store_and_ack(ma, &c, s);
	instance_remove(i);
	if (!app->spec && app->instance_count == 0)
		event_app_terminated(ma, app->id);
}

/* Only an agent sees what an image declares. This one has started nothing, so nothing has failed. */
static void on_needs_image_volume(struct instance *i, const mesos_v1_TaskStatus *s)
{
	char *ids[] = { i->task_id };
	struct app *app = i->app;
	struct spec *own = app->spec && instance_current(i, app->spec) ? app->spec : app->fallback.spec;
	if (own)
		spec_add_image_volume(own);
	event_instance(i, s->state);
	reservation_drop_unproven(i);
	store_and_ack(app->ma, &(rec_Instances){ .removed = ids, .removed_count = 1 }, s);
	instance_remove(i);
}

/* Records the addresses of a container that is not on its agent's network. */
static void take_ips(struct instance *i, const mesos_v1_ContainerStatus *c)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count = 0, n = 0;
	for (size_t k = 0; c && k < c->network_infos_count; k++)
		count += c->network_infos[k].ip_addresses_count;
	char **ips = arena_array(&a, char *, count + 1);
	for (size_t k = 0; c && k < c->network_infos_count; k++)
		for (size_t m = 0; m < c->network_infos[k].ip_addresses_count; m++)
			if (c->network_infos[k].ip_addresses[m].ip_address && !cstr_eq(c->network_infos[k].ip_addresses[m].ip_address, i->agent_ip))
				ips[n++] = c->network_infos[k].ip_addresses[m].ip_address;
	if (n > 0)
		instance_set_ips(i, ips, n);
}

/*
 * An agent keeps its tasks when its address changes. Clients and `hostname` constraints need the new
 * one. It is not stored at once: each leader learns it from its first update of the task.
 */
static void follow_agent(struct instance *i)
{
	const char *host, *ip;
	if (!mesos_agent_address(i->app->ma->master->mesos, i->agent_id, &host, &ip) ||
	    (cstr_eq(host, i->host) && cstr_eq(ip, i->agent_ip)))
		return;
	i->host = arena_strdup(&i->arena, host);
	i->agent_ip = arena_strdup(&i->arena, ip);
	event_instance(i, i->state);
}

static void note_run(struct instance *i)
{
	struct app *app = i->app;
	if (i->is_writer || !instance_running(i) || !app->spec || !instance_current(i, app->spec))
		return;
	app->has_run = i->is_writer = true;
	app->writers++;
}

/* `state`: the instance's. `m`: the member that the update is about, NULL for an app's only task. */
static void on_progress(struct instance *i, mesos_v1_TaskState state, const struct member *m, const mesos_v1_TaskStatus *s)
{
	struct marathon *ma = i->app->ma;
	int64_t now = loop_unix_us(ma->loop);
	bool moved = i->state != state;
	if (moved) {
		LOG(INFO, "task update", "task=%s state=%s", i->task_id, task_state_name(state));
		i->since_us = now;
	}
	i->state = state;
	i->agent_removed = s->unreachable_time != NULL;
	take_ips(i, s->container_status);
	if (state == mesos_v1_TaskState_TASK_RUNNING && i->started_us == 0)
		i->started_us = now;
	if (moved && state == mesos_v1_TaskState_TASK_UNREACHABLE)
		records_note_lost(i);
	note_run(i);
	pull_ahead_learn_digest(i);
	if (moved)
		event_instance(i, state);
	bool decided = health_take(i, m, s);
	if (instance_ready(i)) {
		const uint16_t port = update_label_port(s->labels, LABEL_OPEN_PORT);
		if (port != 0 || app_replaced_version(i->app))
			i->app->closed_port = 0;
		else if (i->app->open_port != 0)
			i->app->closed_port = i->app->open_port;
		i->app->open_port = port;
	}
	app_note_check(i->app, i, now);
	app_touch(i->app);
	if (state == mesos_v1_TaskState_TASK_STARTING || (!moved && !decided && !(m && task_ended(m->state)))) {
		ack_at_once(ma, s);      /* nothing to store, and TASK_RUNNING is queued behind it */
		return;
	}
	rec_Instance row = instance_record(i);
	struct reservation *rv = reservation_find(ma, i->reservation);
	bool proves = rv && !rv->proven && state == mesos_v1_TaskState_TASK_RUNNING;
	if (proves)
		rv->proven = true;
	rec_Reservation kept = proves ? reservation_record(rv) : (rec_Reservation){ 0 };
	store_all_and_ack(ma, &(rec_Instances){ .put = &row, .put_count = 1 }, &(rec_Reservations){ .put = &kept, .put_count = proves }, s);
}

/*
 * Handles an update for an unknown task: kills the task unless it has ended. The master answers the
 * kill of a task that it does not know either by calling it unreachable; to kill it again would never end.
 */
static void on_stranger(struct marathon *ma, const mesos_v1_TaskStatus *s)
{
	char *ids[] = { s->task_id->value };
	LOG(INFO, "update of an unknown task", "task=%s state=%s", s->task_id->value, task_state_name(s->state));
	bool answers_kill = s->state == mesos_v1_TaskState_TASK_UNREACHABLE && s->reason == mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION;
	if (task_ended(s->state))
		event_stranger_ended(ma, s->task_id->value, s->state);
	else if (!answers_kill)
		sched_client_kill(&ma->client, s->task_id->value, s->agent_id ? s->agent_id->value : NULL);
	store_and_ack(ma, &(rec_Instances){ .removed = ids, .removed_count = 1 }, s);
}

/* Returns a member whose health check has failed, or NULL. A pod's container has at most one. */
static const struct member *sick_member(const struct instance *i)
{
	for (const struct member *m = i->members; m < i->members + i->member_count; m++) {
		const mesos_v1_CheckResult *c = m->check_count > 0 ? &i->checks[m->first_check] : NULL;
		if (c && c->has_healthy && !c->healthy)
			return m;
	}
	return NULL;
}

/* Applies a pod member's update to the whole instance. */
static void on_member(struct instance *i, struct member *m, const mesos_v1_TaskStatus *s)
{
	member_take(m, s, loop_unix_us(i->app->ma->loop));
	const struct member *decisive = members_decisive(i);
	mesos_v1_TaskStatus all = *s;
	/* stay KILLING until all have ended */
	bool stays = i->state == mesos_v1_TaskState_TASK_KILLING && !task_ended(decisive->state);
	all.state = stays ? i->state : decisive->state;
	all.message = decisive->message;
	/* The last update may be that of a healthy member, which was killed with the sick one. */
	const struct member *sick = all.state == mesos_v1_TaskState_TASK_KILLED ? sick_member(i) : NULL;
	if (sick) {
		all.has_healthy = true;
		all.healthy = false;
		all.message = sick->message;
	}
	if (task_ended(all.state))
		on_ended(i, &all);
	else
		on_progress(i, all.state, m, s);
}

struct instance *instance_of_task(struct marathon *ma, const char *task_id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct instance *i = map_find_c(&ma->instances, task_id);
	char *id = i ? NULL : member_instance_id(&a, task_id);
	return id ? map_find_c(&ma->instances, id) : i;
}

/* A new leader may know less about a task than we do, until its agent is back. */
static bool is_behind(mesos_v1_TaskState told, mesos_v1_TaskState known)
{
	return known == mesos_v1_TaskState_TASK_RUNNING &&
	       (told == mesos_v1_TaskState_TASK_STAGING || told == mesos_v1_TaskState_TASK_STARTING);
}

static void on_update(struct marathon *ma, const mesos_v1_TaskStatus *s)
{
	struct instance *i = s->task_id ? instance_of_task(ma, s->task_id->value) : NULL;
	struct member *m = i ? member_find(i, s->task_id->value) : NULL;
	if (!s->task_id)
		return;
	if (!i || (!m && strcmp(i->task_id, s->task_id->value) != 0)) {
		on_stranger(ma, s);
		return;
	}
	if (is_behind(s->state, m ? m->state : i->state)) {
		ack_at_once(ma, s);
		return;
	}
	i->unconfirmed = false;
	follow_agent(i);
	event_status(ma, i, s);
	if (m)
		on_member(i, m, s);
	else if (task_ended(s->state) && task_cause_of(s->message).kind == CAUSE_IMAGE_VOLUMES)
		on_needs_image_volume(i, s);
	else if (task_ended(s->state))
		on_ended(i, s);
	else
		on_progress(i, s->state, NULL, s);
}

/* ---- the session ---- */

static struct marathon *owner(struct sched_client *c) { return container_of(c, struct marathon, client); }

static void touch_all(struct marathon *ma)
{
	map_each(&ma->apps, entry)
		app_touch(entry->value);
}

static void list_tasks(struct sched_client *c, bool all, struct task_questions *q)
{
	map_each(&owner(c)->instances, entry) {
		const struct instance *i = entry->value;
		if (!all && !i->unconfirmed)
			continue;
		if (i->member_count == 0)
			sched_client_ask_about(q, i->task_id, i->agent_id);
		for (size_t k = 0; k < i->member_count; k++)
			if (!task_ended(i->members[k].state))
				sched_client_ask_about(q, i->members[k].task_id, i->agent_id);
	}
	if (all && c->asked[all] == 0)
		touch_all(owner(c));         /* safety net: reconcile every app */
}

static void on_registered(struct sched_client *c, bool again)
{
	struct marathon *ma = owner(c);
	LOG(INFO, "marathon subscribed", "framework=%s apps=%zu instances=%zu", c->id, map_count(&ma->apps), map_count(&ma->instances));
	event_scheduler(ma, again ? "scheduler_reregistered_event" : "scheduler_registered_event");
	map_each(&ma->instances, entry)          /* kills were dropped until now */
		((struct instance *)entry->value)->kill_sent_us = 0;
	touch_all(ma);
	step_soon(ma);
}

static void on_id_stored(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	sched_client_id_stored(&container_of(p, struct marathon, id_propose)->client, e);
}

static void store_id(struct sched_client *c)
{
	struct marathon *ma = owner(c);
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { 0 };
	if (pb_write(rec_Marathon_fields, &(rec_Marathon){ .framework_id = c->id }, &bytes, &e) != 0)
		sched_client_id_stored(c, &e);
	else
		store_propose(ma->store, rec_Op_OP_MARATHON, buf_view(&bytes), STORE_TIMEOUT_US, &ma->id_propose, on_id_stored);
}

/* Rescinds are ignored: accepting such an offer yields TASK_LOST. */
static void on_event(struct sched_client *c, const mesos_v1_scheduler_Event *ev)
{
	if (ev->type == mesos_v1_scheduler_Event_Type_OFFERS && ev->offers)
		offers_take(owner(c), ev->offers->offers, ev->offers->offers_count);
	else if (ev->type == mesos_v1_scheduler_Event_Type_UPDATE && ev->update && ev->update->status)
		on_update(owner(c), ev->update->status);
	else if (ev->type == mesos_v1_scheduler_Event_Type_MESSAGE && ev->message)
		event_framework_message(owner(c), ev->message);
}

static void on_visible(struct sched_client *c, const char *task_id)
{
	struct instance *i = instance_of_task(owner(c), task_id);
	if (!i)
		return;
	follow_agent(i);
	app_touch(i->app);
}

static void on_closed(struct sched_client *c)
{
	propose_cancel(&owner(c)->id_propose);
	event_scheduler(owner(c), "scheduler_disconnected_event");
}

static mesos_v1_FrameworkInfo *framework(struct sched_client *c, struct arena *a) { return roles_framework(owner(c), a); }
static bool is_launching(struct sched_client *c) { return !list_empty(&owner(c)->launches); }

void session_start(struct marathon *ma)
{
	static const struct sched_client_kind kind = {
		.name = "marathon", .drain = DRAIN_LEAVES, .first_reconcile_us = RECONCILE_FIRST_US,
		.info = framework, .store_id = store_id, .registered = on_registered, .event = on_event,
		.list_tasks = list_tasks, .launching = is_launching, .visible = on_visible, .closed = on_closed,
	};
	sched_client_start(&ma->client, ma->master, &kind);
}

void session_stop(struct marathon *ma)
{
	propose_cancel(&ma->id_propose);
	list_each_safe(&ma->acks, it) {
		struct pending_ack *a = list_entry(it, struct pending_ack, link);
		propose_cancel(&a->propose);
		ack_free(a);
	}
	sched_client_stop(&ma->client);
}
