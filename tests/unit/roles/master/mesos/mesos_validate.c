/* SPDX-License-Identifier: Apache-2.0 */
/* What schedulers may send: the sentences are those clients of Mesos know. */
#include "net/protobuf/pb_json.h"
#include "roles/master/mesos/model/validate.h"
#include "roles/mesos/secrets.h"
#include "tests/lib/test.h"

static void id_refused(const char *id, const char *why)
{
	struct err e = { 0 };
	FALSE(validate_id(id, &e));
	EQ_STR(e.text, why);
}

TEST(mesos_validate, ids)
{
	struct err e = { 0 };
	char longest[257];
	memset(longest, 'a', 256);
	longest[256] = '\0';
	id_refused(longest, "ID must not be greater than 255 characters");
	longest[255] = '\0';
	TRUE(validate_id(longest, &e));
	TRUE(validate_id("sise.0b1c-9", &e));
	id_refused("", "ID must not be empty");
	id_refused("..", "'..' is disallowed");
	id_refused("a/b", "'a/b' contains invalid characters");
	id_refused("a\\b", "'a\\b' contains invalid characters");
	id_refused("a\nb", "'a\nb' contains invalid characters");
}

TEST(mesos_validate, roles)
{
	const char *good[] = { "*", "slave_public", "eng/dev", "a.b" };
	const char *bad[] = { "", "/a", "a/", "a//b", "a/../b", "-a", "a/*", "a b", "." };
	for (size_t i = 0; i < ARRAY_LEN(good); i++)
		TRUE(validate_role(good[i]));
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		FALSE(validate_role(bad[i]));
}

static void framework_refused(const char *json, const char *why)
{
	struct arena a = ARENA_INIT;
	struct err e = { 0 };
	mesos_v1_FrameworkInfo info;
	EQ_INT(pb_json_parse(&a, &mesos_v1_FrameworkInfo_json, json, strlen(json), &info, &e), 0);
	EQ_INT(validate_framework(&info, &e), E_INVALID);
	EQ_STR(e.text, why);
	arena_fini(&a);
}

#define WHO "\"user\":\"root\",\"name\":\"f\""
#define MULTI "\"capabilities\":[{\"type\":\"MULTI_ROLE\"}]"

TEST(mesos_validate, frameworks)
{
	framework_refused("{" WHO "," MULTI ",\"role\":\"x\"}",
			  "'FrameworkInfo.role' must not be set when the framework is MULTI_ROLE capable");
	framework_refused("{" WHO ",\"roles\":[\"x\"]}",
			  "'FrameworkInfo.roles' must not be set when the framework is not MULTI_ROLE capable");
	framework_refused("{" WHO "," MULTI ",\"roles\":[\"x\",\"x\"]}", "'FrameworkInfo.roles' contains duplicate items: x");
	framework_refused("{" WHO "," MULTI ",\"roles\":[\"/x\"]}", "'FrameworkInfo.roles' contains invalid role: /x");
	framework_refused("{" WHO ",\"role\":\"/x\"}", "'FrameworkInfo.role' is not a valid role: /x");
	framework_refused("{" WHO ",\"failover_timeout\":-1}", "The framework failover_timeout (-1) is invalid");
	framework_refused("{" WHO ",\"failover_timeout\":1e300}", "The framework failover_timeout (1e+300) is invalid");
}

#define ID(id) "\"task_id\":{\"value\":\"" id "\"}"
#define ON(id) "\"agent_id\":{\"value\":\"" id "\"}"
#define CPU(n) "\"resources\":[{\"name\":\"cpus\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" #n "}}]"
#define CMD "\"command\":{\"value\":\"true\"}"
#define GOOD ID("t") "," ON("S0") "," CPU(1)
#define EXECUTOR(id) "\"executor_id\":{\"value\":\"" id "\"}," CMD
#define WITH_SECRET(id) \
	"\"executor_id\":{\"value\":\"" id "\"},\"command\":{\"value\":\"true\",\"environment\":" \
	"{\"variables\":[{\"name\":\"KEY\",\"type\":\"SECRET\"," \
	"\"secret\":{\"type\":\"VALUE\",\"value\":{\"data\":\"czNjcmV0\"}}}]}}"

