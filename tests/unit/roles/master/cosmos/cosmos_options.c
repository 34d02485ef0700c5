/* SPDX-License-Identifier: Apache-2.0 */
/* Options of packages: defaults, merging, and what a schema refuses. */
#include "roles/master/cosmos/options.h"
#include "tests/lib/test.h"

static yyjson_val *parse(struct arena *a, const char *text)
{
	yyjson_val *v = NULL;
	struct err e = { 0 };
	if (json_parse_in(a, str_of(text), &v, &e) != 0)
		FAIL("%s", e.text);
	return v;
}

static const char *text_of(struct arena *a, yyjson_mut_val *v)
{
	AUTO_FREE char *text = yyjson_mut_val_write(v, 0, NULL);
	return arena_strdup(a, text);
}

TEST(cosmos_options, defaults_are_gathered_from_nested_properties)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *schema =
		parse(&a, "{\"properties\":{\"s\":{\"properties\":{\"n\":{\"default\":1},\"m\":{\"type\":\"string\"}}},"
			  "\"whole\":{\"default\":{\"x\":[1]}},\"empty\":{\"properties\":{\"q\":{}}}}}");
	EQ_STR(text_of(&a, options_defaults(json_new_in(&a), schema)), "{\"s\":{\"n\":1},\"whole\":{\"x\":[1]}}");
	EQ_STR(text_of(&a, options_defaults(json_new_in(&a), parse(&a, "{}"))), "{}");
}

TEST(cosmos_options, objects_merge_and_all_else_is_replaced)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_mut_doc *doc = json_new_in(&a);
	yyjson_mut_val *under = yyjson_val_mut_copy(doc, parse(&a, "{\"a\":{\"x\":1,\"y\":[1,2]},\"b\":2}"));
	yyjson_mut_val *over = yyjson_val_mut_copy(doc, parse(&a, "{\"a\":{\"y\":[3],\"z\":{}},\"b\":{\"c\":1}}"));
	EQ_STR(text_of(&a, options_merge(doc, under, over)), "{\"a\":{\"x\":1,\"y\":[3],\"z\":{}},\"b\":{\"c\":1}}");
	EQ_STR(text_of(&a, options_merge(doc, under, NULL)), "{\"a\":{\"x\":1,\"y\":[1,2]},\"b\":2}");
	EQ_STR(text_of(&a, under), "{\"a\":{\"x\":1,\"y\":[1,2]},\"b\":2}");
}

/* The first fault's pointer and text, or "". */
static const char *refuse(struct arena *a, const char *schema, const char *options)
{
	struct option_faults f = { .arena = a };
	options_check(parse(a, schema), parse(a, options), &f);
	return f.count == 0 ? "" : arena_printf(a, "%s: %s", f.rows[0].pointer, f.rows[0].text);
}

