/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client that translates Compose files itself could give a clone the volumes, ports and names of
 * its original. So a service of a clone must bear the label of the clone's translation, and that
 * of a sealed clone must be sealed.
 */
#pragma once

#define PROJECT_CLONE_KEYS "dcos/projects/clones" /* and the group; empty unless sealed */

struct change;
struct faults;
void api_check_clones(const struct change *c, struct faults *f);
