/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Operations on this agent's resources. One checkpoint row holds the converted resources, the
 * volumes whose files are still to be deleted, and the operations that the master has not
 * acknowledged.
 *
 *   OPERATION_APPLY -> resources in memory, directories of new volumes -> row on disk -> files of destroyed volumes removed
 *                   -> OPERATION_UPDATE, repeated until OPERATION_ACK
 *
 * A task that follows an operation need not wait for it: the task's row is in the same commit or a
 * later one, and nothing runs before that row is on disk. Tasks wait only for the removal of
 * destroyed volumes (operations_settled), so that recovery cannot mistake new files for old ones.
 */
#include "roles/agent/operations.h"

#include "net/base/log.h"
#include "net/limits.h"
#include "roles/agent/checkpoint.h"
#include "roles/agent/volume_report.h"

#define RESEND_MIN_US (10 * SEC)             /* same as for task status updates */
#define RESEND_MAX_US (10 * MINUTE)
#define UNSAVED UINT64_MAX                   /* a seq: not in any write yet */

struct agent_operation {
	struct list link;
	struct buf info;                     /* mesos.v1.Operation with its status */
	uint8_t uuid[16];
	uint64_t seq;                        /* the write that contains it */
};

struct volume_removal {
	struct list link;
	struct buf volume;                   /* mesos.v1.Resource */
	uint64_t seq;                        /* the write that records the destruction */
};

struct operations {
	struct agent *agent;
	struct resource_set total;           /* the agent's resources after all operations */
	struct list waiting, removing;       /* struct agent_operation, struct volume_removal */
	size_t waiting_count;
	uint64_t on_disk;
	bool created;                        /* a volume is new or resized since the last report */
	uint64_t settled_seq;                /* first write after the last removal */
	struct loop_defer save;              /* one write for all changes of a loop iteration */
	struct loop_timer resend;
	int64_t resend_us;
	void (*settled)(struct agent *a);
};

/* ---- checkpoint row ---- */

/* Returns the part of `total` that operations created: dynamic reservations and volumes. */
static mesos_v1_Resource *made(struct arena *arena, const struct resource_set *total,
			       pb_size_t *out_count)
{
	struct resource_set some = { arena_array(arena, struct resource_entry, total->count + 1),
				     0 };
	size_t count;
	for (size_t i = 0; i < total->count; i++)
		if (total->v[i].kind && (total->v[i].kind->dynamic || total->v[i].kind->volume))
			some.v[some.count++] = total->v[i];
	mesos_v1_Resource *rows = resource_set_to_v1(arena, &some, NULL, true, &count);
	*out_count = (pb_size_t)count;
	return rows;
}

static void unpack(struct arena *arena, const struct buf *bytes, const pb_msgdesc_t *fields, void *out)
{
	struct err e;
	int rc = pb_read(arena, fields, buf_view(bytes), out, &e);
	assert(rc == 0);       /* we encoded it ourselves */
}

static mesos_v1_Operation *waiting(struct arena *arena, const struct operations *ops, pb_size_t *out_count)
{
	size_t count = 0;
	list_each(&ops->waiting, it)
		count++;
	assert(count == ops->waiting_count);
	mesos_v1_Operation *rows = arena_array(arena, mesos_v1_Operation, count + 1);
	*out_count = 0;
	list_each(&ops->waiting, it)
		unpack(arena, &list_entry(it, struct agent_operation, link)->info, mesos_v1_Operation_fields, &rows[(*out_count)++]);
	return rows;
}

static void on_saved(void *arg, uint64_t seq);

static uint64_t write_row(struct operations *ops)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	size_t count = 0;
	rec_CheckpointResources row = rec_CheckpointResources_init_zero;
	row.converted = made(&arena, &ops->total, &row.converted_count);
	row.operations = waiting(&arena, ops, &row.operations_count);
	list_each(&ops->removing, it)
		count++;
	row.removing = arena_array(&arena, mesos_v1_Resource, count + 1);
	list_each(&ops->removing, it)
		unpack(&arena, &list_entry(it, struct volume_removal, link)->volume, mesos_v1_Resource_fields, &row.removing[row.removing_count++]);
	int rc = pb_write(rec_CheckpointResources_fields, &row, &out, &e);
	assert(rc == 0);       /* everything was decoded from messages */
	if (out.len == 0)      /* an absent row means the same as an empty one */
		return checkpoint_write(ops->agent->checkpoint, &checkpoint_resources_table, "resources", NULL, on_saved, ops);
	return checkpoint_write(ops->agent->checkpoint, &checkpoint_resources_table, "resources", &out, on_saved, ops);
}

