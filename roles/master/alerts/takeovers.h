/* SPDX-License-Identifier: Apache-2.0 */
/* Tells calm receivers which volumes have left a server unplanned, and what that has lost. */
#pragma once

#include "roles/master/alerts/calm.h"
#include "roles/master/master.h"

/* In the arena, and valid for this turn. */
const struct calm_takeover *takeovers_list(const struct master *m, struct arena *a);
