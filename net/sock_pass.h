/* SPDX-License-Identifier: Apache-2.0 */
/* Passes a descriptor, with a few bytes, to another process over a Unix socket. */
#pragma once

#include "net/sock.h"

/* `to` is NULL on a connected socket. The caller keeps its `fd`. Returns false and sets errno. */
bool sock_pass(int via, const struct sock_addr *to, int fd, struct str note);
/* Returns what recv would. *out_fd is -1 if no descriptor came. */
ssize_t sock_pass_receive(int via, void *note, size_t size, int *out_fd);
