/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/pressure.h"

#include "net/base/file.h"

/* Parses "some avg10=0.00 avg60=0.00 avg300=0.00 total=2500000"; total is in microseconds. */
static double waited(const struct cgroup_host *h, const char *cgroup, const char *what)
{
	AUTO_FREE char *path = xasprintf("%s%s/%s.pressure", h->v2, cgroup, what);
	AUTO_FREE char *text = NULL;
	int64_t us;
	if (!h->v2[0] || file_read(path, &text, NULL) != 0)
		return -1;
	struct str rest = str_of(text), line = str_cut(&rest, '\n');
	ssize_t at = str_rfind(line, '=');
	return at >= 0 && str_i64(str_from(line, (size_t)at + 1), &us) ? (double)us / (double)SEC : -1;
}

void pressure_read(const struct cgroup_host *h, const char *cgroup, struct pressure *out)
{
	*out = (struct pressure){ waited(h, cgroup, "cpu"), waited(h, cgroup, "memory"), waited(h, cgroup, "io") };
}
