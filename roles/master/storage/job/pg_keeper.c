/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keeper of a database's standby. Each round gathers facts, asks failover.h for one step, and
 * takes it. All that must last is in the record, so a new leader's keeper goes on where this stops.
 * Without a standby, it ends once it has put the database in order; see ../protection.c.
 */
#include <stdio.h>

#include "net/base/time.h"
#include "roles/master/storage/job/pg_stall.h"

#define AT_ONCE_US    (20 * MSEC)
#define EAGER_US      (200 * MSEC)
#define USUAL_US      SEC
#define RESTING_US    (3 * SEC)
#define EAGER_FOR_US  (30 * SEC)
#define NO_NODE_US    (5 * SEC)
#define REBUILD_US    MINUTE /* after a build that has failed */
#define RESWITCH_US   (30 * SEC)
#define STRANDED_US   HOUR   /* after a takeover; see is_stranded */
#define STALLED_US    MINUTE /* a standby that neither streams nor replays is checked after this */
#define CHECKPOINT_US MINUTE
#define NEAR_BYTES    (16 * MIB)

struct standby_keeper {
	struct volume_job *job;
	struct pg_console primary, standby;
	struct pg_stall stall;
	protect_Replica report; /* its strings are the following */
	char place[256], why[sizeof(((struct err *)0)->text)];
	struct pg_losses losses;

	/* Of this round: */
	struct volume_watch w;
	struct failover_facts facts;
	const char *obstacle; /* why no standby is wanted, or NULL */

	/* Times are monotonic. */
	int64_t settled_us; /* when nothing was last in flux */
	int64_t heard_us;   /* when the primary last lacked no confirmation */
	int64_t known_us;   /* when the standby was last not away */
	int64_t moved_us;   /* when its log last grew */
	uint64_t due_lsn, flushed_lsn, standby_lsn; /* of the previous round */
	uint64_t target_lsn;                        /* the primary's end at target_unix_us */
	int64_t target_unix_us;
	uint64_t mark_lsn, mark_epoch, mark_run;
	int64_t build_after_us, switch_after_us;
	struct err build_failure;
};

static void report(struct standby_keeper *k, protect_Replica_State state, const char *why)
{
	(void)str_put(k->place, sizeof(k->place), str_of(k->w.standby ? k->w.standby->node : ""));
	(void)snprintf(k->why, sizeof(k->why), "%s", why ? why : "");
	k->report.state = state;
	k->report.place = k->place[0] ? k->place : NULL;
	k->report.why = k->why[0] ? k->why : NULL;
}

static int take_watch(struct standby_keeper *k, struct volume_watch *out)
{
	const volume_Call call = { .replicas = &k->report, .replicas_count = 1 };
	return watch_take(k->job, k->job->operation->volume, &call, out);
}

/* ---- facts ---- */

static enum takeover_reason loss_of(const volume_Volume *v, const protect_Site *site)
{
	if (site->lost || site->gone)
		return watch_loss(site);
	return !v || v->state == volume_Volume_State_MISSING ? BECAUSE_FILES_MISSING : BECAUSE_NONE;
}

static enum takeover_reason lack_of(const protect_Site *site)
{
	static const enum takeover_reason reasons[] = {
		[protect_Supply_Kind_BYTES] = BECAUSE_NO_BYTES,
		[protect_Supply_Kind_INODES] = BECAUSE_NO_INODES,
		[protect_Supply_Kind_PROCESSES] = BECAUSE_NO_PROCESSES,
		[protect_Supply_Kind_MEMORY] = BECAUSE_NO_MEMORY,
	};
	return site->has_lacks ? reasons[site->lacks.kind] : BECAUSE_NONE;
}

static struct failover_copy ask_server(struct standby_keeper *k, struct pg_console *c,
				       const volume_Volume *v, const protect_Site *site)
{
	struct failover_copy copy = { .lost = loss_of(v, site),
				      .lacks = lack_of(site),
				      .leaving = site->leaving ? BECAUSE_DRAIN : BECAUSE_NONE };
	if (!v)
		pg_console_close(c);
	copy.answers = v && pg_console_keep(k->job, c, v, site->connected ? site->task : NULL);
	if (copy.answers) {
		copy.run = c->run;
		copy.end = (struct failover_end){ c->end.timeline, c->end.lsn };
	}
	return copy;
}

