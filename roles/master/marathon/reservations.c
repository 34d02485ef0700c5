/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reservations of apps with persistent volumes. A reservation outlives its tasks, so
 * the next task is launched there and finds its files. As in Marathon, reserved resources are
 * labelled with the ids of the framework and the reservation. The reservation of an agent that is
 * gone stays, so that its app waits and does not start on an empty volume.
 *
 * A reservation grows and shrinks with what its app needs: the next launch there reserves the difference, or releases it. Volumes only
 * grow (reservations_grow.c).
 *
 *   first launch: RESERVE, CREATE, LAUNCH in one call --first TASK_RUNNING--> proven --app removed, wiped--> given up
 *                  '--ended before it ran--> given up                            --offered, cleaned up--> forgotten
 */
#include "roles/master/marathon/reservations.h"

#include "net/base/log.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/roles.h"
#include "roles/master/volume_index/volume_index.h"

static bool has_volume(const mesos_v1_Resource *r) { return r->disk && r->disk->persistence; }

/* ---- the model ---- */

struct reservation *reservation_find(struct marathon *ma, const char *id) { return id ? map_find_c(&ma->reservations, id) : NULL; }

struct reservation *reservation_new(struct marathon *ma, const rec_Reservation *r)
{
	struct reservation *rv = xcalloc(1, sizeof(*rv));
	*rv = (struct reservation){ xstrdup(r->id), xstrdup(r->app_id), xstrdup(r->agent_id), xstrdup(r->role ? r->role : ROLE_BEFORE_ROLES),
				    r->proven, r->given_up, 0 };
	role_use(ma, rv->role);
	(void)map_put_c(&ma->reservations, rv->id, rv);
	return rv;
}

static void reservation_free(struct reservation *rv)
{
	free(rv->id);
	free(rv->app_id);
	free(rv->agent_id);
	free(rv->role);
	free(rv);
}

void reservation_forget(struct marathon *ma, struct reservation *rv)
{
	(void)map_remove_c(&ma->reservations, rv->id);
	role_leave(ma, rv->role);
	reservation_free(rv);
}

void reservations_clear(struct marathon *ma)
{
	map_each(&ma->reservations, entry)
		reservation_free(entry->value);
	map_clear(&ma->reservations);
}

rec_Reservation reservation_record(const struct reservation *rv)
{
	return (rec_Reservation){ .id = rv->id, .app_id = rv->app_id, .agent_id = rv->agent_id, .has_proven = true, .proven = rv->proven,
				  .has_given_up = true, .given_up = rv->given_up, .role = rv->role };
}

/* ---- where the next instance goes ---- */

bool reservation_free_for(const struct app *app)
{
	map_each(&app->ma->reservations, entry)
		if (reservation_is_free(app, entry->value))
			return true;
	return false;
}

bool reservations_suffice(const struct app *app)
{
	int64_t count = 0;
	map_each(&app->ma->reservations, entry)
		count += reservation_is_free(app, entry->value);
	return count > 0 && count >= app->to_launch;
}

void reservations_free_agents(const struct app *app, struct map *agent_ids)
{
	map_each(&app->ma->reservations, entry) {
		const struct reservation *rv = entry->value;
		if (reservation_is_free(app, rv))
			(void)map_put_c(agent_ids, rv->agent_id, agent_ids);
	}
}

struct reservation_ids reservations_free_ids(struct arena *a, const struct app *app)
{
	struct reservation_ids out = { 0 };
	struct map found = { .borrows = true };
	if (app->spec->volume_count == 0)
		return out;
	map_each(&app->ma->reservations, entry)
		if (reservation_is_free(app, entry->value))
			(void)map_put_c(&found, entry->key, entry->value);
	out.v = arena_array(a, const char *, map_count(&found) + 1);
	map_each(&found, entry)
		out.v[out.count++] = arena_strdup(a, entry->key);
	map_fini(&found);
	return out;
}

/* Returns NULL unless the reservation is the app's and free. id may be NULL. */
static struct reservation *find_free(const struct app *app, const char *id)
{
	struct reservation *rv = reservation_find(app->ma, id);
	return rv && reservation_is_free(app, rv) ? rv : NULL;
}

/*
 * Whether rv is among the next to use. The most recently used come first, so that an app that was
 * scaled down keeps the files of the instances that stayed.
 */
static bool is_next(const struct app *app, struct reservation_ids own, const struct reservation *rv)
{
	int64_t before = 0;
	bool passed = false;
	for (size_t i = 0; i < own.count; i++) {
		const struct reservation *other = find_free(app, own.v[i]);
		passed |= other == rv;
		if (other && (other->used_us > rv->used_us || (other->used_us == rv->used_us && !passed)))
			before++;
	}
	return before < app->to_launch;
}

static bool offers_volume(const mesos_v1_Offer *offer, const struct reservation *rv, const char *path)
{
	for (const mesos_v1_Resource *r = offer->resources; r && r < offer->resources + offer->resources_count; r++)
		if (has_volume(r) && r->disk->volume && cstr_eq(r->disk->volume->container_path, path) && cstr_eq(match_reservation(r), rv->id))
			return true;
	return false;
}

