/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and formats socket addresses. */
#include "net/base/format.h"
#include "net/sock.h"

#include <arpa/inet.h>
#include <stdio.h>

static int sock_addr_path(struct sock_addr *out, const char *path, struct err *e)
{
	struct sock_addr a = { .len = sizeof a.un };
	a.un.sun_family = AF_UNIX;
	if (!str_put(a.un.sun_path, sizeof a.un.sun_path, str_of(path)))
		return err_set(e, E_INVALID, "socket path '%s' is longer than %zu characters", path, sizeof a.un.sun_path - 1);
	*out = a;
	return 0;
}

int sock_addr_parse(struct sock_addr *out, const char *host, uint16_t port, struct err *e)
{
	if (host[0] == '/')
		return sock_addr_path(out, host, e);

	char bare[INET6_ADDRSTRLEN];
	struct str h = str_of(host);
	if (h.len >= 2 && h.p[0] == '[' && h.p[h.len - 1] == ']')
		h = str_n(h.p + 1, h.len - 2);
	struct sock_addr a = { 0 };
	if (str_put(bare, sizeof bare, h)) {
		if (inet_pton(AF_INET, bare, &a.in.sin_addr) == 1) {
			a.in.sin_family = AF_INET;
			a.in.sin_port = htons(port);
			a.len = sizeof a.in;
		} else if (inet_pton(AF_INET6, bare, &a.in6.sin6_addr) == 1) {
			a.in6.sin6_family = AF_INET6;
			a.in6.sin6_port = htons(port);
			a.len = sizeof a.in6;
		}
	}
	if (!a.len)
		return err_set(e, E_INVALID, "'%s' is not an IP address", host);
	*out = a;
	return 0;
}

int sock_split_hostport(const char *text, uint16_t default_port, char out_host[256], uint16_t *out_port, struct err *e)
{
	struct str t = str_of(text), host = t;
	uint64_t port = default_port;
	ssize_t colon = str_rfind(t, ':');
	bool bare_ip6 = colon >= 0 && str_find(t, ':') != colon && t.p[0] != '[';
	bool bracket_last = t.len && t.p[t.len - 1] == ']';
	if (colon >= 0 && !bare_ip6 && !bracket_last) {
		host = str_head(t, (size_t)colon);
		if (!str_u64(str_from(t, (size_t)colon + 1), &port) || port > UINT16_MAX)
			return err_set(e, E_INVALID, "'%s' has no port between 0 and 65535 after its colon", text);
	}
	if (!str_put(out_host, 256, host))
		return err_set(e, E_INVALID, "'%s' is not an address", text);
	*out_port = (uint16_t)port;
	return 0;
}

int sock_addr_parse_hostport(struct sock_addr *out, const char *text, uint16_t default_port, struct err *e)
{
	char host[256];
	uint16_t port;
	if (text[0] == '/')
		return sock_addr_parse(out, text, 0, e);
	int rc = sock_split_hostport(text, default_port, host, &port, e);
	return rc == 0 ? sock_addr_parse(out, host, port, e) : rc;
}

void sock_addr_host(const struct sock_addr *a, char out[SOCK_ADDR_TEXT])
{
	out[0] = '\0';
	if (a->len == 0)
		return;
	const uint8_t *ip4 = (const uint8_t *)&a->in.sin_addr;
	if (a->sa.sa_family == AF_INET)
		(void)format_text(out, SOCK_ADDR_TEXT, "%u.%u.%u.%u", ip4[0], ip4[1], ip4[2], ip4[3]);
	else if (a->sa.sa_family == AF_INET6)
		(void)inet_ntop(AF_INET6, &a->in6.sin6_addr, out, SOCK_ADDR_TEXT);
	else if (a->sa.sa_family == AF_UNIX && a->len > offsetof(struct sockaddr_un, sun_path))
		(void)str_put(out, SOCK_ADDR_TEXT, str_n(a->un.sun_path, strnlen(a->un.sun_path, sizeof a->un.sun_path)));
}

void sock_addr_text(const struct sock_addr *a, char out[SOCK_ADDR_TEXT])
{
	char host[SOCK_ADDR_TEXT];
	sock_addr_host(a, host);
	if (a->len == 0 || a->sa.sa_family == AF_UNIX)
		(void)snprintf(out, SOCK_ADDR_TEXT, "%s", host[0] ? host : "unix socket");
	else
		(void)format_text(out, SOCK_ADDR_TEXT, a->sa.sa_family == AF_INET6 ? "[%s]:%u" : "%s:%u", host, sock_addr_port(a));
}

uint16_t sock_addr_port(const struct sock_addr *a)
{
	if (a->len == 0)
		return 0;
	if (a->sa.sa_family == AF_INET)
		return ntohs(a->in.sin_port);
	return a->sa.sa_family == AF_INET6 ? ntohs(a->in6.sin6_port) : 0;
}

uint32_t sock_addr_ip4(const struct sock_addr *a)
{
	return a->len && a->sa.sa_family == AF_INET ? ntohl(a->in.sin_addr.s_addr) : 0;
}
