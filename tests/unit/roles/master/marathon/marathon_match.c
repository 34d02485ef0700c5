/* SPDX-License-Identifier: Apache-2.0 */
/* Offers against apps: resources, roles, ports, constraints; and the task that is made of a match. */
#include <stdio.h>

#include "roles/master/marathon/scheduler/task.h"
#include "tests/lib/test.h"

#define V1 "2026-01-01T00:00:00.000Z"

static struct arena arena = ARENA_INIT;      /* each test is a process of its own */

static struct spec *app(const char *json)
{
	struct spec *s = NULL;
	struct err e = { 0 };
	rec_App r = { .id = "/shop/web", .version = V1, .json = (char *)json, .last_scaling_at = V1, .last_config_change_at = V1 };
	if (spec_new(&r, &s, &e) != 0)
		FAIL("%s", e.text);
	return s;
}

static mesos_v1_Resource scalar(const char *name, double v, const char *role)
{
	mesos_v1_Resource r = { .name = (char *)name, .type = mesos_v1_Value_Type_SCALAR, .role = (char *)role };
	r.scalar = arena_new(&arena, mesos_v1_Value_Scalar);
	r.scalar->value = v;
	return r;
}

static mesos_v1_Resource ports(uint64_t begin, uint64_t end, const char *role)
{
	mesos_v1_Resource r = { .name = "ports", .type = mesos_v1_Value_Type_RANGES, .role = (char *)role };
	r.ranges = arena_new(&arena, mesos_v1_Value_Ranges);
	r.ranges->range = arena_new(&arena, mesos_v1_Value_Range);
	r.ranges->range_count = 1;
	r.ranges->range[0] = (mesos_v1_Value_Range){ .begin = begin, .end = end };
	return r;
}

static mesos_v1_Offer *offer(double cpus, double mem, uint64_t begin, uint64_t end, const char *role)
{
	mesos_v1_Offer *o = arena_new(&arena, mesos_v1_Offer);
	o->resources = arena_array(&arena, mesos_v1_Resource, 4);
	o->resources[0] = scalar("cpus", cpus, role);
	o->resources[1] = scalar("mem", mem, role);
	o->resources[2] = scalar("disk", 1000, role);
	o->resources[3] = ports(begin, end, role);
	o->resources_count = 4;
	return o;
}

static unsigned match(const struct spec *s, const mesos_v1_Offer *o, struct taken *t)
{
	struct offer_pool p = pool_of_offer(&arena, o);
	struct rnd r;
	rnd_seed(&r, 7);
	return match_offer(s, NULL, (struct place){ .hostname = "10.0.0.1" }, &p, &r, t);
}

#define TWO_PORTS "\"portDefinitions\":[{\"port\":10000},{\"port\":10001}]"

TEST(marathon_match, takes_what_the_app_needs_and_no_more)
{
	struct spec *s = app("{\"cpus\":0.1,\"mem\":32," TWO_PORTS "}");
	struct taken t;
	EQ_INT(match(s, offer(1, 64, 31000, 31001, "*"), &t), 0);
	EQ_INT(t.port_count, 2);
	TRUE(t.ports[0] != t.ports[1]);
	EQ_INT(t.ports[0] + t.ports[1], 62001);
	EQ_INT(t.resource_count, 3);
	NEAR(t.resources[0].scalar->value, 0.1, 1e-9);
	NEAR(t.resources[1].scalar->value, 32, 1e-9);
	EQ_INT(t.resources[2].ranges->range_count, 2);
	spec_free(s);
}

TEST(marathon_match, reserved_resources_are_for_their_instance_only)
{
	struct spec *s = app("{\"cpus\":1,\"mem\":32,\"acceptedResourceRoles\":[\"slave_public\"]}");
	mesos_v1_Offer *o = offer(1, 64, 1, 10, "slave_public");
	mesos_v1_Label label = { .key = RESERVATION_LABEL_ID, .value = "h1" };
	mesos_v1_Labels labels = { 1, &label };
	mesos_v1_Resource_ReservationInfo kept = { .role = "slave_public", .labels = &labels };
	struct taken t;
	struct rnd r;
	for (size_t i = 0; i < o->resources_count; i++) {
		o->resources[i].reservations = &kept;
		o->resources[i].reservations_count = 1;
	}
	EQ_INT(match(s, o, &t), 1 << REJECT_ROLE);
	struct offer_pool p = pool_of_offer(&arena, o);
	rnd_seed(&r, 7);
	p.reservation = "h2";
	EQ_INT(match_offer(s, NULL, (struct place){ .hostname = "h" }, &p, &r, &t), 1 << REJECT_ROLE);
	p.reservation = "h1";
	EQ_INT(match_offer(s, NULL, (struct place){ .hostname = "h" }, &p, &r, &t), 0);
	size_t rest;
	mesos_v1_Resource *rows = pool_reserved_rest(&p, "h1", &rest);
	EQ_INT(rest, 3);                       /* mem, disk, ports */
	EQ_STR(rows[0].name, "mem");
	NEAR(rows[0].scalar->value, 32, 1e-9);
	spec_free(s);
}

