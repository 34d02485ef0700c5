/* SPDX-License-Identifier: Apache-2.0 */
/* From conditions to messages, on a clock that the test moves. */
#include "roles/master/alerts/calm.h"
#include "roles/master/alerts/message.h"
#include "tests/lib/test.h"

static struct arena arena = ARENA_INIT;
static struct alert_receiver receiver;
static struct alert_ledger ledger;
static struct problem_list list = { .unix_us = DAY };
static const struct alert_silence *silences;
static const struct calm_takeover *takeovers;
static bool receiver_down;
static int messages;
static const char *last;

static void receive_at(const char *json)
{
	EQ_INT(receiver_read(&arena, str_of(json), &receiver, NULL), 0);
}

static void deliver(void)
{
	struct alert_message m;
	message_init(&m, &receiver, &ledger, (struct alert_sender){ "prod", list.unix_us });
	last = arena_str(&arena, buf_view(&m.body));
	message_fini(&m);
	ledger_delivered(&ledger);
	messages++;
}

/* Lets time pass while `find` adds problems; NULL: there are none. */
static void pass(int seconds, void (*find)(void))
{
	if (!receiver.host)
		receive_at("{\"url\": \"https://ntfy.example/topic\"}");
	for (; seconds > 0; seconds -= 2) {
		struct problem_list previous = list;
		problems_init(&list, previous.unix_us + 2 * SEC);
		if (find)
			find();
		problems_settle(&list, &previous);
		problems_fini(&previous);
		struct problem_list calm;
		calm_list(&calm, &(struct calm_facts){ &list, takeovers, silences }, &receiver,
			  &ledger);
		ledger_update(&ledger, &receiver, receiver.is_calm ? &calm : &list, silences);
		problems_fini(&calm);
		if (ledger_has_news(&ledger) && !receiver_down)
			deliver();
	}
}

static void web_down(void)
{
	problems_add(&list, PROBLEM_APP_DOWN, "/shop/web", "```<!channel>\r\nBcc: x\x1b[2J");
}

static void web_crashes(void)
{
	problems_add(&list, PROBLEM_APP_CRASHING, "/shop/web", "status 1");
}

static void node_lost(void)
{
	problems_add(&list, PROBLEM_NODE_LOST, "n1", "no answer")->node = "n1";
}

static void node_lost_with_apps(void)
{
	node_lost();
	for (int i = 0; i < 50; i++)
		problems_add(&list, PROBLEM_APP_DEGRADED, arena_printf(&list.arena, "/app%d", i),
			     "1 of 2")
			->node = "n1";
}

static void node_reboots(void)
{
	node_lost_with_apps();
	problems_add(&list, PROBLEM_APP_UNPLACED, "/one-per-node", "2 of 3")->lacks_room = true;
	problems_excuse_node(&list, "n1");
}

static void standby_missing(void)
{
	problems_add(&list, PROBLEM_STANDBY_BEHIND, "/shop/data", "none")->breaks_promise = true;
}

TEST(alerts, a_broken_promise_is_listed_at_once_but_sent_only_if_it_lasts)
{
	pass(2, standby_missing);
	EQ_INT(list.count, 1);
	pass(36, standby_missing);
	EQ_INT(messages, 0);
	pass(6, standby_missing);
	EQ_INT(messages, 1);
}

