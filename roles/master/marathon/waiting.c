/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an app waits for, as a sentence for people and codes for programs. For instances that wait
 * for an offer, all agents are surveyed on request; for launched ones, their last update or check
 * result is used.
 */
#include "roles/master/marathon/waiting.h"

#include <math.h>

#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/health.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/service_names.h"
#include "roles/master/marathon/standby.h"
#include "roles/master/mesos/explain.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/causes.h"

static const struct { const char *reason; enum cause_code cause; } waits[] = {
#define WAIT_ROW(name, reason, cause) { reason, cause },
	WAIT_TABLE(WAIT_ROW)
};

/* What programs need to know of the sentence. */
struct wait_facts {
	const char *reason;
	bool is_short;                       /* no instance could be placed now, regardless of earlier failures */
	const struct survey *agents;         /* if none of them fits */
	const struct instance *unhealthy;
	int64_t replace_us;                  /* wall clock; 0: no instance is about to be replaced */
};

/* ---- for an offer ---- */

static double units(int64_t milli) { return (double)milli / 1000; }

/* Whether the root disk has room, so the shortage is of disks for path and mount volumes. */
static bool wants_other_disks(const struct survey *s)
{
	const struct spec *spec = s->app->spec;
	return spec->root_milli < spec->volumes_milli && s->most_disk >= spec->disk_milli + spec->root_milli;
}

/* Returns the id of the app that uses this port on the agent, or NULL. */
static const char *app_at_port(const struct marathon *ma, const char *agent_id, uint32_t port)
{
	instance_each_on(ma, agent_id, i)
		for (size_t k = 0; k < i->port_count; k++)
			if (i->ports[k] == port)
				return i->app->id;
	return NULL;
}

static void port_shortage(struct cause *c, const struct survey *s)
{
	const struct taken_port *t = &s->taken_port;
	c->number = t->port;
	c->app = t->offered && t->agent_id ? app_at_port(s->app->ma, t->agent_id, t->port) : NULL;
	c->code = c->app ? DUE_PORT_OF_APP : t->offered ? DUE_PORT_IN_USE : DUE_PORT_WITHHELD;
}

static void shortage(struct causes *out, const struct survey *s, enum reject r)
{
	const struct spec *spec = s->app->spec;
	const struct { enum reject r; const char *name; int64_t needs, most; } scalars[] = {
		{ REJECT_CPUS, "cpus", spec->cpus_milli, s->most_cpus }, { REJECT_MEM, "MiB of memory", spec->mem_milli, s->most_mem },
		{ REJECT_DISK, "MiB of disk", spec->disk_milli + spec->root_milli, s->most_disk }, { REJECT_GPUS, "gpus", spec->gpus_milli, s->most_gpus },
	};
	static const enum cause_code codes[REJECT_COUNT] = {
		[REJECT_ROLE] = DUE_OTHER_ROLE, [REJECT_CONSTRAINT] = DUE_CONSTRAINTS, [REJECT_PORTS] = DUE_FEW_PORTS,
		[REJECT_RESERVATION] = DUE_NO_VOLUMES, [REJECT_MAINTENANCE] = DUE_MAINTENANCE, [REJECT_SCARCE] = DUE_GPUS_KEPT,
	};
	struct cause c = { .code = codes[r] };
	for (size_t i = 0; i < ARRAY_LEN(scalars); i++)
		if (scalars[i].r == r)
			c = (struct cause){ .code = DUE_SHORT, .resource = scalars[i].name, .needed = units(scalars[i].needs), .free = units(scalars[i].most) };
	if (r == REJECT_DISK && wants_other_disks(s))
		c.code = DUE_NO_SUCH_DISK;
	else if (r == REJECT_PORTS && s->taken_port.port > 0)
		port_shortage(&c, s);
	c.count = (double)s->short_of[r];
	c.total = (double)s->agents;
	causes_append(out, c);
}

