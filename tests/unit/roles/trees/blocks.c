/* SPDX-License-Identifier: Apache-2.0 */
/* Stored copies: what each costs, and that every restore equals the tree that was saved. */
#include <dirent.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/ptrace.h>
#include <sys/reg.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <sys/xattr.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/tls.h"
#include "roles/trees/block_read.h"
#include "roles/trees/block_save.h"
#include "roles/runtime/host/dir_tree.h"
#include "tests/lib/test.h"

#define COPIES_MAX 6
#define TICK_US    (11 * MSEC) /* of the slowest clock that Linux dates files by */

/* ext4 stops as at a power cut: what is not on the disk is lost. */
#define EXT4_SHUTDOWN     _IOR('X', 125, uint32_t)
#define EXT4_KEEP_JOURNAL 1
#define EXT4_LOSE_JOURNAL 2

#define OK(call) ((call) == 0 ? (void)0 : FAIL("%s: %s", #call, t->err.text))

struct store_test {
	bool found_damage; /* by the last copy */
	struct arena arena;
	struct rnd rnd;
	struct err err;
	char *tree;
	const char *store;
	int64_t unix_us;
	bool is_of_archive; /* the last copy */
	int packs_left;     /* until the disk is full */
	bool is_live; /* otherwise a pass takes each file for minutes old, and may skip it later */
	bool skips_young;
	struct test_copy {
		char *path, *model;
		bool may_be_damaged, is_of_archive;
	} copies[COPIES_MAX + 1];
	size_t count, made;
	char *paths[256]; /* that the tree has had */
	size_t path_count;
};

static char *path_in(struct store_test *t, const char *dir, const char *name)
{
	return arena_printf(&t->arena, "%s/%s", dir, name);
}

static void shell(struct store_test *t, const char *commands)
{
	if (system(arena_printf(&t->arena, "set -e; cd '%s'; %s", t->tree, commands)) != 0)
		FAIL("%s", commands);
}

static void begin(struct store_test *t)
{
	*t = (struct store_test){ .arena = ARENA_INIT,
				  .unix_us = time_unix_us(),
				  .store = test_dir(),
				  .packs_left = -1 };
	rnd_seed(&t->rnd, test_seed());
	t->tree = t->paths[t->path_count++] = path_in(t, test_dir(), "tree");
	EQ_INT(mkdir(t->tree, 0755), 0);
}

/* ---- the model: a line for each entry, made without the store's code ---- */

static void put_hash(struct buf *out, const void *bytes, size_t len)
{
	uint8_t sum[32];
	char hex[17];
	sha256(bytes, len, sum);
	hex_encode(sum, 8, hex);
	buf_printf(out, " %s", hex);
}

static void describe_entry(struct store_test *t, const char *path, size_t root_len, struct buf *out)
{
	AUTO_BUF struct buf contents = BUF_INIT;
	struct dirent **names = NULL;
	struct stat st;
	char text[4096];
	EQ_INT(lstat(path, &st), 0);
	buf_json_cstr(out, path + root_len);
	buf_printf(out, " %o %u:%u %lld.%ld", st.st_mode, st.st_uid, st.st_gid,
		   (long long)st.st_mtim.tv_sec, st.st_mtim.tv_nsec);
	if (S_ISREG(st.st_mode)) {
		AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
		EQ_INT(read_whole(fd, &contents), 0);
		buf_printf(out, " %zu links, %zu bytes", (size_t)st.st_nlink, contents.len);
		put_hash(out, buf_cstr(&contents), contents.len);
	}
	put_hash(out, text, (size_t)MAX(readlink(path, text, sizeof(text)), (ssize_t)0));
	put_hash(out, text, (size_t)MAX(lgetxattr(path, "user.a", text, sizeof(text)), (ssize_t)0));
	buf_putc(out, '\n');
	const int count = S_ISDIR(st.st_mode) ? scandir(path, &names, NULL, alphasort) : 0;
	for (int i = 0; i < count; i++) {
		if (!cstr_eq(names[i]->d_name, ".") && !cstr_eq(names[i]->d_name, ".."))
			describe_entry(t, path_in(t, path, names[i]->d_name), root_len, out);
		free(names[i]);
	}
	free(names);
}