static uint64_t save(struct operations *ops)
{
	uint64_t seq = write_row(ops);
	loop_defer_cancel(&ops->save);
	list_each(&ops->waiting, it) {
		struct agent_operation *op = list_entry(it, struct agent_operation, link);
		op->seq = MIN(op->seq, seq);
	}
	list_each(&ops->removing, it) {
		struct volume_removal *r = list_entry(it, struct volume_removal, link);
		r->seq = MIN(r->seq, seq);
	}
	return seq;
}

static void on_save(struct loop_defer *d) { (void)save(container_of(d, struct operations, save)); }
static void save_soon(struct operations *ops) { loop_defer(ops->agent->node.loop, &ops->save, on_save); }

/* ---- reporting to the master ---- */

static void on_resend(struct loop_timer *t);

static void send_one(struct operations *ops, const struct agent_operation *op)
{
	struct agent *a = ops->agent;
	struct rpc_peer *master = a->leader ? leader_peer(a->leader) : NULL;
	if (!master || !a->registered || op->seq > ops->on_disk)
		return;
	rpc_send(master, dcos_Method_OPERATION_UPDATE, buf_view(&op->info));
	loop_timer_start_lazy(a->node.loop, &ops->resend, ops->resend_us, on_resend);
}

static void send_all(struct operations *ops)
{
	list_each(&ops->waiting, it)
		send_one(ops, list_entry(it, struct agent_operation, link));
}

static void on_resend(struct loop_timer *t)
{
	struct operations *ops = container_of(t, struct operations, resend);
	ops->resend_us = MIN(ops->resend_us * 2, RESEND_MAX_US);
	send_all(ops);
}

void operations_resend(struct agent *a)
{
	a->operations->resend_us = RESEND_MIN_US;
	send_all(a->operations);
}

/* Sends the actual resources after a failed operation, since the master's prediction is wrong. */
static void tell_resources(struct operations *ops)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct agent *a = ops->agent;
	struct err e = { 0 };
	struct rpc_peer *master = a->leader ? leader_peer(a->leader) : NULL;
	dcos_AgentResources msg = { .resources = a->info.resources, .resources_count = a->info.resources_count };
	msg.converted = made(&arena, &ops->total, &msg.converted_count);
	msg.operations = waiting(&arena, ops, &msg.operations_count);
	if (master && a->registered && pb_write(dcos_AgentResources_fields, &msg, &out, &e) == 0)
		rpc_send(master, dcos_Method_AGENT_RESOURCES, buf_view(&out));
}

void operations_fill(struct agent *a, struct arena *arena, dcos_AgentRegister *msg)
{
	msg->converted = made(arena, &a->operations->total, &msg->converted_count);
	msg->operations = waiting(arena, a->operations, &msg->operations_count);
}

mesos_v1_Resource *operations_resources(const struct agent *a, struct arena *arena, pb_size_t *out_count)
{
	size_t count;
	mesos_v1_Resource *rows = resource_set_to_endpoint(arena, &a->operations->total, &count);
	*out_count = (pb_size_t)count;
	return rows;
}

/* ---- files of destroyed volumes ---- */

/* Whether a volume with the same role and id has been created since. */
static bool is_there(const struct operations *ops, const mesos_v1_Resource *volume)
{
	struct resource_set one = { 0 };
	struct err e;
	bool there = false;
	(void)resource_set_from_v1(&one, volume, 1, &e); /* parsed successfully before */
	for (size_t i = 0; i < ops->total.count && one.count == 1; i++) {
		const struct resource_entry *p = &ops->total.v[i];
		there |= p->kind && cstr_eq(p->kind->volume, one.v[0].kind->volume) && strcmp(p->role, one.v[0].role) == 0;
	}
	resource_set_fini(&one);
	return there;
}

static void remove_files(struct operations *ops, struct volume_removal *r)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Resource volume;
	struct err e = { 0 };
	unpack(&arena, &r->volume, mesos_v1_Resource_fields, &volume);
	if (volumes_remove(ops->agent, &volume, is_there(ops, &volume), &e) != 0)
		LOG(ERROR, "cannot remove a destroyed volume's files", "volume=%s reason=%s", volume.disk->persistence->id, e.text);
	list_remove(&r->link);
	buf_fini(&r->volume);
	free(r);
}

bool operations_settled(const struct agent *a)
{
	return list_empty(&a->operations->removing) && a->operations->on_disk >= a->operations->settled_seq;
}