/* Reports the quota limits that an instance would exceed. Reusing a reservation needs no quota. */
static bool over_quota(struct causes *out, const struct app *app)
{
	const struct spec *s = app->spec;
	struct resources left = mesos_quota_left(app->ma->master->mesos, s->role);
	const struct { const char *name; int64_t needs, left; } scalars[] = {
		{ "cpus", s->cpus_milli, left.cpus_milli }, { "MiB of memory", s->mem_milli, left.mem_milli },
		{ "MiB of disk", s->disk_milli + s->volumes_milli, left.disk_milli },
	};
	size_t over = 0;
	for (size_t i = 0; i < ARRAY_LEN(scalars) && !reservation_free_for(app); i++) {
		if (scalars[i].needs <= scalars[i].left)
			continue;
		causes_add(out, DUE_QUOTA, .resource = scalars[i].name, .needed = units(scalars[i].needs), .free = units(scalars[i].left), .name = s->role);
		over++;
	}
	return over > 0;
}

/* For volumes on an absent node. `reservation` may be NULL. */
static bool advise_takeover(struct causes *out, const struct app *app, const char *reservation)
{
	const struct volume_index *x = app->ma->master->volumes;
	const struct volume_mounts *mounts = &app->spec->mounts;
	for (size_t i = 0; i < mounts->count; i++)
		if (volume_index_may_take_over(x, mounts->rows[i].name)) {
			const char *name = mounts->rows[i].name;
			volume_index_advise_takeover(x, name, name, out);
			return true;
		}
	if (!reservation || app->spec->volume_count == 0 || !volume_index_may_take_over(x, reservation))
		return false;
	AUTO_FREE char *own = xasprintf("%s:%s", app->id, app->spec->volumes[0].path);
	volume_index_advise_takeover(x, reservation, own, out);
	return true;
}

/* For an app with volumes on an absent node. One that has a backup goes first. */
static void advise_on_loss(struct causes *out, const struct app *app, const char *agent_id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct volume_index *x = app->ma->master->volumes;
	const struct spec *s = app->spec;
	const char *name = NULL;
	for (size_t i = 0; i < s->volume_count + s->mounts.count; i++) {
		const char *next = i < s->volume_count ? arena_printf(&a, "%s:%s", app->id, s->volumes[i].path)
						       : s->mounts.rows[i - s->volume_count].name;
		if (!name || volume_index_may_restore(x, next, agent_id))
			name = next;
	}
	volume_index_advise(x, name, agent_id, out);
}

/* Whether so many of its volumes are on unusable agents that an instance has none to use. */
static bool waits_for_volume(struct causes *out, const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *host = NULL, *trouble = NULL, *troubled = NULL, *absent = NULL;
	int64_t usable = 0;
	if (app->spec->volume_count == 0 || !reservations_suffice(app))
		return false;
	map_each(&app->ma->reservations, entry) {
		const struct reservation *rv = entry->value;
		const char *at, *why;
		if (!reservation_is_free(app, rv))
			continue;
		why = mesos_agent_trouble(app->ma->master->mesos, rv->agent_id, &a, &at);
		if (!why && volume_index_is_full(app->ma->master->volumes, rv->id))
			why = "has it beyond its group's quota; see `dcos status`";
		if (!why && volume_index_is_unadmitted(app->ma->master->volumes, rv->id))
			why = "must compare it with its standby; see `dcos status`";
		if (!why && volume_index_holds(app->ma->master->volumes, rv->id))
			why = "is moving or restoring it";
		usable += why == NULL;
		host = why ? at : host;
		if (!mesos_agent_address(app->ma->master->mesos, rv->agent_id, &at, &(const char *){ NULL }) ||
		    mesos_agent_is_silent(app->ma->master->mesos, rv->agent_id))
			absent = rv->agent_id;
		trouble = why ? why : trouble;
		troubled = why ? rv->id : troubled;
	}
	if (usable >= app->to_launch)
		return false;
	causes_add(out, app->to_launch == 1 ? DUE_OWN_VOLUME : DUE_OWN_VOLUMES, .count = (double)app->to_launch, .host = host, .detail = trouble);
	if (absent && !advise_takeover(out, app, troubled))
		advise_on_loss(out, app, absent);
	return true;
}

/*
 * Writes the shortages and the smallest change that helps. A role mismatch, as on public agents, is
 * mentioned only if all agents have one.
 */
