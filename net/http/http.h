/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTTP/1.1 server, client, routes, server-sent events, reverse proxy. Parsing is llhttp, strict.
 * Each request has its own arena. Handlers reply at once, or keep the struct http_req and reply later.
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/base/map.h"
#include "net/limits.h"
#include "net/loop/loop.h"
#include "net/sock.h"
#include "net/stream.h"

enum http_method { GET = 1, HEAD = 2, POST = 4, PUT = 8, DELETE = 16, PATCH = 32, OPTIONS = 64, CONNECT = 128, TRACE = 256 };
const char *http_method_name(enum http_method m);
const char *http_status_text(int status);

struct http_header {
	struct str name;       /* as sent; compared case-insensitively */
	struct str value;
};

struct http_headers {
	struct http_header *rows;  /* in the request's arena */
	size_t count;
};
/* Value of the first such header, or p = NULL. */
struct str http_header_get(const struct http_headers *h, const char *name);

struct http_server;
struct http_conn;
struct route;

/*
 * A request being handled. Valid until it is answered (http_reply*, http_stream_end) or `gone` is
 * called.
 */
struct http_req {
	struct arena arena;
	struct loop *loop;
	enum http_method method;
	struct str target;             /* as sent, "/v2/apps?id=x" */
	struct str path;               /* percent-decoded, before '?', dot segments removed, always begins with '/' */
	struct str query;              /* after '?', raw */
	uint64_t query_read;           /* a bit for each parameter that the handler has asked for */
	struct http_headers headers;
	struct str body;               /* whole body, unless the route streams it */
	struct sock_addr peer;
	bool tls;
	bool head;                     /* HEAD: answered as GET without body */
	const struct route *route;     /* the row that matched */
	struct str params[4];          /* path parameters in order of the pattern */
	const char *uid;               /* the user found by http_routes.authorize; NULL: anonymous */
	void *arg;                     /* of the route table */
	void *user;                    /* for the handler's use */
	void (*gone)(struct http_req *r);   /* the client disconnected early; r is freed after this returns */
	void (*drained)(struct http_req *r);/* streaming response: writing may resume */
	size_t backlog_max;            /* unsent bytes that abort a stream; 0: LIMIT_SSE_BACKLOG_BYTES */
	struct http_conn *conn;
};
/*
 * A handler that keeps r must either set `gone` or always reply; a reply to a disconnected client
 * is dropped. A client that has closed only its sending side counts as gone if `gone` is set or the
 * response is being streamed. A handler that has waited without `gone` must not set it once the
 * client has left.
 */
bool http_client_left(const struct http_req *r);

/* Decoded query parameter (first one), in the request's arena; p = NULL if absent, len 0 if empty. */
struct str http_query(struct http_req *r, const char *name);
/* n-th occurrence (from 0), for repeated parameters. */
struct str http_query_n(struct http_req *r, const char *name, size_t n);
bool http_query_bool(struct http_req *r, const char *name, bool fallback);
/* A successful reply names the parameters that nobody has read. This reads them all, raw. */
struct str http_query_whole(struct http_req *r);
struct str http_req_header(const struct http_req *r, const char *name);
/* Accept header allows `type` ("application/json"); absent header allows everything. */
bool http_accepts(const struct http_req *r, const char *type);

/* Replies. Set extra headers first. The body is copied, and r is invalid after the call. */
void http_set_header(struct http_req *r, const char *name, const char *fmt, ...) PRINTF(3, 4);
void http_reply(struct http_req *r, int status, const char *content_type, struct str body);
void http_reply_json(struct http_req *r, int status, struct buf *json);            /* takes the buffer's contents */
void http_reply_text(struct http_req *r, int status, const char *fmt, ...) PRINTF(3, 4);
void http_reply_err(struct http_req *r, const struct err *e);                      /* {"message": text} with err_http(code) */
void http_reply_message(struct http_req *r, int status, const char *fmt, ...) PRINTF(3, 4);   /* {"message": …} with any status */
void http_redirect(struct http_req *r, int status, const char *location);
/* Send no response, for peers that read none. Their connection then has no idle timeout. */
void http_reply_none(struct http_req *r);

/*
 * Start a streaming response: chunked, or with content_length if it is >= 0. Finish with
 * http_stream_end.
 */
void http_stream_start(struct http_req *r, int status, const char *content_type, int64_t content_length);
void http_stream_bulk(struct http_req *r);               /* a large response: other connections get priority */
bool http_stream_write(struct http_req *r, const void *data, size_t len);  /* always takes the data; false: wait for drained */
size_t http_stream_backlog(const struct http_req *r);
void http_stream_end(struct http_req *r);                                  /* invalidates r */
/* closes the connection; invalidates r */
void http_stream_abort(struct http_req *r);


