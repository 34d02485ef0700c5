/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "roles/log/logs/scan.h"

TEST(log_scan, text_is_found_anywhere_and_nothing_behind_the_end)
{
	static const char text[] = "0123456789 a timeout came, 20 bytes and more behind it: Timeout";
	size_t len = sizeof(text) - 1;
	struct str edge = str_n(test_edge(text, len), len);
	EQ_INT(scan_find(edge, STR("timeout"), false), 13);
	EQ_INT(scan_find(edge, STR("Timeout"), false), len - 7);
	EQ_INT(scan_find(str_from(edge, 14), STR("timeout"), false), -1);
	EQ_INT(scan_find(str_from(edge, 14), STR("timeout"), true), len - 7 - 14);
	EQ_INT(scan_find(edge, STR("Timeouts"), false), -1);
	EQ_INT(scan_find(edge, STR("0"), false), 0);
	EQ_INT(scan_find(STR("ab"), STR("abc"), false), -1);
}

/* Compared with memmem, on texts of few letters, which nearly match all the time. */
TEST(log_scan, text_is_found_where_memmem_finds_it)
{
	struct rnd rnd;
	rnd_seed(&rnd, test_seed());
	for (size_t round = 0; round < test_rounds(20000); round++) {
		char text[200], needle[6];
		size_t text_len = rnd_below(&rnd, sizeof(text)) + 1, needle_len = rnd_below(&rnd, sizeof(needle)) + 1;
		for (size_t i = 0; i < text_len; i++)
			text[i] = (char)('a' + rnd_below(&rnd, 2));
		for (size_t i = 0; i < needle_len; i++)
			needle[i] = (char)('a' + rnd_below(&rnd, 2));
		const char *at = memmem(text, text_len, needle, needle_len);
		EQ_INT(scan_find(str_n(text, text_len), str_n(needle, needle_len), false), at ? at - text : -1);
	}
}

TEST(log_scan, levels_of_usual_forms)
{
	EQ_INT(scan_severity(STR("2026-12-24T07:21:24.000Z ERROR agent: disk full")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("W1224 07:21:24.123456 12 slave.cpp:1] Ignoring")), SEVERITY_WARN);
	EQ_INT(scan_severity(STR("{\"ts\":1,\"level\":\"warning\",\"msg\":\"x\"}")), SEVERITY_WARN);
	EQ_INT(scan_severity(STR("time=1 level=info msg=\"no error\"")), SEVERITY_INFO);
	EQ_INT(scan_severity(STR("0 errors were found")), SEVERITY_NONE);
}

TEST(log_scan, an_uncaught_exception_is_an_error)
{
	EQ_INT(scan_severity(STR("Traceback (most recent call last):")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("KeyError: 'info'")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("java.lang.NullPointerException")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("TypeError [ERR_INVALID_URL]: x")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("    except KeyError:")), SEVERITY_NONE);
	EQ_INT(scan_severity(STR("lastError=none")), SEVERITY_NONE);
	EQ_INT(scan_severity(STR("INFO retry after TimeoutError: x")), SEVERITY_INFO);
}

TEST(log_scan, the_time_of_pythons_web_servers)
{
	int64_t at = 0, stated;
	TRUE(time_parse_iso(STR("2026-12-24 07:21:24"), &stated));
	TRUE(scan_time(STR("10.0.0.1 - - [24/Dec/2026 07:21:24] \"GET /\" 200 -"), stated, &at));
	EQ_INT(at, stated);
}

TEST(log_scan, levels_in_colours_and_in_json)
{
	EQ_INT(scan_severity(STR("\033[1;31mERROR\033[0m no database")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("{\"level\": 50,\"msg\":\"info is missing\"}")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("{\"level\":30,\"msg\":\"no error\"}")), SEVERITY_INFO);
	EQ_INT(scan_severity(STR("{\"error\":\"eof\",\"level\":\"warning\"}")), SEVERITY_WARN);
	EQ_INT(scan_severity(STR("\033[")), SEVERITY_NONE);
}