/* A launch of framework "fw" on agent "S0", where task "old" runs under executor "x". */
static void launch_refused(bool group, const char *json, const char *why)
{
	struct arena a = ARENA_INIT;
	struct err e = { 0 };
	struct framework f = { .id = "fw" };
	struct agent agent = { .id = "S0", .sm.state = AGENT_ACTIVE };
	struct task old = { .id = "old", .framework = &f, .agent = &agent, .executor_id = "x", .holds = true };
	mesos_v1_TaskInfo runs, t;
	mesos_v1_Offer_Operation_LaunchGroup g;
	const char *info = "{\"name\":\"old\"," ID("old") "," ON("S0") "," CPU(1) ",\"executor\":{" WITH_SECRET("x") "}}";
	EQ_INT(pb_json_parse(&a, &mesos_v1_TaskInfo_json, info, strlen(info), &runs, &e), 0);
	EQ_INT(blob_pack(&old.info, mesos_v1_TaskInfo_fields, SECRETS_HIDDEN(&a, mesos_v1_TaskInfo, &runs, &e), &e), 0);
	list_init(&agent.tasks);
	list_push(&agent.tasks, &old.agent_link);
	map_put_c(&f.tasks, "old", &old);
	(void)pb_json_parse(&a, group ? &mesos_v1_Offer_Operation_LaunchGroup_json : &mesos_v1_TaskInfo_json, json, strlen(json),
			    group ? (void *)&g : &t, &e);
	EQ_STR(e.text, "");
	(void)(group ? validate_group(&f, &agent, "*", g.task_group, g.executor, &e) : validate_task(&f, &agent, "*", &t, &e));
	EQ_STR(e.text, why);
	map_fini(&f.tasks);
	blob_fini(&old.info);
	arena_fini(&a);
}

static void task_refused(const char *members, const char *why)
{
	AUTO_FREE char *json = xasprintf("{\"name\":\"t\",%s}", members);
	launch_refused(false, json, why);
}

TEST(mesos_validate, tasks)
{
	task_refused(GOOD "," CMD, "");
	task_refused(ID("a/b") "," ON("S0") "," CPU(1) "," CMD, "'a/b' contains invalid characters");
	task_refused(ID("old") "," ON("S0") "," CPU(1) "," CMD, "Task has duplicate ID: old");
	task_refused(ID("t") "," ON("S1") "," CPU(1) "," CMD, "Task uses invalid agent S1 while agent S0 is expected");
	task_refused(ID("t") "," ON("S0") "," CMD, "Task uses no resources");
	task_refused(ID("t") "," ON("S0") "," CPU(-1) "," CMD, "Task uses invalid resources: Invalid resources: resource 'cpus' has an impossible amount (-1)");
	task_refused(GOOD, "Task should have at least one (but not both) of CommandInfo or ExecutorInfo present");
	task_refused(GOOD "," CMD ",\"executor\":{" EXECUTOR("e") "}",
		     "Task should have at least one (but not both) of CommandInfo or ExecutorInfo present");
	task_refused(GOOD "," CMD ",\"kill_policy\":{\"grace_period\":{\"nanoseconds\":-1}}",
		     "Task's 'kill_policy.grace_period' must be non-negative");
	task_refused(GOOD "," CMD ",\"max_completion_time\":{\"nanoseconds\":-1}", "Task's `max_completion_time` must be non-negative");
	task_refused(GOOD "," CMD ",\"limits\":{\"disk\":{\"value\":2}}", "Only cpus and mem may be included in a task's resource limits");
	task_refused(GOOD "," CMD ",\"limits\":{\"mem\":{\"value\":2}}", "When a memory limit is specified, a memory request must also be specified");
	task_refused(GOOD "," CMD ",\"limits\":{\"cpus\":{\"value\":0.5}}", "The cpu limit must be greater than or equal to the cpu request");
}

