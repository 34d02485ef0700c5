/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Private to server.c (connections, requests), reply.c (responses), route.c and the other server
 * files.
 */
#pragma once

#include "net/http/http.h"
#include "net/http/parser.h"

/* Where the current request's body goes. */
enum body_sink {
	BODY_HELD,      /* not requested yet: it stays in the socket */
	BODY_COLLECT,   /* into conn.body, then the handler is called */
	BODY_PIECES,    /* to the handler as it comes */
	BODY_DISCARD,   /* already answered: discarded, up to a limit */
};

enum input_state {
	INPUT_HEAD,     /* between requests, or in a head */
	INPUT_BODY,
	INPUT_DONE,     /* request complete; further input waits */
	INPUT_LINGER,   /* rejected: draining input so that the client can read the response */
};

/*
 * One connection. Input and response have independent states:
 *
 *   input   HEAD --head--> BODY --end--> DONE --answer ended--> HEAD
 *             `--not HTTP, too large--> LINGER --> closed
 *   answer  none --http_stream_start--> started --http_stream_end--> none
 *
 * It is freed once it has no stream, no request and no running callback.
 */
struct http_conn {
	struct list link;               /* in the server's list; unlinked once the stream is gone */
	struct http_server *server;     /* borrowed; NULL once the stream is gone */
	struct loop *loop;
	struct stream *stream;          /* owned; NULL: the client is gone */
	struct http_req *req;           /* owned; NULL between requests */
	struct sock_addr peer;
	bool in_h2;                     /* carries a request of an HTTP/2 connection */
	bool in_tls;                    /* that connection uses TLS */
	struct http_parser parser;

	size_t read;                    /* consumed bytes of the stream's input; dropped after each step */
	enum input_state input;
	enum body_sink sink;
	struct buf body;                /* collected */
	void (*collected)(struct http_req *r);
	void (*piece)(struct http_req *r, struct str piece);
	void (*end)(struct http_req *r);
	size_t discarded_bytes;         /* of an unwanted body */
	bool body_paused;
	bool expects_continue;          /* must send 100 Continue before reading the body */
	bool patient;                   /* no idle timeout */
	bool with_handler;              /* a handler has the request and has not answered */

	struct buf headers;             /* response headers set by the handler */
	/* In a fork (aside.c): takes the reply, and does not return. */
	void (*reply_instead)(struct http_req *r, int status, const char *content_type, struct str body);
	bool started, chunked, no_body; /* of the response */
	bool keep_alive, http10, has_content_type;
	int64_t left;                   /* bytes left of the declared length; -1: none declared */

	uint64_t taken_bytes, given_bytes;          /* bytes parsed; bytes written to the stream */
	int status;                     /* of the response; 0: none yet */
	uint64_t taken_before_bytes, given_before_bytes;        /* their values before this request */
	int64_t begun_us;
	uint64_t taken_seen_bytes;      /* at the timer's last check */
	bool eof;                       /* the client will send no more */
	bool doomed;                    /* broken or too slow: closed at the end of the loop iteration */
	int depth;                      /* running callbacks; freed only at 0 */
	struct loop_timer timer;
	struct loop_defer defer;
};

/* ---- server_h2.c ---- */

/* Whether the input starts with the HTTP/2 preface. *more: too few bytes to tell. */
bool http_begins_h2(const struct buf *in, bool *more);
/* Serve an open connection. tls: the client uses TLS, although this stream is plain. */
typedef void http_h2_serve(struct http_server *server, struct stream *client, const struct sock_addr *peer, bool tls);
/*
 * Start an HTTP/2 session, taking ownership of `client` and its buffered input. The session stays
 * in `sessions` until it ends. `serve` is called for each request.
 */
void http_h2_begin(struct http_server *server, struct list *sessions, struct stream *client, const struct sock_addr *peer, int64_t idle_us,
		   http_h2_serve *serve);
void http_h2_leave_all(struct list *sessions);

/* ---- http_server.c ---- */

/* Client timeouts. http_listen uses those of net/limits.h; tests set shorter ones. */
struct http_patience {
	int64_t head_us, idle_us, stall_us, linger_us;
};
void http_server_set_patience(struct http_server *s, const struct http_patience *p);
/* "Wed, 25 Nov 2026 08:50:07 GMT" */
const char *http_server_date(struct http_server *s);
/*
 * Collect the body in r->body (413 if larger than body_max), or leave it unread for
 * HTTP_BODY_STREAM; then call fn.
 */
void http_req_dispatch(struct http_req *r, size_t body_max, void (*fn)(struct http_req *r));
/*
 * The response is complete, or the handler released an orphaned request: free it and continue with
 * the next.
 */
void http_conn_answered(struct http_conn *c);
/* Close the connection, at once unless `flush`. The handler must not use the request afterwards. */
void http_conn_abort(struct http_conn *c, bool flush);
/* Close the connection after this loop iteration's callbacks, and call the request's `gone`. */
void http_conn_doom(struct http_conn *c);
/* Give the stream to the caller; the request is freed. */
struct stream *http_conn_detach(struct http_conn *c);
