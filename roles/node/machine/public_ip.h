/* SPDX-License-Identifier: Apache-2.0 */
/* A file in the state directory with what ip-detect-public printed. `install` writes it. */
#pragma once

#include <arpa/inet.h>

#define PUBLIC_IP_FILE "public-ip"

struct node;
/* Write the node's public address to `out` and return `out`. Returns NULL if it has none. */
char *public_ip_read(const struct node *n, char out[INET_ADDRSTRLEN]);
