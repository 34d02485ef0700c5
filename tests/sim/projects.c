/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Releases of a whole project, as `dcos compose up` makes them: a database, its migration, a site, a
 * queue with an exclusive volume, and an init service that nobody awaits. Images are missing or slow, versions crash or never get ready,
 * agents are drained or away, volumes are moved, and leaders change.
 *
 * The master's own code decides (scheduler/decide.h and the files that it names). The agents, the
 * registry and the acting on decisions are modelled here. As on the master, an app is looked at only
 * after a change or when its decision has asked for that.
 *
 * Each release comes from a push, and is recorded as release/decide.h and git's agenda say. Logins
 * and pushers go away meanwhile, and operators cancel deployments or force changes.
 */
#include <stdio.h>
#include <unistd.h>

#include "net/base/rnd.h"
#include "roles/compose/release/decide.h"
#include "roles/master/git/model/agenda.h"
#include "roles/master/marathon/scheduler/decide.h"
#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/scheduler/ends.h"
#include "roles/master/marathon/scheduler/order.h"
#include "roles/master/marathon/scheduler/pulls.h"
#include "roles/mesos/task_cause.h"
#include "tests/sim/planned.h"

#define AGENTS        3
#define TASKS_MAX     16
#define STORM_SECONDS 3000
#define CALM_SECONDS  600

enum service_name {
	SERVICE_DB,
	SERVICE_MIGRATION,
	SERVICE_SITE,
	SERVICE_QUEUE,
	SERVICE_INIT,
	SERVICES
};
enum flaw {
	FLAW_NONE,
	FLAW_NO_IMAGE,
	FLAW_CRASHES,
	FLAW_EXITS_EARLY, /* it crashes before it has written anything */
	FLAW_NEVER_READY, /* the site has no check, so there only its port stays closed */
	FLAWS
};

struct project_image {
	int number; /* newer images have higher ones */
	enum flaw flaw;
	bool on_agent[AGENTS];
	bool has_succeeded; /* of a migration */
};

struct project_version {
	struct spec spec; /* first */
	struct project_image *image;
};

struct project_task {
	struct instance in; /* first */
	struct project_image *image;
	size_t agent;
};

struct project_pull {
	struct pull_status is; /* first */
	struct project_image *image;
	size_t agent;
	int64_t ended_us;
};

struct project_service {
	struct app app; /* first */
	struct instance *tasks[TASKS_MAX];
	struct project_version *before; /* what its deployment replaces */
	bool dirty, fails;
	bool had_finished; /* its task had ended for good when the deployment began */
	bool has_written;  /* an instance of its version has changed the volume */
	int64_t wake_us;
};

struct project_agent {
	char id[4];
	int64_t drain_us;      /* since when; 0: not draining */
	int64_t away_until_us; /* it has not connected to the new leader yet */
};

/* A release's result is here the list of its configurations. */
struct project_books {
	struct project_record *record;
	struct dom *git;
	struct git_task push;
	bool has_pusher, has_login;
	bool has_restart; /* a further change follows the definitions */
	enum release_stage stage;
	int64_t since_us;
	struct deployment_outcome *outcome; /* of the newest release's deployment; replicated */
};

struct project {
	uint64_t seed;
	struct rnd rnd;
	struct arena arena;
	struct cluster_facts facts;
	struct map apps, groups, pulls;
	struct project_service services[SERVICES];
	struct project_agent agents[AGENTS];
	struct deployment *deployment; /* NULL: none */
	bool undoes;                   /* the deployment is a rollback */
	int versions;
	size_t home;           /* the agent with the database's volume */
	int data_format;       /* the newest image that has run on that volume */
	int64_t held_until_us; /* a task of another app has the queue's volume */
	bool knows_port;       /* this leader has seen the site listen before the deployment */
	bool calm;
	struct project_books books;
	struct chaos_figures figures;
};

#define each_service(p, s)                                                                         \
	for (struct project_service *s = (p)->services; s < (p)->services + SERVICES; s++)

static struct project_task *task_of(struct instance *i)
{
	return (struct project_task *)i;
}

static struct project_version *version_of(const struct app *app)
{
	return (struct project_version *)app->spec;
}

static bool one_in(struct project *p, uint64_t n)
{
	return rnd_below(&p->rnd, n) == 0;
}

static bool is_named(const struct project *p, const struct project_service *s,
		     enum service_name name)
{
	return s == &p->services[name];
}

static size_t agent_number(const char *agent_id)
{
	return (size_t)(agent_id[1] - '0');
}

static bool agent_answers(void *arg, const char *agent_id)
{
	const struct project *p = arg;
	return p->facts.unix_us >= p->agents[agent_number(agent_id)].away_until_us;
}

static int64_t count_ready(const struct app *app)
{
	int64_t n = 0;
	for (size_t k = 0; k < app->instance_count; k++)
		n += instance_ready(app->instances[k]);
	return n;
}

