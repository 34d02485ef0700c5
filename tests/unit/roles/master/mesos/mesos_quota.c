/* SPDX-License-Identifier: Apache-2.0 */
/* Quotas and weights: what is refused and how, what a change does to offers, what outlives a leader. */
#include "net/limits.h"
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/quota.h"
#include "tests/lib/mesos_world.h"

struct amount { const char *name; double value; };

/* A config with up to three amounts each; lives as long as the world. */
static mesos_v1_quota_QuotaConfig config(struct world *w, const char *role, const struct amount *guarantees, const struct amount *limits)
{
	mesos_v1_quota_QuotaConfig c = {
		.role = arena_strdup(&w->arena, role),
		.guarantees = arena_array(&w->arena, mesos_v1_quota_QuotaConfig_GuaranteesEntry, 3),
		.limits = arena_array(&w->arena, mesos_v1_quota_QuotaConfig_LimitsEntry, 3),
	};
	for (; guarantees && guarantees->name; guarantees++) {
		mesos_v1_Value_Scalar *v = arena_new(&w->arena, mesos_v1_Value_Scalar);
		v->value = guarantees->value;
		c.guarantees[c.guarantees_count++] = (mesos_v1_quota_QuotaConfig_GuaranteesEntry){ (char *)guarantees->name, v };
	}
	for (; limits && limits->name; limits++) {
		mesos_v1_Value_Scalar *v = arena_new(&w->arena, mesos_v1_Value_Scalar);
		v->value = limits->value;
		c.limits[c.limits_count++] = (mesos_v1_quota_QuotaConfig_LimitsEntry){ (char *)limits->name, v };
	}
	return c;
}
#define AMOUNTS(...) (const struct amount[]){ __VA_ARGS__, { NULL, 0 } }

/* Refused with that text. */
static void refused(struct world *w, mesos_v1_quota_QuotaConfig c, const char *text)
{
	struct err e = { 0 };
	EQ_INT(quota_update(&w->m, &c, 1, false, NULL, &e), E_INVALID);
	EQ_STR(e.text, text);
}

static void set(struct world *w, mesos_v1_quota_QuotaConfig c, bool force)
{
	struct err e = { 0 };
	int rc = quota_update(&w->m, &c, 1, force, NULL, &e);
	EQ_STR(e.text, "");
	EQ_INT(rc, 0);
	world_turn(w);
}

TEST(mesos_quota, what_cannot_hold_is_refused_in_mesos_words)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	refused(&w, config(&w, "eng/dev", NULL, NULL), "Updating quota on nested role 'eng/dev' is not supported yet");
	refused(&w, config(&w, "-eng", NULL, NULL), "Invalid QuotaConfig: Invalid 'QuotaConfig.role': "
		"Role component '-eng' is invalid because it starts with a dash");
	refused(&w, config(&w, "eng", AMOUNTS({ "cpus", -1 }), NULL),
		"Invalid QuotaConfig: Invalid guarantee configuration {'cpus': -1}: Negative values not supported");
	refused(&w, config(&w, "eng", AMOUNTS({ "cpus", 2 }), AMOUNTS({ "cpus", 1 })), "Invalid QuotaConfig: 'QuotaConfig.guarantees' "
		"{ cpus: 2 } is not contained within the 'QuotaConfig.limits' { cpus: 1 }");
	refused(&w, config(&w, "eng", NULL, AMOUNTS({ "cpus", 2e12 })), "Invalid QuotaConfig: Invalid 'QuotaConfig.limits': "
		"{'cpus': 2000000000000} is invalid: values greater than 1 trillion (1000000000000) are not supported");
	world_fini(&w);
}

TEST(mesos_quota, more_guarantees_than_there_is_need_force)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	struct err e = { 0 };
	mesos_v1_quota_QuotaConfig c = config(&w, "eng", AMOUNTS({ "cpus", 1000 }), NULL);
	EQ_INT(quota_update(&w.m, &c, 1, false, NULL, &e), E_INVALID);
	HAS(e.text, "Invalid QuotaConfig: total quota guarantees 'cpus:1000' exceed cluster capacity 'cpus:");
	HAS(e.text, "(use 'force' flag to bypass this check)");
	FALSE(quota_find(&w.m, "eng"));
	set(&w, c, true);
	EQ_INT(quota_find(&w.m, "eng")->guarantee.cpus_milli, 1000000);
	set(&w, config(&w, "eng", AMOUNTS({ "cpus", 1 }), AMOUNTS({ "bananas", 5 }, { "cpus", 2 })), false);
	EQ_INT(quota_find(&w.m, "eng")->guarantee.cpus_milli, 1000);
	EQ_INT(quota_find(&w.m, "eng")->limit.cpus_milli, 2000);
	EQ_STR(quota_find(&w.m, "eng")->limit.others->name, "bananas");
	set(&w, config(&w, "eng", NULL, NULL), false);
	FALSE(quota_find(&w.m, "eng"));
	world_fini(&w);
}

