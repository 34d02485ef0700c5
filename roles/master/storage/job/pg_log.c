/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keeper of a database's log. Once a second it appends what the database has flushed to the same
 * segment in the store, then moves the history's head, then the slot that keeps the log. The slot has
 * a size limit, so an absent store costs a gap in the log but never the database's disk. After a gap
 * a new history begins, for which the leader makes a base backup. When the store is short of room,
 * the keeper asks the leader to make some.
 */
#include <stdio.h>
#include <time.h>

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/data/wal.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/volume_index/volume_index.h"
#include "store/kv.h"

#define ROUND_US     SEC
#define IDLE_HEAD_US (5 * SEC) /* how often the head of an idle database gets the time */
#define OFF_SITE_US  MINUTE
#define STORE_US     (2 * MINUTE) /* patience with the store's disk */
#define RETRY_US     (3 * SEC)
#define FORGET_EVERY 10     /* uploads; then the earlier snapshots are deleted */
#define ROOM_US      MINUTE /* between looks at the store's room, */
#define ROOM_PART    16     /* or after a log of this part of a base backup's size */
#define TAIL_BYTES   4096
#define BATCH_BYTES  (64 * MIB) /* after which the head and the slot move, also within a round */
#define GAP          1          /* a result: the database no longer has what follows the head */

struct log_report {
	char why[sizeof(((struct err *)0)->text)];
};

struct log_keeper {
	struct volume_job *job;
	struct volume_watch w;
	struct pg_console database;
	protect_Replica reports[2]; /* of the store and of the copy off site */
	struct log_report words[2];
	bool wants_base, renews_base, wants_room;
	uint64_t room_lsn; /* the database's end at the last look at the room */
	int64_t room_us;   /* monotonic */

	/* The store; this arena lasts while its session does: */
	struct arena arena;
	struct remote_copier store; /* session NULL: closed */
	struct shelf shelf;
	int64_t schedule_us;
	char history[80]; /* whose head is loaded; "": none */
	protect_Head head;
	int64_t head_written_us; /* monotonic, as the next */

	int64_t upload_after_us;
	bool uploading;
	unsigned uploads;
	protect_Head sent, sending;
};

enum { OF_STORE, OF_OFF_SITE };

static void report(struct log_keeper *k, int which, protect_Replica_State state, const char *why)
{
	(void)snprintf(k->words[which].why, sizeof(k->words[which].why), "%s", why ? why : "");
	k->reports[which].state = state;
	k->reports[which].why = why ? k->words[which].why : NULL;
}

static char *stored_path(const struct log_keeper *k, struct arena *a, const char *file)
{
	return pg_history_path(a, k->job->cluster_id, k->history, file);
}

/* ---- the store ---- */

static void close_store(struct log_keeper *k)
{
	if (k->store.session)
		remote_close(&k->store);
	k->store = (struct remote_copier){ 0 };
	k->reports[OF_STORE].place = NULL;
	k->history[0] = '\0';
	k->uploading = false;
	arena_reset(&k->arena);
}

static bool has_volumes_on_its_disk(const struct shelf *s)
{
	const volume_Ask look = { .verb = volume_Ask_Verb_LOOK, .copy_id = s->job->id };
	struct remote_copier volumes;
	uint64_t device;
	if (shelf_check_room(s, 0, &device) != 0 ||
	    remote_open(s->job, s->node, look, &volumes) != 0)
		return true;
	remote_close(&volumes);
	return volumes.first.device == device;
}

static int open_store(struct log_keeper *k)
{
	struct volume_job *j = k->job;
	struct arena *const round = j->arena;
	j->arena = &k->arena;
	int rc = shelf_open(j, &k->shelf);
	if (rc == 0)
		rc = schedule_follow_store(&k->shelf);
	if (rc == 0) {
		k->reports[OF_STORE].place = shelf_name(&k->shelf);
		/* A copier leaves the disk's whole reserve to others if its work is large. */
		const volume_Ask files = { .verb = volume_Ask_Verb_FILES,
					   .path = k->shelf.dir,
					   .bytes = has_volumes_on_its_disk(&k->shelf) ? INT64_MAX
										       : 0 };
		rc = remote_open(j, k->shelf.node, files, &k->store);
	}
	j->arena = round;
	k->store.patience_us = STORE_US;
	k->schedule_us = k->w.is.schedule_us;
	return rc;
}

