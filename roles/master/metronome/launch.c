/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Launches queued runs on offers, oldest first. The tasks of an offer are proposed as one command,
 * and the offer is accepted in the same loop iteration. The master's launch intents follow them in
 * the same log, so any later leader knows every task that may be running.
 */
#include "net/base/log.h"
#include "roles/master/marathon/scheduler/match.h"
#include "roles/master/marathon/scheduler/task.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/master/metronome/of_apps.h"
#include "roles/master/metronome/run_quota.h"
#include "roles/master/secrets/definitions.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/logged.h"

#define REFUSE_SECONDS 120.0          /* a new run revives offers at once */
#define QUOTA_REFUSE_SECONDS 10.0     /* nothing revives them when a quota has room again */
#define TASKS_PER_OFFER 100

struct spec *definition_spec(const struct job_definition *d, const char *run_id, const char *env,
			     int64_t created_us, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct faults f = { .arena = &a };
	yyjson_mut_doc *doc = json_new_in(&a);
	char *path = job_run_path(&a, d->id, run_id);
	yyjson_mut_val *app = job_app(doc, d->json, path, env, &f);
	if (!app) {
		(void)err_set(e, E_INVALID, "%s: %s", f.count ? f.rows[0].path : "/", f.count ? f.rows[0].text : "the definition cannot be read");
		return NULL;
	}
	AUTO_FREE char *json = yyjson_mut_val_write(app, 0, NULL);
	struct spec *s = NULL;
	char *version = arena_strdup(&a, run_id);
	rec_App row = { .id = path, .version = version, .json = json, .has_unix_us = true,
			.unix_us = created_us, .last_scaling_at = version, .last_config_change_at = version };
	if (spec_new(&row, &s, e) != 0)
		return NULL;
	mounts_keep_named(&s->mounts);
	return s;
}

struct spec *run_spec(const struct run *r, struct err *e)
{
	if (r->definition->app)
		return of_apps_spec(r->job->me, r->definition, r->id, e);
	return definition_spec(r->definition, r->id, r->env, r->created_us, e);
}

struct launch_batch {
	struct metronome *me;
	struct arena arena;
	const mesos_v1_Offer *offer;
	mesos_v1_TaskInfo *tasks;
	size_t count, cap;
	metronome_Run *rows;
};

static int add_task(struct launch_batch *b, struct run *r, const struct taken *taken, struct err *e)
{
	char uuid[37];
	int64_t now = loop_unix_us(b->me->loop);
	const mesos_v1_Offer *o = b->offer;
	uuid1_next(&b->me->uuid, now, uuid);
	char *task_id = arena_printf(&b->arena, "%s.%s", path_safe(&b->arena, r->spec->id), uuid);
	struct instance in = { .task_id = task_id, .version = (char *)r->spec->version, .agent_id = o->agent_id->value, .host = o->hostname,
			       .agent_ip = o->url && o->url->address && o->url->address->ip ? o->url->address->ip : o->hostname,
			       .ports = taken->ports, .port_count = taken->port_count };
	int rc = task_build(&b->arena, r->spec, &in, taken, &b->tasks[b->count], e);
	if (rc == 0 && r->definition->app)
		rc = definition_seal_task(b->me->master->secret_store, &b->arena, r->definition->app, r->spec->json, &b->tasks[b->count], e);
	if (rc != 0)
		return rc;
	of_apps_entitle(&b->arena, r->definition, &b->tasks[b->count]);
	volume_index_settle(b->me->master->volumes, &r->spec->mounts, o->agent_id->value);
	(void)run_add_attempt(r, task_id, o->agent_id->value, now);
	r->kill_sent_us = 0;
	b->rows[b->count++] = run_record(&b->arena, r);
	LOG(INFO, LOGGED_RUN_LAUNCHED, "job=%s run=%s task=%s host=%s", r->job->definition->id, r->id, task_id, o->hostname);
	return 0;
}

/* Fails a run whose definition an older version accepted but this version rejects. */
static void cannot_run(struct run *r, const struct err *e)
{
	LOG(ERROR, "run of a job cannot be launched", "job=%s run=%s error=\"%s\"", r->job->definition->id, r->id, e->text);
	r->fault = xstrdup(e->text);
	run_step(r);
}

/* Amounts in thousandths. */
struct run_size { int64_t cpus, mem; };

static bool size_fits(struct run_size s, struct run_size room) { return s.cpus <= room.cpus && s.mem <= room.mem; }

/*
 * Thousands of runs may wait, so one that does not fit answers for those that are alike, and the
 * queue is not read for an offer below *least, which no waiting run is smaller than.
 */
