/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "roles/log/logs/log_reader.h"

#define BEGIN_US (1800000000 * SEC)
#define LINES_MAX 3000

struct made { char *line[LINES_MAX]; size_t count; };

static void append(const char *name, const char *line)
{
	AUTO_FREE char *path = xasprintf("%s/%s", test_dir(), name);
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
	TRUE(write(fd, line, strlen(line)) == (ssize_t)strlen(line));
	TRUE(write(fd, "\n", 1) == 1);
}

/* As the log role rotates: copy, then cut. */
static void rotate(struct log_reader *rd, const char *name)
{
	struct err e = { 0 };
	for (int age = 50; age > 0; age--) {
		AUTO_FREE char *from = xasprintf("%s/%s.%d", test_dir(), name, age), *to = xasprintf("%s/%s.%d", test_dir(), name, age + 1);
		(void)rename(from, to);
	}
	AUTO_FREE char *path = xasprintf("%s/%s", test_dir(), name), *copy = xasprintf("%s/%s.1", test_dir(), name), *text = NULL;
	if (file_read(path, &text, &e) != 0)
		return;
	EQ_INT(file_write_text(copy, 0600, text, &e), 0);
	EQ_INT(truncate(path, 0), 0);
	if (rd)
		log_reader_rotated(rd, name);
}

/* Lines of a cluster's components; some state no time and belong to the one before. */
static void write_line(struct made *m, struct rnd *rnd, const char *name)
{
	char when[32];
	time_iso(BEGIN_US + (int64_t)m->count * SEC, when);
	char *line = xasprintf("%s INFO %s: line %zu %.*s", when, name, m->count, (int)rnd_below(rnd, 300),
			       "................................................................................................................"
			       "................................................................................................................"
			       "................................................................................................................");
	m->line[m->count++] = line;
	append(name, line);
}

static struct log_reader reader_of(const char *const *names, size_t count)
{
	struct log_reader rd;
	log_reader_init(&rd, test_dir(), BEGIN_US + LINES_MAX * SEC);
	for (size_t i = 0; i < count; i++)
		TRUE(log_reader_add(&rd, str_of(names[i]), names[i]));
	return rd;
}

static const char *const names[] = { "a.log", "b.log", "c.log" };

static void free_lines(struct made *m)
{
	while (m->count > 0)
		free(m->line[--m->count]);
}

TEST(log_reader, a_rotation_in_progress_hides_no_file)
{
	struct log_line l;
	append("a.log.2", "one");
	append("a.log.1", "two");
	append("a.log", "three");
	struct log_reader rd = reader_of(names, 1);
	for (int age = 2; age > 0; age--) {
		AUTO_FREE char *from = xasprintf("%s/a.log.%d", test_dir(), age);
		AUTO_FREE char *to = xasprintf("%s/a.log.%d", test_dir(), age + 1);
		EQ_INT(rename(from, to), 0);
	}
	TRUE(log_reader_next(&rd, &l) && str_eq(l.line, STR("one")));
	TRUE(log_reader_next(&rd, &l) && str_eq(l.line, STR("two")));
	TRUE(log_reader_next(&rd, &l) && str_eq(l.line, STR("three")));
	log_reader_fini(&rd);
}

