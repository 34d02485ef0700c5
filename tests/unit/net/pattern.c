/* SPDX-License-Identifier: Apache-2.0 */
/* Regular expressions of frameworks and apps: what matches as a whole, what is refused. */
#include "net/pattern.h"

#include "net/base/buf.h"
#include "net/limits.h"
#include "tests/lib/test.h"

static bool matches(const char *pattern, const char *text)
{
	struct pattern p;
	struct err e = { 0 };
	int rc = pattern_compile(pattern, &p, &e);
	EQ_STR(e.text, "");
	EQ_INT(rc, 0);
	bool yes = pattern_matches(&p, text);
	pattern_fini(&p);
	return yes;
}

static void refused(const char *pattern, int code, const char *why)
{
	struct pattern p;
	struct err e = { 0 };
	EQ_INT(pattern_compile(pattern, &p, &e), code);
	EQ_STR(e.text, why);
}

TEST(pattern, matches_the_whole_text)
{
	const struct { const char *pattern, *yes, *no; } rows[] = {
		{ "", "", "a" },                            { "rack", "rack", "rack1" },
		{ "rack-[1-3]", "rack-2", "rack-4" },       { "a|bc|d", "bc", "b" },
		{ "(a|b)*c", "ababc", "abab" },             { "a+", "aaa", "" },
		{ "ab?c", "ac", "abbc" },                   { ".*\\.example\\.com", "a.b.example.com", "a.bxexample.com" },
		{ "\\d+-\\w+", "12-a_Z", "x-a" },           { "[^\\d]", "x", "3" },
		{ "[]a]", "]", "b" },                       { "[a-]", "-", "b" },
		{ "[[:alpha:]_]+", "aZ_", "a1" },           { "a{2}", "aa", "aaa" },
		{ "a{2,}", "aaaa", "a" },                   { "a{1,3}", "aaa", "aaaa" },
		{ "a{0,2}b", "aab", "aaab" },               { "(?:ab){2}", "abab", "ab" },
		{ "a{0}b", "b", "ab" },                     { "^a$|^b$", "b", "ab" },
		{ "a.*?c", "abbc", "abb" },                 { "(a*)*", "aaa", "ab" },
		{ "a{x", "a{x", "a" },                      { "(?P<n>a)b", "ab", "a" },
		{ "192.168.(1[0-9]|3[4-7]|[1-9]|20[4-7]).1", "192.168.205.1", "192.168.208.1" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		if (!matches(rows[i].pattern, rows[i].yes) || matches(rows[i].pattern, rows[i].no))
			FAIL("%s", rows[i].pattern);
	}
}

TEST(pattern, what_it_cannot_do_is_refused)
{
	refused("(a", E_INVALID, "unmatched (");
	refused("a)", E_INVALID, "unmatched )");
	refused("[a", E_INVALID, "unmatched [");
	refused("*a", E_INVALID, "there is nothing to repeat");
	refused("a\\", E_INVALID, "it ends with a backslash");
	refused("(a)\\1", E_INVALID, "\\1 is not supported");
	refused("(?=a)", E_INVALID, "flags and look-around in (? are not supported");
	refused("[z-a]", E_INVALID, "invalid range in []");
	refused("a{3,2}", E_INVALID, "invalid repeat count in {}");
}

TEST(pattern, steps_are_bounded)
{
	char text[LIMIT_PATTERN_STEPS + 2];
	memset(text, 'a', sizeof(text));
	text[LIMIT_PATTERN_STEPS] = '\0';
	TRUE(matches(text, text));
	text[LIMIT_PATTERN_STEPS] = 'a';
	text[LIMIT_PATTERN_STEPS + 1] = '\0';
	refused(text, E_TOOBIG, "it is too complex: more than 200 steps");
	refused("((a{100}){100}){100}", E_TOOBIG, "it is too complex: more than 200 steps");
	TRUE(matches("((((){1000}){1000}){1000}){1000}", ""));
}

TEST(pattern, what_is_repeated_never_takes_no_room)
{
	AUTO_BUF struct buf text = BUF_INIT;
	buf_puts(&text, "x");
	for (int i = 0; i < 10 * LIMIT_PATTERN_STEPS; i++)
		buf_puts(&text, i % 2 ? "a{0}" : "(b[cd]){0,0}");
	buf_puts(&text, "y");
	TRUE(matches(buf_cstr(&text), "xy"));
	FALSE(matches(buf_cstr(&text), "xay"));
}

TEST(pattern, nothing_takes_longer_than_the_text_times_the_steps)
{
	char text[20001];
	memset(text, 'a', sizeof(text));
	text[sizeof(text) - 1] = '\0';
	FALSE(matches("(a*)*(a*)*(a|a)*(a?){50}b", text));
}

static void replaces(const char *regex, const char *replacement, const char *text, const char *expected)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	const int rc = pattern_replace(regex, str_of(replacement), str_of(text), &out, &e);
	EQ_STR(rc < 0 ? e.text : rc == 0 ? "no match" : buf_cstr(&out), expected);
}

TEST(pattern, a_replacement_takes_the_matches_and_groups_that_go_takes)
{
	replaces("^https?://www\\.(.+)", "https://${1}", "http://www.a.example/b?c", "https://a.example/b?c");
	replaces("^/old/(.*)", "/new/$1", "/other", "no match");
	replaces("^/(.*)/(.*)", "$2 $1", "/a/b/c", "c a/b");
	replaces("^/(.*?)/(.*)", "$2 $1", "/a/b/c", "b/c a");
	replaces("(a|ab)(c|bcd)?", "[$1,$2]", "abc", "[a,]bc");
	replaces("(?:x(a)|x(b))+", "$1$2$$", "xaxb", "ab$");
	replaces("a+", "<$0>", "baacab", "b<aa>c<a>b");
	replaces("a*", "-", "baac", "-b-c-");
	replaces("(.*)", "/x$1", "/a", "/x/a");
	replaces("ab", "-", "abab", "--");
	replaces("b$", "-", "bab", "ba-");
}

TEST(pattern, a_replacement_that_go_would_leave_empty_is_refused)
{
	static const char *const wrong[] = { "$1x", "${name}", "$2", "${1", "$", "$10" };
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
		replaces("(a)", wrong[i], "", "its replacement has a $ that names none of its groups; write ${1} to ${9}");
}

TEST(pattern, a_replacement_does_bounded_work)
{
	AUTO_FREE char *text = memset(xcalloc(LIMIT_HTTP_TARGET_BYTES + 1, 1), 'a', LIMIT_HTTP_TARGET_BYTES);
	replaces("^(.*)$", "whole", text, "whole");
	replaces("(a*)*(a*)*(a*)*b", "", text, "the text is too long");
	text[100] = '\0';
	replaces("(a*)*(a*)*(a*)*b", "", text, "no match");
}
