/* SPDX-License-Identifier: Apache-2.0 */
/* Operations as arithmetic on resources, see conversion.h. */
#include "roles/mesos/conversion.h"

#include "net/protobuf/pb_util.h"

void conversion_fini(struct conversion *c)
{
	resource_set_fini(&c->from);
	resource_set_fini(&c->to);
}

/* ---- rows ---- */

/* The resource without its last reservation, in the refined format. */
static mesos_v1_Resource pop_reservation(struct arena *a, const mesos_v1_Resource *row)
{
	mesos_v1_Resource out = *row;
	pb_size_t count;
	out.reservations = resource_set_reservations(a, row, &count);
	out.reservations_count = count > 0 ? count - 1 : 0;
	out.role = NULL;
	out.reservation = NULL;
	return out;
}

/* The disk that a volume is made of. Only volumes are shared. */
static mesos_v1_Resource strip_volume(struct arena *a, const mesos_v1_Resource *row)
{
	mesos_v1_Resource out = *row;
	out.shared = NULL;
	out.disk = NULL;
	if (row->disk && row->disk->source) {
		out.disk = arena_new(a, mesos_v1_Resource_DiskInfo);
		out.disk->source = row->disk->source;
	}
	return out;
}

static mesos_v1_Resource with_size(struct arena *a, const mesos_v1_Resource *row, double value)
{
	mesos_v1_Resource out = *row;
	out.scalar = arena_new(a, mesos_v1_Value_Scalar);
	out.scalar->value = value;
	return out;
}

static double size_of(const mesos_v1_Resource *row) { return row->scalar ? row->scalar->value : 0; }

typedef mesos_v1_Resource row_change(struct arena *a, const mesos_v1_Resource *row);

/* Fill c->from with the rows, and c->to with the result of `change` on each. */
static int change_all(struct conversion *c, const mesos_v1_Resource *rows, size_t count, row_change *change, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Resource *changed = arena_array(&arena, mesos_v1_Resource, count + 1);
	int rc = resource_set_from_v1(&c->from, rows, count, e);
	for (size_t i = 0; i < count; i++)
		changed[i] = change(&arena, &rows[i]);
	return rc != 0 ? rc : resource_set_from_v1(&c->to, changed, count, e);
}

static void turn_round(struct conversion *c) { *c = (struct conversion){ .from = c->to, .to = c->from }; }

/* ---- operations ---- */

static int reserve(struct conversion *c, const mesos_v1_Offer_Operation_Reserve *op, struct err *e)
{
	int rc = change_all(c, op->resources, op->resources_count, pop_reservation, e);
	turn_round(c);
	if (rc != 0 || op->source_count == 0)
		return rc;
	resource_set_fini(&c->from);
	return resource_set_from_v1(&c->from, op->source, op->source_count, e);
}

static int create(struct conversion *c, const mesos_v1_Offer_Operation_Create *op, struct err *e)
{
	int rc = change_all(c, op->volumes, op->volumes_count, strip_volume, e);
	turn_round(c);
	return rc;
}

static int grow(struct conversion *c, const mesos_v1_Offer_Operation_GrowVolume *op, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const mesos_v1_Resource used[] = { *op->volume, *op->addition };
	const mesos_v1_Resource grown = with_size(&arena, op->volume, size_of(op->volume) + size_of(op->addition));
	int rc = resource_set_from_v1(&c->from, used, ARRAY_LEN(used), e);
	return rc != 0 ? rc : resource_set_from_v1(&c->to, &grown, 1, e);
}

static int shrink(struct conversion *c, const mesos_v1_Offer_Operation_ShrinkVolume *op, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const mesos_v1_Resource disk = strip_volume(&arena, op->volume);
	const mesos_v1_Resource parts[] = {
		with_size(&arena, op->volume, size_of(op->volume) - op->subtract->value), with_size(&arena, &disk, op->subtract->value),
	};
	int rc = resource_set_from_v1(&c->from, op->volume, 1, e);
	return rc != 0 ? rc : resource_set_from_v1(&c->to, parts, ARRAY_LEN(parts), e);
}

