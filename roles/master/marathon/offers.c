/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns offers into instances. All offers of one OFFERS event form one launch: the instances are
 * added to the model and proposed as one command, and the offers are accepted in the same loop
 * iteration. The master's launch intents follow in the same log, and a task is sent only once its
 * intent is applied. So the rows are durable by then, both share one sync, and any later leader
 * knows every task that may be running. Unused offers are declined for a long time; roles.c revives
 * them. If thousands of waiting apps fit none of the offers, those are kept for several turns.
 */
#include "roles/master/marathon/offers.h"

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/master/marathon/apart.h"
#include "roles/master/marathon/avoid.h"
#include "roles/master/marathon/company.h"
#include "roles/master/marathon/data_image.h"
#include "roles/master/marathon/events.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/kept_files.h"
#include "roles/master/marathon/kept_room.h"
#include "roles/master/marathon/kill.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/marathon/scheduler/decide.h"
#include "roles/master/marathon/scheduler/departure.h"
#include "roles/master/marathon/scheduler/pod_launch.h"
#include "roles/master/marathon/scheduler/spread.h"
#include "roles/master/marathon/scheduler/task.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/overlay/overlay.h"
#include "roles/master/secrets/definitions.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/group_network.h"
#include "roles/mesos/logged.h"

#define REFUSE_SECONDS 300.0          /* --decline_offer_duration of DC/OS */
#define MOMENT_SECONDS 0.1
#define FILES_WAIT_US (2 * SEC)       /* for the offer of an agent that answers, and has an instance's files */
#define INSTANCES_PER_OFFER 100       /* --max_instances_per_offer of DC/OS */
#define ROUND_COST (300 * KIB)        /* about 20 ms, and one command; the rest waits for the next offers */
#define SERVED_AT_ONCE 8              /* instances of an app, in a large cluster: each app of a round costs a pass over its instances */
#define PAUSE_US (10 * MSEC)          /* until those are revived */
#define EXACT_TRIES 20000             /* apps times offers, up to which the statistics name each offer's own reason */
#define TURN_US (15 * MSEC)           /* in an older turn, a round ends after TRIES_AT_ONCE offers that did not fit */
#define TRIES_AT_ONCE 1000
#define PAUSE_MAX_SECONDS 1.0         /* they return by themselves after this */

/* An instance to launch: an app's task or a pod's task group. */
struct start {
	char *instance_id;
	mesos_v1_TaskInfo *task;              /* NULL: a group */
	mesos_v1_Offer_Operation_LaunchGroup group;
};

struct launch_offer {
	const mesos_v1_Offer *offer;          /* in the launch's arena */
	struct place at;
	struct offer_pool pool;                     /* its remaining resources */
	int64_t cpus_left, mem_left;          /* remaining across all roles, in thousandths */
	bool takes_addresses;                 /* a start is in a group's network */
	bool in_window;                       /* its agent is due for maintenance */
	struct start *starts;
	size_t start_count, start_cap;
	struct reservation_operations work;     /* operations that accompany the launch */
};

/* A launch that is being stored, or whose offers wait for the next turn; in ma->launches. */
struct launch {
	struct list link;
	struct marathon *ma;
	struct propose propose;
	struct arena arena;
	struct launch_offer *offers;
	size_t offer_count;
	struct arena *round;          /* lasts only while the offers are matched */
	const struct spots *spots;    /* in that arena */
	struct kept_room kept;        /* likewise */
	size_t cost;                  /* see ROUND_COST */
	bool is_partial;              /* the cluster has more agents than one event offers */
	bool leaves_rest;             /* to those agents */
	int64_t most_cpus, most_mem;  /* of one offer; INT64_MAX: each is to be tried */
	bool awaits_files;            /* an app has left these offers for another agent's */
	bool regrouped;               /* agents that were declined for GROUP_BY may fit now */
	size_t misses;                /* tries of an offer that did not fit */
	bool is_cut_short;            /* by these, so some apps have not seen the offers */
	struct map unfit;             /* addresses of the specs that these offers did not fit in earlier turns */
	struct map constraints;       /* see may_hold; only during the round */
	double revives;               /* that metric, when the offers came */
	struct loop_timer pause;      /* before reviving: after a full round, or if `regrouped`; or before the next turn */
};

/* An app that waits for offers, and the distribution of its instances. */
struct seeker {
	struct app *app;                      /* NULL: done with these offers */
	const struct spec *spec;              /* the app's, or that of its fallback */
	int64_t *to_launch;                   /* likewise */
	struct spread *spread;                /* NULL until it is first served; likewise the next two */
	struct tally *placed;
	struct reservation_ids own;
	const char *company;                  /* the only agent for its new volumes, or NULL */
	bool replaces;                        /* old instances are serving */
	size_t served;                        /* the instances that it got in this round */
};

