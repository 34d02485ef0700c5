/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One output stream of a task as rotated files: NAME is current, then NAME.1 up to NAME.<files>. A
 * file is rotated at a line boundary when the next write would make it too large.
 */
#pragma once

#include <sys/types.h>

#include "net/base/err.h"
#include "net/base/str.h"

struct log_file {
	int dir_fd, fd;          /* dir_fd: borrowed */
	const char *name;        /* borrowed */
	int64_t max_bytes;       /* 0: unlimited */
	unsigned files;          /* number of rotated files to keep */
	int64_t size, turn_at;   /* turn_at: size to rotate at; raised after a failed rotation */
	bool in_line;            /* the last byte was not a newline */
	int64_t lost;            /* bytes dropped since the last successful write */
	int lost_errno;
};

/* Opens NAME for appending, creating it if needed. E_IO. */
int log_file_open(struct log_file *f, int dir_fd, const char *name, int64_t max_bytes, unsigned files, struct err *e);
/* Reports any loss that is still unreported, even if the disk is still full. */
void log_file_close(struct log_file *f);
/* Drops data that cannot be written, and logs the amount once writing works again. */
void log_file_write(struct log_file *f, struct str data);

/* Returns how much of data fits into a file of `size` bytes, and whether it is then full. Pure. */
size_t log_file_cut(int64_t size, bool in_line, int64_t max_bytes, struct str data, bool *out_full);
