/* SPDX-License-Identifier: Apache-2.0 */
/* What a grant covers, and what it does not. */
#include "net/limits.h"
#include "proto/cluster.pb.h"
#include "roles/node/access/facts_view.h"
#include "tests/lib/policies.h"
#include "tests/lib/test.h"

#define APPS "dcos:service:marathon:marathon:services:"

static struct policy *make(iam_Policy *msg)
{
	struct policy *p = policy_new();
	stage_policy(policy_facts(p), msg);
	return policy_commit(p);
}

static struct policy *example(void)
{
	static iam_User users[] = { { .uid = (char *)"ann" }, { .uid = (char *)"bob" }, { .uid = (char *)"dev" }, { .uid = (char *)"root" } };
	static char *members[] = { (char *)"ann", (char *)"gone" }, *supers[] = { (char *)"root" };
	static iam_Group groups[] = { { .gid = (char *)"dev", .members = members, .members_count = 2 },
				      { .gid = (char *)"superusers", .members = supers, .members_count = 1 } };
	static iam_Grant dev = { .gid = (char *)"dev", .has_actions = true, .actions = MAY_READ | MAY_UPDATE };
	static iam_Grant bob = { .uid = (char *)"bob", .has_actions = true, .actions = MAY_FULL };
	static iam_Resource resources[] = {
		{ .rid = (char *)APPS "/dev", .grants = &dev, .grants_count = 1 },
		{ .rid = (char *)"dcos:adminrouter:service:web", .grants = &bob, .grants_count = 1 },
		{ .rid = (char *)"dcos:mesos:master:quota:role", .grants = &bob, .grants_count = 1 },
		{ .rid = (char *)APPS "/dev/*", .grants = &bob, .grants_count = 1 },
		{ .rid = (char *)"dcos:secrets:default:/*", .grants = &bob, .grants_count = 1 },
	};
	return make(&(iam_Policy){ .users = users, .users_count = ARRAY_LEN(users), .groups = groups, .groups_count = ARRAY_LEN(groups),
				   .resources = resources, .resources_count = ARRAY_LEN(resources) });
}

TEST(iam_policy, grants_cover_what_is_below_and_nothing_beside)
{
	static const struct { const char *uid, *rid; enum may action; bool allowed; } rows[] = {
		{ "ann",  APPS "/dev",                              MAY_READ,   true },
		{ "ann",  APPS "/dev/web",                          MAY_UPDATE, true },
		{ "ann",  APPS "/dev/web/a/b",                      MAY_READ,   true },
		{ "ann",  APPS "/dev",                              MAY_DELETE, false },
		{ "ann",  APPS "/dev",                              MAY_FULL,   false },
		{ "ann",  APPS "/dev2",                             MAY_READ,   false },
		{ "ann",  APPS "/de",                               MAY_READ,   false },
		{ "ann",  APPS "/",                                 MAY_READ,   false },
		{ "ann",  APPS "/prod/dev",                         MAY_READ,   false },
		{ "ann",  "dcos:service:marathon:marathon:services", MAY_READ,  false },
		{ "ann",  APPS "/dev:x",                            MAY_READ,   false },
		{ "ann",  APPS "/dev:2/db",                         MAY_READ,   false },
		{ "ann",  APPS "/dev:/db",                          MAY_READ,   false },
		{ "ann",  APPS "/dev/a:2/db",                       MAY_READ,   true },
		{ "dev",  APPS "/dev",                              MAY_READ,   false },      /* a user of the group's name */
		{ "bob",  "dcos:adminrouter:service:web",           MAY_FULL,   true },
		{ "bob",  "dcos:adminrouter:service:web/admin",     MAY_FULL,   false },      /* another service */
		{ "bob",  "dcos:mesos:master:quota:role:web",       MAY_READ,   true },
		{ "bob",  "dcos:mesos:master:quota:roles",          MAY_READ,   false },
		{ "bob",  APPS "/dev/web",                          MAY_DELETE, true },
		{ "bob",  APPS "/dev2",                             MAY_READ,   false },
		{ "bob",  "dcos:secrets:default:/web/key",          MAY_READ,   true },
		{ "bob",  "dcos:secrets:other",                     MAY_READ,   false },
		{ "root", "anything",                               MAY_FULL,   true },
		{ "gone", APPS "/dev",                              MAY_READ,   false },
		{ NULL,   APPS "/dev",                              MAY_READ,   false },
		{ "ann",  "",                                       MAY_READ,   false },
	};
	struct policy *p = example();
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct reason why;
		if (policy_allows(p, rows[i].uid, rows[i].rid, rows[i].action, &why) != rows[i].allowed)
			FAIL("%s on '%s' by %s: %s", may_name(rows[i].action), rows[i].rid, rows[i].uid ? rows[i].uid : "nobody", why.text);
	}
	policy_free(p);
}

