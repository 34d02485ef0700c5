/* SPDX-License-Identifier: Apache-2.0 */
/* Digests, HMAC and PBKDF2. The expected values are those of Python's hashlib and hmac. */
#include "net/base/rnd.h"
#include "net/tls/decimal.h"
#include "net/tls/pbkdf2.h"
#include "net/tls/tls.h"
#include "tests/lib/test.h"

static const char *hex(const uint8_t *bytes, size_t len)
{
	static char text[65];
	hex_encode(bytes, len, text);
	return text;
}

/* The bytes 0, 1, 2, … */
static struct str counting(size_t len)
{
	static uint8_t bytes[10000];
	for (size_t i = 0; i < len; i++)
		bytes[i] = (uint8_t)i;
	return str_n((const char *)bytes, len);
}

TEST(digest, sha256_is_right_for_each_length_of_up_to_five_blocks)
{
	struct digest *all = digest_new();
	uint8_t out[32];
	for (size_t len = 0; len <= 320; len++) {
		sha256(counting(len).p, len, out);
		digest_add(all, out, sizeof(out));
	}
	digest_end(all, out);
	EQ_STR(hex(out, 32), "29db7ce8fb060ae17ce04923837c73e9bfc4b2c1a339fa7a1fe5226aeaa7e1d6");
}

TEST(digest, hmac_takes_keys_of_any_length)
{
	static const struct {
		size_t key_len;
		const char *sha256, *md5;
	} cases[] = {
		{ 0, "0611b704abab473f956257a09cc2fc2c867211d077bdffc5a91bd8a5047826ff",
		  "4f04d599991d81a6dcf0363e43b064a4" },
		{ 64, "641d21a27db22a6a1e8bc28f948eee3c9e7c855f3e74f1fdf67f026e0e4fe70e",
		  "3b0e199888efe44493156ddf83c6131d" },
		{ 65, "03b31bdc10d1463cc050380fe3b8ddbc053dfb2f31c33564cefadfed4badba01",
		  "575c7929b789bfe57d1ded1790659657" },
		{ 10000, "ba194a9989c0912c553e2de44dfbda973103c361f0ed5dd0237272cd9a80f52a",
		  "8ac78f240a0c896e6e242014a0ee774b" },
	};
	uint8_t out[32];
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		hmac_sha256(counting(cases[i].key_len), STR("text"), out);
		EQ_STR(hex(out, 32), cases[i].sha256);
		hmac_md5(counting(cases[i].key_len), STR("text"), out);
		EQ_STR(hex(out, 16), cases[i].md5);
	}
}

TEST(digest, pbkdf2_gives_the_same_key_with_and_without_sha_instructions)
{
	uint8_t fast[32], plain[32];
	struct rnd r;
	rnd_seed(&r, test_seed());
	for (size_t len = 0; len < 200; len++) {
		struct str password = counting(len), salt = counting(rnd_below(&r, 100));
		uint32_t rounds = (uint32_t)rnd_below(&r, 20);
		pbkdf2(password, salt, rounds, fast);
		pbkdf2_by_library(password, salt, rounds, plain);
		EQ_MEM(fast, plain, 32);
	}
	pbkdf2_by_library(STR("password"), STR("salt"), 4096, plain);
	EQ_STR(hex(plain, 32), "c5e478d59288c841aa530db6845c4c8d962893a001ce4e11a4963873aa98134a");
}

static void is_decimal(struct str number, const char *want)
{
	AUTO_BUF struct buf text = BUF_INIT;
	decimal_write(&text, number);
	EQ_STR(buf_cstr(&text), want);
}

TEST(decimal, numbers_of_any_length_have_their_digits)
{
	is_decimal(STR(""), "0");
	is_decimal(STR("\0\0\x07"), "7");
	is_decimal(STR("\x3b\x9a\xca\x00"), "1000000000");
	is_decimal(STR("\xff\xff\xff\xff\xff\xff\xff\xff\xff"), "4722366482869645213695");
}
