/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rewrites request and response heads for forwarding: removes hop-by-hop fields (RFC 9110 7.6.1),
 * regenerates the framing, and sets X-Forwarded-* and cookies like Marathon-LB's HAProxy. Pure.
 */
#pragma once

#include "net/base/buf.h"
#include "net/http/http.h"

#define EDGE_COOKIE "mesosphere_server_id"

struct edge_request {
	struct str method, target;           /* target in origin form, or "*" */
	struct str host;
	const struct http_headers *headers;
	int64_t body_length;                 /* 0: none; -1: chunked */
	struct str upgrade;                  /* requested Upgrade protocol; p NULL: none */
	struct str peer, port;               /* the client's address; the edge's port */
	struct str visitor, public_host;     /* X-Real-IP, X-Forwarded-Host; visitor.p NULL: as Marathon-LB, neither */
	struct str trace;                    /* traceparent to add; p NULL: none */
	bool tls, sticky;                    /* sticky: remove our cookie from the request */
	bool expects_continue;
};
void edge_head_request(struct buf *out, const struct edge_request *r);

enum edge_framing { EDGE_NO_BODY, EDGE_LENGTH, EDGE_CHUNKED, EDGE_UNTIL_CLOSE };

struct edge_answer {
	int status;
	struct str reason;                   /* the server's phrase; empty: the standard one */
	const struct http_headers *headers;
	enum edge_framing framing;
	int64_t length;                      /* EDGE_LENGTH */
	bool keep_alive, http10;             /* of the client's connection */
	const char *cookie;                  /* to be set; NULL: none */
	bool hsts;
	const char *trace;                   /* sent as traceresponse; NULL or "": none */
};
void edge_head_answer(struct buf *out, const struct edge_answer *a);
/* Write the last chunk and the trailers, except hop-by-hop, framing and routing fields. */
void edge_head_trailers(struct buf *out, const struct http_headers *trailers);

/* Remove the prefix from the target, if present: "/below" turns "/below/x?y" into "/x?y". */
struct str edge_strip(struct arena *a, struct str target, const char *prefix);
/*
 * Add the prefix `below` to a server's redirect. Redirects to hosts other than the request's `host`
 * are unchanged. One to http:// loses its scheme and port, as in Marathon-LB: they are the server's
 * own, which the client cannot use.
 */
struct str edge_location(struct arena *a, struct str location, const char *below, struct str host);
/* Return the value of the sticky cookie, or a slice with p = NULL. */
struct str edge_cookie(const struct http_headers *headers);
/*
 * Split a request target: "http://host/path" gives the host and "/path"; "/path" leaves *host
 * unchanged. Returns false if the target cannot be forwarded.
 */
bool edge_target(struct arena *a, struct str *target, struct str *host);
/* Normalise "Example.COM:80" to "example.com". Returns false if it is empty or too long. */
bool edge_host(struct str host, char *out, size_t out_size, struct str *out_host);
