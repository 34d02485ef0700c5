/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Validates operations on reservations and volumes. The checks follow Mesos' order and error texts,
 * because schedulers log and match them. Pure. Source: Mesos' master (validation of operations) and
 * its Resources class.
 */
#include <math.h>

#include "roles/master/mesos/model/agents.h"
#include "roles/master/mesos/model/operations_int.h"
#include "roles/master/mesos/model/validate.h"

#define MOUNT mesos_v1_Resource_DiskInfo_Source_Type_MOUNT
#define DYNAMIC mesos_v1_Resource_ReservationInfo_Type_DYNAMIC
#define STATIC mesos_v1_Resource_ReservationInfo_Type_STATIC

struct asked_operation {
	const struct model *m;
	const struct framework *f;       /* NULL: an operator */
	const struct agent *agent;
	const char *principal;           /* must be named in reservations and volumes; NULL: any */
	const char *role;
	struct arena *arena;             /* for error texts */
};

/* ---- resources as Mesos prints them ---- */

static void put_value(struct buf *out, const mesos_v1_Resource *r)
{
	if (r->scalar)
		buf_printf(out, "%.12g", round(r->scalar->value * 1000) / 1000);
	for (size_t i = 0; r->ranges && i < r->ranges->range_count; i++)
		buf_printf(out, "%s%llu-%llu", i > 0 ? ", " : "[", (unsigned long long)r->ranges->range[i].begin,
			   (unsigned long long)r->ranges->range[i].end);
	for (size_t i = 0; r->set && i < r->set->item_count; i++)
		buf_printf(out, "%s%s", i > 0 ? ", " : "{", r->set->item[i]);
	buf_puts(out, r->ranges ? "]" : r->set ? "}" : "");
}

static void put_disk(struct buf *out, const mesos_v1_Resource_DiskInfo *d)
{
	const mesos_v1_Resource_DiskInfo_Source *s = d->source;
	buf_puts(out, "[");
	if (s)
		buf_printf(out, "%s%s%s", s->type == MOUNT ? "MOUNT" : "PATH", s->mount || s->path ? ":" : "",
			   s->mount && s->mount->root ? s->mount->root : s->path && s->path->root ? s->path->root : "");
	if (d->persistence)
		buf_printf(out, "%s%s", s ? "," : "", d->persistence->id);
	if (d->volume)
		buf_printf(out, ":%s", d->volume->container_path);
	buf_puts(out, "]");
}

static const char *text(const struct asked_operation *q, const mesos_v1_Resource *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	pb_size_t count;
	const mesos_v1_Resource_ReservationInfo *all =
		resource_set_reservations(q->arena, r, &count);
	buf_puts(&out, r->name);
	if (q->f)
		buf_printf(&out, "(allocated: %s)", q->role);
	for (size_t i = 0; i < count; i++)
		buf_printf(&out, "%s(%s,%s%s%s)", i > 0 ? "," : "(reservations: [", all[i].type == DYNAMIC ? "DYNAMIC" : "STATIC", all[i].role,
			   all[i].principal ? "," : "", all[i].principal ? all[i].principal : "");
	buf_puts(&out, count > 0 ? "])" : "");
	if (r->disk)
		put_disk(&out, r->disk);
	buf_printf(&out, "%s%s:", r->revocable ? "{REV}" : "", r->shared ? "<SHARED>" : "");
	put_value(&out, r);
	return arena_str(q->arena, buf_view(&out));
}

const char *operations_agent_text(struct arena *a, const struct agent *agent)
{
	return arena_printf(a, "%s at slave(1)@%s:%u (%s)", agent->id, agent->ip, agent->port, agent->info->hostname);
}

/* ---- any resource ---- */

static int check_value(const mesos_v1_Resource *r, struct err *e)
{
	bool scalar = r->type == mesos_v1_Value_Type_SCALAR, ranges = r->type == mesos_v1_Value_Type_RANGES;
	if (!scalar && !ranges && r->type != mesos_v1_Value_Type_SET)
		return err_set(e, E_INVALID, "Unsupported resource type");
	if ((r->scalar != NULL) != scalar || (r->ranges != NULL) != ranges || (r->set != NULL) != (!scalar && !ranges))
		return err_set(e, E_INVALID, "Invalid %s resource", scalar ? "scalar" : ranges ? "ranges" : "set");
	if (scalar && !(r->scalar->value >= 0 && (r->scalar->value <= 0 || r->scalar->value >= 0.0005)))
		return err_set(e, E_INVALID, "Invalid scalar resource: value <= 0");
	for (size_t i = 0; ranges && i < r->ranges->range_count; i++)
		if (r->ranges->range[i].begin > r->ranges->range[i].end)
			return err_set(e, E_INVALID, "Invalid ranges resource: begin > end");
	return 0;
}