/* For a server that cannot be asked, or whose timeline it would not tell exactly. */
static void read_ends(struct standby_keeper *k)
{
	const struct volume_watch *w = &k->w;
	struct failover_facts *f = &k->facts;
	protect_Position standby = { 0 }, primary = { 0 };
	if (w->standby && w->is.standby->connected)
		(void)pg_read_end(k->job, job_node_of(w->standby), /* else it is unknown */
				  w->record->promoted ? pg_successor_source(w) : w->standby->dir,
				  &standby);
	f->standby.end = (struct failover_end){ standby.timeline, standby.lsn };
	if (f->primary.answers || f->primary.lost || !f->connected)
		return;
	const int rc = pg_read_end(k->job, job_node_of(w->primary), w->primary->dir, &primary);
	f->primary.end = (struct failover_end){ primary.timeline, primary.lsn };
	if (rc == E_NOTFOUND)
		f->primary.lost = BECAUSE_FILES_MISSING;
	else if (rc == E_CORRUPT ||
		 (rc == 0 && standby.system != 0 && standby.system != primary.system))
		f->primary.lost = BECAUSE_FILES_UNUSABLE;
}

static void note_stream(struct standby_keeper *k, int64_t now_us)
{
	struct failover_facts *f = &k->facts;
	yyjson_val *sender = yyjson_obj_get(json_at(k->primary.state, "senders"),
					    pg_standby_name(k->job->arena, k->w.record->epoch));
	const uint64_t flushed = (uint64_t)json_int(sender, "flushed", 0);
	f->waits_for = pg_waits_for(&k->primary);
	f->streams = json_bool(sender, "streams", false);
	f->confirms = json_bool(sender, "confirms", false);
	f->near = f->streams &&
		  f->primary.end.lsn < (uint64_t)json_int(sender, "replayed", 0) + NEAR_BYTES;
	if (f->waits_for == 0 ||
	    (f->streams && (flushed >= k->due_lsn || flushed > k->flushed_lsn)))
		k->heard_us = now_us;
	k->due_lsn = f->primary.end.lsn;
	k->flushed_lsn = flushed;
	if (flushed < k->target_lsn)
		return;
	k->report.as_of_us = flushed >= k->due_lsn ? time_unix_us() : k->target_unix_us;
	k->target_lsn = k->due_lsn;
	k->target_unix_us = time_unix_us();
}

static bool is_useless(struct standby_keeper *k, int64_t now_us)
{
	const struct volume_watch *w = &k->w;
	const struct failover_facts *f = &k->facts;
	const uint64_t kept_lsn = pg_slot_lsn(&k->primary, POSTGRES_STANDBY);
	if (!f->standby.answers || f->streams || f->standby.end.lsn != k->standby_lsn)
		k->moved_us = now_us;
	k->standby_lsn = f->standby.end.lsn;
	return !w->standby || w->is.standby->gone ||
	       w->standby->state == volume_Volume_State_MISSING ||
	       cstr_eq(w->standby->agent_id, w->primary->agent_id) ||
	       (f->standby.answers && k->standby.end.system != k->primary.end.system) ||
	       (pg_has_slot(&k->primary, POSTGRES_STANDBY) && kept_lsn == 0) ||
	       (now_us - k->moved_us > STALLED_US && f->standby.end.lsn < kept_lsn);
}

static void note_wishes(struct standby_keeper *k)
{
	const protect_Record *r = k->w.record;
	k->obstacle = pg_obstacle(&k->primary);
	if (!k->obstacle)
		k->obstacle = pg_standby_obstacle(k->job, &k->w, &k->primary);
	k->facts.wants_standby = !r->ending && !r->no_standby && !k->obstacle;
	k->facts.wants_sync = !pg_sync_obstacle(&k->w, &k->primary);
}