static bool has_ended(const struct launch *l) { return l->cost >= ROUND_COST || l->is_cut_short; }
static bool is_turn_old(struct loop *loop) { return time_now_us() - loop_now_us(loop) > TURN_US; }

/* Whether instances may be left although they fit. */
static bool is_full(const struct launch *l) { return has_ended(l) || l->leaves_rest; }
static bool revives(const struct launch *l) { return is_full(l) || l->regrouped; }

static void decline(struct marathon *ma, const mesos_v1_OfferID *ids, size_t count, double seconds)
{
	mesos_v1_Filters filters = { .has_refuse_seconds = true, .refuse_seconds = seconds };
	mesos_v1_scheduler_Call_Decline d = { .offer_ids = (mesos_v1_OfferID *)ids, .offer_ids_count = (pb_size_t)count, .filters = &filters };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_DECLINE, .decline = &d };
	ma->metrics.offers_declined += (double)count;
	(void)sched_client_call(&ma->client, &call);     /* logged; the offer times out */
}

/* ---- fitting instances into offers ---- */

/* Returns the role that the offer was made to. */
static const char *role_of(const mesos_v1_Offer *offer)
{
	return offer->allocation_info && offer->allocation_info->role ? offer->allocation_info->role : "*";
}

/* Instances with volumes keep the role that their volumes are reserved for. */
static bool is_offered_to(const mesos_v1_Offer *offer, const struct app *app)
{
	return strcmp(role_of(offer), app->spec->role) == 0 || app->spec->volume_count > 0;
}

static struct instance *new_instance(struct app *app, const struct spec *s, const struct launch_offer *lo, const struct taken *taken,
				     const char *reservation)
{
	const mesos_v1_Offer *offer = lo->offer;
	struct marathon *ma = app->ma;
	AUTO_ARENA struct arena a = ARENA_INIT;
	char uuid[37];
	int64_t now = loop_unix_us(ma->loop);
	uuid1_next(&ma->uuid, now, uuid);
	rec_Instance r = {
		.task_id = arena_printf(&a, spec_is_pod(s) ? "%s.instance-%s" : ma->master->config.instance_task_ids ? "%s.instance-%s._app.1" : "%s.%s",
					path_safe(&a, app->id), uuid),
		.app_id = app->id, .app_version = (char *)s->version,
		.config = (char *)s->last_config_change_at, .home = (char *)reservation, .role = (char *)role_of(offer),
		.agent_id = offer->agent_id->value, .host = offer->hostname, .ports = taken->ports, .ports_count = (pb_size_t)taken->port_count,
		.staged_us = now, .since_us = now, .state = (int32_t)mesos_v1_TaskState_TASK_STAGING, .secrets_index = store_applied(ma->store),
		.agent_ip = offer->url && offer->url->address && offer->url->address->ip ? offer->url->address->ip : offer->hostname,
		.attributes = (mesos_v1_Attribute *)lo->at.attributes, .attributes_count = (pb_size_t)lo->at.attribute_count,
		.checks = arena_array(&a, mesos_v1_CheckResult, s->health_check_count + 1),
		.checks_count = (pb_size_t)s->health_check_count,
		.has_awaits_readiness = s->readiness_name != NULL, .awaits_readiness = s->readiness_name != NULL,
	};
	r.members = arena_array(&a, rec_InstanceMember, s->member_count + 1);
	for (size_t k = 0; k < s->member_count; k++)
		r.members[r.members_count++] = (rec_InstanceMember){
			.name = (char *)s->members[k].name, .has_checks = true, .checks = (uint32_t)s->members[k].app->health_check_count,
		};
	struct instance *i = instance_new(app, &r);
	i->role_enforced = group_enforces(ma, path_parent(&a, app->id));
	event_instance(i, i->state);
	return i;
}

static int build(struct launch *l, const struct spec *s, const struct instance *i, const struct taken *taken, struct start *out, struct err *e)
{
	*out = (struct start){ .instance_id = arena_strdup(&l->arena, i->task_id) };
	if (spec_is_pod(s))
		return pod_build(&l->arena, l->ma->client.id, s, i, taken, &out->group, e);
	out->task = arena_new(&l->arena, mesos_v1_TaskInfo);
	int rc = task_build(&l->arena, s, i, taken, out->task, e);
	if (rc == 0)
		data_image_apply(l->ma, &l->arena, s, out->task);
	if (rc == 0 && !s->executor)         /* an executor can have no secrets */
		rc = definition_seal_task(l->ma->master->secret_store, &l->arena, s->id, s->json, out->task, e);
	if (rc == 0 && s->executor)
		task_use_executor(&l->arena, s->executor, out->task);
	return rc;
}

