/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Decides from the view's rows which connections must end. Pure.
 *
 * A task is given up when its machine is lost and then its scheduler kills it, or the masters
 * remove its agent, or its row disappears. A task that is only suspect or lost keeps its
 * connections, because its machine may answer again. A task that stops in the usual way closes
 * them by itself. But a container's network ends with it, so a node that was cut off at that moment
 * never gets those packets, and ends the connections when it is back. A machine can also restart
 * before it becomes suspect, so a task that ends just after its agent's return is given up too.
 */
#pragma once

#include "net/linux/sock_reset.h"
#include "proto/cluster.pb.h"

/* All zeros: empty. */
struct given_up {
	struct map silent;    /* key of the view -> struct silent_task, owned: suspect or lost */
	struct map peers;     /* struct tcp_end -> its rule; port 0 stands for all ports */
	bool news;            /* peers were added; the caller clears it */
	struct map lingering; /* struct tcp_end of a lost task -> its agent's id, owned */
	/* Like `silent`: the other tasks with addresses of their own, and those just removed. */
	struct map answering, removed;
	struct map returns; /* agent id -> int64_t, owned: wall clock of its last registration */
	/* This node's agent: */
	int64_t reregistered_us;
	bool is_away, was_away; /* was: at any time since the last given_up_settle */
};

/* A changed task of another node. `task` is NULL if its row was removed. */
void given_up_put_task(struct given_up *g, struct str key, const dcos_ViewName *task);
void given_up_put_agent(struct given_up *g, struct str agent_id, const dcos_ViewAgent *agent);
void given_up_remove_agent(struct given_up *g, struct str agent_id);
void given_up_put_own_agent(struct given_up *g, const dcos_ViewAgent *agent);
/* Call after a group of rows. */
void given_up_settle(struct given_up *g, int64_t unix_us);
/* Whether a connection must end. unread: as in struct sock_reset. */
bool given_up_has(const struct given_up *g, const struct tcp_end *peer, bool unread);
/* Call once their connections have ended: the addresses will be used again. */
void given_up_forget_peers(struct given_up *g);
/*
 * A lost task may still answer, and a client may reconnect before its name has expired. This adds
 * those peers a second time, unless their agent is back or removed, and so their addresses are free.
 */
void given_up_repeat(struct given_up *g, int64_t unix_us);
void given_up_fini(struct given_up *g);
