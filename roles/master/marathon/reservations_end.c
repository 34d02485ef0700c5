/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Releases reservations, which are given up with their app or on request. A volume is destroyed only
 * if a record says so. One without a record may be newer than a restored backup, so only the other
 * resources of its reservation are released.
 */
#include "roles/master/marathon/reservations.h"

#include "net/base/log.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/records.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/volume_index/volume_index.h"

void reservation_give_up(struct marathon *ma, struct reservation *rv)
{
	if (rv->given_up)
		return;
	LOG(INFO, "persistent volumes given up", "app=%s reservation=%s agent=%s", rv->app_id, rv->id, rv->agent_id);
	rv->given_up = true;
	rec_Reservation row = reservation_record(rv);
	records_reservations(ma, &(rec_Reservations){ .put = &row, .put_count = 1 });
	step_soon(ma);
}

void reservations_give_up_app(struct marathon *ma, const char *app_id)
{
	map_each(&ma->reservations, entry) {
		struct reservation *rv = entry->value;
		if (strcmp(rv->app_id, app_id) == 0)
			reservation_give_up(ma, rv);
	}
}

void reservation_drop_unproven(const struct instance *i)
{
	struct reservation *rv = reservation_find(i->app->ma, i->reservation);
	if (rv && !rv->proven)
		reservation_give_up(i->app->ma, rv);
}

/* ---- cleanup ---- */

static bool has_volume(const mesos_v1_Resource *r) { return r->disk && r->disk->persistence; }

static void erase(struct marathon *ma, struct reservation *rv)
{
	records_reservations(ma, &(rec_Reservations){ .removed = &rv->id, .removed_count = 1 });
	reservation_forget(ma, rv);
}

static bool may_have_volumes(struct marathon *ma, const struct reservation *rv)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *host, *ip;
	size_t count;
	const mesos_v1_Resource *all = mesos_volumes_resources(ma->master->mesos, rv->agent_id, &a, &count);
	for (size_t i = 0; i < count; i++)
		if (has_volume(&all[i]) && cstr_eq(match_reservation(&all[i]), rv->id))
			return true;
	return !all && mesos_agent_address(ma->master->mesos, rv->agent_id, &host, &ip);
}

void reservations_sweep(struct marathon *ma)
{
	map_each(&ma->reservations, entry) {
		struct reservation *rv = entry->value;
		if (rv->given_up && !map_find_c(&ma->reservation_users, rv->id) && !may_have_volumes(ma, rv))
			erase(ma, rv);
	}
}

bool reservation_is_ours(const struct marathon *ma, const mesos_v1_Resource *r)
{
	const mesos_v1_Labels *l = r->reservations_count > 0 ? r->reservations[r->reservations_count - 1].labels : NULL;
	for (size_t i = 0; l && i < l->labels_count; i++)
		if (strcmp(l->labels[i].key, RESERVATION_LABEL_FRAMEWORK) == 0 && cstr_eq(l->labels[i].value, ma->client.id))
			return match_reservation(r) != NULL;
	return false;
}

/* Returns a volume's DiskInfo without the volume, or NULL for the root disk. */
static mesos_v1_Resource_DiskInfo *disk_alone(struct arena *a, const mesos_v1_Resource_DiskInfo *disk)
{
	mesos_v1_Resource_DiskInfo *out = disk && disk->source ? arena_new(a, mesos_v1_Resource_DiskInfo) : NULL;
	if (out)
		out->source = disk->source;
	return out;
}

bool reservations_clean_up(struct marathon *ma, struct arena *a, const mesos_v1_Offer *offer)
{
	mesos_v1_Offer_Operation_Destroy destroy = { .volumes = arena_array(a, mesos_v1_Resource, offer->resources_count + 1) };
	mesos_v1_Offer_Operation_Unreserve unreserve = { .resources = arena_array(a, mesos_v1_Resource, offer->resources_count + 1) };
	mesos_v1_Offer_Operation ops[2] = { 0 };
	mesos_v1_Filters filters = { .has_refuse_seconds = true, .refuse_seconds = 0 };
	mesos_v1_scheduler_Call_Accept accept = { .offer_ids = offer->id, .offer_ids_count = 1, .operations = ops, .filters = &filters };
	mesos_v1_scheduler_Call call = { .has_type = true, .type = mesos_v1_scheduler_Call_Type_ACCEPT, .accept = &accept };
	for (size_t i = 0; i < offer->resources_count; i++) {
		const mesos_v1_Resource *r = &offer->resources[i];
		const struct reservation *rv = reservation_find(ma, match_reservation(r));
		bool recorded = rv && cstr_eq(rv->agent_id, offer->agent_id->value);
		if (!reservation_is_ours(ma, r) || (recorded ? !rv->given_up : has_volume(r)))
			continue;
		if (has_volume(r))
			destroy.volumes[destroy.volumes_count++] = *r;
		unreserve.resources[unreserve.resources_count] = *r;
		unreserve.resources[unreserve.resources_count++].disk = disk_alone(a, r->disk);
	}
	if (unreserve.resources_count == 0)
		return false;
	if (destroy.volumes_count > 0)
		ops[accept.operations_count++] = (mesos_v1_Offer_Operation){
			.has_type = true, .type = mesos_v1_Offer_Operation_Type_DESTROY, .destroy = &destroy };
	ops[accept.operations_count++] = (mesos_v1_Offer_Operation){
		.has_type = true, .type = mesos_v1_Offer_Operation_Type_UNRESERVE, .unreserve = &unreserve };
	if (sched_client_call(&ma->client, &call) != 0)
		return true;
	/*
	 * A pod's resources return one container at a time; the volume comes last, with the
	 * executor's.
	 */
	for (size_t i = 0; i < destroy.volumes_count; i++) {
		struct reservation *rv = reservation_find(ma, match_reservation(&destroy.volumes[i]));
		if (rv)
			erase(ma, rv);
	}
	return true;
}
