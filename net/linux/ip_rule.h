/* SPDX-License-Identifier: Apache-2.0 */
/* IPv4 policy routing by rtnetlink, as with ip-rule(8). Addresses are in host byte order. */
#pragma once

#include "net/base/err.h"

/* Selectors that are zero match everything. A rule without `table` and `go_to` does nothing. */
struct ip_rule {
	uint32_t priority;
	bool has_from; /* `from` 0 then matches sockets that have no address yet */
	uint32_t from, to;
	const char *came_by; /* an interface; "lo" for this machine's own sockets */
	uint8_t protocol;
	uint16_t from_port, to_port;
	uint32_t table, go_to;
};

int ip_rule_add(const struct ip_rule *rule, struct err *e); /* it may exist */
/* Delete the rules of ip_rule_add that have this priority. */
void ip_rule_flush(uint32_t priority);
/* Route one address through a device, with `source` for sockets that have none. */
int ip_rule_route_add(uint32_t table, uint32_t to, const char *device, uint32_t source,
		      struct err *e);
int ip_rule_route_via(uint32_t table, uint32_t to, const char *device, uint32_t gateway,
		      struct err *e);
void ip_rule_route_delete(uint32_t table, uint32_t to);