static void must(struct project *p, bool holds, const char *otherwise)
{
	unsigned long long seed = p->seed;
	if (holds)
		return;
	printf("seed %llu, second %lld: %s\n", seed, (long long)(p->facts.unix_us / SEC),
	       otherwise);
	each_service(p, s)
	{
		printf("%s wants %s, flaw %d, waits %d%s\n", s->app.id,
		       s->app.spec->last_config_change_at, version_of(&s->app)->image->flaw,
		       s->app.waits, s->app.deployment ? ", deploying" : "");
		for (size_t k = 0; k < s->app.instance_count; k++) {
			const struct instance *i = s->tasks[k];
			printf("  %s on %s%s%s%s\n", i->config, i->agent_id,
			       instance_ready(i) ? " ready" : "", i->leaving ? " leaving" : "",
			       i->killing ? " killing" : "");
		}
	}
	printf("replay: make sim SIM=projects SEEDS=%llu-%llu\n", seed, seed);
	(void)fflush(stdout);
	_exit(1);
}

/* ---- the invariants ---- */

/* Whether the release has a tag that does not exist, and an agent could have found that out. */
static bool has_mistyped_tag(struct project *p)
{
	if (p->undoes)
		return false; /* nothing undoes a rollback, so it restores the services that it can */
	each_service(p, s)
	{
		if (!s->app.deployment || version_of(&s->app)->image->flaw != FLAW_NO_IMAGE)
			continue;
		for (size_t k = 0; k < s->app.instance_count; k++)
			if (agent_answers(p, s->tasks[k]->agent_id))
				return true;
	}
	return false;
}

static void check_stop(struct project *p, const struct project_service *s, struct instance *i)
{
	const struct app *app = &s->app;
	if (i->eviction != EVICT_NOT)
		return; /* an operator has asked for that */
	if (is_named(p, s, SERVICE_MIGRATION))
		must(p, !instance_running(i), "a running migration was stopped");
	if (is_named(p, s, SERVICE_SITE) && instance_ready(i))
		must(p, count_ready(app) > (int64_t)(app->spec->health_min * 2),
		     "planned work took the site below its minimum");
	bool has_data = is_named(p, s, SERVICE_DB) || is_named(p, s, SERVICE_QUEUE);
	if (!has_data || !instance_ready(i) || i->leaving)
		return;
	must(p, version_of(app)->image->on_agent[task_of(i)->agent],
	     "an instance with data stopped before its successor's image was there");
	must(p, !app->deployment || !has_mistyped_tag(p),
	     "an instance with data stopped although a tag is mistyped");
}

static void check_launch(struct project *p, const struct project_service *s,
			 const struct project_version *v)
{
	const struct app *migration = &p->services[SERVICE_MIGRATION].app;
	if (is_named(p, s, SERVICE_DB) || is_named(p, s, SERVICE_QUEUE))
		must(p, s->app.instance_count == 0, "two instances share an exclusive volume");
	if (is_named(p, s, SERVICE_QUEUE))
		must(p, p->facts.unix_us >= p->held_until_us,
		     "an exclusive volume was taken from another app's task");
	if (is_named(p, s, SERVICE_DB))
		must(p, v->image->number >= p->data_format,
		     "an old image was started on data that a newer image has written");
	if (is_named(p, s, SERVICE_SITE) && v == version_of(&s->app) && v != s->before &&
	    p->deployment && !p->undoes &&
	    p->services[SERVICE_MIGRATION].before != version_of(migration))
		must(p, version_of(migration)->image->has_succeeded,
		     "the site's new version started before its migration had succeeded");
}

static void check_kept(struct project *p, const struct project_service *s)
{
	bool runs = s->app.instance_count > 0 && instance_running(s->tasks[0]);
	must(p, is_named(p, s, SERVICE_DB),
	     "a service that asks for a rollback was not rolled back");
	must(p, s->has_written || runs || p->deployment->unix_us < p->facts.elected_us,
	     "a version that has changed no data was not rolled back");
}

static void check_success(struct project *p)
{
	each_service(p, s)
	{
		const struct project_image *image = version_of(&s->app)->image;
		if (p->undoes || version_of(&s->app) == s->before)
			continue;
		bool is_unjudged = is_named(p, s, SERVICE_SITE) &&
				   image->flaw == FLAW_NEVER_READY && !p->knows_port;
		must(p, image->flaw == FLAW_NONE || is_unjudged,
		     "a broken release ended as a success");
		must(p, !s->app.spec->run_once || image->has_succeeded,
		     "a release ended before its migration");
	}
}

