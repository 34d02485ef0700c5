/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include <math.h>
#include <stdio.h>
#include <sys/stat.h>

#include "roles/log/metrics/series.h"

#define START 1800000000LL               /* a multiple of the steps */
#define DAY_SEC (24 * 3600LL)

static char path[512];
static const struct series_head head = { .cpus = 4, .memory = 100, .container = "c", .executor = "e" };

static void add(int64_t at_sec, double cpus)
{
	struct err e = { 0 };
	(void)snprintf(path, sizeof(path), "%s/series", test_dir());
	if (series_add(path, &head, &(struct series_sample){ (uint32_t)at_sec, { (float)cpus, 1, NAN, 0, 0 } }, &e) != 0)
		FAIL("%s", e.text);
}

static size_t get(int64_t from, int64_t until, int64_t step, int64_t now, struct series_sample **out)
{
	struct series_head h;
	struct err e = { 0 };
	size_t count = 0;
	*out = NULL;
	if (series_read(path, from, until, step, now, &h, out, &count, &e) != 0)
		FAIL("%s", e.text);
	EQ_STR(h.executor, "e");
	return count;
}

TEST(log_series, samples_come_back_in_order_and_as_averages)
{
	AUTO_FREE struct series_sample *s = NULL, *means = NULL;
	for (int i = 0; i < 12; i++)
		add(START + i * 10LL, i);
	EQ_INT(get(START, START + 1000, 10, START + 120, &s), 12);
	EQ_INT(s[0].at_sec, START);
	NEAR(s[11].used[USED_CPUS], 11, 0);
	TRUE(isnan(s[0].used[USED_DISK]));
	EQ_INT(get(START, START + 1000, 60, START + 120, &means), 2);
	EQ_INT(means[1].at_sec, START + 60);
	NEAR(means[0].used[USED_CPUS], 2.5, 0);
	NEAR(means[1].used[USED_CPUS], 8.5, 0);
}

/* A week in steps of a minute: the last two days are there in full, the days before as averages, and nothing twice. */
TEST(log_series, a_week_is_whole)
{
	AUTO_FREE struct series_sample *s = NULL;
	int64_t end = START + 7 * DAY_SEC;
	for (int64_t t = START; t < end; t += 60)
		add(t, (double)(t - START) / DAY_SEC);
	size_t count = get(START, end, 3600, end, &s);
	EQ_INT(count, 7 * 24);
	for (size_t i = 0; i < count; i++) {
		EQ_INT(s[i].at_sec, START + (int64_t)i * 3600);
		NEAR(s[i].used[USED_CPUS], ((double)i + 0.5) / 24, 0.001);
	}
}

/* A year and more: the oldest make room, and the file is as large as it was. */
TEST(log_series, the_file_never_grows_past_its_size)
{
	AUTO_FREE struct series_sample *s = NULL;
	struct stat st;
	int64_t now = START + 400 * DAY_SEC;
	for (int64_t t = START; t < now; t += 6 * 3600)
		add(t, 1);
	size_t count = get(0, now, DAY_SEC, now, &s);
	TRUE(count >= 364 && count <= 366);
	EQ_INT(stat(path, &st), 0);
	TRUE(st.st_size < 3 * MIB);
}

/* A clock that was ahead and goes back: what it wrote of the future stays out of answers. */
TEST(log_series, what_a_clock_ahead_wrote_does_not_show)
{
	AUTO_FREE struct series_sample *s = NULL;
	add(START, 1);
	add(START + 301 * DAY_SEC, 9);
	add(START + 10, 2);
	EQ_INT(get(START - 3600, START + 20, 10, START + 20, &s), 2);
	NEAR(s[1].used[USED_CPUS], 2, 0);
}

TEST(log_series, an_end_in_the_future_hides_no_samples)
{
	AUTO_FREE struct series_sample *s = NULL;
	add(START, 1);
	EQ_INT(get(START, START + 7 * DAY_SEC, 10, START + 20, &s), 1);
}

TEST(log_series, the_longest_unchanged_make_room)
{
	AUTO_FREE char *dir = xasprintf("%s/all", test_dir());
	(void)mkdir(dir, 0700);
	for (int i = 0; i < 3; i++) {
		AUTO_FREE char *file = xasprintf("%s/%d", dir, i);
		struct err e = { 0 };
		EQ_INT(series_add(file, &head, &(struct series_sample){ .at_sec = (uint32_t)START }, &e), 0);
		struct timespec times[2] = { { .tv_sec = 1000 - i }, { .tv_sec = 1000 - i } };
		EQ_INT(utimensat(-1, file, times, 0), 0);
	}
	EQ_INT(series_prune(dir, GIB), 0);
	EQ_INT(series_prune(dir, 20000), 2);
	AUTO_FREE char *newest = xasprintf("%s/0", dir);
	struct stat st;
	EQ_INT(stat(newest, &st), 0);
}
