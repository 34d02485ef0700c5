/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the internet out of a cluster without logins. A stranger has a public address that belongs
 * to no node, no container, and no range of --open-to.
 */
#pragma once

#include "roles/node/access/members.h"
#include "roles/node/masters/problem_report.h"

struct strangers { /* zeroed: ready */
	struct cluster_members members;
	const char *invited; /* borrowed; further ranges, or NULL */

	char outer_address[SOCK_ADDR_TEXT]; /* our own, on the way to the last stranger */
	int64_t outer_until_us;
	uint32_t plain_ip4; /* the last client that was no such container */
	int64_t plain_until_us;

	/* For exposure.h. */
	struct problem_report report;
	struct access *access; /* borrowed */
	unsigned fronts;
};

struct access;
struct strangers *access_strangers(struct access *a);

bool strangers_is_public(const char *address); /* pure */
bool strangers_refuse_peer(struct strangers *s, const struct node *n, const struct sock_addr *peer);
bool strangers_refuse_request(struct strangers *s, const struct node *n, const struct http_req *r);
extern const struct route strangers_refusal;

/*
 * Whether r comes from a container of this node that is in a group's network, without the reach
 * `cluster`. Packet rules let it use ports 80 and 443, which the edge and Admin Router may share.
 */
bool strangers_refuse_container(struct strangers *s, const struct node *n,
				const struct http_req *r);
extern const struct route strangers_container_refusal;
