/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operator calls that change state. The model makes the change. The reply is sent once a majority
 * of masters has it on disk; a refusal has Mesos' status and text.
 */
#include "roles/master/mesos/api/operator_int.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/approve.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/operations.h"

/* A request that waits for the store. */
struct operator_waiting {
	struct pending pending;
	struct http_req *r;              /* NULL: the client disconnected */
	int status;                      /* HTTP status on success */
};

static int status_of(const struct err *e) { return e->code == E_INVALID || e->code == E_USAGE ? 400 : err_http(e->code); }

static void waiting_end(struct operator_waiting *w, const struct err *e)
{
	if (w->r)
		w->r->gone = NULL;
	if (w->r && e->code == 0)
		http_reply(w->r, w->status, NULL, STR(""));
	else if (w->r)
		http_reply_text(w->r, status_of(e), "%s", e->text);
	free(w);
}

static void waiting_done(struct pending *p, struct str reply, const struct err *e)
{
	(void)reply;
	waiting_end(container_of(p, struct operator_waiting, pending), e);
}

static void waiting_drop(struct pending *p)
{
	struct err e = { 0 };
	(void)err_set(&e, E_NOTLEADER,
		      "This master no longer leads; check on the new leader whether the change was "
		      "applied");
	waiting_end(container_of(p, struct operator_waiting, pending), &e);
}

static void waiting_gone(struct http_req *r)
{
	struct operator_waiting *w = r->user;
	w->r = NULL;
}

struct pending *operator_wait(struct http_req *r, int status)
{
	struct operator_waiting *w = xcalloc(1, sizeof(*w));
	*w = (struct operator_waiting){ .pending = { .done = waiting_done, .drop = waiting_drop }, .r = r, .status = status };
	r->user = w;
	r->gone = waiting_gone;
	return &w->pending;
}

void operator_refuse(struct pending *p, const struct err *e) { waiting_end(container_of(p, struct operator_waiting, pending), e); }

/* ---- frameworks ---- */

void operator_teardown_of(struct mesos *ms, struct http_req *r, const char *framework_id)
{
	struct framework *f = frameworks_find(ms->model, framework_id);
	if (!f)
		http_reply_text(r, 400, "No framework found with specified ID");
	else if (mesos_permits(r, ACTION_TEARDOWN_FRAMEWORK, f->info->principal))
		frameworks_remove(mesos_enter(ms), f, operator_wait(r, 200));
}

void operator_teardown(struct operator_call *c) { operator_teardown_of(c->ms, c->r, c->call->teardown->framework_id->value); }

/* ---- agents ---- */

/* Fails the waiter `p` if the model function that it was passed to returned an error. */
static void began(struct pending *p, int rc, const struct err *e)
{
	if (rc != 0)
		operator_refuse(p, e);
}

static void change_agent(struct operator_call *c, const mesos_v1_AgentID *id,
			 int (*fn)(struct model *m, const char *id, struct pending *p, struct err *e))
{
	struct pending *p = operator_wait(c->r, 200);
	struct err e = { 0 };
	began(p, fn(mesos_enter(c->ms), id->value, p, &e), &e);
}

void operator_deactivate(struct operator_call *c) { change_agent(c, c->call->deactivate_agent->agent_id, agents_deactivate); }
void operator_reactivate(struct operator_call *c) { change_agent(c, c->call->reactivate_agent->agent_id, agents_reactivate); }
void operator_mark_gone(struct operator_call *c) { change_agent(c, c->call->mark_agent_gone->agent_id, agents_mark_gone); }

void operator_drain(struct operator_call *c)
{
	const mesos_v1_master_Call_DrainAgent *what = c->call->drain_agent;
	const mesos_v1_master_Duration *grace = what->max_grace_period;
	mesos_v1_DurationInfo most = { grace ? grace->seconds * 1000000000LL + grace->nanos : 0 };
	mesos_v1_DrainConfig config = { .max_grace_period = grace ? &most : NULL, .has_mark_gone = what->has_mark_gone,
					.mark_gone = what->mark_gone };
	struct agent *a = agents_find(c->ms->model, what->agent_id->value);
	struct err e = { 0 };
	if (!a) {
		http_reply_text(c->r, 400, "Unknown agent");
		return;
	}
	struct pending *p = operator_wait(c->r, 200);
	began(p, agents_drain(mesos_enter(c->ms), a, &config, !what->dcos_await_replacements, p, &e), &e);
}

