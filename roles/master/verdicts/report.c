/* SPDX-License-Identifier: Apache-2.0 */
/* Verdicts as problems, as figures of the history, and as the API shows them. */
#include "roles/master/domains/domains.h"
#include "roles/master/verdicts/verdicts_int.h"
#include "roles/node/metrics/tally_send.h"

#define ALARM_US  (40 * SEC) /* of bad answers to the probe */
#define RECORD_US (10 * SEC) /* a shorter failure is a restart */
#define CALM_US   MINUTE     /* without a crash ends a period, though the problem stays listed */

/* ---- problems ---- */

/* Marathon lists missing instances itself, except those that have ended with success. */
static bool is_alarming(const struct watched_service *s, const struct app *app,
			struct service_verdict v)
{
	if (v.evidence == EVIDENCE_VISITORS)
		return true;
	if (!s || s->project->is_quiet)
		return false;
	if (v.evidence == EVIDENCE_MISSING)
		return s->project->is_regular && app_wanted(app) == 0 && !app_has_failed(app);
	return v.evidence == EVIDENCE_PROBE && v.site->asked_us - v.site->since_us >= ALARM_US;
}

static void add_site_problem(struct verdicts *v, const struct app *app, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct watched_service *s = map_find_c(&v->services, app->id);
	struct verdict_facts f = { .now_us = loop_now_us(v->master->node.loop) };
	if (s)
		f = watched_service_facts(s, &a);
	f.visits = domains_visits(v->master->domains, app->id);
	const struct service_verdict verdict = verdict_of(&f);
	if (!is_alarming(s, app, verdict))
		return;
	struct problem *p =
		problems_add(l, PROBLEM_SITE_ERRORS, app->id, "%s", verdict_say(&a, &f, verdict));
	if (verdict.site && verdict.site->answer.status / 100 == 4)
		p->remedy = arena_printf(
			&l->arena,
			"run `dcos explain %s`; if that answer is meant, run `dcos compose "
			"probe accept` in the project",
			app->id);
	p->since_us = p->rule_since_us =
		l->unix_us - p->rule->patience_us; /* the verdict has waited */
}

void verdicts_find_problems(struct verdicts *v, struct problem_list *l)
{
	map_each(&v->master->marathon->apps, entry)
		add_site_problem(v, entry->value, l);
}

/* ---- the history ---- */

/* The edges record what visitors got. */
void report_history(struct watched_service *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct node *n = &s->project->all->master->node;
	struct verdict_facts f = watched_service_facts(s, &a);
	f.instances.relapses &= f.steady_us < CALM_US;
	const bool is_absent = s->is_stopped && !watched_app(s); /* no edge knows its domains */
	if (!is_absent && verdict_of(&f).state != SERVICE_FAILING) {
		s->failing_us = 0;
	} else if (s->failing_us == 0) {
		s->failing_us = f.now_us;
	} else if (f.now_us - s->failing_us >= RECORD_US) {
		const int64_t lasted_us = f.now_us - s->failing_us;
		const struct app_tally t = {
			.first_sec = (uint32_t)((loop_unix_us(n->loop) - lasted_us) / SEC),
			.figures.of[FIGURE_FAILING] = (float)lasted_us / SEC,
		};
		tally_send(n, s->app, &t);
		s->failing_us = f.now_us;
	}
}

/* ---- the page ---- */

static struct verdict_facts facts_with_visits(struct watched_service *s, struct arena *a)
{
	struct verdict_facts f = watched_service_facts(s, a);
	f.visits = domains_visits(s->project->all->master->domains, s->app);
	return f;
}

static void write_verdict(struct jw *w, struct arena *a, const struct verdict_facts *f,
			  struct service_verdict v)
{
	jw_str(w, "verdict", verdict_state_name(v.state));
	jw_str(w, "evidence", verdict_evidence_name(v.evidence));
	jw_str(w, "reason", verdict_say(a, f, v));
}

