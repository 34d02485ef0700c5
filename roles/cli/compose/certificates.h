/* SPDX-License-Identifier: Apache-2.0 */
/* Tells after a release which of its sites lack their certificate. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* `sites` maps host names, perhaps with a path, to apps. It waits briefly for running orders. */
void certificates_warn(struct project *p, yyjson_val *sites);
