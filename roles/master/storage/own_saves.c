/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/own_saves.h"

#include <stdio.h>

#include "net/protobuf/pb_util.h"
#include "roles/data/known_passwords.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/api/clones.h"
#include "roles/master/marathon/project_facts.h"
#include "roles/master/secrets/secret.h"
#include "roles/master/storage/storage_int.h"
#include "roles/mesos/disk_space.h"

#define PAUSE_US       (30 * SEC) /* between two copies; it doubles with each failure */
#define DOUBLINGS_MAX  5
#define DEPLOYING_US   (2 * MINUTE) /* then a release is saved although it has not ended */
#define FAILURES_SHOWN 4
#define FILLING_US     MINUTE /* a staged copy may fill the disk for a moment */
#define ROOM_EVERY_US  HOUR

/* ---- releases ---- */

struct release_census {
	struct kv_txn *txn;
	uint64_t sum;
};

/* Clones, such as trials and proofs, come and go. */
static bool add_project(void *arg, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct release_census *c = arg;
	struct err e = { 0 };
	keyval_RowHead head;
	keyval_Item clone;
	if (!str_starts(key, STR(PROJECT_RECORD_KEYS "/")))
		return false;
	const struct str id = str_from(key, strlen(PROJECT_RECORD_KEYS));
	if (table_get(c->txn, &a, arena_printf(&a, PROJECT_CLONE_KEYS STR_FMT, STR_ARG(id)), &clone,
		      &e) != 0 &&
	    pb_read(&a, keyval_RowHead_fields, row, &head, &e) == 0)
		c->sum += head.revision;
	return true;
}

/* The WAL takes a database's new password off site, so the state must bring it too. */
static bool add_password(void *arg, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct release_census *c = arg;
	keyval_RowHead head;
	if (!str_starts(key, STR(SECRET_KEYS)))
		return false;
	if (str_ends(key, STR(KNOWN_PASSWORDS_ENDING)) &&
	    pb_read(&a, keyval_RowHead_fields, row, &head, NULL) == 0)
		c->sum += head.revision;
	return true;
}

/* Changes with the record of any project, and with a database's password. */
static uint64_t sum_of_releases(struct storage *s)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	if (store_read(s->master->store, &txn, NULL) != 0)
		return 0;
	struct release_census c = { .txn = txn };
	(void)kv_each(txn, &keyval_rows, STR(PROJECT_RECORD_KEYS "/"), add_project, &c, NULL);
	(void)kv_each(txn, &keyval_rows, STR(SECRET_KEYS), add_password, &c, NULL);
	return c.sum;
}

static bool is_deploying(const struct storage *s)
{
	claim_each(s->master->claims, c)
		if (c->kind == CLAIM_DEPLOYS)
			return true;
	return false;
}

/* Returns whether the job still runs. */
static bool follow_job(struct storage *s, const volume_Status *status)
{
	struct own_saves *o = &s->own_saves;
	const struct storage_op *op = map_find_c(&s->operations, o->job);
	if (op && !op->progress.done)
		return true;
	if (op) {
		o->failures = op->progress.error ? o->failures + 1 : 0;
		o->good_us = status->good_us;
		o->changed_us = 0;
		o->after_us =
			op->ended_us + (PAUSE_US << MIN(o->failures, (uint32_t)DOUBLINGS_MAX));
		if (op->progress.error)
			(void)err_set(&o->error, E_IO, "%s", op->progress.error);
	}
	o->job[0] = '\0';
	if (o->failures > 0 && o->good_us != status->good_us) /* a backup has got there since */
		o->after_us = o->failures = 0;
	return false;
}

static void look_at_releases(struct storage *s)
{
	struct own_saves *o = &s->own_saves;
	const uint64_t sum = sum_of_releases(s);
	if (sum != o->sum)
		o->sum_unix_us = loop_unix_us(s->master->node.loop);
	o->sum = sum;
}