TEST(log_reader, lines_of_all_logs_come_in_order_through_rotations_in_both_directions)
{
	struct rnd rnd;
	struct made m = { .count = 0 };
	struct log_line l;
	rnd_seed(&rnd, test_seed());
	while (m.count < LINES_MAX) {
		write_line(&m, &rnd, names[rnd_below(&rnd, 3)]);
		if (rnd_below(&rnd, 400) == 0)
			rotate(NULL, names[rnd_below(&rnd, 3)]);
	}
	struct log_reader rd = reader_of(names, 3);
	for (size_t i = 0; i < m.count; i++) {
		TRUE(log_reader_next(&rd, &l));
		EQ_STR(l.line, m.line[i]);
		EQ_INT(l.at_us, BEGIN_US + (int64_t)i * SEC);
	}
	FALSE(log_reader_next(&rd, &l));
	for (size_t i = m.count; i-- > 0;) {
		TRUE(log_reader_prev(&rd, &l));
		EQ_STR(l.line, m.line[i]);
	}
	FALSE(log_reader_prev(&rd, &l));

	/* Any line's cursor leads behind it, also for a reader that is new. */
	for (int round = 0; round < 50; round++) {
		size_t at = rnd_below(&rnd, (uint32_t)m.count - 1);
		AUTO_BUF struct buf cursor = BUF_INIT;
		log_reader_to_begin(&rd);
		for (size_t i = 0; i <= at; i++)
			TRUE(log_reader_next(&rd, &l));
		log_cursor_write(&l, 0, 0, &cursor);
		struct log_reader other = reader_of(names, 3);
		TRUE(log_reader_seek(&other, buf_view(&cursor)));
		TRUE(log_reader_next(&other, &l));
		EQ_STR(l.line, m.line[at + 1]);
		TRUE(log_reader_seek(&other, buf_view(&cursor)));
		TRUE(log_reader_prev(&other, &l));
		EQ_STR(l.line, m.line[at]);
		log_reader_fini(&other);
	}
	log_reader_fini(&rd);
	free_lines(&m);
}

TEST(log_reader, a_reader_that_follows_loses_nothing_by_rotations)
{
	struct rnd rnd;
	struct made m = { .count = 0 };
	struct log_line l;
	size_t seen = 0;
	rnd_seed(&rnd, test_seed());
	write_line(&m, &rnd, "a.log");
	struct log_reader rd = reader_of(names, 1);
	rd.whole_lines = true;
	while (m.count < 1000) {
		for (uint32_t n = rnd_below(&rnd, 20); n > 0; n--)
			write_line(&m, &rnd, "a.log");
		if (rnd_below(&rnd, 5) == 0)
			rotate(&rd, "a.log");
		if (rnd_below(&rnd, 3) == 0)
			continue;
		log_reader_again(&rd);
		while (log_reader_next(&rd, &l))
			EQ_STR(l.line, m.line[seen++]);
		EQ_INT(seen, m.count);
	}
	log_reader_fini(&rd);
	free_lines(&m);
}

TEST(log_reader, a_line_that_is_being_written_waits_and_a_log_may_begin_later)
{
	struct log_line l;
	struct log_reader rd = reader_of(names, 1);
	rd.whole_lines = true;
	FALSE(log_reader_next(&rd, &l));
	AUTO_FREE char *path = xasprintf("%s/a.log", test_dir());
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
	TRUE(write(fd, "half", 4) == 4);
	log_reader_again(&rd);
	FALSE(log_reader_next(&rd, &l));
	TRUE(write(fd, " done\n\nnext", 11) == 11);
	log_reader_again(&rd);
	TRUE(log_reader_next(&rd, &l));
	EQ_STR(l.line, "half done");
	TRUE(log_reader_next(&rd, &l));
	EQ_STR(l.line, "");
	FALSE(log_reader_next(&rd, &l));
	rd.whole_lines = false;
	log_reader_again(&rd);
	TRUE(log_reader_next(&rd, &l));
	EQ_STR(l.line, "next");
	log_reader_fini(&rd);
}

TEST(log_reader, what_is_no_cursor_is_refused)
{
	struct log_reader rd = reader_of(names, 1);
	FALSE(log_reader_seek(&rd, STR("")));
	FALSE(log_reader_seek(&rd, STR("s=1;i=2")));
	FALSE(log_reader_seek(&rd, STR("s=1;i=2;b=0;m=0;t=zz;x=0")));
	FALSE(log_reader_seek(&rd, STR("i=1;s=2;b=0;m=0;t=0;x=0")));
	TRUE(log_reader_seek(&rd, STR("s=ffffffffffffffffffffffffffffffff;i=ffffffffffffffff;b=0;m=0;t=ffffffffffffffff;x=0")));
	log_reader_fini(&rd);
}
