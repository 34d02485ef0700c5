/* SPDX-License-Identifier: Apache-2.0 */
/* See bcrypt.h. */
#include "net/tls/bcrypt.h"

#include "net/base/base64.h"
#include "net/tls/bcrypt_pi.h"

#define COST 4
#define SETTING "$2b$04$"
#define ROUNDS 16
#define SUBKEYS (ROUNDS + 2)
#define STATE_WORDS ARRAY_LEN(pi_words)  /* the subkeys, then four S-boxes */
#define HASH_BYTES 23                    /* of the 24 that are encrypted */

static_assert(STATE_WORDS == SUBKEYS + 4 * 256, "the state of Blowfish");

static void encrypt_block(const uint32_t *state, uint32_t block[2])
{
	const uint32_t *box = state + SUBKEYS;
	uint32_t left = block[0], right = block[1];
	for (size_t i = 0; i < ROUNDS; i++) {
		uint32_t x = left ^ state[i];
		uint32_t sum = box[x >> 24] + box[256 + (x >> 16 & 255)];
		left = right ^ ((sum ^ box[512 + (x >> 8 & 255)]) + box[768 + (x & 255)]);
		right = x;
	}
	block[0] = right ^ state[ROUNDS + 1];
	block[1] = left ^ state[ROUNDS];
}

/* The n-th big-endian word of the bytes, which repeat without end. No bytes: 0. */
static uint32_t word_at(struct str bytes, size_t n)
{
	uint32_t word = 0;
	for (size_t i = 0; i < 4 && bytes.len > 0; i++)
		word = word << 8 | (uint8_t)bytes.p[(4 * n + i) % bytes.len];
	return word;
}

static void expand_key(uint32_t *state, struct str key, struct str salt)
{
	uint32_t block[2] = { 0, 0 };
	for (size_t i = 0; i < SUBKEYS; i++)
		state[i] ^= word_at(key, i);
	for (size_t i = 0; i < STATE_WORDS; i += 2) {
		block[0] ^= word_at(salt, i);
		block[1] ^= word_at(salt, i + 1);
		encrypt_block(state, block);
		memcpy(state + i, block, sizeof(block));
	}
}

static void compute(struct str key, struct str salt, char out[HASH_BYTES + 1])
{
	AUTO_FREE uint32_t *state = xmalloc(sizeof(pi_words));
	struct str text = STR("OrpheanBeholderScryDoubt");
	memcpy(state, pi_words, sizeof(pi_words));
	expand_key(state, key, salt);
	for (size_t i = 0; i < 1 << COST; i++) {
		expand_key(state, key, STR(""));
		expand_key(state, salt, STR(""));
	}
	for (size_t n = 0; n < text.len / 4; n += 2) {
		uint32_t block[2] = { word_at(text, n), word_at(text, n + 1) };
		for (size_t i = 0; i < 64; i++)
			encrypt_block(state, block);
		for (size_t i = 0; i < sizeof(block); i++)
			out[4 * n + i] = (char)(block[i / 4] >> (24 - i % 4 * 8));
	}
	explicit_bzero(state, sizeof(pi_words));
}

/* Writes unpadded base64 in bcrypt's alphabet, and a NUL. Returns the position of the NUL. */
static char *write_letters(char *out, struct str bytes)
{
	static const char usual[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
	static const char own[] = "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
	AUTO_BUF struct buf text = BUF_INIT;
	base64url_write(&text, bytes);
	for (const char *c = buf_cstr(&text); *c; c++)
		*out++ = own[strchr(usual, *c) - usual];
	*out = '\0';
	return out;
}

bool bcrypt_quick(struct str password, const uint8_t salt[BCRYPT_SALT_BYTES], char out[BCRYPT_TEXT])
{
	char key[BCRYPT_PASSWORD_MAX + 1], hash[HASH_BYTES + 1];
	struct str salt_bytes = str_n((const char *)salt, BCRYPT_SALT_BYTES);
	if (str_find(password, '\0') >= 0 || !str_put(key, sizeof(key), password))
		return false;
	compute(str_n(key, password.len + 1), salt_bytes, hash);         /* the NUL counts */
	explicit_bzero(key, sizeof(key));
	out = write_letters(stpcpy(out, SETTING), salt_bytes);
	(void)write_letters(out, str_n(hash, HASH_BYTES));
	return true;
}