static void check_calm(struct project *p)
{
	must(p, !project_record_first_pending(p->books.record), "a release has not ended");
	must(p, !p->deployment, "a deployment has not ended");
	each_service(p, s)
	{
		must(p, s->app.spec->may_end || count_ready(&s->app) == s->app.spec->instances,
		     "a service has not become whole");
		for (size_t k = 0; k < s->app.instance_count; k++)
			must(p, p->agents[task_of(s->tasks[k])->agent].drain_us == 0,
			     "a drain has not ended");
	}
}

/* ---- the records of releases ---- */

static const char *what_runs(struct project *p)
{
	const char *all = "";
	for (size_t k = 0; k < SERVICES; k++)
		all = arena_printf(&p->arena, "%s %s", all,
				   p->services[k].app.spec->last_config_change_at);
	return all;
}

static void check_books(struct project *p)
{
	const struct release *current = project_record_standing(p->books.record);
	const struct release *newest = p->books.record->newest;
	const struct dom *row = git_agenda_row(p->books.git, "/p");
	const bool is_good = newest->state == RELEASE_SUCCEEDED;
	must(p, cstr_eq(current->parts[PART_RESULT], what_runs(p)),
	     "the current release does not describe what runs");
	must(p, !is_good || !p->undoes, "a release that was undone has succeeded");
	must(p, is_good || p->undoes || !p->books.has_login,
	     "a release has failed without a cause");
	must(p, cstr_eq(dom_text(row, "state", ""), is_good ? GIT_SUCCEEDED : GIT_FAILED),
	     "git and the release disagree about the outcome");
	must(p,
	     current->state != RELEASE_SUCCEEDED ||
		     cstr_eq(dom_text(row, "deployed", NULL), current->commit),
	     "git does not name the commit of the current release");
}

static void enter_stage(struct project *p, enum release_stage stage)
{
	p->books.stage = stage;
	p->books.since_us = p->facts.unix_us;
}

static void begin_release(struct project *p, const char *commit)
{
	struct project_books *b = &p->books;
	b->push = (struct git_task){ .deed = GIT_DEPLOY, .project = "/p", .commit = commit };
	const struct dom *row = git_agenda_begin(b->git, &b->push, p->facts.unix_us);
	struct release *r = project_record_add(b->record, RELEASE_FILES, RELEASE_DEPLOYING);
	r->created = dom_text(row, "time", "");
	r->author = r->reason = "";
	r->commit = commit;
	r->parts[PART_RESULT] = what_runs(p);
	(void)project_record_trim(b->record, 3, INT64_MAX);
	b->has_pusher = b->has_login = true;
	b->has_restart = one_in(p, 4);
	b->outcome = NULL;
	enter_stage(p, STAGE_DEPLOYING);
}

static void step_release(struct project *p)
{
	struct project_books *b = &p->books;
	struct release *r = project_record_first_pending(b->record);
	if (!r)
		return;
	const struct release_step step = release_decide(&(struct release_facts){
		.stage = b->stage,
		.waited_us = p->facts.unix_us - b->since_us,
		.is_busy = b->stage == STAGE_DEPLOYING ? !b->outcome : p->deployment != NULL,
		.position = OF_DEFINITIONS,
		.outcome = b->outcome,
		.is_young = true,
		.watch_us = 2 * SEC,
	});
	if (step.corrects_result)
		r->parts[PART_RESULT] = what_runs(p);
	if (step.action == RELEASE_ENDS)
		project_record_end(r, step.state);
	else if (step.action == RELEASE_GOES_ON && b->has_restart && !b->has_login)
		project_record_end(r, RELEASE_FAILED);
	else if (step.action != RELEASE_WAITS)
		enter_stage(p, step.action == RELEASE_GOES_ON ? STAGE_VERIFYING : STAGE_UNDOING);
	if (b->has_pusher && one_in(p, 30)) {
		git_agenda_end(b->git, &b->push, "the push was interrupted");
		b->has_pusher = false;
	}
	if (!b->has_pusher || !project_record_is_pending(r))
		git_agenda_follow(git_agenda_row(b->git, "/p"), b->record);
	if (!project_record_is_pending(r))
		check_books(p);
}

/* A new leader has only the stored record and the outcome. */
static void reload_books(struct project *p)
{
	AUTO_BUF struct buf stored = BUF_INIT;
	yyjson_val *json = NULL;
	project_record_write(p->books.record, &stored);
	must(p, json_parse_in(&p->arena, buf_view(&stored), &json, NULL) == 0,
	     "the record is no JSON");
	p->books.record = project_record_read(&p->arena, json);
	p->books.has_pusher = false;
	enter_stage(p, STAGE_DEPLOYING);
}

/* Only the release's own deployment counts, and not that of its rollback. */
static void record_outcome(struct project *p, struct deployment_outcome outcome)
{
	if (p->undoes)
		return;
	p->books.outcome = arena_new(&p->arena, struct deployment_outcome);
	*p->books.outcome = outcome;
}

