/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The key is derived from a passphrase by PBKDF2-HMAC-SHA256 (RFC 8018), or from another key (0 rounds) by HMAC-SHA256 of the
 * salt; the cipher is AES-256-GCM (NIST SP 800-38D).
 *
 *   layout u8 | rounds u32 little-endian | salt 16 | nonce 12 | tag 16 | the bytes, encrypted
 *
 * Salt and nonce are random for each seal, so no key is used twice. Layout, rounds and salt are authenticated too.
 */
#include "net/tls/seal.h"

#include "net/base/rnd.h"
#include "net/limits.h"
#include "net/tls/aead.h"
#include "net/tls/pbkdf2.h"
#include "net/tls/tls.h"

#define SEAL_LAYOUT 1
#define SEAL_ROUNDS 600000               /* OWASP's recommendation for PBKDF2-HMAC-SHA256 */

struct seal_head {
	uint8_t layout, rounds[4], salt[16], nonce[12], tag[16];
};
static_assert(sizeof(struct seal_head) == 49, "head of a seal");
#define SEAL_BOUND_BYTES offsetof(struct seal_head, tag)

static void key_wipe(uint8_t (*key)[32])
{
	explicit_bzero(*key, sizeof(*key));
}
#define AUTO_KEY __attribute__((cleanup(key_wipe)))

/* A passphrase or a key. */
struct secret {
	struct str bytes;
	bool is_key;
};

static void derive(struct secret from, const struct seal_head *h, uint8_t key[32])
{
	const struct str salt = str_n((const char *)h->salt, sizeof(h->salt));
	uint32_t rounds;
	memcpy(&rounds, h->rounds, sizeof(rounds));
	if (from.is_key)
		hmac_sha256(from.bytes, salt, key);
	else
		pbkdf2(from.bytes, salt, rounds, key);
}

/* Encrypt or (if `open`) decrypt, with the header and `bound` as associated data. */
static bool seal_crypt(bool open, const uint8_t *key, struct seal_head *h, struct str bound, struct str in, uint8_t *out)
{
	AUTO_BUF struct buf all = BUF_INIT;
	(void)buf_append(&all, h, SEAL_BOUND_BYTES);
	(void)buf_str(&all, bound);
	const struct aead a = { .key = key, .nonce = h->nonce, .bound = buf_view(&all) };
	return open ? aead_decrypt(&a, in, h->tag, out) : aead_encrypt(&a, in, out, h->tag);
}

static int write_sealed(struct secret by, struct str bound, struct str plain, struct buf *out, struct err *e)
{
	struct seal_head h = { .layout = SEAL_LAYOUT };
	uint32_t rounds = by.is_key ? 0 : SEAL_ROUNDS;
	AUTO_KEY uint8_t key[32];
	memcpy(h.rounds, &rounds, sizeof(rounds));
	rnd_bytes(h.salt, sizeof(h.salt));
	rnd_bytes(h.nonce, sizeof(h.nonce));
	derive(by, &h, key);
	uint8_t *at = buf_room(out, sizeof(h) + plain.len);
	if (!at)
		return err_set(e, E_TOOBIG, "%zu bytes are too many to seal", plain.len);
	if (!seal_crypt(false, key, &h, bound, plain, at + sizeof(h)))
		return err_set(e, E_IO, "seal %zu bytes: the TLS library has no memory", plain.len);
	memcpy(at, &h, sizeof(h));
	buf_grew(out, sizeof(h) + plain.len);
	return 0;
}

static int open_sealed(struct secret by, struct str bound, struct str sealed, struct buf *out, struct err *e)
{
	struct seal_head h;
	uint32_t rounds;
	AUTO_KEY uint8_t key[32];
	if (sealed.len < sizeof(h))
		return err_set(e, E_MALFORMED, "the sealed part is too short");
	memcpy(&h, sealed.p, sizeof(h));
	memcpy(&rounds, h.rounds, sizeof(rounds));
	if (h.layout > SEAL_LAYOUT)
		return err_set(e, E_NEWER, "sealed by a newer dcos-node (layout %u, this one reads %u); use the newer one",
			       h.layout, SEAL_LAYOUT);
	if ((rounds == 0) != by.is_key || rounds > LIMIT_SEAL_ROUNDS)
		return err_set(e, E_MALFORMED, "the sealed part asks for %u rounds, which is over the limit of %u", rounds,
			       LIMIT_SEAL_ROUNDS);
	derive(by, &h, key);
	struct str in = str_from(sealed, sizeof(h));
	uint8_t *at = buf_room(out, in.len + 1);
	if (!at)
		return err_set(e, E_TOOBIG, "the sealed part is too long");
	if (!seal_crypt(true, key, &h, bound, in, at))
		return err_set(e, E_DENIED, "the %s is not the one it was sealed with", by.is_key ? "key" : "passphrase");
	buf_grew(out, in.len);
	return 0;
}

int seal_write(struct str passphrase, struct str bound, struct str plain, struct buf *out, struct err *e)
{
	return write_sealed((struct secret){ passphrase, false }, bound, plain, out, e);
}

int seal_open(struct str passphrase, struct str bound, struct str sealed, struct buf *out, struct err *e)
{
	return open_sealed((struct secret){ passphrase, false }, bound, sealed, out, e);
}

static struct secret by_key(const uint8_t *key) { return (struct secret){ str_n((const char *)key, SEAL_KEY_BYTES), true }; }

int seal_write_by_key(const uint8_t key[SEAL_KEY_BYTES], struct str bound, struct str plain, struct buf *out, struct err *e)
{
	return write_sealed(by_key(key), bound, plain, out, e);
}

int seal_open_by_key(const uint8_t key[SEAL_KEY_BYTES], struct str bound, struct str sealed, struct buf *out, struct err *e)
{
	return open_sealed(by_key(key), bound, sealed, out, e);
}
