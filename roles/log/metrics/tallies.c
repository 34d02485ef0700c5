/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/tallies.h"

#include <dirent.h>
#include <limits.h>

#include "net/base/time.h"
#include "roles/log/metrics/neighbours.h"
#include "roles/log/metrics/recorder.h"

#define POINTS_DEFAULT 360
#define POINTS_MAX     1440
#define LATE_SEC       300 /* an older report could overwrite a newer row */

static char *replaced(char *text, char from, char to)
{
	for (char *c = text; (c = strchr(c, from));)
		*c = to;
	return text;
}

void tallies_add(const struct logs *lg, const char *app, const struct app_tally *t)
{
	if (app[0] != '/' || !strchr(app + 1, '/') || strlen(app) > NAME_MAX)
		return;
	AUTO_FREE char *name = replaced(xstrdup(app + 1), '/', '_');
	AUTO_FREE char *path = node_path(&lg->node, TALLIES_DIR "/%s", name);
	recorder_add_tally(lg->recorder, path, t);
}

static void post_tallies(struct http_req *r)
{
	yyjson_val *rows = NULL, *row;
	struct err e = { 0 };
	size_t i, n;
	(void)json_parse_in(&r->arena, r->body, &rows, &e);
	yyjson_arr_foreach(rows, i, n, row) {
		struct app_tally t;
		const char *app = tally_read(row, &t);
		if (llabs(loop_unix_us(r->loop) / SEC - t.first_sec) <= LATE_SEC)
			tallies_add(r->arg, app, &t);
	}
	if (e.code != 0)
		http_reply_err(r, &e);
	else
		http_reply(r, 204, NULL, STR(""));
}

/* ---- reading ---- */

/* These functions leave *value as it is if the parameter is absent. */
static bool read_number(struct http_req *r, const char *name, int64_t *value)
{
	const struct str text = http_query(r, name);
	return text.len == 0 || (str_i64(text, value) && *value >= 0 && *value <= UINT32_MAX);
}

static bool read_time(struct http_req *r, const char *name, int64_t now_sec, int64_t *value)
{
	const struct str text = http_query(r, name);
	return text.len == 0 || time_parse_when(text, now_sec * SEC, value);
}

bool tallies_read_window(struct http_req *r, int64_t now_sec, struct tally_window *out)
{
	int64_t from_us = now_sec * SEC - HOUR, until_us = (now_sec + 1) * SEC;
	int64_t points = POINTS_DEFAULT, born_sec = 0;
	if (!read_time(r, "since", now_sec, &from_us) ||
	    !read_time(r, "until", now_sec, &until_us) || from_us >= until_us) {
		http_reply_message(r, 400,
				   "since and until must be times, or ages such as 12h, and since "
				   "must be the earlier");
		return false;
	}
	if (!read_number(r, "born", &born_sec) || !read_number(r, "points", &points) ||
	    points < 1 || points > POINTS_MAX) {
		http_reply_message(r, 400, "points must be a number from 1 to %d", POINTS_MAX);
		return false;
	}
	*out = tally_file_window(MAX(from_us / SEC, born_sec), until_us / SEC, points, now_sec);
	out->born_sec = born_sec;
	return true;
}

/* Owned by the worker, and freed by reading_on_done. */
struct tally_reading {
	struct work work;
	struct http_req *r;   /* NULL: the client has left */
	char *dir, *prefix;   /* "shop_" */
	char *containers_dir; /* NULL: no neighbour is wanted */
	int64_t now_sec;
	struct tally_window window;
	struct buf answer;
};

/* A group below the project's own is another project. */
static void reading_run(struct work *work)
{
	struct tally_reading *t = container_of(work, struct tally_reading, work);
	struct jw w = jw_start(&t->answer);
	DIR *d = opendir(t->dir);
	jw_arr(&w, NULL);
	for (struct dirent *entry; d && (entry = readdir(d));) {
		if (!cstr_starts(entry->d_name, t->prefix) ||
		    strchr(entry->d_name + strlen(t->prefix), '_'))
			continue;
		AUTO_FREE char *path = xasprintf("%s/%s", t->dir, entry->d_name);
		AUTO_FREE char *app = replaced(xasprintf("/%s", entry->d_name), '_', '/');
		tally_file_read(path, app, &t->window, &w);
	}
	if (t->containers_dir)
		neighbours_write_busiest(&w, t->containers_dir, t->prefix, &t->window, t->now_sec);
	jw_end(&w);
	if (d)
		(void)closedir(d);
}

static void reading_on_done(struct work *work)
{
	struct tally_reading *t = container_of(work, struct tally_reading, work);
	if (t->r) {
		t->r->gone = NULL;
		http_reply_json(t->r, 200, &t->answer);
	}
	buf_fini(&t->answer);
	free(t->dir);
	free(t->prefix);
	free(t->containers_dir);
	free(t);
}

static void reading_on_gone(struct http_req *r)
{
	struct tally_reading *t = r->user;
	t->r = NULL;
	if (work_cancel(&t->work))
		reading_on_done(&t->work);
}

/* With ?now=, all nodes choose the same steps. */
static void get_tallies(struct http_req *r)
{
	const struct logs *lg = r->arg;
	int64_t now_sec = loop_unix_us(r->loop) / SEC;
	struct tally_window window;
	if (!read_number(r, "now", &now_sec)) {
		http_reply_message(r, 400, "now must be a number of seconds since 1970");
		return;
	}
	if (!tallies_read_window(r, now_sec, &window))
		return;
	const struct str group = http_query(r, "group");
	struct tally_reading *t = xmalloc(sizeof(*t));
	*t = (struct tally_reading){
		.r = r,
		.dir = node_path(&lg->node, TALLIES_DIR),
		.prefix = replaced(xasprintf(STR_FMT "/", STR_ARG(group)), '/', '_'),
		.now_sec = now_sec,
		.window = window,
		.answer = BUF_INIT,
	};
	if (http_query_bool(r, "neighbours", false))
		t->containers_dir = node_path(&lg->node, "metrics/containers");
	r->user = t;
	r->gone = reading_on_gone;
	work_submit(r->loop, &t->work, reading_run, reading_on_done);
}

/* clang-format off */
const struct route tally_routes[] = {
	/* method path      handler       permission        body     help */
	{ GET,  TALLY_PATH, get_tallies,  "history:gather", 0,       "For nodes: this node's part of a project's history" },
	{ POST, TALLY_PATH, post_tallies, "traffic:report", 2 * MIB, "For this node's edges and agent: what services have done" },
	ROUTE_END,
};
/* clang-format on */
