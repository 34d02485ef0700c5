/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/loss_facts.h"

#include "roles/master/marathon/volumes.h"
#include "roles/master/storage/storage_int.h"
#include "roles/mesos/supplies.h"

/* The files that would move from one node to the node of their copies. */
struct takeover_fit {
	struct master *master;
	const char *agent_id;
	struct volume_list volumes;
	struct err misfit;
};

static bool check_fit(void *arg, const mesos_v1_AgentInfo *info,
		      const struct resources *total UNUSED, const struct resources *free_ UNUSED)
{
	struct takeover_fit *fit = arg;
	struct resources spare;
	if (!cstr_eq(info->id->value, fit->agent_id))
		return true;
	if (mesos_agent_spare(fit->master->mesos, fit->agent_id, &spare))
		(void)marathon_volumes_fit(fit->master->marathon, fit->volumes.rows,
					   fit->volumes.count, info, &spare, &fit->misfit);
	resources_fini(&spare);
	return false;
}

/* NULL for a database too, whose standby holds the room itself. */
static const char *copy_agent_of(const struct storage *s, const volume_Volume *v)
{
	const struct protected_volume *p = v->copy_id ? inventory_protected(s, v->copy_id) : NULL;
	return p && !cstr_eq(p->record->copy_agent, v->agent_id) ? p->record->copy_agent : NULL;
}

/* Groups that fail over by themselves compete for the room. */
static const char *misfit_of(struct storage *s, struct arena *a, const struct volume_list *all,
			     const volume_Volume *v)
{
	struct takeover_fit fit = { .master = s->master, .agent_id = copy_agent_of(s, v) };
	if (!fit.agent_id)
		return NULL;
	volume_each(all, other)
		if ((other->failover || cstr_eq(other->copy_id, v->copy_id)) &&
		    cstr_eq(other->agent_id, v->agent_id) &&
		    cstr_eq(copy_agent_of(s, other), fit.agent_id))
			(void)select_add(a, &fit.volumes, other);
	mesos_each_agent(s->master->mesos, check_fit, &fit);
	return fit.misfit.code != 0 ? arena_strdup(a, fit.misfit.text) : NULL;
}

/* A takeover writes files and starts processes, whatever room is reserved for it. */
static const char *shortage_at_copy(struct storage *s, struct arena *a,
				    const struct volume_list *all, const volume_Volume *v)
{
	const char *agent_id = copy_agent_of(s, v), *host, *ip;
	protect_Supply lacks;
	volume_each(all, other)
		if (select_is_live(other) && cstr_eq(other->standby_of, v->name))
			agent_id = other->agent_id;
	const struct agent_volumes *has =
		agent_id ? volume_index_report(&s->index, agent_id) : NULL;
	if (!has || !supply_find_used_up(&has->report, &lacks) ||
	    !mesos_agent_address(s->master->mesos, agent_id, &host, &ip))
		return NULL;
	return arena_printf(a, "%s has run out of %s", host, supply_name(lacks.kind));
}

/* A standby is recorded once it is whole, but a copy of files as soon as its node is chosen. */
static bool has_whole_copy(const struct storage *s, const volume_Volume *v)
{
	return map_find_c(&s->index.copied, select_key(v)) &&
	       (!v->copy_id || (v->replicas_count > 0 && v->replicas->as_of_us != 0));
}

static const char *store_node(struct storage *s, struct arena *a)
{
	const volume_Schedule *schedule = inventory_backups(s, a).schedule;
	const char *host, *ip;
	if (!schedule || !schedule->store)
		return NULL;
	if (schedule->store_agent_id &&
	    mesos_agent_address(s->master->mesos, schedule->store_agent_id, &host, &ip))
		return host;
	struct str store = str_of(schedule->store);
	return arena_str(a, str_cut(&store, ':'));
}

void loss_facts_of_storage(struct storage *s, struct arena *a, struct loss_facts *f)
{
	const struct volume_list all = inventory_list(s, a);
	f->store_node = store_node(s, a);
	f->volumes = arena_array(a, struct loss_volume, all.count + 1);
	volume_each(&all, v) {
		if (v->state != volume_Volume_State_READY || v->standby_of || v->follows)
			continue;
		const char *shortage = shortage_at_copy(s, a, &all, v);
		f->volumes[f->volume_count++] = (struct loss_volume){
			.node = v->node,
			.name = v->name,
			.has_backup = v->backup_us != 0 && !v->backup_beside,
			.has_copy = has_whole_copy(s, v),
			.is_database = v->protection == protect_Record_Method_POSTGRES,
			.is_leased = v->failover,
			.fails_over = volume_index_fails_over(&s->index, select_key(v)),
			.misfit = shortage ? shortage : misfit_of(s, a, &all, v),
		};
	}
}