TEST(mesos_validate, checks_of_tasks)
{
#define HEALTH(members) GOOD "," CMD ",\"health_check\":{" members "}"
#define CHECK(members) GOOD "," CMD ",\"check\":{" members "}"
	task_refused(HEALTH("\"type\":\"TCP\",\"tcp\":{\"port\":1},\"delay_seconds\":0"), "");
	task_refused(HEALTH(""), "Task uses invalid health check: HealthCheck must specify 'type'");
	task_refused(HEALTH("\"type\":\"HTTP\""), "Task uses invalid health check: Expecting 'http' to be set for HTTP health check");
	task_refused(HEALTH("\"type\":\"COMMAND\",\"command\":{}"), "Task uses invalid health check: Command health check must contain 'shell command'");
	task_refused(HEALTH("\"type\":\"HTTP\",\"http\":{\"port\":1,\"scheme\":\"ftp\"}"),
		     "Task uses invalid health check: Unsupported HTTP health check scheme: 'ftp'");
	task_refused(HEALTH("\"type\":\"HTTP\",\"http\":{\"port\":1,\"path\":\"x\"}"),
		     "Task uses invalid health check: The path 'x' of HTTP health check must start with '/'");
	task_refused(HEALTH("\"type\":\"TCP\",\"tcp\":{\"port\":1},\"interval_seconds\":-1"),
		     "Task uses invalid health check: Expecting 'interval_seconds' to be non-negative");
	task_refused(CHECK("\"type\":\"COMMAND\""), "Task uses invalid check: Expecting 'command' to be set for COMMAND check");
	task_refused(CHECK("\"type\":\"TCP\",\"tcp\":{\"port\":1},\"timeout_seconds\":-1"),
		     "Task uses invalid check: Expecting 'timeout_seconds' to be non-negative");
}

TEST(mesos_validate, containers_of_tasks)
{
#define VOLUME(members) GOOD "," CMD ",\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"container_path\":\"a\",\"mode\":\"RW\"" members "}]}"
#define VARIABLE(members) GOOD ",\"command\":{\"value\":\"true\",\"environment\":{\"variables\":[{\"name\":\"A\"" members "}]}}"
	task_refused(GOOD "," CMD ",\"container\":{\"type\":\"DOCKER\"}",
		     "Task's `ContainerInfo` is invalid: DockerInfo 'docker' is not set for DOCKER typed ContainerInfo");
	task_refused(VOLUME(",\"host_path\":\"/a\""), "");
	task_refused(VOLUME(""), "Task's `ContainerInfo` is invalid: Invalid volume: Only one of them should be set: 'host_path', 'image' and 'source'");
	task_refused(VOLUME(",\"source\":{\"type\":\"HOST_PATH\"}"),
		     "Task's `ContainerInfo` is invalid: Invalid volume: 'source.host_path' is not set for HOST_PATH volume");
	task_refused(VARIABLE(""), "Task's `CommandInfo` is invalid: Environment variable 'A' of type 'VALUE' must have a value set");
	task_refused(VARIABLE(",\"type\":\"SECRET\",\"secret\":{\"type\":\"VALUE\"}"),
		     "Task's `CommandInfo` is invalid: Environment variable 'A' specifies an invalid secret: "
		     "Secret of type VALUE must have the 'value' field set");
}

TEST(mesos_validate, resources_of_tasks)
{
#define HAS_ROWS(rows) ID("t") "," ON("S0") ",\"resources\":[" rows "]," CMD
#define SCALAR(name, v, more) "{\"name\":\"" name "\",\"type\":\"SCALAR\",\"scalar\":{\"value\":" #v "}" more "}"
#define PORTS "{\"name\":\"ports\",\"type\":\"RANGES\",\"ranges\":{\"range\":[{\"begin\":80,\"end\":81}]}}"
#define DISK(id) SCALAR("disk", 1, ",\"role\":\"r\",\"disk\":{\"persistence\":{\"id\":\"" id "\"},\"volume\":{\"container_path\":\"v\",\"mode\":\"RW\"}}")
	task_refused(HAS_ROWS(DISK("a") "," DISK("b")), "");
	task_refused(HAS_ROWS(DISK("a") "," DISK("a")), "Task uses duplicate persistence ID: Persistence ID 'a' is not unique");
	task_refused(HAS_ROWS(SCALAR("gpus", 0.5, "")),
		     "Task uses invalid resources: Invalid 'gpus' resource: The 'gpus' resource must be an unsigned integer");
	task_refused(HAS_ROWS(SCALAR("disk", 1, ",\"disk\":{}")), "Task uses invalid resources: Invalid DiskInfo: DiskInfo is set but empty");
	task_refused(HAS_ROWS(SCALAR("cpus", 1, ",\"revocable\":{}") "," SCALAR("cpus", 1, "")),
		     "Task mixes revocable and non-revocable resources: Cannot use both revocable and non-revocable 'cpus' at the same time");
	task_refused(HAS_ROWS(SCALAR("cpus", 1, ",\"allocation_info\":{\"role\":\"a\"}") "," SCALAR("mem", 1, ",\"allocation_info\":{\"role\":\"b\"}")),
		     "Invalid task resources: The resources have multiple allocation roles ('b' and 'a') but only one allocation role is allowed");
	task_refused(ID("t") "," ON("S0") ",\"resources\":[" PORTS "],\"executor\":{" EXECUTOR("e") ",\"resources\":[" PORTS "]}",
		     "There are overlapping resources in the task resources ports:[80-81] and executor resources ports:[80-81]");
}

