/* SPDX-License-Identifier: Apache-2.0 */
/* Following rows of the view: each change once, in pieces, whatever happens to the log of changes. */
#include "store/view_rows.h"

#include <stdio.h>

#include "net/base/rnd.h"
#include "proto/cluster.pb.h"
#include "tests/lib/net.h"

#define KEYS 40

struct world {
	struct loop *loop;
	struct view *view;
	struct view_rows rows;
	struct map have;               /* key -> value, as handed over */
	size_t handed, settled;
	int64_t slow_us;               /* spent on each row */
	uint64_t term;
};

static void on_row(struct view_rows *r, int table, struct str key, struct str value)
{
	struct world *w = container_of(r, struct world, rows);
	int64_t until = time_now_us() + w->slow_us;
	EQ_INT(table, dcos_ViewTable_VIEW_NAME);
	free(value.p ? map_put(&w->have, key, str_dup(value)) : map_remove(&w->have, key));
	w->handed++;
	while (w->slow_us > 0 && time_now_us() < until)
		;
}

static void on_settled(struct view_rows *r) { container_of(r, struct world, rows)->settled++; }

static void world_open(struct world *w)
{
	static const int tables[] = { dcos_ViewTable_VIEW_NAME, 0 };
	*w = (struct world){ .loop = loop_new(), .term = 1 };
	EQ_INT(view_open(w->loop, test_dir(), &w->view, NULL), 0);
	TRUE(view_try_lock(w->view));
	view_new_term(w->view, w->term);
	EQ_INT(view_flush(w->view, NULL), 0);
	w->rows = (struct view_rows){ .loop = w->loop, .view = w->view, .tables = tables, .row = on_row, .settled = on_settled };
	view_rows_start(&w->rows, "test");
	UNTIL(w->loop, w->settled == 1);
}

static void world_close(struct world *w)
{
	view_rows_stop(&w->rows);
	view_close(w->view);
	loop_free(w->loop);
	map_each(&w->have, entry)
		free(entry->value);
	map_fini(&w->have);
}

static void put(struct world *w, const char *key, const char *value)
{
	if (value)
		view_put(w->view, dcos_ViewTable_VIEW_NAME, str_of(key), str_of(value));
	else
		view_del(w->view, dcos_ViewTable_VIEW_NAME, str_of(key));
	EQ_INT(view_flush(w->view, NULL), 0);
}

TEST(view_rows, a_change_is_handed_over_once)
{
	struct world w;
	world_open(&w);
	put(&w, "a", "1");
	UNTIL(w.loop, w.settled == 2);
	EQ_STR(map_find_c(&w.have, "a") ? str_of(map_find_c(&w.have, "a")) : STR(""), "1");
	view_put(w.view, dcos_ViewTable_VIEW_AGENT, STR("x"), STR("of another table"));
	put(&w, "a", "2");
	put(&w, "a", "1");
	UNTIL(w.loop, w.settled == 3);
	EQ_INT(w.handed, 1);                     /* it is what it was */
	put(&w, "a", NULL);
	UNTIL(w.loop, map_count(&w.have) == 0);
	world_close(&w);
}

static size_t turns;

static void on_turn(struct loop_hook *h) { turns += h != NULL; }

TEST(view_rows, many_changes_come_in_pieces)
{
	struct world w;
	struct loop_hook hook = { 0 };
	world_open(&w);
	w.slow_us = MSEC;
	for (int i = 0; i < 20; i++) {
		char key[16];
		(void)snprintf(key, sizeof(key), "%d", i);
		view_put(w.view, dcos_ViewTable_VIEW_NAME, str_of(key), STR("x"));
	}
	EQ_INT(view_flush(w.view, NULL), 0);
	loop_hook_add(w.loop, &hook, on_turn);
	UNTIL(w.loop, w.settled == 2);
	loop_hook_remove(&hook);
	EQ_INT(w.handed, 20);
	TRUE(turns >= 19);
	world_close(&w);
}

/* A new leader's view begins with the rows that it knows; those that are not put again are swept. */
static void new_term(struct world *w, struct rnd *rnd, char values[KEYS][8])
{
	view_new_term(w->view, ++w->term);
	for (size_t i = 0; i < KEYS; i++) {
		char key[16];
		(void)snprintf(key, sizeof(key), "k%zu", i);
		if (values[i][0] && rnd_below(rnd, 4) == 0)
			values[i][0] = '\0';
		else if (values[i][0])
			view_keep(w->view, dcos_ViewTable_VIEW_NAME, str_of(key));
	}
	view_sweep(w->view, dcos_ViewTable_VIEW_NAME);
	EQ_INT(view_flush(w->view, NULL), 0);
}

TEST(view_rows, whatever_happens_it_ends_with_the_rows_of_the_view)
{
	struct world w;
	struct rnd rnd;
	char values[KEYS][8] = { "" };
	rnd_seed(&rnd, test_seed());
	world_open(&w);
	for (size_t round = 0; round < test_rounds(300); round++) {
		for (uint64_t n = rnd_below(&rnd, 20); n > 0; n--) {
			size_t i = (size_t)rnd_below(&rnd, KEYS);
			char key[16];
			(void)snprintf(key, sizeof(key), "k%zu", i);
			(void)snprintf(values[i], sizeof(values[i]), "%s", rnd_below(&rnd, 3) ? "a" : rnd_below(&rnd, 2) ? "b" : "");
			put(&w, key, values[i][0] ? values[i] : NULL);
			if (rnd_below(&rnd, 10) == 0)
				new_term(&w, &rnd, values);
			w.slow_us = rnd_below(&rnd, 30) ? 0 : MSEC;
			if (rnd_below(&rnd, 4) == 0)
				net_turn(w.loop);
		}
		struct view_version now = view_version(w.view);
		UNTIL(w.loop, w.rows.told.seq == now.seq && w.rows.told.term == now.term);
		size_t there = 0;
		for (size_t i = 0; i < KEYS; i++) {
			char key[16];
			(void)snprintf(key, sizeof(key), "k%zu", i);
			const char *have = map_find_c(&w.have, key);
			EQ_STR(have ? have : "", values[i]);
			there += values[i][0] != '\0';
		}
		EQ_INT(map_count(&w.have), there);
	}
	world_close(&w);
}

static void on_over(struct view_wait *w) { (void)w; }

TEST(view_rows, who_waits_is_answered_when_all_is_handed_over)
{
	struct world w;
	struct view_wait wait = { .round = 0 };
	world_open(&w);
	w.slow_us = MSEC;
	for (int i = 0; i < 5; i++)
		put(&w, (const char[]){ (char)('a' + i), '\0' }, "x");
	view_wait_start(w.view, &wait, 10 * SEC, on_over);
	UNTIL(w.loop, w.settled == 2);
	EQ_INT(w.handed, 5);
	view_wait_cancel(&wait);
	world_close(&w);
}

TEST(view_rows, nothing_comes_after_the_stop)
{
	struct world w;
	world_open(&w);
	put(&w, "a", "x");
	view_rows_stop(&w.rows);
	net_turn(w.loop);
	EQ_INT(w.handed, 0);
	world_close(&w);
}
