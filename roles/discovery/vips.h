/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The table of virtual IPs, derived from the tasks in the view and identical on every node. The
 * cost of updating a task depends on its own ports and backends, not on the size of the table.
 * Pure.
 * Source: DC/OS 1.13, dcos_l4lb (label grammar). The port labels VIP_BALANCE, VIP_WEIGHT and
 * VIP_LOCALITY are our extensions.
 */
#pragma once

#include <netinet/in.h>

#include "proto/cluster.pb.h"
#include "roles/discovery/vip_names.h"

#define VIP_WEIGHT_MAX 100

struct vip_backend {
	uint32_t ip4;                  /* host byte order */
	uint16_t port;
	uint16_t weight;               /* share of new connections; 0: used only if all are 0 */
	uint32_t node4;                /* its agent's address; 0: unknown */
	struct in6_addr ip6;           /* another address of the same port; all zeros: none */
};

/* How the backend for a new connection is chosen. */
enum vip_choice {
	VIP_RANDOM,
	VIP_CLIENT,                    /* fixed per client while the backends are unchanged */
	VIP_LEAST,                     /* the less busy (on this node) of two random ones */
};

/* Which backends are preferred, if any exist. */
enum vip_locality {
	VIP_ANYWHERE,
	VIP_ZONE,                      /* in the client's zone */
	VIP_NODE,                      /* on the client's node, then in its zone */
};

/* Where clients connect to. It has no padding, so it serves as a key. */
struct vip_front {
	struct in6_addr ip;            /* IPv4 as ::ffff:a.b.c.d */
	uint16_t port, udp;
};

struct vip {
	const char *name;              /* "sise.marathon"; NULL: the label gave an address */
	uint32_t ip4;                  /* host byte order; 0 if the label gave an IPv6 address */
	struct in6_addr ip6;           /* that address, else all zeros */
	uint16_t port;
	bool udp;
	/* As of vips_settle: */
	struct vip_backend *backends;  /* for new connections: those of the best rank (roles/mesos/task.h) */
	size_t backend_count;
	enum vip_choice choice;
	enum vip_locality locality;
	bool six;                      /* its name has an IPv6 address too (vip_ip6) */
	size_t draining_count;         /* draining backends, not in `backends` */
	bool without_ip6;              /* for vip_slots: this node cannot reach backends by IPv6 */
	/* Private: */
	struct vip_name *named;        /* holds a reference */
	struct vip_member **members;   /* borrowed from the rows */
	size_t member_count, member_cap;
	uint32_t told_ip4;             /* address last reported by vips_settle; 0: none */
	struct list change;
};

struct vips {
	struct map by_key;             /* "tcp name address:port" -> struct vip */
	struct map rows;               /* key of the view -> struct vip_row */
	struct vip_names names;
	struct list changes;
	uint32_t node4;                /* this node's address, for the order of backends; may be 0 */
};

struct vip_front vip_front(const struct vip *v);
/* Return the front's IPv4 address in host byte order, or 0 if it is an IPv6 one. */
uint32_t vip_front_ip4(const struct vip_front *f);
/* Whether the address is in the range that vip_ip6 derives from the addresses of names. */
bool vip_ip6_is_named(const struct in6_addr *ip);
/* Turn the IPv4 front of a name into its IPv6 front. Returns false for any other front. */
bool vip_front_to_ip6(struct vip_front *f);
bool vip_backend_has_ip6(const struct vip_backend *b);

void vips_init(struct vips *v);
void vips_fini(struct vips *v);
/* Add or replace a task; NULL removes it. Invalid labels are ignored. */
void vips_put(struct vips *v, struct str key, const dcos_ViewName *task);
/*
 * Update the changed virtual IPs and report them: first `left` for each vacated address, then `set`
 * for each new or changed virtual IP. Either callback may be NULL.
 */
struct vip_events {
	void (*left)(void *arg, const struct vip_front *front);
	void (*set)(void *arg, const struct vip *vip);
};
void vips_settle(struct vips *v, const struct vip_events *ev, void *arg);
/*
 * Return an array for weighted random choice: each backend is repeated according to its weight,
 * interleaved with the others. The caller frees the array.
 */
struct vip_backend *vip_slots(const struct vip *v, size_t *out_count);
/* Return all virtual IPs sorted by name, address, port and protocol. The caller frees the array. */
struct vip **vips_sorted(const struct vips *v, size_t *out_count);

/* Call fn for each occurrence of a virtual IP name in the task's labels. */
void vips_each_name(const dcos_ViewName *task, void (*fn)(void *arg, struct str name), void *arg);
