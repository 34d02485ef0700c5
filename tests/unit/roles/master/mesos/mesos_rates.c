/* SPDX-License-Identifier: Apache-2.0 */
/* How fast schedulers may call. */
#include "net/limits.h"
#include "roles/master/mesos/model/rates.h"
#include "tests/lib/test.h"

static struct rates rates(const char *json)
{
	struct rates r = { 0 };
	struct err e = { 0 };
	EQ_INT(rates_parse(str_of(json), &r, &e), 0);
	return r;
}

/* Milliseconds until its turn; -1: dropped. What waits is left waiting. */
static int64_t wait_ms(struct rates *r, const char *principal, int64_t now_ms)
{
	struct turn t;
	struct err e = { 0 };
	if (rates_take(r, principal, "f", 0, now_ms * MSEC, &t, &e) != 0)
		return -1;
	free(t.framework);
	return t.due_us / MSEC - now_ms;
}

TEST(mesos_rates, calls_of_a_principal_are_spaced_and_those_beyond_the_capacity_dropped)
{
	struct rates r = rates("{\"limits\": [{\"principal\": \"slow\", \"qps\": 10, \"capacity\": 2}, {\"principal\": \"free\"}]}");
	EQ_INT(wait_ms(&r, "slow", 1000), 0);
	EQ_INT(wait_ms(&r, "slow", 1000), 100);
	EQ_INT(wait_ms(&r, "slow", 1000), 200);
	EQ_INT(wait_ms(&r, "slow", 1000), -1);
	for (int i = 0; i < 100; i++) {
		EQ_INT(wait_ms(&r, "free", 1000), 0);
		EQ_INT(wait_ms(&r, "other", 1000), 0);
		EQ_INT(wait_ms(&r, NULL, 1000), 0);
	}
	EQ_INT(wait_ms(&r, "slow", 5000), 0);
	rates_fini(&r);
}

TEST(mesos_rates, who_has_waited_makes_room)
{
	struct rates r = rates("{\"limits\": [{\"principal\": \"p\", \"qps\": 1, \"capacity\": 1}]}");
	struct turn first, second, third;
	struct err e = { 0 };
	EQ_INT(rates_take(&r, "p", "f", 0, 0, &first, &e), 0);
	EQ_INT(rates_take(&r, "p", "f", 0, 0, &second, &e), 0);
	EQ_INT(second.due_us, SEC);
	EQ_INT(rates_take(&r, "p", "f", 0, 0, &third, &e), E_BUSY);
	EQ_STR(e.text, "Message mesos.scheduler.Call dropped: capacity(1) exceeded");
	rates_end(&r, &second);
	EQ_INT(rates_take(&r, "p", "f", 0, SEC, &third, &e), 0);
	EQ_INT(third.due_us, 2 * SEC);
	rates_end(&r, &third);
	rates_fini(&r);
}

TEST(mesos_rates, all_that_have_no_row_share_the_default)
{
	struct rates r = rates("{\"limits\": [{\"principal\": \"mine\", \"qps\": 1000}], \"aggregate_default_qps\": 2, \"aggregate_default_capacity\": 1}");
	EQ_INT(wait_ms(&r, "a", 0), 0);
	EQ_INT(wait_ms(&r, NULL, 0), 500);
	EQ_INT(wait_ms(&r, "b", 0), -1);
	EQ_INT(wait_ms(&r, "mine", 0), 0);
	rates_fini(&r);
}

TEST(mesos_rates, any_framework_may_call_often_but_not_without_end)
{
	struct rates r = { 0 };
	for (int i = 0; i < LIMIT_SCHED_CALLS_AT_ONCE + 1; i++)
		EQ_INT(wait_ms(&r, NULL, 0), 0);
	struct turn late, other, large;
	struct err e = { 0 };
	EQ_INT(rates_take(&r, NULL, "f", 0, 0, &late, &e), 0);
	EQ_INT(late.due_us, SEC / LIMIT_SCHED_CALLS_PER_S);
	EQ_INT(rates_take(&r, NULL, "g", 0, 0, &other, &e), 0);
	EQ_INT(other.due_us, 0);
	EQ_INT(rates_take(&r, NULL, "f", LIMIT_SCHED_WAITING_BYTES, 0, &large, &e), E_BUSY);
	rates_end(&r, &late);
	EQ_INT(rates_take(&r, NULL, "f", LIMIT_SCHED_WAITING_BYTES - 512, 0, &large, &e), 0);
	rates_end(&r, &large);
	rates_fini(&r);
}

TEST(mesos_rates, frameworks_that_are_silent_are_forgotten)
{
	struct rates r = { 0 };
	struct err e = { 0 };
	for (int i = 0; i < 1000; i++) {
		AUTO_FREE char *id = xasprintf("f%d", i);
		struct turn t;
		EQ_INT(rates_take(&r, NULL, id, 0, i * SEC, &t, &e), 0);
	}
	TRUE(map_count(&r.frameworks) <= 100);
	rates_fini(&r);
}

static void refused(const char *json, const char *why)
{
	struct rates r = { 0 };
	struct err e = { 0 };
	TRUE(rates_parse(str_of(json), &r, &e) != 0);
	HAS(e.text, why);
}

TEST(mesos_rates, limits_that_make_no_sense_are_refused)
{
	refused("{\"limits\": [{\"principal\": \"p\"}, {\"principal\": \"p\"}]}", "Duplicate principal p found in RateLimits configuration");
	refused("{\"limits\": [{\"principal\": \"p\", \"qps\": 0}]}", "Invalid qps: 0. It must be a positive number");
	refused("{\"limits\": [{\"qps\": 1}]}", "needs a 'principal'");
	refused("{\"aggregate_default_qps\": -1}", "Invalid aggregate_default_qps: -1. It must be a positive number");
	refused("{\"limits\": [{\"principal\": \"p\", \"qps\": \"many\"}]}", "must be numbers");
	refused("[]", "expected a JSON object");
	refused("{", "");
}
