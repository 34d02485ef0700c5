/* SPDX-License-Identifier: Apache-2.0 */
/* Permits the agent of an asynchronous primary to start it without masters (roles/agent/interim.h). */
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/secrets/secrets.h"
#include "roles/master/storage/job/failover.h"
#include "roles/master/storage/storage_int.h"
#include "roles/mesos/secrets.h"

static bool is_permitted(const protect_Watch *w)
{
	const protect_Record *r = w->record;
	return r->method == protect_Record_Method_POSTGRES && w->voters < FAILOVER_VOTERS &&
	       w->agents > 1 && !r->no_standby && !r->in_sync && !r->promoted && !r->ending;
}

/* A task's identity and the keys of sites are never written to an agent's disk. */
static void check_storable(void *is_storable, mesos_v1_Secret *s)
{
	const char *name = s->reference ? s->reference->name : NULL;
	*(bool *)is_storable &= !cstr_starts(name, SECRET_IDENTITY) && !cstr_eq(name, SECRET_EDGE);
}

static bool write_launch(struct master *m, const char *agent_id, const char *task, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	dcos_TaskLaunch launch = { .task = arena_new(&a, mesos_v1_TaskInfo) };
	launch.framework = mesos_volumes_task(m->mesos, agent_id, task, &a, launch.task);
	bool is_storable = launch.framework != NULL;
	secrets_each(mesos_v1_TaskInfo_fields, launch.task, check_storable, &is_storable);
	return is_storable && store_read(m->store, &txn, NULL) == 0 &&
	       secret_store_fill(m->secret_store, txn, &a, launch.framework, launch.task) &&
	       pb_write(dcos_TaskLaunch_fields, &launch, out, NULL) == 0;
}

/* The agent itself ends a permit when it registers, and when the task is stopped. */
void permit_update(struct storage *s, struct protected_volume *p, const protect_Watch *w,
		   const volume_Volume *primary)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf launch = BUF_INIT;
	char *dir = primary->dir, *task = is_permitted(w) ? w->primary->task : NULL;
	if (cstr_eq(task, p->permitted_task) || (!task && is_permitted(w)) ||
	    (task && !write_launch(s->master, primary->agent_id, task, &launch)))
		return;
	const volume_Ask ask = { .verb = volume_Ask_Verb_PERMIT,
				 .dirs = &dir,
				 .dirs_count = 1,
				 .task = task,
				 .data = pb_bytes_put(&a, buf_view(&launch)) };
	volume_index_tell(&s->index, primary->agent_id, &ask);
	free(p->permitted_task);
	p->permitted_task = task ? xstrdup(task) : NULL;
}