TEST(cosmos_options, each_keyword_refuses_what_it_says)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const char numbers[] =
		"{\"properties\":{\"p\":{\"properties\":{\"n\":{\"type\":\"number\",\"minimum\":0.5,\"maximum\":2}}}}}";
	EQ_STR(refuse(&a, numbers, "{\"p\":{\"n\":0.5}}"), "");
	EQ_STR(refuse(&a, numbers, "{\"p\":{\"n\":2}}"), "");
	EQ_STR(refuse(&a, numbers, "{\"p\":{\"n\":0.4}}"), "/p/n: p.n must be at least 0.5, not 0.4");
	EQ_STR(refuse(&a, numbers, "{\"p\":{\"n\":3}}"), "/p/n: p.n must be at most 2, not 3");
	EQ_STR(refuse(&a, numbers, "{\"p\":{\"n\":\"1\"}}"), "/p/n: p.n must be of type number, not string");
	EQ_STR(refuse(&a, "{\"properties\":{\"i\":{\"type\":\"integer\"}}}", "{\"i\":1.0}"), "");
	EQ_STR(refuse(&a, "{\"properties\":{\"i\":{\"type\":\"integer\"}}}", "{\"i\":1.5}"),
	       "/i: i must be of type integer, not number");
	EQ_STR(refuse(&a, "{\"properties\":{\"i\":{\"type\":[\"integer\",\"null\"]}}}", "{\"i\":null}"), "");
	EQ_STR(refuse(&a, "{\"properties\":{\"e\":{\"enum\":[\"a\",\"b\"]}}}", "{\"e\":\"c\"}"),
	       "/e: e must be one of [\"a\",\"b\"], not \"c\"");
	EQ_STR(refuse(&a, "{\"properties\":{\"s\":{\"minLength\":2,\"maxLength\":2}}}", "{\"s\":\"\xc3\xa4\"}"),
	       "/s: s must have at least 2 characters");
	EQ_STR(refuse(&a, "{\"properties\":{\"s\":{\"minLength\":2,\"maxLength\":2}}}", "{\"s\":\"\xc3\xa4\xc3\xa4\"}"), "");
	EQ_STR(refuse(&a, "{\"properties\":{\"s\":{\"maxLength\":2}}}", "{\"s\":\"abc\"}"),
	       "/s: s must have at most 2 characters");
	EQ_STR(refuse(&a, "{\"required\":[\"r\"]}", "{}"), "/r: r is missing");
	EQ_STR(refuse(&a, "{\"properties\":{\"r\":{\"required\":true}}}", "{}"), "");
	EQ_STR(refuse(&a, "{\"properties\":{\"k\":{}},\"additionalProperties\":false}", "{\"k\":1,\"x\":1}"),
	       "/x: x is not an option of this package");
	EQ_STR(refuse(&a, "{\"properties\":{\"k\":{}}}", "{\"x\":1}"), "");
	EQ_STR(refuse(&a, "{\"properties\":{\"l\":{\"items\":{\"type\":\"string\"}}}}", "{\"l\":[\"a\",1]}"),
	       "/l/1: l.1 must be of type string, not integer");
	EQ_STR(refuse(&a, "{\"additionalProperties\":{\"type\":\"string\"}}", "{\"x\":1}"), "/x: x must be of type string, not integer");
	EQ_STR(refuse(&a, "{\"properties\":{\"l\":{\"minItems\":1}}}", "{\"l\":[]}"), "/l: l must have at least 1 elements");
	EQ_STR(refuse(&a, "{\"properties\":{\"l\":{\"maxItems\":1}}}", "{\"l\":[1,2]}"), "/l: l must have at most 1 elements");
	EQ_STR(refuse(&a, "{\"properties\":{\"n\":{\"minimum\":1,\"exclusiveMinimum\":true}}}", "{\"n\":1}"), "/n: n must be more than 1, not 1");
	EQ_STR(refuse(&a, "{\"properties\":{\"n\":{\"multipleOf\":0.1}}}", "{\"n\":0.3}"), "");
	EQ_STR(refuse(&a, "{\"properties\":{\"n\":{\"multipleOf\":2}}}", "{\"n\":3}"), "/n: n must be a multiple of 2, not 3");
	EQ_STR(refuse(&a, "{\"type\":\"object\"}", "[]"), ": options must be of type object, not array");
}

TEST(cosmos_options, patterns_match_anywhere_unless_they_are_anchored)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const char word[] = "{\"properties\":{\"s\":{\"pattern\":\"b+\"}}}";
	static const char id[] = "{\"properties\":{\"s\":{\"pattern\":\"^[/]?(([a-z0-9])([a-z0-9\\\\-]*[a-z0-9]))$\"}}}";
	EQ_STR(refuse(&a, word, "{\"s\":\"a\\nbc\"}"), "");
	EQ_STR(refuse(&a, word, "{\"s\":\"ac\"}"), "/s: s must match b+, not \"ac\"");
	EQ_STR(refuse(&a, "{\"properties\":{\"s\":{\"pattern\":\"^y\",\"default\":\"n\"}}}", "{\"s\":\"n\"}"),
	       "/s: s must match ^y, not \"n\"");
	EQ_STR(refuse(&a, id, "{\"s\":\"/my-app\"}"), "");
	TRUE(refuse(&a, id, "{\"s\":\"My app\"}")[0] != '\0');
	EQ_STR(refuse(&a, "{\"properties\":{\"s\":{\"pattern\":\"(?=x)\"}}}", "{\"s\":\"\"}"), "");       /* not understood: not checked */
}

