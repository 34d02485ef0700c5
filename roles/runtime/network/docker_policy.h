/* SPDX-License-Identifier: Apache-2.0 */
/* Docker sets the policy of iptables' chain FORWARD to DROP, which cuts off all containers but its own. */
#pragma once

#include "net/base/base.h"

/*
 * On such a machine, accept the packets of the bridge's containers, and those that reach them as
 * replies, by a mapped port or from the overlay. The rules are appended, so all others come first.
 */
void docker_policy_admit(const char *bridge, bool six);
void docker_policy_forget(const char *bridge);
