/* SPDX-License-Identifier: Apache-2.0 */
/* See approve.h. Source: Mesos' src/master/authorization.cpp. */
#include "roles/master/mesos/model/approve.h"

#include "roles/mesos/secrets.h"
#include "roles/mesos/task.h"

/* The cluster's own frameworks must be able to subscribe and keep volumes, whatever ACLs say. */
static bool is_exempt(const struct subject *who) { return !who || who->kind == SUBJECT_BUILTIN; }

int approve_roles(const struct subject *who, const mesos_v1_FrameworkInfo *info, struct err *e)
{
	if (is_exempt(who))
		return 0;
	if (info->roles_count == 0)
		return access_approve(who, ACTION_REGISTER_FRAMEWORK, info->role ? info->role : "*", e);
	for (size_t i = 0; i < info->roles_count; i++)
		if (access_approve(who, ACTION_REGISTER_FRAMEWORK, info->roles[i], e) != 0)
			return e->code;
	return 0;
}

/* ---- tasks ---- */

struct user_check {
	const struct subject *who;
	struct err *err;
};

static bool approves_user(void *arg, const char *user)
{
	const struct user_check *c = arg;
	return access_approve(c->who, ACTION_RUN_TASK, user, c->err) == 0;
}

struct secrets_check {
	const struct subject *who;
	const char *space;           /* the app that the task claims to belong to */
	struct arena *arena;
	struct err err;
};

static const char *absolute(struct arena *a, const char *path)
{
	return arena_printf(a, "/%s", path + strspn(path, "/"));
}

static void check_secret(void *arg, mesos_v1_Secret *s)
{
	struct secrets_check *c = arg;
	if (!s->reference || c->err.code != 0)
		return;
	if (cstr_starts(s->reference->name, SECRET_IDENTITY))
		(void)access_approve(c->who, ACTION_RUN_APP, c->space, &c->err);
	else
		(void)access_approve(c->who, ACTION_USE_SECRET,
				     absolute(c->arena, s->reference->name), &c->err);
}

/* The keys of all sites belong to no app. */
static void check_edge_secret(void *arg, mesos_v1_Secret *s)
{
	if (s->reference && cstr_eq(s->reference->name, SECRET_EDGE))
		check_secret(arg, s);
}

/*
 * A scheduler chooses the labels and the id that make a task part of an app. To get that app's
 * secrets, it needs the permission for the app or for each secret.
 */
static int approve_app(const struct subject *who, const mesos_v1_FrameworkInfo *framework,
		       mesos_v1_TaskInfo *task, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *app = permission_app_of_task(&a, str_of(task->task_id->value));
	struct secrets_check c = { who, secrets_app(&a, framework, task), &a, { 0 } };
	if (app && access_approve(who, ACTION_RUN_APP, app, e) != 0)
		return e->code;
	bool owns_app = access_approves(who, ACTION_RUN_APP, c.space);
	secrets_each(mesos_v1_TaskInfo_fields, task, owns_app ? check_edge_secret : check_secret, &c);
	*e = c.err;
	return e->code;
}

/* Tasks without DCOS_SPACE belong to the app that their framework's name denotes, also while they run. */
int approve_change(const struct subject *who, const mesos_v1_FrameworkInfo *old,
		   const mesos_v1_FrameworkInfo *info, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!is_exempt(who) && !cstr_eq(old->name, info->name) &&
	    access_approve(who, ACTION_RUN_APP, absolute(&a, info->name), e) != 0)
		return e->code;
	return approve_roles(who, info, e);
}

int approve_task(const struct subject *who, const mesos_v1_FrameworkInfo *framework,
		 const mesos_v1_TaskInfo *task, const mesos_v1_ExecutorInfo *executor, struct err *e)
{
	if (!who || !access_restricts(who))
		return 0;
	mesos_v1_TaskInfo whole = *task;
	whole.executor = (mesos_v1_ExecutorInfo *)executor;
	if (task_refused_user(framework, &whole, approves_user, &(struct user_check){ who, e }))
		return e->code;
	return approve_app(who, framework, &whole, e);
}

/* ---- reservations and volumes, in the formats from before and after Mesos 1.4 ---- */

static const mesos_v1_Resource_ReservationInfo *last_reservation(const mesos_v1_Resource *r)
{
	return r->reservations_count > 0 ? &r->reservations[r->reservations_count - 1] : r->reservation;
}

