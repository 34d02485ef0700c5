/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Agents up to 0.5.0 run the keepers' psql without a reaper. If such an agent stops while the shell
 * that starts psql has a child, PostgreSQL inherits that child and crashes. The keepers open their
 * consoles again after the master's restart, which is just before the agent's.
 */
#pragma once

#include <stddef.h>

/* The number of consoles on this machine that have no reaper. */
size_t old_consoles_count(void);
/* Waits, for a bounded time, until so many consoles are open and none is starting. */
void old_consoles_await(size_t count);
