/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A lease that an agent renews and a supervisor enforces. Its file begins with the time of its end,
 * which is written in place, so that a full disk does not end a lease.
 */
#pragma once

#include "net/base/base.h"

#define LEASE_FILE_RELEASED INT64_MAX

/* The time since the machine has booted, including suspensions. */
int64_t lease_file_clock_us(void);
bool lease_file_set(int fd, int64_t until_us);
/* Or LEASE_FILE_RELEASED. A lease that cannot be read has no time left. */
int64_t lease_file_left_us(int fd);