static const char *object_of(enum mesos_action action, const mesos_v1_Resource *r)
{
	const mesos_v1_Resource_ReservationInfo *last = last_reservation(r);
	if (action == ACTION_UNRESERVE)
		return last ? last->principal : NULL;
	if (action == ACTION_DESTROY_VOLUME)
		return r->disk && r->disk->persistence ? r->disk->persistence->principal : NULL;
	const char *role = r->reservations_count > 0 ? last->role : r->role;
	return role ? role : "*";
}

/* Checks each resource, skipping consecutive ones with the same object. */
static int approve_each(const struct subject *who, enum mesos_action action,
			const mesos_v1_Resource *rows, size_t count, struct err *e)
{
	for (size_t i = 0; rows && i < count; i++) {
		const char *object = object_of(action, &rows[i]);
		if (i > 0 && object && cstr_eq(object, object_of(action, &rows[i - 1])))
			continue;
		if (access_approve(who, action, object, e) != 0)
			return e->code;
	}
	return 0;
}

/* Moving a reservation to another role removes all reservations of its source. */
static int approve_reserve(const struct subject *who, const mesos_v1_Offer_Operation_Reserve *op,
			   struct err *e)
{
	for (size_t i = 0; i < op->source_count; i++) {
		mesos_v1_Resource rest = op->source[i];
		if (rest.reservation && approve_each(who, ACTION_UNRESERVE, &rest, 1, e) != 0)
			return e->code;
		for (; rest.reservations_count > 0; rest.reservations_count--)
			if (last_reservation(&rest)->type != mesos_v1_Resource_ReservationInfo_Type_STATIC &&
			    approve_each(who, ACTION_UNRESERVE, &rest, 1, e) != 0)
				return e->code;
	}
	return approve_each(who, ACTION_RESERVE, op->resources, op->resources_count, e);
}

/*
 * A request finds a volume whichever principal it names, and what it names is stored. So naming
 * another than the volume's own needs the right to destroy that volume. moves: the rows have a new role.
 */
static int approve_owners(const struct subject *who, const struct resource_set *total,
			  const mesos_v1_Resource *rows, size_t count, bool moves, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (const mesos_v1_Resource *r = rows; r && r < rows + count; r++)
		for (size_t i = 0, n; r->disk && r->disk->persistence && i < total->count; i++) {
			struct resource_entry *known = &total->v[i];
			if (!known->kind || !cstr_eq(known->kind->volume, r->disk->persistence->id) ||
			    (!moves && !cstr_eq(known->role, object_of(ACTION_RESERVE, r))))
				continue;
			const mesos_v1_Resource *own = resource_set_to_v1(&a, &(struct resource_set){ known, 1 }, NULL, true, &n);
			const char *owner = n > 0 ? object_of(ACTION_DESTROY_VOLUME, own) : NULL;
			if (!cstr_eq(owner, r->disk->persistence->principal) &&
			    access_approve(who, ACTION_DESTROY_VOLUME, owner, e) != 0)
				return e->code;
		}
	return 0;
}

int approve_operation(const struct subject *who, const struct resource_set *total,
		      const mesos_v1_Offer_Operation *op, struct err *e)
{
	int rc = 0;
	if (is_exempt(who) || !access_restricts(who))
		return 0;
	if (op->reserve)
		rc = approve_owners(who, total, op->reserve->resources, op->reserve->resources_count, true, e);
	if (rc == 0 && op->destroy)
		rc = approve_owners(who, total, op->destroy->volumes, op->destroy->volumes_count, false, e);
	if (rc == 0 && op->grow_volume)
		rc = approve_owners(who, total, op->grow_volume->volume, 1, false, e);
	if (rc == 0 && op->shrink_volume)
		rc = approve_owners(who, total, op->shrink_volume->volume, 1, false, e);
	if (rc == 0 && op->reserve)
		rc = approve_reserve(who, op->reserve, e);
	if (rc == 0 && op->unreserve)
		rc = approve_each(who, ACTION_UNRESERVE, op->unreserve->resources,
				  op->unreserve->resources_count, e);
	if (rc == 0 && op->create)
		rc = approve_each(who, ACTION_CREATE_VOLUME, op->create->volumes,
				  op->create->volumes_count, e);
	if (rc == 0 && op->destroy)
		rc = approve_each(who, ACTION_DESTROY_VOLUME, op->destroy->volumes,
				  op->destroy->volumes_count, e);
	if (rc == 0 && op->grow_volume)
		rc = approve_each(who, ACTION_RESIZE_VOLUME, op->grow_volume->volume, 1, e);
	if (rc == 0 && op->shrink_volume)
		rc = approve_each(who, ACTION_RESIZE_VOLUME, op->shrink_volume->volume, 1, e);
	return rc;
}
