/* SPDX-License-Identifier: Apache-2.0 */
/* Checks of apps: how the executor is told of them, and what their results make of instances. */
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/marathon/health.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/scheduler/task.h"
#include "roles/mesos/causes.h"
#include "tests/lib/test.h"

#define V1 "2026-01-01T00:00:00.000Z"

static struct arena arena = ARENA_INIT;      /* each test is a process of its own */
static struct spec *used[8];                 /* what the arena's messages point into */
static size_t used_count;

static struct spec *app(const char *json)
{
	struct spec *s = NULL;
	struct err e = { 0 };
	rec_App r = { .id = "/web", .version = V1, .json = (char *)json, .last_scaling_at = V1, .last_config_change_at = V1 };
	if (spec_new(&r, &s, &e) != 0)
		FAIL("%s", e.text);
	used[used_count++ % ARRAY_LEN(used)] = s;
	return s;
}

/* ---- told ---- */

static mesos_v1_TaskInfo task(const char *json)
{
	static uint32_t ports[] = { 31005, 31006 };
	struct spec *s = app(json);
	struct instance in = { .task_id = "web.1", .agent_id = "S0", .host = "10.0.0.1", .ports = ports, .port_count = 2 };
	mesos_v1_TaskInfo t;
	struct taken taken = { 0 };
	struct err e = { 0 };
	if (task_build(&arena, s, &in, &taken, &t, &e) != 0)
		FAIL("%s", e.text);
	return t;
}

#define PORTS "\"portDefinitions\":[{\"port\":0,\"name\":\"web\"},{\"port\":0,\"name\":\"admin\"}]"

TEST(marathon_checks, first_health_check_is_mesos_own_and_further_ones_are_ours)
{
	mesos_v1_TaskInfo t = task("{" PORTS ",\"healthChecks\":["
				   "{\"protocol\":\"HTTPS\",\"path\":\"/up\",\"portIndex\":1,\"gracePeriodSeconds\":7,"
				   "\"intervalSeconds\":2,\"timeoutSeconds\":1,\"maxConsecutiveFailures\":4},"
				   "{\"protocol\":\"TCP\",\"port\":8080,\"maxConsecutiveFailures\":0,\"gracePeriodSeconds\":0},"
				   "{\"protocol\":\"COMMAND\",\"command\":{\"value\":\"test -e ok\"}}]}");
	const mesos_v1_HealthCheck *first = t.health_check, *tcp = &t.dcos_health_checks[0], *command = &t.dcos_health_checks[1];
	EQ_INT(t.dcos_health_checks_count, 2);
	EQ_INT(first->type, mesos_v1_HealthCheck_Type_HTTP);
	EQ_INT(first->http->port, 31006);
	EQ_STR(first->http->path, "/up");
	EQ_STR(first->http->scheme, "https");
	EQ_INT(first->grace_period_seconds, 7);
	EQ_INT(first->interval_seconds, 2);
	EQ_INT(first->delay_seconds, 0);             /* the grace period forgives early probes */
	EQ_INT(first->timeout_seconds, 1);
	EQ_INT(first->consecutive_failures, 4);
	EQ_INT(tcp->type, mesos_v1_HealthCheck_Type_TCP);
	EQ_INT(tcp->tcp->port, 8080);
	EQ_INT(tcp->delay_seconds, 5);
	EQ_INT(tcp->consecutive_failures, UINT32_MAX);     /* 0: never kill */
	EQ_INT(command->type, mesos_v1_HealthCheck_Type_COMMAND);
	EQ_STR(command->command->value, "test -e ok");
	EQ_INT(command->delay_seconds, 15);
	TRUE(!t.check);
}

TEST(marathon_checks, readiness_is_asked_of_the_port_it_names)
{
	mesos_v1_TaskInfo t = task("{" PORTS ",\"readinessChecks\":[{\"portName\":\"admin\",\"path\":\"/ready\","
				   "\"intervalSeconds\":3,\"timeoutSeconds\":2}]}");
	EQ_INT(t.check->type, mesos_v1_CheckInfo_Type_HTTP);
	EQ_INT(t.check->http->port, 31006);
	EQ_STR(t.check->http->path, "/ready");
	EQ_INT(t.check->delay_seconds, 0);
	EQ_INT(t.check->interval_seconds, 3);
	TRUE(!t.health_check);
}

