/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Tracks accepted operations on reservations and volumes. The master updates its state at once. The
 * agent, which is authoritative, receives the operation before the launches that need it, applies
 * it, and resends its status until that is acknowledged.
 *
 *   operations_start: sent --agent's update--> forwarded --acknowledged--> forgotten
 *                      |                        (no feedback wanted: acknowledged at once)
 *                      '--connection or agent lost--> DROPPED, UNREACHABLE, GONE_BY_OPERATOR
 *
 * Operations are not replicated: a new leader learns them from the agents. Source: Mesos' master.
 */
#include "net/base/log.h"
#include "net/limits.h"
#include "roles/master/mesos/model/offers.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/operations_int.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"

struct operation {
	uint8_t uuid[16];
	struct agent *agent;
	struct framework *framework;           /* gets the status updates; may be NULL */
	char *id;                              /* the framework's ID for it; key in framework.operations */
	struct blob info;                      /* mesos.v1.Operation with its latest status */
	bool answered;                         /* the agent has reported success or failure */
	struct pending *waiter;                /* an operator's request */
	struct list agent_link;
};

/* ---- making and ending ---- */

static void leave_framework(struct operation *op)
{
	if (op->framework)
		map_remove_c(&op->framework->operations, op->id);
	op->framework = NULL;
}

/* If a framework reuses an ID, the older operation loses it: their updates would be ambiguous. */
static void join_framework(struct operation *op, struct framework *f, const mesos_v1_OperationID *id)
{
	struct operation *elder = map_find_c(&f->operations, id->value);
	if (elder)
		leave_framework(elder);
	op->framework = f;
	op->id = xstrdup(id->value);
	(void)map_put_c(&f->operations, op->id, op);
}

static void operation_set(struct operation *op, const mesos_v1_Operation *info)
{
	struct err e = { 0 };
	int rc = blob_pack(&op->info, mesos_v1_Operation_fields, info, &e);
	assert(rc == 0);
}

static void operation_free(struct operation *op)
{
	leave_framework(op);
	list_remove(&op->agent_link);
	blob_fini(&op->info);
	free(op->id);
	free(op);
}

/* Keep a bounded number of operations, as a framework may never acknowledge them. */
static void forget_oldest(struct agent *a)
{
	size_t count = 0;
	list_each(&a->operations, it)
		count++;
	struct operation *oldest = count >= LIMIT_OPERATIONS ? list_entry(a->operations.next, struct operation, agent_link) : NULL;
	if (oldest && oldest->answered)
		operation_free(oldest);
}

static struct operation *operation_new(struct agent *a, struct framework *f, const mesos_v1_Operation *info)
{
	forget_oldest(a);
	struct operation *op = xcalloc(1, sizeof(*op));
	op->agent = a;
	memcpy(op->uuid, info->uuid->value->bytes, sizeof(op->uuid));
	list_push(&a->operations, &op->agent_link);
	operation_set(op, info);
	if (f && info->info->id)
		join_framework(op, f, info->info->id);
	return op;
}

void operations_free(struct agent *a)
{
	list_each_safe(&a->operations, it)
		operation_free(list_entry(it, struct operation, agent_link));
}

void operations_framework_gone(struct framework *f)
{
	map_each(&f->operations, entry)
		((struct operation *)entry->value)->framework = NULL;
	map_fini(&f->operations);
}

static struct operation *operation_find(const struct agent *a, const mesos_v1_UUID *uuid)
{
	list_each(&a->operations, it) {
		struct operation *op = list_entry(it, struct operation, agent_link);
		if (uuid && uuid->value && uuid->value->size == sizeof(op->uuid) && memcmp(op->uuid, uuid->value->bytes, sizeof(op->uuid)) == 0)
			return op;
	}
	return NULL;
}

/* ---- status updates ---- */

static void tell(struct model *m, struct framework *f, mesos_v1_OperationStatus *status)
{
	mesos_v1_scheduler_Event_UpdateOperationStatus update = { status };
	mesos_v1_scheduler_Event ev = {
		.has_type = true, .type = mesos_v1_scheduler_Event_Type_UPDATE_OPERATION_STATUS, .update_operation_status = &update,
	};
	model_event(m, f, &ev);
}

