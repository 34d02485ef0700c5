/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/strangers.h"

#include "net/base/parse.h"
#include "net/linux/uplink.h"
#include "net/linux/way.h"
#include "roles/mesos/group_network.h"
#include "roles/node/machine/private_ip.h"

/* The internet does not route these (RFC 6890). */
#define NOT_PUBLIC                                                                                 \
	"127.0.0.0/8,10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10,169.254.0.0/16,"        \
	"198.18.0.0/15,::1,fc00::/7,fe80::/10"

static bool is_among(const char *ranges, const char *address)
{
	struct ip_range range;
	for (struct str rest = str_of(ranges), one; parse_item(&rest, &one);)
		if (parse_ip_range(one, &range) && ip_range_has(&range, str_of(address)))
			return true;
	return false;
}

bool strangers_is_public(const char *address)
{
	return !is_among(NOT_PUBLIC, address);
}

static bool leads_to_containers(const char *link)
{
	static const char *const ours[] = { "m-", "ucr-br", "vtep1024", "dcos-wg" };
	AUTO_FREE char *uplink = uplink_name();
	for (size_t i = 0; i < ARRAY_LEN(ours); i++)
		if (cstr_starts(link, ours[i]))
			return !cstr_eq(link, uplink);
	return false;
}

/* DC/OS' overlay has public addresses, and a container may call before the view lists it. */
static bool comes_from_inside(struct strangers *s, const struct sock_addr *peer, int64_t now_us)
{
	char own[SOCK_ADDR_TEXT], other[SOCK_ADDR_TEXT];
	struct way way;
	if (!way_source(peer, &way.source))
		return false;
	sock_addr_host(&way.source, own);
	sock_addr_host(peer, other);
	if (cstr_eq(own, other))
		return true;
	if ((now_us < s->outer_until_us && cstr_eq(own, s->outer_address)) || !way_find(peer, &way))
		return false;
	if (way.is_local || leads_to_containers(way.link))
		return true;
	sock_addr_host(&way.source, s->outer_address);
	s->outer_until_us = now_us + SEC;
	return false;
}

bool strangers_refuse_peer(struct strangers *s, const struct node *n, const struct sock_addr *peer)
{
	char address[SOCK_ADDR_TEXT];
	const bool is_ip = peer->sa.sa_family == AF_INET || peer->sa.sa_family == AF_INET6;
	if (!is_ip || private_ip_is(sock_addr_ip4(peer)))
		return false;
	sock_addr_host(peer, address);
	return strangers_is_public(address) && !is_among(n->config->open_to, address) &&
	       !is_among(s->invited, address) && !members_have(&s->members, n, address) &&
	       !comes_from_inside(s, peer, loop_now_us(n->loop));
}

bool strangers_refuse_request(struct strangers *s, const struct node *n, const struct http_req *r)
{
	const bool fetches_executable = r->method == GET && str_eq_c(r->path, "/dcos-node");
	return !fetches_executable && !members_are_not_required(r) &&
	       strangers_refuse_peer(s, n, &r->peer);
}

static void refuse(struct http_req *r)
{
	char address[SOCK_ADDR_TEXT];
	sock_addr_host(&r->peer, address);
	http_reply_message(
		r, 403,
		"This cluster has no login, so it refuses public addresses; run `dcos "
		"security enable strict` on a master, or start this role with --open-to %s",
		address);
}

const struct route strangers_refusal = { .fn = refuse, .body_max = HTTP_BODY_STREAM };

/* The link exists before the container starts, whereas the view may learn of it later. */
bool strangers_refuse_container(struct strangers *s, const struct node *n, const struct http_req *r)
{
	char link[IFNAMSIZ], address[SOCK_ADDR_TEXT];
	const uint32_t ip4 = sock_addr_ip4(&r->peer);
	if (ip4 == s->plain_ip4 && loop_now_us(n->loop) < s->plain_until_us)
		return false;
	group_link_name(ip4, link);
	if (if_nametoindex(link) == 0) {
		s->plain_ip4 = ip4;
		s->plain_until_us = loop_now_us(n->loop) + SEC;
		return false;
	}
	sock_addr_host(&r->peer, address);
	return !members_are_not_required(r) && !members_reach_cluster(&s->members, n, address);
}

static void refuse_container(struct http_req *r)
{
	http_reply_message(
		r, 403,
		"This cluster has no login, so it refuses the containers of projects; give "
		"the service 'x-dcos: {reach: [outside, cluster]}'");
}

const struct route strangers_container_refusal = { .fn = refuse_container,
						   .body_max = HTTP_BODY_STREAM };
