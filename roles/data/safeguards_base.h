/* SPDX-License-Identifier: Apache-2.0 */
/* The values of --safeguards, which say what a new cluster has without a command. */
#pragma once

#include "net/base/err.h"

#define SAFEGUARDS_BASE_ON       "on"
#define SAFEGUARDS_BASE_RELEASES "releases" /* no timers */
#define SAFEGUARDS_BASE_OFF      "off"

int safeguards_base_check(const char *base, struct err *e);
