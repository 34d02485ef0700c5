/* SPDX-License-Identifier: Apache-2.0 */
/* Where the next instance of an app goes, and when one on a lost machine is replaced. */
#include <stdio.h>

#include "roles/master/marathon/scheduler/spread.h"
#include "tests/lib/test.h"

#define V1 "2026-01-01T00:00:00.000Z"
#define MANY 64

static struct arena arena = ARENA_INIT;      /* each test is a process of its own */

/* Agents as letters: the region, then the zone, then a number; "az1" is agent 1 in zone z of region a, "-" stands for none. */
struct land {
	struct spot spots[MANY];
	struct instance all[MANY], *placed[MANY];
	size_t count, placed_count;
	struct constraint constraint;
	struct spec spec;
};

static mesos_v1_Attribute text(const char *name, const char *value)
{
	mesos_v1_Attribute out = { .name = (char *)name, .type = mesos_v1_Value_Type_TEXT, .text = arena_new(&arena, mesos_v1_Value_Text) };
	out.text->value = arena_strdup(&arena, value);
	return out;
}

static struct land *land(const char *agents)
{
	struct land *l = xcalloc(1, sizeof(*l));
	struct str rest = str_of(agents);
	l->spec = (struct spec){ .id = "/x", .version = V1, .last_config_change_at = V1, .cpus_milli = 1000 };
	while (rest.p) {
		char *name = arena_str(&arena, str_cut(&rest, ' '));
		mesos_v1_Attribute *a = arena_array(&arena, mesos_v1_Attribute, 3);
		size_t n = 0;
		if (name[0] != '-')
			a[n++] = text("@region", arena_printf(&arena, "%c", name[0]));
		if (name[1] != '-')
			a[n++] = text("@zone", arena_printf(&arena, "%c", name[1]));
		a[n++] = text("rack", arena_printf(&arena, "r%d", name[2] % 2));
		l->spots[l->count++] = (struct spot){ .at = { .hostname = name, .attributes = a, .attribute_count = n }, .agent_id = name,
						      .cpus = 16000, .mem = 16000000 };
	}
	return l;
}

static void put(struct land *l, size_t at)
{
	const struct spot *s = &l->spots[at];
	struct instance *i = &l->all[l->placed_count];
	*i = (struct instance){ .config = V1, .agent_id = (char *)s->agent_id, .host = (char *)s->at.hostname,
				.attributes = (mesos_v1_Attribute *)s->at.attributes, .attribute_count = s->at.attribute_count,
				.state = mesos_v1_TaskState_TASK_RUNNING };
	l->placed[l->placed_count++] = i;
	l->spots[at].cpus_used += l->spec.cpus_milli;
}

/* Places n instances; in one round, or each in a round of its own, which has to come to the same. The agents' names in their order. */
static const char *place(struct land *l, int n, bool one_round)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct spots *spots = NULL;
	struct spread *sp = NULL;
	for (int i = 0; i < n; i++) {
		if (!spots || !one_round) {
			spots = spots_new(&arena, l->spots, l->count);
			sp = spread_new(&arena, spots, &l->spec, (struct placed){ l->placed, l->placed_count });
		}
		ssize_t at = spread_next(sp);
		TRUE(at >= 0);
		buf_printf(&out, "%s%s", i > 0 ? " " : "", l->spots[at].agent_id);
		spread_take(sp, (size_t)at);
		put(l, (size_t)at);
	}
	return arena_str(&arena, buf_view(&out));
}

TEST(marathon_spread, regions_come_before_zones_and_these_before_agents)
{
	static const struct { const char *agents; int count; const char *order; } table[] = {
		{ "--1 --2 --3",             4, "--1 --2 --3 --1" },
		{ "-a1 -a2 -b1",             4, "-a1 -b1 -a2 -b1" },
		{ "aa1 aa2 ab1 bc1",         4, "aa1 bc1 ab1 bc1" },
		{ "--1",                     3, "--1 --1 --1" },
	};
	for (size_t i = 0; i < ARRAY_LEN(table); i++) {
		EQ_STR(place(land(table[i].agents), table[i].count, true), table[i].order);
		EQ_STR(place(land(table[i].agents), table[i].count, false), table[i].order);
	}
}

