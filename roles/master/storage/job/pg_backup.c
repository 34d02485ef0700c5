/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A base backup is a volume's copy in an ordinary backup, and can be restored by itself. Its entry
 * in backup.json names the history that continues it. The log is kept from the oldest scheduled
 * backup on, or for its own number of days if the repository keeps daily and older backups.
 * pg_room.c deletes more.
 */
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/data/backup_history.h"
#include "roles/data/wal.h"
#include "roles/master/storage/job/postgres.h"

#define HEAD_BYTES_MAX 256
#define CATCH_UP_US    (15 * SEC) /* for the log to reach a time that has only just passed */
#define AMPLE_SENDERS  10         /* the default of max_wal_senders */
#define LOOK_US        (500 * MSEC)

char *pg_history_path(struct arena *a, const char *cluster_id, const char *history,
		      const char *file)
{
	return arena_printf(a, "log-%s/%s%s%s", cluster_id, history, file ? "/" : "",
			    file ? file : "");
}

char *pg_time(struct arena *a, int64_t unix_us)
{
	char text[32];
	time_iso(unix_us, text);
	return arena_printf(a, "%.19sZ", text);
}

static int read_head(struct remote_copier *store, const char *dir, const char *file,
		     protect_Head *out)
{
	struct volume_job *j = store->job;
	const char *path = arena_printf(j->arena, "%s/%s", dir, file);
	struct str bytes;
	if (remote_file_read(store, path, 0, HEAD_BYTES_MAX, j->arena, &bytes) != 0)
		return j->err.code;
	if (pb_read(j->arena, protect_Head_fields, bytes, out, &j->err) != 0 ||
	    !wal_is_segment_size(out->end.segment_bytes) || out->tail_bytes > out->end.lsn)
		return err_set(&j->err, E_CORRUPT, "'%s' in the store is damaged", path);
	return 0;
}

int pg_head_read(struct remote_copier *store, const char *history_path, protect_Head *out)
{
	const int rc = read_head(store, history_path, POSTGRES_HEAD_FILE, out);
	return rc == E_NOTFOUND ? read_head(store, history_path, POSTGRES_HEAD_SENT_FILE, out) : rc;
}

volume_Volume *pg_base_in(const volume_Backup *b, const char *volume_id)
{
	for (volume_Volume *v = b->volumes; v && v < b->volumes + b->volumes_count; v++)
		if (v->log_us != 0 && v->history && cstr_eq(v->id, volume_id))
			return v;
	return NULL;
}

/* ---- making ---- */

/*
 * pg_basebackup fetches the log at its end, and a temporary slot keeps it until then. A session in
 * the database postgres would keep that from being copied or dropped for as long, so the console
 * becomes a replication connection, which is in no database and takes no more SQL.
 */
static int hold_log(struct pg_console *c)
{
	int64_t senders;
	if (!str_i64(str_of(pg_setting(c, "max_wal_senders")), &senders) || senders < AMPLE_SENDERS)
		return pg_console_run(c, PG_QUICK_US,
				      "SELECT pg_create_physical_replication_slot('dcos_base_' || "
				      "pg_backend_pid(), true, true);");
	const bool has_timeout = pg_setting(c, "idle_session_timeout")[0]; /* since version 14 */
	return pg_console_run(
		c, PG_QUICK_US,
		"\\connect -reuse-previous=on \"replication=true%s\"\n"
		"CREATE_REPLICATION_SLOT dcos_base_%.8s TEMPORARY PHYSICAL RESERVE_WAL;",
		has_timeout ? " options=--idle_session_timeout=0" : "", c->files.session);
}

int pg_base_open(struct volume_job *j, volume_Volume *v, struct pg_base *base)
{
	struct volume_watch w;
	if (watch_take(j, v->id, NULL, &w) != 0)
		return j->err.code;
	if (!w.record)
		return err_set(&j->err, E_NOTFOUND, "%s is no longer protected", v->name);
	if (pg_console_poll(j, &base->console, v, w.is.primary->task) != 0)
		return j->err.code;
	if (pg_obstacle(&base->console))
		return err_set(&j->err, E_UNSUPPORTED, "%s", pg_obstacle(&base->console));
	v->history = w.record->history;
	v->log_from = base->console.end.lsn;
	const volume_Ask ask = { .verb = volume_Ask_Verb_BASE,
				 .sources = &v->dir,
				 .sources_count = 1,
				 .copies = &base->into,
				 .copies_count = base->into != NULL,
				 .task = w.is.primary->task };
	if (hold_log(&base->console) != 0)
		return j->err.code;
	return remote_open(j, job_node_of(v), ask, &base->archive);
}