static char *describe(struct store_test *t, const char *root)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	describe_entry(t, root, strlen(root), &lines);
	return arena_strdup(&t->arena, buf_cstr(&lines));
}

/* ---- saving ---- */

static int count_room(const void *test, int dir UNUSED, int64_t bytes UNUSED, struct err *e)
{
	return ((struct store_test *)test)->packs_left-- == 0 ? err_set(e, E_NOSPACE, "full") : 0;
}

static int collect(void *buf, struct str bytes, struct err *e UNUSED)
{
	return buf_str(buf, bytes) ? 0 : E_TOOBIG;
}

/* In pieces that fit no block. */
static int dole_out(void *rest, struct str *out, struct err *e UNUSED)
{
	struct str *left = rest;
	*out = str_head(*left, MIN(left->len, (size_t)70001));
	*left = str_from(*left, out->len);
	return 0;
}

static char *begin_copy(struct store_test *t)
{
	char *earlier[COPIES_MAX + 1];
	char *path = arena_printf(&t->arena, "%s/%zu.copy", t->store, t->made++);
	for (size_t i = 0; i < t->count; i++)
		earlier[i] = t->copies[i].path;
	t->unix_us += SEC;
	OK(block_dir_begin(path, earlier, t->count, t->unix_us,
			   (struct block_trust){ .for_us = WEEK }, &t->found_damage, &t->err));
	return path;
}

static int pass(struct store_test *t, struct block_save *s, bool is_last)
{
	const struct block_pass p = { .root = t->tree,
				      .as_of_us = t->is_live ? 0 : time_unix_us() + HOUR,
				      .clones = is_last ? test_dir() : NULL,
				      .skips_young = t->skips_young };
	const bool failed = block_save_tree(s, p, &t->err) || block_save_end_pass(s, &t->err);
	if (!t->is_live)
		(void)usleep(TICK_US);
	return failed ? t->err.code : 0;
}

static struct block_summary end_copy(struct store_test *t, char *path)
{
	struct block_summary done;
	OK(block_dir_end(path, &done, &t->err));
	t->copies[t->count++] =
		(struct test_copy){ path, describe(t, t->tree), false, t->is_of_archive };
	return done;
}

static void remove_copy(struct store_test *t, size_t index)
{
	OK(dir_tree_remove(t->copies[index].path, &t->err));
	t->count--;
	memmove(&t->copies[index], &t->copies[index + 1], (t->count - index) * sizeof(*t->copies));
}

/* Returns the room that the copy has taken. */
static int64_t save(struct store_test *t)
{
	if (t->count == COPIES_MAX)
		remove_copy(t, 0);
	char *path = begin_copy(t);
	AUTO_FD int dir = block_dir_open_begun(path, &t->err);
	struct block_save *s = block_save_new(dir, count_room, t, &t->err);
	OK(!s || pass(t, s, false) || pass(t, s, true) || block_save_finish(s, &t->err));
	block_save_free(s);
	return end_copy(t, path).new_bytes;
}

/* ---- restoring ---- */

enum test_reader { BY_FILE, AS_TAR, BY_PACK, READER_COUNT };

/* Returns the restored tree. */
static char *restore(struct store_test *t, const char *path, enum test_reader reader,
		     struct block_damage *d)
{
	AUTO_BUF struct buf archive = BUF_INIT;
	char *root = path_in(t, test_dir(), "restored");
	struct tree_writer w;
	uint8_t sum[32];
	OK(dir_tree_remove(root, &t->err) || tree_writer_open(&w, root, 0, &t->err));
	if (reader == AS_TAR)
		OK(block_read_tar(path, collect, &archive, d, &t->err));
	if (reader == BY_PACK)
		OK(tar_pack(path, collect, &archive, &t->err));
	struct str rest = buf_view(&archive);
	OK(reader == BY_FILE  ? block_read_tree(path, &w, d, &t->err)
	   : reader == AS_TAR ? tar_unpack(&w, true, dole_out, &rest, &t->err)
			      : block_read_stream(dole_out, &rest, &w, d, sum, &t->err));
	tree_writer_close(&w);
	return root;
}

