/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/purge.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "roles/install/install.h"
#include "roles/node/backup_magic.h"

#define DEPTH_MAX 8

static bool is_backup_file(const char *path)
{
	char head[sizeof(BACKUP_MAGIC)] = "";
	AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	return read(fd, head, sizeof(head) - 1) > 0 && cstr_eq(head, BACKUP_MAGIC);
}

/* A repository of restic. */
static bool is_backup_store(const char *path)
{
	AUTO_FREE char *snapshots = xasprintf("%s/snapshots", path);
	AUTO_FREE char *keys = xasprintf("%s/keys", path);
	return access(snapshots, F_OK) == 0 && access(keys, F_OK) == 0;
}

static int is_child(const struct dirent *entry)
{
	return !cstr_eq(entry->d_name, ".") && !cstr_eq(entry->d_name, "..");
}

static int purge_children(const char *dir, int depth, struct err *e);

/* The files of tasks are not searched. rmdir tells a mount point, even of a bind mount. */
static int purge_path(const char *path, int depth, struct err *e)
{
	struct stat st;
	if (lstat(path, &st) != 0)
		return 0;
	if (S_ISDIR(st.st_mode) ? is_backup_store(path)
				: S_ISREG(st.st_mode) && is_backup_file(path)) {
		printf("Kept the backup %s.\n", path);
		return 0;
	}
	if (S_ISDIR(st.st_mode) && depth > 0 && rmdir(path) != 0 && errno == EBUSY)
		return err_set(e, E_BUSY,
			       "something is mounted on '%s'; unmount it and repeat the command",
			       path);
	if (!S_ISDIR(st.st_mode) || depth == DEPTH_MAX || cstr_eq(path, WORK_DIR))
		return file_remove_tree(path, e);
	int rc = purge_children(path, depth, e);
	if (rc == 0 && rmdir(path) != 0 && errno != ENOTEMPTY && errno != EBUSY && errno != ENOENT)
		return err_sys(e, "remove '%s'", path);
	return rc;
}

static int purge_children(const char *dir, int depth, struct err *e)
{
	struct dirent **entries = NULL;
	int count = scandir(dir, &entries, is_child, NULL);
	int rc = count < 0 && errno != ENOENT ? err_sys(e, "list '%s'", dir) : 0;
	for (int i = 0; i < count; i++) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, entries[i]->d_name);
		if (rc == 0)
			rc = purge_path(path, depth + 1, e);
		free(entries[i]);
	}
	free(entries);
	return rc;
}

int purge_dir(const char *dir, struct err *e)
{
	return purge_path(dir, 0, e);
}

/* sync() would also wait for a network file system that hangs. */
void purge_sync(void)
{
	static const char *const places[] = { "/etc", "/opt", "/var/lib" };
	for (size_t i = 0; i < ARRAY_LEN(places); i++) {
		AUTO_FD int fd = open(places[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (fd >= 0)
			(void)syncfs(fd); /* the files are gone either way */
	}
}
