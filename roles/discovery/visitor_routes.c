/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/visitor_routes.h"

#include "net/linux/ip_rule.h"
#include "roles/discovery/overlay.h"

#define TABLE    64001
#define PRIORITY 88 /* ahead of the rules of port_routes.c */

int visitor_routes_add_rule(uint32_t own_number, struct err *e)
{
	const struct ip_rule rule = { .priority = PRIORITY,
				      .has_from = true,
				      .from = overlay_tunnel_ip(own_number),
				      .table = TABLE };
	return ip_rule_add(&rule, e);
}

void visitor_routes_delete_rule(void)
{
	ip_rule_flush(PRIORITY);
}

int visitor_routes_add(uint32_t node4, uint32_t number, const char *device, struct err *e)
{
	return ip_rule_route_via(TABLE, node4, device, overlay_tunnel_ip(number), e);
}

void visitor_routes_delete(uint32_t node4)
{
	ip_rule_route_delete(TABLE, node4);
}
