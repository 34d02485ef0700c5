/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/verdicts/rules.h"
#include "tests/lib/test.h"

#define DEADLINE_US (5 * MINUTE)

static const struct probed_site plain = { .url = "http://shop.test/" };
static const struct probed_site named = { .url = "http://shop.test/", .is_named = true };
static const struct probed_site tried = { .url = "http://shop.test/", .is_tried = true };
static const struct probed_site guess = { .url = "http://localhost:80/", .is_guessed = true };

/* A new instance that has given this answer each second. */
static struct site_facts answering(const struct probed_site *site, int usual, struct site_answer a,
				   int seconds)
{
	struct site_facts s = { .site = site, .usual = usual, .starts_by_us = DEADLINE_US };
	for (int64_t at_us = SEC; at_us <= seconds * SEC; at_us += SEC)
		verdict_note_answer(&s, &a, at_us, at_us);
	return s;
}

static struct verdict_facts running(const struct site_facts *s)
{
	return (struct verdict_facts){ .instances = { .wanted = 1, .ready = 1 },
				       .sites = s,
				       .site_count = s != NULL };
}

static const char *evidence(struct verdict_facts f)
{
	return verdict_evidence_name(verdict_of(&f).evidence);
}

TEST(verdict, a_site_is_compared_with_its_last_working_state)
{
	/* clang-format off */
	static const struct {
		const struct probed_site *site;
		int usual;
		struct site_answer answer;
		int seconds;
		const char *evidence;
	} rows[] = {
		{ &plain, 200, { .status = 200 },                     0,   "unasked" },
		{ &plain, 200, { .status = 302 },                     1,   "answers" },
		{ &plain, 200, { .status = 401 },                     1,   "answers" },
		{ &plain, 200, { .status = 403 },                     11,  "probe" },
		{ &plain, 200, { .status = 404 },                     59,  "doubtful" },
		{ &plain, 200, { .status = 404 },                     61,  "probe" },
		{ &plain, 404, { .status = 403 },                     1,   "answers" },
		{ &plain, 200, { .status = 500 },                     5,   "doubtful" },
		{ &plain, 404, { .status = 500 },                     11,  "probe" },
		{ &plain, 500, { .status = 500 },                     900, "incomparable" },
		{ &plain, 0,   { .status = 500 },                     900, "incomparable" },
		{ &plain, 0,   { .status = 0 },                       900, "incomparable" },
		{ &plain, 200, { .status = 0 },                       299, "starting" },
		{ &plain, 200, { .status = 503 },                     299, "starting" },
		{ &plain, 200, { .status = 503 },                     300, "probe" },
		{ &plain, 200, { .status = 302, .loops = true },      11,  "probe" },
		{ &plain, 200, { .status = 200, .lacks_text = true }, 11,  "probe" },
		{ &named, 200, { .status = 404 },                     11,  "probe" },
		{ &named, 0,   { .status = 404 },                     11,  "incomparable" },
		{ &guess, 200, { .status = 403 },                     11,  "answers" },
		{ &guess, 0,   { .status = 501 },                     11,  "answers" },
		{ &guess, 404, { .status = 500 },                     11,  "probe" },
		{ &tried, 0,   { .status = 0 },                       300, "incomparable" },
		{ &tried, 404, { .status = 404 },                     1,   "answers" },
		{ &tried, 302, { .status = 400 },                     11,  "probe" },
		{ &tried, 200, { .status = 404 },                     59,  "doubtful" },
		{ &tried, 0,   { .status = 500 },                     11,  "probe" },
		{ &tried, 500, { .status = 500 },                     11,  "incomparable" },
	};
	/* clang-format on */
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct site_facts s =
			answering(rows[i].site, rows[i].usual, rows[i].answer, rows[i].seconds);
		EQ_STR(evidence(running(&s)), rows[i].evidence);
	}
}

TEST(verdict, a_site_that_has_answered_is_no_longer_starting)
{
	struct site_facts s = answering(&plain, 200, (struct site_answer){ .status = 200 }, 1);
	verdict_note_answer(&s, &(struct site_answer){ .status = 0 }, 5 * SEC, 20 * SEC);
	EQ_STR(evidence(running(&s)), "doubtful");
	verdict_note_answer(&s, &(struct site_answer){ .status = 0 }, 21 * SEC, 36 * SEC);
	EQ_STR(evidence(running(&s)), "probe");
}

