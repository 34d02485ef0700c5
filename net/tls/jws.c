/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ECDSA on P-256 with Mbed TLS. Its ASN.1 signatures are converted to raw R and S (RFC 7518,
 * section 3.4).
 */
#include "net/tls/jws.h"

#include <mbedtls/pk.h>

#include "net/base/base64.h"
#include "net/base/rnd.h"
#include "net/tls/tls.h"

#define NUMBER 32                        /* bytes of a coordinate and of each half of a signature */
#define POINT (2 * NUMBER)

struct jws_key {
	mbedtls_pk_context pk;
	uint8_t point[POINT];
};

static int random_bytes(void *arg UNUSED, unsigned char *out, size_t len)
{
	rnd_bytes(out, len);
	return 0;
}

/* Parse the scalar as an ECPrivateKey (RFC 5915); the library computes the public part. */
static int parse_number(mbedtls_pk_context *pk, const uint8_t number[NUMBER])
{
	static const uint8_t before[] = { 0x30, 0x31, 0x02, 0x01, 0x01, 0x04, 0x20 };
	static const uint8_t after[] = { 0xa0, 0x0a, 0x06, 0x08, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07 };       /* prime256v1 */
	uint8_t der[sizeof(before) + NUMBER + sizeof(after)];
	memcpy(der, before, sizeof(before));
	memcpy(der + sizeof(before), number, NUMBER);
	memcpy(der + sizeof(before) + NUMBER, after, sizeof(after));
	int rc = mbedtls_pk_parse_key(pk, der, sizeof(der), NULL, 0, random_bytes, NULL);
	explicit_bzero(der, sizeof(der));
	return rc;
}

int jws_key_derive(const uint8_t secret[32], struct jws_key **out, struct err *e)
{
	struct jws_key *k = xcalloc(1, sizeof(*k));
	uint8_t number[NUMBER], der[256];
	mbedtls_pk_init(&k->pk);
	hmac_sha256(str_n((const char *)secret, 32), STR("ES256"), number);
	int rc = parse_number(&k->pk, number);
	explicit_bzero(number, sizeof(number));
	/* The point is the end of the encoded public key. */
	int len = rc == 0 ? mbedtls_pk_write_pubkey_der(&k->pk, der, sizeof(der)) : rc;
	if (len < POINT) {
		jws_key_free(k);
		return err_set(e, E_IO, "derive an account key: error -0x%04x of the TLS library", (unsigned)-len);
	}
	memcpy(k->point, der + sizeof(der) - POINT, POINT);
	*out = k;
	return 0;
}

void jws_key_free(struct jws_key *k)
{
	if (!k)
		return;
	mbedtls_pk_free(&k->pk);
	free(k);
}

void jws_key_public(const struct jws_key *k, struct buf *out)
{
	(void)buf_puts(out, "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"");
	base64url_write(out, str_n((const char *)k->point, NUMBER));
	(void)buf_puts(out, "\",\"y\":\"");
	base64url_write(out, str_n((const char *)k->point + NUMBER, NUMBER));
	(void)buf_puts(out, "\"}");
}

void jws_key_thumbprint(const struct jws_key *k, struct buf *out)
{
	AUTO_BUF struct buf text = BUF_INIT;
	uint8_t digest[32];
	jws_key_public(k, &text);
	sha256(text.data, text.len, digest);
	base64url_write(out, str_n((const char *)digest, sizeof(digest)));
}

/* Read the INTEGER at *at into `out`, right-aligned and without its sign padding. */
static bool take_number(const uint8_t **at, const uint8_t *end, uint8_t out[NUMBER])
{
	const uint8_t *p = *at;
	if (end - p < 2 || p[0] != 0x02 || p[1] > end - p - 2)
		return false;
	size_t len = p[1];
	p += 2;
	*at = p + len;
	while (len > 0 && *p == 0) {
		p++;
		len--;
	}
	if (len > NUMBER)
		return false;
	memset(out, 0, NUMBER - len);
	memcpy(out + NUMBER - len, p, len);
	return true;
}

static void write_signed_text(struct buf *out, struct str head, struct str payload)
{
	base64url_write(out, head);
	(void)buf_putc(out, '.');
	base64url_write(out, payload);
}

static void write_flattened(struct buf *out, struct str text, const uint8_t *signature, size_t len)
{
	const struct str head = str_cut(&text, '.');
	(void)buf_printf(out, "{\"protected\":\"" STR_FMT "\",\"payload\":\"" STR_FMT "\",\"signature\":\"",
			 STR_ARG(head), STR_ARG(text));
	base64url_write(out, str_n((const char *)signature, len));
	(void)buf_puts(out, "\"}");
}

void jws_mac(struct str key, struct str head, struct str payload, struct buf *out)
{
	AUTO_BUF struct buf text = BUF_INIT;
	uint8_t mac[32];
	write_signed_text(&text, head, payload);
	hmac_sha256(key, buf_view(&text), mac);
	write_flattened(out, buf_view(&text), mac, sizeof(mac));
}

int jws_sign(struct jws_key *k, struct str head, struct str payload, struct buf *out, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	uint8_t digest[32], der[MBEDTLS_PK_SIGNATURE_MAX_SIZE], signature[POINT];
	size_t len = 0;
	write_signed_text(&text, head, payload);
	sha256(text.data, text.len, digest);
	int rc = mbedtls_pk_sign(&k->pk, MBEDTLS_MD_SHA256, digest, sizeof(digest), der, sizeof(der), &len, random_bytes, NULL);
	const uint8_t *at = der + 2;             /* SEQUENCE, shorter than 128 bytes */
	if (rc != 0 || len < 2 || !take_number(&at, der + len, signature) || !take_number(&at, der + len, signature + NUMBER))
		return err_set(e, E_IO, "sign a request: error -0x%04x of the TLS library", (unsigned)-rc);
	write_flattened(out, buf_view(&text), signature, sizeof(signature));
	return 0;
}
