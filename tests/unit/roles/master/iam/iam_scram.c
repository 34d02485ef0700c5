/* SPDX-License-Identifier: Apache-2.0 */
/* The exchange of RFC 7677, section 3, byte for byte; and what is refused. */
#include "net/base/base64.h"
#include "net/tls/scram.h"
#include "net/tls/tls.h"
#include "tests/lib/test.h"

#define CLIENT_FIRST "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"
#define SERVER_NONCE "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"
#define SERVER_FIRST "r=rOprNGfwEbeRWgbNEkqO" SERVER_NONCE ",s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"
#define CLIENT_FINAL "c=biws,r=rOprNGfwEbeRWgbNEkqO" SERVER_NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
#define SERVER_FINAL "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="

static struct scram_keys keys_of(const char *password)
{
	struct scram_keys k = { .rounds = 4096 };
	uint8_t salt[20];
	size_t len;
	TRUE(base64_read(STR("W22ZaJ0SNY7soEsUEjb6gQ=="), salt, &len));
	EQ_INT(len, SCRAM_SALT_BYTES);
	memcpy(k.salt, salt, len);
	scram_keys_make(str_of(password), &k);
	return k;
}

TEST(iam_scram, keys_are_those_of_the_standard)
{
	struct scram_keys k = keys_of("pencil");
	char hex[65];
	hex_encode(k.stored_key, 32, hex);
	EQ_STR(hex, "586e5df283e6dceb5c3e791d8b8528ec191e664045ce971792e2e6b5bb13e2a6");
	hex_encode(k.server_key, 32, hex);
	EQ_STR(hex, "c1f3cbc1c13a9d35a14c0990eed97629ea225863e566a4314ab99f3f00e5d9d5");
	TRUE(scram_keys_check(STR("pencil"), &k));
	FALSE(scram_keys_check(STR("pencils"), &k));
	FALSE(scram_keys_check(STR(""), &k));
}

/* RFC 7914, section 11: PBKDF2-HMAC-SHA256 of one and of many rounds; the key is longer than a block in none of them, so one more by hand. */
TEST(iam_scram, the_slow_hash_is_pbkdf2)
{
	uint8_t out[32], again[32], digest[32];
	char hex[65], password[100];
	scram_hash(STR("passwd"), STR("salt"), 1, out);
	hex_encode(out, 32, hex);
	EQ_STR(hex, "55ac046e56e3089fec1691c22544b605f94185216dde0465e68b9d57c20dacbc");
	scram_hash(STR("Password"), STR("NaCl"), 80000, out);
	hex_encode(out, 32, hex);
	EQ_STR(hex, "4ddcd8f60b98be21830cee5ef22701f9641a4418d04c0414aeff08876b34ab56");
	memset(password, 'x', sizeof(password));
	sha256(password, sizeof(password), digest);
	scram_hash(str_n(password, sizeof(password)), STR("salt"), 3, out);
	scram_hash(str_n((const char *)digest, 32), STR("salt"), 3, again);
	EQ_MEM(out, again, 32);
}

TEST(iam_scram, both_sides_prove_themselves)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	struct scram_client c = { .nonce = "rOprNGfwEbeRWgbNEkqO" };
	struct scram_keys k = keys_of("pencil");
	struct scram_first first;
	char *final, *answer;
	EQ_STR(scram_client_first(&a, "user", &c), CLIENT_FIRST);
	EQ_INT(scram_first_read(&a, STR(CLIENT_FIRST), &first, &e), 0);
	EQ_STR(first.user, "user");
	EQ_STR(scram_challenge(&a, &first, SERVER_NONCE, &k), SERVER_FIRST);
	EQ_INT(scram_client_final(&a, &c, "pencil", STR(SERVER_FIRST), &final, &e), 0);
	EQ_STR(final, CLIENT_FINAL);
	EQ_INT(scram_finish(&a, &first, SERVER_FIRST, STR(CLIENT_FINAL), &k, &answer, &e), 0);
	EQ_STR(answer, SERVER_FINAL);
	TRUE(scram_client_check(&c, STR(SERVER_FINAL)));
	FALSE(scram_client_check(&c, STR("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")));
	FALSE(scram_client_check(&c, STR("e=other-error")));
}

