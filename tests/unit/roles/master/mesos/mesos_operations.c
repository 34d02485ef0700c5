/* SPDX-License-Identifier: Apache-2.0 */
/* Reservations and volumes at the master: operations of schedulers and operators, what agents say of them, and Mesos' sentences. */
#include "net/limits.h"
#include "net/protobuf/pb_json.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/frameworks.h"
#include "roles/master/mesos/model/operations.h"
#include "tests/lib/mesos_world.h"

#define R(name, n, more) "{\"name\":\"" name "\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" #n "}" more "}"
#define BY(who) ",\"role\":\"eng\",\"reservation\":{\"principal\":\"" who "\"}"
#define BY_ANN BY("ann")
#define V(id, by, more) \
	",\"disk\":{\"persistence\":{\"id\":\"" id "\",\"principal\":\"" by "\"},\"volume\":{\"container_path\":\"data\",\"mode\":\"RW\"" more "}}"
#define VOLUME V("v", "ann", "")
#define SHARED ",\"shared\":{}"
#define OP(type, member, content) "{\"type\":\"" type "\",\"" member "\":{" content "}}"
#define NAMED(type, member, content) "{\"type\":\"" type "\",\"id\":{\"value\":\"o1\"},\"" member "\":{" content "}}"
#define RESERVE(rows) OP("RESERVE", "reserve", "\"resources\":[" rows "]")
#define UNRESERVE(rows) OP("UNRESERVE", "unreserve", "\"resources\":[" rows "]")
#define CREATE(rows) OP("CREATE", "create", "\"volumes\":[" rows "]")
#define DESTROY(rows) OP("DESTROY", "destroy", "\"volumes\":[" rows "]")
#define TASK(id, rows) "{\"name\":\"t\",\"task_id\":{\"value\":\"" id "\"},\"agent_id\":{\"value\":\"m-S0\"},\"command\":{\"value\":\"true\"}," \
	"\"resources\":[" rows "]}"
#define LAUNCH(tasks) OP("LAUNCH", "launch", "\"task_infos\":[" tasks "]")

static void subscribe(struct world *w, const char *capabilities)
{
	mesos_v1_FrameworkInfo info;
	mesos_v1_scheduler_Call_Subscribe call = { .framework_info = &info };
	struct err e = { 0 };
	const char *json = arena_printf(&w->arena, "{\"user\":\"root\",\"name\":\"f\",\"principal\":\"ann\",\"role\":\"eng\",\"failover_timeout\":60,"
					"\"capabilities\":[%s]}", capabilities);
	EQ_INT(pb_json_parse(&w->arena, &mesos_v1_FrameworkInfo_json, json, strlen(json), &info, &e), 0);
	w->sched = frameworks_subscribe(&w->m, &call, world_sink, &e);
	EQ_STR(e.text, "");
	world_turn(w);
	(void)str_put(w->framework_id, sizeof(w->framework_id), str_of(w->sched->framework_id));
	world_event(w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
}

/* An agent with 4 CPUs, 1024 MB of memory, 100 MB of disk, and a framework of role "eng" and principal "ann". */
static void begin(struct world *w, const char *capabilities)
{
	world_init(w);
	w->disk_mb = 100;
	world_register_agent(w, NULL, NULL, 0);
	subscribe(w, capabilities);
}

static void take_for(struct world *w, const char *offer_id, const char *operations, double refuse_seconds)
{
	mesos_v1_scheduler_Call c;
	struct err e = { 0 };
	const char *json = arena_printf(&w->arena, "{\"type\":\"ACCEPT\",\"accept\":{\"offer_ids\":[{\"value\":\"%s\"}],\"operations\":[%s],"
					"\"filters\":{\"refuse_seconds\":%g}}}", offer_id, operations, refuse_seconds);
	int rc = pb_json_parse(&w->arena, &mesos_v1_scheduler_Call_json, json, strlen(json), &c, &e);
	EQ_STR(e.text, "");
	EQ_INT(rc, 0);
	world_call(w, &c);
}

static void take(struct world *w, const char *operations) { take_for(w, world_offer(w)->id->value, operations, 0); }

static void offered(const mesos_v1_Offer *o, const char *text)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct resource_set p;
	struct err e = { 0 };
	EQ_INT(resource_set_from_v1(&p, o->resources, o->resources_count, &e), 0);
	EQ_STR(resource_set_text(&arena, &p), text);
	resource_set_fini(&p);
}

