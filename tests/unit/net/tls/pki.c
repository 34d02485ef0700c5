/* SPDX-License-Identifier: Apache-2.0 */
/* Keys, certificates, digests. What a TLS peer makes of the certificates is in stream.c. */
#include <stdio.h>

#include <mbedtls/x509_crt.h>
#include <psa/crypto.h>

#include "net/base/rnd.h"
#include "net/tls/chain.h"
#include "net/tls/tls.h"
#include "tests/lib/test.h"

static struct err e;

static void text_of(const char *cert_pem, char *out, size_t size)
{
	mbedtls_x509_crt crt;
	mbedtls_x509_crt_init(&crt);
	EQ_INT(mbedtls_x509_crt_parse(&crt, (const uint8_t *)cert_pem, strlen(cert_pem) + 1), 0);
	TRUE(mbedtls_x509_crt_info(out, size, "", &crt) > 0);
	mbedtls_x509_crt_free(&crt);
}

TEST(digest, sha_digests_of_abc_are_those_of_fips_180)
{
	uint8_t out[32];
	char hex[65];
	sha256("abc", 3, out);
	hex_encode(out, 32, hex);
	EQ_STR(hex, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
	sha1("abc", 3, out);
	hex_encode(out, 20, hex);
	EQ_STR(hex, "a9993e364706816aba3e25717850c26c9cd0d89d");
}

TEST(digest, sha256_in_pieces_is_that_of_the_whole)
{
	static uint8_t data[1000];
	struct rnd rnd;
	rnd_seed(&rnd, test_seed());
	for (size_t round = 0; round < test_rounds(300); round++) {
		size_t len = (size_t)rnd_below(&rnd, sizeof(data) + 1);
		uint8_t got[32], whole[32];
		struct digest *d = digest_new();
		for (size_t i = 0; i < len; i++)
			data[i] = (uint8_t)rnd_below(&rnd, 256);
		for (size_t at = 0; at < len;) {
			size_t n = 1 + (size_t)rnd_below(&rnd, len - at);
			digest_add(d, data + at, n);
			at += n;
		}
		digest_end(d, got);
		sha256(data, len, whole);
		EQ_MEM(got, whole, 32);
	}
}

TEST(digest, hex_takes_exactly_the_digits_it_needs)
{
	uint8_t out[2];
	TRUE(hex_decode("0aFf", out, 2));
	EQ_MEM(out, ((uint8_t[]){ 0x0a, 0xff }), 2);
	FALSE(hex_decode("0aF", out, 2));
	FALSE(hex_decode("0aFf0", out, 2));
	FALSE(hex_decode("0axf", out, 2));
	FALSE(hex_decode("", out, 2));
}

TEST(pki, a_certificate_has_the_name_and_the_alternative_names_it_was_signed_with)
{
	char *ca = NULL, *ca_key = NULL, *key = NULL, *csr = NULL, *cert = NULL;
	char text[4096];
	EQ_INT(pki_ca_new("dcos cluster, one", &ca, &ca_key, &e), 0);
	EQ_INT(pki_key_new(&key, &e), 0);
	EQ_INT(pki_csr_new(key, "whatever", &csr, &e), 0);
	EQ_INT(pki_sign(ca, ca_key, csr, "a1", "192.168.65.111,a1.example,fd00::1", 365, &cert, &e), 0);
	text_of(cert, text, sizeof text);
	HAS(text, "subject name      : CN=a1\n");
	HAS(text, "192.168.65.111");
	HAS(text, "dNSName : a1.example");
	HAS(text, "EC key size       : 256 bits");
	HAS(text, "TLS Web Server Authentication, TLS Web Client Authentication");
	HAS(text, "basic constraints : CA=false");
	text_of(ca, text, sizeof text);
	HAS(text, "basic constraints : CA=true, max_pathlen=0");
	HAS(text, "CN=dcos cluster\\, one");
	free(ca); free(ca_key); free(key); free(csr); free(cert);
}

TEST(pki, a_name_cannot_smuggle_in_further_attributes)
{
	char *ca = NULL, *ca_key = NULL;
	char text[4096];
	EQ_INT(pki_ca_new("x,O=evil+OU=\"y\"", &ca, &ca_key, &e), 0);
	text_of(ca, text, sizeof text);
	HAS(text, "subject name      : CN=x\\,O\\=evil\\+OU\\=\\\"y\\\"\n");
	free(ca); free(ca_key);
}

TEST(pki, a_name_is_bounded)
{
	char name[200], *ca = NULL, *ca_key = NULL;
	memset(name, 'a', sizeof name);
	name[127] = '\0';
	EQ_INT(pki_ca_new(name, &ca, &ca_key, &e), 0);
	free(ca); free(ca_key);
	name[127] = 'a';
	name[128] = '\0';
	EQ_INT(pki_ca_new(name, &ca, &ca_key, &e), E_INVALID);
	EQ_STR(e.text, "a certificate's name must have 1 to 127 characters, not 128");
	EQ_INT(pki_ca_new("", &ca, &ca_key, &e), E_INVALID);
}

TEST(pki, what_is_no_request_is_not_signed)
{
	char *ca = NULL, *ca_key = NULL, *cert = NULL;
	EQ_INT(pki_ca_new("ca", &ca, &ca_key, &e), 0);
	EQ_INT(pki_sign(ca, ca_key, "-----BEGIN NONSENSE-----", "a1", NULL, 1, &cert, &e), E_MALFORMED);
	HAS(e.text, "read a certificate request: ");
	TRUE(cert == NULL);
	free(ca); free(ca_key);
}

TEST(pki, more_than_64_alternative_names_are_refused)
{
	char *ca = NULL, *ca_key = NULL, *key = NULL, *csr = NULL, *cert = NULL, names[65 * 3 + 1] = "";
	for (int i = 0; i < 65; i++)
		(void)snprintf(names + 3 * i, sizeof(names) - 3 * (size_t)i, "n1,");
	EQ_INT(pki_ca_new("ca", &ca, &ca_key, &e), 0);
	EQ_INT(pki_key_new(&key, &e), 0);
	EQ_INT(pki_csr_new(key, "n", &csr, &e), 0);
	EQ_INT(pki_sign(ca, ca_key, csr, "n", names, 1, &cert, &e), E_TOOBIG);
	names[64 * 3] = '\0';
	EQ_INT(pki_sign(ca, ca_key, csr, "n", names, 1, &cert, &e), 0);
	free(ca); free(ca_key); free(key); free(csr); free(cert);
}

TEST(pki, each_certificate_has_a_digest_of_its_own)
{
	char *one = NULL, *two = NULL, *key = NULL;
	uint8_t a[32], b[32];
	EQ_INT(pki_ca_new("ca", &one, &key, &e), 0);
	free(key);
	EQ_INT(pki_ca_new("ca", &two, &key, &e), 0);
	EQ_INT(pki_cert_sha256(one, a, &e), 0);
	EQ_INT(pki_cert_sha256(two, b, &e), 0);
	TRUE(memcmp(a, b, 32) != 0);
	EQ_INT(pki_cert_sha256("nothing", a, &e), E_MALFORMED);
	free(one); free(two); free(key);
}

/* ---- the curve of the key exchange (net/tls/x25519.c), by the TLS library's own interface ---- */

static psa_key_id_t x25519_key(const char *hex)
{
	uint8_t key[32];
	psa_key_id_t id = 0;
	psa_key_attributes_t a = PSA_KEY_ATTRIBUTES_INIT;
	psa_set_key_type(&a, PSA_KEY_TYPE_ECC_KEY_PAIR(PSA_ECC_FAMILY_MONTGOMERY));
	psa_set_key_usage_flags(&a, PSA_KEY_USAGE_DERIVE);
	psa_set_key_algorithm(&a, PSA_ALG_ECDH);
	TRUE(hex_decode(hex, key, 32));
	EQ_INT(psa_crypto_init(), PSA_SUCCESS);
	EQ_INT(psa_import_key(&a, key, sizeof key, &id), PSA_SUCCESS);
	return id;
}

static void x25519_shared(psa_key_id_t ours, const uint8_t theirs[32], int status, const char *want)
{
	uint8_t out[32];
	size_t len = 0;
	char hex[65];
	EQ_INT(psa_raw_key_agreement(PSA_ALG_ECDH, ours, theirs, 32, out, sizeof out, &len), status);
	if (status != PSA_SUCCESS)
		return;
	EQ_INT(len, 32);
	hex_encode(out, 32, hex);
	EQ_STR(hex, want);
}

TEST(pki, the_key_exchange_on_curve25519_is_that_of_rfc_7748)
{
	static const uint8_t small_order[32] = { 1 };
	psa_key_id_t bob = x25519_key("5dab087e624a8a4b79e17f8b83800ee66f3bb1292618b6fd1c2f8b27ff88e0eb");
	uint8_t alice_public[32], bob_public[32];
	size_t len;
	char hex[65];
	EQ_INT(psa_export_public_key(bob, bob_public, 32, &len), PSA_SUCCESS);
	hex_encode(bob_public, 32, hex);
	EQ_STR(hex, "de9edb7d7b7dc1b4d35b61c2ece435373f8343c85b78674dadfc7e146f882b4f");
	TRUE(hex_decode("8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a", alice_public, 32));
	x25519_shared(bob, alice_public, PSA_SUCCESS, "4a5d9d5ba4ce2de1728e3bf480350f25e07e21c947d19e3376f09b3c1e161742");
	x25519_shared(bob, small_order, PSA_ERROR_INVALID_ARGUMENT, NULL);
	(void)psa_destroy_key(bob);
}

TEST(pki, a_chain_through_a_cross_signed_authority_makes_no_node)
{
	AUTO_FREE char *root = NULL;
	AUTO_FREE char *root_key = NULL;
	AUTO_FREE char *other = NULL;
	AUTO_FREE char *other_key = NULL;
	AUTO_FREE char *request = NULL;
	AUTO_FREE char *cert = NULL;
	AUTO_FREE char *cross = NULL;
	EQ_INT(pki_ca_new("root", &root, &root_key, &e), 0);
	EQ_INT(pki_ca_new("services", &other, &other_key, &e), 0);
	EQ_INT(pki_csr_new(other_key, "master/m1", &request, &e), 0);
	EQ_INT(pki_sign(other, other_key, request, "master/m1", NULL, 1, &cert, &e), 0);
	EQ_INT(pki_cross_sign(root, root_key, other, 1, &cross, &e), 0);
	AUTO_FREE char *chain = xasprintf("%s%s%s", cert, cross, root);
	EQ_INT(chain_check(cross, root, &e), 0);
	EQ_INT(chain_check(chain, other, &e), 0);
	EQ_INT(chain_check(chain, root, &e), E_INVALID);
	chain_keep_first(chain);
	TRUE(cstr_eq(chain, cert));
}