TEST(iam_scram, a_wrong_password_and_changed_messages_fail)
{
	static const struct { const char *final, *error; } rows[] = {
		{ "c=biws,r=rOprNGfwEbeRWgbNEkqO" SERVER_NONCE ",p=eHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", "e=invalid-proof" },
		{ "c=eSws,r=rOprNGfwEbeRWgbNEkqO" SERVER_NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", "e=channel-bindings-dont-match" },
		{ "c=biws,r=other" SERVER_NONCE ",p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", "e=other-error" },
		{ "c=biws,r=rOprNGfwEbeRWgbNEkqO" SERVER_NONCE, "e=invalid-encoding" },
		{ "c=biws,r=rOprNGfwEbeRWgbNEkqO" SERVER_NONCE ",p=dHzb", "e=invalid-encoding" },
		{ "", "e=invalid-encoding" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct scram_keys k = keys_of("pencil"), other = keys_of("pencils");
	struct scram_first first;
	struct err e = { 0 };
	char *answer;
	EQ_INT(scram_first_read(&a, STR(CLIENT_FIRST), &first, &e), 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		TRUE(scram_finish(&a, &first, SERVER_FIRST, str_of(rows[i].final), &k, &answer, &e) != 0);
		EQ_STR(e.text, rows[i].error);
	}
	EQ_INT(scram_finish(&a, &first, SERVER_FIRST, STR(CLIENT_FINAL), &other, &answer, &e), E_DENIED);
}

TEST(iam_scram, first_messages_are_read_strictly)
{
	static const struct { const char *text, *user, *error; } rows[] = {
		{ "n,,n=a=2Cb=3Dc,r=x",  "a,b=c", NULL },
		{ "y,,n=a,r=x",          "a",     NULL },
		{ "n,,n=a=2cb,r=x",      NULL,    "e=invalid-username-encoding" },
		{ "n,,n=,r=x",           NULL,    "e=invalid-username-encoding" },
		{ "n,,m=1,n=a,r=x",      NULL,    "e=extensions-not-supported" },
		{ "p=tls-unique,,n=a,r=x", NULL,  "e=channel-binding-not-supported" },
		{ "n,a=root,n=a,r=x",    NULL,    "e=other-error" },
		{ "n,,n=a,r=",           NULL,    "e=invalid-encoding" },
		{ "n,,n=a",              NULL,    "e=invalid-encoding" },
		{ "n",                   NULL,    "e=other-error" },
		{ "",                    NULL,    "e=other-error" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct scram_first first;
		struct err e = { 0 };
		size_t len = strlen(rows[i].text);
		int rc = scram_first_read(&a, str_n(test_edge(rows[i].text, len), len), &first, &e);
		if (rows[i].error)
			EQ_STR(e.text, rows[i].error);
		else if (rc != 0)
			FAIL("%s: %s", rows[i].text, e.text);
		else
			EQ_STR(first.user, rows[i].user);
	}
}

/* Too few rounds make the password easy to guess from the proof; too many keep the client busy for ever. */
TEST(iam_scram, a_client_answers_only_a_server_that_asks_sensibly)
{
	static const char *const challenges[] = {
		"r=nonce,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "r=otherserver,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "r=nonceserver,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=1",
		"r=nonceserver,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4000000000", "r=nonceserver,s=!,i=4096", "e=other-error", "",
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(challenges); i++) {
		struct scram_client c = { .nonce = "nonce" };
		struct err e = { 0 };
		char *final;
		(void)scram_client_first(&a, "user", &c);
		TRUE(scram_client_final(&a, &c, "pencil", str_of(challenges[i]), &final, &e) != 0);
	}
}

/* The same secret signs the state of an OIDC login. */
TEST(iam_scram, the_salt_of_an_unknown_user_is_stable_and_no_signature_of_the_name)
{
	struct scram_keys first, again, other;
	uint8_t signature[32];
	scram_keys_fake(STR("secret"), "eyJ1bnRpbCI6MX0", &first);
	scram_keys_fake(STR("secret"), "eyJ1bnRpbCI6MX0", &again);
	scram_keys_fake(STR("secret"), "other", &other);
	hmac_sha256(STR("secret"), STR("eyJ1bnRpbCI6MX0"), signature);
	TRUE(memcmp(first.salt, again.salt, sizeof(first.salt)) == 0);
	TRUE(memcmp(first.salt, other.salt, sizeof(first.salt)) != 0);
	TRUE(memcmp(first.salt, signature, sizeof(first.salt)) != 0);
}
