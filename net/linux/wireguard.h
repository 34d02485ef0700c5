/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The kernel's WireGuard by generic netlink, without calling wg(8). nl_wireguard_add of netlink.h
 * makes the interface. The calls block until the kernel answers, which is immediate.
 */
#pragma once

#include <netinet/in.h>

#include "net/base/buf.h"
#include "net/base/err.h"
#include "net/base/map.h"
#include "net/linux/nl_msg.h"

#define WG_KEY_BYTES 32
#define WG_ALLOWED_MAX 16

struct wg_key { uint8_t bytes[WG_KEY_BYTES]; };

struct wg_network {
	uint16_t family;                 /* AF_INET, AF_INET6 */
	uint8_t prefix;
	uint8_t ip[16];                  /* network byte order */
};

struct wg_peer {
	struct wg_key key;
	struct sockaddr_in endpoint;
	/* Packets to these networks go to the peer, and it may send from no others. */
	struct wg_network allowed[WG_ALLOWED_MAX];
	size_t allowed_count;
	bool adds;                       /* the peer keeps its networks, and takes these from other peers */
};

struct wg_device {
	const char *name;                /* borrowed */
	uint16_t family;                 /* WireGuard's generic netlink family ID */
};

/* E_UNSUPPORTED: the kernel has no WireGuard. */
int wg_open(const char *name, struct wg_device *out, struct err *e);
/* Sessions survive when key and port are the same as before. */
int wg_listen(const struct wg_device *d, const struct wg_key *secret, uint16_t port, struct err *e);
/* Add the peer, or replace its endpoint and networks. Its session survives. */
int wg_peer_set(const struct wg_device *d, const struct wg_peer *p, struct err *e);
int wg_peer_remove(const struct wg_device *d, const struct wg_key *key, struct err *e);

struct wg_state {
	struct wg_key public_key;
	struct buf peers;                /* struct wg_key of each peer; a key may be repeated */
	/* Optional: gets the keys of the peers whose last handshake was after since_unix_s. */
	struct map *recent;
	int64_t since_unix_s;
};
int wg_read(const struct wg_device *d, struct wg_state *out, struct err *e);

/* A key as wg(8) writes it, in base64. False: `text` is not a key. Pure. */
bool wg_key_parse(struct str text, struct wg_key *out);

/* Build the request of wg_peer_set, and parse a reply for wg_read. Pure. */
void wg_peer_message(struct nl_msg *m, const struct wg_device *d, const struct wg_peer *p);
void wg_state_add(struct wg_state *s, struct str attributes);
