/* SPDX-License-Identifier: Apache-2.0 */
/* Updating a package's app: what was changed in Marathon meanwhile stays. */
#include "roles/master/cosmos/app_update.h"
#include "tests/lib/test.h"

static yyjson_val *parse(struct arena *a, const char *text)
{
	yyjson_val *v = NULL;
	struct err e = { 0 };
	if (json_parse_in(a, str_of(text), &v, &e) != 0)
		FAIL("%s", e.text);
	return v;
}

static yyjson_mut_val *value(struct arena *a, yyjson_mut_doc *doc, const char *text) { return text ? yyjson_val_mut_copy(doc, parse(a, text)) : NULL; }

/* Compares as JSON: order does not count. */
static void is_json(struct arena *a, yyjson_mut_val *v, const char *expected)
{
	yyjson_mut_doc *doc = json_new_in(a);
	AUTO_FREE char *text = yyjson_mut_val_write(v, 0, NULL);
	if (!yyjson_mut_equals(value(a, doc, text), value(a, doc, expected)))
		FAIL("%s is not %s", text, expected);
}

static void merges(const char *base, const char *mine, const char *next, const char *expected, const char *kept, const char *replaced)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct three_way t = { .doc = json_new_in(&a), .kept = BUF_INIT, .replaced = BUF_INIT };
	yyjson_mut_val *out = three_way_merge(&t, NULL, value(&a, t.doc, base), value(&a, t.doc, mine), value(&a, t.doc, next));
	is_json(&a, out, expected);
	EQ_STR(buf_cstr(&t.kept), kept);
	EQ_STR(buf_cstr(&t.replaced), replaced);
	three_way_fini(&t);
}

TEST(cosmos_update, a_change_on_one_side_wins)
{
	merges("{\"a\":1,\"b\":1,\"c\":1}", "{\"a\":2,\"b\":1,\"c\":1}", "{\"a\":1,\"b\":3,\"c\":1}", "{\"a\":2,\"b\":3,\"c\":1}", "a", "");
	merges("{\"l\":{\"a\":\"1\"}}", "{\"l\":{\"a\":\"1\",\"mine\":\"x\"}}", "{\"l\":{\"a\":\"2\",\"new\":\"y\"}}",
	       "{\"l\":{\"a\":\"2\",\"mine\":\"x\",\"new\":\"y\"}}", "l.mine", "");
}

TEST(cosmos_update, what_was_removed_by_hand_comes_back)
{
	merges("{\"a\":1,\"b\":1}", "{\"a\":1}", "{\"a\":1,\"b\":1}", "{\"a\":1,\"b\":1}", "", "b");
	merges("{\"a\":1,\"b\":1}", "{\"a\":1,\"b\":1}", "{\"a\":1}", "{\"a\":1}", "", "");        /* by the package */
	merges("{\"b\":1}", "{\"b\":2}", "{}", "{}", "", "b");
}

TEST(cosmos_update, the_new_value_wins_where_both_changed)
{
	merges("{\"a\":{\"b\":1}}", "{\"a\":{\"b\":2}}", "{\"a\":{\"b\":3}}", "{\"a\":{\"b\":3}}", "", "a.b");
	merges("{\"a\":1}", "{\"a\":2}", "{\"a\":2}", "{\"a\":2}", "", "");                          /* the same change */
	merges("{\"a\":1}", "{\"a\":{\"x\":1}}", "{\"a\":[1]}", "{\"a\":[1]}", "", "a");
}

TEST(cosmos_update, lists_are_merged_by_place)
{
	merges("[{\"a\":1,\"b\":1}]", "[{\"a\":2,\"b\":1}]", "[{\"a\":1,\"b\":3}]", "[{\"a\":2,\"b\":3}]", "[0].a", "");
	merges("[1,2]", "[1,2,9]", "[1,3]", "[1,3,9]", "[2]", "");                                   /* added at the end */
	merges("[1,2]", "[9,1,2]", "[1,2]", "[9,1,2]", "", "");
}

