/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The method that protects PostgreSQL. Each file calls only those below it:
 *
 *   protect.c      the user's commands
 *   pg_keeper.c    the keeper of the standby: gathers facts for failover.h, and takes its steps
 *   pg_log.c       the keeper of the log: copies it to the store, and off site
 *   pg_promote.c   makes the standby the volume
 *   pg_followers.c mirrors the service's other volumes to the standby's node
 *   pg_standby.c   sets up a primary and its standby
 *   pg_census.c    notes in a backup which tables have rows
 *   pg_losses.c    what a standby cannot have
 *   pg_lockout.c   releases a primary that refuses the cluster's login
 *   pg_check.c     asks a restored database, before and after it replaces the volume
 *   pg_room.c      deletes the log that is of no use, or has to give way
 *   pg_reach.c     how far the saved log continues each base backup
 *   pg_backup.c    base backups, a restore with the log, and the log's retention
 *   pg_console.c   psql in a database's container
 *
 * The store holds the log as DIRECTORY/log-CLUSTER/HISTORY/{head, segments, N.history}. A history is
 * a stretch without a gap. It goes on through failovers, and ends with a restore.
 *
 * A restore to a point in time adds the log to a base backup, and cuts it after the last wanted
 * commit. Before anything is stopped, the service's image recovers that staged copy
 * (roles/agent/copier/postgres_check.c). A copy that fails replaces nothing.
 *
 *   leader --> master-job KEEP_STANDBY --psql in both containers--> primary ==TLS==> standby
 *          `-> master-job KEEP_LOG --pg_wal, by copiers--> store --restic--> off site
 *
 * The keepers change the volume's record (proto/protect.proto) by compare-and-swap, and report how
 * far behind each copy is. The standby is a named volume with an app of its own
 * (marathon/standby.h). The user's app is always the primary, so a name never leads to a standby.
 */
#pragma once

#include "net/json.h"
#include "roles/data/postgres.h"
#include "roles/data/wal.h"
#include "roles/master/storage/job/failover.h"
#include "roles/master/storage/job/shelf.h"
#include "roles/master/storage/job/watch.h"

/* ---- pg_console.c ---- */
/* All zeros: closed. It outlasts the arenas of a keeper's rounds. */
struct pg_console {
	struct remote_copier files; /* in the data directory */
	struct arena *arena;        /* owned; NULL: closed */
	const char *task;
	uint64_t run;
	yyjson_val *setup; /* what changes only with the settings; see SETUP_SQL */
	int64_t setup_us;
	uint64_t told;      /* for the caller: a sum of what it has told this server */
	struct err failure; /* why it is closed */
	int64_t retry_us, failing_since_us;

	/* As of the last poll, in the job's arena: */
	yyjson_val *state; /* see STATE_SQL */
	protect_Position end;
};

/* Opens the console if it is closed or of another task, and polls. task NULL: none runs. */
int pg_console_poll(struct volume_job *j, struct pg_console *c, const volume_Volume *v,
		    const char *task);
/* For keepers: the same, but it pauses between failed attempts. Returns whether the server answers. */
bool pg_console_keep(struct volume_job *j, struct pg_console *c, const volume_Volume *v,
		     const char *task);
int pg_console_run(struct pg_console *c, int64_t patience_us, const char *fmt, ...) PRINTF(3, 4);
/* For a query that answers at once with one JSON value. */
int pg_console_ask(struct pg_console *c, struct arena *a, const char *script, yyjson_val **out);
void pg_console_close(struct pg_console *c);
#define AUTO_CONSOLE __attribute__((cleanup(pg_console_close)))
#define PG_QUICK_US  (10 * SEC) /* patience with a statement that takes no time */

const char *pg_setting(const struct pg_console *c, const char *name);
bool pg_setting_is_fixed(const struct pg_console *c, const char *name); /* on the command line */
/* Why the database cannot be protected at all, or NULL. */
const char *pg_obstacle(const struct pg_console *c);
/* Where a slot keeps the log from; 0 if it is missing or has lost its log. */
uint64_t pg_slot_lsn(const struct pg_console *c, const char *slot);
bool pg_has_slot(const struct pg_console *c, const char *slot);
int pg_slot_renew(struct pg_console *c, const char *slot); /* unless it keeps the log already */
int pg_slot_drop(struct pg_console *c, const char *slot);
int pg_slot_advance(struct pg_console *c, const char *slot, uint64_t lsn);
/* Reads the end of the log from the files of `source` on that node. */
int pg_read_end(struct volume_job *j, struct job_node node, char *source, protect_Position *out);

/* ---- pg_backup.c ---- */
struct pg_base {
	struct pg_console console;
	struct remote_copier archive; /* for remote_read or remote_relay */
	char *into; /* optional: a begun copy on the volume's node, which gets the archive instead */
};
/* Begins a base backup of a protected volume that is in use. Close base->console in any case. */
int pg_base_open(struct volume_job *j, volume_Volume *v, struct pg_base *base);
/* After the archive was read: notes in *v which log continues it. */
int pg_base_finish(struct volume_job *j, volume_Volume *v, struct pg_base *base);
/* With a history, the log need not reach a time before this. Else 0. */
int64_t pg_log_floor_us(const struct shelf *shelf, const volume_Backup *newest);
/* After a backup to the schedule's store: records its base backups, and deletes the oldest log. */
int pg_backup_done(const struct shelf *shelf, const volume_Backup *b, uint32_t keep);
/* What a backup of this volume alone would take, with the cluster's state and images. */
int64_t pg_base_bytes(const volume_Backup *b, const volume_Volume *base);
/* Deletes the volume's present log from the store. Its keeper then begins a new history. */
int pg_history_discard(const struct shelf *shelf, const volume_Volume *v);
/* The volume's entry in the backup, if a saved log continues that entry; else NULL. */
volume_Volume *pg_base_in(const volume_Backup *b, const char *volume_id);
char *pg_history_path(struct arena *a, const char *cluster_id, const char *history,
		      const char *file); /* below the store; file may be NULL */
/* E_NOTFOUND. */
int pg_head_read(struct remote_copier *store, const char *history_path, protect_Head *out);
int pg_timelines_read(struct remote_copier *files, const char *dir, uint32_t timeline,
		      struct wal_history *out);

struct pg_replay {
	const volume_Volume *base, *newer; /* newer: the next base backup of the volume, or NULL */
	int64_t until_us;                  /* INT64_MAX: the log's end */
	/* Set by pg_replay_open: */
	struct remote_copier store;
	const char *path;
	protect_Head head;
	int64_t commit_us; /* set by pg_replay_apply: the last commit that it has found, or 0 */
};
/* Finds the log in the store or off site, and checks that it reaches until_us. */
int pg_replay_open(const struct shelf *shelf, const char *cluster_id, struct pg_replay *r);
/* Adds the log to the base backup in a stage. */
int pg_replay_apply(struct volume_job *j, struct pg_replay *r, struct job_node node, char *stage);
char *pg_time(struct arena *a, int64_t unix_us); /* as --at takes it */

/* ---- pg_reach.c; `backups` are all of the store's, newest first ---- */
/* Sets log_until_us of each base backup whose log has no gap. */
void pg_reach_fill(const struct shelf *shelf, volume_Backup *backups, size_t count);
/* E_CORRUPT unless the log of each protected database is whole from its newest base backup on. */
int pg_reach_verify(const struct shelf *shelf, const volume_Backup *backups, size_t count);

/* ---- pg_room.c; all but the first need the claim on the store ---- */
/* Whether a log has to give way now, if a base backup of that size is still to fit afterwards. */
bool pg_room_is_short(const struct shelf *shelf, int64_t base_bytes);
/* Deletes the log that no base backup in the store can use. */
int pg_room_sweep(const struct shelf *shelf);
/* That, and then the oldest log while room is short or a backup of `bytes` does not fit. */
int pg_room_make(const struct shelf *shelf, int64_t bytes);
/* Tells the user how much each log takes, and what deletes it. */
void pg_room_name_logs(const struct shelf *shelf);

/* ---- pg_check.c ---- */
/*
 * Recovers the backup's volume `saved` in a stage, and connects to its databases. Fails if PostgreSQL
 * rejects the files. If nothing can run them, it says so and leaves the stage as it is.
 */
int pg_check_stage(struct volume_job *j, const volume_Volume *saved, struct job_node node,
		   char *stage);
/* Waits until the service of a protected database accepts connections, unless it is stopped. */
int pg_await_answer(struct volume_job *j, const volume_Volume *v);

/* ---- pg_census.c ---- */
/* Sets v->databases if a PostgreSQL runs on the volume and admits the cluster, protected or not. */
void pg_census_take(struct volume_job *j, volume_Volume *v);

/* ---- pg_losses.c ---- */
/* What any takeover would lose now, with remedies: "A takeover loses " + *out. NULL: nothing. */
int pg_find_losses(struct pg_console *primary, char **out);
struct pg_losses {
	char text[512];
	int64_t due_us;
};
/* For keepers: the same, asked at intervals. The result points into *l, which starts as zeros. */
char *pg_losses_keep(struct pg_losses *l, struct pg_console *primary);

/* ---- pg_lockout.c ---- */
/* Sets f->locked_out, and then f->waits_for. Call when the primary's console does not answer. */
void pg_lockout_gather(struct volume_job *j, const struct volume_watch *w,
		       const struct pg_console *primary, struct failover_facts *f);
/* As pg_release. */
int pg_lockout_release(struct volume_job *j, const struct volume_watch *w, uint64_t epoch);

/* ---- pg_standby.c ---- */
/* Why this database can have no standby, or NULL. The next: why that cannot be in sync. */
const char *pg_standby_obstacle(struct volume_job *j, const struct volume_watch *w,
				const struct pg_console *primary);
const char *pg_sync_obstacle(const struct volume_watch *w, const struct pg_console *primary);
char *pg_standby_name(struct arena *a, uint64_t epoch);
uint64_t pg_waits_for(const struct pg_console *primary); /* an epoch, or 0 */
/* Each of these two has no effect if the primary already knows a later epoch. */
int pg_demand(struct pg_console *primary, uint64_t epoch);
int pg_release(struct pg_console *primary, uint64_t epoch);
int64_t pg_slot_limit_mb(const struct volume_watch *w, const struct pg_console *primary);
int pg_limit_slots(const struct volume_watch *w, struct pg_console *primary);
/* Copies the primary into the standby volume on `node`. The caller then records it. */
int pg_standby_build(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
		     struct job_node node);
/* Runs the standby's app, and lets it stream under the record's epoch. standby NULL: it is down. */
int pg_standby_connect(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
		       struct pg_console *standby);
/* Settings and certificates are not in the log, and the standby needs them once it is the primary. */
int pg_copy_settings(struct pg_console *primary, struct pg_console *standby);
int pg_standby_stop(struct volume_job *j, const struct volume_watch *w); /* removes its app */
/* Takes back all settings, files, slots and the role. */
int pg_undo(const struct volume_watch *w, struct pg_console *primary);
int pg_undo_log(const struct volume_watch *w, struct pg_console *primary); /* only the log's part */

/* ---- pg_promote.c ---- */
/* Stores the record as it is after a step. */
int pg_record_step(struct volume_job *j, struct volume_watch *w, enum failover_step step,
		   const struct failover_facts *f);
/* These three lock the volumes, and end with leader_unlock. */
int pg_take_over(struct volume_job *j, struct volume_watch *w, struct pg_console *standby,
		 enum takeover_reason reason);
int pg_resume_take_over(struct volume_job *j, struct volume_watch *w);
int pg_switch_over(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
		   struct pg_console *standby, enum takeover_reason reason);
/* Where the promoted standby's files are on its node: they may have been renamed already. */
char *pg_successor_source(const struct volume_watch *w);
/* Moves the volume to the agent `to`, or with NULL to any, if its standby follows it there. */
#define PG_NO_STANDBY 1
int pg_move(struct volume_job *j, const volume_Volume *v, const char *to);
