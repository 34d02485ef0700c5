/* SPDX-License-Identifier: Apache-2.0 */
/* Ends the second copies and the leases that agents report, and that no record wants any more. */
#include "roles/master/marathon/model.h"
#include "roles/master/storage/storage_int.h"

static bool wants_copy(struct storage *s, const char *id, const char *agent_id)
{
	const struct protected_volume *p = map_find_c(&s->protected, id);
	if (!p)
		return false;
	for (size_t i = 0; i < p->record->members_count; i++) {
		const volume_Volume v = select_member(&p->record->members[i]);
		if (cstr_eq(inventory_home(s, &v), agent_id))
			return true;
	}
	const volume_Volume standby = { .name = p->record->standby_volume };
	if (standby.name && cstr_eq(inventory_home(s, &standby), agent_id))
		return true;
	return p->record->successor || cstr_eq(p->record->copy_agent, agent_id);
}

static bool wants_lease(const struct storage *s, const char *dir)
{
	map_each(&s->protected, row) {
		const protect_Record *r = ((const struct protected_volume *)row->value)->record;
		for (size_t i = 0; r->failover && i < r->members_count; i++)
			if (cstr_eq(r->members[i].dir, dir))
				return true;
	}
	return false;
}

static void end_strays_of(struct storage *s, const char *agent_id, const volume_Report *has)
{
	/* After the masters were restored, an unknown copy may be the newest. */
	for (size_t i = 0; i < has->copy_ids_count && !s->index.has_gaps; i++)
		if (!wants_copy(s, has->copy_ids[i], agent_id))
			volume_index_tell(&s->index, agent_id,
					  &(volume_Ask){ .verb = volume_Ask_Verb_DROP,
							 .copy_id = has->copy_ids[i] });
	for (size_t i = 0; i < has->leases_count; i++)
		if (!wants_lease(s, has->leases[i]))
			volume_index_tell(&s->index, agent_id,
					  &(volume_Ask){ .verb = volume_Ask_Verb_RELEASE,
							 .dirs = &has->leases[i],
							 .dirs_count = 1 });
}

void strays_end(struct storage *s)
{
	if (!s->index.loaded || !s->master->marathon->loaded || !protection_refresh(s))
		return;
	map_each(&s->index.reports, row)
		end_strays_of(s, row->key, &((const struct agent_volumes *)row->value)->report);
}