static void answer_waiter(struct operation *op, const struct err *e)
{
	struct pending *p = MOVE(op->waiter);
	if (p)
		model_proposed(p, STR(""), e);
}

/* Ends an operation that the agent will not report on. */
static void operation_lose(struct model *m, struct operation *op, mesos_v1_OperationState state, const char *message)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_OperationID id = { op->id };
	mesos_v1_OperationStatus status = { .operation_id = &id, .state = state, .message = (char *)message,
					    .agent_id = agents_id(&arena, op->agent->id) };
	struct err e = { 0 };
	if (op->framework)
		tell(m, op->framework, &status);
	(void)err_set(&e, E_CONFLICT, "%s", message);
	answer_waiter(op, &e);
	operation_free(op);
}

void operations_agent_lost(struct model *m, struct agent *a, mesos_v1_OperationState state, const char *message)
{
	list_each_safe(&a->operations, it)
		operation_lose(m, list_entry(it, struct operation, agent_link), state, message);
}

/* ---- to the agent ---- */

/* Builds a UUID from the time, master ID and a counter; the pure model has no randomness. */
static pb_bytes_array_t *new_uuid(struct model *m, struct arena *a)
{
	struct { int64_t unix_us; uint32_t master, number; } uuid = { m->unix_us, 2166136261, (uint32_t)++m->operations_made };
	static_assert(sizeof(uuid) == 16, "a uuid");
	for (const char *p = m->config.master_id; *p; p++)
		uuid.master = (uuid.master ^ (uint8_t)*p) * 16777619;      /* FNV-1a */
	return pb_bytes_put(a, str_n((const char *)&uuid, sizeof(uuid)));
}

void operations_start(struct model *m, struct agent *a, struct framework *f, const mesos_v1_Offer_Operation *info, struct pending *p)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_FrameworkID fid = { f ? f->id : NULL };
	mesos_v1_UUID uuid = { new_uuid(m, &arena) };
	mesos_v1_OperationStatus status = { .operation_id = info->id, .state = mesos_v1_OperationState_OPERATION_PENDING, .agent_id = a->info->id };
	mesos_v1_Operation msg = { .framework_id = f ? &fid : NULL, .agent_id = a->info->id, .info = (mesos_v1_Offer_Operation *)info,
				   .latest_status = &status, .uuid = &uuid };
	struct operation *op = operation_new(a, f, &msg);
	if (p) {
		p->model = m;
		list_push(&m->pending, &p->link);
		op->waiter = p;
	}
	model_send(m, a, dcos_Method_OPERATION_APPLY, mesos_v1_Operation_fields, &msg);
	publish_agent(m, a);
}

static void acknowledge(struct model *m, struct operation *op)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation info;
	blob_unpack(&op->info, &arena, mesos_v1_Operation_fields, &info);
	dcos_OperationAck ack = { .uuid = info.uuid->value, .status_uuid = info.latest_status->uuid ? info.latest_status->uuid->value : NULL };
	model_send(m, op->agent, dcos_Method_OPERATION_ACK, dcos_OperationAck_fields, &ack);
	operation_free(op);
}

/* ---- from the agent ---- */

static bool usable(const mesos_v1_Operation *op)
{
	return op->uuid->value && op->uuid->value->size == 16 && op->latest_status->uuid;
}

static struct framework *framework_of(const struct model *m, const mesos_v1_Operation *op)
{
	return op->framework_id ? frameworks_find(m, op->framework_id->value) : NULL;
}

static struct operation *learn(struct agent *a, struct framework *f, const mesos_v1_Operation *from)
{
	struct operation *op = operation_find(a, from->uuid);
	if (!op)
		op = operation_new(a, f, from);
	else
		operation_set(op, from);
	op->answered = true;
	return op;
}