static void gather(struct standby_keeper *k)
{
	const struct volume_watch *w = &k->w;
	const protect_Record *r = w->record;
	struct failover_facts *f = &k->facts;
	*f = (struct failover_facts){ .connected = w->is.primary->connected,
				      .admitted = w->is.admitted,
				      .locked = w->is.locked,
				      .moved = cstr_eq(r->successor, w->primary->agent_id) };
	k->obstacle = NULL;
	f->standby = ask_server(k, &k->standby, r->has_standby ? w->standby : NULL, w->is.standby);
	f->primary = ask_server(k, &k->primary, w->primary, w->is.primary);
	if (w->is.update == protect_Watch_Update_STANDBY_FIRST)
		f->standby.leaving = BECAUSE_UPDATE;
	if (w->is.update == protect_Watch_Update_SWITCHOVER)
		f->primary.leaving = BECAUSE_UPDATE;
	f->switch_failed = time_now_us() < k->switch_after_us;
	if (f->switch_failed)
		f->primary.leaving = BECAUSE_NONE;
	if (!f->primary.lost && w->is.app_fails && f->admitted && !f->primary.answers)
		f->primary.lost = BECAUSE_CRASHES;
	pg_stall_gather(k->job, &k->stall, w, &k->primary, f);
	const bool is_gated = r->has_standby && !f->admitted && !f->primary.answers &&
			      !f->primary.lost && f->connected;
	if (is_gated || (r->promoted && !f->locked && !f->moved))
		read_ends(k);

	const int64_t now_us = time_now_us();
	if (f->primary.answers) {
		note_stream(k, now_us);
		note_wishes(k);
		f->standby_useless = r->has_standby && is_useless(k, now_us);
	} else {
		k->heard_us = now_us;
		pg_lockout_gather(k->job, w, &k->primary, f);
	}
	const bool should_leave = w->is.standby->leaving || (f->standby.lacks && w->is.agents > 2);
	const bool is_there =
		is_gated ? f->standby.end.timeline != 0 : w->is.standby->connected && !should_leave;
	f->standby_stays = f->standby.leaving && k->w.is.agents <= 2;
	if (is_there || !r->has_standby || !f->connected)
		k->known_us = now_us;
	f->silent_us = now_us - k->heard_us;
	k->stall.commits_wait = f->silent_us > 0;
	f->away_us = now_us - k->known_us;
	if (f->standby.answers && k->mark_epoch == r->epoch && k->mark_run == f->standby.run) {
		f->mark_lsn = k->mark_lsn;
		f->replayed_lsn = (uint64_t)json_int(k->standby.state, "replayed", 0);
	}
}

/* ---- steps ---- */

static int build(struct standby_keeper *k)
{
	struct volume_job *j = k->job;
	struct volume_watch *w = &k->w, seen;
	const struct volume_list primary = watch_only(w->primary);
	struct job_node node;
	if (w->standby || time_now_us() < k->build_after_us ||
	    cstr_eq(pg_setting(&k->primary, "max_slot_wal_keep_size"), "-1"))
		return 0;
	/* If this round has removed a returned primary, that has ended the console's session. */
	if (!pg_console_keep(j, &k->primary, w->primary, w->is.primary->task))
		return 0;
	k->build_after_us = time_now_us() + NO_NODE_US;
	int rc = leader_choose(j, &primary, NULL, false, &node);
	if (rc == 0) {
		report(k, protect_Replica_State_STARTING,
		       arena_printf(j->arena, "the database is being copied to %s", node.name));
		k->report.as_of_us = 0;
		j->outdated = false;
		/* The copy must be of the server that runs now. */
		rc = take_watch(k, &seen) || pg_standby_build(j, w, &k->primary, node);
		pg_console_close(&k->primary);
		rc = rc || pg_console_poll(j, &k->primary, w->primary, w->is.primary->task) ||
		     take_watch(k, &seen);
		if (rc == 0 && seen.record && seen.record->epoch == w->record->epoch)
			rc = pg_record_step(j, &seen, FAILOVER_BUILD, &k->facts);
		if (j->outdated) /* the log's keeper has merely written first */
			rc = 0;
		k->build_after_us = rc != 0 ? time_now_us() + REBUILD_US : 0;
	}
	k->build_failure = rc != 0 ? j->err : (struct err){ 0 };
	return 0;
}

