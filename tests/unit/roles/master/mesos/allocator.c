/* SPDX-License-Identifier: Apache-2.0 */
/* The allocator: order, refusals, reservations, quota, who may have what. */
#include "roles/master/mesos/allocator/allocator.h"

#include "tests/lib/test.h"

static struct resource_set resource_set_of(const char *role, int64_t cpus, int64_t mem)
{
	struct resource_set p = { 0 };
	struct resources r = { .cpus_milli = cpus * 1000, .mem_milli = mem * 1000 };
	resource_set_put(&p, role, &r);
	return p;
}

static uint32_t add_agent(struct allocator *a, int64_t cpus, int64_t mem)
{
	struct resource_set p = resource_set_of("*", cpus, mem);
	uint32_t id = allocator_agent_add(a, &p);
	resource_set_fini(&p);
	return id;
}

static uint32_t add_framework(struct allocator *a, const char *name, const char *role)
{
	uint32_t fw = allocator_framework_add(a, name, 0);
	allocator_framework_roles(a, fw, &role, 1);
	allocator_framework_activate(a, fw, true);
	return fw;
}

/* Run, and take the only offer there must be. */
static struct alloc_offer one_offer(struct allocator *a, int64_t now_us)
{
	struct alloc_offer o, more;
	allocator_run(a, now_us);
	TRUE(allocator_next(a, &o));
	FALSE(allocator_next(a, &more));
	return o;
}

static void no_offer(struct allocator *a, int64_t now_us)
{
	struct alloc_offer o;
	allocator_run(a, now_us);
	FALSE(allocator_next(a, &o));
}

static void give_back(struct allocator *a, struct alloc_offer *o, int64_t refuse_us, int64_t now_us)
{
	allocator_recover(a, o->framework, o->role, o->agent, &o->r, refuse_us, now_us);
	resource_set_fini(&o->r);
}

static enum alloc_rule why(struct allocator *a, uint32_t fw, const char *role, uint32_t agent) { return allocator_why(a, fw, role, agent).rule; }

/* Runs, returns the offers at once, and gives the set of their agents. */
static unsigned offered_agents(struct allocator *a)
{
	struct alloc_offer o;
	unsigned agents = 0;
	allocator_run(a, 0);
	while (allocator_next(a, &o)) {
		agents |= 1u << o.agent;
		give_back(a, &o, DAY, 0);
	}
	return agents;
}

TEST(allocator, batches_sample_the_whole_cluster_and_begin_with_other_agents_each_time)
{
	struct allocator *a = allocator_new();
	allocator_batch(a, 2);
	for (int i = 0; i < 6; i++)
		(void)add_agent(a, 4, 2048);
	uint32_t fw = add_framework(a, "f", "web");
	unsigned firsts = 0, all = 0;
	for (int sweep = 0; sweep < 30; sweep++) {
		allocator_suppress(a, fw, NULL);
		EQ_INT(offered_agents(a), 0);
		allocator_revive(a, fw, NULL);
		all = offered_agents(a);
		EQ_INT(__builtin_popcount(all), 2);
		firsts |= all;
	}
	EQ_INT(firsts, 077);
	for (int run = 0; run < 2; run++) {
		EQ_INT(allocator_due_us(a), 0);
		all |= offered_agents(a);
	}
	EQ_INT(all, 077);
	EQ_INT(offered_agents(a), 0);
	TRUE(allocator_due_us(a) > 0);
	allocator_free(a);
}

TEST(allocator, the_first_batch_has_all_zones_whether_agents_joined_in_turn_or_zone_by_zone)
{
	const uint32_t batch = 100;
	for (uint32_t zones = 2; zones <= 5; zones++) {
		struct allocator *a = allocator_new();
		struct alloc_offer o;
		unsigned in_turn = 0, by_zone = 0;
		allocator_batch(a, batch);
		for (uint32_t i = 0; i < zones * batch; i++)
			(void)add_agent(a, 4, 2048);
		no_offer(a, 0);
		(void)add_framework(a, "f", "web");
		allocator_run(a, 0);
		while (allocator_next(a, &o)) {
			in_turn |= 1u << o.agent % zones;
			by_zone |= 1u << o.agent / batch;
			give_back(a, &o, DAY, 0);
		}
		EQ_INT(in_turn, (1u << zones) - 1);
		EQ_INT(by_zone, (1u << zones) - 1);
		allocator_free(a);
	}
}

