/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/problems.h"

#include <libgen.h>

#include "roles/compose/translate/target.h"
#include "roles/compose/translate/trial_label.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/service_names.h"
#include "roles/master/marathon/sites.h"
#include "roles/master/marathon/waiting.h"
#include "roles/master/marathon/warnings.h"
#include "roles/master/mesos/problems.h"
#include "roles/mesos/group_network.h"

/* An explanation may test every agent, so further apps get only their counts. */
#define EXPLAINED_MAX 100
/* Thousands of apps that start at once have mostly started before all of them would be listed. */
#define STARTING_MAX  1000
#define MOVING_US     (5 * MINUTE)
#define ARRIVING_US   (3 * MINUTE) /* for a replacement to pull its image and become ready */

static int64_t count_ready(const struct app *app)
{
	int64_t ready = 0;
	for (size_t k = 0; k < app->instance_count; k++)
		ready += instance_ready(app->instances[k]);
	return ready;
}

/* The time since the deployment began or an instance became ready. Intended waits do not count. */
static int64_t stalled_us(const struct app *app, int64_t unix_us)
{
	if (!app->deployment || app->done || app->waits == WAIT_TURN || app->waits == WAIT_TRIAL)
		return 0;
	int64_t progress_us = app->deployment->unix_us + app->spec->observe_us;
	for (size_t k = 0; k < app->instance_count; k++)
		progress_us = MAX(progress_us, app->instances[k]->visible_us);
	return unix_us - progress_us;
}

struct app_condition marathon_condition_of(const struct app *app)
{
	bool fails = app_fails(app) && (app->failure.times > 1 || app->deployment);
	bool relapses = app_relapses(app);
	return (struct app_condition){
		.wanted = app_wanted(app) + (app_has_failed(app) && !app->spec->run_once),
		.ready = count_ready(app),
		.fails = fails,
		.relapses = relapses,
		.out_of_memory = (fails || relapses) && failure_is_memory(&app->failure),
		.unplaced = waits_for_offer(app) && app_wants_offers(app),
		.deploying = app->deployment != NULL,
		.stalled_us = stalled_us(app, loop_unix_us(app->ma->loop)),
	};
}

/* Fills `out` with app id -> a silent or drained node that has one of its volumes, or else an instance. */
static void find_absent_nodes(const struct marathon *ma, struct map *out)
{
	map_each(&ma->on_agents, entry) {
		const char *host = mesos_absent_host(ma->master->mesos, entry->key);
		for (const struct instance *i = entry->value; host && i; i = i->next_on_agent)
			(void)map_put_c(out, i->app->id, (void *)host);
	}
	map_each(&ma->reservations, entry) {
		const struct reservation *rv = entry->value;
		const char *host = mesos_absent_host(ma->master->mesos, rv->agent_id);
		if (host && !rv->given_up)
			(void)map_put_c(out, rv->app_id, (void *)host);
	}
}

/* Whether an instance is not ready although it has served, or has had the time to start. */
static bool has_sick_instance(const struct app *app)
{
	int64_t due_us = loop_unix_us(app->ma->loop) - ARRIVING_US;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!instance_ready(i) && (i->visible_us != 0 || i->staged_us < due_us))
			return true;
	}
	return false;
}

static const char *node_to_blame(const struct app *app, const struct map *absent_nodes)
{
	const char *host = map_find_c(absent_nodes, app->id);
	if (!host && app->left_agent && !app_fails(app) && !has_sick_instance(app))
		host = mesos_absent_host(app->ma->master->mesos, app->left_agent);
	return host;
}

/* Whether the operator has just had it stopped, to move or restore a volume. */
static bool is_moving(const struct app *app, int64_t unix_us)
{
	return unix_us - app->volume_stop_us < MOVING_US && !app_fails(app);
}

/* The sentence that /v2/apps has for it, or NULL. */
static const char *explanation(struct arena *a, const struct app *app, enum words words)
{
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	yyjson_val *fields;
	jw_obj(&w, NULL);
	out_waiting_in(&w, app, words);
	jw_end(&w);
	if (json_parse_in(a, buf_view(&json), &fields, NULL) != 0)
		return NULL;
	const char *why = json_str(fields, "failing", json_str(fields, "waitingFor", NULL));
	if (!why && app_has_failed(app))
		return arena_printf(a,
				    words_choose(a, words,
						 "it has ended with status %d, and its "
						 "[restartPolicy|'restart'] leaves it so"),
				    (int)app->ends.exit_code);
	if (why || !app_relapses(app))
		return why;
	AUTO_BUF struct buf cause = BUF_INIT;
	failure_say(&cause, app);
	return arena_printf(a, "an instance was restarted lately: %s", buf_cstr(&cause));
}

static const char *cause_of(struct arena *a, const char *why, const struct app_condition *c)
{
	return arena_printf(a, "%s%s%lld of %lld instances ready", why ? why : "", why ? "; " : "",
			    (long long)c->ready, (long long)c->wanted);
}

