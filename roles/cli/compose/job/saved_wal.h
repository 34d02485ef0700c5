/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's job for the safeguard `wal`: `protect --no-standby` for PostgreSQL, and nothing else. */
#pragma once

#include "roles/cli/compose/job/work.h"
#include "roles/cli/compose/project_int.h"

/*
 * {done} -> {done, left}. done: the ids of the volumes that were protected once, and are left alone
 * after an `unprotect`, until they are removed.
 * left: the name of each unprotected database -> why.
 */
int saved_wal_job(struct project *p, struct dom *input, struct dom *result, struct err *e);
/* The same for the volumes of the input's {apps}, without a project. Any `unprotect` of those lasts. */
int saved_wal_of_packages(struct project_work *w, struct err *e);
