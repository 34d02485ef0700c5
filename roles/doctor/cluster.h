/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster's list of problems, as one check of an installed master. */
#pragma once

#include "roles/node/machine/check.h"

extern const struct check cluster_checks[];
