/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/tree_snapshots.h"

#include <fcntl.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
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

static struct kept_snapshots list(struct arena *a)
{
	struct kept_snapshots l = { 0 };
	snapshots_list(a, &l, snapshots_of_trees(a, test_dir(), "entry"), "entry");
	return l;
}

static struct kept_snapshots take(struct arena *a, uint8_t digest, int64_t since_us)
{
	const struct tree_moment now = { (uint8_t[32]){ digest }, time_unix_us(), since_us };
	tree_snapshots_take(test_dir(), arena_printf(a, "%s/entry", test_dir()), now);
	return list(a);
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

/* ---- room, on a disk of 4,000 KB ---- */

static bool mount_disk(void)
{
	if (unshare(CLONE_NEWNS) != 0) {
		printf("left out, needs root\n");
		return false;
	}
	EQ_INT(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), 0);
	EQ_INT(mount("tmpfs", test_dir(), "tmpfs", 0, "size=4000k"), 0);
	return true;
}

static char *letters(struct arena *a, int letter, size_t kilobytes)
{
	return memset(arena_alloc(a, kilobytes * KIB + 1), letter, kilobytes * KIB);
}

static void take_versions(struct arena *a, const char *versions)
{
	for (; *versions; versions++) {
		put(a, "file", letters(a, *versions, 240));
		(void)take(a, (uint8_t)*versions, 0);
	}
}

static int begin_copy(struct arena *a, int64_t kilobytes, bool background)
{
	const volume_Ask work = { .top = (char *)test_dir(), .background = background };
	const char *stage = arena_printf(a, "%s/stage", test_dir());
	struct tree_writer w;
	struct err e = { 0 };
	const int rc = tree_snapshots_open_writer(&work, &w, stage, kilobytes * KIB, &e);
	tree_writer_close(&w);
	EQ_INT(rmdir(stage), 0);
	return rc;
}

TEST(tree_snapshots, old_versions_take_at_most_a_quarter_of_the_free_disk)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!mount_disk())
		return;
	take_versions(&a, "abcdef");
	const struct kept_snapshots l = list(&a);
	EQ_INT(l.count, 3);
	expect_file(l.rows, "file", letters(&a, 'd', 240), 1);
	put(&a, "file", "emptied");
	EQ_INT(take(&a, 0, 0).count, 4);
	EQ_INT(umount(test_dir()), 0);
}

TEST(tree_snapshots, the_oldest_yield_to_a_copy_that_then_fits)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!mount_disk())
		return;
	take_versions(&a, "abc");
	EQ_INT(begin_copy(&a, 3000, true), E_NOSPACE);
	EQ_INT(begin_copy(&a, 3700, false), E_NOSPACE);
	EQ_INT(list(&a).count, 3);
	EQ_INT(begin_copy(&a, 3000, false), 0);
	expect_file(list(&a).rows, "file", letters(&a, 'b', 240), 1);
	EQ_INT(umount(test_dir()), 0);
}

TEST(tree_snapshots, a_filling_disk_gets_no_new_one_and_loses_the_oldest)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!mount_disk())
		return;
	take_versions(&a, "abc");
	put(&a, "../filler", letters(&a, 'x', 2900));
	EQ_INT(take(&a, 0, 0).count, 3);
	TRUE(tree_snapshots_thin(test_dir(), time_unix_us(), &(struct err){ 0 }));
	expect_file(list(&a).rows, "file", letters(&a, 'c', 240), 1);
	EQ_INT(umount(test_dir()), 0);
}