/* ---- machines ---- */

void operator_update_schedule(struct operator_call *c)
{
	struct pending *p = operator_wait(c->r, 200);
	struct err e = { 0 };
	began(p, maintenance_update(mesos_enter(c->ms), c->call->update_maintenance_schedule->schedule, p, &e), &e);
}

void operator_start_maintenance(struct operator_call *c)
{
	const mesos_v1_master_Call_StartMaintenance *what = c->call->start_maintenance;
	struct pending *p = operator_wait(c->r, 200);
	struct err e = { 0 };
	began(p, maintenance_start(mesos_enter(c->ms), what->machines, what->machines_count, p, &e), &e);
}

void operator_stop_maintenance(struct operator_call *c)
{
	const mesos_v1_master_Call_StopMaintenance *what = c->call->stop_maintenance;
	struct pending *p = operator_wait(c->r, 200);
	struct err e = { 0 };
	began(p, maintenance_stop(mesos_enter(c->ms), what->machines, what->machines_count, p, &e), &e);
}

/* ---- reservations and volumes: 202 once the agent has applied them ---- */

void operator_operate(struct mesos *ms, struct http_req *r, const char *agent_id, const mesos_v1_Offer_Operation *op)
{
	struct agent *a = agents_find(ms->model, agent_id);
	struct err e = { 0 };
	if (!a) {
		http_reply_text(r, 400, "No agent found with specified ID");
		return;
	}
	struct subject who = access_subject(mesos_door(ms), r);
	if (approve_operation(&who, allocator_agent_total(ms->model->alloc, a->slot), op, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct pending *p = operator_wait(r, 202);
	began(p, operations_operator(mesos_enter(ms), a, http_auth_principal(ms, r), op, p, &e), &e);
}

#define OPERATE(c, id, TYPE, member, what_) \
	operator_operate((c)->ms, (c)->r, (id)->value, &(mesos_v1_Offer_Operation){ \
		.has_type = true, .type = mesos_v1_Offer_Operation_Type_##TYPE, .member = (what_) })

void operator_reserve(struct operator_call *c)
{
	const mesos_v1_master_Call_ReserveResources *what = c->call->reserve_resources;
	mesos_v1_Offer_Operation_Reserve reserve = { .resources = what->resources, .resources_count = what->resources_count,
						     .source = what->source, .source_count = what->source_count };
	OPERATE(c, what->agent_id, RESERVE, reserve, &reserve);
}

void operator_unreserve(struct operator_call *c)
{
	const mesos_v1_master_Call_UnreserveResources *what = c->call->unreserve_resources;
	mesos_v1_Offer_Operation_Unreserve unreserve = { .resources = what->resources, .resources_count = what->resources_count };
	OPERATE(c, what->agent_id, UNRESERVE, unreserve, &unreserve);
}

void operator_create_volumes(struct operator_call *c)
{
	const mesos_v1_master_Call_CreateVolumes *what = c->call->create_volumes;
	mesos_v1_Offer_Operation_Create create = { .volumes = what->volumes, .volumes_count = what->volumes_count };
	OPERATE(c, what->agent_id, CREATE, create, &create);
}

void operator_destroy_volumes(struct operator_call *c)
{
	const mesos_v1_master_Call_DestroyVolumes *what = c->call->destroy_volumes;
	mesos_v1_Offer_Operation_Destroy destroy = { .volumes = what->volumes, .volumes_count = what->volumes_count };
	OPERATE(c, what->agent_id, DESTROY, destroy, &destroy);
}

void operator_grow_volume(struct operator_call *c)
{
	const mesos_v1_master_Call_GrowVolume *what = c->call->grow_volume;
	mesos_v1_Offer_Operation_GrowVolume grow = { what->volume, what->addition };
	OPERATE(c, what->agent_id, GROW_VOLUME, grow_volume, &grow);
}

void operator_shrink_volume(struct operator_call *c)
{
	const mesos_v1_master_Call_ShrinkVolume *what = c->call->shrink_volume;
	mesos_v1_Offer_Operation_ShrinkVolume shrink = { what->volume, what->subtract };
	OPERATE(c, what->agent_id, SHRINK_VOLUME, shrink_volume, &shrink);
}
