/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/jwt_key.h"

#include <mbedtls/asn1write.h>
#include <mbedtls/pem.h>

#include "net/base/base64.h"
#include "net/tls/decimal.h"
#include "net/tls/keys.h"
#include "net/tls/tls.h"

#define BITS_MAX 8192
#define PEM_BYTES ((size_t)(16 * KIB))
#define PUBLIC_BYTES (BITS_MAX / 4 + 64) /* of a public key in DER */
#define SEQUENCE (MBEDTLS_ASN1_CONSTRUCTED | MBEDTLS_ASN1_SEQUENCE)

struct jwt_key {
	mbedtls_pk_context pk;
};

static int failed(struct err *e, int code, int rc, const char *what) { return err_set(e, code, "%s: error -0x%04x of the TLS library", what, (unsigned)-rc); }

/* ---- keys ---- */

void jwt_key_free(struct jwt_key *k)
{
	if (!k)
		return;
	mbedtls_pk_free(&k->pk);
	free(k);
}

static struct jwt_key *key_empty(void)
{
	struct jwt_key *k = xcalloc(1, sizeof(*k));
	mbedtls_pk_init(&k->pk);
	return k;
}

static int key_check(struct jwt_key *k, int rc, const char *kind, struct jwt_key **out, struct err *e)
{
	if (rc != 0)
		rc = err_set(e, E_INVALID, "the key must be a %s RSA key in PEM, without a passphrase", kind);
	else if (key_public_type(&k->pk) != PSA_KEY_TYPE_RSA_PUBLIC_KEY || mbedtls_pk_get_bitlen(&k->pk) < JWT_KEY_BITS ||
		 mbedtls_pk_get_bitlen(&k->pk) > BITS_MAX)
		rc = err_set(e, E_INVALID, "the key must be an RSA key of %d to %d bits", JWT_KEY_BITS, BITS_MAX);
	if (rc != 0)
		jwt_key_free(k);
	else
		*out = k;
	return rc;
}

int jwt_key_read_private(const char *pem, struct jwt_key **out, struct err *e)
{
	struct jwt_key *k = key_empty();
	int rc = key_parse(&k->pk, pem);
	return key_check(k, rc, "private", out, e);
}

int jwt_key_read_public(const char *pem, struct jwt_key **out, struct err *e)
{
	struct jwt_key *k = key_empty();
	int rc = mbedtls_pk_parse_public_key(&k->pk, (const uint8_t *)pem, strlen(pem) + 1);
	return key_check(k, rc, "public", out, e);
}

/* Writes an unsigned INTEGER before *at, as Mbed TLS writes all DER. The caller has room for it. */
static void prepend_number(uint8_t **at, const uint8_t *start, const uint8_t *number, size_t len)
{
	const uint8_t *end = *at;
	for (; len > 0 && *number == 0; len--)
		number++;
	*at = memcpy(*at - len, number, len);
	if (len == 0 || *number >= 0x80)
		*--*at = 0;
	(void)mbedtls_asn1_write_len(at, start, (size_t)(end - *at));
	(void)mbedtls_asn1_write_tag(at, start, MBEDTLS_ASN1_INTEGER);
}

int jwt_key_of_numbers(struct str n, struct str exponent, struct jwt_key **out, struct err *e)
{
	uint8_t modulus[BITS_MAX / 8 + 3], power[16];
	size_t modulus_len, power_len;
	if (n.len > (BITS_MAX + 5) / 6 || exponent.len > 12 || !base64_read(n, modulus, &modulus_len) || !base64_read(exponent, power, &power_len))
		return err_set(e, E_INVALID,
			       "the numbers of an RSA key must be base64url text of at most %d "
			       "bits",
			       BITS_MAX);
	uint8_t der[sizeof(modulus) + sizeof(power) + 32], *end = der + sizeof(der), *at = end;
	prepend_number(&at, der, power, power_len);      /* RSAPublicKey of RFC 8017, A.1.1 */
	prepend_number(&at, der, modulus, modulus_len);
	(void)mbedtls_asn1_write_len(&at, der, (size_t)(end - at));
	(void)mbedtls_asn1_write_tag(&at, der, SEQUENCE);
	struct jwt_key *k = key_empty();
	int rc = mbedtls_pk_parse_public_key(&k->pk, at, (size_t)(end - at));
	return key_check(k, rc, "public", out, e);
}

static void put_length(uint8_t *at, size_t len)
{
	at[0] = (uint8_t)(len >> 8);
	at[1] = (uint8_t)len;
}

