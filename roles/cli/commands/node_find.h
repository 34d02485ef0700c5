/* SPDX-License-Identifier: Apache-2.0 */
/* Finds a node by agent ID, host name, address, "leader", or its name in a local cluster ("a1"). */
#pragma once

#include "roles/cli/cli.h"
#include "roles/cli/masters.h"

struct machine {
	char *ip;          /* all strings are owned */
	char *agent_id;    /* NULL: a master */
	bool follower;     /* a master that does not lead */
	bool lost;         /* an agent that does not answer */
	char *netns;       /* local cluster: network namespace file; else NULL */
	char *dir;         /* local cluster: state directory; else NULL */
};
void machine_fini(struct machine *m);
#define AUTO_MACHINE __attribute__((cleanup(machine_fini)))

/*
 * Adds the agents that Mesos omits to "slaves" of its answer, marked "lost" and "absent": those
 * that have not registered with a new leader, and those that are unreachable.
 */
void machines_add_absent(struct cli *c, struct answer *a);
/*
 * Lists the addresses of all masters, for /system/v1/master/IP. The URLs of the cluster would not
 * do: they may be aliases of one master, a load balancer, or only some masters. 0: unknown.
 */
size_t machines_masters(struct cli *c, char out[MASTERS_MAX][64]);
/* E_NOTFOUND suggests the closest name. */
int machine_find(struct cli *c, const char *word, struct machine *out, struct err *e);
/* Fails for a lost agent. */
int machine_check_routed(const struct machine *m, struct err *e);

/* diagnostics.c: starts a bundle of the named nodes, or writes an archive of logs and state. */
int cli_diagnostics(struct cli *c, struct err *e);
