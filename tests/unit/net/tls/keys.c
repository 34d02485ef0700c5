/* SPDX-License-Identifier: Apache-2.0 */
/* Keys of each kind that users can ask for. */
#include <mbedtls/build_info.h>
#include <pthread.h>

#include "net/base/base64.h"
#include "net/tls/chain.h"
#include "net/tls/issue.h"
#include "net/tls/jwt_key.h"
#include "net/tls/seal.h"
#include "net/tls/tls.h"
#include "tests/lib/test.h"

static struct err e;

static void certify(struct issue_key kind)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *ca = NULL;
	AUTO_FREE char *ca_key = NULL;
	AUTO_FREE char *key = NULL;
	AUTO_FREE char *request = NULL;
	AUTO_FREE char *cert = NULL;
	const struct issue_subject subject = { .cn = "web" };
	struct issue_facts facts;
	struct tls_ctx *server;
	EQ_INT(pki_ca_new("authority", &ca, &ca_key, &e), 0);
	EQ_INT(issue_request(&subject, &kind, NULL, &key, &request, &e), 0);
	EQ_INT(issue_sign_foreign(ca, ca_key, request, NULL, "web.test", 1, &cert, &e), 0);
	EQ_INT(chain_check(cert, ca, &e), 0);
	EQ_INT(issue_read(&a, cert, &facts, &e), 0);
	EQ_STR(facts.subject.cn, "web");
	EQ_STR(facts.hosts, "web.test");
	struct tls_config config = { .server = true, .cert_pem = cert, .key_pem = key };
	EQ_INT(tls_ctx_new(&config, &server, &e), 0);
	tls_ctx_free(server);
	config.key_pem = ca_key;
	EQ_INT(tls_ctx_new(&config, &server, &e), E_CORRUPT);
}

TEST(tls_keys, each_kind_gets_a_certificate_that_a_server_can_use)
{
	certify((struct issue_key){ "ecdsa", 0 });
	certify((struct issue_key){ "ecdsa", 384 });
	certify((struct issue_key){ "ecdsa", 521 });
	certify((struct issue_key){ "rsa", 0 });
}

TEST(tls_keys, a_key_of_tokens_signs_what_its_public_part_verifies)
{
	AUTO_FREE char *private_pem = NULL;
	AUTO_FREE char *public_pem = NULL;
	AUTO_BUF struct buf signature = BUF_INIT;
	struct jwt_key *private, *public;
	EQ_INT(jwt_key_new_sized(2050, &private_pem, &public_pem, &e), 0);
	HAS(private_pem, "BEGIN PRIVATE KEY");
	EQ_INT(jwt_key_read_private(private_pem, &private, &e), 0);
	EQ_INT(jwt_key_read_public(public_pem, &public, &e), 0);
	EQ_INT(jwt_key_sign(private, STR("text"), &signature, &e), 0);
	TRUE(jwt_key_verify(public, STR("text"), buf_view(&signature)));
	jwt_key_free(private);
	jwt_key_free(public);
}

TEST(tls_keys, a_key_of_tokens_must_be_rsa)
{
	AUTO_FREE char *pem = NULL;
	struct jwt_key *k;
	EQ_INT(pki_key_new(&pem, &e), 0);
	EQ_INT(jwt_key_read_private(pem, &k, &e), E_INVALID);
	HAS(e.text, "must be an RSA key");
}

/* For a modulus that has `zeros` bytes of zeros, then `len` bytes of ones. */
static int read_modulus(size_t zeros, size_t len, struct str exponent)
{
	AUTO_BUF struct buf text = BUF_INIT;
	char number[1100] = { 0 };
	struct jwt_key *k = NULL;
	memset(number + zeros, 0xff, len);
	base64url_write(&text, str_n(number, zeros + len));
	int rc = jwt_key_of_numbers(buf_view(&text), exponent, &k, &e);
	jwt_key_free(k);
	return rc;
}

TEST(tls_keys, the_numbers_of_a_web_key_are_checked)
{
	EQ_INT(read_modulus(0, 256, STR("AQAB")), 0);
	EQ_INT(read_modulus(2, 512, STR("AAEAAQ")), 0);
	EQ_INT(read_modulus(0, 255, STR("AQAB")), E_INVALID);
	EQ_INT(read_modulus(0, 1025, STR("AQAB")), E_INVALID);
	EQ_INT(read_modulus(256, 0, STR("AQAB")), E_INVALID);
	EQ_INT(read_modulus(0, 256, STR("")), E_INVALID);
}

/* PSA in version 4 ends at 4096 bits, and conda-forge builds it without locks. */
#if MBEDTLS_VERSION_MAJOR == 3

TEST(tls_keys, a_web_key_may_have_8192_bits)
{
	EQ_INT(read_modulus(0, 1024, STR("AQAB")), 0);
}

/* Returns NULL if each value came back as it was sealed. */
static void *seal_and_open(void *key)
{
	struct err own;
	for (int i = 0; i < 5000; i++) {
		AUTO_BUF struct buf sealed = BUF_INIT;
		AUTO_BUF struct buf plain = BUF_INIT;
		if (seal_write_by_key(key, STR(""), STR("text"), &sealed, &own) != 0 ||
		    seal_open_by_key(key, STR(""), buf_view(&sealed), &plain, &own) != 0 ||
		    !str_eq(buf_view(&plain), STR("text")))
			return key;
	}
	return NULL;
}

TEST(tls_keys, threads_share_the_key_store)
{
	static uint8_t keys[4][SEAL_KEY_BYTES] = { "a", "b", "c", "d" };
	pthread_t threads[ARRAY_LEN(keys)];
	void *failed;
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		EQ_INT(pthread_create(&threads[i], NULL, seal_and_open, keys[i]), 0);
	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		EQ_INT(pthread_join(threads[i], &failed), 0);
		TRUE(!failed);
	}
}

#endif
