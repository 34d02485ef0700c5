/* SPDX-License-Identifier: Apache-2.0 */
/* The check of the firewall. It follows the other checks of networks, in their group. */
#pragma once

#include "roles/node/machine/check.h"

extern const struct check firewall_checks[]; /* ends with .what = NULL */
