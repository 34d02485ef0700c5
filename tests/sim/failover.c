/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A primary, its standbys and their keepers under faults, around roles/master/storage/job/failover.c.
 * A keeper reads its facts and takes each part of a step at separate moments. A new leader starts a
 * new keeper, and the old one's last order may still arrive. The invariants:
 *
 *   - Only the server on the volume's home acknowledges commits.
 *   - A server that serves has every acknowledged commit, unless all disks that had to keep it went back.
 *   - A full disk moves the database only to a disk with room, at most once, and asks nobody.
 *   - When the faults end, commits are acknowledged and a standby is in sync, if need be after the
 *     operator has chosen the copy with more log.
 */
#include "tests/sim/failover.h"

#include <stdio.h>

#include "net/base/rnd.h"
#include "roles/master/storage/job/failover.h"

#define NODES        3
#define LOG_MAX      8192
#define FAULTY_TICKS 3000
#define CALM_TICKS   3000
#define TICK_US      (100 * MSEC)
#define LOST_TICKS   10

#define CHECK(w, holds, what) ((holds) ? (void)0 : fail(w, what))

/* A log holds the numbers of its commits. 0 is a record of the server's own. */
struct sim_files {
	bool exists;
	uint32_t timeline;
	uint64_t waits_for, length;
	uint16_t log[LOG_MAX];
};

struct sim_server {
	struct sim_files files, earlier; /* earlier: a snapshot of the disk */
	bool runs, promoted;
	bool hangs; /* for its keeper and its agent; at worst, it still serves clients */
	uint64_t run;
	uint64_t name;     /* a standby's epoch */
	uint64_t peer_run; /* the primary that a standby is pointed at */
	uint64_t
		answered; /* a primary has answered the commits up to here, or lost their clients */
};

struct sim_node {
	bool on, cut; /* cut: from the leader, but perhaps not from the others */
	bool is_full; /* its disk; at worst, its servers still write */
	int away_ticks;
	uint64_t connection;
	struct sim_server volume, copy; /* the volume's directory, and the standby volume's */
};

enum sim_phase { PHASE_LOOK, PHASE_ACT, PHASE_COMPARE, PHASE_RECORD, PHASE_INSTALL, PHASE_COMMIT };

struct sim_keeper {
	enum sim_phase phase;
	enum failover_step step;
	struct failover_record record;
	struct failover_facts facts;
	uint64_t watched, primary_run;
	uint64_t mark_lsn, mark_epoch, mark_run;
	int64_t heard_us, known_us, stalled_us, starved_us;
	bool holds, swaps, flees;
};

struct late_order {
	enum failover_step step;
	uint64_t epoch, run;
};

struct failover_world {
	uint64_t seed;
	struct rnd rnd;
	int64_t now_us;
	struct sim_node nodes[NODES];
	bool apart[NODES]; /* the two other nodes cannot reach each other */
	int leaving;       /* -1: none */
	bool refuses_keeper;
	uint64_t serial;

	/* Replicated: */
	struct failover_record record;
	int home, standby, successor;
	bool has_fled;                /* from a full disk, lately */
	struct failover_record saved; /* in a backup that has the same copies; epoch 0: none */

	/* The leader's: */
	uint64_t admitted;
	struct sim_keeper keeper;
	struct late_order late;

	uint16_t commits;
	bool owed[LOG_MAX]; /* acknowledged, and not excused */
	uint64_t acknowledged;
	struct chaos_figures *figures;
};

static void fail(const struct failover_world *w, const char *what)
{
	printf("seed %llu, %.1f s: %s\nreplay: make sim SIM=failover SEEDS=%llu-%llu V=1\n",
	       (unsigned long long)w->seed, (double)w->now_us / SEC, what,
	       (unsigned long long)w->seed, (unsigned long long)w->seed);
	(void)fflush(stdout);
	_exit(1);
}

