/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Reboots nodes one at a time: drain, reboot, reactivate. The plan is replicated and the leader
 * carries it out, so it survives the reboot of every master, even of the only one.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

extern const struct route reboot_routes[]; /* arg: struct reboot * */

struct reboot *reboot_new(struct master *m); /* before store_start */
void reboot_free(struct reboot *rb);
void reboot_lead(struct reboot *rb, bool leads);
void reboot_find_problems(struct master *m, struct problem_list *l);
