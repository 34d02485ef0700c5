/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Two operations meet on one project, for each pair of the table of claims. Each operation is a few
 * steps on a model of the project. The test tries every order of those steps, with an election or a
 * logout before any step. The result must be that of running the finished operations in some order.
 */
#include "roles/master/claims/board.h"
#include "tests/lib/test.h"

#define STEPS 3 /* of an operation */
#define TICKS 7 /* in which a schedule chooses who goes on; afterwards the two take turns */

enum meeting_mishap { NO_MISHAP, ELECTION, LOGOUT, MISHAPS };

/* A change appends a digit, so a value tells the order of its changes. */
struct modelled_project {
	int code, data[2];
	int files; /* which directories have the data */
	int is_halted, is_removed;
	int copies[2][STEPS]; /* what each operation has read */
};

struct modelled_work {
	enum claim_kind kind;
	bool is_undo;
	int id, step, seen;
	bool has_asked, has_ended;
	struct claim_board **board;
};

static bool is_release(const struct modelled_work *w)
{
	return w->kind == CLAIM_DEPLOYS || w->is_undo ||
	       (w->kind == CLAIM_TRIES && w->step == STEPS - 1);
}

static void take_step(struct modelled_project *p, struct modelled_work *w)
{
	int *const parts[STEPS] = { &p->code, &p->data[0], &p->data[1] };
	const int step = w->step++, digit = w->id + 1;
	if (w->kind == CLAIM_READS) {
		p->copies[w->id][step] = *parts[step];
	} else if (w->kind == CLAIM_SENDS) {
		p->copies[w->id][step] = p->files;
	} else if (w->kind == CLAIM_DEPLOYS || w->is_undo) {
		*parts[step] = *parts[step] * 10 + digit;
		p->files += w->is_undo;
		p->is_removed = w->is_undo && w->step < STEPS;
	} else if (w->kind == CLAIM_TRIES) {
		w->seen = step == 0 ? (p->is_halted ? -1 : p->code) : w->seen;
		if (w->step == STEPS && w->seen >= 0) {
			p->code = w->seen * 10 + digit;
			p->is_halted = false;
		}
	} else if (w->kind >= CLAIM_HALTS) {
		p->is_halted |= w->kind == CLAIM_HALTS;
		w->step = STEPS;
	} else if (step == 0) {
		w->seen = p->files;
	} else if (w->step == STEPS) {
		p->files = w->seen * 10 + digit;
		if (w->kind == CLAIM_REPLACES)
			p->data[0] = p->data[1] = digit;
	}
}

static const char *name_of(const struct modelled_work *w)
{
	return w->id == 0 ? "first" : "second";
}

static void end(struct modelled_work *w)
{
	w->has_ended = true;
	board_end(*w->board, board_find(*w->board, "/shop", name_of(w)));
}

static void work_on_cancelled(const struct claim *c, const struct claim *by UNUSED)
{
	EQ_INT(((struct modelled_work *)c->owner)->kind, CLAIM_TRIES);
	end(c->owner);
}

static struct claim claim_of(struct modelled_work *w)
{
	static const struct claim_events events = { .cancelled = work_on_cancelled };
	return (struct claim){ .project = "/shop",
			       .work = name_of(w),
			       .kind = is_release(w) && !w->is_undo ? CLAIM_DEPLOYS : w->kind,
			       .is_automatic = w->kind == CLAIM_TRIES,
			       .has_stopped_services = w->is_undo && w->step > 0,
			       .events = &events,
			       .owner = w };
}

static bool may_step(struct modelled_work *w, const struct modelled_work *other)
{
	const struct claim c = claim_of(w);
	const bool other_runs = other->step > 0 && !other->has_ended;
	if (w->kind == CLAIM_HALTS) {
		board_halt(*w->board, "/shop", "a stop", "/shop/web");
		return true;
	}
	if (w->kind == CLAIM_REBOOTS) {
		const bool reboots = !board_obstacle(*w->board, &c, 0);
		TRUE(!reboots || !other_runs || other->kind == CLAIM_DEPLOYS ||
		     other->kind == CLAIM_TRIES);
		return reboots;
	}
	if (w->step == 0 && is_release(w) && is_release(other) && other_runs)
		return false; /* the queue of releases */
	w->has_asked = true;
	return !board_ask(*w->board, &c, 0);
}