static mesos_v1_Operation *sent_operation(struct world *w)
{
	mesos_v1_Operation *op = arena_new(&w->arena, mesos_v1_Operation);
	struct err e = { 0 };
	EQ_INT(pb_read(&w->arena, mesos_v1_Operation_fields, world_sent(w, dcos_Method_OPERATION_APPLY), op, &e), 0);
	return op;
}

static void report(struct world *w, mesos_v1_Operation *op, mesos_v1_OperationState state)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	op->latest_status->state = state;
	op->latest_status->uuid = arena_new(&w->arena, mesos_v1_UUID);
	op->latest_status->uuid->value = pb_bytes_put(&w->arena, STR("0123456789abcdef"));
	EQ_INT(pb_write(mesos_v1_Operation_fields, op, &out, &e), 0);
	operations_update(&w->m, w->conn.agent, buf_view(&out));
	world_turn(w);
}

static void finished(struct world *w) { report(w, sent_operation(w), mesos_v1_OperationState_OPERATION_FINISHED); }

static const mesos_v1_OperationStatus *told(struct world *w, mesos_v1_OperationState state)
{
	const mesos_v1_OperationStatus *s = world_event(w, mesos_v1_scheduler_Event_Type_UPDATE_OPERATION_STATUS)->update_operation_status->status;
	EQ_INT(s->state, state);
	return s;
}

/* ---- of schedulers ---- */

TEST(mesos_operations, a_task_can_use_what_the_same_call_reserves_and_creates)
{
	struct world w;
	begin(&w, "");
	take(&w, RESERVE(R("disk", 50, BY_ANN) "," R("cpus", 2, BY_ANN)) "," CREATE(R("disk", 20, BY_ANN VOLUME)) ","
		   LAUNCH(TASK("t1", R("cpus", 1, BY_ANN) "," R("mem", 64, "") "," R("disk", 20, BY_ANN VOLUME))));
	finished(&w);
	world_sent(&w, dcos_Method_OPERATION_APPLY);      /* CREATE */
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	world_sent(&w, dcos_Method_OPERATION_ACK);        /* RESERVE's: nobody wanted to hear of it */
	offered(world_offer(&w), "cpus:2; mem:960; disk:50; cpus(eng):1; disk(eng):30");
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_operations, what_was_made_is_offered_at_once_whatever_the_filter)
{
	struct world w;
	begin(&w, "");
	take_for(&w, world_offer(&w)->id->value, RESERVE(R("cpus", 1, BY_ANN)), 1000);
	const mesos_v1_Offer *o = world_offer(&w);
	offered(o, "cpus:3; mem:1024; disk:100; cpus(eng):1");
	EQ_STR(o->resources[o->resources_count - 1].reservation->principal, "ann");
	take_for(&w, o->id->value, LAUNCH(TASK("t1", R("cpus", 1, BY_ANN))), 1000);
	EQ_INT(w.event_at, w.event_count);                /* the rest is refused */
	world_fini(&w);
}

TEST(mesos_operations, volumes_and_reservations_are_given_back)
{
	struct world w;
	begin(&w, "");
	take(&w, RESERVE(R("disk", 50, BY_ANN)) "," CREATE(R("disk", 50, BY_ANN VOLUME)));
	offered(world_offer(&w), "cpus:4; mem:1024; disk:50; disk(eng)[v]:50");
	take_for(&w, w.events[w.event_at - 1].offers->offers->id->value,
		   DESTROY(R("disk", 50, BY_ANN VOLUME)) "," UNRESERVE(R("disk", 50, BY_ANN)), 0);
	offered(world_offer(&w), "cpus:4; mem:1024; disk:100");
	world_fini(&w);
}

