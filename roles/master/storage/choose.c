/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the agent for volumes: one on which their users fit, with the most free disk space. */
#include "roles/master/marathon/volumes.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/storage/storage_int.h"
#include "roles/mesos/supplies.h"

/* Free space changes all the time. Less than this part more must not overturn a plan's choice. */
#define NOTABLE_PART 16

struct agent_choice {
	struct storage *storage;
	const volume_Call *call;
	const char *best; /* NULL: none yet */
	bool best_fits;
	int64_t best_bytes;
	struct err refusal; /* of the last agent that was not suitable */
};

/* Docker volumes of different apps may have one name. */
static int check_names(const volume_Call *call, const mesos_v1_AgentInfo *info,
		       const struct agent_volumes *has, struct err *e)
{
	for (size_t i = 0; i < call->volumes_count; i++) {
		const volume_Volume *v = &call->volumes[i];
		if (v->kind == volume_Volume_Kind_DOCKER &&
		    !cstr_eq(v->agent_id, info->id->value) && map_find_c(&has->by_dir, v->dir))
			return err_set(e, E_CONFLICT,
				       "%s has another Docker volume with the name of %s, which "
				       "`dcos volume remove` clears",
				       info->hostname, v->name);
	}
	return 0;
}

static int check_usable(const struct agent_choice *c, const mesos_v1_AgentInfo *info,
			const struct agent_volumes *has, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *host, *trouble = mesos_agent_trouble(c->storage->master->mesos, info->id->value,
							 &a, &host);
	if (trouble)
		return err_set(e, E_CONFLICT, "%s %s", host, trouble);
	if (!has)
		return err_set(e, E_CONFLICT, "%s has not reported its volumes yet", host);
	return check_names(c->call, info, has, e);
}

static int check_disks(const struct agent_choice *c, const mesos_v1_AgentInfo *info, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct mesos *ms = c->storage->master->mesos;
	for (size_t i = 0; i < c->call->volumes_count; i++) {
		const volume_Volume *v = &c->call->volumes[i];
		const mesos_v1_Resource *now =
			v->own_disk ? mesos_volumes_find(ms, v->agent_id, v->dir, &a) : NULL;
		if (now && !mesos_volumes_like_disk(ms, info->id->value, now, &a))
			return err_set(e, E_CONFLICT,
				       "%s has no room on a disk of type path with the same root "
				       "(disks of type mount do not move)",
				       info->hostname);
	}
	return 0;
}

/* Only unreserved resources count, unless the user has named the agent and nothing is reserved. */
static int check_fit(const struct agent_choice *c, const mesos_v1_AgentInfo *info,
		     const struct resources *free_, struct err *e)
{
	struct master *m = c->storage->master;
	struct resources spare;
	int64_t own_milli = 0; /* of volumes that no app's definition counts */
	(void)mesos_agent_spare(m->mesos, info->id->value, &spare);
	for (const volume_Volume *v = c->call->volumes;
	     v < c->call->volumes + c->call->volumes_count; v++)
		if (v->kind == volume_Volume_Kind_NAMED ||
		    (v->state == volume_Volume_State_NEW && v->users_count == 0))
			own_milli += v->size_mb * 1000;
	bool is_public =
		spare.disk_milli == 0 && c->call->volumes[0].kind != volume_Volume_Kind_APP;
	spare.disk_milli -= own_milli;
	int rc = spare.disk_milli < 0 || (is_public && !c->call->agent_id)
			 ? err_set(e, E_CONFLICT, "%s has too little unreserved disk space",
				   info->hostname)
			 : marathon_volumes_fit(m->marathon, c->call->volumes,
						c->call->volumes_count, info,
						is_public ? free_ : &spare, e);
	resources_fini(&spare);
	return rc;
}

static bool consider(void *arg, const mesos_v1_AgentInfo *info,
		     const struct resources *total UNUSED, const struct resources *free_)
{
	struct agent_choice *c = arg;
	const volume_Call *call = c->call;
	const char *id = info->id->value;
	const struct agent_volumes *has = volume_index_report(&c->storage->index, id);
	bool wanted = call->agent_id ? cstr_eq(id, call->agent_id)
				     : !cstr_eq(id, call->volumes[0].agent_id);
	if (!wanted || check_usable(c, info, has, &c->refusal) != 0)
		return true;
	bool fits = check_disks(c, info, &c->refusal) == 0 &&
		    check_fit(c, info, free_, &c->refusal) == 0;
	const int64_t room = supply_find_used_up(&has->report, NULL) ? 0 : has->report.free_bytes;
	bool is_roomier = room - c->best_bytes > c->best_bytes / NOTABLE_PART;
	bool better = !c->best || (fits != c->best_fits ? fits : is_roomier);
	if (better && (fits || call->any)) {
		c->best = id;
		c->best_fits = fits;
		c->best_bytes = room;
	}
	return true;
}

int choose_agent(struct storage *s, const volume_Call *call, const char **out_id, struct err *e)
{
	struct agent_choice c = { .storage = s,
				  .call = call,
				  .refusal.text = "there is no other server" };
	mesos_each_agent(s->master->mesos, consider, &c);
	if (!c.best)
		return err_set(e, E_CONFLICT, "cannot place %s: %s; make room or add a server",
			       call->volumes[0].name, c.refusal.text);
	*out_id = c.best;
	return 0;
}
