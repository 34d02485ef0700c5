/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/chain.h"

#include <string.h>

#include <mbedtls/x509_crt.h>

int chain_check(const char *cert, const char *authority, struct err *e)
{
	mbedtls_x509_crt own, ca;
	uint32_t flags = 0;
	mbedtls_x509_crt_init(&own);
	mbedtls_x509_crt_init(&ca);
	int rc = mbedtls_x509_crt_parse(&own, (const uint8_t *)cert, strlen(cert) + 1);
	if (rc != 0)
		rc = err_set(e, E_INVALID, "the certificate cannot be read as PEM");
	else if (mbedtls_x509_crt_parse(&ca, (const uint8_t *)authority, strlen(authority) + 1) != 0)
		rc = err_set(e, E_CORRUPT, "the authority's certificate cannot be read");
	else if (mbedtls_x509_crt_verify(&own, &ca, NULL, NULL, &flags, NULL, NULL) != 0)
		rc = err_set(e, E_INVALID, "the certificate was not signed by this cluster's authority, or has expired");
	mbedtls_x509_crt_free(&own);
	mbedtls_x509_crt_free(&ca);
	return rc;
}

void chain_keep_first(char *pem)
{
	static const char last_line[] = "-----END CERTIFICATE-----";
	char *end = pem ? strstr(pem, last_line) : NULL;
	if (end && end[strlen(last_line)] != '\0')
		memcpy(end + strlen(last_line), "\n", sizeof("\n"));
}