static void tell(const struct failover_world *w, const char *what, int number)
{
	if (getenv("SIM_VERBOSE"))
		(void)fprintf(stderr, "[%.1f] %s %d (home %d, standby %d, epoch %llu%s)\n",
			      (double)w->now_us / SEC, what, number, w->home, w->standby,
			      (unsigned long long)w->record.epoch,
			      w->record.in_sync ? ", in sync" : "");
}

static bool chance(struct failover_world *w, uint64_t one_in)
{
	return rnd_below(&w->rnd, one_in) == 0;
}

/* ---- PostgreSQL ---- */

static bool is_connected(const struct failover_world *w, int n)
{
	return w->nodes[n].on && !w->nodes[n].cut;
}

static bool has_commit(const struct sim_files *f, uint16_t commit)
{
	for (uint64_t i = f->exists ? f->length : 0; i-- > 0;)
		if (f->log[i] == commit)
			return true;
	return false;
}

static struct failover_end end_of(const struct sim_files *f)
{
	return (struct failover_end){ f->exists ? f->timeline : 0, f->length };
}

static void append(struct failover_world *w, struct sim_files *f, uint16_t commit)
{
	CHECK(w, f->length < LOG_MAX, "the simulated log is too short");
	f->log[f->length++] = commit;
}

static void start(struct failover_world *w, struct sim_server *s)
{
	s->runs = true;
	s->promoted = s->hangs = false;
	s->run = ++w->serial;
	s->answered = s->files.length;
}

static bool streams(const struct failover_world *w, int from, int to)
{
	const struct sim_server *p = &w->nodes[from].volume, *s = &w->nodes[to].copy;
	return from != to && p->runs && s->runs && !s->promoted && s->peer_run == p->run &&
	       !w->apart[NODES - from - to] && s->files.length <= p->files.length &&
	       s->files.timeline <= p->files.timeline;
}

/* Like the real one, a standby confirms what it receives without checking that it fits its log. */
static void replicate(struct failover_world *w, int from, int to)
{
	const struct sim_files *p = &w->nodes[from].volume.files;
	struct sim_files *s = &w->nodes[to].copy.files;
	for (uint64_t n = rnd_below(&w->rnd, 4); n > 0 && s->length < p->length; n--)
		append(w, s, p->log[s->length]);
	s->timeline = p->timeline;
}

static void answer_clients(struct failover_world *w, int n)
{
	struct sim_server *p = &w->nodes[n].volume;
	uint64_t confirmed = p->files.waits_for == 0 ? p->files.length : 0;
	for (int to = 0; to < NODES; to++)
		if (streams(w, n, to) && w->nodes[to].copy.name == p->files.waits_for)
			confirmed = MAX(confirmed, w->nodes[to].copy.files.length);
	for (; p->answered < confirmed; p->answered++) {
		const uint16_t commit = p->files.log[p->answered];
		if (commit == 0)
			continue;
		CHECK(w, n == w->home, "a second primary has acknowledged a commit");
		w->owed[commit] = true;
		w->acknowledged++;
	}
}

static void check_nothing_is_lost(struct failover_world *w)
{
	const struct sim_files *f = &w->nodes[w->home].volume.files;
	bool has[LOG_MAX] = { false };
	for (uint64_t i = 0; i < f->length; i++)
		has[f->log[i]] = true;
	for (uint16_t commit = 1; commit <= w->commits; commit++)
		CHECK(w, has[commit] || !w->owed[commit], "an acknowledged commit is lost");
}

/* Marathon: starts what belongs on a connected node, and stops what does not. */
static void schedule(struct failover_world *w, int n)
{
	struct sim_node *node = &w->nodes[n];
	const bool is_held_back = w->record.promoted.timeline != 0 ||
				  (w->record.has_standby && w->admitted != node->connection);
	node->volume.runs &= n == w->home || node->volume.hangs;
	node->copy.runs &= n == w->standby;
	if (w->keeper.holds)
		return;
	if (n == w->home && !node->volume.runs && !is_held_back) {
		start(w, &node->volume);
		check_nothing_is_lost(w);
	}
	if (n == w->standby && node->copy.files.exists && !node->copy.runs)
		start(w, &node->copy);
}