TEST(mesos_quota, one_change_has_a_limited_number_of_amounts)
{
	struct world w;
	struct err e = { 0 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	enum { EACH = LIMIT_QUOTA_CHANGE_AMOUNTS / LIMIT_QUOTA_ROLES };
	mesos_v1_quota_QuotaConfig_LimitsEntry limits[EACH + 1];
	mesos_v1_quota_QuotaConfig *configs = arena_array(&a, mesos_v1_quota_QuotaConfig, LIMIT_QUOTA_ROLES);
	mesos_v1_Value_Scalar one = { 1 };
	world_init(&w);
	for (int i = 0; i <= EACH; i++)
		limits[i] = (mesos_v1_quota_QuotaConfig_LimitsEntry){ .key = arena_printf(&a, "k%d", i), .value = &one };
	for (int i = 0; i < LIMIT_QUOTA_ROLES; i++)
		configs[i] = (mesos_v1_quota_QuotaConfig){ .role = arena_printf(&a, "r%d", i), .limits = limits, .limits_count = EACH };
	EQ_INT(quota_update(&w.m, configs, LIMIT_QUOTA_ROLES, true, NULL, &e), 0);
	configs[0].limits_count++;
	EQ_INT(quota_update(&w.m, configs, LIMIT_QUOTA_ROLES, true, NULL, &e), E_INVALID);
	HAS(e.text, "guarantees and limits in one change of quotas");
	world_fini(&w);
}

TEST(mesos_quota, a_limit_below_what_runs_needs_force)
{
	struct world w;
	world_running(&w, true);
	refused(&w, config(&w, "*", NULL, AMOUNTS({ "cpus", 0.5 })), "Invalid QuotaConfig: Role '*' is already consuming 'cpus:1; mem:32'; "
		"this is more than the requested limits 'cpus:0.5' (use 'force' flag to bypass this check)");
	set(&w, config(&w, "*", NULL, AMOUNTS({ "cpus", 0.5 })), true);
	EQ_INT(quota_find(&w.m, "*")->limit.cpus_milli, 500);
	EQ_INT(quota_find(&w.m, "*")->limit.mem_milli, INT64_MAX);
	world_fini(&w);
}

TEST(mesos_quota, offers_of_others_go_back_for_a_guarantee)
{
	struct world w;
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 0);
	(void)world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	(void)world_offer(&w);
	set(&w, config(&w, "eng", AMOUNTS({ "cpus", 1 }), NULL), false);
	(void)world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	world_fini(&w);
}

static void count_weight(void *arg, const char *role, double weight)
{
	EQ_STR(role, "eng");
	EQ_INT(weight, 3);
	++*(int *)arg;
}

TEST(mesos_quota, weights_are_checked_kept_and_told)
{
	struct world w;
	struct err e = { 0 };
	int seen = 0;
	world_init(&w);
	mesos_v1_WeightInfo bad = { 0, (char *)"eng" }, good = { 3, (char *)" eng " };
	EQ_INT(weights_update(&w.m, &bad, 1, NULL, &e), E_INVALID);
	EQ_STR(e.text, "Failed to validate update weights request JSON for role 'eng': Invalid weight '0': Weights must be positive");
	EQ_INT(weights_update(&w.m, &good, 1, NULL, &e), 0);
	weights_each(&w.m, count_weight, &seen);
	EQ_INT(seen, 0);                       /* not before it is replicated */
	world_turn(&w);
	weights_each(&w.m, count_weight, &seen);
	EQ_INT(seen, 1);
	EQ_INT(allocator_weight(w.m.alloc, "eng"), 3);
	world_fini(&w);
}

TEST(mesos_quota, a_weight_of_a_role_that_somebody_is_in_takes_all_offers_back)
{
	struct world w;
	struct err e = { 0 };
	world_init(&w);
	world_register_agent(&w, NULL, NULL, 0);
	world_subscribe(&w, NULL, true, 0);
	(void)world_event(&w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
	(void)world_offer(&w);
	EQ_INT(weights_update(&w.m, &(mesos_v1_WeightInfo){ 2, (char *)"other" }, 1, NULL, &e), 0);
	world_turn(&w);
	world_quiet(&w);
	EQ_INT(weights_update(&w.m, &(mesos_v1_WeightInfo){ 2, (char *)"*" }, 1, NULL, &e), 0);
	world_turn(&w);
	(void)world_event(&w, mesos_v1_scheduler_Event_Type_RESCIND);
	(void)world_offer(&w);
	world_fini(&w);
}

TEST(mesos_quota, with_guarantees_a_new_leader_waits_for_most_agents)
{
	struct world w;
	world_init(&w);
	for (int i = 0; i < 10; i++) {
		AUTO_FREE char *id = xasprintf("m-S%d", i);
		mesos_v1_AgentInfo info = { .hostname = (char *)"h" };
		agents_load(&w.m, &(rec_Agent){ .id = id, .info = &info, .ip = (char *)"192.0.2.9", .has_port = true, .port = (uint32_t)i + 1 });
	}
	agents_recovery_start(&w.m);
	quota_recovery_start(&w.m);
	FALSE(quota_waits(&w.m));
	mesos_v1_quota_QuotaConfig c = config(&w, "eng", AMOUNTS({ "cpus", 1 }), NULL);
	quota_load(&w.m, &c);
	TRUE(quota_waits(&w.m));
	w.m.recovered_count = 2;
	FALSE(quota_waits(&w.m));
	w.m.recovered_count = 10;
	world_pass(&w, AGENT_REREGISTER_TIMEOUT_US + SEC);
	FALSE(quota_waits(&w.m));
	world_fini(&w);
}