/* Two frameworks decline everything and revive often. Returns the agents offered to a third, which holds more. */
static unsigned offered_beside_revivers(size_t batch, int runs_a_revive)
{
	struct allocator *a = allocator_new();
	struct alloc_offer o;
	unsigned agents = 0;
	allocator_batch(a, batch);
	(void)add_agent(a, 16, 8192);
	uint32_t large = add_framework(a, "large", "web");
	o = one_offer(a, 0);
	resource_set_fini(&o.r);
	for (int i = 0; i < 20; i++)
		(void)add_agent(a, 4, 2048);
	uint32_t revivers[] = { add_framework(a, "x", "x"), add_framework(a, "y", "y") };
	for (int run = 1; run <= 100; run++) {
		allocator_run(a, run * MSEC);
		while (allocator_next(a, &o)) {
			agents |= (unsigned)(o.framework == large) << o.agent;
			give_back(a, &o, DAY, run * MSEC);
		}
		for (size_t i = 0; run % runs_a_revive == 0 && i < ARRAY_LEN(revivers); i++)
			allocator_revive(a, revivers[i], NULL);
	}
	allocator_free(a);
	return agents;
}

TEST(allocator, frameworks_that_revive_between_batches_keep_no_agent_from_others)
{
	const unsigned all = ((1u << 20) - 1) << 1;
	EQ_INT(offered_beside_revivers(0, 5), all);
	EQ_INT(offered_beside_revivers(2, 5), all);
	EQ_INT(offered_beside_revivers(2, 1), all);
}

TEST(allocator, says_which_rule_keeps_an_agent_from_a_framework)
{
	struct allocator *a = allocator_new();
	uint32_t agent = add_agent(a, 4, 2048), far = add_agent(a, 4, 2048), small = add_agent(a, 0, 8), fw = add_framework(a, "f", "web");
	struct resource_set kept = resource_set_of("db", 4, 2048);
	uint32_t reserved = allocator_agent_add(a, &kept);
	struct resources limit = { 1000, INT64_MAX, INT64_MAX, INT64_MAX, NULL, 0, NULL, 0 }, all = { .cpus_milli = 12000, .mem_milli = 8192000 };
	allocator_agent_remote(a, far, true);
	EQ_INT(why(a, fw, "web", agent), ALLOC_FREE);
	EQ_INT(why(a, fw, "web", far), ALLOC_REGION);
	EQ_INT(why(a, fw, "web", small), ALLOC_SMALL);
	EQ_INT(why(a, fw, "web", reserved), ALLOC_RESERVED);
	allocator_agent_remote(a, far, false);
	allocator_quota_set(a, "db", &all, NULL);
	EQ_INT(why(a, fw, "web", agent), ALLOC_GUARANTEE);
	allocator_quota_set(a, "db", NULL, NULL);
	allocator_agent_activate(a, far, false);
	EQ_INT(why(a, fw, "web", far), ALLOC_OFF);
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(why(a, fw, "web", agent), ALLOC_TAKEN);
	give_back(a, &o, 5 * SEC, 0);
	EQ_INT(allocator_why(a, fw, "web", agent).until_us, 5 * SEC);
	allocator_revive(a, fw, NULL);
	allocator_agent_listed(a, agent, false);
	EQ_INT(why(a, fw, "web", agent), ALLOC_UNLISTED);
	allocator_agent_listed(a, agent, true);
	limit.cpus_milli = limit.mem_milli = 0;
	allocator_quota_set(a, "web", NULL, &limit);
	EQ_INT(why(a, fw, "web", agent), ALLOC_LIMIT);
	resource_set_fini(&kept);
	allocator_free(a);
}

