/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/log.h"

#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <strings.h>
#include <sys/xattr.h>

#include "net/base/log_lock.h"
#include "net/base/str.h"
#include "net/base/time.h"

#define LINE_BYTES 2048

/*
 * Lost lines are also counted in this attribute of the log file, which needs no free block. If this
 * process ends before it can report them, the next writer of the file does.
 */
#define LOST_ATTRIBUTE "user.dcos.lost"

struct log_sink {
	int fd;                          /* -1: none */
	atomic_uint lost;                /* lines that could not be written, as on a full disk */
	atomic_bool torn;                /* the last write ended within a line */
	atomic_bool stuck;               /* see log_lock_write */
	atomic_bool recalled;            /* LOST_ATTRIBUTE was read */
};

/* Process-wide logging state: level, role name, stderr and the optional second descriptor. */
static enum log_level level_now = LOG_INFO;
static const char *name_now = "dcos-node";
static struct log_sink sinks[] = { { .fd = STDERR_FILENO }, { .fd = -1 } };

static const char *const level_names[] = { "ERROR", "WARN", "INFO", "DEBUG" };

void log_set_level(enum log_level level) { level_now = level; }
enum log_level log_get_level(void) { return level_now; }
void log_set_name(const char *name) { name_now = name; }

void log_copy_to(int fd)
{
	sinks[1].fd = fd;
	sinks[1].recalled = false;
}

bool log_level_parse(const char *text, enum log_level *out)
{
	for (size_t i = 0; i < ARRAY_LEN(level_names); i++) {
		if (strcasecmp(text, level_names[i]) != 0)
			continue;
		*out = (enum log_level)i;
		return true;
	}
	return false;
}

/* Uses one write, so that the lines of several processes do not mix. */
static bool put(struct log_sink *s, const char *line, size_t len)
{
	ssize_t n = log_lock_write(s->fd, line, len, &s->stuck);
	if (n > 0)
		s->torn = line[n - 1] != '\n';
	return n == (ssize_t)len;
}

static void count_lost(struct log_sink *s, unsigned lines)
{
	unsigned all = atomic_fetch_add(&s->lost, lines) + lines;
	(void)fsetxattr(s->fd, LOST_ATTRIBUTE, &all, sizeof(all), 0);      /* not every file can */
}

static void recall_lost(struct log_sink *s)
{
	unsigned lines;
	if (fgetxattr(s->fd, LOST_ATTRIBUTE, &lines, sizeof(lines)) != sizeof(lines))
		return;
	s->lost += lines;
	s->torn = true;                  /* it may be */
}

/* Writes `count` lines, after a warning about the lines that were lost before them. */
static void put_lines(struct log_sink *s, const char *when, struct str lines, unsigned count)
{
	char notice[160];
	if (!atomic_exchange(&s->recalled, true))
		recall_lost(s);
	unsigned lost = atomic_exchange(&s->lost, 0);
	if (lost > 0) {
		(void)snprintf(notice, sizeof(notice),
			       "%s%s WARN  %.32s: log lines could not be written lines=%u\n",
			       s->torn ? "\n" : "", when, name_now, lost);
		if (!put(s, notice, strlen(notice))) {
			count_lost(s, lost + count);
			return;
		}
		(void)fremovexattr(s->fd, LOST_ATTRIBUTE);
	}
	if (!put(s, lines.p, lines.len))
		count_lost(s, count);
}

static void put_everywhere(const char *when, struct str lines, unsigned count)
{
	for (size_t i = 0; i < ARRAY_LEN(sinks); i++)
		if (sinks[i].fd >= 0)
			put_lines(&sinks[i], when, lines, count);
}

/* Writes what a line begins with, and returns its length. */
static size_t write_head(char line[LINE_BYTES], enum log_level level, const char *what, char when[32])
{
	time_iso(time_unix_us(), when);
	return (size_t)snprintf(line, LINE_BYTES, "%s %-5s %s: %s ", when, level_names[level], name_now, what);
}

void log_write(enum log_level level, const char *what, const char *fmt, ...)
{
	char line[LINE_BYTES], when[32];
	va_list ap;
	size_t n = write_head(line, level, what, when);
	va_start(ap, fmt);
	int m = fmt ? vsnprintf(line + n, sizeof(line) - n - 1, fmt, ap) : 0;
	va_end(ap);
	size_t len = MIN(n + (size_t)(m < 0 ? 0 : m), sizeof(line) - 2);
	for (size_t i = 0; i < len; i++)
		if (line[i] == '\n' || line[i] == '\r')
			line[i] = ' ';     /* keep one line per event */
	line[len] = '\n';
	put_everywhere(when, str_n(line, len + 1), 1);
}

void log_write_many(const char *what, const char *lines, size_t len)
{
	char head[LINE_BYTES], text[PIPE_BUF], when[32];     /* a pipe takes this much in one piece */
	size_t head_len = write_head(head, LOG_INFO, what, when), used = 0;
	unsigned count = 0;
	for (struct str rest = str_n(lines, len); rest.len > 0; count++) {
		struct str line = str_cut(&rest, '\n');
		line.len = MIN(line.len, LINE_BYTES - 2 - head_len);
		if (used + head_len + line.len + 1 > sizeof(text)) {
			put_everywhere(when, str_n(text, used), count);
			used = count = 0;
		}
		memcpy(text + used, head, head_len);
		memcpy(text + used + head_len, line.p, line.len);
		used += head_len + line.len;
		text[used++] = '\n';
	}
	if (count > 0)
		put_everywhere(when, str_n(text, used), count);
}