TEST(mesos_validate, executors)
{
	task_refused(GOOD ",\"executor\":{" EXECUTOR("e") "}", "");
	task_refused(GOOD ",\"executor\":{" WITH_SECRET("x") "}", "");
	task_refused(GOOD ",\"executor\":{" WITH_SECRET("x") ",\"name\":\"other\"}",
		     "ExecutorInfo is not compatible with existing ExecutorInfo with same ExecutorID 'x'");
	task_refused(GOOD ",\"executor\":{\"executor_id\":{\"value\":\"e\"}}", "'ExecutorInfo.command' must be set for 'CUSTOM' executor");
	task_refused(GOOD ",\"executor\":{" EXECUTOR("") "}", "ID must not be empty");
	task_refused(GOOD ",\"executor\":{" EXECUTOR("e") ",\"framework_id\":{\"value\":\"g\"}}",
		     "ExecutorInfo has an invalid FrameworkID (Actual: g vs Expected: fw)");
	task_refused(GOOD ",\"executor\":{\"type\":\"DEFAULT\",\"executor_id\":{\"value\":\"e\"}}", "'ExecutorInfo.type' must be 'CUSTOM'");
}

TEST(mesos_validate, groups)
{
#define GROUP(executor, task) "{\"executor\":{\"executor_id\":{\"value\":\"e\"}" executor "},\"task_group\":{\"tasks\":[{\"name\":\"t\"," task "}]}}"
#define ENOUGH ",\"type\":\"DEFAULT\",\"resources\":[" SCALAR("cpus", 0.1, "") "," SCALAR("mem", 32, "") "," SCALAR("disk", 1, "") "]"
	launch_refused(true, GROUP(ENOUGH, GOOD "," CMD), "");
	launch_refused(true, GROUP(ENOUGH, ID("t") "," ON("S0") "," CMD), "Task 't' is invalid: Task uses no resources");
	launch_refused(true, GROUP(ENOUGH, GOOD "," CMD ",\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"a\"}}"),
		       "Task 't' is invalid: Docker ContainerInfo is not supported on the task");
	launch_refused(true, GROUP(",\"type\":\"DEFAULT\"", GOOD "," CMD), "Executor 'e' uses less CPUs (0) than the minimum required (0.01)");
	launch_refused(true, GROUP(",\"command\":{\"value\":\"x\"}", GOOD "," CMD), "'ExecutorInfo.type' must be set");
	launch_refused(true, GROUP(ENOUGH, GOOD "," CMD ",\"executor\":{" EXECUTOR("e") "}"),
		       "The `ExecutorInfo` of task 't' is different from executor 'e'");
}

static void call_refused(const char *json, const char *why)
{
	struct arena a = ARENA_INIT;
	struct err e = { 0 };
	mesos_v1_scheduler_Call c;
	pb_json_parse(&a, &mesos_v1_scheduler_Call_json, json, strlen(json), &c, &e);
	EQ_STR(e.text, "");
	(void)validate_call(&c, &e);
	EQ_STR(e.text, why);
	arena_fini(&a);
}

TEST(mesos_validate, calls)
{
	call_refused("{}", "Expecting 'type' to be present");
	call_refused("{\"type\":\"REVIVE\"}", "Expecting 'framework_id' to be present");
	call_refused("{\"type\":\"ACCEPT\",\"framework_id\":{\"value\":\"f\"}}", "Expecting 'accept' to be present");
	call_refused("{\"type\":\"SUBSCRIBE\",\"framework_id\":{\"value\":\"f\"},\"subscribe\":{\"framework_info\":{" WHO "}}}",
		     "'framework_id' differs from 'subscribe.framework_info.id'");
	call_refused("{\"type\":\"ACKNOWLEDGE\",\"framework_id\":{\"value\":\"f\"},\"acknowledge\":{\"agent_id\":{\"value\":\"S0\"},"
		     "\"task_id\":{\"value\":\"t\"},\"uuid\":\"YWJj\"}}", "Not a valid UUID");
	call_refused("{\"type\":\"REVIVE\",\"framework_id\":{\"value\":\"f\"}}", "");
}