static void cut(struct launch_batch *b, struct run_size *least, struct run_quotas *quotas)
{
	struct metronome *me = b->me;
	const mesos_v1_Offer *o = b->offer;
	struct offer_pool pool = pool_of_offer(&b->arena, o);
	struct place at = place_of(&b->arena, o->hostname, o->attributes, o->attributes_count, o->domain, me->master->config.region);
	struct run_size room = { pool_sum(&pool, "cpus"), pool_sum(&pool, "mem") }, refused = { INT64_MAX, INT64_MAX };
	struct err e = { 0 };
	if (!size_fits(*least, room))
		return;
	list_each_safe(&me->queue, it) {
		struct run *r = list_entry(it, struct run, queued);
		struct taken taken;
		if (b->count == b->cap)
			return;
		if (!r->spec && !(r->spec = run_spec(r, &e))) {
			cannot_run(r, &e);
			continue;
		}
		struct run_size needs = { r->spec->cpus_milli, r->spec->mem_milli };
		if (!size_fits(needs, room) || !volume_index_admits(me->master->volumes, &r->spec->mounts, o->agent_id->value) ||
		    run_quota_exceeded(quotas, &b->arena, r->spec) ||
		    match_offer(r->spec, NULL, at, &pool, loop_rnd(me->loop), &taken) != 0) {
			refused = (struct run_size){ MIN(refused.cpus, needs.cpus), MIN(refused.mem, needs.mem) };
			it_next = list_entry(r->alike.prev, struct run, alike)->queued.next;
		} else if (add_task(b, r, &taken, &e) != 0) {
			cannot_run(r, &e);
		} else {
			room = (struct run_size){ room.cpus - needs.cpus, room.mem - needs.mem };
			run_quota_take(quotas, r->spec);
			run_dequeue(r);
		}
	}
	*least = refused;
}

/* If storing failed, kills the tasks in case their launch went through. */
static void on_stored(struct job_change *c, const struct err *e)
{
	const struct launch_batch *b = c->arg;
	if (e->code == 0)
		return;
	LOG(WARN, "launch of jobs not recorded", "error=\"%s\"", e->text);
	for (size_t i = 0; i < b->count; i++) {
		struct run *r = map_find_c(&c->me->tasks, b->tasks[i].task_id->value);
		sched_client_kill(&c->me->client, b->tasks[i].task_id->value, b->tasks[i].agent_id->value);
		if (r) {
			run_drop_attempt(r, run_attempt(r, b->tasks[i].task_id->value));
			run_step(r);
		}
	}
}

static void accept_offer(struct launch_batch *b)
{
	mesos_v1_Offer_Operation_Launch launch = { .task_infos = b->tasks, .task_infos_count = (pb_size_t)b->count };
	mesos_v1_Offer_Operation op = { .has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH, .launch = &launch };
	mesos_v1_scheduler_Call_Accept body = { .offer_ids = b->offer->id, .offer_ids_count = 1, .operations = &op, .operations_count = 1 };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_ACCEPT, .accept = &body };
	struct job_change *c = job_store_change(b->me, &(metronome_Change){ .runs = b->rows, .runs_count = (pb_size_t)b->count }, on_stored, NULL);
	/* The batch lives in the change's arena from now on. */
	struct arena own = c->arena;
	c->arena = b->arena;
	arena_fini(&own);
	struct launch_batch *kept = arena_new(&c->arena, struct launch_batch);
	*kept = *b;
	c->arg = kept;
	(void)sched_client_call(&b->me->client, &call);      /* logged; status updates report the outcome */
}

static void decline(struct metronome *me, const mesos_v1_Offer *o, double seconds)
{
	mesos_v1_Filters filters = { .has_refuse_seconds = true, .refuse_seconds = seconds };
	mesos_v1_scheduler_Call_Decline body = { .offer_ids = o->id, .offer_ids_count = 1, .filters = &filters };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_DECLINE, .decline = &body };
	(void)sched_client_call(&me->client, &call);         /* logged; the offer times out */
}

/* Whether tasks have failed there lately, or the agent is due for maintenance. */
static bool comes_last(struct metronome *me, const mesos_v1_Offer *o)
{
	const struct run *next = list_empty(&me->queue) ? NULL : list_entry(me->queue.next, struct run, queued);
	struct agent_standing agent;
	(void)mesos_standing(me->master->mesos, o->agent_id->value, &agent);
	return avoid_agent(me->master, &agent) || agent.in_window || (next && strikes_find(&next->job->strikes, o->agent_id->value, loop_unix_us(me->loop)));
}

void job_launch_offers(struct metronome *me, const mesos_v1_Offer *offers, size_t count)
{
	struct run_size least = { 0 };
	struct run_quotas quotas = { .me = me };
	AUTO_FREE size_t *order = xcalloc(count + 1, sizeof(*order));
	for (size_t i = 0, front = 0, back = count; i < count; i++)
		order[comes_last(me, &offers[i]) ? --back : front++] = i;
	for (size_t i = 0; i < count; i++) {
		struct launch_batch b = { .me = me, .offer = &offers[order[i]], .cap = TASKS_PER_OFFER };
		arena_init(&b.arena, ARENA_MAX_DEFAULT);
		b.tasks = arena_array(&b.arena, mesos_v1_TaskInfo, b.cap);
		b.rows = arena_array(&b.arena, metronome_Run, b.cap);
		if (me->client.registered && me->loaded)
			cut(&b, &least, &quotas);
		if (b.count > 0) {
			accept_offer(&b);
			continue;
		}
		decline(me, b.offer, quotas.exceeded ? QUOTA_REFUSE_SECONDS : REFUSE_SECONDS);
		arena_fini(&b.arena);
	}
	run_quotas_fini(&quotas);
	job_call_want_offers(me);
}
