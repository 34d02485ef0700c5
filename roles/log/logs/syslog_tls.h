/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends a batch to a syslog server over TLS (RFC 5425). It runs on the loop, unlike plain syslog,
 * because Mbed TLS has no locks. A server that closes after our close_notify has read everything.
 */
#pragma once

#include "net/stream.h"
#include "roles/log/logs/collector.h"

/* The caller's storage, all zero at first. */
struct syslog_tls {
	const struct log_collector *to; /* borrowed, as is the batch; NULL: not under way */
	struct str batch;
	struct sock_lookup lookup;
	struct stream *stream;
	struct loop_timer deadline;
	void (*done)(struct syslog_tls *s, const struct err *e);
};

void syslog_tls_start(struct syslog_tls *s, struct loop *loop, const struct log_collector *to,
		      struct str batch, void (*done)(struct syslog_tls *s, const struct err *e));
void syslog_tls_cancel(struct syslog_tls *s); /* harmless if it is not under way */