void report_for_page(struct watched_service *s, struct jw *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct verdict_facts f = facts_with_visits(s, &a);
	jw_obj(w, "judged");
	write_verdict(w, &a, &f, verdict_of(&f));
	jw_end(w);
}

/* ---- the API ---- */

static void write_sites(struct jw *w, const struct verdict_facts *f)
{
	jw_arr(w, "sites");
	for (const struct site_facts *s = f->sites; s && s < f->sites + f->site_count; s++) {
		jw_obj(w, NULL);
		jw_str(w, "site", sites_name(s->site->url));
		if (s->asked_us != 0) {
			jw_int(w, "status", s->answer.status);
			jw_str(w, "path", s->answer.path);
			jw_int(w, "ageSeconds", (f->now_us - s->asked_us) / SEC);
		}
		if (s->usual != 0)
			jw_int(w, "usual", s->usual);
		jw_end(w);
	}
	jw_end(w);
}

/* Those that have a server, and are not ready. */
static int64_t count_starting(const struct app *app)
{
	int64_t count = 0;
	for (size_t k = 0; app && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		count += !instance_ready(i) && i->state != mesos_v1_TaskState_TASK_UNREACHABLE;
	}
	return count;
}

/* After a restore, a service runs on other data, so only what it has done since then counts. */
static void forget_before(const struct app *app, int64_t since_us, struct verdict_facts *f)
{
	const int64_t unix_us = loop_unix_us(app->ma->loop);
	int64_t lived_us = 0;
	for (size_t k = 0; k < app->instance_count; k++)
		if (instance_ready(app->instances[k]))
			lived_us = MAX(lived_us, unix_us - app->instances[k]->started_us);
	f->steady_us = lived_us;
	if (unix_us - app->failure.unix_us > since_us)
		f->instances.fails = f->instances.relapses = false;
}

static void write_service(struct jw *w, const char *name, struct watched_service *s,
			  int64_t watched_us, int64_t since_us)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct verdict_facts f = facts_with_visits(s, &a);
	f.watched_us = watched_us;
	if (since_us > 0 && watched_app(s))
		forget_before(watched_app(s), since_us, &f);
	const struct service_verdict v = verdict_of(&f);
	if (v.evidence == EVIDENCE_UNASKED)
		watched_service_ask(s, SEC);
	jw_obj(w, name);
	jw_str(w, "app", s->app);
	write_verdict(w, &a, &f, v);
	jw_bool(w, "pending",
		v.is_pending || (v.state != SERVICE_FAILING && watched_service_is_asking(s)));
	jw_int(w, "ready", f.instances.ready);
	jw_int(w, "starting", count_starting(watched_app(s)));
	write_sites(w, &f);
	jw_end(w);
}

static bool read_seconds(struct http_req *r, const char *name, int64_t *out_us)
{
	const struct str text = http_query(r, name);
	uint64_t seconds = 0;
	if (text.p && (!str_u64(text, &seconds) || seconds > HOUR / SEC)) {
		http_reply_message(r, 400, "%s must be a whole number from 0 to 3600", name);
		return false;
	}
	*out_us = (int64_t)seconds * SEC;
	return true;
}

void verdicts_reply(struct verdicts *v, struct http_req *r, const char *project)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct watched_project *p = map_find_c(&v->projects, project);
	const struct map none = { 0 }, *services = p ? &p->services : &none;
	int64_t steady_us, since_us;
	if (!read_seconds(r, "steadySeconds", &steady_us) ||
	    !read_seconds(r, "sinceSeconds", &since_us))
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "id", project);
	jw_obj(&w, "services");
	map_each(services, entry) {
		if (http_query_bool(r, "probe", false))
			watched_service_ask(entry->value, 0);
		else
			watched_service_step(entry->value);
		write_service(&w, entry->key, entry->value, steady_us, since_us);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}