TEST(allocator, one_framework_gets_a_whole_agent_in_one_offer)
{
	struct allocator *a = allocator_new();
	add_agent(a, 4, 2048);
	add_framework(a, "f", "*");
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(resource_set_find(&o.r, "*")->cpus_milli, 4000);
	EQ_INT(resource_set_find(&o.r, "*")->mem_milli, 2048000);
	give_back(a, &o, 0, 0);
	allocator_free(a);
}

TEST(allocator, two_roles_alternate_by_dominant_share)
{
	struct allocator *a = allocator_new();
	struct alloc_offer o;
	int got[2] = { 0 };
	for (int i = 0; i < 6; i++)
		add_agent(a, 4, 2048);
	uint32_t f = add_framework(a, "f", "one");
	add_framework(a, "g", "two");
	allocator_run(a, 0);
	while (allocator_next(a, &o)) {
		got[o.framework == f ? 0 : 1]++;
		resource_set_fini(&o.r);
	}
	EQ_INT(got[0], 3);
	EQ_INT(got[1], 3);
	allocator_free(a);
}

TEST(allocator, a_declined_agent_comes_again_when_the_filter_ends_and_not_before)
{
	struct allocator *a = allocator_new();
	add_agent(a, 4, 2048);
	add_framework(a, "f", "*");
	struct alloc_offer o = one_offer(a, 0);
	give_back(a, &o, 5 * SEC, 0);
	no_offer(a, 4 * SEC);
	EQ_INT(allocator_due_us(a), 5 * SEC);
	o = one_offer(a, 5 * SEC);
	give_back(a, &o, 0, 5 * SEC);
	allocator_free(a);
}

TEST(allocator, a_filter_of_one_framework_leaves_the_agent_to_another)
{
	struct allocator *a = allocator_new();
	add_agent(a, 4, 2048);
	uint32_t f = add_framework(a, "f", "*"), g = add_framework(a, "g", "*");
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(o.framework, f);
	give_back(a, &o, 5 * SEC, 0);
	o = one_offer(a, 0);
	EQ_INT(o.framework, g);
	give_back(a, &o, 0, 0);
	allocator_free(a);
}

TEST(allocator, more_than_was_declined_passes_the_filter)
{
	struct allocator *a = allocator_new();
	uint32_t agent = add_agent(a, 4, 2048);
	uint32_t f = add_framework(a, "f", "*");
	struct resource_set task = resource_set_of("*", 1, 128), rest;
	struct alloc_offer o = one_offer(a, 0);
	resource_set_copy(&rest, &o.r);
	resource_set_sub(&rest, &task);
	allocator_recover(a, f, "*", agent, &rest, 100 * SEC, 0);
	no_offer(a, 1);
	allocator_recover(a, f, "*", agent, &task, 0, 2);
	struct alloc_offer all = one_offer(a, 2);
	EQ_INT(resource_set_find(&all.r, "*")->cpus_milli, 4000);
	give_back(a, &all, 0, 2);
	resource_set_fini(&o.r);
	resource_set_fini(&rest);
	resource_set_fini(&task);
	allocator_free(a);
}

TEST(allocator, revive_clears_filters_and_suppression)
{
	struct allocator *a = allocator_new();
	add_agent(a, 4, 2048);
	uint32_t f = add_framework(a, "f", "*");
	struct alloc_offer o = one_offer(a, 0);
	give_back(a, &o, DAY, 0);
	allocator_suppress(a, f, NULL);
	no_offer(a, 1);
	allocator_revive(a, f, NULL);
	EQ_INT(allocator_filter_count(a), 0);
	o = one_offer(a, 1);
	give_back(a, &o, 0, 1);
	allocator_free(a);
}

