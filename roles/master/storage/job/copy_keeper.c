/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The keeper of a second copy. It alone works on the copy, so a takeover never meets a round. All that
 * the next keeper needs is in the record and on the two disks.
 */
#include "net/base/time.h"
#include "roles/master/storage/job/second_copy.h"

#define LOOK_US        (500 * MSEC)
#define AT_ONCE_US     1
#define RETRY_US       (2 * SEC)
#define RETRY_MAX_US   MINUTE
#define RESTART_MAX_US HOUR
#define SERVING_US     MINUTE /* a restart waits this long for a deployment to end */
#define PULL_ROUNDS    60
#define COMPARE_US     (15 * SEC) /* users wait this long for a copy that may be ahead */
#define SNAPSHOT_US    (10 * SEC) /* between two that are kept */
#define FROZEN_PART    20         /* of the time, at most */

struct copy_backoff {
	int64_t pause_us, until_us;
};

struct copy_keeper {
	struct volume_job *job;
	struct copy_link link;
	struct copy_backoff rounds, restarts;
	int64_t due_us, present_us, settled_us; /* present: the copy's node */
	struct err failure, restart_failure;
	int64_t snapshot_slot,
		snapshots_us; /* the last that was ordered; how far they reach back */
	bool ending;
};

/* ---- the record ---- */

static bool has_members(const protect_Record *r, const struct volume_list *group)
{
	for (size_t i = 0; i < group->count && r->members_count == group->count; i++)
		if (!cstr_eq(r->members[i].id, group->rows[i].id))
			return false;
	return r->members_count == group->count;
}

/* A service has joined two protected groups. The record that fails over, or the first, takes both. */
static const char *yields_to(const protect_Record *r, const struct volume_list *group)
{
	volume_each(group, v)
		if (v->copy_id &&
		    (v->failover != r->failover ? v->failover : strcmp(v->copy_id, r->id) < 0))
			return v->copy_id;
	return NULL;
}

static void inherit_log(protect_Record *r, const void *yielding)
{
	const protect_Record *from = yielding;
	if (r->database)
		return;
	r->database = from->database;
	r->history = from->history;
	r->based_history = from->based_history;
	r->limits_slots = from->limits_slots;
	r->marks_limit = from->marks_limit;
}

/* Follows the services' mounts. Returns whether the record has changed. */
static bool regroup(struct volume_job *j, struct volume_watch *w)
{
	struct arena *a = j->arena;
	protect_Record *r = w->record;
	bool grows = false;
	if (r->successor || r->ending || has_members(r, &w->group) ||
	    !copy_is_readable(&w->group) || copy_obstacle(a, &w->group))
		return false;
	const char *heir = yields_to(r, &w->group);
	if (heir) {
		if (r->database && watch_change(j, heir, inherit_log, r) != 0)
			return false;
		w->record = NULL;
		return true;
	}
	volume_each(&w->group, v) {
		if (v->copy_id && !cstr_eq(v->copy_id, r->id))
			return false;
		grows |= !v->copy_id;
	}
	watch_set_members(a, r, &w->group);
	r->leased &= !grows;
	return true;
}

static bool tidy_record(struct volume_job *j, struct volume_watch *w)
{
	protect_Record *r = w->record;
	if (w->group.count == 0) {
		w->record = NULL;
	} else if (r->trial_job && !w->is.trial_goes_on && !r->ending) {
		r->ending = true;
		r->failover = r->leased = false;
	} else if (r->wish && !w->is.wish_goes_on) {
		r->wish = NULL;
	} else if (r->database &&
		   select_matching(j->arena, &w->group, r->database, NULL).count == 0) {
		r->database = r->history = NULL;
	} else {
		return regroup(j, w);
	}
	return true;
}

/* ---- facts ---- */

