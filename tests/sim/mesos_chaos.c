/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One run of a simulated Mesos cluster: minutes of load with faults, then calm, and at the end scheduler, master and machines must say
 * the same of every task. What must hold at any time is checked all along.
 */
#include "roles/master/mesos/model/agents.h"
#include "tests/sim/mesos.h"

#define FAULTS_US (5 * MINUTE)
#define CALM_US (8 * MINUTE)              /* longer than any patience, and than a scheduler that left is waited for */
#define HEAL_US (3 * MINUTE)              /* all machines are back */
#define FAIR_EVERY 4                      /* seeds: frameworks compete in one of so many */
#define FAIR_SETTLE_US (90 * SEC)
#define FAIR_SECONDS 60
#define FAIR_CPUS 2                       /* of 20: half a machine */

/* ---- what holds at any time ---- */

static void must_equal(struct cluster *c, const char *what, const char *whose,
		       const struct resource_set *x, const struct resource_set *y)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	if (!resource_set_contains(x, y) || !resource_set_contains(y, x))
		cluster_fail(c, "%s of %s: %s, but it should be %s", what, whose,
			     resource_set_text(&arena, x), resource_set_text(&arena, y));
}

/* All there is = free + offered + used. */
static void check_agent(struct cluster *c, const struct agent *a)
{
	struct resource_set held = { 0 }, offered = { 0 }, left;
	if (a->slot == ALLOC_NONE) {
		CLUSTER_MUST(c, list_empty(&a->offers));
		return;
	}
	agents_used(a, &held);
	list_each(&a->offers, it)
		resource_set_add(&offered, &list_entry(it, struct offer, agent_link)->r);
	must_equal(c, "what is offered", a->id, &a->offered, &offered);
	allocator_agent_free(c->m->alloc, a->slot, &left);
	resource_set_add(&held, &offered);
	resource_set_add(&held, &left);
	must_equal(c, "the sum", a->id, &held, allocator_agent_total(c->m->alloc, a->slot));
	resource_set_fini(&held);
	resource_set_fini(&offered);
	resource_set_fini(&left);
}

static void check_framework(struct cluster *c, const struct framework *f)
{
	struct resource_set used = { 0 }, offered = { 0 };
	map_each(&f->tasks, entry) {
		const struct task *t = entry->value;
		if (t->holds)
			resource_set_add_scalars(&used, &t->used);
	}
	list_each(&f->offers, it)
		resource_set_add_scalars(&offered,
					 &list_entry(it, struct offer, framework_link)->r);
	must_equal(c, "what is used", f->id, &f->used, &used);
	must_equal(c, "what is offered", f->id, &f->offered, &offered);
	resource_set_fini(&used);
	resource_set_fini(&offered);
}

static int64_t cpus_in(const struct resource_set *p)
{
	struct resources sum = { 0 };
	resource_set_total(p, &sum);
	int64_t cpus = sum.cpus_milli;
	resources_fini(&sum);
	return cpus;
}

/* What decides who comes next must be what they have. */
static void check_role(struct cluster *c, const char *role)
{
	int64_t held = 0, counted = allocator_role_held(c->m->alloc, role).cpus_milli;
	list_each(&c->m->framework_list, it) {
		const struct framework *f = list_entry(it, struct framework, link);
		held += strcmp(f->roles[0], role) == 0 ? cpus_in(&f->used) + cpus_in(&f->offered) : 0;
	}
	if (held != counted)
		cluster_fail(c, "frameworks of role %s hold %lld thousandths of a cpu, the allocator counts %lld", role, (long long)held,
			     (long long)counted);
}

void cluster_check(struct cluster *c)
{
	check_role(c, "*");
	check_role(c, "eng");
	list_each(&c->m->agent_list, it)
		check_agent(c, list_entry(it, struct agent, link));
	list_each(&c->m->framework_list, it)
		check_framework(c, list_entry(it, struct framework, link));
}

/* ---- what holds at the end ---- */

static struct machine *where(struct cluster *c, const struct scheduler *s, const struct job *j)
{
	for (size_t i = 0; i < MACHINES; i++)
		if (machine_chore(&c->machines[i], s->id, j->id))
			return &c->machines[i];
	return NULL;
}