TEST(allocator, reservations_go_only_to_their_role_and_the_roles_below)
{
	struct allocator *a = allocator_new();
	struct resource_set p = resource_set_of("slave_public", 4, 2048);
	allocator_agent_add(a, &p);
	add_framework(a, "f", "*");
	no_offer(a, 0);
	uint32_t g = add_framework(a, "g", "slave_public/web");
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(o.framework, g);
	EQ_INT(resource_set_find(&o.r, "slave_public")->cpus_milli, 4000);
	give_back(a, &o, 0, 0);
	resource_set_fini(&p);
	allocator_free(a);
}

TEST(allocator, slivers_below_the_minimum_are_not_offered)
{
	struct allocator *a = allocator_new();
	struct resource_set p = { 0 };
	struct resources r = { .cpus_milli = 9, .mem_milli = 31999, .disk_milli = 1000000 };
	resource_set_put(&p, "*", &r);
	uint32_t agent = allocator_agent_add(a, &p);
	add_framework(a, "f", "*");
	no_offer(a, 0);
	r = (struct resources){ .cpus_milli = 1 };
	resource_set_put(&p, "*", &r);
	allocator_agent_resize(a, agent, &p);
	struct alloc_offer o = one_offer(a, 0);
	give_back(a, &o, 0, 0);
	resource_set_fini(&p);
	allocator_free(a);
}

TEST(allocator, inactive_agents_are_not_offered)
{
	struct allocator *a = allocator_new();
	uint32_t agent = add_agent(a, 4, 2048);
	add_framework(a, "f", "*");
	allocator_agent_activate(a, agent, false);
	no_offer(a, 0);
	allocator_agent_activate(a, agent, true);
	struct alloc_offer o = one_offer(a, 0);
	give_back(a, &o, 0, 0);
	allocator_free(a);
}

TEST(allocator, what_a_framework_reserves_there_stays_its_own_and_comes_back_as_reserved)
{
	struct allocator *a = allocator_new();
	uint32_t agent = add_agent(a, 4, 2048), f = add_framework(a, "f", "eng");
	struct alloc_offer o = one_offer(a, 0);
	struct resource_set from = resource_set_of("*", 1, 128),
		to = resource_set_of("eng", 1, 128);
	allocator_convert(a, f, "eng", agent, &from, &to);
	resource_set_sub(&o.r, &from);
	resource_set_add(&o.r, &to);
	give_back(a, &o, 0, 0);
	EQ_INT(resource_set_find(allocator_agent_total(a, agent), "eng")->cpus_milli, 1000);
	add_framework(a, "a", "web");
	allocator_framework_activate(a, f, false);
	o = one_offer(a, 0);
	EQ_INT(resource_set_find(&o.r, "*")->cpus_milli, 3000);
	FALSE(resource_set_find(&o.r, "eng"));
	give_back(a, &o, 0, 0);
	resource_set_fini(&from);
	resource_set_fini(&to);
	allocator_free(a);
}

static struct resource_set data_of(double mib)
{
	static mesos_v1_Resource_DiskInfo_Persistence persistence = { .id = "v" };
	static mesos_v1_Resource_DiskInfo disk = { .persistence = &persistence };
	mesos_v1_Value_Scalar size = { mib };
	mesos_v1_Resource row = { .name = "disk", .type = mesos_v1_Value_Type_SCALAR, .scalar = &size, .role = "eng", .disk = &disk };
	struct resource_set p = { 0 };
	EQ_INT(resource_set_from_v1(&p, &row, 1, NULL), 0);
	return p;
}