static void gather_volumes(struct copy_keeper *k, const struct volume_watch *w,
			   struct copy_facts *f)
{
	const protect_Record *r = w->record;
	f->volumes.connected = w->is.primary->connected;
	f->volumes.leaving = w->is.primary->leaving;
	f->volumes.ready = f->volumes.connected && copy_is_readable(&w->group) &&
			   (f->claimed || has_members(r, &w->group));
	f->volumes.unsettled =
		r->failover != r->leased || (copy_has_snapshots(r) && !copy_is_pooled(&w->group));
	f->volumes.all_moved = true;
	volume_each(&w->group, v) {
		f->volumes.some_moved |= cstr_eq(v->agent_id, r->copy_agent);
		f->volumes.all_moved &= cstr_eq(v->agent_id, r->copy_agent);
	}
	if (!f->volumes.unsettled || !f->volumes.ready || f->locked)
		k->settled_us = time_now_us();
	else if (!r->trial_job && !r->ending && time_now_us() - k->settled_us < SERVING_US)
		f->may_restart &= leader_await_serving(k->job, &w->group, 0) == 0;
}

static void gather_copy(struct copy_keeper *k, const struct volume_watch *w, struct copy_facts *f)
{
	const protect_Record *r = w->record;
	const protect_Site *site = w->is.standby;
	struct copy_link *l = &k->link;
	f->copy.placed = r->copy_agent && !site->gone && !f->volumes.all_moved;
	f->copy.wanted = !r->no_standby && (f->copy.placed || w->is.agents > 1);
	f->copy.leaving = site->leaving;
	if (!f->copy.placed)
		copy_link_fini(l);
	if (!site->connected || !f->volumes.ready || !w->is.admitted || l->epoch != r->epoch)
		copy_link_close(l);
	f->copy.connected = f->copy.placed && site->connected &&
			    (l->sessions || copy_link_look(k->job, l, w) == 0);
	if (f->copy.connected && !site->leaving)
		k->present_us = time_now_us();
	f->copy.away_us = time_now_us() - k->present_us;
	f->copy.ahead = r->ahead || (f->copy.connected && l->ahead && !f->claimed);
	if (!f->copy.connected || !l->head)
		return;
	f->copy.whole = !copy_lacks(l->head, &w->group);
	f->copy.current = l->head->epoch == r->epoch;
	f->copy.age_us = time_unix_us() - l->head->unix_us;
}

static struct copy_facts gather(struct copy_keeper *k, const struct volume_watch *w)
{
	const protect_Record *r = w->record;
	struct copy_facts f = { .ending = r->ending,
				.leased = r->leased,
				.claimed = r->successor != NULL,
				.locked = w->is.locked,
				.held = w->is.held,
				.failing = k->failure.code != 0 || k->restarts.pause_us != 0,
				.may_restart = time_now_us() >= k->restarts.until_us,
				.unleased_us = w->is.unleased_us };
	if (r->wish && !r->wish->refusal)
		f.wish = r->wish->accepts_loss ? WISH_AT_A_LOSS : WISH_LOSSLESS;
	f.may_restart &= !(r->ending && r->database); /* the keeper of its log ends first */
	gather_volumes(k, w, &f);
	gather_copy(k, w, &f);
	f.is_due = time_now_us() >= (k->link.sessions ? k->due_us : k->rounds.until_us);
	return f;
}

/* ---- the report ---- */

static const char *trouble_of(struct copy_keeper *k, const struct volume_watch *w,
			      const struct copy_facts *f)
{
	struct arena *a = k->job->arena;
	if (f->claimed && k->failure.code != 0)
		return k->failure.text;
	if (f->copy.ahead)
		return arena_printf(a, "the disk of %s has gone back in time", w->is.primary->node);
	if (!f->volumes.connected)
		return arena_printf(a, "%s does not answer", w->is.primary->node);
	if (f->ending && w->record->database)
		return "the database must run for its settings to be taken back; start it, and the "
		       "protection ends by itself";
	if (f->ending)
		return k->restarts.pause_us != 0 ? k->restart_failure.text : NULL;
	if (!f->volumes.ready)
		return copy_obstacle(a, &w->group)
			       ? copy_obstacle(a, &w->group)
			       : "the volumes are missing, or not on one server";
	if (f->copy.placed && !f->copy.connected)
		return arena_printf(a, "%s does not answer", w->is.standby->node);
	if (k->restarts.pause_us != 0)
		return k->restart_failure.text;
	const struct err *last = k->failure.code != 0 ? &k->failure : &k->link.omission;
	return last->code != 0 && f->copy.wanted ? last->text : NULL;
}

