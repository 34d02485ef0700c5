/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The in-memory model: apps, instances and deployments. Only applies changes; others decide them.
 */
#include "roles/master/marathon/model.h"

#include "net/base/array.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/marathon/stand_ins.h"
#include "roles/master/marathon/step.h"
#include "roles/master/marathon/warnings.h"
#include "roles/master/mesos/explain.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/overlay/overlay.h"
#include "roles/mesos/task.h"

int64_t version_now_us(struct marathon *ma)
{
	int64_t ms = loop_unix_us(ma->loop) / MSEC;
	ma->last_version_us = MAX(ms, ma->last_version_us / MSEC + 1) * MSEC;
	return ma->last_version_us;
}

static bool agent_answers(void *arg, const char *agent_id)
{
	return mesos_volumes_peer(arg, agent_id) && !mesos_agent_is_silent(arg, agent_id);
}

struct cluster_facts model_facts(struct marathon *ma)
{
	const struct master *m = ma->master;
	return (struct cluster_facts){
		.apps = &ma->apps, .groups = &ma->groups, .pulls = m->volumes ? &ma->pulls : NULL,
		.now_us = loop_now_us(ma->loop), .unix_us = loop_unix_us(ma->loop), .elected_us = m->elected_unix_us,
		.lost_grace_us = m->config.replace_lost_us, .agent_answers = agent_answers, .arg = m->mesos,
	};
}

void step_soon(struct marathon *ma) { loop_defer(ma->loop, &ma->step, step_take); }
static void on_later(struct loop_timer *t) { step_soon(container_of(t, struct marathon, step_later)); }

void step_next_turn(struct marathon *ma)
{
	loop_defer_cancel(&ma->step);
	loop_timer_start(ma->loop, &ma->step_later, 1, on_later);
}

void live_app_changed(const struct app *app)
{
	if (app->ma->listener)
		app->ma->listener->app(app->ma->listener_arg, app->id);
}

void live_deployments_changed(struct marathon *ma)
{
	if (ma->listener)
		ma->listener->deployments(ma->listener_arg);
}

/* ---- apps ---- */

struct app *app_find(struct marathon *ma, const char *id) { return map_find_c(&ma->apps, id); }

struct app *app_get_or_new(struct marathon *ma, const char *id)
{
	struct app *app = app_find(ma, id);
	if (app)
		return app;
	app = xcalloc(1, sizeof(*app));
	app->ma = ma;
	app->id = xstrdup(id);
	app->wake = xcalloc(1, sizeof(*app->wake));
	app->wake->app = app;
	list_init(&app->dirty);
	list_init(&app->queued);
	(void)map_put_c(&ma->apps, id, app);
	free(MOVE(ma->by_id));
	return app;
}

static int compare_ids(const void *a, const void *b)
{
	return path_compare((*(struct app *const *)a)->id, (*(struct app *const *)b)->id);
}

struct app *const *apps_by_id(struct marathon *ma, size_t *out_count)
{
	size_t n = 0;
	*out_count = map_count(&ma->apps);
	if (ma->by_id)
		return ma->by_id;
	ma->by_id = xcalloc(*out_count + 1, sizeof(*ma->by_id));
	map_each(&ma->apps, entry)
		ma->by_id[n++] = entry->value;
	qsort(ma->by_id, n, sizeof(*ma->by_id), compare_ids);
	return ma->by_id;
}

static void count_key(struct map *counts, struct str key, int change)
{
	uintptr_t count = (uintptr_t)map_find(counts, key) + (uintptr_t)change;
	if (count > 0)
		(void)map_put(counts, key, (void *)count);
	else
		(void)map_remove(counts, key);
}

void service_ports_count(struct marathon *ma, const struct spec *s, int by)
{
	for (size_t i = 0; s && i < s->published.count; i++) {
		const uint32_t port = s->published.rows[i].port;
		count_key(&ma->published, str_n((const char *)&port, sizeof(port)), by);
	}
	for (size_t i = 0; s && i < s->port_count; i++)
		if (s->ports[i] >= SERVICE_PORT_MIN && s->ports[i] < SERVICE_PORT_MAX)
			ma->service_ports[s->ports[i] - SERVICE_PORT_MIN] = (uint16_t)(ma->service_ports[s->ports[i] - SERVICE_PORT_MIN] + by);
}

