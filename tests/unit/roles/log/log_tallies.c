/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/time.h"
#include "roles/cli/compose/periods.h"
#include "roles/log/metrics/recorder.h"
#include "roles/log/metrics/tally_file.h"
#include "tests/lib/test.h"

#define NOW      1800000000LL /* a whole hour */
#define HOUR_SEC 3600LL
#define DAY_SEC  86400LL

static struct arena arena = ARENA_INIT;

static struct app_tally request(int64_t at_sec, const char *target, int64_t wait_us)
{
	struct app_tally t = { .first_sec = (uint32_t)at_sec };
	tally_count_request(&t, STR("GET"), str_of(target), false, wait_us);
	return t;
}

static const char *file(void)
{
	return arena_printf(&arena, "%s/shop_web", test_dir());
}

static void store(struct app_tally t)
{
	EQ_INT(tally_file_add(file(), &t, &(struct err){ 0 }), 0);
}

static struct app_tally stored(int64_t from_sec, int64_t born_sec)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct tally_window win = tally_file_window(from_sec, INT64_MAX, 360, NOW);
	struct jw w = jw_start(&text);
	struct app_tally all = { 0 }, one;
	yyjson_val *rows, *row;
	size_t i, n;
	win.born_sec = born_sec;
	jw_arr(&w, NULL);
	tally_file_read(file(), "/shop/web", &win, &w);
	jw_end(&w);
	EQ_INT(json_parse_in(&arena, buf_view(&text), &rows, NULL), 0);
	yyjson_arr_foreach(rows, i, n, row) {
		EQ_STR(tally_read(row, &one), "/shop/web");
		tally_merge(&all, &one);
	}
	return all;
}

