/* SPDX-License-Identifier: Apache-2.0 */
/* See log_reader.h. Rotated files are told apart by their inodes, since their numbers change at each rotation. */
#include "roles/log/logs/log_reader.h"

#include <stdio.h>

#include "net/base/map.h"
#include "net/limits.h"
#include "roles/log/logs/log_files.h"
#include "roles/log/logs/scan.h"

#define WINDOW_BYTES (2 * LIMIT_LOG_LINE_BYTES)
#define LOOK_BACK_BYTES 2048                     /* searched for a multi-line message's time */
#define NEAR_BYTES (WINDOW_BYTES / 2)            /* a binary search by time turns linear here */
#define SEARCHES_MAX 8                           /* for the next file, while rotations go on */

void log_reader_init(struct log_reader *rd, const char *top, int64_t now_us)
{
	*rd = (struct log_reader){ .top = top, .now_us = now_us };
}

void log_reader_fini(struct log_reader *rd)
{
	for (size_t i = 0; i < rd->count; i++) {
		struct log_text *t = &rd->texts[i];
		if (t->fd >= 0)
			(void)close(t->fd);
		free(t->name);
		free(t->path);
		free(t->window);
	}
	log_times_fini(&rd->times);
	rd->count = 0;
}

/* ---- files ---- */

/* Opens PATH.age, or the current file for age 0. */
static int open_file(const struct log_reader *rd, const struct log_text *t, unsigned age)
{
	AUTO_FREE char *path = age > 0 ? xasprintf("%s.%u", t->path, age) : xstrdup(t->path);
	return log_file_below(rd->top, path);
}

static void enter(struct log_text *t, int fd, int64_t offset)
{
	if (t->fd >= 0)
		(void)close(t->fd);
	t->fd = fd;
	t->offset = offset;
	t->window_len = 0;
	t->time_us = 0;
	t->found = LOG_UNREAD;
}

static int64_t size_of(int fd)
{
	struct stat st;
	return fd >= 0 && fstat(fd, &st) == 0 ? st.st_size : 0;
}

static bool same_file(int a, int b)
{
	struct stat x, y;
	return a >= 0 && b >= 0 && fstat(a, &x) == 0 && fstat(b, &y) == 0 && x.st_ino == y.st_ino && x.st_dev == y.st_dev;
}

/*
 * Opens the files next to t's file; -1 if there is none. If t's file was deleted, *newer is the
 * oldest file. A rotation in progress leaves out one number, or gives a file two names.
 */
static void find_neighbours(const struct log_reader *rd, const struct log_text *t, int *newer, int *older)
{
	*newer = *older = -1;
	for (unsigned age = 0, missing = 0; age <= LIMIT_LOG_FILES && missing < 2; age++) {
		AUTO_FD int fd = open_file(rd, t, age);
		missing = fd < 0 ? missing + 1 : 0;
		if (same_file(fd, t->fd)) {
			*older = open_file(rd, t, age + 1);
			return;
		}
		if (fd >= 0 && *newer >= 0)
			(void)close(*newer);
		if (fd >= 0)
			*newer = MOVE_FD(fd);
	}
}

/* Repeats the search until two agree: files that are renamed during one may be overlooked. */
static void neighbours(const struct log_reader *rd, const struct log_text *t, int *newer, int *older)
{
	find_neighbours(rd, t, newer, older);
	for (int i = 0; i < SEARCHES_MAX && *newer >= 0; i++) {
		AUTO_FD int newer_before = *newer, older_before UNUSED = *older;
		find_neighbours(rd, t, newer, older);
		if (same_file(newer_before, *newer))
			return;
	}
}

/* `size` is that of t's file before the last read. Returns false if there is nothing more to read. */
static bool go_newer(const struct log_reader *rd, struct log_text *t, int64_t size)
{
	AUTO_FD int newer = -1, older = -1;
	neighbours(rd, t, &newer, &older);
	if (newer >= 0 && size_of(t->fd) > size)
		return true;                             /* it got more lines before it was rotated */
	if (newer >= 0)
		enter(t, MOVE_FD(newer), 0);
	else if (size_of(t->fd) < t->offset)
		enter(t, MOVE_FD(t->fd), 0);             /* the file was truncated */
	else
		return false;
	return true;
}