static const char *short_of(struct causes *out, const struct survey *s, struct wait_facts *f)
{
	enum reject first = survey_first_reason(s);
	for (unsigned r = first; r < REJECT_COUNT; r++)
		if (s->short_of[r] > 0)
			shortage(out, s, (enum reject)r);
	const struct spec *spec = s->app->spec;
	if (s->yields)
		causes_add(out, DUE_ROOM_KEPT);
	if (s->short_of[REJECT_ROLE] == s->agents && spec->role_count == 1 && cstr_eq(spec->roles[0], "slave_public"))
		causes_add(out, DUE_NO_PUBLIC_AGENT);
	survey_suggest(s, out);
	f->agents = s;
	return first < REJECT_COUNT ? reject_name(first) : "Offer";
}

static const char *waiting_for_offer(struct causes *out, const struct app *app, const struct survey *s, struct wait_facts *f)
{
	int64_t left = app->delay_until_us - loop_now_us(app->ma->loop);
	if (left > 0) {
		if (app->finished && !app_fails(app))
			causes_add(out, DUE_ENDS_WELL);
		causes_add(out, DUE_UNLAUNCHED, .count = (double)app->to_launch);
		causes_add(out, DUE_DELAY, .delay = (double)left / SEC);
		causes_add(out, DUE_BACKOFF);
		return "Backoff";
	}
	f->is_short = true;
	if (over_quota(out, app))
		return "Quota";
	if (volume_index_explain(app->ma->master->volumes, &app->spec->mounts, out) || waits_for_volume(out, app))
		return reject_name(REJECT_RESERVATION);
	if (s && s->agents == 0) {
		causes_add(out, DUE_NO_AGENTS);
		return "NoAgents";
	}
	if (s && s->suitable == 0)
		return short_of(out, s, f);
	f->is_short = false;
	causes_add(out, DUE_UNLAUNCHED, .count = (double)app->to_launch);
	if (!s)
		return waits[WAIT_LAUNCH].reason;
	causes_add(out, DUE_OFFER, .count = (double)s->suitable, .total = (double)s->agents);
	return "Offer";
}

/* ---- for instances ---- */

/* Appends details about a new instance that delays the app. Returns false if this one does not. */
static bool told_by(struct causes *out, const struct app *app, const struct instance *i, struct wait_facts *f)
{
	switch (app->waits) {
	case WAIT_RUNNING:
		if (instance_running(i))
			return false;
		if (i->message && *i->message)
			causes_add(out, DUE_TASK_MESSAGE, .task = i->task_id,
				   .output = arena_str(out->arena, str_n(i->message, strcspn(i->message, "\n"))));
		return true;
	case WAIT_HEALTH:
		if (!instance_running(i) || instance_healthy(i))
			return false;
		health_explain(out, i);
		f->unhealthy = i;
		return true;
	case WAIT_READY:
		if (!instance_running(i) || !instance_healthy(i) || !i->awaits_readiness)
			return false;
		if (i->readiness_status == 0)
			causes_add(out, DUE_READINESS_SILENT, .task = i->task_id);
		else
			causes_add(out, DUE_READINESS_ANSWER, .task = i->task_id, .number = i->readiness_status);
		return true;
	default:
		return true;
	}
}

/* Returns the first unreachable instance among the killed ones or among the others, or NULL. */
static const struct instance *find_unreachable(const struct app *app, bool killed)
{
	for (size_t k = 0; app->spec && k < app->instance_count; k++)
		if (app->instances[k]->state == mesos_v1_TaskState_TASK_UNREACHABLE &&
		    app->instances[k]->killing == killed)
			return app->instances[k];
	return NULL;
}