/* Only the contents of the files that the reader names may differ. Returns their number. */
static size_t check_copy(struct store_test *t, const struct test_copy *c, enum test_reader reader)
{
	struct block_damage d = { 0 };
	const char *root = restore(t, c->path, reader, &d);
	struct str got = str_of(describe(t, root)), wanted = str_of(c->model);
	size_t differing = 0, names = 0;
	TRUE(d.count == 0 || c->may_be_damaged);
	while (got.len > 0 || wanted.len > 0) {
		const struct str is = str_cut(&got, '\n'), should = str_cut(&wanted, '\n');
		differing += !str_eq(is, should);
		if (differing > 0 && d.count == 0)
			FAIL("reader %d has given\n" STR_FMT "\nin place of\n" STR_FMT, reader,
			     STR_ARG(is), STR_ARG(should));
	}
	for (struct str rest = buf_view(&d.paths); rest.len > 0;) {
		struct stat st;
		EQ_INT(lstat(path_in(t, root, str_cut(&rest, '\0').p), &st), 0);
		names += st.st_nlink;
	}
	EQ_INT(differing, names);
	buf_fini(&d.paths);
	return d.count;
}

static void check_newest(struct store_test *t)
{
	for (int reader = 0; reader < READER_COUNT; reader++)
		EQ_INT(check_copy(t, &t->copies[t->count - 1], (enum test_reader)reader), 0);
}

/* ---- single behaviours ---- */

TEST(blocks, a_copy_takes_room_for_the_changed_blocks_and_outlives_the_earlier_ones)
{
	struct store_test test, *t = &test;
	begin(t);
	shell(t, "mkdir a; head -c 20M /dev/urandom >a/large; truncate -s 30M a/holes");
	TRUE(save(t) < 20 * MIB + 100 * KIB);
	TRUE(save(t) < 2 * KIB);
	shell(t, "echo change | dd of=a/large bs=1 seek=9000000 conv=notrunc status=none; mv a b");
	TRUE(save(t) < BLOCK_BYTES + 2 * KIB);
	remove_copy(t, 0);
	remove_copy(t, 0);
	check_newest(t);
	TRUE(dir_tree_bytes(path_in(t, test_dir(), "restored")) < 21 * MIB);
	arena_fini(&t->arena);
}

/* Saves the tree as a rollback does, and turns it into the copy. Returns the bytes written. */
static int64_t roll_back(struct store_test *t, const struct test_copy *c)
{
	AUTO_BLOCK_INDEX struct block_index now = { 0 };
	char *path = path_in(t, t->store, "today");
	struct block_damage d = { 0 };
	struct block_difference expected, done;
	struct tree_writer w;
	OK(dir_tree_remove(path, &t->err) ||
	   block_dir_continue(path, c->path, t->unix_us, &t->err));
	AUTO_FD int dir = block_dir_open_begun(path, &t->err);
	struct block_save *s = block_save_new(dir, count_room, t, &t->err);
	t->packs_left = -1;
	OK(!s || pass(t, s, true) || block_save_finish(s, &t->err) ||
	   block_dir_end(path, &(struct block_summary){ 0 }, &t->err));
	block_save_free(s);
	const struct test_copy today = { path, describe(t, t->tree), false, t->is_of_archive };
	OK(block_index_open(dir, &now, &t->err) ||
	   block_read_difference(c->path, &now, NULL, &expected, &d, &t->err) ||
	   tree_writer_reopen(&w, t->tree, &t->err) ||
	   block_read_difference(c->path, &now, &w, &done, &d, &t->err));
	EQ_INT(w.bytes, expected.written_bytes);
	tree_writer_close(&w);
	EQ_INT(d.count, 0);
	EQ_STR(describe(t, t->tree), c->model);
	EQ_INT(check_copy(t, &today, BY_FILE), 0);
	return done.written_bytes;
}

TEST(blocks, a_rollback_writes_only_the_blocks_that_differ)
{
	struct store_test test, *t = &test;
	begin(t);
	shell(t, "head -c 3M /dev/urandom >rows; echo kept >kept; echo gone >gone; truncate -s 1M "
		 "holes");
	(void)save(t);
	shell(t, "put() { echo change | dd of=$1 bs=1 seek=$2 conv=notrunc status=none; }; "
		 "put rows 5000; put rows 4000000; put holes 9000; rm gone; mkdir -p new/dir");
	EQ_INT(roll_back(t, t->copies), BLOCK_BYTES + strlen("gone\n"));
	EQ_INT(roll_back(t, t->copies), 0);
	arena_fini(&t->arena);
}