static struct problem *add_problem(struct problem_list *l, const struct app *app,
				   const struct app_condition *c, bool explains)
{
	struct arena *a = &l->arena;
	const char *why = explains ? explanation(a, app, WORDS_OF_DCOS) : NULL;
	struct problem *p = problems_add(l, problem_of_app(c), app->id, "%s", cause_of(a, why, c));
	if (why && service_names_find(app->ma, a, app->id))
		p->cause_for_compose =
			problems_line(l, cause_of(a, explanation(a, app, WORDS_OF_COMPOSE), c));
	return p;
}

static bool is_stopped_site(const struct spec *s)
{
	return s->instances == 0 && marathon_site_has_host(s);
}

/* A change through Marathon would differ from the project's files, so these remedies name Compose. */
static void advise_for_project(struct problem_list *l, struct problem *p, const struct app *app)
{
	struct arena *a = &l->arena;
	const bool is_stopped = p->rule == &problem_rules[PROBLEM_SITE_STOPPED];
	const bool is_stuck = p->rule == &problem_rules[PROBLEM_DEPLOYMENT_STUCK];
	yyjson_val *json = NULL;
	if (!is_stopped && !is_stuck && p->rule != &problem_rules[PROBLEM_APP_OUT_OF_MEMORY])
		return;
	(void)json_parse_in(a, str_of(app->spec->json), &json, NULL); /* it was parsed before */
	const char *project = json_str(json, "labels." GROUP_LABEL_PROJECT, NULL),
		   *service = json_str(json, "labels." GROUP_LABEL_SERVICE, NULL);
	if (!project || !service)
		return;
	if (!is_stopped && !is_stuck) {
		p->remedy = arena_printf(
			a, "raise `mem_limit` of %s in the Compose file, and deploy the project",
			service);
		return;
	}
	const char *group = dirname(dirname(arena_strdup(a, app->id)));
	const char *run = arena_printf(a, "dcos compose%s%s -p %s %s%s",
				       group[1] ? " --group " : "", group[1] ? group : "",
				       remedy_word(a, project), is_stuck ? "cancel" : "start ",
				       is_stuck ? "" : remedy_word(a, service));
	p->remedy = is_stuck ? arena_printf(a, "run `dcos explain %s`; `%s` undoes the change",
					    app->id, run)
			     : arena_printf(a, "run `%s`", run);
	problems_offer_instead(
		l, p,
		(struct remedy){ .summary = is_stuck ? "undo the change" : "start the service",
				 .steps = { { .run = run } } });
}

void marathon_advise_on_reports(struct master *m, struct problem_list *l)
{
	map_each(&l->by_key, entry) {
		struct problem *p = entry->value;
		if (p->rule != &problem_rules[PROBLEM_APP_OUT_OF_MEMORY])
			continue;
		const struct app *app = app_find(m->marathon, p->object);
		if (app && app->spec)
			advise_for_project(l, p, app);
	}
}

void marathon_find_problems(struct master *m, struct problem_list *l)
{
	struct map absent_nodes = { 0 };
	size_t found = 0, starting = 0;
	find_absent_nodes(m->marathon, &absent_nodes);
	map_each(&m->marathon->apps, entry) {
		const struct app *app = entry->value;
		if (!app->spec)
			continue;
		const char *closed = app->spec->instances > 0 ? warnings_closed(app) : NULL;
		if (closed)
			(void)problems_add(l, PROBLEM_SITE_CLOSED, app->id, "%s", closed);
		if (is_stopped_site(app->spec))
			advise_for_project(
				l,
				problems_add(
					l, PROBLEM_SITE_STOPPED, app->id,
					"it has a host name but was stopped, which sends no alert"),
				app);
		struct app_condition c = marathon_condition_of(app);
		enum problem_code code = problem_of_app(&c);
		if (code == PROBLEM_NONE || is_moving(app, l->unix_us) ||
		    strstr(app->spec->json, "\"" COMPOSE_TRIAL_LABEL "\":"))
			continue;
		if (code == PROBLEM_APP_UNPLACED && !problems_had(l, code, app->id) &&
		    starting++ >= STARTING_MAX)
			continue; /* until the next look */
		struct problem *p = add_problem(l, app, &c, found++ < EXPLAINED_MAX);
		advise_for_project(l, p, app);
		if (c.fails)
			continue; /* no node is an excuse for that */
		p->lacks_room = c.unplaced;
		p->node = arena_strdup(&l->arena, node_to_blame(app, &absent_nodes));
	}
	map_fini(&absent_nodes);
}

void marathon_each_series(void *master, metric_fn *fn, void *fn_arg)
{
	static const struct {
		const char *name, *help;
		int64_t (*value)(const struct app *app);
	} series[] = {
		{ "app/instances_wanted", "instances that the definition asks for", app_wanted },
		{ "app/instances_ready", "instances that run and pass their checks", count_ready },
	};
	const struct master *m = master;
	AUTO_BUF struct buf labels = BUF_INIT;
	for (size_t i = 0; i < ARRAY_LEN(series); i++) {
		struct metric_value v = { .name = series[i].name, .help = series[i].help };
		map_each(&m->marathon->apps, entry) {
			const struct app *app = entry->value;
			if (!app->spec)
				continue;
			buf_reset(&labels);
			metric_label(&labels, "app", str_of(app->id));
			v.labels = buf_cstr(&labels);
			v.value = (double)series[i].value(app);
			fn(fn_arg, &v);
		}
	}
}