/* ---- deployments ---- */

static char *next_version(struct project *p)
{
	return arena_printf(&p->arena, "v%05d", ++p->versions);
}

static struct project_version *copy_version(struct project *p, const struct project_version *v,
					    const char *name)
{
	struct project_version *copy = arena_new(&p->arena, struct project_version);
	*copy = *v;
	copy->spec.version = name;
	return copy;
}

static void lock_apps(struct project *p)
{
	struct deployment *d = p->deployment;
	for (size_t i = 0; d && i < d->action_count; i++) {
		struct project_service *s = map_find_c(&p->apps, d->actions[i].app);
		deployment_lock_app(d, &s->app, d->actions[i].step);
		s->dirty = true;
	}
	if (d)
		deployment_note_originals(d, &p->apps);
}

/* after: the new version of each service; NULL: it stays as it is. */
static void deploy(struct project *p, struct project_version *const *after, bool undoes)
{
	struct app_change changes[SERVICES];
	struct deployment *d = arena_new(&p->arena, struct deployment);
	d->unix_us = p->facts.unix_us;
	d->actions = arena_array(&p->arena, struct action, (size_t)2 * SERVICES);
	d->originals = arena_array(&p->arena, struct original, SERVICES);
	for (size_t k = 0; k < SERVICES; k++) {
		struct project_service *s = &p->services[k];
		struct app *app = &s->app;
		changes[k] = (struct app_change){ .id = app->id,
						  .before = app->spec,
						  .after = after[k] ? &after[k]->spec : app->spec };
		s->before = version_of(app);
		s->had_finished = app_ended(app) > 0;
		s->dirty = true;
		app->deployment = NULL;
		app->fallback = (struct fallback){ 0 };
		if (!after[k])
			continue;
		d->originals[d->original_count++] =
			(struct original){ app->id, (char *)app->spec->version };
		app->spec = &after[k]->spec;
		app->has_run = s->fails = s->has_written = false;
		app->writers = 0;
		for (size_t n = 0; n < app->instance_count; n++)
			s->tasks[n]->is_writer = false;
	}
	d->action_count = plan_make(changes, SERVICES, d->actions, &d->step_count);
	p->deployment = d;
	p->undoes = undoes;
	p->knows_port = p->services[SERVICE_SITE].app.open_port != 0;
	lock_apps(p);
}

/* A release also mends each service that an earlier release has left broken. */
static void release(struct project *p)
{
	struct project_version *after[SERVICES] = { 0 };
	const char *name = next_version(p);
	for (size_t k = 0; k < SERVICES; k++) {
		const struct project_version *now = version_of(&p->services[k].app);
		if (now->image->flaw == FLAW_NONE && one_in(p, 2))
			continue;
		after[k] = copy_version(p, now, name);
		after[k]->spec.last_config_change_at = name;
		if (k == SERVICE_DB && now->image->flaw == FLAW_NONE && one_in(p, 2))
			continue; /* only a setting changes */
		after[k]->spec.image = name;
		after[k]->image = arena_new(&p->arena, struct project_image);
		after[k]->image->number = p->versions;
		if (!p->calm && k != SERVICE_INIT && one_in(p, 4))
			after[k]->image->flaw = (enum flaw)rnd_below(&p->rnd, FLAWS);
	}
	deploy(p, after, false);
	begin_release(p, name);
}

static void roll_back(struct project *p, enum deployment_end kind)
{
	struct deployment_outcome outcome = { .kind = kind };
	struct project_version *after[SERVICES] = { 0 };
	const char *name = next_version(p);
	for (size_t k = 0; k < SERVICES; k++) {
		const struct project_service *s = &p->services[k];
		if (version_of(&s->app) == s->before)
			continue;
		if (decide_keeps_version(&p->facts, p->deployment, &s->app, &s->before->spec))
			check_kept(p, s);
		else
			after[k] = copy_version(p, s->before, name);
		outcome.reverted += after[k] != NULL;
		outcome.remaining += after[k] == NULL;
	}
	if (outcome.remaining > 0 && kind == ENDED_ROLLED_BACK)
		outcome.kind = ENDED_PARTLY_ROLLED_BACK;
	record_outcome(p, outcome);
	deploy(p, after, true);
}

static void blame(struct project *p)
{
	if (p->deployment->blame)
		return;
	p->deployment->blame = "failed";
	p->deployment->blamed_us = p->facts.now_us;
}

