/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/stray_watch.h"

#include "roles/agent/containers.h"
#include "roles/agent/sandbox.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/translate/trial_label.h"
#include "roles/mesos/group_network.h"
#include "roles/node/access/permissions.h"
#include "roles/node/masters/problem_report.h"
#include "roles/runtime/container/stray_database.h"

#define REST_US     (30 * SEC)
#define REST_FACTOR 200 /* searching takes at most this part of the time */

struct stray_layer {
	const char *container_id, *app, *directory, *no_data;
	int64_t since_unix_us;
	const char *database; /* the first one; or NULL */
};

/* A search through the layers of all services. */
struct stray_round {
	struct arena arena;
	struct stray_layer *layers;
	size_t count;
	struct work work;
	struct stray_watch *watch; /* borrowed; NULL once that has stopped */
};

struct stray_watch {
	struct agent *agent; /* borrowed */
	struct problem_report problems;
	struct stray_round *last, *next; /* owned, or NULL; the worker has `next` */
	int64_t begun_us, rested_us;
};

static void round_free(struct stray_round *r)
{
	if (r)
		arena_fini(&r->arena);
	free(r);
}

static void round_search(struct work *work)
{
	struct stray_round *r = container_of(work, struct stray_round, work);
	for (struct stray_layer *l = r->layers; l < r->layers + r->count; l++) {
		AUTO_BUF struct buf found = BUF_INIT;
		stray_database_find(l->directory, l->since_unix_us, &found);
		for (struct str rest = buf_view(&found); rest.len > 0 && !l->database;) {
			const char *path = arena_str(&r->arena, str_cut(&rest, '\n'));
			l->database = data_list_label_excludes(l->no_data, path) ? NULL : path;
		}
	}
}

static void round_on_searched(struct work *work)
{
	struct stray_round *r = container_of(work, struct stray_round, work);
	struct stray_watch *w = r->watch;
	if (!w) {
		round_free(r);
		return;
	}
	const int64_t now_us = loop_now_us(w->agent->node.loop);
	round_free(w->last);
	w->last = MOVE(w->next);
	w->rested_us = now_us + MAX((now_us - w->begun_us) * REST_FACTOR, (int64_t)REST_US);
}

static void add_layer(struct stray_round *r, const struct container *c)
{
	struct arena *a = &r->arena;
	if (c->session || c->terminal || !container_label(c, GROUP_LABEL_SERVICE) ||
	    container_label(c, COMPOSE_TRIAL_LABEL))
		return;
	AUTO_FREE char *writable = sandbox_writable(c->agent, c->id);
	const struct stray_layer layer = {
		.container_id = arena_strdup(a, c->id),
		.app = permission_app_of_task(a, str_of(c->task_id)),
		.directory = arena_printf(a, "%s/upper", writable),
		.no_data = arena_strdup(a, container_label(c, DATA_LIST_LABEL)),
		.since_unix_us = c->created_unix_us,
	};
	if (layer.app)
		r->layers[r->count++] = layer;
}

static void begin_round(struct stray_watch *w)
{
	struct agent *a = w->agent;
	struct stray_round *r = xmalloc(sizeof(*r));
	*r = (struct stray_round){ .arena = ARENA_INIT, .watch = w };
	r->layers = arena_array(&r->arena, struct stray_layer, map_count(&a->by_container) + 1);
	map_each(&a->by_container, row)
		add_layer(r, row->value);
	if (r->count == 0) {
		round_free(r);
		return;
	}
	w->next = r;
	w->begun_us = loop_now_us(a->node.loop);
	work_submit(a->node.loop, &r->work, round_search, round_on_searched);
}

static void stray_watch_on_look(struct problem_report *report)
{
	struct stray_watch *w = container_of(report, struct stray_watch, problems);
	for (size_t i = 0; w->last && i < w->last->count; i++) {
		const struct stray_layer *l = &w->last->layers[i];
		const struct container *c = container_find(w->agent, l->container_id);
		if (!l->database || !c || c->terminal)
			continue;
		AUTO_FREE char *cause = xasprintf(
			"the database %.160s is in no volume, so each restart deletes it",
			str_is_text(str_of(l->database)) ? l->database : "of this service");
		problem_report_add(report, "database-in-container", l->app, cause);
	}
	if (!w->next && loop_now_us(w->agent->node.loop) >= w->rested_us)
		begin_round(w);
}

struct stray_watch *stray_watch_start(struct agent *a)
{
	struct stray_watch *w = xcalloc(1, sizeof(*w));
	w->agent = a;
	problem_report_start(&w->problems, &a->node, stray_watch_on_look);
	return w;
}

void stray_watch_stop(struct stray_watch *w)
{
	if (!w)
		return;
	problem_report_stop(&w->problems);
	if (w->next && work_cancel(&w->next->work))
		round_free(w->next);
	else if (w->next)
		w->next->watch = NULL;
	round_free(w->last);
	free(w);
}