TEST(marathon_match, what_a_reservation_lacks_comes_from_unreserved_resources)
{
	struct spec *s = app("{\"cpus\":1,\"mem\":100,\"portDefinitions\":[{\"port\":0}]}");
	mesos_v1_Offer *o = offer(4, 500, 1, 10, "*"), *kept = offer(1, 64, 11, 20, "slave_public");
	mesos_v1_Label label = { .key = RESERVATION_LABEL_ID, .value = "h1" };
	mesos_v1_Labels labels = { 1, &label };
	mesos_v1_Resource_ReservationInfo info = { .role = "slave_public", .labels = &labels };
	mesos_v1_Resource *all = arena_array(&arena, mesos_v1_Resource, 8);
	struct taken t;
	struct rnd r;
	for (size_t i = 0; i < 4; i++) {
		all[i] = o->resources[i];
		all[4 + i] = kept->resources[i];
		all[4 + i].reservations = &info;
		all[4 + i].reservations_count = 1;
	}
	o->resources = all;
	o->resources_count = 8;
	struct offer_pool p = pool_of_offer(&arena, o);
	rnd_seed(&r, 7);
	p.reservation = "h1";
	EQ_INT(match_offer(s, NULL, (struct place){ .hostname = "h" }, &p, &r, &t), 0);
	EQ_INT(t.resource_count, 4);           /* cpus; mem of both; the port */
	TRUE(match_reservation(&t.resources[0]) && match_reservation(&t.resources[1]) && !match_reservation(&t.resources[2]));
	NEAR(t.resources[1].scalar->value, 64, 1e-9);
	NEAR(t.resources[2].scalar->value, 36, 1e-9);
	EQ_INT(t.ports[0], 11);
	spec_free(s);
}

TEST(marathon_match, new_volumes_need_disk_beside_the_tasks_own)
{
	struct spec *s = app("{\"disk\":400,\"container\":{\"volumes\":[{\"containerPath\":\"a\",\"persistent\":{\"size\":600}}]}}");
	struct taken t;
	EQ_INT(match(s, offer(1, 64, 1, 10, "*"), &t), 0);
	EQ_INT(t.volume_count, 1);
	NEAR(t.volumes[0].scalar->value, 600, 1e-9);
	s->disk_milli += 1;
	EQ_INT(match(s, offer(1, 64, 1, 10, "*"), &t), 1 << REJECT_DISK);
	spec_free(s);
}

static void add_disk(mesos_v1_Offer *o, double size, const char *path, const char *mount)
{
	mesos_v1_Resource *r = &o->resources[o->resources_count++];
	*r = scalar("disk", size, "*");
	r->disk = arena_new(&arena, mesos_v1_Resource_DiskInfo);
	r->disk->source = arena_new(&arena, mesos_v1_Resource_DiskInfo_Source);
	if (path) {
		r->disk->source->path = arena_new(&arena, mesos_v1_Resource_DiskInfo_Source_Path);
		r->disk->source->path->root = (char *)path;
	} else {
		r->disk->source->mount = arena_new(&arena, mesos_v1_Resource_DiskInfo_Source_Mount);
		r->disk->source->mount->root = (char *)mount;
	}
}

/* Of an agent with disks of 50, 200 and 300 MB to mount, and two of 500 and 400 of which parts can be had. */
TEST(marathon_match, a_volume_gets_a_disk_of_its_type)
{
	static const struct { const char *volumes; double taken[3]; } rows[] = {      /* 0: it does not fit */
		{ "{\"type\":\"mount\",\"size\":100}", { 200 } },
		{ "{\"type\":\"mount\",\"size\":100,\"maxSize\":150}", { 0 } },
		{ "{\"type\":\"mount\",\"size\":20};{\"type\":\"mount\",\"size\":250};{\"type\":\"mount\",\"size\":100}", { 50, 300, 200 } },
		{ "{\"type\":\"mount\",\"size\":10,\"constraints\":[[\"path\",\"UNLIKE\",\"/m/(a|b)\"]]}", { 300 } },
		{ "{\"type\":\"path\",\"size\":100};{\"type\":\"path\",\"size\":450}", { 100, 450 } },
		{ "{\"type\":\"path\",\"size\":450};{\"type\":\"path\",\"size\":450}", { 0 } },
		{ "{\"type\":\"path\",\"size\":400,\"constraints\":[[\"path\",\"LIKE\",\"/p/b\"]]};{\"size\":900}", { 400, 900 } },
		{ "{\"type\":\"path\",\"size\":10,\"profileName\":\"fast\"}", { 0 } },
		{ "{\"size\":1100}", { 0 } },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_BUF struct buf json = BUF_INIT;
		struct taken t = { 0 };
		mesos_v1_Offer *o = offer(1, 64, 1, 10, "*");
		mesos_v1_Resource *all = arena_array(&arena, mesos_v1_Resource, 16);
		memcpy(all, o->resources, o->resources_count * sizeof(*all));
		o->resources = all;
		add_disk(o, 300, NULL, "/m/c");
		add_disk(o, 50, NULL, "/m/a");
		add_disk(o, 200, NULL, "/m/b");
		add_disk(o, 500, "/p/a", NULL);
		add_disk(o, 400, "/p/b", NULL);
		buf_puts(&json, "{\"container\":{\"volumes\":[");
		for (struct str rest = str_of(rows[i].volumes); rest.p;) {
			struct str one = str_cut(&rest, ';');
			buf_printf(&json, "{\"containerPath\":\"a\",\"persistent\":" STR_FMT "}%s", STR_ARG(one), rest.p ? "," : "");
		}
		buf_puts(&json, "]}}");
		struct spec *s = app(buf_cstr(&json));
		EQ_INT(match(s, o, &t), rows[i].taken[0] > 0 ? 0 : 1 << REJECT_DISK);
		for (size_t k = 0; k < t.volume_count; k++)
			NEAR(t.volumes[k].scalar->value, rows[i].taken[k], 1e-9);
		spec_free(s);
	}
}