static void step_deployment(struct project *p)
{
	struct deployment *d = p->deployment;
	enum deployment_move move = decide_deployment(&p->facts, d);
	if (move == DEPLOYMENT_ROLLS_BACK)
		roll_back(p, ENDED_ROLLED_BACK);
	if (move == DEPLOYMENT_ROLLS_BACK || move == DEPLOYMENT_FAILS)
		return;
	each_service(p, s)
	{
		if (d->has_waiters && order_releases(&p->facts, d, &s->app))
			s->app.released = s->dirty = true;
	}
	if (move == DEPLOYMENT_WAITS)
		return;
	d->step++;
	each_service(p, s)
	{
		s->dirty |= s->app.deployment && s->app.deployment_step == d->step;
		if (s->app.deployment_step < d->step)
			s->app.deployment = NULL;
	}
	if (d->step < d->step_count)
		return;
	check_success(p);
	record_outcome(p, (struct deployment_outcome){ .kind = ENDED_FINISHED });
	p->deployment = NULL;
}

/* ---- the leader ---- */

static void launch(struct project *p, struct project_service *s, const struct spec *spec)
{
	const struct project_version *v = (const struct project_version *)spec;
	size_t agent = is_named(p, s, SERVICE_DB) ? p->home : rnd_below(&p->rnd, AGENTS);
	s->dirty = true; /* it asks for offers until it is launched */
	if (p->agents[agent].drain_us != 0 || !agent_answers(p, p->agents[agent].id))
		return;
	check_launch(p, s, v);
	must(p, s->app.instance_count < TASKS_MAX, "instances pile up");
	struct project_task *t = arena_new(&p->arena, struct project_task);
	t->image = v->image;
	t->agent = agent;
	t->in = (struct instance){
		.app = &s->app,
		.task_id = arena_printf(&p->arena, "t%llu",
					(unsigned long long)p->figures.operations++),
		.config = (char *)spec->last_config_change_at,
		.agent_id = p->agents[agent].id,
		.state = mesos_v1_TaskState_TASK_STAGING,
		.staged_us = p->facts.unix_us,
		.awaits_readiness = !spec->may_end,
		.awaited_port = decide_awaited_port(&s->app, spec),
		.watches_data = decide_watches_data(&s->app, spec),
	};
	s->tasks[s->app.instance_count++] = &t->in;
}

static void start_pull(struct project *p, const struct pull_request *r)
{
	AUTO_FREE char *key = pulls_key(r->app, r->agent_id);
	if (map_find_c(&p->pulls, key))
		return;
	struct project_pull *pull = arena_new(&p->arena, struct project_pull);
	pull->is =
		(struct pull_status){ r->app->id, r->agent_id, r->app->spec->last_config_change_at,
				      PULL_RUNNING, "no such image" };
	pull->image = version_of(r->app)->image;
	pull->agent = agent_number(r->agent_id);
	(void)map_put_c(&p->pulls, key, pull);
}

static struct app_facts gather(struct project *p, struct project_service *s)
{
	struct app *app = &s->app;
	if (!app->deployment)
		app->fallback.spec = NULL;
	if (!app->spec->writes_data && !app->spec->run_once && app_replaced_version(app) &&
	    decide_needs_fallback(&p->facts, app, s->fails))
		app->fallback.spec = &s->before->spec;
	return (struct app_facts){
		.fails = s->fails,
		.volume_held = decide_needs_holders(app) && p->facts.unix_us < p->held_until_us,
	};
}

static void step_service(struct project *p, struct project_service *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct app_facts is = gather(p, s);
	const struct app_decision d = decide_app(&a, &p->facts, &s->app, &is);
	const struct reconcile_out *out = &d.instances;
	s->dirty = out->kill_count > 0;
	s->wake_us = out->wake_us;
	s->app.done = out->done;
	s->app.waits = out->waits;
	if (d.fault.kind != FAULT_NONE)
		blame(p);
	if (d.awaits_apps)
		s->app.deployment->has_waiters = true;
	for (size_t k = 0; k < d.pull_count; k++)
		start_pull(p, &d.pulls[k]);
	for (size_t k = 0; k < out->kill_count; k++) {
		check_stop(p, s, out->kill[k]);
		out->kill[k]->killing = true;
	}
	for (int64_t k = 0; k < out->restore + out->launch; k++)
		launch(p, s, k < out->restore ? s->app.fallback.spec : s->app.spec);
}

