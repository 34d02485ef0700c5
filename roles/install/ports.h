/* SPDX-License-Identifier: Apache-2.0 */
/* The TCP ports on which the services of a machine listen. */
#pragma once

#include "roles/install/settings.h"

/* Admin Router's own ports on a server: above those of tasks and of outgoing connections. */
#define SERVER_ROUTER_PORT     61080
#define SERVER_ROUTER_TLS_PORT 61443

/* Check the ports that kind `k` needs and kind `before` (0: none) does not have. E_CONFLICT. */
int ports_check_free(const struct settings *s, enum machine_kind before, enum machine_kind k,
		     struct err *e);
/* List the ports that an agent on this machine must not offer, such as "80,10000-10100". */
void ports_to_withhold(const struct settings *s, enum machine_kind k, struct buf *out);
