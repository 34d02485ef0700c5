/* SPDX-License-Identifier: Apache-2.0 */
/* Maintenance windows, inverse offers, machines that go down and up. */
#include "roles/master/mesos/model/maintenance.h"
#include "tests/lib/mesos_world.h"

#define START_NS 1800000000000000000

static int answers, code;

static void answered(struct pending *p, struct str reply, const struct err *e)
{
	(void)p;
	(void)reply;
	answers++;
	code = e->code;
}

static void dropped(struct pending *p) { (void)p; }

static struct pending waiting = { .done = answered, .drop = dropped };

static mesos_v1_MachineID host(char *hostname) { return (mesos_v1_MachineID){ hostname, NULL }; }

/* One window with one machine. */
static int schedule(struct world *w, mesos_v1_MachineID id, int64_t duration_ns, struct err *e)
{
	mesos_v1_TimeInfo start = { START_NS };
	mesos_v1_DurationInfo duration = { duration_ns };
	mesos_v1_Unavailability when = { &start, &duration };
	mesos_v1_maintenance_Window window = { 1, &id, &when };
	mesos_v1_maintenance_Schedule s = { 1, &window };
	*e = (struct err){ 0 };
	int rc = maintenance_update(&w->m, &s, &waiting, e);
	world_turn(w);
	return rc;
}

static int clear(struct world *w, struct err *e)
{
	mesos_v1_maintenance_Schedule s = { 0 };
	int rc = maintenance_update(&w->m, &s, &waiting, e);
	world_turn(w);
	return rc;
}

static int down(struct world *w, mesos_v1_MachineID id, struct err *e)
{
	int rc = maintenance_start(&w->m, &id, 1, &waiting, e);
	world_turn(w);
	return rc;
}

static int up(struct world *w, mesos_v1_MachineID id, struct err *e)
{
	int rc = maintenance_stop(&w->m, &id, 1, &waiting, e);
	world_turn(w);
	return rc;
}

static const mesos_v1_InverseOffer *inverse(struct world *w)
{
	const mesos_v1_scheduler_Event *ev = world_event(w, mesos_v1_scheduler_Event_Type_INVERSE_OFFERS);
	EQ_INT(ev->inverse_offers->inverse_offers_count, 1);
	return &ev->inverse_offers->inverse_offers[0];
}

static void answer(struct world *w, const mesos_v1_InverseOffer *o, bool accept, double refuse_seconds)
{
	mesos_v1_Filters filters = { true, refuse_seconds };
	mesos_v1_scheduler_Call_AcceptInverseOffers yes = { 1, o->id, &filters };
	mesos_v1_scheduler_Call_DeclineInverseOffers no = { 1, o->id, &filters };
	mesos_v1_scheduler_Call c = mesos_v1_scheduler_Call_init_zero;
	c.type = accept ? mesos_v1_scheduler_Call_Type_ACCEPT_INVERSE_OFFERS : mesos_v1_scheduler_Call_Type_DECLINE_INVERSE_OFFERS;
	*(accept ? (void **)&c.accept_inverse_offers : (void **)&c.decline_inverse_offers) = accept ? (void *)&yes : (void *)&no;
	world_call(w, &c);
}

