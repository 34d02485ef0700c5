/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/tree_snapshots.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/agent/copier/snapshots.h"
#include "tests/lib/test.h"

/* All files get the same time, so only their contents tell them apart. */
static void put(struct arena *a, const char *name, const char *text)
{
	const char *path = arena_printf(a, "%s/entry/%s", test_dir(), name);
	(void)mkdir(arena_printf(a, "%s/entry", test_dir()), 0700);
	EQ_INT(file_write(path, 0600, str_of(text), &(struct err){ 0 }), 0);
	EQ_INT(utimensat(AT_FDCWD, path, (struct timespec[2]){ 0 }, 0), 0);
}

static struct kept_snapshots take(struct arena *a, uint8_t digest, int64_t since_us)
{
	struct kept_snapshots l = { 0 };
	EQ_INT(tree_snapshots_take(test_dir(), arena_printf(a, "%s/entry", test_dir()),
				   (uint8_t[32]){ digest }, since_us, &(struct err){ 0 }),
	       0);
	snapshots_list(a, &l, snapshots_of_trees(a, test_dir(), "entry"), "entry");
	return l;
}

static void expect_file(const struct kept_snapshot *s, const char *name, const char *text,
			int links)
{
	AUTO_FREE char *path = xasprintf("%s/%s/entry/%s", s->top, s->name, name);
	AUTO_FREE char *found = NULL;
	struct stat st;
	EQ_INT(file_read(path, &found, NULL), 0);
	EQ_STR(found, text);
	EQ_INT(stat(path, &st), 0);
	EQ_INT(st.st_nlink, links);
}

TEST(tree_snapshots, only_unchanged_files_are_shared)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	put(&a, "same", "one");
	put(&a, "changed", "one");
	(void)take(&a, 1, 0);
	put(&a, "changed", "two");
	const struct kept_snapshots l = take(&a, 2, 0);
	EQ_INT(l.count, 2);
	expect_file(&l.rows[0], "changed", "one", 1);
	expect_file(&l.rows[1], "changed", "two", 1);
	expect_file(&l.rows[1], "same", "one", 2);
}

TEST(tree_snapshots, a_snapshot_is_prolonged_but_not_over_a_pause)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	put(&a, "same", "one");
	(void)take(&a, 1, 0);
	const struct kept_snapshots l = take(&a, 1, 0);
	EQ_INT(l.count, 1);
	TRUE(l.rows->until_us > l.rows->from_us);
	EQ_INT(take(&a, 1, time_unix_us()).count, 2);
}

TEST(tree_snapshots, nothing_is_left_after_a_day)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	put(&a, "same", "one");
	const struct kept_snapshots l = take(&a, 1, 0);
	TRUE(tree_snapshots_thin(test_dir(), time_unix_us() + 23 * HOUR, &e));
	expect_file(l.rows, "same", "one", 1);
	TRUE(tree_snapshots_thin(test_dir(), time_unix_us() + 25 * HOUR, &e));
	FALSE(tree_snapshots_thin(test_dir(), time_unix_us(), &e));
	EQ_INT(e.code, 0);
}
