/* SPDX-License-Identifier: Apache-2.0 */
/* Surveys agents for an app (survey.h), with the same rules that match offers (match.c). */
#include "net/json.h"
#include "roles/master/marathon/kept_files.h"
#include "roles/master/marathon/kept_room.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/survey.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/causes.h"

#define AGENTS_A_TURN 5000        /* tests of an agent; about 15 ms */
#define AGENTS_A_FORK 100000

static int64_t tests_max = AGENTS_A_TURN;

/* What a survey looks up for each agent. */
struct survey_walk {
	struct survey *result;
	struct tally *placed;
	struct map with_volumes, with_old;     /* sets of agent ids */
	struct kept_room kept;
	const char *feeder;                    /* see kept_files.h */
	survey_fn *each;
	void *arg;
};

struct place place_of_agent(const struct app *app, struct arena *a, const mesos_v1_AgentInfo *info)
{
	return place_of(a, info->hostname, info->attributes, info->attributes_count, info->domain, app->ma->master->config.region);
}

/* ---- the nearest agent ---- */

static double lacking(int64_t needs, int64_t has) { return needs > has ? (double)(needs - has) / (double)needs : 0; }

/* No change to the app brings its volume to an agent, or ends a drain. */
#define NO_CHANGE_HELPS (1u << REJECT_RESERVATION | 1u << REJECT_MAINTENANCE)

/*
 * Whether a role change suits an app with a fixed port: public agents offer port 80, others do not.
 */
static bool wants_port_there(const struct spec *s, unsigned why)
{
	static const struct resources nothing = { 0 };
	return why == 1u << REJECT_ROLE && match_missing_port(s, &nothing) > 0;
}

/* Dropping a rule costs more than reducing a resource. */
static double cost_of(const struct spec *s, const struct resources *f, unsigned why)
{
	double cost = lacking(s->cpus_milli, f->cpus_milli) + lacking(s->mem_milli, f->mem_milli) + lacking(s->disk_milli, f->disk_milli) +
		      lacking(s->gpus_milli, f->gpus_milli);
	cost += (why >> REJECT_PORTS & 1) * 0.5 + (why >> REJECT_CONSTRAINT & 1) * 1.0 + (why >> REJECT_ROLE & 1) * (wants_port_there(s, why) ? 0.2 : 2.0) +
		((why & NO_CHANGE_HELPS) != 0) * 100.0;
	return cost + 4.0 * __builtin_popcount(why);
}

static bool would_fit(const struct spec *s, const struct resources *total)
{
	return s->cpus_milli <= total->cpus_milli && s->mem_milli <= total->mem_milli && s->disk_milli <= total->disk_milli &&
	       s->gpus_milli <= total->gpus_milli;
}

static void note_nearest(struct survey *s, const mesos_v1_AgentInfo *info, const struct resources *total, const struct resources *free_, unsigned why)
{
	if (why >> REJECT_ROLE & 1 && match_missing_port(s->app->spec, free_) > 0)      /* match_agent stops at a role mismatch */
		why |= 1u << REJECT_PORTS;
	double cost = cost_of(s->app->spec, free_, why);
	if (s->nearest.agent && cost >= s->nearest.cost)
		return;
	uint32_t port = why >> REJECT_PORTS & 1 ? match_missing_port(s->app->spec, free_) : 0;
	s->nearest = (struct nearest){
		.agent = info, .why = why, .cost = cost, .cpus = free_->cpus_milli, .mem = free_->mem_milli, .disk = free_->disk_milli,
		.gpus = free_->gpus_milli, .crowded = would_fit(s->app->spec, total), .missing_port = port,
	};
}

/* ---- old instances ---- */

#define WHAT_TASKS_USE (1u << REJECT_CPUS | 1u << REJECT_MEM | 1u << REJECT_DISK | 1u << REJECT_GPUS | 1u << REJECT_PORTS)

static bool has_port(const struct instance *i, uint32_t port)
{
	for (size_t k = 0; k < i->port_count; k++)
		if (i->ports[k] == port)
			return true;
	return false;
}

static bool is_old(const struct app *app, const struct instance *i)
{
	return !i->killing && !instance_current(i, app->spec);
}

/* Only for minimumHealthCapacity 1; with less, old instances are stopped first anyway. */
static void find_old(const struct app *app, struct map *agent_ids)
{
	const struct spec *s = app->spec;
	if (s->upgrade != UPGRADE_ROLLING || s->health_min < 1 || s->volume_count > 0)
		return;
	for (size_t k = 0; k < app->instance_count; k++)
		if (app->instances[k]->agent_id && is_old(app, app->instances[k]))
			(void)map_put_c(agent_ids, app->instances[k]->agent_id, agent_ids);
}