TEST(mesos_maintenance, offers_of_a_scheduled_machine_say_when_it_will_be_away)
{
	struct world w;
	struct err e;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 60);
	world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	FALSE(world_offer(&w)->unavailability);
	EQ_INT(schedule(&w, (mesos_v1_MachineID){ "192.0.2.9", "192.0.2.9" }, 5, &e), 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	const mesos_v1_Offer *o = world_offer(&w);
	EQ_INT(o->unavailability->start->nanoseconds, START_NS);
	EQ_INT(o->unavailability->duration->nanoseconds, 5);
	world_quiet(&w);                               /* nothing runs there: nobody is asked */
	EQ_INT(clear(&w, &e), 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	FALSE(world_offer(&w)->unavailability);
	world_fini(&w);
}

TEST(mesos_maintenance, who_runs_something_there_is_asked_and_asked_again_after_its_filter)
{
	struct world w;
	struct err e;
	mesos_v1_maintenance_ClusterStatus s;
	world_running(&w, true);
	EQ_INT(schedule(&w, host("192.0.2.9"), 5, &e), 0);
	const mesos_v1_InverseOffer *o = inverse(&w);
	EQ_STR(o->agent_id->value, "m-S0");
	EQ_INT(o->unavailability->start->nanoseconds, START_NS);
	maintenance_status(&w.m, &w.arena, &s);
	EQ_INT(s.draining_machines_count, 1);
	EQ_INT(s.draining_machines[0].statuses_count, 0);
	answer(&w, o, false, 10);
	maintenance_status(&w.m, &w.arena, &s);
	EQ_INT(s.draining_machines[0].statuses[0].status, mesos_v1_allocator_InverseOfferStatus_Status_DECLINE);
	world_pass(&w, 9 * SEC);
	world_quiet(&w);
	world_pass(&w, SEC);
	answer(&w, inverse(&w), true, 1000);
	maintenance_status(&w.m, &w.arena, &s);
	EQ_INT(s.draining_machines[0].statuses_count, 1);
	EQ_INT(s.draining_machines[0].statuses[0].status, mesos_v1_allocator_InverseOfferStatus_Status_ACCEPT);
	EQ_STR(s.draining_machines[0].statuses[0].framework_id->value, w.framework_id);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_maintenance, an_inverse_offer_that_nobody_answers_is_made_anew)
{
	struct world w;
	struct err e;
	world_running(&w, true);
	EQ_INT(schedule(&w, host("192.0.2.9"), 5, &e), 0);
	const char *first = inverse(&w)->id->value;
	world_pass(&w, w.m.config.offer_timeout_us);
	EQ_STR(world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND_INVERSE_OFFER)->rescind_inverse_offer->inverse_offer_id->value, first);
	inverse(&w);
	EQ_INT(clear(&w, &e), 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND_INVERSE_OFFER);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_maintenance, a_machine_that_goes_down_loses_its_agent_until_it_is_up)
{
	struct world w;
	struct err e = { 0 };
	mesos_v1_maintenance_ClusterStatus s;
	world_running(&w, true);
	EQ_INT(down(&w, host("192.0.2.9"), &e), E_USAGE);
	EQ_STR(e.text, "Machine '{\"hostname\":\"192.0.2.9\"}' is not part of a maintenance schedule");
	EQ_INT(schedule(&w, host("192.0.2.9"), 5, &e), 0);
	inverse(&w);
	EQ_INT(up(&w, host("192.0.2.9"), &e), E_USAGE);
	EQ_STR(e.text, "Machine '{\"hostname\":\"192.0.2.9\"}' is not in DOWN mode and cannot be brought up");
	EQ_INT(down(&w, host("192.0.2.9"), &e), 0);
	const mesos_v1_TaskStatus *lost = world_update(&w, mesos_v1_TaskState_TASK_LOST);
	EQ_INT(lost->reason, mesos_v1_TaskStatus_Reason_REASON_AGENT_REMOVED);
	HAS(lost->message, "Operator initiated 'Machine DOWN'");
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND_INVERSE_OFFER);
	world_event(&w, mesos_v1_scheduler_Event_Type_FAILURE);
	world_sent(&w, dcos_Method_AGENT_SHUTDOWN);
	maintenance_status(&w.m, &w.arena, &s);
	EQ_INT(s.draining_machines_count, 0);
	EQ_STR(s.down_machines[0].hostname, "192.0.2.9");
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_INT(w.registered.come_in_us, 10 * SEC);     /* … and asks again */
	EQ_INT(map_count(&w.m.agents), 0);
	EQ_INT(clear(&w, &e), E_USAGE);
	HAS(e.text, "is deactivated and cannot be removed from the schedule");
	EQ_INT(up(&w, host("192.0.2.9"), &e), 0);
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_INT(w.registered.come_in_us, 0);
	EQ_INT(w.conn.agent->sm.state, AGENT_ACTIVE);
	maintenance_status(&w.m, &w.arena, &s);
	EQ_INT(s.down_machines_count + s.draining_machines_count, 0);
	world_fini(&w);
}

TEST(mesos_maintenance, a_schedule_that_makes_no_sense_is_refused)
{
	static const struct { char *hostname, *ip; int64_t duration; const char *text; } rows[] = {
		{ NULL,  NULL,  0, "Both 'hostname' and 'ip' for a machine are empty" },
		{ "",    "",    0, "Both 'hostname' and 'ip' for a machine are empty" },
		{ "a",   "x.y", 0, "Failed to parse IP address 'x.y' of a machine" },
		{ "a",   NULL, -1, "Unavailability 'duration' is negative" },
	};
	struct world w;
	struct err e;
	world_init(&w);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ_INT(schedule(&w, (mesos_v1_MachineID){ rows[i].hostname, rows[i].ip }, rows[i].duration, &e), E_USAGE);
		EQ_STR(e.text, rows[i].text);
	}
	mesos_v1_MachineID twice[] = { { "a", NULL }, { "A", NULL } };
	EQ_INT(maintenance_start(&w.m, twice, 2, &waiting, &e), E_USAGE);
	EQ_STR(e.text, "Machine '{\"hostname\":\"A\"}' appears more than once in the schedule");
	EQ_INT(maintenance_start(&w.m, NULL, 0, &waiting, &e), E_USAGE);
	EQ_STR(e.text, "List of machines is empty");
	world_fini(&w);
}

TEST(mesos_maintenance, a_schedule_that_is_not_recorded_does_not_hold)
{
	struct world w;
	struct err e;
	mesos_v1_maintenance_Schedule s;
	world_running(&w, true);
	w.store_fails = true;
	EQ_INT(schedule(&w, host("192.0.2.9"), 5, &e), 0);
	EQ_INT(code, E_NOSPACE);
	maintenance_schedule(&w.m, &w.arena, &s);
	EQ_INT(s.windows_count, 0);
	world_quiet(&w);
	w.store_fails = false;
	EQ_INT(schedule(&w, host("192.0.2.9"), 5, &e), 0);
	inverse(&w);
	world_fini(&w);
}
