/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/saving.h"

#include "net/base/array.h"
#include "roles/data/proofs.h"
#include "roles/master/storage/job/give_way.h"
#include "roles/master/storage/job/places.h"
#include "roles/master/storage/job/postgres.h"
#include "roles/master/storage/job/store_rules.h"

bool saving_is_base_only(const struct saving *s)
{
	return s->job->operation->volume != NULL;
}

bool saving_is_first(const struct saving *s)
{
	return s->job->operation->sources_count > 0;
}

bool saving_is_partial(const struct saving *s)
{
	return saving_is_base_only(s) || saving_is_first(s);
}

bool saving_has_project(const struct saving *s, const char *project)
{
	const volume_Operation *o = s->job->operation;
	for (size_t i = 0; i < o->sources_count; i++)
		if (cstr_eq(o->sources[i], project))
			return true;
	return !saving_is_partial(s);
}

static bool is_of_its_projects(const struct saving *s, const volume_Volume *v)
{
	for (char **project = select_projects(s->job->arena, v); *project; project++)
		if (saving_has_project(s, *project))
			return true;
	return false;
}

bool saving_is_wanted(const struct saving *s, const volume_Volume *v)
{
	if (cstr_starts(v->name, PROOFS_GROUP "/") ||
	    (saving_is_first(s) && !is_of_its_projects(s, v)))
		return false;
	for (size_t i = 0; i < s->job->operation->spared_count; i++)
		if (cstr_eq(v->id, s->job->operation->spared[i]))
			return false;
	return select_is_live(v) && !v->standby_of &&
	       (!saving_is_base_only(s) || cstr_eq(v->id, s->job->operation->volume));
}

bool saving_is_ahead_of_clock(const struct saving *s)
{
	return strcmp(s->backup.id, store_rules_id_at(s->job->arena, s->backup.unix_us + MINUTE)) >
	       0;
}

static void find_owners(struct saving *s, size_t count)
{
	s->earlier_owners = arena_array(s->job->arena, char *, count + 1);
	for (size_t i = 0; i < count; i++) {
		volume_Backup b;
		if (shelf_read(&s->shelf, s->earlier[i], &b) == 0)
			s->earlier_owners[i] = b.project;
	}
}

/* A copier gets only the newest few hundred, which could all be hourly ones of other projects. */
char **saving_list_earlier(struct saving *s, const volume_Volume *v)
{
	struct arena *a = s->job->arena;
	size_t count = 0;
	while (s->earlier && s->earlier[count])
		count++;
	if (count <= SHELF_EARLIER_MAX)
		return s->earlier;
	if (!s->earlier_owners)
		find_owners(s, count);
	char **ids = arena_array(a, char *, count + 1), **next = ids;
	char **projects = select_projects(a, v);
	for (size_t i = 0; i < count; i++)
		if (!s->earlier_owners[i] || volume_projects_have(projects, s->earlier_owners[i]))
			*next++ = s->earlier[i];
	return ids;
}

/* ---- retention ---- */

static const char *kind_of(const volume_Backup *b)
{
	if (b->base_only && !b->project)
		return b->is_first ? "first" : "base";
	if (b->lacking_count > 0)
		return "incomplete";
	return b->scheduled ? "scheduled" : "manual";
}

/* A backup replaces only older ones of its own series. */
static const char *series_of(struct arena *a, const volume_Backup *b)
{
	return b->project ? arena_printf(a, "%s:%s", kind_of(b), b->project) : kind_of(b);
}

uint32_t saving_count_to_keep(const struct saving *s)
{
	return schedule_may_delete(&s->shelf) ? s->shelf.schedule.keep : 0;
}

/* A project's schedule has its own number. */
static uint32_t count_in_series(const struct saving *s)
{
	const volume_Operation *o = s->job->operation;
	const uint32_t keep = saving_count_to_keep(s);
	return keep > 0 && o->project && o->keep > 0 ? o->keep : keep;
}

