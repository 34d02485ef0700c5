/* SPDX-License-Identifier: Apache-2.0 */
/* Certificates and their issuers. */
#pragma once

#include "net/base/err.h"

/*
 * Check that `authority` signed `cert` (both PEM) and that it is valid now. E_INVALID: malformed,
 * expired or from another issuer.
 */
int chain_check(const char *cert, const char *authority, struct err *e);
/*
 * Certify the name and key of another authority with the root's key (pki.c). The caller frees the PEM.
 *
 * A root has the path length 0, so Mbed TLS and OpenSSL refuse every chain through the result:
 * it never makes a node. Java accepts them, because it applies no constraints of a trust anchor
 * (RFC 5280, 6.2).
 */
int pki_cross_sign(const char *root, const char *root_key, const char *authority, int days, char **out, struct err *e);
/* Cut a PEM text after its first certificate. NULL ok. */
void chain_keep_first(char *pem);
