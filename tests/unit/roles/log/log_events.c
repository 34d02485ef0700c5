/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "tests/lib/test.h"

#include <math.h>

#include "roles/log/logs/events.h"
#include "roles/log/metrics/shortage.h"

#define TIME "2026-12-24T17:47:33.170Z "

/* "" when the line is no event. */
static const char *event_of(const char *line)
{
	static char text[256];
	AUTO_BUF struct buf out = BUF_INIT;
	bool read = event_read(str_of(line), &out);
	EQ_INT(read, out.len > 0);
	(void)snprintf(text, sizeof(text), "%s", buf_cstr(&out));
	return text;
}

TEST(log_events, lines_of_components_become_sentences)
{
	static const char *const rows[][2] = {
		{ "INFO  master: task launched task=web.1 agent=S0 host=10.0.0.1", "web.1 is launched on 10.0.0.1" },
		{ "INFO  agent: task launched task=web.1 framework=F container=c", "" },
		{ "INFO  agent: task state task=web.1 state=TASK_STARTING", "" },
		{ "INFO  agent: task state task=web.1 state=TASK_RUNNING", "web.1 runs" },
		{ "INFO  executor: task state task=web.1 state=TASK_RUNNING", "" },
		{ "INFO  agent: task state task=web.1 state=TASK_RUNNING message=GET / answered 500 healthy=false",
		  "web.1 runs, unhealthy: GET / answered 500" },
		{ "INFO  agent: task state task=web.1 state=TASK_FAILED message=Command exited with status 3", "web.1 failed: Command exited with status 3" },
		{ "INFO  agent: task state task=web.1 state=TASK_FAILED message=Executor terminated while the agent was down",
		  "web.1 failed: it ended while its server was off, or its agent was stopped" },
		{ "INFO  master: task ended task=web.1 state=TASK_FAILED message=\"Command exited with status 3\"", "" },
		{ "INFO  master: task ended task=web.1 state=TASK_UNREACHABLE message=\"\"", "web.1 is unreachable" },
		{ "INFO  master: deployment started id=d1 apps=1 steps=2", "deployment d1 begins" },
		{ "INFO  master: deployment started id=d1 of=\"/web, /db\" apps=1 steps=2", "deployment d1 begins and changes /web, /db" },
		{ "INFO  master: deployment done id=d1 of=\"/web\"", "deployment d1 of /web is done" },
		{ "INFO  master: run of a job ended job=j run=r outcome=failed reason=\"status x=1 and more\"", "run r of job j ended: failed, status x=1 and more" },
		{ "INFO  master: view subscribed node=a1 role=dns all=0", "" },
		{ "WARN  agent: no leading master yet reason=none", "agent: no leading master yet reason=none" },
		{ "WARN  log: disk is nearly full of=/var/lib/dcos percent=91", "the disk of /var/lib/dcos is 91 % full" },
		{ "ERROR master: it broke ", "master: it broke" },
		{ "WARN  executor: task is unhealthy task=web.1 reason=none", "" },
		{ "INFO  master: task launched", "" },
		{ "INFO", "" },
		{ "", "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_FREE char *line = xasprintf(TIME "%s", rows[i][0]);
		EQ_STR(event_of(line), rows[i][1]);
	}
	EQ_STR(event_of("Traceback (most recent call last):"), "");
	EQ_STR(event_of(""), "");
}

TEST(log_events, a_line_is_about_apps_by_their_id_and_their_tasks)
{
	static const struct { const char *line, *subject; bool about; } rows[] = {
		{ "task=shop_web.1b7b host=10.0.0.1", "/shop/web", true },
		{ "task=shop_web.1b7b host=10.0.0.1", "shop/web", true },
		{ "task=shop_web.1b7b host=10.0.0.1", "/shop", true },
		{ "task=shop_web.1b7b host=10.0.0.1", "shop_web.1b7b", true },
		{ "task=shop_web2.1b7b", "/shop/web", false },
		{ "task=eshop_web.1b7b", "/shop/web", false },
		{ "task=eshop_web.1b7b task=shop_web.2", "/shop/web", true },
		{ "task=shop_web.1b7b", "/web", false },
		{ "app=/shop/web", "web", false },
		{ "app=/shop/web", "shop", true },
		{ "of=/db,/shop/web steps=1", "shop/web", true },
		{ "job=talk run=2026", "talk", true },
		{ "task=nightly_backup_2026.1b7b", "nightly.backup", true },
		{ "task=nightly_backups_2026.1b7b", "nightly.backup", false },
		{ "ip=10.0.0.11 node=a1", "10.0.0.1", false },
		{ "ip=10.0.0.11 node=a1", "10.0.0.1,a1", true },
		{ "ip=10.0.0.1", "x,10.0.0.1", true },
		{ "anything", "", true },
		{ "anything", ",", false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (event_is_about(str_of(rows[i].line), str_of(rows[i].subject)) != rows[i].about)
			FAIL("%s in %s", rows[i].subject, rows[i].line);
}

TEST(log_events, a_shortage_is_reported_once_after_three_samples)
{
	static const struct { double percent; bool reports; } samples[] = {
		{ 50, false }, { 90, false }, { 95, false }, { 89, false }, { 90, false }, { 99, false }, { 91, true }, { 99, false }, { 99, false },
		{ 99, false }, { 86, false }, { 86, false }, { 86, false }, { 84, false }, { NAN, false }, { 84, false }, { 10, false }, { 84, true },
		{ 84, false }, { NAN, false },
	};
	struct shortage s = { 0 };
	for (size_t i = 0; i < ARRAY_LEN(samples); i++)
		EQ_INT(shortage_sample(&s, SHORT_OF_DISK, "/", samples[i].percent, NULL), samples[i].reports);
}

TEST(log_events, a_project_has_its_backups_builds_runs_and_takeovers)
{
	static const char *const rows[][3] = {
		{ TIME "INFO  master: backup of a volume begins volume=/a/shop/db", "backup", "a backup of /a/shop/db begins" },
		{ TIME "INFO  master: build changed its state project=/a/shop number=2 state=failed", "build", "build 2 of /a/shop: failed" },
		{ TIME "INFO  master: run of a job begins job=a.shop.mail run=7 scheduled=yes", "run", "run 7 of job a.shop.mail begins" },
		{ TIME "INFO  master: volume taken over volume=/a/shop/db reason=node-lost epoch=7 from=s3 to=s1 lsn=none", "takeover",
		  "s1 has taken over /a/shop/db from s3: node-lost" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct str line = str_of(rows[i][0]);
		const struct event_owner owner = event_owner_of(line);
		EQ_STR(event_kind(line), rows[i][1]);
		EQ_STR(event_of(rows[i][0]), rows[i][2]);
		EQ_INT(event_is_about(line, STR("/a/shop")), true);
		EQ_INT(event_is_about(line, STR("/a/sho")), false);
		EQ_INT(str_starts(owner.ids, STR("/a/shop")) || str_eq_c(owner.job, "a.shop.mail"), true);
	}
}