/* Drains are forced. The migration gets time to finish. */
static void look_at_drain(struct project *p, const struct project_agent *agent)
{
	struct departure rows[SERVICES];
	struct drain_facts f = { .unix_us = p->facts.unix_us,
				 .elected_us = p->facts.elected_us,
				 .since_us = agent->drain_us,
				 .draining = true,
				 .connected = agent_answers(p, agent->id) };
	for (size_t k = 0; k < SERVICES; k++) {
		const struct project_service *s = &p->services[k];
		rows[k] = (struct departure){ .spec = s->app.spec,
					      .fails = s->fails || s->app.waits == WAIT_TURN };
		departure_count(&rows[k], s->tasks, s->app.instance_count, agent->id);
		rows[k].forced_us = agent->drain_us;
		rows[k].room = departure_needs(&rows[k]);
		f.busy |= rows[k].here > 0 &&
			  (s->app.spec->run_once || departure_holds_others(&rows[k]));
	}
	for (size_t k = 0; k < SERVICES; k++) {
		struct project_service *s = &p->services[k];
		enum departure_move move = departure_decide(&f, &rows[k], false);
		if (s->app.spec->run_once)
			move = departure_evicts_runs(&f) ? DEPARTURE_EVICTED : DEPARTURE_STAYS;
		for (size_t n = 0; move != DEPARTURE_STAYS && n < s->app.instance_count; n++) {
			if (s->tasks[n]->agent_id != agent->id)
				continue;
			s->tasks[n]->leaving = s->dirty = true;
			if (move == DEPARTURE_EVICTED)
				s->tasks[n]->eviction = EVICT_STOP;
		}
	}
}

static void step_services(struct project *p)
{
	each_service(p, s)
	{
		if (s->dirty || (s->wake_us != 0 && s->wake_us <= p->facts.unix_us))
			step_service(p, s);
	}
}

static void lead(struct project *p)
{
	for (size_t k = 0; k < AGENTS; k++)
		if (p->agents[k].drain_us != 0)
			look_at_drain(p, &p->agents[k]);
	step_services(p);
	if (!p->deployment)
		return;
	step_deployment(p);
	step_services(p);
}

/* What is not replicated is lost, and the deployment starts again at its first step. */
static void change_leader(struct project *p)
{
	p->facts.elected_us = p->facts.unix_us;
	p->knows_port = false;
	map_clear(&p->pulls);
	for (size_t k = 0; k < AGENTS; k++)
		p->agents[k].away_until_us =
			p->facts.unix_us + (int64_t)rnd_below(&p->rnd, 5) * SEC;
	each_service(p, s)
	{
		s->dirty = true;
		s->app.has_run = s->app.done = false;
		s->app.writers = s->app.open_port = 0;
		s->app.waits = WAIT_NOTHING;
		s->app.fallback = (struct fallback){ 0 };
		for (size_t k = 0; k < s->app.instance_count; k++) {
			s->tasks[k]->leaving = s->tasks[k]->visible = s->tasks[k]->is_writer =
				false;
			s->tasks[k]->eviction = EVICT_NOT;
		}
	}
	if (p->deployment) {
		p->deployment->step = 0;
		p->deployment->blame = NULL;
		p->deployment->has_waiters = false;
	}
	lock_apps(p);
	reload_books(p);
	p->figures.leaders++;
}

/* ---- agents and the registry ---- */

static void end_task(struct project *p, struct project_service *s, size_t k,
		     mesos_v1_TaskState state, char *message)
{
	struct instance *i = s->tasks[k];
	const mesos_v1_TaskStatus status = { .state = state, .message = message };
	bool failed = state == mesos_v1_TaskState_TASK_FAILED;
	rec_Ends ends;
	bool counts = ends_count(&p->facts, i, &status, &ends);
	if (counts)
		s->app.ends = ends;
	bool is_unasked = failed || (state == mesos_v1_TaskState_TASK_FINISHED && !counts);
	if (is_unasked && ends_fail_update(&p->facts, i, false)) {
		must(p, failed || !s->had_finished,
		     "status 0 failed an update, although the version before had finished too");
		blame(p);
	}
	if (failed && i->is_writer && i->watches_data &&
	    task_of(i)->image->flaw == FLAW_EXITS_EARLY)
		s->app.writers--;
	else if (instance_running(i) && instance_current(i, s->app.spec) && !failed)
		s->has_written = true; /* nobody has looked */
	s->fails |= failed && instance_current(i, s->app.spec);
	s->tasks[k] = s->tasks[--s->app.instance_count];
	if (is_named(p, s, SERVICE_QUEUE) && one_in(p, 3))
		p->held_until_us = p->facts.unix_us + 10 * SEC;
}

static void start_program(struct project *p, struct project_service *s, struct project_task *t)
{
	t->image->on_agent[t->agent] = true;
	t->in.state = mesos_v1_TaskState_TASK_RUNNING;
	t->in.started_us = p->facts.unix_us;
	t->in.visible = instance_ready(&t->in);
	if (instance_current(&t->in, s->app.spec)) {
		s->app.has_run = t->in.is_writer = true;
		s->app.writers++;
		s->has_written |= t->image->flaw != FLAW_EXITS_EARLY;
	}
	if (is_named(p, s, SERVICE_DB) && t->image->flaw != FLAW_EXITS_EARLY)
		p->data_format = MAX(p->data_format, t->image->number);
}

/* A task without a check counts as ready after a while, unless it has to open a port. */
static bool stays_unready(const struct project *p, const struct project_service *s,
			  const struct project_task *t)
{
	return t->image->flaw == FLAW_NEVER_READY &&
	       (!is_named(p, s, SERVICE_SITE) || t->in.awaited_port != 0);
}

