/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What differs between Mbed TLS 3.6 and 4.1. This folder uses the interfaces that both have: PSA
 * for cryptography, and the pk, x509 and ssl modules. `make test-mbedtls4` checks that.
 */
#pragma once

#include <mbedtls/build_info.h>
#include <mbedtls/psa_util.h>
#include <mbedtls/ssl.h>
#include <psa/crypto.h>

#if MBEDTLS_VERSION_MAJOR == 3

/* Calls a function whose last two parameters are a source of randomness in version 3 only. */
#define WITH_RANDOM(function, ...) function(__VA_ARGS__, mbedtls_psa_get_random, NULL)

/* The signature of a parsed request, as the first arguments of mbedtls_pk_verify_ext. */
#define SIGNATURE_KIND(csr) (csr)->MBEDTLS_PRIVATE(sig_pk), (csr)->MBEDTLS_PRIVATE(sig_opts)

/* The result of verification for a session that was resumed with a ticket. */
#define VERIFIED_BY_TICKET 0

/* Sets what version 4 always does. */
static inline void library_configure(mbedtls_ssl_config *conf, int reports_tickets)
{
	mbedtls_ssl_conf_rng(conf, mbedtls_psa_get_random, NULL);
	mbedtls_ssl_conf_tls13_enable_signal_new_session_tickets(conf, reports_tickets);
}

#else

#define WITH_RANDOM(function, ...) function(__VA_ARGS__)
#define SIGNATURE_KIND(csr)        (csr)->MBEDTLS_PRIVATE(sig_pk)
#define VERIFIED_BY_TICKET         MBEDTLS_X509_BADCERT_SKIP_VERIFY

static inline void library_configure(mbedtls_ssl_config *conf, int reports_tickets)
{
	(void)conf, (void)reports_tickets;
}

#endif
