/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include "net/base/base.h"

/*
 * Whether this is the cluster address of an installed machine, and visitors arrive at it too: the
 * machine has no private network beside its uplink.
 */
bool sole_address_is(const char *ip);
