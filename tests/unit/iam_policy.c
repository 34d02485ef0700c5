/* SPDX-License-Identifier: Apache-2.0 */
/* What a grant covers, and what it does not. */
#include "net/protobuf/pb_util.h"
#include "roles/node/access/policy.h"
#include "tests/lib/test.h"

#define APPS "dcos:service:marathon:marathon:services:"

static struct policy *make(iam_Policy *msg)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct policy *p;
	struct err e = { 0 };
	if (pb_write(iam_Policy_fields, msg, &bytes, &e) != 0 || policy_new(buf_view(&bytes), &p, &e) != 0)
		FAIL("%s", e.text);
	return p;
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
		{ "ann",  APPS "/dev:x",                            MAY_READ,   true },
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

TEST(iam_policy, a_damaged_policy_is_refused)
{
	struct policy *p;
	struct err e = { 0 };
	iam_Key key = { .kid = (char *)"k", .public_key = (char *)"no key" };
	AUTO_BUF struct buf bytes = BUF_INIT;
	EQ_INT(policy_new(STR("\xff\xff"), &p, &e), E_MALFORMED);
	EQ_INT(pb_write(iam_Policy_fields, &(iam_Policy){ .keys = &key, .keys_count = 1 }, &bytes, &e), 0);
	EQ_INT(policy_new(buf_view(&bytes), &p, &e), E_INVALID);
}
