/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/store_rules.h"

#include "roles/mesos/disk_space.h"

#include <time.h>

#define ID_FORMAT "%Y%m%dT%H%M%SZ"

char *store_rules_id_at(struct arena *a, int64_t unix_us)
{
	char id[32];
	const time_t seconds = unix_us / SEC;
	struct tm utc;
	(void)strftime(id, sizeof(id), ID_FORMAT, gmtime_r(&seconds, &utc));
	return arena_strdup(a, id);
}

char *store_rules_next_id(struct arena *a, int64_t unix_us, const char *newest)
{
	char *now = store_rules_id_at(a, unix_us);
	struct tm utc = { 0 };
	if (!newest || strcmp(now, newest) > 0 || !strptime(newest, ID_FORMAT, &utc))
		return now;
	char *next = store_rules_id_at(a, (timegm(&utc) + 1) * SEC);
	return strcmp(next, newest) > 0 ? next : now; /* the year 10000 has no id */
}

static int first_to_go(const void *left, const void *right)
{
	const struct stored_copy *a = left, *b = right;
	return a->worth != b->worth ? (int)a->worth - (int)b->worth : strcmp(a->id, b->id);
}

size_t store_rules_give_way(struct stored_copy *copies, size_t count, enum shortage shortage)
{
	const enum copy_worth most = shortage == SHORTAGE_DIRE ? COPY_NEWEST : COPY_OFF_SITE;
	size_t going = 0;
	qsort(copies, count, sizeof(*copies), first_to_go);
	while (going < count && copies[going].worth <= most)
		going++;
	assert(going == 0 || copies[going - 1].worth != COPY_ONLY);
	return going;
}

/* ---- backups that are nowhere else ---- */

int64_t store_rules_floor(const struct store_disk *d)
{
	if (d->spares) /* files take more room than their sizes say */
		return disk_space_reserve(d->total_bytes) + d->coming_bytes / 16;
	return (d->keep_is_asked ? 1 : 2) * disk_space_low(d->total_bytes);
}

/* The fewest that leave `wanted` bytes free after the next backup; count + 1 if all do not. */
static size_t count_for(const struct store_disk *d, int64_t wanted, const int64_t *freed,
			size_t count)
{
	size_t going = 0;
	while (going <= count &&
	       d->free_bytes + (going > 0 ? freed[going - 1] : 0) - d->coming_bytes < wanted)
		going++;
	return going;
}

size_t store_rules_count_going(const struct store_disk *d, const int64_t *freed, size_t count)
{
	const size_t ample = count_for(d, store_rules_floor(d), freed, count);
	const size_t fitting = count_for(d, disk_space_reserve(d->total_bytes), freed, count);
	if (ample <= count)
		return ample;
	if (fitting > count && d->coming_bytes > 0)
		return 0;
	size_t going =
		count; /* the floor is out of reach, so the newer ones go only if that helps */
	const int64_t trifle_bytes = disk_space_low(d->total_bytes) / 10;
	while (going > 0 && freed[count - 1] - (going > 1 ? freed[going - 2] : 0) < trifle_bytes)
		going--;
	return fitting <= count ? MAX(going, fitting) : going;
}

static const volume_Volume *find_volume(const volume_Volume *rows, size_t count, const char *id)
{
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(rows[i].id, id))
			return &rows[i];
	return NULL;
}

static bool is_whole(const volume_Backup *b)
{
	return b->lacking_count == 0 && !b->base_only;
}

static bool has_successor(const volume_Backup *backups, size_t index, const volume_Volume *v)
{
	for (const volume_Backup *b = backups; b < backups + index; b++) {
		const volume_Volume *newer = find_volume(b->volumes, b->volumes_count, v->id);
		if (newer && (newer->log_us != 0 || v->log_us == 0))
			return true;
	}
	return false;
}

static bool has_base_before(const volume_Backup *b, const char *id, int64_t unix_us)
{
	const volume_Volume *base = find_volume(b->volumes, b->volumes_count, id);
	return base && base->log_us != 0 && base->log_us <= unix_us;
}

bool store_rules_serves_point(const volume_Backup *backups, size_t index, const volume_Volume *live)
{
	for (size_t p = 0; p < live->points_us_count; p++) {
		size_t i = 0;
		while (i <= index && !has_base_before(&backups[i], live->id, live->points_us[p]))
			i++;
		if (i == index)
			return true;
	}
	return false;
}

const volume_Volume *store_rules_find_resting(const struct volume_list *live,
					      const volume_Volume *saved)
{
	const volume_Volume *anchor = NULL;
	if (!saved->server_path)
		return NULL;
	const struct str name = str_of(saved->name);
	const struct str project = str_head(name, (size_t)(str_rfind(name, '/') + 1));
	volume_each(live, v) {
		if (!select_is_live(v) || !str_starts(str_of(v->name), project))
			continue;
		if (v->users_count > 0 || cstr_eq(v->name, saved->name))
			return NULL; /* the project runs, or a volume has taken the path's place */
		anchor = cstr_eq(v->name, saved->anchor) ? v : anchor;
	}
	return anchor;
}

bool store_rules_is_needed(const volume_Backup *backups, size_t index,
			   const struct volume_list *live, int64_t unix_us)
{
	const volume_Backup *b = &backups[index];
	const volume_Backup *next_whole = NULL;
	for (size_t i = 0; i < index; i++)
		next_whole = is_whole(&backups[i]) ? &backups[i] : next_whole;
	/* A volume that the next whole backup lacks was removed before that, at the latest. */
	const bool is_recent = !next_whole || unix_us - next_whole->unix_us < VOLUME_TRASH_US;
	if (index == 0 || (is_whole(b) && !next_whole))
		return true;
	volume_each(live, v)
		if (store_rules_serves_point(backups, index, v))
			return true;
	for (const volume_Volume *v = b->volumes; v && v < b->volumes + b->volumes_count; v++)
		if ((is_recent || find_volume(live->rows, live->count, v->id) ||
		     store_rules_find_resting(live, v)) &&
		    !has_successor(backups, index, v))
			return true;
	return false;
}
