/* SPDX-License-Identifier: Apache-2.0 */
/* Which old sandboxes go, and when. */
#include <sys/stat.h>
#include <sys/time.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/agent/agent.h"
#include "roles/agent/gc.h"
#include "roles/agent/old_logs.h"
#include "tests/lib/test.h"

static struct agent a;

static void on_over(struct loop_timer *t UNUSED) { loop_stop(a.node.loop); }

/* Let the collector work until it has removed something, and a little longer. */
static void settle(void)
{
	struct loop_timer over = { 0 };
	for (bool removed = false; !removed;) {
		removed = a.metrics.gc_succeeded > 0;
		loop_timer_start(a.node.loop, &over, 100 * MSEC, on_over);
		loop_run(a.node.loop);
	}
	loop_timer_stop(&over);
}

static void setup(int64_t delay_us, int64_t per_framework)
{
	a.node.loop = loop_new();
	a.config = (struct agent_config){ .work_dir = (char *)test_dir(), .gc_delay_us = delay_us, .disk_watch_us = SEC,
					  .gc_sandboxes = per_framework, .gc_headroom = -100 };      /* however full the disk is */
	a.gc = gc_start(&a);
}

static char *sandbox(const char *framework, int number, int64_t age_secs)
{
	struct err e = { 0 };
	char *path = xasprintf("%s/slaves/S/frameworks/%s/executors/E%d/runs/R", test_dir(), framework, number);
	struct timeval then[2] = { { .tv_sec = time_unix_us() / SEC - age_secs }, { .tv_sec = time_unix_us() / SEC - age_secs } };
	EQ_INT(node_mkdirs(path, 0755, &e), 0);
	EQ_INT(utimes(path, then), 0);
	return path;
}

static bool there(const char *path)
{
	struct stat st;
	return lstat(path, &st) == 0;
}

TEST(agent_gc, what_was_given_up_long_ago_goes_and_its_empty_parents)
{
	setup(HOUR / 101, 0);                    /* the headroom makes an hour of it */
	AUTO_FREE char *old = sandbox("F", 1, 2 * 3600);
	AUTO_FREE char *young = sandbox("F", 2, 1800);
	gc_old(a.gc, old);
	gc_old(a.gc, young);
	settle();
	FALSE(there(old));
	TRUE(there(young));
	old[strlen(old) - strlen("/E1/runs/R")] = '\0';
	AUTO_FREE char *executor = xasprintf("%s/E1", old);
	FALSE(there(executor));
	TRUE(there(old));
	EQ_INT(a.metrics.gc_succeeded, 1);
	EQ_INT(a.metrics.gc_pending, 1);
}

TEST(agent_gc, a_framework_keeps_its_newest_sandboxes_and_nobody_elses_go_for_it)
{
	setup(52 * WEEK, 2);
	AUTO_FREE char *other = sandbox("G", 0, 9000);
	AUTO_FREE char *oldest = sandbox("F", 1, 3000);
	AUTO_FREE char *newer = sandbox("F", 2, 2000);
	AUTO_FREE char *newest = sandbox("F", 3, 1000);
	gc_old(a.gc, other);
	gc_old(a.gc, newest);
	gc_old(a.gc, oldest);
	gc_old(a.gc, newer);
	settle();
	FALSE(there(oldest));
	TRUE(there(newer));
	TRUE(there(newest));
	TRUE(there(other));
}

static char *sandbox_with_log(int number, int64_t age_secs)
{
	char *path = sandbox("F", number, 0);
	AUTO_FREE char *log = xasprintf("%s/stderr.1", path), *other = xasprintf("%s/stdout.db", path);
	const struct timeval then = { .tv_sec = time_unix_us() / SEC - age_secs };
	EQ_INT(file_write_text(log, 0644, "an error\n", NULL), 0);
	EQ_INT(file_write_text(other, 0644, "no log", NULL), 0);
	EQ_INT(utimes(path, (struct timeval[]){ then, then }), 0);
	return path;
}

static bool is_kept(int number, const char *file)
{
	AUTO_FREE char *path = xasprintf("%s/old-logs/slaves/S/frameworks/F/executors/E%d/runs/R/%s",
					 test_dir(), number, file);
	return there(path);
}