/* If the task cannot be built, removes the instance and returns false. */
static bool add_start(struct launch *l, struct launch_offer *lo, const struct spec *s, struct instance *i, const struct taken *taken)
{
	struct err e = { 0 };
	if (lo->start_count == lo->start_cap) {
		size_t cap = lo->start_cap ? lo->start_cap * 2 : 4;
		struct start *starts = arena_array(&l->arena, struct start, cap);
		if (lo->start_count > 0)
			memcpy(starts, lo->starts, lo->start_count * sizeof(*starts));
		lo->starts = starts;
		lo->start_cap = cap;
	}
	if (build(l, s, i, taken, &lo->starts[lo->start_count], &e) == 0) {
		lo->start_count++;
		lo->takes_addresses |= s->network_name && group_network_is(s->network_name);
		return true;
	}
	LOG(ERROR, "task not built", "app=%s error=\"%s\"", s->id, e.text);
	reservation_drop_unproven(i);
	app_delay(i->app);
	instance_remove(i);
	return false;
}

static void note_processed(struct app *app, unsigned why, int64_t now)
{
	app->stats.processed++;
	if (why) {
		app->stats.unused++;
		app->stats.last_unused_us = now;
	} else {
		app->stats.last_used_us = now;
	}
	for (unsigned r = 0; r < REJECT_COUNT; r++)
		app->stats.rejected[r] += why >> r & 1;
}

static struct reservation *new_reservation(struct launch *l, struct launch_offer *lo, struct app *app, struct taken *taken)
{
	char uuid[37];
	uuid1_next(&l->ma->uuid, loop_unix_us(l->ma->loop), uuid);
	reservation_make(&l->arena, app, uuid, taken, &lo->work);
	rec_Reservation row = { .id = uuid, .app_id = app->id, .agent_id = lo->offer->agent_id->value, .role = (char *)app->spec->role };
	return reservation_new(l->ma, &row);
}

/* A new reservation must also keep its distance from the app's unused ones. */
static unsigned match_new_reservation(struct launch_offer *lo, const struct seeker *k, struct taken *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct app *app = k->app;
	const struct spec *s = app->spec;
	struct tally *placed = s->constraint_count > 0 ? tally_new(s, reservations_placed(&a, app, k->own)) : NULL;
	unsigned why = match_offer(s, placed, lo->at, &lo->pool, loop_rnd(app->ma->loop), out);
	tally_free(placed);
	return why;
}

/*
 * Creates one instance from the rest of the offer. Returns false if the offer does not fit. *out is
 * NULL if the task could not be built.
 */
static bool cut_one(struct launch *l, struct launch_offer *lo, const struct seeker *k, struct instance **out)
{
	struct app *app = k->app;
	const struct spec *s = k->spec;
	struct taken taken;
	bool make = false;
	struct reservation *reservation = s->volume_count > 0 ? reservations_pick(app, k->own, lo->offer, &make) : NULL;
	make &= strcmp(role_of(lo->offer), s->role) == 0;
	lo->pool.reservation = reservation ? reservation->id : NULL;
	bool has_volumes = (s->volume_count == 0 || reservation || make) &&
			   (!k->company || cstr_eq(k->company, lo->offer->agent_id->value)) &&
			   volume_index_admits(l->ma->master->volumes, &s->mounts, lo->offer->agent_id->value);
	unsigned why = !has_volumes ? 1u << REJECT_RESERVATION :
		       lo->in_window && (make || !departure_is_bound(s)) ? 1u << REJECT_MAINTENANCE :
		       lo->cpus_left < s->cpus_milli ? 1u << REJECT_CPUS : lo->mem_left < s->mem_milli ? 1u << REJECT_MEM :
		       make ? match_new_reservation(lo, k, &taken) :
		       match_offer(s, k->placed, lo->at, &lo->pool, loop_rnd(l->ma->loop), &taken);
	note_processed(app, why, loop_unix_us(l->ma->loop));
	if (why)
		return false;
	volume_index_settle(l->ma->master->volumes, &s->mounts, lo->offer->agent_id->value);
	if (reservation)
		reservation_use(l->ma, lo->offer, &lo->pool, reservation, &taken, &lo->work);
	else if (make)
		reservation = new_reservation(l, lo, app, &taken);
	--*k->to_launch;
	lo->cpus_left -= s->cpus_milli;
	lo->mem_left -= s->mem_milli;
	*out = new_instance(app, s, lo, &taken, reservation ? reservation->id : NULL);
	(*out)->replaces = k->replaces;
	(*out)->awaited_port = decide_awaited_port(app, s);
	(*out)->watches_data = decide_watches_data(app, s);
	if (!add_start(l, lo, s, *out, &taken))
		*out = NULL;
	else
		tally_count(k->placed, *out, 1);
	return true;
}

/*
 * Estimates the work of a launch. A definition beyond the usual size consists of variables. The
 * estimate exceeds the size of the instance's record, which has a copy of its agent's attributes.
 */
