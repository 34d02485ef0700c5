/* SPDX-License-Identifier: Apache-2.0 */
/* Channel binding is not offered, because `dcos` verifies the cluster's certificate. */
#include "net/tls/scram.h"

#include "net/base/base64.h"
#include "net/base/buf.h"
#include "net/base/rnd.h"
#include "net/tls/pbkdf2.h"
#include "net/tls/sha512_crypt.h"
#include "net/tls/tls.h"

#define NONCE_BYTES 18

bool bytes_same(const void *a, const void *b, size_t len)
{
	const volatile uint8_t *x = a, *y = b;
	uint8_t unequal = 0;
	for (size_t i = 0; i < len; i++)
		unequal |= x[i] ^ y[i];
	return unequal == 0;
}

void scram_hash(struct str password, struct str salt, uint32_t rounds, uint8_t out[32]) { pbkdf2(password, salt, rounds, out); }

/* ---- keys (RFC 5802, 3) ---- */

static struct str bytes32(const uint8_t b[32]) { return str_n((const char *)b, 32); }

/*
 * If `crypt` is set, derive from the password's hash with that setting. A password that cannot be
 * hashed simply fails to match.
 */
static void derive(struct str password, struct str crypt, struct str salt, uint32_t rounds, uint8_t client_key[32], uint8_t stored_key[32],
		   uint8_t server_key[32])
{
	uint8_t salted[32];
	char hash[SHA512_CRYPT_TEXT] = "";
	if (crypt.p)
		password = sha512_crypt(password, crypt, hash) ? str_of(hash) : STR("");
	scram_hash(password, salt, rounds, salted);
	explicit_bzero(hash, sizeof(hash));
	hmac_sha256(bytes32(salted), STR("Client Key"), client_key);
	hmac_sha256(bytes32(salted), STR("Server Key"), server_key);
	sha256(client_key, 32, stored_key);
	explicit_bzero(salted, sizeof(salted));
}

void scram_keys_make(struct str password, struct scram_keys *keys)
{
	uint8_t client_key[32];
	derive(password, keys->crypt ? str_of(keys->crypt) : str_n(NULL, 0), str_n((const char *)keys->salt, sizeof(keys->salt)), keys->rounds, client_key,
	       keys->stored_key, keys->server_key);
	explicit_bzero(client_key, sizeof(client_key));
}

bool scram_keys_check(struct str password, const struct scram_keys *keys)
{
	struct scram_keys given = *keys;
	scram_keys_make(password, &given);
	return bytes_same(given.stored_key, keys->stored_key, sizeof(given.stored_key));
}

/* ---- messages (RFC 5802, 5 and 7) ---- */

static int malformed(struct err *e, const char *error) { return err_set(e, E_MALFORMED, "e=%s", error); }

/* Consume the next attribute, which must have this name. */
static bool take(struct str *rest, const char *name, struct str *out)
{
	struct str part = str_cut(rest, ',');
	if (part.len < 2 || part.p[0] != name[0] || part.p[1] != '=')
		return false;
	*out = str_from(part, 2);
	return true;
}

/* Decode a user name: "=2C" is a comma, "=3D" an equals sign, and any other '=' is invalid. */
static bool read_name(struct arena *a, struct str in, struct str *out)
{
	char *name = arena_alloc(a, in.len + 1);
	size_t len = 0;
	for (size_t i = 0; i < in.len; i++) {
		struct str code = str_n(in.p + i, MIN((size_t)3, in.len - i));
		char c = in.p[i];
		if (c == '=') {
			if (!str_eq(code, STR("=2C")) && !str_eq(code, STR("=3D")))
				return false;
			c = code.p[1] == '2' ? ',' : '=';
			i += 2;
		}
		name[len++] = c;
	}
	*out = str_n(name, len);
	return len > 0 && str_is_text(*out);
}

