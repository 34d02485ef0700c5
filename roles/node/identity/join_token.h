/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Join tokens, one per line of a token file:
 *
 *   dcos1.<SHA-256 of the CA certificate, hex>.<secret>     admits any number of nodes
 *   dcost1.<SHA-256 of the CA certificate, hex>.<secret>    the same, but expires
 *   dcosm1.<SHA-256 of the CA certificate, hex>.<secret>    admits one master; expires
 *
 * The digest lets a new machine verify the master before it has any certificate.
 */
#pragma once

#include "net/base/err.h"
#include "net/base/str.h"

enum join_kind { JOIN_NODE, JOIN_MASTER, JOIN_NODE_TIMED };     /* reading JOIN_NODE finds both */

#define JOIN_SECRET_BYTES 24

struct join_token {
	enum join_kind kind;
	char text[160];              /* the complete token */
	uint8_t ca_sha256[32];
	char digest[65];             /* SHA-256 of the secret, hex; identifies a master token */
};

/*
 * Parse the first token of that kind in `lines`. E_NOTFOUND if there is none, E_MALFORMED if it is
 * damaged.
 */
int join_token_read(struct str lines, enum join_kind kind, struct join_token *out, struct err *e);
/* Generate a token for the CA with that digest. */
void join_token_make(enum join_kind kind, const uint8_t ca_sha256[32], struct join_token *out);