int pg_base_finish(struct volume_job *j, volume_Volume *v, struct pg_base *base)
{
	const char *task = arena_strdup(j->arena, base->console.task);
	pg_console_close(&base->console);
	if (pg_console_poll(j, &base->console, v, task) != 0)
		return j->err.code;
	v->log_to = base->console.end.lsn;
	v->log_us = v->history ? json_int(base->console.state, "now", 0) : 0;
	return 0;
}

/* ---- retention ---- */

struct log_pruning {
	const struct shelf *shelf;
	struct remote_copier store;
	volume_Backup *backups; /* of this cluster, newest first */
	size_t count;
	int64_t floor_us; /* nobody returns to an earlier time */
};

int64_t pg_log_floor_us(const struct shelf *shelf, const volume_Backup *newest)
{
	const int64_t days = backup_history_wal_days(&shelf->schedule);
	return days > 0 ? newest->unix_us - days * DAY : 0;
}

static int read_backups(struct log_pruning *p, uint32_t keep)
{
	struct volume_job *j = p->shelf->job;
	uint32_t scheduled = 0;
	int64_t earliest_us = INT64_MAX; /* a backup's date may be wrong */
	if (shelf_read_own(p->shelf, &p->backups, &p->count) != 0)
		return j->err.code;
	for (const volume_Backup *b = p->backups; b < p->backups + p->count; b++) {
		earliest_us = MIN(earliest_us, b->unix_us);
		if (b->scheduled && !b->project && ++scheduled == keep && p->floor_us == 0)
			p->floor_us = earliest_us;
	}
	return 0;
}

/* Where the newest base backup begins from which the floor can be reached; else the oldest. */
static uint64_t first_needed_lsn(const struct log_pruning *p, const char *history)
{
	uint64_t lsn = 0;
	for (const volume_Backup *b = p->backups; b < p->backups + p->count; b++) {
		for (size_t i = 0; i < b->volumes_count; i++) {
			if (b->volumes[i].log_us == 0 || !cstr_eq(b->volumes[i].history, history))
				continue;
			lsn = b->volumes[i].log_from;
			if (b->unix_us <= p->floor_us)
				return lsn;
		}
	}
	return lsn;
}

/* Where the base backup begins from which a restore point is reached, or UINT64_MAX. */
static uint64_t point_lsn(const struct log_pruning *p, const char *history)
{
	uint64_t lsn = UINT64_MAX;
	volume_each(&p->shelf->job->all, v)
		for (size_t i = 0; i < p->count; i++) {
			const volume_Volume *base = store_rules_serves_point(p->backups, i, v)
							    ? pg_base_in(&p->backups[i], v->id)
							    : NULL;
			if (base && cstr_eq(base->history, history))
				lsn = MIN(lsn, base->log_from);
		}
	return lsn;
}

static int remove_history(struct log_pruning *p, char *history, char *path)
{
	struct volume_job *j = p->shelf->job;
	volume_Ask forget = { .step = volume_Ask_Step_FORGET, .path = path, .tag = history };
	volume_Piece answer;
	/* A repository that refuses is reported for the backups themselves. */
	if (p->shelf->schedule.restic && (off_site_environment(p->shelf, &forget) != 0 ||
					  remote_step(&p->store, forget, j->arena, &answer) != 0))
		return j->err.code;
	return remote_file_remove(&p->store, path);
}

static bool is_current(const struct volume_job *j, const char *history)
{
	volume_each(&j->all, v)
		if (cstr_eq(v->history, history))
			return true;
	return false;
}

static bool has_newest_base(const struct log_pruning *p, const char *history)
{
	volume_each(&p->shelf->job->all, v) {
		const volume_Volume *base = NULL;
		for (size_t i = 0; select_is_database(v) && !base && i < p->count; i++)
			base = pg_base_in(&p->backups[i], v->id);
		if (base && cstr_eq(base->history, history))
			return true;
	}
	return false;
}

