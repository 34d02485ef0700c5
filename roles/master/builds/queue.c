/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts builds, oldest first: one at a time on each node, and one at a time of each project. A build
 * waits a while for the node that has its project's cache.
 */
#include <stdio.h>

#include "net/base/parse.h"
#include "roles/master/builds/builds_int.h"
#include "roles/master/marathon/avoid.h"
#include "roles/mesos/build_task.h"
#include "roles/mesos/task.h"

#define STEP_US       SEC
#define CACHE_WAIT_US MINUTE
#define SILENCE_US    MINUTE /* of the client; more than an election takes */
#define QUEUED_US     (6 * HOUR)
#define KILL_AGAIN_US (5 * SEC)
#define SETTINGS      "`dcos compose builds settings "

#define CALL(TYPE, ...)                                                                            \
	(&(mesos_v1_scheduler_Call){                                                               \
		.has_type = true, .type = mesos_v1_scheduler_Call_Type_##TYPE, __VA_ARGS__ })

static struct builds *owner(struct sched_client *c)
{
	return container_of(c, struct builds, client);
}

void build_end(struct builds *bs, struct cluster_build *b, const char *state, const char *reason)
{
	if (build_text(b, "ended"))
		return;
	build_set(bs, b, "reason", reason);
	build_enter(bs, b, state, "ended");
	builds_tidy_soon(bs);
	builds_wake(bs);
}

/* ---- whose turn it is ---- */

static const struct cluster_build *ahead_of(const struct builds *bs, const struct cluster_build *b)
{
	builds_each(bs, other) {
		if (other == b)
			return NULL;
		if (cstr_eq(other->project, b->project) &&
		    (build_text(other, "task") || !build_text(other, "ended")))
			return other;
	}
	return NULL;
}

/* agent NULL: any. */
static bool is_busy(const struct builds *bs, const char *agent)
{
	builds_each(bs, b)
		if (build_text(b, "task") && (!agent || cstr_eq(build_text(b, "agent"), agent)))
			return true;
	return false;
}

static bool may_build(const struct builds *bs, const char *agent, const char *nodes)
{
	struct agent_standing s;
	bool listed = !nodes;
	if (!mesos_standing(bs->master->mesos, agent, &s))
		return false;
	for (struct str rest = str_of(nodes), name; parse_item(&rest, &name);)
		listed |= str_eq(name, str_of(s.host)) || str_eq(name, str_of(s.ip));
	return listed && s.connected && !s.deactivated;
}

/* The agent that the build waits for, or NULL if it takes any. */
static const char *home_of(const struct builds *bs, const struct cluster_build *b,
			   const char *nodes)
{
	const struct cluster_build *last = NULL;
	struct agent_standing s;
	builds_each(bs, other)
		if (cstr_eq(other->project, b->project) && build_text(other, "agent"))
			last = other;
	if (!last || dom_true(last->record, "lost") || !build_text(last, "container"))
		return NULL;
	const char *agent = build_text(last, "agent");
	const int64_t waited_us =
		MIN(build_age_us(bs, b, "created"), build_age_us(bs, last, "ended"));
	return waited_us < CACHE_WAIT_US && may_build(bs, agent, nodes) &&
			       mesos_standing(bs->master->mesos, agent, &s) &&
			       !avoid_agent(bs->master, &s)
		       ? agent
		       : NULL;
}

/* ---- offers ---- */

/* Nodes with more free memory come first, and those in trouble last. */
static double merit_of(const struct builds *bs, const mesos_v1_Offer *o)
{
	struct agent_standing s;
	double mem = 0;
	for (size_t i = 0; i < o->resources_count; i++)
		if (cstr_eq(o->resources[i].name, "mem") && o->resources[i].scalar)
			mem += o->resources[i].scalar->value;
	(void)mesos_standing(bs->master->mesos, o->agent_id->value, &s);
	return avoid_agent(bs->master, &s) || s.in_window ? 0 : mem;
}

static void launch(struct builds *bs, struct cluster_build *b, const mesos_v1_Offer *o,
		   mesos_v1_TaskInfo *task)
{
	mesos_v1_Offer_Operation_Launch tasks = { .task_infos = task, .task_infos_count = 1 };
	mesos_v1_Offer_Operation op = { .has_type = true,
					.type = mesos_v1_Offer_Operation_Type_LAUNCH,
					.launch = &tasks };
	mesos_v1_scheduler_Call_Accept body = {
		.offer_ids = o->id, .offer_ids_count = 1, .operations = &op, .operations_count = 1
	};
	assert(!is_busy(bs, o->agent_id->value));
	build_set(bs, b, "task", task->task_id->value);
	build_set(bs, b, "agent", o->agent_id->value);
	build_set(bs, b, "node", o->hostname);
	build_enter(bs, b, BUILD_STARTING, "started");
	b->unconfirmed = sched_client_call(&bs->client, CALL(ACCEPT, .accept = &body)) != 0;
	builds_wake(bs);
}

/* Returns the offer that the build has taken, or NULL. */
static const mesos_v1_Offer *try_offers(struct builds *bs, struct cluster_build *b,
					const mesos_v1_Offer *offers, size_t count)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *nodes = builds_settings(bs, &a).nodes, *home = home_of(bs, b, nodes);
	const mesos_v1_Offer *best = NULL;
	mesos_v1_TaskInfo task;
	struct err e = { 0 };
	for (const mesos_v1_Offer *o = offers; o < offers + count && e.code == 0; o++) {
		const char *agent = o->agent_id->value;
		if ((home ? cstr_eq(agent, home) : may_build(bs, agent, nodes)) &&
		    (!best || merit_of(bs, o) > merit_of(bs, best)) && !is_busy(bs, agent) &&
		    build_make_task(bs, b, o, &a, &task, &e) > 0)
			best = o;
	}
	if (e.code != 0) {
		build_end(bs, b, BUILD_FAILED, e.text);
		return NULL;
	}
	if (best)
		launch(bs, b, best, &task);
	return best;
}

static void take_offers(struct builds *bs, const mesos_v1_Offer *offers, size_t count)
{
	AUTO_FREE bool *taken = xcalloc(count + 1, sizeof(*taken));
	builds_each(bs, b) {
		const bool is_due =
			bs->client.registered && build_is(b, BUILD_QUEUED) && !ahead_of(bs, b);
		const mesos_v1_Offer *o = is_due ? try_offers(bs, b, offers, count) : NULL;
		if (o)
			taken[o - offers] = true;
	}
	for (size_t i = 0; i < count; i++) {
		mesos_v1_scheduler_Call_Decline body = { .offer_ids = offers[i].id,
							 .offer_ids_count = 1 };
		if (!taken[i]) /* a refusal is logged, and the offer times out */
			(void)sched_client_call(&bs->client, CALL(DECLINE, .decline = &body));
	}
}

/* ---- status updates ---- */

#define REASON(name) mesos_v1_TaskStatus_Reason_REASON_##name
static const struct {
	mesos_v1_TaskStatus_Reason reason;
	const char *cause, *remedy;
} failures[] = {
	{ REASON(CONTAINER_LIMITATION_MEMORY), "the build ran out of memory", BUILD_MORE_MEMORY },
	{ REASON(CONTAINER_LIMITATION_DISK), "the build ran out of disk",
	  "free some on its server, or use " SETTINGS "disk=SIZE`" },
	{ REASON(MAX_COMPLETION_TIME_REACHED), "the build ran out of time",
	  "give it more with " SETTINGS "time=DURATION`" },
	{ REASON(CONTAINER_LAUNCH_FAILED), "the builder did not start",
	  "if the servers cannot pull its image, name a copy with " SETTINGS "image=NAME`" },
};

static void fail_with_task(struct builds *bs, struct cluster_build *b, const mesos_v1_TaskStatus *s)
{
	const bool lost = s->state != mesos_v1_TaskState_TASK_FAILED &&
			  s->state != mesos_v1_TaskState_TASK_ERROR;
	const char *cause = lost ? "the builder was lost" : "the builder has failed",
		   *remedy = "build again";
	struct str message = str_of(s->message ? s->message : task_state_name(s->state));
	message = str_cut(&message, '\n');
	for (size_t i = 0; i < ARRAY_LEN(failures); i++) {
		if (!s->has_reason || s->reason != failures[i].reason)
			continue;
		cause = failures[i].cause;
		remedy = failures[i].remedy;
	}
	AUTO_FREE char *reason = xasprintf("%s (%.*s); %s", cause,
					   (int)MIN(message.len, (size_t)280), message.p, remedy);
	dom_put_bool(b->record, "lost", lost);
	build_end(bs, b, BUILD_FAILED, reason);
}

static void take_status(struct builds *bs, struct cluster_build *b, const mesos_v1_TaskStatus *s)
{
	const mesos_v1_ContainerID *container =
		s->container_status ? s->container_status->container_id : NULL;
	b->unconfirmed = false;
	if (task_state_terminal(s->state) || s->state == mesos_v1_TaskState_TASK_UNREACHABLE ||
	    s->state == mesos_v1_TaskState_TASK_UNKNOWN) {
		/* A builder that has finished leaves the last word to its client. */
		if (s->state != mesos_v1_TaskState_TASK_FINISHED && !build_text(b, "ended"))
			fail_with_task(bs, b, s);
		build_set(bs, b, "task", NULL);
		builds_wake(bs);
	} else if (build_is(b, BUILD_STARTING) && s->state == mesos_v1_TaskState_TASK_RUNNING &&
		   container) {
		build_set(bs, b, "container", container->value);
		build_enter(bs, b, BUILD_RUNNING, "started");
	} else if (build_is(b, BUILD_STARTING) && s->message &&
		   s->reason != mesos_v1_TaskStatus_Reason_REASON_RECONCILIATION) {
		(void)str_put(b->progress, sizeof(b->progress), str_of(s->message));
	}
}

static void take_update(struct builds *bs, const mesos_v1_TaskStatus *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct cluster_build *found = NULL;
	builds_each(bs, b)
		if (cstr_eq(build_text(b, "task"), s->task_id->value))
			found = b;
	if (found)
		take_status(bs, found, s);
	else if (s->state == mesos_v1_TaskState_TASK_RUNNING)
		sched_client_kill_within(&bs->client, s->task_id->value,
					 s->agent_id ? s->agent_id->value : NULL, 0);
	sched_client_ack(&bs->client, sched_client_ack_of(&a, s), NULL);
}

/* ---- the step ---- */

static void explain_wait(const struct builds *bs, struct cluster_build *b)
{
	const struct cluster_build *ahead = ahead_of(bs, b);
	if (ahead)
		(void)snprintf(b->progress, sizeof(b->progress), "waiting for build %lld",
			       (long long)build_number(ahead));
	else
		(void)snprintf(b->progress, sizeof(b->progress), "%s",
			       is_busy(bs, NULL)
				       ? "waiting for the build of another project"
				       : "waiting for a server that has 32 MB unreserved, "
					 "and is among the builds' setting `nodes`");
}

static void step_build(struct builds *bs, struct cluster_build *b, int64_t now_us)
{
	const bool is_silent = now_us - b->heard_us > SILENCE_US;
	if (build_is(b, BUILD_QUEUED))
		explain_wait(bs, b);
	if (is_silent)
		build_end(bs, b, BUILD_CANCELLED, "its client has gone away");
	if (build_is(b, BUILD_QUEUED) && build_age_us(bs, b, "created") > QUEUED_US)
		build_end(bs, b, BUILD_FAILED,
			  "no server took the build for six hours; see `dcos status`");
	if (build_text(b, "ended") && build_text(b, "task") &&
	    now_us - b->killed_us > KILL_AGAIN_US) {
		b->killed_us = now_us;
		sched_client_kill_within(&bs->client, build_text(b, "task"), build_text(b, "agent"),
					 0);
	}
	if (is_silent && !b->unsaved && !bs->saving) {
		b->heard_us = 0;
		buf_fini(&b->log);
	}
}

static void queue_on_step(struct loop_timer *t)
{
	struct builds *bs = container_of(t, struct builds, step);
	bool any = false, any_queued = false;
	builds_each(bs, b) {
		if (b->heard_us == 0 && !build_text(b, "task"))
			continue;
		step_build(bs, b, loop_now_us(t->loop));
		any = true;
		any_queued |= build_is(b, BUILD_QUEUED);
	}
	if (bs->client.registered && (any_queued || bs->wants_offers))
		(void)sched_client_call(&bs->client, any_queued ? CALL(REVIVE) : CALL(SUPPRESS));
	bs->wants_offers = any_queued;
	if (any && !loop_timer_active(t))
		loop_timer_start(t->loop, t, STEP_US, queue_on_step);
}

/* ---- the session ---- */

static void queue_on_event(struct sched_client *c, const mesos_v1_scheduler_Event *ev)
{
	if (ev->offers)
		take_offers(owner(c), ev->offers->offers, ev->offers->offers_count);
	else if (ev->update && ev->update->status && ev->update->status->task_id)
		take_update(owner(c), ev->update->status);
}

static void queue_on_registered(struct sched_client *c, bool again UNUSED)
{
	owner(c)->wants_offers = true;
	builds_wake(owner(c));
}

static void queue_list_tasks(struct sched_client *c, bool all, struct task_questions *q)
{
	builds_each(owner(c), b)
		if (build_text(b, "task") && (all || b->unconfirmed))
			sched_client_ask_about(q, (char *)build_text(b, "task"),
					       (char *)build_text(b, "agent"));
}

static void queue_on_id_stored(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	struct builds *bs = c->user;
	bs->saving_id = NULL;
	sched_client_id_stored(&bs->client, e);
}

static void queue_store_id(struct sched_client *client)
{
	struct builds *bs = owner(client);
	call_cancel(bs->saving_id);
	struct call *c = bs->saving_id = call_new(bs->master->keyval);
	call_add_op(c, keyval_OpKind_PUT, BUILD_FRAMEWORK_KEY, str_of(client->id));
	c->done = queue_on_id_stored;
	c->user = bs;
	call_start(c);
}

static mesos_v1_FrameworkInfo *queue_framework(struct sched_client *c, struct arena *a)
{
	mesos_v1_FrameworkInfo *f = sched_client_info(c, a, false);
	f->roles = arena_array(a, char *, 1);
	f->roles[f->roles_count++] = arena_strdup(a, "*");
	return f;
}

void builds_wake(struct builds *bs)
{
	static const struct sched_client_kind kind = {
		.name = "builds",
		.drain = DRAIN_WAITS,
		.first_reconcile_us = 5 * SEC,
		.info = queue_framework,
		.store_id = queue_store_id,
		.registered = queue_on_registered,
		.event = queue_on_event,
		.list_tasks = queue_list_tasks,
	};
	sched_client_start(&bs->client, bs->master, &kind);
	if (!bs->client.sched) /* it was shut down, or has timed out under an earlier release */
		free(MOVE(bs->client.id));
	loop_timer_start(bs->master->node.loop, &bs->step, 0, queue_on_step);
}
