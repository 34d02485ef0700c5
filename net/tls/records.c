/* SPDX-License-Identifier: Apache-2.0 */
/*
 * See records.h. This reads and changes private fields of Mbed TLS 3.6: check it against
 * library/ssl_msg.c when the version changes. With any other version it does nothing.
 */
#define MBEDTLS_ALLOW_PRIVATE_ACCESS
#include "net/tls/records.h"

#include <mbedtls/version.h>

#include "net/base/base.h"

#if MBEDTLS_VERSION_MAJOR == 3 && MBEDTLS_VERSION_MINOR == 6

/* The library's own length is private. It adds a header, an IV, a MAC and padding: 333 bytes. */
#define BUFFER_BYTES ((size_t)MBEDTLS_SSL_IN_CONTENT_LEN + 1024)
static_assert(MBEDTLS_SSL_OUT_CONTENT_LEN <= BUFFER_BYTES - 1024, "one size for both directions");

/* Points the buffer and the positions in it at `to`, and returns the old buffer. */
static unsigned char *relocate(unsigned char **buffer, unsigned char **const positions[], size_t count, unsigned char *to)
{
	unsigned char *from = *buffer;
	memcpy(to, from, RECORD_STUB_BYTES);
	for (size_t i = 0; i < count; i++)
		*positions[i] = to + (*positions[i] - from);
	*buffer = to;
	return from;
}

static unsigned char *relocate_in(mbedtls_ssl_context *s, unsigned char *to)
{
	unsigned char **const positions[] = { &s->in_ctr, &s->in_hdr, &s->in_len, &s->in_iv, &s->in_msg };
	return relocate(&s->in_buf, positions, ARRAY_LEN(positions), to);
}

static unsigned char *relocate_out(mbedtls_ssl_context *s, unsigned char *to)
{
	unsigned char **const positions[] = { &s->out_ctr, &s->out_hdr, &s->out_len, &s->out_iv, &s->out_msg };
	return relocate(&s->out_buf, positions, ARRAY_LEN(positions), to);
}

static unsigned char *spare_take(unsigned char **spare) { return *spare ? MOVE(*spare) : xmalloc(BUFFER_BYTES); }

static void spare_give(unsigned char **spare, unsigned char *buffer)
{
	free(*spare);
	*spare = buffer;
}

void record_buffers_take(mbedtls_ssl_context *ssl, struct record_stubs *stubs, struct record_spares *spares)
{
	if (ssl->in_buf == stubs->in)
		(void)relocate_in(ssl, spare_take(&spares->in));
	if (ssl->out_buf == stubs->out)
		(void)relocate_out(ssl, spare_take(&spares->out));
}

static bool holds_input(const mbedtls_ssl_context *s)
{
	return s->in_left > 0 || s->in_hslen > 0 || mbedtls_ssl_check_pending(s) || s->in_msg - s->in_buf > RECORD_STUB_BYTES;
}

static bool holds_output(const mbedtls_ssl_context *s) { return s->out_left > 0 || s->out_msg - s->out_buf > RECORD_STUB_BYTES; }

void record_buffers_return(mbedtls_ssl_context *ssl, struct record_stubs *stubs, struct record_spares *spares)
{
	if (ssl->state != MBEDTLS_SSL_HANDSHAKE_OVER)
		return;
	if (!holds_input(ssl))
		spare_give(&spares->in, relocate_in(ssl, stubs->in));
	if (!holds_output(ssl))
		spare_give(&spares->out, relocate_out(ssl, stubs->out));
}

void record_stubs_detach(mbedtls_ssl_context *ssl, const struct record_stubs *stubs)
{
	if (ssl->in_buf == stubs->in)
		ssl->in_buf = NULL;
	if (ssl->out_buf == stubs->out)
		ssl->out_buf = NULL;
}

/* Their header is private. */
void mbedtls_ssl_handshake_free(mbedtls_ssl_context *ssl);
void mbedtls_ssl_transform_free(mbedtls_ssl_transform *transform);

void record_handshake_free(mbedtls_ssl_context *ssl)
{
	mbedtls_ssl_handshake_free(ssl);
	free(MOVE(ssl->handshake));
	/* mbedtls_ssl_free would skip this one, now that there is no handshake */
	mbedtls_ssl_transform_free(ssl->transform_negotiate);
	free(MOVE(ssl->transform_negotiate));
}

#else

void record_buffers_take(mbedtls_ssl_context *ssl UNUSED, struct record_stubs *stubs UNUSED, struct record_spares *spares UNUSED) {}
void record_buffers_return(mbedtls_ssl_context *ssl UNUSED, struct record_stubs *stubs UNUSED, struct record_spares *spares UNUSED) {}
void record_stubs_detach(mbedtls_ssl_context *ssl UNUSED, const struct record_stubs *stubs UNUSED) {}
void record_handshake_free(mbedtls_ssl_context *ssl UNUSED) {}

#endif

void record_spares_fini(struct record_spares *spares)
{
	free(MOVE(spares->in));
	free(MOVE(spares->out));
}