TEST(mesos_operations, a_grown_volume_comes_with_the_next_offer)
{
	struct world w;
	begin(&w, "");
	take(&w, RESERVE(R("disk", 50, BY_ANN)) "," CREATE(R("disk", 20, BY_ANN VOLUME)) ","
		   OP("GROW_VOLUME", "grow_volume", "\"volume\":" R("disk", 20, BY_ANN VOLUME) ",\"addition\":" R("disk", 10, BY_ANN)) ","
		   LAUNCH(TASK("t1", R("cpus", 1, "") "," R("disk", 30, BY_ANN VOLUME))));
	HAS(world_update(&w, mesos_v1_TaskState_TASK_ERROR)->message, "is more than available");
	const mesos_v1_Offer *o = world_offer(&w);
	offered(o, "cpus:4; mem:1024; disk:50; disk(eng):20; disk(eng)[v]:30");
	take_for(&w, o->id->value, OP("SHRINK_VOLUME", "shrink_volume", "\"volume\":" R("disk", 30, BY_ANN VOLUME) ",\"subtract\":{\"value\":5}"), 0);
	offered(world_offer(&w), "cpus:4; mem:1024; disk:50; disk(eng):25; disk(eng)[v]:25");
	world_fini(&w);
}

TEST(mesos_operations, tasks_of_one_call_can_share_a_volume)
{
	struct world w;
	begin(&w, "{\"type\":\"SHARED_RESOURCES\"}");
	take(&w, RESERVE(R("disk", 50, BY_ANN)) "," CREATE(R("disk", 50, BY_ANN VOLUME SHARED)) ","
		   LAUNCH(TASK("t1", R("cpus", 1, "") "," R("disk", 50, BY_ANN VOLUME SHARED)) ","
			  TASK("t2", R("cpus", 1, "") "," R("disk", 50, BY_ANN VOLUME SHARED))));
	world_sent(&w, dcos_Method_OPERATION_APPLY);
	world_sent(&w, dcos_Method_OPERATION_APPLY);
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	world_agent_update(&w, "t1", mesos_v1_TaskState_TASK_FINISHED, 1);
	world_agent_update(&w, "t2", mesos_v1_TaskState_TASK_FINISHED, 2);
	struct resource_set left;
	allocator_agent_free(w.m.alloc, w.conn.agent->slot, &left);
	/* what is shared counts once */
	EQ_INT(allocator_role_held(w.m.alloc, "eng").disk_milli,
	       resource_set_empty(&left) ? 100000 : 0);
	resource_set_fini(&left);
	world_fini(&w);
}

