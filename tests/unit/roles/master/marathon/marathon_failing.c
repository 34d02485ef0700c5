/* SPDX-License-Identifier: Apache-2.0 */
/* Which apps count as failing, and the cause in the few words that lists have room for. */
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/model.h"
#include "tests/lib/test.h"

#define DEFINED_US (1000 * SEC)

#define VERSION "2026-01-01T00:00:00.000Z"

static struct spec spec = { .version = VERSION, .last_config_change_at = VERSION, .unix_us = DEFINED_US, .mem_milli = 16000, .mem_limit_milli = 16000 };
static struct marathon ma;
static struct app app = { .ma = &ma, .id = "/web", .spec = &spec };

static void fail_at(int64_t seconds, const char *message)
{
	app_set_failure(&app, &(rec_TaskFailure){ .task_id = "web.1", .message = (char *)message, .unix_us = DEFINED_US + seconds * SEC });
}

static void cause_is(const char *message, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	fail_at(1, message);
	failure_say(&out, &app);
	EQ_STR(buf_cstr(&out), want);
}

TEST(marathon_failing, cause_is_told_without_what_surrounds_it)
{
	cause_is("Command exited with status 3", "Command exited with status 3");
	cause_is("Command exited with status 127", "Command exited with status 127 (command not found)");
	cause_is("Command exited with status 139", "Command exited with status 139 (Segmentation fault)");
	cause_is("Command exited with status 128", "Command exited with status 128");
	cause_is("Failed to launch container: write 'x': No space left on device", "the disk of its agent is full");
	cause_is("Failed to launch container: Failed to fetch all URIs for container '0a6e0f7a-e8db-11f1-b9f5-db8e140c038a': fetch 'http://a/b': refused",
		 "Failed to fetch all URIs: fetch 'http://a/b': refused");
	cause_is("Failed to launch container: image 'x' cannot be pulled", "image 'x' cannot be pulled");
	cause_is("Memory limit exceeded: Requested: 64MB Maximum Used: 64MB\n\nMEMORY STATISTICS: \ncache 0\n", "it needs more memory than its 16 MiB");
	cause_is("Memory limit exceeded: Requested: 64MB Maximum Used: 9MB; its node has run out of memory\n\nMEMORY STATISTICS: \n",
		 "its agent has run out of memory");
	cause_is("Task was killed since its health check failed 2 times in a row: "
		 "GET http://10.0.0.1:31005/up answered 404 Not Found (Command exited with status 0)",
		 "health check: GET /up answered 404 Not Found");
	/* The port is what helps here. */
	cause_is("Task was killed since its health check failed 3 times in a row: GET http://10.0.0.1:31005/up: Connection refused",
		 "health check: GET http://10.0.0.1:31005/up: Connection refused (nothing listens there: the program gets its port as $PORT0)");
}

TEST(marathon_failing, app_fails_until_an_instance_that_came_later_is_ready_for_a_while)
{
	struct instance next = { .state = mesos_v1_TaskState_TASK_RUNNING, .started_us = DEFINED_US + 4 * SEC }, *instances[] = { &next };
	app.done = false;
	fail_at(5, "x");
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 5 * SEC + FAILURES_APART_US);
	app.instances = instances;
	app.instance_count = 1;                             /* it ran when another one failed: that shows nothing */
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 5 * SEC + FAILURES_APART_US);
	next.started_us = DEFINED_US + 7 * SEC;
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 17 * SEC);
	next.awaits_readiness = true;
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 5 * SEC + FAILURES_APART_US);
	next.awaits_readiness = false;
	app.done = true;                                    /* one failure is made good by the next instance */
	EQ_INT(app_fails_until_us(&app), 0);
	fail_at(10, "x");
	next.started_us = DEFINED_US + 11 * SEC;
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 21 * SEC);
	fail_at(11, "Failed to launch container: x");       /* it runs now, so the cause is gone */
	EQ_INT(app_fails_until_us(&app), 0);
	fail_at(10 + FAILURES_APART_US / SEC, "x");         /* long after the others: the first again */
	EQ_INT(app_fails_until_us(&app), 0);
	app.instances = NULL;
	app.instance_count = 0;
}

TEST(marathon_failing, a_mended_failure_does_not_return_with_the_loss_of_a_machine)
{
	struct instance lost = { .state = mesos_v1_TaskState_TASK_UNREACHABLE,
				 .started_us = DEFINED_US + 7 * SEC,
				 .since_us = DEFINED_US + 16 * SEC };
	struct instance *instances[] = { &lost };
	app.done = false;
	app.instances = instances;
	app.instance_count = 1;
	fail_at(5, "x");
	EQ_INT(app_mended_us(&app), 0);
	lost.since_us += SEC;
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 17 * SEC);
	app.failure.mended_us = app_mended_us(&app);
	app.instances = NULL;
	app.instance_count = 0;
	EQ_INT(app_fails_until_us(&app), DEFINED_US + 17 * SEC);
	fail_at(30, "x");
	EQ_INT(app_mended_us(&app), 0);
}

TEST(marathon_failing, failures_of_an_older_definition_do_not_count)
{
	app.done = false;
	fail_at(-5, "x");
	EQ_INT(app_fails_until_us(&app), 0);
	fail_at(5, NULL);
	EQ_INT(app_fails_until_us(&app), 0);
	fail_at(5, "Executor terminated");                  /* from outside: its agent has ended */
	EQ_INT(app_fails_until_us(&app), 0);
	fail_at(5, "Executor terminated while the agent was down");
	EQ_INT(app_fails_until_us(&app), 0);
	fail_at(5, "Unreachable agent re-reregistered");    /* its task was replaced meanwhile */
	EQ_INT(app_fails_until_us(&app), 0);
	rec_TaskFailure of_old_instance = { .task_id = "web.1", .message = "x", .version = "2025-12-31T00:00:00.000Z", .unix_us = DEFINED_US + SEC };
	app_set_failure(&app, &of_old_instance);
	EQ_INT(app_fails_until_us(&app), 0);
	of_old_instance.version = "2026-01-02T00:00:00.000Z";          /* of a version that was rolled back */
	app_set_failure(&app, &of_old_instance);
	EQ_INT(app_fails_until_us(&app), 0);
}
