/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reboots nodes one at a time: drain, reboot, reactivate. The plan is replicated and the leader
 * carries it out, so it survives the reboot of every master, even of the only one.
 *
 * The leader stores each phase before it acts, and asks a machine to end one particular boot, so
 * any leader can repeat a step.
 */
#pragma once

#include "net/http/http.h"
#include "proto/records.pb.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

extern const struct route reboot_routes[]; /* arg: struct reboot * */

struct reboot *reboot_new(struct master *m); /* before store_start */
void reboot_free(struct reboot *rb);
void reboot_lead(struct reboot *rb, bool leads);
void reboot_find_problems(struct master *m, struct problem_list *l);

/* ---- for upgrades, whose plan shares a stored row with that of reboots ---- */
/* Whether a plan of reboots runs or is being written. */
bool reboot_is_busy(struct reboot *rb);
/* While held, the plan of reboots cannot be changed. */
void reboot_hold(struct reboot *rb, bool held);
/* Reads the row in order to change it. E_BUSY: Marathon would overwrite the change. */
int reboot_read_row(struct master *m, struct arena *a, rec_Marathon *out, struct err *e);
