/* SPDX-License-Identifier: Apache-2.0 */
/* Tends the agent's pools (copier/pool.h) each second, for as long as it has any. Needs no master. */
#pragma once

#include "roles/agent/agent.h"

void pools_start(struct agent *a); /* mounts them; call before any task may start */
void pools_wake(struct agent *a);  /* a copier may create one */
