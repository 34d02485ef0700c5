/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/log_port.h"

#include "roles/node/presence.h"

#define USUAL_PORT 1050
#define NOTE_KEY   "http-port"

void log_port_announce(struct node *n, uint16_t port)
{
	AUTO_FREE char *note = xasprintf(NOTE_KEY "=%u", port);
	node_ready_note(n, port == USUAL_PORT ? "" : note);
}

uint16_t log_port_find(const struct node *n)
{
	const struct presence log = presence_of(n->config->state_dir, "log");
	struct str value = str_of(log.note);
	uint64_t port;
	if (str_eq_c(str_cut(&value, '='), NOTE_KEY) && str_u64(value, &port) && port <= UINT16_MAX)
		return (uint16_t)port;
	return USUAL_PORT;
}