static bool go_older(const struct log_reader *rd, struct log_text *t)
{
	AUTO_FD int newer = -1, older = -1;
	neighbours(rd, t, &newer, &older);
	if (older < 0)
		return false;
	int64_t size = size_of(older);
	enter(t, MOVE_FD(older), size);
	return true;
}

static void to_end(const struct log_reader *rd, struct log_text *t)
{
	int fd = open_file(rd, t, 0);
	enter(t, fd, size_of(fd));
}

static void to_begin(const struct log_reader *rd, struct log_text *t)
{
	int fd = open_file(rd, t, 0);
	for (unsigned age = 1; age <= LIMIT_LOG_FILES; age++) {
		int older = open_file(rd, t, age);
		if (older < 0)
			break;
		if (fd >= 0)
			(void)close(fd);
		fd = older;
	}
	enter(t, fd, 0);
}

bool log_reader_add(struct log_reader *rd, struct str name, const char *path)
{
	if (rd->count == LOG_READER_TEXTS)
		return false;
	struct log_text *t = &rd->texts[rd->count++];
	*t = (struct log_text){ .name = str_dup(name), .path = xstrdup(path), .fd = -1 };
	to_begin(rd, t);
	return true;
}

void log_reader_to_begin(struct log_reader *rd)
{
	for (size_t i = 0; i < rd->count; i++)
		to_begin(rd, &rd->texts[i]);
}

void log_reader_to_end(struct log_reader *rd)
{
	for (size_t i = 0; i < rd->count; i++)
		to_end(rd, &rd->texts[i]);
}

void log_reader_again(struct log_reader *rd)
{
	for (size_t i = 0; i < rd->count; i++) {
		rd->texts[i].found = LOG_UNREAD;
		rd->texts[i].window_len = 0;
		free(MOVE(rd->texts[i].window));
	}
}

void log_reader_rotated(struct log_reader *rd, const char *path)
{
	for (size_t i = 0; i < rd->count; i++) {
		struct log_text *t = &rd->texts[i];
		AUTO_FD int live = open_file(rd, t, 0);
		int64_t offset = t->offset;
		if (strcmp(t->path, path) == 0 && same_file(live, t->fd))
			enter(t, open_file(rd, t, 1), offset);
	}
}

/* ---- lines of one log ---- */

static void load(struct log_text *t, int64_t from)
{
	if (!t->window)
		t->window = xmalloc(WINDOW_BYTES);
	ssize_t n = t->fd >= 0 ? pread(t->fd, t->window, WINDOW_BYTES, from) : 0;
	t->window_at = from;
	t->window_len = n > 0 ? (size_t)n : 0;
}

/* Returns the buffered bytes from file offset `at` on. */
static struct str behind(const struct log_text *t, int64_t at)
{
	if (t->window_len == 0 || at < t->window_at || at > t->window_at + (int64_t)t->window_len)
		return str_n("", 0);
	return str_from(str_n(t->window, t->window_len), (size_t)(at - t->window_at));
}

/*
 * Returns a line's time. A line without a timestamp, as in a stack trace, takes that of an earlier
 * line. Task output is dated by log_times notes.
 */
static int64_t time_of(const struct log_reader *rd, const struct log_text *t, const struct log_line *l)
{
	int64_t at;
	struct stat st;
	if (scan_time(l->line, rd->now_us + MINUTE, &at))
		return at;
	if (rd->times.count > 0)
		return fstat(t->fd, &st) == 0 ? log_times_of(&rd->times, &st, l->end) : rd->now_us;
	if (t->time_us > 0 && l->offset == t->offset)
		return t->time_us;
	struct str before = str_n(t->window, l->offset > t->window_at ? (size_t)(l->offset - t->window_at) : 0);
	size_t stop = before.len > LOOK_BACK_BYTES ? before.len - LOOK_BACK_BYTES : 0;
	while (before.len > stop) {
		before.len--;
		size_t begin = (size_t)(str_rfind(before, '\n') + 1);
		if (scan_time(str_from(before, begin), rd->now_us + MINUTE, &at))
			return at;
		before.len = begin;
	}
	return fstat(t->fd, &st) == 0 ? st.st_mtim.tv_sec * SEC : rd->now_us;
}