static int report(struct copy_keeper *k, const struct volume_watch *w, const struct copy_facts *f,
		  enum copy_step step)
{
	const protect_Instant *head = k->link.head;
	protect_Replica r = { .place = f->copy.placed ? w->is.standby->node : NULL,
			      .as_of_us = head && !copy_lacks(head, &w->group) ? head->unix_us : 0,
			      .snapshots_us = k->snapshots_us,
			      .why = (char *)trouble_of(k, w, f) };
	struct volume_watch unused;
	if (r.why)
		r.state = step == COPY_ASK ? protect_Replica_State_UNDECIDED
					   : protect_Replica_State_TROUBLED;
	else if (f->volumes.unsettled || f->claimed)
		r.state = protect_Replica_State_STARTING;
	else if (!f->copy.wanted)
		r.state = protect_Replica_State_UNWANTED;
	else if (f->copy.whole && f->copy.current)
		r.state = protect_Replica_State_FOLLOWING;
	return watch_take(k->job, w->record->id,
			  &(volume_Call){ .replicas = &r, .replicas_count = 1 }, &unused);
}

/* ---- steps ---- */

/* After their agent was away, the users start only once the disks have been compared. */
static int admit(struct volume_job *j, struct volume_watch *w, const struct copy_facts *f)
{
	const volume_Call call = { .verb = volume_Call_Verb_ADMIT, .text = w->record->id };
	volume_Answer answer;
	if (f->copy.ahead && !w->record->ahead) {
		w->record->ahead = true;
		return watch_store(j, w->record->id, w);
	}
	const bool waits = f->copy.placed && !f->copy.connected && f->copy.away_us < COMPARE_US;
	/* The disks are compared only once the volumes are there, which a late mount delays. */
	const bool is_missing = f->copy.placed && !copy_is_readable(&w->group);
	return w->is.admitted || waits || is_missing ? 0 : leader_call(j, &call, j->arena, &answer);
}

static int place_copy(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	struct job_node node = { 0 };
	int64_t bytes = 0;
	volume_each(&w->group, v)
		bytes += v->used_bytes;
	if (!w->record->no_standby && copy_choose(j, w->record, &w->group, bytes, &node) != 0)
		return j->err.code;
	copy_link_fini(l);
	w->record->epoch++; /* that node may have an earlier copy */
	w->record->copy_agent = node.agent_id;
	return watch_store(j, w->record->id, w);
}

/* The images are pulled ahead, so that a takeover waits for no registry. */
static int send_round(struct volume_job *j, struct copy_link *l, struct volume_watch *w)
{
	if (!l->head || l->head->serial % PULL_ROUNDS == 0)
		(void)leader_order(j, volume_Call_Verb_PULL, &w->group, w->record->copy_agent);
	return copy_link_round(j, l, w, COPY_ROUND_USUAL);
}

static int find_refusal(struct volume_job *j, struct copy_link *l UNUSED,
			struct volume_watch *w UNUSED)
{
	return err_set(&j->err, E_CONFLICT,
		       "the volumes or their copy cannot be read now; see `dcos status`");
}

static void refuse_wish(protect_Record *r, const void *text)
{
	if (r->wish)
		r->wish->refusal = (char *)text;
}

/* clang-format off */
static const struct {
	copy_step_fn *fn;
	bool restarts; /* users that run */
} steps[] = {
	[COPY_SETTLE]   = { copy_settle,   true },
	[COPY_PLACE]    = { place_copy,    false },
	[COPY_SEND]     = { send_round,    false },
	[COPY_SWITCH]   = { copy_switch,   true },
	[COPY_CLAIM]    = { copy_claim,    false },
	[COPY_FINISH]   = { copy_finish,   false },
	[COPY_UNCLAIM]  = { copy_unclaim,  false },
	[COPY_REFUSE]   = { find_refusal,  false },
	[COPY_DISSOLVE] = { copy_dissolve, true },
};
/* clang-format on */

static void back_off(struct copy_backoff *b, bool failed, int64_t most_us)
{
	b->pause_us = failed ? MIN(MAX(2 * b->pause_us, (int64_t)RETRY_US), most_us) : 0;
	b->until_us = time_now_us() + b->pause_us;
}

