/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Merges several logs and their rotated files into one sequence of lines, ordered by time and
 * readable in both directions. Each call reads at most one window from each of a few files.
 */
#pragma once

#include "net/base/buf.h"
#include "roles/log/logs/log_times.h"

#define LOG_READER_TEXTS 24              /* components of a node, or the streams of a task */

struct log_line {
	struct log_text *text;           /* the log that contains it */
	struct str line;                 /* without its newline; valid until the reader moves */
	int64_t offset, end;             /* in its file; `end`: start of the next line */
	int64_t at_us;                   /* when it was written */
};

/* One log: the current file and its rotated files, of which PATH.1 is the newest. */
struct log_text {
	char *name;                      /* "agent", "STDOUT" */
	char *path;                      /* relative to the reader's directory */
	int fd;                          /* the file being read, or -1 */
	int64_t offset;                  /* read position in fd */
	int64_t time_us;                 /* of the line before `offset`; 0 if unknown */
	char *window;                    /* read buffer */
	int64_t window_at;
	size_t window_len;
	enum { LOG_UNREAD, LOG_NEXT, LOG_PREV, LOG_END, LOG_BEGIN } found;      /* what `line` holds, or which end was reached */
	struct log_line line;
};

struct log_reader {
	const char *top;                 /* directory; borrowed */
	struct log_text texts[LOG_READER_TEXTS];
	size_t count;
	struct log_times times;          /* for lines without a timestamp */
	bool whole_lines;                /* hold back a last line that has no newline yet */
	int64_t now_us;                  /* wall clock; updated by the caller */
};

void log_reader_init(struct log_reader *rd, const char *top, int64_t now_us);
void log_reader_fini(struct log_reader *rd);
/* Adds a log, positioned at its beginning. Returns false if there are too many. */
bool log_reader_add(struct log_reader *rd, struct str name, const char *path);
void log_reader_to_begin(struct log_reader *rd);
void log_reader_to_end(struct log_reader *rd);
/* Read one line. Return false if there is currently no line in that direction. */
bool log_reader_next(struct log_reader *rd, struct log_line *out);
bool log_reader_prev(struct log_reader *rd, struct log_line *out);
/* Allows a retry after a read returned false, as the logs may have grown. Frees the buffers. */
void log_reader_again(struct log_reader *rd);
/* Continues in PATH.1 after rotation copied the file there and truncated it. */
void log_reader_rotated(struct log_reader *rd, const char *path);

/* Writes a line's position in systemd's cursor format: "s=…;i=…;b=…;m=…;t=…;x=…". */
void log_cursor_write(const struct log_line *l, int64_t now_us, int64_t unix_us, struct buf *out);
/* Seeks past the cursor's line, or to its time if the line is gone. False: invalid cursor. */
bool log_reader_seek(struct log_reader *rd, struct str cursor);
