/* SPDX-License-Identifier: Apache-2.0 */
/* Session tickets: between our own ends, and against a client that lies, for which the TLS library is used directly. */
#include <errno.h>
#include <sys/socket.h>

#include <mbedtls/ssl.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "net/tls/conn.h"
#include "net/tls/keys.h"
#include "net/tls/public.h"
#include "net/tls/ticket.h"
#include "tests/lib/test.h"

static struct err e;
static char *ca_pem, *ca_key;
static const uint8_t secret[TICKET_SECRET_BYTES] = "ours", other_secret[TICKET_SECRET_BYTES] = "another";

static void make_cert(const char *name, char **cert, char **key)
{
	char *csr = NULL;
	EQ_INT(pki_key_new(key, &e), 0);
	EQ_INT(pki_csr_new(*key, name, &csr, &e), 0);
	EQ_INT(pki_sign(ca_pem, ca_key, csr, name, NULL, 30, cert, &e), 0);
	free(csr);
}

static struct tls_ctx *context(struct tls_config c, const char *name)
{
	char *cert = NULL, *key = NULL;
	struct tls_ctx *t = NULL;
	if (!ca_pem)
		EQ_INT(pki_ca_new("test CA", &ca_pem, &ca_key, &e), 0);
	make_cert(name, &cert, &key);
	c.cert_pem = cert;
	c.key_pem = key;
	c.ca_pem = ca_pem;
	c.tls13_only = true;
	EQ_INT(tls_ctx_new(&c, &t, &e), 0);
	free(cert);
	free(key);
	return t;
}

static struct tls_ctx *server_with(const uint8_t *s, const char *name)
{
	return context((struct tls_config){ .server = true, .verify = TLS_VERIFY_OPTIONAL, .ticket_secret = s }, name);
}

static struct tls_ctx *client_named(const char *name) { return context((struct tls_config){ .verify = TLS_VERIFY_REQUIRED, .resume = true }, name); }

static void end(struct tls_ctx *a, struct tls_ctx *b, struct tls_ctx *c)
{
	tls_ctx_free(a);
	tls_ctx_free(b);
	tls_ctx_free(c);
	free(MOVE(ca_pem));
	free(MOVE(ca_key));
}

struct met {                       /* what both ends know of each other after a handshake */
	char client[64], server[64];
	uint8_t client_key[32];
	bool server_key;           /* the client has seen one */
};

static struct met meet(struct tls_ctx *server, struct tls_ctx *client)
{
	int fd[2];
	struct met m = { .client = "" };
	uint8_t byte, digest[32];
	size_t len;
	EQ_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd), 0);
	struct tls_conn *s = tls_conn_new(server, fd[0], NULL, &e), *c = tls_conn_new(client, fd[1], NULL, &e);
	enum tls_io si = TLS_WANT_READ, ci = TLS_WANT_READ;
	while (si != TLS_OK || ci != TLS_OK) {
		if (ci != TLS_OK)
			ci = tls_handshake(c, &e);
		if (si != TLS_OK)
			si = tls_handshake(s, &e);
		if (ci == TLS_FAILED || si == TLS_FAILED)
			FAIL("%s", e.text);
	}
	EQ_INT(tls_read(c, &byte, 1, &len, &e), TLS_WANT_READ);            /* takes the ticket */
	TRUE(tls_peer_name(s, m.client, sizeof m.client));
	TRUE(tls_peer_name(c, m.server, sizeof m.server));
	TRUE(tls_peer_key_sha256(s, m.client_key));
	m.server_key = tls_peer_key_sha256(c, digest);
	tls_conn_free(s);
	tls_conn_free(c);
	(void)close(fd[0]);
	(void)close(fd[1]);
	return m;
}

TEST(tls_resume, a_ticket_of_one_server_is_good_at_all_with_the_same_secret)
{
	struct tls_ctx *m1 = server_with(secret, "master/m1"), *m2 = server_with(secret, "master/m2"), *a1 = client_named("node/a1");
	struct met first = meet(m1, a1), second = meet(m2, a1), third = meet(m2, a1);
	EQ_STR(first.client, "node/a1");
	EQ_STR(first.server, "master/m1");
	TRUE(first.server_key);
	EQ_STR(second.client, "node/a1");
	EQ_STR(second.server, "master/m1");                                /* whose ticket it is: m2 has shown no certificate */
	FALSE(second.server_key);
	EQ_STR(third.client, "node/a1");
	EQ_STR(third.server, "master/m1");
	EQ_MEM(first.client_key, third.client_key, 32);
	end(m1, m2, a1);
}