struct test_receiver {
	struct tree_writer writer;
	struct tree_scan check;
};

static int receiver_on_record(void *receiver, const volume_Record *r, struct err *e)
{
	struct test_receiver *to = receiver;
	if (tree_writer_apply(&to->writer, r, e) != 0)
		return e->code;
	tree_scan_note(&to->check, r->path ? r->path : to->writer.file_entry->path, r);
	return 0;
}

/* Moves the tree to a node that has the copy. Returns the bytes sent. */
static int64_t move_onto(struct store_test *t, const struct test_copy *c)
{
	static const uint8_t key[AEAD_KEY_BYTES] = "made up";
	AUTO_BUF struct buf list = BUF_INIT;
	struct block_damage d = { 0 };
	struct test_receiver to = {
		.check = { .root = restore(t, c->path, BY_FILE, &d), .own = true, .key = key }
	};
	struct tree_scan from = {
		.root = t->tree, .emit = receiver_on_record, .arg = &to, .key = key
	};
	OK(tree_writer_reopen(&to.writer, to.check.root, &t->err) ||
	   tree_scan_pass(&to.check, false, &t->err));
	tree_scan_export(&to.check, &list);
	OK(tree_scan_import(&from, buf_view(&list), &t->err) ||
	   tree_scan_pass(&from, true, &t->err) || tree_writer_finish(&to.writer, &t->err) ||
	   tree_scan_pass(&to.check, true, &t->err));
	EQ_STR(describe(t, to.check.root), describe(t, t->tree));
	TRUE(memcmp(from.digest, to.check.digest, sizeof(from.digest)) == 0);
	tree_scan_fini(&from);
	tree_scan_fini(&to.check);
	tree_writer_close(&to.writer);
	buf_fini(&d.paths);
	return to.writer.bytes;
}

TEST(blocks, a_move_sends_only_what_an_earlier_copy_lacks)
{
	struct store_test test, *t = &test;
	struct tree_scan scan = { 0 };
	begin(t);
	shell(t, "head -c 3M /dev/urandom >rows; echo gone >gone");
	(void)save(t);
	shell(t, "echo change | dd of=rows bs=1 seek=5000 conv=notrunc status=none; mv gone new");
	EQ_INT(move_onto(t, t->copies), SCAN_BLOCK_BYTES + strlen("gone\n"));
	EQ_INT(tree_scan_import(&scan, STR("cut short"), &t->err), E_MALFORMED);
	arena_fini(&t->arena);
}

TEST(blocks, a_sparse_file_keeps_a_long_name_that_is_not_ascii)
{
	struct store_test test, *t = &test;
	begin(t);
	shell(t, "truncate -s 1M \xc3\xa4$(printf %0200d 1)");
	(void)save(t);
	check_newest(t);
	arena_fini(&t->arena);
}

TEST(blocks, scattered_changes_leave_neither_waste_nor_many_packs)
{
	struct store_test test, *t = &test;
	begin(t);
	shell(t, "head -c 2M /dev/urandom >rows");
	AUTO_FD int fd = open(path_in(t, t->tree, "rows"), O_WRONLY | O_CLOEXEC);
	for (int night = 0; night < 60; night++) {
		for (int i = 0; i < 25; i++)
			EQ_INT(pwrite(fd, &night, sizeof(night),
				      (off_t)rnd_below(&t->rnd, 2000000)),
			       4);
		(void)save(t);
		const struct dir_tree_usage used = dir_tree_measure(t->copies[t->count - 1].path);
		TRUE(used.bytes < 5 * MIB);
		TRUE(used.files < 40);
	}
	check_newest(t);
	arena_fini(&t->arena);
}

TEST(blocks, no_write_is_missed_within_a_tick_by_a_mapping_or_with_a_restored_mtime)
{
	struct store_test test, *t = &test;
	begin(t);
	shell(t, "echo before >hidden; echo before >mapped; touch -d 2020-01-01 hidden");
	AUTO_FD int fd = open(path_in(t, t->tree, "mapped"), O_RDWR | O_CLOEXEC);
	volatile char *page = mmap(NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0);
	t->is_live = true;
	for (int i = 0; i < 3; i++) { /* the page is dirty, so no time changes */
		*page = "123"[i];
		(void)save(t);
		check_newest(t);
	}
	t->is_live = false;
	(void)save(t);
	*page = '4';
	shell(t, "echo latter >hidden; touch -d 2020-01-01 hidden");
	(void)save(t);
	check_newest(t);
	(void)munmap((void *)page, 1);
	arena_fini(&t->arena);
}

