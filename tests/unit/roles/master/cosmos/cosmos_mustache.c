/* SPDX-License-Identifier: Apache-2.0 */
/* Templates of packages: what is inserted and how, which sections show, what is broken. */
#include "roles/master/cosmos/mustache.h"
#include "tests/lib/test.h"

/* What it becomes, or the error; of the last call. */
static const char *fill(const char *template, const char *context)
{
	static struct buf out = BUF_INIT;
	static struct err e;
	AUTO_JSON yyjson_doc *doc = NULL;
	buf_reset(&out);
	EQ_INT(json_parse(context, strlen(context), &doc, &e), 0);
	return mustache_render(str_of(template), yyjson_doc_get_root(doc), &out, &e) == 0 ? buf_cstr(&out) : e.text;
}

TEST(cosmos_mustache, values_are_inserted_as_parts_of_JSON)
{
	EQ_STR(fill("{{s}}|{{i}}|{{r}}|{{h}}|{{b}}|{{n}}|{{none}}|{{l}}",
		    "{\"s\":\"a\\\"b\\n<&\",\"i\":3,\"r\":2.0,\"h\":0.5,\"b\":true,\"n\":null,\"l\":[\"x\",1]}"),
	       "a\\\"b\\n<&|3|2|0.5|true|||[\"x\",1]");
	EQ_STR(fill("{{{a}}}{{&a}}{{ a }}{{! a }}", "{\"a\":\"x\"}"), "xxx");
}

TEST(cosmos_mustache, dotted_names_lead_into_objects_and_outward)
{
	EQ_STR(fill("{{a.b-c}} {{a.x.y}}", "{\"a\":{\"b-c\":1}}"), "1 ");
	EQ_STR(fill("{{#a}}{{inner}}{{outer}}{{/a}}", "{\"a\":{\"inner\":1},\"outer\":2}"), "12");
	EQ_STR(fill("{{#a}}{{log.hours}}{{/a}}", "{\"a\":{\"log.hours\":3}}"), "3");
}

TEST(cosmos_mustache, sections_show_for_what_is_true)
{
	static const struct { const char *value; bool shows; } rows[] = {
		{ "true", true }, { "false", false }, { "null", false }, { "\"\"", false }, { "\"x\"", true }, { "0", true },
		{ "{}", true }, { "[]", false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_FREE char *context = xasprintf("{\"v\":%s}", rows[i].value);
		EQ_STR(fill("{{#v}}yes{{/v}}{{^v}}no{{/v}}", context), rows[i].shows ? "yes" : "no");
	}
	EQ_STR(fill("{{#v}}yes{{/v}}{{^v}}no{{/v}}", "{}"), "no");
}

TEST(cosmos_mustache, lists_tell_whether_they_are_empty)
{
	const char *template = "{{^a.l.isEmpty}}some{{/a.l.isEmpty}}|{{a.l.isEmpty}}";
	EQ_STR(fill(template, "{\"a\":{\"l\":[]}}"), "|true");
	EQ_STR(fill(template, "{\"a\":{\"l\":[1]}}"), "some|false");
}

TEST(cosmos_mustache, lists_repeat_their_section)
{
	EQ_STR(fill("{{#l}}<{{k}}{{o}}>{{/l}}", "{\"l\":[{\"k\":1},{\"k\":2}],\"o\":9}"), "<19><29>");
	EQ_STR(fill("{{#l}}{{.}},{{/l}}", "{\"l\":[\"a\",\"b\"]}"), "\"a\",\"b\",");
	EQ_STR(fill("\"\\\"{{#l}}{{.}},{{/l}}\"", "{\"l\":[\"a\",\"b\"]}"), "\"\\\"a,b,\"");
	EQ_STR(fill("{{#s}}{{.}}{{/s}}", "{\"s\":\"80,81\"}"), "80,81");
	EQ_STR(fill("{{#l}}{{#in}}{{.}}{{/in}};{{/l}}", "{\"l\":[{\"in\":[1,2]},{\"in\":[]}]}"), "12;;");
}

/* The first three are Cosmos' own test of it. */
TEST(cosmos_mustache, as_json_inserts_an_option_that_holds_json)
{
	static const char context[] = "{\"a\":\"{\\\"foo\\\":[\\\"bar\\\"]}\",\"n\":1234,\"in\":{\"b\":\"1\"}}";
	EQ_STR(fill("{{#asJson}}a{{/asJson}}", context), "{\"foo\":[\"bar\"]}");
	EQ_STR(fill("{{#asJson}}missing{{/asJson}}", context), "null");
	EQ_STR(fill("{{#asJson}}n{{/asJson}}", context), "null");
	EQ_STR(fill("{{#in}}{{#asJson}}a{{/asJson}}{{#asJson}}b{{/asJson}}{{/in}}{{#off}}{{#asJson}}a{{/asJson}}{{/off}}", context),
	       "{\"foo\":[\"bar\"]}null");
}

TEST(cosmos_mustache, other_delimiters_leave_braces_alone)
{
	static const char context[] = "{\"a\":\"x\",\"l\":[1,2]}";
	EQ_STR(fill("{{=<% %>=}}<%a%> {{ $b }} <%{a}%><%={{ }}=%>{{a}}", context), "x {{ $b }} xx");
	EQ_STR(fill("{{= | | =}}|#l||.||/l||#asJson|a|/asJson|", context), "12x");
	EQ_STR(fill("{{#l}}{{.}}{{=[ ]=}}{{a}}[/l]{{a}}", context), "1{{a}}2{{a}}x");
	EQ_STR(fill("{{=<%=}}", context), "template, line 1: invalid delimiters '<%'");
	EQ_STR(fill("{{==}}", context), "template, line 1: invalid delimiters ''");
}

TEST(cosmos_mustache, what_is_broken_is_named_with_its_line)
{
	EQ_STR(fill("a\n{{#x}}", "{}"), "template, line 2: unclosed section 'x'");
	EQ_STR(fill("{{#x}}{{/y}}", "{}"), "template, line 1: unmatched closing tag 'y'");
	EQ_STR(fill("{{/y}}", "{}"), "template, line 1: unmatched closing tag 'y'");
	EQ_STR(fill("{{x", "{}"), "template, line 1: unterminated tag '{{x'");
	EQ_STR(fill("{{}}", "{}"), "template, line 1: missing name in '{{}}'");
	EQ_STR(fill("{{>x}} ", "{}"),
	       "template, line 1: a package cannot include another template: '{{>x}}'");
}

TEST(cosmos_mustache, depth_and_size_are_bounded)
{
	AUTO_BUF struct buf deep = BUF_INIT, out = { .max = 4 };
	AUTO_JSON yyjson_doc *doc = yyjson_read("{}", 2, 0);
	struct err e;
	for (int i = 0; i < 32; i++)
		buf_puts(&deep, "{{^x}}");
	for (int i = 0; i < 32; i++)
		buf_puts(&deep, "{{/x}}");
	EQ_STR(fill(buf_cstr(&deep), "{}"), "");
	AUTO_FREE char *deeper = xasprintf("{{^x}}%s{{/x}}", buf_cstr(&deep));
	EQ_STR(fill(deeper, "{}"), "the template's sections are nested more than 32 deep");
	EQ_INT(mustache_render(STR("12345"), yyjson_doc_get_root(doc), &out, &e), E_TOOBIG);
}
