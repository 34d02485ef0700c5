/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A takeover is a move of the volume whose files are already there:
 *
 *   lock -> promote -> record -> stop both -> check -> install -> commit -> record -> resume
 *
 * The user's own app then starts on the standby's node, so its name leads nowhere else. Until the
 * commit no client has seen the standby. If the job dies, the keeper finishes or undoes its work.
 */
#include "net/base/time.h"
#include "roles/master/storage/job/pg_followers.h"
#include "roles/master/storage/job/postgres.h"

#define PROMOTE_US    HOUR /* the standby first replays all that it has */
#define CHECKPOINT_US (10 * MINUTE)
#define CATCH_UP_US   (15 * SEC)
#define CARRIED_BYTES ((size_t)(256 * KIB)) /* divides every size of a segment */
#define LOOK_US       (20 * MSEC)

static struct failover_end end_of(const protect_Position *p)
{
	return (struct failover_end){ p->timeline, p->lsn };
}

int pg_record_step(struct volume_job *j, struct volume_watch *w, enum failover_step step,
		   const struct failover_facts *f)
{
	watch_apply(j->arena, w->record, step, f);
	return watch_store(j, w->record->id, w);
}

char *pg_successor_source(const struct volume_watch *w)
{
	return w->standby->state == volume_Volume_State_MISSING ? w->primary->dir : w->standby->dir;
}

/* The volumes that go to the standby's node. */
static struct volume_list moving_of(struct volume_job *j, const struct volume_watch *w)
{
	struct volume_list all = select_followers(j->arena, &w->group, w->primary);
	(void)select_add(j->arena, &all, w->primary);
	return all;
}

static struct volume_list both_of(struct volume_job *j, const struct volume_watch *w)
{
	struct volume_list both = moving_of(j, w);
	(void)select_add(j->arena, &both, w->standby);
	return both;
}

/* Whatever can be refused comes before the promotion. */
static int lock(struct volume_job *j, const struct volume_watch *w, bool at_once)
{
	const struct volume_list both = both_of(j, w), moving = moving_of(j, w);
	int64_t limit_bytes;
	if (leader_lock(j, &both, at_once) != 0)
		return j->err.code;
	return leader_reserve(j, &moving, w->standby->agent_id, &limit_bytes);
}

/* Such a primary may have commits that its standby lacks, and may even go on taking them. */
static bool is_left_with_commits(const struct volume_watch *w)
{
	return !w->record->in_sync && w->primary->state == volume_Volume_State_UNREACHABLE;
}

static void retire(struct arena *a, protect_Record *r, char *agent_id)
{
	const size_t bytes = r->retired_count * sizeof(char *);
	for (size_t i = 0; i < r->retired_count; i++)
		if (cstr_eq(r->retired[i], agent_id))
			return;
	r->retired = arena_resize(a, r->retired, bytes, bytes + sizeof(char *));
	r->retired[r->retired_count++] = agent_id;
}

static int promote(struct volume_job *j, struct volume_watch *w, struct pg_console *standby,
		   enum takeover_reason reason)
{
	const int64_t last_commit_us = json_int(standby->state, "commit", 0);
	if (pg_slot_renew(standby, POSTGRES_STANDBY) !=
		    0 || /* for the old primary, if it follows */
	    pg_console_run(standby, PROMOTE_US,
			   "SELECT pg_promote(true, %d) WHERE pg_is_in_recovery();\n"
			   "ALTER SYSTEM RESET primary_conninfo;",
			   (int)(PROMOTE_US / SEC)) != 0 ||
	    pg_console_poll(j, standby, w->standby, standby->task) != 0)
		return j->err.code;
	if (json_bool(standby->state, "recovery", true))
		return err_set(&j->err, E_TIMEOUT,
			       "the standby was not promoted; see `dcos task log %s`",
			       standby->task);
	if (!is_left_with_commits(w))
		retire(j->arena, w->record, w->primary->agent_id);
	else if (replace_note_superseded(j, w->primary, last_commit_us) != 0)
		return j->err.code;
	w->record->successor = w->standby->agent_id;
	const struct failover_facts f = { .standby.end = { standby->end.timeline,
							   (uint64_t)json_int(standby->state,
									      "replayed", 0) } };
	const protect_Takeover takeover = {
		.reason = (char *)reason_code(reason),
		.from = w->primary->node,
		.to = w->standby->node,
		.lsn = arena_printf(j->arena, "%X/%X", (unsigned)(f.standby.end.lsn >> 32),
				    (unsigned)f.standby.end.lsn),
	};
	if (!w->record->promoted) /* or a command repeats a takeover that was interrupted */
		watch_add_takeover(j->arena, w->record, takeover);
	pg_console_close(standby);
	return pg_record_step(j, w, FAILOVER_PROMOTE, &f);
}

