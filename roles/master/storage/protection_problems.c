/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the copies of protected volumes that are behind, by their keepers' reports. */
#include "roles/data/postgres.h"
#include "roles/master/marathon/model.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/storage/storage_int.h"
#include "roles/terminal/amounts.h"

/* clang-format off */
static const struct {
	enum problem_code code;
	int64_t behind_us; /* the most that is usual */
	const char *subject;
} kinds[] = {
	[protect_Replica_Kind_STANDBY]  = { PROBLEM_STANDBY_BEHIND,   30 * SEC,   "the standby" },
	[protect_Replica_Kind_LOG]      = { PROBLEM_LOG_BEHIND,       30 * SEC,   "the log in the store" },
	[protect_Replica_Kind_OFF_SITE] = { PROBLEM_LOG_NOT_OFF_SITE, 5 * MINUTE, "the log off site" },
	[protect_Replica_Kind_FOLLOWERS] = { PROBLEM_STANDBY_BEHIND,  HOUR,       "the copy" },
};
/* clang-format on */

static struct remedy takeover(struct problem_list *l, const volume_Volume *v, const char *node,
			      const char *summary, const char *loses)
{
	struct arena *a = &l->arena;
	const char *run = arena_printf(a, "dcos volume takeover --yes %s %s",
				       remedy_word(a, v->name), remedy_word(a, node));
	return (struct remedy){ .summary = summary, .steps = { { .run = run } }, .loses = loses };
}

/* PostgreSQL recovers all commits from its own files after a kill, if it can write there. */
static void offer_restart(struct problem_list *l, struct problem *p, const char *app)
{
	struct arena *a = &l->arena;
	const char *summary = "restart the database, which keeps its commits";
	const char *run = arena_printf(a, "dcos marathon app kill %s", remedy_word(a, app));
	p->remedy = arena_printf(a, "%s: `%s`", summary, run);
	problems_offer(l, p, (struct remedy){ .summary = summary, .steps = { { .run = run } } });
}

static void add_undecided(struct storage *s, struct problem_list *l, const volume_Volume *v,
			  const protect_Replica *r, const volume_Volume *standby)
{
	struct problem *p = problems_add(l, PROBLEM_TAKEOVER_NEEDED, v->name,
					 "the database is down: %s", r->why ? r->why : "");
	p->node = arena_strdup(&l->arena, v->node);
	if (v->state == volume_Volume_State_READY && r->primary_silent && v->users_count > 0 &&
	    !inventory_is_read_only(s, v))
		offer_restart(l, p, v->users[0]);
	if (v->state == volume_Volume_State_READY && !r->primary_silent)
		problems_offer(l, p,
			       takeover(l, v, v->node, "go on with the primary's files",
					"commits that only the standby has"));
	if (standby && standby->state == volume_Volume_State_READY)
		problems_offer(l, p,
			       takeover(l, v, standby->node, "go on with the standby",
					"commits that have not reached the standby"));
}

static const char *lag_of(struct problem_list *l, const protect_Replica *r)
{
	return r->as_of_us == 0 ? "is not ready"
				: arena_printf(&l->arena, "is %s behind",
					       amounts_age(&l->arena, r->behind_us));
}

static struct remedy reactivation(struct problem_list *l, const char *node)
{
	struct arena *a = &l->arena;
	const char *run = arena_printf(a, "dcos node reactivate %s", remedy_word(a, node));
	return (struct remedy){
		.summary =
			"when the work on its [node|server] is done, reactivate the [node|server]",
		.steps = { { .run = run } }
	};
}

static bool is_following(const protect_Replica *r)
{
	return r->state == protect_Replica_State_IN_SYNC ||
	       r->state == protect_Replica_State_FOLLOWING;
}

static bool has_lasted(struct problem_list *l, const volume_Volume *v, const protect_Replica *r)
{
	const char *key = problem_key(&l->arena, &problem_rules[kinds[r->kind].code], v->name);
	const struct problem *before = l->previous ? map_find_c(&l->previous->by_key, key) : NULL;
	return before && before->listed_us != 0;
}