/* What an update sends when the package made `last`, Marathon has `now`, and the new options make `next`: `expected` at path, or nothing. */
static void updates(const char *last, const char *now, const char *next, const char *path, const char *expected, const char *kept)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct three_way t = { .doc = json_new_in(&a), .kept = BUF_INIT, .replaced = BUF_INIT };
	struct app_update u = { .arena = &a, .last = value(&a, t.doc, last), .now = parse(&a, now), .next = value(&a, t.doc, next) };
	AUTO_FREE char *text = yyjson_mut_val_write(app_update_merge(&t, &u), 0, NULL);
	yyjson_val *found = json_at(parse(&a, text), path);
	if (expected ? !found || !yyjson_equals(found, parse(&a, expected)) : found != NULL)
		FAIL("%s is not %s in %s", path, expected ? expected : "gone", text);
	if (kept)
		EQ_STR(buf_cstr(&t.kept), kept);
	three_way_fini(&t);
}

#define APP "\"id\":\"/x\",\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"a\"}},\"cpus\":1"

TEST(cosmos_update, defaults_and_assigned_ports_are_no_changes)
{
	const char *now = "{" APP ",\"mem\":128,\"instances\":1,\"portDefinitions\":[{\"port\":10004,\"protocol\":\"tcp\",\"labels\":{}}],"
			  "\"tasks\":[],\"role\":\"*\",\"labels\":{\"DCOS_PACKAGE_VERSION\":\"1\"}}";
	const char *next = "{" APP ",\"ports\":[0],\"labels\":{\"DCOS_PACKAGE_VERSION\":\"2\"}}";
	updates("{" APP ",\"ports\":[0]}", now, next, "labels", "{\"DCOS_PACKAGE_VERSION\":\"2\"}", "");
	updates("{" APP ",\"ports\":[0]}", now, next, "portDefinitions.0.port", "10004", "");
	updates("{" APP ",\"ports\":[0]}", now, next, "role", "\"*\"", "");
}

TEST(cosmos_update, labels_variables_and_instances_stay)
{
	const char *last = "{" APP ",\"env\":{\"A\":\"1\"},\"labels\":{\"DCOS_PACKAGE_VERSION\":\"1\"}}";
	const char *now = "{" APP ",\"instances\":3,\"env\":{\"A\":\"1\",\"MAIL\":\"on\"},"
			  "\"labels\":{\"DCOS_PACKAGE_VERSION\":\"1\",\"HAPROXY_GROUP\":\"external\"}}";
	const char *next = "{" APP ",\"instances\":1,\"env\":{\"A\":\"2\"},\"labels\":{\"DCOS_PACKAGE_VERSION\":\"2\"}}";
	const char *kept = "env.MAIL, instances, labels.HAPROXY_GROUP";
	updates(last, now, next, "env", "{\"A\":\"2\",\"MAIL\":\"on\"}", kept);
	updates(last, now, next, "labels", "{\"DCOS_PACKAGE_VERSION\":\"2\",\"HAPROXY_GROUP\":\"external\"}", kept);
	updates(last, now, next, "instances", "3", kept);
	updates(NULL, now, next, "labels.HAPROXY_GROUP", "\"external\"", "env.MAIL, labels.HAPROXY_GROUP");
}

/* Each way of changing a member, by hand and by options, for members that are maps, lists and plain values. */
TEST(cosmos_update, what_the_former_options_made_goes_with_them)
{
	const char *with = "{" APP ",\"cmd\":\"old\",\"env\":{\"A\":\"1\"},\"fetch\":[{\"uri\":\"http://a/b\"}],\"labels\":{\"L\":\"1\"},"
			   "\"constraints\":[[\"hostname\",\"UNIQUE\"]]}";
	const char *without = "{" APP "}";
	static const char *const members[] = { "cmd", "env.A", "fetch.0", "labels.L", "constraints.0" };
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		updates(with, with, without, members[i], NULL, "");
	updates(without, without, with, "cmd", "\"old\"", "");
	updates(without, without, with, "env", "{\"A\":\"1\"}", "");
	updates(without, without, with, "constraints", "[[\"hostname\",\"UNIQUE\"]]", "");
	updates(without, with, without, "cmd", "\"old\"", "labels.L, env.A, cmd, constraints, fetch");          /* all by hand */
	updates(without, with, without, "constraints.0.1", "\"UNIQUE\"", NULL);
	updates(with, without, with, "env.A", "\"1\"", "");            /* removed by hand: it comes back */
	/* The package drops its variable, and the one that was added by hand stays. */
	updates("{" APP ",\"env\":{\"A\":\"1\"}}", "{" APP ",\"env\":{\"A\":\"1\",\"B\":\"2\"}}", without, "env", "{\"B\":\"2\"}", "env.B");
}