/* If its task has restarted since the promotion, it has made itself a standby again. */
static int check_successor(struct volume_job *j, const struct volume_watch *w, char *source)
{
	const volume_Ask open = { .verb = volume_Ask_Verb_FILES,
				  .sources = &source,
				  .sources_count = 1 };
	struct remote_copier files;
	protect_Position end;
	if (pg_read_end(j, job_node_of(w->standby), source, &end) != 0)
		return j->err.code;
	if (end.timeline < w->record->promoted->timeline || end.lsn < w->record->promoted->lsn)
		return err_set(&j->err, E_CORRUPT,
			       "the disk of %s has gone back since the promotion",
			       w->standby->node);
	if (remote_open(j, job_node_of(w->standby), open, &files) != 0)
		return j->err.code;
	return remote_file_remove(&files, "standby.signal");
}

/* Installs the last of the volumes, and records the node for all of them at once. */
static int put_in_place(struct volume_job *j, struct volume_list volumes, struct job_node node,
			char *source)
{
	volume_Volume *v = &volumes.rows[volumes.count - 1];
	const volume_Ask install = { .verb = volume_Ask_Verb_INSTALL,
				     .dirs = &v->dir,
				     .dirs_count = 1,
				     .sources = &source,
				     .sources_count = 1 };
	if (remote_ask(j, node, install) != 0)
		return j->err.code;
	return leader_order(j, volume_Call_Verb_COMMIT, &volumes, node.agent_id);
}

/* A primary that hangs would use up its grace period, or never end. */
static int kill_primary(struct volume_job *j, const struct volume_watch *w)
{
	const struct volume_list moving = moving_of(j, w);
	const volume_Call call = { .verb = volume_Call_Verb_STOP,
				   .volumes = moving.rows,
				   .volumes_count = moving.count,
				   .at_once = true };
	volume_Answer answer;
	return leader_call(j, &call, j->arena, &answer);
}

enum old_primary {
	OLD_FOLLOWS, /* it has no WAL that its successor lacks, so it becomes the standby */
	OLD_IS_KILLED,
	OLD_IS_AWAY,
};

static int install(struct volume_job *j, struct volume_watch *w, enum old_primary old)
{
	const struct volume_list both = both_of(j, w), moving = moving_of(j, w);
	const struct failover_facts none = { 0 };
	char *source = pg_successor_source(w);
	struct volume_watch seen;
	/* By rule 4, such a primary acknowledges no further commit, so its end is not awaited. */
	const bool is_fenced = old == OLD_IS_KILLED && w->record->in_sync;
	const struct volume_list awaited = is_fenced ? watch_only(w->standby) : both;
	if ((old == OLD_IS_KILLED && kill_primary(j, w) != 0) ||
	    leader_await(j, volume_Call_Verb_STOP, &awaited) != 0 ||
	    (is_left_with_commits(w) && leader_await_writers(j, &both) != 0) ||
	    check_successor(j, w, source) != 0 || pg_followers_install(j, w) != 0 ||
	    put_in_place(j, moving, job_node_of(w->standby), source) != 0)
		return j->err.code;
	/* Without that, a new standby is built. */
	const bool follows =
		old == OLD_FOLLOWS && put_in_place(j, watch_only(w->standby),
						   job_node_of(w->primary), w->primary->dir) == 0;
	if (pg_record_step(j, w, follows ? FAILOVER_BUILD : FAILOVER_FINISH, &none) != 0 ||
	    (!follows && pg_standby_stop(j, w) != 0))
		return j->err.code;
	if (follows) /* only its reservation is left, which `dcos volume list` would not show */
		(void)replace_discard(j, w->primary);
	volume_each(&moving, v) {
		/* Files that may have later writes are listed as an unused copy, until a person decides. */
		if (old == OLD_FOLLOWS && !cstr_eq(v->id, w->primary->id))
			(void)replace_discard(j, v);
		leader_say(j, "%s is now on %s", v->name, w->standby->node);
	}
	return watch_take(j, w->record->id, NULL, &seen); /* so that the leader learns it at once */
}

static int unlock(struct volume_job *j, int rc)
{
	leader_unlock(j);
	return rc != 0 ? j->err.code : 0;
}

