/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An instance is probed when it begins to serve, and again until its answers are settled. After
 * that it is asked only on request, when its visitors seem to fail, or by the project's setting.
 */
#include "net/base/array.h"
#include "roles/master/domains/domains.h"
#include "roles/master/marathon/admission.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/problems.h"
#include "roles/master/marathon/records.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/verdicts/verdicts_int.h"

#define REGULAR_US   MINUTE
#define SUSPECTED_US (20 * SEC)
#define AGAIN_MIN_US (250 * MSEC)
#define AGAIN_MAX_US (5 * SEC)
#define AGAIN_SHARE  16  /* of an instance's age */
#define PROBES_MAX   128 /* at a time, beside those that somebody waits for */

static struct master *master_of(const struct watched_service *s)
{
	return s->project->all->master;
}

int64_t watched_now_us(const struct watched_service *s)
{
	return loop_now_us(master_of(s)->node.loop);
}

static int64_t age_us_of(const struct watched_service *s, int64_t unix_us)
{
	return MAX(loop_unix_us(master_of(s)->node.loop) - unix_us, (int64_t)0);
}

struct app *watched_app(const struct watched_service *s)
{
	struct app *app = app_find(master_of(s)->marathon, s->app);
	return app && app->spec ? app : NULL;
}

/* ---- rounds ---- */

/* The edge gives a request to the site with the longest path. */
static bool instance_is_elsewhere(void *arg, const char *url)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct watched_instance *w = arg;
	const size_t own_len = strlen(w->sites.rows[w->site_at].root);
	map_each(&w->service->project->services, service) {
		const struct watched_service *s = service->value;
		map_each(&s->instances, instance) {
			const struct watched_instance *other = instance->value;
			for (size_t k = 0; s != w->service && k < other->sites.count; k++)
				if (strlen(other->sites.rows[k].root) > own_len &&
				    sites_follow(&a, &other->sites.rows[k], url, str_of(url)))
					return true;
		}
	}
	return false;
}

static void instance_on_answer(void *arg, struct site_answer a, const struct site_page *page);

static bool start_probe(struct watched_instance *w, const struct probed_site *site)
{
	struct verdicts *all = w->service->project->all;
	struct site_probe_order order = { .loop = all->master->node.loop,
					  .tls = all->tls,
					  .site = site,
					  .keeps_body = w->service->project->links == LINKS_LEARNED,
					  .is_elsewhere = instance_is_elsewhere,
					  .done = instance_on_answer,
					  .arg = w };
	if (site->is_foreign ||
	    sock_addr_parse(&order.to, w->ip, site->port, &(struct err){ 0 }) != 0)
		return false;
	w->probe = site_probe_start(&order);
	all->probes++;
	return true;
}

static void ask_next_site(struct watched_instance *w)
{
	for (; w->site_at < w->sites.count; w->site_at++) {
		if (!start_probe(w, &w->sites.rows[w->site_at]))
			continue;
		w->probe_us = watched_now_us(w->service);
		w->tour = tour_new(w->service->project, &w->sites.rows[w->site_at]);
		return;
	}
	w->rested_us = watched_now_us(w->service);
}

static void instance_on_answer(void *arg, struct site_answer a, const struct site_page *page)
{
	struct watched_instance *w = arg;
	w->probe = NULL;
	w->service->project->all->probes--;
	const struct probed_site *link = w->tour ? tour_next(w, &a, page) : NULL;
	if (link && start_probe(w, link))
		return;
	tour_free(MOVE(w->tour));
	verdict_note_answer(&w->facts[w->site_at++], &a, w->probe_us, watched_now_us(w->service));
	ask_next_site(w);
}

/* An agent that has not registered may belong to the cluster of which this one is a restore. */
void watched_instance_ask(struct watched_instance *w)
{
	if (w->probe || mesos_agent_level(master_of(w->service)->mesos, w->agent_id) == 0)
		return;
	w->round_us = watched_now_us(w->service);
	w->site_at = 0;
	ask_next_site(w);
}

struct verdict_facts watched_instance_facts(const struct watched_instance *w)
{
	return (struct verdict_facts){ .now_us = watched_now_us(w->service),
				       .instances = { .wanted = 1, .ready = 1 },
				       .has_own_check = w->sites.has_own_check,
				       .sites = w->facts,
				       .site_count = w->sites.count };
}

