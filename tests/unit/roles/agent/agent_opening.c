/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/tasks.h"
#include "tests/lib/slow_disk.h"
#include "tests/lib/test.h"

TEST(agent_opening, a_task_does_not_open_behind_a_registration_that_lists_it_as_opening)
{
	static struct agent a;
	mesos_v1_Label vip = { "VIP_0", "/web:80" };
	mesos_v1_Port port = { .number = 1, .labels = &(mesos_v1_Labels){ 1, &vip } };
	mesos_v1_DiscoveryInfo discovery = { .ports = &(mesos_v1_Ports){ 1, &port } };
	mesos_v1_TaskInfo info = { .name = "web",
				   .task_id = &(mesos_v1_TaskID){ "t" },
				   .agent_id = &(mesos_v1_AgentID){ "S0" },
				   .discovery = &discovery };
	struct task t = { .agent = &a, .info = &info };
	a.node.loop = slow_disk_loop();
	list_init(&a.opening);
	a.register_call.peer = (struct rpc_peer *)&a; /* it waits for the reply */
	opening_watch(&t);
	slow_disk_pass(a.node.loop, 5 * SEC, true);
	FALSE(t.open);

	a.register_call.peer = NULL;
	slow_disk_pass(a.node.loop, SEC, true);
	TRUE(t.open);
}
