/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/decide.h"

#include "net/base/array.h"
#include "roles/master/marathon/scheduler/ends.h"
#include "roles/master/marathon/scheduler/order.h"
#include "roles/master/marathon/scheduler/pulls.h"

#define VOLUME_LOOK_US    SEC          /* while another app holds an external volume */
#define RUN_LOOK_US       (10 * SEC)   /* whether a rollback still has to wait for a runOnce app */
#define PULL_LOOK_US      (200 * MSEC) /* while other apps of the deployment pull */
#define RETURN_LOOK_US    (200 * MSEC) /* while a dependency returns from a restore or move */
#define PULL_TOGETHER_MAX 100          /* apps of a deployment; each looks at all the others */
#define STRANDED_STEP_US  (5 * MINUTE)

/* One call of decide_app. */
struct deciding {
	struct arena *arena;
	const struct cluster_facts *facts;
	const struct app *app;
	struct app_decision out;
	int64_t surplus;    /* ready instances that may stop before the app has too few */
	bool switches;      /* as in app_facts */
	bool standby_fails; /* likewise */
	bool knows_others;  /* awaits_others is valid */
	bool awaits_others; /* another app of the deployment may still lack its image */
};

static void look_again(struct deciding *c, int64_t unix_us)
{
	int64_t *wake_us = &c->out.instances.wake_us;
	*wake_us = *wake_us == 0 ? unix_us : MIN(*wake_us, unix_us);
}

/* The first fault counts. */
static void fail(struct deciding *c, struct update_fault fault)
{
	const struct deployment *d = c->app->deployment;
	if (!d->blame && !d->for_good && c->out.fault.kind == FAULT_NONE)
		c->out.fault = fault;
}

static bool rolls_back(const struct app *app)
{
	return app_replaced_version(app) && app->spec->rolls_back;
}

/* ---- images ---- */

static bool has_requested(const struct deciding *c, const struct app *app)
{
	for (size_t k = 0; k < c->out.pull_count; k++)
		if (c->out.pulls[k].app == app)
			return true;
	return false;
}

/* Like pulls_state, but requests a pull that is unknown. A requested pull counts as running. */
static enum pull_state pull(struct deciding *c, const struct app *app, const char *agent_id,
			    const char **out_error)
{
	struct app_decision *out = &c->out;
	enum pull_state state = pulls_state(c->facts, app, agent_id, out_error);
	if (state == PULL_FAILED && !pulls_guard_data(app->spec) && has_requested(c, app))
		return PULL_RUNNING;
	if (state != PULL_UNKNOWN)
		return state;
	ARRAY_GROW_IN(c->arena, out->pulls, out->pull_count, out->pull_cap, 4);
	out->pulls[out->pull_count++] = (struct pull_request){ app, agent_id };
	return PULL_RUNNING;
}

/* Pulls on the answering agents of the app's instances. One success is enough. */
static enum pull_state pull_anywhere(struct deciding *c, const struct app *app,
				     const char **out_error)
{
	enum pull_state result = PULL_DONE;
	for (size_t k = 0; k < app->instance_count; k++) {
		const char *agent_id = app->instances[k]->agent_id;
		if (!c->facts->agent_answers(c->facts->arg, agent_id))
			continue;
		enum pull_state state = pull(c, app, agent_id, out_error);
		if (state == PULL_DONE)
			return PULL_DONE;
		if (result != PULL_RUNNING)
			result = state;
	}
	return result;
}

/* Whether a missing image of this app would roll `d` back, and the image can be looked for now. */
static bool image_may_fail(const struct app *app, const struct deployment *d)
{
	if (app->deployment != d || !rolls_back(app) || app->spec->instances == 0 || app->has_run)
		return false;
	/* A plain Marathon definition may rely on an earlier step to provide its image. */
	return app->spec->has_extensions || app->deployment_step <= d->step;
}