void app_drop_fallback(struct app *app)
{
	spec_free(app->fallback.spec);
	strikes_fini(&app->fallback.strikes);
	app->fallback = (struct fallback){ 0 };
}

static void count_published(struct marathon *ma, const struct spec *s, int change)
{
	for (size_t i = 0; s && i < s->published.count; i++)
		overlay_count_published(ma->master->overlay, &s->published.rows[i], change);
}

void app_set_spec(struct app *app, struct spec *s)
{
	bool config = !app->spec || !s || strcmp(app->spec->last_config_change_at, s->last_config_change_at) != 0;
	service_ports_count(app->ma, app->spec, -1);
	service_ports_count(app->ma, s, 1);
	app_drop_fallback(app);
	if (config) {
		strikes_fini(&app->strikes);
		app->vain.count = 0;
		app->has_run = false;
		app->writers = 0;
		for (size_t k = 0; k < app->instance_count; k++)
			app->instances[k]->is_writer = false;
		app->delay_us = app->delay_until_us = 0;
		app->stats = (struct launch_stats){ 0 };
		app->failure.outdated |= app->spec != NULL;
	}
	if (s)
		role_use(app->ma, s->role);
	if (app->spec)
		role_leave(app->ma, app->spec->role);
	if (s)
		app->ma->last_version_us = MAX(app->ma->last_version_us, s->unix_us);
	warnings_forget(app->ma);
	stand_in_publish(app, s);
	count_published(app->ma, s, 1);
	count_published(app->ma, app->spec, -1);
	spec_free(app->spec);
	app->spec = s;
	if (config)
		roles_ask(app);      /* declined offers may fit now */
	app_touch(app);
}

void app_touch(struct app *app)
{
	live_app_changed(app);
	if (!list_linked(&app->dirty))
		list_push(&app->ma->dirty, &app->dirty);
	step_soon(app->ma);
}

static void failure_clear(struct failure *f)
{
	free(f->task_id);
	free(f->host);
	free(f->agent_id);
	free(f->message);
	free(f->version);
	*f = (struct failure){ 0 };
}

static void app_free(struct app *app)
{
	assert(app->instance_count == 0);
	free(MOVE(app->ma->by_id));
	list_remove(&app->dirty);
	list_remove(&app->queued);
	loop_timer_stop(&app->wake->timer);
	free(app->wake);
	service_ports_count(app->ma, app->spec, -1);
	count_published(app->ma, app->spec, -1);
	if (app->spec)
		role_leave(app->ma, app->spec->role);
	spec_free(app->spec);
	failure_clear(&app->failure);
	strikes_fini(&app->strikes);
	app_drop_fallback(app);
	app_set_ends(app, &(rec_Ends){ 0 });
	free(app->left_agent);
	free(app->instances);
	free(app->id);
	free(app);
}

void app_release(struct app *app)
{
	if (app->spec || app->instance_count > 0 || app->deployment || app->changing)
		return;
	live_app_changed(app);
	(void)map_remove_c(&app->ma->apps, app->id);
	app_free(app);
}

/*
 * Like Marathon's RateLimiter: the delay starts at backoffSeconds, grows by the factor up to the
 * maximum, and resets after the maximum passes without a failure.
 */
void app_delay(struct app *app)
{
	const struct spec *s = app->spec;
	int64_t now = loop_now_us(app->ma->loop);
	if (!s)
		return;
	if (app->delay_us == 0 || now > app->delay_until_us + s->backoff_max_us)
		app->delay_us = s->backoff_us;
	else
		app->delay_us = (int64_t)((double)app->delay_us * s->backoff_factor);
	app->delay_us = MIN(app->delay_us, s->backoff_max_us);
	app->delay_until_us = now + app->delay_us;
}

void app_delay_reset(struct app *app)
{
	app->delay_us = app->delay_until_us = 0;
	roles_ask(app);
	app_touch(app);
}

static char *dup_or_null(const char *s) { return s ? xstrdup(s) : NULL; }

