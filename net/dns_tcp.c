/* SPDX-License-Identifier: Apache-2.0 */
#include "net/dns_tcp.h"

#include <sys/time.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/dns_wire.h"
#include "net/resolv.h"

#define PATIENCE_S 5                     /* timeout per step; the default of resolv.conf(5) */
#define SERVERS_MAX 3                    /* likewise */

static bool read_all(int fd, uint8_t *out, size_t len)
{
	for (size_t at = 0; at < len; ) {
		ssize_t n = recv(fd, out + at, len - at, 0);
		if (n <= 0)
			return false;
		at += (size_t)n;
	}
	return true;
}

/* Connect a socket with a timeout of PATIENCE_S. Returns -1 on failure. */
static int open_to(const struct sock_addr *server, int type)
{
	const struct timeval patience = { .tv_sec = PATIENCE_S };
	AUTO_FD int fd = socket(server->sa.sa_family, type | SOCK_CLOEXEC, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof(patience)) != 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof(patience)) != 0 || connect(fd, &server->sa, server->len) != 0)
		return -1;
	return MOVE_FD(fd);
}

/* Whether this server truncates its UDP answer. getaddrinfo does not report that. */
static bool cuts(const struct sock_addr *server, const uint8_t *query, size_t len)
{
	uint8_t answer[DNS_UDP_MAX];
	AUTO_FD int fd = open_to(server, SOCK_DGRAM);
	ssize_t n = fd >= 0 && send(fd, query, len, 0) == (ssize_t)len ? recv(fd, answer, sizeof(answer), 0) : -1;
	return n > 0 && dns_answers(answer, (size_t)n, query, len) && dns_is_cut(answer, (size_t)n);
}

static bool ask(const struct sock_addr *server, const char *host, enum dns_type type, uint8_t out[16])
{
	uint8_t query[2 + DNS_UDP_MIN], head[2];
	uint16_t id;
	rnd_bytes(&id, sizeof(id));
	size_t len = dns_query_write(query + 2, sizeof(query) - 2, id, host, type);
	AUTO_FD int fd = len > 0 && cuts(server, query + 2, len) ? open_to(server, SOCK_STREAM) : -1;
	query[0] = (uint8_t)(len >> 8);
	query[1] = (uint8_t)len;
	if (fd < 0 || send(fd, query, len + 2, MSG_NOSIGNAL) != (ssize_t)len + 2 || !read_all(fd, head, sizeof(head)))
		return false;
	size_t size = (size_t)head[0] << 8 | head[1];
	AUTO_FREE uint8_t *answer = xmalloc(size + 1);
	return read_all(fd, answer, size) && dns_answers(answer, size, query + 2, len) && dns_address(answer, size, type, out);
}

static bool lookup(const struct sock_addr *server, const char *host, uint16_t port, struct sock_addr *out)
{
	uint8_t ip[16];
	if (ask(server, host, DNS_A, ip)) {
		*out = (struct sock_addr){ .in = { .sin_family = AF_INET, .sin_port = htons(port) }, .len = sizeof(out->in) };
		memcpy(&out->in.sin_addr, ip, sizeof(out->in.sin_addr));
		return true;
	}
	if (!ask(server, host, DNS_AAAA, ip))
		return false;
	*out = (struct sock_addr){ .in6 = { .sin6_family = AF_INET6, .sin6_port = htons(port) }, .len = sizeof(out->in6) };
	memcpy(&out->in6.sin6_addr, ip, sizeof(out->in6.sin6_addr));
	return true;
}

bool dns_lookup_tcp(const char *resolv_conf, const char *host, uint16_t port, struct sock_addr *out)
{
	AUTO_FREE char *text = NULL;
	struct sock_addr server;
	bool found = false;
	if (file_read(resolv_conf, &text, NULL) != 0)
		return false;
	struct str rest = str_of(text);
	for (int left = SERVERS_MAX; !found && left > 0 && resolv_next_server(&rest, &server); left--)
		found = lookup(&server, host, port, out);
	return found;
}
