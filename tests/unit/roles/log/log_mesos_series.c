/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/mesos_series.h"
#include "tests/lib/test.h"

/* Whether the scrape of that snapshot has that line. */
static bool serves(const char *snapshot, const char *line)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct families fs = { .rows = { .count = 0 } }, none = fs;
	yyjson_val *v = NULL;
	if (json_parse_in(&a, str_of(snapshot), &v, NULL) != 0)
		return false;
	mesos_series_add(&fs, v, "h", "untyped");
	families_write(&fs, &none, &out);
	families_fini(&fs);
	return strstr(buf_cstr(&out), arena_printf(&a, "\n%s\n", line)) != NULL;
}

#define AGENT "{dcos_component_name=\"Mesos Agent\",host=\"h\""
#define MASTER "{dcos_component_name=\"Mesos Master\",host=\"h\",state="
#define LEADER MASTER "\"leader\""
#define LEADS(path) "{\"master/elected\": 1, \"" path "\": 2}"

TEST(log_mesos_series, masters_say_whether_they_lead)
{
	TRUE(serves("{\"master/elected\": 0}", "mesos_master_elected" MASTER "\"standby\"} 0.0"));
	TRUE(serves(LEADS("master/tasks_running"), "mesos_master_tasks_running" LEADER "} 2.0"));
	TRUE(serves(LEADS("marathon.apps.active.gauge"), "marathon_apps_active_gauge" LEADER "} 2.0"));
	TRUE(serves("{\"slave/registered\": 1}", "mesos_slave_registered" AGENT "} 1.0"));
}

#define FRAMEWORK LEADER ",framework_name=\"a/b c\",framework_id=\"7\""

TEST(log_mesos_series, frameworks_become_labels)
{
	TRUE(serves(LEADS("master/frameworks/a%2Fb%20c/7/calls"),
		    "mesos_master_frameworks_calls_total" FRAMEWORK "} 2.0"));
	TRUE(serves(LEADS("master/frameworks/a%2Fb%20c/7/calls/kill"),
		    "mesos_master_frameworks_calls" FRAMEWORK ",call_type=\"kill\"} 2.0"));
	TRUE(serves(LEADS("master/frameworks/a%2Fb%20c/7/tasks/active/task_running"),
		    "mesos_master_frameworks_tasks_active" FRAMEWORK ",task_state=\"task_running\"} 2.0"));
	TRUE(!serves(LEADS("master/frameworks/a%2Fb%20c/7/calls/KILL"),
		     "mesos_master_frameworks_calls" FRAMEWORK ",call_type=\"KILL\"} 2.0"));
}

TEST(log_mesos_series, roles_become_labels_also_nested_ones)
{
	TRUE(serves(LEADS("allocator/mesos/roles/*/shares/dominant"),
		    "mesos_allocator_roles_shares_dominant" LEADER ",role_name=\"*\"} 2.0"));
	TRUE(serves(LEADS("allocator/mesos/quota/roles/dev/resources/resources/mem/guarantee"),
		    "mesos_allocator_quota_roles_resources_guarantee" LEADER
		    ",role_name=\"dev/resources\",resource=\"mem\"} 2.0"));
	TRUE(serves(LEADS("allocator/mesos/roles/x"), "mesos_allocator_mesos_roles_x" LEADER "} 2.0"));
}
