/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"
#include "roles/master/marathon/volumes.h"
#include "roles/master/storage/storage_int.h"

#define TICK_US         (5 * SEC)
#define OUTCOME_KEPT_US (5 * MINUTE)
#define AGENTS_BACK_US  (30 * SEC) /* after an election, and between two attempts */

static void start_due_backup(struct storage *s)
{
	static const volume_Operation backup = { .type = volume_Operation_Type_BACKUP_CREATE,
						 .scheduled = true };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct loop *l = s->master->node.loop;
	struct storage_op *op;
	int64_t due_us = inventory_backups(s, &a).next_us;
	if (due_us == 0 || due_us > loop_unix_us(l) || loop_now_us(l) < s->backup_after_us)
		return;
	s->backup_after_us = loop_now_us(l) + AGENTS_BACK_US;
	/* It stays due until a job has ended. */
	(void)storage_op_start(s, &backup, NULL, &op, &(struct err){ 0 });
}

static void storage_on_tick(struct loop_timer *t)
{
	struct storage *s = container_of(t, struct storage, tick);
	struct loop *l = s->master->node.loop;
	map_each(&s->operations, row) {
		struct storage_op *op = row->value;
		if (op->progress.done && op->proposing == 0 &&
		    loop_now_us(l) - op->ended_us > OUTCOME_KEPT_US)
			storage_op_free(op);
	}
	volume_index_trim(&s->index);
	marathon_volumes_settle(s->master->marathon);
	start_due_backup(s);
	loop_timer_start_lazy(l, t, TICK_US, storage_on_tick);
}

void storage_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	const char *agent_id = mesos_agent_id(p);
	struct err e = { 0 };
	if (req)
		rpc_reply(req, STR(""));
	if (!agent_id)
		return;
	bool first = !map_find_c(&m->volumes->reports, agent_id);
	if (volume_index_take_report(m->volumes, agent_id, payload, &e) != 0) {
		LOG(WARN, "cannot read an agent's list of volumes", "agent=%s error=\"%s\"",
		    agent_id, e.text);
	} else if (first) {
		marathon_volumes_adopt(m->marathon, agent_id,
				       map_find_c(&m->volumes->reports, agent_id));
		storage_wake_soon(m->storage);
	}
}

static void begin(struct storage *s)
{
	struct loop *l = s->master->node.loop;
	struct err e = { 0 };
	if (volume_index_load(&s->index, &e) != 0)
		LOG(ERROR, "cannot read the records of volumes; their apps do not start",
		    "error=\"%s\"", e.text);
	marathon_volumes_settle(s->master->marathon);
	s->backup_after_us = loop_now_us(l) + AGENTS_BACK_US;
	loop_timer_start_lazy(l, &s->tick, TICK_US, storage_on_tick);
}

void storage_lead(struct storage *s, bool leads)
{
	map_each(&s->operations, row)
		storage_op_free(row->value);
	loop_timer_stop(&s->tick);
	loop_defer_cancel(&s->wake);
	volume_index_clear(&s->index);
	if (leads)
		begin(s);
}

struct storage *storage_new(struct master *m)
{
	struct storage *s = xcalloc(1, sizeof(*s));
	s->master = s->index.master = m;
	m->volumes = &s->index;
	return s;
}

void storage_free(struct storage *s)
{
	storage_lead(s, false);
	s->master->volumes = NULL;
	map_fini(&s->operations);
	map_fini(&s->locks);
	free(s);
}
