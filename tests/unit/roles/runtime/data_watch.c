/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/data_watch.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "tests/lib/test.h"

/* Files that were changed in the tick in which a watch begins count as changed. */
static void await_tick(void)
{
	struct timespec first, now;
	(void)clock_gettime(CLOCK_REALTIME, &first);
	do
		(void)clock_gettime(CLOCK_REALTIME_COARSE, &now);
	while (now.tv_sec < first.tv_sec ||
	       (now.tv_sec == first.tv_sec && now.tv_nsec <= first.tv_nsec));
}

/* Whether a volume with one file counts as unchanged after `action` on that file. */
static bool is_unchanged_after(void (*action)(const char *file))
{
	char *volume = (char *)test_dir();
	AUTO_FREE char *dir = xasprintf("%s/a", volume);
	AUTO_FREE char *file = xasprintf("%s/rows", dir);
	(void)mkdir(dir, 0700); /* it may exist */
	AUTO_FD int fd = open(file, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
	EQ_INT(write(fd, "1", 1), 1);
	await_tick();
	struct data_watch *w = data_watch_new(&volume, 1);
	action(file);
	bool unchanged = data_watch_is_unchanged(w);
	data_watch_free(w);
	return unchanged;
}

static void read_it(const char *file)
{
	char byte;
	AUTO_FD int fd = open(file, O_RDWR | O_CLOEXEC);
	EQ_INT(read(fd, &byte, 1), 1);
}

static void overwrite_and_backdate(const char *file)
{
	const struct timespec long_ago[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
	AUTO_FD int fd = open(file, O_WRONLY | O_CLOEXEC);
	EQ_INT(write(fd, "2", 1), 1);
	EQ_INT(futimens(fd, long_ago), 0);
}

static void remove_it(const char *file)
{
	EQ_INT(unlink(file), 0);
}

TEST(data_watch, only_reading_leaves_a_volume_unchanged)
{
	TRUE(is_unchanged_after(read_it));
	FALSE(is_unchanged_after(overwrite_and_backdate));
	FALSE(is_unchanged_after(remove_it));
}

TEST(data_watch, what_cannot_be_judged_counts_as_changed)
{
	char *paths[] = { "/no/such/volume", "/proc/sys" };
	FALSE(data_watch_is_unchanged(data_watch_new(paths, 0)));
	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		struct data_watch *w = data_watch_new(&paths[i], 1);
		FALSE(data_watch_is_unchanged(w));
		data_watch_free(w);
	}
}