/* Everything that can be refused, by an operation with an id, after 50 MB of disk are reserved and 20 of them a volume in use. */
TEST(mesos_operations, what_cannot_be_done_is_said_in_mesos_words)
{
	static const struct { const char *operation, *message; } rows[] = {
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, "") "]"), "Resource cpus(allocated: eng):1 is not dynamically reserved" },
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, BY("bob")) "]"), "A reserve operation was attempted by authenticated "
			"principal 'ann', which does not match a reserved resource in the request with principal 'bob'" },
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, ",\"role\":\"eng\",\"reservation\":{}") "]"), "A reserve operation was "
			"attempted by principal 'ann', but there is a reserved resource in the request with no principal set" },
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, ",\"role\":\"ops\",\"reservation\":{\"principal\":\"ann\"}") "]"),
			"A reserve operation was attempted for a resource with role 'ops', but the resource was allocated to role 'eng'" },
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, ",\"reservation\":{\"principal\":\"ann\"}") "]"),
			"Invalid reservation: role \"*\" cannot be dynamically reserved" },
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 9, BY_ANN) "]"), "does not contain cpus:9" },
		{ NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, BY_ANN) "],\"source\":[" R("cpus", 1, "") "]"),
			"Reservation updates are not yet implemented for the scheduler API." },
		{ NAMED("UNRESERVE", "unreserve", "\"resources\":[" R("cpus", 1, "") "]"), "is not dynamically reserved" },
		{ NAMED("UNRESERVE", "unreserve", "\"resources\":[" R("cpus", 1, ",\"role\":\"eng\"") "]"),        /* by the agent's flags */
			"Resource cpus(allocated: eng)(reservations: [(STATIC,eng)]):1 is not dynamically reserved" },
		{ NAMED("UNRESERVE", "unreserve", "\"resources\":[" R("disk", 20, BY_ANN VOLUME) "]"), "A dynamically reserved persistent volume "
			"disk(allocated: eng)(reservations: [(DYNAMIC,eng,ann)])[v:data]:20 cannot be unreserved directly. Please destroy the persistent "
			"volume first then unreserve the resource" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, VOLUME) "]"), "Persistent volumes cannot be created from unreserved resources" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, BY_ANN) "]"), "does not have DiskInfo" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, BY_ANN VOLUME) "]"), "Persistence ID 'v' is not unique" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, BY_ANN V("a/b", "ann", "")) "]"), "'a/b' contains invalid characters" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, BY_ANN V("w", "ann", ",\"host_path\":\"/x\"")) "]"),
			"Expecting 'host_path' to be unset for persistent volume" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, BY_ANN V("w", "bob", "")) "]"), "Create volume operation attempted by "
			"authenticated principal 'ann', which does not match a volume in the operation with principal 'bob' set in 'disk.persistence'" },
		{ NAMED("CREATE", "create", "\"volumes\":[" R("disk", 5, BY_ANN V("w", "ann", "") SHARED) "]"), "with no SHARED_RESOURCES capability" },
		{ NAMED("DESTROY", "destroy", "\"volumes\":[" R("disk", 5, BY_ANN V("w", "ann", "")) "]"), "Persistent volumes not found" },
		{ NAMED("DESTROY", "destroy", "\"volumes\":[" R("disk", 20, BY_ANN VOLUME) "]"), "Persistent volumes in use" },
		{ NAMED("GROW_VOLUME", "grow_volume", "\"volume\":" R("disk", 20, BY_ANN VOLUME) ",\"addition\":" R("disk", 0, BY_ANN)),
			"The size of 'GrowVolume.addition' field must be greater than zero" },
		{ NAMED("GROW_VOLUME", "grow_volume", "\"volume\":" R("disk", 20, BY_ANN VOLUME) ",\"addition\":" R("disk", 1, "")),
			"Incompatible resources in the 'GrowVolume.volume' and 'GrowVolume.addition' fields" },
		{ NAMED("SHRINK_VOLUME", "shrink_volume", "\"volume\":" R("disk", 20, BY_ANN VOLUME) ",\"subtract\":{\"value\":20}"),
			"Value of 'ShrinkVolume.subtract' must be smaller than the size of 'ShrinkVolume.volume'" },
		{ NAMED("CREATE_DISK", "create_disk", "\"source\":" R("disk", 20, "") ",\"target_type\":\"MOUNT\""),
			"'source' is not managed by a resource provider" },
	};
	struct world w;
	begin(&w, "");
	take(&w, RESERVE(R("disk", 50, BY_ANN)) "," CREATE(R("disk", 20, BY_ANN VOLUME)) ","
		   LAUNCH(TASK("t1", R("cpus", 1, "") "," R("disk", 20, BY_ANN VOLUME))));
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		take(&w, rows[i].operation);
		const mesos_v1_OperationStatus *s = told(&w, mesos_v1_OperationState_OPERATION_ERROR);
		EQ_STR(s->operation_id->value, "o1");
		HAS(s->message, rows[i].message);
		world_pass(&w, SEC);
	}
	offered(world_offer(&w), "cpus:3; mem:1024; disk:50; disk(eng):30");
	world_fini(&w);
}

