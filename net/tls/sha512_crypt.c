/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/sha512_crypt.h"

#include <stdio.h>

#include "net/base/rnd.h"
#include "net/tls/password.h"

#define HASH_CHARS 86
#define ROUNDS_DEFAULT 5000
#define ROUNDS_MIN 1000
#define ROUNDS_MAX 10000000

static const char letters[] = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

static bool has_only_letters(struct str s)
{
	for (size_t i = 0; i < s.len; i++)
		if (!memchr(letters, s.p[i], sizeof(letters) - 1))
			return false;
	return true;
}

/* Parse the setting at the start of a hash, or a bare setting. */
static bool read_setting(struct str text, uint64_t *out_rounds, struct str *out_salt, struct str *out_setting)
{
	*out_rounds = ROUNDS_DEFAULT;
	if (!str_starts(text, STR("$6$")))
		return false;
	struct str rest = str_from(text, 3), part = str_cut(&rest, '$');
	if (str_starts(part, STR("rounds="))) {
		if (!str_u64(str_from(part, 7), out_rounds) || *out_rounds < ROUNDS_MIN || *out_rounds > ROUNDS_MAX || !rest.p)
			return false;
		part = str_cut(&rest, '$');
	}
	if (!has_only_letters(part))
		return false;
	*out_salt = part;
	*out_setting = str_head(text, (size_t)(part.p + part.len - text.p));
	return part.len > 0 && part.len <= SHA512_CRYPT_SALT_MAX;
}

bool sha512_crypt(struct str password, struct str setting, char out[SHA512_CRYPT_TEXT])
{
	uint64_t rounds;
	struct str salt;
	if (password.len > SHA512_CRYPT_PASSWORD_MAX || !read_setting(setting, &rounds, &salt, &setting))
		return false;
	return password_crypt(password, setting, out, SHA512_CRYPT_TEXT);
}

bool sha512_crypt_is_hash(struct str hash, struct str *out_setting)
{
	uint64_t rounds;
	struct str salt;
	if (!read_setting(hash, &rounds, &salt, out_setting) || hash.len != out_setting->len + 1 + HASH_CHARS)
		return false;
	return has_only_letters(str_from(hash, out_setting->len + 1));
}

void sha512_crypt_setting(unsigned rounds, char out[SHA512_CRYPT_TEXT])
{
	uint8_t salt[SHA512_CRYPT_SALT_MAX];
	char *at = out + snprintf(out, SHA512_CRYPT_TEXT, "$6$rounds=%u$", rounds);
	rnd_bytes(salt, sizeof(salt));
	for (size_t i = 0; i < sizeof(salt); i++)
		*at++ = letters[salt[i] & 63];
	*at = '\0';
}