TEST(marathon_match, names_every_scalar_that_is_short)
{
	struct spec *s = app("{\"cpus\":2,\"mem\":128," TWO_PORTS "}");
	struct taken t;
	EQ_INT(match(s, offer(1, 64, 31000, 31001, "*"), &t), 1 << REJECT_CPUS | 1 << REJECT_MEM);
	EQ_INT(match(s, offer(2, 128, 31000, 31000, "*"), &t), 1 << REJECT_PORTS);
	EQ_INT(match(s, offer(2, 128, 31000, 31001, "slave_public"), &t), 1 << REJECT_ROLE);
	spec_free(s);
}

TEST(marathon_match, no_disk_is_needed_for_none)
{
	struct spec *none = app("{\"cpus\":0.1,\"mem\":32,\"disk\":0}"), *some = app("{\"cpus\":0.1,\"mem\":32,\"disk\":1}");
	mesos_v1_Offer *o = offer(4, 1000, 31000, 31009, "*");
	struct taken t;
	o->resources[2] = o->resources[3];
	o->resources_count = 3;
	EQ_INT(match(none, o, &t), 0);
	EQ_INT(match(some, o, &t), 1u << REJECT_DISK);
	spec_free(none);
	spec_free(some);
}

static mesos_v1_Offer *offer_with_gpus(double gpus)
{
	mesos_v1_Offer *o = offer(4, 1000, 31000, 31009, "*");
	mesos_v1_Resource *rows = arena_array(&arena, mesos_v1_Resource, o->resources_count + 1);
	memcpy(rows, o->resources, o->resources_count * sizeof(*rows));
	rows[o->resources_count++] = scalar("gpus", gpus, "*");
	o->resources = rows;
	return o;
}

TEST(marathon_match, gpus_are_taken_whole_and_kept_for_apps_that_use_them)
{
	struct spec *two = app("{\"cpus\":0.1,\"mem\":32,\"gpus\":2}"), *none = app("{\"cpus\":0.1,\"mem\":32,\"gpus\":0}");
	struct spec *anywhere = app("{\"cpus\":0.1,\"mem\":32,\"labels\":{\"GPU_SCHEDULING_BEHAVIOR\":\"unrestricted\"}}");
	struct taken t;
	EQ_INT(match(two, offer(4, 1000, 31000, 31009, "*"), &t), 1u << REJECT_GPUS);
	EQ_INT(match(two, offer_with_gpus(1), &t), 1u << REJECT_GPUS);
	EQ_INT(match(two, offer_with_gpus(3), &t), 0);
	EQ_STR((const char *)t.resources[t.resource_count - 1].name, "gpus");
	NEAR(t.resources[t.resource_count - 1].scalar->value, 2, 0);
	EQ_INT(match(none, offer_with_gpus(1), &t), 1u << REJECT_SCARCE);
	EQ_INT(match(anywhere, offer_with_gpus(1), &t), 0);
	spec_free(two);
	spec_free(none);
	spec_free(anywhere);
}

TEST(marathon_match, accepted_role_opens_public_agents)
{
	struct spec *s = app("{\"cpus\":1,\"mem\":32,\"acceptedResourceRoles\":[\"slave_public\"]}");
	struct taken t;
	EQ_INT(match(s, offer(1, 64, 1, 10, "slave_public"), &t), 0);
	EQ_STR(t.resources[0].role, "slave_public");
	EQ_INT(match(s, offer(1, 64, 1, 10, "*"), &t), 1 << REJECT_ROLE);
	spec_free(s);
}