#define GROUP_EXECUTOR(mem) "\"executor_id\":{\"value\":\"e\"},\"type\":\"DEFAULT\",\"resources\":[" \
	R("cpus", 0.1, "") "," R("disk", 1, "") ",{\"name\":\"mem\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" mem "}}]"

TEST(mesos_operations, groups_are_refused_as_one)
{
	static const struct { const char *executor, *message; } rows[] = {
		{ "\"executor_id\":{\"value\":\"e\"},\"type\":\"DEFAULT\"", "Executor 'e' uses less CPUs (0) than the minimum required (0.01)" },
		{ GROUP_EXECUTOR("30000"), "required by task group and its executor are more than available" },
	};
	struct world w;
	begin(&w, "");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		take(&w, arena_printf(&w.arena, "{\"type\":\"LAUNCH_GROUP\",\"launch_group\":{\"executor\":{%s},\"task_group\":{\"tasks\":[%s,%s]}}}",
					rows[i].executor, TASK("t1", R("cpus", 1, "")), TASK("t2", R("cpus", 1, ""))));
		HAS(world_update(&w, mesos_v1_TaskState_TASK_ERROR)->message, rows[i].message);
		EQ_INT(world_update(&w, mesos_v1_TaskState_TASK_ERROR)->reason, mesos_v1_TaskStatus_Reason_REASON_TASK_GROUP_INVALID);
		world_pass(&w, SEC);
	}
	world_fini(&w);
}

TEST(mesos_operations, tasks_of_a_group_are_sent_with_its_name_and_size)
{
	struct world w;
	const char *name = NULL;
	begin(&w, "");
	take(&w, "{\"type\":\"LAUNCH_GROUP\",\"launch_group\":{\"executor\":{" GROUP_EXECUTOR("32") "},\"task_group\":{\"tasks\":["
		 TASK("t1", R("cpus", 1, "")) "," TASK("t2", R("cpus", 1, "")) "]}}}");
	for (int i = 0; i < 2; i++) {
		dcos_TaskLaunch launch;
		struct err e = { 0 };
		EQ_INT(pb_read(&w.arena, dcos_TaskLaunch_fields, world_sent(&w, dcos_Method_TASK_LAUNCH), &launch, &e), 0);
		EQ_STR(launch.task->task_id->value, i == 0 ? "t1" : "t2");
		EQ_STR(launch.task->executor->executor_id->value, "e");
		EQ_INT(launch.task->dcos_group_size, 2);
		TRUE(!name || strcmp(name, launch.task->dcos_group) == 0);
		name = launch.task->dcos_group;
	}
	world_fini(&w);
}

/* ---- feedback ---- */

static void call_json(struct world *w, const char *json)
{
	mesos_v1_scheduler_Call c;
	struct err e = { 0 };
	int rc = pb_json_parse(&w->arena, &mesos_v1_scheduler_Call_json, json, strlen(json), &c, &e);
	EQ_STR(e.text, "");
	EQ_INT(rc, 0);
	world_call(w, &c);
}

#define RECONCILE(operations) "{\"type\":\"RECONCILE_OPERATIONS\",\"reconcile_operations\":{\"operations\":[" operations "]}}"

