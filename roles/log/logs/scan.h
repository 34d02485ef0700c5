/* SPDX-License-Identifier: Apache-2.0 */
/* Matches log lines by text, field and level, and parses their timestamps. Pure. */
#pragma once

#include "net/base/str.h"

enum log_severity { SEVERITY_NONE, SEVERITY_DEBUG, SEVERITY_INFO, SEVERITY_WARN, SEVERITY_ERROR };

#define LOG_QUERY_FIELDS 8

struct log_query {
	struct str text;                 /* empty: any */
	bool fold;                       /* ignore case; `text` must then be lower-case */
	struct { struct str name, value; } fields[LOG_QUERY_FIELDS];     /* see scan_has_field */
	size_t field_count;              /* a line must have all of them */
	enum log_severity severity;      /* minimum; lines without a level match only SEVERITY_NONE */
};

/* Whether a search for `text` ignores case: it does unless `text` has upper-case letters. */
bool scan_folds(struct str text);
/* Returns the offset of `needle`, or -1. fold: see log_query. */
ssize_t scan_find(struct str text, struct str needle, bool fold);
/* Parses a level name such as "warn" or "ERROR". SEVERITY_NONE if the word is not a level. */
enum log_severity scan_severity_of(struct str word);
/* Returns a line's level: from a JSON field, glog's letter, or the first word that names one. */
enum log_severity scan_severity(struct str line);
/*
 * Whether the line contains a field such as `status=500` or `"status": "500"`. The field
 * "http.status" also matches {"http": {"status": 500}}.
 */
bool scan_has_field(struct str line, struct str field, struct str value);
/* Returns the longest part of a field's value that JSON writers do not escape. */
struct str scan_plain_part(struct str value);
/*
 * Parses the timestamp near the start of a line: ISO 8601, access log style
 * "[24/Dec/2026:07:21:24 +0000]", or that of Apache's error log, syslog or Spark. Returns false if
 * there is none. A time before 2000, or more than an hour after `latest_us`, belongs to the
 * message.
 */
bool scan_time(struct str line, int64_t latest_us, int64_t *out_unix_us);
/* Like scan_time, but adds shift_us to a timestamp without a zone. */
bool scan_time_shifted(struct str line, int64_t latest_us, int64_t shift_us, int64_t *out_unix_us);
/*
 * Many programs log local time without a zone, and a container's zone may differ from the node's.
 * Returns the shift that makes the last timestamp in `tail` agree with written_us, the log's mtime.
 * Returns 0 if that timestamp has a zone, or if time zones cannot explain the difference.
 */
int64_t scan_zone_shift(struct str tail, int64_t written_us);

/*
 * Calls fn with each matching line of `text` and its offset. A last line without a newline counts.
 * fn returns false to stop the scan.
 */
void scan_lines(struct str text, const struct log_query *q, bool (*fn)(void *arg, size_t offset, struct str line), void *arg);