TEST(verdict, one_timeout_does_not_confirm_an_error)
{
	struct site_facts s = answering(&tried, 200, (struct site_answer){ .status = 500 }, 1);
	verdict_note_answer(&s, &(struct site_answer){ .status = 0 }, 2 * SEC, 17 * SEC);
	EQ_STR(evidence(running(&s)), "doubtful");
	verdict_note_answer(&s, &(struct site_answer){ .status = 500 }, 18 * SEC, 18 * SEC);
	EQ_STR(evidence(running(&s)), "probe");
}

TEST(verdict, a_slow_start_does_not_shorten_the_patience_with_errors)
{
	struct site_facts s = answering(&plain, 200, (struct site_answer){ .status = 503 }, 60);
	verdict_note_answer(&s, &(struct site_answer){ .status = 500 }, 61 * SEC, 61 * SEC);
	EQ_STR(evidence(running(&s)), "doubtful");
}

TEST(verdict, a_watched_site_must_answer_after_the_watch)
{
	struct site_facts s = answering(&tried, 200, (struct site_answer){ .status = 200 }, 1);
	struct verdict_facts f = running(&s);
	f.watched_us = 35 * SEC;
	f.now_us = f.steady_us = 36 * SEC;
	EQ_STR(evidence(f), "unasked");
	verdict_note_answer(&s, &(struct site_answer){ .status = 200 }, f.now_us, f.now_us);
	EQ_STR(evidence(f), "answers");
}

TEST(verdict, the_probe_changes_a_path_as_the_edge_does)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct probed_site stripped = { .strip = "/api/", .rewrite = "" };
	const struct probed_site rewritten = { .strip = "",
					       .rewrite = "^/a/(.*) /b/$1",
					       .has_tls = true };
	EQ_STR(sites_inner_url(&a, &stripped, "http://x.test/api?q"), "http://x.test/?q");
	EQ_STR(sites_inner_url(&a, &rewritten, "http://x.test/a/c?q"), "https://x.test/b/c?q");
}

TEST(verdict, a_worker_must_run_and_keep_running)
{
	struct verdict_facts f = running(NULL);
	EQ_STR(evidence(f), "runs");
	f.watched_us = 35 * SEC;
	EQ_STR(evidence(f), "young");
	f.instances.relapses = true;
	EQ_STR(evidence(f), "crashes");
	f.instances = (struct app_condition){ .wanted = 1 };
	EQ_STR(evidence(f), "missing");
	f.instances.deploying = true;
	EQ_STR(evidence(f), "starting");
	f.instances.wanted = 0;
	EQ_STR(evidence(f), "idle");
}

static const char *after_a_minute_of(struct visit_report r, const struct site_facts *s)
{
	struct site_visits visits = { 0 };
	struct verdict_facts f = running(s);
	for (; f.now_us < MINUTE; f.now_us += 10 * SEC)
		site_visits_note(&visits, r, f.now_us);
	f.visits = &visits;
	return evidence(f);
}

TEST(verdict, the_probe_decides_about_long_polls_and_scanners)
{
	const struct site_facts well =
		answering(&plain, 200, (struct site_answer){ .status = 200 }, 1);
	const struct site_facts hung =
		answering(&plain, 200, (struct site_answer){ .status = 0 }, 30);
	const struct site_facts restarted =
		answering(&plain, 200, (struct site_answer){ .status = 0 }, 5);
	const struct visit_report polls = { .unanswered = 9 };
	const struct visit_report scans = { .answers = 9, .errors = 9, .doubtful = 9 };
	const struct visit_report errors = { .answers = 9, .errors = 9 };
	EQ_STR(after_a_minute_of(polls, &well), "answers");
	EQ_STR(after_a_minute_of(polls, NULL), "runs");
	EQ_STR(after_a_minute_of(polls, &hung), "visitors");
	EQ_STR(after_a_minute_of(polls, &restarted), "starting");
	EQ_STR(after_a_minute_of(scans, &well), "answers");
	EQ_STR(after_a_minute_of(scans, &restarted), "starting");
	EQ_STR(after_a_minute_of(scans, &hung), "visitors");
	EQ_STR(after_a_minute_of(scans, NULL), "visitors");
	EQ_STR(after_a_minute_of(errors, &well), "visitors");
	const struct visit_report with_files = {
		.answers = 90, .errors = 9, .pages = 9, .failed_pages = 9
	};
	EQ_STR(after_a_minute_of(with_files, &well), "visitors");
}