TEST(tls_resume, a_server_with_another_secret_asks_for_the_certificate)
{
	struct tls_ctx *m1 = server_with(secret, "master/m1"), *m2 = server_with(other_secret, "master/m2"), *a1 = client_named("node/a1");
	EQ_STR(meet(m1, a1).server, "master/m1");
	struct met m = meet(m2, a1);
	EQ_STR(m.server, "master/m2");
	EQ_STR(m.client, "node/a1");
	end(m1, m2, a1);
}

TEST(tls_resume, a_server_without_tickets_is_met_as_ever)
{
	struct tls_ctx *m1 = server_with(NULL, "master/m1"), *a1 = client_named("node/a1");
	TRUE(meet(m1, a1).server_key);
	TRUE(meet(m1, a1).server_key);
	end(m1, a1, NULL);
}

static int64_t heap_pages(void)
{
	AUTO_FREE char *text = NULL;
	int64_t pages = 0;
	EQ_INT(file_read("/proc/self/statm", &text, &e), 0);
	struct str rest = str_of(text);
	for (int column = 0; column < 6; column++)                         /* the sixth is "data" */
		TRUE(str_i64(str_cut(&rest, ' '), &pages));
	return pages;
}

TEST(tls_resume, ended_connections_leave_no_memory_behind)
{
	struct tls_ctx *m1 = server_with(secret, "master/m1"), *a1 = client_named("node/a1");
	int64_t before = 0;
	for (int i = 0; i < 600; i++) {
		(void)meet(m1, a1);
		if (i == 100)
			before = heap_pages();
	}
	int64_t grown = heap_pages() - before;
#ifndef __GLIBC__                        /* the sanitizers keep freed memory, and find leaks themselves */
	if (grown > 16)
		FAIL("500 connections left %lld pages", (long long)grown);
#endif
	(void)grown;
	end(m1, a1, NULL);
}

/* ---- a client that lies ---- */

static int liar_send(void *arg, const unsigned char *data, size_t len)
{
	ssize_t n = write(*(int *)arg, data, len);
	return n < 0 ? MBEDTLS_ERR_SSL_WANT_WRITE : (int)n;
}

static int liar_recv(void *arg, unsigned char *data, size_t len)
{
	ssize_t n = read(*(int *)arg, data, len);
	return n < 0 && errno == EAGAIN ? MBEDTLS_ERR_SSL_WANT_READ : (int)n;
}

/* With the certificate, or without. A ticket that comes is left in *session, which is offered if it holds one. Says how the server ended. */
static enum tls_io lie(struct tls_ctx *server, char *cert, char *key, mbedtls_ssl_session *session, bool *out_has_name)
{
	int fd[2], rc = MBEDTLS_ERR_SSL_WANT_READ;
	char name[64];
	mbedtls_ssl_config conf;
	mbedtls_ssl_context ssl;
	mbedtls_x509_crt crt;
	mbedtls_pk_context pk;
	mbedtls_x509_crt_init(&crt);
	mbedtls_pk_init(&pk);
	mbedtls_ssl_init(&ssl);
	mbedtls_ssl_config_init(&conf);
	EQ_INT(mbedtls_ssl_config_defaults(&conf, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT), 0);
	library_configure(&conf, true);
	mbedtls_ssl_conf_authmode(&conf, MBEDTLS_SSL_VERIFY_NONE);
	mbedtls_ssl_conf_min_tls_version(&conf, MBEDTLS_SSL_VERSION_TLS1_3);
	if (cert) {
		EQ_INT(mbedtls_x509_crt_parse(&crt, (uint8_t *)cert, strlen(cert) + 1), 0);
		EQ_INT(key_parse(&pk, key), 0);
		EQ_INT(mbedtls_ssl_conf_own_cert(&conf, &crt, &pk), 0);
	}
	EQ_INT(mbedtls_ssl_setup(&ssl, &conf), 0);
	EQ_INT(mbedtls_ssl_set_hostname(&ssl, NULL), 0);
	if (!cert)
		EQ_INT(mbedtls_ssl_set_session(&ssl, session), 0);
	EQ_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd), 0);
	mbedtls_ssl_set_bio(&ssl, &fd[1], liar_send, liar_recv, NULL);

	struct tls_conn *s = tls_conn_new(server, fd[0], NULL, &e);
	enum tls_io io = TLS_WANT_READ;
	while (io == TLS_WANT_READ) {
		if (rc == MBEDTLS_ERR_SSL_WANT_READ)
			rc = mbedtls_ssl_handshake(&ssl);
		io = tls_handshake(s, &e);
	}
	uint8_t byte;
	for (int i = 0; cert && i < 3; i++)
		if (mbedtls_ssl_read(&ssl, &byte, 1) == MBEDTLS_ERR_SSL_RECEIVED_NEW_SESSION_TICKET)
			EQ_INT(mbedtls_ssl_get_session(&ssl, session), 0);
	*out_has_name = io == TLS_OK && tls_peer_name(s, name, sizeof name);
	tls_conn_free(s);
	mbedtls_ssl_free(&ssl);
	mbedtls_ssl_config_free(&conf);
	mbedtls_x509_crt_free(&crt);
	mbedtls_pk_free(&pk);
	(void)close(fd[0]);
	(void)close(fd[1]);
	return io;
}