static void work(struct failover_world *w)
{
	for (int n = 0; n < NODES; n++) {
		struct sim_node *node = &w->nodes[n];
		node->away_ticks = is_connected(w, n) ? 0 : node->away_ticks + 1;
		if (is_connected(w, n) && chance(w, 5))
			schedule(w, n);
		if (!node->volume.runs)
			continue;
		if (chance(w, 4))
			append(w, &node->volume.files, ++w->commits);
		for (int to = 0; to < NODES; to++)
			if (streams(w, n, to) && chance(w, 2))
				replicate(w, n, to);
		answer_clients(w, n);
	}
}

/* ---- the keeper ---- */

static struct sim_server *answering(struct failover_world *w, int n, bool primary)
{
	struct sim_server *s = n < 0 ? NULL : primary ? &w->nodes[n].volume : &w->nodes[n].copy;
	return s && s->runs && !s->hangs && is_connected(w, n) ? s : NULL;
}

static struct failover_copy look_at(struct failover_world *w, int n, bool primary)
{
	if (n < 0)
		return (struct failover_copy){ .lost = BECAUSE_FILES_MISSING };
	const struct sim_node *node = &w->nodes[n];
	const bool is_renamed = !primary && !node->copy.files.exists && n == w->successor;
	const struct sim_server *s = primary || is_renamed ? &node->volume : &node->copy;
	return (struct failover_copy){
		.lost = node->away_ticks > LOST_TICKS ? BECAUSE_NODE_LOST : BECAUSE_NONE,
		.leaving = w->leaving == n ? BECAUSE_DRAIN : BECAUSE_NONE,
		.lacks = node->is_full && is_connected(w, n) ? BECAUSE_NO_BYTES : BECAUSE_NONE,
		.answers = answering(w, n, primary) != NULL,
		.run = s->run,
		.end = is_connected(w, n) ? end_of(&s->files) : (struct failover_end){ 0 },
	};
}

static void look(struct failover_world *w)
{
	struct sim_keeper *k = &w->keeper;
	const struct sim_node *home = &w->nodes[w->home];
	const int standby = w->record.has_standby ? w->standby : -1;
	struct failover_facts *f = &k->facts;
	k->record = w->record;
	k->watched = is_connected(w, w->home) ? home->connection : 0;
	k->primary_run = home->volume.run;
	*f = (struct failover_facts){ .standby = look_at(w, standby, false),
				      .primary = look_at(w, w->home, true),
				      .connected = k->watched != 0,
				      .admitted = k->watched != 0 && w->admitted == k->watched,
				      .moved = w->successor == w->home,
				      .wants_standby = true,
				      .wants_sync = true };
	if (f->primary.answers) {
		const struct sim_server *s = standby < 0 ? NULL : &w->nodes[standby].copy;
		f->waits_for = home->volume.files.waits_for;
		f->streams = s && streams(w, w->home, standby) && s->name == w->record.epoch;
		f->confirms = f->streams && f->waits_for == s->name;
		f->near = f->streams && s->files.length + 8 > home->volume.files.length;
		f->standby_useless = s && is_connected(w, standby) && !s->files.exists;
	}
	f->locked_out = f->primary.answers && w->refuses_keeper;
	f->primary.answers &= !f->locked_out;
	if (!f->primary.answers || f->waits_for == 0 || f->streams)
		k->heard_us = w->now_us;
	if (standby < 0 || !f->connected || f->standby.end.timeline != 0)
		k->known_us = w->now_us;
	f->unresponsive =
		!f->primary.lost && (!f->connected || (home->volume.runs && home->volume.hangs));
	k->stalled_us = f->unresponsive && f->standby.answers ? k->stalled_us + 5 * SEC : 0;
	f->stalled_us = k->stalled_us;
	k->starved_us = f->primary.lacks && f->standby.answers ? k->starved_us + 2 * SEC : 0;
	f->starved_us = k->starved_us;
	f->starved_lately = w->has_fled;
	f->cut_off = !f->streams && chance(w, 20);
	f->switch_failed = f->primary.lacks && chance(w, 3);
	f->silent_us = w->now_us - k->heard_us;
	f->away_us =
		(w->now_us - k->known_us) * 20; /* so that standbys are given up within a run */
	if (f->standby.answers && k->mark_epoch == w->record.epoch &&
	    k->mark_run == f->standby.run) {
		f->mark_lsn = k->mark_lsn;
		f->replayed_lsn = f->standby.end.lsn;
	}
	const struct failover_decision d = failover_decide(&k->record, f);
	const bool needs_reason =
		d.step == FAILOVER_ASK || d.step == FAILOVER_PROMOTE || d.step == FAILOVER_SWITCH;
	CHECK(w, needs_reason == (d.reason != BECAUSE_NONE), "a step and its reason disagree");
	if (d.reason == BECAUSE_NO_BYTES) {
		CHECK(w, d.step != FAILOVER_ASK, "a full disk waits for the operator");
		CHECK(w, !w->nodes[standby].is_full, "the database flees to a full disk");
		CHECK(w, !w->has_fled, "the database flees again");
	}
	k->step = d.step;
	k->flees = d.reason == BECAUSE_NO_BYTES;
	if (k->step > FAILOVER_ASK)
		tell(w, "step", (int)k->step);
}