static int check_old_reservation(const mesos_v1_Resource *r, struct err *e)
{
	const char *role = r->role ? r->role : "*";
	if (!validate_role(role))
		return err_set(e, E_INVALID, "Role '%s' is invalid", role);
	if (r->reservation && r->reservation->has_type)
		return err_set(e, E_INVALID, "'Resource.ReservationInfo.type' must not be set for the 'Resource.reservation' field");
	if (r->reservation && r->reservation->role)
		return err_set(e, E_INVALID, "'Resource.ReservationInfo.role' must not be set for the 'Resource.reservation' field");
	if (r->reservation && strcmp(role, "*") == 0)
		return err_set(e, E_INVALID, "Invalid reservation: role \"*\" cannot be dynamically reserved");
	return 0;
}

static bool is_below(const char *role, const char *ancestor)
{
	size_t n = strlen(ancestor);
	return strncmp(role, ancestor, n) == 0 && role[n] == '/';
}

static int check_reservation(const mesos_v1_Resource_ReservationInfo *v, const mesos_v1_Resource_ReservationInfo *before, struct err *e)
{
	if (!v->has_type || v->type == mesos_v1_Resource_ReservationInfo_Type_UNKNOWN)
		return err_set(e, E_INVALID, "Invalid reservation: 'Resource.ReservationInfo.type' field must be set.");
	if (!v->role)
		return err_set(e, E_INVALID, "Invalid reservation: 'Resource.ReservationInfo.role' field must be set.");
	if (!validate_role(v->role))
		return err_set(e, E_INVALID, "Role '%s' is invalid", v->role);
	if (strcmp(v->role, "*") == 0)
		return err_set(e, E_INVALID, "Invalid reservation: role \"*\" cannot be reserved");
	if (before && v->type == STATIC)
		return err_set(e, E_INVALID, "Invalid refined reservation: A refined reservation cannot be STATIC");
	if (before && !is_below(v->role, before->role))
		return err_set(e, E_INVALID, "Invalid refined reservation: role '%s' is not a refinement of '%s'", v->role, before->role);
	return 0;
}

static int check_format(const mesos_v1_Resource *r, struct err *e)
{
	if (!r->name || !r->name[0])
		return err_set(e, E_INVALID, "Empty resource name");
	if (check_value(r, e) != 0)
		return e->code;
	if (r->disk && strcmp(r->name, "disk") != 0)
		return err_set(e, E_INVALID, "DiskInfo should not be set for %s resource", r->name);
	if (r->reservations_count == 0 && check_old_reservation(r, e) != 0)
		return e->code;
	for (size_t i = 0; i < r->reservations_count; i++)
		if (check_reservation(&r->reservations[i], i > 0 ? &r->reservations[i - 1] : NULL, e) != 0)
			return e->code;
	if (r->reservations_count > 1 && (r->reservation || (r->role && strcmp(r->role, "*") != 0)))
		return err_set(e, E_INVALID, "Invalid resource format: 'Resource.%s' must not be set if there is more than one reservation in "
			       "'Resource.reservations'", r->reservation ? "reservation" : "role");
	if (r->shared && strcmp(r->name, "disk") != 0)
		return err_set(e, E_INVALID, "Resource %s cannot be shared", r->name);
	if (r->shared && !(r->disk && r->disk->persistence))
		return err_set(e, E_INVALID, "Only persistent volumes can be shared");
	return 0;
}

static bool is_whole_number(double v) { return v >= 0 && floor(v) >= v; }

static int check_resources(const mesos_v1_Resource *rows, size_t count, struct err *e)
{
	struct err why;
	for (size_t i = 0; i < count; i++)
		if (check_format(&rows[i], &why) != 0)
			return err_set(e, E_INVALID, "Invalid resources: %s", why.text);
	for (size_t i = 0; i < count; i++)
		if (strcmp(rows[i].name, "gpus") == 0 && rows[i].scalar && !is_whole_number(rows[i].scalar->value))
			return err_set(e, E_INVALID, "Invalid 'gpus' resource: The 'gpus' resource must be an unsigned integer");
	for (size_t i = 0; i < count; i++)
		if (validate_disk(&rows[i], &why) != 0)
			return err_set(e, E_INVALID, "Invalid DiskInfo: %s", why.text);
	return 0;
}

