/* SPDX-License-Identifier: Apache-2.0 */
/*
 * TLS 1.3 session tickets: the peer's identity, encrypted with a key that all servers with the same
 * secret derive. A ticket that fails authentication is not parsed.
 *
 * A node that reconnects with a ticket costs a master a tenth of a handshake.
 */
#pragma once

#include "net/base/str.h"

#define TICKET_SECRET_BYTES 32
#define TICKET_LIFE_US (7 * DAY)         /* the most that RFC 8446 allows */

struct ticket {
	int64_t until_us;              /* Unix time */
	uint8_t key_sha256[32];        /* of the public key in the peer's certificate */
	struct str name;               /* the certificate's common name */
	struct str session;            /* the TLS library's serialized session */
};
/* Returns the ticket's length, or 0 if it does not fit in `size`. */
size_t ticket_seal(const uint8_t secret[TICKET_SECRET_BYTES], int64_t unix_us, const struct ticket *t, uint8_t *out, size_t size);
/*
 * Decrypt in place; `out` points into `data`. Returns false for a foreign, expired or damaged
 * ticket.
 */
bool ticket_open(const uint8_t secret[TICKET_SECRET_BYTES], int64_t unix_us, uint8_t *data, size_t len, struct ticket *out);
