/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A persistent volume is mounted only inside the container. On the host, its mount point in the
 * sandbox is an empty directory.
 */
#include "roles/agent/api/files.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "roles/agent/operations.h"

/* Sandboxes are directories named after their container. */
static const struct container *container_of_sandbox(const struct agent *a, int sandbox)
{
	char link[32], path[4096];
	(void)snprintf(link, sizeof(link), "/proc/self/fd/%d", sandbox);
	ssize_t n = readlink(link, path, sizeof(path));
	struct str whole = str_n(path, n > 0 ? (size_t)n : 0);
	return map_find(&a->by_container, str_from(whole, (size_t)(str_rfind(whole, '/') + 1)));
}

int files_open_volume(const struct agent *a, int sandbox, const char *inside, struct str *out_rest)
{
	const struct container *c = container_of_sandbox(a, sandbox);
	struct err e;
	for (size_t i = 0; c && i < c->info->resources_count; i++) {
		const mesos_v1_Resource *r = &c->info->resources[i];
		const char *place = r->disk && r->disk->persistence && r->disk->volume ? r->disk->volume->container_path : NULL;
		AUTO_FREE char *files = NULL;
		if (place && place[0] != '/' && volumes_leads_to(inside, place, out_rest) && volumes_path(a, r, &files, &e) == 0)
			return open(files, O_PATH | O_DIRECTORY | O_CLOEXEC);
	}
	return -1;
}