TEST(marathon_match, required_ports_are_these_and_no_others)
{
	struct spec *s = app("{\"cpus\":1,\"requirePorts\":true," TWO_PORTS "}");
	struct taken t;
	EQ_INT(match(s, offer(1, 64, 10000, 10001, "*"), &t), 0);
	EQ_INT(t.ports[0], 10000);
	EQ_INT(t.ports[1], 10001);
	EQ_INT(match(s, offer(1, 64, 31000, 32000, "*"), &t), 1 << REJECT_PORTS);
	spec_free(s);
}

TEST(marathon_match, one_offer_feeds_tasks_until_it_is_used_up)
{
	struct spec *s = app("{\"cpus\":0.5,\"mem\":10," TWO_PORTS "}");
	struct offer_pool p = pool_of_offer(&arena, offer(2, 64, 31000, 31009, "*"));
	bool seen[10] = { false };
	struct taken t;
	struct rnd r;
	size_t n = 0;
	rnd_seed(&r, test_seed());
	while (match_offer(s, NULL, (struct place){ .hostname = "h" }, &p, &r, &t) == 0) {
		for (size_t i = 0; i < t.port_count; i++) {
			FALSE(seen[t.ports[i] - 31000]);
			seen[t.ports[i] - 31000] = true;
		}
		n++;
	}
	EQ_INT(n, 4);
	spec_free(s);
}

/* ---- constraints: field and value of what is placed, then of the offer ---- */

struct constraint_case {
	const char *constraint;
	const char *placed[4];
	const char *offered;
	bool holds;
};

static bool first_holds(const struct spec *s, struct instance **list, size_t count, struct place at)
{
	struct tally *t = tally_new(s, (struct placed){ list, count });
	bool holds = constraint_holds(s, 0, t, at);
	tally_free(t);
	return holds;
}

TEST(marathon_match, constraints_hold)
{
	static const struct constraint_case table[] = {
		{ "[\"hostname\",\"UNIQUE\"]",            { "a" },           "b", true },
		{ "[\"hostname\",\"UNIQUE\"]",            { "a" },           "a", false },
		{ "[\"hostname\",\"CLUSTER\",\"a\"]",     { 0 },             "b", false },
		{ "[\"hostname\",\"CLUSTER\"]",           { 0 },             "b", true },
		{ "[\"hostname\",\"CLUSTER\"]",           { "a" },           "b", false },
		{ "[\"hostname\",\"LIKE\",\"a.*\"]",      { 0 },             "abc", true },
		{ "[\"hostname\",\"LIKE\",\"a\"]",        { 0 },             "abc", false },     /* the whole string */
		{ "[\"hostname\",\"UNLIKE\",\"a\"]",      { 0 },             "abc", true },
		{ "[\"rack\",\"UNLIKE\",\"a\"]",          { 0 },             "a", true },        /* no such attribute */
		{ "[\"rack\",\"LIKE\",\"a\"]",            { 0 },             "a", false },
		{ "[\"hostname\",\"MAX_PER\",\"2\"]",     { "a", "a" },      "a", false },
		{ "[\"hostname\",\"MAX_PER\",\"2\"]",     { "a", "b" },      "a", true },
		{ "[\"hostname\",\"GROUP_BY\"]",          { "a" },           "b", true },
		{ "[\"hostname\",\"GROUP_BY\"]",          { "a", "b", "b" }, "a", true },
		{ "[\"hostname\",\"GROUP_BY\"]",          { "a", "b", "b" }, "b", false },
		{ "[\"hostname\",\"GROUP_BY\",\"3\"]",    { "a", "b" },      "a", false },       /* a third group is wanted first */
		{ "[\"hostname\",\"IS\",\"1.50\"]",       { 0 },             "1.5", true },
	};
	for (size_t i = 0; i < ARRAY_LEN(table); i++) {
		const struct constraint_case *c = &table[i];
		struct spec *s = app(arena_printf(&arena, "{\"constraints\":[%s]}", c->constraint));
		struct instance there[4] = { 0 }, *list[4];
		size_t n = 0;
		for (; n < 4 && c->placed[n]; n++) {
			there[n] = (struct instance){ .host = (char *)c->placed[n], .config = V1 };
			list[n] = &there[n];
		}
		if (first_holds(s, list, n, (struct place){ .hostname = c->offered }) != c->holds)
			FAIL("row %zu: %s with %s", i, c->constraint, c->offered);
		spec_free(s);
	}
}

