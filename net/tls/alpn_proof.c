/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/alpn_proof.h"

#include <time.h>

#include <mbedtls/asn1.h>
#include <mbedtls/pk.h>
#include <mbedtls/x509_crt.h>

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/alt_names.h"
#include "net/tls/keys.h"
#include "net/tls/tls_int.h"

#define PEM_BYTES 4096
#define LIFE_S 86400
#define TIME_FORMAT "%Y%m%d%H%M%S"

static const char acme_identifier[] = "\x2b\x06\x01\x05\x05\x07\x01\x1f";      /* 1.3.6.1.5.5.7.1.31 */

static int fill(mbedtls_x509write_cert *w, mbedtls_pk_context *key, const char *host, const uint8_t digest[32], struct alt_names *names)
{
	uint8_t serial[16], value[34] = { MBEDTLS_ASN1_OCTET_STRING, 32 };
	char from[16], to[16], subject[300];
	struct tm tm;
	time_t now = time(NULL), before = now - LIFE_S, after = now + LIFE_S;      /* allow for clock skew */
	memcpy(value + 2, digest, 32);
	rnd_bytes(serial, sizeof(serial));
	serial[0] = (uint8_t)((serial[0] & 0x7f) | 0x40);      /* positive */
	(void)strftime(from, sizeof(from), TIME_FORMAT, gmtime_r(&before, &tm));
	(void)strftime(to, sizeof(to), TIME_FORMAT, gmtime_r(&after, &tm));
	(void)snprintf(subject, sizeof(subject), "CN=%.64s", host);
	mbedtls_x509write_crt_set_version(w, MBEDTLS_X509_CRT_VERSION_3);
	mbedtls_x509write_crt_set_md_alg(w, MBEDTLS_MD_SHA256);
	mbedtls_x509write_crt_set_subject_key(w, key);
	mbedtls_x509write_crt_set_issuer_key(w, key);
	int rc = mbedtls_x509write_crt_set_serial_raw(w, serial, sizeof(serial));
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_validity(w, from, to);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_subject_name(w, subject);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_issuer_name(w, subject);
	if (rc == 0)
		rc = mbedtls_x509write_crt_set_subject_alternative_name(w, names->nodes);
	return rc == 0 ? mbedtls_x509write_crt_set_extension(w, acme_identifier, sizeof(acme_identifier) - 1, 1, value, sizeof(value)) : rc;
}

int alpn_proof_new(const char *host, const uint8_t digest[32], char **out_cert, char **out_key, struct err *e)
{
	AUTO_FREE char *name = xstrdup(host);
	AUTO_FREE char *pem = xcalloc(1, PEM_BYTES);
	AUTO_FREE char *key_pem = NULL;
	struct alt_names *names = xcalloc(1, sizeof(*names));
	mbedtls_pk_context key;
	mbedtls_x509write_cert w;
	mbedtls_pk_init(&key);
	mbedtls_x509write_crt_init(&w);
	int code = alt_names_read(names, name, e), rc = 0;
	if (code == 0)
		code = pki_key_new(&key_pem, e);
	if (code == 0)
		rc = key_parse(&key, key_pem);
	if (code == 0 && rc == 0)
		rc = fill(&w, &key, host, digest, names);
	if (code == 0 && rc == 0)
		rc = WITH_RANDOM(mbedtls_x509write_crt_pem, &w, (uint8_t *)pem, PEM_BYTES);
	if (rc != 0)
		code = tls_err(e, E_IO, rc, "create the tls-alpn-01 certificate");
	mbedtls_x509write_crt_free(&w);
	mbedtls_pk_free(&key);
	free(names);
	if (code != 0)
		return code;
	*out_cert = MOVE(pem);
	*out_key = MOVE(key_pem);
	return 0;
}