void operations_update(struct model *m, struct agent *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation msg;
	struct err e = { 0 };
	m->metrics.messages_operation_status++;
	if (pb_read(&arena, mesos_v1_Operation_fields, payload, &msg, &e) != 0 || !usable(&msg)) {
		m->metrics.invalid_operation_statuses++;
		m->metrics.dropped_messages++;
		return;
	}
	m->metrics.valid_operation_statuses++;
	struct operation *op = learn(a, framework_of(m, &msg), &msg);
	if (msg.latest_status->state != mesos_v1_OperationState_OPERATION_FINISHED)
		(void)err_set(&e, E_CONFLICT, "%s", msg.latest_status->message ? msg.latest_status->message : "the agent refused the operation");
	if (e.code != 0)
		LOG(WARN, "an agent could not carry out an operation", "agent=%s type=%d reason=%s", a->id, (int)msg.info->type, e.text);
	answer_waiter(op, &e);
	if (op->framework)       /* the agent resends it until acknowledged */
		tell(m, op->framework, msg.latest_status);
	else
		acknowledge(m, op);
}

/* Applies to `total` an operation that was still in transit when the agent sent its report. */
static void apply_again(const struct operation *op, struct resource_set *total)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation info;
	struct conversion c;
	struct err e;
	blob_unpack(&op->info, &arena, mesos_v1_Operation_fields, &info);
	if (conversion_of(&c, info.info, &e) != 0)
		return;
	(void)resource_set_replace(total, &c.from, &c.to);
	conversion_fini(&c);
}

static bool listed(const struct operation *op, const mesos_v1_Operation *ops, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (usable(&ops[i]) && memcmp(ops[i].uuid->value->bytes, op->uuid, sizeof(op->uuid)) == 0)
			return true;
	return false;
}

void operations_reported(struct model *m, struct agent *a, const mesos_v1_Operation *ops,
			 size_t count, bool again, struct resource_set *total)
{
	list_each_safe(&a->operations, it) {
		struct operation *op = list_entry(it, struct operation, agent_link);
		if (listed(op, ops, count))
			continue;
		if (again && !op->answered)
			apply_again(op, total);
		else if (!again)
			operation_lose(m, op, mesos_v1_OperationState_OPERATION_DROPPED, "Reconciliation: Operation is unknown to the agent");
	}
	for (size_t i = 0; i < count; i++)
		if (usable(&ops[i]))
			(void)learn(a, framework_of(m, &ops[i]), &ops[i]);
}

/* Subtracts `r` from `left`, except shared volumes, which stay available to all. */
static void take_own(struct resource_set *left, const struct resource_set *r)
{
	for (size_t i = 0; i < r->count; i++)
		if (!(r->v[i].kind && r->v[i].kind->shared))
			resource_set_sub_part(left, &(struct resource_set){ &r->v[i], 1 });
}

void operations_check_launches(struct model *m, struct agent *a)
{
	struct resource_set left;
	resource_set_copy(&left, allocator_agent_total(m->alloc, a->slot));
	for (int sent = 1; sent >= 0; sent--) {           /* launched tasks first */
		list_each_safe(&a->tasks, it) {
			struct task *t = list_entry(it, struct task, agent_link);
			struct resource_set both = { 0 };
			if (!t->holds || t->launched != sent)
				continue;
			resource_set_add(&both, &t->used);
			resource_set_add(&both, &t->executor_used);
			bool there = sent || resource_set_contains(&left, &both);
			if (there)
				take_own(&left, &both);
			resource_set_fini(&both);
			if (there)
				continue;
			tasks_report(m, t, (struct task_report){ tasks_state_for(t->framework, mesos_v1_TaskState_TASK_DROPPED),
				mesos_v1_TaskStatus_Reason_REASON_RESOURCES_UNKNOWN, "Reservations or volumes of the task are not on its agent" });
			tasks_complete(m, t);
		}
	}
	resource_set_fini(&left);
}

