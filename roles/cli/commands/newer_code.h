/* SPDX-License-Identifier: Apache-2.0 */
/* A backup returns data, but not the code that fits that data. */
#pragma once

#include "roles/cli/volumes.h"
#include "roles/compose/release/record.h"

/* A service of the release `now` that had another image in `then`, or NULL. Both may be NULL. */
const char *newer_code_service(const struct release *now, const struct release *then);

/* Warns if the volume's project has got other images since the time that `restore` returns to. */
void newer_code_warn(struct cli *c, const volume_Operation *restore);