/* The size of its dumps must not keep the database down. */
static int lock_for_failover(struct volume_job *j, struct volume_watch *w)
{
	bool has_sizes = false;
	const int rc = lock(j, w, true);
	volume_each(&w->group, v) {
		if (rc != E_NOSPACE || v->size_mb == 0 || !select_can_follow(v, w->primary))
			continue;
		leader_say(j, "%s goes on without a size: %s", v->name, j->err.text);
		v->size_mb = 0;
		has_sizes = true;
	}
	return has_sizes ? lock(j, w, true) : rc;
}

int pg_take_over(struct volume_job *j, struct volume_watch *w, struct pg_console *standby,
		 enum takeover_reason reason)
{
	/* The new log may lack commits, so it must not answer for the time before the takeover. */
	if (!w->record->in_sync || w->record->standby_run != standby->run)
		w->record->history = NULL;
	return unlock(j, lock_for_failover(j, w) || promote(j, w, standby, reason) ||
				 install(j, w, OLD_IS_KILLED));
}

int pg_resume_take_over(struct volume_job *j, struct volume_watch *w)
{
	/* After an election, an absent agent may be about to register. */
	const enum old_primary old = w->is.primary->connected ? OLD_IS_KILLED : OLD_IS_AWAY;
	return unlock(j, lock_for_failover(j, w) || install(j, w, old));
}

/* ---- planned ---- */

/* Unlike a console, this session may write into the disk's reserve. */
static int open_files(struct volume_job *j, const volume_Volume *v, struct remote_copier *out)
{
	char *source = v->dir;
	const volume_Ask open = { .verb = volume_Ask_Verb_FILES,
				  .sources = &source,
				  .sources_count = 1 };
	return remote_open(j, job_node_of(v), open, out);
}

/*
 * A shutdown waits for each sender, and one whose standby is out of reach would use up the grace
 * period. With a full socket, it also hangs in sending its last words, until it is told again.
 */
static int end_stream(struct pg_console *primary)
{
	static const char end[] = "SELECT pg_terminate_backend(pid), pg_sleep(0.2) FROM "
				  "pg_stat_replication WHERE usename = '" POSTGRES_STANDBY "';";
	return pg_console_run(primary, PG_QUICK_US, "%s\n%s", end, end);
}

/* From its end, so that a failure leaves no short file, whose last page no standby could replay. */
static int carry_segment(struct remote_copier *from, struct remote_copier *to,
			 const protect_Position *end, uint64_t lsn)
{
	char name[WAL_NAME_BYTES];
	wal_segment_name(end->timeline, lsn, end->segment_bytes, name);
	for (int64_t offset = end->segment_bytes; offset > 0;) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const char *path = arena_printf(&a, "pg_wal/%s", name);
		struct str piece;
		offset -= (int64_t)CARRIED_BYTES;
		if (remote_file_read(from, path, offset, CARRIED_BYTES, &a, &piece) != 0)
			return from->job->err.code;
		if (piece.len != CARRIED_BYTES)
			return err_set(&from->job->err, E_CORRUPT,
				       "the WAL segment %s is too short", name);
		if (remote_file_write(to, path, offset, piece, offset == 0) != 0)
			return to->job->err.code;
	}
	return 0;
}

/*
 * The agents reach the leader outside of the overlay. Without a primary_conninfo, the standby gives
 * up its silent stream and reads its own pg_wal. After a failure, its keeper sets that again.
 */
static int carry_log(struct volume_job *j, const struct volume_watch *w, struct pg_console *standby)
{
	struct remote_copier from, to;
	protect_Position end;
	if (pg_read_end(j, job_node_of(w->primary), w->primary->dir, &end) != 0 ||
	    open_files(j, w->primary, &from) != 0 || open_files(j, w->standby, &to) != 0 ||
	    pg_console_poll(j, standby, w->standby, w->is.standby->task) != 0)
		return j->err.code;
	if (!wal_is_segment_size(end.segment_bytes))
		return err_set(&j->err, E_CORRUPT, "the WAL of %s is damaged", w->primary->name);
	for (uint64_t lsn = standby->end.lsn - standby->end.lsn % end.segment_bytes; lsn < end.lsn;
	     lsn += end.segment_bytes)
		if (carry_segment(&from, &to, &end, lsn) != 0)
			return j->err.code;
	standby->told = 0;
	return pg_console_run(standby, PG_QUICK_US,
			      "ALTER SYSTEM RESET primary_conninfo;\nSELECT pg_reload_conf();");
}

