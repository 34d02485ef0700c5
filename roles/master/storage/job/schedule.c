/* SPDX-License-Identifier: Apache-2.0 */
/* The schedule of backups. Its secrets are sealed with a key that only masters have. */
#include "net/base/time.h"
#include "net/tls/seal.h"
#include "roles/data/backup_history.h"
#include "roles/data/proofs.h"
#include "roles/data/recovery_file.h"
#include "roles/master/metronome/cron.h"
#include "roles/master/storage/job/fallbacks.h"
#include "roles/master/storage/job/shelf.h"
#include "roles/master/volume_index/volume_index.h"

#define DEFAULT_CRON "0 3 * * *"
#define DEFAULT_KEEP 7

int schedule_load(struct volume_job *j, const char *key, const pb_msgdesc_t *fields, void *out)
{
	keyval_Answer answer;
	int rc = master_client_kv(&j->client, &(keyval_Call){ .get = (char *)key }, j->arena,
				  &answer, &j->err);
	if (rc == E_NOTFOUND || (rc == 0 && answer.items_count == 0))
		return 0;
	return rc != 0 ? rc
		       : pb_read(j->arena, fields, pb_bytes_view(answer.items[0].value), out,
				 &j->err);
}

int schedule_put(struct volume_job *j, const char *key, struct str value)
{
	keyval_Answer answer;
	keyval_Op put = { .key = (char *)key, .value = pb_bytes_put(j->arena, value) };
	keyval_Change change = { .ops = &put, .ops_count = 1 };
	return master_client_kv(&j->client, &(keyval_Call){ .change = &change }, j->arena, &answer,
				&j->err);
}

int schedule_store(struct volume_job *j, const char *key, const pb_msgdesc_t *fields,
		   const void *msg)
{
	AUTO_BUF struct buf value = BUF_INIT;
	if (pb_write(fields, msg, &value, &j->err) != 0)
		return j->err.code;
	return schedule_put(j, key, buf_view(&value));
}

static int derive_key(struct volume_job *j, uint8_t key[SEAL_KEY_BYTES])
{
	return identity_derive(j->client.node, IDENTITY_CLUSTER, "backup schedule", key, &j->err);
}

int schedule_secrets(struct volume_job *j, const volume_Schedule *schedule, volume_Operation *out)
{
	AUTO_BUF struct buf plain = BUF_INIT;
	const volume_Operation *given = j->operation;
	uint8_t key[SEAL_KEY_BYTES];
	if (derive_key(j, key) != 0)
		return j->err.code;
	/* They are lost if the cluster was restored without its keys. */
	if (!schedule->sealed ||
	    seal_open_by_key(key, STR(VOLUME_KEY_SCHEDULE), pb_bytes_view(schedule->sealed), &plain,
			     &j->err) != 0 ||
	    pb_read(j->arena, volume_Operation_fields, buf_view(&plain), out, &j->err) != 0)
		*out = (volume_Operation){ 0 };
	if (given->passphrase)
		out->passphrase = given->passphrase;
	if (given->restic_env_count > 0) {
		out->restic_env = given->restic_env;
		out->restic_env_count = given->restic_env_count;
	}
	if (!out->passphrase || !out->passphrase[0])
		return err_set(&j->err, E_USAGE,
			       "a backup holds the cluster's keys, so it needs a passphrase; give "
			       "--passphrase-file");
	return 0;
}

/* A form sends the address back as it was shown, which keeps the password. */
static void take_repository(struct volume_job *j, volume_Schedule *s, volume_Operation *secrets)
{
	char *given = j->operation->restic, *masked = recovery_file_masked(j->arena, given);
	if (!given || cstr_eq(given, recovery_file_masked(j->arena, s->restic)))
		return;
	s->restic = given[0] ? masked : NULL;
	secrets->restic = cstr_eq(given, masked) ? NULL : given;
}

static int seal_secrets(struct volume_job *j, volume_Schedule *schedule)
{
	AUTO_BUF struct buf plain = BUF_INIT, sealed = BUF_INIT;
	volume_Operation secrets;
	uint8_t key[SEAL_KEY_BYTES];
	if (schedule_secrets(j, schedule, &secrets) != 0)
		return j->err.code;
	take_repository(j, schedule, &secrets);
	if (derive_key(j, key) != 0 ||
	    pb_write(volume_Operation_fields, &secrets, &plain, &j->err) != 0 ||
	    seal_write_by_key(key, STR(VOLUME_KEY_SCHEDULE), buf_view(&plain), &sealed, &j->err) !=
		    0)
		return j->err.code;
	schedule->sealed = pb_bytes_put(j->arena, buf_view(&sealed));
	return 0;
}

int schedule_check_cron(const char *text, struct err *e)
{
	static const struct time_zone utc;
	struct cron cron;
	if (cron_parse(str_of(text), &cron, e) != 0)
		return e->code;
	if (cron_next(&cron, &utc, time_unix_us() / SEC) == 0)
		return err_set(e, E_INVALID,
			       "'%s' is never due; give a time such as '" DEFAULT_CRON "'", text);
	return 0;
}

/* Whether `mount` is a directory above `former`, which has thus been unmounted. */
static bool lies_beneath(const char *mount, const char *former)
{
	return mount && former && !cstr_eq(mount, former) && cstr_starts(former, mount) &&
	       (cstr_eq(mount, "/") || former[strlen(mount)] == '/');
}

