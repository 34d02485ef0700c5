/* SPDX-License-Identifier: Apache-2.0 */
/* Operations on reservations and volumes. */
#pragma once

#include "roles/master/mesos/model/model.h"

/*
 * Sends an operation to the agent; the resources are already converted. f is NULL for an operator's
 * request. p completes when the agent has applied it; may be NULL.
 */
void operations_start(struct model *m, struct agent *a, struct framework *f, const mesos_v1_Offer_Operation *info, struct pending *p);
/*
 * Applies an operator's call such as RESERVE_RESOURCES to unused resources, rescinding offers as
 * needed. principal: the authenticated caller, whom new reservations and volumes must name; NULL
 * without authentication. Errors: E_INVALID with Mesos' text; E_CONFLICT if the resources are not
 * free. p (may be NULL) completes when the agent has applied the operation, with E_CONFLICT if that
 * failed; it is not used if this call fails.
 */
int operations_operator(struct model *m, struct agent *a, const char *principal, const mesos_v1_Offer_Operation *op, struct pending *p,
			struct err *e);
void operations_update(struct model *m, struct agent *a, struct str payload);     /* mesos.v1.Operation with its latest status */
void operations_acknowledge(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_AcknowledgeOperationStatus *call);
void operations_reconcile(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_ReconcileOperations *call);
/*
 * Computes an agent's total: its own resources with conversions applied. E_CONFLICT: they do not
 * fit.
 */
int operations_total(const mesos_v1_Resource *own, size_t own_count, const mesos_v1_Resource *converted, size_t converted_count,
		     struct resource_set *out, struct err *e);
/*
 * Reconciles with the operations that an agent reports. Unreported ones are dropped, unless `again`
 * (same connection): then they are still in transit and are applied to *total, the agent's
 * resources.
 */
void operations_reported(struct model *m, struct agent *a, const mesos_v1_Operation *ops,
			 size_t count, bool again, struct resource_set *total);
/* Drops unsent launches whose reservations or volumes are not on the agent. */
void operations_check_launches(struct model *m, struct agent *a);
void operations_agent_lost(struct model *m, struct agent *a, mesos_v1_OperationState state, const char *message);
void operations_framework_gone(struct framework *f);
void operations_free(struct agent *a);
mesos_v1_Operation *operations_all(const struct model *m, struct arena *arena, size_t *out_count);    /* for GET_OPERATIONS */
