/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client's HTTP connection, shared by conn.c (requests, server choice) and answer.c (responses).
 */
#pragma once

#include "net/http/gzip.h"
#include "roles/edge/edge_int.h"

#define EDGE_TRIES 5           /* most servers tried per request */
#define EDGE_LOOKS 16          /* checks for progress per timeout: one that finds any restarts it */

enum conn_state { CONN_HEAD, CONN_CHECK, CONN_HELD, CONN_CONNECT, CONN_ANSWER, CONN_BODY, CONN_LINGER };

/* A request's data for the access log. Times are loop_now_us; 0: that stage was not reached. */
struct edge_visit {
	int64_t begun_us, head_us, asked_us, answer_us;
	uint64_t given_before;           /* bytes sent for earlier requests */
	int status;                      /* 0: none yet */
	bool is_lost;                    /* it was counted as failed, since no answer came in time */
	const char *failure;             /* static; why the edge did not pass on a whole answer; NULL: it did */
	const char *detail;              /* the last error of a connection; in the arena; may be NULL */
	char server[64];
	char trace[56];                  /* received or generated traceparent; "": none */
};

struct edge_conn {
	struct list link;                /* in edge.conns */
	bool has_gzip_tag;               /* the request names a version that we have compressed */
	bool streams_events;             /* the response may be silent as long as a tunnel */
	bool is_stream;                  /* and its server's stop does not wait for it */
	struct edge *edge;
	struct edge_front *front;        /* holds a reference */
	struct stream *client;           /* owned; NULL: closed, or moved to a tunnel */
	struct http_parser parser;
	enum conn_state state;
	bool eof;                        /* the client sends no more */
	bool end_soon;                   /* no request after this one */
	bool probed;                     /* see edge_probe_peer */
	bool h2;                         /* the client speaks HTTP/2 */
	int depth;                       /* running callbacks; freed only at 0 */
	char peer[INET6_ADDRSTRLEN];
	struct edge_client from;         /* `peer` in binary form */
	struct loop_timer timer;
	int64_t idle_since_us;           /* when it began, or its last request ended */
	uint64_t given_bytes, asked_bytes, taken_bytes;   /* to the client, to servers, from both */
	uint64_t progress_seen;          /* at the timer's last check */
	size_t unasked_seen;             /* likewise, the bytes on their way to the server */
	int64_t moved_us;                /* when a check last saw progress */
	size_t discarded_bytes;          /* while lingering */

	/* the current request */
	struct edge_visit visit;
	struct arena arena;
	struct http_head head;
	struct str method, host, target, upgrade;
	struct str authority;            /* host and port as the client wrote them; the target overrides Host */
	struct str rewritten;            /* the target for the server; p NULL: `target` */
	char host_text[256];
	int64_t body_length;             /* -1: chunked */
	bool body_done;                  /* the body has been read completely */
	bool http10, keep_alive, is_head, idempotent, continued, sticky_new;
	struct edge_svc *svc;            /* holds a reference; NULL: none */
	const char *realm;               /* of the password that is needed; in `arena` */
	struct edge_check *check;        /* pending password check; NULL: none */
	struct edge_client visitor;      /* `from`, or whom a trusted proxy names */
	bool secure;                     /* the visitor uses TLS, to the edge or to such a proxy */
	uint64_t body_bytes;             /* read so far */
	struct http_call *asking;        /* pending forward authentication; NULL: none */
	struct edge_server *asked;       /* its server; begun */
	const char *identity, *cookies;  /* header rules from its answer, for request and response; or NULL */
	bool compressing;
	struct gzip_flow gzip;
	struct list held_link;           /* in edge.held */
	struct edge_server *server;      /* begun */
	struct edge_server *tried[EDGE_TRIES];   /* hold no reference: compared only */
	size_t tried_count, attempts;
	struct edge_back *back;          /* owned */
	struct buf request;              /* head and body so far, as sent */
	bool repeatable;                 /* `request` is complete, so it can be retried */
	bool interim;                    /* a 1xx answer is being read */
	bool answered;                   /* the answer is complete, but the server still takes the request's body */
	enum edge_framing framing;       /* of the answer */
	int status;
};

/* ---- admit.c ---- */
/* Answer or forward a request whose head is valid, now or after a check. */
void edge_admit(struct edge_conn *c);
/* Go on after forward authentication. `refusal` is NULL if no answer came. */
void edge_conn_judged(struct edge_conn *c, bool admitted, const struct http_answer *refusal);
bool edge_too_large(const struct edge_conn *c, uint64_t bytes);      /* for the service's MAX_BODY */

/* ---- hold.c ---- */
/* Let an admitted request wait if its service is being replaced. Returns false if it must go on now. */
bool edge_hold(struct edge_conn *c);

/* ---- rewrite.c ---- */
bool edge_redirect_by_regex(struct edge_conn *c);        /* returns true if it has answered */
bool edge_rewrite_path(struct edge_conn *c);             /* sets `rewritten`; returns false after refusing */
/* Tell the server the visitor's own path. */
void edge_rewrite_tell(const struct edge_conn *c, struct buf *head);