static int write_head(struct log_keeper *k, const char *file)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct volume_job *j = k->job;
	k->head.project_revision = k->w.is.project_revision;
	if (pb_write(protect_Head_fields, &k->head, &bytes, &j->err) != 0)
		return j->err.code;
	k->head_written_us = time_now_us();
	return remote_file_replace(&k->store, stored_path(k, j->arena, file), buf_view(&bytes));
}

/* ---- the database's files ---- */

static int store_timelines(struct log_keeper *k, struct wal_history h)
{
	char name[WAL_NAME_BYTES];
	wal_history_name(h.timeline, name);
	return h.timeline == 1 ? 0
			       : remote_file_replace(&k->store, stored_path(k, k->job->arena, name),
						     h.text);
}

static void name_segment(const struct log_keeper *k, struct wal_history h, uint64_t lsn,
			 char out[WAL_NAME_BYTES])
{
	const uint32_t segment_bytes = k->head.end.segment_bytes;
	wal_segment_name(wal_timeline_of_segment(h, lsn, segment_bytes), lsn, segment_bytes, out);
}

/* The range lies in one segment. May return GAP. */
static int read_log(struct log_keeper *k, struct wal_history h, uint64_t lsn, size_t len,
		    struct arena *a, struct str *out)
{
	char name[WAL_NAME_BYTES];
	name_segment(k, h, lsn, name);
	const int rc = remote_file_read(&k->database.files, arena_printf(a, "pg_wal/%s", name),
					(int64_t)(lsn % k->head.end.segment_bytes), len, a, out);
	return rc == E_NOTFOUND || (rc == 0 && out->len < len) ? GAP : rc;
}

/* ---- histories ---- */

static void rewind_head(struct log_keeper *k, uint64_t lsn)
{
	k->head.has_end = true;
	k->head.end = k->database.end;
	k->head.end.lsn = lsn - lsn % k->head.end.segment_bytes;
	k->head.tail_bytes = 0;
}

static int begin_history(struct log_keeper *k, struct wal_history h)
{
	struct volume_job *j = k->job;
	const time_t now_s = time_unix_us() / SEC;
	struct tm utc;
	char when[32];
	uint16_t chance;
	rnd_bytes(&chance, sizeof(chance));
	(void)strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", gmtime_r(&now_s, &utc));
	(void)snprintf(k->history, sizeof(k->history), "%s-%s-%04x", when, k->w.record->id, chance);
	k->head = k->sent = (protect_Head){ 0 };
	rewind_head(k, k->database.end.lsn);
	k->w.record->history = k->history;
	if (store_timelines(k, h) != 0 || write_head(k, POSTGRES_HEAD_FILE) != 0 ||
	    watch_store(j, k->w.record->id, &k->w) != 0)
		return j->err.code;
	leader_say(j, "The log of %s begins the history %s", k->w.record->name, k->history);
	k->upload_after_us = 0;
	return 0;
}

/* After a failover. What the old primary has logged beyond the fork stays, but does not count. */
static int follow_fork(struct log_keeper *k, struct wal_history h)
{
	uint64_t fork_lsn;
	if (!wal_timeline_end(h, k->head.end.timeline, &fork_lsn))
		return GAP;
	/* A base backup from beyond the fork would no longer fit, so a new history makes another. */
	if (fork_lsn / k->head.end.segment_bytes < k->head.end.lsn / k->head.end.segment_bytes)
		return GAP;
	const uint64_t from_lsn = MIN(fork_lsn, k->head.end.lsn);
	rewind_head(k, from_lsn);
	return store_timelines(k, h);
}

/* A database whose disk has gone back writes other records to the same places. May return GAP. */
static int check_continues(struct log_keeper *k, struct wal_history h)
{
	const protect_Head *head = &k->head;
	const protect_Position *now = &k->database.end;
	struct str tail;
	if (now->system != head->end.system || now->segment_bytes != head->end.segment_bytes)
		return GAP;
	if (now->timeline != head->end.timeline)
		return follow_fork(k, h);
	if (now->lsn < head->end.lsn)
		return GAP;
	if (head->tail_bytes == 0 || k->database.told == head->end.lsn)
		return 0;
	const int rc = read_log(k, h, head->end.lsn - head->tail_bytes, head->tail_bytes,
				k->job->arena, &tail);
	return rc != 0 || crc32c(0, tail.p, tail.len) == head->tail_crc ? rc : GAP;
}