int operations_total(const mesos_v1_Resource *own, size_t own_count, const mesos_v1_Resource *converted, size_t converted_count,
		     struct resource_set *out, struct err *e)
{
	struct resource_set total = { 0 };
	int rc = resource_set_from_v1(&total, own, own_count, e);
	if (rc == 0)
		rc = conversion_restore(&total, converted, converted_count, e);
	if (rc == 0)
		*out = total;
	else
		resource_set_fini(&total);
	return rc;
}

/* ---- schedulers' calls ---- */

void operations_acknowledge(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_AcknowledgeOperationStatus *call)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct operation *op = map_find_c(&f->operations, call->operation_id->value);
	mesos_v1_Operation info;
	m->metrics.messages_operation_acknowledge++;
	if (op)
		blob_unpack(&op->info, &arena, mesos_v1_Operation_fields, &info);
	if (!op || !op->agent->conn || !info.latest_status->uuid ||
	    !str_eq(pb_bytes_view(info.latest_status->uuid->value), pb_bytes_view(call->uuid))) {
		m->metrics.invalid_operation_acknowledgements++;
		return;          /* the agent resends unacknowledged updates */
	}
	m->metrics.valid_operation_acknowledgements++;
	acknowledge(m, op);
}

static void tell_latest(struct model *m, const struct operation *op)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation info;
	blob_unpack(&op->info, &arena, mesos_v1_Operation_fields, &info);
	info.latest_status->uuid = NULL;
	tell(m, op->framework, info.latest_status);
}

/* Answers the reconciliation of an unknown operation, according to its agent's state. */
static void tell_unknown(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_ReconcileOperations_Operation *asked)
{
	static const struct { mesos_v1_OperationState state; const char *message; } of[] = {
		[AGENT_RECOVERED] = { mesos_v1_OperationState_OPERATION_RECOVERING, "Reconciliation: Agent is recovered but has not re-registered" },
		[AGENT_ACTIVE] = { mesos_v1_OperationState_OPERATION_DROPPED, "Reconciliation: Operation is unknown to the agent" },
		[AGENT_DISCONNECTED] = { mesos_v1_OperationState_OPERATION_UNKNOWN, "Reconciliation: Operation is unknown" },
		[AGENT_UNREACHABLE] = { mesos_v1_OperationState_OPERATION_UNREACHABLE, "Reconciliation: Agent is unreachable" },
	};
	const struct agent *a = asked->agent_id ? agents_find(m, asked->agent_id->value) : NULL;
	mesos_v1_OperationStatus status = {
		.operation_id = asked->operation_id, .agent_id = asked->agent_id, .resource_provider_id = asked->resource_provider_id,
		.state = mesos_v1_OperationState_OPERATION_UNKNOWN,
		.message = asked->agent_id ? "Reconciliation: Both operation and agent are unknown"
					   : "Reconciliation: Operation is unknown and no 'agent_id' was provided",
	};
	if (a && a->sm.state < ARRAY_LEN(of)) {
		status.state = of[a->sm.state].state;
		status.message = (char *)of[a->sm.state].message;
	}
	tell(m, f, &status);
}

void operations_reconcile(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_ReconcileOperations *call)
{
	m->metrics.messages_reconcile_operations++;
	if (call->operations_count == 0) {
		map_each(&f->operations, entry)
			tell_latest(m, entry->value);
	}
	for (size_t i = 0; i < call->operations_count; i++) {
		const struct operation *op = map_find_c(&f->operations, call->operations[i].operation_id->value);
		if (op)
			tell_latest(m, op);
		else
			tell_unknown(m, f, &call->operations[i]);
	}
}

/* ---- operators ---- */

/* Whether rescinding the offer would free some of `lacking`. */
static bool helps(const struct offer *o, const struct resource_set *lacking)
{
	struct resource_set rest;
	resource_set_copy(&rest, lacking);
	resource_set_sub_part(&rest, &o->r);
	bool less = !resource_set_contains(&rest, lacking);
	resource_set_fini(&rest);
	return less;
}

