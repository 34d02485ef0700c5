/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/dns/audience.h"

#include "net/base/parse.h"
#include "roles/node/access/access.h"
#include "roles/node/machine/private_ip.h"

static bool is_among(const char *ranges, const char *host)
{
	struct ip_range range;
	for (struct str rest = str_of(ranges), one; parse_item(&rest, &one);)
		if (parse_ip_range(one, &range) && ip_range_has(&range, str_of(host)))
			return true;
	return false;
}

enum audience audience_of(const struct dns_listener *l, const struct sock_addr *from)
{
	struct dns *d = l->dns;
	char host[SOCK_ADDR_TEXT];
	if (!l->outward)
		return AUDIENCE_ALL_NAMES;
	bool is_private = private_ip_is(sock_addr_ip4(from));
	if (is_private && !access_is_closed(access_door_of(&d->routes)))
		return AUDIENCE_ALL_NAMES;
	sock_addr_host(from, host);
	if (is_among(d->config.clients, host) || insiders_have(&d->insiders, &d->node, host))
		return AUDIENCE_ALL_NAMES;
	return is_private || is_among(d->config.transfer_to, host) ? AUDIENCE_OUR_NAMES
								   : AUDIENCE_NOTHING;
}

int audience_check_flag(const char *clients, struct err *e)
{
	struct ip_range range;
	for (struct str rest = str_of(clients), one; parse_item(&rest, &one);)
		if (!parse_ip_range(one, &range))
			return err_set(
				e, E_USAGE,
				"--clients: expected ranges such as 10.0.0.0/8, not '" STR_FMT "'",
				STR_ARG(one));
	return 0;
}
