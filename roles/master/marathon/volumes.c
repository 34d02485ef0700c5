/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/volumes.h"

#include "net/base/log.h"
#include "roles/master/marathon/records.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/mesos/volumes.h"

/* ---- users ---- */

static bool is_listed_user(const volume_Volume *v, const char *app_id)
{
	for (size_t i = 0; i < v->users_count; i++)
		if (strcmp(v->users[i], app_id) == 0)
			return true;
	return false;
}

static bool instance_uses(const struct instance *i, const volume_Volume *v)
{
	if (!cstr_eq(i->agent_id, v->agent_id))
		return false;
	if (v->kind == volume_Volume_Kind_APP)
		return i->reservation && str_ends(str_of(v->dir), str_of(i->reservation));
	for (size_t n = 0; i->app->spec && n < i->app->spec->mounts.count; n++)
		if (cstr_eq(i->app->spec->mounts.rows[n].name, v->name))
			return true;
	return is_listed_user(v, i->app->id);
}

void marathon_volumes_stop(struct marathon *ma, const volume_Volume *v, bool forget)
{
	map_each(&ma->instances, row) {
		struct instance *i = row->value;
		if (!instance_uses(i, v))
			continue;
		if (i->eviction != EVICT_FORGET)
			i->eviction = forget ? EVICT_FORGET : EVICT_STOP;
		app_delay_reset(i->app);
		if (v->state == volume_Volume_State_READY)
			i->app->volume_stop_us = loop_unix_us(ma->loop);
	}
}

void marathon_volumes_wake(struct marathon *ma)
{
	list_each(&ma->queue, it) {
		struct app *app = list_entry(it, struct app, queued);
		if (app->spec && (app->spec->volume_count > 0 || app->spec->mounts.count > 0 ||
				  app->spec->extends_container)) {
			app_delay_reset(app);
			roles_ask(app);
			app_touch(app);
		}
	}
}

void marathon_volumes_settle(struct marathon *ma)
{
	map_each(&ma->apps, row) {
		const struct app *app = row->value;
		if (app->spec && mounts_have_docker(&app->spec->mounts) &&
		    app->instance_count == 1 && !app->instances[0]->killing)
			volume_index_follow(ma->master->volumes, &app->spec->mounts,
					    app->instances[0]->agent_id);
	}
}

static const char *lack_of(unsigned why)
{
#define REJECT_WORDS(name, wire, words) words,
	static const char *const words[] = { REJECT_TABLE(REJECT_WORDS) };
	return words[__builtin_ctz(why)];
}

/* Tests the app's instances that would move, and takes what they need from *left. */
static unsigned match_moved(const struct app *app, const volume_Volume *v,
			    const mesos_v1_AgentInfo *info, struct resources *left)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct spec *s = app->spec;
	struct instance **staying = arena_array(&a, struct instance *, app->instance_count + 1);
	struct placed placed = { staying, 0 };
	for (size_t i = 0; i < app->instance_count; i++)
		if (!instance_uses(app->instances[i], v))
			staying[placed.count++] = app->instances[i];
	struct place at = place_of(&a, info->hostname, info->attributes, info->attributes_count,
				   info->domain, app->ma->master->config.region);
	struct tally *others = tally_new(s, placed);
	unsigned why = 0;
	for (size_t n = MAX(app->instance_count - placed.count, (size_t)1); n > 0 && !why; n--) {
		why = match_agent(s, others, at, info, left);
		left->cpus_milli -= s->cpus_milli;
		left->mem_milli -= s->mem_milli;
		left->disk_milli -= s->disk_milli + s->root_milli;
	}
	tally_free(others);
	return why;
}

int marathon_volumes_fit(struct marathon *ma, const volume_Volume *volumes, size_t count,
			 const mesos_v1_AgentInfo *info, const struct resources *free_,
			 struct err *e)
{
	struct resources left = *free_; /* shares the ports, which are only read */
	struct map seen = { .borrows = true };
	int rc = 0;
	for (const volume_Volume *v = volumes; v && v < volumes + count; v++) {
		for (size_t i = 0; rc == 0 && i < v->users_count; i++) {
			struct app *app = app_find(ma, v->users[i]);
			unsigned why = app && app->spec && !map_put_c(&seen, app->id, app)
					       ? match_moved(app, v, info, &left)
					       : 0;
			if (why)
				rc = err_set(e, E_CONFLICT, "%s does not fit on %s (%s)", app->id,
					     info->hostname, lack_of(why));
		}
	}
	map_fini(&seen);
	return rc;
}

/* ---- resources ---- */

