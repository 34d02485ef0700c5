/* SPDX-License-Identifier: Apache-2.0 */
/*
 *   day u32 | nonce 12 | tag 16 | sealed by AES-256-GCM: until u64, key 32, length of the name u8, name, session      (little-endian)
 *
 * Each day has its own key, HMAC-SHA256(secret, "ticket" and the day), which also authenticates the day. A server accepts a day's key
 * only for the ticket lifetime, so a leaked key is useless after that.
 */
#include "net/tls/ticket.h"

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/aead.h"
#include "net/tls/tls.h"

#define DAYS_TAKEN (TICKET_LIFE_US / DAY)

struct head {
	uint8_t day[4], nonce[12], tag[16];
};
struct body {
	uint8_t until_us[8], key_sha256[32], name_len;
};
static_assert(sizeof(struct head) == 32 && sizeof(struct body) == 41, "a ticket has no gaps");

/* Encrypts or (if `open`) decrypts in place, with the key of the header's day. */
static bool ticket_crypt(bool open, const uint8_t *secret, struct head *h, uint8_t *data, size_t len)
{
	char text[10] = "ticket";
	uint8_t key[AEAD_KEY_BYTES];
	memcpy(text + 6, h->day, 4);
	hmac_sha256(str_n((const char *)secret, TICKET_SECRET_BYTES), str_n(text, sizeof(text)), key);
	const struct aead a = { .key = key, .nonce = h->nonce };
	AUTO_FREE char *copy = memcpy(xmalloc(len), data, len);
	const struct str in = str_n(copy, len);
	bool done = open ? aead_decrypt(&a, in, h->tag, data) : aead_encrypt(&a, in, data, h->tag);
	explicit_bzero(copy, len);
	explicit_bzero(key, sizeof(key));
	return done;
}

size_t ticket_seal(const uint8_t secret[TICKET_SECRET_BYTES], int64_t unix_us, const struct ticket *t, uint8_t *out, size_t size)
{
	struct head h;
	struct body b = { .name_len = (uint8_t)t->name.len };
	size_t len = sizeof(b) + t->name.len + t->session.len;
	uint8_t *p = out + sizeof(h);
	if (t->name.len > UINT8_MAX || size < sizeof(h) || size - sizeof(h) < len)
		return 0;
	uint32_t day = (uint32_t)(unix_us / DAY);
	memcpy(h.day, &day, sizeof(day));
	rnd_bytes(h.nonce, sizeof(h.nonce));
	memcpy(b.until_us, &t->until_us, sizeof(b.until_us));
	memcpy(b.key_sha256, t->key_sha256, sizeof(b.key_sha256));
	memcpy(p, &b, sizeof(b));
	memcpy(p + sizeof(b), t->name.p, t->name.len);
	memcpy(p + sizeof(b) + t->name.len, t->session.p, t->session.len);

	bool sealed = ticket_crypt(false, secret, &h, p, len);
	memcpy(out, &h, sizeof(h));
	return sealed ? sizeof(h) + len : 0;
}

bool ticket_open(const uint8_t secret[TICKET_SECRET_BYTES], int64_t unix_us, uint8_t *data, size_t len, struct ticket *out)
{
	struct head h;
	struct body b;
	uint32_t day;
	uint8_t *p = data + sizeof(h);
	if (len < sizeof(h) + sizeof(b))
		return false;
	len -= sizeof(h);
	memcpy(&h, data, sizeof(h));
	memcpy(&day, h.day, sizeof(day));
	int64_t age_days = unix_us / DAY - day;
	if (age_days < -1 || age_days > DAYS_TAKEN)       /* another server's clock may be past midnight already */
		return false;

	if (!ticket_crypt(true, secret, &h, p, len))
		return false;
	memcpy(&b, p, sizeof(b));
	struct str rest = str_n((const char *)p + sizeof(b), len - sizeof(b));
	if (b.name_len > rest.len)
		return false;
	memcpy(&out->until_us, b.until_us, sizeof(b.until_us));
	memcpy(out->key_sha256, b.key_sha256, sizeof(out->key_sha256));
	out->name = str_n(rest.p, b.name_len);
	out->session = str_from(rest, b.name_len);
	return out->until_us > unix_us;
}