static void found(const struct log_reader *rd, struct log_text *t, int which, int64_t offset, size_t len, int64_t end)
{
	t->line = (struct log_line){ .text = t, .offset = offset, .end = end };
	t->line.line = str_head(behind(t, offset), len);
	t->line.at_us = time_of(rd, t, &t->line);
	t->found = which;
}

static bool find_next(const struct log_reader *rd, struct log_text *t)
{
	for (;;) {
		struct str rest = behind(t, t->offset);
		ssize_t newline = str_find(rest, '\n');
		int64_t size = 0;
		if (newline < 0 && rest.len < LIMIT_LOG_LINE_BYTES) {
			size = size_of(t->fd);
			load(t, t->offset);
			rest = behind(t, t->offset);
			newline = str_find(rest, '\n');
		}
		size_t len = newline >= 0 ? (size_t)newline : MIN(rest.len, (size_t)LIMIT_LOG_LINE_BYTES);
		bool written = newline >= 0 || len == LIMIT_LOG_LINE_BYTES || (len > 0 && !rd->whole_lines);
		if (written) {
			found(rd, t, LOG_NEXT, t->offset, len, t->offset + (int64_t)len + (newline >= 0));
			return true;
		}
		if (!go_newer(rd, t, size)) {
			t->found = LOG_END;
			return false;
		}
	}
}

static bool find_prev(const struct log_reader *rd, struct log_text *t)
{
	while (t->fd < 0 || t->offset == 0)
		if (!go_older(rd, t)) {
			t->found = LOG_BEGIN;
			return false;
		}
	for (bool loaded = false; ; loaded = true) {
		bool inside = t->window_len > 0 && t->offset > t->window_at && t->offset <= t->window_at + (int64_t)t->window_len;
		struct str before = str_n(t->window, inside ? (size_t)(t->offset - t->window_at) : 0);
		if (str_ends(before, STR("\n")))
			before.len--;
		ssize_t newline = str_rfind(before, '\n');
		if (!loaded && (!inside || (newline < 0 && t->window_at > 0))) {
			load(t, MAX(t->offset - WINDOW_BYTES, (int64_t)0));
			continue;
		}
		size_t begin = (size_t)(newline + 1);
		if (before.len - begin > LIMIT_LOG_LINE_BYTES)
			begin = before.len - LIMIT_LOG_LINE_BYTES;       /* the last piece of a long line */
		if (!inside) {
			t->found = LOG_BEGIN;    /* the file was truncated meanwhile */
			return false;
		}
		found(rd, t, LOG_PREV, t->window_at + (int64_t)begin, before.len - begin, t->offset);
		return true;
	}
}

/* ---- merging the logs ---- */

bool log_reader_next(struct log_reader *rd, struct log_line *out)
{
	struct log_text *first = NULL;
	for (size_t i = 0; i < rd->count; i++) {
		struct log_text *t = &rd->texts[i];
		bool there = t->found == LOG_NEXT || (t->found != LOG_END && find_next(rd, t));
		if (there && (!first || t->line.at_us < first->line.at_us))
			first = t;
	}
	if (!first)
		return false;
	*out = first->line;
	first->offset = out->end;
	first->time_us = out->at_us;
	first->found = LOG_UNREAD;
	return true;
}

bool log_reader_prev(struct log_reader *rd, struct log_line *out)
{
	struct log_text *last = NULL;
	for (size_t i = 0; i < rd->count; i++) {
		struct log_text *t = &rd->texts[i];
		bool there = t->found == LOG_PREV || (t->found != LOG_BEGIN && find_prev(rd, t));
		if (there && (!last || t->line.at_us >= last->line.at_us))
			last = t;
	}
	if (!last)
		return false;
	*out = last->line;
	last->offset = out->offset;
	last->time_us = 0;
	last->found = LOG_UNREAD;
	return true;
}

/* ---- cursors ---- */

static uint64_t name_number(const struct log_text *t) { return map_hash(t->name, strlen(t->name)); }
static uint64_t line_number(struct str line) { return map_hash(line.p, line.len); }

