/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/kept_files.h"
#include "roles/master/marathon/volumes.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/quorum/recovery.h"
#include "roles/master/storage/project_backups.h"
#include "roles/master/storage/recovery.h"
#include "roles/master/storage/storage_int.h"
#include "roles/master/storage/default_backups.h"
#include "roles/master/storage/failed_disk.h"
#include "roles/runtime/image/names.h"

#define TICK_US         (5 * SEC)
#define OUTCOME_KEPT_US (5 * MINUTE)
#define RETRY_US        (30 * SEC)
#define SLOW_AGENT_US   (15 * MINUTE) /* nobody waits for a backup that is due */
#define STRANGERS_US    DAY /* after a restore, for agents that joined later than its backup */
#define IMAGES_US       HOUR

static bool is_returning(struct storage *s, const char *agent_id)
{
	struct agent_absence node;
	return agent_id && !volume_index_report(&s->index, agent_id) &&
	       mesos_volumes_absence(s->master->mesos, agent_id, &node) && !node.lost &&
	       !node.gone && !node.from_backup;
}

bool storage_awaits_agents(struct storage *s, int64_t patience_us)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!s->master->marathon->client.registered)
		return true;
	if (loop_now_us(s->master->node.loop) - s->elected_us >= patience_us)
		return false;
	const volume_Schedule *schedule = inventory_schedule(s, &a);
	const struct volume_list all = inventory_list(s, &a);
	volume_each(&all, v)
		if (is_returning(s, v->agent_id))
			return true;
	return schedule && is_returning(s, schedule->store_agent_id);
}

static void start_due_backup(struct storage *s)
{
	volume_Operation backup = { .type = volume_Operation_Type_BACKUP_CREATE,
				    .scheduled = true };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct loop *l = s->master->node.loop;
	struct storage_op *op;
	int64_t due_us = inventory_backups(s, &a).next_us;
	if (due_us == 0 || due_us > loop_unix_us(l) || loop_now_us(l) < s->backup_after_us ||
	    storage_awaits_agents(s, SLOW_AGENT_US))
		return;
	s->backup_after_us = loop_now_us(l) + RETRY_US;
	if (inventory_schedule(s, &a)->by_default)
		default_backups_list_left_out(s, &a, &backup);
	/* It stays due until a job has ended. */
	(void)storage_op_start(s, &backup, NULL, &op, &(struct err){ 0 });
}

static void follow_proofs(struct storage *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct volume_list all = inventory_list(s, &a);
	proofs_follow_projects(s->master, &all);
}

static bool note_manifest(void *found, struct str key, struct str row UNUSED)
{
	*(bool *)found = str_starts(key, STR(META_MANIFESTS));
	return false;
}

static bool has_images(struct storage *s)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	bool found = false;
	return store_read(s->master->store, &txn, NULL) == 0 &&
	       kv_each(txn, &keyval_rows, STR(META_MANIFESTS), note_manifest, &found, NULL) == 0 &&
	       found;
}

static bool is_checking_images(const struct storage *s)
{
	map_each(&s->operations, row) {
		const struct storage_op *op = row->value;
		if (op->running && op->operation->type == volume_Operation_Type_CHECK_IMAGES)
			return true;
	}
	return false;
}

/* It is due sooner when an agent has left, and while an image is incomplete. */
static void start_due_image_check(struct storage *s)
{
	static const volume_Operation check = { .type = volume_Operation_Type_CHECK_IMAGES };
	int64_t now_us = loop_now_us(s->master->node.loop);
	struct storage_op *op;
	size_t connected = 0;
	map_each(&s->index.reports, row)
		connected += volume_index_report(&s->index, row->key) != NULL;
	if (connected < s->connected_count || s->images_error)
		s->images_after_us = MIN(s->images_after_us, now_us + RETRY_US);
	s->connected_count = connected;
	if (now_us < s->images_after_us || is_checking_images(s))
		return;
	s->images_after_us = now_us + IMAGES_US;
	if (s->images_error || has_images(s))
		(void)storage_op_start(s, &check, NULL, &op, &(struct err){ 0 });
}