static void check_job(struct cluster *c, const struct scheduler *s, const struct job *j)
{
	struct machine *a = where(c, s, j);
	const struct chore *ch = a ? machine_chore(a, s->id, j->id) : NULL;
	const struct framework *f = frameworks_find(c->m, s->id);
	const struct task *t = f ? tasks_find(f, j->id) : NULL;
	bool lives = scheduler_lives(j);
	if (!ch && t && t->agent && t->agent->sm.state == AGENT_UNREACHABLE)
		return;                  /* another machine has taken the place of its own, which may still come back for all they know */
	if (!j->told)
		cluster_fail(c, "scheduler %d was never told what became of %s", s->n, j->id);
	if (lives != (ch && !ch->ended))
		cluster_fail(c, "scheduler %d thinks that %s is %s, but %s", s->n, j->id, task_state_name(j->state),
			     !ch ? "no machine has it" : ch->ended ? "it has ended" : "it runs");
	if (ch && ch->ended)
		cluster_fail(c, "machine %d still waits for somebody to hear of the end of %s", a->n, j->id);
	if (lives != (t != NULL) || (t && t->state != j->state))
		cluster_fail(c, "scheduler %d thinks that %s is %s, the master says %s", s->n, j->id, task_state_name(j->state),
			     t ? task_state_name(t->state) : "that there is none");
	if (j->kill && lives)
		cluster_fail(c, "%s was killed, and lives", j->id);
}

static void check_machine(struct cluster *c, struct machine *a)
{
	const struct agent *known = agents_find(c->m, a->id);
	if (!a->registered || !known || known->sm.state != AGENT_ACTIVE)
		cluster_fail(c, "machine %d does not come back", a->n);
	must_equal(c, "what the master thinks", a->id, allocator_agent_total(c->m->alloc, known->slot), &a->total);
	list_each(&a->chores, it) {
		const struct chore *ch = list_entry(it, struct chore, link);
		const struct scheduler *s = scheduler_find(c, ch->framework_id);
		if (!s || s->gone)
			cluster_fail(c, "machine %d: %s %s, but its scheduler has gone", a->n, ch->id, ch->ended ? "is kept" : "runs on");
	}
	for (size_t i = 0; i < ARRAY_LEN(a->operations); i++)
		if (a->operations[i].len > 0)
			cluster_fail(c, "machine %d still waits for somebody to hear of an operation", a->n);
}

static void check_end(struct cluster *c)
{
	cluster_check(c);
	for (size_t i = 0; i < MACHINES; i++)
		check_machine(c, &c->machines[i]);
	for (size_t i = 0; i < SCHEDULERS; i++)
		for (size_t k = 0; k < c->schedulers[i].job_count && !c->schedulers[i].gone; k++)
			check_job(c, &c->schedulers[i], &c->schedulers[i].jobs[k]);
}

/* ---- equal frameworks ---- */

static double cpus_of(const struct cluster *c, const struct scheduler *s)
{
	const struct framework *f = frameworks_find(c->m, s->id);
	return f ? (double)cpus_in(&f->used) / 1000 : 0;
}

/* Two of one role that take all they get, tasks that end soon: over a minute they have had the same, or nearly. */
static void check_fair(struct cluster *c)
{
	struct scheduler *x = &c->schedulers[0], *y = &c->schedulers[SCHEDULERS - 1];
	double sum_x = 0, sum_y = 0;
	if (y->gone)
		return;
	c->latency_us = 2 * MSEC;        /* an open offer holds all the disk of its machine, which would decide who comes next */
	x->eager = y->eager = true;
	x->wanted = y->wanted = JOBS_MAX;
	cluster_run(c, FAIR_SETTLE_US);
	for (int i = 0; i < FAIR_SECONDS; i++) {
		cluster_run(c, SEC);
		sum_x += cpus_of(c, x) / FAIR_SECONDS;
		sum_y += cpus_of(c, y) / FAIR_SECONDS;
	}
	x->eager = y->eager = false;
	x->wanted = y->wanted = 0;
	cluster_say(c, "equal frameworks had %.1f and %.1f cpus", sum_x, sum_y);
	if (sum_x - sum_y > FAIR_CPUS || sum_y - sum_x > FAIR_CPUS)
		cluster_fail(c, "that is not fair");
}

/* ---- faults ---- */

static void on_machine_up(struct cluster *c, struct happening *h)
{
	(void)c;
	sim_machine_start(h->to);
}

static void on_lead(struct cluster *c, struct happening *h)
{
	(void)h;
	cluster_lead(c);
}

static int64_t draw_us(struct cluster *c) { return (int64_t)below(c, below(c, 4) ? 5 * SEC : 150 * SEC); }

static void fault_machine(struct cluster *c)
{
	struct machine *a = &c->machines[below(c, MACHINES)];
	if (a->down)
		return;
	sim_machine_stop(a, below(c, 5) == 0);
	(void)cluster_after(c, draw_us(c), on_machine_up, a);
}

static void fault_network(struct cluster *c)
{
	struct machine *a = &c->machines[below(c, MACHINES)];
	if (a->cut_until_us > c->now_us)
		return;                  /* messages that wait for the end of that keep their order */
	a->cut_until_us = c->now_us + draw_us(c);
	cluster_say(c, "machine %d: cut off for %lld ms", a->n, (long long)((a->cut_until_us - c->now_us) / MSEC));
}

