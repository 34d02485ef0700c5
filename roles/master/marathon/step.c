/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs once per loop iteration after a change. For every dirty app, and then for every deployment, it
 * gathers the facts, asks scheduler/decide.h once, and carries the answer out. No rule belongs here.
 * Last it revives or suppresses offers. Time-based work uses each app's timer.
 */
#include "roles/master/marathon/step.h"

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/data/volume_names.h"
#include "roles/master/marathon/admission.h"
#include "roles/master/marathon/apart.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/every_node.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/holders.h"
#include "roles/master/marathon/kept_files.h"
#include "roles/master/marathon/kill.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/marathon/rollback.h"
#include "roles/master/marathon/scheduler/decide.h"
#include "roles/master/marathon/standby.h"
#include "roles/master/marathon/scheduler/order.h"
#include "roles/master/marathon/versions.h"
#include "roles/master/volume_index/volume_index.h"

#define KILL_RETRY_US (30 * SEC)      /* --kill_retry_timeout */
#define ACTIONS_AT_ONCE 100           /* a larger deployment lets other clients in between steps */
#define SIZE_AT_ONCE 2000             /* apps and instances; more wait for the next turn, if this one is older than TURN_US */
#define TURN_US (15 * MSEC)
#define PUT_OFF_US (200 * MSEC)       /* for so long, a larger app waits for a turn that is younger */
#define STEPS_AT_ONCE 100             /* if it has more steps, they are cheap: see events_say.c */

static void on_wake(struct loop_timer *t) { app_touch(container_of(t, struct app_timer, timer)->app); }

/* Makes sure that the app is reconciled by unix_us. */
static void wake_at(struct app *app, int64_t unix_us)
{
	struct loop *l = app->ma->loop;
	int64_t delay = MAX(unix_us - loop_unix_us(l), (int64_t)MSEC);
	if (!loop_timer_active(&app->wake->timer) || app->wake->timer.node.due_us > loop_now_us(l) + delay)
		loop_timer_start(l, &app->wake->timer, delay, on_wake);
}

/* ---- gathering facts ---- */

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
		i->visible = instance_ready(i) && !admission_is_due(i) && (i->visible || is_visible(ma, i));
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

/* Loads the fallback once it may be needed, and drops it with its deployment. */
static void look_for_fallback(const struct cluster_facts *f, struct app *app, bool fails)
{
	if (!app->deployment)
		app_drop_fallback(app);
	if (app->fallback.loaded || !decide_needs_fallback(f, app, fails))
		return;
	const char *version = app_replaced_version(app);
	app->fallback = (struct fallback){ .loaded = true, .spec = version ? versions_fallback(app, version) : NULL };
}

/*
 * A leader has never seen the check of an app that was stopped before its election. A missing
 * program then counts as missing before the update, since a rollback would only stop the app again.
 */
static void look_for_old_check(const struct cluster_facts *f, struct app *app)
{
	const struct instance *i = app->spec && app->deployment ? app_longest_unready(app, f->unix_us) : NULL;
	const char *version = i && app->check_failed_us == 0 && instance_lacks_checker(i) ? app_replaced_version(app) : NULL;
	struct spec *old = NULL;
	if (!version || records_version(app->ma, app->id, version, &old, &(struct err){ 0 }) != 0 || !old)
		return;
	if (old->instances == 0 && old->unix_us < f->elected_us)
		app->check_failed_us = old->unix_us;
	spec_free(old);
}

/* Brings the app's own facts up to date, and returns the others. */
static struct app_facts gather(const struct cluster_facts *f, struct app *app)
{
	bool fails = app_fails(app);
	look_for_image_volume(app, app->spec);
	look_for_fallback(f, app, fails);
	look_for_image_volume(app, app->fallback.spec);
	look_for_old_check(f, app);
	admission_route(app);
	look_who_is_visible(app);
	if (app->spec && app->spec->every_node)
		app->nodes = every_node_count(app);
	return (struct app_facts){
		.fails = fails,
		.hands_over = kept_files_need_stop(app),
		.switches = standby_goes_first(app),
		.standby_fails = standby_rejects_image(app),
		.volume_held = decide_needs_holders(app) && app_volume_is_held(app),
		.replaces_at_once = apart_replaces_at_once(app),
		.doubts_loss = app->spec && app->spec->claim_count > 0 && mesos_mass_loss(app->ma->master->mesos),
	};
}

/* ---- acting ---- */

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