static size_t instance_cost(const struct spec *s, const struct instance *i)
{
	const size_t base = 1200, per_port = 700, per_byte = 12, usual_bytes = 2048;
	size_t variables = MAX(s->json_len, usual_bytes) - usual_bytes;
	return base + per_port * s->port_count + per_byte * variables + (i ? 2 * i->arena.used : 0);
}

static bool takes_kept_room(struct launch *l, const struct spot *spot, const struct seeker *k)
{
	if (!k->spec->is_copy)
		return false;
	const struct room kept = kept_room_on(&l->kept, l->ma, spot->agent_id);
	const unsigned why = (unsigned)(spot->cpus_used + k->spec->cpus_milli + kept.cpus_milli > spot->cpus) << REJECT_CPUS |
			     (unsigned)(spot->mem_used + k->spec->mem_milli + kept.mem_milli > spot->mem) << REJECT_MEM;
	if (why)
		note_processed(k->app, why, loop_unix_us(l->ma->loop));
	return why != 0;
}

static bool try_spot(struct launch *l, struct spot *spot, size_t at, const struct seeker *k)
{
	struct launch_offer *lo = &l->offers[at];
	struct instance *i = NULL;
	if (lo->start_count >= INSTANCES_PER_OFFER || !is_offered_to(lo->offer, k->app) ||
	    apart_awaits_other_agent(k->app, spot->agent_id) || takes_kept_room(l, spot, k) || !cut_one(l, lo, k, &i)) {
		spread_refuse(k->spread, at);
		l->misses++;
		return false;
	}
	if (i)
		i->placement =
			i->reservation
				? arena_strdup(&i->arena, "this agent holds its persistent volumes")
				: spread_reason(&i->arena, k->spread, at);
	spread_take(k->spread, at);
	l->cost += instance_cost(k->spec, i);
	spot->cpus_used += k->spec->cpus_milli;
	spot->mem_used += k->spec->mem_milli;
	return true;
}

/* Places one instance on the best agent that can take it. Returns false if none can. */
static bool place_one(struct launch *l, struct spot *spots, const struct seeker *k)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	ssize_t best = spread_next(k->spread);
	uint32_t *order;
	if (best < 0 || try_spot(l, &spots[best], (size_t)best, k))
		return best >= 0;
	size_t count = spread_order(&a, k->spread, &order);
	for (size_t i = 0; i < count; i++)
		if (try_spot(l, &spots[order[i]], order[i], k))
			return true;
	return false;
}

/* Like place_one, but the agents that have files for the instance come first. */
static bool place_near_files(struct launch *l, struct spot *spots, const struct seeker *k)
{
	struct app *app = k->app;
	const int64_t now_us = loop_now_us(l->ma->loop);
	struct map agents = { .borrows = true };
	bool is_placed = false;
	kept_files_find_agents(app, k->spec, &agents);
	const bool is_unreported = map_count(&agents) == 0 && kept_files_may_be_unreported(app, k->spec);
	for (size_t i = 0; !is_placed && map_count(&agents) > 0 && i < l->offer_count; i++)
		is_placed = map_remove_c(&agents, spots[i].agent_id) && try_spot(l, &spots[i], i, k);
	const bool lacks_offer = is_unreported || (!is_placed && map_count(&agents) > 0);
	map_fini(&agents);
	if (lacks_offer && app->files_awaited_us == 0)
		app->files_awaited_us = now_us;
	if (lacks_offer && now_us - app->files_awaited_us < FILES_WAIT_US) {
		l->awaits_files = true;
		return false;
	}
	is_placed = is_placed || place_one(l, spots, k);
	if (is_placed)
		app->files_awaited_us = 0;
	return is_placed;
}

static bool has_group_by(const struct spec *s)
{
	for (size_t i = 0; i < s->constraint_count; i++)
		if (s->constraints[i].op == OP_GROUP_BY)
			return true;
	return false;
}

/* Its tables grow with the offers, and a round serves only some of thousands of apps. */
static void prepare(struct launch *l, struct seeker *k)
{
	struct app *app = k->app;
	const struct placed placed = { app->instances, app->instance_count };
	k->spread = spread_new(l->round, l->spots, k->spec, placed);
	k->placed = tally_new(k->spec, placed);
	k->own = reservations_free_ids(l->round, app);
	for (size_t i = 0; i < app->instance_count; i++)
		k->replaces |= instance_ready(app->instances[i]) && !instance_stays(app->instances[i], k->spec);
	avoid_forget_mended(l->ma->master, &app->strikes);
	spread_mind(k->spread, k->spec == app->spec ? &app->strikes : &app->fallback.strikes, loop_unix_us(l->ma->loop));
}