/* Removes from `wanted` the volumes that a backup holds. Returns whether there were any. */
static bool cross_off(struct volume_list *wanted, const volume_Backup *b)
{
	size_t before = wanted->count;
	for (const volume_Volume *v = b->volumes; v && v < b->volumes + b->volumes_count; v++)
		for (size_t i = wanted->count; i-- > 0;)
			if (cstr_eq(wanted->rows[i].id, v->id))
				wanted->rows[i] = wanted->rows[--wanted->count];
	return wanted->count < before;
}

/* The base backups of all protected volumes are one series, and so are all first backups. */
static struct volume_list list_unsaved(const struct saving *s)
{
	struct volume_list out = { 0 };
	volume_each(&s->job->all, v)
		if (saving_is_partial(s)
			    ? select_is_live(v) && (saving_is_first(s) || select_is_database(v))
			    : saving_is_wanted(s, v))
			(void)select_add(s->job->arena, &out, v);
	(void)cross_off(&out, &s->backup);
	return out;
}

/* Like cross_off, but only base backups count. */
static bool cross_off_bases(struct volume_list *wanted, const volume_Backup *b)
{
	const size_t before = wanted->count;
	for (size_t i = wanted->count; i-- > 0;)
		if (pg_base_in(b, wanted->rows[i].id))
			wanted->rows[i] = wanted->rows[--wanted->count];
	return wanted->count < before;
}

static struct volume_list list_databases(const struct saving *s)
{
	struct volume_list out = { 0 };
	volume_each(&s->job->all, v)
		if (select_is_live(v) && select_is_database(v))
			(void)select_add(s->job->arena, &out, v);
	return out;
}

static struct volume_list list_without_base(const struct saving *s)
{
	struct volume_list out = list_databases(s);
	(void)cross_off_bases(&out, &s->backup);
	return out;
}

static void spare(struct saving *s, const char *id)
{
	ARRAY_GROW_IN(s->job->arena, s->spared, s->spared_count, s->spared_cap, 8);
	s->spared[s->spared_count++] = (char *)id;
}

static bool is_spared(const struct saving *s, const char *id)
{
	for (size_t i = 0; i < s->spared_count; i++)
		if (cstr_eq(s->spared[i], id))
			return true;
	return false;
}

static int spare_proved(struct saving *s)
{
	char **ids;
	if (give_way_list_proved(s->job, &ids) != 0)
		return s->job->err.code;
	for (; *ids; ids++)
		spare(s, *ids);
	return 0;
}

static int spare_bases_of_points(struct saving *s)
{
	volume_Backup *all = NULL;
	size_t count = 0;
	volume_each(&s->job->all, v) {
		if (v->points_us_count > 0 && !all && shelf_read_own(&s->shelf, &all, &count) != 0)
			return s->job->err.code;
		for (size_t i = 0; i < count; i++)
			if (store_rules_serves_point(all, i, v) && !is_spared(s, all[i].id))
				spare(s, all[i].id);
	}
	return 0;
}

/* Such a backup leaves the store only once it is verified off site; see give_way.h. */
static bool is_in_history(const struct saving *s, const volume_Backup *b)
{
	struct shelf far;
	return s->shelf.far && s->shelf.schedule.history && b->scheduled && !b->project &&
	       shelf_open_far(&s->shelf, &far) == 0 && off_site_snapshot(far.off_site, b->id);
}

/*
 * The newest backup of each volume that could not be saved stays, however old it is. So does the
 * newest base backup of each database, without which its log is useless, and those from which
 * the log's window begins and a restore point is reached.
 */