/* A good backup under the present schedule has reached the repository. */
static bool are_in_backup(const struct storage *s, const volume_Overview *backups)
{
	const int64_t good_us = backups->status->good_us;
	return good_us > MAX(s->own_saves.sum_unix_us, backups->schedule->since_us) &&
	       good_us <= loop_unix_us(s->master->node.loop);
}

static void save_releases_if_due(struct storage *s, struct arena *a, const volume_Overview *backups)
{
	struct own_saves *o = &s->own_saves;
	const int64_t now_us = loop_now_us(s->master->node.loop);
	struct err e = { 0 };
	volume_SavedReleases saved;
	struct storage_op *op;
	if (follow_job(s, backups->status))
		return;
	if (volume_index_read(&s->index, VOLUME_KEY_RELEASES, a, volume_SavedReleases_fields,
			      &saved, &e) != 0)
		saved = (volume_SavedReleases){ 0 };
	const volume_Operation save = { .type = volume_Operation_Type_SAVE_RELEASES,
					.releases = o->sum };
	if (o->sum == saved.sum || o->sum == 0 || are_in_backup(s, backups)) {
		o->changed_us = o->failures = 0;
		return;
	}
	if (o->changed_us == 0)
		o->changed_us = now_us;
	if (now_us < o->after_us || (is_deploying(s) && now_us - o->changed_us < DEPLOYING_US))
		return;
	if (storage_op_start(s, &save, NULL, &op, &e) == 0)
		(void)snprintf(o->job, sizeof(o->job), "%s", op->progress.id);
}

void own_saves_find_problems(const struct own_saves *o, struct problem_list *l)
{
	if (o->failures >= FAILURES_SHOWN && !problems_find(l, PROBLEM_BACKUP_FAILED, "backups"))
		problems_add(l, PROBLEM_BACKUP_FAILED, "backups",
			     "the newest releases are not off site: %s", o->error.text);
}

/* ---- room ---- */

static bool has_point(const volume_Report *r)
{
	for (size_t i = 0; i < r->copies_count; i++)
		if (r->copies[i].point && r->copies[i].stored)
			return true;
	return false;
}

/* `store` is the id of the store's agent, or NULL. */
static bool copies_fill_a_disk(const struct storage *s, const char *store)
{
	map_each(&s->index.reports, row) {
		const struct agent_volumes *node = volume_index_report(&s->index, row->key);
		if (node &&
		    disk_space_of(node->report.free_bytes, node->report.total_bytes) !=
			    DISK_SPACE_AMPLE &&
		    (cstr_eq(row->key, store) || has_point(&node->report)))
			return true;
	}
	return false;
}

static void make_room_if_due(struct storage *s, const char *store)
{
	static const volume_Operation make_room = { .type = volume_Operation_Type_MAKE_ROOM };
	struct own_saves *o = &s->own_saves;
	const int64_t now_us = loop_now_us(s->master->node.loop);
	struct storage_op *op;
	if (o->room_after_us == 0 || !copies_fill_a_disk(s, store))
		o->room_after_us = now_us + FILLING_US;
	else if (now_us >= o->room_after_us && !job_claims_store_is_busy(s) &&
		 storage_op_start(s, &make_room, NULL, &op, &(struct err){ 0 }) == 0)
		o->room_after_us = now_us + ROOM_EVERY_US;
}

void own_saves_tick(struct storage *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const volume_Overview backups = inventory_backups(s, &a);
	const bool is_rehearsal = s->master->node.rehearsal;
	const bool is_active = backups.schedule && !backups.schedule->paused && !is_rehearsal;
	look_at_releases(s);
	if (is_active && backups.schedule->restic && backups.status->repository_id)
		save_releases_if_due(s, &a, &backups);
	else
		s->own_saves.failures = 0;
	if (!is_rehearsal)
		make_room_if_due(s, is_active ? backups.schedule->store_agent_id : NULL);
}
