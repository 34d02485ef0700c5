/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/layer_watch.h"

#include <fcntl.h>

#include "net/base/log.h"
#include "roles/agent/gc.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/layer_scan.h"
#include "roles/agent/process_scan.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/volume_report.h"
#include "roles/data/kept_files.h"

#define TICK_US     (5 * SEC)
#define REST_US     (20 * SEC)
#define REST_FACTOR 200 /* looking at a layer takes at most this part of the time */
#define PATIENCE_US (3 * SEC)
#define UNUSED_US   (2 * MINUTE) /* for the clients of a database to start */

struct layer_watch {
	struct agent *agent; /* borrowed */
	struct loop_timer tick;
	struct list looks; /* struct layer_look */
};

/* A question of the leader. Its last look answers and frees it. */
struct layer_survey {
	struct rpc_req *req;
	struct arena arena;
	volume_Report answer;
	size_t pending;
};

/* The worker has `arena`, `how`, `layer` and `processes`. */
struct layer_look {
	struct list link;
	struct layer_watch *watch;   /* borrowed; NULL once that has stopped */
	struct layer_survey *survey; /* or NULL */
	struct work work;
	struct arena arena;
	struct layer_scan how; /* owns upper_fd, which stays right if the layer changes hands */
	volume_Layer layer;
	pid_t first_pid; /* 0: its container does not run */
	struct process_findings processes;
	int64_t begun_us;
	bool retires;
};

static void look_at_next(struct layer_watch *w);

static void look_on_worker(struct work *work)
{
	struct layer_look *k = container_of(work, struct layer_look, work);
	layer_scan(&k->arena, k->how, &k->layer);
	if (k->first_pid > 0)
		k->processes = process_scan(k->first_pid);
}

/* A directory that has piled up stays a pile after a restart, although its files are older then. */
static volume_Layer findings_of(const volume_Layer *now, const volume_Layer *before)
{
	for (size_t i = 0; i < now->directories_count; i++)
		for (size_t k = 0; k < before->directories_count; k++)
			now->directories[i].piles_up |=
				before->directories[k].piles_up &&
				cstr_eq(before->directories[k].path, now->directories[i].path);
	return (volume_Layer){ .directories = now->directories,
			       .directories_count = now->directories_count,
			       .databases = now->databases,
			       .databases_count = now->databases_count,
			       .partial = now->partial };
}

static void note_findings(struct layer_look *k, struct kept_layer *l)
{
	struct agent *a = k->watch->agent;
	AUTO_BUF struct buf bytes = BUF_INIT;
	const int64_t now_us = loop_now_us(a->node.loop);
	const volume_Layer before = kept_layers_describe(a, &k->arena, l);
	volume_Layer findings = findings_of(&k->layer, &before);
	l->has_had_clients |= k->processes.has_had_clients;
	findings.development_server = (char *)k->processes.development_server;
	findings.unused_database = k->processes.has_database && !l->has_had_clients &&
				   l->ready_unix_us != 0 &&
				   loop_unix_us(a->node.loop) - l->ready_unix_us > UNUSED_US;
	l->rested_us = now_us + MAX((now_us - k->begun_us) * REST_FACTOR, (int64_t)REST_US);
	if (pb_write(volume_Layer_fields, &findings, &bytes, NULL) != 0 ||
	    str_eq(buf_view(&bytes), buf_view(&l->findings)))
		return;
	buf_reset(&l->findings);
	buf_str(&l->findings, buf_view(&bytes));
	volume_report_within(a, k->survey ? 0 : TICK_US);
}

/* If the trash cannot take the files, the layer stays, and the leader asks again. */
static void retire(struct layer_look *k, struct kept_layer *l)
{
	struct agent *a = k->watch->agent;
	struct arena *arena = &k->arena;
	AUTO_FREE char *writable = sandbox_writable(a, k->layer.id);
	const struct volume_files files = volume_report_files(a, arena);
	const char *name = arena_printf(arena, "%s" KEPT_TRASH_ENDING, k->layer.app);
	struct err e = { 0 };
	l->is_retiring = false;
	if ((k->layer.directories_count > 0 || k->layer.partial) && !k->layer.of_trial &&
	    volume_files_trash_layer(&files, name, l->is_replaced ? l->about.generation : NULL,
				     writable, &e) != 0) {
		LOG(WARN, "a container's files stay out of the trash", "app=%s error=\"%s\"",
		    k->layer.app, e.text);
		return;
	}
	kept_layers_forget(a, k->layer.id);
	gc_now(a->gc, writable);
}

static void survey_count_down(struct layer_survey *s, bool answers)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { E_CLOSED, "the agent is stopping" };
	if (--s->pending > 0)
		return;
	if (answers && pb_write(volume_Report_fields, &s->answer, &bytes, &e) == 0)
		rpc_reply(s->req, buf_view(&bytes));
	else
		rpc_fail(s->req, &e);
	arena_fini(&s->arena);
	free(s);
}

