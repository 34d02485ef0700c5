/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include "roles/log/metrics/exposition.h"

static void reads_as(const char *text, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	exposition_write(str_n(test_edge(text, strlen(text)), strlen(text)), &w);
	jw_end(&w);
	HAS(buf_cstr(&out), want);
}

TEST(log_exposition, samples_get_the_names_of_telegraf)
{
	reads_as("# HELP a b 1\n# TYPE a gauge\na 1.5 1700000000\n", "[{\"name\":\"a.gauge\",\"value\":1.5,");
	reads_as("# TYPE a histogram\na_count 4", "\"a.count\"");
	reads_as("# TYPE a counter\nab 4", "\"ab.value\"");
}

TEST(log_exposition, labels_become_tags)
{
	reads_as("a{x=\"1,} \\\"\\n\", y=\"\",} 2", "\"tags\":{\"x\":\"1,} \\\"\\n\",\"y\":\"\"}");
}

TEST(log_exposition, other_lines_are_skipped)
{
	reads_as("a NaN\nb +Inf\nc\n}{ 1\nd{ 1\n<html>\n# TYPE x\ne{}", "[]");
	reads_as("a{x=\"\\} 1\nb{x} 1", "\"b.value\"");
}

TEST(log_exposition, spaces_and_tabs_separate_words)
{
	reads_as("#\tTYPE  a\tgauge\na\t2.5\t1700000000", "\"a.gauge\",\"value\":2.5,");
	reads_as("a {x=\"1\"}\t2.5", "\"a.value\",\"value\":2.5,\"tags\":{\"x\":\"1\"}");
}

TEST(log_exposition, exemplars_are_not_samples)
{
	reads_as("a{le=\"1\"} 2.5 # {id=\"x\"} 0.3", "\"value\":2.5,\"tags\":{\"le\":\"1\"}}");
	reads_as("a 2.5 # {id=\"x\"} 0.3", "\"a.value\",\"value\":2.5,\"tags\":{}");
}
