/* SPDX-License-Identifier: Apache-2.0 */
/* Options of Mbed TLS that differ from its defaults. The library and all users of its headers include this. */

/*
 * The ticket age check protects against replayed early data, which we do not accept. Servers
 * compare their own clocks instead, and a ticket contains its own expiry (net/tls/ticket.h).
 */
#define MBEDTLS_SSL_TLS1_3_TICKET_AGE_TOLERANCE (7 * 24 * 3600 * 1000)

/* Workers make keys while the loop shakes hands, and PSA has one key store for the process. */
#define MBEDTLS_THREADING_C
#define MBEDTLS_THREADING_PTHREAD
/* All randomness comes from the kernel (net/tls/library.c), so a forked process repeats none. */
#define MBEDTLS_PSA_CRYPTO_EXTERNAL_RNG
/* PSA need not copy each buffer: none is shared with a stranger, and no input overlaps its output. */
#define MBEDTLS_PSA_ASSUME_EXCLUSIVE_BUFFERS
/* Keys are never stored by the library. */
#undef MBEDTLS_PSA_CRYPTO_STORAGE_C
#undef MBEDTLS_PSA_ITS_FILE_C
/* PBKDF2 through PSA. Version 3.6 has no single option for it; version 4 has it by default. */
#define PSA_WANT_ALG_PBKDF2_HMAC 1
#define MBEDTLS_PSA_BUILTIN_ALG_PBKDF2_HMAC 1
#define PSA_HAVE_SOFT_PBKDF2 1
/* Lets tests make the library's allocations fail. */
#define MBEDTLS_PLATFORM_MEMORY
/* Unused, and part of CVE-2026-93833. */
#undef MBEDTLS_NIST_KW_C

/* Left out for size: DTLS, TLS 1.2 with pre-shared keys, and curves that no default profile accepts. */
#undef MBEDTLS_SSL_PROTO_DTLS
#undef MBEDTLS_SSL_DTLS_ANTI_REPLAY
#undef MBEDTLS_SSL_DTLS_HELLO_VERIFY
#undef MBEDTLS_SSL_DTLS_CLIENT_PORT_REUSE
#undef MBEDTLS_SSL_DTLS_CONNECTION_ID
#undef MBEDTLS_SSL_DTLS_CONNECTION_ID_COMPAT
#undef MBEDTLS_KEY_EXCHANGE_PSK_ENABLED
#undef MBEDTLS_KEY_EXCHANGE_DHE_PSK_ENABLED
#undef MBEDTLS_KEY_EXCHANGE_ECDHE_PSK_ENABLED
#undef MBEDTLS_KEY_EXCHANGE_RSA_PSK_ENABLED
#undef MBEDTLS_ECP_DP_SECP192R1_ENABLED
#undef MBEDTLS_ECP_DP_SECP192K1_ENABLED
#undef MBEDTLS_ECP_DP_SECP224R1_ENABLED
#undef MBEDTLS_ECP_DP_SECP224K1_ENABLED