/* Whether the image of another app may still roll the deployment back, or does so now. */
static bool awaits_other_images(struct deciding *c)
{
	const struct deployment *d = c->app->deployment;
	if (c->knows_others || !d || d->for_good || d->original_count > PULL_TOGETHER_MAX)
		return c->awaits_others;
	c->knows_others = true;
	for (size_t k = 0; k < d->original_count; k++) {
		const struct app *other = facts_app(c->facts, d->originals[k].id);
		const char *error = NULL;
		if (!other || other == c->app || !image_may_fail(other, d))
			continue;
		enum pull_state state = pull_anywhere(c, other, &error);
		if (state == PULL_FAILED)
			fail(c, (struct update_fault){ FAULT_PULL, other, .error = error });
		c->awaits_others |= state != PULL_DONE;
	}
	if (c->awaits_others)
		look_again(c, c->facts->unix_us + PULL_LOOK_US);
	return c->awaits_others;
}

/* Whether it may serve again after a failed check or a lost connection. A rollback gives up on that. */
static bool may_recover(const struct instance *i, const struct spec *s)
{
	bool has_started = i->state != mesos_v1_TaskState_TASK_STAGING &&
			   i->state != mesos_v1_TaskState_TASK_STARTING;
	return has_started && strcmp(i->config, s->last_config_change_at) < 0;
}

static bool would_be_missed(struct deciding *c, const struct instance *i)
{
	if (pulls_guard_data(c->app->spec))
		return instance_ready(i) || may_recover(i, c->app->spec);
	return instance_ready(i) && c->surplus-- <= 0;
}

/*
 * An old instance that would be missed stops only when its agent has the new image, and the other
 * apps of the deployment have theirs.
 */
static bool may_stop(void *arg, const struct instance *i)
{
	struct deciding *c = arg;
	const struct app *app = c->app;
	const struct spec *s = app->spec;
	const char *error = NULL;
	if (!s || s->instances == 0 || s->run_once)
		return true;
	if (!would_be_missed(c, i) || i->leaving || instance_current(i, s))
		return true;
	bool awaits_others = awaits_other_images(c);
	enum pull_state state = pull(c, app, i->agent_id, &error);
	bool lacks_image = state == PULL_FAILED && pulls_must_succeed(c->facts, app);
	if (lacks_image && rolls_back(app))
		fail(c, (struct update_fault){ FAULT_PULL, app, .error = error });
	if (lacks_image || state == PULL_RUNNING || awaits_others)
		return false;
	if (c->standby_fails && rolls_back(app) && !app->deployment->for_good) {
		fail(c, (struct update_fault){ .kind = FAULT_STANDBY, .app = app });
		return false;
	}
	c->out.may_switch = c->switches;
	return !c->switches;
}

/* ---- failed updates ---- */

/* A new leader observes the new instances again, so the deadline restarts at its election. */
static int64_t deadline_us(const struct cluster_facts *f, const struct app *app)
{
	return MAX(app->deployment->unix_us, f->elected_us) + app->spec->deadline_us;
}

/* readySeconds */
static void watch_unready(struct deciding *c)
{
	const struct app *app = c->app;
	const struct instance *i = app_longest_unready(app, c->facts->unix_us);
	if (i && c->facts->unix_us < instance_ready_by_us(i, app->spec))
		look_again(c, instance_ready_by_us(i, app->spec));
	else if (i && rolls_back(app))
		fail(c, (struct update_fault){ FAULT_UNREADY, app, .instance = i });
}

/* deadlineSeconds */
static void watch_deadline(struct deciding *c)
{
	const struct app *app = c->app;
	if (app->spec->deadline_us <= 0 || c->out.instances.done)
		return;
	if (c->facts->unix_us < deadline_us(c->facts, app))
		look_again(c, deadline_us(c->facts, app));
	else if (app_replaced_version(app) && !app->deployment->ending)
		fail(c, (struct update_fault){ .kind = FAULT_DEADLINE, .app = app });
}

static void watch_update(struct deciding *c, bool has_failed)
{
	if (has_failed)
		fail(c, (struct update_fault){ .kind = FAULT_RUN, .app = c->app });
	watch_unready(c);
	watch_deadline(c);
	if (c->app->spec->run_once && c->app->instance_count > 0)
		look_again(c, c->facts->unix_us + RUN_LOOK_US);
}

/* ---- apps ---- */

bool decide_needs_fallback(const struct cluster_facts *f, const struct app *app, bool fails)
{
	const struct spec *s = app->spec;
	return s && app->deployment &&
	       (s->upgrade != UPGRADE_ROLLING || fails ||
		(s->start_suffices && order_holds(f, app)));
}

