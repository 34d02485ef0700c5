/* SPDX-License-Identifier: Apache-2.0 */
/* See statsd_socket.h. */
#include "roles/node/metrics/statsd_socket.h"

#include <linux/sock_diag.h>
#include <sys/socket.h>

#include "net/limits.h"

#define DATAGRAMS_PER_TURN 64
#define QUEUE_BYTES (4 * MIB)            /* reporters send all their metrics at once, one per datagram */

int statsd_socket_open(const char *ip, uint16_t port, int *out_fd, struct err *e)
{
	struct sock_addr at;
	const int bytes = QUEUE_BYTES;
	int rc = sock_addr_parse(&at, ip, port, e);
	if (rc == 0)
		rc = sock_listen(&at, SOCK_DGRAM, out_fd, e);
	if (rc == 0 && setsockopt(*out_fd, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof(bytes)) != 0)
		(void)setsockopt(*out_fd, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes));
	return rc;
}

void statsd_socket_read(int fd, struct statsd_metrics *m)
{
	char datagram[LIMIT_STATSD_DATAGRAM_BYTES];
	uint32_t info[SK_MEMINFO_VARS] = { 0 };
	socklen_t len = sizeof(info);
	int count = 0;
	for (; count < DATAGRAMS_PER_TURN; count++) {
		ssize_t n = recv(fd, datagram, sizeof(datagram), MSG_DONTWAIT);
		if (n < 0)
			break;
		statsd_take(m, str_n(datagram, (size_t)n));
	}
	/* A queue that has overflowed holds several datagrams. */
	if (count > 1 && getsockopt(fd, SOL_SOCKET, SO_MEMINFO, info, &len) == 0)
		m->dropped = info[SK_MEMINFO_DROPS];
}