TEST(iam_policy, a_change_counts_from_its_commit_and_not_for_holders)
{
	struct policy *p = example(), *held = policy_hold(p);
	facts_stage(policy_facts(p), STR("Mann dev"), str_n(NULL, 0));
	TRUE(policy_allows(p, "ann", APPS "/dev", MAY_READ, NULL));
	p = policy_commit(p);
	FALSE(policy_allows(p, "ann", APPS "/dev", MAY_READ, NULL));
	TRUE(policy_allows(p, "bob", APPS "/dev", MAY_READ, NULL));
	TRUE(policy_allows(held, "ann", APPS "/dev", MAY_READ, NULL));
	policy_free(held);
	policy_free(p);
}

TEST(iam_policy, facts_follow_any_sequence_of_lists)
{
	struct fact_set f = { 0 };
	struct buf before = BUF_INIT;
	unsigned state = 1, values[26] = { 0 };
	for (int round = 0; round < 2000; round++) {
		struct buf after = BUF_INIT;
		struct fact_set fresh = { 0 };
		for (int n = round % 5; n >= 0; n--) {
			state = state * 1103515245 + 12345;
			values[(state >> 16) % 26] = (state >> 24) % 4;
		}
		for (size_t i = 0; i < 26; i++)
			if (values[i] > 0)
				facts_list_add(&after, str_n(&"QWERTYUIOPASDFGHJKLZXCVBNM"[i], 1), str_n("xyz", values[i]));
		facts_stage_lists(&f, buf_view(&before), buf_view(&after));
		facts_stage_lists(&fresh, STR(""), buf_view(&after));
		facts_commit(&f);
		facts_commit(&fresh);
		TRUE(f.sum == fresh.sum && f.count == fresh.count);
		for (size_t i = 0; i < f.count; i++)
			TRUE(f.rows[i]->hash == fresh.rows[i]->hash && facts_find(&f, f.rows[i]->key) == f.rows[i]);
		facts_fini(&fresh);
		buf_fini(&before);
		before = after;
	}
	buf_fini(&before);
	facts_fini(&f);
}

/* Follow the view as a role does. Returns whether the rows add up. */
static bool follow(struct policy **p, struct view *v, struct view_version *seen)
{
	EQ_INT(view_flush(v, NULL), 0);
	bool whole = facts_follow(policy_facts(*p), v, seen);
	if (whole)
		*p = policy_commit(*p);
	return whole;
}

TEST(iam_policy, a_large_policy_passes_the_view_and_a_change_is_one_row_and_the_sum)
{
	enum { USERS = 50000 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	iam_User *users = arena_array(&a, iam_User, USERS);
	iam_Grant grant = { .gid = (char *)"all", .actions = MAY_READ };
	iam_Resource resource = { .rid = (char *)"dcos:x", .grants = &grant, .grants_count = 1 };
	iam_Group all = { .gid = (char *)"all", .members = arena_array(&a, char *, USERS), .members_count = USERS };
	for (int i = 0; i < USERS; i++)
		all.members[i] = users[i].uid = arena_printf(&a, "somebody.%d@example.com", i);
	struct policy *leader = make(&(iam_Policy){ .users = users, .users_count = USERS, .groups = &all, .groups_count = 1,
						    .resources = &resource, .resources_count = 1 });
	struct policy *role = policy_new();
	struct loop *loop = loop_new();
	struct view *v;
	struct view_version seen = { 0 };
	EQ_INT(view_open(loop, test_dir(), &v, NULL), 0);
	TRUE(view_try_lock(v));
	view_put(v, dcos_ViewTable_VIEW_ACCESS, STR("Uformer"), STR("12345678"));
	view_new_term(v, 1);
	facts_publish_all(policy_facts(leader), v);
	TRUE(follow(&role, v, &seen));
	TRUE(policy_allows(role, users[7].uid, "dcos:x", MAY_READ, NULL));

	/* A row without its sum is half a change. */
	uint64_t before = seen.seq;
	struct str member = STR("Msomebody.7@example.com all");
	view_del(v, dcos_ViewTable_VIEW_ACCESS, member);
	FALSE(follow(&role, v, &seen));
	facts_stage(policy_facts(leader), member, str_n(NULL, 0));
	facts_publish_staged(policy_facts(leader), v);
	TRUE(follow(&role, v, &seen));
	EQ_INT(seen.seq - before, 2);
	FALSE(policy_allows(role, users[7].uid, "dcos:x", MAY_READ, NULL));
	TRUE(policy_allows(role, users[8].uid, "dcos:x", MAY_READ, NULL));

	/* No value aborts the writer. */
	view_put(v, dcos_ViewTable_VIEW_TASK, STR("large"), str_n(arena_alloc(&a, LIMIT_VIEW_ENTRY_BYTES + 1), LIMIT_VIEW_ENTRY_BYTES + 1));
	TRUE(follow(&role, v, &seen));
	view_close(v);
	loop_free(loop);
	policy_free(role);
	policy_free(leader);
}
