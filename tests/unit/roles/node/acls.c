/* SPDX-License-Identifier: Apache-2.0 */
/* Mesos' --acls: which rule decides, and which documents are refused. */
#include "roles/node/access/acls.h"
#include "tests/lib/test.h"

#define ANY_ONE "{\"type\":\"ANY\"}"
#define NO_ONE "{\"type\":\"NONE\"}"
#define ONLY(name) "{\"values\":[\"" name "\"]}"
#define RULE(principals, roles) "{\"principals\":" principals ",\"roles\":" roles "}"
#define OPEN(rules) "{\"register_frameworks\":[" rules "]}"
#define CLOSED(rules) "{\"permissive\":false,\"register_frameworks\":[" rules "]}"

TEST(acls, the_first_rule_that_matches_decides)
{
	static const struct { const char *acls, *principal, *role; bool allowed; } cases[] = {
		{ OPEN(""), NULL, "a", true },
		{ CLOSED(""), "foo", "a", false },
		{ "{\"get_weights\":[],\"register_agents\":[]}", "foo", "a", true },
		{ "{\"permissive\":\"false\"}", "foo", "a", false },
		{ CLOSED(RULE(ONLY("foo"), ONLY("a"))), "foo", "a", true },
		{ CLOSED(RULE(ONLY("foo"), ONLY("a"))), "foo", "b", false },
		{ CLOSED(RULE(ONLY("foo"), ONLY("a"))), "foo", NULL, false },
		{ CLOSED(RULE(ONLY("foo"), ANY_ONE)), NULL, "a", false },
		{ CLOSED(RULE(ANY_ONE, ANY_ONE)), NULL, NULL, true },
		{ OPEN(RULE(ONLY("foo"), ONLY("a")) "," RULE(NO_ONE, ONLY("a"))), "foo", "a", true },
		{ OPEN(RULE(ONLY("foo"), ONLY("a")) "," RULE(NO_ONE, ONLY("a"))), "bar", "a", false },
		{ OPEN(RULE(ONLY("foo"), ONLY("a")) "," RULE(NO_ONE, ONLY("a"))), NULL, "a", false },
		{ OPEN(RULE(ONLY("foo"), ONLY("a")) "," RULE(NO_ONE, ONLY("a"))), "bar", "b", true },
		{ OPEN(RULE(ONLY("foo"), NO_ONE) "," RULE(ONLY("foo"), ONLY("a"))), "foo", "a", false },
		{ CLOSED(RULE(ANY_ONE, ONLY("eng/%"))), "foo", "eng/a/b", true },
		{ CLOSED(RULE(ANY_ONE, ONLY("eng/%"))), "foo", "eng", false },
		{ CLOSED(RULE(ANY_ONE, ONLY("eng/%"))), "foo", "eng2/a", false },
	};
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct acls *acls;
		struct err e = { 0 };
		EQ_INT(acls_read(cases[i].acls, &acls, &e), 0);
		if (acls_allow(acls, cases[i].principal, ACTION_REGISTER_FRAMEWORK, cases[i].role) != cases[i].allowed)
			FAIL("case %zu: %s", i, cases[i].acls);
		acls_free(acls);
	}
}

TEST(acls, a_denied_user_is_denied_in_every_spelling)
{
	static const char *const root[] = { "root", "root:users", "0", "00:0", "", ":0" };
	struct acls *acls;
	struct err e = { 0 };
	EQ_INT(acls_read("{\"run_tasks\":[{\"principals\":" NO_ONE ",\"users\":" ONLY("root") "}]}",
			 &acls, &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(root); i++)
		if (acls_allow(acls, "foo", ACTION_RUN_TASK, root[i]))
			FAIL("user '%s' is allowed", root[i]);
	EQ_INT(acls_allow(acls, "foo", ACTION_RUN_TASK, "1000"), true);
	acls_free(acls);
}

TEST(acls, faults_are_named)
{
	static const struct { const char *acls, *said; } cases[] = {
		{ "{\"run_task\":[]}", "did you mean 'run_tasks'" },
		{ "{\"permissive\":0}", "true or false" },
		{ "{\"run_tasks\":{}}", "must be a list" },
		{ "{\"run_tasks\":[" RULE(ANY_ONE, ANY_ONE) "]}", "rule 1 of 'run_tasks': 'users' must be" },
		{ OPEN(RULE("{\"value\":[]}", ANY_ONE)), "'principals' must be" },
		{ OPEN(RULE("{\"type\":\"any\"}", ANY_ONE)), "SOME, ANY or NONE" },
		{ OPEN(RULE("{\"values\":[1]}", ANY_ONE)), "list of strings" },
		{ "{\"view_flags\":[{\"principals\":" ANY_ONE ",\"flags\":" ONLY("x") "}]}", "ANY or NONE" },
		{ "{\"get_endpoints\":[{\"principals\":" ANY_ONE ",\"paths\":" ONLY("/state") "}]}", "'/state'" },
		{ "file:///no/such/acls", "/no/such/acls" },
	};
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct acls *acls;
		struct err e = { 0 };
		if (acls_read(cases[i].acls, &acls, &e) == 0 || !strstr(e.text, cases[i].said))
			FAIL("%s: %s", cases[i].acls, e.text);
	}
}