bool decide_needs_holders(const struct app *app)
{
	int64_t present = 0;
	if (!app->spec || app->spec->claim_count == 0)
		return false;
	for (size_t k = 0; k < app->instance_count; k++)
		present += app->instances[k]->state != mesos_v1_TaskState_TASK_UNREACHABLE;
	return present < app_wanted(app);
}

static int64_t count_ready(const struct app *app)
{
	int64_t ready = 0;
	for (size_t k = 0; k < app->instance_count; k++)
		ready += instance_ready(app->instances[k]) &&
			 app->instances[k]->eviction == EVICT_NOT;
	return ready;
}

/* Old tasks that have ended for good, such as an init service's, need no stand-in. */
static int64_t count_fallback(const struct app *app)
{
	const struct spec *old = app->fallback.spec;
	if (!old)
		return 0;
	/* A new leader repeats finished steps. Only a version that is rolled out gets these retries. */
	if (app->ends.has_recovery_retries &&
	    cstr_eq(app->ends.config, app->spec->last_config_change_at))
		return 0;
	int64_t ended = cstr_eq(app->ends.config, old->last_config_change_at) ? app->ends.count : 0;
	return MAX(old->instances - ended, (int64_t)0);
}

static void await_dependency(struct deciding *c, int64_t wanted)
{
	struct reconcile_out *out = &c->out.instances;
	out->waits = WAIT_NEEDED;
	out->waiting = out->launch;
	out->waiting_of = wanted;
	out->launch = 0;
	look_again(c, c->facts->unix_us + RETURN_LOOK_US);
}

/* One instance at a time. */
static void stop_first(struct spec *wanted)
{
	const double count = (double)MAX(wanted->instances, (int64_t)1);
	wanted->health_min = MIN(wanted->health_min, (count - 1) / count);
	wanted->over_max = 0;
	if (wanted->upgrade == UPGRADE_BLUE_GREEN)
		wanted->upgrade = UPGRADE_ROLLING;
}

struct app_decision decide_app(struct arena *a, const struct cluster_facts *f,
			       const struct app *app, const struct app_facts *is)
{
	const struct spec *s = app->spec;
	struct deciding c = { .arena = a,
			      .facts = f,
			      .app = app,
			      .switches = is->switches,
			      .standby_fails = is->standby_fails };
	struct spec wanted = s ? *s : (struct spec){ 0 };
	wanted.instances = s ? app_wanted(app) : 0;
	if (is->hands_over)
		stop_first(&wanted);
	c.surplus = count_ready(app) - wanted.instances;
	int64_t runs_left = wanted.run_once ? wanted.instances : 0;
	bool held = order_holds(f, app);
	bool has_failed = s && s->may_end && ends_fail_deployment(f, app);
	const struct reconcile_in in = {
		.spec = s ? &wanted : NULL,
		.instances = app->instances,
		.count = app->instance_count,
		.hold = s && held, /* a removed app stops at once; only its volumes wait */
		.observes = app_replaced_version(app) && wanted.upgrade != UPGRADE_ROLLING,
		.fallback_count = is->hands_over ? 0 : count_fallback(app),
		.restore_pause_us = app->fallback.pause_until_us,
		.fails = is->fails,
		.check_failed_us = app->check_failed_us,
		.volume_held = is->volume_held,
		.unfinished = has_failed ? MAX(wanted.instances, (int64_t)1) : runs_left,
		.unfinished_of = s ? s->instances : 0,
		.unix_us = f->unix_us,
		.lost_grace_us = is->doubts_loss        ? WEEK
				 : is->replaces_at_once ? 0
							: f->lost_grace_us,
		.may_stop = may_stop,
		.arg = &c,
	};
	c.out.instances.kill = arena_array(a, struct instance *, in.count + 1);
	c.out.instances.expunge = arena_array(a, struct instance *, in.count + 1);
	reconcile(&in, &c.out.instances);

	if (c.out.instances.launch > 0 && order_awaits_return(f, app))
		await_dependency(&c, wanted.instances);
	if (is->doubts_loss || is->switches || c.out.instances.waits == WAIT_VOLUME)
		look_again(&c, f->unix_us + VOLUME_LOOK_US);
	if (s && app->deployment)
		watch_update(&c, has_failed);
	c.out.awaits_apps = in.hold && order_has_conditions(app);
	c.out.is_gone = !s && !held;
	c.out.clears_ends = s && s->may_end && s->instances == 0 &&
			    (app_ended(app) > 0 || app->ends.recovery_retries > 0);
	return c.out;
}