/* ---- shared checks ---- */

static int check_rows(const mesos_v1_Resource *rows, size_t count, struct err *e)
{
	bool provided = false, own = count == 0;
	for (size_t i = 0; i < count; i++)
		*(rows[i].provider_id ? &provided : &own) = true;
	if (check_resources(rows, count, e) != 0)
		return err_wrap(e, "Invalid resources");
	if (provided && own)
		return err_set(e, E_INVALID, "Invalid resources: Some resources have a resource provider and some do not");
	return 0;
}

static const mesos_v1_Resource_ReservationInfo *last_reservation(const struct asked_operation *q, const mesos_v1_Resource *r, size_t *out_count)
{
	pb_size_t count;
	const mesos_v1_Resource_ReservationInfo *all =
		resource_set_reservations(q->arena, r, &count);
	*out_count = count;
	return count > 0 ? &all[count - 1] : NULL;
}

static int check_is_volume(const struct asked_operation *q, const mesos_v1_Resource *r, struct err *e)
{
	if (!r->disk)
		return err_set(e, E_INVALID, "Resource %s does not have DiskInfo", text(q, r));
	if (!r->disk->persistence)
		return err_set(e, E_INVALID, "'persistence' is not set in DiskInfo");
	if (!r->disk->volume)
		return err_set(e, E_INVALID, "Expecting 'volume' to be set for persistent volume");
	if (r->disk->volume->mode == mesos_v1_Volume_Mode_RO)
		return err_set(e, E_INVALID, "Read-only persistent volume not supported");
	return 0;
}

static int check_are_volumes(const struct asked_operation *q, const mesos_v1_Resource *rows, size_t count, struct err *e)
{
	int rc = check_rows(rows, count, e);
	for (size_t i = 0; i < count && rc == 0; i++)
		if (check_is_volume(q, &rows[i], e) != 0)
			rc = err_wrap(e, "Not a persistent volume");
	return rc;
}

/* Checks that any allocation role in the rows is the offer's role. */
static int check_allocation(const struct asked_operation *q, const mesos_v1_Resource *rows, size_t count, const char *what, struct err *e)
{
	for (size_t i = 0; q->f && i < count; i++) {
		const mesos_v1_Resource_AllocationInfo *a = rows[i].allocation_info;
		if (a && a->role && strcmp(a->role, q->role) != 0)
			return err_set(e, E_INVALID, "Invalid %s resources: The resources have multiple allocation roles ('%s' and '%s') but only "
				       "one allocation role is allowed", what, a->role, q->role);
	}
	return 0;
}

static bool has_role(const struct framework *f, const char *role)
{
	for (size_t i = 0; i < f->role_count; i++)
		if (strcmp(f->roles[i], role) == 0)
			return true;
	return false;
}

static const char *roles_text(const struct asked_operation *q)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; i < q->f->role_count; i++)
		buf_printf(&out, "%s%s", i > 0 ? ", " : "{ ", q->f->roles[i]);
	buf_puts(&out, q->f->role_count > 0 ? " }" : "{}");
	return arena_str(q->arena, buf_view(&out));
}

/* ---- RESERVE, UNRESERVE ---- */

static int check_source(const struct asked_operation *q, const mesos_v1_Offer_Operation_Reserve *op, struct err *e)
{
	const struct { const mesos_v1_Resource *rows; size_t count; const char *name; } sides[] = {
		{ op->source, op->source_count, "source" }, { op->resources, op->resources_count, "resources" },
	};
	struct resources sums[2] = { { 0 } };
	for (size_t i = 0; i < ARRAY_LEN(sides); i++) {
		size_t count, first_count;
		if (sides[i].count == 0)
			return err_set(e, E_INVALID, "Invalid %s: Resource cannot be empty", sides[i].name);
		const mesos_v1_Resource_ReservationInfo *first = last_reservation(q, &sides[i].rows[0], &first_count);
		for (size_t k = 1; k < sides[i].count; k++) {
			const mesos_v1_Resource_ReservationInfo *last = last_reservation(q, &sides[i].rows[k], &count);
			if (count != first_count || (last && !pb_equal(mesos_v1_Resource_ReservationInfo_fields, first, last)))
				return err_set(e, E_INVALID, "Invalid %s: Mixed reservations are not supported", sides[i].name);
		}
	}
	int rc = resources_from_v1(&sums[0], op->source, op->source_count, e);
	if (rc == 0)
		rc = resources_from_v1(&sums[1], op->resources, op->resources_count, e);
	if (rc == 0 && !(resources_contains(&sums[0], &sums[1]) && resources_contains(&sums[1], &sums[0])))
		rc = err_set(e, E_INVALID, "Source and target resources should refer to identical resource quantities");
	resources_fini(&sums[0]);
	resources_fini(&sums[1]);
	return rc;
}

