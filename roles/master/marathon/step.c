/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs once per loop iteration after a change: reconciles every dirty app and sends its kills,
 * advances deployments as far as their apps allow, and revives or suppresses offers. Time-based
 * work uses each app's timer.
 */
#include "roles/master/marathon/step.h"

#include "net/base/log.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/ends.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/every_node.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/holders.h"
#include "roles/master/marathon/kill.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/order.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/marathon/rollback.h"
#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/versions.h"
#include "roles/master/volume_index/volume_index.h"

#define KILL_RETRY_US (30 * SEC)      /* --kill_retry_timeout */
#define VOLUME_LOOK_US SEC            /* while another app holds an external volume */
#define ACTIONS_AT_ONCE 100           /* a larger deployment lets other clients in between steps */
#define RUN_LOOK_US (10 * SEC)        /* whether a rollback still has to wait for a runOnce app */
#define PULL_LOOK_US (200 * MSEC)     /* while other apps of the deployment pull */
#define PULL_TOGETHER_MAX 100         /* apps of a deployment; each looks at all the others */
#define STEPS_AT_ONCE 100             /* if it has more steps, they are cheap: see events_say.c */

static void on_wake(struct loop_timer *t) { app_touch(container_of(t, struct app, wake)); }

/* Makes sure that the app is reconciled by unix_us. */
static void wake_at(struct app *app, int64_t unix_us)
{
	struct loop *l = app->ma->loop;
	int64_t delay = MAX(unix_us - loop_unix_us(l), (int64_t)MSEC);
	if (!loop_timer_active(&app->wake) || app->wake.node.due_us > loop_now_us(l) + delay)
		loop_timer_start(l, &app->wake, delay, on_wake);
}

static void kill_again(struct app *app)
{
	int64_t now = loop_now_us(app->ma->loop), unix_us = loop_unix_us(app->ma->loop);
	for (size_t k = 0; k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		if (!i->killing || i->state == mesos_v1_TaskState_TASK_UNREACHABLE)
			continue;
		if (i->kill_sent_us == 0 || now - i->kill_sent_us >= KILL_RETRY_US)
			kill_instance(i);
		wake_at(app, unix_us + KILL_RETRY_US - (now - i->kill_sent_us));
	}
}

static void expunge(struct instance *i)
{
	LOG(INFO, "unreachable instance forgotten", "task=%s agent=%s", i->task_id, i->agent_id);
	records_remove_instance(i->app->ma, i->task_id);
	instance_remove(i);
}

/* Loads the fallback once it may be needed, and drops it with its deployment. */
static void look_for_fallback(struct app *app)
{
	if (!app->deployment)
		app_drop_fallback(app);
	if (!app->deployment || !app->spec || app->fallback.loaded)
		return;
	if (app->spec->upgrade == UPGRADE_ROLLING && !app_fails(app) && !(app->spec->start_suffices && order_holds(app)))
		return;
	const char *version = change_replaced_version(app);
	app->fallback = (struct fallback){ .loaded = true, .spec = version ? versions_fallback(app, version) : NULL };
}

static void note_restore(struct app *app, int64_t count, int64_t unix_us)
{
	if (count > 0 && unix_us < app->fallback.pause_until_us) {
		wake_at(app, app->fallback.pause_until_us);
		count = 0;
	}
	if (count > app->fallback.to_launch)
		roles_ask(app);
	app->fallback.to_launch = count;
}

static void note_demand(struct app *app, int64_t launch, int64_t unix_us)
{
	int64_t delay = app->delay_until_us - loop_now_us(app->ma->loop);
	bool delayed = launch > 0 && delay > 0;
	if (launch > app->to_launch || (app->delayed && !delayed))
		roles_ask(app);
	app->delayed = delayed;
	app->to_launch = launch;
	if (launch + app->fallback.to_launch == 0)
		list_remove(&app->queued);
	else if (!list_linked(&app->queued))
		list_push(&app->ma->queue, &app->queued);
	if (launch == 0)
		app->stats.since_us = 0;
	else if (app->stats.since_us == 0)
		app->stats = (struct launch_stats){ .since_us = unix_us };
	if (delayed)
		wake_at(app, unix_us + delay);
}

