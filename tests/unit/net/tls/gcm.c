/* SPDX-License-Identifier: Apache-2.0 */
/* Our AES-GCM against the library's own, with random keys, lengths, alignments and counters. */
#include <mbedtls/gcm.h>

#include "net/base/rnd.h"
#include "tests/lib/test.h"

#define TEXT_MAX 17000
#define TAG 16

struct sealed {
	mbedtls_gcm_context gcm;
	uint8_t iv[20], add[40], plain[TEXT_MAX], cipher[TEXT_MAX], tag[TAG];
	size_t iv_len, add_len, len;
};

static void fill(struct rnd *r, uint8_t *out, size_t len)
{
	for (size_t i = 0; i < len; i++)
		out[i] = (uint8_t)rnd_u64(r);
}

static void seal_by_library(struct rnd *r, struct sealed *s, size_t len)
{
	uint8_t key[32];
	s->len = len;
	s->iv_len = rnd_below(r, 2) ? 12 : 1 + rnd_below(r, sizeof(s->iv));        /* then the counter starts anywhere */
	s->add_len = rnd_below(r, sizeof(s->add) + 1);
	fill(r, key, sizeof(key));
	fill(r, s->iv, s->iv_len);
	fill(r, s->add, s->add_len);
	fill(r, s->plain, len);
	mbedtls_gcm_init(&s->gcm);
	EQ_INT(mbedtls_gcm_setkey(&s->gcm, MBEDTLS_CIPHER_ID_AES, key, 128 + 64 * (unsigned)rnd_below(r, 3)), 0);
	EQ_INT(mbedtls_gcm_starts(&s->gcm, MBEDTLS_GCM_ENCRYPT, s->iv, s->iv_len), 0);
	EQ_INT(mbedtls_gcm_update_ad(&s->gcm, s->add, s->add_len), 0);
	size_t done;
	for (size_t at = 0; at < len; at += done)                                  /* our loop takes no single block */
		EQ_INT(mbedtls_gcm_update(&s->gcm, s->plain + at, MIN(len - at, (size_t)16), s->cipher + at, 16, &done), 0);
	EQ_INT(mbedtls_gcm_finish(&s->gcm, NULL, 0, &done, s->tag, TAG), 0);
}

static int unseal(struct sealed *s, const uint8_t *in, uint8_t *out)
{
	return mbedtls_gcm_auth_decrypt(&s->gcm, s->len, s->iv, s->iv_len, s->add, s->add_len, s->tag, TAG, in, out);
}

TEST(gcm, gives_the_same_bytes_as_the_library)
{
	static struct sealed s;
	static uint8_t room[TEXT_MAX + 32];
	struct rnd r;
	rnd_seed(&r, test_seed());
	for (size_t i = 0; i < 2000; i++) {
		uint8_t tag[TAG], *text = room + 16 + rnd_below(&r, 16), *back = text - rnd_below(&r, 2) * 8;
		seal_by_library(&r, &s, i < 600 ? i : rnd_below(&r, TEXT_MAX));
		EQ_INT(mbedtls_gcm_crypt_and_tag(&s.gcm, MBEDTLS_GCM_ENCRYPT, s.len, s.iv, s.iv_len, s.add, s.add_len, s.plain, text, TAG, tag), 0);
		EQ_MEM(text, s.cipher, s.len);
		EQ_MEM(tag, s.tag, TAG);
		EQ_INT(unseal(&s, text, back), 0);                      /* in place, or overlapping */
		EQ_MEM(back, s.plain, s.len);
		mbedtls_gcm_free(&s.gcm);
	}
}

TEST(gcm, a_changed_bit_is_refused_and_reveals_nothing)
{
	static struct sealed s;
	static uint8_t out[TEXT_MAX], zeros[TEXT_MAX];
	struct rnd r;
	rnd_seed(&r, test_seed());
	for (size_t i = 0; i < 1000; i++) {
		seal_by_library(&r, &s, 1 + i);
		uint8_t *changed = i % 4 == 0 ? &s.tag[rnd_below(&r, TAG)] : &s.cipher[rnd_below(&r, s.len)];
		*changed ^= (uint8_t)(1U << rnd_below(&r, 8));
		EQ_INT(unseal(&s, s.cipher, out), MBEDTLS_ERR_GCM_AUTH_FAILED);
		EQ_MEM(out, zeros, s.len);
		mbedtls_gcm_free(&s.gcm);
	}
}