/* As a failing disk would, so the file keeps its time. */
static void rot(const char *path, int64_t at)
{
	AUTO_FD int fd = open(path, O_RDWR | O_CLOEXEC);
	struct stat st;
	char byte = 0;
	EQ_INT(fstat(fd, &st), 0);
	at = st.st_size > 0 ? at % st.st_size : 0;
	TRUE(pread(fd, &byte, 1, at) >= 0);
	byte ^= 0x10;
	EQ_INT(pwrite(fd, &byte, 1, at), 1);
	EQ_INT(futimens(fd, (struct timespec[]){ st.st_atim, st.st_mtim }), 0);
}

/* NULL if the copy has no pack. */
static char *some_pack(struct store_test *t, const char *copy)
{
	struct dirent **names;
	const int count = scandir(copy, &names, NULL, alphasort), first = 4; /* after the indexes */
	char *path =
		count > first
			? path_in(t, copy, names[first + rnd_below(&t->rnd, count - first)]->d_name)
			: NULL;
	for (int i = 0; i < count; i++)
		free(names[i]);
	free(names);
	return path;
}

static void begin_with_rot(struct store_test *t)
{
	begin(t);
	shell(t, "for name in a b c; do head -c 10000 /dev/urandom >$name; done");
	(void)save(t);
	rot(some_pack(t, t->copies->path), 15000);
	t->copies->may_be_damaged = true;
}

TEST(blocks, damage_costs_one_file_and_the_copy_after_its_discovery_is_whole)
{
	struct store_test test, *t = &test;
	struct block_damage d = { 0 };
	uint8_t sum[32];
	begin_with_rot(t);
	OK(block_read_check(t->copies->path, &d, sum, &t->err));
	EQ_INT(block_read_explain(&d, "it", &t->err), E_CORRUPT);
	EQ_STR(t->err.text, "'it' is damaged in its file './b'");
	(void)save(t);
	check_newest(t);
	for (int reader = 0; reader < READER_COUNT; reader++)
		EQ_INT(check_copy(t, t->copies, (enum test_reader)reader), 1);
	buf_fini(&d.paths);
	arena_fini(&t->arena);
}

TEST(blocks, damage_that_nobody_has_found_ends_with_the_weekly_reading)
{
	struct store_test test, *t = &test;
	begin_with_rot(t);
	FALSE(t->found_damage);
	t->unix_us += WEEK;
	(void)save(t);
	TRUE(t->found_damage);
	check_newest(t);
	arena_fini(&t->arena);
}

TEST(blocks, a_damaged_index_is_reported_and_its_spare_serves)
{
	struct store_test test, *t = &test;
	struct block_damage d = { 0 };
	uint8_t sum[32];
	begin(t);
	shell(t, "echo text >file");
	(void)save(t);
	rot(path_in(t, t->copies->path, BLOCK_INDEX_FILE), 100);
	check_newest(t);
	EQ_INT(block_read_check(t->copies->path, &d, sum, &t->err), E_CORRUPT);
	arena_fini(&t->arena);
}

