/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agents in a backup may still serve the cluster that it came from. A restored cluster therefore
 * contacts none of them until that agent has registered with it.
 */
#pragma once

#include "roles/master/mesos/model/registry.h"

/* Set rec.Agent.from_backup in all rows of registry_agents. */
int from_backup_mark_agents(struct kv_txn *txn, struct err *e);