static bool is_nonce(struct str s)
{
	for (size_t i = 0; i < s.len; i++)
		if (s.p[i] < 0x21 || s.p[i] > 0x7e || s.p[i] == ',')
			return false;
	return s.len > 0;
}

int scram_first_read(struct arena *a, struct str message, struct scram_first *out, struct err *e)
{
	struct str rest = message, flag = str_cut(&rest, ','), user;
	if (str_starts(flag, STR("p=")))
		return malformed(e, "channel-binding-not-supported");
	if (!str_eq(flag, STR("n")) && !str_eq(flag, STR("y")))
		return malformed(e, "other-error");
	/* an authorization identity is not supported */
	if (!rest.p || str_cut(&rest, ',').len > 0 || !rest.p)
		return malformed(e, "other-error");
	out->bare = rest;
	out->header = str_head(message, (size_t)(rest.p - message.p));
	if (str_starts(rest, STR("m=")))
		return malformed(e, "extensions-not-supported");
	if (!take(&rest, "n", &user) || !read_name(a, user, &out->user))
		return malformed(e, "invalid-username-encoding");
	return take(&rest, "r", &out->nonce) && is_nonce(out->nonce) ? 0 : malformed(e, "invalid-encoding");
}

static char *base64_in(struct arena *a, const void *bytes, size_t len)
{
	AUTO_BUF struct buf text = BUF_INIT;
	base64_write(&text, str_n(bytes, len));
	return arena_str(a, buf_view(&text));
}

char *scram_challenge(struct arena *a, const struct scram_first *first, const char *server_nonce, const struct scram_keys *keys)
{
	/*
	 * h= is our extension. Other clients ignore it, so their proof fails and they must send the
	 * password.
	 */
	return arena_printf(a, "r=" STR_FMT "%s,s=%s,i=%u%s%s", STR_ARG(first->nonce), server_nonce, base64_in(a, keys->salt, sizeof(keys->salt)),
			    keys->rounds, keys->crypt ? ",h=" : "", keys->crypt ? keys->crypt : "");
}

/* out = a XOR HMAC(key, message). Converts between the proof and the client key. */
static void mask(const uint8_t key[32], const char *message, const uint8_t a[32], uint8_t out[32])
{
	uint8_t signature[32];
	hmac_sha256(bytes32(key), str_of(message), signature);
	for (size_t i = 0; i < 32; i++)
		out[i] = a[i] ^ signature[i];
}

static bool read32(struct str text, uint8_t out[32])
{
	uint8_t bytes[48];
	size_t len;
	if (text.len != 44 || !base64_read(text, bytes, &len) || len != 32)
		return false;
	memcpy(out, bytes, 32);
	return true;
}

int scram_finish(struct arena *a, const struct scram_first *first, const char *challenge, struct str final, const struct scram_keys *keys,
		 char **out_answer, struct err *e)
{
	struct str rest = final, binding, nonce, proof = { 0 }, asked = str_of(challenge), wanted = { 0 };
	uint8_t given[32], client_key[32], stored_key[32], signature[32];
	(void)take(&asked, "r", &wanted);
	if (!take(&rest, "c", &binding) || !take(&rest, "r", &nonce))
		return malformed(e, "invalid-encoding");
	while (rest.p && !str_starts(rest, STR("p=")))                 /* extensions that may be ignored */
		(void)str_cut(&rest, ',');
	struct str before = str_head(final, rest.p ? (size_t)(rest.p - final.p) - 1 : 0);
	if (!take(&rest, "p", &proof) || rest.p || !read32(proof, given))
		return malformed(e, "invalid-encoding");
	if (!str_eq_c(binding, base64_in(a, first->header.p, first->header.len)))
		return malformed(e, "channel-bindings-dont-match");
	if (!str_eq(nonce, wanted))
		return malformed(e, "other-error");
	char *message = arena_printf(a, STR_FMT ",%s," STR_FMT, STR_ARG(first->bare), challenge, STR_ARG(before));
	mask(keys->stored_key, message, given, client_key);
	sha256(client_key, sizeof(client_key), stored_key);
	explicit_bzero(client_key, sizeof(client_key));
	if (!bytes_same(stored_key, keys->stored_key, sizeof(stored_key)))
		return err_set(e, E_DENIED, "e=invalid-proof");
	hmac_sha256(bytes32(keys->server_key), str_of(message), signature);
	*out_answer = arena_printf(a, "v=%s", base64_in(a, signature, sizeof(signature)));
	return 0;
}