/* Whether any offer meets the constraint for an app without instances. Many apps have the same. */
static bool may_hold(struct launch *l, const struct spec *s, size_t which)
{
	static bool answers[] = { false, true };
	AUTO_BUF struct buf key = BUF_INIT;
	const struct constraint *c = &s->constraints[which];
	buf_printf(&key, "%zu:%s:%d:%s", strlen(c->field), c->field, (int)c->op, c->value ? c->value : "");
	const bool *known = map_find(&l->constraints, buf_view(&key));
	if (known)
		return *known;
	size_t at = 0;
	while (at < l->offer_count && !constraint_holds(s, which, NULL, l->offers[at].at))
		at++;
	l->misses += at;
	(void)map_put(&l->constraints, buf_view(&key), &answers[at < l->offer_count]);
	return at < l->offer_count;
}

/* Returns a reason that holds for all offers, or REJECT_COUNT. A reserved volume outweighs constraints. */
static enum reject common_reason(struct launch *l, const struct spec *s)
{
	if (s->cpus_milli > l->most_cpus)
		return REJECT_CPUS;
	if (s->mem_milli > l->most_mem)
		return REJECT_MEM;
	for (size_t i = 0; s->volume_count == 0 && i < s->constraint_count; i++)
		if (!may_hold(l, s, i))
			return REJECT_CONSTRAINT;
	return REJECT_COUNT;
}

/* In a full cluster, thousands of apps would each try hundreds of offers. */
static bool fits_no_offer(struct launch *l, const struct seeker *k)
{
	const enum reject reason = l->most_cpus == INT64_MAX ? REJECT_COUNT : common_reason(l, k->spec);
	struct launch_stats *stats = &k->app->stats;
	if (reason == REJECT_COUNT)
		return false;
	stats->processed += (int64_t)l->offer_count;
	stats->unused += (int64_t)l->offer_count;
	stats->rejected[reason] += (int64_t)l->offer_count;
	stats->last_unused_us = loop_unix_us(l->ma->loop);
	return true;
}

static void note_largest_offer(struct launch *l)
{
	l->most_cpus = l->most_mem = 0;
	for (const struct launch_offer *lo = l->offers; lo < l->offers + l->offer_count; lo++) {
		l->most_cpus = MAX(l->most_cpus, lo->cpus_left);
		l->most_mem = MAX(l->most_mem, lo->mem_left);
	}
}

/* Gives the app one instance, or ends its part in this round. */
static void serve(struct launch *l, struct spot *spots, struct seeker *k)
{
	bool wants = k->spec == k->app->spec ? app_wants_offers(k->app) : *k->to_launch > 0;
	if (wants && l->is_partial && k->served > 0 && k->served >= l->offer_count) {
		l->leaves_rest = true;
		wants = false;
	}
	wants = wants && !fits_no_offer(l, k);
	if (wants && !k->spread)
		prepare(l, k);
	k->company = wants ? company_agent(l->ma, k->spec) : NULL;
	if (wants && !k->company)
		k->company = kept_files_feeder(k->app, k->spec);
	if (wants && place_near_files(l, spots, k)) {
		k->served++;
		if (l->most_cpus != INT64_MAX)
			note_largest_offer(l);
		return;
	}
	l->regrouped |= wants && k->served > 0 && has_group_by(k->spec);
	k->app = NULL;
}

static struct spot spot_of(struct launch *l, struct launch_offer *lo)
{
	struct marathon *ma = l->ma;
	const mesos_v1_Offer *o = lo->offer;
	struct agent_standing agent;
	(void)mesos_standing(ma->master->mesos, o->agent_id->value, &agent);
	struct spot out = { .agent_id = o->agent_id->value, .avoided = avoid_agent(ma->master, &agent) };
	lo->in_window = agent.in_window;
	lo->pool = pool_of_offer(&l->arena, o);
	lo->pool.published = &ma->published;
	lo->cpus_left = pool_sum(&lo->pool, "cpus");
	lo->mem_left = pool_sum(&lo->pool, "mem");
	lo->at = out.at = place_of(&l->arena, o->hostname, o->attributes, o->attributes_count, o->domain, ma->master->config.region);
	mesos_agent_use(ma->master->mesos, out.agent_id, &out.cpus, &out.mem, &out.cpus_used, &out.mem_used);
	return out;
}

/* Moves apps to the end of the queue, so that the next round begins with the others. */
static void requeue(struct marathon *ma, const struct seeker *seekers, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		if (!seekers[i].app)
			continue;
		list_remove(&seekers[i].app->queued);
		list_push(&ma->queue, &seekers[i].app->queued);
	}
}

static struct str key_of(const struct spec *const *s) { return str_n((const char *)s, sizeof(*s)); }
static bool is_unfit(const struct launch *l, const struct spec *s) { return map_find(&l->unfit, key_of(&s)) != NULL; }