static void on_saved(void *arg, uint64_t seq)
{
	struct operations *ops = arg;
	bool was_settled = operations_settled(ops->agent), removed = false;
	assert(seq > ops->on_disk);
	ops->on_disk = seq;
	list_each_safe(&ops->removing, it) {
		struct volume_removal *r = list_entry(it, struct volume_removal, link);
		if (r->seq > seq)
			continue;
		remove_files(ops, r);
		removed = true;
	}
	if (removed)
		ops->settled_seq = save(ops);
	list_each(&ops->waiting, it)
		if (list_entry(it, struct agent_operation, link)->seq == seq)
			send_one(ops, list_entry(it, struct agent_operation, link));
	if (removed || ops->created)
		volume_report_send(ops->agent);
	ops->created = false;
	if (!was_settled && operations_settled(ops->agent))
		ops->settled(ops->agent);
}

static struct volume_removal *removal_new(struct operations *ops, const mesos_v1_Resource *volume)
{
	struct volume_removal *r = xcalloc(1, sizeof(*r));
	struct err e;
	r->volume = (struct buf)BUF_INIT;
	r->seq = UNSAVED;
	int rc = pb_write(mesos_v1_Resource_fields, volume, &r->volume, &e);
	assert(rc == 0);
	list_push(&ops->removing, &r->link);
	return r;
}

/* ---- applying operations ---- */

static struct agent_operation *find(const struct operations *ops, struct str uuid)
{
	list_each(&ops->waiting, it) {
		struct agent_operation *op = list_entry(it, struct agent_operation, link);
		if (str_eq(uuid, str_n((const char *)op->uuid, sizeof(op->uuid))))
			return op;
	}
	return NULL;
}

static int make_volumes(const struct operations *ops, const mesos_v1_Offer_Operation_Create *create, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; create && i < create->volumes_count && rc == 0; i++)
		rc = volumes_make(ops->agent, &create->volumes[i], e);
	return rc;
}

static int apply(struct operations *ops, const mesos_v1_Offer_Operation *info, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct conversion c;
	int rc = conversion_of(&c, info, e);
	if (rc != 0)
		return rc;
	if (!resource_set_contains(&ops->total, &c.from))
		rc = err_set(e, E_CONFLICT, "this agent does not have the resources %s",
			     resource_set_text(&arena, &c.from));
	if (rc == 0)
		rc = make_volumes(ops, info->create, e);
	if (rc == 0)
		(void)resource_set_replace(&ops->total, &c.from, &c.to);
	for (size_t i = 0; rc == 0 && info->destroy && i < info->destroy->volumes_count; i++)
		(void)removal_new(ops, &info->destroy->volumes[i]);
	ops->created |= info->create || info->grow_volume || info->shrink_volume;
	conversion_fini(&c);
	return rc;
}

static void operation_free(struct agent_operation *op)
{
	list_remove(&op->link);
	buf_fini(&op->info);
	free(op);
}

static struct agent_operation *operation_new(struct operations *ops, const mesos_v1_Operation *info)
{
	struct agent_operation *op = xcalloc(1, sizeof(*op));
	struct err e;
	assert(ops->waiting_count <= LIMIT_OPERATIONS);
	if (ops->waiting_count == LIMIT_OPERATIONS)
		operation_free(list_entry(list_pop(&ops->waiting), struct agent_operation, link));
	else
		ops->waiting_count++;
	op->info = (struct buf)BUF_INIT;
	memcpy(op->uuid, info->uuid->value->bytes, sizeof(op->uuid));
	int rc = pb_write(mesos_v1_Operation_fields, info, &op->info, &e);
	assert(rc == 0);
	list_push(&ops->waiting, &op->link);
	return op;
}

/* Stores the operation with its result until the master acknowledges it. */
static void keep(struct operations *ops, mesos_v1_Operation *info, int rc, const struct err *why)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	uint8_t random[16];
	rnd_bytes(random, sizeof(random));
	mesos_v1_UUID uuid = { pb_bytes_put(&arena, str_n((const char *)random, sizeof(random))) };
	mesos_v1_OperationStatus status = {
		.operation_id = info->info->id, .agent_id = ops->agent->info.id, .uuid = &uuid, .message = rc != 0 ? (char *)why->text : NULL,
		.state = rc != 0 ? mesos_v1_OperationState_OPERATION_FAILED : mesos_v1_OperationState_OPERATION_FINISHED,
	};
	info->latest_status = &status;
	info->statuses = &status;
	info->statuses_count = 1;
	operation_new(ops, info)->seq = UNSAVED;
	save_soon(ops);
}