static bool is_visible(const struct marathon *ma, const struct instance *i)
{
	bool all = i->member_count > 0 || mesos_task_visible(ma->master->mesos, ma->client.id, i->task_id);
	for (size_t k = 0; all && k < i->member_count; k++)
		all = task_ended(i->members[k].state) || mesos_task_visible(ma->master->mesos, ma->client.id, i->members[k].task_id);
	return all;
}

/* Updates `visible`. It stays set while an instance is ready, so ask the master only until then. */
static void look_who_is_visible(struct app *app)
{
	struct marathon *ma = app->ma;
	for (size_t k = 0; k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		bool before = i->visible;
		i->visible = instance_ready(i) && (i->visible || is_visible(ma, i));
		if (!i->visible || before)
			continue;
		i->visible_us = loop_unix_us(ma->loop);
		if (app->spec && instance_current(i, app->spec))
			avoid_note_start(ma->master, &app->strikes, app->id, i->agent_id);
	}
}

/* An agent has asked for it once (session.c). From then on, the volume's existence says so. */
static void look_for_image_volume(struct app *app, struct spec *s)
{
	const struct volume_index *x = app->ma->master->volumes;
	if (!x || !s || !s->keeps_image_volumes || s->image_volume)
		return;
	AUTO_FREE char *name = xasprintf("%s" IMAGE_VOLUME_ENDING, app->id);
	if (map_find_c(&x->homes, name))
		spec_add_image_volume(s);
}

/* Returns the app's spec with the number of instances that should run now, in *room. */
static const struct spec *wanted_spec(struct app *app, struct spec *room)
{
	if (!app->spec)
		return NULL;
	if (app->spec->every_node)
		app->nodes = every_node_count(app);
	*room = *app->spec;
	room->instances = app_wanted(app);
	return room;
}

/* readySeconds */
static void watch_unready(struct app *app, int64_t unix_us)
{
	const struct instance *i = app_longest_unready(app);
	if (i && unix_us < i->started_us + app->spec->ready_us)
		wake_at(app, i->started_us + app->spec->ready_us);
	else if (i)
		rollback_blame_unready(app, i);
}

/* Returns how many ready instances may stop before the app has fewer than it should. */
static int64_t surplus_of(const struct app *app)
{
	int64_t ready = 0;
	for (size_t k = 0; k < app->instance_count; k++)
		ready += instance_ready(app->instances[k]);
	return ready - app_wanted(app);
}

/* Whether it may serve again after a failed check or a lost connection. A rollback gives up on that. */
static bool may_recover(const struct instance *i, const struct spec *s)
{
	bool has_started = i->state != mesos_v1_TaskState_TASK_STAGING && i->state != mesos_v1_TaskState_TASK_STARTING;
	return has_started && strcmp(i->config, s->last_config_change_at) < 0;
}

/* A definition that earlier releases accept may rely on an earlier step to provide its image. */
static bool may_pull_now(const struct app *app, const struct deployment *d)
{
	return app->deployment == d && app->spec && (app->spec->needs_new_master || app->deployment_step <= d->step);
}

/* Whether the image of another app may still roll the deployment back, or does so now. */
static bool awaits_other_images(struct app *app)
{
	const struct deployment *d = app->deployment;
	bool awaits = false;
	if (!d || d->for_good || d->original_count > PULL_TOGETHER_MAX)
		return false;
	for (size_t k = 0; k < d->original_count; k++) {
		struct app *other = app_find(app->ma, d->originals[k].id);
		struct err e = { 0 };
		int rc = other && other != app && may_pull_now(other, d) ? pull_ahead_anywhere(other, &e) : 0;
		if (rc < 0)
			rollback_blame_pull(other, e.text);
		awaits |= rc != 0;
	}
	if (awaits)
		wake_at(app, loop_unix_us(app->ma->loop) + PULL_LOOK_US);
	return awaits;
}

/*
 * An old instance that would be missed stops only when its agent has the new image, and the other
 * apps of the deployment have theirs.
 */
