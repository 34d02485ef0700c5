/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The backends of the proxy's virtual IPs: which one takes a connection, and how many each has had.
 * Virtual IPs that share a backend share its counts, as with eBPF. Pure.
 */
#pragma once

#include "net/base/map.h"
#include "net/loop/loop.h"
#include "net/sock.h"
#include "roles/discovery/vips.h"
#include "roles/lb/l4_maps.h"

/* It lives as long as a pool or a connection refers to it. */
struct proxy_backend {
	struct map *all;                /* the map that lists it */
	size_t refs;
	struct l4_addr addr;            /* IPv4; the key */
	struct l4_addr addr6;           /* IPv6; the same as `addr` if it has none */
	struct l4_counts counts;
	int64_t connecting;             /* attempts in progress */
};

/* The backends of one virtual IP. All zeros is an empty pool. */
struct proxy_pool {
	struct proxy_backend **slots;   /* owned array, as by vip_slots; each holds a reference */
	size_t count, next;
	enum vip_choice choice;
};

/* Returns NULL if nothing refers to the backend. */
struct proxy_backend *proxy_backend_find(const struct map *all, const struct vip_backend *b);
void proxy_backend_unref(struct proxy_backend *b);

/* Replace the pool's backends. Those that stay keep their counts. */
void proxy_pool_set(struct proxy_pool *p, struct map *all, const struct vip_backend *slots, size_t count);
void proxy_pool_fini(struct proxy_pool *p);
/* Return the slot for a new connection. The pool must not be empty. */
size_t proxy_pool_pick(struct proxy_pool *p, const struct sock_addr *client, struct rnd *rnd);
/* Return the first slot after `slot` that has another backend than `failed`, if there is one. */
size_t proxy_pool_after(const struct proxy_pool *p, size_t slot, const struct proxy_backend *failed);

/* Return a hash of the client's address, without its port. */
uint32_t proxy_client_hash(const struct sock_addr *client);