/* ---- the client ---- */

char *scram_client_first(struct arena *a, const char *user, struct scram_client *c)
{
	AUTO_BUF struct buf name = BUF_INIT;
	uint8_t random[NONCE_BYTES];
	for (const char *p = user; *p; p++) {
		if (*p == ',' || *p == '=')
			buf_puts(&name, *p == ',' ? "=2C" : "=3D");
		else
			buf_putc(&name, *p);
	}
	if (!c->nonce) {
		rnd_bytes(random, sizeof(random));
		c->nonce = base64_in(a, random, sizeof(random));
	}
	c->bare = arena_printf(a, "n=%s,r=%s", buf_cstr(&name), c->nonce);
	return arena_printf(a, "n,,%s", c->bare);
}

int scram_client_final(struct arena *a, struct scram_client *c, const char *password, struct str challenge, char **out, struct err *e)
{
	struct str rest = challenge, nonce, salt_text, rounds_text, crypt = { 0 };
	uint8_t client_key[32], stored_key[32], server_key[32], proof[32];
	uint64_t rounds;
	size_t salt_len;
	if (!take(&rest, "r", &nonce) || !take(&rest, "s", &salt_text) || !take(&rest, "i", &rounds_text) || !str_u64(rounds_text, &rounds))
		return err_set(e, E_MALFORMED, "the server's challenge cannot be read");
	(void)take(&rest, "h", &crypt);
	uint8_t *salt = arena_alloc(a, base64_room(salt_text.len));
	if (!base64_read(salt_text, salt, &salt_len))
		return err_set(e, E_MALFORMED, "the server's challenge cannot be read");
	if (!str_starts(nonce, str_of(c->nonce)) || nonce.len == strlen(c->nonce) || rounds < SCRAM_ROUNDS_MIN || rounds > SCRAM_ROUNDS_MAX)
		return err_set(e, E_DENIED, "the server's challenge is not for this login");
	derive(str_of(password), crypt, str_n((const char *)salt, salt_len), (uint32_t)rounds, client_key, stored_key, server_key);
	char *before = arena_printf(a, "c=biws,r=" STR_FMT, STR_ARG(nonce));
	char *message = arena_printf(a, "%s," STR_FMT ",%s", c->bare, STR_ARG(challenge), before);
	mask(stored_key, message, client_key, proof);
	hmac_sha256(bytes32(server_key), str_of(message), c->server_signature);
	*out = arena_printf(a, "%s,p=%s", before, base64_in(a, proof, sizeof(proof)));
	explicit_bzero(client_key, sizeof(client_key));
	return 0;
}

bool scram_client_check(const struct scram_client *c, struct str answer)
{
	uint8_t given[32];
	return str_starts(answer, STR("v=")) && read32(str_from(answer, 2), given) && bytes_same(given, c->server_signature, sizeof(given));
}

void scram_keys_fake(struct str secret, const char *name, struct scram_keys *out)
{
	uint8_t salt[32];
	/* Clients choose the name and get the salt, so the prefix keeps them from other MACs. */
	AUTO_FREE char *text = xasprintf("salt:%s", name);
	hmac_sha256(secret, str_of(text), salt);
	*out = (struct scram_keys){ .rounds = SCRAM_ROUNDS };
	memcpy(out->salt, salt, sizeof(out->salt));
}