/* ---- copy_of.c ---- */
bool edge_redirects_to_original(const struct edge_conn *c, const struct http_headers *answer);
/* Drops the server's answer, and sends a warning page. */
void edge_warn_of_original(struct edge_conn *c);
/* Sends the redirect that a label asks for, or a warning page if it leads to the original. */
void edge_reply_moved(struct edge_conn *c, int status, const char *url);

/* ---- reply.c ---- */
/* Send a whole response. Closes the connection afterwards unless the request body was read. */
void edge_reply_whole(struct edge_conn *c, int status, const struct http_headers *fields, struct str body);
/*
 * Respond with HTML: the service's own page, or `text`. `header` is one line, or "". For an error,
 * `text` must be static: it goes to the app's log, unless visit.failure says more.
 */
void edge_reply(struct edge_conn *c, int status, const char *header, const char *text);
/* Reject a malformed or unsupported request and close the connection. */
void edge_refuse(struct edge_conn *c, int status, const char *text);
void edge_redirect(struct edge_conn *c, bool https, struct str host);

/* ---- guard.c ---- */
enum edge_password { EDGE_FITS, EDGE_WRONG, EDGE_BUSY, EDGE_LATER };
/* Whether the client is within the service's rate limit. */
bool edge_guard_rate(struct edge_svc *s, uint32_t client_id, int64_t now_us);
typedef void edge_checked_fn(struct edge_conn *c, enum edge_password p);
/* Check the request's password against `r`. After EDGE_LATER, `checked` is called with the result. */
enum edge_password edge_guard_password(struct edge_conn *c, const struct edge_rules *r, edge_checked_fn *checked);
void edge_guard_leave(struct edge_conn *c);      /* cancel a pending check */

/* ---- forward_auth.c ---- */
/* Ask the service's FORWARD_AUTH; edge_conn_judged follows. Returns false if nobody can be asked. */
bool edge_forward_auth(struct edge_conn *c);
void edge_forward_auth_leave(struct edge_conn *c);

/* ---- site.c ---- */
/* Set `visitor` and `secure`, and remove what an untrusted client claims about them. */
void edge_site_find_visitor(struct edge_conn *c, const struct edge_rules *r);
/* Adapt a request that is about to be forwarded to the proxies in front, and to compression. */
void edge_site_request(struct edge_conn *c, struct edge_request *r);
void edge_site_headers(const struct edge_conn *c, struct buf *head, const char *rules);
/* Set `compressing` for a response with these fields. Returns header rules for it, or NULL. */
const char *edge_site_choose_gzip(struct edge_conn *c, const struct http_headers *h, int64_t length);

/* ---- outcomes.c ---- */
void edge_outcome_answered(const struct edge_conn *c, int status);       /* of c->svc */
void edge_outcome_waiting(struct edge_conn *c);          /* now and then */
void edge_outcome_ended(struct edge_conn *c);

/* ---- app_log.c ---- */
void edge_app_log_answer(const struct edge_conn *c, bool failed, int64_t wait_us);       /* of c->svc */
void edge_app_log_request(const struct edge_conn *c);    /* at its end */

/* ---- log.c ---- */
void edge_log_line(struct buf *out, const struct edge_conn *c);
void edge_log_request(struct edge_log *l, const struct edge_conn *c);

/* ---- conn.c ---- */
void edge_conn_give(struct edge_conn *c, struct str bytes);          /* write to the client */
/* Finish a complete response: continue with the next request, or close. */
void edge_conn_answered(struct edge_conn *c);
void edge_conn_forward(struct edge_conn *c);     /* the request is admitted */
/* Enclose work on the connection that another event than its own causes. The second may free it. */
void edge_conn_wake(struct edge_conn *c);
void edge_conn_go_on(struct edge_conn *c);
/* Count a response with that status. */
void edge_conn_count(struct edge_conn *c, int status);
/* Release the server connection. `keep`: it can be reused for another request. */
void edge_conn_release(struct edge_conn *c, bool keep);
/* Discard the buffered request; it can no longer be retried. */
void edge_conn_drop_request(struct edge_conn *c);
/* Retry on another server, if allowed, after one failed before it responded. */
void edge_conn_try_another(struct edge_conn *c);
/* Reply with 502 or 503 when no server is left to try, or with 504 if `late`. */
void edge_conn_give_up(struct edge_conn *c, bool late);
/* Give up the client connection. It still gets what has been written, but no clean end of a response. */
void edge_conn_gone(struct edge_conn *c);
/* The same for a server that has failed in the middle of its answer. */
void edge_conn_break_off(struct edge_conn *c);
/* Remove the connection from the edge. Its stream must already be freed or handed over. */
void edge_conn_unlink(struct edge_conn *c);

/* ---- answer.c ---- */
/* Forward what the server has sent, as far as the client's write buffer allows. */
void edge_answer_read(struct edge_conn *c);
/* Finish a request whose answer came before its body had reached the server. */
void edge_answer_late_end(struct edge_conn *c);
