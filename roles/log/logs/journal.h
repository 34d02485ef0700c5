/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dcos-log journal API. Serves log entries of this node's components and tasks, as a range or a
 * live stream, in text, JSON or server-sent events.
 */
#pragma once

#include "net/http/http.h"

#define JOURNAL_PING_US (15 * SEC)       /* proxies close connections that idle longer */

enum log_form { LOG_AS_TEXT, LOG_AS_JSON, LOG_AS_EVENTS };
struct log_field { const char *name; struct str value; };

/* The parsed parameters of a request. */
struct log_ask {
	enum log_form form;
	bool ids, follows, reverse;
	struct str cursor;
	/*
	 * Entries to skip from the cursor, first forward and then backward. Without a cursor, they
	 * count from the start and from the end. The reply starts with the entry that is reached,
	 * or with the next one if that is the cursor's.
	 */
	uint64_t back, forth;
	bool only_new;                   /* ?skip=-0: without a cursor, start after the last entry */
	uint64_t limit;                  /* entries to send */
	struct log_field filters[16];    /* names in upper case; all in the request's arena */
	size_t filter_count;
	const char *unit;                /* systemd unit; NULL: given by the filters */
	struct z_stream_s *gzip;         /* compresses a download, else NULL; see journal_ask_fini */
};

struct journal;
struct logs;
struct journal *journal_new(struct logs *lg);
void journal_free(struct journal *j);                    /* NULL ok */
/* Notifies the journal that rotation copied a component's log to NAME.log.1 and truncated it. */
void journal_rotated(struct journal *j, const char *file);
/*
 * Serves the last lines of a component's log verbatim. Clients that accept text/event-stream get
 * them as events, followed by new lines: {"fields": {"MESSAGE": …, "UNIT": …}, …}.
 */
void journal_lines(struct http_req *r, const char *component, int64_t lines);
/*
 * Streams a sandbox file from `offset` as events whose IDs are offsets. `path` is relative to the
 * agent's work directory.
 */
void journal_follow_file(struct http_req *r, const char *path, int64_t offset);
/* GET /v2/component of dcos-log; unit: NULL for all. */
void journal_of_unit(struct http_req *r, const char *unit);
extern const struct route journal_routes[];              /* arg: struct logs */

/* ---- journal_reply.c ---- */
void journal_ask_fini(struct log_ask *ask);
/* Sets the headers of a reply. forth, back: the entries that were skipped. */
void journal_set_headers(struct http_req *r, const struct log_ask *ask, int64_t forth, int64_t back);
/*
 * A reply is begun, sent in pieces, and flushed before its end. journal_send returns false if the
 * send buffer is full.
 */
void journal_begin(struct http_req *r, const struct log_ask *ask);
bool journal_send(struct http_req *r, const struct log_ask *ask, struct str entries);
void journal_flush(struct http_req *r, const struct log_ask *ask);

/* ---- systemd_journal.c ---- */
/* Serves units other than ours from systemd's journal, through journalctl. Takes over ask->gzip. */
void systemd_journal_get(struct http_req *r, const struct log_ask *ask);