static void obey(struct failover_world *w, struct late_order o)
{
	for (int n = 0; n < NODES; n++) {
		struct sim_server *p = &w->nodes[n].volume, *s = &w->nodes[n].copy;
		if (p->runs && p->run == o.run && p->files.waits_for < o.epoch)
			p->files.waits_for = o.step == FAILOVER_DEMAND ? o.epoch : 0;
		if (s->runs && s->run == o.run && !s->promoted) {
			s->promoted = true;
			s->files.timeline++;
			append(w, &s->files, 0);
		}
	}
}

static struct late_order order_of(const struct sim_keeper *k)
{
	if (k->step == FAILOVER_DEMAND || k->step == FAILOVER_RELEASE)
		return (struct late_order){ k->step, k->record.epoch, k->primary_run };
	return (struct late_order){ k->step, 0,
				    k->step == FAILOVER_PROMOTE ? k->facts.standby.run : 0 };
}

static void record_step(struct failover_world *w, enum failover_step step)
{
	w->record = failover_apply(w->record, step, &w->keeper.facts);
	if (step != FAILOVER_SYNC && step != FAILOVER_UNSYNC)
		w->saved.epoch = 0;
	if (step == FAILOVER_PROMOTE)
		w->successor = w->standby;
	else if (w->record.promoted.timeline == 0)
		w->successor = -1;
	if (!w->record.has_standby)
		w->standby = -1;
}

static void build(struct failover_world *w)
{
	const int n = (w->home + 1 + (int)rnd_below(&w->rnd, NODES - 1)) % NODES;
	if (!is_connected(w, n) || n == w->leaving)
		return;
	struct sim_server *s = &w->nodes[n].copy;
	*s = (struct sim_server){ .files = w->nodes[w->home].volume.files };
	s->files.waits_for = 0;
	s->earlier = s->files;
	record_step(w, FAILOVER_BUILD);
	w->standby = n;
}

static bool is_same(const struct sim_server *s, uint64_t run)
{
	return s && s->run == run;
}

