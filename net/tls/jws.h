/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Signs ACME requests with ES256 (RFC 7515, flattened JSON), using an account key derived from a
 * secret.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

struct jws_key;
/* The same secret gives the same key. E_IO. */
int jws_key_derive(const uint8_t secret[32], struct jws_key **out, struct err *e);
void jws_key_free(struct jws_key *k);                /* NULL ok */
/* Append the public key as a JSON Web Key, with members in the order of RFC 7638. */
void jws_key_public(const struct jws_key *k, struct buf *out);
/* Append the base64url of the SHA-256 of that JSON Web Key. */
void jws_key_thumbprint(const struct jws_key *k, struct buf *out);
/*
 * Append {"protected", "payload", "signature"}. `head` is the protected header's JSON; payload may
 * be empty.
 */
int jws_sign(struct jws_key *k, struct str head, struct str payload, struct buf *out, struct err *e);
/* The same with HS256 and a shared key. */
void jws_mac(struct str key, struct str head, struct str payload, struct buf *out);