TEST(marathon_checks, check_of_an_app_is_passed_on)
{
	mesos_v1_TaskInfo t = task("{" PORTS ",\"check\":{\"exec\":{\"command\":{\"argv\":[\"true\",\"-x\"]}},\"delaySeconds\":1}}");
	EQ_INT(t.check->type, mesos_v1_CheckInfo_Type_COMMAND);
	EQ_STR(t.check->command->command->value, "true");
	EQ_INT(t.check->command->command->arguments_count, 2);
	FALSE(t.check->command->command->shell);
	t = task("{" PORTS ",\"check\":{\"tcp\":{\"portIndex\":1}}}");
	EQ_INT(t.check->tcp->port, 31006);
}

TEST(marathon_checks, an_own_executor_gets_the_command_and_the_container)
{
	mesos_v1_TaskInfo t = task("{\"args\":[\"a b\",\"it's\"],\"container\":{\"type\":\"MESOS\"}}");
	task_use_executor(&arena, "./x", &t);
	TRUE(!t.command && !t.container && t.executor->container && t.executor->command->shell);
	EQ_STR(t.executor->executor_id->value, "web.1");
	EQ_STR(t.executor->command->value,
	       "test -x './x' || chmod ug+rx './x' && exec './x' 'a b' 'it'\\''s'");
}

TEST(marathon_checks, fetch_becomes_uris_of_the_command)
{
	mesos_v1_TaskInfo t = task("{\"cmd\":\"x\",\"fetch\":[{\"uri\":\"http://h/a.tgz\"},{\"uri\":\"file:///b\",\"extract\":false,"
				   "\"executable\":true,\"cache\":true,\"destPath\":\"c\"}]}");
	const mesos_v1_CommandInfo_URI *u = t.command->uris;
	EQ_INT(t.command->uris_count, 2);
	EQ_STR(u[0].value, "http://h/a.tgz");
	TRUE(u[0].extract && !u[0].executable && !u[0].cache && !u[0].output_file);
	TRUE(!u[1].extract && u[1].executable && u[1].cache);
	EQ_STR(u[1].output_file, "c");
}

TEST(marathon_checks, the_docker_parameter_name_does_not_reach_mesos)
{
	mesos_v1_TaskInfo t = task("{\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"i\","
				   "\"parameters\":[{\"key\":\"name\"},{\"key\":\"init\"}]}}}");
	EQ_INT(t.container->docker->parameters_count, 1);
	EQ_STR(t.container->docker->parameters[0].key, "init");
}

/* ---- heard ---- */

static struct marathon ma;

static struct instance *running(struct spec *s)
{
	struct app *a = arena_new(&arena, struct app);
	struct instance *i = arena_new(&arena, struct instance);
	a->ma = &ma;
	a->id = "/web";
	a->spec = s;
	i->app = a;
	i->task_id = "web.1";
	i->version = i->config = V1;
	i->state = mesos_v1_TaskState_TASK_RUNNING;
	i->check_count = s->health_check_count;
	i->checks = arena_array(&arena, mesos_v1_CheckResult, i->check_count + 1);
	i->check_reads_readiness = i->awaits_readiness = s->readiness_name != NULL;
	return i;
}

static mesos_v1_TaskStatus status(mesos_v1_CheckResult *results, pb_size_t count)
{
	return (mesos_v1_TaskStatus){ .state = mesos_v1_TaskState_TASK_RUNNING, .dcos_check_results = results, .dcos_check_results_count = count };
}

static mesos_v1_CheckResult good(int64_t us)
{
	return (mesos_v1_CheckResult){ .has_healthy = true, .healthy = true, .first_success_us = us, .last_success_us = us };
}

static mesos_v1_CheckResult bad(int64_t us, char *cause)
{
	return (mesos_v1_CheckResult){ .has_healthy = true, .last_failure_us = us, .cause = cause };
}

