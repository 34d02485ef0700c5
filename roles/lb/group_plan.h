/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The elements that this node needs in the sets of roles/runtime/network/group_rules.h. Their number
 * depends on its own containers and their networks, not on other groups. Pure.
 */
#pragma once

#include "net/linux/nft_mirror.h"
#include "roles/discovery/group_tasks.h"
#include "roles/discovery/vips.h"
#include "roles/lb/entrances.h"

/* Add them to out->wanted, and the containers that they name to out_addresses, as struct in_addr. */
void group_plan(const struct group_tasks *g, struct nft_mirror *out, struct map *out_addresses);
void group_plan_entrance(const struct entrance *way, struct nft_mirror *out,
			 struct map *out_addresses);
/* After that: let a task connect to each named virtual IP whose backends it may reach. */
void group_plan_proxied(const struct group_tasks *g, const struct vips *vips,
			struct nft_mirror *out);
