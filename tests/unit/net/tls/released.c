/* SPDX-License-Identifier: Apache-2.0 */
/* What release 86a8e349 has sealed, signed and derived. It did not use PSA for these. */
#include "net/base/time.h"
#include "net/tls/jws.h"
#include "net/tls/jwt_key.h"
#include "net/tls/seal.h"
#include "net/tls/ticket.h"
#include "net/tls/tls.h"
#include "tests/lib/test.h"

static struct err e;
static const uint8_t key[32] = "a key";
static uint8_t bytes[256];

static const char by_passphrase[] =
	"01c02709006901281dbdb9ddcee1f6984289f182d153b35b7f0b6fb59b316049bb9f10df3445bd05cd3f47"
	"3dd3063f218633b436367ec2f678cff9df3d87a0";
static const char by_key[] =
	"0100000000a794726c4578483d8260dd0c14817525b89315ad8949cc62f2d5f967033ca290bdb43266d11d"
	"e3c4b042b82e1cf9c396adfac7b6dc693b29bf98";
static const char ticket[] =
	"61510000ce35d3341493748d28193dd0e9bdfd00731aaa861be9f9db8cd3ead57503fcb8887a14d68d9662"
	"da9f94436d3e1eaabee8f7387dfed97d26b38f458e41609e27f9c0333df75f5d0f15c99a90ea72cdc98690"
	"d6";
static const char modulus[] =
	"r3-AYIEbKNI0fcb_k0G52G6NSn98KoM7VvzvBRyHQZCwggg2nDWv76Bs-hDSyPZ1nWgLg_csxE55PdgEA6sLpa"
	"9G0wc8nYczyPpUBmUKUvtvJ13z0mAglyM8_Ro8PZpqU0HR6gQiYvXurt2XwErsCwmWJgfKH_KZKKwTzyuuqbfX"
	"m35qrrt7pgB9HpnU-HNRufS6YVituMzhtuzV8mSQ2tfpfhMi3pNXZiAlKIeE3neVjGt_M50d0ol-r7BBIFinUS"
	"uoUgOasKLXp95LcMycKmjf20eJXQj8_bhpDgQHoQ1rQ75I-rnN_FsALusUZE9FvigR1Iog2tYZ_svohrD8hQ";
static const char signature[] =
	"0c4d8752c6c0998d9d2d02a27e87282d6b8ff5beacc62ac6e5dc21176fa65b74b8c102f23b5282cea39cbe"
	"c081736a051f306752380c7e0eebf71df5353f2ad118d43fa91479f7d7851f8be60f4a2068564c903a1140"
	"caba3d247132def35d6ca4563bf36e3ff40ca895af3edb85ea23af87400e2ddb26536bbbacb92efc5958d0"
	"997e0b6cdd0815d42c2ccaba0ec1f6d7d726d494a507bfbb1c9c30597c205104710f276d389646b85ecd29"
	"96e15d126cd06a638ed505b139433a52486bbc773804bd0078bf2ebdc39a2d16c15180397eb04b9afb5da3"
	"57a4d2c70bbb8c1b94d32c3de64d03556e65ad9a149ea678c080a75f6ab809b054e4bac52ddb5612d1";

/* Into `bytes`. */
static struct str decoded(const char *hex)
{
	TRUE(hex_decode(hex, bytes, strlen(hex) / 2));
	return str_n((const char *)bytes, strlen(hex) / 2);
}

TEST(tls_released, sealed_values_open)
{
	AUTO_BUF struct buf out = BUF_INIT;
	EQ_INT(seal_open(STR("a passphrase"), STR("bound"), decoded(by_passphrase), &out, &e), 0);
	EQ_INT(seal_open_by_key(key, STR("bound"), decoded(by_key), &out, &e), 0);
	EQ_INT(seal_open_by_key(key, STR("other"), decoded(by_key), &out, &e), E_DENIED);
	EQ_STR(buf_cstr(&out), "the plain textthe plain text");
}

TEST(tls_released, a_ticket_opens)
{
	struct ticket t;
	TRUE(ticket_open(key, 1800000000 * SEC, bytes, decoded(ticket).len, &t));
	EQ_STR(t.name, "node/a1");
	EQ_STR(t.session, "session");
}

TEST(tls_released, a_secret_gives_the_same_acme_account_and_signature)
{
	AUTO_BUF struct buf thumbprint = BUF_INIT;
	AUTO_BUF struct buf request = BUF_INIT;
	struct jws_key *k;
	EQ_INT(jws_key_derive(key, &k, &e), 0);
	jws_key_thumbprint(k, &thumbprint);
	EQ_STR(buf_cstr(&thumbprint), "ryORUgvZWpHURdpftoCzxCT3WoJeZ7F5mq0x4Xspve8");
	EQ_INT(jws_sign(k, STR("{}"), STR("text"), &request, &e), 0);
	HAS(buf_cstr(&request), "YfnVdPKN-AsPQclHY5JokveSHbbSOtkqmk2_lo3_"
				"xIQ9GZQJtRkTV8v6g1NiGaYLyYYKLfPV88hq0GgCfaMhzg");
	jws_key_free(k);
}

TEST(tls_released, a_key_of_tokens_keeps_its_id_and_numbers_and_verifies)
{
	AUTO_BUF struct buf n = BUF_INIT;
	AUTO_BUF struct buf exponent = BUF_INIT;
	struct jwt_key *k;
	char id[65];
	EQ_INT(jwt_key_of_numbers(str_of(modulus), STR("AQAB"), &k, &e), 0);
	EQ_INT(jwt_key_id(k, id, &e), 0);
	EQ_STR(id, "9cd1cc5aa5fbfa6fc7000fae1362812005a4507fe9b4676b3b19491ac4848ec6");
	EQ_INT(jwt_key_numbers(k, &n, &exponent, &e), 0);
	EQ_STR(buf_cstr(&n), modulus);
	EQ_STR(buf_cstr(&exponent), "AQAB");
	TRUE(jwt_key_verify(k, STR("text"), decoded(signature)));
	FALSE(jwt_key_verify(k, STR("other"), decoded(signature)));
	jwt_key_free(k);
}
