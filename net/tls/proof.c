/* SPDX-License-Identifier: Apache-2.0 */
/* Proofs use ECDSA with SHA-256, from Mbed TLS. */
#include "net/tls/proof.h"

#include <mbedtls/pk.h>
#include <mbedtls/x509_crt.h>

#include "net/base/base64.h"
#include "net/tls/keys.h"
#include "net/tls/tls_int.h"

#define PROOF_BYTES_MAX 8192

int proof_sign(const char *cert_pem, const char *key_pem, struct str text, struct buf *out, struct err *e)
{
	uint8_t digest[32], signature[MBEDTLS_PK_SIGNATURE_MAX_SIZE];
	size_t len = 0;
	mbedtls_x509_crt cert;
	mbedtls_pk_context key;
	mbedtls_x509_crt_init(&cert);
	mbedtls_pk_init(&key);
	sha256(text.p, text.len, digest);
	int rc = tls_certs_parse(&cert, cert_pem);
	if (rc == 0)
		rc = key_parse(&key, key_pem);
	if (rc == 0)
		rc = WITH_RANDOM(mbedtls_pk_sign, &key, MBEDTLS_MD_SHA256, digest, sizeof(digest), signature, sizeof(signature), &len);
	if (rc == 0) {
		base64url_write(out, str_n((const char *)cert.raw.p, cert.raw.len));
		(void)buf_putc(out, '.');
		base64url_write(out, str_n((const char *)signature, len));
	}
	mbedtls_pk_free(&key);
	mbedtls_x509_crt_free(&cert);
	return rc == 0 ? 0 : err_set(e, E_CORRUPT, "sign with this node's key: error -0x%04x of the TLS library", (unsigned)-rc);
}

/* The subject must consist of the common name only. */
static bool read_signer(const mbedtls_x509_crt *cert, struct proof_signer *out)
{
	const mbedtls_x509_name *n = &cert->subject;
	sha256(cert->pk_raw.p, cert->pk_raw.len, out->key_sha256);
	return !n->next && str_put(out->name, sizeof(out->name), str_n((const char *)n->val.p, n->val.len));
}

static bool is_signed(mbedtls_x509_crt *ca, mbedtls_x509_crt *cert, struct str signature, struct str text)
{
	uint8_t digest[32];
	uint32_t flags;
	sha256(text.p, text.len, digest);
	return mbedtls_x509_crt_verify(cert, ca, NULL, NULL, &flags, NULL, NULL) == 0 &&
	       mbedtls_pk_verify(&cert->pk, MBEDTLS_MD_SHA256, digest, sizeof(digest), (const uint8_t *)signature.p, signature.len) == 0;
}

int proof_check(const char *ca_pem, struct str proof, struct str text, struct proof_signer *out, struct err *e)
{
	uint8_t der[PROOF_BYTES_MAX], signature[PROOF_BYTES_MAX];
	size_t der_len, signature_len;
	struct str rest = proof, first = str_cut(&rest, '.');
	if (proof.len > PROOF_BYTES_MAX || !rest.p || !base64_read(first, der, &der_len) || !base64_read(rest, signature, &signature_len))
		return err_set(e, E_UNAUTHORIZED, "this is not a node's signature");
	mbedtls_x509_crt ca, cert;
	mbedtls_x509_crt_init(&ca);
	mbedtls_x509_crt_init(&cert);
	bool valid = tls_certs_parse(&ca, ca_pem) == 0 && mbedtls_x509_crt_parse_der(&cert, der, der_len) == 0 &&
		     is_signed(&ca, &cert, str_n((const char *)signature, signature_len), text) && read_signer(&cert, out);
	mbedtls_x509_crt_free(&cert);
	mbedtls_x509_crt_free(&ca);
	return valid ? 0 : err_set(e, E_UNAUTHORIZED, "the signature is not from a node of this cluster");
}