/* Whether the offer of value `offered` fits, with one instance on each value of `placed`. */
static bool holds_on(const char *field, const char *rest, const char *placed, char offered)
{
	struct spec *s = app(arena_printf(&arena, "{\"constraints\":[[\"%s\",%s]]}", field, rest));
	size_t count = strlen(placed);
	mesos_v1_Attribute *rows = arena_array(&arena, mesos_v1_Attribute, count + 1);
	struct instance there[4], *list[4];
	for (size_t i = 0; i <= count; i++) {
		char digit = i < count ? placed[i] : offered;
		bool number = strcmp(field, "floor") == 0;
		rows[i].name = (char *)field;
		rows[i].type = number ? mesos_v1_Value_Type_SCALAR : mesos_v1_Value_Type_TEXT;
		rows[i].scalar = arena_new(&arena, mesos_v1_Value_Scalar);
		rows[i].scalar->value = digit - '0';
		rows[i].text = arena_new(&arena, mesos_v1_Value_Text);
		rows[i].text->value = arena_printf(&arena, "%c", digit);
		there[i] = (struct instance){ .host = "h", .config = V1, .attributes = &rows[i], .attribute_count = 1 };
		list[i] = &there[i];
	}
	struct place at = { .hostname = "h", .attributes = &rows[count], .attribute_count = 1 };
	bool holds = first_holds(s, list, count, at);
	spec_free(s);
	return holds;
}

TEST(marathon_match, each_operator_holds_on_texts_numbers_regions_and_zones)
{
	static const char *const fields[] = { "rack", "floor", "@region", "@zone" };
	static const struct { const char *rest, *placed; char fits, does_not; } table[] = {
		{ "\"UNIQUE\"",           "1",   '2', '1' },
		{ "\"CLUSTER\"",          "1",   '1', '2' },
		{ "\"CLUSTER\",\"2\"",    "",    '2', '1' },
		{ "\"GROUP_BY\"",         "122", '1', '2' },
		{ "\"MAX_PER\",\"2\"",    "112", '2', '1' },
		{ "\"LIKE\",\"[12]\"",    "",    '2', '3' },
		{ "\"UNLIKE\",\"[12]\"",  "",    '3', '2' },
		{ "\"IS\",\"1\"",         "",    '1', '2' },
	};
	for (size_t f = 0; f < ARRAY_LEN(fields); f++)
		for (size_t i = 0; i < ARRAY_LEN(table); i++)
			if (!holds_on(fields[f], table[i].rest, table[i].placed, table[i].fits) ||
			    holds_on(fields[f], table[i].rest, table[i].placed, table[i].does_not))
				FAIL("%s on %s", table[i].rest, fields[f]);
	TRUE(holds_on("floor", "\"IS\",\"1.0004\"", "", '1'));
	FALSE(holds_on("floor", "\"IS\",\"1.002\"", "", '1'));
}

TEST(marathon_match, a_tally_that_follows_changes_decides_like_a_new_one)
{
	static char *const hosts[] = { "a", "b", "c", "d" };
	struct spec *s = app("{\"constraints\":[[\"hostname\",\"GROUP_BY\",\"3\"],"
			     "[\"hostname\",\"MAX_PER\",\"2\"],[\"hostname\",\"UNIQUE\"]]}");
	struct instance on[ARRAY_LEN(hosts)], *list[12];
	struct tally *kept = tally_new(s, (struct placed){ 0 });
	struct rnd r;
	size_t count = 0;
	rnd_seed(&r, test_seed());
	for (size_t i = 0; i < ARRAY_LEN(hosts); i++)
		on[i] = (struct instance){ .host = hosts[i], .config = V1 };
	for (int round = 0; round < 2000; round++) {
		size_t pick = rnd_u64(&r) % ARRAY_LEN(list);
		if (pick < count) {
			tally_count(kept, list[pick], -1);
			list[pick] = list[--count];
		} else {
			list[count] = &on[rnd_u64(&r) % ARRAY_LEN(on)];
			tally_count(kept, list[count++], 1);
		}
		struct tally *fresh = tally_new(s, (struct placed){ list, count });
		struct place at = { .hostname = hosts[rnd_u64(&r) % ARRAY_LEN(hosts)] };
		for (size_t c = 0; c < s->constraint_count; c++)
			EQ_INT(constraint_holds(s, c, kept, at), constraint_holds(s, c, fresh, at));
		tally_free(fresh);
	}
	tally_free(kept);
	spec_free(s);
}

TEST(marathon_match, an_offer_that_does_not_fit_costs_no_memory)
{
	struct spec *s = app("{\"cpus\":5}");
	struct offer_pool p = pool_of_offer(&arena, offer(1, 100, 1, 2, "*"));
	struct taken t;
	size_t before = arena.used;
	EQ_INT(match_offer(s, NULL, (struct place){ .hostname = "h" }, &p, NULL, &t), 1 << REJECT_CPUS);
	EQ_INT(arena.used, before);
	spec_free(s);
}

TEST(marathon_match, instances_of_an_older_configuration_do_not_count_for_constraints)
{
	struct spec *s = app("{\"constraints\":[[\"hostname\",\"UNIQUE\"]]}");
	struct instance old = { .host = "a", .config = "2025-01-01T00:00:00.000Z" }, *list[] = { &old };
	TRUE(first_holds(s, list, 1, (struct place){ .hostname = "a" }));
	spec_free(s);
}