/* Computes the agent's free resources; with `offered`, including outstanding offers. */
static void free_there(struct model *m, const struct agent *a, bool offered,
		       struct resource_set *out)
{
	allocator_agent_free(m->alloc, a->slot, out);
	if (offered)
		resource_set_add(out, &a->offered);
}

static bool is_free(struct model *m, const struct agent *a, bool offered,
		    const struct resource_set *what)
{
	struct resource_set there;
	free_there(m, a, offered, &there);
	bool yes = resource_set_contains(&there, what);
	resource_set_fini(&there);
	return yes;
}

static void rescind_for(struct model *m, struct agent *a, const struct resource_set *what)
{
	list_each_safe(&a->offers, it) {
		struct resource_set lacking, there;
		if (is_free(m, a, false, what))
			return;
		free_there(m, a, false, &there);
		resource_set_copy(&lacking, what);
		resource_set_sub_part(&lacking, &there);
		if (helps(list_entry(it, struct offer, agent_link), &lacking))
			offers_rescind(m, list_entry(it, struct offer, agent_link));
		resource_set_fini(&lacking);
		resource_set_fini(&there);
	}
}

/* Counts the rows that disappear when `from` is taken. A row that is only reduced stays. */
static size_t rows_used_up(const struct resource_set *total, const struct resource_set *from)
{
	size_t rows = 0;
	for (size_t i = 0; i < total->count; i++) {
		const struct resource_set one = { &total->v[i], 1 };
		rows += resource_set_contains(from, &one) ? resource_set_rows(&one) : 0;
	}
	return rows;
}

int operations_room(const struct model *m, const struct agent *a, const struct conversion *c, struct err *e)
{
	const struct resource_set *total = allocator_agent_total(m->alloc, a->slot);
	size_t added = 0, rows = resource_set_rows(total);
	for (size_t i = 0; i < c->to.count; i++) {
		const struct resource_set one = { &c->to.v[i], 1 };
		added += one.v->kind && !resource_set_contains(total, &one) ? resource_set_rows(&one) : 0;
	}
	if (rows + added <= LIMIT_RESOURCE_ROWS)
		return 0;
	size_t gone = rows_used_up(total, &c->from);
	if (added <= gone || rows + added - gone <= LIMIT_RESOURCE_ROWS)
		return 0;
	return err_set(e, E_INVALID, "Agent %s would have more than %d separate resources", a->id, LIMIT_RESOURCE_ROWS);
}

int operations_operator(struct model *m, struct agent *a, const char *principal, const mesos_v1_Offer_Operation *op, struct pending *p, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct conversion c = { 0 };
	if (!a || a->sm.state != AGENT_ACTIVE)
		return err_set(e, E_INVALID, "No agent found with specified ID");
	int rc = operations_valid(m, NULL, principal, a, NULL, op, e);
	if (rc == 0)
		rc = conversion_of(&c, op, e);
	if (rc == 0)
		rc = operations_room(m, a, &c, e);
	if (rc == 0 && !is_free(m, a, true, &c.from))
		rc = err_set(e, E_CONFLICT, "%s is not free on agent %s",
			     resource_set_text(&arena, &c.from), operations_agent_text(&arena, a));
	if (rc == 0) {
		rescind_for(m, a, &c.from);
		allocator_convert(m->alloc, ALLOC_NONE, NULL, a->slot, &c.from, &c.to);
		operations_start(m, a, NULL, op, p);
	}
	conversion_fini(&c);
	return rc;
}

mesos_v1_Operation *operations_all(const struct model *m, struct arena *arena, size_t *out_count)
{
	size_t count = 0, n = 0;
	list_each(&m->agent_list, it)
		list_each(&list_entry(it, struct agent, link)->operations, op)
			count++;
	mesos_v1_Operation *out = arena_array(arena, mesos_v1_Operation, count + 1);
	list_each(&m->agent_list, it)
		list_each(&list_entry(it, struct agent, link)->operations, op)
			blob_unpack(&list_entry(op, struct operation, agent_link)->info, arena, mesos_v1_Operation_fields, &out[n++]);
	*out_count = count;
	return out;
}
