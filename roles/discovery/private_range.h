/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The private range of a cluster that began with release 0.4.0. Apps that were written for Docker
 * trust private addresses, so groups' networks take theirs from here. For 10.232.0.0/13:
 *
 *   10.232.0.0/14   containers: node 2 has 10.232.2.0/24, and reaches them all from 10.232.2.1
 *   10.236.0.0/14   apps (group_tasks.h)
 *
 * Nodes whose number does not fit use the addresses of earlier releases (overlay.h).
 *
 * The first leader of a new cluster stores the range. Visitors that come through the proxy get an
 * address of the tunnel's public range, so an app never takes a visitor for a sibling.
 */
#pragma once

#include "net/base/buf.h"
#include "roles/discovery/overlay.h"

/* All zeros: the cluster has none. */
struct private_range {
	uint32_t ip4; /* host byte order */
	int prefix;
};

/* A visitor whose bytes are passed on unchanged must come to containers in `range` from `ip4`, a public address. */
struct visitor_source {
	struct private_range range;
	uint32_t ip4;
};

/* Errors: E_USAGE. */
int private_range_parse(const char *text, struct private_range *out, struct err *e);
/* NULL and invalid text give none. */
struct private_range private_range_of(const char *text);
/* The range of an overlay row with the key OVERLAY_NETWORKS_KEY. */
struct private_range private_range_in_row(struct str row);
char *private_range_text(struct private_range r); /* the caller frees it */
bool private_range_overlaps(struct private_range r, uint32_t ip4, int prefix);

struct overlay_network private_range_containers(struct private_range r);
struct private_range private_range_apps(struct private_range r);

/*
 * The addresses that a number gives to containers in groups' networks: a part of the range, or
 * else those of "dcos6" in the first overlay network. A node with many containers gets further numbers.
 */
#define FURTHER_NUMBERS_MAX 15
struct further_numbers {
	uint32_t of[FURTHER_NUMBERS_MAX];
	size_t count;
};
struct address_block {
	uint32_t ip4;
	int prefix;
};
struct address_block private_range_block(struct private_range r,
					 const struct overlay_network *first, uint32_t number);
/* Those of a row's numbers that are below `room`; see overlay_room. */
struct further_numbers private_range_further(const uint32_t *numbers, size_t count, uint32_t room);

/* The first of the usual ranges that overlaps none of a list such as "10.0.0.0/16,…"; or none. */
struct private_range private_range_choose(const char *taken);
/* The entry of that list that overlaps the range; its `p` is NULL if none does. */
struct str private_range_clash(struct private_range r, const char *taken);