TEST(tallies, paths_lose_queries_ids_and_tokens)
{
	static const char *const rows[][2] = {
		{ "/", "GET /" },
		{ "/api/v2/orders/7/?key=secret", "GET /api/v2/orders/:id/" },
		{ "/oauth2/getUser", "GET /oauth2/getUser" },
		{ "/u/0b1c9a52-5d0e-4c59-8e0f-6f1f3c7a9d11", "GET /u/:id" },
		{ "/wp-comments-post.php", "GET /wp-comments-post.php" },
		{ "/reset/xKqPzuRa", "GET /reset/:id" },
		{ "/to/a@example.com/x;sid=abc/\033[2J", "GET /to/:id/:id/:id" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct app_tally t = request(NOW, rows[i][0], 0);
		EQ_STR(t.paths[0].name, rows[i][1]);
	}
}

TEST(tallies, a_scanner_does_not_displace_a_slow_path)
{
	struct app_tally t = request(NOW, "/report", SEC);
	for (int i = 0; i < 17576; i++) {
		const char path[] = { '/', (char)('a' + i % 26), (char)('a' + i / 26 % 26),
				      (char)('a' + i / 676), 0 };
		tally_count_request(&t, STR("GET"), str_of(path), false, i);
	}
	EQ_STR(t.paths[0].name, "GET /report");
	EQ_INT(t.figures.of[FIGURE_REQUESTS], 17577);
}

TEST(tallies, percentiles_are_within_a_tenth)
{
	for (int64_t unit_us = 100; unit_us < 600 * MSEC; unit_us += unit_us / 7) {
		struct app_tally t = { 0 };
		for (int i = 1; i <= 100; i++)
			tally_count_request(&t, STR("GET"), STR("/"), false, i * unit_us);
		NEAR(tally_percentile_ms(&t.figures, 0.50) * MSEC / (double)unit_us, 50, 5);
		NEAR(tally_percentile_ms(&t.figures, 0.95) * MSEC / (double)unit_us, 95, 9.5);
	}
}

TEST(tallies, a_file_of_bounded_size_keeps_the_last_month_with_its_peak)
{
	struct stat st;
	for (int64_t at = NOW - 70 * DAY_SEC; at < NOW; at += HOUR_SEC) {
		struct app_tally t = request(at, "/", MSEC);
		t.figures.of[FIGURE_MEMORY_PEAK] = at == NOW - 29 * DAY_SEC ? 232 : 90;
		store(t);
	}
	const struct app_tally month = stored(NOW - 30 * DAY_SEC, 0),
			       day = stored(NOW - DAY_SEC, 0);
	EQ_INT(month.figures.of[FIGURE_REQUESTS], 720);
	EQ_INT(month.paths[0].requests, 720);
	EQ_INT(month.figures.of[FIGURE_MEMORY_PEAK], 232);
	EQ_INT(day.figures.of[FIGURE_REQUESTS], 24);
	EQ_INT(day.figures.of[FIGURE_MEMORY_PEAK], 90);
	EQ_INT(stat(file(), &st), 0);
	TRUE(st.st_size < 2000000);
}

TEST(tallies, a_row_that_an_earlier_project_has_touched_is_left_out)
{
	store(request(NOW - HOUR_SEC - 30, "/old", MSEC));
	store(request(NOW - HOUR_SEC - 10, "/shared", MSEC));
	store(request(NOW - 10, "/new", MSEC));
	const struct app_tally t = stored(NOW - DAY_SEC, NOW - HOUR_SEC - 20);
	EQ_INT(t.figures.of[FIGURE_REQUESTS], 1);
	EQ_STR(t.paths[0].name, "GET /new");
	EQ_STR(t.paths[1].name, "");
}

TEST(tallies, a_period_goes_on_after_a_pause_only_with_the_same_trouble)
{
	static const char text[] = "{\"step\":60,\"services\":{\"/shop/web\":{\"points\":["
				   "{\"time\":0,\"requests\":100,\"errors\":1,\"p95\":20},"
				   "{\"time\":60,\"requests\":100,\"p95\":400},"
				   "{\"time\":120,\"requests\":100,\"p95\":20},"
				   "{\"time\":180,\"requests\":100,\"p95\":400},"
				   "{\"time\":240,\"requests\":100,\"errors\":9,\"p95\":20},"
				   "{\"time\":300,\"requests\":100,\"p95\":150},"
				   "{\"time\":360,\"oomKills\":1},"
				   "{\"time\":900,\"oomKills\":1}]}}}";
	yyjson_val *history;
	EQ_INT(json_parse_in(&arena, str_of(text), &history, NULL), 0);
	struct periods all = periods_find(&arena, history);
	EQ_INT(all.count, 3);
	EQ_INT(all.rows[0].from_sec, 60);
	EQ_INT(all.rows[0].until_sec, 300);
	EQ_INT(all.rows[0].troubles, PERIOD_SLOW | PERIOD_FAILING);
	EQ_INT(all.rows[1].troubles, PERIOD_OOM);

	all.rows[0].harm *= 10; /* 21 requests weigh less than a kill, and 210 more */
	periods_keep_worst(&all, 2);
	EQ_INT(all.count, 2);
	EQ_INT(all.rows[0].from_sec, 60);
	EQ_INT(all.rows[1].from_sec, 900);
}

static struct work *submitted;

static void note_work(struct loop_virtual *v UNUSED, struct work *w)
{
	submitted = w;
}

static void record_request(struct loop *l, struct recorder *r)
{
	const struct app_tally t = request(NOW - 10, "/", MSEC);
	recorder_add_tally(r, file(), &t);
	loop_virtual_turn(l);
	loop_virtual_work_run(submitted);
	loop_virtual_work_done(MOVE(submitted));
	EQ_INT(submitted == NULL, true);
}

TEST(tallies, what_cannot_be_written_is_counted_once_when_the_disk_works_again)
{
	struct loop_virtual v = { .unix_us = NOW * SEC, .work = note_work };
	struct loop *l = loop_new_virtual(&v, 1);
	struct recorder *r = recorder_new(l);
	EQ_INT(mkdir(file(), 0700), 0); /* so the file cannot be opened */
	record_request(l, r);
	record_request(l, r);
	EQ_INT(recorder_take_trouble(r).err.code != 0, true);
	EQ_INT(rmdir(file()), 0);
	record_request(l, r);
	record_request(l, r);
	EQ_INT(recorder_take_trouble(r).err.code, 0);
	EQ_INT(stored(NOW - HOUR_SEC, 0).figures.of[FIGURE_REQUESTS], 4);
	recorder_free(r);
	loop_free(l);
}
