/* SPDX-License-Identifier: Apache-2.0 */
/* Where --forward sends logs, and how it proves who it is. */
#pragma once

#include "roles/log/logs/log_format.h"

struct log_collector {
	struct arena arena;   /* of the strings */
	const char *url;      /* without a login, so it may be logged */
	const char **headers; /* for OTLP; ends with NULL */
	size_t header_count, header_cap;
	const char *syslog_host; /* NULL: OTLP */
	uint16_t syslog_port;
	enum syslog_framing framing;
	struct tls_ctx *tls; /* owned; NULL: plain text */
};

/*
 * headers: one on each line; NULL: those of OpenTelemetry's variables. ca_file NULL: the system's.
 * Call collector_fini after a failure too.
 */
int collector_init(struct log_collector *c, const char *url, const char *headers,
		   const char *ca_file, struct err *e);
void collector_fini(struct log_collector *c);