static void note_old(struct survey *s, const mesos_v1_AgentInfo *info, const struct resources *free_, unsigned why)
{
	const struct app *app = s->app;
	bool lacks_port = why >> REJECT_PORTS & 1;
	uint32_t port = lacks_port ? match_missing_port(app->spec, free_) : 0;
	if (s->old.instance || why == 0 || why & ~WHAT_TASKS_USE)
		return;
	for (size_t k = 0; k < app->instance_count; k++) {
		const struct instance *i = app->instances[k];
		if (!is_old(app, i) || !cstr_eq(i->agent_id, info->id->value) || (lacks_port && !has_port(i, port)))
			continue;
		s->old = (struct old_one){ i, info->hostname, free_->cpus_milli, free_->mem_milli, free_->disk_milli, free_->gpus_milli };
		return;
	}
}

static bool old_one_makes_room(const struct survey *s)
{
	const struct spec *want = s->app->spec;
	const struct old_one *o = &s->old;
	struct spec *had = NULL;
	if (!o->instance || records_version(s->app->ma, s->app->id, o->instance->version, &had, NULL) != 0)
		return false;
	bool fits = want->cpus_milli <= o->cpus + had->cpus_milli && want->mem_milli <= o->mem + had->mem_milli &&
		    want->disk_milli <= o->disk + had->disk_milli && want->gpus_milli <= o->gpus + had->gpus_milli;
	spec_free(had);
	return fits;
}

/* ---- surveying agents ---- */

/* Records which attributes the agent has, and whether a single constraint rejects it. */
static void look_at_constraints(struct survey *s, struct arena *a, struct tally *placed, struct place at, bool alone)
{
	const struct spec *spec = s->app->spec;
	size_t broken = 0, which = 0;
	for (size_t i = 0; i < spec->constraint_count; i++) {
		if (i < ARRAY_LEN(s->without) && place_value(a, at, spec->constraints[i].field))
			s->known |= 1u << i;
		if (constraint_holds(spec, i, placed, at))
			continue;
		broken++;
		which = i;
	}
	if (alone && broken == 1 && which < ARRAY_LEN(s->without))
		s->without[which]++;
}

/* The result borrows the ports of `unused`. */
static struct resources left_for_app(struct survey_walk *walk, const mesos_v1_AgentInfo *info, struct resources unused)
{
	const struct app *app = walk->result->app;
	const struct spec *s = app->spec;
	if (!s->is_copy || !info->id)
		return unused;
	const struct room kept = kept_room_on(&walk->kept, app->ma, info->id->value);
	const bool fitted = s->cpus_milli <= unused.cpus_milli && s->mem_milli <= unused.mem_milli;
	unused.cpus_milli = MAX(unused.cpus_milli - kept.cpus_milli, (int64_t)0);
	unused.mem_milli = MAX(unused.mem_milli - kept.mem_milli, (int64_t)0);
	walk->result->yields |= fitted && (s->cpus_milli > unused.cpus_milli || s->mem_milli > unused.mem_milli);
	return unused;
}