static void waiting_for_machine(struct causes *out, const struct app *app, const struct instance *i, struct wait_facts *f)
{
	const struct marathon *ma = app->ma;
	int64_t patience = MAX(i->agent_removed ? 0 : ma->master->config.replace_lost_us, app->spec->inactive_after_us);
	int64_t left = i->since_us + patience - loop_unix_us(ma->loop);
	f->replace_us = app->spec->unreachable_kept ? 0 : i->since_us + patience;
	const bool has_volume = app->spec->volume_count + app->spec->mounts.count > 0;
	if (app->spec->unreachable_kept && has_volume)
		causes_add(out, DUE_KEPT_FOR_VOLUME, .host = i->host);
	else if (app->spec->unreachable_kept)
		causes_add(out, DUE_KEPT_BY_STRATEGY, .host = i->host);
	else if (left > 0)
		causes_add(out, DUE_REPLACED_SOON, .host = i->host, .seconds = ceil((double)left / SEC));
	else
		causes_add(out, DUE_REPLACED_NOW, .host = i->host);
	if (app->spec->unreachable_kept && has_volume && !advise_takeover(out, app, i->reservation))
		advise_on_loss(out, app, i->agent_id);
}

/* Appends why an old instance does not end, if its machine is lost. */
static bool say_lost_kill(struct causes *out, const struct app *app)
{
	const struct instance *i = find_unreachable(app, app->waits != WAIT_IMAGE);
	if (i)
		causes_add(out, DUE_KILL_LOST, .host = i->host);
	return i != NULL;
}

/* Whether the app waits for news from this instance's agent. */
static bool is_awaited(const struct app *app, const struct instance *i)
{
	switch (app->waits) {
	case WAIT_LAUNCH:        /* until the agent's first update */
	case WAIT_RUNNING:
	case WAIT_HEALTH:
	case WAIT_READY:
		return !i->killing && !instance_ready(i);
	case WAIT_OLD:
	case WAIT_END:
		return i->killing;
	default:
		return app->waits == WAIT_IMAGE || app->waits == WAIT_FINISH;
	}
}

/* An agent that hangs while its machine answers counts as lost only after minutes. */
static void say_silent_agent(struct causes *out, const struct app *app)
{
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!is_awaited(app, i) || !mesos_agent_is_silent(app->ma->master->mesos, i->agent_id))
			continue;
		causes_add(out, DUE_AGENT_SILENT, .host = i->host);
		return;
	}
}

/* During a mass outage no machine counts as lost, and its instances still count as running. */
static bool say_outage(struct causes *out, const struct app *app)
{
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!mesos_agent_in_outage(app->ma->master->mesos, i->agent_id))
			continue;
		causes_add(out, DUE_OUTAGE, .host = i->host);
		return true;
	}
	return false;
}

/* The scheduler spares the old instance for a standby as it does for an image. */
static bool waits_for_standby(struct causes *out, const struct app *app, struct wait_facts *f)
{
	const protect_Watch_Update update = standby_update(app->ma, app->id);
	if (update == protect_Watch_Update_NO_UPDATE)
		return false;
	f->reason = "Standby";
	causes_add(out, update == protect_Watch_Update_STANDBY_FIRST ? DUE_STANDBY_FIRST : DUE_STANDBY_BEHIND);
	return true;
}

static void waiting_for_instances(struct causes *out, const struct app *app, struct wait_facts *f)
{
	if (app->waits == WAIT_RUNNING && find_unreachable(app, false)) {
		waiting_for_machine(out, app, find_unreachable(app, false), f);
		return;
	}
	if (app->waits == WAIT_IMAGE && waits_for_standby(out, app, f))
		return;
	if (app->waits != WAIT_TURN && pull_ahead_failure(app))
		causes_add(out, DUE_PULL_FAILED, .output = pull_ahead_failure(app));
	else
		causes_add(out, waits[app->waits].cause, .count = (double)app->waiting, .total = (double)app->waiting_of);
	for (size_t k = 0; app->spec && k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!i->killing && instance_current(i, app->spec) && !app_fails(app) && told_by(out, app, i, f))
			break;
	}
	bool awaits_old = app->waits == WAIT_OLD || app->waits == WAIT_END || app->waits == WAIT_IMAGE;
	if (!awaits_old || !say_lost_kill(out, app))
		say_silent_agent(out, app);
}

bool waits_for_offer(const struct app *app) { return app->spec && app->to_launch > 0 && app->waits == WAIT_LAUNCH; }

