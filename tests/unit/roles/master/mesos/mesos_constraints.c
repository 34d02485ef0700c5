/* SPDX-License-Identifier: Apache-2.0 */
/* Offer constraints: which agents a framework wants, and what it may not ask for. */
#include "net/limits.h"
#include "net/protobuf/pb_json.h"
#include "roles/master/mesos/model/constraints.h"
#include "tests/lib/test.h"

static struct arena arena = ARENA_INIT;      /* each test is a process of its own */

static void read_json(const struct pb_json_type *type, const char *json, void *out)
{
	struct err e = { 0 };
	if (pb_json_parse(&arena, type, json, strlen(json), out, &e) != 0)
		FAIL("%s: %s", json, e.text);
}

static struct constraints *constraints_of(const char *groups, struct err *e)
{
	mesos_v1_scheduler_OfferConstraints message;
	struct constraints *c = NULL;
	read_json(&mesos_v1_scheduler_OfferConstraints_json, arena_printf(&arena, "{\"role_constraints\":{\"r\":{\"groups\":%s}}}", groups), &message);
	(void)constraints_new(&message, &c, e);
	return c;
}

#define AGENT "{\"hostname\":\"h1\",\"attributes\":[{\"name\":\"rack\",\"type\":\"TEXT\",\"text\":{\"value\":\"a-1\"}}," \
	"{\"name\":\"level\",\"type\":\"SCALAR\",\"scalar\":{\"value\":3}}]," \
	"\"domain\":{\"fault_domain\":{\"region\":{\"name\":\"eu\"},\"zone\":{\"name\":\"eu-1\"}}}}"
#define ATTRIBUTE(name, is) "{\"selector\":{\"attribute_name\":\"" name "\"},\"predicate\":{" is "}}"
#define PSEUDO(type, is) "{\"selector\":{\"pseudoattribute_type\":\"" type "\"},\"predicate\":{" is "}}"
#define EQUALS(v) "\"text_equals\":{\"value\":\"" v "\"}"
#define MATCHES(v) "\"text_matches\":{\"regex\":\"" v "\"}"

static bool wants(const char *groups)
{
	struct err e = { 0 };
	mesos_v1_AgentInfo agent;
	read_json(&mesos_v1_AgentInfo_json, AGENT, &agent);
	struct constraints *c = constraints_of(groups, &e);
	EQ_STR(e.text, "");
	bool yes = constraints_want(c, "r", &agent);
	TRUE(constraints_want(c, "other", &agent));
	constraints_free(c);
	return yes;
}

static bool holds(const char *test) { return wants(arena_printf(&arena, "[{\"attribute_constraints\":[%s]}]", test)); }

TEST(mesos_constraints, every_predicate_looks_at_text_only)
{
	TRUE(holds(ATTRIBUTE("rack", "\"exists\":{}")));
	FALSE(holds(ATTRIBUTE("row", "\"exists\":{}")));
	TRUE(holds(ATTRIBUTE("row", "\"not_exists\":{}")));
	FALSE(holds(ATTRIBUTE("level", "\"not_exists\":{}")));
	TRUE(holds(ATTRIBUTE("rack", EQUALS("a-1"))));
	FALSE(holds(ATTRIBUTE("rack", EQUALS("a"))));
	FALSE(holds(ATTRIBUTE("row", EQUALS(""))));
	TRUE(holds(ATTRIBUTE("level", EQUALS("4"))));
	TRUE(holds(ATTRIBUTE("row", "\"text_not_equals\":{\"value\":\"x\"}")));
	FALSE(holds(ATTRIBUTE("rack", "\"text_not_equals\":{\"value\":\"a-1\"}")));
	TRUE(holds(ATTRIBUTE("rack", MATCHES("a-[12]"))));
	FALSE(holds(ATTRIBUTE("rack", MATCHES("a"))));
	FALSE(holds(ATTRIBUTE("row", MATCHES(".*"))));
	TRUE(holds(ATTRIBUTE("row", "\"text_not_matches\":{\"regex\":\".*\"}")));
	FALSE(holds(ATTRIBUTE("rack", "\"text_not_matches\":{\"regex\":\"a.*\"}")));
	TRUE(holds(PSEUDO("HOSTNAME", EQUALS("h1"))));
	TRUE(holds(PSEUDO("REGION", EQUALS("eu"))));
	TRUE(holds(PSEUDO("ZONE", MATCHES("eu-\\\\d"))));
}

TEST(mesos_constraints, all_of_one_group_must_hold)
{
#define YES ATTRIBUTE("rack", "\"exists\":{}")
#define NO ATTRIBUTE("row", "\"exists\":{}")
#define GROUP(tests) "{\"attribute_constraints\":[" tests "]}"
	TRUE(wants("[" GROUP(YES "," YES) "]"));
	FALSE(wants("[" GROUP(YES "," NO) "]"));
	FALSE(wants("[" GROUP(NO "," YES) "]"));
	TRUE(wants("[" GROUP(YES) "," GROUP(NO) "]"));
	TRUE(wants("[" GROUP(NO) "," GROUP(YES) "]"));
	FALSE(wants("[" GROUP(NO "," YES) "," GROUP(YES "," NO) "]"));
}

static void refused(const char *groups, const char *why)
{
	struct err e = { 0 };
	EQ_INT(constraints_of(groups, &e) == NULL, true);
	HAS(e.text, why);
}

TEST(mesos_constraints, what_says_nothing_is_refused)
{
	refused("[]", "have no groups");
	refused("[{}]", "have an empty group");
	refused("[" GROUP("{\"selector\":{},\"predicate\":{\"exists\":{}}}") "]", "must be set");
	refused("[" GROUP(ATTRIBUTE("rack", "")) "]", "Unknown predicate type");
	refused("[" GROUP(ATTRIBUTE("rack", MATCHES("("))) "]", "Failed to construct regex from pattern '(': unmatched (");
}

TEST(mesos_constraints, their_number_is_bounded)
{
	AUTO_BUF struct buf tests = BUF_INIT;
	struct err e = { 0 };
	for (int i = 0; i < LIMIT_OFFER_CONSTRAINTS; i++)
		buf_printf(&tests, "%s" YES, i > 0 ? "," : "");
	constraints_free(constraints_of(arena_printf(&arena, "[{\"attribute_constraints\":[%s]}]", buf_cstr(&tests)), &e));
	EQ_STR(e.text, "");
	refused(arena_printf(&arena, "[{\"attribute_constraints\":[%s]}," GROUP(YES) "]", buf_cstr(&tests)), "More than 1000 offer constraints");
}