void operations_on_apply(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation msg;
	struct err e = { 0 };
	if (pb_read(&arena, mesos_v1_Operation_fields, payload, &msg, &e) != 0 || !msg.uuid->value || msg.uuid->value->size != 16) {
		LOG(ERROR, "operation cannot be read", "reason=%s", e.text);
		return;
	}
	if (find(a->operations, pb_bytes_view(msg.uuid->value)))
		return;        /* duplicate; the result is resent anyway */
	int rc = apply(a->operations, msg.info, &e);
	LOG(INFO, "operation", "type=%d framework=%s%s%s", (int)msg.info->type, msg.framework_id ? msg.framework_id->value : "", rc != 0 ? " refused=" : "",
	    rc != 0 ? e.text : "");
	keep(a->operations, &msg, rc, &e);
	if (rc != 0)
		tell_resources(a->operations);
}

void operations_on_ack(struct rpc_peer *p, struct rpc_req *req UNUSED, struct str payload)
{
	struct agent *a = leader_arg(p);
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_OperationAck ack;
	struct err e;
	if (pb_read(&arena, dcos_OperationAck_fields, payload, &ack, &e) != 0)
		return;
	struct agent_operation *op = find(a->operations, pb_bytes_view(ack.uuid));
	if (!op)
		return;
	assert(a->operations->waiting_count > 0);
	operation_free(op);
	a->operations->waiting_count--;
	save_soon(a->operations);
	if (list_empty(&a->operations->waiting))
		loop_timer_stop(&a->operations->resend);
}

int operations_check(const struct agent *a, const mesos_v1_TaskInfo *task, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Resource *rows = arena_array(&arena, mesos_v1_Resource, task->resources_count + 1);
	struct resource_set wanted;
	size_t count = 0;
	for (size_t i = 0; i < task->resources_count; i++)
		if (conversion_made(&task->resources[i]))
			rows[count++] = task->resources[i];
	int rc = resource_set_from_v1(&wanted, rows, count, e);
	if (rc != 0)
		return rc;
	if (!resource_set_contains(&a->operations->total, &wanted))
		rc = err_set(e, E_NOTFOUND, "The checkpointed resources being used by the task or task group are unknown to the agent");
	resource_set_fini(&wanted);
	return rc;
}

/* ---- startup ---- */

struct row_reading {
	struct operations *ops;
	struct err err;
};

static bool read_row(void *arg, struct str key UNUSED, struct str value)
{
	struct row_reading *r = arg;
	struct operations *ops = r->ops;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_CheckpointResources row;
	struct err e = { 0 };
	if (pb_read(&arena, rec_CheckpointResources_fields, value, &row, &r->err) != 0 ||
	    conversion_restore(&ops->total, row.converted, row.converted_count, &r->err) != 0)
		return false;
	for (size_t i = 0; i < row.operations_count; i++)
		(void)operation_new(ops, &row.operations[i]);
	for (size_t i = 0; i < row.removing_count; i++)       /* first, since a volume may have been recreated */
		remove_files(ops, removal_new(ops, &row.removing[i]));
	for (size_t i = 0; i < row.converted_count; i++)
		if (row.converted[i].disk && row.converted[i].disk->persistence && volumes_check(ops->agent, &row.converted[i], &e) != 0)
			LOG(ERROR, "files of a volume are missing", "volume=%s reason=%s", row.converted[i].disk->persistence->id, e.text);
	ops->settled_seq = row.removing_count > 0 ? save(ops) : 0;
	return false;
}

int operations_open(struct agent *a, void (*settled)(struct agent *a), struct err *e)
{
	struct operations *ops = xcalloc(1, sizeof(*ops));
	struct row_reading r = { .ops = ops };
	*ops = (struct operations){ .agent = a, .settled = settled, .resend_us = RESEND_MIN_US };
	list_init(&ops->waiting);
	list_init(&ops->removing);
	a->operations = ops;
	int rc = resource_set_from_v1(&ops->total, a->info.resources, a->info.resources_count, e);
	if (rc == 0)
		rc = checkpoint_each(a->checkpoint, &checkpoint_resources_table, read_row, &r, e);
	if (rc == 0 && r.err.code != 0) {
		*e = r.err;
		rc = err_wrap(e, "this agent's reservations and volumes do not fit its resources "
				 "(restore what was removed from --resources)");
	}
	volumes_sweep(a);
	return rc;
}