TEST(cosmos_options, schemas_are_combined)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(refuse(&a, "{\"anyOf\":[{\"required\":[\"a\"]},{\"required\":[\"b\"]}]}", "{\"b\":1}"), "");
	EQ_STR(refuse(&a, "{\"anyOf\":[{\"required\":[\"a\"]},{\"required\":[\"b\"]}]}", "{}"), ": options matches none of the allowed forms");
	EQ_STR(refuse(&a, "{\"oneOf\":[{\"required\":[\"a\"]},{\"required\":[\"b\"]}]}", "{\"a\":1,\"b\":1}"),
	       ": options matches more than one of the allowed forms");
	EQ_STR(refuse(&a, "{\"allOf\":[{\"required\":[\"a\"]}]}", "{}"), "/a: a is missing");
	EQ_STR(refuse(&a, "{\"not\":{\"required\":[\"a\"],\"description\":\"a is gone\"}}", "{\"a\":1}"),
	       ": options has values that are not allowed together: a is gone");
	EQ_STR(refuse(&a, "{\"dependencies\":{\"a\":[\"b\"]}}", "{\"a\":1}"), "/b: b is missing; a needs it");
	EQ_STR(refuse(&a, "{\"dependencies\":{\"a\":{\"required\":[\"c\"]}}}", "{\"a\":1}"), "/c: c is missing");
	EQ_STR(refuse(&a, "{\"dependencies\":{\"a\":[\"b\"]}}", "{}"), "");
}

TEST(cosmos_options, names_that_fit_a_pattern_are_options)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const char schema[] = "{\"patternProperties\":{\"^t_\":{\"type\":\"string\"}},\"additionalProperties\":false}";
	EQ_STR(refuse(&a, schema, "{\"t_a\":\"x\"}"), "");
	EQ_STR(refuse(&a, schema, "{\"t_a\":1}"), "/t_a: t_a must be of type string, not integer");
	EQ_STR(refuse(&a, schema, "{\"u\":1}"), "/u: u is not an option of this package");
}

TEST(cosmos_options, so_many_faults_are_kept_and_no_more)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct option_faults f = { .arena = &a };
	AUTO_BUF struct buf list = BUF_INIT;
	for (int i = 0; i <= OPTION_FAULTS_MAX; i++)
		buf_printf(&list, "%s%d", i ? "," : "[", i);
	buf_puts(&list, "]");
	options_check(parse(&a, "{\"items\":{\"type\":\"string\"}}"), parse(&a, buf_cstr(&list)), &f);
	EQ_INT(f.count, OPTION_FAULTS_MAX);
}

/* All unknown options, one a line. */
static const char *unknown(struct arena *a, const char *schema, const char *options)
{
	struct option_faults f = { .arena = a };
	const char *out = "";
	options_unknown(parse(a, schema), parse(a, options), &f);
	for (size_t i = 0; i < f.count; i++)
		out = arena_printf(a, "%s%s\n", out, f.rows[i].text);
	return out;
}

TEST(cosmos_options, options_that_nothing_reads_are_named_with_the_nearest_one)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const char schema[] = "{\"properties\":{\"service\":{\"properties\":{\"cpus\":{},\"mem\":{},\"env\":{\"type\":\"object\"}}}}}";
	EQ_STR(unknown(&a, schema, "{\"service\":{\"cpus\":1,\"env\":{\"ANY\":1}}}"), "");
	EQ_STR(unknown(&a, schema, "{\"service\":{\"memory\":1,\"zzz\":2},\"x\":{}}"),
	       "service.memory is not an option of this package; did you mean 'mem'?\n"
	       "service.zzz is not an option of this package\n"
	       "x is not an option of this package\n");
	EQ_STR(unknown(&a, "{\"properties\":{\"a\":{}},\"additionalProperties\":{\"type\":\"string\"}}", "{\"b\":\"c\"}"), "");
	EQ_STR(unknown(&a, "{\"properties\":{\"a\":{}},\"anyOf\":[{\"properties\":{\"b\":{}}}]}", "{\"b\":1}"), "");
	EQ_STR(unknown(&a, schema, "{\"service.mem\":1}"),
	       "service.mem is ignored: write it as {\"service\": {\"mem\": …}}\n");
	EQ_STR(unknown(&a, "{}", "{\"b\":1}"), "");
	EQ_STR(unknown(&a, schema, "{\"service\":[1]}"), "");
}

