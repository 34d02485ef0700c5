/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the state directory for commands that use the identity of a local node. */
#pragma once

/*
 * If *dir holds no node but a cluster of `dcos-node up`, or is the default while there is such a
 * cluster, replace it with that of the first master. *dir is a heap-allocated flag value.
 */
void state_dir_find(char **dir);
