/* SPDX-License-Identifier: Apache-2.0 */
/* The smallest offer, the list of agents and regions, as operators and frameworks say them. */
#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/offers.h"
#include "store/features.h"
#include "tests/lib/mesos_world.h"

static void begin(struct world *w)
{
	world_init(w);
	world_register_agent(w, NULL, NULL, 0);
}

static void subscribed(struct world *w)
{
	world_subscribe(w, NULL, true, 0);
	(void)world_event(w, mesos_v1_scheduler_Event_Type_SUBSCRIBED);
}

TEST(mesos_rules, only_agents_on_the_list_are_offered_and_a_new_list_holds_at_once)
{
	struct world w;
	begin(&w);
	AUTO_FREE char *hosts = xasprintf("elsewhere\n %s \n", w.conn.agent->info->hostname);
	rules_whitelist(&w.m, STR("elsewhere\n"));
	subscribed(&w);
	world_quiet(&w);
	rules_whitelist(&w.m, str_of(hosts));
	world_turn(&w);
	(void)world_offer(&w);
	world_fini(&w);
}

TEST(mesos_rules, the_smallest_offer_is_read_as_mesos_writes_it)
{
	struct world w;
	struct err e = { 0 };
	EQ_INT(rules_check_minimum("cpus:0.01;mem:32;ports:1|gpus:1", &e), 0);
	EQ_INT(rules_check_minimum("", &e), 0);
	EQ_INT(rules_check_minimum("cpus", &e), E_USAGE);
	EQ_STR(e.text, "--min-allocatable-resources: 'cpus' is not a list of amounts like 'cpus:0.01;mem:32'");
	begin(&w);
	w.m.config.min_allocatable = "cpus:100;mem:1|disk:1000000000";
	rules_of_operator(&w.m);
	subscribed(&w);
	world_quiet(&w);
	w.m.config.min_allocatable = "cpus:100;mem:1|cpus:1";
	rules_of_operator(&w.m);
	world_turn(&w);
	(void)world_offer(&w);
	world_fini(&w);
}

TEST(mesos_rules, a_domain_needs_a_region)
{
	struct err e = { 0 };
	char *region;
	EQ_INT(rules_region("{\"fault_domain\":{\"region\":{\"name\":\"r1\"},\"zone\":{\"name\":\"z\"}}}", &region, &e), 0);
	EQ_STR(region, "r1");
	free(region);
	EQ_INT(rules_region("{}", &region, &e), E_USAGE);
	EQ_STR(region, NULL);
}

TEST(mesos_rules, other_attributes_make_another_choice)
{
	mesos_v1_Attribute rack = { .name = (char *)"rack", .type = mesos_v1_Value_Type_TEXT };
	mesos_v1_AgentInfo a = { .hostname = (char *)"h" }, b = a;
	FALSE(rules_choice_changed(&a, &b));
	b.attributes = &rack;
	b.attributes_count = 1;
	TRUE(rules_choice_changed(&a, &b));
}

/* The reason for which an agent like this is refused; "" when it is not. */
static const char *refusal(struct world *w, dcos_AgentRegister reg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	reg.info->hostname = "h";
	reg.ip = "192.0.2.9";
	reg.has_port = true;
	reg.port = 5051;
	EQ_INT(pb_write(dcos_AgentRegister_fields, &reg, &out, &e), 0);
	w->refused = (struct err){ 0 };
	agents_register(&w->m, &w->conn, w, buf_view(&out));
	world_turn(w);
	return w->refused.text;
}

static const char *refusal_of_level(uint32_t level)
{
	static char text[sizeof(((struct err *)0)->text)];
	struct world w;
	mesos_v1_AgentInfo info = mesos_v1_AgentInfo_init_zero;
	const dcos_AgentRegister reg = { .info = &info, .version = "1.2.3", .has_feature_level = level > 0, .feature_level = level };
	world_init(&w);
	(void)str_put(text, sizeof(text), str_of(refusal(&w, reg)));
	world_fini(&w);
	return text;
}

TEST(mesos_rules, an_agent_may_differ_from_the_leader_by_one_release)
{
	HAS(refusal_of_level(0), "version 1.2.3 is more than one release from");
	HAS(refusal_of_level(FEATURE_LEVEL - 2), "more than one release");
	EQ_STR(refusal_of_level(FEATURE_LEVEL - 1), "");
	EQ_STR(refusal_of_level(FEATURE_LEVEL + 1), "");
	HAS(refusal_of_level(FEATURE_LEVEL + 2), "more than one release");
}

TEST(mesos_rules, agents_that_are_in_a_region_need_masters_with_one)
{
	struct world w;
	mesos_v1_AgentInfo info = mesos_v1_AgentInfo_init_zero;
	mesos_v1_DomainInfo_FaultDomain_RegionInfo region = { "eu" };
	mesos_v1_DomainInfo_FaultDomain_ZoneInfo zone = { "eu-1" };
	mesos_v1_DomainInfo_FaultDomain fault = { &region, &zone };
	mesos_v1_DomainInfo domain = { &fault };
	world_init(&w);
	info.domain = &domain;
	HAS(refusal(&w, (dcos_AgentRegister){ .info = &info }), "the masters have none");
	w.m.config.region = "us";
	EQ_STR(refusal(&w, (dcos_AgentRegister){ .info = &info }), "");
	world_fini(&w);
}
