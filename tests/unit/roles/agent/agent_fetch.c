/* SPDX-License-Identifier: Apache-2.0 */
/* What URIs of a task mean, and where redirects lead. */
#include "net/http/redirect.h"
#include "net/limits.h"
#include "net/protobuf/pb_json.h"
#include "roles/agent/fetch/plan.h"
#include "tests/lib/test.h"

static int plan(struct arena *a, const char *uris, dcos_FetchJob *out, struct err *e)
{
	mesos_v1_CommandInfo c;
	AUTO_FREE char *json = xasprintf("{\"uris\": [%s]}", uris);
	*out = (dcos_FetchJob){ .user = "u" };
	EQ_INT(pb_json_parse(a, &mesos_v1_CommandInfo_json, json, strlen(json), &c, e), 0);
	return fetch_plan(a, &c, "/cache", out, e);
}

TEST(agent_fetch, sources_are_urls_or_paths)
{
	static const char *const rows[][2] = {
		{ "http://h/a", "http://h/a" }, { "https://h:1/a?b", "https://h:1/a?b" }, { "/a/b", "/a/b" }, { "file:///a/b", "/a/b" },
		{ "https://u:p%40@h/a", "https://u:p%40@h/a" },
		{ "file://localhost/a/b", "/a/b" }, { "ftp://h/a", "ftp://h/a" }, { "hdfs://h:8020/a", "hdfs://h:8020/a" }, { "s3a://b/a", "s3a://b/a" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		dcos_FetchJob job;
		EQ_INT(plan(&a, arena_printf(&a, "{\"value\": \"%s\"}", rows[i][0]), &job, &e), 0);
		EQ_STR(job.items[0].uri, rows[i][1]);
	}
}

TEST(agent_fetch, the_last_part_is_the_name_and_says_whether_it_is_unpacked)
{
	static const struct { const char *uri, *name; bool extract; } rows[] = {
		{ "{\"value\": \"http://h/d/a.tgz\"}", "a.tgz", true },
		{ "{\"value\": \"http://h/d/a.tgz\", \"extract\": false}", "a.tgz", false },
		{ "{\"value\": \"http://h/d/a.tgz\", \"executable\": true}", "a.tgz", false },
		{ "{\"value\": \"http://h/d/a.tgz?x=1\"}", "a.tgz?x=1", false },
		{ "{\"value\": \"http://h/get?x=1\", \"output_file\": \"d/b.tar.xz\"}", "d/b.tar.xz", true },
		{ "{\"value\": \"http://h/a.json.gz\"}", "a.json.gz", true },
		{ "{\"value\": \"http://h/a.jar\"}", "a.jar", false },
		{ "{\"value\": \"http://h/a\", \"output_file\": \"./b\"}", "b", false },
		{ "{\"value\": \"http://u:p@h\"}", "h", false },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		dcos_FetchJob job;
		EQ_INT(plan(&a, rows[i].uri, &job, &e), 0);
		EQ_STR(job.items[0].output, rows[i].name);
		EQ_INT(job.items[0].extract, rows[i].extract);
		EQ_STR(job.items[0].cache, NULL);
	}
	TRUE(fetch_is_archive("x.tar.gz"));
	FALSE(fetch_is_gzip("x.tar.gz"));
	TRUE(fetch_is_gzip("x.gz"));
}

TEST(agent_fetch, messages_show_no_login_and_no_long_uri)
{
	static const char *const rows[][2] = {
		{ "ftp://u:p@h/a", "ftp://***@h/a" }, { "https://token@h/a", "https://***@h/a" },
		{ "http://u:p@#@h", "http://***@h" }, { "http://h/a@b", "http://h/a@b" },
		{ "/a@b", "/a@b" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(fetch_shown(&a, rows[i][0]), rows[i][1]);
	TRUE(strlen(fetch_shown(&a, arena_printf(&a, "http://h/a?%01000d", 1))) < 150);
}

TEST(agent_fetch, an_ftp_url_names_a_file_and_carries_no_commands)
{
	static const char *const wrong[] = { "ftp://h/", "ftp://h", "ftp://u%0aDELE@h/a", "ftp://h/a%00b" };
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		struct err e = { 0 };
		dcos_FetchJob job;
		const char *uri = arena_printf(&a, "{\"value\": \"%s\", \"output_file\": \"f\"}", wrong[i]);
		EQ_INT(plan(&a, uri, &job, &e), E_INVALID);
	}
}

TEST(agent_fetch, the_cache_is_by_user_and_source)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	dcos_FetchJob job, other;
	const char *uris = "{\"value\": \"http://h/a\", \"cache\": true}, {\"value\": \"http://h/a\", \"cache\": true, \"output_file\": \"b\"}, "
		"{\"value\": \"http://h/b\", \"cache\": true}";
	EQ_INT(plan(&a, uris, &job, &e), 0);
	TRUE(cstr_starts(job.items[0].cache, "/cache/"));
	EQ_STR(job.items[0].cache, job.items[1].cache);
	FALSE(cstr_eq(job.items[0].cache, job.items[2].cache));
	mesos_v1_CommandInfo_URI uri = { .value = "http://h/a", .has_cache = true, .cache = true };
	mesos_v1_CommandInfo c = { .uris = &uri, .uris_count = 1 };
	other = (dcos_FetchJob){ .user = "v" };
	EQ_INT(fetch_plan(&a, &c, "/cache", &other, &e), 0);
	FALSE(cstr_eq(job.items[0].cache, other.items[0].cache));
}

TEST(agent_fetch, names_that_leave_the_sandbox_are_refused)
{
	static const char *const bad[] = {
		"{\"value\": \"http://h/\"}", "{\"value\": \"http://h/..\"}", "{\"value\": \"/\"}", "{\"value\": \"\"}", "{\"value\": \"http://h/a'b\"}",
		"{\"value\": \"http://h/a\", \"output_file\": \"/etc/passwd\"}", "{\"value\": \"http://h/a\", \"output_file\": \"a/../b\"}",
		"{\"value\": \"http://h/a\", \"output_file\": \"a//b\"}", "{\"value\": \"http://h/a\", \"output_file\": \".//b\"}",
		"{\"value\": \"file://other/a\"}", "{\"value\": \"http://h:0/a\"}",
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_FetchJob job;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		struct err e = { 0 };
		EQ_INT(plan(&a, bad[i], &job, &e), E_INVALID);
	}
	struct err e = { 0 };
	EQ_INT(plan(&a, "{\"value\": \"ftp://h/a%0d%0aDELE b\"}", &job, &e), E_INVALID);
	EQ_INT(plan(&a, "{\"value\": \"relative\"}", &job, &e), E_INVALID);
	EQ_INT(plan(&a, "{\"value\": \"-copyToLocal://h/a\"}", &job, &e), E_INVALID);
}

TEST(agent_fetch, so_many_uris_and_no_more)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_CommandInfo_URI rows[LIMIT_FETCH_URIS + 1];
	mesos_v1_CommandInfo c = { .uris = rows, .uris_count = LIMIT_FETCH_URIS };
	dcos_FetchJob job = { .user = NULL };
	struct err e = { 0 };
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		rows[i] = (mesos_v1_CommandInfo_URI){ .value = "/a" };
	EQ_INT(fetch_plan(&a, &c, "/cache", &job, &e), 0);
	c.uris_count++;
	job = (dcos_FetchJob){ .user = NULL };
	EQ_INT(fetch_plan(&a, &c, "/cache", &job, &e), E_TOOBIG);
}

TEST(agent_fetch, redirects_are_seen_from_where_they_are_given)
{
	static const char *const rows[][3] = {
		{ "http://h:8/a/b?q=/x", "c", "http://h:8/a/c" }, { "http://h/a/b", "../c?d", "http://h/c?d" }, { "http://h/a/b", "../../../c", "http://h/c" },
		{ "http://h/a/b/c", "./..", "http://h/a/" }, { "http://h", "c", "http://h/c" }, { "http://h/a", "/c/d", "http://h/c/d" },
		{ "https://h/a", "//i/c", "https://i/c" }, { "http://h/a", "https://i/c", "https://i/c" }, { "https://h/a", "http://i/c", NULL },
		{ "http://h/a", "ftp:x", "http://h/ftp:x" }, { "http://h/a", "", NULL }, { "http://h/a", "http://", NULL }, { "http://h/a", "c d", NULL },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(redirect_resolve(&a, rows[i][0], str_of(rows[i][1])), rows[i][2]);
}
