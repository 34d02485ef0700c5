/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the IPv4 ranges that others use on this machine. Each range is followed by a comma. */
#pragma once

#include "net/base/buf.h"

/* Append the machine's routes and addresses, and the pools in Docker's configuration. */
void used_ranges_list(struct buf *out);
/* Append the default pools of Docker and Podman, which may be installed later. */
void used_ranges_list_defaults(struct buf *out);
