/* SPDX-License-Identifier: Apache-2.0 */
/* The faults of Mbed TLS that dist/patches/mbedtls mends. */
#include <mbedtls/gcm.h>
#include <mbedtls/platform.h>
#include <sys/socket.h>

#include "net/tls/conn.h"
#include "tests/lib/test.h"

static struct err e;

/* What a client of TLS 1.2 and 1.3 makes of a ServerHello without extensions. */
static enum tls_io answer_hello(uint8_t minor_version, uint16_t suite)
{
	uint8_t hello[47] = { 22, 3, 3, 0, 42, 2, 0, 0, 38, 3, minor_version };
	struct tls_ctx *client;
	int fd[2];
	hello[44] = (uint8_t)(suite >> 8); /* after the random bytes and an empty session ID */
	hello[45] = (uint8_t)suite;
	EQ_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd), 0);
	EQ_INT(tls_ctx_new(&(struct tls_config){ .verify = TLS_VERIFY_NONE }, &client, &e), 0);
	struct tls_conn *c = tls_conn_new(client, fd[0], NULL, &e);
	EQ_INT(tls_handshake(c, &e), TLS_WANT_READ);
	EQ_INT(write(fd[1], hello, sizeof(hello)), sizeof(hello));
	enum tls_io io = tls_handshake(c, &e);
	tls_conn_free(c);
	tls_ctx_free(client);
	return io;
}

TEST(tls_patches, a_hello_in_the_form_of_tls_12_cannot_select_tls_13)
{
	EQ_INT(answer_hello(3, 0xc02b), TLS_WANT_READ); /* ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 */
	EQ_INT(answer_hello(4, 0x1301), TLS_FAILED);    /* TLS_AES_128_GCM_SHA256 */
	HAS(e.text, "protocol not within");
}

/* ---- An allocator that refuses one context of GCM, and knows the others. ---- */

static void *ciphers[32];
static size_t cipher_count, refused_cipher;

static void *calloc_or_refuse(size_t count, size_t size)
{
	if (count * size != sizeof(mbedtls_gcm_context))
		return calloc(count, size);
	size_t at = cipher_count++;
	TRUE(at < ARRAY_LEN(ciphers));
	ciphers[at] = at == refused_cipher ? NULL : calloc(count, size);
	return ciphers[at];
}

static void free_and_forget(void *p)
{
	for (size_t i = 0; i < cipher_count; i++)
		if (ciphers[i] == p)
			ciphers[i] = NULL;
	free(p);
}

static bool shake_hands(struct tls_ctx *server, struct tls_ctx *client)
{
	int fd[2];
	EQ_INT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd), 0);
	struct tls_conn *s = tls_conn_new(server, fd[0], NULL, &e);
	struct tls_conn *c = tls_conn_new(client, fd[1], NULL, &e);
	enum tls_io io = TLS_WANT_READ;
	while (io == TLS_WANT_READ)
		io = tls_handshake(c, &e) == TLS_FAILED ? TLS_FAILED : tls_handshake(s, &e);
	tls_conn_free(s);
	tls_conn_free(c);
	return io == TLS_OK;
}

TEST(tls_patches, a_handshake_without_memory_frees_its_ciphers)
{
	AUTO_FREE char *ca = NULL;
	AUTO_FREE char *request = NULL;
	AUTO_FREE char *cert = NULL;
	AUTO_FREE char *key = NULL;
	struct tls_ctx *server, *client;
	EQ_INT(pki_ca_new("authority", &ca, &key, &e), 0);
	EQ_INT(pki_csr_new(key, "server", &request, &e), 0);
	EQ_INT(pki_sign(ca, key, request, "server", NULL, 1, &cert, &e), 0);
	struct tls_config config = { .server = true, .cert_pem = cert, .key_pem = key };
	EQ_INT(tls_ctx_new(&config, &server, &e), 0);
	EQ_INT(tls_ctx_new(&(struct tls_config){ .tls13_only = true }, &client, &e), 0);
	EQ_INT(mbedtls_platform_set_calloc_free(calloc_or_refuse, free_and_forget), 0);
	refused_cipher = SIZE_MAX;
	TRUE(shake_hands(server, client));
	const size_t needed = cipher_count;
	TRUE(needed >= 8); /* each end has two directions, for the handshake and for data */
	for (refused_cipher = 0; refused_cipher < needed; refused_cipher++) {
		cipher_count = 0;
		FALSE(shake_hands(server, client));
		for (size_t i = 0; i < cipher_count; i++)
			TRUE(!ciphers[i]);
	}
	tls_ctx_free(server);
	tls_ctx_free(client);
}
