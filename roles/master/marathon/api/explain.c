/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains an app's state: how many agents each rule rejects, the smallest change that would place
 * one more instance, and a timeline. Each agent is tested once, with the rules that match offers
 * (match.c).
 */
#include "roles/master/marathon/api/group_quota.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/outcomes.h"
#include "roles/master/marathon/service_names.h"
#include "roles/master/marathon/waiting.h"
#include "roles/master/timeline/timeline.h"
#include "roles/mesos/causes.h"
#include "roles/mesos/task.h"

#define FAILURES_TOLD 100                /* the timeline shows the latest instances */

struct explain_query {
	const char *service;       /* its name, if the client wants the words of Compose; else NULL */
	struct arena *arena;
	const struct app *app;
	struct survey survey;
};

/* ---- rules ---- */

static const char *milli_text(struct arena *a, int64_t milli) { return arena_printf(a, "%.10g", (double)milli / 1000.0); }

static void rule(struct explain_query *q, struct jw *w, enum reject r, const char *name, const char *needs, const char *best)
{
	jw_obj(w, NULL);
	jw_str(w, "rule", name);
	jw_str(w, "reason", reject_name(r));
	jw_str(w, "needs", needs);
	jw_str(w, "best", best);
	jw_int(w, "refused", q->survey.short_of[r]);
	jw_int(w, "agents", q->survey.agents);
	jw_end(w);
}

static const char *constraints_text(struct arena *a, const struct spec *s)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; i < s->constraint_count; i++) {
		const struct constraint *c = &s->constraints[i];
		buf_printf(&out, "%s%s:%s", i > 0 ? ", " : "", c->field, constraint_op_name(c->op));
		if (c->value && *c->value)
			buf_printf(&out, ":%s", c->value);
	}
	return arena_str(a, buf_view(&out));
}

static const char *roles_text(struct arena *a, const struct spec *s)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; i < s->role_count; i++)
		buf_printf(&out, "%s%s", i > 0 ? ", " : "", s->roles[i]);
	return arena_str(a, buf_view(&out));
}

static void write_rules(struct explain_query *q, struct jw *w)
{
	const struct spec *s = q->app->spec;
	const struct survey *v = &q->survey;
	struct arena *a = q->arena;
	jw_arr(w, "rules");
	rule(q, w, REJECT_ROLE, "role", roles_text(a, s), NULL);
	if (s->constraint_count > 0 || v->short_of[REJECT_CONSTRAINT] > 0)
		rule(q, w, REJECT_CONSTRAINT, "constraints", s->constraint_count > 0 ? constraints_text(a, s) : "the masters' region", NULL);
	if (v->bound)
		rule(q, w, REJECT_RESERVATION, "volume", "an agent that has it", NULL);
	if (v->short_of[REJECT_MAINTENANCE] > 0)
		rule(q, w, REJECT_MAINTENANCE, "agent", "neither drained nor deactivated", NULL);
	rule(q, w, REJECT_CPUS, "cpus", milli_text(a, s->cpus_milli), milli_text(a, v->most_cpus));
	rule(q, w, REJECT_MEM, "mem", milli_text(a, s->mem_milli), milli_text(a, v->most_mem));
	if (s->disk_milli + s->volumes_milli > 0)
		rule(q, w, REJECT_DISK, "disk", milli_text(a, s->disk_milli + s->volumes_milli), milli_text(a, v->most_disk));
	if (s->gpus_milli > 0)
		rule(q, w, REJECT_GPUS, "gpus", milli_text(a, s->gpus_milli), milli_text(a, v->most_gpus));
	if (v->short_of[REJECT_SCARCE] > 0)
		rule(q, w, REJECT_SCARCE, "GPUs kept for others", "an agent without free GPUs", NULL);
	if (spec_agent_ports(s) > 0)
		rule(q, w, REJECT_PORTS, "ports", arena_printf(a, "%zu", spec_agent_ports(s)), NULL);
	jw_end(w);
}