TEST(blocks, another_node_can_write_only_packs_and_the_index)
{
	AUTO_FD int dir = open(test_dir(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct err e = { 0 };
	EQ_INT(block_dir_receive(dir, "new-00000000000000ff", STR("?"), &e), 0);
	EQ_INT(block_dir_receive(dir, "new-00000000000000ff", STR("?"), &e), E_IO);
	EQ_INT(block_dir_receive(dir, "pack-00000000000000ff", STR("?"), &e), E_MALFORMED);
	EQ_INT(block_dir_receive(dir, "new-00000000000000ff/..", STR("?"), &e), E_MALFORMED);
}

/* ---- random histories ---- */

static uint64_t below(struct store_test *t, uint64_t n)
{
	return rnd_below(&t->rnd, n);
}

static char *old_path(struct store_test *t)
{
	return t->paths[below(t, t->path_count)];
}

/* It may exist, or lie below a file. Then the change fails, and that is one more history. */
static char *new_path(struct store_test *t)
{
	static const char *const names[] = { "a",           "a.b",  "a b",      "-",       "index",
					     "line\nbreak", "\xff", "\xc3\xa4", ".hidden", "a\\b" };
	const char *name = below(t, 20) == 0 ? arena_printf(&t->arena, "%0200d", 1)
					     : names[below(t, ARRAY_LEN(names))];
	char *path = path_in(t, below(t, 2) ? t->tree : old_path(t), name);
	if (t->path_count < ARRAY_LEN(t->paths) && strlen(path) < 1000)
		t->paths[t->path_count++] = path;
	return path;
}

static int64_t some_size(struct store_test *t)
{
	static const int64_t limits[] = { 10, 5000, 20000, 600000 };
	const int64_t size = (int64_t)below(t, (uint64_t)limits[below(t, ARRAY_LEN(limits))]);
	return below(t, 4) == 0 ? size - size % BLOCK_BYTES : size;
}

static void write_somewhere(struct store_test *t, const char *path)
{
	AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0644);
	const size_t len = (size_t)some_size(t);
	AUTO_FREE uint64_t *words = xcalloc(len / 8 + 1, 8);
	const bool is_zeros = below(t, 5) == 0;
	struct stat st;
	if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode))
		return;
	for (size_t i = 0; !is_zeros && i <= len / 8; i++)
		words[i] = rnd_u64(&t->rnd);
	EQ_INT(pwrite(fd, words, len, some_size(t)), len);
	if (below(t, 4) == 0)
		EQ_INT(ftruncate(fd, some_size(t)), 0);
	if (below(t, 3) == 0)
		EQ_INT(futimens(fd, (struct timespec[]){ st.st_atim, st.st_mtim }), 0);
}

static int change_entry(struct store_test *t)
{
	const char *old = old_path(t);
	switch (below(t, 14)) {
	case 0:
	case 1:
		return mkdir(new_path(t), 0750);
	case 2:
		return symlink("/nowhere/\xfe", new_path(t));
	case 3:
		return mkfifo(new_path(t), 0640);
	case 4:
		return link(old, new_path(t));
	case 5:
		return rename(old, new_path(t));
	case 6:
		return old == t->tree ? 0 : remove(old);
	case 7:
		return lchown(old, (uid_t)below(t, 100000), (gid_t)below(t, 3));
	case 8:
		return chmod(old, 0700 | (mode_t)below(t, 010000));
	case 9:
		return below(t, 3) ? lsetxattr(old, "user.a", t, 1 + below(t, 40), 0)
				   : lremovexattr(old, "user.a");
	default:
		write_somewhere(t, below(t, 2) ? old : new_path(t));
		return 0;
	}
}

static void change_tree(struct store_test *t)
{
	for (uint64_t i = below(t, 12); i > 0; i--)
		(void)change_entry(t);
}

static int fill_from_tar(struct store_test *t, struct block_save *s)
{
	AUTO_BUF struct buf archive = BUF_INIT;
	OK(tar_pack(t->tree, collect, &archive, &t->err));
	struct str rest = buf_view(&archive);
	OK(tar_read_records(true, dole_out, &rest, block_save_record, s, &t->err));
	return block_save_end_pass(s, &t->err);
}

/* Returns false if the disk got full. The tree changes between passes, and earlier copies may go. */
static bool fill_somehow(struct store_test *t, const char *path)
{
	AUTO_FD int dir = block_dir_open_begun(path, &t->err);
	struct block_save *s = block_save_new(dir, count_room, t, &t->err);
	TRUE(s != NULL);
	if (t->count > 0 && below(t, 5) == 0)
		remove_copy(t, t->count - 1);
	for (uint64_t i = below(t, 3); i > 0; i--) {
		t->skips_young = below(t, 2);
		OK(pass(t, s, false));
		change_tree(t);
	}
	t->skips_young = false;
	t->is_of_archive = below(t, 4) == 0;
	OK(t->is_of_archive ? fill_from_tar(t, s) : pass(t, s, below(t, 2)));
	const int rc = block_save_finish(s, &t->err);
	block_save_free(s);
	TRUE(rc == 0 || rc == E_NOSPACE);
	return rc == 0;
}