TEST(alerts, an_app_has_the_problem_that_describes_it_best)
{
	static const struct {
		struct app_condition app;
		enum problem_code code;
	} rows[] = {
		{ { .wanted = 2, .ready = 2 }, PROBLEM_NONE },
		{ { .fails = true }, PROBLEM_NONE },
		{ { .wanted = 2, .ready = 1 }, PROBLEM_APP_DEGRADED },
		{ { .wanted = 2 }, PROBLEM_APP_DOWN },
		{ { .wanted = 2, .deploying = true }, PROBLEM_NONE },
		{ { .wanted = 2, .deploying = true, .fails = true }, PROBLEM_APP_DOWN },
		{ { .wanted = 2, .deploying = true, .unplaced = true }, PROBLEM_APP_UNPLACED },
		{ { 2, 0, .deploying = true, .stalled_us = HOUR }, PROBLEM_APP_DOWN },
		{ { 2, 2, .deploying = true, .stalled_us = HOUR }, PROBLEM_DEPLOYMENT_STUCK },
		{ { 2, 2, .fails = true }, PROBLEM_APP_CRASHING },
		{ { 2, 1, .fails = true, .out_of_memory = true }, PROBLEM_APP_OUT_OF_MEMORY },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_INT(problem_of_app(&rows[i].app), rows[i].code);
}

TEST(alerts, an_outage_is_one_message_within_20_seconds_and_one_at_its_end)
{
	pass(20, web_down);
	EQ_INT(messages, 1);
	pass(20, NULL);
	pass(600, web_down);
	EQ_INT(messages, 1);
	pass(600, NULL);
	EQ_INT(messages, 2);
	EQ_STR(last, "resolved: /shop/web app-down\n");
}

static void update_deployed(void)
{
	problems_add(&list, PROBLEM_UPDATE_DEPLOYED, "/shop", "it runs");
	problems_add(&list, PROBLEM_IN_MAINTENANCE, "/blog", "another notice");
}

static void update_failed(void)
{
	problems_add(&list, PROBLEM_UPDATE_FAILED, "/shop", "status 1");
}

TEST(alerts, each_automatic_update_is_told_once_and_a_success_has_no_end)
{
	for (int i = 1; i <= 3; i++) {
		pass(600, update_deployed);
		pass(60, NULL);
		EQ_INT(messages, i);
		TRUE(cstr_starts(last, "notice: /shop update-deployed\nit runs\n"));
		TRUE(!strstr(last, "/blog"));
	}
	pass(60, update_failed);
	pass(60, update_deployed);
	EQ_INT(messages, 6); /* the failure, its end, the success */
	HAS(last, "update-deployed");
	pass(60, update_failed);
	HAS(last, "warning: /shop update-failed");
}

TEST(alerts, a_receiver_of_critical_problems_hears_of_no_update)
{
	receive_at("{\"url\": \"https://ntfy.example/topic\", \"severity\": \"critical\"}");
	pass(60, update_deployed);
	EQ_INT(messages, 0);
}

TEST(alerts, flapping_sends_nothing)
{
	for (int i = 0; i < 20; i++) {
		pass(12, web_down);
		pass(4, NULL);
	}
	EQ_INT(messages, 0);
}

TEST(alerts, a_slow_crash_loop_stops_sending_until_it_is_over)
{
	for (int i = 0; i < 20; i++) {
		pass(20, web_down);
		pass(100, NULL);
	}
	EQ_INT(messages, 2 * ALERT_ENDS_MAX + 1);
	pass(300, NULL);
	EQ_STR(last, "resolved: /shop/web app-down\n");
}

TEST(alerts, a_second_outage_is_told_though_the_app_never_fully_recovered)
{
	pass(60, web_down);
	pass(600, web_crashes);
	pass(20, web_down);
	EQ_INT(messages, 2);
}

TEST(alerts, growing_worse_is_told_once)
{
	for (int i = 0; i < 5; i++) {
		pass(60, web_crashes);
		pass(60, web_down);
	}
	EQ_INT(messages, 2);
}

TEST(alerts, a_lost_node_with_50_apps_is_one_message)
{
	pass(6, node_lost);
	pass(120, node_lost_with_apps);
	EQ_INT(messages, 1);
	TRUE(cstr_starts(last, "critical: n1 node-lost\n"));
	HAS(last, "more; see `dcos status`");
}

TEST(alerts, planned_work_sends_nothing_until_it_is_forgotten)
{
	pass(600, node_reboots);
	pass(40, node_lost_with_apps);
	pass(60, NULL);
	EQ_INT(messages, 0);
	pass(3700, node_reboots);
	EQ_INT(messages, 1);
}

TEST(alerts, a_receiver_that_was_down_learns_what_it_missed_from_the_next_leader)
{
	AUTO_BUF struct buf stored = BUF_INIT;
	receiver_down = true;
	pass(60, web_down);
	pass(60, NULL);
	ledger_write(&ledger, &stored);
	ledger_fini(&ledger);
	ledger = (struct alert_ledger){ 0 };
	ledger_read(&ledger, buf_view(&stored));
	receiver_down = false;
	pass(60, NULL);
	EQ_INT(messages, 1);
	EQ_STR(last, "resolved: /shop/web app-down\n");
}

TEST(alerts, what_outlasts_a_silence_is_sent)
{
	silences = &(struct alert_silence){ "shop", list.unix_us + 100 * SEC, NULL };
	pass(90, web_down);
	EQ_INT(messages, 0);
	pass(20, web_down);
	EQ_INT(messages, 1);
}

TEST(alerts, a_group_has_its_apps_and_jobs_only)
{
	problems_init(&list, DAY);
	receive_at("{\"url\": \"http://h\", \"group\": \"shop/\"}");
	TRUE(receiver_wants(&receiver, problems_add(&list, PROBLEM_APP_DOWN, "/shop/a/b", "-")));
	TRUE(receiver_wants(&receiver, problems_add(&list, PROBLEM_JOB_FAILED, "shop.a", "-")));
	FALSE(receiver_wants(&receiver, problems_add(&list, PROBLEM_APP_DOWN, "/shop2/a", "-")));
	FALSE(receiver_wants(&receiver, problems_add(&list, PROBLEM_APP_DOWN, "/shop.a", "-")));
	FALSE(receiver_wants(&receiver, problems_add(&list, PROBLEM_NODE_LOST, "shop", "-")));
}

TEST(alerts, what_a_task_wrote_stays_text_in_a_chat)
{
	receive_at("{\"url\": \"https://chat.example/hook\", \"format\": \"slack\"}");
	pass(20, web_down);
	EQ_STR(last,
	       "{\"text\":\"```\\n[prod] critical: /shop/web app-down\\n"
	       "'''&lt;!channel&gt;  Bcc: x [2J\\n-&gt; run 'dcos explain /shop/web'\\n```\"}");
}

TEST(alerts, teams_gets_a_card_without_markdown_and_the_members_of_json)
{
	receive_at("{\"url\": \"https://a.environment.api.powerplatform.com:443/workflows/1\"}");
	pass(20, web_down);
	TRUE(cstr_starts(
		last, "{\"type\":\"message\",\"attachments\":[{\"contentType\":"
		      "\"application/vnd.microsoft.card.adaptive\",\"content\":{\"type\":"
		      "\"AdaptiveCard\",\"version\":\"1.2\",\"body\":[{\"type\":\"RichTextBlock\","
		      "\"inlines\":[{\"type\":\"TextRun\",\"text\":"
		      "\"[prod] critical: /shop/web app-down\"}]},"));
	TRUE(strstr(last, "}}],\"cluster\":\"prod\",\"title\":") != NULL);
}

TEST(alerts, a_wrong_receiver_is_refused_with_its_cause)
{
	static const char *const rows[][2] = {
		{ "{\"url\": \"example.com/hook\"}", "not a URL" },
		{ "{\"url\": \"ftp://h\"}", "begin it with" },
		{ "{\"url\": \"http://h\", \"grop\": \"/a\"}", "grop" },
		{ "{\"url\": \"http://h\", \"format\": \"email\"}", "does not fit" },
		{ "{\"url\": \"http://h\", \"headers\": [\"A: b\\r\\nC: d\"]}", "one line" },
		{ "{\"url\": \"smtp://h\"}", "--to" },
		{ "{\"url\": \"smtp://h\", \"to\": \"a@b\\r\\nDATA\"}", "not an e-mail address" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct err e = { 0 };
		EQ_INT(receiver_read(&arena, str_of(rows[i][0]), &receiver, &e), E_INVALID);
		HAS(e.text, rows[i][1]);
	}
}

TEST(alerts, alertmanager_keeps_the_milder_alert_while_it_is_worse)
{
	receive_at("{\"url\": \"http://a.example/api/v2/alerts\"}");
	pass(30, web_crashes);
	pass(30, web_down);
	TRUE(strstr(last, "app-down") != NULL);
	TRUE(strstr(last, "app-crashing") != NULL);
}

TEST(alerts, a_new_leader_ends_nothing_before_it_knows_the_cluster)
{
	pass(30, web_down);
	ledger.no_ends_until_us = list.unix_us + 45 * SEC;
	pass(40, NULL);
	EQ_INT(messages, 1);
	pass(10, NULL);
	EQ_INT(messages, 2);
}

/* ---- calm receivers ---- */

static void receive_calmly(void)
{
	receive_at("{\"url\": \"https://ntfy.example/topic\", \"calm\": true}");
}

static void power_cut(void)
{
	node_lost();
	problems_add(&list, PROBLEM_MAJORITY_AT_RISK, "n1", "two of three vote")->node = "n1";
	problems_add(&list, PROBLEM_STANDBY_BEHIND, "/shop/data", "there is none");
}

static void power_cut_with_site(void)
{
	power_cut();
	problems_add(&list, PROBLEM_APP_DOWN, "/shop/web", "no instance")->node = "n1";
}

static void site_fails(void)
{
	problems_add(&list, PROBLEM_SITE_ERRORS, "/shop/web", "500");
}

static void take_over(void)
{
	static struct calm_takeover one = { "/shop/uploads",      "n1", "n2",
					    "the last 9 seconds", 0,    NULL };
	one.unix_us = list.unix_us;
	takeovers = &one;
}

TEST(alerts, a_power_cut_that_heals_is_one_calm_warning_with_its_takeovers)
{
	receive_calmly();
	pass(10, power_cut_with_site);
	take_over();
	pass(30, power_cut_with_site);
	pass(600, power_cut);
	EQ_INT(messages, 1);
	HAS(last, "warning: n1 server-trouble\n"
		  "/shop/uploads was taken over by n2; lost: the last 9 seconds\n"
		  "majority-at-risk: two of three vote\n"
		  "node-lost: no answer\n"
		  "/shop/data standby-behind: there is none\n"
		  "-> check that the machine is up");
	pass(120, standby_missing);
	EQ_INT(messages, 3);
}

TEST(alerts, a_takeover_is_told_calmly_although_its_server_is_back)
{
	receive_calmly();
	pass(8, node_lost);
	take_over();
	pass(100, NULL);
	EQ_INT(messages, 1);
	HAS(last, "warning: n1 server-trouble\n/shop/uploads was taken over by n2");
	pass(100, NULL);
	EQ_STR(last, "resolved: n1 server-trouble\n");
}

TEST(alerts, a_site_that_stays_down_with_its_server_is_one_critical_message)
{
	receive_calmly();
	pass(56, power_cut_with_site);
	EQ_INT(messages, 0);
	pass(600, power_cut_with_site);
	EQ_INT(messages, 1);
	TRUE(cstr_starts(last, "critical: n1 server-outage\n/shop/web app-down: no instance\n"));
}

TEST(alerts, a_calm_warning_turns_critical_when_a_site_follows_its_server)
{
	receive_calmly();
	pass(100, power_cut);
	pass(64, power_cut_with_site);
	EQ_INT(messages, 2);
	TRUE(cstr_starts(last, "critical: n1 server-outage\n"));
}

static void power_cut_with_two_sites(void)
{
	power_cut_with_site();
	problems_add(&list, PROBLEM_APP_DOWN, "/blog/web", "no instance")->node = "n1";
}

TEST(alerts, an_open_calm_message_hides_no_later_outage_of_its_server)
{
	receive_calmly();
	pass(600, power_cut_with_site);
	pass(64, power_cut_with_two_sites);
	EQ_INT(messages, 2);
	TRUE(cstr_starts(last, "critical: n1 server-outage\n/blog/web app-down"));
}

static void lasting_warning(void)
{
	problems_add(&list, PROBLEM_STANDBY_BEHIND, "/other", "slow");
	problems_add(&list, PROBLEM_DISK_FILLING, "n1", "a tenth is free")->node = "n1";
}

static void power_cut_after_warning(void)
{
	lasting_warning();
	power_cut();
}

TEST(alerts, an_open_calm_message_hides_no_later_takeover)
{
	receive_calmly();
	pass(900, lasting_warning);
	const int before = messages;
	pass(10, power_cut_after_warning);
	take_over();
	pass(200, power_cut_after_warning);
	EQ_INT(messages, before + 1);
	HAS(last, "warning: n1 server-trouble\n/shop/uploads was taken over by n2");
	HAS(last, "node-lost");
}

static void disk_full(void)
{
	problems_add(&list, PROBLEM_DISK_FULL, "n1", "nothing is free");
}

TEST(alerts, the_calm_message_about_a_full_disk_lasts_as_long_as_that_disk_is_full)
{
	receive_calmly();
	pass(20, disk_full);
	take_over();
	pass(900, disk_full);
	EQ_INT(messages, 1);
	HAS(last, "/shop/uploads was taken over by n2");
}

TEST(alerts, a_calm_receiver_hears_only_of_outages_that_last)
{
	receive_calmly();
	pass(50, web_down);
	pass(60, NULL);
	EQ_INT(messages, 0);
	pass(64, web_down);
	TRUE(cstr_starts(last, "critical: /shop/web app-down\n"));
}

TEST(alerts, a_site_that_keeps_failing_is_critical_for_a_calm_receiver)
{
	receive_at("{\"url\": \"https://ntfy.example/t\", \"calm\": true, \"severity\": "
		   "\"critical\"}");
	pass(76, site_fails);
	EQ_INT(messages, 1);
	TRUE(cstr_starts(last, "critical: /shop/web site-down\n"));
}

TEST(alerts, planned_work_and_silences_stay_silent_for_a_calm_receiver)
{
	static const struct alert_silence shop = { "/shop", 2 * DAY, NULL };
	receive_calmly();
	pass(600, node_reboots);
	EQ_INT(messages, 0);
	pass(120, NULL);
	silences = &shop;
	pass(600, power_cut_with_site);
	EQ_INT(messages, 1);
	TRUE(cstr_starts(last, "warning: n1 server-trouble\n"));
}

TEST(alerts, a_calm_message_about_many_apps_fits_into_a_chat)
{
	receive_calmly();
	pass(70, node_lost_with_apps);
	EQ_INT(messages, 1);
	HAS(last, "node-lost: no answer\n/app0 app-degraded");
	HAS(last, "\nand more\n");
}

TEST(alerts, a_new_leader_does_not_repeat_a_calm_message)
{
	AUTO_BUF struct buf stored = BUF_INIT;
	receive_calmly();
	pass(70, power_cut);
	ledger_write(&ledger, &stored);
	ledger_fini(&ledger);
	ledger = (struct alert_ledger){ 0 };
	ledger_read(&ledger, buf_view(&stored));
	pass(200, power_cut);
	EQ_INT(messages, 1);
}
