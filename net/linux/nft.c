/* SPDX-License-Identifier: Apache-2.0 */
#include "net/linux/nft.h"

#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdio.h>
#include <sys/socket.h>

#define TRANSACTION_BYTES (256 * 1024)
#define REQUEST_BYTES 512
#define COMMENT 0                    /* NFTNL_UDATA_SET_ELEM_COMMENT of nft(8) */

#define TYPE(message) ((uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | (message)))

/* ---- messages ---- */

static struct nfgenmsg *begin(struct nl_msg *m, uint16_t type, uint16_t flags, uint16_t resource)
{
	struct nfgenmsg *g = nl_begin(m, type, flags, sizeof(*g));
	*g = (struct nfgenmsg){ .nfgen_family = AF_INET, .version = NFNETLINK_V0, .res_id = htons(resource) };
	return g;
}

static void begin_part(struct nft *t, uint16_t type, uint16_t flags, uint16_t resource)
{
	begin(&t->m, type, flags, resource)->nfgen_family = t->family;
}

void nft_table(struct nft *t)
{
	begin_part(t, TYPE(NFT_MSG_NEWTABLE), NLM_F_CREATE, 0);
	nl_put_text(&t->m, NFTA_TABLE_NAME, t->table);
}

void nft_begin(struct nft *t, const char *table, uint32_t generation)
{
	nft_begin_family(t, AF_INET, table, generation);
}

void nft_begin_family(struct nft *t, uint8_t family, const char *table, uint32_t generation)
{
	*t = (struct nft){ .m = { .bytes = xmalloc(TRANSACTION_BYTES), .max = TRANSACTION_BYTES }, .table = table, .family = family };
	begin_part(t, NFNL_MSG_BATCH_BEGIN, 0, NFNL_SUBSYS_NFTABLES);
	if (generation != 0)
		nl_put_be32(&t->m, NFNL_BATCH_GENID, generation);
	nft_table(t);
}

int nft_commit(struct nft *t, const char *what, struct err *e)
{
	t->m.head->nlmsg_flags |= NLM_F_ACK;         /* on the last message before the end marker */
	begin_part(t, NFNL_MSG_BATCH_END, 0, NFNL_SUBSYS_NFTABLES);
	int rc = nl_ask(NETLINK_NETFILTER, &t->m);
	free(MOVE(t->m.bytes));
	if (rc == 0)
		return 0;
	if (rc == -ERESTART)
		return err_set(e, E_CONFLICT, "%s: another process changed the rules at the same time", what);
	errno = -rc;
	return err_sys(e, "%s (nf_tables)", what);
}

void nft_table_del(struct nft *t)
{
	begin_part(t, TYPE(NFT_MSG_DELTABLE), 0, 0);          /* nft_begin ensured that it exists */
	nl_put_text(&t->m, NFTA_TABLE_NAME, t->table);
}

int nft_drop(const char *table, struct err *e)
{
	struct nft t;
	nft_begin(&t, table, 0);
	nft_table_del(&t);
	return nft_commit(&t, "delete a table of packet rules", e);
}

bool nft_table_is_missing(const char *table)
{
	NL_MSG(m, REQUEST_BYTES);
	begin(&m, TYPE(NFT_MSG_GETTABLE), 0, 0);
	nl_put_text(&m, NFTA_TABLE_NAME, table);
	return nl_ask(NETLINK_NETFILTER, &m) == -ENOENT;
}

struct table_reading {
	void (*fn)(void *arg, struct str name, uint64_t handle);
	void *arg;
};

static void on_table(void *arg, const struct nlmsghdr *h)
{
	const struct table_reading *r = arg;
	const struct str all = str_from(str_n((const char *)h, h->nlmsg_len), NLMSG_LENGTH(sizeof(struct nfgenmsg)));
	const struct str name = nl_within(all, NFTA_TABLE_NAME), handle = nl_within(all, NFTA_TABLE_HANDLE);
	uint64_t number;
	if (name.len == 0 || handle.len != sizeof(number))
		return;
	memcpy(&number, handle.p, sizeof(number));
	r->fn(r->arg, str_head(name, name.len - 1), be64toh(number));
}

