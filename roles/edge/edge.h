/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos-node lb --edge`: the replacement for Marathon-LB, run as a task on a public agent. */
#pragma once

/* Run the edge with arguments that edge_args_wanted accepted. Returns the exit code. */
int edge_main(int argc, char **argv);