void app_set_failure(struct app *app, const rec_TaskFailure *f)
{
	const struct failure *last = &app->failure;
	bool again = app->spec && last->unix_us >= app->spec->unix_us && f->unix_us - last->unix_us < FAILURES_APART_US;
	unsigned times = again ? last->times + 1 : 1;
	failure_clear(&app->failure);
	app->failure = (struct failure){
		.task_id = dup_or_null(f->task_id), .host = dup_or_null(f->host), .agent_id = dup_or_null(f->agent_id),
		.message = dup_or_null(f->message), .version = dup_or_null(f->version), .state = f->state, .unix_us = f->unix_us, .times = times,
	};
}

void app_set_ends(struct app *app, const rec_Ends *ends)
{
	rec_Ends copy = *ends;
	copy.config = dup_or_null(ends->config);
	copy.task_id = dup_or_null(ends->task_id);
	free(app->ends.config);
	free(app->ends.task_id);
	app->ends = copy;
}

rec_TaskFailure app_failure_record(struct app *app)
{
	const struct failure *f = &app->failure;
	return (rec_TaskFailure){
		.app_id = app->id, .task_id = f->task_id, .host = f->host, .agent_id = f->agent_id, .has_state = true, .state = f->state,
		.message = f->message, .version = f->version, .has_unix_us = true, .unix_us = f->unix_us,
		.ends = app->ends.config ? &app->ends : NULL,
	};
}

/* ---- instances ---- */

void instance_set_check(struct instance *i, size_t k, const mesos_v1_CheckResult *seen)
{
	char *before = i->checks[k].cause;
	i->checks[k] = *seen;
	i->checks[k].cause = seen->cause ? xstrndup(seen->cause, strnlen(seen->cause, LIMIT_CHECK_CAUSE_BYTES)) : NULL;
	free(before);
}

static void instance_free(struct instance *i)
{
	for (size_t k = 0; k < i->check_count; k++)
		free(i->checks[k].cause);
	for (size_t k = 0; k < i->member_count; k++)
		free(i->members[k].message);
	free(i->message);
	arena_fini(&i->arena);
	free(i);
}

/* Derives the config of a record that has none, written by a release without rollbacks. */
static const char *config_of(const struct app *app, const char *version)
{
	bool current = app->spec && strcmp(version, app->spec->last_config_change_at) >= 0;
	return current ? app->spec->last_config_change_at : version;
}

void instance_set_ips(struct instance *i, char *const *ips, size_t count)
{
	bool same = count == i->ip_count;
	for (size_t k = 0; k < count && same; k++)
		same = cstr_eq(ips[k], i->ips[k]);
	if (same)
		return;
	i->ips = arena_array(&i->arena, char *, count + 1);
	for (i->ip_count = 0; i->ip_count < count; i->ip_count++)
		i->ips[i->ip_count] = arena_strdup(&i->arena, ips[i->ip_count]);
}

/* A member that has not ended takes the instance's state until an update arrives. */
static void add_members(struct instance *i, const rec_Instance *r)
{
	size_t checks = 0;
	i->members = arena_array(&i->arena, struct member, r->members_count + 1);
	i->member_records = arena_array(&i->arena, rec_InstanceMember, r->members_count + 1);
	for (size_t k = 0; k < r->members_count; k++) {
		const char *name = r->members[k].name ? r->members[k].name : "";
		size_t count = MIN((size_t)r->members[k].checks, i->check_count - checks);
		i->members[i->member_count++] = (struct member){
			.name = arena_strdup(&i->arena, name), .task_id = arena_printf(&i->arena, "%s.%s", i->task_id, name),
			.first_check = checks, .check_count = count, .since_us = i->since_us,
			.state = r->members[k].has_state ? (mesos_v1_TaskState)r->members[k].state : i->state,
		};
		checks += count;
	}
}

static void count_user(struct marathon *ma, const char *reservation, int change)
{
	if (reservation)
		count_key(&ma->reservation_users, str_of(reservation), change);
}