/* ---- launches ---- */

/* Whether a new image that has changed the app's data is kept, even if it fails. */
static bool protects_data(const struct spec *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *json;
	if (!s || !s->irreversible || !s->writes_data)
		return false;
	return json_parse_in(&a, str_of(s->json), &json, NULL) != 0 ||
	       !cstr_eq(json_str(json, "labels.DCOS_ROLLBACK_DESPITE_DATA", ""), "true");
}

uint16_t decide_awaited_port(const struct app *app, const struct spec *s)
{
	return s == app->spec && app_replaced_version(app) ? app->open_port : 0;
}

bool decide_watches_data(const struct app *app, const struct spec *s)
{
	return s == app->spec && rolls_back(app) && protects_data(s);
}

/* ---- deployments ---- */

/*
 * A migration that is killed may leave its database locked or half changed. So it may finish, unless
 * its deadline has passed. If something that it depends on is down, it may be waiting for the very
 * rollback, so it gets only STRANDED_STEP_US.
 */
static bool may_finish(const struct cluster_facts *f, const struct deployment *d,
		       const struct app *app)
{
	if (!app || app->deployment != d || !app->spec || !app->spec->run_once)
		return false;
	if (f->now_us >= d->blamed_us + STRANDED_STEP_US && order_lacks_service(f, app))
		return false;
	if (app->spec->deadline_us > 0 && f->unix_us >= deadline_us(f, app))
		return false;
	for (size_t k = 0; k < app->instance_count; k++)
		if (instance_running(app->instances[k]))
			return true;
	return false;
}

static bool step_is_done(const struct cluster_facts *f, const struct deployment *d)
{
	for (size_t i = plan_step_start(d->actions, d->action_count, d->step);
	     i < d->action_count && d->actions[i].step == d->step; i++) {
		const struct app *app = facts_app(f, d->actions[i].app);
		if (d->actions[i].kind != ACTION_START && app && !app->done)
			return false;
	}
	return true;
}

enum deployment_move decide_deployment(const struct cluster_facts *f, const struct deployment *d)
{
	if (!d->blame || d->ending)
		return step_is_done(f, d) ? DEPLOYMENT_ADVANCES : DEPLOYMENT_WAITS;
	for (size_t i = 0; i < d->original_count; i++)
		if (may_finish(f, d, facts_app(f, d->originals[i].id)))
			return DEPLOYMENT_FAILS;
	return DEPLOYMENT_ROLLS_BACK;
}

static bool share_a_volume(const struct spec *a, const struct spec *b)
{
	for (size_t i = 0; i < a->mounts.count; i++)
		for (size_t k = 0; k < b->mounts.count; k++)
			if (cstr_eq(a->mounts.rows[i].dir, b->mounts.rows[k].dir))
				return true;
	return false;
}

/* Whether another app of the deployment, such as a migration, may have changed the app's data. */
static bool sibling_has_written(const struct cluster_facts *f, const struct deployment *d,
				const struct app *app)
{
	for (size_t i = 0; i < d->original_count; i++) {
		const struct app *other = facts_app(f, d->originals[i].id);
		if (other && other != app && other->spec && other->writers > 0 &&
		    share_a_volume(app->spec, other->spec))
			return true;
	}
	return false;
}

/* An earlier leader may have seen it run, unless the old version has not stopped yet. */
static bool may_have_written(const struct cluster_facts *f, const struct deployment *d,
			     const struct app *app)
{
	bool has_old = false;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (instance_current(i, app->spec) && i->state != mesos_v1_TaskState_TASK_STAGING)
			return true;
		has_old |= !instance_current(i, app->spec);
	}
	return app->writers > 0 || (app->has_run && sibling_has_written(f, d, app)) ||
	       (d->unix_us < f->elected_us && !has_old);
}

bool decide_keeps_version(const struct cluster_facts *f, const struct deployment *d,
			  const struct app *app, const struct spec *old)
{
	const struct spec *s = app->spec;
	if (!protects_data(s) || !may_have_written(f, d, app))
		return false;
	return !old || !old->image || !cstr_eq(old->image, s->image);
}
