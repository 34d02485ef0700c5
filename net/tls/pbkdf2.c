/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/pbkdf2.h"

#include <psa/crypto.h>

#include "net/tls/sha256.h"
#include "net/tls/tls.h"

void pbkdf2_by_library(struct str password, struct str salt, uint32_t rounds, uint8_t out[32])
{
	psa_key_derivation_operation_t op = psa_key_derivation_operation_init();
	psa_status_t status = psa_key_derivation_setup(&op, PSA_ALG_PBKDF2_HMAC(PSA_ALG_SHA_256));
	if (status == PSA_SUCCESS)
		status = psa_key_derivation_input_integer(&op, PSA_KEY_DERIVATION_INPUT_COST,
							  MAX(rounds, 1U));
	if (status == PSA_SUCCESS)
		status = psa_key_derivation_input_bytes(&op, PSA_KEY_DERIVATION_INPUT_SALT,
							(const uint8_t *)salt.p, salt.len);
	if (status == PSA_SUCCESS)
		status = psa_key_derivation_input_bytes(&op, PSA_KEY_DERIVATION_INPUT_PASSWORD,
							(const uint8_t *)password.p, password.len);
	if (status == PSA_SUCCESS)
		status = psa_key_derivation_output_bytes(&op, out, 32);
	(void)psa_key_derivation_abort(&op);
	assert(status == PSA_SUCCESS);
}

/* ---- With SHA instructions. HMAC's key blocks are the same in every round, so they are hashed once. ---- */

static void absorb(uint32_t state[8], const uint8_t block[64])
{
	static const uint32_t first[8] = { 0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a,
					   0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19 };
	memcpy(state, first, sizeof(first));
	sha256_blocks(state, block, 1);
}

static void put_words(uint8_t *out, const uint32_t state[8])
{
	for (size_t i = 0; i < 8; i++) {
		uint32_t big = __builtin_bswap32(state[i]);
		memcpy(out + 4 * i, &big, sizeof(big));
	}
}

/* Run the rounds after the first, whose result is u. */
static void more_rounds(const uint8_t key[64], uint32_t rounds, const uint8_t u[32],
			uint8_t out[32])
{
	/* 32 bytes of data, then SHA-256 padding for a length of 64 + 32 bytes. */
	uint8_t block[64] = { [32] = 0x80, [62] = 0x03, [63] = 0x00 }, pad[64];
	uint32_t inner[8], outer[8], state[8];
	uint64_t sum[4], word[4];
	for (size_t i = 0; i < sizeof(pad); i++)
		pad[i] = key[i] ^ 0x36;
	absorb(inner, pad);
	for (size_t i = 0; i < sizeof(pad); i++)
		pad[i] = key[i] ^ 0x5c;
	absorb(outer, pad);
	memcpy(block, u, 32);
	memcpy(sum, u, sizeof(sum));
	for (uint32_t round = 1; round < rounds; round++) {
		memcpy(state, inner, sizeof(state));
		sha256_blocks(state, block, 1);
		put_words(block, state);
		memcpy(state, outer, sizeof(state));
		sha256_blocks(state, block, 1);
		put_words(block, state);
		memcpy(word, block, sizeof(word));
		for (size_t i = 0; i < 4; i++)
			sum[i] ^= word[i];
	}
	memcpy(out, sum, sizeof(sum));
	explicit_bzero(pad, sizeof(pad));
	explicit_bzero(block, sizeof(block));
}

void pbkdf2(struct str password, struct str salt, uint32_t rounds, uint8_t out[32])
{
	uint8_t key[64] = { 0 }, u[32];
	if (!sha256_by_cpu()) {
		pbkdf2_by_library(password, salt, rounds, out);
		return;
	}
	AUTO_BUF struct buf text = BUF_INIT;
	buf_str(&text, salt);
	buf_append(&text, (const uint8_t[]){ 0, 0, 0, 1 }, 4);
	hmac_sha256(password, buf_view(&text), u);
	if (password.len > sizeof(key))
		sha256(password.p, password.len, key);
	else if (password.len > 0)
		memcpy(key, password.p, password.len);
	more_rounds(key, rounds, u, out);
	explicit_bzero(key, sizeof(key));
}