static int check_reserved_for(const struct asked_operation *q, const mesos_v1_Resource *r, const char *role, struct err *e)
{
	if (!q->f && r->allocation_info)
		return err_set(e, E_INVALID, "A reserve operation was attempted with an allocated resource, but the operator API only allows "
			       "reservations to be made to unallocated resources");
	if (q->f && strcmp(role, q->role) != 0)
		return err_set(e, E_INVALID, "A reserve operation was attempted for a resource with role '%s', but the resource was allocated to "
			       "role '%s'", role, q->role);
	if (q->f && !has_role(q->f, role))
		return err_set(e, E_INVALID, "A reserve operation was attempted for a resource with role '%s', but the framework can only reserve "
			       "resources with roles '%s'", role, roles_text(q));
	return 0;
}

static int check_reserve(const struct asked_operation *q, const mesos_v1_Offer_Operation_Reserve *op, struct err *e)
{
	const char *principal = q->principal;
	int rc = check_rows(op->resources, op->resources_count, e);
	if (rc == 0 && op->source_count > 0 && (rc = check_resources(op->source, op->source_count, e)) != 0)
		return err_wrap(e, "Invalid source");
	if (rc == 0 && op->source_count > 0)
		rc = check_source(q, op, e);
	for (size_t i = 0; i < op->resources_count && rc == 0; i++) {
		const mesos_v1_Resource *r = &op->resources[i];
		size_t count;
		const mesos_v1_Resource_ReservationInfo *last = last_reservation(q, r, &count);
		if (!last || last->type != DYNAMIC)
			return err_set(e, E_INVALID, "Resource %s is not dynamically reserved", text(q, r));
		if (r->revocable)
			return err_set(e, E_INVALID, "Invalid resources: Invalid ReservationInfo: Dynamically reserved resource %s cannot be created "
				       "from revocable resources", text(q, r));
		if (principal && !last->principal)
			return err_set(e, E_INVALID, "A reserve operation was attempted by principal '%s', but there is a reserved resource in the "
				       "request with no principal set", principal);
		if (principal && strcmp(principal, last->principal) != 0)
			return err_set(e, E_INVALID, "A reserve operation was attempted by authenticated principal '%s', which does not match a "
				       "reserved resource in the request with principal '%s'", principal, last->principal);
		rc = check_reserved_for(q, r, last->role, e);
	}
	return rc != 0 ? rc : check_allocation(q, op->resources, op->resources_count, "reservation", e);
}

static int check_unreserve(const struct asked_operation *q, const mesos_v1_Offer_Operation_Unreserve *op, struct err *e)
{
	int rc = check_rows(op->resources, op->resources_count, e);
	for (size_t i = 0; i < op->resources_count && rc == 0; i++) {
		const mesos_v1_Resource *r = &op->resources[i];
		size_t count;
		const mesos_v1_Resource_ReservationInfo *last = last_reservation(q, r, &count);
		if (!last || last->type != DYNAMIC)
			return err_set(e, E_INVALID, "Resource %s is not dynamically reserved", text(q, r));
		if (r->disk && r->disk->persistence)
			return err_set(e, E_INVALID, "A dynamically reserved persistent volume %s cannot be unreserved directly. Please destroy the "
				       "persistent volume first then unreserve the resource", text(q, r));
	}
	return rc;
}

/* ---- volumes ---- */

static bool same_volume(const struct resource_entry *p, const char *role, const char *id)
{
	return p->kind && p->kind->volume && strcmp(p->kind->volume, id) == 0 && strcmp(p->role, role) == 0;
}

/* Volume IDs must be unique per role and agent, because they name directories. */
static int check_unique(const struct asked_operation *q, const mesos_v1_Resource *rows, size_t count, struct err *e)
{
	const struct resource_set *total = allocator_agent_total(q->m->alloc, q->agent->slot);
	for (size_t i = 0; i < count; i++) {
		size_t n;
		const char *id = rows[i].disk->persistence->id, *role = last_reservation(q, &rows[i], &n)->role;
		for (size_t k = 0; k < total->count; k++)
			if (same_volume(&total->v[k], role, id))
				return err_set(e, E_INVALID, "Persistence ID '%s' is not unique", id);
		for (size_t k = 0; k < i; k++)
			if (strcmp(rows[k].disk->persistence->id, id) == 0 && strcmp(last_reservation(q, &rows[k], &n)->role, role) == 0)
				return err_set(e, E_INVALID, "Persistence ID '%s' is not unique", id);
	}
	return 0;
}

