/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Leads visitors of a published port to its target by DNAT, so that the target sees their address,
 * and yet lets the machine's firewall judge them as if a program listened on the port.
 *
 *   first packet --> input hook: firewall, then us --> veth pair --> DNAT --> target
 *   later packets --> known to conntrack ------------------------------^
 *
 * Plain DNAT would bypass the input hook, where `ufw allow 8080` takes effect. So the first packet
 * passes that hook under its own port, and is then sent round through a veth pair. Firewalls forward
 * what comes from there, because its name is that of a containers' link. IPv4 only.
 *
 * Packets from this machine, its containers and the tunnel are left alone.
 */
#pragma once

#include "net/linux/nft_mirror.h"
#include "net/linux/nft_watch.h"
#include "roles/discovery/vips.h"

/* 198.51.100.4. The proxy listens here on ports that a component has at the node's address. */
#define PORT_RULES_SPARE_ADDRESS 0xc6336404u

struct port_rules {
	struct loop *loop;
	struct nft_mirror mirror;
	struct nft_watch *watch;
	struct loop_timer look;
	bool needed;       /* a port is wanted */
	bool made;         /* by this process */
	struct err failed; /* of the last attempt */
};

void port_rules_init(struct port_rules *r, struct loop *l);
void port_rules_fini(struct port_rules *r); /* the rules stay */

/* Describe all rules anew: call port_rules_begin, any of the next three, and port_rules_apply. */
void port_rules_begin(struct port_rules *r);
void port_rules_lead(struct port_rules *r, const struct vip_front *at,
		     const struct vip_backend *targets, size_t count);
/* Keep all but nodes from the component that listens there. port_rules_lead says where they go. */
void port_rules_shield(struct port_rules *r, const struct vip_front *at);
void port_rules_add_node(struct port_rules *r, uint32_t ip4);
/* A failure is left in r->failed, and retried. */
void port_rules_apply(struct port_rules *r);
bool port_rules_exist(void);
