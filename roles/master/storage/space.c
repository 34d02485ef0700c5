/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A named volume with a size is a persistent volume of the role VOLUME_ROLE, so its space is not
 * offered. Tasks mount it by name and not as a resource, which lets apps and jobs of any role share
 * it. The resources follow the records, so a job may die between any two steps.
 */
#include "net/base/log.h"
#include "roles/master/marathon/reservations.h"
#include "roles/master/marathon/volumes.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/storage/storage_int.h"

static int unreserve(struct mesos *ms, const char *agent_id, mesos_v1_Resource disk, struct err *e)
{
	mesos_v1_Offer_Operation_Unreserve op = { .resources = &disk, .resources_count = 1 };
	disk.disk = NULL;
	return MESOS_VOLUMES_OPERATE(ms, agent_id, UNRESERVE, unreserve, &op, e);
}

static int destroy(struct mesos *ms, const char *agent_id, mesos_v1_Resource *volume, struct err *e)
{
	mesos_v1_Offer_Operation_Destroy op = { .volumes = volume, .volumes_count = 1 };
	int rc = MESOS_VOLUMES_OPERATE(ms, agent_id, DESTROY, destroy, &op, e);
	return rc != 0 ? rc : unreserve(ms, agent_id, *volume, e);
}

static int create(struct mesos *ms, const char *agent_id, const char *dir, int64_t size_mb,
		  struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_Resource_ReservationInfo role = {
		.has_type = true,
		.type = mesos_v1_Resource_ReservationInfo_Type_DYNAMIC,
		.role = VOLUME_ROLE,
		.principal = VOLUME_PRINCIPAL,
	};
	mesos_v1_Resource disk = {
		.name = "disk",
		.type = mesos_v1_Value_Type_SCALAR,
		.scalar = &(mesos_v1_Value_Scalar){ (double)size_mb },
		.reservations = &role,
		.reservations_count = 1,
	};
	mesos_v1_Resource volume = reservation_volume(&a, strchr(dir, '/') + 1, "data", &disk);
	mesos_v1_Offer_Operation_Reserve first = { .resources = &disk, .resources_count = 1 };
	mesos_v1_Offer_Operation_Create second = { .volumes = &volume, .volumes_count = 1 };
	int rc = MESOS_VOLUMES_OPERATE(ms, agent_id, RESERVE, reserve, &first, e);
	return rc != 0 ? rc : MESOS_VOLUMES_OPERATE(ms, agent_id, CREATE, create, &second, e);
}

int space_reserve(struct storage *s, const char *agent_id, const char *dir, int64_t size_mb,
		  struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct mesos *ms = s->master->mesos;
	struct resources spare;
	mesos_v1_Resource *now = mesos_volumes_find(ms, agent_id, dir, &a);
	int64_t now_mb = now ? (int64_t)now->scalar->value : 0;
	if (now_mb == size_mb)
		return 0;
	(void)mesos_agent_spare(ms, agent_id, &spare);
	long long most_mb = now_mb + spare.disk_milli / 1000;
	resources_fini(&spare);
	if (size_mb > most_mb)
		return err_set(
			e, E_NOSPACE,
			"the server can reserve at most %lld MB for %s; choose a smaller size "
			"or another server",
			most_mb, volume_name_of_dir(&a, dir));
	if (now && destroy(ms, agent_id, now, e) != 0)
		return e->code;
	return size_mb > 0 ? create(ms, agent_id, dir, size_mb, e) : 0;
}

/* Reserving for a move creates an empty directory, while the volume that counts is elsewhere. */
static int settle_persistent(struct storage *s, const volume_Volume *v, struct err *e)
{
	const char *home = inventory_home(s, v);
	if (!v->empty || v->size_mb == 0 || !home || cstr_eq(home, v->agent_id))
		return 0;
	return marathon_volumes_release(s->master->marathon, v, e);
}

static int settle_copy(struct storage *s, const char *agent_id, const volume_Copy *copy,
		       struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Volume v = { .name = volume_name_of_dir(&a, copy->dir),
			    .kind = select_kind(copy->dir),
			    .agent_id = (char *)agent_id,
			    .dir = copy->dir,
			    .size_mb = copy->size_mb,
			    .empty = copy->empty };
	const volume_Home *home = map_find_c(&s->index.homes, v.name);
	if (copy->foreign || map_find_c(&s->locks, select_key(&v)))
		return 0;
	if (v.kind == volume_Volume_Kind_APP)
		return settle_persistent(s, &v, e);
	if (!home || !cstr_eq(home->agent_id, agent_id) || home->size_mb == v.size_mb)
		return 0;
	return space_reserve(s, agent_id, v.dir, home->size_mb, e);
}

static int settle_resource(struct storage *s, const char *agent_id, const struct agent_volumes *has,
			   mesos_v1_Resource *r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (r->reservations_count != 1 || !cstr_eq(r->reservations->role, VOLUME_ROLE) ||
	    !cstr_eq(r->reservations->principal, VOLUME_PRINCIPAL))
		return 0;
	const char *dir = volume_dir_of_resource(&a, r);
	if (!dir)
		return unreserve(s->master->mesos, agent_id, *r, e);
	if (map_find_c(&has->by_dir, dir) || map_find_c(&s->locks, volume_name_of_dir(&a, dir)))
		return 0;
	return destroy(s->master->mesos, agent_id, r, e);
}

void space_settle(struct storage *s, const char *agent_id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct agent_volumes *has = volume_index_report(&s->index, agent_id);
	struct err e = { 0 };
	size_t count;
	if (!has || !s->index.loaded || !s->master->marathon->loaded)
		return;
	mesos_v1_Resource *all = mesos_volumes_resources(s->master->mesos, agent_id, &a, &count);
	for (size_t i = 0; i < count; i++)
		(void)settle_resource(s, agent_id, has, &all[i], &e);
	map_each(&has->by_dir, row)
		(void)settle_copy(s, agent_id, row->value, &e);
	if (e.code != 0)
		LOG(WARN, "cannot adjust the space of a volume; trying again later",
		    "agent=%s error=\"%s\"", agent_id, e.text);
}
