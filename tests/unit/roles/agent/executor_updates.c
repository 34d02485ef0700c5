/* SPDX-License-Identifier: Apache-2.0 */
/* The status updates that an agent accepts from an executor. */
#include "net/protobuf/pb_util.h"
#include "roles/agent/executors.h"
#include "tests/lib/test.h"

TEST(executor_updates, an_unknown_state_is_refused_also_when_resent)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct err e = { 0 };
	mesos_v1_TaskStatus status = {
		.task_id = &(mesos_v1_TaskID){ "t" }, .state = mesos_v1_TaskState_TASK_RUNNING,
		.has_source = true, .source = mesos_v1_TaskStatus_Source_SOURCE_EXECUTOR,
		.uuid = pb_bytes_put(&arena, STR("0123456789abcdef")),
	};
	mesos_v1_executor_Call_Update update = { .status = &status };
	mesos_v1_executor_Call call = {
		.executor_id = &(mesos_v1_ExecutorID){ "x" }, .framework_id = &(mesos_v1_FrameworkID){ "f" },
		.has_type = true, .type = mesos_v1_executor_Call_Type_UPDATE, .update = &update,
	};
	mesos_v1_executor_Call again = {
		.executor_id = call.executor_id, .framework_id = call.framework_id,
		.has_type = true, .type = mesos_v1_executor_Call_Type_SUBSCRIBE,
		.subscribe = &(mesos_v1_executor_Call_Subscribe){ .unacknowledged_updates = &update, .unacknowledged_updates_count = 1 },
	};
	EQ_INT(executor_check_call(&call, &e), 0);
	EQ_INT(executor_check_call(&again, &e), 0);
	status.state = (mesos_v1_TaskState)_mesos_v1_TaskState_ARRAYSIZE;
	EQ_INT(executor_check_call(&call, &e), E_USAGE);
	EQ_INT(executor_check_call(&again, &e), E_USAGE);
}