bool nft_tables(void (*fn)(void *arg, struct str name, uint64_t handle), void *arg)
{
	NL_MSG(m, REQUEST_BYTES);
	begin(&m, TYPE(NFT_MSG_GETTABLE), NLM_F_DUMP, 0);
	return nl_dump(NETLINK_NETFILTER, &m, on_table, &(struct table_reading){ fn, arg }) == 0;
}

static void on_generation(void *arg, const struct nlmsghdr *h)
{
	const size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
	struct str id = h->nlmsg_len > head ? nl_find((const char *)h + head, h->nlmsg_len - head, NFTA_GEN_ID) : str_n(NULL, 0);
	uint32_t v;
	if (id.len != sizeof(v))
		return;
	memcpy(&v, id.p, sizeof(v));
	*(uint32_t *)arg = ntohl(v);
}

int nft_generation(uint32_t *out, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	begin(&m, TYPE(NFT_MSG_GETGEN), NLM_F_ACK, 0);
	*out = 0;
	int rc = nl_dump(NETLINK_NETFILTER, &m, on_generation, out);
	errno = -rc;
	return rc == 0 ? 0 : err_sys(e, "read the generation of the ruleset (nf_tables)");
}

/* ---- chains and maps ---- */

void nft_chain(struct nft *t, const char *name, const char *type, enum nft_hook hook, int32_t priority)
{
	begin_part(t, TYPE(NFT_MSG_NEWCHAIN), NLM_F_CREATE, 0);
	nl_put_text(&t->m, NFTA_CHAIN_TABLE, t->table);
	nl_put_text(&t->m, NFTA_CHAIN_NAME, name);
	struct nlattr *at = nl_nest(&t->m, NFTA_CHAIN_HOOK);
	nl_put_be32(&t->m, NFTA_HOOK_HOOKNUM, hook);
	nl_put_be32(&t->m, NFTA_HOOK_PRIORITY, (uint32_t)priority);
	nl_nest_end(&t->m, at);
	nl_put_text(&t->m, NFTA_CHAIN_TYPE, type);
	begin_part(t, TYPE(NFT_MSG_DELRULE), 0, 0);           /* flush the chain */
	nl_put_text(&t->m, NFTA_RULE_TABLE, t->table);
	nl_put_text(&t->m, NFTA_RULE_CHAIN, name);
}

void nft_map(struct nft *t, const struct nft_map *map)
{
	begin_part(t, TYPE(NFT_MSG_NEWSET), NLM_F_CREATE, 0);
	nl_put_text(&t->m, NFTA_SET_TABLE, t->table);
	nl_put_text(&t->m, NFTA_SET_NAME, map->name);
	nl_put_be32(&t->m, NFTA_SET_KEY_TYPE, map->key_type);
	nl_put_be32(&t->m, NFTA_SET_KEY_LEN, map->key_len);
	nl_put_be32(&t->m, NFTA_SET_ID, 1);
	if (map->data_len == 0)
		return;
	nl_put_be32(&t->m, NFTA_SET_FLAGS, NFT_SET_MAP);
	nl_put_be32(&t->m, NFTA_SET_DATA_TYPE, map->data_type);
	nl_put_be32(&t->m, NFTA_SET_DATA_LEN, map->data_len);
}

static void put_value(struct nl_msg *m, uint16_t type, const void *data, size_t len)
{
	struct nlattr *nest = nl_nest(m, type);
	(void)nl_put(m, NFTA_DATA_VALUE, data, len);
	nl_nest_end(m, nest);
}

