/* SPDX-License-Identifier: Apache-2.0 */
/* Marathon's commands on a real store: what is kept of an app, what goes with it, and what a new leader loads. */
#include <stdio.h>

#include "net/http/gzip.h"
#include "net/limits.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/rollback.h"
#include "roles/master/marathon/step.h"
#include "tests/lib/test.h"

static struct master m;
static struct marathon *ma;
static struct arena arena = ARENA_INIT;

static void stop_when_leading(void *arg, bool leads)
{
	(void)arg;
	if (leads)
		loop_stop(m.node.loop);
}

static void open_marathon(void)
{
	struct store_config c = { .dir = test_dir(), .member_id = 1, .address = "ab12" };
	struct err e;
	m.node.loop = m.node.loop ? m.node.loop : loop_new();
	m.node.metrics.count = 0;
	if (store_open(m.node.loop, &c, &m.store, &e) != 0)
		FAIL("%s", e.text);
	ma = marathon_new(&m);
	if (store_start(m.store, &e) != 0)
		FAIL("%s", e.text);
	store_on_role(m.store, stop_when_leading, NULL);
	loop_run(m.node.loop);
}

static void close_marathon(void)
{
	model_clear(ma);
	step_cancel(ma);
	marathon_free(ma);
	store_close(m.store);
}

static void on_stored(struct propose *p, struct str reply, const struct err *e)
{
	(void)p;
	(void)reply;
	if (e->code != 0)
		FAIL("%s", e->text);
	loop_stop(m.node.loop);
}

static void propose(uint32_t op, const pb_msgdesc_t *desc, const void *msg)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct propose p = { 0 };
	EQ_INT(pb_write(desc, msg, &bytes, NULL), 0);
	store_propose(m.store, op, buf_view(&bytes), 10 * SEC, &p, on_stored);
	loop_run(m.node.loop);
}

static const char *version(int n) { return arena_printf(&arena, "2026-01-01T00:00:00.%03dZ", n); }

static rec_App app(const char *id, int n)
{
	return (rec_App){
		.id = (char *)id, .version = (char *)version(n), .json = arena_printf(&arena, "{\"id\":\"%s\",\"instances\":1}", id),
		.last_scaling_at = (char *)version(n), .last_config_change_at = (char *)version(n), .has_unix_us = true, .unix_us = n,
	};
}

static void put_app(const char *id, int n)
{
	rec_App row = app(id, n);
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = &row, .put_count = 1 });
}

static size_t versions(const char *id, char ***out)
{
	size_t count;
	struct err e;
	if (records_versions(ma, &arena, id, out, &count, &e) != 0)
		FAIL("%s", e.text);
	return count;
}

TEST(marathon_records, fifty_versions_are_kept_newest_first)
{
	char **list;
	open_marathon();
	for (int n = 0; n < 53; n++)
		put_app("/x", n);
	put_app("/x-y", 0);       /* a neighbour in the table */
	EQ_INT(versions("/x", &list), 50);
	EQ_STR(list[0], version(52));
	EQ_STR(list[49], version(3));
	EQ_INT(versions("/x-y", &list), 1);
	close_marathon();
}

TEST(marathon_records, versions_of_a_removed_app_stay_until_its_deployment_has_ended)
{
	rec_AppVersion original = { .id = "/x", .version = (char *)version(1) };
	rec_DeploymentAction stop = { .app = "/x", .has_kind = true, .kind = ACTION_STOP };
	rec_Deployment d = { .id = "d1", .version = (char *)version(2), .actions = &stop, .actions_count = 1, .originals = &original, .originals_count = 1 };
	char *removed[] = { "/x" }, *ended[] = { "d1" }, **list;
	struct spec *s = NULL;
	open_marathon();
	put_app("/x", 1);
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .removed = removed, .removed_count = 1, .started = &d });
	EQ_INT(records_version(ma, "/x", version(1), &s, NULL), 0);
	spec_free(s);
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .ended = ended, .ended_count = 1 });
	EQ_INT(versions("/x", &list), 0);
	close_marathon();
}

static void remove_apps(char **ids, size_t count, const char *removed_at)
{
	rec_AppsChange c = { .removed = ids, .removed_count = (pb_size_t)count, .removed_at = (char *)removed_at };
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &c);
}

static void list_removed(void *arg, const rec_App *row, const char *removed_at)
{
	buf_printf(arg, "%s %s-%s;", row->id, row->version + 20, removed_at + 20);
}

static const char *removed_versions(void)
{
	AUTO_BUF struct buf out = BUF_INIT;
	EQ_INT(records_removed(ma, "", list_removed, &out, NULL), 0);
	return arena_strdup(&arena, buf_cstr(&out));
}