static bool survey_agent(void *arg, const mesos_v1_AgentInfo *info, const struct resources *total,
			 const struct resources *unused)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct survey_walk *walk = arg;
	struct survey *s = walk->result;
	const struct resources left = left_for_app(walk, info, *unused), *free_ = &left;
	struct place at = place_of_agent(s->app, &a, info);
	const char *host;
	unsigned why = match_agent(s->app->spec, walk->placed, at, info, free_);
	if (s->bound && info->id && map_find_c(&walk->with_volumes, info->id->value))
		why &= 1u << REJECT_ROLE | 1u << REJECT_CONSTRAINT | 1u << REJECT_CPUS | 1u << REJECT_MEM;     /* the rest is reserved there */
	else if (s->bound)
		why |= 1u << REJECT_RESERVATION;
	if (info->id && !volume_index_admits(s->app->ma->master->volumes, &s->app->spec->mounts, info->id->value))
		why |= 1u << REJECT_RESERVATION;
	if (info->id && walk->feeder && !cstr_eq(walk->feeder, info->id->value))
		why |= 1u << REJECT_RESERVATION;
	if (info->id && mesos_agent_trouble(s->app->ma->master->mesos, info->id->value, &a, &host))
		why |= 1u << REJECT_MAINTENANCE;
	struct agent_standing agent;
	if (!s->bound && info->id && mesos_standing(s->app->ma->master->mesos, info->id->value, &agent) && agent.in_window)
		why |= 1u << REJECT_MAINTENANCE;
	bool role = !(why & 1u << REJECT_ROLE), still = true;
	s->agents++;
	s->suitable += why == 0;
	for (unsigned r = 0; r < REJECT_COUNT; r++) {
		s->short_of[r] += why >> r & 1;
		s->passed[r] += still;
		s->rejected[r] += still && (why >> r & 1);
		still &= !(why >> r & 1);
	}
	s->most_cpus = role ? MAX(s->most_cpus, free_->cpus_milli) : s->most_cpus;
	s->most_mem = role ? MAX(s->most_mem, free_->mem_milli) : s->most_mem;
	s->most_disk = role ? MAX(s->most_disk, free_->disk_milli) : s->most_disk;
	s->most_gpus = role ? MAX(s->most_gpus, free_->gpus_milli) : s->most_gpus;
	if (why >> REJECT_CONSTRAINT & 1)
		look_at_constraints(s, &a, walk->placed, at, why == 1u << REJECT_CONSTRAINT);
	if (why >> REJECT_PORTS & 1 && s->taken_port.port == 0) {
		uint32_t port = match_missing_port(s->app->spec, free_);
		s->taken_port = (struct taken_port){ port, port > 0 && match_has_port(total, port), info->id ? info->id->value : NULL };
	}
	note_nearest(s, info, total, free_, why);
	if (info->id && map_find_c(&walk->with_old, info->id->value))
		note_old(s, info, free_, why);
	if (walk->each)
		walk->each(walk->arg, info, free_, why);
	return true;
}

/* Returns the number of agents that surveys have tested in this turn of the loop. */
static int64_t *tested_now(struct marathon *ma)
{
	if (ma->surveyed_us != loop_now_us(ma->loop))
		ma->surveyed_agents = 0;
	ma->surveyed_us = loop_now_us(ma->loop);
	return &ma->surveyed_agents;
}

bool survey_is_affordable(struct marathon *ma) { return *tested_now(ma) < tests_max; }
void survey_enter_fork(void) { tests_max = AGENTS_A_FORK; }
bool survey_fits_turn(size_t apps, size_t agents) { return apps * agents <= AGENTS_A_TURN; }

struct survey survey_each(const struct app *app, survey_fn *each, void *arg)
{
	struct survey s = { .app = app, .bound = app->spec->volume_count > 0 && reservations_suffice(app) };
	struct survey_walk walk = {
		.result = &s, .placed = tally_new(app->spec, (struct placed){ app->instances, app->instance_count }),
		.with_volumes.borrows = true, .with_old.borrows = true, .each = each, .arg = arg,
		.feeder = kept_files_feeder(app, app->spec),
	};
	if (s.bound)
		reservations_free_agents(app, &walk.with_volumes);
	find_old(app, &walk.with_old);
	mesos_each_agent(app->ma->master->mesos, survey_agent, &walk);
	*tested_now(app->ma) += s.agents;
	tally_free(walk.placed);
	map_fini(&walk.with_volumes);
	map_fini(&walk.with_old);
	kept_room_fini(&walk.kept);
	return s;
}

struct survey survey(const struct app *app) { return survey_each(app, NULL, NULL); }

enum reject survey_first_reason(const struct survey *s)
{
	unsigned r = s->short_of[REJECT_ROLE] < s->agents ? REJECT_ROLE + 1 : REJECT_ROLE;
	while (r < REJECT_COUNT && s->short_of[r] == 0)
		r++;
	return (enum reject)r;
}

/* ---- the smallest change ---- */

/* Suggesting less than a tenth of the requested amount would not help. */
static bool hardly_any(int64_t needs, int64_t has) { return needs > has && has < needs / 10; }

/* Whether the agent would fit if other tasks used less. */
static bool is_crowded(const struct nearest *n, const struct spec *s)
{
	return n->crowded && (hardly_any(s->cpus_milli, n->cpus) || hardly_any(s->mem_milli, n->mem) || hardly_any(s->disk_milli, n->disk) ||
			      hardly_any(s->gpus_milli, n->gpus));
}

