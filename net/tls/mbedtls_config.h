/* SPDX-License-Identifier: Apache-2.0 */
/* Options of Mbed TLS that differ from its defaults. The library and all users of its headers include this. */

/*
 * The ticket age check protects against replayed early data, which we do not accept. Servers
 * compare their own clocks instead, and a ticket contains its own expiry (net/tls/ticket.h).
 */
#define MBEDTLS_SSL_TLS1_3_TICKET_AGE_TOLERANCE (7 * 24 * 3600 * 1000)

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