TEST(marathon_records, removed_apps_are_kept_for_rollbacks_if_the_command_asks_for_it)
{
	open_marathon();
	put_app("/x", 1);
	put_app("/x", 2);
	put_app("/y", 3);
	remove_apps((char *[]){ "/x" }, 1, version(4));
	remove_apps((char *[]){ "/y" }, 1, NULL);      /* while older masters are members */
	EQ_STR(removed_versions(), "/x 001Z-004Z;/x 002Z-004Z;");
	FALSE(records_removed_pruned(ma, version(1)));
	close_marathon();
}

TEST(marathon_records, the_oldest_removed_apps_make_room)
{
	rec_App *rows = arena_array(&arena, rec_App, REMOVED_VERSIONS_MAX);
	char **ids = arena_array(&arena, char *, REMOVED_VERSIONS_MAX);
	for (int i = 0; i < REMOVED_VERSIONS_MAX; i++) {
		ids[i] = arena_printf(&arena, "/a%d", i);
		rows[i] = (rec_App){ .id = ids[i], .version = (char *)version(3) };
	}
	open_marathon();
	put_app("/x", 1);
	remove_apps((char *[]){ "/x" }, 1, version(2));
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = rows, .put_count = REMOVED_VERSIONS_MAX });
	remove_apps(ids, REMOVED_VERSIONS_MAX, version(4));
	TRUE(cstr_starts(removed_versions(), "/a0 003Z-004Z;"));
	TRUE(records_removed_pruned(ma, version(1)));
	FALSE(records_removed_pruned(ma, version(4)));
	close_marathon();
}

static void change_groups(rec_Groups c, int n)
{
	c.apps = &(rec_AppsChange){ .removed_at = (char *)version(n) };
	propose(rec_Op_OP_GROUPS, rec_Groups_fields, &c);
}

TEST(marathon_records, each_real_change_of_a_group_keeps_the_record_that_it_replaces)
{
	rec_Group plain = { .id = "/g", .has_enforce_role = true }, enforcing = plain, other = plain;
	struct group_change *rows;
	size_t count;
	enforcing.enforce_role = true;
	other.id = "/g-other";
	open_marathon();
	change_groups((rec_Groups){ .put = &plain, .put_count = 1 }, 1);
	change_groups((rec_Groups){ .put = (rec_Group[]){ plain, other }, .put_count = 2 }, 2);
	change_groups((rec_Groups){ .put = &enforcing, .put_count = 1 }, 3);
	change_groups((rec_Groups){ .removed = &plain.id, .removed_count = 1 }, 4);
	EQ_INT(records_group_changes(ma, &arena, "/g", "", &rows, &count, NULL), 0);
	EQ_INT(count, 3);
	TRUE(rows[0].created && !rows[1].created && !rows[2].created);
	TRUE(!rows[1].before.enforce_role && rows[2].before.enforce_role);
	EQ_INT(records_group_changes(ma, &arena, "/g", version(3), &rows, &count, NULL), 0);
	EQ_STR(rows[0].at, version(3));
	close_marathon();
}

TEST(marathon_records, new_leader_loads_apps_instances_failures_and_locks)
{
	uint32_t port = 31000;
	rec_AppVersion original = { .id = "/x" };
	rec_DeploymentAction scale = { .app = "/x", .has_kind = true, .kind = ACTION_SCALE, .has_step = true, .step = 1 };
	rec_Deployment d = { .id = "d1", .version = (char *)version(1), .actions = &scale, .actions_count = 1, .originals = &original, .originals_count = 1 };
	rec_App row = app("/x", 1);
	rec_Instance in = { .task_id = "x.1", .app_id = "/x", .app_version = (char *)version(1), .agent_id = "S0", .host = "h", .agent_ip = "10.0.0.1",
			    .ports = &port, .ports_count = 1, .has_state = true, .state = mesos_v1_TaskState_TASK_RUNNING,
			    .has_killing = true, .killing = true };
	rec_Instance stray = { .task_id = "gone.1", .app_id = "/gone", .app_version = (char *)version(1), .agent_id = "S0", .host = "h", .agent_ip = "h" };
	rec_TaskFailure f = { .app_id = "/x", .task_id = "x.0", .has_state = true, .state = mesos_v1_TaskState_TASK_FAILED, .message = "it fell" };
	struct err e;
	open_marathon();
	propose(rec_Op_OP_MARATHON, rec_Marathon_fields, &(rec_Marathon){ .framework_id = "f-0000" });
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = &row, .put_count = 1, .started = &d });
	propose(rec_Op_OP_INSTANCES, rec_Instances_fields, &(rec_Instances){ .put = &in, .put_count = 1, .failures = &f, .failures_count = 1 });
	propose(rec_Op_OP_INSTANCES, rec_Instances_fields, &(rec_Instances){ .put = &stray, .put_count = 1 });
	close_marathon();

	open_marathon();
	EQ_INT(records_load(ma, &e), 0);
	struct app *x = app_find(ma, "/x"), *gone = app_find(ma, "/gone");
	EQ_STR(ma->client.id, "f-0000");
	EQ_INT(x->instance_count, 1);
	EQ_STR(x->instances[0]->task_id, "x.1");
	EQ_INT(x->instances[0]->ports[0], 31000);
	TRUE(x->instances[0]->killing);
	EQ_STR(x->failure.message, "it fell");
	EQ_STR(x->deployment->id, "d1");
	EQ_INT(x->deployment->step_count, 2);
	TRUE(!gone->spec);                /* its instance is to be ended */
	EQ_INT(gone->instance_count, 1);
	close_marathon();
}