/*
 * Read the body of an HTTP_BODY_STREAM route: piece() as it arrives, then end() once. Until this
 * call the body is not read; if r is answered first, it is discarded. http_body_pause applies
 * back-pressure.
 */
void http_body_start(struct http_req *r, void (*piece)(struct http_req *r, struct str piece), void (*end)(struct http_req *r));
void http_body_pause(struct http_req *r, bool paused);
int64_t http_body_length(const struct http_req *r);      /* 0: none; -1: chunked, not known yet */
/*
 * Reply 101 with the headers set so far and hand the connection to the caller, who must call
 * stream_set first; bytes already received are in stream_in. Returns NULL if the client has
 * disconnected. Invalidates r.
 */
struct stream *http_switch_protocols(struct http_req *r);

/* Server-sent event: "event: …\ndata: …\n\n" ("id:" when id is given); multi-line data is split. */
bool http_sse_send(struct http_req *r, const char *event, struct str data, const char *id);
/* only formats it, to send one event to many */
void http_sse_write(struct buf *out, const char *event, struct str data, const char *id);
/*
 * Send a RecordIO record, "<length>\n<bytes>", as one chunk: clients such as mesos-framework (npm)
 * treat each chunk as a record.
 */
bool http_record_send(struct http_req *r, struct str record);

/*
 * A row of a route table. The first row that matches path and method handles the request; otherwise
 * the server replies 404, or 405 with Allow.
 */
struct route {
	unsigned methods;              /* GET | POST … */
	const char *path;              /* "/v2/apps/{id}" one segment; "/v2/apps/{*id}" the rest, may be empty; literal otherwise */
	void (*fn)(struct http_req *r);
	const char *permission;        /* from roles/node/access/permissions.c, e.g. "marathon:read"; or "public" */
	size_t body_max;               /* bytes; larger bodies get 413. 0: a small one is ignored */
	const char *help;
};
#define ROUTE_END { .path = NULL }
#define ROUTE_END_BELOW { .path = NULL, .methods = ~0u }  /* as in Mesos, a row also serves subpaths that have no row */
#define HTTP_BODY_STREAM SIZE_MAX  /* as body_max: fn is called after the headers and uses http_body_start or http_proxy */

/* Routes of one server: several tables, each with its own arg, tried in order. */
struct http_routes {
	struct {
		const struct route *table;
		void *arg;
		/*
		 * Optional. Called when a row matches (it is in r->route). Returns a row to use
		 * instead, or NULL to proceed.
		 */
		const struct route *(*guard)(void *arg, struct http_req *r);
	} rows[24];
	size_t count;
	void (*fallback)(struct http_req *r);  /* NULL: 404 {"message": …} */
	void *fallback_arg;
	size_t fallback_body_max;              /* as route.body_max */
	/*
	 * Optional. Checks whether r may use the matched `row`. Returns a row to use instead, or
	 * NULL to proceed.
	 */
	const struct route *(*authorize)(void *authorize_arg, const struct route *row, struct http_req *r);
	void *authorize_arg;
	/*
	 * Optional. Called first, after the headers. Returns a row to handle the request (with
	 * gate_arg as arg), or NULL to proceed.
	 */
	const struct route *(*gate)(void *gate_arg, const struct http_req *r);
	void *gate_arg;
};
void http_routes_add(struct http_routes *rs, const struct route *table, void *arg);
/* Dispatch r (used by the server; a front door may re-dispatch with a changed r->path). */
void http_routes_serve(const struct http_routes *rs, struct http_req *r);
/*
 * Find the row for r's path and method, or NULL, and set r->params and r->arg. Runs no hooks and
 * sends no reply.
 */
const struct route *http_routes_find(const struct http_routes *rs, struct http_req *r);

/* Listen; routes are borrowed. tls may be NULL. E_BUSY when the port is taken. */
int http_listen(struct loop *l, const struct sock_addr *a, struct tls_ctx *tls, const struct http_routes *routes,
		struct http_server **out, struct err *e);
void http_server_free(struct http_server *s);
/* Use this TLS context for new connections. It is borrowed, as in http_listen. */
void http_server_set_tls(struct http_server *s, struct tls_ctx *tls);
uint16_t http_server_port(const struct http_server *s);
/* For statistics: reported for every completed response, including 101 and rejections. */
struct http_answered {
	const struct http_req *req;
	int status;
	uint64_t in_bytes, out_bytes;  /* including headers */
	int64_t took_us;               /* since the request's headers arrived */
};
typedef void http_answered_fn(void *arg, const struct http_answered *a);
void http_server_watch(struct http_server *s, http_answered_fn *fn, void *arg);