TEST(marathon_spread, apps_go_to_the_agent_that_is_least_in_use)
{
	struct land *l = land("--1 --2 --3");
	l->spots[0].cpus_used = 8000;
	l->spots[1].mem_used = 12000000;
	l->spots[2].cpus_used = 4000;
	EQ_STR(place(l, 1, true), "--3");
}

TEST(marathon_spread, group_by_needs_no_number)
{
	struct land *l = land("--1 --3 --5 --2");
	l->constraint = (struct constraint){ "rack", OP_GROUP_BY, NULL };
	l->spec.constraints = &l->constraint;
	l->spec.constraint_count = 1;
	EQ_STR(place(l, 4, true), "--1 --2 --3 --2");
}

TEST(marathon_spread, refused_agents_are_left_out_and_the_others_keep_their_order)
{
	struct land *l = land("--1 --2 --3 --4");
	uint32_t *order;
	l->spots[1].cpus_used = 1000;
	struct spread *sp = spread_new(&arena, spots_new(&arena, l->spots, l->count), &l->spec, (struct placed){ 0 });
	spread_refuse(sp, 0);
	EQ_INT(spread_order(&arena, sp, &order), 3);
	EQ_INT(order[0], 2);
	EQ_INT(order[1], 3);
	EQ_INT(order[2], 1);
	for (size_t i = 1; i < 4; i++)
		spread_refuse(sp, i);
	EQ_INT(spread_next(sp), -1);
}

TEST(marathon_spread, moving_is_only_worth_while_for_more_than_chance)
{
	struct land *l = land("--1 --2");
	l->spots[0].cpus_used = 2000;
	struct spread *sp = spread_new(&arena, spots_new(&arena, l->spots, l->count), &l->spec, (struct placed){ 0 });
	FALSE(spread_better(sp, 1, 0));
	l->spots[0].cpus_used = 4000;
	TRUE(spread_better(sp, 1, 0));
	l->spots[0].cpus_used = 0;
	spread_take(sp, 0);
	TRUE(spread_better(sp, 1, 0));
}

TEST(marathon_spread, a_reason_is_a_sentence_with_numbers)
{
	struct land *l = land("--1 --2 --3");
	struct spread *sp = spread_new(&arena, spots_new(&arena, l->spots, l->count), &l->spec, (struct placed){ 0 });
	EQ_STR(spread_reason(&arena, sp, 0), "of 3 agents 3 had the fewest instances of the app (0), and it was the least in use of these (0 %)");
	spread_take(sp, 0);
	spread_take(sp, 1);
	EQ_STR(spread_reason(&arena, sp, 2), "of 3 agents it had the fewest instances of the app (0)");
	spread_refuse(sp, 0);
	spread_refuse(sp, 1);
	EQ_STR(spread_reason(&arena, sp, 2), "the only agent offered that could take it");
}

/* ---- lost machines ---- */

static struct reconcile_out decide(struct instance *i, int64_t inactive_after_us, int64_t now_us)
{
	static struct instance *kill[2], *expunge[2];
	struct spec s = { .id = "/x", .version = V1, .last_config_change_at = V1, .instances = 1, .health_min = 1, .over_max = 1,
			  .inactive_after_us = inactive_after_us, .expunge_after_us = inactive_after_us };
	struct reconcile_in in = { .spec = &s, .instances = &i, .count = 1, .unix_us = now_us, .lost_grace_us = 55 * SEC };
	struct reconcile_out out = { .kill = kill, .expunge = expunge };
	reconcile(&in, &out);
	return out;
}

TEST(marathon_reconcile, an_instance_on_a_lost_machine_is_replaced_after_a_grace)
{
	struct instance i = { .task_id = "t", .config = V1, .state = mesos_v1_TaskState_TASK_UNREACHABLE, .since_us = 1000 * SEC };
	EQ_INT(decide(&i, 0, 1054 * SEC).launch, 0);
	EQ_INT(decide(&i, 0, 1054 * SEC).wake_us, 1055 * SEC);
	EQ_INT(decide(&i, 0, 1055 * SEC).launch, 1);
	EQ_INT(decide(&i, 300 * SEC, 1299 * SEC).launch, 0);
	EQ_INT(decide(&i, 300 * SEC, 1300 * SEC).launch, 1);
	i.agent_removed = true;              /* Mesos has given its agent up: what the app says counts from then on */
	EQ_INT(decide(&i, 0, 1001 * SEC).launch, 1);
}