TEST(allocator, a_volume_that_grew_is_not_offered_while_it_is_held)
{
	struct allocator *a = allocator_new();
	struct resource_set total = resource_set_of("eng", 4, 2048), small = data_of(16),
		large = data_of(40);
	resource_set_add(&total, &small);
	uint32_t agent = allocator_agent_add(a, &total), f = add_framework(a, "f", "eng");
	struct alloc_offer o = one_offer(a, 0);
	allocator_convert(a, f, "eng", agent, &small, &large);
	resource_set_sub(&o.r, &small);
	give_back(a, &o, 0, 0);                /* `large` is held */
	o = one_offer(a, 0);
	FALSE(resource_set_contains(&o.r, &large));
	give_back(a, &o, 0, 0);
	allocator_recover(a, f, "eng", agent, &large, 0, 0);
	o = one_offer(a, 0);
	TRUE(resource_set_contains(&o.r, &large));
	give_back(a, &o, 0, 0);
	resource_set_fini(&total);
	resource_set_fini(&small);
	resource_set_fini(&large);
	allocator_free(a);
}

/* ---- shares ---- */

TEST(allocator, six_agents_go_to_three_roles_by_their_weights)
{
	static const char *const roles[] = { "a", "b", "c" };
	struct allocator *a = allocator_new();
	struct alloc_offer o;
	int got[3] = { 0 };
	uint32_t fw[3];
	for (int i = 0; i < 3; i++) {
		fw[i] = add_framework(a, roles[i], roles[i]);
		allocator_weight_set(a, roles[i], i + 1);
	}
	for (int i = 0; i < 6; i++)
		add_agent(a, 2, 1024);
	allocator_run(a, 0);
	while (allocator_next(a, &o)) {
		for (int i = 0; i < 3; i++)
			got[i] += o.framework == fw[i];
		resource_set_fini(&o.r);
	}
	EQ_INT(got[0], 1);
	EQ_INT(got[1], 2);
	EQ_INT(got[2], 3);
	allocator_free(a);
}

TEST(allocator, frameworks_of_a_role_together_compete_with_each_role_below_it)
{
	struct allocator *a = allocator_new();
	struct alloc_offer o;
	int below = 0;
	(void)add_framework(a, "f", "eng");
	(void)add_framework(a, "g", "eng");
	uint32_t h = add_framework(a, "h", "eng/dev");
	for (int i = 0; i < 8; i++)
		add_agent(a, 2, 1024);
	allocator_run(a, 0);
	while (allocator_next(a, &o)) {
		below += o.framework == h;
		resource_set_fini(&o.r);
	}
	EQ_INT(below, 4);
	allocator_free(a);
}

TEST(allocator, who_declines_everything_does_not_keep_it_from_who_holds_more)
{
	struct allocator *a = allocator_new();
	uint32_t big = add_framework(a, "big", "big"), full = add_agent(a, 8, 4096);
	struct resource_set held = resource_set_of("*", 8, 4096);
	allocator_take(a, big, "big", full, &held);
	for (int i = 0; i < 3; i++)
		(void)add_framework(a, (const char *[]){ "x", "y", "z" }[i], "small");
	add_agent(a, 4, 2048);
	bool seen = false;
	/* Each looks at it for two seconds and refuses it for five: there is always one of them who may have it again. */
	for (int64_t now = 0; now < 20 * SEC && !seen; now += 2 * SEC) {
		struct alloc_offer o = one_offer(a, now);
		seen = o.framework == big;
		give_back(a, &o, 5 * SEC, now + 2 * SEC);
	}
	TRUE(seen);
	resource_set_fini(&held);
	allocator_free(a);
}

TEST(allocator, who_declines_for_no_time_is_asked_less_and_less_often_but_each_second)
{
	struct allocator *a = allocator_new();
	int64_t now = 0;
	int asked = 0;
	add_agent(a, 4, 2048);
	uint32_t f = add_framework(a, "f", "*");
	for (; now < 60 * SEC; now = allocator_due_us(a), asked++) {
		struct alloc_offer o = one_offer(a, now);
		give_back(a, &o, 1, now);
		TRUE(allocator_due_us(a) <= now + SEC);
	}
	TRUE(asked < 70);
	allocator_revive(a, f, NULL);
	struct alloc_offer o = one_offer(a, now);
	give_back(a, &o, 1, now);
	EQ_INT(allocator_due_us(a), now + 100 * MSEC);
	allocator_free(a);
}

