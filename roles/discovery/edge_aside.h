/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a server's edge is told about a cut between the servers (roles/mesos/standing.h). Each order
 * is a file in the edge's directory, which begins with a time of the monotonic clock. The order ends
 * by itself at that time, so a role that dies leaves no order behind.
 */
#pragma once

#include "net/sock.h"

/* The agent closes the public ports. until_us 0 withdraws the order. E_IO. */
int edge_aside_order(const char *dir, int64_t until_us, struct err *e);
bool edge_aside_is_ordered(const char *dir, int64_t now_us);

/* The agent tells its server's master that a leader has answered across the cut. E_IO. */
int edge_aside_note_leader(const char *dir, int64_t until_us, struct err *e);
bool edge_aside_knows_leader(const char *dir, int64_t now_us);

/* The master names a server that is cut off and still serves (roles/edge/detour.h). E_IO. */
int edge_aside_offer_detour(const char *dir, int64_t until_us, const struct sock_addr *server,
			    struct err *e);
/* That server's address, or "". */
void edge_aside_detour(const char *dir, int64_t now_us, char out[SOCK_ADDR_TEXT]);

/*
 * Without a leader, no instance is marked as lost. So the master notes the apps of each server that
 * asks, and an agent that has long heard no leader notes its own, with `server` NULL. E_IO.
 */
int edge_aside_note_apps(const char *dir, int64_t until_us, const struct sock_addr *server,
			 char *const *apps, size_t count, struct err *e);
/* Finds another server that runs the app, if this server hears no leader and does not run it. */
bool edge_aside_find_app(const char *dir, int64_t now_us, const char *app,
			 char out[SOCK_ADDR_TEXT]);