static void element(struct nft *t, uint16_t message, uint16_t flags, const struct nft_map *map, const void *key, const void *data,
		    const char *comment)
{
	struct { uint8_t type, len; char text[254]; } note = { .type = COMMENT };
	begin_part(t, TYPE(message), flags, 0);
	nl_put_text(&t->m, NFTA_SET_ELEM_LIST_TABLE, t->table);
	nl_put_text(&t->m, NFTA_SET_ELEM_LIST_SET, map->name);
	struct nlattr *list = nl_nest(&t->m, NFTA_SET_ELEM_LIST_ELEMENTS), *row = nl_nest(&t->m, NFTA_LIST_ELEM);
	put_value(&t->m, NFTA_SET_ELEM_KEY, key, map->key_len);
	if (data)
		put_value(&t->m, NFTA_SET_ELEM_DATA, data, map->data_len);
	if (comment && str_put(note.text, sizeof(note.text) - 1, str_of(comment))) {
		note.len = (uint8_t)(strlen(comment) + 1);
		(void)nl_put(&t->m, NFTA_SET_ELEM_USERDATA, &note, 2u + note.len);
	}
	nl_nest_end(&t->m, row);
	nl_nest_end(&t->m, list);
}

void nft_element_add(struct nft *t, const struct nft_map *map, const void *key, const void *data, const char *comment)
{
	element(t, NFT_MSG_NEWSETELEM, NLM_F_CREATE, map, key, data, comment);
}

void nft_element_del(struct nft *t, const struct nft_map *map, const void *key)
{
	element(t, NFT_MSG_DELSETELEM, 0, map, key, NULL, NULL);
}

struct rule_reading {
	const struct nft_map *map;
	void (*fn)(void *arg, const void *key, const void *data, struct str comment);
	void *arg;
};

static void read_element(const struct rule_reading *r, struct str row)
{
	struct str key = nl_within(nl_within(row, NFTA_SET_ELEM_KEY), NFTA_DATA_VALUE);
	struct str data = nl_within(nl_within(row, NFTA_SET_ELEM_DATA), NFTA_DATA_VALUE);
	struct str note = nl_within(row, NFTA_SET_ELEM_USERDATA);
	bool ours = note.len > 3 && note.p[0] == COMMENT && (uint8_t)note.p[1] == note.len - 2;
	if (key.len == r->map->key_len && data.len == r->map->data_len)
		r->fn(r->arg, key.p, data.p, ours ? str_n(note.p + 2, note.len - 3) : str_n("", 0));
}

static void on_elements(void *arg, const struct nlmsghdr *h)
{
	const size_t head = NLMSG_LENGTH(sizeof(struct nfgenmsg));
	struct str row;
	uint16_t type;
	if (h->nlmsg_len <= head)
		return;
	struct str rest = nl_find((const char *)h + head, h->nlmsg_len - head, NFTA_SET_ELEM_LIST_ELEMENTS);
	while (nl_next(&rest, &type, &row))
		read_element(arg, row);
}

int nft_elements(const char *table, const struct nft_map *map,
		 void (*fn)(void *arg, const void *key, const void *data, struct str comment), void *arg, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	struct rule_reading r = { .map = map, .fn = fn, .arg = arg };
	begin(&m, TYPE(NFT_MSG_GETSETELEM), NLM_F_DUMP, 0);
	nl_put_text(&m, NFTA_SET_ELEM_LIST_TABLE, table);
	nl_put_text(&m, NFTA_SET_ELEM_LIST_SET, map->name);
	int rc = nl_dump(NETLINK_NETFILTER, &m, on_elements, &r);
	errno = -rc;
	if (rc == 0 || rc == -ENOENT)
		return 0;
	return rc == -EINTR ? err_set(e, E_CONFLICT, "another process changed the rules at the same time")
			    : err_sys(e, "read map '%s' of table '%s' (nf_tables)", map->name, table);
}

/* ---- rules ---- */

void nft_rule(struct nft *t, const char *chain)
{
	begin_part(t, TYPE(NFT_MSG_NEWRULE), NLM_F_CREATE | NLM_F_APPEND, 0);
	nl_put_text(&t->m, NFTA_RULE_TABLE, t->table);
	nl_put_text(&t->m, NFTA_RULE_CHAIN, chain);
	t->expressions = nl_nest(&t->m, NFTA_RULE_EXPRESSIONS);
}

void nft_rule_end(struct nft *t) { nl_nest_end(&t->m, MOVE(t->expressions)); }