/* The app may have been done in time: a new leader cannot tell until the agents are back. */
TEST(marathon_records, a_new_leader_counts_the_deadline_anew)
{
	rec_AppVersion original = { .id = "/x", .version = (char *)version(1) };
	rec_DeploymentAction restart = { .app = "/x", .has_kind = true, .kind = ACTION_RESTART };
	rec_Deployment d = { .id = "d1", .version = (char *)version(2), .actions = &restart, .actions_count = 1,
			     .originals = &original, .originals_count = 1 };
	rec_App row = app("/x", 2);
	row.json = "{\"id\":\"/x\",\"instances\":1,\"upgradeStrategy\":{\"deadlineSeconds\":1000}}";
	open_marathon();
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = &row, .put_count = 1, .started = &d });
	EQ_INT(records_load(ma, NULL), 0);
	struct app *x = app_find(ma, "/x");
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct cluster_facts facts = model_facts(ma);
	facts.elected_us = facts.unix_us;
	EQ_INT(decide_app(&a, &facts, x, &(struct app_facts){ 0 }).fault.kind, FAULT_NONE);
	facts.elected_us -= 1000 * SEC;
	const struct app_decision overdue = decide_app(&a, &facts, x, &(struct app_facts){ 0 });
	rollback_blame(ma, &overdue.fault);
	EQ_STR(x->deployment->blame, "/x was not deployed within 1000 s");
	close_marathon();
}

static bool allows(const char *id, bool enforces, const char *usual, const char *all)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct app_roles r = group_roles(ma, &arena, id, enforces, false);
	for (size_t i = 0; i < ARRAY_LEN(r.valid) && r.valid[i]; i++)
		buf_printf(&out, "%s ", r.valid[i]);
	return strcmp(r.usual, usual) == 0 && strcmp(buf_cstr(&out), all) == 0;
}

/* Deployments are loaded in the order of their ids, which are random. */
TEST(marathon_records, an_app_in_two_deployments_is_locked_by_the_later_one)
{
	rec_DeploymentAction actions[] = { { .app = "/changed" }, { .app = "/removed" } };
	rec_Deployment first = { .id = "z", .version = (char *)version(1), .actions = actions, .actions_count = 2 };
	rec_Deployment later = { .id = "a", .version = (char *)version(2), .actions = actions, .actions_count = 2 };
	rec_App row = app("/changed", 2);
	open_marathon();
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .started = &first });
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = &row, .put_count = 1, .started = &later });
	EQ_INT(records_load(ma, NULL), 0);
	EQ_STR(app_find(ma, "/changed")->deployment->id, "a");
	EQ_STR(app_find(ma, "/removed")->deployment->id, "a");
	close_marathon();
}

TEST(marathon_groups, one_made_by_name_is_kept_empty_and_says_which_roles_its_apps_may_have)
{
	rec_App row = app("/dev/x", 1), other = app("/old/x", 1);
	rec_AppsChange with = { .put = &row, .put_count = 1 };
	rec_Group made[] = { { .id = "/dev", .has_enforce_role = true, .enforce_role = true }, { .id = "/empty" } };
	char *removed[] = { "/empty" };
	struct err e;
	m.config.mesos_role = "all";
	m.config.enforces_role = true;
	open_marathon();
	propose(rec_Op_OP_GROUPS, rec_Groups_fields, &(rec_Groups){ .apps = &with, .put = made, .put_count = 2 });
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = &other, .put_count = 1 });
	EQ_INT(records_load(ma, &e), 0);
	TRUE(group_exists(ma, "/empty") && group_exists(ma, "/old") && !group_exists(ma, "/new"));
	TRUE(group_enforces(ma, "/dev/a") && !group_enforces(ma, "/empty") && !group_enforces(ma, "/old") && !group_enforces(ma, "/"));
	TRUE(group_enforces(ma, "/new/a"));        /* as the operator wants it of new ones */
	TRUE(allows("/dev/y", true, "dev", "dev "));
	TRUE(allows("/dev/x", true, "dev", "dev slave_public "));        /* it was stored without a role */
	TRUE(allows("/old/a/y", false, "all", "all old "));
	TRUE(allows("/y", false, "all", "all "));
	model_clear(ma);
	propose(rec_Op_OP_GROUPS, rec_Groups_fields, &(rec_Groups){ .removed = removed, .removed_count = 1 });
	EQ_INT(records_load(ma, &e), 0);
	TRUE(!group_exists(ma, "/empty"));
	close_marathon();
}