TEST(marathon_match, attributes_read_as_marathon_prints_them)
{
	mesos_v1_Value_Scalar half = { .value = 0.5004 };
	mesos_v1_Value_Text rack = { .value = "r1" };
	char *items[] = { "a", "b" };
	mesos_v1_Value_Set set = { .item = items, .item_count = 2 };
	mesos_v1_Attribute rows[] = {
		{ .name = "load", .type = mesos_v1_Value_Type_SCALAR, .scalar = &half }, { .name = "rack", .type = mesos_v1_Value_Type_TEXT, .text = &rack },
		{ .name = "zones", .type = mesos_v1_Value_Type_SET, .set = &set },
	};
	struct place at = { .hostname = "h", .attributes = rows, .attribute_count = 3 };
	EQ_STR(place_value(&arena, at, "load"), "0.5");
	EQ_STR(place_value(&arena, at, "rack"), "r1");
	EQ_STR(place_value(&arena, at, "zones"), "{a,b}");
	EQ_STR(place_value(&arena, at, "@hostname"), "h");
	TRUE(!place_value(&arena, at, "none"));
}

TEST(marathon_match, agents_in_other_regions_are_for_those_who_ask_for_them)
{
	struct spec *any = app("{}"), *here = app("{\"constraints\":[[\"@region\",\"IS\",\"us\"],[\"@zone\",\"LIKE\",\"us-.\"]]}");
	mesos_v1_DomainInfo_FaultDomain_RegionInfo region = { "us" };
	mesos_v1_DomainInfo_FaultDomain_ZoneInfo zone = { "us-1" };
	mesos_v1_DomainInfo_FaultDomain fault = { &region, &zone };
	mesos_v1_DomainInfo domain = { &fault };
	mesos_v1_Resource rows[] = { scalar("cpus", 4, "*") };
	mesos_v1_AgentInfo info = { .resources = rows, .resources_count = 1 };
	struct resources free_ = { .cpus_milli = 4000, .mem_milli = 640000, .disk_milli = 1000 };
	struct place far = place_of(&arena, "h", NULL, 0, &domain, "eu"), near = place_of(&arena, "h", NULL, 0, &domain, "us");
	EQ_STR(place_value(&arena, far, "@zone"), "us-1");
	TRUE(far.far && !near.far && !place_of(&arena, "h", NULL, 0, &domain, NULL).far && !place_of(&arena, "h", NULL, 0, NULL, "eu").far);
	EQ_INT(match_agent(any, NULL, far, &info, &free_), 1 << REJECT_CONSTRAINT);
	EQ_INT(match_agent(any, NULL, near, &info, &free_), 0);
	EQ_INT(match_agent(here, NULL, far, &info, &free_), 0);
	spec_free(any);
	spec_free(here);
}

TEST(marathon_match, agent_that_is_short_says_of_what)
{
	struct spec *s = app("{\"cpus\":8,\"mem\":32}");
	mesos_v1_Resource rows[] = { scalar("cpus", 4, "*") };
	mesos_v1_AgentInfo info = { .hostname = "h", .resources = rows, .resources_count = 1 };
	struct resources free_ = { .cpus_milli = 4000, .mem_milli = 64000 };
	EQ_INT(match_agent(s, NULL, (struct place){ .hostname = "h" }, &info, &free_), 1 << REJECT_CPUS);
	rows[0].role = "slave_public";
	EQ_INT(match_agent(s, NULL, (struct place){ .hostname = "h" }, &info, &free_), 1 << REJECT_ROLE);
	spec_free(s);
}

/* ---- the task ---- */

static const char *variable(const mesos_v1_TaskInfo *t, const char *name)
{
	const mesos_v1_Environment *env = t->command->environment;
	for (size_t i = 0; i < env->variables_count; i++)
		if (strcmp(env->variables[i].name, name) == 0)
			return env->variables[i].value;
	return NULL;
}

