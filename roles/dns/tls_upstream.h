/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The connection to a DNS-over-TLS upstream (RFC 7858, section 3.4). All queries share it, and
 * answers may arrive in any order. The first query opens it, and it closes when no answer has
 * arrived for TLS_UPSTREAM_IDLE_US. If a connection that has worked closes, the queries that still
 * wait are sent again on a new one.
 */
#pragma once

#include "net/base/list.h"
#include "net/base/time.h"
#include "net/stream.h"

#define TLS_UPSTREAM_IDLE_US (10 * SEC)

/* The caller provides the storage and sets the first three fields. */
struct tls_query {
	const uint8_t *msg;              /* borrowed until `done` or tls_query_cancel */
	size_t len;
	/* Runs once, from the loop. `answer` has the query's ID; NULL: the connection failed. */
	void (*done)(struct tls_query *q, const uint8_t *answer, size_t len);
	struct list link;
	uint16_t id;                     /* on the connection */
};

struct tls_upstream;
/* Borrows `tls`. The certificate must match `name`, or the address if `name` is NULL. */
struct tls_upstream *tls_upstream_new(struct loop *l, const struct sock_addr *addr,
				      struct tls_ctx *tls, const char *name);
void tls_upstream_free(struct tls_upstream *u);      /* NULL ok; cancel its queries first */
/* Send a query. Returns false if the upstream has stopped reading. */
bool tls_upstream_ask(struct tls_upstream *u, struct tls_query *q);
void tls_query_cancel(struct tls_query *q);          /* harmless on a zeroed or finished query */