static enum sim_phase act_on_primary(struct failover_world *w, struct sim_server *primary)
{
	struct sim_keeper *k = &w->keeper;
	struct sim_server *standby = answering(w, w->standby, false);
	if (k->step == FAILOVER_WAIT && standby) {
		standby->name = w->record.epoch;
		standby->peer_run = primary->run;
	} else if (k->step == FAILOVER_BUILD) {
		build(w);
	} else if (k->step == FAILOVER_DEMAND || k->step == FAILOVER_RELEASE) {
		obey(w, order_of(k));
	} else if (k->step == FAILOVER_MARK) {
		append(w, &primary->files, 0);
		k->mark_lsn = primary->files.length;
		k->mark_epoch = k->record.epoch;
		k->mark_run = k->facts.standby.run;
	} else if (k->step == FAILOVER_SWITCH) {
		k->holds = k->swaps = true;
		append(w, &primary->files, 0);
		primary->runs = false;
		while (chance(w, 2) && standby && standby->peer_run == primary->run &&
		       !standby->promoted &&
		       standby->files.length <
			       primary->files.length) /* its shutdown may be cut short */
			for (uint64_t *n = &standby->files.length; *n < primary->files.length;)
				append(w, &standby->files, primary->files.log[*n]);
		return PHASE_COMPARE;
	}
	return PHASE_LOOK;
}

static enum sim_phase promote(struct failover_world *w)
{
	struct sim_keeper *k = &w->keeper;
	const struct sim_server *standby = answering(w, w->standby, false);
	if (!is_same(standby, k->facts.standby.run))
		return PHASE_LOOK;
	obey(w, (struct late_order){ FAILOVER_PROMOTE, 0, standby->run });
	k->facts.standby.end =
		(struct failover_end){ standby->files.timeline, standby->files.length - 1 };
	return PHASE_RECORD;
}

static enum sim_phase act(struct failover_world *w)
{
	struct sim_keeper *k = &w->keeper;
	struct sim_server *primary = answering(w, w->home, true);
	switch (k->step) {
	case FAILOVER_ADMIT:
		w->admitted = k->watched;
		return PHASE_LOOK;
	case FAILOVER_SYNC:
	case FAILOVER_UNSYNC:
	case FAILOVER_DROP:
	case FAILOVER_FINISH:
		record_step(w, k->step);
		return PHASE_LOOK;
	case FAILOVER_PROMOTE:
		return promote(w);
	case FAILOVER_INSTALL:
		return PHASE_INSTALL;
	default:
		return (k->facts.primary.answers || k->step == FAILOVER_RELEASE) &&
				       is_same(primary, k->primary_run)
			       ? act_on_primary(w, primary)
			       : PHASE_LOOK;
	}
}

static enum sim_phase compare(struct failover_world *w)
{
	const struct sim_server *standby = answering(w, w->standby, false);
	if (!standby || !is_connected(w, w->home) ||
	    !failover_may_switch(end_of(&w->nodes[w->home].volume.files), end_of(&standby->files)))
		return PHASE_LOOK;
	return promote(w);
}

static enum sim_phase install(struct failover_world *w)
{
	struct sim_node *to = &w->nodes[w->successor];
	const struct sim_server *source = to->copy.files.exists ? &to->copy : &to->volume;
	if (!is_connected(w, w->successor))
		return PHASE_LOOK;
	w->keeper.holds = true;
	w->nodes[w->home].volume.runs &= !is_connected(w, w->home) || w->record.in_sync;
	to->copy.runs = false;
	if (source->files.timeline < w->record.promoted.timeline ||
	    source->files.length < w->record.promoted.lsn)
		return PHASE_LOOK;
	if (source != &to->volume)
		to->volume =
			(struct sim_server){ .files = source->files, .earlier = source->files };
	to->copy.files.exists = to->copy.earlier.exists = false;
	return PHASE_COMMIT;
}

static enum sim_phase commit(struct failover_world *w)
{
	struct sim_node *old = &w->nodes[w->home];
	const int from = w->home;
	w->home = w->successor;
	w->admitted = 0;
	if (!w->keeper.swaps || !is_connected(w, from))
		return PHASE_LOOK;
	old->copy = (struct sim_server){ .files = old->volume.files, .earlier = old->volume.files };
	old->copy.files.waits_for = old->copy.earlier.waits_for = 0;
	record_step(w, FAILOVER_BUILD);
	w->standby = from;
	return PHASE_LOOK;
}

