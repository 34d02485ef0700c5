/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/exposure.h"

#include "net/base/parse.h"
#include "net/linux/way.h"
#include "roles/node/access/strangers.h"
#include "roles/node/machine/public_ip.h"

#define WORLD_BITS 3 /* as in 2000::/3; nobody owns so wide a range */

static bool admits_the_world(const char *ranges)
{
	struct ip_range range;
	for (struct str rest = str_of(ranges), one; parse_item(&rest, &one);)
		if (parse_ip_range(one, &range) &&
		    range.bits <= (str_find(one, ':') < 0 ? 96u : 0u) + WORLD_BITS)
			return true;
	return false;
}

static bool has_public_source(const struct sock_addr *to, char out[SOCK_ADDR_TEXT])
{
	struct sock_addr source;
	if (!way_source(to, &source))
		return false;
	sock_addr_host(&source, out);
	return strangers_is_public(out);
}

static bool listens_in_public(const struct node *n, unsigned fronts, char out[SOCK_ADDR_TEXT])
{
	struct sock_addr to = { .in = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(ANYWHERE) },
				.len = sizeof(to.in) };
	(void)str_put(out, SOCK_ADDR_TEXT, str_of(n->ip));
	if (strangers_is_public(out))
		return true;
	if (has_public_source(&to, out)) {
		if (!n->config->ip || (fronts & EXPOSURE_FRONT4))
			return true;
	} else if (public_ip_read(n, out) && strangers_is_public(out)) {
		return true; /* NAT may forward any port */
	}
	return (fronts & EXPOSURE_FRONT6) && sock_addr_parse(&to, ANYWHERE6, 1, NULL) == 0 &&
	       has_public_source(&to, out);
}

char *exposure_describe(struct access *a)
{
	struct strangers *s = access_strangers(a);
	const struct node *n = access_node(a);
	char address[SOCK_ADDR_TEXT];
	if (access_mode(a) != iam_Mode_DISABLED ||
	    access_is_closed(&(struct access_door){ .access = a }))
		return NULL;
	const bool invites_all = admits_the_world(s->invited);
	if (!admits_the_world(n->config->open_to) && !invites_all)
		return NULL;
	const bool guards_front = s->invited && s->invited[0] && !invites_all;
	if (!listens_in_public(n, guards_front ? 0 : s->fronts, address))
		return NULL;
	return xasprintf("the cluster has no login, and the role '%s' listens on the public "
			 "address %s: without a firewall, anybody can run commands as root",
			 n->role, address);
}

static void exposure_on_look(struct problem_report *r)
{
	const struct strangers *s = container_of(r, struct strangers, report);
	AUTO_FREE char *cause = exposure_describe(s->access);
	problem_report_unsafe_flags(r);
	if (cause)
		problem_report_add(r, "ports-public", r->node->config->cluster, cause);
}

void exposure_watch(struct access *a, unsigned fronts)
{
	struct strangers *s = access_strangers(a);
	s->access = a;
	s->fronts = fronts;
	problem_report_start(&s->report, access_node(a), exposure_on_look);
}
