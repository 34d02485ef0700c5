/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the IPv4 addresses that the internet does not route. */
#pragma once

#include "net/base/base.h"

/* RFC 1918 and RFC 6598; ip4 is in host byte order. */
static inline bool private_ip_is(uint32_t ip4)
{
	return ip4 >> 24 == 10 || ip4 >> 20 == 0xac1 || ip4 >> 16 == 0xc0a8 || ip4 >> 22 == 0x191;
}
