/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Forwards queries for names outside our zones to upstream resolvers, two at a time, and takes the
 * first answer that is not an error. Upstreams that failed in the last minute are tried last; one
 * that refuses is replaced by the next at once, and after a second of silence two more are asked.
 * UDP queries are forwarded over UDP and truncated answers (TC) are passed back: the client then
 * retries over TCP, and so do we. Answers are cached (cache.h). A stale one is served when all
 * upstreams return errors or none has replied within 1.8 s; a later reply still refreshes it.
 *
 * An upstream given as "ZONE=IP" is used exclusively for names in that zone.
 * "tls://IP[:PORT][#NAME]" uses DNS over TLS (tls_upstream.h).
 *
 * To prevent spoofing, UDP queries have a random ID, source port and letter case. If an answer has
 * a different case, the query is repeated over TCP.
 * Source: dcos-net 1.13.
 */
#pragma once

#include "net/base/err.h"
#include "net/loop/loop.h"
#include "net/sock.h"

#define FORWARD_UPSTREAMS_MAX 32
#define FORWARD_TIMEOUT_US (5 * SEC)

struct forwarder;
struct tls_ctx;
/* timeout_us applies to each query; it is FORWARD_TIMEOUT_US except in tests. */
struct forwarder *forwarder_new(struct loop *l, int64_t timeout_us);
void forwarder_free(struct forwarder *f);        /* NULL ok; cancels queries without calling `done` */
/* Add "[ZONE=][tls://]IP[:PORT][#NAME]"; NAME is the certificate's name. E_INVALID, E_TOOBIG. */
int forwarder_add(struct forwarder *f, const char *upstream, struct err *e);
/* Never ask the upstreams added so far that have this address of ours: queries would go in circles. */
void forwarder_exclude(struct forwarder *f, const struct sock_addr *own);
/* Set the borrowed TLS context before the first query. Without it, TLS upstreams are skipped. */
void forwarder_set_tls(struct forwarder *f, struct tls_ctx *tls);
bool forwarder_wants_tls(const struct forwarder *f);

/* Upstreams are numbered in the order of forwarder_add. A set of them has a bit for each. */
uint32_t forwarder_defaults(const struct forwarder *f);          /* those without a zone */
/* The set with the default upstream at this address, which is added if need be. 0: no room. */
uint32_t forwarder_provide(struct forwarder *f, const char *address);
const struct sock_addr *forwarder_address(const struct forwarder *f, size_t number);
/* Use none of these for clients' queries. Replaces the earlier set. */
void forwarder_shun(struct forwarder *f, uint32_t set);
uint64_t forwarder_failures(const struct forwarder *f);          /* queries that no upstream resolved */

/* Copy a cached answer of up to `max` bytes to `out`. Returns its length, or 0 on a miss. */
size_t forward_known(struct forwarder *f, const uint8_t *query, size_t len, uint8_t *out, size_t max);

/*
 * Forward a query. `done` runs exactly once, and never from within forward_start.
 * query   a complete message of at least DNS_HEADER bytes; copied
 * done    gets the answer with the query's ID, valid during the call. It gets NULL on timeout,
 *         when all upstreams have failed, when LIMIT_DNS_FORWARDS queries are pending and none
 *         gives way, or when this one gives way. The struct forward must not be used from then on.
 */
struct forward;
struct forward *forward_start(struct forwarder *f, const uint8_t *query, size_t len, bool tcp,
			      void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg);
/*
 * Like forward_start for UDP, but takes no place: the query shares the result of an equal one that
 * is pending, or else gets a stale answer or NULL. forward_start joins too when places are short.
 */
struct forward *forward_join(struct forwarder *f, const uint8_t *query, size_t len,
			     void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg);
/* Like forward_start for UDP, but asks only this upstream, even if it is shunned. */
struct forward *forward_probe(struct forwarder *f, size_t number, const uint8_t *query, size_t len,
			      void (*done)(void *arg, const uint8_t *answer, size_t len), void *arg);
void forward_cancel(struct forward *w);
/*
 * If the query is slow, free its place and let it time out in the next turn. Otherwise the retries
 * for one dead zone would fill all places and keep out the names that resolve. Some queries never
 * give way, so that a slow upstream still delivers answers under overload.
 */
bool forward_give_way(struct forward *w);
/* Whether an equal UDP query waits for an upstream. A retry must not make others give way. */
bool forward_is_pending(struct forwarder *f, const uint8_t *query, size_t len);