TEST(marathon_health, healthy_is_who_passes_all_checks)
{
	struct instance *i = running(app("{\"healthChecks\":[{},{}]}"));
	mesos_v1_CheckResult half[] = { good(1), { 0 } }, both[] = { good(1), good(2) }, one_bad[] = { good(3), bad(3, "connection refused") };
	mesos_v1_TaskStatus s = status(half, 2);
	EQ_INT(health_of(i), HEALTH_UNKNOWN);
	TRUE(health_take(i, NULL, &s));
	EQ_INT(health_of(i), HEALTH_UNKNOWN);
	FALSE(instance_ready(i));
	s = status(both, 2);
	TRUE(health_take(i, NULL, &s));
	EQ_INT(health_of(i), HEALTH_GOOD);
	TRUE(instance_ready(i));
	FALSE(health_take(i, NULL, &s));                   /* nothing new: nothing to store */
	s = status(one_bad, 2);
	TRUE(health_take(i, NULL, &s));
	EQ_INT(health_of(i), HEALTH_BAD);
	AUTO_ARENA struct arena texts = ARENA_INIT;
	struct causes why = { .arena = &texts };
	health_explain(&why, i);
	EQ_STR(causes_say(&why, CAUSES_ALL, NULL), "web.1: check 2: connection refused");
}

TEST(marathon_health, update_without_results_leaves_what_was_known)
{
	struct instance *i = running(app("{\"healthChecks\":[{}]}"));
	mesos_v1_CheckResult ok = good(1);
	mesos_v1_TaskStatus s = status(&ok, 1), none = status(NULL, 0);
	(void)health_take(i, NULL, &s);
	FALSE(health_take(i, NULL, &none));
	EQ_INT(health_of(i), HEALTH_GOOD);
}

TEST(marathon_health, readiness_without_status_codes_waits_for_200)
{
	struct instance *i = running(app("{\"readinessChecks\":[{\"name\":\"r\","
					 "\"httpStatusCodesForReady\":[]}]}"));
	mesos_v1_CheckStatusInfo_Http http = { .has_status_code = true, .status_code = 503 };
	mesos_v1_CheckStatusInfo check = { .http = &http };
	mesos_v1_TaskStatus s = status(NULL, 0);
	s.check_status = &check;
	FALSE(health_take(i, NULL, &s));
	http.status_code = 200;
	TRUE(health_take(i, NULL, &s));
}

TEST(marathon_health, readiness_is_reached_once)
{
	struct instance *i = running(app("{\"readinessChecks\":[{\"name\":\"r\",\"httpStatusCodesForReady\":[200,204]}]}"));
	mesos_v1_CheckStatusInfo_Http http = { .has_status_code = true, .status_code = 503 };
	mesos_v1_CheckStatusInfo check = { .http = &http };
	mesos_v1_TaskStatus s = status(NULL, 0);
	s.check_status = &check;
	FALSE(health_take(i, NULL, &s));
	FALSE(instance_ready(i));
	EQ_INT(i->readiness_status, 503);
	http.status_code = 204;
	TRUE(health_take(i, NULL, &s));
	TRUE(instance_ready(i));
	http.status_code = 503;
	FALSE(health_take(i, NULL, &s));
	TRUE(instance_ready(i));
}

TEST(marathon_health, killed_for_its_health_is_told_from_killed_by_us)
{
	struct instance *i = running(app("{\"healthChecks\":[{}]}"));
	mesos_v1_TaskStatus s = { .state = mesos_v1_TaskState_TASK_KILLED, .has_healthy = true, .healthy = false };
	TRUE(health_killed(i, &s));
	FALSE(health_ever_good(i));
	i->killing = true;
	FALSE(health_killed(i, &s));
	i->killing = false;
	s.healthy = true;
	FALSE(health_killed(i, &s));
}

TEST(marathon_health, a_long_cause_is_cut)
{
	struct instance *i = running(app("{\"healthChecks\":[{}]}"));
	char *cause = arena_array(&arena, char, LIMIT_CHECK_CAUSE_BYTES + 2);
	memset(cause, 'x', LIMIT_CHECK_CAUSE_BYTES + 1);
	mesos_v1_CheckResult seen = bad(1, cause);
	instance_set_check(i, 0, &seen);
	EQ_INT(strlen(i->checks[0].cause), LIMIT_CHECK_CAUSE_BYTES);
}

TEST(marathon_ids, path_of_a_task_in_all_forms)
{
	EQ_STR(path_of_task(&arena, "a_b.4f1c"), "/a/b");
	EQ_STR(path_of_task(&arena, "a.b.instance-4f1c._app.3"), "/a.b");
	EQ_STR(path_of_task(&arena, "a_b.marathon-4f1c"), "/a/b");
	EQ_STR(path_of_task(&arena, "a.instance-1_b.fc110244-01d9-11f2-a8f1-17ed8d9def94"), "/a.instance-1/b");
	EQ_STR(path_of_task(&arena, "odd"), "/odd");
}