static int load_history(struct log_keeper *k)
{
	const char *history = k->w.record->history;
	if (cstr_eq(history, k->history))
		return 0;
	if (!history || !str_put(k->history, sizeof(k->history), str_of(history)))
		return GAP;
	k->database.told = 0;
	k->sent = (protect_Head){ 0 };
	const int rc = pg_head_read(&k->store, stored_path(k, k->job->arena, NULL), &k->head);
	return rc == E_NOTFOUND || rc == E_CORRUPT ? GAP : rc;
}

/* ---- copying ---- */

/* The store's copier reads the range from the volume by itself. May return GAP. */
static int take_log(struct log_keeper *k, const char *name, uint64_t offset, uint64_t len,
		    struct arena *a)
{
	const volume_Piece *volume = &k->database.files.first;
	const volume_Ask take = { .step = volume_Ask_Step_TAKE,
				  .path = stored_path(k, a, name),
				  .store = volume->path,
				  .archive =
					  arena_printf(a, "%s/pg_wal/%s", volume->data_dir, name),
				  .offset = (int64_t)offset,
				  .bytes = (int64_t)len };
	volume_Piece done;
	if (remote_step(&k->store, take, a, &done) != 0)
		return k->job->err.code;
	return done.absent ? GAP : 0;
}

/*
 * On one node, only the tail passes through here. The console reads it last, which shows that the
 * segment was not recycled meanwhile, and that no restore has replaced the volume.
 */
static int copy_piece(struct log_keeper *k, struct wal_history h, uint64_t batch_end_lsn)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct remote_copier *files = &k->database.files;
	protect_Head *head = &k->head;
	const uint64_t lsn = head->end.lsn, offset = lsn % head->end.segment_bytes;
	const uint64_t left = MIN(batch_end_lsn - lsn, head->end.segment_bytes - offset);
	const bool is_near = files->first.takes_shortcuts &&
			     cstr_eq(files->node.agent_id, k->store.node.agent_id);
	const uint64_t taken = is_near ? left - MIN(left, (uint64_t)TAIL_BYTES) : 0;
	const size_t len = MIN(left - taken, (uint64_t)LIMIT_VOLUME_PIECE_BYTES);
	char name[WAL_NAME_BYTES];
	struct str piece;
	name_segment(k, h, lsn, name);
	int rc = taken > 0 ? take_log(k, name, offset, taken, &a) : 0;
	if (rc == 0)
		rc = read_log(k, h, lsn + taken, len, &a, &piece);
	if (rc == 0)
		rc = remote_file_write(&k->store, stored_path(k, &a, name),
				       (int64_t)(offset + taken), piece, taken + len == left);
	if (rc != 0)
		return rc;
	head->end.lsn += taken + len;
	head->tail_bytes = (uint32_t)MIN(len, (size_t)TAIL_BYTES);
	head->tail_crc = crc32c(0, piece.p + len - head->tail_bytes, head->tail_bytes);
	return 0;
}

static int copy_log(struct log_keeper *k, struct wal_history h)
{
	protect_Head *head = &k->head;
	const uint64_t target_lsn = k->database.end.lsn;
	if (head->end.lsn == target_lsn && time_now_us() - k->head_written_us < IDLE_HEAD_US)
		return 0;
	do {
		const uint64_t batch_end_lsn = MIN(target_lsn, head->end.lsn + BATCH_BYTES);
		int rc = 0;
		while (rc == 0 && head->end.lsn < batch_end_lsn)
			rc = copy_piece(k, h, batch_end_lsn);
		if (rc != 0)
			return rc;
		if (head->end.lsn == target_lsn)
			head->unix_us = json_int(k->database.state, "now", 0);
		if (write_head(k, POSTGRES_HEAD_FILE) != 0 ||
		    pg_slot_advance(&k->database, POSTGRES_LOG_SLOT,
				    head->end.lsn - head->tail_bytes) != 0)
			return k->job->err.code;
	} while (head->end.lsn < target_lsn);
	return 0;
}

static int continue_history(struct log_keeper *k)
{
	struct wal_history h;
	if (pg_slot_renew(&k->database, POSTGRES_LOG_SLOT) != 0 ||
	    pg_timelines_read(&k->database.files, "pg_wal", k->database.end.timeline, &h) != 0)
		return k->job->err.code;
	int rc = load_history(k);
	if (rc == 0)
		rc = check_continues(k, h);
	if (rc == 0)
		rc = copy_log(k, h);
	if (rc == GAP && (rc = begin_history(k, h)) == 0)
		rc = copy_log(k, h);
	k->database.told = rc == 0 ? k->head.end.lsn : 0;
	return rc == GAP ? err_set(&k->job->err, E_IO,
				   "the database deletes its log faster than it "
				   "can be copied")
			 : rc;
}