static bool is_due(const struct watched_instance *w)
{
	const struct watched_service *s = w->service;
	const struct verdict_facts f = watched_instance_facts(w);
	const struct service_verdict v = verdict_of(&f);
	const struct site_visits *visits = domains_visits(master_of(s)->domains, s->app);
	const int64_t age_us = f.now_us - w->started_us, rest_us = f.now_us - w->rested_us;
	if (w->round_us == 0)
		return true;
	if (v.is_pending || v.state == SERVICE_FAILING)
		return rest_us >= MIN(MAX(age_us / AGAIN_SHARE, AGAIN_MIN_US), AGAIN_MAX_US);
	if (v.evidence == EVIDENCE_INCOMPARABLE && age_us < STARTING_US)
		return rest_us >= MAX(age_us / 4, SEC);
	if (visits && visits->trouble_us > w->rested_us)
		return rest_us >= SUSPECTED_US;
	if (w->sites.count > 0 && !verdict_is_site(&w->facts[0]))
		return false;
	return s->project->is_regular && f.now_us - w->round_us >= REGULAR_US;
}

/* ---- instances ---- */

static bool serves(const struct instance *i)
{
	return instance_ready(i) && !i->killing && !i->is_withheld;
}

static struct watched_instance *instance_watch(struct watched_service *s, const struct instance *i,
					       const struct spec *spec)
{
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	struct watched_instance *w = xmalloc(sizeof(*w));
	yyjson_val *definition = NULL;
	*w = (struct watched_instance){ .service = s, .arena = ARENA_INIT_LASTING };
	(void)json_parse_in(&scratch, str_of(spec->json), &definition, NULL); /* it was before */
	w->agent_id = arena_strdup(&w->arena, i->agent_id);
	w->ip = arena_strdup(&w->arena, i->ips[0]);
	w->started_us = watched_now_us(s) - age_us_of(s, i->started_us);
	w->sites = sites_read(&w->arena, definition);
	w->sites.count = MIN(w->sites.count, (size_t)VERDICTS_SITES_MAX);
	w->facts = arena_array(&w->arena, struct site_facts, w->sites.count + 1);
	for (size_t k = 0; k < w->sites.count; k++)
		w->facts[k] = (struct site_facts){
			.site = &w->sites.rows[k],
			.checked_us = w->started_us,
			.starts_by_us = w->started_us + MAX(spec->ready_us, STARTING_US),
		};
	(void)map_put_c(&s->instances, i->task_id, w);
	return w;
}

/* A new leader may find an update under way. */
static struct watched_instance *instance_watch_old(struct watched_service *s,
						   const struct instance *i)
{
	struct spec *old = NULL;
	(void)records_version(i->app->ma, s->app, i->version, &old, &(struct err){ 0 });
	struct watched_instance *w = old ? instance_watch(s, i, old) : NULL;
	spec_free(old);
	return w;
}

/* NULL unless the instance runs, and its version is known. */
static struct watched_instance *instance_open(struct watched_service *s, const struct instance *i)
{
	struct watched_instance *w = map_find_c(&s->instances, i->task_id);
	if (!instance_running(i) || i->killing || i->ip_count == 0)
		return NULL;
	if (!w && i->port_count > 0)
		w = instance_current(i, i->app->spec) ? instance_watch(s, i, i->app->spec)
						      : instance_watch_old(s, i);
	if (!w)
		return NULL;
	w->was_ready |= instance_ready(i);
	for (size_t k = 0; k < w->sites.count; k++) {
		w->facts[k].usual = s->usual[k];
		if (!w->was_ready)
			w->facts[k].checked_us = watched_now_us(s);
	}
	return w;
}

static void forget_unseen(struct watched_service *s)
{
	map_each(&s->instances, entry) {
		struct watched_instance *w = entry->value;
		if (w->is_seen) {
			w->is_seen = false;
			continue;
		}
		s->project->all->probes -= w->probe != NULL;
		site_probe_cancel(w->probe);
		tour_free(w->tour);
		arena_fini(&w->arena);
		free(map_remove_c(&s->instances, entry->key));
	}
}

void watched_service_forget_instances(struct watched_service *s)
{
	forget_unseen(s);
	map_fini(&s->instances);
}

/* ---- the service ---- */

static void learn(struct watched_service *s, const struct watched_instance *w)
{
	for (size_t k = 0; k < w->sites.count; k++) {
		const int usual = verdict_learn(&w->facts[k]);
		s->project->has_learned |= usual != s->usual[k];
		s->usual[k] = usual;
	}
}

