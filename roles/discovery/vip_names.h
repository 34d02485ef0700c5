/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Assigns addresses to named virtual IPs. Nodes that know the same names get the same addresses,
 * regardless of the order in which they learned them.
 * Source: DC/OS 1.13, dcos_l4lb (normalised names, address derivation).
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/list.h"
#include "net/base/map.h"

#define VIP_NAMED_FIRST 0x0b000000u    /* 11.0.0.0 */
#define VIP_NAMED_PREFIX 8
#define VIP_NAMED_COUNT 0x00ffffffu    /* max - min of DC/OS' default range */
#define VIP_NAME_MAX 253               /* the limit for DNS names */

struct vip_told {
	uint32_t ip4;                  /* 0: no address */
	bool six;                      /* the name also has an IPv6 address */
};

struct vip_name {
	uint32_t ip4;                  /* host byte order; 0: the name is unused */
	struct vip_told told;          /* as of the last vip_names_next_change */
	uint32_t refs, refs6;
	uint32_t home;                 /* preferred offset in the range, from its hash */
	struct list change;            /* linked while the addresses may differ from `told` */
	char text[];                   /* "sise.marathon" */
};

struct vip_names {
	struct map by_text;            /* struct vip_name */
	struct map by_place;           /* uint32_t offset from VIP_NAMED_FIRST -> struct vip_name */
	struct list changes;
	struct vip_name *gone;         /* owned; the last change returned, if it is unused */
};

void vip_names_init(struct vip_names *n);
void vip_names_fini(struct vip_names *n);
/* Take a reference to the name. A hash collision may change the addresses of other names. */
struct vip_name *vip_names_ref(struct vip_names *n, struct str text);
void vip_names_unref(struct vip_names *n, struct vip_name *name);
/* Take or drop a reference to the name's IPv6 address. Drop it before the last vip_names_unref. */
void vip_names_ref6(struct vip_names *n, struct vip_name *name);
void vip_names_unref6(struct vip_names *n, struct vip_name *name);
/* Derive a virtual IP's IPv6 address: fd01:c::/96 followed by the IPv4 address. */
void vip_ip6(uint32_t ip4, uint8_t out[16]);
/*
 * Return the next name whose addresses changed since it was last returned, or NULL. *was gets its
 * previous state, which is zero for a new name. A name that is no longer used has ip4 0 and stays
 * valid until the next call.
 */
const struct vip_name *vip_names_next_change(struct vip_names *n, struct vip_told *was);
/* Return the address of a name, or 0 if it is unused. */
uint32_t vip_names_address(const struct vip_names *n, struct str text);
/* The name that has this address, or NULL. */
const struct vip_name *vip_names_at(const struct vip_names *n, uint32_t ip4);

#define VIP_DOMAIN ".marathon.l4lb.thisdcos.directory"

/*
 * Append `text` normalised as in DC/OS: each dot-separated part becomes at most 63 characters of
 * [a-z0-9-].
 */
void dcos_name(struct buf *out, struct str text);
/* Erlang's phash2 of a binary, before the modulo. */
uint32_t phash2(const void *data, size_t len);