static int prune_history(struct log_pruning *p, char *history)
{
	struct volume_job *j = p->shelf->job;
	char *path = pg_history_path(j->arena, j->cluster_id, history, NULL);
	const uint64_t of_point = point_lsn(p, history);
	const uint64_t needed_lsn = MIN(first_needed_lsn(p, history), of_point);
	protect_Head head;
	struct str names;
	int rc = pg_head_read(&p->store, path, &head);
	if (rc != 0)
		return rc == E_NOTFOUND || rc == E_CORRUPT ? 0 : rc;
	if (head.unix_us != 0 && head.unix_us < p->floor_us && !is_current(j, history) &&
	    !has_newest_base(p, history) && of_point == UINT64_MAX)
		return remove_history(p, history, path);
	rc = remote_file_names(&p->store, path, &names);
	while (rc == 0 && names.len > 0) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const struct str name = str_cut(&names, '\n');
		uint32_t timeline;
		uint64_t lsn;
		if (wal_segment_parse(name, head.end.segment_bytes, &timeline, &lsn) &&
		    lsn + head.end.segment_bytes <= needed_lsn)
			rc = remote_file_remove(
				&p->store, arena_printf(&a, "%s/" STR_FMT, path, STR_ARG(name)));
	}
	return rc;
}

static int prune_log(const struct shelf *shelf, const volume_Backup *newest, uint32_t keep)
{
	struct volume_job *j = shelf->job;
	struct log_pruning p = { .shelf = shelf, .floor_us = pg_log_floor_us(shelf, newest) };
	struct str histories;
	/* An agent of an older release has no log to prune. */
	if (keep == 0 ||
	    remote_open(j, shelf->node,
			(volume_Ask){ .verb = volume_Ask_Verb_FILES, .path = shelf->dir },
			&p.store) != 0)
		return 0;
	int rc = remote_file_names(&p.store, arena_printf(j->arena, "log-%s", j->cluster_id),
				   &histories);
	if (rc == 0 && histories.len > 0)
		rc = read_backups(&p, keep);
	while (rc == 0 && p.floor_us != 0 && histories.len > 0)
		rc = prune_history(&p, arena_str(j->arena, str_cut(&histories, '\n')));
	remote_close(&p.store);
	return rc;
}

int64_t pg_base_bytes(const volume_Backup *b, const volume_Volume *base)
{
	int64_t bytes = b->bytes;
	for (size_t i = 0; i < b->volumes_count; i++)
		bytes -= b->volumes[i].used_bytes;
	return MAX(bytes, (int64_t)0) + base->used_bytes;
}

static void set_based(protect_Record *r, const void *news)
{
	const protect_Record *from = news;
	r->based_history = from->based_history;
	r->base_bytes = from->base_bytes;
	r->renews_base = false;
}

int pg_backup_done(const struct shelf *shelf, const volume_Backup *b, uint32_t keep)
{
	for (const volume_Volume *v = b->volumes; v && v < b->volumes + b->volumes_count; v++) {
		const protect_Record news = { .based_history = v->history,
					      .base_bytes = pg_base_bytes(b, v) };
		if (v->log_us != 0 && watch_change(shelf->job, v->id, set_based, &news) != 0)
			return shelf->job->err.code;
	}
	return prune_log(shelf, b, keep);
}

static void end_history(protect_Record *r, const void *history)
{
	if (cstr_eq(r->history, history))
		r->history = NULL;
}

int pg_history_discard(const struct shelf *shelf, const volume_Volume *v)
{
	struct volume_job *j = shelf->job;
	const volume_Ask files = { .verb = volume_Ask_Verb_FILES, .path = shelf->dir };
	const char *path = pg_history_path(j->arena, j->cluster_id, v->history, NULL);
	struct remote_copier store;
	struct str names;
	if (remote_open(j, shelf->node, files, &store) != 0 ||
	    watch_change(j, v->id, end_history, v->history) != 0)
		return j->err.code;
	int rc = remote_file_names(&store, path, &names);
	/* The head stays, so that retention still finds the history's copy off site. */
	while (rc == 0 && names.len > 0) {
		const struct str name = str_cut(&names, '\n');
		if (!str_starts(name, STR(POSTGRES_HEAD_FILE)))
			rc = remote_file_remove(
				&store, arena_printf(j->arena, "%s/" STR_FMT, path, STR_ARG(name)));
	}
	return rc;
}

