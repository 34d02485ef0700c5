/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/if_lost.h"

#include "net/base/array.h"
#include "net/http/aside.h"
#include "roles/master/marathon/drain.h"
#include "roles/master/marathon/model.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/storage/loss_facts.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/supplies.h"
#include "store/kv_fork.h"

/* A master is known by its address, and the agent of the same server by its host name. */
static void name_voter(void *facts, const struct agent_standing *agent)
{
	struct loss_facts *f = facts;
	for (size_t i = 0; i < f->voter_count; i++)
		if (cstr_eq(f->voters[i].node, agent->ip))
			f->voters[i].node = agent->host;
}

static struct loss_facts gather_voters_and_volumes(struct master *m, struct arena *a)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	struct loss_facts f = { .voters = arena_array(a, struct loss_voter, STORE_MEMBERS_MAX) };
	const size_t count = quorum_masters(m->quorum, all);
	for (size_t i = 0; i < count; i++)
		if (all[i].voter)
			f.voters[f.voter_count++] = (struct loss_voter){
				.node = arena_strdup(a, all[i].host),
				.works = all[i].connected && !all[i].trouble[0],
			};
	mesos_each_standing(m->mesos, name_voter, &f);
	loss_facts_of_storage(m->storage, a, &f);
	return f;
}

struct agent_plans {
	struct arena *arena;
	struct map by_id; /* struct drain_plan */
};

static void add_plan(void *arg, const struct agent_standing *agent)
{
	struct agent_plans *plans = arg;
	struct drain_plan *p = arena_new(plans->arena, struct drain_plan);
	p->agent_id = agent->id;
	(void)map_put_c(&plans->by_id, agent->id, p);
}

static bool has_supplied_peer(struct master *m, const struct map *plans, const char *agent_id)
{
	map_each(plans, entry) {
		const struct agent_volumes *has = volume_index_report(m->volumes, entry->key);
		if (!cstr_eq(entry->key, agent_id) &&
		    !(has && supply_find_used_up(&has->report, NULL)))
			return true;
	}
	return false;
}

/* A lost node's apps need the same room as those of a drained one. */
static void gather_apps(struct master *m, struct problem_list *problems, struct http_req *r,
			struct arena *a, struct loss_facts *f)
{
	struct agent_plans plans = { .arena = a };
	size_t cap = 0;
	mesos_each_standing(m->mesos, add_plan, &plans);
	drain_plan_all(m->marathon, a, &plans.by_id, DRAIN_EACH_LOST);
	map_each(&plans.by_id, entry) {
		const struct drain_plan *p = entry->value;
		struct agent_standing agent;
		(void)mesos_standing(m->mesos, p->agent_id, &agent); /* it was just listed */
		const bool has_peer = has_supplied_peer(m, &plans.by_id, p->agent_id);
		for (size_t i = 0; i < p->count; i++) {
			const struct drain_row *row = &p->rows[i];
			if (row->is.is_standby || !marathon_shows(m->marathon, r, row->app->id))
				continue;
			ARRAY_GROW_IN(a, f->apps, f->app_count, cap, 16);
			f->apps[f->app_count++] = (struct loss_app){
				.node = agent.host,
				.id = row->app->id,
				.runs_elsewhere = row->is.ready_elsewhere > 0,
				.has_volume = departure_is_bound(row->is.spec),
				.has_room = row->is.room > 0 && has_peer,
				.has_image = !problems_find(problems, PROBLEM_IMAGE_ONE_NODE,
							    row->app->id),
			};
		}
	}
	map_fini(&plans.by_id);
}

static void hide_volumes(struct master *m, struct http_req *r, struct loss_facts *f)
{
	size_t shown = 0;
	for (size_t i = 0; i < f->volume_count; i++)
		if (storage_shows(m->storage, r, f->volumes[i].name))
			f->volumes[shown++] = f->volumes[i];
	/* Volumes compete for room, so the reason may name the service of a hidden one. */
	for (size_t i = 0; shown < f->volume_count && i < shown; i++)
		if (f->volumes[i].misfit)
			f->volumes[i].misfit = "they do not fit there";
	f->volume_count = shown;
}

void if_lost_reply(struct master *m, struct problem_list *problems, struct http_req *r)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	if (drain_plan_all_is_long(m->marathon) && aside_takes(r, kv_fork_enter_child))
		return;
	struct loss_facts f = gather_voters_and_volumes(m, &a);
	hide_volumes(m, r, &f);
	gather_apps(m, problems, r, &a, &f);
	const struct loss_outcomes all = next_loss_predict(&a, &f);
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "outcomes");
	for (size_t i = 0; i < all.count; i++) {
		const struct loss_outcome *o = &all.rows[i];
		jw_obj(&w, NULL);
		jw_str(&w, "node", o->node);
		jw_str(&w, "object", o->object);
		jw_str(&w, "effect", next_loss_code(o->effect));
		jw_str(&w, "message", next_loss_words(&a, o));
		jw_bool(&w, "breaksPromise", o->breaks_promise);
		jw_end(&w);
	}
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

void if_lost_find_problems(struct master *m, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (map_count(&m->volumes->copied) == 0) /* then nothing was promised */
		return;
	const struct loss_facts f = gather_voters_and_volumes(m, &a);
	const struct loss_outcomes all = next_loss_predict(&a, &f);
	for (size_t i = 0; i < all.count; i++) {
		const struct loss_outcome *o = &all.rows[i];
		if (!o->breaks_promise)
			continue;
		if (o->effect == IF_LOST_COPY_NO_ROOM) {
			struct problem *p =
				problems_add(l, PROBLEM_FAILOVER_NO_ROOM, o->object,
					     "if %s is lost, %s", o->node, next_loss_words(&a, o));
			p->lacks_room = p->breaks_promise = true;
		} else if (!problems_find(l, PROBLEM_FAILOVER_VOTERS, "masters")) {
			problems_add(l, PROBLEM_FAILOVER_VOTERS, "masters",
				     "only two masters vote, so the loss of %s would stop "
				     "the services of %s",
				     o->node, o->object)
				->breaks_promise = true;
		}
	}
}