/* The kill tells all nodes to end their connections to the instance, and ends it if it returns. */
static void expunge(struct instance *i)
{
	LOG(INFO, "unreachable instance forgotten", "task=%s agent=%s", i->task_id, i->agent_id);
	send_kill(i);
	records_note_lost(i);
	records_remove_instance(i->app->ma, i->task_id);
	instance_remove(i);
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

static void note_progress(struct app *app, const struct reconcile_out *out)
{
	app->done = out->done;
	if (app->done)
		app->volume_stop_us = 0;
	app->waits = out->waits;
	app->waiting = out->waiting;
	app->waiting_of = out->waiting_of;
}

static void set_timer(struct app *app, int64_t wake_us, int64_t unix_us)
{
	loop_timer_stop(&app->wake->timer);
	if (wake_us)
		wake_at(app, wake_us);
	if (app->spec && app->spec->every_node)
		wake_at(app, unix_us + EVERY_NODE_LOOK_US);
	if (app_fails_until_us(app) > unix_us)      /* so that listeners learn of its recovery */
		wake_at(app, app_fails_until_us(app));
}

/* A failure stays mended, whatever becomes of the instance that showed it. */
static void note_mended(struct app *app, int64_t unix_us)
{
	const int64_t mended_us = app_mended_us(app);
	if (mended_us > unix_us)
		wake_at(app, mended_us);
	else
		app->failure.mended_us = mended_us;
}

static void act(struct app *app, const struct app_decision *d, int64_t unix_us)
{
	const struct reconcile_out *out = &d->instances;
	rollback_blame(app->ma, &d->fault);
	if (d->is_gone && !app->volumes_given_up)
		reservations_give_up_app(app->ma, app->id);
	app->volumes_given_up = d->is_gone;
	if (d->awaits_apps)
		app->deployment->has_waiters = true;
	if (d->clears_ends) {
		app_set_ends(app, &(rec_Ends){ 0 });
		records_put_ends(app);
	}
	note_progress(app, out);
	standby_note_turn(app, d->may_switch);
	set_timer(app, out->wake_us, unix_us);
	note_mended(app, unix_us);
	for (size_t i = 0; i < d->pull_count; i++)
		pull_ahead_start(app->ma, d->pulls[i].app, d->pulls[i].agent_id);
	for (size_t i = 0; i < out->kill_count; i++)
		kill_instance(out->kill[i]);
	for (size_t i = 0; i < out->expunge_count; i++)
		expunge(out->expunge[i]);
	kill_again(app);
	if (out->restore > app->fallback.to_launch)
		roles_ask(app);
	app->fallback.to_launch = out->restore;
	note_demand(app, out->launch, unix_us);
}

static void step_app(const struct cluster_facts *f, struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct app_facts is = gather(f, app);
	const struct app_decision d = decide_app(&a, f, app, &is);
	act(app, &d, f->unix_us);
	app_release(app);
}

/* ---- deployments ---- */

/* Returns the index of the first action of the current step. */
static size_t step_start(const struct deployment *d)
{
	return plan_step_start(d->actions, d->action_count, d->step);
}

static bool in_step(const struct deployment *d, size_t i)
{
	return i < d->action_count && d->actions[i].step == d->step;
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

/* Wakes the apps that no longer have to wait for other apps. */
static void release_waiters(const struct cluster_facts *f, struct marathon *ma, const struct deployment *d)
{
	for (size_t i = step_start(d); d->has_waiters && i < d->action_count; i++) {
		struct app *app = app_find(ma, d->actions[i].app);
		if (!app || !order_releases(f, d, app))
			continue;
		app->released = true;
		app_touch(app);
	}
}

/* Advances by at most one step. Returns whether another step has begun. */
static bool step_deployment(const struct cluster_facts *f, struct marathon *ma, struct deployment *d)
{
	enum deployment_move move = decide_deployment(f, d);
	if (move == DEPLOYMENT_ROLLS_BACK)
		rollback_start(ma, d);
	if (move == DEPLOYMENT_ROLLS_BACK || move == DEPLOYMENT_FAILS)
		return false;
	release_waiters(f, ma, d);
	if (d->step < d->step_count) {
		if (!d->announced)
			event_deployment(ma, "deployment_info", d, true);
		d->announced = true;
		if (move == DEPLOYMENT_WAITS || admission_delays_end(ma, d))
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

/* Returns whether no app is left. */
static bool step_apps(const struct cluster_facts *f, struct marathon *ma)
{
	const int64_t now_us = loop_now_us(ma->loop);
	const struct app *first_left = NULL;
	size_t size = 0;
	while (size < SIZE_AT_ONCE || time_now_us() - now_us <= TURN_US) {
		struct app *app = list_empty(&ma->dirty) ? NULL : list_entry(ma->dirty.next, struct app, dirty);
		if (!app || app == first_left)
			break;
		const bool is_large = app->instance_count > SIZE_AT_ONCE;
		const bool is_overdue = ma->put_off_us != 0 && now_us - ma->put_off_us > PUT_OFF_US;
		(void)list_pop(&ma->dirty);
		if (is_large && !is_overdue && time_now_us() - now_us > TURN_US) {
			list_push(&ma->dirty, &app->dirty);
			first_left = first_left ? first_left : app;
			ma->put_off_us = ma->put_off_us != 0 ? ma->put_off_us : now_us;
			continue;
		}
		ma->put_off_us = is_large ? 0 : ma->put_off_us;
		size += 1 + app->instance_count;
		step_app(f, app);
	}
	return list_empty(&ma->dirty);
}

void step_take(struct loop_defer *d)
{
	struct marathon *ma = container_of(d, struct marathon, step);
	bool yield = false;
	if (!ma->loaded)
		return;
	const struct cluster_facts facts = model_facts(ma);
	if (!step_apps(&facts, ma)) {
		step_next_turn(ma);
		return;
	}
	for (struct list *at = ma->deployments.next, *next; at != &ma->deployments; at = next) {
		struct deployment *one = list_entry(at, struct deployment, link);
		bool pauses = one->action_count > ACTIONS_AT_ONCE &&
			      (one->step_count <= STEPS_AT_ONCE || one->step % STEPS_AT_ONCE == 0);
		next = at->next;
		yield |= step_deployment(&facts, ma, one) && pauses;
	}
	if (yield) {
		step_next_turn(ma);
	} else if (!list_empty(&ma->dirty)) {
		step_soon(ma);
	} else {
		reservations_sweep(ma);
		if (ma->deployment_has_ended)
			kept_files_retire(ma);
		ma->deployment_has_ended = false;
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
