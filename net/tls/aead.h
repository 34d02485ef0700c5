/* SPDX-License-Identifier: Apache-2.0 */
/* AES-256-GCM with the tag apart from the text, as sealed values and tickets store it. */
#pragma once

#include "net/base/str.h"

#define AEAD_KEY_BYTES   32
#define AEAD_NONCE_BYTES 12
#define AEAD_TAG_BYTES   16

struct aead {
	const uint8_t *key, *nonce;
	struct str bound; /* associated data: authenticated, but not encrypted */
};

/* Both write in.len bytes to `out`, which must not overlap `in`. */
bool aead_encrypt(const struct aead *a, struct str in, uint8_t *out,
		  uint8_t out_tag[AEAD_TAG_BYTES]);
/* If the tag does not fit, returns false and leaves zeros in `out`. */
bool aead_decrypt(const struct aead *a, struct str in, const uint8_t tag[AEAD_TAG_BYTES],
		  uint8_t *out);
