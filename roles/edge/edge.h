/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node lb --edge`: the reverse proxy that takes visitors, and the replacement for
 * Marathon-LB. It is a service on a server, and elsewhere a task without credentials.
 *
 * The edge follows its node's lb, and applies new tables in place; it identifies services by app
 * and port, and servers by task. Its workers listen with SO_REUSEPORT (workers.h), and share
 * counters, rate limits and the state of servers and canaries (shared.h).
 *
 * It forwards a path unchanged. Where a host has routes by path, it refuses a request unless all
 * the ways in which an app may read the path lead to the same service and password
 * (roles/discovery/edge_paths.h). The label DEFAULTS selects Caddy's or Traefik's behaviour for a
 * port. The certificates come from the masters (roles/discovery/edge_bundle.h).
 */
#pragma once

/* Run the edge with arguments that edge_args_wanted accepted. Returns the exit code. */
int edge_main(int argc, char **argv);
