/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The interface of the two data planes that implement the VIP table: eBPF programs on a cgroup
 * (l4_ebpf.c), and as a fallback a proxy that listens on the VIP addresses (l4_proxy.c).
 */
#pragma once

#include "net/base/err.h"
#include "net/loop/loop.h"
#include "roles/discovery/vips.h"
#include "roles/lb/l4_maps.h"
#include "roles/lb/l4_reach.h"
#include "roles/lb/tunnel.h"

struct l4;

struct l4_config {
	const char *cgroup_dir;   /* absolute path of the cgroup2 directory whose programs may use VIPs */
	bool own_network;         /* only programs in this process' network namespace */
	const char *pin_dir;      /* on a bpffs; pinned links keep working after lb exits */
	const struct l4_reach *reach;   /* borrowed until close; NULL: no network is isolated */
	bool own_addresses;             /* proxy: it serves addresses that the machine has, and changes nothing on it */
	const struct tunnel *visitors;  /* proxy: clients of other machines appear as tunnel_visitor_source says; may be NULL */
	uint32_t node4;                  /* this node's address; 0: unknown */
};

struct l4_type {
	const char *name;         /* shown by `status`: "eBPF" */
	/* Prepare the data plane without activating it. E_UNSUPPORTED: try the next type. */
	int (*open)(struct loop *l, const struct l4_config *c, struct l4 **out, struct err *e);
	/* Add a virtual IP or replace its backends. Without backends it refuses connections. */
	int (*set)(struct l4 *l4, const struct vip *v, struct err *e);
	void (*remove)(struct l4 *l4, const struct vip_front *front);
	/* Finish a batch of set and remove calls. The first call activates the table. */
	int (*settle)(struct l4 *l4, struct err *e);
	size_t (*failing)(const struct l4 *l4);   /* number of backends skipped after failed connections */
	/*
	 * Get this node's connection counts for a backend. Returns false if they are not counted.
	 */
	bool (*counts)(const struct l4 *l4, const struct vip_backend *b, struct l4_counts *out);
	/* Release lb's resources. Pinned programs stay attached. */
	void (*close)(struct l4 *l4);
};
extern const struct l4_type l4_ebpf, l4_proxy;

/* Detach the programs that an earlier lb has pinned. They would hide the proxy behind their old table. */
void l4_ebpf_unpin(const char *pin_dir);
