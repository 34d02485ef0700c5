/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds out whether the internet can use a role without a login. Each role that can run commands
 * judges itself, because only that role knows its flags and its machine's addresses.
 */
#pragma once

#include "roles/node/access/access.h"

/* Admin Router may take requests at all addresses of a family, despite --ip. */
enum { EXPOSURE_FRONT4 = 1, EXPOSURE_FRONT6 = 2 };

/* Reports `ports-public` and `flag-unsafe` to the leader until the access is freed. */
void exposure_watch(struct access *a, unsigned fronts);
/* Returns the cause of that problem, which the caller frees, or NULL. */
char *exposure_describe(struct access *a);