/* `anew`: the operator has named the store, so any disk will do. */
static int locate_store(struct shelf *shelf, bool anew)
{
	volume_Schedule *s = &shelf->schedule;
	char *mount = NULL;
	if (shelf_find_mount(shelf, &mount) != 0)
		return shelf->job->err.code;
	if (!anew && lies_beneath(mount, s->store_mount))
		return err_set(&shelf->job->err, E_NOTFOUND,
			       "the store's disk is not mounted at %s on %s; mount it, or accept "
			       "the disk beneath with `dcos backup schedule --store %s`",
			       s->store_mount, shelf->node.name, shelf_name(shelf));
	s->store = shelf_name(shelf);
	s->store_agent_id = shelf->node.agent_id;
	s->store_mount = mount;
	return 0;
}

int schedule_check_store(struct shelf *s)
{
	return locate_store(s, false);
}

bool schedule_keep_is_asked(const volume_Schedule *s)
{
	return s->keep_is_asked || s->keep != DEFAULT_KEEP; /* 0.6.0 has noted only the number */
}

bool schedule_may_delete(const struct shelf *s)
{
	struct volume_job *j = s->job;
	const struct err before = j->err;
	const bool may = s->scheduled && !s->schedule.paused &&
			 s->schedule.recovered_us == j->recovered_us &&
			 leader_order(j, volume_Call_Verb_MAY_PRUNE, NULL, NULL) == 0;
	j->err = before;
	return may;
}

int schedule_follow_store(struct shelf *s)
{
	const volume_Schedule before = s->schedule;
	if (locate_store(s, false) != 0)
		return s->job->err.code;
	if (pb_equal(volume_Schedule_fields, &before, &s->schedule))
		return 0;
	return schedule_store(s->job, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, &s->schedule);
}

/* The time of this cluster's newest complete backup in the store, or 0. */
static int64_t newest_good_us(const struct shelf *shelf)
{
	char **ids = NULL;
	volume_Backup b;
	for (int rc = shelf_list(shelf, &ids); rc == 0 && *ids; ids++)
		if (shelf_read(shelf, *ids, &b) == 0 && b.lacking_count == 0 && !b.base_only &&
		    cstr_eq(b.cluster_id, shelf->job->cluster_id))
			return b.unix_us;
	return 0;
}

/* The backups stay behind in the former store. */
static int note_new_store(const struct shelf *shelf, const volume_Schedule *former)
{
	struct volume_job *j = shelf->job;
	volume_Status status = { 0 };
	if (schedule_load(j, VOLUME_KEY_STATUS, volume_Status_fields, &status) != 0 ||
	    (status.good_us != 0 &&
	     schedule_store(j, FALLBACK_KEY_FORMER_STORE, volume_Schedule_fields, former) != 0))
		return j->err.code;
	status.good_us = newest_good_us(shelf);
	return schedule_store(j, VOLUME_KEY_STATUS, volume_Status_fields, &status);
}

int schedule_set(struct volume_job *j)
{
	const volume_Operation *o = j->operation;
	struct shelf shelf;
	volume_Schedule *s = &shelf.schedule;
	if (shelf_open(j, &shelf) != 0)
		return j->err.code;
	if (o->by_default && s->store) /* a user was first */
		return 0;
	s->by_default = o->by_default || (s->by_default && !o->store);
	if (o->passphrase)
		s->passphrase_place = o->by_default ? o->passphrase_place : NULL;
	const bool ends_recovery = o->force && s->recovered_us != j->recovered_us;
	const volume_Schedule former = { .store = ends_recovery && s->restic ? STORE_OFF_SITE
									     : s->store };
	if (locate_store(&shelf, o->store != NULL) != 0 || seal_secrets(j, s) != 0)
		return j->err.code;
	if (o->cron || !s->cron)
		s->cron = o->cron ? o->cron : DEFAULT_CRON;
	s->keep_is_asked |= o->keep > 0;
	if (o->keep > 0 || s->keep == 0)
		s->keep = o->keep > 0 ? o->keep : DEFAULT_KEEP;
	if (o->history)
		s->history = backup_history_is_set(o->history) ? o->history : NULL;
	if (!s->restic && backup_history_is_set(o->history))
		return err_set(&j->err, E_USAGE,
			       "the history is kept off site; add --restic REPOSITORY");
	s->since_us = time_unix_us();
	s->recovered_us = j->recovered_us;
	s->paused = false;
	if (schedule_check_cron(s->cron, &j->err) != 0)
		return j->err.code;
	if (ends_recovery && s->restic) /* before this cluster takes a lock */
		off_site_succeed(&shelf);
	if (off_site_introduce(&shelf) != 0 || (o->restic && off_site_forget_repository(j) != 0) ||
	    schedule_store(j, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, s) != 0)
		return j->err.code;
	if (!former.store)
		return schedule_put(
			j, PROOFS_KEY_WEEKLY,
			str_of(arena_printf(j->arena, "%lld", (long long)(s->since_us / SEC))));
	return !shelf.scheduled ? note_new_store(&shelf, &former) : 0;
}

int schedule_pause(struct volume_job *j)
{
	volume_Schedule s = { 0 };
	if (schedule_load(j, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, &s) != 0)
		return j->err.code;
	if (!s.store)
		return err_set(&j->err, E_NOTFOUND, "no backups are scheduled");
	s.paused = true;
	return schedule_store(j, VOLUME_KEY_SCHEDULE, volume_Schedule_fields, &s);
}
