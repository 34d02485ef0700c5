/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How offer operations convert resources: RESERVE adds a reservation, CREATE turns reserved disk
 * into a volume, UNRESERVE and DESTROY undo them. Master and agent compute the same result from the
 * same message. Pure. Source: Mesos' getResourceConversions and applyCheckpointedResources.
 */
#pragma once

#include "proto/mesos.pb.h"
#include "roles/mesos/resource_set.h"

struct conversion {
	struct resource_set from, to;
};
void conversion_fini(struct conversion *c);
/*
 * For operations that an agent carries out itself: RESERVE, UNRESERVE, CREATE, DESTROY, GROW_VOLUME, SHRINK_VOLUME. The caller
 * finishes *out. Errors: E_UNSUPPORTED (other types), E_INVALID (resources that cannot be read).
 */
int conversion_of(struct conversion *out, const mesos_v1_Offer_Operation *op, struct err *e);

/* Whether an operation created the resource: a dynamic reservation or a persistent volume. */
bool conversion_made(const mesos_v1_Resource *row);
/* Whether the agent's flags reserve resources for the role; dynamic reservations do not count. */
bool reserved_by_flags(const mesos_v1_AgentInfo *info, const char *role);
/*
 * The resource before any operation: no volume, only its static reservation. Shares the memory of
 * *row.
 */
mesos_v1_Resource conversion_origin(struct arena *a, const mesos_v1_Resource *row);
/*
 * Apply the checkpointed results of operations (`made`) to an agent's total. *total is untouched on
 * failure. Errors: E_CONFLICT (the agent lacks the original resources), E_INVALID.
 */
int conversion_restore(struct resource_set *total, const mesos_v1_Resource *made, size_t count,
		       struct err *e);
