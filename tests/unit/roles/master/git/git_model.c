/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/rnd.h"
#include "roles/master/git/model/agenda.h"
#include "roles/master/git/model/forge.h"
#include "roles/master/git/model/settings.h"
#include "roles/master/git/model/wire.h"
#include "roles/master/marathon/definition/ids.h"
#include "tests/lib/test.h"

#define NONE     "0000000000000000000000000000000000000000"
#define SOME     "1234567890123456789012345678901234567890"
#define START_US (20000 * DAY)

/* JSON with single quotes. */
static yyjson_val *parsed(struct arena *a, const char *text)
{
	char *json = arena_strdup(a, text);
	yyjson_val *v = NULL;
	for (char *p = json; (p = strchr(p, '\''));)
		*p = '"';
	EQ_INT(json_parse_in(a, str_of(json), &v, NULL), 0);
	return v;
}

static const char *merged(struct dom *settings, const char *patch)
{
	struct err e = { 0 };
	(void)git_settings_merge(settings, parsed(settings->arena, patch), &e);
	return arena_strdup(settings->arena, e.text);
}

TEST(git, each_forge_has_its_api_elsewhere)
{
	static const char *const rows[][3] = {
		{ "github", "https://github.com/o/r.git", "https://api.github.com/repos/o/r" },
		{ "github", "https://example.com/o/r/", "https://example.com/api/v3/repos/o/r" },
		{ "gitlab", "https://gitlab.com/a/b/r",
		  "https://gitlab.com/api/v4/projects/a%2Fb%2Fr" },
		{ "gitea", "http://example.com:81/git/o/r",
		  "http://example.com:81/git/api/v1/repos/o/r" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(forge_api(&a, forge_find(rows[i][0]), rows[i][1]), rows[i][2]);
}

TEST(git, the_signature_of_githubs_own_example_is_accepted)
{
	const struct str proof =
		STR("sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17");
	const char *secret = "It's a Secret to Everybody";
	TRUE(forge_has_signed(forge_find("github"), secret, proof, STR("Hello, World!")));
	FALSE(forge_has_signed(forge_find("github"), secret, proof, STR("Hello, World?")));
	FALSE(forge_has_signed(forge_find("gitlab"), "", STR(""), STR("")));
}

TEST(git, bad_settings_are_named)
{
	static const char *const rows[][2] = {
		{ "{'repository': {'url': 'file:///srv/r'}}", "'url' must be" },
		{ "{'repository': {'url': 'https://example.com/a/../b'}}", "'url' must be" },
		{ "{'repository': {'url': 'https://example.com/a?b'}}", "'url' must be" },
		{ "{'repository': {'url': 'https://example.com/'}}", "'url' must be" },
		{ "{'repository': {'token': 'a\\r\\nb'}}", "'token' must be" },
		{ "{'repository': {'forge': 'gitea'}}", "give its address" },
		{ "{'branch': 'a:b'}", "'branch' must be" },
		{ "{'files': ['../x.yaml']}", "'files' must be" },
		{ "{'previews': {'domain': '*.example.com'}}", "'domain' must be" },
		{ "{'previews': {'domain': 'example.com', 'max': 21}}", "from 1 to 20" },
		{ "{'previews': {'domain': 'example.com', 'of': 'pulls'}}", "need a followed" },
		{ "{'previews': 1}", "must be an object" },
		{ "{'brunch': 'main'}", "no setting 'brunch'" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		HAS(merged(dom_new(&a, DOM_MAP), rows[i][0]), rows[i][1]);
}

TEST(git, a_token_does_not_follow_to_another_address)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *s = dom_new(&a, DOM_MAP);
	EQ_STR(merged(s, "{'repository': {'url': 'https://example.com/r', 'token': 't'}}"), "");
	EQ_STR(merged(s, "{'repository': {'url': 'https://example.com/r'}}"), "");
	EQ_STR(dom_text(s, "repository.token", ""), "t");
	EQ_STR(merged(s, "{'repository': {}, 'repository': {'url': 'https://example.org/r'}}"), "");
	FALSE(dom_at(s, "repository.token"));
}

TEST(git, a_push_has_a_bounded_number_of_refs)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct git_push push;
	struct err e = { 0 };
	for (int over = 0; over <= 1; over++) {
		AUTO_BUF struct buf head = BUF_INIT;
		git_wire_write_packet(&head, STR("shallow " SOME));
		git_wire_write_packet(
			&head, STR(NONE " " SOME " refs/heads/a\0 side-band-64k push-options"));
		for (int i = 1; i < LIMIT_GIT_PUSH_REFS + over; i++)
			git_wire_write_packet(&head, STR(SOME " " NONE " refs/heads/b\n"));
		buf_puts(&head, "00000009force0000PACK");
		EQ_INT(git_wire_read_push(&a, buf_view(&head), &push, &e), over ? E_TOOBIG : 0);
		TRUE(over || (push.forces && push.has_bands && !push.updates[1].new));
	}
	EQ_INT(git_wire_read_push(&a, STR("0009force0000"), &push, &e), E_MALFORMED);
}

TEST(git, a_tree_may_reach_its_limits)
{
	AUTO_BUF struct buf listing = BUF_INIT;
	struct git_tree_size size;
	struct err e = { 0 };
	EQ_INT(git_wire_measure_tree(STR("100644 blob x 536870912\ta b"), &size, &e), 0);
	EQ_INT(git_wire_measure_tree(STR("100644 blob x 536870913\ta b"), &size, &e), E_TOOBIG);
	for (int i = 0; i < LIMIT_GIT_TREE_FILES; i++)
		buf_str(&listing, STR("040000 tree x       -\ta\0"));
	EQ_INT(git_wire_measure_tree(buf_view(&listing), &size, &e), 0);
	buf_puts(&listing, "040000 tree x -\ta");
	EQ_INT(git_wire_measure_tree(buf_view(&listing), &size, &e), E_TOOBIG);
}

/* Carries out tasks, a third of which fail, until there is none. */
static void settle(struct dom *record, const struct git_heads *heads, struct rnd *r, int64_t now_us)
{
	for (int tasks = 0; tasks < 30; tasks++) {
		const struct git_task t = git_agenda_next(record, heads, now_us);
		if (t.deed == GIT_REST)
			return;
		FALSE(path_fault(t.project));
		(void)git_agenda_begin(record, &t, now_us);
		git_agenda_end(record, &t, rnd_below(r, 3) == 0 ? "broken" : NULL);
		TRUE(git_agenda_count_previews(record) <= 2);
	}
	FAIL("the agenda does not come to rest");
}

static void check_settled(const struct dom *record, const struct git_heads *heads)
{
	EQ_STR(dom_text(git_agenda_row(record, "/shop"), "commit", ""), heads->commit);
	TRUE(!dom_at(record, "state.hosts") || dom_at(record, "state.hosts")->count <= 4);
	dom_each(dom_at(record, "state.deployments"), row)
		if (dom_true(row, "preview") && !cstr_eq(dom_text(row, "state", ""), GIT_REMOVING))
			EQ_STR(dom_text(dom_find(heads->others, dom_text(row, "branch", "")), "",
					"gone"),
			       dom_text(row, "commit", ""));
	dom_each(heads->others, head)
		TRUE(git_agenda_row(record, git_agenda_preview(record, head->key, NULL).project) ||
		     dom_find(dom_at(record, "state.waiting"), head->key) ||
		     cstr_eq(dom_text(dom_find(dom_at(record, "state.passed"), head->key), "", ""),
			     head->text));
}

TEST(git, previews_follow_random_branches_within_their_bounds_and_expire)
{
	static const char *const names[] = { "a",     "A",     "-",
					     "tasks", "ü/x.y", "a-very-long-name-of-one-branch" };
	for (uint64_t seed = 1; seed <= 50; seed++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct dom *record = dom_json_read(&a, parsed(&a, "{'id': '/shop'}"));
		struct git_heads heads = { "main", "first", dom_new(&a, DOM_MAP) };
		int64_t now_us = START_US;
		struct rnd r;
		rnd_seed(&r, seed);
		EQ_STR(merged(dom_open(record, "settings", DOM_MAP),
			      "{'repository': {'url': 'https://example.com/r'}, 'previews': "
			      "{'domain': 'p', 'max': 2, 'perWeek': 4}}"),
		       "");
		for (int step = 0; step < 100; step++) {
			const char *name = names[rnd_below(&r, ARRAY_LEN(names))];
			heads.commit = arena_printf(&a, "%d", step);
			dom_remove(heads.others, dom_find(heads.others, name));
			dom_put_text(heads.others, name, rnd_below(&r, 2) ? heads.commit : NULL);
			settle(record, &heads, &r, now_us += (int64_t)rnd_below(&r, DAY));
			check_settled(record, &heads);
		}
		for (int day = 0; day < 60; day++)
			settle(record, &heads, &r, now_us += DAY);
		EQ_INT(git_agenda_count_previews(record), 0);
	}
}

TEST(git, a_force_for_a_commit_that_waits_forces_no_later_commit)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *record = dom_json_read(&a, parsed(&a, "{'id': '/shop'}"));
	struct git_heads heads = { "main", "first", dom_new(&a, DOM_MAP) };
	struct rnd r;
	rnd_seed(&r, 1);
	settle(record, &heads, &r, START_US);
	git_agenda_put_time(dom_open(record, "wishes", DOM_MAP), "force", START_US + SEC);
	git_agenda_bind_force(record, "red");
	git_agenda_bind_force(record, "later");
	heads.commit = "red";
	TRUE(git_agenda_next(record, &heads, START_US + DAY).forces);
	heads.commit = "later";
	FALSE(git_agenda_next(record, &heads, START_US + DAY).forces);
}

TEST(git_checks, a_job_is_found_under_the_names_that_forges_give_it)
{
	/* clang-format off */
	static const struct { const char *checks[2][3], *result; } rows[] = {
		{ { { "CI / tests (push)", "success" }, { "CI / tests (pull_request)", "failure" } }, "success" },
		{ { { "CI / tests (push)", "success", "Has been skipped" }, { "CI / lint (push)", "success" } }, "skipped" },
		{ { { "tests (3.12)", "success" }, { "tests (3.13)", "cancelled" } }, "cancelled" },
		{ { { "tests", "cancelled" }, { "tests", "success" } }, "success" },
		{ { { "tests", "success" }, { "tests", "cancelled" } }, "cancelled" },
		{ { { "CI / tests-old (push)", "success" }, { "unit tests", "success" } }, NULL },
	};
	/* clang-format on */
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct dom *answer = dom_new(&a, DOM_MAP), *results = dom_new(&a, DOM_MAP);
		for (size_t k = 0; k < ARRAY_LEN(rows[i].checks); k++) {
			struct dom *check =
				dom_open(dom_open(answer, "statuses", DOM_LIST), NULL, DOM_MAP);
			dom_put_text(check, "context", rows[i].checks[k][0]);
			dom_put_text(check, "started_at", k == 0 ? "10:00" : "10:05");
			dom_put_text(check, "completed_at", k == 0 ? "10:04" : "10:09");
			dom_put_text(check, "status", rows[i].checks[k][1]);
			dom_put_text(check, "description", rows[i].checks[k][2]);
		}
		forge_read_checks(&forge_find("gitea")->checks[0], dom_json_value(&a, answer),
				  results);
		TRUE(cstr_eq(forge_result_of(results, "tests"), rows[i].result));
	}
}

TEST(git_checks, a_success_hides_no_other_check_of_its_name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *results = dom_new(&a, DOM_MAP);
	yyjson_val *answer = NULL;
	EQ_INT(json_parse_in(&a,
			     STR("{\"check_runs\": [{\"name\": \"t\", \"conclusion\": null}, "
				 "{\"name\": \"t\", \"conclusion\": \"success\"}]}"),
			     &answer, NULL),
	       0);
	forge_read_checks(&forge_find("github")->checks[1], answer, results);
	EQ_STR(dom_text(results, "t", ""), "pending");
}