/* A new leader knows that a copy exists before the keeper has said how it is. */
static bool awaits_report(const struct storage *s, const volume_Volume *v, const protect_Replica *r)
{
	return r->kind == protect_Replica_Kind_STANDBY &&
	       r->state == protect_Replica_State_STARTING && !r->place && !r->why &&
	       map_find_c(&s->index.copied, select_key(v));
}

/* Nobody relies on a first copy yet, and a first standby is silent for a moment while it starts. */
static bool is_promised(const struct storage *s, const volume_Volume *v, const protect_Replica *r)
{
	const struct protected_volume *p = inventory_protected(s, v->id);
	return !awaits_report(s, v, r) && (!p || p->firsts[r->kind].moved_us == 0);
}

static void check_replica(struct storage *s, struct problem_list *l, const volume_Volume *v,
			  const protect_Replica *r, const volume_Volume *standby)
{
	const bool follows = is_following(r);
	if (r->losses)
		problems_add(l, PROBLEM_TAKEOVER_LOSES, v->name, "each takeover loses %s",
			     r->losses);
	if (r->state == protect_Replica_State_UNDECIDED)
		add_undecided(s, l, v, r, standby);
	if (r->state == protect_Replica_State_UNDECIDED || r->state == protect_Replica_State_IDLE ||
	    (follows && r->behind_us <= kinds[r->kind].behind_us))
		return;
	const char *subject = kinds[r->kind].subject;
	/* As after a restore. A base backup that fails is a problem of its own. */
	if (r->kind == protect_Replica_Kind_LOG && r->state == protect_Replica_State_STARTING &&
	    r->as_of_us != 0 && r->behind_us <= kinds[r->kind].behind_us) {
		if (r->lacks_base)
			problems_add(
				l, PROBLEM_LOG_BEGINS, v->name,
				"%s starts over, and can be restored once it has its base backup",
				subject);
		return;
	}
	const bool explains = r->why && !follows;
	struct problem *p =
		problems_add(l, kinds[r->kind].code, v->name, "%s %s%s%s", subject, lag_of(l, r),
			     explains ? ": " : "", explains ? r->why : "");
	p->breaks_promise = kinds[r->kind].code == PROBLEM_STANDBY_BEHIND && is_promised(s, v, r);
	if (cstr_eq(r->why, POSTGRES_SHARED_VOLUME))
		p->remedy = "leave the volume to one instance of the database; a read-only mount "
			    "counts too";
	if (r->kind != protect_Replica_Kind_STANDBY || !standby)
		return;
	p->node = arena_strdup(&l->arena, standby->node);
	struct agent_standing node;
	if (mesos_standing(s->master->mesos, standby->agent_id, &node) && node.drained)
		problems_offer(l, p, reactivation(l, standby->node));
	if (r->state == protect_Replica_State_TROUBLED && v->state == volume_Volume_State_READY &&
	    !r->primary_silent && has_lasted(l, v, r))
		problems_offer(
			l, p,
			takeover(l, v, v->node, "build a new standby now", "the present standby"));
}

static void offer_copies(struct problem_list *l, const volume_Volume *v, const protect_Replica *r)
{
	const char *age = amounts_age(&l->arena, r->behind_us);
	struct problem *p = problems_add(l, PROBLEM_TAKEOVER_NEEDED, v->name,
					 "%s; the copy on %s is %s old", r->why, r->place, age);
	p->node = arena_strdup(&l->arena, v->node);
	if (v->state == volume_Volume_State_READY && !r->primary_silent)
		problems_offer(l, p,
			       takeover(l, v, v->node, "go on with the older files",
					"what only the copy has"));
	/* The last offer is listed first. */
	problems_offer(l, p,
		       takeover(l, v, r->place, "go on with the copy",
				arena_printf(&l->arena, "any writes of the last %s", age)));
}

