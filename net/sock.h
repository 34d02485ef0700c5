/* SPDX-License-Identifier: Apache-2.0 */
/* Addresses and sockets. Non-blocking, close-on-exec throughout. */
#pragma once

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "net/base/err.h"
#include "net/base/str.h"
#include "net/loop/loop.h"

struct sock_addr {
	union {
		struct sockaddr sa;
		struct sockaddr_in in;
		struct sockaddr_in6 in6;
		struct sockaddr_un un;
		struct sockaddr_storage storage;
	};
	socklen_t len;
};
#define SOCK_ADDR_TEXT 128

/*
 * Parse "1.2.3.4", "[::1]" or "/path/to.sock" (which ignores the port). Does not resolve names.
 * E_INVALID.
 */
int sock_addr_parse(struct sock_addr *out, const char *host, uint16_t port, struct err *e);
/* Split "host", "host:port" or "[::1]:port". E_INVALID. */
int sock_split_hostport(const char *text, uint16_t default_port, char out_host[256], uint16_t *out_port, struct err *e);
/* "host:port" */
int sock_addr_parse_hostport(struct sock_addr *out, const char *text, uint16_t default_port, struct err *e);
void sock_addr_text(const struct sock_addr *a, char out[SOCK_ADDR_TEXT]);       /* "1.2.3.4:80" */
void sock_addr_host(const struct sock_addr *a, char out[SOCK_ADDR_TEXT]);       /* "1.2.3.4" */
uint16_t sock_addr_port(const struct sock_addr *a);
uint32_t sock_addr_ip4(const struct sock_addr *a);                              /* host byte order; 0 if not IPv4 */

/* type SOCK_STREAM listens, SOCK_DGRAM only binds. A stale unix socket file is replaced. E_IO, E_BUSY (address in use). */
int sock_listen(const struct sock_addr *a, int type, int *out_fd, struct err *e);
int sock_local_addr(int fd, struct sock_addr *out, struct err *e);
int sock_peer_addr(int fd, struct sock_addr *out, struct err *e);
/* Enable TCP keepalive, so that an unreachable peer is detected within about eight seconds. */
void sock_keepalive(int fd);
/*
 * Probe an idle connection every second, tolerating two minutes without replies; see
 * sock_silence_us.
 */
void sock_probe_often(int fd);
/*
 * Time since the other machine last acknowledged anything on a TCP connection; INT64_MAX if
 * unknown.
 */
int64_t sock_silence_us(int fd);
/* Start connecting. The descriptor becomes writable on success or failure; check SO_ERROR. */
int sock_connect(const struct sock_addr *a, int *out_fd, struct err *e);
/* Make a socket's connections come from this IPv4 address (host byte order). The port is chosen later. */
int sock_bind_source(int fd, uint32_t ip4, struct err *e);
int sock_connect_from(uint32_t from4, const struct sock_addr *a, int *out_fd, struct err *e);     /* 0: any address */

/*
 * Name lookup: literals are parsed directly, and names are resolved by getaddrinfo on a worker
 * thread. On failure, done finds E_NOTFOUND in `err`.
 */
struct sock_lookup_job;
struct sock_lookup {
	struct sock_lookup_job *job;    /* the worker's state; NULL for a literal */
	char host[256];
	uint16_t port;
	struct sock_addr addr;
	struct err err;
	struct loop_defer defer;
	struct loop *loop;
	void (*done)(struct sock_lookup *l);
};
void sock_lookup_start(struct loop *l, struct sock_lookup *op, const char *host, uint16_t port,
		       void (*done)(struct sock_lookup *op));
void sock_lookup_cancel(struct sock_lookup *op);
/* Blocking lookup, for workers and simple commands. E_NOTFOUND. */
int sock_lookup_wait(const char *host, uint16_t port, struct sock_addr *out, struct err *e);