/*
 * Commits begin to wait when the checkpointer has read the setting, which it does before it takes
 * a new request. All commits that have not waited are in the log by the end of that checkpoint.
 */
static int mark(struct standby_keeper *k)
{
	if (pg_console_run(&k->primary, CHECKPOINT_US, "CHECKPOINT;") != 0 ||
	    pg_console_poll(k->job, &k->primary, k->w.primary, k->w.is.primary->task) != 0)
		return k->job->err.code;
	k->heard_us = time_now_us();
	k->mark_lsn = k->primary.end.lsn;
	k->mark_epoch = k->w.record->epoch;
	k->mark_run = k->facts.standby.run;
	return 0;
}

static int take_step(struct standby_keeper *k, enum failover_step step, enum takeover_reason reason)
{
	static const char *const recorded[] = {
		[FAILOVER_SYNC] = "is in sync",
		[FAILOVER_UNSYNC] = "is not in sync, so commits do not wait for it",
		[FAILOVER_DROP] = "is given up",
		[FAILOVER_FINISH] = "has taken over",
	};
	struct volume_job *j = k->job;
	struct volume_watch *w = &k->w;
	volume_Answer answer;
	switch (step) {
	case FAILOVER_WAIT:
	case FAILOVER_ASK:
	case FAILOVER_DISTRUST:
		return 0;
	case FAILOVER_ADMIT:
		return leader_call(
			j, &(volume_Call){ .verb = volume_Call_Verb_ADMIT, .text = w->record->id },
			j->arena, &answer);
	case FAILOVER_BUILD:
		return build(k);
	case FAILOVER_DEMAND:
		return pg_demand(&k->primary, w->record->epoch);
	case FAILOVER_RELEASE:
		if (k->facts.locked_out)
			return pg_lockout_release(j, w, w->record->epoch);
		return pg_release(&k->primary, w->record->epoch + !w->record->has_standby);
	case FAILOVER_MARK:
		return mark(k);
	case FAILOVER_PROMOTE:
		leader_say(j, "%s fails over, as %s", w->record->name, reason_words(reason));
		return pg_take_over(j, w, &k->standby, reason);
	case FAILOVER_INSTALL:
		return pg_resume_take_over(j, w);
	case FAILOVER_SWITCH:
		leader_say(j, "%s switches over, as %s", w->record->name, reason_words(reason));
		return pg_switch_over(j, w, &k->primary, &k->standby, reason);
	case FAILOVER_SYNC:
	case FAILOVER_UNSYNC:
	case FAILOVER_DROP:
	case FAILOVER_FINISH:
		if (pg_record_step(j, w, step, &k->facts) != 0)
			return j->err.code;
		leader_say(j, "The standby of %s %s", w->record->name, recorded[step]);
	}
	return 0;
}

/* ---- upkeep ---- */

static int remove_standby(struct standby_keeper *k)
{
	struct volume_job *j = k->job;
	volume_Volume *v = k->w.standby;
	const struct volume_list one = watch_only(v);
	const bool failed = pg_standby_stop(j, &k->w) ||
			    leader_order(j, volume_Call_Verb_LOCK, &one, NULL) ||
			    leader_await(j, volume_Call_Verb_STOP, &one) ||
			    leader_order(j, volume_Call_Verb_COMMIT, &one, NULL) ||
			    (v->state != volume_Volume_State_UNREACHABLE && replace_discard(j, v));
	leader_unlock(j);
	return failed ? j->err.code : 0;
}

static bool unretire(protect_Record *r, const char *agent_id)
{
	for (size_t i = 0; i < r->retired_count; i++) {
		if (cstr_eq(r->retired[i], agent_id)) {
			r->retired[i] = r->retired[--r->retired_count];
			return true;
		}
	}
	return false;
}