/* Returns the number of seekers. */
static size_t add_seekers(const struct launch *l, bool copies, struct seeker *out)
{
	size_t count = 0;
	list_each(&l->ma->queue, it) {
		struct app *app = list_entry(it, struct app, queued);
		if ((app->spec && app->spec->is_copy) != copies)
			continue;
		if (app->fallback.to_launch > 0 && !is_unfit(l, app->fallback.spec))
			out[count++] = (struct seeker){ .app = app, .spec = app->fallback.spec, .to_launch = &app->fallback.to_launch };
		if (app_wants_offers(app) && !is_unfit(l, app->spec))
			out[count++] = (struct seeker){ .app = app, .spec = app->spec, .to_launch = &app->to_launch };
	}
	return count;
}

/* Places instances round-robin among the apps, until nothing fits or the round is full. */
static void serve_all(struct launch *l, struct spot *spots, struct seeker *seekers, size_t count)
{
	l->most_cpus = l->most_mem = INT64_MAX;
	if (count * l->offer_count > EXACT_TRIES)
		note_largest_offer(l);
	for (size_t left = count; left > 0 && !has_ended(l); ) {
		left = 0;
		for (size_t i = 0; i < count && !has_ended(l); i++) {
			const size_t misses = l->misses;
			for (int n = l->is_partial ? SERVED_AT_ONCE : 1; n > 0 && seekers[i].app && l->cost < ROUND_COST; n--)
				serve(l, spots, &seekers[i]);
			left += seekers[i].app != NULL;
			l->is_cut_short = l->misses > MAX(misses, (size_t)TRIES_AT_ONCE) && is_turn_old(l->ma->loop);
			if (has_ended(l))
				requeue(l->ma, seekers, i + 1);
		}
	}
	for (size_t i = 0; i < count; i++)
		tally_free(seekers[i].placed);
	for (size_t i = 0; l->is_cut_short && i < count; i++)
		if (!seekers[i].app)
			(void)map_put(&l->unfit, key_of(&seekers[i].spec), l->ma);
}

/* Production is served before clones, trials and proofs. */
static void use_offers(struct launch *l)
{
	AUTO_ARENA struct arena round = ARENA_INIT;
	struct marathon *ma = l->ma;
	struct spot *spots = arena_array(&round, struct spot, l->offer_count + 1);
	size_t count = 0, copies = 0;
	for (size_t i = 0; i < l->offer_count; i++)
		spots[i] = spot_of(l, &l->offers[i]);
	struct spots *all = spots_new(&round, spots, l->offer_count);
	l->round = &round;
	l->spots = all;
	list_each(&ma->queue, it) {
		const struct app *app = list_entry(it, struct app, queued);
		count++;
		copies += app->spec && app->spec->is_copy;
	}
	struct seeker *seekers = arena_array(&round, struct seeker, 2 * count + 1);
	serve_all(l, spots, seekers, add_seekers(l, false, seekers));
	if (copies > 0 && !has_ended(l))
		serve_all(l, spots, seekers, add_seekers(l, true, seekers));
	map_fini(&l->constraints);
	spots_fini(all);
	kept_room_fini(&l->kept);
	l->round = NULL;
	l->spots = NULL;
}

/* ---- from the store to the agents ---- */

static void launch_free(struct launch *l)
{
	list_remove(&l->link);
	loop_timer_stop(&l->pause);
	map_fini(&l->unfit);
	arena_fini(&l->arena);
	free(l);
}

static void take_back(struct launch *l, struct launch_offer *lo)
{
	for (size_t k = 0; k < lo->start_count; k++) {
		struct instance *i = map_find_c(&l->ma->instances, lo->starts[k].instance_id);
		if (!i)
			continue;
		app_delay(i->app);
		reservation_drop_unproven(i);
		records_remove_instance(l->ma, i->task_id);
		instance_remove(i);
	}
}

/* Adds one LAUNCH for all tasks and one LAUNCH_GROUP per pod instance. */
static size_t add_launches(struct launch *l, struct launch_offer *lo, mesos_v1_Offer_Operation *out)
{
	mesos_v1_Offer_Operation_Launch *tasks = arena_new(&l->arena, mesos_v1_Offer_Operation_Launch);
	size_t n = 0;
	tasks->task_infos = arena_array(&l->arena, mesos_v1_TaskInfo, lo->start_count + 1);
	for (size_t k = 0; k < lo->start_count; k++) {
		struct start *s = &lo->starts[k];
		if (s->task)
			tasks->task_infos[tasks->task_infos_count++] = *s->task;
		else
			out[n++] = (mesos_v1_Offer_Operation){
				.has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH_GROUP, .launch_group = &s->group,
			};
	}
	if (tasks->task_infos_count > 0)
		out[n++] = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH, .launch = tasks };
	return n;
}