/* ---- quota ---- */

static void set_quota(struct allocator *a, const char *role, int64_t guarantee_cpus, int64_t limit_cpus)
{
	struct resources low = { .cpus_milli = guarantee_cpus * 1000 };
	struct resources high = { .cpus_milli = limit_cpus * 1000, .mem_milli = INT64_MAX, .disk_milli = INT64_MAX, .gpus_milli = INT64_MAX };
	allocator_quota_set(a, role, &low, limit_cpus > 0 ? &high : NULL);
}

TEST(allocator, what_is_guaranteed_is_kept_for_a_role_that_nobody_is_in_yet)
{
	struct allocator *a = allocator_new();
	set_quota(a, "quota", 4, 0);
	add_framework(a, "f", "other");
	add_agent(a, 6, 2048);
	struct alloc_offer rest = one_offer(a, 0);
	EQ_INT(resource_set_find(&rest.r, "*")->cpus_milli, 2000);
	uint32_t g = add_framework(a, "g", "quota/below");
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(o.framework, g);
	EQ_INT(resource_set_find(&o.r, "*")->cpus_milli, 4000);
	give_back(a, &o, 0, 0);
	give_back(a, &rest, 0, 0);
	allocator_free(a);
}

TEST(allocator, a_guarantee_comes_before_shares)
{
	struct allocator *a = allocator_new();
	struct resource_set held = resource_set_of("*", 8, 4096);
	uint32_t q = add_framework(a, "q", "quota"), full = add_agent(a, 8, 4096);
	allocator_take(a, q, "quota", full, &held);
	add_framework(a, "f", "other");
	set_quota(a, "quota", 10, 0);
	add_agent(a, 4, 2048);
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(o.framework, q);
	give_back(a, &o, 0, 0);
	resource_set_fini(&held);
	allocator_free(a);
}

TEST(allocator, a_limit_cuts_offers_and_opens_again_when_something_is_given_back)
{
	struct allocator *a = allocator_new();
	struct resource_set one = resource_set_of("*", 1, 0);
	add_framework(a, "f", "eng/dev");
	set_quota(a, "eng", 0, 3);
	add_agent(a, 2, 1024);
	uint32_t second = add_agent(a, 2, 1024);
	struct alloc_offer o[2];
	allocator_run(a, 0);
	TRUE(allocator_next(a, &o[0]) && allocator_next(a, &o[1]));
	EQ_INT(resource_set_find(&o[0].r, "*")->cpus_milli, 2000);
	EQ_INT(resource_set_find(&o[1].r, "*")->cpus_milli, 1000);
	no_offer(a, SEC);
	allocator_recover(a, o[0].framework, o[0].role, o[0].agent, &one, 0, SEC);
	allocator_agent_activate(a, o[0].agent, false);
	struct alloc_offer more = one_offer(a, SEC + MSEC);
	EQ_INT(more.agent, second);
	EQ_INT(resource_set_find(&more.r, "*")->cpus_milli, 1000);
	resource_set_fini(&more.r);
	resource_set_fini(&o[0].r);
	resource_set_fini(&o[1].r);
	resource_set_fini(&one);
	allocator_free(a);
}

/* ---- who may have what ---- */

#define CAN(c) (1u << mesos_v1_FrameworkInfo_Capability_Type_##c)

static struct resource_set volume_of(const char *role, double cpus)
{
	struct err e = { 0 };
	struct resource_set p;
	mesos_v1_Value_Scalar amounts[] = { { cpus }, { 100 } };
	mesos_v1_Resource_ReservationInfo reservation = { .has_type = true, .type = mesos_v1_Resource_ReservationInfo_Type_DYNAMIC, .role = (char *)role };
	mesos_v1_Resource_DiskInfo_Persistence id = { .id = (char *)"v" };
	mesos_v1_Resource_DiskInfo disk = { .persistence = &id };
	mesos_v1_Resource_SharedInfo shared = mesos_v1_Resource_SharedInfo_init_zero;
	mesos_v1_Resource rows[] = {
		{ .name = (char *)"cpus", .type = mesos_v1_Value_Type_SCALAR, .scalar = &amounts[0] },
		{ .name = (char *)"disk", .type = mesos_v1_Value_Type_SCALAR, .scalar = &amounts[1], .disk = &disk, .shared = &shared,
		  .reservations = &reservation, .reservations_count = 1 },
	};
	EQ_INT(resource_set_from_v1(&p, rows, 2, &e), 0);
	return p;
}