static int await_standby(struct volume_job *j, const struct volume_watch *w,
			 struct pg_console *standby)
{
	protect_Position stopped;
	if (pg_read_end(j, job_node_of(w->primary), w->primary->dir, &stopped) != 0)
		return j->err.code;
	for (const int64_t end_us = time_now_us() + CATCH_UP_US; time_now_us() < end_us;
	     master_client_pause(&j->client, LOOK_US)) {
		if (pg_console_poll(j, standby, w->standby, w->is.standby->task) != 0)
			return j->err.code;
		const struct failover_end replayed = {
			standby->end.timeline, (uint64_t)json_int(standby->state, "replayed", 0)
		};
		if (standby->end.system == stopped.system &&
		    failover_may_switch(end_of(&stopped), replayed))
			return 0;
	}
	return err_set(
		&j->err, E_TIMEOUT,
		"the standby of %s has not caught up, so the database stays on %s; try again",
		w->primary->name, w->primary->node);
}

/* The keeper may have changed the record while the primary was stopping. */
static int take_again(struct volume_job *j, struct volume_watch *w)
{
	if (watch_take(j, w->record->id, NULL, w) != 0)
		return j->err.code;
	if (!w->record || !w->record->has_standby || !w->primary || !w->standby)
		return err_set(&j->err, E_CONFLICT,
			       "the standby was given up meanwhile; try again");
	return 0;
}

static int switch_locked(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
			 struct pg_console *standby, enum takeover_reason reason)
{
	const struct volume_list old = watch_only(w->primary);
	struct pg_mirror mirror;
	char *losses = NULL;
	if (pg_find_losses(primary, &losses) != 0)
		return j->err.code;
	if (losses)
		leader_say(j, "The switchover of %s loses %s", w->primary->name, losses);
	if (pg_mirror_open(j, j->arena, w, true, &mirror) != 0 ||
	    pg_mirror_pass(&mirror, false) != 0 || pg_mirror_pass(&mirror, false) != 0)
		return j->err.code;
	/*
	 * The checkpoints shorten the two shutdowns, for which clients wait. On a full disk, a
	 * checkpoint crashes the server.
	 */
	if (leader_await_images(j, &old, job_node_of(w->standby)) != 0 ||
	    (!w->is.primary->has_lacks &&
	     pg_console_run(primary, CHECKPOINT_US, "CHECKPOINT;") != 0) ||
	    pg_console_run(standby, CHECKPOINT_US, "CHECKPOINT;") != 0 ||
	    pg_copy_settings(primary, standby) != 0 ||
	    (reason == BECAUSE_CUT_OFF && end_stream(primary) != 0))
		return j->err.code;
	pg_console_close(primary);
	if (leader_await(j, volume_Call_Verb_STOP, &old) != 0 || take_again(j, w) != 0 ||
	    pg_mirror_pass(&mirror, true) != 0 ||
	    (reason == BECAUSE_CUT_OFF && carry_log(j, w, standby) != 0) ||
	    await_standby(j, w, standby) != 0 || promote(j, w, standby, reason) != 0)
		return j->err.code;
	return install(j, w, OLD_FOLLOWS);
}

int pg_switch_over(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
		   struct pg_console *standby, enum takeover_reason reason)
{
	return unlock(j, lock(j, w, false) || switch_locked(j, w, primary, standby, reason));
}

int pg_move(struct volume_job *j, const volume_Volume *v, const char *to)
{
	AUTO_CONSOLE struct pg_console primary = { 0 }, standby = { 0 };
	struct volume_watch w;
	if (watch_take(j, v->id, NULL, &w) != 0)
		return j->err.code;
	const bool is_there = w.record && w.record->has_standby && !w.record->promoted &&
			      w.primary && w.standby && !w.is.standby->leaving &&
			      (!to || cstr_eq(to, w.standby->agent_id));
	if (!is_there || pg_console_poll(j, &standby, w.standby, w.is.standby->task) != 0 ||
	    pg_console_poll(j, &primary, w.primary, w.is.primary->task) != 0 ||
	    !json_at(primary.state, arena_printf(j->arena, "senders.%s",
						 pg_standby_name(j->arena, w.record->epoch))))
		return PG_NO_STANDBY;
	leader_say(j, "Switching %s over to its standby on %s", v->name, w.standby->node);
	return pg_switch_over(j, &w, &primary, &standby, BECAUSE_COMMAND);
}
