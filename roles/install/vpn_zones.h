/* SPDX-License-Identifier: Apache-2.0 */
/* The domains that systemd-resolved sends to one link only, such as a VPN's. No resolv.conf shows them. */
#pragma once

#include "net/base/buf.h"

/* Appends a line ZONE=IP for each such domain. Blocks. Without systemd-resolved there is none. */
void vpn_zones_find(struct buf *out);
/* The same from what `resolvectl domain` and `resolvectl dns` have printed. Pure. */
void vpn_zones_read(struct str domains, struct str servers, struct buf *out);
