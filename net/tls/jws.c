/* SPDX-License-Identifier: Apache-2.0 */
/* ECDSA on P-256. PSA's signatures are raw R and S, as RFC 7518, section 3.4 wants them. */
#include "net/tls/jws.h"

#include "net/base/base64.h"
#include "net/tls/keys.h"
#include "net/tls/tls.h"

#define NUMBER 32                        /* bytes of a coordinate and of each half of a signature */
#define ES256 PSA_ALG_DETERMINISTIC_ECDSA(PSA_ALG_SHA_256)

struct jws_key {
	psa_key_id_t id;
	struct { uint8_t form, x[NUMBER], y[NUMBER]; } point;    /* SEC 1, 2.3.3, uncompressed */
};

int jws_key_derive(const uint8_t secret[32], struct jws_key **out, struct err *e)
{
	struct jws_key *k = xcalloc(1, sizeof(*k));
	uint8_t number[NUMBER];
	size_t len;
	hmac_sha256(str_n((const char *)secret, 32), STR("ES256"), number);
	psa_status_t status = key_import(KEY_ECDSA, ES256, PSA_KEY_USAGE_SIGN_MESSAGE, number, sizeof(number), &k->id);
	explicit_bzero(number, sizeof(number));
	if (status == PSA_SUCCESS)
		status = psa_export_public_key(k->id, (uint8_t *)&k->point, sizeof(k->point), &len);
	if (status != PSA_SUCCESS) {
		jws_key_free(k);
		return err_set(e, E_IO, "derive an account key: error %d of the TLS library", status);
	}
	*out = k;
	return 0;
}

void jws_key_free(struct jws_key *k)
{
	if (!k)
		return;
	(void)psa_destroy_key(k->id);
	free(k);
}

void jws_key_public(const struct jws_key *k, struct buf *out)
{
	(void)buf_puts(out, "{\"crv\":\"P-256\",\"kty\":\"EC\",\"x\":\"");
	base64url_write(out, str_n((const char *)k->point.x, NUMBER));
	(void)buf_puts(out, "\",\"y\":\"");
	base64url_write(out, str_n((const char *)k->point.y, NUMBER));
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
	uint8_t signature[2 * NUMBER];
	size_t len;
	write_signed_text(&text, head, payload);
	psa_status_t status = psa_sign_message(k->id, ES256, text.data, text.len, signature, sizeof(signature), &len);
	if (status != PSA_SUCCESS)
		return err_set(e, E_IO, "sign a request: error %d of the TLS library", status);
	write_flattened(out, buf_view(&text), signature, sizeof(signature));
	return 0;
}
