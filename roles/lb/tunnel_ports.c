/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/tunnel_ports.h"

#include <arpa/inet.h>

#include "net/base/parse.h"
#include "net/linux/ip_rule.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/node/access/node_peers.h"

#define DISCARD_PORT 9

static bool add_master(void *arg, struct str key UNUSED, struct str value)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct tunnel_masters *all = arg;
	dcos_ViewMaster row;
	struct in_addr in;
	if (pb_read(&a, dcos_ViewMaster_fields, value, &row, NULL) == 0 && row.ip &&
	    inet_pton(AF_INET, row.ip, &in) == 1)
		all->rows[all->count++] =
			(struct port_routes_master){ ntohl(in.s_addr), row.rpc_port };
	return all->count < ARRAY_LEN(all->rows);
}

/* 0 if it is none. */
static uint16_t port_of(struct str text)
{
	uint64_t port;
	return str_u64(text, &port) && port <= UINT16_MAX ? (uint16_t)port : 0;
}

int tunnel_ports_check_flags(const char *setting, const char *direct, struct err *e)
{
	if (setting && !parse_bool(str_of(setting), &(bool){ false }))
		return err_set(e, E_USAGE, "--encrypt-ports must be on or off, not '%s'", setting);
	for (struct str rest = str_of(direct), one; parse_item(&rest, &one);)
		if (port_of(one) == 0)
			return err_set(e, E_USAGE,
				       "--direct-ports: '" STR_FMT "' is no port; write 2222,3260",
				       STR_ARG(one));
	return 0;
}

static int add_rules(struct tunnel_ports *p)
{
	for (struct str rest = str_of(p->direct), one; parse_item(&rest, &one);)
		if (port_routes_keep_direct(p->node->ip4, port_of(one), &p->error) != 0)
			return p->error.code;
	return port_routes_add_rules(p->node->ip4, p->masters.rows, p->masters.count, &p->error);
}

void tunnel_ports_follow_masters(struct tunnel_ports *p)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct tunnel_masters now = { .count = 0 };
	if (!p->on || view_begin(p->node->view, &txn, NULL) != 0 ||
	    view_each(txn, dcos_ViewTable_VIEW_MASTER, add_master, &now, NULL) != 0 ||
	    memcmp(now.rows, p->masters.rows, sizeof(now.rows)) == 0)
		return;
	p->masters = now;
	port_routes_forget_masters();
	(void)add_rules(p);
}

static void set_up(struct tunnel_ports *p, const struct tunnel_wg_config *c)
{
	const struct node *n = p->node;
	if (add_rules(p) == 0 &&
	    port_routes_set_source(n->ip4, c->networks, c->network_count, &p->error) == 0)
		p->error.code = 0;
}

bool tunnel_ports_are_wanted(const struct tunnel_ports *p)
{
	bool wanted = true;
	(void)parse_bool(str_of(p->setting), &wanted); /* tunnel_ports_check_flags has read it */
	return wanted;
}

void tunnel_ports_open(struct tunnel_ports *p, const struct tunnel_wg_config *c)
{
	const bool wanted = tunnel_ports_are_wanted(p);
	*p = (struct tunnel_ports){
		.node = p->node, .setting = p->setting, .direct = p->direct, .on = c && wanted
	};
	port_routes_forget_direct();
	if (c && wanted)
		set_up(p, c);
	else
		port_routes_delete();
}

void tunnel_ports_repair(struct tunnel_ports *p, const struct tunnel_wg_config *c)
{
	if (!p->on)
		p->error.code = 0; /* of the last probes */
	else if (p->error.code != 0 || add_rules(p) != 0 || port_routes_lack_source())
		set_up(p, c);
}

/* After our reboot, the peer would use its old session for 15 seconds unless we begin a new one. */
static void greet(uint32_t ip4)
{
	const struct sockaddr_in to = { .sin_family = AF_INET,
					.sin_port = htons(DISCARD_PORT),
					.sin_addr = { htonl(ip4) } };
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd >= 0)
		(void)sendto(fd, "", 0, 0, (const struct sockaddr *)&to, sizeof(to));
}

void tunnel_ports_probe(struct tunnel_ports *p, uint32_t ip4, uint32_t number, bool *asked)
{
	char ip[INET_ADDRSTRLEN];
	(void)inet_ntop(AF_INET, &(struct in_addr){ htonl(ip4) }, ip, sizeof(ip));
	const struct roster_node *n = roster_find(node_peers_roster(p->node), p->node->view, ip);
	const bool up = n && n->agent_connected;
	if (up && *asked && p->error.code == 0)
		(void)err_set(&p->error, E_TIMEOUT,
			      "%s does not answer WireGuard; open UDP port %d between the two", ip,
			      OVERLAY_PORT);
	if (up)
		greet(overlay_tunnel_ip(number));
	*asked = up;
}

int tunnel_ports_set_peer(const struct tunnel_ports *p, uint32_t ip4, bool reachable, struct err *e)
{
	if (!p->on || !reachable) {
		ip_rule_route_delete(PORT_ROUTES_TABLE, ip4);
		return 0;
	}
	int rc = ip_rule_route_add(PORT_ROUTES_TABLE, ip4, OVERLAY_WG_DEVICE, p->node->ip4, e);
	if (rc == 0)
		greet(ip4);
	return rc;
}
