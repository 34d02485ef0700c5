/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/cluster_ports.h"

#define SERVICE_PORT_FIRST 10000
#define SERVICE_PORT_LAST  10999

static const struct {
	uint16_t port;
	uint8_t tcp, udp;
} taken[] = {
	/* clang-format off */
	{ 53,    AT_NODES,                 AT_NODES },
	{ 80,    AT_MASTERS | AT_ENTRANCE, 0 },
	{ 443,   AT_MASTERS | AT_ENTRANCE, 0 },
	{ 1050,  AT_NODES | AT_LOCALHOST,  0 },
	{ 2181,  AT_MASTERS,               0 },
	{ 5000,  AT_NODES | AT_LOCALHOST,  0 },
	{ 5050,  AT_SERVERS,               0 }, /* for these three, the view has each node's own */
	{ 5051,  AT_SERVERS,               0 },
	{ 5060,  AT_SERVERS,               0 },
	{ 8080,  AT_MASTERS,               0 },
	{ 8123,  AT_MASTERS,               0 },
	{ 8181,  AT_MASTERS,               0 },
	{ 8443,  AT_MASTERS,               0 },
	{ 9000,  AT_MASTERS,               0 },
	{ 9090,  AT_EDGE,                  0 },
	{ 9091,  AT_EDGE,                  0 },
	{ 9443,  AT_MASTERS,               0 },
	{ 61001, AT_NODES,                 0 },
	{ 61053, AT_MASTERS,               AT_MASTERS },
	{ 61080, AT_ENTRANCE,              0 },
	{ 61091, AT_NODES | AT_LOCALHOST,  0 },
	{ 61443, AT_ENTRANCE,              0 },
	{ 61825, 0,                        AT_LOCALHOST },
	{ 62080, AT_NODES,                 0 },
	/* clang-format on */
};

unsigned cluster_port_places(uint16_t port, bool udp)
{
	for (size_t i = 0; i < ARRAY_LEN(taken); i++)
		if (taken[i].port == port)
			return udp ? taken[i].udp : taken[i].tcp;
	return !udp && port >= SERVICE_PORT_FIRST && port <= SERVICE_PORT_LAST ? AT_EDGE : 0;
}

bool cluster_port_is_shareable(uint16_t port, bool udp)
{
	const unsigned places = cluster_port_places(port, udp);
	return (places & (AT_NODES | AT_MASTERS | AT_SERVERS)) && !(places & AT_ENTRANCE) &&
	       port != CLUSTER_RPC_PORT;
}