static int check_create(const struct asked_operation *q, const mesos_v1_Offer_Operation_Create *op, struct err *e)
{
	const char *principal = q->principal;
	int rc = check_are_volumes(q, op->volumes, op->volumes_count, e);
	if (rc == 0)
		rc = check_unique(q, op->volumes, op->volumes_count, e);
	for (size_t i = 0; i < op->volumes_count && rc == 0; i++) {
		const mesos_v1_Resource *r = &op->volumes[i];
		const char *by = r->disk->persistence->principal;
		if (q->f && r->shared && !framework_can(q->f, mesos_v1_FrameworkInfo_Capability_Type_SHARED_RESOURCES))
			return err_set(e, E_INVALID, "Create volume operation for '%s' has been attempted by framework '%s' with no SHARED_RESOURCES "
				       "capability", text(q, r), q->f->id);
		if (principal && !by)
			return err_set(e, E_INVALID, "Create volume operation attempted by principal '%s', but there is a volume in the operation "
				       "with no principal set in 'disk.persistence'", principal);
		if (principal && strcmp(principal, by) != 0)
			return err_set(e, E_INVALID, "Create volume operation attempted by authenticated principal '%s', which does not match a "
				       "volume in the operation with principal '%s' set in 'disk.persistence'", principal, by);
	}
	return rc != 0 ? rc : check_allocation(q, op->volumes, op->volumes_count, "volume", e);
}

static int check_destroy(const struct asked_operation *q, const mesos_v1_Offer_Operation_Destroy *op, struct err *e)
{
	struct resource_set used = { 0 };
	int rc = check_are_volumes(q, op->volumes, op->volumes_count, e);
	agents_used(q->agent, &used);
	for (size_t i = 0; i < op->volumes_count && rc == 0; i++) {
		struct resource_set volume = { 0 };
		rc = resource_set_from_v1(&volume, &op->volumes[i], 1, e);
		if (rc == 0 && !resource_set_contains(allocator_agent_total(q->m->alloc, q->agent->slot), &volume))
			rc = err_set(e, E_INVALID, "Persistent volumes not found");
		if (rc == 0 && resource_set_contains(&used, &volume))
			rc = err_set(e, E_INVALID, "Persistent volumes in use");
		resource_set_fini(&volume);
	}
	resource_set_fini(&used);
	return rc;
}

/* Whether the volume's underlying disk and the addition merge into one resource. */
static bool adds_up(const mesos_v1_Resource *volume, const mesos_v1_Resource *addition)
{
	const mesos_v1_Offer_Operation_Destroy destroy = { 1, (mesos_v1_Resource *)volume };
	const mesos_v1_Offer_Operation op = { .has_type = true, .type = mesos_v1_Offer_Operation_Type_DESTROY,
					      .destroy = (mesos_v1_Offer_Operation_Destroy *)&destroy };
	struct conversion c;
	struct resource_set more = { 0 };
	struct err e;
	if (strcmp(volume->name, addition->name) != 0 || conversion_of(&c, &op, &e) != 0)
		return false;
	bool one = resource_set_from_v1(&more, addition, 1, &e) == 0 &&
		!(more.v[0].kind && more.v[0].kind->whole);
	resource_set_add(&more, &c.to);
	one = one && more.count == 1;
	resource_set_fini(&more);
	conversion_fini(&c);
	return one;
}

static int check_grow(const struct asked_operation *q, const mesos_v1_Offer_Operation_GrowVolume *op, struct err *e)
{
	if (check_format(op->volume, e) != 0)
		return err_wrap(e, "Invalid resource in the 'GrowVolume.volume' field");
	if (check_format(op->addition, e) != 0)
		return err_wrap(e, "Invalid resource in the 'GrowVolume.addition' field");
	if (!op->addition->scalar || op->addition->scalar->value <= 0)
		return err_set(e, E_INVALID, "The size of 'GrowVolume.addition' field must be greater than zero");
	if (op->volume->provider_id)
		return err_set(e, E_INVALID, "Growing a volume from a resource provider is not supported");
	if (check_is_volume(q, op->volume, e) != 0)
		return err_wrap(e, "Invalid persistent volume in the 'GrowVolume.volume' field");
	if (op->volume->shared)
		return err_set(e, E_INVALID, "Growing a shared persistent volume is not supported");
	if (!adds_up(op->volume, op->addition))
		return err_set(e, E_INVALID, "Incompatible resources in the 'GrowVolume.volume' and 'GrowVolume.addition' fields");
	return 0;
}

