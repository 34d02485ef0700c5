/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges all nodes' tallies of one project (roles/log/metrics/tallies.h). The leader asks for this
 * after it has checked the user's permissions; dist/docs/compose-api.md describes the answer.
 */
#include "net/base/array.h"
#include "roles/log/health/fan_out.h"
#include "roles/log/metrics/tallies.h"

#define NODE_TIMEOUT_US (10 * SEC)

struct service_history {
	struct app_tally total;       /* with the worst path of each minute */
	struct app_tally hours;       /* only paths */
	struct tally_figures **steps; /* NULL where nothing was measured */
};

/* In the request's arena. */
struct project_history {
	struct fan_out fan;
	struct http_req *r;
	struct tally_window window;
	size_t step_count;
	struct history_node {
		const char *ip;
		bool has_answered;
		const char *neighbour; /* the busiest app of others, or NULL */
		double neighbour_cpus;
	} * nodes; /* fan.count of them */
	size_t node_cap;
	struct map services; /* app id -> struct service_history */
};

static void add_node(void *arg, const char *ip, const char *role UNUSED, const char *id UNUSED)
{
	struct project_history *h = arg;
	ARRAY_GROW_IN(&h->r->arena, h->nodes, h->fan.count, h->node_cap, 16);
	h->nodes[h->fan.count++] = (struct history_node){ .ip = arena_strdup(&h->r->arena, ip) };
}

static const char *address_of(struct fan_out *f, size_t node)
{
	return container_of(f, struct project_history, fan)->nodes[node].ip;
}

static void add_row(struct project_history *h, yyjson_val *row)
{
	struct arena *a = &h->r->arena;
	struct app_tally t;
	const char *app = tally_read(row, &t);
	struct service_history *s = map_find_c(&h->services, app);
	if (!s) {
		s = arena_new(a, struct service_history);
		s->steps = arena_array(a, struct tally_figures *, h->step_count);
		(void)map_put_c(&h->services, app, s);
	}
	tally_merge(t.first_sec != 0 ? &s->total : &s->hours, &t);
	const size_t step = (size_t)((t.first_sec - h->window.from_sec) / h->window.step_sec);
	if (t.first_sec < h->window.from_sec || step >= h->step_count)
		return; /* only paths */
	if (!s->steps[step])
		s->steps[step] = arena_new(a, struct tally_figures);
	tally_merge_figures(s->steps[step], &t.figures);
}

static void history_on_answer(struct fan_out *f, size_t node, int status, struct str body)
{
	struct project_history *h = container_of(f, struct project_history, fan);
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *rows = NULL, *row;
	size_t i, n;
	h->nodes[node].has_answered = status == 200 && json_parse_in(&a, body, &rows, NULL) == 0;
	yyjson_arr_foreach(rows, i, n, row) {
		const char *neighbour = json_str(row, "neighbour", NULL);
		if (neighbour) {
			h->nodes[node].neighbour = arena_strdup(&h->r->arena, neighbour);
			h->nodes[node].neighbour_cpus = json_num(row, "cpus", 0);
		} else {
			add_row(h, row);
		}
	}
}

static void write_neighbours(struct jw *w, const struct project_history *h)
{
	jw_arr(w, "neighbours");
	for (size_t i = 0; i < h->fan.count; i++) {
		if (!h->nodes[i].neighbour)
			continue;
		jw_obj(w, NULL);
		jw_str(w, "server", h->nodes[i].ip);
		jw_str(w, "app", h->nodes[i].neighbour);
		jw_num(w, "cpus", h->nodes[i].neighbour_cpus);
		jw_end(w);
	}
	jw_end(w);
}

static void write_paths(struct jw *w, const struct service_history *s)
{
	struct app_tally sorted = s->total;
	tally_sort_paths(&sorted);
	if (sorted.paths[0].requests > 0)
		jw_str(w, "worstPath", sorted.paths[0].name);
	tally_show_paths(w, &s->hours);
}

static void write_service(struct jw *w, const struct project_history *h, const char *app,
			  const struct service_history *s)
{
	jw_obj(w, app);
	jw_obj(w, "total");
	tally_show_figures(w, &s->total.figures);
	jw_end(w);
	if (http_query_bool(h->r, "paths", false))
		write_paths(w, s);
	jw_arr(w, "points");
	for (size_t i = 0; i < h->step_count; i++) {
		if (!s->steps[i])
			continue;
		jw_obj(w, NULL);
		jw_int(w, "time", h->window.from_sec + (int64_t)i * h->window.step_sec);
		tally_show_figures(w, s->steps[i]);
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
}

static void history_on_done(struct fan_out *f)
{
	struct project_history *h = container_of(f, struct project_history, fan);
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_int(&w, "created", h->window.born_sec);
	jw_int(&w, "since", h->window.from_sec);
	jw_int(&w, "until", h->window.until_sec);
	jw_int(&w, "step", h->window.step_sec);
	jw_arr(&w, "missing");
	for (size_t i = 0; i < f->count; i++)
		if (!h->nodes[i].has_answered)
			jw_str(&w, NULL, h->nodes[i].ip);
	jw_end(&w);
	write_neighbours(&w, h);
	jw_obj(&w, "services");
	map_each(&h->services, entry)
		write_service(&w, h, entry->key, entry->value);
	jw_end(&w);
	jw_end(&w);
	map_fini(&h->services);
	h->r->gone = NULL;
	http_reply_json(h->r, 200, &out);
}

static void history_on_gone(struct http_req *r)
{
	struct project_history *h = r->user;
	fan_out_cancel(&h->fan);
	map_fini(&h->services);
}

static void get_history(struct http_req *r)
{
	struct project_history *h = arena_new(&r->arena, struct project_history);
	const long long now_sec = loop_unix_us(r->loop) / SEC;
	if (!tallies_read_window(r, now_sec, &h->window))
		return;
	h->r = r;
	h->step_count =
		(size_t)((h->window.until_sec - h->window.from_sec) / h->window.step_sec) + 1;
	h->fan = (struct fan_out){
		.logs = r->arg,
		.method = GET,
		.path = arena_printf(&r->arena, TALLY_PATH "?now=%lld&" STR_FMT, now_sec,
				     STR_ARG(r->query)),
		.timeout_us = NODE_TIMEOUT_US,
		.address = address_of,
		.answered = history_on_answer,
		.done = history_on_done,
	};
	health_each_node(r->arg, add_node, h);
	r->user = h;
	r->gone = history_on_gone;
	fan_out_start(&h->fan);
}

/* clang-format off */
const struct route project_history_routes[] = {
	/* method path              handler      permission        body help */
	{ GET, TALLY_PROJECTS_PATH, get_history, "history:gather", 0,   "For masters: a project's history from all nodes" },
	ROUTE_END,
};
/* clang-format on */
