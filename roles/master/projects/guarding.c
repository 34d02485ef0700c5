/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/guarding.h"

#include "roles/master/marathon/groups.h"
#include "roles/master/projects/projects_int.h"
#include "roles/master/storage/summary.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/terminal/amounts.h"

/* A database may still be setting itself up, so the looks after a release go on for a while. */
static const int64_t look_after_s[] = { 30, 240, 1800, 24 * 3600LL };

static bool needs_copy(const volume_Volume *v, const char *project)
{
	return summary_is_of_project(v, project) && !v->subvolume;
}

const char *guarding_misfit(const struct master *m, const struct project_record *record)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct volume_list all = summary_volumes(m, &a);
	volume_each(&all, v) {
		const struct agent_volumes *node = volume_index_report(m->volumes, v->agent_id);
		int64_t bytes = 0;
		if (!needs_copy(v, record->id) || !node || node->report.hangs)
			continue;
		volume_each(&all, other)
			if (needs_copy(other, record->id) && cstr_eq(other->agent_id, v->agent_id))
				bytes += 2 * other->used_bytes;
		if (bytes > node->report.free_bytes)
			return arena_printf(record->arena,
					    "a copy needs up to %s, and %s has %s free",
					    amounts_bytes(&a, bytes), v->node,
					    amounts_bytes(&a, node->report.free_bytes));
	}
	return NULL;
}

static bool apply_one(const struct master *m, const struct dom *defaults,
		      struct project_record *record, enum safeguard_id id)
{
	struct dom *settings = record->settings;
	const char *name = safeguards[id].setting;
	const struct dom *before = dom_find(dom_find(settings, "guarded"), name);
	const bool holds =
		!dom_find(settings, "clone") && safeguards_hold(defaults, id, record->id);
	if (holds == (before != NULL) ||
	    (holds && id == GUARD_POINTS && guarding_misfit(m, record)))
		return false;
	struct dom *guarded = dom_open(settings, "guarded", DOM_MAP);
	if (holds) {
		dom_put_bool(guarded, name, dom_true(settings, name));
		dom_put_bool(settings, name, true);
	} else {
		dom_put_bool(settings, name, dom_true(settings, name) && dom_true(guarded, name));
		dom_remove(guarded, before);
	}
	return true;
}

bool guarding_apply(const struct master *m, const struct dom *defaults,
		    struct project_record *record)
{
	bool has_changed = false;
	for (enum safeguard_id id = 0; id < GUARD_COUNT; id++)
		if (safeguards[id].setting)
			has_changed |= apply_one(m, defaults, record, id);
	return has_changed;
}

struct project_record *guarding_preview(const struct master *m, struct arena *a,
					struct project_record *record)
{
	if (record->last > 0)
		return record;
	struct project_record *copy = arena_alloc(a, sizeof(*copy));
	*copy = *record;
	copy->arena = a;
	copy->settings = dom_json_read(a, dom_json_value(a, record->settings));
	(void)guarding_apply(m, safeguards_read(m, a, NULL), copy);
	return copy;
}

void guarding_note_choices(struct project_record *record, yyjson_val *switches)
{
	struct dom *guarded = dom_find(record->settings, "guarded");
	for (enum safeguard_id id = 0; id < GUARD_COUNT; id++) {
		const char *name = safeguards[id].setting;
		if (name && dom_find(guarded, name) && json_at(switches, name))
			dom_put_bool(guarded, name, json_bool(switches, name, false));
	}
}

int guarding_apply_all(struct master *m, const struct dom *defaults, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *ids = dom_new(&a, DOM_LIST);
	if (stored_list(m->projects, false, ids, e) != 0)
		return e->code;
	dom_each(ids, id) {
		struct project_slot *s;
		if (slot_open(m->projects, id->text, NULL, &s, &(struct err){ 0 }) != 0)
			continue; /* it is being removed, or was stored under other keys */
		struct dom *wal = dom_find(s->record->settings, "wal");
		dom_remove(wal, dom_find(wal, "release"));
		if (guarding_apply(m, defaults, s->record) || wal)
			slot_save(s);
	}
	return 0;
}

const struct project_record **guarding_projects(struct master *m, struct arena *a)
{
	struct dom *ids = dom_new(a, DOM_LIST);
	size_t count = 0;
	(void)stored_list(m->projects, false, ids, &(struct err){ 0 }); /* else there are none */
	const struct project_record **all =
		arena_array(a, const struct project_record *, ids->count + 1);
	dom_each(ids, id) {
		const struct project_record *record = projects_record(m->projects, id->text, a);
		size_t app_count = 0;
		(void)apps_within(m->marathon, a, id->text, &app_count);
		if (record && app_count > 0 && !dom_find(record->settings, "clone"))
			all[count++] = record;
	}
	return all;
}

/* ---- the saved WAL ---- */

static int64_t standing_number(const struct project_record *record)
{
	return project_record_number(project_record_standing(record));
}

bool guarding_wal_is_pending(const struct project_record *record)
{
	return dom_true(record->settings, "savesWal") &&
	       (int64_t)dom_number(record->settings, "wal.release", -1) != standing_number(record);
}

int64_t guarding_wal_due_s(const struct project_record *record)
{
	const size_t looks = (size_t)dom_number(record->settings, "wal.looks", 0);
	if (!dom_true(record->settings, "savesWal") || project_record_first_pending(record))
		return INT64_MAX;
	if (guarding_wal_is_pending(record))
		return 0;
	return (int64_t)dom_number(record->settings, "wal.checked", 0) +
	       look_after_s[MIN(looks, ARRAY_LEN(look_after_s) - 1)];
}

void guarding_note_wal(struct project_record *record, const struct dom *result, int64_t now_s)
{
	const double looks = guarding_wal_is_pending(record)
				     ? 0
				     : dom_number(record->settings, "wal.looks", 0) + 1;
	struct dom *done = dom_at(record->settings, "wal.done");
	struct dom *wal =
		dom_put(record->settings, "wal",
			dom_json_read(record->arena, dom_json_value(result->arena, result)));
	dom_remove(wal, dom_find(wal, "log"));
	if (done && !dom_find(wal, "done"))
		dom_put(wal, "done", dom_copy(done));
	dom_put_number(wal, "release", (double)standing_number(record));
	dom_put_number(wal, "checked", (double)now_s);
	dom_put_number(wal, "looks", looks);
}
