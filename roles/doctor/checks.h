/* SPDX-License-Identifier: Apache-2.0 */
/* The tables of checks that `doctor` runs. */
#pragma once

#include "roles/node/machine/check.h"

extern const struct check machine_checks[];      /* each table ends with .what = NULL */
extern const struct check node_checks[];
/* The machine and node checks that also work inside the log role's confined service. */
extern const struct check confined_checks[];
