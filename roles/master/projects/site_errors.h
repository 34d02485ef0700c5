/* SPDX-License-Identifier: Apache-2.0 */
/* Names the release that a failing site runs. */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

/* Amends the problems that domains_find_problems has added. */
void site_errors_name_releases(struct master *m, struct problem_list *l);
