/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mbed TLS keeps two record buffers of 16 KB for the whole life of a connection. Here a connection
 * has them only during a call into the library, or while a record is incomplete.
 */
#pragma once

#include <mbedtls/ssl.h>

#define RECORD_STUB_BYTES 64     /* the sequence number, the header and the IV */

/* What a connection keeps of the buffers that it has returned. */
struct record_stubs { unsigned char in[RECORD_STUB_BYTES], out[RECORD_STUB_BYTES]; };

/* Buffers for the next call of any connection in one thread. Owned; may be NULL. */
struct record_spares { unsigned char *in, *out; };

/* Call before each read, write or handshake step. */
void record_buffers_take(mbedtls_ssl_context *ssl, struct record_stubs *stubs, struct record_spares *spares);
/* Returns the buffers that hold nothing. */
void record_buffers_return(mbedtls_ssl_context *ssl, struct record_stubs *stubs, struct record_spares *spares);
/* Call before mbedtls_ssl_free. */
void record_stubs_detach(mbedtls_ssl_context *ssl, const struct record_stubs *stubs);
/*
 * Frees the 6 KB of a server's finished handshake, which Mbed TLS does only after TLS 1.2. A client
 * of TLS 1.3 needs them for its tickets.
 */
void record_handshake_free(mbedtls_ssl_context *ssl);
void record_spares_fini(struct record_spares *spares);