TEST(marathon_task, carries_command_container_environment_and_discovery)
{
	struct spec *s = app("{\"cpus\":0.1,\"mem\":32,\"disk\":0,\"args\":[\"-v\"],\"env\":{\"HOST\":\"mine\",\"X\":\"1\"},"
			     "\"labels\":{\"HAPROXY_GROUP\":\"external\",\"a.b\":\"c\"},\"taskKillGracePeriodSeconds\":7,"
			     "\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"example/web:1\",\"forcePullImage\":true},"
			     "\"volumes\":[{\"containerPath\":\"/d\",\"hostPath\":\"/tmp\",\"mode\":\"RO\"}]},"
			     "\"portDefinitions\":[{\"port\":10000,\"name\":\"api\",\"protocol\":\"udp,tcp\",\"labels\":{\"VIP_0\":\"/web:80\"}}]}");
	uint32_t port = 31005;
	struct instance in = { .task_id = "shop_web.1", .agent_id = "S0", .host = "10.0.0.1", .ports = &port, .port_count = 1, .role_enforced = true };
	struct taken taken = { 0 };
	mesos_v1_TaskInfo t;
	struct err e = { 0 };
	EQ_INT(task_build(&arena, s, &in, &taken, &t, &e), 0);
	EQ_STR(t.name, "web.shop");
	FALSE(t.command->shell);
	EQ_STR(t.command->arguments[0], "-v");
	EQ_STR(t.container->docker->image, "example/web:1");
	TRUE(t.container->docker->force_pull_image);
	EQ_INT(t.container->volumes[0].mode, mesos_v1_Volume_Mode_RO);
	EQ_INT(t.kill_policy->grace_period->nanoseconds, 7000000000);
	EQ_STR(variable(&t, "PORT0"), "31005");
	EQ_STR(variable(&t, "PORT"), "31005");
	EQ_STR(variable(&t, "PORTS"), "31005");
	EQ_STR(variable(&t, "PORT_10000"), "31005");
	EQ_STR(variable(&t, "PORT_API"), "31005");
	EQ_STR(variable(&t, "HOST"), "mine");                     /* the user's own wins */
	EQ_STR(variable(&t, "MARATHON_APP_ID"), "/shop/web");
	EQ_STR(variable(&t, "MARATHON_APP_VERSION"), V1);
	EQ_STR(variable(&t, "MARATHON_APP_DOCKER_IMAGE"), "example/web:1");
	EQ_STR(variable(&t, "MARATHON_APP_RESOURCE_CPUS"), "0.1");
	EQ_STR(variable(&t, "MARATHON_APP_RESOURCE_MEM"), "32.0");
	EQ_STR(variable(&t, "MARATHON_APP_RESOURCE_GPUS"), "0");
	EQ_STR(variable(&t, "MARATHON_APP_ENFORCE_GROUP_ROLE"), "TRUE");
	EQ_STR(variable(&t, "MARATHON_APP_LABELS"), "HAPROXY_GROUP A_B");
	EQ_STR(variable(&t, "MARATHON_APP_LABEL_A_B"), "c");
	EQ_STR(variable(&t, "MESOS_TASK_ID"), "shop_web.1");
	EQ_INT(t.discovery->ports->ports_count, 2);
	EQ_STR(t.discovery->ports->ports[0].protocol, "udp");
	EQ_STR(t.discovery->ports->ports[1].protocol, "tcp");
	EQ_STR(t.discovery->ports->ports[0].labels->labels[0].key, "VIP_0");
	EQ_STR(t.discovery->ports->ports[0].labels->labels[1].key, "network-scope");
	spec_free(s);
}

TEST(marathon_task, command_line_runs_in_a_shell)
{
	struct spec *s = app("{\"cmd\":\"sleep 1\",\"labels\":{}}");
	struct instance in = { .task_id = "x.1", .agent_id = "S0", .host = "h" };
	struct taken taken = { 0 };
	mesos_v1_TaskInfo t;
	EQ_INT(task_build(&arena, s, &in, &taken, &t, NULL), 0);
	TRUE(t.command->shell);
	EQ_STR(t.command->value, "sleep 1");
	TRUE(!t.container);
	EQ_STR(variable(&t, "MARATHON_APP_LABELS"), "");
	TRUE(!variable(&t, "PORT"));
	spec_free(s);
}

TEST(marathon_task, an_external_volume_is_one_of_its_driver)
{
	struct spec *s = app("{\"cmd\":\"a\",\"container\":{\"type\":\"MESOS\",\"volumes\":[{\"containerPath\":\"d\",\"mode\":\"RW\",\"external\":{"
			     "\"name\":\"v\",\"size\":5,\"provider\":\"dvdi\",\"options\":{\"dvdi/driver\":\"rexray\",\"dvdi/iops\":\"9\"}}}]}}");
	struct instance in = { .task_id = "x.1", .agent_id = "S0", .host = "h" };
	struct taken taken = { 0 };
	mesos_v1_TaskInfo t;
	EQ_INT(task_build(&arena, s, &in, &taken, &t, NULL), 0);
	const mesos_v1_Volume_Source_DockerVolume *v = t.container->volumes[0].source->docker_volume;
	EQ_STR((const char *)v->driver, "rexray");
	EQ_STR((const char *)v->name, "v");
	EQ_INT(v->driver_options->parameter_count, 3);
	EQ_STR((const char *)v->driver_options->parameter[0].key, "exclusive");
	EQ_STR((const char *)v->driver_options->parameter[1].key, "size");
	EQ_STR((const char *)v->driver_options->parameter[2].key, "iops");
	EQ_INT(s->claim_count, 1);
	spec_free(s);
}

#define MAPPED "\"portMappings\":[{\"containerPort\":80,\"hostPort\":0,\"servicePort\":10000,\"name\":\"web\",\"protocol\":\"udp,tcp\"}," \
	"{\"containerPort\":0,\"hostPort\":31007,\"servicePort\":10001},{\"containerPort\":9000,\"servicePort\":10002}]"