TEST(mesos_operations, who_gave_an_id_hears_until_he_acknowledges)
{
	struct world w;
	begin(&w, "");
	take(&w, NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, BY_ANN) "]"));
	world_offer(&w);
	call_json(&w, RECONCILE(""));
	told(&w, mesos_v1_OperationState_OPERATION_PENDING);
	mesos_v1_Operation *op = sent_operation(&w);
	for (int i = 0; i < 2; i++) {                     /* the agent repeats itself */
		report(&w, op, mesos_v1_OperationState_OPERATION_FINISHED);
		const mesos_v1_OperationStatus *s = told(&w, mesos_v1_OperationState_OPERATION_FINISHED);
		EQ_STR(pb_bytes_view(s->uuid->value), "0123456789abcdef");
		EQ_STR(s->agent_id->value, "m-S0");
	}
	world_quiet(&w);
	call_json(&w, "{\"type\":\"ACKNOWLEDGE_OPERATION_STATUS\",\"acknowledge_operation_status\":{\"agent_id\":{\"value\":\"m-S0\"},"
		      "\"uuid\":\"MDEyMzQ1Njc4OWFiY2RlZg==\",\"operation_id\":{\"value\":\"o1\"}}}");
	world_sent(&w, dcos_Method_OPERATION_ACK);
	call_json(&w, RECONCILE("{\"operation_id\":{\"value\":\"o1\"},\"agent_id\":{\"value\":\"m-S0\"}},{\"operation_id\":{\"value\":\"o1\"}}"));
	HAS(told(&w, mesos_v1_OperationState_OPERATION_DROPPED)->message, "Operation is unknown to the agent");
	HAS(told(&w, mesos_v1_OperationState_OPERATION_UNKNOWN)->message, "no 'agent_id' was provided");
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_operations, an_operation_that_got_lost_is_undone_and_reported)
{
	struct world w;
	begin(&w, "");
	take(&w, NAMED("RESERVE", "reserve", "\"resources\":[" R("cpus", 1, BY_ANN) "]"));
	world_offer(&w);
	agents_gone(&w.m, &w.conn);
	world_turn(&w);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	world_register_agent(&w, "m-S0", NULL, 0);
	told(&w, mesos_v1_OperationState_OPERATION_DROPPED);
	offered(world_offer(&w), "cpus:4; mem:1024; disk:100");
	world_fini(&w);
}

TEST(mesos_operations, an_operation_on_its_way_outlasts_a_repeated_registration)
{
	struct world w;
	begin(&w, "");
	take(&w, RESERVE(R("cpus", 1, BY_ANN)));
	offered(world_offer(&w), "cpus:3; mem:1024; disk:100; cpus(eng):1");
	world_register_agent(&w, "m-S0", NULL, 0);        /* written before the agent read OPERATION_APPLY */
	finished(&w);
	world_sent(&w, dcos_Method_OPERATION_ACK);
	world_quiet(&w);                                  /* the offer still holds */
	world_fini(&w);
}

TEST(mesos_operations, what_an_agent_has_converted_is_known_again_after_a_failover)
{
	struct world w;
	mesos_v1_Resource *rows;
	size_t count;
	struct err e = { 0 };
	world_init(&w);
	w.disk_mb = 100;
	EQ_INT(resources_parse(&w.arena, "[" R("disk", 20, BY_ANN VOLUME) "]", "*", &rows, &count, &e), 0);
	w.converted = rows;
	w.converted_count = count;
	world_register_agent(&w, NULL, NULL, 0);
	subscribe(&w, "");
	offered(world_offer(&w), "cpus:4; mem:1024; disk:80; disk(eng)[v]:20");
	world_fini(&w);
}

/* ---- of operators ---- */

struct waiter {
	struct pending p;
	int answers;
	struct err err;
};

static void on_answer(struct pending *p, struct str reply, const struct err *e)
{
	struct waiter *x = container_of(p, struct waiter, p);
	(void)reply;
	x->answers++;
	x->err = *e;
}

static int operate(struct world *w, const char *json, struct waiter *x, struct err *e)
{
	mesos_v1_Offer_Operation op;
	*e = (struct err){ 0 };
	*x = (struct waiter){ .p.done = on_answer };
	EQ_INT(pb_json_parse(&w->arena, &mesos_v1_Offer_Operation_json, json, strlen(json), &op, e), 0);
	int rc = operations_operator(&w->m, agents_find(&w->m, "m-S0"), NULL, &op, &x->p, e);
	world_turn(w);
	return rc;
}

