/* SPDX-License-Identifier: Apache-2.0 */
/* Parses PEM certificates from configuration files. See certs.h and tls_int.h. */
#include "net/tls/certs.h"

#include <mbedtls/x509_crt.h>

#include "net/base/log.h"
#include "net/tls/tls_int.h"

int tls_certs_parse(mbedtls_x509_crt *into, const char *pem)
{
	int rc = mbedtls_x509_crt_parse(into, (const uint8_t *)pem, strlen(pem) + 1);
	if (rc > 0)
		LOG(WARN, "skipped unreadable certificates", "count=%d", rc);
	return MIN(rc, 0);
}

bool tls_cert_has_address(const char *pem)
{
	mbedtls_x509_crt crt;
	bool found = false;
	mbedtls_x509_crt_init(&crt);
	if (tls_certs_parse(&crt, pem) == 0)
		for (const mbedtls_x509_sequence *s = &crt.subject_alt_names; s && !found; s = s->next)
			found = (s->buf.tag & MBEDTLS_ASN1_TAG_VALUE_MASK) == MBEDTLS_X509_SAN_IP_ADDRESS;
	mbedtls_x509_crt_free(&crt);
	return found;
}