/* Another agent may offer a copy from before a move, and a restored reservation may lack a volume. */
static bool is_usable(const struct app *app, const struct reservation *rv, const mesos_v1_Offer *offer)
{
	for (size_t i = 0; i < app->spec->volume_count; i++)
		if (!offers_volume(offer, rv, app->spec->volumes[i].path))
			return false;
	return cstr_eq(rv->agent_id, offer->agent_id->value) && !volume_index_holds(app->ma->master->volumes, rv->id);
}

struct reservation *reservations_pick(struct app *app, struct reservation_ids own, const mesos_v1_Offer *offer, bool *out_make)
{
	int64_t others = 0;
	for (size_t i = 0; own.count > 0 && i < offer->resources_count; i++) {
		struct reservation *rv = has_volume(&offer->resources[i]) ? find_free(app, match_reservation(&offer->resources[i])) : NULL;
		if (rv && is_usable(app, rv, offer) && is_next(app, own, rv))
			return rv;
	}
	for (size_t i = 0; i < own.count; i++)
		others += find_free(app, own.v[i]) != NULL;
	*out_make = app->to_launch > others;      /* the others are used when their agents offer them */
	return NULL;
}

struct placeholders {
	struct arena *arena;
	struct reservation **unused;
	size_t unused_count;
	struct instance **out;
	size_t count;
};

static bool add_placeholders(void *arg, const mesos_v1_AgentInfo *info,
			     const struct resources *total, const struct resources *free_)
{
	struct placeholders *p = arg;
	(void)total;
	(void)free_;
	for (size_t i = 0; info->id && i < p->unused_count; i++) {
		if (!cstr_eq(p->unused[i]->agent_id, info->id->value))
			continue;
		struct place at = place_of(p->arena, info->hostname, info->attributes,
					   info->attributes_count, info->domain, NULL);
		struct instance *in = p->out[p->count++] = arena_new(p->arena, struct instance);
		in->reservation = p->unused[i]->id;
		in->host = info->hostname;
		in->attributes = (mesos_v1_Attribute *)at.attributes;
		in->attribute_count = at.attribute_count;
	}
	return true;
}

struct placed reservations_placed(struct arena *a, const struct app *app, struct reservation_ids own)
{
	struct placeholders p = {
		.arena = a, .unused = arena_array(a, struct reservation *, own.count + 1),
		.out = arena_array(a, struct instance *, app->instance_count + own.count + 1),
	};
	for (; p.count < app->instance_count; p.count++)
		p.out[p.count] = app->instances[p.count];
	for (size_t i = 0; i < own.count; i++) {
		struct reservation *rv = find_free(app, own.v[i]);
		if (rv)
			p.unused[p.unused_count++] = rv;
	}
	if (p.unused_count > 0)
		mesos_each_agent(app->ma->master->mesos, add_placeholders, &p);
	return (struct placed){ p.out, p.count };
}

/* ---- creating a reservation ---- */

static mesos_v1_Labels *labels_of(struct marathon *ma, struct arena *a, const char *reservation)
{
	mesos_v1_Labels *l = arena_new(a, mesos_v1_Labels);
	l->labels = arena_array(a, mesos_v1_Label, 2);
	l->labels[l->labels_count++] = (mesos_v1_Label){ .key = RESERVATION_LABEL_FRAMEWORK, .value = arena_strdup(a, ma->client.id) };
	l->labels[l->labels_count++] = (mesos_v1_Label){ .key = RESERVATION_LABEL_ID, .value = arena_strdup(a, reservation) };
	return l;
}

void reservation_mark(struct marathon *ma, struct arena *a, const char *reservation, const char *role, mesos_v1_Resource *row)
{
	row->role = NULL;
	row->reservations = arena_new(a, mesos_v1_Resource_ReservationInfo);
	row->reservations_count = 1;
	*row->reservations = (mesos_v1_Resource_ReservationInfo){
		.has_type = true, .type = mesos_v1_Resource_ReservationInfo_Type_DYNAMIC, .role = arena_strdup(a, role), .principal = VOLUME_PRINCIPAL,
		.labels = labels_of(ma, a, reservation),
	};
}

char *reservation_volume_id(struct arena *a, const struct app *app, const char *path, const char *reservation)
{
	/* The id is a file name. With the reservation, 214 bytes are left for the app and the path. */
	int app_bytes = MIN(150, 214 - (int)strlen(path));
	return arena_printf(a, "%.*s#%s#%s", app_bytes, path_safe(a, app->id), path, reservation);
}

mesos_v1_Resource reservation_volume(struct arena *a, char *id, const char *path, const mesos_v1_Resource *disk)
{
	mesos_v1_Resource v = *disk;
	v.disk = arena_new(a, mesos_v1_Resource_DiskInfo);
	v.disk->source = disk->disk ? disk->disk->source : NULL;
	v.disk->persistence = arena_new(a, mesos_v1_Resource_DiskInfo_Persistence);
	v.disk->persistence->id = id;
	v.disk->persistence->principal = VOLUME_PRINCIPAL;
	v.disk->volume = arena_new(a, mesos_v1_Volume);
	v.disk->volume->container_path = arena_strdup(a, path);
	v.disk->volume->mode = mesos_v1_Volume_Mode_RW;
	return v;
}

