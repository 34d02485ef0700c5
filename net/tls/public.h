/* SPDX-License-Identifier: Apache-2.0 */
/* What a TLS server needs to face the internet: many certificates, resumption, a choice of ciphers. */
#pragma once

#include "net/tls/tls.h"

/*
 * Like tls_ctx_add_cert for a text with chain and key. If `before` (may be NULL) has the same one,
 * they share it, which saves reading and checking it again.
 */
int tls_ctx_share_cert(struct tls_ctx *t, const struct tls_ctx *before, const char *pem,
		       struct err *e);
/* Whether t has a certificate for this name that is valid now. */
bool tls_ctx_covers(const struct tls_ctx *t, struct str name);
/* Whether a certificate for `pattern` serves `name`. The wildcard matches one label. */
bool tls_name_fits(struct str pattern, struct str name);

/*
 * Let clients without certificates resume sessions with any server that has the same secrets. Both
 * have 32 bytes, are borrowed, and may change. A ticket of TLS 1.2 opens its recorded sessions, so
 * that secret must be short-lived; TLS 1.3 always exchanges new keys.
 */
void tls_ctx_resume_anyone(struct tls_ctx *t, const uint8_t *secret13, const uint8_t *secret12);

/*
 * Servers accept only ciphers with forward secrecy and AEAD (RFC 9325, 4.2). This lets new
 * connections of the whole process use the library's other ciphers as well.
 */
void tls_admit_old_clients(bool admit);