static void write_failed_check(struct jw *w, const struct instance *i)
{
	AUTO_BUF struct buf cause = BUF_INIT;
	for (size_t k = 0; k < i->check_count && cause.len == 0; k++)
		if (!i->checks[k].healthy && i->checks[k].cause)
			check_cause_say(&cause, i->checks[k].cause, i->app->spec);
	if (cause.len > 0)
		jw_strn(w, "failedCheck", buf_view(&cause));
	jw_str(w, "task", i->task_id);
}

static void write_wait(struct jw *w, const struct wait_facts *f, const struct causes *all, const struct dom *names)
{
	const char *whole = causes_say(all, CAUSES_ALL, names), *brief = causes_say(all, CAUSES_FAILURE | CAUSES_WAIT, names);
	jw_str(w, "waitingFor", whole);
	jw_str(w, "waitingForReason", f->reason);
	jw_obj(w, "waiting");
	jw_str(w, "reason", f->reason);
	causes_write(w, "causes", all);
	if (!cstr_eq(brief, whole))
		jw_str(w, "brief", brief);
	if (f->replace_us > 0)
		jw_time(w, "replaceAt", f->replace_us);
	if (f->unhealthy)
		write_failed_check(w, f->unhealthy);
	if (f->agents)
		survey_write_change(f->agents, w);
	jw_end(w);
}

/*
 * The cause of failures comes first because lists truncate the text, unless there is a shortage,
 * which must be fixed first.
 */
static bool add_failure(struct causes *all, const struct app *app, const struct wait_facts *f)
{
	AUTO_BUF struct buf output = BUF_INIT;
	if (app_fails(app))
		failure_say(&output, app);
	if (output.len == 0)
		return false;
	causes_add(all, failure_is_full_disk(&app->failure) ? DUE_DISK_FULL : DUE_FAILED, .output = buf_cstr(&output));
	if (!f->is_short) {
		const struct cause failure = all->rows[all->count - 1];
		memmove(all->rows + 1, all->rows, (all->count - 1) * sizeof(failure));
		all->rows[0] = failure;
	}
	return true;
}

void out_waiting_by(struct jw *w, const struct app *app, const struct survey *agents, enum words words)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct causes all = { .arena = &a };
	struct wait_facts f = { .reason = waits[app->waits].reason };
	if (waits_for_offer(app))
		f.reason = waiting_for_offer(&all, app, agents, &f);
	else if (say_outage(&all, app))
		f.reason = "Outage";
	else if (app->waits != WAIT_NOTHING)
		waiting_for_instances(&all, app, &f);

	const bool is_waiting = all.count > 0, fails = add_failure(&all, app, &f);
	const struct dom *names = words == WORDS_OF_COMPOSE ? service_names_in(app->ma, &all) : NULL;
	if (is_waiting)
		write_wait(w, &f, &all, names);
	if (fails && !f.is_short)
		jw_str(w, "failing", causes_say(&all, CAUSES_FAILURE, names));
	if (fails)
		jw_str(w, "failedTask", app->failure.task_id);
	if (app_is_stuck(app) || app_was_left_unready(app))
		jw_bool(w, "stuck", true);
	if (app_update_hangs(app))
		jw_bool(w, "updateHangs", true);
}

void out_waiting_in(struct jw *w, const struct app *app, enum words words)
{
	bool ask = waits_for_offer(app) && survey_is_affordable(app->ma);
	struct survey agents = ask ? survey(app) : (struct survey){ 0 };
	out_waiting_by(w, app, ask ? &agents : NULL, words);
}

void out_waiting(struct jw *w, const struct app *app) { out_waiting_in(w, app, WORDS_OF_DCOS); }

void out_waiting_for_page(struct jw *w, const struct app *app)
{
	bool ask = waits_for_offer(app) && survey_is_affordable(app->ma);
	struct survey agents = ask ? survey(app) : (struct survey){ 0 };
	out_waiting_by(w, app, ask ? &agents : NULL, WORDS_OF_DCOS);
	if (app->waits == WAIT_NOTHING)
		return;
	jw_obj(w, "forCompose");
	out_waiting_by(w, app, ask ? &agents : NULL, WORDS_OF_COMPOSE);
	jw_end(w);
}
