/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Configures nf_tables over netlink instead of nft(8): tables, chains, rules and map elements, IPv4
 * only. Transactions are atomic, and the objects that they create may already exist.
 *
 * A rule is a list of expressions, as `nft --debug=netlink` prints them. Expressions work on
 * registers: NFT_REG_1, or NFT_REG32_01 for the second part of a compound value.
 */
#pragma once

#include <linux/netfilter/nf_tables.h>

#include "net/base/err.h"
#include "net/linux/nl_msg.h"

enum nft_hook { NFT_HOOK_PREROUTING = 0, NFT_HOOK_INPUT = 1, NFT_HOOK_FORWARD = 2, NFT_HOOK_OUTPUT = 3, NFT_HOOK_POSTROUTING = 4 };

struct nft {
	struct nl_msg m;             /* its buffer is on the heap */
	const char *table;           /* borrowed; the table that all calls apply to */
	uint8_t family;
	struct nlattr *expressions;  /* of the rule being built */
};

/* Read the ruleset's generation. Pass it to nft_begin for an atomic read-modify-write. */
int nft_generation(uint32_t *out, struct err *e);

/* Begin a transaction and create the table. Generation 0 skips the generation check. */
void nft_begin(struct nft *t, const char *table, uint32_t generation);
/* With AF_INET6, only for rules that name no addresses. */
void nft_begin_family(struct nft *t, uint8_t family, const char *table, uint32_t generation);
/* Send and free the transaction. E_CONFLICT: the generation has changed. */
int nft_commit(struct nft *t, const char *what, struct err *e);
void nft_table_del(struct nft *t);                               /* with its contents; it may be missing */
void nft_table(struct nft *t);                                   /* recreate it empty after nft_table_del */
/* Delete a table, which may be missing, in a transaction of its own. */
int nft_drop(const char *table, struct err *e);
/* Call fn for each table. A later one has a higher handle. Returns false if some may be missing. */
bool nft_tables(void (*fn)(void *arg, struct str name, uint64_t handle), void *arg);
bool nft_table_is_missing(const char *table);                    /* false also if the kernel cannot tell */

/* Create or flush a base chain at `hook`. type: "nat" or "filter". */
void nft_chain(struct nft *t, const char *name, const char *type, enum nft_hook hook, int32_t priority);

/* A map with fixed-size keys and data; a set if data_len is 0. The types only affect how nft(8) prints them. */
struct nft_map {
	const char *name;
	uint32_t key_type, key_len, data_type, data_len;
};
void nft_map(struct nft *t, const struct nft_map *map);
void nft_element_add(struct nft *t, const struct nft_map *map, const void *key, const void *data, const char *comment);
void nft_element_del(struct nft *t, const struct nft_map *map, const void *key);
/*
 * Call fn for each element. A missing map counts as empty. `comment` is empty for elements that
 * other programs added.
 */
int nft_elements(const char *table, const struct nft_map *map,
		 void (*fn)(void *arg, const void *key, const void *data, struct str comment), void *arg, struct err *e);

/* ---- rules ---- */
void nft_rule(struct nft *t, const char *chain);                 /* add its expressions, then call nft_rule_end */
void nft_rule_end(struct nft *t);
void nft_payload(struct nft *t, enum nft_payload_bases base, uint32_t offset, uint32_t len, uint32_t reg);
void nft_meta(struct nft *t, enum nft_meta_keys key, uint32_t reg);
void nft_meta_set(struct nft *t, enum nft_meta_keys key, uint32_t reg);
void nft_ct(struct nft *t, enum nft_ct_keys key, uint32_t reg);
void nft_port_before_nat(struct nft *t, uint32_t reg);           /* the destination port of the flow */
void nft_daddr_type(struct nft *t, uint32_t reg);                /* RTN_LOCAL: the packet is for this machine */
void nft_way_back(struct nft *t, uint32_t reg);                  /* 0: the sender's address is not behind that link */
void nft_way_on(struct nft *t, uint32_t reg);                    /* the name of the link that it will leave by */
void nft_random(struct nft *t, uint32_t first, uint32_t count, uint32_t reg);      /* in host byte order */
void nft_mask(struct nft *t, uint32_t reg, uint32_t mask);       /* the mask's bytes are used unconverted */
void nft_cmp(struct nft *t, enum nft_cmp_ops op, uint32_t reg, const void *data, size_t len);
void nft_lookup(struct nft *t, const struct nft_map *map, uint32_t reg);   /* replaces reg; a miss ends the rule */
void nft_load(struct nft *t, uint32_t reg, const void *data, size_t len);
void nft_dnat(struct nft *t, uint32_t reg_ip, uint32_t reg_port);
void nft_dnat_address(struct nft *t, uint32_t reg_ip);           /* the port stays */
void nft_snat(struct nft *t, uint32_t reg_ip);
void nft_masquerade(struct nft *t);
void nft_cgroup(struct nft *t, uint32_t level, uint32_t reg);    /* the 64-bit id of the socket's ancestor in cgroup2 */
void nft_reject(struct nft *t);                                  /* as prohibited; only for NFPROTO_INET */
void nft_dup(struct nft *t, uint32_t reg_next_hop);              /* send a copy, which conntrack ignores on its way out */
void nft_verdict(struct nft *t, int code);                       /* NF_DROP (0), NFT_RETURN */
