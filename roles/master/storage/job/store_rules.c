/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/store_rules.h"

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