/* An expression with numeric attributes. `data` stays open for further attributes. */
struct expression { struct nlattr *row, *data; };
struct number { uint16_t attribute; uint32_t value; };

static struct expression open_expression(struct nft *t, const char *name, const struct number *numbers, size_t count)
{
	struct expression x = { .row = nl_nest(&t->m, NFTA_LIST_ELEM) };
	nl_put_text(&t->m, NFTA_EXPR_NAME, name);
	x.data = nl_nest(&t->m, NFTA_EXPR_DATA);
	for (size_t i = 0; i < count; i++)
		nl_put_be32(&t->m, numbers[i].attribute, numbers[i].value);
	return x;
}

static void close_expression(struct nft *t, struct expression x)
{
	nl_nest_end(&t->m, x.data);
	nl_nest_end(&t->m, x.row);
}

#define OPEN(t, name, ...) \
	open_expression(t, name, (const struct number[]){ __VA_ARGS__ }, ARRAY_LEN(((const struct number[]){ __VA_ARGS__ })))

void nft_payload(struct nft *t, enum nft_payload_bases base, uint32_t offset, uint32_t len, uint32_t reg)
{
	close_expression(t, OPEN(t, "payload", { NFTA_PAYLOAD_DREG, reg }, { NFTA_PAYLOAD_BASE, base },
				 { NFTA_PAYLOAD_OFFSET, offset }, { NFTA_PAYLOAD_LEN, len }));
}

void nft_meta(struct nft *t, enum nft_meta_keys key, uint32_t reg)
{
	close_expression(t, OPEN(t, "meta", { NFTA_META_KEY, key }, { NFTA_META_DREG, reg }));
}

void nft_meta_set(struct nft *t, enum nft_meta_keys key, uint32_t reg)
{
	close_expression(t, OPEN(t, "meta", { NFTA_META_KEY, key }, { NFTA_META_SREG, reg }));
}

void nft_ct(struct nft *t, enum nft_ct_keys key, uint32_t reg)
{
	close_expression(t, OPEN(t, "ct", { NFTA_CT_KEY, key }, { NFTA_CT_DREG, reg }));
}

void nft_port_before_nat(struct nft *t, uint32_t reg)
{
	const uint8_t original = 0;
	struct expression x = OPEN(t, "ct", { NFTA_CT_KEY, NFT_CT_PROTO_DST }, { NFTA_CT_DREG, reg });
	(void)nl_put(&t->m, NFTA_CT_DIRECTION, &original, sizeof(original));
	close_expression(t, x);
}

void nft_daddr_type(struct nft *t, uint32_t reg)
{
	close_expression(t, OPEN(t, "fib", { NFTA_FIB_DREG, reg }, { NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE },
				 { NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR }));
}

void nft_way_back(struct nft *t, uint32_t reg)
{
	close_expression(t, OPEN(t, "fib", { NFTA_FIB_DREG, reg }, { NFTA_FIB_RESULT, NFT_FIB_RESULT_OIF },
				 { NFTA_FIB_FLAGS, NFTA_FIB_F_SADDR | NFTA_FIB_F_IIF }));
}

void nft_way_on(struct nft *t, uint32_t reg)
{
	close_expression(t, OPEN(t, "fib", { NFTA_FIB_DREG, reg }, { NFTA_FIB_RESULT, NFT_FIB_RESULT_OIFNAME },
				 { NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR }));
}

void nft_random(struct nft *t, uint32_t first, uint32_t count, uint32_t reg)
{
	close_expression(t, OPEN(t, "numgen", { NFTA_NG_DREG, reg }, { NFTA_NG_TYPE, NFT_NG_RANDOM },
				 { NFTA_NG_MODULUS, count }, { NFTA_NG_OFFSET, first }));
}

void nft_mask(struct nft *t, uint32_t reg, uint32_t mask)
{
	const uint32_t none = 0;
	struct expression x = OPEN(t, "bitwise", { NFTA_BITWISE_SREG, reg }, { NFTA_BITWISE_DREG, reg }, { NFTA_BITWISE_LEN, sizeof(mask) });
	put_value(&t->m, NFTA_BITWISE_MASK, &mask, sizeof(mask));
	put_value(&t->m, NFTA_BITWISE_XOR, &none, sizeof(none));
	close_expression(t, x);
}