TEST(marathon_records, apps_of_a_whole_cluster_are_one_change)
{
	enum { APPS = 12000, EACH = 500 };
	AUTO_BUF struct buf plain = BUF_INIT;
	AUTO_BUF struct buf packed = BUF_INIT;
	rec_App *rows = arena_array(&arena, rec_App, APPS);
	struct propose p = { 0 };
	struct err e;
	for (int i = 0; i < APPS; i++) {
		rows[i] = app(arena_printf(&arena, "/a/x%d", i), 1);
		rows[i].json = arena_printf(&arena, "{\"id\":\"/a/x%d\",\"instances\":1,\"cmd\":\"%0*d\"}", i, EACH, i);
	}
	rec_AppsChange apps = { .put = rows, .put_count = APPS };
	EQ_INT(pb_write(rec_Groups_fields, &(rec_Groups){ .apps = &apps }, &plain, NULL), 0);
	TRUE(plain.len > LIMIT_OP_BYTES);
	EQ_INT(gzip_write(buf_view(&plain), &packed, NULL), 0);
	open_marathon();
	store_propose(m.store, rec_Op_OP_GROUPS_PACKED, buf_view(&packed), 20 * SEC, &p, on_stored);
	loop_run(m.node.loop);
	EQ_INT(records_load(ma, &e), 0);
	EQ_INT(map_count(&ma->apps), APPS);
	TRUE(group_exists(ma, "/a"));
	close_marathon();
}

TEST(marathon_delay, grows_by_its_factor_up_to_the_maximum_and_can_be_reset)
{
	rec_App row = app("/x", 1);
	row.json = "{\"instances\":1,\"backoffSeconds\":10,\"backoffFactor\":2,\"maxLaunchDelaySeconds\":30}";
	open_marathon();
	propose(rec_Op_OP_APPS, rec_AppsChange_fields, &(rec_AppsChange){ .put = &row, .put_count = 1 });
	EQ_INT(records_load(ma, NULL), 0);
	struct app *x = app_find(ma, "/x");
	for (int64_t seconds = 10; seconds <= 40; seconds += 10) {
		app_delay(x);
		EQ_INT(x->delay_us, MIN(seconds, (int64_t)30) * SEC);
	}
	app_delay_reset(x);
	app_delay(x);
	EQ_INT(x->delay_us, 10 * SEC);
	close_marathon();
}

static bool has_event(size_t at, const char *type, const char *text)
{
	return cstr_eq(event_history_at(&ma->history, at)->type, type) &&
	       strstr(event_history_at(&ma->history, at)->data, text);
}

TEST(marathon_events, rare_events_have_the_fields_of_marathon)
{
	open_marathon();
	ma->events_wanted = true;
	ma->client.id = xstrdup("f-0000");
	event_group_change(ma, "/g", version(1), "no room");
	event_stranger_ended(ma, "g_x.1", mesos_v1_TaskState_TASK_FAILED);
	event_scheduler(ma, "scheduler_registered_event");
	event_scheduler(ma, "scheduler_reregistered_event");
	event_scheduler(ma, "scheduler_disconnected_event");
	TRUE(has_event(0, "group_change_failed", "001Z\",\"reason\":\"no room\""));
	TRUE(has_event(1, "unknown_instance_terminated_event", "\"/g/x\",\"condition\":\"Failed\""));
	TRUE(has_event(2, "scheduler_registered_event", "\"frameworkId\":\"f-0000\",\"master\":"));
	TRUE(has_event(3, "scheduler_reregistered_event", "\"master\":"));
	TRUE(has_event(4, "scheduler_disconnected_event", "\"timestamp\":"));
	events_stop(ma);
	close_marathon();
}

TEST(marathon_events, a_message_of_an_executor_is_an_array_of_bytes)
{
	mesos_v1_scheduler_Event_Message message = {
		.agent_id = &(mesos_v1_AgentID){ "S0" }, .executor_id = &(mesos_v1_ExecutorID){ "e" },
		.data = pb_bytes_put(&arena, STR("hi\xff")),
	};
	open_marathon();
	ma->events_wanted = true;
	event_framework_message(ma, &message);
	EQ_STR(event_history_at(&ma->history, 0)->type, "framework_message_event");
	HAS(event_history_at(&ma->history, 0)->data, "\"executorId\":\"e\",\"slaveId\":\"S0\",\"message\":[104,105,-1]}");
	events_stop(ma);
	close_marathon();
}