static void fault_line(struct cluster *c)
{
	struct machine *a = &c->machines[below(c, MACHINES)];
	if (!a->line)
		return;
	cluster_say(c, "machine %d: its connection breaks", a->n);
	line_close(a);
	machine_line_ended(a);
}

static void fault_scheduler(struct cluster *c)
{
	struct scheduler *s = &c->schedulers[below(c, SCHEDULERS)];
	if (s->gone || !s->talk)
		return;
	if (s->n == SCHEDULERS && below(c, 4) == 0 && s->id[0]) {
		scheduler_leave(s);
		return;
	}
	cluster_say(c, "scheduler %d: restarts", s->n);
	c->figures.crashes++;
	if (below(c, 2)) {
		talk_close(s);
	} else {                             /* another takes over before the master has noticed */
		s->talk->scheduler_open = false;
		s->talk = NULL;
	}
	scheduler_session_ended(s);
}

/* What operators do; refusals are fine. */
static void fault_operator(struct cluster *c)
{
	struct machine *a = &c->machines[below(c, MACHINES)];
	struct agent *known = c->m ? agents_find(cluster_enter(c), a->id) : NULL;
	mesos_v1_DrainConfig config = mesos_v1_DrainConfig_init_zero;
	struct err e = { 0 };
	int act = (int)below(c, 12);
	if (!known || a->unwanted)
		return;
	if (act < 5) {
		a->drained = true;
		(void)agents_drain(c->m, known, &config, true, NULL, &e);
	} else if (act < 7) {
		(void)agents_deactivate(c->m, a->id, NULL, &e);
	} else if (act < 10) {
		(void)agents_reactivate(c->m, a->id, NULL, &e);
	} else if (act < 11) {
		a->unwanted = true;
		(void)agents_mark_gone(c->m, a->id, NULL, &e);
	} else {
		machine_replace(a);
	}
	cluster_say(c, "an operator: act %d on machine %d%s%s", act, a->n, e.code ? " is refused: " : "", e.text);
	cluster_turn(c);
}

/* Once there is peace, all machines are wanted. */
static void on_reactivate(struct cluster *c, struct happening *h)
{
	struct err e = { 0 };
	(void)h;
	for (size_t i = 0; c->m && i < MACHINES; i++) {
		const struct agent *a = agents_find(cluster_enter(c), c->machines[i].id);
		if (a && a->life.deactivated)
			(void)agents_reactivate(c->m, a->id, NULL, &e);
	}
	cluster_turn(c);
	(void)cluster_after(c, MINUTE, on_reactivate, NULL);
}

static void fault_master(struct cluster *c)
{
	if (!c->m)
		return;
	cluster_depose(c);
	(void)cluster_after(c, (int64_t)below(c, 10 * SEC), on_lead, NULL);
}

static void on_fault(struct cluster *c, struct happening *h)
{
	static void (*const faults[])(struct cluster *c) = {
		fault_machine, fault_network, fault_line, fault_line, fault_scheduler, fault_scheduler, fault_operator, fault_master,
	};
	(void)h;
	if (c->calm)
		return;
	faults[below(c, ARRAY_LEN(faults))](c);
	(void)cluster_after(c, (int64_t)below(c, 20 * SEC), on_fault, NULL);
}

/* ---- a run ---- */

static void start_all(struct cluster *c)
{
	static const char *const roles[SCHEDULERS] = { "*", "eng", "ops", "*" };
	cluster_lead(c);
	for (int i = 0; i < MACHINES; i++) {
		c->machines[i] = (struct machine){ .cluster = c, .n = i + 1 };
		sim_machine_start(&c->machines[i]);
	}
	for (int i = 0; i < SCHEDULERS; i++) {
		c->schedulers[i] = (struct scheduler){ .cluster = c, .n = i + 1, .role = roles[i], .aware = i % 2 == 1, .wanted = 8 };
		scheduler_start(&c->schedulers[i]);
	}
}

void mesos_run(uint64_t seed, struct chaos_figures *out)
{
	struct cluster *c = xcalloc(1, sizeof(*c));
	cluster_open(c, seed);
	start_all(c);
	(void)cluster_after(c, 5 * SEC, on_fault, NULL);
	cluster_run(c, FAULTS_US);
	cluster_say(c, "no more faults");
	c->calm = true;
	(void)cluster_after(c, 0, on_reactivate, NULL);
	for (size_t i = 0; i < SCHEDULERS; i++)
		c->schedulers[i].wanted = 0;
	cluster_run(c, HEAL_US);
	if (seed % FAIR_EVERY == 0)
		check_fair(c);
	cluster_run(c, CALM_US - HEAL_US);
	check_end(c);
	*out = c->figures;
}
