/* SPDX-License-Identifier: Apache-2.0 */
/* Formats log lines for collectors. Pure. */
#pragma once

#include "net/json.h"
#include "roles/log/logs/log_files.h"
#include "roles/log/logs/scan.h"

/* OTLP 1.x JSON (https://opentelemetry.io/docs/specs/otlp/): begin, one record per line, end. */
struct jw log_otlp_begin(struct buf *out, const char *hostname);
/* The records that follow belong to this service; at first they belong to "dcos". */
void log_otlp_service(struct jw *w, const char *hostname, const char *service);
void log_otlp_record(struct jw *w, const struct log_source *source, int64_t at_us, struct str line);
void log_otlp_end(struct jw *w);

/* RFC 6587: "MESSAGE\n", which most servers expect, or "LENGTH MESSAGE". */
enum syslog_framing { SYSLOG_NEWLINE, SYSLOG_OCTETS };
/* Appends a line as an RFC 5424 message. With SYSLOG_NEWLINE, a long line becomes several. */
void log_syslog(struct buf *out, enum syslog_framing framing, const char *hostname,
		const struct log_source *source, int64_t at_us, struct str line);
