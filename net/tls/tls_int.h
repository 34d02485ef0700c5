/* SPDX-License-Identifier: Apache-2.0 */
/* Helpers around Mbed TLS that the files of this folder share. */
#pragma once

#include "net/tls/tls.h"

/* Set e to "WHAT: text of the Mbed TLS error rc". Returns code. */
int tls_err(struct err *e, int code, int rc, const char *what);
/*
 * Add the certificates of a PEM text. Unreadable ones are skipped and their number is logged; if
 * all are unreadable, returns an Mbed TLS error code.
 */
struct mbedtls_x509_crt;
int tls_certs_parse(struct mbedtls_x509_crt *into, const char *pem);
/*
 * The same for a chain that we present and never verify. It may have critical extensions that Mbed
 * TLS does not know, such as the one of tls-alpn-01.
 */
int tls_certs_parse_own(struct mbedtls_x509_crt *into, const char *pem);
/*
 * Whether the name constraints of `ca` allow the names of `crt`, and `host` unless it is NULL.
 * Verification calls this, and reports a violation as MBEDTLS_X509_BADCERT_OTHER.
 */
bool tls_constraints_allow(const struct mbedtls_x509_crt *ca, const struct mbedtls_x509_crt *crt, const char *host);
/* Whether the chain that begins at `leaf` is valid for `host`, once its issuers are put in order. */
bool chain_is_trusted_in_any_order(const struct mbedtls_x509_crt *leaf,
				   struct mbedtls_x509_crt *roots, const char *host);