static void less(struct buf *out, const char *name, int64_t needs, int64_t has)
{
	if (needs > has)
		buf_printf(out, "%s%.10g %s instead of %.10g", out->len > 0 ? ", " : "with ", (double)has / 1000.0, name, (double)needs / 1000.0);
}

/* Returns whether no agent has the constraint's attribute. */
static bool other_constraints(struct buf *out, const struct survey *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct spec *spec = s->app->spec;
	struct place at = place_of_agent(s->app, &a, s->nearest.agent);
	if (at.far) {
		buf_printf(out, "%sthe constraint @region:IS:%s", out->len > 0 ? ", " : "with ", place_value(&a, at, "@region"));
		return false;
	}
	size_t best = 0;
	for (size_t i = 1; i < spec->constraint_count && i < ARRAY_LEN(s->without); i++)
		if (s->without[i] > s->without[best])
			best = i;
	const struct constraint *c = &spec->constraints[best];
	buf_printf(out, "%swithout the constraint %s:%s", out->len > 0 ? ", " : "", c->field, constraint_op_name(c->op));
	if (c->value && *c->value)
		buf_printf(out, ":%s", c->value);
	return s->short_of[REJECT_CONSTRAINT] == s->agents && !(s->known >> best & 1);
}

static void other_ports(struct buf *out, const struct survey *s)
{
	const char *comma = out->len > 0 ? ", " : "with ";
	if (s->nearest.missing_port > 0)
		buf_printf(out, "%sany free port instead of %u", comma, s->nearest.missing_port);
	else
		buf_printf(out, "%sfewer ports", comma);
}

static void other_role(struct buf *out, const mesos_v1_AgentInfo *agent)
{
	const char *comma = out->len > 0 ? ", " : "with ";
	for (size_t i = 0; i < agent->resources_count; i++)
		if (strcmp(match_role(&agent->resources[i]), "*") != 0) {
			buf_printf(out, "%s\"acceptedResourceRoles\": [\"%s\"]", comma, match_role(&agent->resources[i]));
			return;
		}
	buf_printf(out, "%sother acceptedResourceRoles", comma);
}

void survey_write_change(const struct survey *s, struct jw *w)
{
	const struct nearest *n = &s->nearest;
	const struct spec *spec = s->app->spec;
	if (old_one_makes_room(s) || !n->agent || n->why == 0 || n->why & NO_CHANGE_HELPS || is_crowded(n, spec))
		return;
	jw_obj(w, "change");
	if (spec->cpus_milli > n->cpus)
		jw_num(w, "cpus", (double)n->cpus / 1000);
	if (spec->mem_milli > n->mem)
		jw_num(w, "mem", (double)n->mem / 1000);
	jw_end(w);
}

void survey_suggest(const struct survey *s, struct causes *out)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct nearest *n = &s->nearest;
	const struct spec *spec = s->app->spec;
	if (old_one_makes_room(s)) {
		causes_add(out, DUE_FITS_AFTER_STOP, .number = spec->instances > 1 ? 0.5 : 0, .host = s->old.host);
		return;
	}
	if (!n->agent || n->why == 0 || n->why & NO_CHANGE_HELPS)
		return;
	bool crowded = is_crowded(n, spec);
	if (!crowded) {
		less(&text, "cpus", spec->cpus_milli, n->cpus);
		less(&text, "MiB of memory", spec->mem_milli, n->mem);
		less(&text, "MiB of disk", spec->disk_milli, n->disk);
		less(&text, "gpus", spec->gpus_milli, n->gpus);
	}
	if (n->why >> REJECT_DISK & 1 && spec->volume_count > 0 && spec->disk_milli <= n->disk)
		buf_printf(&text, "%svolumes that are smaller or of type root", text.len > 0 ? ", " : "with ");
	if (n->why >> REJECT_SCARCE & 1)
		buf_printf(&text, "%sthe label GPU_SCHEDULING_BEHAVIOR=unrestricted", text.len > 0 ? ", " : "with ");
	if (n->why >> REJECT_PORTS & 1)
		other_ports(&text, s);
	if (n->why >> REJECT_ROLE & 1)
		other_role(&text, n->agent);
	const bool is_unknown = n->why >> REJECT_CONSTRAINT & 1 && other_constraints(&text, s);
	causes_add(out, is_unknown ? DUE_NO_ATTRIBUTE : text.len > 0 ? DUE_FITS_CHANGED : DUE_FITS,
		   .detail = buf_cstr(&text), .host = n->agent->hostname);
	if (crowded)
		causes_add(out, DUE_CROWDED);
}