/* ---- off site ---- */

static int look_at_upload(struct log_keeper *k)
{
	volume_Piece answer;
	if (remote_step(&k->store, (volume_Ask){ .step = volume_Ask_Step_SENT }, k->job->arena,
			&answer) != 0)
		return k->job->err.code;
	k->uploading = !answer.end;
	if (answer.end)
		report(k, OF_OFF_SITE,
		       answer.warning ? protect_Replica_State_TROUBLED
				      : protect_Replica_State_FOLLOWING,
		       answer.warning);
	if (answer.end && !answer.warning)
		k->sent = k->sending;
	return 0;
}

/* The head is copied first, so that it never names more than the copy has. */
static int begin_upload(struct log_keeper *k)
{
	struct volume_job *j = k->job;
	volume_Ask ask = { .step = volume_Ask_Step_SEND_OFF,
			   .path = stored_path(k, j->arena, NULL),
			   .tag = k->history,
			   .keep = ++k->uploads % FORGET_EVERY == 0 };
	volume_Piece answer;
	k->upload_after_us = time_now_us() + OFF_SITE_US;
	if (off_site_environment(&k->shelf, &ask) != 0 ||
	    write_head(k, POSTGRES_HEAD_SENT_FILE) != 0 ||
	    remote_step(&k->store, ask, j->arena, &answer) != 0)
		return j->err.code;
	k->sending = k->head;
	k->uploading = true;
	return 0;
}

static int keep_off_site(struct log_keeper *k)
{
	protect_Replica *r = &k->reports[OF_OFF_SITE];
	if (!k->shelf.schedule.restic) {
		report(k, OF_OFF_SITE, protect_Replica_State_UNWANTED, NULL);
		return 0;
	}
	if (r->state == protect_Replica_State_UNWANTED || r->state == protect_Replica_State_IDLE)
		report(k, OF_OFF_SITE, protect_Replica_State_STARTING, NULL);
	if (k->uploading && look_at_upload(k) != 0)
		return k->job->err.code;
	const bool is_current = k->sent.end.lsn == k->head.end.lsn;
	if (is_current)
		report(k, OF_OFF_SITE, protect_Replica_State_FOLLOWING, NULL);
	r->as_of_us = is_current ? k->reports[OF_STORE].as_of_us : k->sent.unix_us;
	/* The base backup creates the repository, and the log is of no use without it. */
	if (k->uploading || is_current || k->wants_base || time_now_us() < k->upload_after_us)
		return 0;
	return begin_upload(k);
}

/* ---- the rounds ---- */

/* An idle database needs no room, unless its log is held up. */
static void look_at_room(struct log_keeper *k)
{
	const int64_t bytes = k->w.record->base_bytes;
	const uint64_t lsn = k->database.end.lsn, grown = lsn - k->room_lsn;
	const bool waits =
		grown > 0 || k->reports[OF_STORE].state != protect_Replica_State_FOLLOWING;
	if (grown < (uint64_t)MAX(bytes / ROOM_PART, (int64_t)k->database.end.segment_bytes) &&
	    !(waits && time_now_us() - k->room_us > ROOM_US))
		return;
	k->room_lsn = lsn;
	k->room_us = time_now_us();
	k->wants_room = pg_room_is_short(&k->shelf, bytes);
}

static int keep_log(struct log_keeper *k)
{
	struct volume_job *j = k->job;
	const int64_t polled_us = time_unix_us();
	if (k->store.session && k->schedule_us != k->w.is.schedule_us)
		close_store(k);
	if (!k->store.session && open_store(k) != 0)
		return err_wrap(&j->err, "the log is not saved");
	look_at_room(k);
	const int rc = continue_history(k);
	if (rc == E_NOSPACE)
		return err_set(&j->err, rc,
			       "%s; `dcos backup create` names the WAL and the backups that can go",
			       arena_strdup(j->arena, j->err.text));
	if (rc != 0)
		return j->err.code;
	k->wants_base = !cstr_eq(k->w.record->based_history, k->history);
	k->renews_base = k->w.record->renews_base;
	k->reports[OF_STORE].as_of_us = polled_us;
	report(k, OF_STORE,
	       k->wants_base ? protect_Replica_State_STARTING : protect_Replica_State_FOLLOWING,
	       k->wants_base ? "the log waits for its base backup; see `dcos backup schedule`"
			     : NULL);
	return keep_off_site(k);
}