/* The volumes of a group share one copy, and so one problem. */
static void check_copy(const struct storage *s, struct problem_list *l,
		       const struct volume_list *all, const volume_Volume *v)
{
	const protect_Replica *r = v->replicas;
	const int64_t usual_us =
		v->protection == protect_Record_Method_SNAPSHOTS ? MINUTE : 10 * MINUTE;
	for (const volume_Volume *earlier = all->rows; earlier < v; earlier++)
		if (cstr_eq(earlier->copy_id, v->copy_id))
			return;
	if (r->state == protect_Replica_State_UNDECIDED && r->why && r->place)
		offer_copies(l, v, r);
	else if (r->state != protect_Replica_State_FOLLOWING || r->behind_us > usual_us)
		problems_add(l, PROBLEM_STANDBY_BEHIND, v->name, "the copy %s%s%s", lag_of(l, r),
			     r->why ? ": " : "", r->why ? r->why : "")
			->breaks_promise = !awaits_report(s, v, r);
}

/* After a takeover, a database's other volumes are copied again, and may take longer than its standby. */
static bool is_copied_again(const struct volume_list *all, const volume_Volume *follower,
			    int64_t unix_us)
{
	volume_each(all, v) {
		if (!cstr_eq(v->name, follower->follows) || v->replicas_count == 0 ||
		    !is_following(v->replicas))
			continue;
		for (size_t i = 0; i < v->takeovers_count; i++)
			if (unix_us - v->takeovers[i].unix_us <
			    kinds[protect_Replica_Kind_FOLLOWERS].behind_us)
				return true;
	}
	return false;
}

/* A problem that is listed stays until the copy works, or each new attempt would end its alert. */
static bool is_excused(struct storage *s, struct problem_list *l, const struct volume_list *all,
		       const volume_Volume *v, const protect_Replica *r)
{
	struct protected_volume *p = inventory_protected(s, v->id);
	int64_t bytes = 0;
	if (!p) /* it follows a database, whose standby has a problem of its own */
		return r->state == protect_Replica_State_STARTING &&
		       !is_copied_again(all, v, l->unix_us);
	p->has_problem[r->kind] = has_lasted(l, v, r);
	if (p->has_problem[r->kind])
		return false;
	volume_each(all, other)
		if (select_is_live(other) && cstr_eq(other->group, v->group))
			bytes += other->used_bytes;
	return first_copy_goes_on(&p->firsts[r->kind], r, bytes, l->unix_us);
}

static bool saves_rarely(const struct spec *s)
{
	static const char *const names[] = { "redis", "valkey" };
	static const char *const settings[] = { "appendonly", ".conf" };
	const char *slash = strrchr(s->image, '/'), *name = slash ? slash + 1 : s->image;
	bool found = false;
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		found |= str_eq_c(str_n(name, strcspn(name, ":@")), names[i]);
	for (size_t i = 0; i < ARRAY_LEN(settings); i++)
		found &= !strstr(s->json, settings[i]);
	return found;
}

char *protection_rare_saver(struct storage *s, const volume_Volume *v)
{
	for (size_t i = 0; i < v->users_count; i++) {
		const struct app *app = app_find(s->master->marathon, v->users[i]);
		if (app && app->spec && app->spec->image && saves_rarely(app->spec))
			return app->id;
	}
	return NULL;
}

static void check_saving(struct storage *s, struct problem_list *l, const volume_Volume *v)
{
	const char *app = v->copy_id ? protection_rare_saver(s, v) : NULL;
	if (!app)
		return;
	struct problem *p = problems_add(l, PROBLEM_TAKEOVER_LOSES, v->name,
					 "%s may save only once an hour, and a failover or restore "
					 "loses what it has not saved",
					 app);
	p->remedy = "send it CONFIG SET appendonly yes, then add --appendonly yes to its command";
}

void protection_find_problems(struct storage *s, const struct volume_list *all,
			      struct problem_list *l)
{
	volume_each(all, v) {
		const volume_Volume *standby = NULL;
		check_saving(s, l, v);
		if (v->replicas_count == 0)
			continue;
		const bool has_copy =
			v->copy_id && v->replicas->kind == protect_Replica_Kind_STANDBY;
		if (has_copy && !is_excused(s, l, all, v, v->replicas))
			check_copy(s, l, all, v);
		volume_each(all, other)
			if (select_is_live(other) && cstr_eq(other->standby_of, v->name))
				standby = other;
		for (size_t i = has_copy; i < v->replicas_count; i++)
			if (!is_excused(s, l, all, v, &v->replicas[i]))
				check_replica(s, l, v, &v->replicas[i], standby);
	}
}