TEST(cosmos_options, changes_that_come_too_late_are_named)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct option_faults f = { .arena = &a };
	yyjson_val *schema = parse(&a, "{\"properties\":{\"db\":{\"properties\":{\"user\":{\"initialOnly\":true},\"size\":{}}}}}");
	options_too_late(schema, parse(&a, "{\"db\":{\"user\":\"a\",\"size\":1}}"), parse(&a, "{\"db\":{\"user\":\"a\",\"size\":2}}"), &f);
	EQ_INT(f.count, 0);
	options_too_late(schema, parse(&a, "{\"db\":{\"user\":\"a\"}}"), parse(&a, "{\"db\":{\"user\":\"b\"}}"), &f);
	EQ_INT(f.count, 1);
	EQ_STR(f.rows[0].pointer, "/db/user");
}

/* The user's options after `given` was merged into `before`. */
static const char *merged(struct arena *a, const char *before, const char *given)
{
	yyjson_mut_doc *doc = json_new_in(a);
	yyjson_mut_val *out = options_merge(doc, yyjson_val_mut_copy(doc, parse(a, before)), yyjson_val_mut_copy(doc, parse(a, given)));
	options_forget(out, parse(a, given));
	AUTO_FREE char *text = yyjson_mut_val_write(out, 0, NULL);
	return arena_strdup(a, text);
}

TEST(cosmos_options, null_removes_what_was_given_before)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(merged(&a, "{\"s\":{\"labels\":{\"a\":\"1\",\"b\":\"2\"},\"x\":1}}", "{\"s\":{\"labels\":{\"b\":null},\"x\":null}}"),
	       "{\"s\":{\"labels\":{\"a\":\"1\"}}}");
	EQ_STR(merged(&a, "{\"s\":{\"x\":1}}", "{\"s\":{}}"), "{\"s\":{\"x\":1}}");
}

TEST(cosmos_options, members_that_stay_are_named)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct option_faults f = { .arena = &a };
	yyjson_val *schema = parse(&a, "{\"properties\":{\"s\":{\"properties\":{\"labels\":{\"type\":\"object\"},\"x\":{}}}}}");
	yyjson_val *before = parse(&a, "{\"s\":{\"labels\":{\"a\":\"1\",\"b\":\"2\"},\"x\":1}}");
	options_kept(schema, before, parse(&a, "{\"s\":{\"x\":2}}"), &f);
	options_kept(schema, before, parse(&a, "{\"s\":{\"labels\":{\"a\":\"1\",\"b\":null}}}"), &f);
	EQ_INT(f.count, 0);
	options_kept(schema, before, parse(&a, "{\"s\":{\"labels\":{\"a\":\"1\"}}}"), &f);
	EQ_INT(f.count, 1);
	EQ_STR(f.rows[0].text, "s.labels keeps its existing members b; set a member to null to remove it");
}

TEST(cosmos_options, options_of_a_new_volume_keep_their_values)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_mut_doc *doc = json_new_in(&a);
	yyjson_val *schema = parse(&a, "{\"properties\":{\"db\":{\"properties\":{\"user\":{\"initialOnly\":true},\"size\":{}}}}}");
	yyjson_mut_val *options = yyjson_val_mut_copy(doc, parse(&a, "{\"db\":{\"size\":2}}"));
	options_keep_initial(doc, schema, parse(&a, "{\"db\":{\"user\":\"shop\",\"size\":1}}"),
			     parse(&a, "{\"db\":{\"user\":\"postgres\",\"size\":2}}"), options);
	AUTO_FREE char *text = yyjson_mut_val_write(options, 0, NULL);
	EQ_STR(text, "{\"db\":{\"size\":2,\"user\":\"shop\"}}");
}