static int convert(struct conversion *c, const mesos_v1_Offer_Operation *op, struct err *e)
{
	if (op->type == mesos_v1_Offer_Operation_Type_RESERVE && op->reserve)
		return reserve(c, op->reserve, e);
	if (op->type == mesos_v1_Offer_Operation_Type_UNRESERVE && op->unreserve)
		return change_all(c, op->unreserve->resources, op->unreserve->resources_count, pop_reservation, e);
	if (op->type == mesos_v1_Offer_Operation_Type_CREATE && op->create)
		return create(c, op->create, e);
	if (op->type == mesos_v1_Offer_Operation_Type_DESTROY && op->destroy)
		return change_all(c, op->destroy->volumes, op->destroy->volumes_count, strip_volume, e);
	if (op->type == mesos_v1_Offer_Operation_Type_GROW_VOLUME && op->grow_volume)
		return grow(c, op->grow_volume, e);
	if (op->type == mesos_v1_Offer_Operation_Type_SHRINK_VOLUME && op->shrink_volume)
		return shrink(c, op->shrink_volume, e);
	return err_set(e, E_UNSUPPORTED, "Operation not supported");
}

int conversion_of(struct conversion *out, const mesos_v1_Offer_Operation *op, struct err *e)
{
	struct conversion c = { 0 };
	int rc = convert(&c, op, e);
	if (rc != 0)
		conversion_fini(&c);
	else
		*out = c;
	return rc;
}

/* ---- an agent's own resources ---- */

bool conversion_made(const mesos_v1_Resource *row)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	pb_size_t count;
	const mesos_v1_Resource_ReservationInfo *all =
		resource_set_reservations(&arena, row, &count);
	return (row->disk && row->disk->persistence) ||
	       (count > 0 && all[count - 1].type == mesos_v1_Resource_ReservationInfo_Type_DYNAMIC);
}

mesos_v1_Resource conversion_origin(struct arena *a, const mesos_v1_Resource *row)
{
	mesos_v1_Resource out = strip_volume(a, row);
	pb_size_t count;
	out.reservations = resource_set_reservations(a, row, &count);
	out.reservations_count = count > 0 && out.reservations[0].type == mesos_v1_Resource_ReservationInfo_Type_STATIC;
	out.role = NULL;
	out.reservation = NULL;
	return out;
}

static int restore(struct resource_set *total, const mesos_v1_Resource *row, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const mesos_v1_Resource origin = conversion_origin(&arena, row);
	struct conversion c = { 0 };
	int rc = resource_set_from_v1(&c.from, &origin, 1, e);
	if (rc == 0)
		rc = resource_set_from_v1(&c.to, row, 1, e);
	if (rc == 0 && !resource_set_replace(total, &c.from, &c.to))
		rc = err_set(e, E_CONFLICT, "%s was created from %s, but the agent has only %s",
			     resource_set_text(&arena, &c.to), resource_set_text(&arena, &c.from),
			     resource_set_text(&arena, total));
	conversion_fini(&c);
	return rc;
}

int conversion_restore(struct resource_set *total, const mesos_v1_Resource *made, size_t count,
		       struct err *e)
{
	struct resource_set out;
	int rc = 0;
	resource_set_copy(&out, total);
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = restore(&out, &made[i], e);
	if (rc == 0) {
		struct resource_set old = *total;
		*total = out;
		out = old;
	}
	resource_set_fini(&out);
	return rc;
}

bool reserved_by_flags(const mesos_v1_AgentInfo *info, const char *role)
{
	for (size_t i = 0; i < info->resources_count; i++)
		if (cstr_eq(info->resources[i].role, role) && !conversion_made(&info->resources[i]))
			return true;
	return false;
}
