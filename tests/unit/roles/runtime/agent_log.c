/* SPDX-License-Identifier: Apache-2.0 */
/* Rotation of a task's output: where it is cut, what files are left, what a task may ask for. */
#include <fcntl.h>
#include <sys/stat.h>

#include "net/limits.h"
#include "roles/runtime/supervisor/log_file.h"
#include "roles/agent/log_rules.h"
#include "tests/lib/test.h"

static size_t cut(int64_t size, bool in_line, int64_t max, const char *data, bool *full)
{
	return log_file_cut(size, in_line, max, str_of(data), full);
}

TEST(agent_log, what_fits_is_written_up_to_the_last_byte)
{
	bool full;
	EQ_INT(cut(0, false, 8, "one\ntwo\n", &full), 8);
	FALSE(full);
	EQ_INT(cut(4, false, 8, "two\n", &full), 4);
	FALSE(full);
	EQ_INT(cut(1000, true, 0, "no bound", &full), 8);
	FALSE(full);
}

TEST(agent_log, a_file_is_full_at_the_last_line_that_fits)
{
	bool full;
	EQ_INT(cut(0, false, 10, "one\ntwo\nthree\n", &full), 8);
	TRUE(full);
	EQ_INT(cut(8, false, 10, "three\n", &full), 0);
	TRUE(full);
	EQ_INT(cut(20, false, 10, "three\n", &full), 0);
	TRUE(full);
}

TEST(agent_log, a_line_that_is_longer_than_a_file_makes_the_file_longer)
{
	bool full;
	EQ_INT(cut(0, false, 4, "a long line\nnext\n", &full), 12);
	TRUE(full);
	EQ_INT(cut(9, true, 10, "ends here\nnext\n", &full), 10);
	TRUE(full);
	EQ_INT(cut(9, true, 10, "still no end", &full), 12);
	FALSE(full);
	EQ_INT(cut(0, false, 10, "still no end", &full), 12);
	FALSE(full);
}

TEST(agent_log, a_line_without_end_is_torn_at_last)
{
	bool full;
	EQ_INT(cut(10 + LIMIT_TASK_LINE_BYTES - 3, true, 10, "abc", &full), 3);
	FALSE(full);
	EQ_INT(cut(10 + LIMIT_TASK_LINE_BYTES - 3, true, 10, "abcd", &full), 4);
	TRUE(full);
}

/* ---- files ---- */

struct place {
	char path[64];
	int dir;
	struct log_file f;
};

static void place_fini(struct place *p)
{
	AUTO_FREE char *remove = xasprintf("rm -r '%s'", p->path);
	log_file_close(&p->f);
	(void)close(p->dir);
	EQ_INT(system(remove), 0);
}
#define AUTO_PLACE __attribute__((cleanup(place_fini)))

