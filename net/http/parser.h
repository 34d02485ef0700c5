/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses one HTTP/1 message from a byte stream with llhttp in strict mode. The caller pulls events
 * one at a time instead of getting callbacks, so none of its code runs inside the parser. Large
 * buffers are held only while a head is being read.
 */
#pragma once

#include <llhttp.h>

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/http/http.h"
#include "net/limits.h"

enum http_parsed {
	PARSED_MORE,      /* all bytes taken, more are needed */
	PARSED_HEAD,      /* start line and headers are complete: http_parser_head */
	PARSED_BODY,      /* a piece of the body: p->piece, inside the bytes given */
	PARSED_END,       /* the message is complete; start the next with http_parser_init */
	PARSED_BROKEN,    /* http_parser_refusal */
};

struct http_parser {
	llhttp_t ll;
	struct buf text;            /* target, then name and value of each header, each with a NUL */
	struct buf rows;            /* struct http_row */
	size_t target_len;          /* without NUL; of a response: the reason phrase */
	size_t quiet_bytes;         /* consumed since the last body piece: head, chunk extensions, trailers */
	int status;                 /* set if we rejected the message; 0 if llhttp did */
	const char *why;            /* static; with status */
	bool head_done, value_open; /* value_open: the last row's value is being read */
	bool no_body, body_skipped;
	bool forwards;              /* set by a proxy: accept any method, also those that llhttp lacks */
	char method[LIMIT_HTTP_METHOD_BYTES + 1];       /* with `forwards`; "": ask llhttp */
	uint8_t method_len;
	bool lengths;               /* a response repeats Content-Length: all must equal first_length */
	uint64_t first_length;
	bool head_pending, body_pending, end_pending;   /* set by the last callback, not yet returned */
	struct str piece;
};

struct http_head {
	struct str target;          /* of a response: the reason phrase, may be empty */
	struct http_headers headers;
};

/*
 * answer: parse a response; no_body: the response to HEAD. Like other proxies and browsers, we
 * accept some things in responses that we reject in requests: bare LF line endings, duplicate equal
 * lengths, a length together with `chunked`, and spaces after a chunk size.
 */
void http_parser_init(struct http_parser *p, bool answer, bool no_body);
/* Like http_parser_init, but keeps small buffers for reuse on a busy connection. */
void http_parser_next(struct http_parser *p, bool answer, bool no_body);
void http_parser_fini(struct http_parser *p);      /* a zeroed one is fine */
/* Parse up to the next event. *out_taken is the number of bytes consumed. */
enum http_parsed http_parser_step(struct http_parser *p, const uint8_t *data, size_t len, size_t *out_taken);
/* The peer will send no more: PARSED_END if that ends the message, else PARSED_BROKEN. */
enum http_parsed http_parser_eof(struct http_parser *p);
/* After PARSED_HEAD of a request. The text lasts until the parser starts its next message. */
const char *http_parser_method(const struct http_parser *p);
/* Copy of the head in the arena; texts are NUL-terminated. Once, after PARSED_HEAD. */
void http_parser_head(struct http_parser *p, struct arena *a, struct http_head *out);
/* After PARSED_END: the trailers of a chunked body, if any, copied like the head. */
struct http_headers http_parser_trailers(struct http_parser *p, struct arena *a);
/* After PARSED_BROKEN: status for the client (400, 414, 431) and why. */
int http_parser_refusal(const struct http_parser *p, const char **out_why);
/* After PARSED_HEAD. -1: not known (chunked, or until the end of the connection). */
int64_t http_parser_body_length(const struct http_parser *p);
bool http_parser_keep_alive(const struct http_parser *p);
static inline bool http_parser_idle(const struct http_parser *p) { return p->quiet_bytes == 0 && !p->head_done; }