TEST(mesos_operations, an_operator_gets_what_is_only_offered)
{
	struct world w;
	struct waiter x;
	struct err e;
	begin(&w, "");
	world_offer(&w);
	EQ_INT(operate(&w, RESERVE(R("cpus", 3, BY("bob"))), &x, &e), 0);
	world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	offered(world_offer(&w), "cpus:1; mem:1024; disk:100; cpus(eng):3");
	EQ_INT(x.answers, 0);
	finished(&w);
	EQ_INT(x.answers, 1);
	EQ_INT(x.err.code, 0);
	world_sent(&w, dcos_Method_OPERATION_ACK);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_operations, an_operator_does_not_get_what_tasks_hold)
{
	struct world w;
	struct waiter x;
	struct err e;
	begin(&w, "");
	take(&w, LAUNCH(TASK("t1", R("cpus", 2, ""))));
	world_offer(&w);
	EQ_INT(operate(&w, RESERVE(R("cpus", 3, BY("bob"))), &x, &e), E_CONFLICT);
	EQ_INT(operate(&w, RESERVE(R("cpus", 3, "")), &x, &e), E_INVALID);
	EQ_STR(e.text, "Resource cpus:3 is not dynamically reserved");
	world_sent(&w, dcos_Method_TASK_LAUNCH);
	world_quiet(&w);
	world_fini(&w);
}

TEST(mesos_operations, an_operator_hears_when_the_agent_could_not)
{
	struct world w;
	struct waiter x;
	struct err e;
	begin(&w, "");
	EQ_INT(operate(&w, RESERVE(R("cpus", 1, BY("bob"))), &x, &e), 0);
	report(&w, sent_operation(&w), mesos_v1_OperationState_OPERATION_FAILED);
	EQ_INT(x.err.code, E_CONFLICT);
	EQ_INT(operate(&w, RESERVE(R("cpus", 1, BY("bob"))), &x, &e), 0);
	agents_gone(&w.m, &w.conn);
	world_register_agent(&w, "m-S0", NULL, 0);
	EQ_INT(x.answers, 1);
	EQ_INT(x.err.code, E_CONFLICT);
	world_fini(&w);
}

/* Reservations of 1 MB, each with a label of its own. */
static char *many(struct arena *a, int from, int count)
{
	AUTO_BUF struct buf rows = BUF_INIT;
	for (int i = 0; i < count; i++)
		buf_printf(&rows, "%s" R("mem", 1, ",\"role\":\"eng\",\"reservation\":{\"labels\":{\"labels\":[{\"key\":\"n%d\"}]}}"), i > 0 ? "," : "",
			   from + i);
	return arena_printf(a, OP("RESERVE", "reserve", "\"resources\":[%s]"), buf_cstr(&rows));
}

/* It could not register any more: a message names 1,024 at most. */
TEST(mesos_operations, an_agent_has_no_more_separate_resources_than_it_can_name)
{
	struct world w;
	struct waiter x;
	struct err e;
	begin(&w, "");
	for (int i = 0; i < 2; i++) {
		EQ_INT(operate(&w, many(&w.arena, 400 * i, 400), &x, &e), 0);
		finished(&w);
		world_sent(&w, dcos_Method_OPERATION_ACK);
	}
	EQ_INT(operate(&w, many(&w.arena, 800, 400), &x, &e), E_INVALID);
	EQ_STR(e.text, "Agent m-S0 would have more than 1024 separate resources");
	int next = 800;                  /* nearly fill it, then add one at a time */
	for (int count = 216; next < 1030; next += count, count = 1) {
		if (operate(&w, many(&w.arena, next, count), &x, &e) != 0)
			break;
		finished(&w);
		world_sent(&w, dcos_Method_OPERATION_ACK);
	}
	TRUE(next > 1016);
	TRUE(resource_set_rows(allocator_agent_total(w.m.alloc,
						     w.conn.agent->slot)) <= LIMIT_RESOURCE_ROWS);
	world_fini(&w);
}