static void place_init(struct place *p, int64_t max, unsigned files)
{
	struct err e = { 0 };
	(void)strcpy(p->path, "/tmp/dcos-unit-log.XXXXXX");
	TRUE(mkdtemp(p->path) != NULL);
	p->dir = open(p->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	EQ_INT(log_file_open(&p->f, p->dir, "out", max, files, &e), 0);
}

static const char *content(const struct place *p, const char *name)
{
	static char text[256];
	AUTO_FD int fd = openat(p->dir, name, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd < 0 ? 0 : read(fd, text, sizeof(text) - 1);
	text[n > 0 ? n : 0] = '\0';
	return fd < 0 ? "(none)" : text;
}

static void put(struct place *p, const char *text) { log_file_write(&p->f, str_of(text)); }

TEST(agent_log, numbers_go_up_and_the_last_file_goes)
{
	AUTO_PLACE struct place p;
	place_init(&p, 6, 2);
	put(&p, "one\ntwo\nthree\nfour\n");
	EQ_STR(content(&p, "out"), "four\n");
	EQ_STR(content(&p, "out.1"), "three\n");
	EQ_STR(content(&p, "out.2"), "two\n");
	EQ_STR(content(&p, "out.3"), "(none)");
	EQ_STR(content(&p, "out.new"), "(none)");
}

TEST(agent_log, no_rotated_file_need_be_kept)
{
	AUTO_PLACE struct place p;
	place_init(&p, 6, 0);
	put(&p, "one\ntwo\n");
	EQ_STR(content(&p, "out"), "two\n");
	EQ_STR(content(&p, "out.1"), "(none)");
}

TEST(agent_log, a_task_that_removes_or_replaces_its_files_harms_nobody)
{
	AUTO_PLACE struct place p;
	place_init(&p, 6, 2);
	put(&p, "one\n");
	EQ_INT(unlinkat(p.dir, "out", 0), 0);
	EQ_INT(symlinkat("/dev/full", p.dir, "out"), 0);
	EQ_INT(symlinkat("/dev/full", p.dir, "out.new"), 0);
	put(&p, "two\nthree\n");
	EQ_STR(content(&p, "out"), "three\n");
	struct stat st;
	EQ_INT(fstatat(p.dir, "out", &st, AT_SYMLINK_NOFOLLOW), 0);
	TRUE(S_ISREG(st.st_mode));
}

TEST(agent_log, where_rotation_is_not_possible_the_file_grows_on)
{
	AUTO_PLACE struct place p;
	place_init(&p, 6, 1);
	put(&p, "one\n");
	EQ_INT(mkdirat(p.dir, "out.new", 0700), 0);
	put(&p, "two\nthree\n");
	EQ_STR(content(&p, "out"), "one\ntwo\nthree\n");
	EQ_INT(unlinkat(p.dir, "out.new", AT_REMOVEDIR), 0);
	put(&p, "four\n");
	EQ_STR(content(&p, "out"), "four\n");
	EQ_STR(content(&p, "out.1"), "one\ntwo\nthree\n");
}

TEST(agent_log, what_could_not_be_written_is_said_once_something_can)
{
	AUTO_PLACE struct place p;
	place_init(&p, 0, 0);
	int fd = p.f.fd;
	p.f.fd = open("/dev/full", O_WRONLY | O_CLOEXEC);
	put(&p, "gone\n");
	put(&p, "gone too\n");
	(void)close(p.f.fd);
	p.f.fd = fd;
	put(&p, "here\n");
	EQ_STR(content(&p, "out"), "(14 bytes of output were lost here: No space left on device)\nhere\n");
}

/* ---- rules ---- */

TEST(agent_log, a_task_may_ask_for_its_own_rules)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *env[] = { "A=b", "CONTAINER_LOGGER_MAX_STDOUT_SIZE=10MB", "CONTAINER_LOGGER_LOGROTATE_STDERR_OPTIONS=compress\n  rotate 5\nnodelaycompress" };
	dcos_ContainerSpec s = { .env = env, .env_count = ARRAY_LEN(env) };
	struct err e = { 0 };
	EQ_INT(log_rules_build(&a, 2 * MIB, 9, &s, &e), 0);
	EQ_INT(s.log_stdout->max_bytes, 10 * MIB);
	EQ_INT(s.log_stdout->files, 9);
	EQ_INT(s.log_stderr->max_bytes, 2 * MIB);
	EQ_INT(s.log_stderr->files, 5);
}

TEST(agent_log, sizes_are_also_read_under_the_names_of_dcos_1_13)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *env[] = {
		"CONTAINER_LOGGER_LOGROTATE_MAX_STDOUT_SIZE=8MB",
		"CONTAINER_LOGGER_LOGROTATE_MAX_STDERR_SIZE=1KB",
	};
	dcos_ContainerSpec s = { .env = env, .env_count = ARRAY_LEN(env) };
	struct err e = { 0 };
	EQ_INT(log_rules_build(&a, 2 * MIB, 9, &s, &e), 0);
	EQ_INT(s.log_stdout->max_bytes, 8 * MIB);
	EQ_INT(s.log_stderr->max_bytes, 2 * MIB);
}

TEST(agent_log, rules_that_make_no_sense_are_refused)
{
	static const char *const bad[] = {
		"CONTAINER_LOGGER_MAX_STDOUT_SIZE=", "CONTAINER_LOGGER_MAX_STDOUT_SIZE=4095", "CONTAINER_LOGGER_MAX_STDERR_SIZE=many",
		"CONTAINER_LOGGER_LOGROTATE_STDOUT_OPTIONS=rotate", "CONTAINER_LOGGER_LOGROTATE_STDOUT_OPTIONS=rotate -1",
		"CONTAINER_LOGGER_LOGROTATE_STDERR_OPTIONS=rotate 101",
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		char *env[] = { (char *)bad[i] };
		dcos_ContainerSpec s = { .env = env, .env_count = 1 };
		struct err e = { 0 };
		EQ_INT(log_rules_build(&a, 2 * MIB, 9, &s, &e), E_INVALID);
	}
	char *least[] = { "CONTAINER_LOGGER_MAX_STDOUT_SIZE=4KB", "CONTAINER_LOGGER_LOGROTATE_STDOUT_OPTIONS=rotate 100" };
	dcos_ContainerSpec s = { .env = least, .env_count = 2 };
	struct err e = { 0 };
	EQ_INT(log_rules_build(&a, 2 * MIB, 9, &s, &e), 0);
	EQ_INT(s.log_stdout->files, LIMIT_LOG_FILES);
}