static bool has_volume(const struct resource_set *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (p->v[i].kind && p->v[i].kind->volume)
			return true;
	return false;
}

TEST(allocator, a_shared_volume_is_offered_with_what_is_free_however_many_hold_it)
{
	struct allocator *a = allocator_new();
	struct resource_set total = volume_of("eng", 4), cpu = resource_set_of("*", 1, 0);
	(void)allocator_agent_add(a, &total);
	uint32_t plain = add_framework(a, "a", "eng"), f = add_framework(a, "f", "eng");
	allocator_framework_capabilities(a, f, CAN(SHARED_RESOURCES));
	allocator_suppress(a, f, NULL);
	struct alloc_offer o = one_offer(a, 0);
	EQ_INT(o.framework, plain);
	FALSE(has_volume(&o.r));
	give_back(a, &o, 0, 0);
	allocator_suppress(a, plain, NULL);
	allocator_revive(a, f, NULL);
	o = one_offer(a, 0);
	TRUE(has_volume(&o.r));
	allocator_recover(a, f, "eng", o.agent, &cpu, 0, 0);
	struct alloc_offer again = one_offer(a, 0);
	TRUE(has_volume(&again.r));
	EQ_INT(resource_set_find(&again.r, "*")->cpus_milli, 1000);
	no_offer(a, DAY);                      /* nor is the volume alone an offer */
	resource_set_fini(&again.r);
	resource_set_fini(&o.r);
	resource_set_fini(&total);
	resource_set_fini(&cpu);
	allocator_free(a);
}

TEST(allocator, a_shared_volume_counts_once_in_the_share_of_all_who_hold_it)
{
	struct allocator *a = allocator_new();
	struct resource_set total = volume_of("eng", 4), volume = { 0 }, disk = { 0 };
	struct resources half = { .disk_milli = total.v[1].r.disk_milli };
	resource_set_put_entry(&volume, &total.v[1]);
	resource_set_put(&disk, "*", &half);
	resource_set_add(&total, &disk);               /* as much again */
	uint32_t agent = allocator_agent_add(a, &total), f = add_framework(a, "f", "eng"), g = add_framework(a, "g", "eng");
	allocator_take(a, f, "eng", agent, &volume);
	TRUE(allocator_role_share(a, "eng") == 0.5);
	allocator_take(a, f, "eng", agent, &volume);
	allocator_take(a, g, "eng", agent, &volume);
	TRUE(allocator_role_share(a, "eng") == 0.5);
	allocator_recover(a, f, "eng", agent, &volume, 0, 0);
	allocator_recover(a, g, "eng", agent, &volume, 0, 0);
	TRUE(allocator_role_share(a, "eng") == 0.5);
	allocator_recover(a, f, "eng", agent, &volume, 0, 0);
	TRUE(allocator_role_share(a, "eng") == 0);
	resource_set_fini(&total);
	resource_set_fini(&volume);
	resource_set_fini(&disk);
	allocator_free(a);
}

