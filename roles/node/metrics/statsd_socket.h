/* SPDX-License-Identifier: Apache-2.0 */
/* The UDP socket of a statsd listener. */
#pragma once

#include "net/sock.h"
#include "roles/node/metrics/statsd_metrics.h"

int statsd_socket_open(const char *ip, uint16_t port, int *out_fd, struct err *e);
/* Takes a bounded number of the waiting datagrams, and notes how many the kernel has dropped. */
void statsd_socket_read(int fd, struct statsd_metrics *m);
