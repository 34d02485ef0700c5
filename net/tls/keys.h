/* SPDX-License-Identifier: Apache-2.0 */
/* Makes and reads keys, for the files of this folder. Any thread may call these functions. */
#pragma once

#include <mbedtls/pk.h>

#include "net/base/err.h"
#include "net/tls/library.h"

#define KEY_ECDSA PSA_KEY_TYPE_ECC_KEY_PAIR(PSA_ECC_FAMILY_SECP_R1)
#define KEY_RSA   PSA_KEY_TYPE_RSA_KEY_PAIR

/* Fills the empty `key` with a new pair of type KEY_ECDSA or KEY_RSA. E_IO. */
int key_generate(mbedtls_pk_context *key, psa_key_type_t type, size_t bits, struct err *e);
/* Reads a private key that has no passphrase. Returns an error code of Mbed TLS. */
int key_parse(mbedtls_pk_context *key, const char *pem);
/* The type of the key's public part, or PSA_KEY_TYPE_NONE if it cannot verify signatures. */
psa_key_type_t key_public_type(const mbedtls_pk_context *key);
/* Puts a key into PSA's store for one algorithm. The caller calls psa_destroy_key. */
psa_status_t key_import(psa_key_type_t type, psa_algorithm_t algorithm, psa_key_usage_t usage,
			const uint8_t *bytes, size_t len, psa_key_id_t *out);
