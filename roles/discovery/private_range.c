/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/private_range.h"

#include "net/base/parse.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"

#define PREFIX_MIN   8
#define PREFIX_MAX   20          /* 8 nodes */
#define USUAL_PREFIX 13          /* 1,024 nodes */
#define USUAL_FIRST  0x0ae80000u /* 10.232.0.0, which no cloud or container engine uses by default */
#define USUAL_LAST   0x0a080000u
#define RFC_1918     "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16"

/* The only private /16 outside of 10.0.0.0/8 that Docker's default pools leave alone. */
static const struct private_range last_resort = { 0xac100000, 16 };

bool private_range_overlaps(struct private_range r, uint32_t ip4, int prefix)
{
	return r.prefix > 0 && (uint64_t)(r.ip4 ^ ip4) >> (32 - MIN(r.prefix, prefix)) == 0;
}

struct str private_range_clash(struct private_range r, const char *taken)
{
	uint32_t ip4;
	int prefix;
	for (struct str rest = str_of(taken), one; parse_item(&rest, &one);)
		if (parse_ip4_range(one, &ip4, &prefix) && private_range_overlaps(r, ip4, prefix))
			return one;
	return str_n(NULL, 0);
}

static bool is_private(struct private_range r)
{
	struct private_range block;
	const struct str found = private_range_clash(r, RFC_1918);
	return found.p && parse_ip4_range(found, &block.ip4, &block.prefix) &&
	       block.prefix <= r.prefix;
}

int private_range_parse(const char *text, struct private_range *out, struct err *e)
{
	struct private_range r;
	if (!parse_ip4_range(str_of(text), &r.ip4, &r.prefix) || r.prefix < PREFIX_MIN ||
	    r.prefix > PREFIX_MAX || !is_private(r))
		return err_set(e, E_USAGE,
			       "expected a private range from /%d to /%d, such as 10.232.0.0/13, "
			       "not '%.60s'",
			       PREFIX_MIN, PREFIX_MAX, text);
	r.ip4 &= ~0u << (32 - r.prefix);
	*out = r;
	return 0;
}

struct private_range private_range_of(const char *text)
{
	struct private_range r = { 0 };
	if (text)
		(void)private_range_parse(text, &r, &(struct err){ 0 });
	return r;
}

struct private_range private_range_in_row(struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewOverlay m;
	const bool valid = row.p && pb_read(&a, dcos_ViewOverlay_fields, row, &m, NULL) == 0;
	return private_range_of(valid ? m.private_range : NULL);
}

char *private_range_text(struct private_range r)
{
	return xasprintf("%u.%u.%u.%u/%d", r.ip4 >> 24, r.ip4 >> 16 & 0xff, r.ip4 >> 8 & 0xff,
			 r.ip4 & 0xff, r.prefix);
}

struct overlay_network private_range_containers(struct private_range r)
{
	assert(r.prefix >= PREFIX_MIN && r.prefix <= PREFIX_MAX);
	return (struct overlay_network){ .ip4 = r.ip4,
					 .prefix = r.prefix + 1,
					 .node_prefix = OVERLAY_NODE_PREFIX };
}

struct private_range private_range_apps(struct private_range r)
{
	assert(r.prefix >= PREFIX_MIN && r.prefix <= PREFIX_MAX);
	return (struct private_range){ r.ip4 | 1u << (31 - r.prefix), r.prefix + 1 };
}

struct address_block private_range_block(struct private_range r,
					 const struct overlay_network *first, uint32_t number)
{
	const struct overlay_network own =
		r.prefix > 0 ? private_range_containers(r) : (struct overlay_network){ 0 };
	if (r.prefix > 0 && overlay_fits(&own, number))
		return (struct address_block){ overlay_subnet(&own, number), own.node_prefix };
	return (struct address_block){ overlay_subnet_of6(first, number), first->node_prefix + 1 };
}

struct further_numbers private_range_further(const uint32_t *numbers, size_t count, uint32_t room)
{
	struct further_numbers out = { 0 };
	for (size_t i = 0; i < count && out.count < FURTHER_NUMBERS_MAX; i++)
		if (numbers[i] < room)
			out.of[out.count++] = numbers[i];
	return out;
}

struct private_range private_range_choose(const char *taken)
{
	for (uint32_t ip4 = USUAL_FIRST; ip4 >= USUAL_LAST; ip4 -= 1u << (32 - USUAL_PREFIX)) {
		const struct private_range r = { ip4, USUAL_PREFIX };
		if (!private_range_clash(r, taken).p)
			return r;
	}
	return private_range_clash(last_resort, taken).p ? (struct private_range){ 0 }
							 : last_resort;
}
