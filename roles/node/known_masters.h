/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The masters' last known addresses, one "IP:PORT" per line in <state dir>/masters. A restarted
 * process thus finds the cluster even if all masters in its flags are dead.
 */
#pragma once

#include "roles/node/node.h"

#define KNOWN_MASTERS_MAX 32

/*
 * Normalize --masters to one host per line. "zk://[USER:PASSWORD@]HOST:PORT,…/PATH" is accepted as
 * in Mesos; its ZooKeeper hosts are taken as the masters. The caller frees the result.
 */
char *known_masters_lines(const char *masters);

/*
 * List the addresses of --masters, then those of the file, without duplicates or invalid entries.
 * Returns their number.
 */
size_t known_masters_read(const struct node *n, struct sock_addr out[KNOWN_MASTERS_MAX]);
bool known_masters_same(const struct sock_addr *a, const struct sock_addr *b);
/* List only the addresses in the file. */
size_t known_masters_file(const struct node *n, struct sock_addr out[KNOWN_MASTERS_MAX]);
/* Save the addresses if they changed. Failure is only logged, since the file is just a hint. */
void known_masters_write(const struct node *n, const struct sock_addr *addrs, size_t count);