void reservation_make(struct arena *a, const struct app *app, const char *reservation, struct taken *t, struct reservation_operations *ops)
{
	size_t plain = t->resource_count, all = plain + t->volume_count;
	mesos_v1_Resource *rows = arena_array(a, mesos_v1_Resource, all + 1);
	mesos_v1_Resource *reserved = arena_array(a, mesos_v1_Resource, ops->reserve_count + all + 1);
	mesos_v1_Resource *created = arena_array(a, mesos_v1_Resource, ops->create_count + t->volume_count + 1);
	memcpy(rows, t->resources, plain * sizeof(*rows));
	memcpy(rows + plain, t->volumes, t->volume_count * sizeof(*rows));
	for (size_t i = 0; i < all; i++)
		reservation_mark(app->ma, a, reservation, app->spec->role, &rows[i]);
	if (ops->reserve_count > 0)
		memcpy(reserved, ops->reserve, ops->reserve_count * sizeof(*rows));
	memcpy(reserved + ops->reserve_count, rows, all * sizeof(*rows));
	if (ops->create_count > 0)
		memcpy(created, ops->create, ops->create_count * sizeof(*rows));
	for (size_t i = 0; i < t->volume_count; i++) {
		const char *path = app->spec->volumes[i].path;
		rows[plain + i] = reservation_volume(a, reservation_volume_id(a, app, path, reservation), path, &rows[plain + i]);
		created[ops->create_count + i] = rows[plain + i];
	}
	ops->reserve = reserved;
	ops->reserve_count += all;
	ops->create = created;
	ops->create_count += t->volume_count;
	t->resources = rows;
	t->resource_count = all;
}

/* Returns the reserved row of `t` for the same scalar resource as `more`, or NULL. */
static mesos_v1_Resource *reserved_row(const struct taken *t, const mesos_v1_Resource *more)
{
	for (size_t i = 0; more->scalar && i < t->resource_count; i++)
		if (t->resources[i].scalar && !t->resources[i].disk && match_reservation(&t->resources[i]) && strcmp(t->resources[i].name, more->name) == 0)
			return &t->resources[i];
	return NULL;
}

/* Reserves the unreserved resources that were taken because the app needs more than before. */
static void reserve_more(struct marathon *ma, struct arena *a, const struct reservation *rv, struct taken *t, struct reservation_operations *ops)
{
	struct taken all = { .resources = arena_array(a, mesos_v1_Resource, t->resource_count + 1) };
	mesos_v1_Resource *reserved = arena_array(a, mesos_v1_Resource, ops->reserve_count + t->resource_count + 1);
	if (ops->reserve_count > 0)
		memcpy(reserved, ops->reserve, ops->reserve_count * sizeof(*reserved));
	ops->reserve = reserved;
	for (size_t i = 0; i < t->resource_count; i++) {
		mesos_v1_Resource row = t->resources[i], *like = NULL;
		if (!match_reservation(&row)) {
			reservation_mark(ma, a, rv->id, rv->role, &row);
			ops->reserve[ops->reserve_count++] = row;
			like = reserved_row(&all, &row);
		}
		if (like)
			like->scalar->value += row.scalar->value;
		else
			all.resources[all.resource_count++] = row;
	}
	t->resources = all.resources;
	t->resource_count = all.resource_count;
}

static void give_back(struct arena *a, const struct offer_pool *pool, const char *reservation, struct reservation_operations *ops)
{
	size_t count;
	mesos_v1_Resource *rest = pool_reserved_rest(pool, reservation, &count);
	mesos_v1_Resource *all = arena_array(a, mesos_v1_Resource, ops->unreserve_count + count + 1);
	if (ops->unreserve_count > 0)
		memcpy(all, ops->unreserve, ops->unreserve_count * sizeof(*all));
	memcpy(all + ops->unreserve_count, rest, count * sizeof(*all));
	ops->unreserve = all;
	ops->unreserve_count += count;
}

void reservation_use(struct marathon *ma, const mesos_v1_Offer *offer, const struct offer_pool *pool, const struct reservation *rv, struct taken *t,
		     struct reservation_operations *ops)
{
	struct arena *a = pool->arena;
	reserve_more(ma, a, rv, t, ops);
	give_back(a, pool, rv->id, ops);
	mesos_v1_Resource *rows = arena_array(a, mesos_v1_Resource, t->resource_count + offer->resources_count + 1);
	memcpy(rows, t->resources, t->resource_count * sizeof(*rows));
	for (size_t i = 0; i < offer->resources_count; i++)
		if (has_volume(&offer->resources[i]) && cstr_eq(match_reservation(&offer->resources[i]), rv->id))
			rows[t->resource_count++] = offer->resources[i];
	t->resources = rows;
}