/* The one obstacle that is no trouble. Its report stands until the next round has ended. */
static const char just_started[] = "the database has just started";

/* Why nothing can be copied in this round, or NULL. */
static const char *find_obstacle(struct log_keeper *k)
{
	const volume_Volume *v = k->w.primary;
	const bool was_open = k->database.arena != NULL;
	const uint64_t run = k->database.run;
	const bool answers = pg_console_keep(k->job, &k->database, v, k->w.is.primary->task);
	/* Otherwise the standby's keeper does that. A full disk takes no setting. */
	const bool limits_slots = !k->w.record->has_standby && !k->w.is.primary->has_lacks;
	if (k->w.is.schedule_paused) {
		/* All slots of the server grow meanwhile, and share its disk. */
		if (answers && limits_slots && k->w.record->limits_slots)
			(void)pg_limit_slots(&k->w, &k->database);
		return "the schedule of backups is paused; run `dcos backup schedule --resume`";
	}
	if (!answers)
		return arena_printf(k->job->arena, "the database does not answer: %s",
				    k->database.failure.text);
	if (!was_open || run != k->database.run) /* a restore may have ended the history since */
		return just_started;
	if (limits_slots && pg_limit_slots(&k->w, &k->database) != 0)
		return k->job->err.text;
	if (cstr_eq(pg_setting(&k->database, "max_slot_wal_keep_size"), "-1"))
		return "the size of its slots is not limited yet";
	return pg_obstacle(&k->database);
}

/* The keeper of the copy waits for this before it ends the protection. */
static int64_t leave_group(struct log_keeper *k)
{
	struct volume_watch *w = &k->w;
	if (w->is.schedule_us != 0 &&
	    (!pg_console_keep(k->job, &k->database, w->primary, w->is.primary->task) ||
	     pg_undo_log(w, &k->database) != 0))
		return ROUND_US;
	w->record->database = w->record->history = NULL;
	return watch_store(k->job, w->record->id, w) == 0 ? 0 : ROUND_US;
}

static int64_t log_round(void *keeper)
{
	struct log_keeper *k = keeper;
	struct volume_job *j = k->job;
	const volume_Call call = { .replicas = k->reports,
				   .replicas_count = ARRAY_LEN(k->reports),
				   .wants_base = k->wants_base || k->renews_base,
				   .wants_room = k->wants_room };
	k->wants_room = k->renews_base = false;
	if (watch_take(j, j->operation->volume, &call, &k->w) != 0 || !k->w.record ||
	    !k->w.primary ||
	    (k->w.primary->copy_id && !cstr_eq(k->w.record->database, k->w.primary->id)))
		return 0;
	if (k->w.record->ending && k->w.record->database)
		return leave_group(k);
	if (k->w.record->ending || k->w.is.schedule_us == 0)
		return 0;
	const char *obstacle = find_obstacle(k);
	k->wants_base = j->outdated = false;
	if (!k->w.is.app && k->w.primary->users_count > 0) {
		report(k, OF_STORE, protect_Replica_State_TROUBLED, POSTGRES_SHARED_VOLUME);
	} else if (obstacle && !k->w.is.primary->task) {
		report(k, OF_STORE, protect_Replica_State_IDLE, NULL);
		if (k->reports[OF_OFF_SITE].state != protect_Replica_State_UNWANTED)
			report(k, OF_OFF_SITE, protect_Replica_State_IDLE, NULL);
	} else if (obstacle == just_started) {
		report(k, OF_STORE, protect_Replica_State_STARTING, obstacle);
	} else if (obstacle) {
		report(k, OF_STORE, protect_Replica_State_TROUBLED, obstacle);
	} else if (keep_log(k) != 0) {
		if (!j->outdated) /* else the standby's keeper has merely written first */
			report(k, OF_STORE, protect_Replica_State_TROUBLED, j->err.text);
		close_store(k);
		return RETRY_US;
	}
	return ROUND_US;
}

int pg_keep_log(struct volume_job *j)
{
	struct log_keeper k = {
		.job = j,
		.arena = ARENA_INIT,
		.reports = { [OF_STORE] = { .kind = protect_Replica_Kind_LOG },
			     [OF_OFF_SITE] = { .kind = protect_Replica_Kind_OFF_SITE,
					       .state = protect_Replica_State_UNWANTED } },
	};
	const int rc = watch_keep(j, log_round, &k);
	pg_console_close(&k.database);
	arena_fini(&k.arena);
	return rc;
}