static enum words words_for(const char *service) { return service ? WORDS_OF_COMPOSE : WORDS_OF_DCOS; }

static void write_change(const struct explain_query *q, struct jw *w)
{
	struct causes change = { .arena = q->arena };
	survey_suggest(&q->survey, &change);
	if (change.count > 0)
		jw_str(w, "smallestChange", causes_say(&change, CAUSES_ALL, q->service ? service_names_in(q->app->ma, &change) : NULL));
}

/* ---- timeline ---- */

static void tell_instance(struct timeline *st, const struct instance *i, const char *name)
{
	timeline_add(st, i->staged_us, "%s was launched on %s%s%s", name, i->host, i->placement ? ": " : "", i->placement ? i->placement : "");
	timeline_add(st, i->started_us, "%s runs", name);
	if (i->since_us != i->started_us && i->since_us != i->staged_us)
		timeline_add(st, i->since_us, "%s is %s%s%s", name, task_state_name(i->state), i->message && *i->message ? ": " : "",
			  i->message ? i->message : "");
	for (size_t k = 0; k < i->check_count; k++) {
		const mesos_v1_CheckResult *c = &i->checks[k];
		const char *which = i->check_count > 1 ? arena_printf(st->arena, " %zu", k + 1) : "";
		const char *again = c->consecutive_failures > 1 ? arena_printf(st->arena, " %u times in a row", c->consecutive_failures) : "";
		timeline_add(st, c->first_success_us, "health check%s of %s first succeeded", which, name);
		timeline_add(st, c->last_failure_us, "health check%s of %s failed%s: %s", which, name, again, c->cause ? c->cause : "no answer");
	}
}

static void write_timeline(const struct app *app, const char *service, struct http_req *r, struct jw *w)
{
	struct timeline st = { .arena = &r->arena, .words = words_for(service) };
	const struct ended_deployment *undone = app->spec ? outcomes_undone_by(app->ma, app->spec->version) : NULL;
	const struct failure *f = &app->failure;
	const struct deployment *d = app->deployment;
	if (app->spec) {
		timeline_add(&st, app->spec->first_us, "the [app|service] was defined");
		if (app->spec->unix_us != app->spec->first_us)
			timeline_add(&st, app->spec->unix_us, "the [app|service] was updated to its current version");
	}
	if (undone)
		timeline_add(&st, app->spec->unix_us, "this version rolls a deployment back: %s",
			     outcomes_reason(app->ma, r, undone));
	if (d)
		timeline_add(&st, d->unix_us, "deployment %s began; it is at step %u of %u", d->id, d->step + 1, d->step_count);
	size_t first = app->instance_count > FAILURES_TOLD ? app->instance_count - FAILURES_TOLD : 0;
	for (size_t i = first; i < app->instance_count; i++)
		tell_instance(&st, app->instances[i], service ? service : app->instances[i]->task_id);
	if (f->task_id)
		timeline_add(&st, f->unix_us, "%s on %s ended as %s: %s", service ? service : f->task_id,
			     f->host ? f->host : "an agent",
			     task_state_name((mesos_v1_TaskState)f->state),
			     f->message && *f->message ? f->message : "no message");
	timeline_add(&st, app->stats.since_us, "it began to wait for [an offer|a server]");
	timeline_add(&st, app->stats.last_unused_us, "[the last unsuitable offer arrived|a server was last found unsuitable]");
	timeline_add(&st, app->stats.last_used_us, "[the last offer was used|a server was last chosen]");
	timeline_write(&st, w);
}

/* ---- the reply ---- */

static int64_t count_running(const struct app *app)
{
	int64_t running = 0;
	for (size_t i = 0; i < app->instance_count; i++)
		running += instance_running(app->instances[i]);
	return running;
}