struct instance *instance_new(struct app *app, const rec_Instance *r)
{
	struct instance *i = xcalloc(1, sizeof(*i));
	struct arena *a = &i->arena;
	arena_init(a, ARENA_MAX_DEFAULT);
	i->app = app;
	i->task_id = arena_strdup(a, r->task_id);
	i->version = arena_strdup(a, r->app_version);
	i->config = arena_strdup(a, r->config ? r->config : config_of(app, r->app_version));
	i->agent_id = arena_strdup(a, r->agent_id);
	i->reservation = arena_strdup(a, r->home);
	i->role = arena_strdup(a, r->role ? r->role : ROLE_BEFORE_ROLES);
	i->host = arena_strdup(a, r->host);
	i->placement = arena_strdup(a, r->placement);
	i->secrets_index = r->secrets_index;
	i->agent_ip = arena_strdup(a, r->agent_ip);
	i->port_count = r->ports_count;
	i->ports = arena_array(a, uint32_t, r->ports_count + 1);
	if (r->ports_count > 0)
		memcpy(i->ports, r->ports, r->ports_count * sizeof(*i->ports));
	instance_set_ips(i, r->ips, r->ips_count);
	i->attributes = arena_array(a, mesos_v1_Attribute, r->attributes_count + 1);
	for (size_t k = 0; k < r->attributes_count; k++) {
		mesos_v1_Attribute *copy = PB_DUP(a, mesos_v1_Attribute, &r->attributes[k], NULL);
		if (copy)
			i->attributes[i->attribute_count++] = *copy;
	}
	i->state = (mesos_v1_TaskState)r->state;
	i->staged_us = r->staged_us;
	i->started_us = r->started_us;
	i->since_us = r->since_us;
	i->killing = r->killing;
	i->forced_us = r->forced_us;
	i->check_reads_readiness = r->has_awaits_readiness;
	i->awaits_readiness = r->awaits_readiness;
	i->check_count = r->checks_count;
	i->checks = arena_array(a, mesos_v1_CheckResult, r->checks_count + 1);
	for (size_t k = 0; k < i->check_count; k++)
		instance_set_check(i, k, &r->checks[k]);
	add_members(i, r);
	ARRAY_GROW(app->instances, app->instance_count, app->instance_cap, 4);
	app->instances[app->instance_count++] = i;
	(void)map_put_c(&app->ma->instances, i->task_id, i);
	if (i->agent_id)
		i->next_on_agent = map_put_c(&app->ma->on_agents, i->agent_id, i);
	count_user(app->ma, i->reservation, 1);
	return i;
}

static void unlink_from_agent(struct instance *i)
{
	struct map *on_agents = &i->app->ma->on_agents;
	struct instance *first = map_find_c(on_agents, i->agent_id), **at = &first;
	while (*at != i)
		at = &(*at)->next_on_agent;
	*at = i->next_on_agent;
	(void)(first ? map_put_c(on_agents, i->agent_id, first) : map_remove_c(on_agents, i->agent_id));
}

void instance_remove(struct instance *i)
{
	struct app *app = i->app;
	struct reservation *kept = reservation_find(app->ma, i->reservation);
	size_t at = 0;
	if (kept)
		kept->used_us = loop_now_us(app->ma->loop);
	while (app->instances[at] != i)
		at++;
	memmove(&app->instances[at], &app->instances[at + 1], (--app->instance_count - at) * sizeof(*app->instances));
	(void)map_remove_c(&app->ma->instances, i->task_id);
	if (i->agent_id)
		unlink_from_agent(i);
	count_user(app->ma, i->reservation, -1);
	instance_free(i);
	app_touch(app);
}

static rec_InstanceMember *member_records(const struct instance *i)
{
	for (size_t k = 0; k < i->member_count; k++) {
		const struct member *m = &i->members[k];
		i->member_records[k] = (rec_InstanceMember){
			.name = m->name, .has_checks = true, .checks = (uint32_t)m->check_count, .has_state = task_ended(m->state), .state = (int32_t)m->state,
		};
	}
	return i->member_records;
}

rec_Instance instance_record(const struct instance *i)
{
	return (rec_Instance){
		.task_id = i->task_id, .app_id = i->app->id, .app_version = i->version, .config = i->config,
		.agent_id = i->agent_id, .host = i->host, .agent_ip = i->agent_ip, .ports = i->ports, .ports_count = (pb_size_t)i->port_count,
		.ips = i->ips, .ips_count = (pb_size_t)i->ip_count,
		.attributes = i->attributes, .attributes_count = (pb_size_t)i->attribute_count,
		.has_staged_us = true, .staged_us = i->staged_us, .has_started_us = i->started_us != 0, .started_us = i->started_us,
		.has_state = true, .state = (int32_t)i->state, .has_killing = true, .killing = i->killing,
		.has_since_us = true, .since_us = i->since_us, .checks = i->checks, .checks_count = (pb_size_t)i->check_count,
		.has_awaits_readiness = i->check_reads_readiness, .awaits_readiness = i->awaits_readiness, .home = i->reservation, .role = i->role,
		.placement = i->placement, .has_secrets_index = i->secrets_index > 0, .secrets_index = i->secrets_index,
		.has_forced_us = i->forced_us != 0, .forced_us = i->forced_us,
		.members = member_records(i), .members_count = (pb_size_t)i->member_count,
	};
}