/* Old primaries and given-up standbys go to the trash once their nodes are back. */
static int remove_strays(struct standby_keeper *k)
{
	struct volume_job *j = k->job;
	struct volume_watch *w = &k->w;
	if (unretire(w->record, w->primary->agent_id))
		return watch_store(j, w->record->id, w);
	volume_each(&w->kin, v) {
		const struct volume_list one = watch_only(v);
		const bool was_primary = cstr_eq(v->dir, w->primary->dir);
		if (v->state != volume_Volume_State_UNKNOWN ||
		    (was_primary && !unretire(w->record, v->agent_id)))
			continue;
		const bool failed = leader_order(j, volume_Call_Verb_LOCK, &one, NULL) ||
				    leader_order(j, volume_Call_Verb_DISCARD, &one, NULL);
		leader_unlock(j);
		return !failed && was_primary ? watch_store(j, w->record->id, w) : 0;
	}
	return 0;
}

/* A standby may take over on a node that is being drained, where the app cannot start. */
static bool is_stranded(const struct standby_keeper *k)
{
	const struct volume_watch *w = &k->w;
	const protect_Record *r = w->record;
	if (r->has_standby || r->no_standby || r->ending || r->takeovers_count == 0)
		return false;
	return k->facts.primary.leaving == BECAUSE_DRAIN && k->facts.connected && !w->is.locked &&
	       w->is.app_wanted && !w->is.primary->task &&
	       time_unix_us() - r->takeovers[r->takeovers_count - 1].unix_us < STRANDED_US;
}

static int leave_drained_node(struct standby_keeper *k)
{
	if (leader_list(k->job) == 0 && move_volume(k->job) == 0)
		return 0;
	k->switch_after_us = time_now_us() + RESWITCH_US;
	return k->job->err.code;
}

static int keep_up(struct standby_keeper *k)
{
	struct volume_job *j = k->job;
	const struct volume_watch *w = &k->w;
	const protect_Record *r = w->record;
	if (r->promoted)
		return 0;
	if (!r->has_standby && w->standby)
		return remove_standby(k);
	if (is_stranded(k))
		return leave_drained_node(k);
	if (r->has_standby && w->primary->users_count == 0 && pg_standby_stop(j, w) != 0)
		return j->err.code;
	if (k->facts.primary.answers) {
		k->report.losses = r->has_standby ? pg_losses_keep(&k->losses, &k->primary) : NULL;
		/* A full disk takes no setting, which says nothing about the standby. */
		const bool takes_settings = !r->ending && !k->facts.primary.lacks;
		if ((takes_settings && pg_limit_slots(w, &k->primary) != 0) ||
		    (w->is.schedule_us == 0 && pg_slot_drop(&k->primary, POSTGRES_LOG_SLOT) != 0))
			return j->err.code;
		const int rc =
			r->has_standby
				? pg_standby_connect(j, &k->w, &k->primary,
						     k->facts.standby.answers ? &k->standby : NULL)
				: pg_slot_drop(&k->primary, POSTGRES_STANDBY);
		if (rc != 0)
			return rc;
	}
	return w->is.locked ? 0 : remove_strays(k);
}

/* ---- reporting ---- */

static void report_without_standby(struct standby_keeper *k)
{
	const struct volume_watch *w = &k->w;
	k->report.as_of_us = 0;
	if (w->record->no_standby || w->record->ending || w->is.agents < 2)
		report(k, protect_Replica_State_UNWANTED, NULL);
	else if (k->obstacle || k->build_failure.code != 0)
		report(k, protect_Replica_State_TROUBLED,
		       k->obstacle ? k->obstacle : k->build_failure.text);
	else
		report(k, protect_Replica_State_STARTING, "there is no standby yet");
}

static void report_without_stream(struct standby_keeper *k)
{
	const struct volume_watch *w = &k->w;
	struct arena *a = k->job->arena;
	const char *why = "the standby's server does not answer";
	/* A large standby replays for minutes before it answers. One that crashes ends at once. */
	const bool replays = k->standby.failure.code == E_BUSY &&
			     k->standby.failing_since_us != 0 &&
			     time_now_us() - k->standby.failing_since_us > RESTING_US;
	if (k->facts.standby.answers ? time_now_us() - k->moved_us < RESTING_US : replays) {
		report(k, protect_Replica_State_STARTING, "the standby is catching up");
		return;
	}
	if (k->facts.standby.lacks)
		why = reason_words(k->facts.standby.lacks);
	else if (k->facts.standby.answers)
		why = arena_printf(
			a, "the standby does not receive the log; see `dcos task log %s stderr`",
			w->is.standby->task);
	else if (w->is.standby->connected)
		why = arena_printf(a, "the standby does not run; see `dcos explain %s`",
				   w->record->standby_app);
	report(k, protect_Replica_State_TROUBLED, why);
}