TEST(agent_gc, logs_outlast_their_sandbox_until_they_expire)
{
	setup(HOUR / 101, 0);
	a.config.old_logs_us = 14 * DAY;
	a.config.old_logs_bytes = GIB;
	AUTO_FREE char *expired = sandbox_with_log(1, 15 * DAY / SEC);
	AUTO_FREE char *recent = sandbox_with_log(2, 13 * DAY / SEC);
	gc_old(a.gc, expired);
	gc_old(a.gc, recent);
	while (a.metrics.gc_succeeded < 2)
		settle();
	FALSE(there(recent));
	FALSE(is_kept(1, ""));
	TRUE(is_kept(2, "stderr.1"));
	FALSE(is_kept(2, "stdout.db"));

	EQ_INT(old_logs_trim(test_dir(), time_unix_us() - 14 * DAY, GIB), 128 * KIB);
	EQ_INT(old_logs_trim(test_dir(), time_unix_us() - 12 * DAY, GIB), 0);
	FALSE(is_kept(2, "../.."));
}

TEST(agent_gc, old_logs_stay_within_their_size)
{
	setup(HOUR / 101, 0);
	a.config.old_logs_us = 14 * DAY;
	a.config.old_logs_bytes = 300 * KIB;
	for (int i = 1; i <= 4; i++) {
		AUTO_FREE char *path = sandbox_with_log(i, (9 - i) * DAY / SEC);
		gc_old(a.gc, path);
	}
	while (a.metrics.gc_succeeded < 4 || is_kept(2, ""))
		settle();
	FALSE(is_kept(1, ""));
	TRUE(is_kept(3, "stderr.1"));
	TRUE(is_kept(4, "stderr.1"));
}

TEST(agent_gc, a_crashing_service_displaces_only_its_own_logs)
{
	struct old_log logs[] = {
		{ .path = "crash 3", .owner = STR("web"), .ended_unix_us = 103, .bytes = 10 },
		{ .path = "crash 1", .owner = STR("web"), .ended_unix_us = 101, .bytes = 10 },
		{ .path = "last week", .owner = STR("db"), .ended_unix_us = 1, .bytes = 15 },
		{ .path = "crash 4", .owner = STR("web"), .ended_unix_us = 104, .bytes = 10 },
		{ .path = "crash 2", .owner = STR("web"), .ended_unix_us = 102, .bytes = 10 },
	};
	EQ_INT(old_logs_choose(logs, ARRAY_LEN(logs), 40), 3);
	EQ_STR(logs[0].path, "crash 4");
	EQ_STR(logs[1].path, "last week");
	EQ_STR(logs[2].path, "crash 3");
}

TEST(agent_gc, a_reserve_is_kept_on_a_disk_with_room)
{
	gc_reserve(test_dir());
	gc_reserve(test_dir());
	AUTO_FREE char *last = xasprintf("%s/reserve/63", test_dir());
	struct stat st;
	EQ_INT(lstat(last, &st), 0);
	TRUE(st.st_blocks * 512 >= 256 * 1024);
}

TEST(agent_gc, the_fuller_the_disk_of_bytes_or_inodes_the_sooner_sandboxes_go)
{
	const struct statvfs empty = { .f_blocks = 100, .f_bavail = 100, .f_files = 100, .f_favail = 100 };
	const struct statvfs half = { .f_blocks = 100, .f_bavail = 50, .f_files = 100, .f_favail = 100 };
	const struct statvfs no_inodes = { .f_blocks = 100, .f_bavail = 100, .f_files = 100, .f_favail = 5 };
	const struct statvfs counts_none = { .f_blocks = 100, .f_bavail = 50 };         /* as btrfs */
	NEAR((double)gc_age(&empty, 1000 * SEC, 0.1) / SEC, 900, 1e-3);
	NEAR((double)gc_age(&half, 1000 * SEC, 0.1) / SEC, 400, 1e-3);
	NEAR((double)gc_age(&no_inodes, 1000 * SEC, 0.1) / SEC, 0, 1e-3);
	NEAR((double)gc_age(&counts_none, 1000 * SEC, 0.1) / SEC, 400, 1e-3);
}