/* An election ends all but releases. A logout ends the releases that have changed nothing. */
static void strike(enum meeting_mishap mishap, struct modelled_work *both)
{
	if (mishap == ELECTION) {
		board_free(*both->board);
		*both->board = board_new();
	}
	for (struct modelled_work *w = both; w < both + 2; w++) {
		const struct claim c = claim_of(w);
		if (w->has_ended || !w->has_asked || mishap == NO_MISHAP)
			continue;
		if (mishap == ELECTION ? !is_release(w) || c.is_automatic
				       : is_release(w) && w->step == 0)
			end(w);
		else if (mishap == ELECTION && w->step > 0)
			board_put(*w->board, &c, CLAIM_HELD, 0);
	}
}

static bool is_as_in_order(struct modelled_project met, const struct modelled_work *both, int first)
{
	struct modelled_project p = { 0 };
	for (int i = 0; i < 2; i++) {
		struct modelled_work w = both[(first + i) % 2];
		if (w.step < STEPS) {
			memset(met.copies[w.id], 0, sizeof(met.copies[w.id]));
			continue;
		}
		for (w.step = 0; w.step < STEPS;)
			take_step(&p, &w);
	}
	return memcmp(&p, &met, sizeof(p)) == 0;
}

/* An operation is a kind, or CLAIM_KINDS for an undo. */
static void meet(const int operations[2], unsigned schedule, enum meeting_mishap mishap, int at)
{
	struct claim_board *board = board_new();
	struct modelled_project p = { 0 };
	struct modelled_work both[2];
	for (int i = 0; i < 2; i++) {
		const bool is_undo = operations[i] == CLAIM_KINDS;
		both[i] = (struct modelled_work){
			.kind = is_undo ? CLAIM_REPLACES : (enum claim_kind)operations[i],
			.is_undo = is_undo,
			.id = i,
			.board = &board,
		};
	}
	for (int tick = 0; tick < TICKS + 4 * STEPS; tick++) {
		struct modelled_work *w =
			&both[tick < TICKS ? (int)(schedule >> tick & 1) : tick % 2];
		if (tick == at)
			strike(mishap, both);
		if (!w->has_ended && may_step(w, &both[1 - w->id]))
			take_step(&p, w);
		if (w->step == STEPS)
			end(w);
	}
	if (!both[0].has_ended || !both[1].has_ended || board_next(board, NULL) || p.is_removed ||
	    !(is_as_in_order(p, both, 0) || is_as_in_order(p, both, 1)))
		FAIL("%s meets %s: schedule %u, mishap %d at %d", claim_kind_name(both[0].kind),
		     claim_kind_name(both[1].kind), schedule, mishap, at);
	board_free(board);
}

TEST(claims, each_pair_ends_as_if_one_had_run_after_the_other)
{
	for (int first = 0; first <= CLAIM_KINDS; first++)
		for (int second = 0; second <= CLAIM_KINDS; second++)
			for (unsigned schedule = 0; schedule < 1U << TICKS; schedule += 2)
				for (int n = 0; n < MISHAPS * TICKS; n++)
					meet((int[]){ first, second }, schedule,
					     (enum meeting_mishap)(n / TICKS), n % TICKS);
}

static enum claim_answer answer_after(int64_t us, enum claim_kind held, struct claim wanted)
{
	const struct claim other = { .work = "other", .kind = held, .state = CLAIM_HELD };
	wanted.since_us = us;
	return claim_decide(&other, &wanted, us);
}