TEST(allocator, agents_of_other_regions_and_with_gpus_are_for_who_knows_them)
{
	struct allocator *a = allocator_new();
	uint32_t far = add_agent(a, 4, 2048), f = add_framework(a, "f", "*");
	struct resource_set total = { 0 };
	resource_set_put(&total, "*",
			 &(struct resources){ .cpus_milli = 1000, .gpus_milli = 1000 });
	allocator_agent_remote(a, far, true);
	no_offer(a, 0);
	allocator_framework_capabilities(a, f, CAN(REGION_AWARE));
	struct alloc_offer o = one_offer(a, 0);
	uint32_t gpus = allocator_agent_add(a, &total);
	no_offer(a, 0);
	allocator_framework_capabilities(a, f, CAN(GPU_RESOURCES));
	struct alloc_offer p = one_offer(a, 0);
	EQ_INT(p.agent, gpus);
	give_back(a, &o, 0, 0);
	give_back(a, &p, 0, 0);
	resource_set_fini(&total);
	allocator_free(a);
}

TEST(allocator, the_smallest_offer_is_as_the_operator_says_or_the_framework_for_itself)
{
	struct allocator *a = allocator_new();
	struct range port = { 80, 80 };
	const struct resources all = { .cpus_milli = 10, .mem_milli = 32000, .ports = &port, .port_count = 1 }, much = { .cpus_milli = 5000 };
	struct resource_set total = resource_set_of("*", 4, 2048);
	allocator_minimum(a, &all, 1);
	uint32_t agent = allocator_agent_add(a, &total), f = add_framework(a, "f", "*");
	no_offer(a, 0);
	resource_set_put(&total, "*", &(struct resources){ .ports = &port, .port_count = 1 });
	allocator_agent_resize(a, agent, &total);
	struct alloc_offer o = one_offer(a, 0);
	give_back(a, &o, 0, 0);
	allocator_framework_minimum(a, f, "*", &much, 1);
	no_offer(a, 0);
	allocator_framework_minimum(a, f, NULL, NULL, 0);
	allocator_framework_minimum(a, f, "*", NULL, 0);
	o = one_offer(a, 0);
	give_back(a, &o, 0, 0);
	resource_set_fini(&total);
	allocator_free(a);
}

TEST(allocator, refusals_end_when_what_an_agent_is_chosen_by_has_changed)
{
	struct allocator *a = allocator_new();
	uint32_t agent = add_agent(a, 4, 2048);
	add_framework(a, "f", "*");
	struct alloc_offer o = one_offer(a, 0);
	give_back(a, &o, DAY, 0);
	no_offer(a, 1);
	allocator_agent_renew(a, agent);
	o = one_offer(a, 1);
	give_back(a, &o, 0, 1);
	allocator_free(a);
}

TEST(allocator, where_chance_decides_roles_come_first_by_weight_whatever_they_hold)
{
	struct allocator *a = allocator_new();
	int got[2] = { 0 };
	allocator_random(a, true, true, 7);
	uint32_t agent = add_agent(a, 4, 2048), busy = add_agent(a, 400, 204800), f = add_framework(a, "f", "one");
	struct resource_set held = resource_set_of("*", 400, 204800);
	add_framework(a, "g", "two");
	allocator_take(a, f, "one", busy, &held);
	allocator_weight_set(a, "one", 3);
	for (int i = 0; i < 4000; i++) {
		struct alloc_offer o = one_offer(a, i);
		EQ_INT(o.agent, agent);
		got[o.framework == f ? 0 : 1]++;
		give_back(a, &o, 0, i);
	}
	TRUE(got[0] > 2850 && got[0] < 3150);
	resource_set_fini(&held);
	allocator_free(a);
}

TEST(allocator, where_chance_decides_every_framework_of_a_role_has_its_turns)
{
	struct allocator *a = allocator_new();
	int got[8] = { 0 };
	allocator_random(a, false, true, 7);
	add_agent(a, 4, 2048);
	for (int i = 0; i < 8; i++) {
		char name[] = { (char)('a' + i), '\0' };
		EQ_INT(add_framework(a, name, "*"), i);
	}
	for (int i = 0; i < 4000; i++) {
		struct alloc_offer o = one_offer(a, i);
		got[o.framework]++;
		give_back(a, &o, 0, i);
	}
	for (int i = 0; i < 8; i++)
		TRUE(got[i] > 400 && got[i] < 600);
	allocator_free(a);
}