static void keep(struct failover_world *w)
{
	struct sim_keeper *k = &w->keeper;
	switch (k->phase) {
	case PHASE_LOOK:
		k->holds = k->swaps = false;
		look(w);
		k->phase = PHASE_ACT;
		return;
	case PHASE_ACT:
		k->phase = act(w);
		return;
	case PHASE_COMPARE:
		k->phase = compare(w);
		return;
	case PHASE_RECORD:
		record_step(w, FAILOVER_PROMOTE);
		w->has_fled |= k->flees;
		k->phase = PHASE_INSTALL;
		return;
	case PHASE_INSTALL:
		k->phase = install(w);
		return;
	case PHASE_COMMIT:
		k->phase = commit(w);
		return;
	}
}

/* ---- faults ---- */

static bool copy_has(const struct failover_world *w, uint16_t commit)
{
	if (!w->record.in_sync && w->record.promoted.timeline == 0)
		return false;
	const struct sim_node *node = &w->nodes[w->standby];
	return has_commit(node->copy.files.exists ? &node->copy.files : &node->volume.files,
			  commit);
}

/* A keeper that has already decided to do without one of the two disks relies on the other alone. */
static void excuse(struct failover_world *w)
{
	const struct sim_keeper *k = &w->keeper;
	const bool acts = k->phase == PHASE_ACT;
	const bool parts = acts && (k->step == FAILOVER_UNSYNC || k->step == FAILOVER_DROP);
	const bool leaves = k->phase == PHASE_COMMIT;
	for (uint16_t c = 1; c <= w->commits; c++)
		w->owed[c] = w->owed[c] &&
			     ((!leaves && has_commit(&w->nodes[w->home].volume.files, c)) ||
			      (!parts && copy_has(w, c)));
}

/* A primary whose disk went back while its standby did not count has lost commits for good. */
static void switch_off(struct failover_world *w, int n, bool goes_back)
{
	struct sim_node *node = &w->nodes[n];
	tell(w, goes_back ? "disk goes back" : "power cut", n);
	node->on = node->volume.runs = node->copy.runs = false;
	node->connection = ++w->serial;
	w->figures->crashes++;
	if (!goes_back)
		return;
	node->volume.files = node->volume.earlier;
	node->copy.files = node->copy.earlier;
	excuse(w);
}

static void elect(struct failover_world *w)
{
	tell(w, "new leader", 0);
	if (w->keeper.phase == PHASE_ACT)
		w->late = order_of(&w->keeper);
	w->keeper = (struct sim_keeper){ .heard_us = w->now_us, .known_us = w->now_us };
	w->admitted = 0;
	w->figures->leaders++;
}

/* No order outlasts that. */
static void restore_masters(struct failover_world *w)
{
	tell(w, "the masters are restored", 0);
	elect(w);
	w->late = (struct late_order){ 0 };
	w->record = w->saved;
	record_step(w, FAILOVER_DISTRUST);
	excuse(w);
}

/* The primary is stopped, and gets the first half of its log as new files. */
static void restore_volume(struct failover_world *w)
{
	struct sim_server *p = &w->nodes[w->home].volume;
	tell(w, "the volume is restored", w->home);
	w->keeper.phase = PHASE_LOOK; /* its record is out of date */
	record_step(w, FAILOVER_DROP);
	p->runs = false;
	p->files.length -= p->files.length / 2;
	p->files.waits_for = 0;
	p->earlier = p->files;
	excuse(w);
}

static void use_backups(struct failover_world *w)
{
	if (w->successor >= 0 || w->keeper.phase > PHASE_ACT)
		return;
	if (w->record.in_sync && chance(w, 10))
		w->saved = w->record;
	if (w->saved.epoch != 0 && chance(w, 200))
		restore_masters(w);
	if (is_connected(w, w->home) && chance(w, 3000))
		restore_volume(w);
}

