/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How a server's agent tells its edge to step aside (roles/mesos/standing.h): by a file in the
 * edge's directory, which holds a time of the monotonic clock. The order ends by itself at that
 * time, so an agent that dies does not keep the edge closed.
 */
#pragma once

#include "net/base/err.h"

/* until_us 0 withdraws the order. E_IO. */
int edge_aside_order(const char *dir, int64_t until_us, struct err *e);
bool edge_aside_is_ordered(const char *dir, int64_t now_us);