static void expect_containers(struct master *m, const struct launch_offer *lo)
{
	const char *id = lo->offer->agent_id->value, *host, *ip;
	const size_t tasks = mesos_agent_tasks(m->mesos, id, DRAIN_LEAVES) + mesos_agent_tasks(m->mesos, id, DRAIN_WAITS);
	if (mesos_agent_address(m->mesos, id, &host, &ip))
		overlay_expect_containers(m->overlay, ip, tasks + lo->start_count);
}

static int accept_offer(struct launch *l, struct launch_offer *lo)
{
	mesos_v1_Offer_Operation *ops = arena_array(&l->arena, mesos_v1_Offer_Operation, lo->start_count + 4);
	size_t count = 0;
	mesos_v1_Offer_Operation_Reserve reserve = { .resources = lo->work.reserve, .resources_count = (pb_size_t)lo->work.reserve_count };
	mesos_v1_Offer_Operation_Create create = { .volumes = lo->work.create, .volumes_count = (pb_size_t)lo->work.create_count };
	mesos_v1_Offer_Operation_Unreserve unreserve = { .resources = lo->work.unreserve, .resources_count = (pb_size_t)lo->work.unreserve_count };
	if (reserve.resources_count > 0)
		ops[count++] = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_RESERVE, .reserve = &reserve };
	if (create.volumes_count > 0)
		ops[count++] = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_CREATE, .create = &create };
	count += add_launches(l, lo, &ops[count]);
	if (unreserve.resources_count > 0)
		ops[count++] = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_UNRESERVE, .unreserve = &unreserve };
	mesos_v1_Filters filters = { .has_refuse_seconds = true, .refuse_seconds = is_full(l) ? PAUSE_MAX_SECONDS : 0 };
	mesos_v1_scheduler_Call_Accept a = {
		.offer_ids = lo->offer->id, .offer_ids_count = 1, .operations = ops, .operations_count = (pb_size_t)count, .filters = &filters,
	};
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_ACCEPT, .accept = &a };
	if (lo->takes_addresses)
		expect_containers(l->ma->master, lo);
	l->ma->metrics.launched += (double)lo->start_count;
	return sched_client_call(&l->ma->client, &call);
}

/*
 * Revives, because the allocator lengthens repeated refusals and the rounds would slow down. It is
 * left to the last launch, so that all agents have had their turn before any has a second one.
 */
static void on_paused(struct loop_timer *t)
{
	struct launch *l = container_of(t, struct launch, pause);
	struct marathon *ma = l->ma;
	launch_free(l);
	list_each(&ma->launches, it)
		if (revives(list_entry(it, struct launch, link)))
			return;
	list_each(&ma->queue, it)
		roles_ask(list_entry(it, struct app, queued));
	step_soon(ma);
}

/* If storing failed, kills the tasks in case their launch went through. */
static void on_stored(struct propose *p, struct str reply, const struct err *e)
{
	struct launch *l = container_of(p, struct launch, propose);
	(void)reply;
	if (e->code != 0)
		LOG(WARN, "cannot record a launch; its instances are queued again", "error=\"%s\"", e->text);
	for (size_t i = 0; e->code != 0 && i < l->offer_count; i++) {
		for (size_t k = 0; k < l->offers[i].start_count; k++) {
			const struct instance *in = map_find_c(&l->ma->instances, l->offers[i].starts[k].instance_id);
			if (in)
				send_kill(in);
		}
		take_back(l, &l->offers[i]);
	}
	if (!revives(l))
		launch_free(l);
	else
		loop_timer_start(l->ma->loop, &l->pause, PAUSE_US, on_paused);
}

static void log_launches(const struct launch *l)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	for (const struct launch_offer *lo = l->offers; lo < l->offers + l->offer_count; lo++)
		for (size_t k = 0; k < lo->start_count; k++)
			buf_printf(&lines, "task=%s agent=%s host=%s\n", lo->starts[k].instance_id, lo->offer->agent_id->value, lo->offer->hostname);
	log_write_many(LOGGED_TASK_LAUNCHED, buf_cstr(&lines), lines.len);
}

static void store_launch(struct launch *l)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err e = { 0 };
	rec_Instances c = { 0 };
	rec_Reservations reservations = { 0 };
	rec_Op op;
	size_t n = 0;
	for (size_t i = 0; i < l->offer_count; i++)
		n += l->offers[i].start_count;
	c.put = arena_array(&l->arena, rec_Instance, n + 1);
	reservations.put = arena_array(&l->arena, rec_Reservation, n + 1);
	for (size_t i = 0; i < l->offer_count; i++) {
		for (size_t k = 0; k < l->offers[i].start_count; k++) {
			const struct instance *in = map_find_c(&l->ma->instances, l->offers[i].starts[k].instance_id);
			const struct reservation *rv = reservation_find(l->ma, in->reservation);
			c.put[c.put_count++] = instance_record(in);
			if (rv && !rv->proven)
				reservations.put[reservations.put_count++] = reservation_record(rv);
		}
	}
	list_push(&l->ma->launches, &l->link);
	if (records_instances(&c, &reservations, &bytes, &op, &e) != 0) {
		on_stored(&l->propose, str_n(NULL, 0), &e);
		return;
	}
	store_propose(l->ma->store, op, buf_view(&bytes), STORE_TIMEOUT_US, &l->propose, on_stored);
	log_launches(l);
	for (size_t i = 0; i < l->offer_count; i++)
		if (accept_offer(l, &l->offers[i]) != 0)
			take_back(l, &l->offers[i]);
}