int saving_prune(struct saving *s)
{
	struct volume_job *j = s->job;
	const char *yesterday = store_rules_id_at(j->arena, s->backup.unix_us - DAY);
	struct volume_list unsaved = list_unsaved(s), without_base = list_without_base(s);
	struct volume_list without_first_base = list_databases(s);
	const int64_t floor_us = pg_log_floor_us(&s->shelf, &s->backup);
	uint32_t kept = s->written;
	char **ids;
	const uint32_t keep = count_in_series(s);
	const char *series = series_of(j->arena, &s->backup);
	const bool is_complete =
		s->written && !saving_is_partial(s) && s->backup.lacking_count == 0;
	s->spared_count = 0;
	s->may_thin = keep > 0;
	if (keep == 0)
		return 0;
	if (places_add_unsaved(&s->shelf, s->places, &s->saved, &unsaved) != 0 ||
	    spare_proved(s) != 0 || spare_bases_of_points(s) != 0 ||
	    shelf_list(&s->shelf, &ids) != 0)
		return j->err.code;
	for (; *ids; ids++) {
		volume_Backup old;
		if (strcmp(*ids, s->backup.id) >= 0)
			continue;
		int rc = shelf_read(&s->shelf, *ids, &old);
		bool is_ours = rc == 0 && cstr_eq(old.cluster_id, j->cluster_id);
		bool alike = is_ours && cstr_eq(series_of(j->arena, &old), series);
		bool abandoned = rc == E_NOTFOUND && strcmp(*ids, yesterday) < 0;
		const bool is_replaced = is_ours && old.is_first && !old.project && is_complete;
		bool needed = (alike || is_replaced) && cross_off(&unsaved, &old);
		needed |= is_ours && cross_off_bases(&without_base, &old);
		needed |= is_ours && old.unix_us <= floor_us &&
			  cross_off_bases(&without_first_base, &old);
		if (needed)
			spare(s, *ids);
		const bool is_surplus = is_replaced || (alike && ++kept > keep);
		if (!abandoned &&
		    (!is_surplus || is_spared(s, *ids) || old.off_site || is_in_history(s, &old)))
			continue;
		if (shelf_delete(&s->shelf, *ids) != 0)
			return j->err.code;
		leader_warn(j, (volume_Warning){ .kind = "deleted", .subject = (char *)*ids },
			    "Deleted the old backup %s", *ids);
		s->has_enough |= alike && !old.base_only && old.lacking_count == 0;
	}
	return 0;
}

int saving_upload(struct saving *s)
{
	struct volume_job *j = s->job;
	volume_Ask ask = { .path = shelf_path(&s->shelf, s->backup.id, NULL),
			   .spared = s->spared,
			   .spared_count = s->spared_count,
			   .is_ahead = saving_is_ahead_of_clock(s) };
	if (!s->shelf.far)
		return 0;
	const uint32_t keep = s->may_thin && (saving_is_first(s) || list_unsaved(s).count == 0)
				      ? count_in_series(s)
				      : 0;
	const char *series = series_of(j->arena, &s->backup);
	if (j->operation->project) /* which may be hourly, so it leaves the pruning to the night */
		ask.store = s->shelf.dir;
	/* An older agent knows only `keep`, by which it would delete the history. */
	if (keep > 0 && s->shelf.schedule.history && cstr_eq(series, "scheduled")) {
		ask.history = s->shelf.schedule.history;
		ask.keep_recent = keep;
	} else {
		ask.keep = keep;
	}
	ask.tag = arena_printf(j->arena, "%s,%s%s", j->cluster_id, series,
			       s->backup.lacking_count == 0 && !saving_is_partial(s) ? ",complete"
										     : "");
	/* restic counts each set of tags by itself, so these displace no base backup. */
	if (!saving_is_partial(s) && list_without_base(s).count > 0)
		ask.tag = arena_printf(j->arena, "%s,no-base", ask.tag);
	s->off_site = off_site_upload(&s->shelf, &s->secrets, ask, &s->uploaded) == 0;
	return s->off_site
		       ? 0
		       : err_wrap(&j->err, "the backup %s was not copied off site", s->backup.id);
}