static int check_shrink(const struct asked_operation *q, const mesos_v1_Offer_Operation_ShrinkVolume *op, struct err *e)
{
	const mesos_v1_Resource *v = op->volume;
	if (check_format(v, e) != 0)
		return err_wrap(e, "Invalid resource in the 'ShrinkVolume.volume' field");
	if (!(op->subtract->value > 0))
		return err_set(e, E_INVALID, "Value of 'ShrinkVolume.subtract' must be greater than zero");
	if (!v->scalar || v->scalar->value <= op->subtract->value)
		return err_set(e, E_INVALID, "Value of 'ShrinkVolume.subtract' must be smaller than the size of 'ShrinkVolume.volume'");
	if (v->provider_id)
		return err_set(e, E_INVALID, "Shrinking a volume from a resource provider is not supported");
	if (v->disk && v->disk->source && v->disk->source->type == MOUNT)
		return err_set(e, E_INVALID, "Shrinking a volume on a MOUNT disk is not supported");
	if (check_is_volume(q, v, e) != 0)
		return err_wrap(e, "Invalid persistent volume in the 'ShrinkVolume.volume' field");
	if (v->shared)
		return err_set(e, E_INVALID, "Shrinking a shared persistent volume is not supported");
	return 0;
}

/* Always fails: storage resource providers are not supported. */
static int check_managed(const mesos_v1_Resource *source, struct err *e)
{
	if (check_resources(source, 1, e) != 0)
		return err_wrap(e, "Invalid resource");
	return source->provider_id ? err_set(e, E_INVALID, "Resource provider %s is unknown", source->provider_id->value)
				   : err_set(e, E_INVALID, "'source' is not managed by a resource provider");
}

/* ---- dispatch ---- */

static int missing(const char *article, const char *type, const char *field, struct err *e)
{
	return err_set(e, E_INVALID, "%s %s offer operation must have the Offer.Operation.%s field set.", article, type, field);
}

static int check(const struct asked_operation *q, const mesos_v1_Offer_Operation *op, struct err *e)
{
	switch (op->type) {
	case mesos_v1_Offer_Operation_Type_RESERVE:
		return op->reserve ? check_reserve(q, op->reserve, e) : missing("A", "RESERVE", "reserve", e);
	case mesos_v1_Offer_Operation_Type_UNRESERVE:
		return op->unreserve ? check_unreserve(q, op->unreserve, e) : missing("An", "UNRESERVE", "unreserve", e);
	case mesos_v1_Offer_Operation_Type_CREATE:
		return op->create ? check_create(q, op->create, e) : missing("A", "CREATE", "create", e);
	case mesos_v1_Offer_Operation_Type_DESTROY:
		return op->destroy ? check_destroy(q, op->destroy, e) : missing("A", "DESTROY", "destroy", e);
	case mesos_v1_Offer_Operation_Type_GROW_VOLUME:
		return op->grow_volume ? check_grow(q, op->grow_volume, e) : missing("A", "GROW_VOLUME", "grow_volume", e);
	case mesos_v1_Offer_Operation_Type_SHRINK_VOLUME:
		return op->shrink_volume ? check_shrink(q, op->shrink_volume, e) : missing("A", "SHRINK_VOLUME", "shrink_volume", e);
	case mesos_v1_Offer_Operation_Type_CREATE_DISK:
		return op->create_disk ? check_managed(op->create_disk->source, e) : missing("A", "CREATE_DISK", "create_disk", e);
	case mesos_v1_Offer_Operation_Type_DESTROY_DISK:
		return op->destroy_disk ? check_managed(op->destroy_disk->source, e) : missing("A", "DESTROY_DISK", "destroy_disk", e);
	default:
		return err_set(e, E_INVALID, "Unknown operation");
	}
}

int operations_valid(const struct model *m, const struct framework *f, const char *principal, const struct agent *a, const char *role,
		     const mesos_v1_Offer_Operation *op, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const struct asked_operation q = { m, f, a, principal, role, &arena };
	return check(&q, op, e);
}