static void report_standby(struct standby_keeper *k, struct failover_decision d)
{
	const struct volume_watch *w = &k->w;
	const struct failover_facts *f = &k->facts;
	struct arena *a = k->job->arena;
	/* Just after a takeover, the database is about to serve, and has no standby. */
	const bool is_stopped = !w->is.primary->task && f->connected && !f->primary.answers &&
				(w->record->has_standby || !w->is.app_wanted);
	/* A new standby mends neither the primary's machine nor the way to it. */
	const bool is_hindered = f->primary.lacks || pg_stall_hinders_standby(&k->stall);
	k->report.primary_silent = f->unresponsive || (is_hindered && d.step != FAILOVER_ASK);
	if (d.step == FAILOVER_ASK)
		report(k, protect_Replica_State_UNDECIDED,
		       arena_printf(a, "%s%s%s", reason_words(d.reason), d.obstacle ? ", and " : "",
				    reason_words(d.obstacle)));
	else if (!w->is.app && w->primary->users_count > 0)
		report(k, protect_Replica_State_TROUBLED,
		       "several services or instances use the volume; leave it to one");
	else if (is_stopped && !w->record->no_standby && w->is.agents > 1)
		report(k, protect_Replica_State_IDLE, NULL);
	else if (!w->record->has_standby)
		report_without_standby(k);
	else if (!f->primary.answers)
		report(k, protect_Replica_State_TROUBLED,
		       arena_printf(a, "the database does not answer: %s",
				    k->primary.failure.text));
	else if (pg_stall_refusal(&k->stall))
		report(k, protect_Replica_State_TROUBLED,
		       arena_printf(a, "the database takes no new connection from its standby: %s",
				    pg_stall_refusal(&k->stall)));
	else if (w->is.update != protect_Watch_Update_NO_UPDATE)
		report(k, protect_Replica_State_STARTING, "the standby gets the new image first");
	else if (f->standby_stays && !f->streams)
		report(k, protect_Replica_State_TROUBLED, "its server is drained");
	else if (f->standby.leaving && (!f->streams || !f->standby.answers))
		report(k, protect_Replica_State_TROUBLED,
		       "its server is drained; after five minutes another server gets a new "
		       "standby");
	else if (!f->streams || !f->standby.answers)
		report_without_stream(k);
	else if (w->record->in_sync && w->record->standby_run == f->standby.run)
		report(k, protect_Replica_State_IN_SYNC, NULL);
	else if (f->wants_sync && f->standby.leaving)
		report(k, protect_Replica_State_STARTING, "its server is being drained");
	else if (f->wants_sync)
		report(k, protect_Replica_State_STARTING, "the standby is catching up");
	else
		report(k, protect_Replica_State_FOLLOWING, pg_sync_obstacle(w, &k->primary));
}

/* ---- the rounds ---- */

/* Roles that were recorded before the masters were restored may be out of date. */
static bool amend_record(struct standby_keeper *k)
{
	struct volume_watch *w = &k->w;
	protect_Record *r = w->record;
	const struct failover_facts none = { 0 };
	if (r->recovered_us != k->job->recovered_us)
		r->trial_job = NULL; /* `protect` makes its base backup before it succeeds */
	if (!r->ending && (!w->primary || (r->trial_job && !w->is.trial_goes_on))) {
		r->ending = true;
	} else if (r->recovered_us != k->job->recovered_us) {
		r->recovered_us = k->job->recovered_us;
		r->retired_count = 0;
		r->history = NULL;
		watch_apply(k->job->arena, r, FAILOVER_DISTRUST, &none);
	} else if (!w->primary && r->has_standby) {
		watch_apply(k->job->arena, r, FAILOVER_DROP, &none);
	} else {
		return false;
	}
	(void)watch_store(k->job, r->id, w); /* else the next round tries again */
	return true;
}