/* Leaves the begun directory with any part of what was written into it. */
static void lose_writes(struct store_test *t, const char *path)
{
	AUTO_FD int dir = block_dir_open_begun(path, &t->err);
	DIR *d = fdopendir(dup(dir));
	bool has_lost = false;
	for (const struct dirent *de; (de = readdir(d));) {
		AUTO_FD int fd = cstr_starts(de->d_name, BLOCK_PACK_PREFIX)
					 ? -1
					 : openat(dir, de->d_name, O_WRONLY | O_CLOEXEC);
		if (fd < 0 || below(t, 2))
			continue;
		EQ_INT(ftruncate(fd, (off_t)below(t, (uint64_t)lseek(fd, 0, SEEK_END))), 0);
		has_lost = true;
	}
	(void)closedir(d);
	/* Nor would such a copy pass for whole if the disk had lost those writes silently. */
	if (has_lost)
		TRUE(block_dir_end(path, &(struct block_summary){ 0 }, &t->err) != 0);
	TRUE(access(path, F_OK) != 0);
	t->made--; /* the next attempt meets these rests */
}

static void save_somehow(struct store_test *t)
{
	if (t->count == COPIES_MAX)
		remove_copy(t, below(t, t->count));
	char *path = begin_copy(t);
	t->packs_left = below(t, 10) == 0 ? 0 : -1;
	if (!fill_somehow(t, path) || below(t, 6) == 0) {
		lose_writes(t, path);
		return;
	}
	(void)end_copy(t, path);
	EQ_INT(check_copy(t, &t->copies[t->count - 1], (enum test_reader)below(t, READER_COUNT)),
	       0);
}

/* Rot is then found as by a proof. Other damage shows in the file's time or size. */
static void damage_somehow(struct store_test *t)
{
	const char *pack = some_pack(t, t->copies[below(t, t->count)].path);
	const uint64_t kind = below(t, 4);
	for (size_t i = 0; pack && i < t->count; i++)
		t->copies[i].may_be_damaged |=
			access(path_in(t, t->copies[i].path, strrchr(pack, '/') + 1), F_OK) == 0;
	if (pack && kind == 0)
		EQ_INT(unlink(pack), 0);
	else if (pack && kind == 1)
		EQ_INT(truncate(pack, (off_t)below(t, 5000)), 0);
	else if (pack)
		rot(pack, (int64_t)below(t, INT32_MAX));
	for (size_t i = 0; kind > 1 && i < t->count; i++) {
		struct block_damage d = { 0 };
		uint8_t sum[32];
		OK(block_read_check(t->copies[i].path, &d, sum, &t->err));
		EQ_INT(check_copy(t, &t->copies[i], BY_PACK), d.count);
		buf_fini(&d.paths);
	}
}

static void use_some_copy(struct store_test *t)
{
	const struct test_copy *c = &t->copies[below(t, t->count)];
	const uint64_t kind = below(t, 6);
	if (kind == 0 && c->is_of_archive)
		EQ_INT(block_read_difference(c->path, &(struct block_index){ 0 }, NULL,
					     &(struct block_difference){ 0 },
					     &(struct block_damage){ 0 }, &t->err),
		       E_UNSUPPORTED);
	else if (kind == 0 && !c->may_be_damaged)
		(void)roll_back(t, c);
	else if (kind == 1)
		(void)move_onto(t, c);
	else
		(void)check_copy(t, c, (enum test_reader)below(t, READER_COUNT));
}

static void play_history(struct store_test *t, size_t rounds,
			 void (*save_tree)(struct store_test *t))
{
	for (size_t round = 0; round < rounds; round++) {
		change_tree(t);
		save_tree(t);
		t->unix_us += below(t, 10) == 0 ? WEEK : 0;
		if (t->count > 0 && below(t, 6) == 0)
			damage_somehow(t);
		if (t->count > 0)
			use_some_copy(t);
	}
}

TEST(blocks, every_restore_of_a_random_history_equals_its_model)
{
	struct store_test test, *t = &test;
	begin(t);
	play_history(t, test_rounds(40), save_somehow);
	arena_fini(&t->arena);
}

/* ---- power cuts, on an ext4 of its own ---- */

/* With these options, ext4 orders no data by itself. */
static void mount_store(struct store_test *t)
{
	shell(t, "mount -o loop,data=writeback,noauto_da_alloc ../disk ../store");
}