/* Mbed TLS writes only PKCS #1, at the end of a buffer. PKCS #8 is that after a header. */
int jwt_key_write_private(const struct jwt_key *k, char **out_pem, struct err *e)
{
	static const uint8_t header[] = {
		0x30, 0x82, 0, 0,                /* SEQUENCE and its length */
		0x02, 0x01, 0x00,                /* version 0 */
		0x30, 0x0d, 0x06, 0x09, 0x2a, 0x86, 0x48, 0x86, 0xf7, 0x0d, 0x01, 0x01, 0x01,
		0x05, 0x00,                      /* rsaEncryption, without parameters */
		0x04, 0x82, 0, 0,                /* OCTET STRING and its length */
	};
	uint8_t der[BITS_MAX];                   /* a key takes less than a byte for each bit */
	int rc = mbedtls_pk_write_key_der(&k->pk, der + sizeof(header), sizeof(der) - sizeof(header));
	AUTO_FREE char *pem = xcalloc(1, PEM_BYTES);
	if (rc > 0) {
		size_t len = sizeof(header) + (size_t)rc, written;
		uint8_t *start = memcpy(der + sizeof(der) - len, header, sizeof(header));
		put_length(start + 2, len - 4);
		put_length(start + sizeof(header) - 2, (size_t)rc);
		rc = mbedtls_pem_write_buffer("-----BEGIN PRIVATE KEY-----\n",
					      "-----END PRIVATE KEY-----\n", start, len,
					      (uint8_t *)pem, PEM_BYTES, &written);
	}
	explicit_bzero(der, sizeof(der));
	if (rc != 0)
		return failed(e, E_IO, rc, "write an RSA key");
	*out_pem = MOVE(pem);
	return 0;
}

int jwt_key_new(char **out_private_pem, char **out_public_pem, struct err *e)
{
	return jwt_key_new_sized(JWT_KEY_BITS, out_private_pem, out_public_pem, e);
}

int jwt_key_new_sized(unsigned bits, char **out_private_pem, char **out_public_pem, struct err *e)
{
	AUTO_FREE char *public = xcalloc(1, PEM_BYTES);
	struct jwt_key *k = key_empty();
	int rc = key_generate(&k->pk, KEY_RSA, (size_t)(bits + 7) / 8 * 8, e);       /* PSA takes only whole bytes */
	if (rc == 0) {
		rc = mbedtls_pk_write_pubkey_pem(&k->pk, (uint8_t *)public, PEM_BYTES);
		rc = rc == 0 ? jwt_key_write_private(k, out_private_pem, e) : failed(e, E_IO, rc, "write an RSA key");
	}
	jwt_key_free(k);
	if (rc == 0)
		*out_public_pem = MOVE(public);
	return rc;
}

/* The numbers of a public key: big-endian, without leading zeros. They point into `der`. */
struct rsa_numbers {
	uint8_t der[PUBLIC_BYTES];
	struct str modulus, exponent;
};

static bool take_number(uint8_t **at, const uint8_t *end, struct str *out)
{
	size_t len;
	if (mbedtls_asn1_get_tag(at, end, &len, MBEDTLS_ASN1_INTEGER) != 0)
		return false;
	*out = str_n((const char *)*at, len);
	*at += len;
	if (len > 0 && out->p[0] == 0)           /* the sign */
		*out = str_from(*out, 1);
	return true;
}

/* Reads them from the key's SubjectPublicKeyInfo (RFC 5280, 4.1). */
static int read_numbers(const struct jwt_key *k, struct rsa_numbers *out, struct err *e)
{
	mbedtls_asn1_buf algorithm;
	size_t len;
	int written = mbedtls_pk_write_pubkey_der(&k->pk, out->der, sizeof(out->der));
	uint8_t *end = out->der + sizeof(out->der), *at = end - MAX(written, 0);
	bool found = mbedtls_asn1_get_tag(&at, end, &len, SEQUENCE) == 0 && mbedtls_asn1_get_alg_null(&at, end, &algorithm) == 0 &&
		     mbedtls_asn1_get_bitstring_null(&at, end, &len) == 0 && mbedtls_asn1_get_tag(&at, end, &len, SEQUENCE) == 0 &&
		     take_number(&at, end, &out->modulus) && take_number(&at, end, &out->exponent);
	return found ? 0 : failed(e, E_IO, MIN(written, 0), "read an RSA key's numbers");
}

int jwt_key_numbers(const struct jwt_key *k, struct buf *n, struct buf *exponent, struct err *e)
{
	struct rsa_numbers numbers;
	if (read_numbers(k, &numbers, e) != 0)
		return E_IO;
	base64url_write(n, numbers.modulus);
	base64url_write(exponent, numbers.exponent);
	return 0;
}

int jwt_key_id(const struct jwt_key *k, char out[65], struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct rsa_numbers numbers;
	uint8_t digest[32];
	if (read_numbers(k, &numbers, e) != 0)
		return E_IO;
	decimal_write(&text, numbers.exponent);
	decimal_write(&text, numbers.modulus);
	buf_puts(&text, "RSA");
	sha256(text.data, text.len, digest);
	hex_encode(digest, sizeof(digest), out);
	return 0;
}

/* ---- signatures ---- */

int jwt_key_sign(struct jwt_key *k, struct str text, struct buf *out, struct err *e)
{
	uint8_t digest[32], signature[BITS_MAX / 8];
	size_t len;
	sha256(text.p, text.len, digest);
	int rc = WITH_RANDOM(mbedtls_pk_sign, &k->pk, MBEDTLS_MD_SHA256, digest, sizeof(digest), signature, sizeof(signature), &len);
	if (rc != 0)
		return failed(e, E_IO, rc, "sign a token");
	buf_append(out, signature, len);
	return 0;
}

bool jwt_key_verify(const struct jwt_key *k, struct str text, struct str signature)
{
	uint8_t digest[32];
	sha256(text.p, text.len, digest);
	/* The cast is safe: verifying does not change the key. */
	return mbedtls_pk_verify((mbedtls_pk_context *)&k->pk, MBEDTLS_MD_SHA256, digest, sizeof(digest), (const uint8_t *)signature.p, signature.len) == 0;
}