/* Returns whether the task has changed. */
static bool advance(struct project *p, struct project_service *s, size_t k)
{
	struct instance *i = s->tasks[k];
	struct project_task *t = task_of(i);
	bool once = s->app.spec->may_end;
	if (i->killing) {
		end_task(p, s, k, mesos_v1_TaskState_TASK_KILLED, NULL);
	} else if (t->image->flaw == FLAW_NO_IMAGE) {
		end_task(p, s, k, mesos_v1_TaskState_TASK_FAILED, SAYS_LAUNCH_FAILED "no image");
	} else if (once && !one_in(p, 5)) {
		return false; /* a migration is slow to start and to finish */
	} else if (!instance_running(i)) {
		start_program(p, s, t);
	} else if (t->image->flaw == FLAW_CRASHES || t->image->flaw == FLAW_EXITS_EARLY ||
		   (once && t->image->flaw != FLAW_NONE)) {
		end_task(p, s, k, mesos_v1_TaskState_TASK_FAILED, SAYS_EXITED "1");
	} else if (once) {
		t->image->has_succeeded = true;
		end_task(p, s, k, mesos_v1_TaskState_TASK_FINISHED, SAYS_EXITED "0");
	} else if (stays_unready(p, s, t) || i->visible) {
		return false;
	} else {
		i->awaits_readiness = false;
		i->visible = true;
		s->app.open_port =
			is_named(p, s, SERVICE_SITE) && t->image->flaw == FLAW_NONE ? 80 : 0;
		i->visible_us = p->facts.unix_us;
		s->fails &= !instance_current(i, s->app.spec);
	}
	return true;
}

/* The registry also fails now and then for an image that it has. A result is kept for a minute. */
static void advance_pulls(struct project *p)
{
	map_each(&p->pulls, entry) {
		struct project_pull *pull = entry->value;
		struct project_service *s = map_find_c(&p->apps, pull->is.app_id);
		if (pull->is.state != PULL_RUNNING && p->facts.unix_us > pull->ended_us + MINUTE) {
			(void)map_remove_c(&p->pulls, entry->key);
			s->dirty = true;
		}
		if (pull->is.state != PULL_RUNNING || !agent_answers(p, pull->is.agent_id) ||
		    !one_in(p, 6))
			continue;
		bool fails = pull->image->flaw == FLAW_NO_IMAGE || (!p->calm && one_in(p, 15));
		pull->image->on_agent[pull->agent] |= !fails;
		pull->is.state = fails ? PULL_FAILED : PULL_DONE;
		pull->ended_us = p->facts.unix_us;
		s->dirty = true;
	}
}

static void pass_second(struct project *p)
{
	p->facts.now_us = p->facts.unix_us += SEC;
	p->figures.events++;
	advance_pulls(p);
	each_service(p, s)
	{
		for (size_t k = s->app.instance_count; k-- > 0;)
			if (agent_answers(p, s->tasks[k]->agent_id) && one_in(p, 2))
				s->dirty |= advance(p, s, k);
	}
	lead(p);
	if (one_in(p, 2))
		step_release(p);
}

/* ---- operators and accidents ---- */

/* Drains one agent and reactivates the others. AGENTS: reactivates all. */
static void drain_only(struct project *p, size_t agent)
{
	for (size_t k = 0; k < AGENTS; k++)
		p->agents[k].drain_us = k == agent ? p->facts.unix_us : 0;
	each_service(p, s)
	{
		s->dirty = true;
		for (size_t k = 0; k < s->app.instance_count; k++)
			s->tasks[k]->leaving = false;
	}
}

static void move_volume(struct project *p)
{
	struct project_service *db = &p->services[SERVICE_DB];
	p->home = rnd_below(&p->rnd, AGENTS);
	for (size_t k = 0; k < db->app.instance_count; k++)
		db->tasks[k]->eviction = EVICT_STOP;
	db->dirty = true;
}

/* A rollback cannot end if it returns to a database that an earlier release has left broken. */
static bool may_release(const struct project *p)
{
	if (project_record_first_pending(p->books.record))
		return false;
	return !p->deployment ||
	       (p->undoes && version_of(&p->services[SERVICE_DB].app)->image->flaw != FLAW_NONE);
}

/* An operator cancels a deployment that spares the database, or forces the old definitions. */
static void interfere(struct project *p)
{
	if (!p->deployment || p->undoes || p->deployment->original_count == 0)
		return;
	for (size_t k = SERVICE_DB; k <= SERVICE_MIGRATION; k++)
		if (version_of(&p->services[k].app) != p->services[k].before)
			return;
	roll_back(p, one_in(p, 2) ? ENDED_CANCELLED : ENDED_REPLACED);
}

