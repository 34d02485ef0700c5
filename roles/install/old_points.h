/* SPDX-License-Identifier: Apache-2.0 */
/* Versions before 0.5.0 take a restore point for a volume's newest trash, and would restore that. */
#pragma once

#include "net/base/err.h"

#define OLD_POINTS_LEVEL 6

/* Dates the points in an agent's work directory back, so that such a version deletes them as expired. */
int old_points_expire(const char *work_dir, struct err *e);