TEST(log_scan, the_zone_of_a_log_follows_from_its_last_time)
{
	int64_t at = 0, stated;
	struct str log = STR("2026-12-24 07:00:00 starts\n2026-12-24 07:21:24 fails\n  at main\n");
	TRUE(time_parse_iso(STR("2026-12-24 07:21:24"), &stated));
	EQ_INT(scan_zone_shift(log, stated), 0);
	EQ_INT(scan_zone_shift(log, stated + 5 * HOUR + 3 * SEC), 5 * HOUR);
	EQ_INT(scan_zone_shift(log, stated - 330 * MINUTE - SEC), -330 * MINUTE);
	EQ_INT(scan_zone_shift(log, stated + 5 * HOUR + 7 * MINUTE), 0);
	EQ_INT(scan_zone_shift(log, stated + 3 * DAY), 0);
	EQ_INT(scan_zone_shift(STR("2026-12-24T07:21:24Z fails"), stated + HOUR), 0);
	EQ_INT(scan_zone_shift(STR("\nno time\n"), stated), 0);
	TRUE(scan_time_shifted(STR("2026-12-24 07:21:24 fails"), stated - 9 * HOUR, -9 * HOUR, &at));
	EQ_INT(at, stated - 9 * HOUR);
}

TEST(log_scan, fields_of_text_and_json)
{
	TRUE(scan_has_field(STR("GET / status=500 ms=3"), STR("status"), STR("500")));
	TRUE(scan_has_field(STR("{\"status\": 500}"), STR("status"), STR("500")));
	TRUE(scan_has_field(STR("{\"user\":\"ann\"}"), STR("user"), STR("ann")));
	TRUE(scan_has_field(STR("http_status=1 status=500"), STR("status"), STR("500")));
	FALSE(scan_has_field(STR("http_status=500"), STR("status"), STR("500")));
	FALSE(scan_has_field(STR("status=5000"), STR("status"), STR("500")));
	FALSE(scan_has_field(STR("status"), STR("status"), STR("500")));
}

TEST(log_scan, times_of_usual_forms)
{
	int64_t at = 0, want = 1798096884 * SEC;         /* 2026-12-24T07:21:24Z */
	TRUE(scan_time(STR("2026-12-24T07:21:24Z INFO x"), want, &at));
	EQ_INT(at, want);
	TRUE(scan_time(STR("[2026-12-24 08:21:24,500+01:00] x"), want, &at));
	EQ_INT(at, want + 500 * MSEC);
	TRUE(scan_time(STR("10.0.0.1 - - [24/Dec/2026:07:21:24 +0000] \"GET /\""), want, &at));
	EQ_INT(at, want);
	TRUE(scan_time(STR("2026/12/24 07:21:23 [error] 7#7: x"), want, &at));
	EQ_INT(at, want - SEC);
	FALSE(scan_time(STR("certificate ends 2027-12-24T07:21:24Z"), want, &at));
	FALSE(scan_time(STR("hello"), want, &at));
}

TEST(log_scan, times_of_apache_spark_and_syslog)
{
	static const char *const lines[] = {
		"[Fri Dec 04 07:21:24.000 2026] [core:error] x", "[Fri Dec 04 07:21:24 2026] [error] x",
		"26/12/04 07:21:24 INFO x", "Dec  4 07:21:24 host sshd[7]: x", "Dec 04 07:21:24 host x",
	};
	int64_t at = 0, want;
	TRUE(time_parse_iso(STR("2026-12-04 07:21:24"), &want));
	for (size_t i = 0; i < ARRAY_LEN(lines); i++) {
		TRUE(scan_time(str_of(lines[i]), want + 40 * DAY, &at));         /* in the next year */
		EQ_INT(at, want);
	}
	FALSE(scan_time(STR("04/12/26 07:21:24 INFO x"), want, &at));
	FALSE(scan_time(STR("Foo  4 07:21:24 host x"), want, &at));
}

TEST(log_scan, zero_times_are_not_the_time_of_a_line)
{
	int64_t at = 0, want = 1798096884 * SEC;
	FALSE(scan_time(STR("synced=0001-01-01T00:00:00Z"), want, &at));
	TRUE(scan_time(STR("synced=1970-01-01T00:00:00Z now=2026-12-24T07:21:24Z"), want, &at));
	EQ_INT(at, want);
}