static void look_for_gaps(struct storage *s)
{
	struct master *m = s->master;
	int64_t recovered_us = quorum_recovered_us(m->quorum);
	bool before = s->index.has_gaps;
	s->index.has_gaps =
		recovered_us != 0 && ((loop_unix_us(m->node.loop) - recovered_us < STRANGERS_US &&
				       !recovery_is_confirmed(s)) ||
				      !mesos_volumes_all_connected(m->mesos));
	if (before && !s->index.has_gaps)
		storage_wake_soon(s);
}

static void storage_on_tick(struct loop_timer *t)
{
	struct storage *s = container_of(t, struct storage, tick);
	struct loop *l = s->master->node.loop;
	map_each(&s->operations, row) {
		struct storage_op *op = row->value;
		storage_op_check_client(op);
		if (op->progress.done && op->proposing == 0 &&
		    loop_now_us(l) - op->ended_us > OUTCOME_KEPT_US)
			storage_op_free(op);
	}
	volume_index_trim(&s->index);
	fence_trim(s);
	claims_tick(s->master);
	look_for_gaps(s);
	bounds_enforce(s);
	strays_end(s);
	kept_files_retire(s->master->marathon);
	default_backups_begin(s);
	start_due_backup(s);
	project_backups_tick(s, SLOW_AGENT_US);
	follow_proofs(s);
	own_saves_tick(s);
	coverage_tick(s);
	start_due_image_check(s);
	loop_timer_start_lazy(l, t, TICK_US, storage_on_tick);
}

void storage_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct master *m = rpc_peer_arg(p);
	const char *agent_id = mesos_agent_id(p);
	struct err e = { 0 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Report report = { 0 };
	const bool hangs = agent_id &&
			   pb_read(&a, volume_Report_fields, payload, &report, NULL) == 0 &&
			   report.hangs;
	const int rc = hangs ? failed_disk_judge(m->storage, agent_id, report.write_fails, &e) : 0;
	if (req && rc != 0)
		rpc_fail(req, &e);
	else if (req)
		rpc_reply(req, STR(""));
	if (!agent_id || hangs)
		return;
	bool first = !map_find_c(&m->volumes->reports, agent_id);
	if (volume_index_take_report(m->volumes, agent_id, payload, &e) != 0) {
		LOG(WARN, "cannot read an agent's list of volumes", "agent=%s error=\"%s\"",
		    agent_id, e.text);
	} else if (first) {
		marathon_volumes_adopt(m->marathon, agent_id,
				       map_find_c(&m->volumes->reports, agent_id));
		storage_wake_soon(m->storage);
		if (map_count(&m->volumes->reports) == 1) /* `install` waits for it */
			default_backups_begin(m->storage);
	}
	space_settle(m->storage, agent_id);
}

static void begin(struct storage *s)
{
	struct loop *l = s->master->node.loop;
	struct err e = { 0 };
	if (volume_index_load(&s->index, &e) != 0)
		LOG(ERROR, "cannot read the records of volumes; their apps do not start",
		    "error=\"%s\"", e.text);
	(void)unrestored_load(s);
	protection_begin(s);
	marathon_volumes_settle(s->master->marathon);
	look_for_gaps(s);
	s->elected_us = loop_now_us(l);
	s->images_after_us = s->backup_after_us = s->elected_us + STORAGE_AGENTS_BACK_US;
	loop_timer_start_lazy(l, &s->tick, TICK_US, storage_on_tick);
}

void storage_lead(struct storage *s, bool leads)
{
	map_each(&s->operations, row)
		storage_op_free(row->value);
	loop_timer_stop(&s->tick);
	loop_defer_cancel(&s->wake);
	protection_end(s);
	volume_index_clear(&s->index);
	map_fini(&s->used);
	map_fini(&s->unsaved);
	fence_clear(s);
	s->own_saves = (struct own_saves){ 0 };
	free(MOVE(s->images_error));
	if (leads)
		begin(s);
}

struct storage *storage_new(struct master *m, storage_release_fn *running_release,
			    storage_point_fn *add_points, storage_warning_fn *warn_of_code,
			    storage_places_fn *list_places, storage_restored_fn *on_restored)
{
	struct storage *s = xcalloc(1, sizeof(*s));
	s->master = s->index.master = m;
	s->running_release = running_release;
	s->add_points = add_points;
	s->warn_of_code = warn_of_code;
	s->list_places = list_places;
	s->on_restored = on_restored;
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
