/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/data_watch.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "roles/mesos/task.h"
#include "roles/mesos/update_labels.h"

#define SCAN_SECONDS_MAX 5 /* the task's end is reported only afterwards */
#define DEPTH_MAX        64
#define ZFS_MAGIC        0x2fc12fc1

struct data_watch {
	struct timespec since; /* by the coarse clock, which stamps files */
	size_t count;
	char *paths[]; /* owned */
};

struct data_scan {
	struct timespec since;
	time_t end_s; /* monotonic */
};

struct data_watch *data_watch_new(char *const *paths, size_t count)
{
	if (count == 0)
		return NULL;
	struct data_watch *w = xcalloc(1, sizeof(*w) + count * sizeof(char *));
	(void)clock_gettime(CLOCK_REALTIME_COARSE, &w->since);
	for (; w->count < count; w->count++)
		w->paths[w->count] = xstrdup(paths[w->count]);
	return w;
}

void data_watch_free(struct data_watch *w)
{
	for (size_t i = 0; w && i < w->count; i++)
		free(w->paths[i]);
	free(w);
}

static time_t monotonic_s(void)
{
	struct timespec now;
	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
	return now.tv_sec;
}

static bool uses_our_clock(int fd)
{
	static const unsigned long local[] = {
		EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,     F2FS_SUPER_MAGIC,
		ZFS_MAGIC,        TMPFS_MAGIC,     OVERLAYFS_SUPER_MAGIC,
	};
	struct statfs fs;
	if (fstatfs(fd, &fs) != 0)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(local); i++)
		if (local[i] == (unsigned long)fs.f_type)
			return true;
	return false;
}

/* Some file systems keep only whole seconds. */
static bool is_older(struct timespec changed, struct timespec since)
{
	if (changed.tv_sec != since.tv_sec)
		return changed.tv_sec < since.tv_sec;
	return changed.tv_nsec != 0 && changed.tv_nsec < since.tv_nsec;
}

/* A removal or a rename changes the time of its directory. */
static bool is_unchanged(const struct data_scan *scan, int dir_fd, const char *name, int depth)
{
	struct stat st;
	if (depth > DEPTH_MAX || monotonic_s() > scan->end_s ||
	    fstatat(dir_fd, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
	    !is_older(st.st_ctim, scan->since))
		return false;
	if (!S_ISDIR(st.st_mode))
		return true;
	int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = fd >= 0 && uses_our_clock(fd) ? fdopendir(fd) : NULL;
	if (!dir) {
		if (fd >= 0)
			(void)close(fd);
		return false;
	}
	bool unchanged = true;
	while (unchanged) {
		errno = 0;
		const struct dirent *entry = readdir(dir);
		if (!entry) {
			unchanged = errno == 0;
			break;
		}
		if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
			unchanged = is_unchanged(scan, fd, entry->d_name, depth + 1);
	}
	(void)closedir(dir);
	return unchanged;
}

/* The path itself may be a symbolic link, which the mount has followed. */
static bool path_is_unchanged(const struct data_scan *scan, const char *path)
{
	AUTO_FREE char *real = realpath(path, NULL);
	AUTO_FD int fd = real ? open(real, O_PATH | O_CLOEXEC) : -1;
	struct stat st;
	return fd >= 0 && uses_our_clock(fd) && fstat(fd, &st) == 0 && !S_ISBLK(st.st_mode) &&
	       is_unchanged(scan, AT_FDCWD, real, 0);
}

bool data_watch_is_unchanged(const struct data_watch *w)
{
	if (!w)
		return false;
	const struct data_scan scan = { w->since, monotonic_s() + SCAN_SECONDS_MAX };
	for (size_t i = 0; i < w->count; i++)
		if (!path_is_unchanged(&scan, w->paths[i]))
			return false;
	return true;
}

void data_watch_fill(const struct data_watch *w, struct arena *a, mesos_v1_TaskStatus *s)
{
	if (task_state_terminal(s->state) && data_watch_is_unchanged(w))
		update_label_add(a, s, LABEL_DATA_UNCHANGED, "true");
}