#define OPERATE(ma, ...) MESOS_VOLUMES_OPERATE((ma)->master->mesos, __VA_ARGS__)

int marathon_volumes_reserve(struct marathon *ma, const volume_Volume *v, const char *agent_id,
			     struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct app_volume parts;
	struct mesos *ms = ma->master->mesos;
	if (!volume_dir_split(&a, v->dir, &parts) || mesos_volumes_find(ms, agent_id, v->dir, &a))
		return 0;
	const mesos_v1_Resource *now = mesos_volumes_find(ms, v->agent_id, v->dir, &a);
	mesos_v1_Value_Scalar size = { (double)MAX(v->size_mb, (int64_t)1) };
	mesos_v1_Resource disk = { .name = "disk",
				   .type = mesos_v1_Value_Type_SCALAR,
				   .scalar = &size,
				   .disk = mesos_volumes_like_disk(ms, agent_id, now, &a) };
	reservation_mark(ma, &a, parts.reservation, parts.role, &disk);
	mesos_v1_Resource volume = reservation_volume(&a, parts.id, parts.path, &disk);
	mesos_v1_Offer_Operation_Reserve reserve = { .resources = &disk, .resources_count = 1 };
	mesos_v1_Offer_Operation_Create create = { .volumes = &volume, .volumes_count = 1 };
	if (OPERATE(ma, agent_id, RESERVE, reserve, &reserve, e) != 0 ||
	    OPERATE(ma, agent_id, CREATE, create, &create, e) != 0)
		return err_wrap(e, "reserve disk space for %s", v->name);
	return 0;
}

int marathon_volumes_release(struct marathon *ma, const volume_Volume *v, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct app_volume parts;
	size_t count;
	if (!volume_dir_split(&a, v->dir, &parts))
		return 0;
	mesos_v1_Resource *all =
		mesos_volumes_resources(ma->master->mesos, v->agent_id, &a, &count);
	for (size_t i = 0; i < count; i++) {
		mesos_v1_Offer_Operation_Destroy destroy = { .volumes = &all[i],
							     .volumes_count = 1 };
		if (cstr_eq(volume_dir_of_resource(&a, &all[i]), v->dir) &&
		    OPERATE(ma, v->agent_id, DESTROY, destroy, &destroy, e) != 0)
			return err_set(e, E_BUSY, "a task still uses %s; stop it first", v->name);
	}
	all = mesos_volumes_resources(ma->master->mesos, v->agent_id, &a, &count);
	mesos_v1_Offer_Operation_Unreserve rest = { .resources = all };
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(match_reservation(&all[i]), parts.reservation) &&
		    !volume_dir_of_resource(&a, &all[i]))
			all[rest.resources_count++] = all[i];
	return rest.resources_count > 0 ? OPERATE(ma, v->agent_id, UNRESERVE, unreserve, &rest, e)
					: 0;
}

/* ---- records ---- */

void marathon_volumes_set(struct marathon *ma, const rec_Reservation *row)
{
	struct reservation *rv = reservation_find(ma, row->id);
	if (rv && row->agent_id) {
		free(rv->agent_id);
		rv->agent_id = xstrdup(row->agent_id);
	} else if (row->agent_id) {
		reservation_new(ma, row)->used_us = loop_now_us(ma->loop);
	} else if (rv) {
		reservation_forget(ma, rv);
	}
	step_soon(ma);
}

void marathon_volumes_adopt(struct marathon *ma, const char *agent_id,
			    const struct agent_volumes *has)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count;
	if (!ma->loaded || map_count(&has->by_dir) == 0)
		return;
	const mesos_v1_Resource *all =
		mesos_volumes_resources(ma->master->mesos, agent_id, &a, &count);
	for (size_t i = 0; i < count; i++) {
		const char *dir = volume_dir_of_resource(&a, &all[i]);
		const volume_Copy *copy = dir ? map_find_c(&has->by_dir, dir) : NULL;
		struct app_volume parts;
		if (!copy || copy->empty || !reservation_is_ours(ma, &all[i]) ||
		    !volume_dir_split(&a, dir, &parts) || reservation_find(ma, parts.reservation) ||
		    app_find(ma, parts.app))
			continue;
		rec_Reservation row = { .id = parts.reservation,
					.app_id = parts.app,
					.agent_id = (char *)agent_id,
					.role = parts.role,
					.has_proven = true,
					.proven = true };
		LOG(WARN, "keeping the volume of an unknown app", "app=%s agent=%s", parts.app,
		    agent_id);
		records_reservations(ma, &(rec_Reservations){ .put = &row, .put_count = 1 });
		marathon_volumes_set(ma, &row);
	}
}
