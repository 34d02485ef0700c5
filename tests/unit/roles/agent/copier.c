/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of directory trees: changes between passes, and records that must not leave the tree. */
#include <fcntl.h>
#include <sys/mman.h>

#include "roles/trees/scan.h"
#include "roles/trees/writer.h"
#include "tests/lib/test.h"

struct copy_test {
	struct arena arena;
	const char *dir;
	struct tree_scan from, to;
	struct tree_writer writer;
	int64_t sent_bytes;
	struct err err;
};

static void shell(struct copy_test *t, const char *commands)
{
	if (system(arena_printf(&t->arena, "set -e; cd '%s'; mkdir -p from; cd from; %s", t->dir,
				commands)) != 0)
		FAIL("%s", commands);
}

static int count_and_apply(void *arg, const volume_Record *r, struct err *e)
{
	struct copy_test *t = arg;
	t->sent_bytes += r->data ? r->data->size : 0;
	tree_scan_note(&t->to, r->path ? r->path : t->writer.file_entry->path, r);
	return tree_writer_apply(&t->writer, r, e);
}

static void begin(struct copy_test *t, const char *commands)
{
	*t = (struct copy_test){ .arena = ARENA_INIT,
				 .dir = test_dir(),
				 .from = { .emit = count_and_apply, .arg = t },
				 .to.own = true };
	t->from.root = arena_printf(&t->arena, "%s/from", t->dir);
	t->to.root = arena_printf(&t->arena, "%s/to", t->dir);
	shell(t, "rm -rf ../to");
	shell(t, commands);
	EQ_INT(tree_writer_open(&t->writer, t->to.root, 0, &t->err), 0);
}

/* Returns how much data the pass has sent. */
static int64_t pass(struct copy_test *t)
{
	t->sent_bytes = 0;
	if (tree_scan_pass(&t->from, false, &t->err) != 0 ||
	    tree_writer_finish(&t->writer, &t->err) != 0 ||
	    tree_scan_pass(&t->to, false, &t->err) != 0)
		FAIL("%s", t->err.text);
	EQ_MEM(t->to.digest, t->from.digest, sizeof(t->to.digest));
	shell(t, "diff -r --no-dereference . ../to");
	return t->sent_bytes;
}

static void end(struct copy_test *t)
{
	tree_scan_fini(&t->from);
	tree_scan_fini(&t->to);
	tree_writer_close(&t->writer);
	arena_fini(&t->arena);
}

static const uint8_t some_key[AEAD_KEY_BYTES] = { 1 };

static void check_changed_blocks(const uint8_t *key)
{
	struct copy_test t;
	begin(&t, "head -c 1M /dev/urandom >file");
	t.from.key = t.to.key = key;
	EQ_INT(pass(&t), MIB);
	EQ_INT(pass(&t), 0);
	shell(&t, "echo change | dd of=file bs=1 seek=500000 conv=notrunc status=none");
	EQ_INT(pass(&t), SCAN_BLOCK_BYTES);
	shell(&t, "dd if=/dev/zero of=file bs=128K seek=1 count=2 conv=notrunc status=none; "
		  "truncate -s 900000 file");
	EQ_INT(pass(&t), 900000 % SCAN_BLOCK_BYTES);
	end(&t);
}

TEST(copier, a_pass_sends_only_changed_blocks)
{
	check_changed_blocks(NULL);
	check_changed_blocks(some_key);
}

TEST(copier, old_files_are_seen_to_change_by_a_mapping_or_with_a_restored_mtime)
{
	struct copy_test t;
	begin(&t, "echo before >hidden; echo before >mapped; touch -d 2020-01-01 hidden");
	AUTO_FD int fd = open(arena_printf(&t.arena, "%s/mapped", t.from.root), O_RDWR);
	volatile char *page = mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0);
	*page = '1';
	(void)pass(&t);
	(void)sleep(4); /* until a pass trusts their ctime */
	(void)pass(&t);
	*page = '2';
	shell(&t, "echo latter >hidden; touch -d 2020-01-01 hidden");
	EQ_INT(pass(&t), 14);
	(void)munmap((void *)page, 1);
	end(&t);
}

TEST(copier, entries_may_change_their_type_and_links_between_passes)
{
	struct copy_test t;
	begin(&t, "mkdir -p dir/sub gone/sub ../outside/sub; echo 1 >a; ln a b; ln a c; echo 2 "
		  ">file; touch dir/sub/x gone/sub/x ../outside/sub/x");
	(void)pass(&t);
	shell(&t, "rm -r a dir gone file; echo 3 >a; ln -s ../outside dir; mkdir file; echo 4 "
		  ">file/new");
	(void)pass(&t);
	shell(&t, "[ -e ../outside/sub/x ]; [ ../to/b -ef ../to/c ]; ln c 0; echo 5 >>c");
	(void)pass(&t);
	end(&t);
}

TEST(copier, names_that_sort_around_a_slash_are_not_sent_again)
{
	struct copy_test t;
	begin(&t, "mkdir a a.b; for f in a/z a.b/x a-b a0 aé ' '; do echo 1 >\"$f\"; done");
	EQ_INT(pass(&t), 12);
	shell(&t, "rm a/z aé; echo 2 >a.b/y");
	EQ_INT(pass(&t), 2);
	EQ_INT(pass(&t), 0);
	end(&t);
}

static void check_damage(const uint8_t *key)
{
	struct copy_test t;
	begin(&t, "echo right >file");
	t.from.key = t.to.key = key;
	EQ_INT(tree_scan_pass(&t.from, true, &t.err), 0);
	EQ_INT(tree_writer_finish(&t.writer, &t.err), 0);
	shell(&t, "echo wrong >../to/file");
	EQ_INT(tree_scan_pass(&t.to, true, &t.err), 0);
	TRUE(memcmp(t.to.digest, t.from.digest, sizeof(t.to.digest)) != 0);
	end(&t);
}

TEST(copier, the_digest_shows_a_damaged_copy)
{
	check_damage(NULL);
	check_damage(some_key);
}

TEST(copier, no_record_reaches_outside_the_tree)
{
	static const volume_Record refused[] = {
		{ .path = "../from/new", .mode = S_IFREG },
		{ .path = "out/new", .mode = S_IFREG },
		{ .path = "near", .mode = S_IFREG, .patch = true },
		{ .path = "link", .hardlink = "out/file" },
		{ .path = "link", .hardlink = "../from/file" },
		{ .path = ".", .mode = S_IFLNK, .symlink = "../from" },
		{ .path = "../from/file", .type = volume_Record_Type_REMOVE },
	};
	struct copy_test t;
	begin(&t, "echo kept >file; ln -s ../from out; ln -s ../from/file near");
	(void)pass(&t);
	for (size_t i = 0; i < ARRAY_LEN(refused); i++)
		TRUE(tree_writer_apply(&t.writer, &refused[i], &t.err) != 0);
	shell(&t, "diff -r --no-dereference . ../to");
	end(&t);
}
