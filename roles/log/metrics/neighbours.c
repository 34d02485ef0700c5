/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/neighbours.h"

#include <dirent.h>
#include <math.h>
#include <sys/stat.h>

#include "net/base/map.h"
#include "roles/log/metrics/series.h"
#include "roles/node/access/permissions.h"

#define IDLE_CPUS 0.05 /* less is not worth naming */

struct neighbour {
	const char *name;
	double cpus;
};

/* Returns the container's mean over the whole window, or NAN if it did not run then. */
static double mean_cpus(const char *path, const struct tally_window *win, int64_t now_sec,
			struct series_head *out_head)
{
	const int64_t fine_from_sec =
		now_sec - (int64_t)SERIES_FINE_ROWS * SERIES_FINE_SEC + HOUR / SEC;
	const int64_t step_sec =
		win->from_sec > fine_from_sec ? SERIES_FINE_SEC : SERIES_COARSE_SEC;
	AUTO_FREE struct series_sample *rows = NULL;
	size_t count = 0;
	double sum = 0;
	struct stat st;
	if (stat(path, &st) != 0 || st.st_mtim.tv_sec < win->from_sec ||
	    series_read(path, win->from_sec, win->until_sec, step_sec, now_sec, out_head, &rows,
			&count, &(struct err){ 0 }) != 0 ||
	    count == 0)
		return NAN;
	for (size_t i = 0; i < count; i++)
		sum += (double)rows[i].used[USED_CPUS];
	return sum /
	       fmax((double)count, (double)(win->until_sec - win->from_sec) / (double)step_sec);
}

static struct neighbour *neighbour_of(struct map *all, struct arena *a, const char *executor)
{
	const char *app = permission_app_of_task(a, str_of(executor));
	const char *name = app ? app : arena_strdup(a, executor);
	struct neighbour *n = map_find_c(all, name);
	if (!n) {
		n = arena_new(a, struct neighbour);
		n->name = name;
		(void)map_put_c(all, name, n);
	}
	return n;
}

void neighbours_write_busiest(struct jw *w, const char *dir, const char *prefix,
			      const struct tally_window *win, int64_t now_sec)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct map all = { 0 }; /* name -> struct neighbour */
	struct neighbour busiest = { .cpus = IDLE_CPUS };
	bool ran_here = false;
	DIR *d = opendir(dir);
	if (!d)
		return;
	for (struct dirent *entry; (entry = readdir(d));) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, entry->d_name);
		struct series_head head = { 0 };
		const double cpus = mean_cpus(path, win, now_sec, &head);
		if (isnan(cpus))
			continue;
		if (cstr_starts(head.executor, prefix)) {
			ran_here = true;
			continue;
		}
		struct neighbour *n = neighbour_of(&all, &a, head.executor);
		n->cpus += cpus;
		if (n->cpus > busiest.cpus)
			busiest = *n;
	}
	(void)closedir(d);
	map_fini(&all);
	if (!ran_here || !busiest.name)
		return;
	jw_obj(w, NULL);
	jw_str(w, "neighbour", busiest.name);
	jw_num(w, "cpus", round(busiest.cpus * 100) / 100);
	jw_end(w);
}
