/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a machine before installation. */
#pragma once

#include "roles/install/settings.h"

/* Prints a line for each check; returns how many have failed. */
int preflight(enum machine_kind k, const struct settings *s);