TEST(claims, no_time_ends_the_wait_for_replaced_data)
{
	const struct claim backup = { .kind = CLAIM_READS }, reboot = { .kind = CLAIM_REBOOTS };
	EQ_INT(answer_after(9 * MINUTE, CLAIM_DEPLOYS, backup), CLAIM_WAIT);
	EQ_INT(answer_after(10 * MINUTE, CLAIM_DEPLOYS, backup), CLAIM_RUN);
	EQ_INT(answer_after(10 * MINUTE, CLAIM_READS, reboot), CLAIM_RUN);
	EQ_INT(answer_after(DAY, CLAIM_REPLACES, backup), CLAIM_WAIT);
	EQ_INT(answer_after(DAY, CLAIM_REPLACES, reboot), CLAIM_WAIT);
}

TEST(claims, a_persons_trial_cancels_a_timers_and_waits_for_a_persons)
{
	const struct claim person = { .work = "new", .kind = CLAIM_TRIES };
	const struct claim timer = { .work = "new", .kind = CLAIM_TRIES, .is_automatic = true };
	struct claim held = { .work = "held", .kind = CLAIM_TRIES, .state = CLAIM_HELD };
	EQ_INT(claim_decide(&held, &person, 0), CLAIM_WAIT);
	EQ_INT(claim_decide(&held, &timer, 0), CLAIM_WAIT);
	held.is_automatic = true;
	EQ_INT(claim_decide(&held, &person, 0), CLAIM_CANCEL_OTHER);
	EQ_INT(claim_decide(&held, &timer, 0), CLAIM_WAIT);
}

static void release_on_cancelled(const struct claim *c, const struct claim *by UNUSED)
{
	board_end(c->owner, board_find(c->owner, c->project, c->work));
}

TEST(claims, a_release_waits_for_the_down_before_it_and_gives_way_to_the_next)
{
	static const struct claim_events events = { .cancelled = release_on_cancelled };
	struct claim_board *b = board_new();
	struct claim down = { .project = "/shop", .work = "down", .kind = CLAIM_HALTS };
	struct claim release = { .project = "/shop",
				 .work = "release",
				 .kind = CLAIM_DEPLOYS,
				 .family = CLAIM_OF_RELEASES,
				 .is_urgent = true,
				 .events = &events,
				 .owner = b };
	FALSE(board_ask(b, &down, 0));
	TRUE(board_ask(b, &release, DAY));
	board_halt(b, "/shop", "a stop", "/shop/db");
	TRUE(board_find(b, "/shop", "release"));
	down.work = "second down";
	FALSE(board_ask(b, &down, DAY));
	FALSE(board_find(b, "/shop", "release"));
	board_free(b);

	release.kind = CLAIM_REPLACES;
	EQ_INT(answer_after(0, CLAIM_HALTS, release), CLAIM_WAIT);
	release.is_forced = true;
	EQ_INT(answer_after(0, CLAIM_HALTS, release), CLAIM_RUN);
	EQ_INT(answer_after(0, CLAIM_HALTS, (struct claim){ .kind = CLAIM_REPLACES }), CLAIM_RUN);
	EQ_INT(answer_after(0, CLAIM_HALTS, (struct claim){ .kind = CLAIM_TRIES }), CLAIM_WAIT);
}

TEST(claims, a_repair_passes_a_backup_which_then_knows_of_it)
{
	struct claim_board *b = board_new();
	struct claim release = { .project = "/shop", .work = "release", .kind = CLAIM_DEPLOYS };
	FALSE(board_ask(b, &(struct claim){ .project = "/shop", .work = "backup" }, 0));
	FALSE(board_ask(b, &(struct claim){ .project = "/blog", .work = "export" }, 0));
	TRUE(board_ask(b, &release, 0));
	release.is_urgent = true;
	FALSE(board_ask(b, &release, 0));
	TRUE(board_find(b, "/shop", "backup")->was_passed);
	FALSE(board_find(b, "/blog", "export")->was_passed);
	EQ_INT(answer_after(0, CLAIM_REPLACES, release), CLAIM_WAIT);
	const struct claim patient = { .project = "/blog", .work = "up", .kind = CLAIM_DEPLOYS };
	TRUE(board_ask(b, &patient, HOUR));
	FALSE(board_ask(b, &patient, HOUR + 10 * MINUTE));
	board_free(b);
}
