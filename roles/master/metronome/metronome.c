/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/master/metronome/of_apps.h"
#include "roles/master/metronome/run_quota.h"

struct metronome *metronome_new(struct master *m)
{
	struct metronome *me = xcalloc(1, sizeof(*me));
	me->master = m;
	me->loop = m->node.loop;
	me->store = m->store;
	list_init(&me->queue);
	list_init(&me->changes);
	uuid1_init(&me->uuid, loop_rnd(me->loop));
	job_store_register(me);
	run_quota_register(me);
	of_apps_start(me);
	return me;
}

/* Advances every loaded run, which handles ended tasks and expired deadlines. */
static void go_on(struct metronome *me)
{
	map_each(&me->jobs, entry)
		list_each_safe(&((struct job *)entry->value)->runs, it)
			run_step(list_entry(it, struct run, link));
}

static void begin(struct metronome *me)
{
	struct err e = { 0 };
	if (job_load(me, &e) != 0) {
		LOG(ERROR, "scheduled jobs cannot be read, none is run", "error=\"%s\"", e.text);
		jobs_clear(me);
		return;
	}
	me->loaded = true;
	LOG(INFO, "metronome loaded", "jobs=%zu tasks=%zu", map_count(&me->jobs), map_count(&me->tasks));
	job_session_start(me);
	jobs_start(me);
	go_on(me);
	me->apps_followed_us = -1;
	of_apps_follow(me);
}

static void end(struct metronome *me)
{
	job_session_stop(me);
	me->loaded = false;
	job_store_cancel(me);
	loop_timer_stop(&me->follow);
	jobs_clear(me);
	free(MOVE(me->client.id));
}

void metronome_lead(struct metronome *me, bool leads)
{
	if (!me || me->leads == leads)
		return;
	me->leads = leads;
	if (leads)
		begin(me);
	else
		end(me);
}

void metronome_free(struct metronome *me)
{
	if (!me)
		return;
	metronome_lead(me, false);
	map_fini(&me->jobs);
	map_fini(&me->dependents);
	map_fini(&me->tasks);
	free(me);
}

void metronome_each_job(const struct metronome *me, void (*fn)(void *arg, const char *id, const char *json), void *arg)
{
	map_each(&me->jobs, entry) {
		const struct job_definition *d = ((const struct job *)entry->value)->definition;
		if (d)
			fn(arg, d->id, d->json);
	}
}
