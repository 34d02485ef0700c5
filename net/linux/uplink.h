/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

#include <stdint.h>

/* Returns the interface of the default IPv4 route, or NULL. The caller frees it. */
char *uplink_name(void);
/* Lowers a container's MTU to the uplink's: many networks drop the ICMP that would tell it. */
uint32_t uplink_fit_mtu(uint32_t mtu);