/* Tickets travel in clear in a client's hello: whoever has seen one knows everything of it but its secret. */
TEST(tls_resume, a_stolen_ticket_lends_nobody_its_name)
{
	char *cert = NULL, *key = NULL;
	struct tls_ctx *m1 = server_with(secret, "master/m1");
	mbedtls_ssl_session session;
	bool named;
	mbedtls_ssl_session_init(&session);
	make_cert("node/a1", &cert, &key);
	EQ_INT(lie(m1, cert, key, &session, &named), TLS_OK);
	TRUE(named);
	EQ_INT(lie(m1, NULL, NULL, &session, &named), TLS_OK);             /* it is good as it is */
	TRUE(named);

	session.MBEDTLS_PRIVATE(resumption_key)[0] ^= 1;
	EQ_INT(lie(m1, NULL, NULL, &session, &named), TLS_FAILED);
	session.MBEDTLS_PRIVATE(ticket_age_add) ^= 1u << 31;               /* an impossible age: the handshake goes on without the ticket */
	EQ_INT(lie(m1, NULL, NULL, &session, &named), TLS_OK);
	FALSE(named);
	mbedtls_ssl_session_free(&session);
	free(cert);
	free(key);
	end(m1, NULL, NULL);
}

static int on_certificate(void *shown, mbedtls_x509_crt *crt UNUSED, int depth UNUSED, uint32_t *flags UNUSED)
{
	*(bool *)shown = true;
	return 0;
}

/* Offers *session if it has a ticket, and replaces it. Returns whether the server resumed it, and so showed no certificate. */
static bool resumes(struct tls_ctx *server, mbedtls_ssl_protocol_version version, mbedtls_ssl_session *session)
{
	int fd[2], rc = MBEDTLS_ERR_SSL_WANT_READ;
	bool shown = false;
	uint8_t byte;
	mbedtls_ssl_config conf;
	mbedtls_ssl_context ssl;
	mbedtls_ssl_init(&ssl);
	mbedtls_ssl_config_init(&conf);
	EQ_INT(mbedtls_ssl_config_defaults(&conf, MBEDTLS_SSL_IS_CLIENT, MBEDTLS_SSL_TRANSPORT_STREAM, MBEDTLS_SSL_PRESET_DEFAULT), 0);
	library_configure(&conf, true);
	mbedtls_ssl_conf_authmode(&conf, MBEDTLS_SSL_VERIFY_OPTIONAL);
	mbedtls_ssl_conf_verify(&conf, on_certificate, &shown);
	mbedtls_ssl_conf_min_tls_version(&conf, version);
	mbedtls_ssl_conf_max_tls_version(&conf, version);
	EQ_INT(mbedtls_ssl_setup(&ssl, &conf), 0);
	EQ_INT(mbedtls_ssl_set_hostname(&ssl, NULL), 0);
	if (session->MBEDTLS_PRIVATE(ticket))
		EQ_INT(mbedtls_ssl_set_session(&ssl, session), 0);
	EQ_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd), 0);
	mbedtls_ssl_set_bio(&ssl, &fd[1], liar_send, liar_recv, NULL);

	struct tls_conn *s = tls_conn_new(server, fd[0], NULL, &e);
	enum tls_io io = TLS_WANT_READ;
	while (rc == MBEDTLS_ERR_SSL_WANT_READ || (rc == 0 && io == TLS_WANT_READ)) {
		rc = mbedtls_ssl_handshake(&ssl);
		io = io == TLS_OK ? io : tls_handshake(s, &e);
		TRUE(io != TLS_FAILED);
	}
	EQ_INT(rc, 0);
	for (int i = 0; i < 3; i++)
		(void)mbedtls_ssl_read(&ssl, &byte, 1);                    /* takes the ticket of TLS 1.3 */
	mbedtls_ssl_session_free(session);
	EQ_INT(mbedtls_ssl_get_session(&ssl, session), 0);
	tls_conn_free(s);
	mbedtls_ssl_free(&ssl);
	mbedtls_ssl_config_free(&conf);
	(void)close(fd[0]);
	(void)close(fd[1]);
	return !shown;
}

