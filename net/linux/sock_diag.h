/* SPDX-License-Identifier: Apache-2.0 */
/* Queries sockets with sock_diag(7). The calls block, but the kernel replies immediately. */
#pragma once

#include "net/base/err.h"
#include "net/sock.h"

/*
 * Check whether an IPv4 or IPv6 TCP socket listens on the port. netns: the path of a network
 * namespace, or NULL for the current one. E_IO if the query fails.
 */
int sock_listens(const char *netns, uint16_t port, bool *out, struct err *e);
/* The port of all TCP sockets that listen beyond loopback; 0 if they have none or several. */
uint16_t sock_only_listening_port(const char *netns);
/*
 * Whether the kernel still has data of a closed TCP socket to deliver, to a peer that answers.
 * False if the query fails.
 */
bool sock_any_delivers(const char *netns);
/*
 * Get the inode of the established TCP socket between two IPv4 addresses, or 0 if there is none.
 * It may be an IPv6 socket with mapped addresses, as Java uses. netns and errors are as above.
 */
int sock_inode(const char *netns, const struct sock_addr *local, const struct sock_addr *remote,
	       uint32_t *out, struct err *e);
/* The user whose process on this machine has connected from `peer` to `own`; -1: there is none. */
int64_t sock_peer_user(const struct sock_addr *own, const struct sock_addr *peer);
/*
 * Like sock_inode, for the socket that accepts connections to an IPv4 address. A socket that listens on all
 * addresses matches any address, even one of another machine.
 */
int sock_listener_inode(const char *netns, const struct sock_addr *at, uint32_t *out, struct err *e);
