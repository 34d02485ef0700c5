/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A line of a container's log file in Docker's format:
 *   {"log":"text\n","stream":"stdout","time":"2026-01-31T12:00:00.000Z"}
 * Invalid UTF-8 is stored and read back unchanged. Pure.
 */
#pragma once

#include "net/base/buf.h"

struct output_entry {
	struct buf text;                 /* owned; cleared before it is filled */
	bool is_err;
	struct str time;                 /* points into the line */
};

void log_entry_write(struct buf *out, bool is_err, struct str text, const char *time);
/* Parses a line. Returns false if it is malformed, e.g. truncated by a power failure. */
bool log_entry_read(struct str line, struct output_entry *out);