static void disturb(struct failover_world *w)
{
	const int n = (int)rnd_below(&w->rnd, NODES);
	struct sim_node *node = &w->nodes[n];
	const uint64_t rarity =
		w->keeper.step >= FAILOVER_DEMAND ? 15 : 150; /* mostly while it acts */
	if (chance(w, rarity) && node->on)
		switch_off(w, n, chance(w, 2));
	if (chance(w, rarity)) {
		tell(w, "cut from the leader", n);
		node->cut = true;
		node->connection = ++w->serial;
	}
	if (chance(w, 2 * rarity))
		node->volume.runs = false;
	if (chance(w, 2 * rarity))
		node->copy.runs = false;
	node->volume.hangs ^= chance(w, node->volume.hangs ? 20 : 300);
	node->is_full ^= chance(w, node->is_full ? 30 : 100);
	w->has_fled &= !chance(w, 200);
	if (chance(w, rarity))
		elect(w);
	w->apart[n] |= chance(w, rarity);
	if (chance(w, 150))
		w->leaving = chance(w, 2) ? n : -1;
	if (chance(w, 30) && node->on) {
		node->volume.earlier = node->volume.files;
		node->copy.earlier = node->copy.files;
	}
	if (chance(w, 50))
		obey(w, w->late);
	w->refuses_keeper ^= chance(w, w->refuses_keeper ? 20 : 1000);
	node->on |= chance(w, 15);
	node->cut &= !chance(w, 15);
	w->apart[n] &= !chance(w, 15);
}

/* What `dcos volume takeover` does. The operator accepts the loss that it states. */
static void choose_a_copy(struct failover_world *w)
{
	const struct sim_files *standby = w->standby < 0 ? NULL : &w->nodes[w->standby].copy.files;
	const bool takes = standby && standby->exists &&
			   standby->length > w->nodes[w->home].volume.files.length;
	const struct sim_files *chosen = takes ? standby : &w->nodes[w->home].volume.files;
	if (takes && !w->keeper.facts.standby.answers)
		return;
	tell(w, "the operator chooses", takes ? w->standby : w->home);
	for (uint16_t c = 1; c <= w->commits; c++) {
		/* A standby that was renamed already is an unknown copy, which can be restored. */
		w->owed[c] = w->owed[c] && (has_commit(chosen, c) || !standby || standby->exists);
		CHECK(w, !w->owed[c] || has_commit(chosen, c), "the chosen copy lacks a commit");
	}
	w->keeper.step = takes ? FAILOVER_PROMOTE : FAILOVER_DROP;
}

void failover_run(uint64_t seed, struct chaos_figures *out)
{
	AUTO_FREE struct failover_world *w = xcalloc(1, sizeof(*w));
	*out = (struct chaos_figures){ 0 };
	w->seed = seed;
	w->figures = out;
	w->record.epoch = 1;
	w->leaving = w->standby = w->successor = -1;
	rnd_seed(&w->rnd, seed);
	for (int n = 0; n < NODES; n++)
		w->nodes[n] = (struct sim_node){ .on = true, .connection = ++w->serial };
	w->nodes[0].volume.files = (struct sim_files){ .exists = true, .timeline = 1, .length = 1 };
	w->nodes[0].volume.earlier = w->nodes[0].volume.files;

	for (int tick = 0; tick < FAULTY_TICKS; tick++, w->now_us += TICK_US) {
		disturb(w);
		use_backups(w);
		work(w);
		keep(w);
	}
	w->leaving = -1;
	w->refuses_keeper = false;
	for (int n = 0; n < NODES; n++) {
		w->nodes[n].on = true;
		w->nodes[n].cut = w->nodes[n].volume.hangs = w->apart[n] = false;
	}
	const uint64_t before = w->acknowledged;
	for (int tick = 0;
	     tick < CALM_TICKS && (!w->record.in_sync || w->acknowledged < before + 20);
	     tick++, w->now_us += TICK_US) {
		work(w);
		keep(w);
		if (tick > 100 && w->keeper.phase == PHASE_ACT && w->keeper.step == FAILOVER_ASK)
			choose_a_copy(w);
	}
	CHECK(w, w->record.in_sync && w->acknowledged >= before + 20,
	      "the database has not recovered");
	check_nothing_is_lost(w);
	out->events = (uint64_t)(w->now_us / TICK_US);
	out->operations = w->acknowledged;
}