/* The client: one struct per request. Each loop pools connections by (address, tls). */
struct http_call;
struct http_peers;
struct http_call_spec {
	enum http_method method;
	const char *url;               /* "http://host:port/path?query"; for a Unix socket, set `addr` */
	const struct sock_addr *addr;  /* connect here instead of looking the host up; NULL: look up */
	const char *const *headers;    /* "Name: value", NULL-terminated; may be NULL */
	struct str body;               /* copied */
	struct tls_ctx *tls;           /* for https URLs; NULL: no verification */
	struct http_peers *peers;      /* for http URLs of other nodes: see peers.h; may be NULL */
	const char *proxy;             /* "http://[user:password@]host[:port]" to go through; NULL: none */
	int64_t timeout_us;            /* whole call; if streaming, from the last body write to the head; 0: 30 s */
	int64_t connect_timeout_us;    /* 0: 10 s */
	size_t body_max;               /* limit of a buffered response; 0: 64 MiB */
	bool streaming;                /* body() gets pieces; else done() gets the whole */
	bool body_streaming;           /* send the body with http_call_write and http_call_end */
	int64_t body_length;           /* of a streaming body; -1: chunked */
};
struct http_answer {
	int status;
	struct http_headers headers;
	struct str body;               /* whole body unless streaming */
	bool sent;                     /* on failure: the server may have seen the request */
};
struct http_call_events {
	void (*head)(struct http_call *c, const struct http_answer *a);             /* streaming only; may be NULL */
	void (*body)(struct http_call *c, struct str piece);                        /* streaming only */
	void (*done)(struct http_call *c, const struct http_answer *a, const struct err *e); /* once; e->code != 0: failed. c is freed after it returns */
	/* body_streaming: writing may resume; may be NULL */
	void (*drained)(struct http_call *c);
};
struct http_call *http_call_start(struct loop *l, const struct http_call_spec *spec, const struct http_call_events *ev, void *arg);
void http_call_cancel(struct http_call *c);      /* NULL ok; no further callbacks */
void *http_call_arg(const struct http_call *c);
void http_call_pause(struct http_call *c, bool paused);   /* back-pressure while streaming */
bool http_call_write(struct http_call *c, const void *data, size_t len);  /* always takes the data; false: wait for drained */
void http_call_end(struct http_call *c);                  /* the request's body is complete */
/* The proxy for a URL according to $http_proxy, $https_proxy and $no_proxy, or NULL. */
const char *http_proxy_for(const char *url);
/*
 * Make this loop's calls without `tls` verify servers against these CAs. Until then they accept any
 * certificate.
 */
int http_client_trust(struct loop *l, const char *ca_pem, struct err *e);
/* In head() of a 101 response: take ownership of the connection. The call ends without done(). */
struct stream *http_call_take_stream(struct http_call *c);

/*
 * Reverse proxy: forwards r to `to` with `path_and_query` and streams both ways, including
 * WebSocket upgrades. The caller must not use r afterwards.
 */
struct proxy_spec {
	const struct sock_addr *to;
	const char *origin;            /* in place of `to`: "https://host:port" */
	struct http_peers *peers;      /* as in http_call_spec */
	const char *below;             /* prefix for the server's redirects, e.g. "/service/web"; may be NULL */
	const char *host_header;       /* NULL: keep the client's */
	const char *path_and_query;
	const char *rewrite_from, *rewrite_to;  /* Location prefix rewriting; may be NULL */
	const char *const *headers;    /* "Name: value" to add or replace; NULL-terminated; may be NULL */
	int64_t timeout_us;            /* until the response's headers; 0: 10 minutes */
	int64_t connect_timeout_us;    /* 0: 10 s */
	/*
	 * Optional. Called instead of replying 502 or 504 when no response came and the request has
	 * no body. It must answer or resend r. sent: the server may have seen the request.
	 */
	void (*failed)(struct http_req *r, void *failed_arg, bool sent, const struct err *e);
	void *failed_arg;
};
void http_proxy_answer_failure(struct http_req *r, bool sent, const struct err *e);
/*
 * Set on a proxy's 502 or 504 if the upstream server cannot have seen the request, so that any
 * request may be retried.
 */
#define HTTP_NOT_SENT "Dcos-Not-Sent"
void http_proxy(struct http_req *r, const struct proxy_spec *spec);

/* Percent coding. */
bool url_decode(struct arena *a, struct str in, bool plus_is_space, struct str *out);
void url_encode(struct buf *out, struct str in);
void url_encode_path(struct buf *out, struct str path);      /* prefixes each segment with '/'; skips empty ones */
/* Split "http://host:port/path?query". False when malformed. Slices of the input. */
struct url { bool tls; struct str host; uint16_t port; struct str path_query; };
bool url_parse(const char *text, struct url *out);