void log_cursor_write(const struct log_line *l, int64_t now_us, int64_t unix_us, struct buf *out)
{
	buf_printf(out, "s=%llx;i=%llx;b=0;m=%llx;t=%llx;x=%llx", (unsigned long long)name_number(l->text), (unsigned long long)l->offset,
		   (unsigned long long)MAX(now_us - (unix_us - l->at_us), (int64_t)0), (unsigned long long)l->at_us,
		   (unsigned long long)line_number(l->line));
}

struct cursor { uint64_t name, offset, boot, since_boot, time, line; };

static bool read_cursor(struct str text, struct cursor *out)
{
	uint64_t *const to[] = { &out->name, &out->offset, &out->boot, &out->since_boot, &out->time, &out->line };
	static const char keys[] = "sibmtx";
	for (size_t i = 0; i < ARRAY_LEN(to); i++) {
		struct str part = text.p ? str_cut(&text, ';') : str_n(NULL, 0);
		char digits[34], *end;
		if (part.len < 3 || part.p[0] != keys[i] || part.p[1] != '=' || !str_put(digits, sizeof(digits), str_from(part, 2)))
			return false;
		*to[i] = strtoull(digits, &end, 16);
		if (*end)
			return false;
	}
	return true;
}

/* Seeks past the cursor's line. Returns false if no file of this log contains it. */
static bool go_to_line(const struct log_reader *rd, struct log_text *t, const struct cursor *c)
{
	for (unsigned age = 0; age <= LIMIT_LOG_FILES; age++) {
		int fd = open_file(rd, t, age);
		if (fd < 0 && age > 0)
			return false;
		enter(t, fd, (int64_t)MIN(c->offset, (uint64_t)INT64_MAX / 2));
		if (t->offset < size_of(fd) && find_next(rd, t) && t->line.offset == t->offset && line_number(t->line.line) == c->line) {
			t->offset = t->line.end;
			t->time_us = t->line.at_us;
			t->found = LOG_UNREAD;
			return true;
		}
	}
	return false;
}

/* Whether the first line that starts at or after `from` is older than at_us. */
static bool older_at(const struct log_reader *rd, struct log_text *t, int64_t from, int64_t at_us)
{
	t->offset = from;
	t->found = LOG_UNREAD;
	t->time_us = 0;
	if (from > 0) {
		load(t, from - 1);
		struct str rest = behind(t, from - 1);
		ssize_t newline = str_find(rest, '\n');
		if (newline < 0)
			return false;
		t->offset = from + newline;
	}
	return t->offset < size_of(t->fd) && find_next(rd, t) && t->line.at_us < at_us;
}

/* Seeks to the first line that is not older than at_us. */
static void go_to_time(const struct log_reader *rd, struct log_text *t, int64_t at_us)
{
	to_end(rd, t);
	while (!older_at(rd, t, 0, at_us)) {
		t->offset = 0;
		if (!go_older(rd, t)) {
			enter(t, MOVE_FD(t->fd), 0);
			return;
		}
	}
	int64_t low = 0, high = size_of(t->fd);
	while (high - low > NEAR_BYTES) {
		int64_t mid = low + (high - low) / 2;
		if (older_at(rd, t, mid, at_us))
			low = t->line.offset;
		else
			high = mid;
	}
	for (t->offset = low, t->found = LOG_UNREAD; find_next(rd, t) && t->line.at_us < at_us;) {
		t->offset = t->line.end;
		t->time_us = t->line.at_us;
	}
}

bool log_reader_seek(struct log_reader *rd, struct str cursor)
{
	struct cursor c;
	if (!read_cursor(cursor, &c))
		return false;
	bool before = true;              /* in earlier logs, skip lines of the same time too */
	for (size_t i = 0; i < rd->count; i++) {
		struct log_text *t = &rd->texts[i];
		bool own = name_number(t) == c.name;
		if (!own || !go_to_line(rd, t, &c))
			go_to_time(rd, t, (int64_t)MIN(c.time, (uint64_t)INT64_MAX / 2) + (before || own));
		before &= !own;
	}
	return true;
}
