/* SPDX-License-Identifier: Apache-2.0 */
/* A backup returns data, but not the code that fits that data. */
#pragma once

#include "roles/cli/volumes.h"

/* Warns if the volume's project has got other images since the time that `restore` returns to. */
void newer_code_warn(struct cli *c, const volume_Operation *restore);