/* ---- deployments ---- */

struct deployment *deployment_new(const rec_Deployment *r)
{
	struct deployment *d = xcalloc(1, sizeof(*d));
	list_init(&d->link);
	d->id = xstrdup(r->id);
	d->version = xstrdup(r->version ? r->version : "");
	d->unix_us = r->unix_us;
	d->actions = xcalloc(r->actions_count + 1, sizeof(*d->actions));
	d->originals = xcalloc(r->originals_count + 1, sizeof(*d->originals));
	for (size_t i = 0; i < r->actions_count; i++) {
		d->actions[d->action_count++] = (struct action){ xstrdup(r->actions[i].app), r->actions[i].kind, r->actions[i].step, r->actions[i].pod };
		d->step_count = MAX(d->step_count, r->actions[i].step + 1);
	}
	for (size_t i = 0; i < r->originals_count; i++)
		d->originals[d->original_count++] = (struct original){ xstrdup(r->originals[i].id), dup_or_null(r->originals[i].version) };
	return d;
}

void deployment_free(struct deployment *d)
{
	if (!d)
		return;
	for (size_t i = 0; i < d->action_count; i++)
		free(d->actions[i].app);
	for (size_t i = 0; i < d->original_count; i++) {
		free(d->originals[i].id);
		free(d->originals[i].version);
	}
	free(d->actions);
	free(d->originals);
	free(d->id);
	free(d->version);
	free(d->blame);
	free(d->cause);
	free(d);
}

bool deployment_lost_app(const struct deployment *d, const struct app *app)
{
	return (app->spec && strcmp(app->spec->version, d->version) > 0) ||
	       (app->deployment && strcmp(app->deployment->version, d->version) > 0);
}

void deployment_add(struct marathon *ma, struct deployment *d)
{
	list_push(&ma->deployments, &d->link);
	for (size_t i = 0; i < d->action_count; i++) {
		struct app *app = app_get_or_new(ma, d->actions[i].app);
		if (deployment_lost_app(d, app))      /* only when loading */
			continue;
		deployment_lock_app(d, app, d->actions[i].step);
		app_touch(app);
	}
	deployment_note_originals(d, &ma->apps);
	step_soon(ma);
}

void deployment_drop(struct marathon *ma, struct deployment *d)
{
	list_remove(&d->link);
	for (size_t i = 0; i < d->action_count; i++) {
		struct app *app = app_find(ma, d->actions[i].app);
		if (!app || app->deployment != d)
			continue;
		app->deployment = NULL;
		app_touch(app);         /* step.c frees a removed app, once it has given up its volumes */
	}
	deployment_free(d);
	ma->deployment_has_ended = true;
	step_soon(ma);
}

struct deployment *deployment_find(struct marathon *ma, const char *id)
{
	list_each(&ma->deployments, it) {
		struct deployment *d = list_entry(it, struct deployment, link);
		if (strcmp(d->id, id) == 0)
			return d;
	}
	return NULL;
}

void apps_clear(struct marathon *ma)
{
	list_each_safe(&ma->deployments, it)
		deployment_free(list_entry(it, struct deployment, link));
	list_init(&ma->deployments);
	map_each(&ma->instances, entry) {
		struct instance *i = entry->value;
		i->app->instance_count = 0;
		instance_free(i);
	}
	map_clear(&ma->instances);
	map_fini(&ma->on_agents);
	map_clear(&ma->reservation_users);
	map_each(&ma->apps, entry)
		app_free(entry->value);
	map_clear(&ma->apps);
	free(MOVE(ma->by_id));
	list_init(&ma->dirty);
	memset(ma->service_ports, 0, sizeof(ma->service_ports));
	map_fini(&ma->published);
	warnings_forget(ma);
}
