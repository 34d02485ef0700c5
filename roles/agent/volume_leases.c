/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/volume_leases.h"

#include <fcntl.h>
#include <limits.h>

#include "roles/agent/copier/pool.h"

#define DIR_OFFSET sizeof(int64_t)

static char *path_of(const struct agent *a, struct arena *arena, const char *name)
{
	return arena_printf(arena, "%s/leases/%s", a->config.run_dir, name);
}

int volume_leases_renew(const struct agent *a, const volume_Ask *ask, bool *out_is_new,
			struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const int64_t from_us = MIN(ask->clock_us, lease_file_clock_us());
	if (node_mkdirs(path_of(a, &arena, ""), 0700, e) != 0)
		return e->code;
	for (size_t i = 0; i < ask->dirs_count; i++) {
		const char *dir = ask->dirs[i], *path = path_of(a, &arena, pool_entry(&arena, dir));
		*out_is_new |= access(path, F_OK) != 0;
		AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
		if (fd < 0 || !lease_file_set(fd, from_us + VOLUME_LEASE_US) ||
		    pwrite(fd, dir, strlen(dir), DIR_OFFSET) != (ssize_t)strlen(dir))
			return err_sys(e, "write '%s'", path);
	}
	return 0;
}

int volume_leases_release(const struct agent *a, const volume_Ask *ask, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (size_t i = 0; i < ask->dirs_count; i++) {
		const char *path = path_of(a, &arena, pool_entry(&arena, ask->dirs[i]));
		AUTO_FD int fd = open(path, O_WRONLY | O_CLOEXEC);
		if (fd >= 0 && (!lease_file_set(fd, LEASE_FILE_RELEASED) || unlink(path) != 0))
			return err_sys(e, "remove '%s'", path);
	}
	return 0;
}

char **volume_leases_list(const struct agent *a, struct arena *arena, pb_size_t *out_count)
{
	char **all = pool_names(arena, path_of(a, arena, ""));
	*out_count = 0;
	for (char **name = all; *name; name++) {
		AUTO_FD int fd = open(path_of(a, arena, *name), O_RDONLY | O_CLOEXEC);
		char dir[3 * NAME_MAX] = "";
		if (pread(fd, dir, sizeof(dir) - 1, DIR_OFFSET) > 0 && volume_dir_is_valid(dir))
			all[(*out_count)++] = arena_strdup(arena, dir);
	}
	return all;
}

char *volume_leases_find(const struct agent *a, struct arena *arena, const mesos_v1_TaskInfo *task)
{
	pb_size_t count;
	char **dirs = volume_leases_list(a, arena, &count);
	for (size_t i = 0; i < count; i++)
		if (volume_is_used_by(dirs[i], task))
			return path_of(a, arena, pool_entry(arena, dirs[i]));
	return NULL;
}
