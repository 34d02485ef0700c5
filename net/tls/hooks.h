/* SPDX-License-Identifier: Apache-2.0 */
/* The functions that Mbed TLS calls once dist/patches/mbedtls is applied. */
#pragma once

#include <mbedtls/x509_crt.h>
#include <psa/crypto.h>
#include <stdbool.h>

#include "net/tls/sha256.h"

struct mbedtls_gcm_context;

/* Whether a verified chain obeys its authorities' name constraints. `host` may be NULL. */
bool tls_constraints_allow_chain(const mbedtls_x509_crt_verify_chain *chain, const char *host);

/* Continue mbedtls_gcm_update at the border of a block. Returns how many bytes it has done. */
size_t tls_gcm_update(struct mbedtls_gcm_context *c, const uint8_t *in, uint8_t *out, size_t len);

/* Both return PSA_ERROR_NOT_SUPPORTED for a key of another curve. */
psa_status_t tls_x25519_public(const psa_key_attributes_t *a, const uint8_t *key, size_t key_len,
			       uint8_t *out, size_t size, size_t *out_len);
psa_status_t tls_x25519_agree(const psa_key_attributes_t *a, const uint8_t *key, size_t key_len,
			      const uint8_t *peer, size_t peer_len, uint8_t *out, size_t size,
			      size_t *out_len);
