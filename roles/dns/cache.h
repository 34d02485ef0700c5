/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Caches the answers of upstream resolvers: positive ones for their shortest TTL, negative ones
 * according to their SOA record (RFC 2308). Expired answers are kept for another day, to be served
 * when no upstream replies (RFC 8767). Pure.
 */
#pragma once

#include "net/dns_wire.h"

#define CACHE_STALE_TTL 30       /* seconds; the TTL of a stale answer */

struct dns_cache;
struct dns_cache *dns_cache_new(size_t bytes_max);
void dns_cache_free(struct dns_cache *c);        /* NULL ok */
/* Cache the answer to a query. Truncated answers and errors are not cached. */
void dns_cache_put(struct dns_cache *c, const uint8_t *query, size_t query_len, const uint8_t *answer, size_t len, int64_t now_us);
/*
 * Copy the cached answer to `out`, with the query's ID and question and the remaining TTLs. Returns
 * its length, or 0 on a miss. `stale` also accepts an expired answer.
 */
size_t dns_cache_get(struct dns_cache *c, const uint8_t *query, size_t query_len, bool stale, int64_t now_us, uint8_t *out, size_t max);
/*
 * Record that no upstream has answered this query. Its expired answer then counts as a hit for
 * CACHE_STALE_TTL seconds, so that clients do not wait again (RFC 8767: failure recheck timer).
 */
void dns_cache_failed(struct dns_cache *c, const uint8_t *query, size_t query_len, int64_t now_us);