/* ---- restoring ---- */

static int open_stored(const struct shelf *shelf, struct pg_replay *r)
{
	struct volume_job *j = shelf->job;
	volume_Ask ask = { .verb = volume_Ask_Verb_FILES, .path = shelf->dir };
	if (shelf->off_site) {
		ask = shelf->off_site->ask;
		ask.verb = volume_Ask_Verb_FILES;
		ask.path = (char *)r->path;
		ask.tag = r->base->history;
		leader_say(j, "Fetching the log of %s from off site", r->base->name);
	}
	if (remote_open(j, shelf->node, ask, &r->store) != 0)
		return j->err.code;
	return pg_head_read(&r->store, r->path, &r->head);
}

static int await_head(const struct shelf *shelf, struct pg_replay *r)
{
	struct volume_job *j = shelf->job;
	const int64_t wanted_us = MIN(r->until_us, time_unix_us()),
		      end_us = time_now_us() + CATCH_UP_US;
	/* Only a history that is still written to can catch up. */
	while (r->head.unix_us < wanted_us && wanted_us - r->head.unix_us < CATCH_UP_US &&
	       time_now_us() < end_us && !shelf->off_site && is_current(j, r->base->history)) {
		master_client_pause(&j->client, LOOK_US);
		if (pg_head_read(&r->store, r->path, &r->head) != 0)
			return j->err.code;
	}
	return 0;
}

/* A server that has added the tail to the history has removed its file. */
static int check_tail(struct pg_replay *r)
{
	struct volume_job *j = r->store.job;
	const char *why = r->store.first.warning;
	struct str unused;
	const int rc = remote_file_read(&r->store,
					arena_printf(j->arena, "%s/" POSTGRES_TAIL_FILE, r->path),
					0, 1, j->arena, &unused);
	if (rc != 0)
		return rc == E_NOTFOUND ? 0 : rc;
	return err_set(&j->err, E_IO,
		       "the log of %s off site can be read only as far as `--at %s`: %s",
		       r->base->name, pg_time(j->arena, r->head.unix_us),
		       why ? why : arena_printf(j->arena, "upgrade %s", r->store.node.name));
}

int pg_replay_open(const struct shelf *shelf, const char *cluster_id, struct pg_replay *r)
{
	struct volume_job *j = shelf->job;
	struct arena *a = j->arena;
	struct shelf far = *shelf;
	char **ids;
	r->path = pg_history_path(a, cluster_id, r->base->history, NULL);
	int rc = open_stored(shelf, r);
	if (rc == E_NOTFOUND && !shelf->off_site && shelf->schedule.restic)
		rc = off_site_open(&far, &ids) != 0 ? j->err.code : open_stored(&far, r);
	if (rc != 0 || await_head(&far, r) != 0)
		return err_wrap(&j->err, "the log of %s cannot be read", r->base->name);
	if (far.off_site && r->until_us > r->head.unix_us && check_tail(r) != 0)
		return j->err.code;
	if (r->until_us == INT64_MAX || r->until_us <= r->head.unix_us)
		return 0;
	const char *ends = pg_time(a, MAX(r->head.unix_us, r->base->log_us));
	if (r->newer)
		return err_set(&j->err, E_NOTFOUND,
			       "the log of %s has a gap from %s to %s, as after a takeover or a "
			       "restore; give a time before or after it",
			       r->base->name, ends, pg_time(a, r->newer->log_us + SEC));
	return err_set(&j->err, E_NOTFOUND,
		       "the saved log of %s ends at %s; give an earlier time, or `--at latest`",
		       r->base->name, ends);
}

static int take_file(struct pg_replay *r, struct remote_copier *stage, const char *name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const volume_Ask take = { .step = volume_Ask_Step_TAKE,
				  .path = arena_printf(&a, "pg_wal/%s", name),
				  .store = r->store.first.path,
				  .archive = arena_printf(&a, "%s/%s", r->path, name) };
	volume_Piece done;
	if (remote_step(stage, take, &a, &done) != 0)
		return stage->job->err.code;
	return done.absent ? err_set(&stage->job->err, E_NOTFOUND, "the store lacks %s", name) : 0;
}

