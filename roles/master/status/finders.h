/* SPDX-License-Identifier: Apache-2.0 */
/* Asks each subsystem what is wrong. */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

void finders_run(struct master *m, struct problem_list *l);
