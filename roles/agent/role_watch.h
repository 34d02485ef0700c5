/* SPDX-License-Identifier: Apache-2.0 */
/*
 * On an installed machine, reports the roles that should run and do not. The `log` role reports
 * those that have died or hang (roles/log/units.c). That leaves `log` itself, and roles that were
 * stopped, which only the machine's settings still name.
 */
#pragma once

#include "roles/node/masters/problem_report.h"

/* Does nothing unless the machine is installed. End it with problem_report_stop. */
void role_watch_start(struct problem_report *r, struct node *n);