void nft_cmp(struct nft *t, enum nft_cmp_ops op, uint32_t reg, const void *data, size_t len)
{
	struct expression x = OPEN(t, "cmp", { NFTA_CMP_SREG, reg }, { NFTA_CMP_OP, op });
	put_value(&t->m, NFTA_CMP_DATA, data, len);
	close_expression(t, x);
}

void nft_lookup(struct nft *t, const struct nft_map *map, uint32_t reg)
{
	struct expression x = OPEN(t, "lookup", { NFTA_LOOKUP_SREG, reg });
	if (map->data_len > 0)
		nl_put_be32(&t->m, NFTA_LOOKUP_DREG, reg);
	nl_put_text(&t->m, NFTA_LOOKUP_SET, map->name);
	close_expression(t, x);
}

void nft_load(struct nft *t, uint32_t reg, const void *data, size_t len)
{
	struct expression x = OPEN(t, "immediate", { NFTA_IMMEDIATE_DREG, reg });
	put_value(&t->m, NFTA_IMMEDIATE_DATA, data, len);
	close_expression(t, x);
}

void nft_dnat(struct nft *t, uint32_t reg_ip, uint32_t reg_port)
{
	close_expression(t, OPEN(t, "nat", { NFTA_NAT_TYPE, NFT_NAT_DNAT }, { NFTA_NAT_FAMILY, AF_INET },
				 { NFTA_NAT_REG_ADDR_MIN, reg_ip }, { NFTA_NAT_REG_PROTO_MIN, reg_port }));
}

void nft_dnat_address(struct nft *t, uint32_t reg_ip)
{
	close_expression(t, OPEN(t, "nat", { NFTA_NAT_TYPE, NFT_NAT_DNAT }, { NFTA_NAT_FAMILY, AF_INET }, { NFTA_NAT_REG_ADDR_MIN, reg_ip }));
}

void nft_snat(struct nft *t, uint32_t reg_ip)
{
	close_expression(t, OPEN(t, "nat", { NFTA_NAT_TYPE, NFT_NAT_SNAT }, { NFTA_NAT_FAMILY, AF_INET }, { NFTA_NAT_REG_ADDR_MIN, reg_ip }));
}

void nft_masquerade(struct nft *t) { close_expression(t, open_expression(t, "masq", NULL, 0)); }

void nft_cgroup(struct nft *t, uint32_t level, uint32_t reg)
{
	close_expression(t, OPEN(t, "socket", { NFTA_SOCKET_KEY, NFT_SOCKET_CGROUPV2 }, { NFTA_SOCKET_DREG, reg }, { NFTA_SOCKET_LEVEL, level }));
}

void nft_reject(struct nft *t)
{
	const uint8_t code = NFT_REJECT_ICMPX_ADMIN_PROHIBITED;
	struct expression x = OPEN(t, "reject", { NFTA_REJECT_TYPE, NFT_REJECT_ICMPX_UNREACH });
	(void)nl_put(&t->m, NFTA_REJECT_ICMP_CODE, &code, sizeof(code));
	close_expression(t, x);
}

void nft_dup(struct nft *t, uint32_t reg_next_hop) { close_expression(t, OPEN(t, "dup", { NFTA_DUP_SREG_ADDR, reg_next_hop })); }

void nft_verdict(struct nft *t, int code)
{
	struct expression x = OPEN(t, "immediate", { NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT });
	struct nlattr *data = nl_nest(&t->m, NFTA_IMMEDIATE_DATA), *verdict = nl_nest(&t->m, NFTA_DATA_VERDICT);
	nl_put_be32(&t->m, NFTA_VERDICT_CODE, (uint32_t)code);
	nl_nest_end(&t->m, verdict);
	nl_nest_end(&t->m, data);
	close_expression(t, x);
}
