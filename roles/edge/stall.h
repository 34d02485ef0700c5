/* SPDX-License-Identifier: Apache-2.0 */
/*
 * When a server's disk hangs, each of its roles blocks at its next line of log, so no role can order
 * the edge to step aside. The kernel would still accept visitors for a blocked worker. A thread of that
 * worker therefore shuts its web ports and their connections down, and visitors try another server.
 * The worker listens again when it next tries to accept.
 */
#pragma once

#include <stdint.h>

/* Starts the thread. Capabilities belong to threads, so call this after giving them up. */
void edge_stall_watch(uint16_t http_port, uint16_t https_port);
/* The worker's loop calls this at least once a second. */
void edge_stall_note_progress(void);