static int64_t end_protection(struct standby_keeper *k)
{
	struct volume_watch *w = &k->w;
	const char *id = w->record->id;
	if (w->standby) {
		(void)remove_standby(k); /* likewise */
		return EAGER_US;
	}
	if (w->is.keeps_log) /* it would create its slot again */
		return EAGER_US;
	if (pg_standby_stop(k->job, w) != 0 || (w->primary && pg_undo(w, &k->primary) != 0))
		return USUAL_US;
	w->record = NULL;
	return watch_store(k->job, id, w) == 0 ? 0 : USUAL_US;
}

/* Call after a round that took no step. The log's keeper goes on limiting the slots. */
static bool may_rest(const struct standby_keeper *k)
{
	const struct volume_watch *w = &k->w;
	const protect_Record *r = w->record;
	const bool is_settled = k->facts.primary.answers
					? !pg_has_slot(&k->primary, POSTGRES_STANDBY)
					: !w->is.app_wanted;
	return k->report.state == protect_Replica_State_UNWANTED && is_settled && !w->standby &&
	       w->is.keeps_log && w->is.schedule_us != 0 && !w->is.locked && !r->ending &&
	       !r->trial_job && r->retired_count == 0;
}

static int64_t rest(struct standby_keeper *k)
{
	const volume_Call call = { .replicas = &k->report, .replicas_count = 1, .rests = true };
	(void)watch_take(k->job, k->w.record->id, &call, &k->w); /* else it is started again */
	return 0;
}

static int64_t pause_after(struct standby_keeper *k, enum failover_step step)
{
	const int64_t now_us = time_now_us();
	const protect_Replica_State state = k->report.state;
	if (state == protect_Replica_State_IN_SYNC || state == protect_Replica_State_FOLLOWING ||
	    state == protect_Replica_State_UNWANTED) {
		k->settled_us = now_us;
		if (step == FAILOVER_WAIT || step == FAILOVER_BUILD)
			return state == protect_Replica_State_UNWANTED ? RESTING_US : USUAL_US;
	}
	if (step != FAILOVER_WAIT && step != FAILOVER_ASK && step != FAILOVER_BUILD) {
		k->settled_us = now_us;
		return AT_ONCE_US;
	}
	return now_us - k->settled_us < EAGER_FOR_US ? EAGER_US : USUAL_US;
}

static int64_t keeper_round(void *keeper)
{
	struct standby_keeper *k = keeper;
	struct volume_job *j = k->job;
	if (take_watch(k, &k->w) != 0 || !k->w.record)
		return 0;
	if (amend_record(k))
		return EAGER_US;
	if (!k->w.primary)
		return end_protection(k);
	gather(k);
	if (k->w.record->ending && !k->w.record->has_standby && k->facts.primary.answers)
		return end_protection(k);

	const struct failover_record roles = watch_roles(k->w.record);
	const struct failover_decision decision = failover_decide(&roles, &k->facts);
	const enum failover_step step = decision.step;
	const bool idles = step == FAILOVER_WAIT || step == FAILOVER_ASK || step == FAILOVER_BUILD;
	report_standby(k, decision);
	if ((idles && keep_up(k) != 0) || take_step(k, step, decision.reason) != 0) {
		report(k, protect_Replica_State_TROUBLED, j->err.text);
		if (step == FAILOVER_SWITCH) {
			k->switch_after_us = time_now_us() + RESWITCH_US;
			leader_say(j, "The switchover has failed: %s", k->why);
		}
		return pause_after(k, FAILOVER_WAIT);
	}
	return step == FAILOVER_WAIT && may_rest(k) ? rest(k) : pause_after(k, step);
}

int pg_keep_standby(struct volume_job *j)
{
	const int64_t now_us = time_now_us();
	struct standby_keeper k = { .job = j,
				    .settled_us = now_us,
				    .heard_us = now_us,
				    .known_us = now_us,
				    .moved_us = now_us };
	const int rc = watch_keep(j, keeper_round, &k);
	pg_console_close(&k.primary);
	pg_console_close(&k.standby);
	return rc;
}
