/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a TLS handshake between our own nodes costs each side in CPU, through a socket pair: with certificates on both sides, and resumed.
 *
 *   handshake COUNT             prints "full SERVER-US CLIENT-US" and "resumed SERVER-US CLIENT-US"
 */
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>

#include "net/base/time.h"
#include "net/tls/conn.h"

static char *ca, *ca_key;

static void die(const struct err *e)
{
	(void)fprintf(stderr, "handshake: %s\n", e->text);
	exit(1);
}

static struct tls_ctx *context(struct tls_config c, const char *name)
{
	char *key = NULL, *csr = NULL, *cert = NULL;
	struct tls_ctx *t = NULL;
	struct err e;
	if (pki_key_new(&key, &e) != 0 || pki_csr_new(key, name, &csr, &e) != 0 || pki_sign(ca, ca_key, csr, name, NULL, 1, &cert, &e) != 0)
		die(&e);
	c.cert_pem = cert;
	c.key_pem = key;
	c.ca_pem = ca;
	c.tls13_only = true;
	if (tls_ctx_new(&c, &t, &e) != 0)
		die(&e);
	free(key);
	free(csr);
	free(cert);
	return t;
}

static int64_t cpu_ns(void)
{
	struct timespec t;
	(void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (int64_t)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* One step of a side; the time it took is added to *ns. */
static bool step(struct tls_conn *c, int64_t *ns)
{
	struct err e;
	int64_t from = cpu_ns();
	enum tls_io io = tls_handshake(c, &e);
	*ns += cpu_ns() - from;
	if (io == TLS_FAILED || io == TLS_EOF)
		die(&e);
	return io == TLS_OK;
}

static void handshakes(const char *what, struct tls_ctx *server, struct tls_ctx *client, long count)
{
	int64_t server_ns = 0, client_ns = 0;
	struct err e;
	for (long i = 0; i < count; i++) {
		int fd[2];
		if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd) != 0)
			abort();
		struct tls_conn *s = tls_conn_new(server, fd[0], NULL, &e), *c = tls_conn_new(client, fd[1], NULL, &e);
		for (bool s_done = false, c_done = false; !s_done || !c_done;) {
			c_done = c_done || step(c, &client_ns);
			s_done = s_done || step(s, &server_ns);
		}
		int64_t from = cpu_ns();
		char byte;
		size_t len;
		if (tls_read(c, &byte, 1, &len, &e) != TLS_WANT_READ)        /* takes the ticket */
			die(&e);
		client_ns += cpu_ns() - from;
		tls_conn_free(s);
		tls_conn_free(c);
		(void)close(fd[0]);
		(void)close(fd[1]);
	}
	(void)printf("%s %.1f %.1f\n", what, (double)server_ns / 1e3 / (double)count, (double)client_ns / 1e3 / (double)count);
}

int main(int argc, char **argv)
{
	struct err e;
	long count = argc == 2 ? atol(argv[1]) : 0;
	if (count <= 0) {
		(void)fputs("usage: handshake COUNT\n", stderr);
		return 2;
	}
	if (pki_ca_new("bench", &ca, &ca_key, &e) != 0)
		die(&e);
	static const uint8_t secret[32] = "of all masters";
	struct tls_ctx *server = context((struct tls_config){ .server = true, .verify = TLS_VERIFY_OPTIONAL, .ticket_secret = secret }, "master/m1");
	handshakes("full", server, context((struct tls_config){ .verify = TLS_VERIFY_REQUIRED }, "node/a1"), count / 20 + 1);
	struct tls_ctx *client = context((struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .resume = true }, "node/a1");
	handshakes("first", server, client, 1);
	handshakes("resumed", server, client, count);
	return 0;
}