/* After a crash, the time for which the successor starts is no steady running. */
static void note_ready(struct watched_service *s, const struct instance *i)
{
	const int64_t crashed_us = i->app->failure.unix_us;
	const bool follows_crash = i->started_us > crashed_us &&
				   age_us_of(s, crashed_us) < watched_now_us(s) - s->ready_us;
	if (!instance_current(i, i->app->spec) || (cstr_eq(s->config, i->config) && !follows_crash))
		return;
	s->has_passed &= cstr_eq(s->config, i->config);
	free(s->config);
	s->config = xstrdup(i->config);
	s->ready_us = watched_now_us(s);
}

static bool passes(const struct watched_instance *w)
{
	const struct verdict_facts f = watched_instance_facts(w);
	const struct service_verdict v = verdict_of(&f);
	return v.state != SERVICE_FAILING && !v.is_pending;
}

void watched_service_step(struct watched_service *s)
{
	const struct app *app = watched_app(s);
	const struct watched_instance *first = NULL;
	for (size_t k = 0; app && k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		struct watched_instance *w = instance_open(s, i);
		if (serves(i))
			note_ready(s, i);
		if (!w)
			continue;
		w->is_seen = true;
		i->has_answered = w->sites.count > 0 && w->facts[0].starts_by_us == 0;
		first = !first && serves(i) ? w : first;
		s->has_passed |= serves(i) && cstr_eq(s->config, i->config) && passes(w);
		const bool is_awaited = admission_is_due(i) || (s->is_released && !i->has_answered);
		const bool has_turn = serves(i) && s->project->all->probes < PROBES_MAX;
		if ((is_awaited || has_turn) && is_due(w))
			watched_instance_ask(w);
	}
	if (first && !app->deployment)
		learn(s, first);
	forget_unseen(s);
}

void watched_service_ask(struct watched_service *s, int64_t age_us)
{
	const struct app *app = watched_app(s);
	watched_service_step(s);
	for (size_t k = 0; app && k < app->instance_count; k++) {
		struct watched_instance *w = instance_open(s, app->instances[k]);
		if (w && serves(app->instances[k]) &&
		    (w->round_us == 0 || watched_now_us(s) - w->round_us >= age_us))
			watched_instance_ask(w);
	}
}

void watched_service_accept(struct watched_service *s)
{
	map_each(&s->instances, entry) {
		const struct watched_instance *w = entry->value;
		for (size_t k = 0; k < w->sites.count; k++)
			if (w->facts[k].answer.status / 100 == 4)
				s->usual[k] = w->facts[k].answer.status;
	}
	s->project->has_learned = true;
}

bool watched_service_is_asking(const struct watched_service *s)
{
	const struct app *app = watched_app(s);
	for (size_t k = 0; app && k < app->instance_count; k++) {
		const struct watched_instance *w =
			map_find_c(&s->instances, app->instances[k]->task_id);
		if (w && w->probe && serves(app->instances[k]))
			return true;
	}
	return false;
}

struct verdict_facts watched_service_facts(struct watched_service *s, struct arena *a)
{
	const struct app *app = watched_app(s);
	struct verdict_facts f = { .now_us = watched_now_us(s) };
	struct site_facts *sites = NULL;
	size_t cap = 0;
	if (!app)
		return f;
	f.instances = marathon_condition_of(app);
	f.has_worked = s->usual[0] != 0;
	if (f.instances.wanted == 0 && s->usual[0] != 0 && app->spec->port_count > 0 &&
	    !app->spec->run_once)
		f.instances.wanted = app->spec->instances; /* a site's work is never done */
	if (cstr_eq(s->config, app->spec->last_config_change_at))
		f.steady_us = MIN(f.now_us - s->ready_us, age_us_of(s, app->failure.unix_us));
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		const struct watched_instance *w = serves(i) ? instance_open(s, i) : NULL;
		for (size_t n = 0; w && n < w->sites.count; n++) {
			if (!verdict_is_site(&w->facts[n]))
				continue;
			ARRAY_GROW_IN(a, sites, f.site_count, cap, 2);
			sites[f.site_count++] = w->facts[n];
			f.has_own_check = w->sites.has_own_check;
		}
	}
	f.sites = sites;
	return f;
}
