/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/dns/group_names.h"

#include <arpa/inet.h>

#include "roles/discovery/group_lookup.h"
#include "roles/mesos/group_network.h"
#include "roles/runtime/network/group_rules.h"

#define SPREAD_US     (50 * MSEC) /* for a row to take effect on the other nodes too */
#define TTL           5
#define ADDRESSES_MAX 256

bool group_names_too_early(const struct dns *d, uint32_t from4)
{
	const bool of_host = from4 >> 8 == 0xc63364 || from4 >> 24 == 127; /* 198.51.100.0/24 */
	char link[IFNAMSIZ];
	if (of_host)
		return false;
	const struct group_task *t = group_tasks_local(&d->names.groups, from4);
	if (t)
		return loop_now_us(d->node.loop) - t->since_us < SPREAD_US;
	group_link_name(from4, link);
	return if_nametoindex(link) != 0;
}

/* No upstream knows a host without a domain; and a query can carry data out of a closed network. */
static bool ends_here(const struct group_task *asker, const struct dns_query *q)
{
	const bool is_host =
		(q->type == DNS_A || q->type == DNS_AAAA) && !strchr(q->name.text, '.');
	return !records_ours(q->name.text) && (is_host || !(asker->reach & REACH_OUTSIDE));
}

/* The address of a name such as "2.0.232.10.in-addr.arpa", or 0. */
static uint32_t reversed_address(const char *name)
{
	const struct str all = str_of(name), zone = STR(".in-addr.arpa");
	char text[INET_ADDRSTRLEN];
	struct in_addr in;
	if (!str_ends(all, zone) || !str_put(text, sizeof(text), str_head(all, all.len - zone.len)))
		return 0;
	return inet_pton(AF_INET, text, &in) == 1 ? __builtin_bswap32(ntohl(in.s_addr)) : 0;
}

/* No upstream knows the cluster's private range, and a server that waits for one greets late. */
static size_t answer_reverse(struct dns *d, const struct group_task *asker, uint32_t ip4,
			     const struct dns_query *q, size_t max)
{
	AUTO_FREE char *name = group_lookup_address(&d->names.groups, asker, ip4);
	struct dns_writer w;
	if (!name && (asker->reach & REACH_OUTSIDE) &&
	    !private_range_overlaps(d->names.groups.range, ip4, 32))
		return 0;
	dns_answer_begin(&w, d->out, max, q);
	if (name && (q->type == DNS_PTR || q->type == DNS_ANY))
		(void)dns_put_name(&w, DNS_ANSWER, q->name.text, DNS_PTR, TTL, name);
	return dns_answer_end(&w, q, true, true, name ? DNS_NOERROR : DNS_NXDOMAIN);
}

static size_t find_addresses(const struct records_view *v, const struct group_task *asker,
			     struct str name, uint32_t out[ADDRESSES_MAX])
{
	const size_t count = group_lookup_name(&v->groups, asker, name, out, ADDRESSES_MAX);
	const char *vip = count == 0 ? group_lookup_package(&v->groups, asker, name) : NULL;
	if (!vip)
		return count;
	out[0] = vip_names_address(&v->records.vips, str_of(vip));
	return out[0] != 0;
}

size_t group_names_answer(struct dns *d, uint32_t from4, const struct dns_query *q, size_t max)
{
	const struct group_task *asker = group_tasks_local(&d->names.groups, from4);
	uint32_t found[ADDRESSES_MAX];
	struct dns_writer w;
	if (!asker || q->class != DNS_IN)
		return 0;
	const uint32_t reversed = reversed_address(q->name.text);
	if (reversed != 0)
		return answer_reverse(d, asker, reversed, q, max);
	const size_t count = find_addresses(&d->names, asker, str_of(q->name.text), found);
	if (count == 0 && !ends_here(asker, q))
		return 0;
	const size_t turn = rnd_below(&d->order, ADDRESSES_MAX);
	dns_answer_begin(&w, d->out, max, q);
	for (size_t i = 0; i < count && (q->type == DNS_A || q->type == DNS_ANY); i++)
		(void)dns_put_a(&w, DNS_ANSWER, q->name.text, TTL, found[(turn + i) % count]);
	return dns_answer_end(&w, q, true, true, count > 0 ? DNS_NOERROR : DNS_NXDOMAIN);
}