static void write_summary(const struct app *app, const struct survey *s, enum words words, struct jw *w)
{
	AUTO_BUF struct buf out = BUF_INIT;
	int64_t running = count_running(app);
	if (app->spec)
		buf_printf(&out, "%lld of %lld instance%s run%s", (long long)running, (long long)app_wanted(app),
			   app_wanted(app) == 1 ? "" : "s", app_wanted(app) == 1 ? "s" : "");
	else
		buf_printf(&out, "it is being removed; %lld instance%s left", (long long)app->instance_count, app->instance_count == 1 ? " is" : "s are");
	quotas_say(&out, app->ma, app->id);
	jw_strn(w, "summary", buf_view(&out));
	if (store_trouble(app->ma->store))
		jw_str(w, "trouble", store_trouble(app->ma->store)->text);     /* it blocks all launches and changes */
	out_waiting_by(w, app, s, words);
}

/* Names the last task that failed under the current definition; its output is the most useful. */
static void write_failed_task(const struct app *app, struct jw *w)
{
	const struct failure *f = &app->failure;
	if (f->task_id && app->spec && f->unix_us >= app->spec->unix_us)
		jw_str(w, "failedTask", f->task_id);
}

static void write_waiting(struct explain_query *q, const char *framework_id, struct jw *w)
{
	write_rules(q, w);
	write_change(q, w);
	mesos_explain_offers(q->app->ma->master->mesos, framework_id, q->arena, w);
}

void marathon_explain_task(struct marathon *ma, struct spec *s, const char *framework_id, struct arena *a, struct jw *w)
{
	const struct app alone = { .ma = ma, .id = (char *)s->id, .spec = s, .to_launch = 1, .waits = WAIT_LAUNCH };
	struct explain_query q = { .arena = a, .app = &alone, .survey = survey(&alone) };
	out_waiting_by(w, &alone, &q.survey, WORDS_OF_DCOS);
	write_waiting(&q, framework_id, w);
}

bool marathon_explain(struct marathon *ma, const char *id, struct http_req *r, struct jw *w)
{
	const struct app *app = ma->loaded ? app_find(ma, id) : NULL;
	if (!app)
		return false;
	struct explain_query q = { .arena = &r->arena, .app = app };
	bool waits = waits_for_offer(app);
	if (waits)
		q.survey = survey(app);
	jw_obj(w, NULL);
	jw_str(w, "kind", "app");
	jw_str(w, "id", app->id);
	if (str_eq_c(http_query(r, "words"), "compose"))
		q.service = service_names_find(ma, &r->arena, app->id);
	if (q.service)
		jw_str(w, "name", q.service);
	write_summary(app, waits ? &q.survey : NULL, words_for(q.service), w);
	write_failed_task(app, w);
	if (waits)
		write_waiting(&q, ma->client.id, w);
	write_timeline(app, q.service, r, w);
	jw_end(w);
	return true;
}

bool marathon_explain_group(struct marathon *ma, const char *id, struct arena *a, struct jw *w)
{
	AUTO_BUF struct buf summary = BUF_INIT;
	size_t count, complete = 0;
	if (!ma->loaded || !group_exists(ma, id))
		return false;
	struct app **apps = apps_within(ma, a, id, &count);
	jw_obj(w, NULL);
	jw_str(w, "kind", "group");
	jw_str(w, "id", id);
	jw_arr(w, "apps");
	for (size_t i = 0; i < count; i++) {
		int64_t running = count_running(apps[i]);
		complete += running >= app_wanted(apps[i]);
		jw_obj(w, NULL);
		jw_str(w, "id", apps[i]->id);
		jw_int(w, "running", running);
		jw_int(w, "instances", app_wanted(apps[i]));
		out_waiting(w, apps[i]);
		jw_end(w);
	}
	jw_end(w);
	buf_printf(&summary, "all instances run in %zu of %zu app%s", complete, count,
		   count == 1 ? "" : "s");
	quotas_say(&summary, ma, id);
	jw_strn(w, "summary", buf_view(&summary));
	jw_end(w);
	return true;
}