static void add_to_survey(struct layer_look *k, const struct kept_layer *l)
{
	struct layer_survey *s = k->survey;
	volume_Layer seen = l ? kept_layers_describe(k->watch->agent, &k->arena, l) : k->layer;
	seen.image_count = seen.mounts_count = 0;
	const volume_Layer *copy = PB_DUP(&s->arena, volume_Layer, &seen, NULL);
	if (copy)
		s->answer.layers[s->answer.layers_count++] = *copy;
}

static void look_free(struct layer_look *k)
{
	if (k->survey)
		survey_count_down(k->survey, k->watch != NULL);
	list_remove(&k->link);
	if (k->how.upper_fd >= 0)
		(void)close(k->how.upper_fd);
	arena_fini(&k->arena);
	free(k);
}

static void look_on_done(struct work *work)
{
	struct layer_look *k = container_of(work, struct layer_look, work);
	struct layer_watch *w = k->watch;
	struct kept_layer *l = w ? kept_layers_find(w->agent, k->layer.id) : NULL;
	if (l && k->retires)
		retire(k, l);
	else if (l)
		note_findings(k, l);
	if (w && k->survey)
		add_to_survey(k, l);
	look_free(k);
	if (w)
		look_at_next(w);
}

static void look_start(struct layer_watch *w, const struct kept_layer *l,
		       struct layer_survey *survey, bool retires)
{
	struct agent *a = w->agent;
	AUTO_FREE char *writable = sandbox_writable(a, l->about.id);
	AUTO_FREE char *upper = xasprintf("%s/upper", writable);
	const struct container *c = container_find(a, l->about.id);
	struct layer_look *k = xmalloc(sizeof(*k));
	*k = (struct layer_look){
		.watch = w,
		.survey = survey,
		.arena = ARENA_INIT,
		.how = { .upper_fd = open(upper, O_PATH | O_DIRECTORY | O_CLOEXEC),
			 .ready_unix_us = l->ready_unix_us,
			 .patience_us = PATIENCE_US },
		.retires = retires,
		.first_pid = c && c->peer && !c->terminal ? c->first_pid : 0,
		.begun_us = loop_now_us(a->node.loop),
	};
	k->layer = *PB_DUP(&k->arena, volume_Layer, &l->about, NULL); /* it is such a copy itself */
	list_push(&w->looks, &k->link);
	work_submit(a->node.loop, &k->work, look_on_worker, look_on_done);
}

/* One at a time, and only while nobody waits for a look. */
static void look_at_next(struct layer_watch *w)
{
	const struct kept_layer *due = NULL;
	if (!list_empty(&w->looks))
		return;
	map_each(&w->agent->layers->by_id, row) {
		const struct kept_layer *l = row->value;
		if (!due || l->rested_us < due->rested_us)
			due = l;
	}
	if (due && due->rested_us <= loop_now_us(w->agent->node.loop))
		look_start(w, due, NULL, false);
}

static void watch_on_tick(struct loop_timer *t)
{
	struct layer_watch *w = container_of(t, struct layer_watch, tick);
	look_at_next(w);
	loop_timer_start_lazy(w->agent->node.loop, t, TICK_US, watch_on_tick);
}

int layer_watch_survey(struct agent *a, const volume_Ask *ask, struct rpc_req *req, struct err *e)
{
	if (!req || !a->layer_watch)
		return err_set(e, E_BUSY, "the agent is starting");
	struct layer_survey *s = xmalloc(sizeof(*s));
	*s = (struct layer_survey){ .req = req, .arena = ARENA_INIT, .pending = 1 };
	s->answer.layers = arena_array(&s->arena, volume_Layer, map_count(&a->layers->by_id) + 1);
	map_each(&a->layers->by_id, row) {
		const struct kept_layer *l = row->value;
		size_t at = 0;
		while (at < ask->apps_count && !cstr_eq(ask->apps[at], l->about.app))
			at++;
		if (at == ask->apps_count || l->is_retiring)
			continue;
		s->pending++;
		look_start(a->layer_watch, l, s, false);
	}
	survey_count_down(s, true);
	return 0;
}

int layer_watch_retire(struct agent *a, const volume_Ask *ask, struct err *e)
{
	if (!ask->session)
		return err_set(e, E_MALFORMED, "the request names no layer");
	struct kept_layer *l = kept_layers_find(a, ask->session);
	const struct container *c = container_find(a, ask->session);
	if (!l || !a->layer_watch || l->is_retiring || (c && c->phase != CONTAINER_ENDED))
		return 0;
	l->is_retiring = true;
	l->is_replaced = ask->tag != NULL;
	look_start(a->layer_watch, l, NULL, true);
	return 0;
}

struct layer_watch *layer_watch_start(struct agent *a)
{
	struct layer_watch *w = xcalloc(1, sizeof(*w));
	w->agent = a;
	list_init(&w->looks);
	loop_timer_start_lazy(a->node.loop, &w->tick, TICK_US, watch_on_tick);
	return w;
}

void layer_watch_stop(struct layer_watch *w)
{
	if (!w)
		return;
	loop_timer_stop(&w->tick);
	while (!list_empty(&w->looks)) {
		struct layer_look *k = list_entry(list_pop(&w->looks), struct layer_look, link);
		k->watch = NULL;
		if (work_cancel(&k->work))
			look_free(k);
	}
	free(w);
}
