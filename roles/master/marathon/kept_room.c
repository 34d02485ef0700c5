/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/kept_room.h"

#include "roles/master/marathon/model.h"
#include "roles/master/volume_index/volume_index.h"

struct kept_on_agent {
	struct room returning, overlap;
	const char *group;    /* an id in the group that is being added up */
	struct room of_group; /* its services may all be updated at once */
};

static struct kept_on_agent *on_agent(struct kept_room *k, const char *agent_id)
{
	struct kept_on_agent *kept = map_find_c(&k->agents, agent_id);
	if (!kept) {
		kept = xcalloc(1, sizeof(*kept));
		(void)map_put_c(&k->agents, agent_id, kept);
	}
	return kept;
}

/* Without a volume, an instance that waits for an offer needs nothing kept: it is served first. */
static void keep_for_returning(struct kept_room *k, const struct app *app)
{
	const struct volume_index *x = app->ma->master->volumes;
	const struct spec *s = app->spec;
	const int64_t missing = app_wanted(app) - (int64_t)app->instance_count;
	if (missing <= 0)
		return;
	const volume_Home *home =
		x && s->mounts.count > 0 ? map_find_c(&x->homes, s->mounts.rows[0].name) : NULL;
	if (!home && (app_wants_offers(app) || app->waits == WAIT_TURN))
		return;
	struct room *room = home ? &on_agent(k, home->agent_id)->returning : &k->anywhere;
	room->cpus_milli += (home ? missing : 1) * s->cpus_milli;
	room->mem_milli += (home ? missing : 1) * s->mem_milli;
}

static bool are_siblings(const char *id, const char *other)
{
	const size_t len = (size_t)(strrchr(id, '/') - id) + 1;
	return len > 1 && other && strncmp(id, other, len) == 0 && !strchr(other + len, '/');
}

static void keep_for_overlap(struct kept_room *k, const struct app *app)
{
	const struct spec *s = app->spec;
	if (s->run_once || s->over_max <= 0 || reconcile_health_floor(s) < s->instances)
		return;
	for (size_t i = 0; i < app->instance_count; i++) {
		struct kept_on_agent *kept = on_agent(k, app->instances[i]->agent_id);
		struct room *sum = &kept->of_group, *most = &kept->overlap;
		if (kept->group == app->id)
			continue;
		if (!are_siblings(app->id, kept->group))
			*sum = (struct room){ 0 };
		kept->group = app->id;
		sum->cpus_milli += s->cpus_milli;
		sum->mem_milli += s->mem_milli;
		most->cpus_milli = MAX(most->cpus_milli, sum->cpus_milli);
		most->mem_milli = MAX(most->mem_milli, sum->mem_milli);
	}
}

static void look_at_apps(struct kept_room *k, struct marathon *ma)
{
	size_t count;
	struct app *const *apps = apps_by_id(ma, &count);
	for (size_t i = 0; i < count; i++) {
		const struct app *app = apps[i];
		const struct spec *s = app->spec;
		if (!s || s->is_copy || !(s->is_service || s->edge_labels || s->mounts.count > 0))
			continue;
		keep_for_returning(k, app);
		keep_for_overlap(k, app);
	}
	k->is_known = true;
}

struct room kept_room_on(struct kept_room *k, struct marathon *ma, const char *agent_id)
{
	if (!k->is_known)
		look_at_apps(k, ma);
	const struct kept_on_agent *kept = on_agent(k, agent_id);
	return (struct room){
		k->anywhere.cpus_milli + kept->returning.cpus_milli + kept->overlap.cpus_milli,
		k->anywhere.mem_milli + kept->returning.mem_milli + kept->overlap.mem_milli,
	};
}

void kept_room_fini(struct kept_room *k)
{
	map_each(&k->agents, entry)
		free(entry->value);
	map_fini(&k->agents);
}
