/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the problems of apps and pods. */
#pragma once

#include "roles/master/master.h"
#include "roles/master/problems/problems.h"

struct app;
struct app_condition marathon_condition_of(const struct app *app); /* which has a definition */
void marathon_find_problems(struct master *m, struct problem_list *l);
/* Gives the problems that nodes have reported about a project's services the remedies for Compose. */
void marathon_advise_on_reports(struct master *m, struct problem_list *l);
/* Reports the series that each of them has. */
void marathon_each_series(void *master, metric_fn *fn, void *fn_arg);