static struct launch *launch_new(struct marathon *ma)
{
	struct launch *l = xcalloc(1, sizeof(*l));
	l->ma = ma;
	l->is_partial = mesos_offers_in_batches(ma->master->mesos);
	l->revives = ma->metrics.revives;
	list_init(&l->link);
	arena_init(&l->arena, ARENA_MAX_DEFAULT);
	return l;
}

static void keep_offers(struct launch *l, const mesos_v1_Offer *offers, size_t count)
{
	struct marathon *ma = l->ma;
	mesos_v1_OfferID *unused = arena_array(&l->arena, mesos_v1_OfferID, count + 1);
	size_t unused_count = 0;
	l->offers = arena_array(&l->arena, struct launch_offer, count + 1);
	for (size_t i = 0; i < count; i++) {
		const mesos_v1_Offer *own = ma->client.registered && ma->loaded ? PB_DUP(&l->arena, mesos_v1_Offer, &offers[i], NULL) : NULL;
		if (!own)
			unused[unused_count++] = *offers[i].id;
		else if (avoid_for_a_moment(ma->master, own->agent_id->value))
			decline(ma, own->id, 1, MOMENT_SECONDS);
		else if (!reservations_grow(ma, &l->arena, own))
			l->offers[l->offer_count++].offer = own;
	}
	if (unused_count > 0)
		decline(ma, unused, unused_count, REFUSE_SECONDS);
}

/* Launches what was placed, and declines the other offers. */
static void answer_offers(struct launch *l)
{
	struct marathon *ma = l->ma;
	mesos_v1_OfferID *unused = arena_array(&l->arena, mesos_v1_OfferID, l->offer_count + 1);
	size_t unused_count = 0, used = 0;
	l->leaves_rest |= l->revives != ma->metrics.revives;      /* that call could not bring these offers */
	for (size_t i = 0; i < l->offer_count; i++) {
		if (l->offers[i].start_count > 0)
			l->offers[used++] = l->offers[i];
		else if (!reservations_clean_up(ma, &l->arena, l->offers[i].offer))
			unused[unused_count++] = *l->offers[i].offer->id;
	}
	l->offer_count = used;
	if (used > 0)
		step_soon(ma);        /* suppresses before the other agents of a large cluster are offered */
	if (unused_count > 0)
		decline(ma, unused, unused_count, l->awaits_files ? MOMENT_SECONDS : is_full(l) ? PAUSE_MAX_SECONDS : REFUSE_SECONDS);
	if (l->offer_count > 0)
		store_launch(l);
	else
		launch_free(l);
}

static void on_next_turn(struct loop_timer *t);

static void take_turn(struct launch *l)
{
	use_offers(l);
	if (!l->is_cut_short || l->cost > 0) {
		answer_offers(l);
		return;
	}
	l->is_cut_short = false;
	list_push(&l->ma->launches, &l->link);
	loop_timer_start(l->ma->loop, &l->pause, 0, on_next_turn);
}

/* A round fills the launch's arena, so the next one gets a new launch. */
static void on_next_turn(struct loop_timer *t)
{
	struct launch *last = container_of(t, struct launch, pause);
	if (is_turn_old(last->ma->loop)) {
		loop_timer_start(last->ma->loop, t, 0, on_next_turn);
		return;
	}
	struct launch *l = launch_new(last->ma);
	mesos_v1_Offer *offers = arena_array(&last->arena, mesos_v1_Offer, last->offer_count + 1);
	for (size_t i = 0; i < last->offer_count; i++)
		offers[i] = *last->offers[i].offer;
	keep_offers(l, offers, last->offer_count);
	l->revives = last->revives;
	l->awaits_files = last->awaits_files;
	l->unfit = last->unfit;
	last->unfit = (struct map){ 0 };
	launch_free(last);
	take_turn(l);
}

void offers_take(struct marathon *ma, const mesos_v1_Offer *offers, size_t count)
{
	struct launch *l = launch_new(ma);
	ma->metrics.offers += (double)count;
	keep_offers(l, offers, count);
	take_turn(l);
}

void offers_cancel(struct marathon *ma)
{
	list_each_safe(&ma->launches, it) {
		struct launch *l = list_entry(it, struct launch, link);
		propose_cancel(&l->propose);
		launch_free(l);
	}
}