TEST(log_scan, levels_of_mongodb_dotnet_and_telegraf)
{
	EQ_INT(scan_severity(STR("{\"t\":{\"$date\":\"x\"},\"s\":\"W\",\"msg\":\"error\"}")), SEVERITY_WARN);
	EQ_INT(scan_severity(STR("2026-12-24T07:21:24.000+0000 E  NETWORK  [conn] x")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("fail: Shop.Orders[13]")), SEVERITY_ERROR);
	EQ_INT(scan_severity(STR("{\"LogLevel\":\"Information\",\"Message\":\"error\"}")), SEVERITY_INFO);
	EQ_INT(scan_severity(STR("[07:21:24 WRN] slow")), SEVERITY_WARN);
	EQ_INT(scan_severity(STR("2026-12-24T07:21:24Z W! [agent] error")), SEVERITY_WARN);
	EQ_INT(scan_severity(STR("pass: 3 fail: 0, I think")), SEVERITY_NONE);
}

TEST(log_scan, a_stated_level_wins_over_words_in_names_and_messages)
{
	static const struct { const char *line; enum log_severity want; } rows[] = {
		{ "10.0.0.1 - - [24/Dec/2026:07:21:24 +0000] \"GET /error HTTP/1.1\" 200", SEVERITY_NONE },
		{ "07:21:24 [trace_id=7] [info-pool-1] ERROR no database", SEVERITY_ERROR },
		{ "[07:21:24] [main/WARN]: slow", SEVERITY_WARN },
		{ "ts=1 caller=alert.go:7 msg=\"no info\" level=warn", SEVERITY_WARN },
		{ "level=error msg=\"cannot set level=debug\"", SEVERITY_ERROR },
		{ "{\"message\":\"ok\",\"level\":200,\"level_name\":\"INFO\"}", SEVERITY_INFO },
		{ "{\"message\":\"ok\",\"level\":300,\"level_name\":\"WARNING\"}", SEVERITY_WARN },
		{ "{\"message\":\"no info\",\"levelname\":\"ERROR\"}", SEVERITY_ERROR },
		{ "ERRO[0000] no database", SEVERITY_ERROR },
		{ "1:M 24 Dec 2026 07:21:24.123 # Can't save in background", SEVERITY_WARN },
		{ "1:S 24 Dec 2026 07:21:24.123 # Error condition on socket", SEVERITY_ERROR },
		{ "1:S 24 Dec 2026 07:21:24.123 * (Non critical) no capa", SEVERITY_INFO },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_INT(scan_severity(str_of(rows[i].line)), rows[i].want);
}

TEST(log_scan, fields_may_be_nested_dotted_or_escaped)
{
	struct str line = STR("12:00 {\"a\":{\"b\":1.50,\"c.d\":{\"e\":true}},\"f.g\":2,\"p\":\"\\/x\"} end");
	TRUE(scan_has_field(line, STR("a.b"), STR("1.50")));
	TRUE(scan_has_field(line, STR("a.c.d.e"), STR("true")));
	TRUE(scan_has_field(line, STR("f.g"), STR("2")));
	TRUE(scan_has_field(line, STR("p"), STR("/x")));
	FALSE(scan_has_field(line, STR("f.b"), STR("1.50")));
	FALSE(scan_has_field(line, STR("a.c.d"), STR("false")));
	TRUE(str_eq(scan_plain_part(STR("/a/long.one/b")), STR("long.one")));
}

TEST(log_scan, a_part_of_a_name_or_value_is_no_match)
{
	FALSE(scan_has_field(STR("{\"user\":\"ann smith\"}"), STR("user"), STR("ann")));
	TRUE(scan_has_field(STR("user='ann smith'"), STR("user"), STR("ann smith")));
	FALSE(scan_has_field(STR("x-status=500"), STR("status"), STR("500")));
	TRUE(scan_has_field(STR("run --status=500"), STR("status"), STR("500")));
}

struct found { size_t count, offsets[8]; };

static bool add(void *arg, size_t offset, struct str line UNUSED)
{
	struct found *f = arg;
	f->offsets[f->count++] = offset;
	return f->count < ARRAY_LEN(f->offsets);
}

TEST(log_scan, each_line_is_found_once)
{
	struct found f = { 0 }, all = { 0 }, warned = { 0 };
	struct str text = STR("x x\ny\nWARN x\n\nlast x");
	scan_lines(text, &(struct log_query){ .text = STR("x") }, add, &f);
	EQ_INT(f.count, 3);
	EQ_INT(f.offsets[1], 6);
	EQ_INT(f.offsets[2], 14);
	scan_lines(text, &(struct log_query){ .text = STR("") }, add, &all);
	EQ_INT(all.count, 5);
	scan_lines(text, &(struct log_query){ .text = STR("x"), .severity = SEVERITY_WARN }, add, &warned);
	EQ_INT(warned.count, 1);
}
