/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides from the view's rows which connections must end. Pure.
 *
 * A task is given up when its machine is lost and then its scheduler kills it, or the masters
 * remove its agent, or its row disappears. A task that is only suspect or lost keeps its
 * connections, because its machine may answer again. A task that stops in the usual way closes
 * them by itself.
 */
#pragma once

#include "net/linux/sock_reset.h"
#include "proto/cluster.pb.h"

/* All zeros: empty. */
struct given_up {
	struct map silent; /* key of the view -> struct silent_task, owned: suspect or lost */
	struct map peers;  /* struct tcp_end -> its rule; port 0 stands for all ports */
	bool news;         /* peers were added; the caller clears it */
};

/* A changed task of another node. `task` is NULL if its row was removed. */
void given_up_put_task(struct given_up *g, struct str key, const dcos_ViewName *task);
void given_up_remove_agent(struct given_up *g, struct str agent_id);
/* Whether a connection must end. unread: as in struct sock_reset. */
bool given_up_has(const struct given_up *g, const struct tcp_end *peer, bool unread);
/* Call once their connections have ended: the addresses will be used again. */
void given_up_forget_peers(struct given_up *g);
void given_up_fini(struct given_up *g);