static void spare_until_pulled(struct app *app, struct reconcile_out *out)
{
	const struct spec *s = app->spec;
	size_t kept = 0;
	if (s->instances == 0 || s->run_once || out->kill_count == 0)
		return;
	int64_t surplus = surplus_of(app);
	bool has_looked = false, awaits_others = false;
	for (size_t k = 0; k < out->kill_count; k++) {
		struct instance *i = out->kill[k];
		struct err e = { 0 };
		bool is_missed = pull_ahead_guards_data(s) ? instance_ready(i) || may_recover(i, s)
							   : instance_ready(i) && surplus-- <= 0;
		if (!is_missed || i->leaving || instance_current(i, s)) {
			out->kill[kept++] = i;
			continue;
		}
		if (!has_looked)
			awaits_others = awaits_other_images(app);
		has_looked = true;
		int rc = pull_ahead(app, i->agent_id, &e);
		if (rc < 0 && pull_ahead_must_succeed(app))
			rollback_blame_pull(app, e.text);
		else if (rc != PULL_GOES_ON && !awaits_others)
			out->kill[kept++] = i;
	}
	if (kept == out->kill_count)
		return;
	out->waits = WAIT_IMAGE;
	out->waiting = (int64_t)(out->kill_count - kept);
	out->waiting_of = (int64_t)app->instance_count;
	out->kill_count = kept;
}

static void step_extensions(struct app *app, bool held, struct reconcile_out *out, int64_t unix_us)
{
	if (held) {
		app->deployment->has_waiters |= order_has_conditions(app);
		out->waits = WAIT_TURN;
	}
	spare_until_pulled(app, out);
	if (app->spec->may_end)
		ends_step(app, out);
	if (app->spec->every_node)
		wake_at(app, unix_us + EVERY_NODE_LOOK_US);
	watch_unready(app, unix_us);
}

static void step_app(struct app *app)
{
	int64_t unix_us = loop_unix_us(app->ma->loop);
	size_t room = app->instance_count + 1;
	struct instance **victims = xcalloc(2 * room, sizeof(struct instance *));
	/* When many machines are silent at once, they may well be running and writing. */
	bool doubts_loss = app->spec && app->spec->claim_count > 0 && mesos_mass_loss(app->ma->master->mesos);
	struct spec wanted;
	look_for_image_volume(app, app->spec);
	look_for_fallback(app);
	look_for_image_volume(app, app->fallback.spec);
	struct reconcile_in in = {
		.spec = wanted_spec(app, &wanted), .instances = app->instances, .count = app->instance_count, .unix_us = unix_us,
		.hold = app->spec && order_holds(app),      /* a removed app stops at once; only its volumes wait */
		.observes = app->spec && app->spec->upgrade != UPGRADE_ROLLING && change_replaced_version(app),
		.fallback_count = app->fallback.spec ? app->fallback.spec->instances : 0, .fails = app_fails(app),
		.restore_pauses = unix_us < app->fallback.pause_until_us,
		.lost_grace_us = doubts_loss ? WEEK : app->ma->master->config.replace_lost_us,
	};
	struct reconcile_out out = { .kill = victims, .expunge = victims + room };
	bool is_gone = !app->spec && !order_holds(app);
	if (is_gone && !app->volumes_given_up)
		reservations_give_up_app(app->ma, app->id);
	app->volumes_given_up = is_gone;
	look_who_is_visible(app);
	reconcile(&in, &out);
	loop_timer_stop(&app->wake);
	if (app->spec)
		step_extensions(app, in.hold, &out, unix_us);
	if (out.launch > 0 && app_volume_is_held(app)) {
		out.launch = 0;
		out.waits = WAIT_VOLUME;
		wake_at(app, unix_us + VOLUME_LOOK_US);
	}
	if (doubts_loss)
		wake_at(app, unix_us + VOLUME_LOOK_US);
	if (out.wake_us)
		wake_at(app, out.wake_us);
	if (app->spec && app->spec->deadline_us > 0 && app->deployment && !out.done && rollback_deadline_us(app) > unix_us)
		wake_at(app, rollback_deadline_us(app));
	if (app->spec && app->spec->run_once && app->deployment && app->instance_count > 0)
		wake_at(app, unix_us + RUN_LOOK_US);
	app->done = out.done;
	if (app->done)
		app->volume_stop_us = 0;
	rollback_check_deadline(app);
	if (app_fails_until_us(app) > unix_us)      /* so that listeners learn of its recovery */
		wake_at(app, app_fails_until_us(app));
	app->waits = out.waits;
	app->waiting = out.waiting;
	app->waiting_of = out.waiting_of;
	for (size_t i = 0; i < out.kill_count; i++)
		kill_instance(out.kill[i]);
	for (size_t i = 0; i < out.expunge_count; i++)
		expunge(out.expunge[i]);
	free(victims);
	kill_again(app);
	note_restore(app, out.restore, unix_us);
	note_demand(app, out.launch, unix_us);
	app_release(app);
}

