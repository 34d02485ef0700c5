/* SPDX-License-Identifier: Apache-2.0 */
/* Declarations shared by the offers*.c and operations*.c files. */
#pragma once

#include "roles/mesos/conversion.h"
#include "roles/master/mesos/model/tasks.h"

/* The state of one ACCEPT: the merged offers of one agent and role, updated by each operation. */
struct accepting {
	struct framework *framework;
	struct agent *agent;
	const char *role;
	struct resource_set left; /* what the next operation can use */
	/* resized volumes; as in Mesos, later operations may not use them */
	struct resource_set resized;
	struct resource_set shared; /* shared volumes that any task of this call may use */
	size_t launched, converted;
};

/* offers.c */
/* Deletes the offer. Its resources stay allocated until the caller recovers or keeps them. */
void offers_end(struct model *m, struct offer *o);
/* Deletes the offer and frees its resources, which the framework refuses for refuse_us. */
void offers_discard(struct model *m, struct offer *o, int64_t refuse_us);

/*
 * operations_accept.c: applies the operations in order and reports each failure to the framework.
 */
void operations_accept(struct model *m, struct accepting *x, const mesos_v1_Offer_Operation *ops, size_t count);
/* Sends the status `r` for every task in the operations. */
void operations_report_tasks(struct model *m, struct framework *f, const mesos_v1_Offer_Operation *ops, size_t count, struct task_report r);
/* Sends OPERATION_ERROR if the framework gave the operation an ID. Not for launches. */
void operations_refuse(struct model *m, struct framework *f, const mesos_v1_Offer_Operation *op, const char *why);

/*
 * operations_valid.c: validates an operation on reservations and volumes, with Mesos' order and
 * texts. f is NULL for an operator's request. principal: the caller, if known. role: the offers'
 * allocation role. Errors: E_INVALID.
 */
int operations_valid(const struct model *m, const struct framework *f, const char *principal, const struct agent *a, const char *role,
		     const mesos_v1_Offer_Operation *op, struct err *e);
/* Checks that the agent's resources still fit into a registration after `c`. Errors: E_INVALID. */
int operations_room(const struct model *m, const struct agent *a, const struct conversion *c, struct err *e);
/* "m-S1 at slave(1)@192.0.2.1:5051 (host)" */
const char *operations_agent_text(struct arena *a, const struct agent *agent);