/* In a child, which stops at each system call. */
static int save_traced(struct store_test *t, const char *path)
{
	char *earlier[COPIES_MAX + 1];
	for (size_t i = 0; i < t->count; i++)
		earlier[i] = t->copies[i].path;
	if (ptrace(PTRACE_TRACEME, 0, NULL, NULL) != 0 || raise(SIGSTOP) != 0 ||
	    block_dir_begin(path, earlier, t->count, t->unix_us,
			    (struct block_trust){ .for_us = WEEK }, &t->found_damage, &t->err) != 0)
		return 1;
	struct block_save *s =
		block_save_new(block_dir_open_begun(path, &t->err), count_room, t, &t->err);
	return !s || pass(t, s, false) || pass(t, s, true) || block_save_finish(s, &t->err) ||
	       block_dir_end(path, &(struct block_summary){ 0 }, &t->err);
}

static bool changes_disk(long call)
{
	static const long calls[] = { SYS_write,     SYS_pwrite64, SYS_fsync,
				      SYS_mkdir,     SYS_linkat,   SYS_unlinkat,
				      SYS_utimensat, SYS_rename,   SYS_renameat };
	for (size_t i = 0; i < ARRAY_LEN(calls); i++)
		if (calls[i] == call)
			return true;
	return false;
}

/* Lets the child begin or end so many calls that change the disk. Returns whether it has finished. */
static bool run_until(pid_t child, uint64_t stops)
{
	int status;
	EQ_INT(waitpid(child, &status, 0), child);
	while (WIFSTOPPED(status) && stops > 0) {
		EQ_INT(ptrace(PTRACE_SYSCALL, child, NULL, NULL), 0);
		EQ_INT(waitpid(child, &status, 0), child);
		stops -=
			changes_disk(ptrace(PTRACE_PEEKUSER, child, ORIG_RAX * sizeof(long), NULL));
	}
	TRUE(WIFSTOPPED(status) || status == 0);
	return !WIFSTOPPED(status);
}

static void save_and_cut_power(struct store_test *t)
{
	char *path = arena_printf(&t->arena, "%s/%zu.copy", t->store, t->made++);
	const uint32_t how = below(t, 2) ? EXT4_KEEP_JOURNAL : EXT4_LOSE_JOURNAL;
	t->unix_us += SEC;
	if (t->count == COPIES_MAX || (t->count > 1 && below(t, 4) == 0))
		remove_copy(t, below(t, t->count));
	const pid_t child = fork();
	if (child == 0)
		_exit(save_traced(t, path));
	const bool has_finished = run_until(child, 1 + below(t, 100));
	int disk = open(t->store, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	EQ_INT(ioctl(disk, (int)EXT4_SHUTDOWN, &how), 0);
	auto_fd_(&disk);
	if (!has_finished)
		TRUE(kill(child, SIGKILL) == 0 && waitpid(child, NULL, 0) == child);
	shell(t, "umount ../store");
	mount_store(t);
	if (access(path, F_OK) == 0)
		t->copies[t->count++] =
			(struct test_copy){ path, describe(t, t->tree), false, t->is_of_archive };
	else
		FALSE(has_finished);
	for (size_t i = 0; i < t->count; i++) {
		struct block_damage d = { 0 };
		uint8_t sum[32];
		OK(block_read_check(t->copies[i].path, &d, sum, &t->err));
		EQ_INT(check_copy(t, &t->copies[i], BY_FILE), d.count);
		buf_fini(&d.paths);
	}
}

TEST(blocks, a_copy_is_whole_or_absent_after_a_power_cut_at_any_write)
{
	struct store_test test, *t = &test;
	if (access("/dev/loop-control", W_OK) != 0 || unshare(CLONE_NEWNS) != 0) {
		printf("left out, needs root\n");
		return;
	}
	begin(t);
	t->store = path_in(t, test_dir(), "store");
	shell(t, "mount --make-rprivate /; mkdir ../store; truncate -s 256M ../disk; "
		 "mke2fs -q -t ext4 -b 4096 -J size=4 ../disk");
	mount_store(t);
	play_history(t, test_rounds(12), save_and_cut_power);
	shell(t, "umount ../store");
	arena_fini(&t->arena);
}
