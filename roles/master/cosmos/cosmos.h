/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Cosmos installs packages as Marathon apps. The catalogue is compiled in, and installed packages
 * are recorded in the apps' labels. Cosmos calls this master's Marathon API, which forwards to the
 * leader.
 */
#pragma once

#include "roles/master/master.h"

struct cosmos;
struct cosmos *cosmos_new(struct master *m);
void cosmos_free(struct cosmos *c);              /* NULL ok */
struct problem_list;
/* Adds a notice for each installed package whose repository has a newer version. */
void cosmos_find_problems(struct master *m, struct problem_list *l);
extern const struct route cosmos_routes[];       /* arg: struct cosmos *; behind Admin Router */