TEST(marathon_match, mapped_ports_take_those_of_the_agent_that_they_name)
{
	struct spec *s = app("{\"networks\":[{\"mode\":\"container/bridge\"}],\"container\":{\"type\":\"MESOS\"," MAPPED "}}");
	struct taken t;
	EQ_INT(spec_agent_ports(s), 2);
	EQ_INT(match(s, offer(1, 64, 31000, 31006, "*"), &t), 1 << REJECT_PORTS);
	EQ_INT(match(s, offer(1, 64, 31007, 31007, "*"), &t), 1 << REJECT_PORTS);
	EQ_INT(match(s, offer(1, 64, 31006, 31007, "*"), &t), 0);
	EQ_INT(t.ports[0], 31006);
	EQ_INT(t.ports[1], 31007);
	EQ_INT(t.ports[2], 0);
	spec_free(s);
}

static struct spec *bridged_app;       /* what the task points into */

static mesos_v1_TaskInfo bridged(const char *json)
{
	static uint32_t taken_ports[] = { 31006, 31007, 0 };
	struct instance in = { .task_id = "x.1", .agent_id = "S0", .host = "h", .ports = taken_ports, .port_count = 3 };
	struct taken taken = { 0 };
	mesos_v1_TaskInfo t;
	spec_free(bridged_app);
	bridged_app = app(json);
	EQ_INT(task_build(&arena, bridged_app, &in, &taken, &t, NULL), 0);
	return t;
}

TEST(marathon_task, a_bridged_docker_app_maps_its_ports)
{
	mesos_v1_TaskInfo t = bridged("{\"networks\":[{\"mode\":\"container/bridge\"}],\"labels\":{},"
				      "\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"i\"}," MAPPED "},"
				      "\"healthChecks\":[{\"protocol\":\"HTTP\",\"portIndex\":0},{\"protocol\":\"TCP\",\"port\":31006}]}");
	const mesos_v1_ContainerInfo_DockerInfo *d = t.container->docker;
	EQ_INT(d->network, mesos_v1_ContainerInfo_DockerInfo_Network_BRIDGE);
	EQ_INT(d->port_mappings_count, 3);
	EQ_INT(d->port_mappings[1].host_port, 31006);
	EQ_INT(d->port_mappings[1].container_port, 80);
	EQ_STR(d->port_mappings[1].protocol, "tcp");
	EQ_INT(d->port_mappings[2].container_port, 31007);
	EQ_STR(variable(&t, "PORT0"), "31006");
	EQ_STR(variable(&t, "PORT_80"), "31006");
	EQ_STR(variable(&t, "PORT_WEB"), "31006");
	EQ_STR(variable(&t, "PORT2"), "9000");
	EQ_STR(variable(&t, "PORTS"), "31006,31007,9000");
	EQ_INT(t.health_check->http->port, 80);              /* checks look from inside */
	EQ_INT(t.dcos_health_checks[0].tcp->port, 80);
	EQ_INT(t.discovery->ports->ports[3].number, 9000);
	EQ_STR(t.discovery->ports->ports[3].labels->labels[0].value, "container");
	EQ_STR(t.discovery->ports->ports[0].labels->labels[0].value, "host");
	spec_free(MOVE(bridged_app));
}

TEST(marathon_task, a_command_in_a_network_of_its_own_has_a_container)
{
	mesos_v1_TaskInfo t = bridged("{\"cmd\":\"a\",\"labels\":{},\"networks\":[{\"mode\":\"container\",\"name\":\"dcos\",\"labels\":{\"k\":\"v\"}}],"
				      "\"container\":{\"type\":\"MESOS\"," MAPPED "}}");
	const mesos_v1_NetworkInfo *n = t.container->network_infos;
	EQ_STR(n->name, "dcos");
	EQ_STR(n->labels->labels[0].key, "k");
	EQ_INT(n->port_mappings_count, 3);
	EQ_INT(n->port_mappings[0].container_port, 80);
	t = bridged("{\"cmd\":\"a\",\"labels\":{},\"networks\":[{\"mode\":\"container/bridge\"}]}");
	EQ_STR(t.container->network_infos->name, "mesos-bridge");
}

TEST(marathon_match, the_text_of_a_long_attribute_takes_linear_memory)
{
	mesos_v1_Value_Set set = { 5000, arena_array(&arena, char *, 5000) };
	for (size_t i = 0; i < set.item_count; i++)
		set.item[i] = "x";
	mesos_v1_Attribute row = { .name = "s", .type = mesos_v1_Value_Type_SET, .set = &set };
	EQ_INT(strlen(place_value(&arena, (struct place){ .attributes = &row, .attribute_count = 1 }, "s")), 10001);
	TRUE(arena.used < MIB);
}