static void disturb(struct project *p)
{
	struct project_service *s = &p->services[rnd_below(&p->rnd, SERVICES)];
	if (one_in(p, 80))
		change_leader(p);
	if (may_release(p) && one_in(p, 15))
		release(p);
	if (one_in(p, 60))
		drain_only(p, one_in(p, 3) ? rnd_below(&p->rnd, AGENTS) : AGENTS);
	if (one_in(p, 60))
		interfere(p);
	if (one_in(p, 60))
		p->books.has_login = false;
	if (one_in(p, 300))
		move_volume(p);
	if (one_in(p, 60) && s->app.instance_count > 0) {
		end_task(p, s, rnd_below(&p->rnd, s->app.instance_count),
			 mesos_v1_TaskState_TASK_GONE, NULL);
		s->dirty = true;
		p->figures.crashes++;
	}
}

static void pass_calm(struct project *p)
{
	for (int i = 0; i < CALM_SECONDS; i++)
		pass_second(p);
}

static void calm_down(struct project *p)
{
	p->calm = true;
	drain_only(p, (p->home + 1) % AGENTS);
	pass_calm(p);
	must(p, may_release(p), "a deployment has not ended");
	release(p);
	pass_calm(p);
	check_calm(p);
}

/* ---- the project ---- */

static struct spec *define(struct project *p, enum service_name name, char *id, const char *needs)
{
	struct project_service *s = &p->services[name];
	struct project_version *v = arena_new(&p->arena, struct project_version);
	v->image = arena_new(&p->arena, struct project_image);
	v->spec = (struct spec){
		.id = id,
		.version = "v00000",
		.last_config_change_at = "v00000",
		.image = "v00000",
		.json = "{}",
		.instances = 1,
		.rolls_back = true,
		.ready_us = MINUTE,
		.has_extensions = true,
		.dependencies = arena_array(&p->arena, const char *, 1),
		.dependency_count = needs != NULL,
		.start_suffices = needs ? arena_new(&p->arena, bool) : NULL,
	};
	v->spec.dependencies[0] = needs;
	s->app = (struct app){ .id = id, .spec = &v->spec, .instances = s->tasks };
	s->dirty = true;
	(void)map_put_c(&p->apps, id, s);
	return &v->spec;
}

static void define_project(struct project *p)
{
	struct spec *db = define(p, SERVICE_DB, "/db", NULL);
	db->volume_count = 1;
	db->irreversible = db->writes_data = true;

	struct spec *migration = define(p, SERVICE_MIGRATION, "/migration", "/db");
	migration->run_once = migration->may_end = true;

	struct spec *site = define(p, SERVICE_SITE, "/site", "/migration");
	site->instances = 2;
	site->health_min = one_in(p, 2) ? 1 : 0.5;
	site->over_max = one_in(p, 2) ? 1 : 0;
	site->upgrade = one_in(p, 2) ? UPGRADE_CANARY : UPGRADE_ROLLING;
	site->canaries = 1;
	site->observe_us = 5 * SEC;

	struct spec *queue = define(p, SERVICE_QUEUE, "/queue", NULL);
	queue->claim_count = 1;
	queue->irreversible = queue->writes_data = true;
	queue->json = "{\"labels\": {\"DCOS_ROLLBACK_DESPITE_DATA\": \"true\"}}";

	struct spec *init = define(p, SERVICE_INIT, "/init", NULL);
	init->may_end = true;
	init->health_min = init->over_max = 1;
	init->upgrade = UPGRADE_CANARY;
	init->canaries = 1;
	init->observe_us = 2 * SEC;
}

void projects_run(uint64_t seed, struct chaos_figures *out)
{
	AUTO_FREE struct project *p = xcalloc(1, sizeof(*p));
	p->seed = seed;
	p->arena = (struct arena)ARENA_INIT;
	p->facts = (struct cluster_facts){ .apps = &p->apps,
					   .groups = &p->groups,
					   .pulls = &p->pulls,
					   .agent_answers = agent_answers,
					   .arg = p };
	rnd_seed(&p->rnd, seed);
	for (size_t k = 0; k < AGENTS; k++)
		(void)snprintf(p->agents[k].id, sizeof(p->agents[k].id), "a%zu", k);
	define_project(p);
	p->books.git = dom_new(&p->arena, DOM_MAP);
	p->books.record = project_record_new(&p->arena, "/p", "p");
	project_record_add(p->books.record, RELEASE_ADOPTED, RELEASE_SUCCEEDED)
		->parts[PART_RESULT] = what_runs(p);
	pass_calm(p);
	for (int i = 0; i < STORM_SECONDS; i++) {
		disturb(p);
		pass_second(p);
	}
	calm_down(p);
	*out = p->figures;
	map_fini(&p->apps);
	map_fini(&p->pulls);
	arena_fini(&p->arena);
}