static int64_t take_step(struct copy_keeper *k, struct volume_watch *w, const struct copy_facts *f,
			 enum copy_step step)
{
	struct volume_job *j = k->job;
	const protect_Record *r = w->record;
	const int64_t begun_us = time_now_us();
	struct err *failure = steps[step].restarts ? &k->restart_failure : &k->failure;
	const bool failed = steps[step].fn(j, &k->link, w) != 0;
	if (failed && failure->code != j->err.code)
		leader_say(j, "The copy of %s waits: %s", r->name, j->err.text);
	*failure = failed ? j->err : (struct err){ 0 };
	if (failed && f->wish != WISH_NONE)
		(void)watch_change(j, r->id, refuse_wish,
				   failure->text); /* or the step is repeated */
	if (steps[step].restarts)
		back_off(&k->restarts, failed, RESTART_MAX_US);
	else
		back_off(&k->rounds, failed && step == COPY_SEND, RETRY_MAX_US);
	if (step == COPY_PLACE) /* without a better node, the copy stays where it is */
		k->present_us = time_now_us();
	if (step == COPY_SEND)
		k->due_us = begun_us + MAX((int64_t)(copy_has_snapshots(r) ? COPY_SNAPSHOTS_US
									   : COPY_COPIER_US),
					   FROZEN_PART * k->link.frozen_us);
	return failed ? RETRY_US : AT_ONCE_US;
}

/*
 * By the wall clock, so that all groups have snapshots of the same moments. Without btrfs, the copy's
 * node has them, and only answers how far they reach.
 */
static void order_snapshot(struct copy_keeper *k, const struct volume_watch *w,
			   const struct copy_facts *f)
{
	const int64_t slot = time_unix_us() / SNAPSHOT_US;
	struct remote_copier taken;
	const bool has_btrfs = copy_has_snapshots(w->record);
	if (!has_btrfs && !f->copy.connected)
		k->snapshots_us = 0;
	if (slot == k->snapshot_slot || !f->volumes.ready || f->claimed || f->copy.ahead ||
	    f->ending || f->held || !(has_btrfs ? copy_is_pooled(&w->group) : f->copy.connected))
		return;
	volume_Ask ask = copy_ask(k->job->arena, volume_Ask_Verb_SNAPSHOT, w->record, &w->group);
	ask.patience_us = RETRY_US;
	k->snapshot_slot = slot;
	const struct job_node node = has_btrfs ? job_node_of(w->group.rows) : copy_node(w);
	if (remote_open(k->job, node, ask, &taken) == 0)
		k->snapshots_us = taken.first.unix_us;
}

static int64_t keeper_round(void *keeper)
{
	struct copy_keeper *k = keeper;
	struct volume_job *j = k->job;
	const char *id = j->operation->volume;
	struct volume_watch w;
	if (watch_take(j, id, NULL, &w) != 0 || !w.record)
		return 0;
	if (w.record->ending && !k->ending) { /* earlier failures do not delay the end */
		k->restarts = (struct copy_backoff){ 0 };
		k->ending = true;
	}
	if (tidy_record(j, &w)) {
		copy_link_close(&k->link);
		return watch_store(j, id, &w) == 0 ? AT_ONCE_US : LOOK_US;
	}
	const struct copy_facts f = gather(k, &w);
	if (f.volumes.ready && !f.volumes.unsettled && !f.volumes.leaving && !f.ending)
		k->restarts = (struct copy_backoff){ 0 }; /* none is due any more */
	const enum copy_step step = copy_rules_decide(&f);
	if (admit(j, &w, &f) != 0)
		return LOOK_US;
	if (report(k, &w, &f, step) != 0)
		return 0;
	if (!steps[step].fn || step == COPY_SEND)
		order_snapshot(k, &w, &f);
	return steps[step].fn ? take_step(k, &w, &f, step) : LOOK_US;
}

int copy_keep(struct volume_job *j)
{
	struct copy_keeper k = { .job = j,
				 .present_us = time_now_us(),
				 .settled_us = time_now_us() };
	const int rc = watch_keep(j, keeper_round, &k);
	copy_link_fini(&k.link);
	return rc;
}