static int copy_file(struct pg_replay *r, struct remote_copier *stage, const char *name)
{
	if (stage->first.takes_shortcuts && cstr_eq(stage->node.agent_id, r->store.node.agent_id))
		return take_file(r, stage, name);
	for (int64_t offset = 0;; offset += LIMIT_VOLUME_PIECE_BYTES) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct str piece;
		int rc = remote_file_read(&r->store, arena_printf(&a, "%s/%s", r->path, name),
					  offset, LIMIT_VOLUME_PIECE_BYTES, &a, &piece);
		if (rc == 0)
			rc = remote_file_write(stage, arena_printf(&a, "pg_wal/%s", name), offset,
					       piece, false);
		if (rc != 0 || piece.len < LIMIT_VOLUME_PIECE_BYTES)
			return rc;
	}
}

int pg_timelines_read(struct remote_copier *files, const char *dir, uint32_t timeline,
		      struct wal_history *out)
{
	struct arena *a = files->job->arena;
	char name[WAL_NAME_BYTES];
	*out = (struct wal_history){ .timeline = timeline, .text = STR("") };
	wal_history_name(timeline, name);
	return timeline == 1 ? 0
			     : remote_file_read(files, arena_printf(a, "%s/%s", dir, name), 0,
						LIMIT_VOLUME_PIECE_BYTES, a, &out->text);
}

static int write_timeline(struct remote_copier *stage, struct wal_history h)
{
	char name[WAL_NAME_BYTES];
	wal_history_name(h.timeline, name);
	const char *path = arena_printf(stage->job->arena, "pg_wal/%s", name);
	return h.timeline == 1 ? 0 : remote_file_replace(stage, path, h.text);
}

/*
 * PostgreSQL stops at the first timeline without a file, and the store lacks the files of timelines
 * that ended while it was away. The newest file contains all the others.
 */
static int copy_timelines(struct pg_replay *r, struct remote_copier *stage, struct wal_history *out)
{
	struct wal_history ancestor;
	int rc = pg_timelines_read(&r->store, r->path, r->head.end.timeline, out);
	for (size_t at = 0; rc == 0 && wal_history_next(*out, &at, &ancestor);)
		rc = write_timeline(stage, ancestor);
	return rc != 0 ? rc : write_timeline(stage, *out);
}

static int find_base_end(struct remote_copier *stage, uint32_t segment_bytes, uint64_t *out_lsn)
{
	struct str names;
	const int rc = remote_file_names(stage, "pg_wal", &names);
	for (*out_lsn = 0; rc == 0 && names.len > 0;) {
		uint32_t timeline;
		uint64_t lsn;
		if (wal_segment_parse(str_cut(&names, '\n'), segment_bytes, &timeline, &lsn))
			*out_lsn = MAX(*out_lsn, lsn + segment_bytes);
	}
	return rc;
}

int pg_replay_apply(struct volume_job *j, struct pg_replay *r, struct job_node node, char *stage)
{
	const volume_Ask open = { .verb = volume_Ask_Verb_FILES,
				  .sources = &stage,
				  .sources_count = 1 };
	const uint32_t segment_bytes = r->head.end.segment_bytes;
	volume_Ask cut = { .step = volume_Ask_Step_CUT,
			   .until_us = r->until_us,
			   .base_lsn = r->base->log_to,
			   .head_lsn = r->head.end.lsn };
	struct remote_copier files;
	struct wal_history h;
	volume_Piece answer;
	uint64_t lsn;
	if (r->newer && cstr_eq(r->newer->history, r->base->history))
		cut.head_lsn = MIN(cut.head_lsn, r->newer->log_to);
	if (remote_open(j, node, open, &files) != 0 ||
	    find_base_end(&files, segment_bytes, &lsn) != 0 || copy_timelines(r, &files, &h) != 0)
		return j->err.code;
	char name[WAL_NAME_BYTES];
	int rc = 0;
	for (; rc == 0 && lsn < cut.head_lsn; lsn += segment_bytes) {
		wal_segment_name(wal_timeline_of_segment(h, lsn, segment_bytes), lsn, segment_bytes,
				 name);
		rc = copy_file(r, &files, name);
	}
	if (rc == 0 || rc == E_NOTFOUND) /* the wanted time may lie before a gap */
		rc = remote_step(&files, cut, j->arena, &answer);
	if (rc != 0)
		return rc;
	r->commit_us = answer.unix_us;
	return 0;
}