TEST(verdict, no_sequence_of_answers_makes_an_error_a_success_or_the_usual)
{
	static const int statuses[] = { 0, 200, 401, 500, 503 };
	enum { KINDS = ARRAY_LEN(statuses), LENGTH = 5, SEQUENCES = 5 * 5 * 5 * 5 * 5 };
	for (int sequence = 0; sequence < SEQUENCES; sequence++) {
		struct site_facts s = { .site = &plain, .starts_by_us = DEADLINE_US };
		bool has_worked = false;
		for (int n = 1, rest = sequence; n <= LENGTH; n++, rest /= KINDS) {
			const struct site_answer a = { .status = statuses[rest % KINDS] };
			const bool is_good = a.status == 200 || a.status == 401;
			const struct verdict_facts f = running(&s);
			verdict_note_answer(&s, &a, n * MINUTE, n * MINUTE);
			s.usual = verdict_learn(&s);
			has_worked |= is_good;
			EQ_INT(verdict_of(&f).state == SERVICE_WORKING, is_good);
			EQ_INT(s.usual > 0 && s.usual < 500, has_worked);
		}
	}
}

TEST(verdict, sites_are_asked_by_their_first_name_and_only_within_themselves)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *app = NULL;
	EQ_INT(json_parse_in(
		       &a,
		       STR("{\"container\":{\"portMappings\":[{\"containerPort\":443},"
			   "{\"containerPort\":80},{\"containerPort\":22}]},\"labels\":{"
			   "\"HAPROXY_0_VHOST\":\"tls.test\",\"HAPROXY_0_BACKEND_TLS\":\"true\","
			   "\"HAPROXY_1_VHOST\":\"*.a.test,b.test\",\"HAPROXY_1_PATH\":\"/api\","
			   "\"DCOS_PROBE_PATH\":\"/a b\\r\\n#c\"}}"),
		       &app, NULL),
	       0);
	const struct probed_sites sites = sites_read(&a, app);
	const struct probed_site *api = &sites.rows[1];
	EQ_INT(sites.count, 2);
	TRUE(sites.rows[0].has_tls);
	EQ_STR(sites.rows[0].url, "http://tls.test/a%20b%0D%0A");
	EQ_STR(api->url, "http://www.a.test/api");
	EQ_STR(sites_follow(&a, api, api->url, STR("api/login?x")),
	       "http://www.a.test/api/login?x");
	EQ_STR(sites_follow(&a, api, api->url, STR("https://B.test/api")), "http://B.test/api");
	FALSE(sites_follow(&a, api, api->url, STR("https://other.test/api")));
	FALSE(sites_follow(&a, api, api->url, STR("https://b.test:9000/api")));
	FALSE(sites_follow(&a, api, api->url, STR("/login")));
	FALSE(sites_follow(&a, api, api->url, STR("")));
}

TEST(verdict, a_published_port_is_a_site_only_while_it_takes_the_probes_requests)
{
	const struct site_facts mute = answering(&guess, 0, (struct site_answer){ 0 }, 1);
	const struct site_facts picky =
		answering(&guess, 0, (struct site_answer){ .status = 400 }, 1);
	const struct site_facts hardened =
		answering(&guess, 200, (struct site_answer){ .status = 400 }, 1);
	const struct site_facts hanging = answering(&guess, 200, (struct site_answer){ 0 }, 1);
	FALSE(verdict_is_site(&mute));
	FALSE(verdict_is_site(&picky));
	TRUE(verdict_is_site(&hanging));
	EQ_INT(verdict_learn(&hardened), 0);
}