/* ---- deployments ---- */

static bool action_done(struct marathon *ma, const struct action *act)
{
	const struct app *app = app_find(ma, act->app);
	return act->kind == ACTION_START || !app || app->done;
}

/* Returns the index of the first action of the current step. */
static size_t step_start(const struct deployment *d)
{
	return plan_step_start(d->actions, d->action_count, d->step);
}

static bool in_step(const struct deployment *d, size_t i)
{
	return i < d->action_count && d->actions[i].step == d->step;
}

static bool step_done(struct marathon *ma, const struct deployment *d)
{
	for (size_t i = step_start(d); in_step(d, i); i++)
		if (!action_done(ma, &d->actions[i]))
			return false;
	return true;
}

/* Reconciles the apps that were on hold until the current step. */
static void begin_step(struct marathon *ma, const struct deployment *d)
{
	for (size_t i = step_start(d); in_step(d, i); i++) {
		struct app *app = app_find(ma, d->actions[i].app);
		if (app)
			app_touch(app);
	}
}

/* Unlocks the apps that have no later step, so that other requests may change them. */
static void end_step(struct marathon *ma, const struct deployment *d)
{
	for (size_t i = step_start(d); in_step(d, i); i++) {
		struct app *app = app_find(ma, d->actions[i].app);
		if (!app || app->deployment != d || app->deployment_step > d->step)
			continue;
		app->deployment = NULL;
		live_app_changed(app);
		app_release(app);
	}
}

/* Advances by at most one step. Returns whether another step has begun. */
static bool step_deployment(struct marathon *ma, struct deployment *d)
{
	if (rollback_step(ma, d))
		return false;
	if (d->has_waiters)
		order_release(ma, d);
	if (d->step < d->step_count) {
		if (!d->announced)
			event_deployment(ma, "deployment_info", d, true);
		d->announced = true;
		if (!step_done(ma, d))
			return false;
		event_deployment(ma, "deployment_step_success", d, true);
		end_step(ma, d);
		d->step++;
		d->announced = false;
		begin_step(ma, d);
	}
	if (d->step == d->step_count && !d->ending)
		change_end_deployment(ma, d);
	return d->step < d->step_count;
}

/* ---- entry point ---- */

void step_take(struct loop_defer *d)
{
	struct marathon *ma = container_of(d, struct marathon, step);
	struct list *it;
	bool yield = false;
	if (!ma->loaded)
		return;
	while ((it = list_pop(&ma->dirty)))
		step_app(list_entry(it, struct app, dirty));
	for (struct list *at = ma->deployments.next, *next; at != &ma->deployments; at = next) {
		struct deployment *one = list_entry(at, struct deployment, link);
		bool pauses = one->action_count > ACTIONS_AT_ONCE &&
			      (one->step_count <= STEPS_AT_ONCE || one->step % STEPS_AT_ONCE == 0);
		next = at->next;
		yield |= step_deployment(ma, one) && pauses;
	}
	if (yield) {
		step_next_turn(ma);
	} else if (!list_empty(&ma->dirty)) {
		step_soon(ma);
	} else {
		reservations_sweep(ma);
		roles_step(ma);
		live_deployments_changed(ma);
	}
}

void step_cancel(struct marathon *ma)
{
	loop_defer_cancel(&ma->step);
	loop_timer_stop(&ma->step_later);
	pull_ahead_clear(ma);
}
