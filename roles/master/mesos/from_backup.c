/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/from_backup.h"

#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"

struct agent_ids {
	struct arena *arena;
	char **rows;
	size_t count;
};

static bool collect_id(void *arg, struct str key, struct str value UNUSED)
{
	struct agent_ids *ids = arg;
	ids->rows[ids->count++] = arena_str(ids->arena, key);
	return true;
}

static int mark_agent(struct kv_txn *txn, struct str id, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf marked = BUF_INIT;
	struct str stored;
	rec_Agent row;
	if (kv_get(txn, &registry_agents, id, &stored, e) != 0 ||
	    pb_read(&a, rec_Agent_fields, stored, &row, e) != 0)
		return e->code;
	row.has_from_backup = row.from_backup = true;
	if (pb_write(rec_Agent_fields, &row, &marked, e) != 0)
		return e->code;
	return kv_put(txn, &registry_agents, id, buf_view(&marked), e);
}

int from_backup_mark_agents(struct kv_txn *txn, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const size_t count = kv_count(txn, &registry_agents);
	struct agent_ids ids = { .arena = &a, .rows = arena_array(&a, char *, count + 1) };
	int rc = kv_each(txn, &registry_agents, STR(""), collect_id, &ids, e);
	for (size_t i = 0; i < ids.count && rc == 0; i++)
		rc = mark_agent(txn, str_of(ids.rows[i]), e);
	return rc;
}
