/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/chain.h"

#include <string.h>

#include <mbedtls/x509_crt.h>

#include "net/tls/tls_int.h"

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

static bool is_same_name(const mbedtls_x509_buf *a, const mbedtls_x509_buf *b)
{
	return a->len == b->len && memcmp(a->p, b->p, a->len) == 0;
}

static const mbedtls_x509_crt *find_issuer(const mbedtls_x509_crt *list, const mbedtls_x509_crt *of)
{
	while (list && (list == of || !is_same_name(&list->subject_raw, &of->issuer_raw)))
		list = list->next;
	return list;
}

bool chain_is_trusted_in_any_order(const mbedtls_x509_crt *leaf, mbedtls_x509_crt *roots,
				   const char *host)
{
	mbedtls_x509_crt sorted;
	uint32_t flags = 0;
	int rc = 0, length = 0;
	mbedtls_x509_crt_init(&sorted);
	for (const mbedtls_x509_crt *crt = leaf; rc == 0 && crt && length++ <= MBEDTLS_X509_MAX_INTERMEDIATE_CA;
	     crt = find_issuer(leaf->next, crt))
		rc = mbedtls_x509_crt_parse_der_nocopy(&sorted, crt->raw.p, crt->raw.len);
	if (rc == 0)
		rc = mbedtls_x509_crt_verify(&sorted, roots, NULL, host, &flags, NULL, NULL);
	mbedtls_x509_crt_free(&sorted);
	return rc == 0;
}

void chain_keep_first(char *pem)
{
	static const char last_line[] = "-----END CERTIFICATE-----";
	char *end = pem ? strstr(pem, last_line) : NULL;
	if (end && end[strlen(last_line)] != '\0')
		memcpy(end + strlen(last_line), "\n", sizeof("\n"));
}