/* CVE-2026-93831. An edge that no master has reached seals the tickets of both versions with one secret. */
TEST(tls_resume, a_ticket_of_tls_13_resumes_no_session_of_tls_12)
{
	AUTO_FREE char *cert = NULL;
	AUTO_FREE char *key = NULL;
	struct tls_ctx *edge;
	mbedtls_ssl_session old, stolen;
	mbedtls_ssl_session_init(&old);
	mbedtls_ssl_session_init(&stolen);
	EQ_INT(pki_ca_new("test CA", &ca_pem, &ca_key, &e), 0);
	make_cert("edge", &cert, &key);
	EQ_INT(tls_ctx_new(&(struct tls_config){ .server = true, .cert_pem = cert, .key_pem = key }, &edge, &e), 0);
	tls_ctx_resume_anyone(edge, secret, secret);
	FALSE(resumes(edge, MBEDTLS_SSL_VERSION_TLS1_2, &old));
	TRUE(resumes(edge, MBEDTLS_SSL_VERSION_TLS1_2, &old));
	FALSE(resumes(edge, MBEDTLS_SSL_VERSION_TLS1_3, &stolen));
	TRUE(resumes(edge, MBEDTLS_SSL_VERSION_TLS1_3, &stolen));

	free(old.MBEDTLS_PRIVATE(ticket));
	old.MBEDTLS_PRIVATE(ticket) = MOVE(stolen.MBEDTLS_PRIVATE(ticket));
	old.MBEDTLS_PRIVATE(ticket_len) = stolen.MBEDTLS_PRIVATE(ticket_len);
	memset(old.MBEDTLS_PRIVATE(master), 0, sizeof old.MBEDTLS_PRIVATE(master));
	FALSE(resumes(edge, MBEDTLS_SSL_VERSION_TLS1_2, &old));
	mbedtls_ssl_session_free(&old);
	mbedtls_ssl_session_free(&stolen);
	end(edge, NULL, NULL);
}

/* ---- the seal ---- */

#define NOW (1800000000 * SEC)

static size_t sealed(uint8_t out[256], int64_t until_us)
{
	struct ticket t = { .until_us = until_us, .key_sha256 = "key", .name = STR("node/a1"), .session = STR("session") };
	return ticket_seal(secret, NOW, &t, out, 256);
}

static bool opens(const uint8_t *s, const uint8_t *data, size_t len, int64_t at_us)
{
	struct ticket t;
	uint8_t copy[256];
	memcpy(copy, data, len);
	return ticket_open(s, at_us, copy, len, &t);
}

TEST(tls_ticket, says_what_was_sealed)
{
	uint8_t data[256];
	struct ticket t;
	size_t len = sealed(data, NOW + DAY);
	TRUE(ticket_open(secret, NOW, data, len, &t));
	EQ_STR(t.name, "node/a1");
	EQ_STR(t.session, "session");
	EQ_INT(t.until_us, NOW + DAY);
	EQ_STR((const char *)t.key_sha256, "key");
}

TEST(tls_ticket, no_byte_of_it_can_be_changed_and_none_left_out)
{
	uint8_t data[256];
	size_t len = sealed(data, NOW + DAY);
	for (size_t i = 0; i < len; i++) {
		data[i] ^= 0x10;
		FALSE(opens(secret, data, len, NOW));
		data[i] ^= 0x10;
		FALSE(opens(secret, data, i, NOW));
	}
	TRUE(opens(secret, data, len, NOW));
	FALSE(opens(other_secret, data, len, NOW));
}

TEST(tls_ticket, it_ends_with_its_time_and_with_the_key_of_its_day)
{
	uint8_t data[256];
	size_t len = sealed(data, NOW + DAY);
	TRUE(opens(secret, data, len, NOW + DAY - 1));
	FALSE(opens(secret, data, len, NOW + DAY));
	len = sealed(data, NOW + 100 * DAY);
	TRUE(opens(secret, data, len, NOW + 7 * DAY));
	FALSE(opens(secret, data, len, NOW + 8 * DAY));
	FALSE(opens(secret, data, len, NOW - 2 * DAY));
}

TEST(tls_ticket, what_does_not_fit_is_not_written)
{
	uint8_t data[256];
	struct ticket t = { .until_us = NOW + DAY, .name = STR("node/a1"), .session = STR("session") };
	size_t len = sealed(data, NOW + DAY);
	EQ_INT(ticket_seal(secret, NOW, &t, data, len), len);
	EQ_INT(ticket_seal(secret, NOW, &t, data, len - 1), 0);
	EQ_INT(ticket_seal(secret, NOW, &t, data, 5), 0);
}
