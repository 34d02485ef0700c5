/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/stray_database.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/str.h"

#define MAGIC     "SQLite format 3"
#define DEPTH_MAX 16
#define CLOCK_US  (2 * SEC) /* the program's start is known only to the second */
#define SETUP_US  MINUTE    /* from creating a container's mount points until its program starts */

static int64_t unix_us_of(struct timespec t)
{
	return t.tv_sec * SEC + t.tv_nsec / 1000;
}

static bool is_database(const char *path)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	char head[sizeof(MAGIC) - 1];
	return fd >= 0 && read(fd, head, sizeof(head)) == sizeof(head) &&
	       memcmp(head, MAGIC, sizeof(head)) == 0;
}

static bool is_skipped(const char *name)
{
	static const char *const names[] = { ".", "..", ".cache", ".pki", "cache", "tmp" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (cstr_eq(name, names[i]))
			return true;
	return false;
}

static bool has_changed_since(DIR *d, int64_t unix_us)
{
	struct stat st;
	return fstat(dirfd(d), &st) != 0 || unix_us_of(st.st_ctim) >= unix_us;
}

/*
 * Overlayfs copies up every directory above a written file, so older directories need no visit.
 * The file's own directory changes with the first write, so a fresh image's files need no look.
 */
static char *find_below(const char *directory, dev_t root, int64_t since_us, int depth)
{
	DIR *d = depth < DEPTH_MAX ? opendir(directory) : NULL;
	char *found = NULL;
	struct stat st;
	if (!d)
		return NULL;
	const bool has_new_files = depth == 0 || has_changed_since(d, since_us - CLOCK_US);
	for (const struct dirent *de; !found && (de = readdir(d));) {
		if (!has_new_files && de->d_type != DT_DIR && de->d_type != DT_UNKNOWN)
			continue;
		AUTO_FREE char *path = xasprintf("%s/%s", depth > 0 ? directory : "", de->d_name);
		if (is_skipped(de->d_name) || lstat(path, &st) != 0)
			continue;
		if (S_ISDIR(st.st_mode) && st.st_dev == root &&
		    unix_us_of(st.st_ctim) >= since_us - SETUP_US)
			found = find_below(path, root, since_us, depth + 1);
		else if (S_ISREG(st.st_mode) && unix_us_of(st.st_mtim) >= since_us &&
			 is_database(path))
			found = MOVE(path);
	}
	(void)closedir(d);
	return found;
}

char *stray_database_find(int64_t since_unix_us)
{
	struct stat root;
	return stat("/", &root) == 0 ? find_below("/", root.st_dev, since_unix_us, 0) : NULL;
}
