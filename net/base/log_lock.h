/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps the writers of a log out while rotation copies its last lines and truncates it. Each thread
 * locks a byte of its own around a write; rotation locks the whole file. Nobody waits longer than
 * LOG_LOCK_WAIT_US, so that a stopped process cannot hold up the others.
 */
#pragma once

#include <stdatomic.h>

#include "net/base/base.h"

#define LOG_LOCK_WAIT_US (250 * MSEC)

/* write(2) under the lock. *stuck: a wait timed out, so later calls do not wait until it is free. */
ssize_t log_lock_write(int fd, const void *line, size_t len, atomic_bool *stuck);
/* Locks the whole file until fd is closed. Returns false if a writer did not let go in time. */
bool log_lock_all(int fd);
