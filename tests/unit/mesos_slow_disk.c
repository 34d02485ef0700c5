/* SPDX-License-Identifier: Apache-2.0 */
/* The Mesos master on a real store whose disk stalls. */
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/quota.h"
#include "tests/lib/slow_disk.h"
#include "tests/lib/test.h"

static struct master master;
static struct loop *view_loop;               /* never runs; a virtual loop cannot watch files */

static void open_leader(void)
{
	struct store_config store = { .dir = test_dir(), .member_id = 1, .address = "ab12" };
	struct model_config model = {
		.master_id = "m", .ip = "10.0.0.1", .hostname = "m", .ping_timeout_us = 15 * SEC,
	};
	struct loop *l = master.node.loop = slow_disk_loop();
	EQ_INT(store_open(l, &store, &master.store, NULL), 0);
	view_loop = loop_new();
	EQ_INT(view_open(view_loop, test_dir(), &master.node.view, NULL), 0);
	TRUE(view_try_lock(master.node.view));
	view_new_term(master.node.view, 1);
	master.mesos = mesos_new(&master);
	EQ_INT(store_start(master.store, NULL), 0);
	slow_disk_pass(l, 5 * SEC, true);
	TRUE(store_leads(master.store));
	master.mesos->model = xcalloc(1, sizeof(struct model));
	model_init(master.mesos->model, &model);
}

static void close_leader(void)
{
	mesos_free(master.mesos);
	view_close(master.node.view);
	loop_free(view_loop);
	store_close(master.store);
}

TEST(mesos_slow_disk, changes_of_operators_that_are_stored_late_take_effect)
{
	mesos_v1_WeightInfo weight = { .weight = 3, .role = "eng" };
	mesos_v1_quota_QuotaConfig_LimitsEntry cpus = { "cpus", &(mesos_v1_Value_Scalar){ 1 } };
	mesos_v1_quota_QuotaConfig quota = { .role = "eng", .limits = &cpus, .limits_count = 1 };
	mesos_v1_maintenance_Schedule schedule = { .windows_count = 0 };
	mesos_v1_AgentInfo info = { .hostname = "a" };
	struct err e = { 0 };
	open_leader();
	struct model *m = mesos_enter(master.mesos);
	agents_load(m, &(rec_Agent){ .id = "S0", .info = &info, .ip = "10.0.0.2", .node = "a" });
	EQ_INT(agents_deactivate(m, "S0", NULL, &e), 0);
	EQ_INT(maintenance_update(m, &schedule, NULL, &e), 0);
	EQ_INT(quota_update(m, &quota, 1, true, NULL, &e), 0);
	EQ_INT(weights_update(m, &weight, 1, NULL, &e), 0);
	slow_disk_pass(master.node.loop, MINUTE, false);
	TRUE(!agents_find(m, "S0")->life.deactivated);

	slow_disk_pass(master.node.loop, SEC, true);
	TRUE(agents_find(m, "S0")->life.deactivated);
	TRUE(m->maintenance.row != NULL);
	TRUE(quota_find(m, "eng") != NULL);
	TRUE(map_find_c(&m->weights, "eng") != NULL);
	close_leader();
}
