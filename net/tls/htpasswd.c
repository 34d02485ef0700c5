/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/htpasswd.h"

#include "net/base/base64.h"
#include "net/tls/password.h"
#include "net/tls/sha512_crypt.h"
#include "net/tls/tls.h"

#define BCRYPT_BYTES    60
#define BCRYPT_COST_MIN 4
#define BCRYPT_COST_MAX 15
#define SHA1_PREFIX     "{SHA}"
#define SHA1_BYTES      (sizeof(SHA1_PREFIX) - 1 + 28)
#define APR1_PREFIX     "$apr1$"
#define APR1_SALT_MAX   8
#define APR1_SUM_BYTES  22
#define APR1_TEXT       (sizeof(APR1_PREFIX) + APR1_SALT_MAX + 1 + APR1_SUM_BYTES)
#define APR1_KEY_MAX    255 /* htpasswd takes no longer password */

/* musl's MD5 crypt, as dist/patches/apr1 changes it. Returns `output`, or NULL. */
char *apr1_crypt(const char *key, const char *setting, char *output);

/* "$2y$05$", a salt and a hash. */
static bool is_bcrypt(struct str hash)
{
	uint64_t cost;
	return hash.len == BCRYPT_BYTES && str_starts(hash, STR("$2")) &&
	       str_find(STR("aby"), hash.p[2]) >= 0 && hash.p[3] == '$' && hash.p[6] == '$' &&
	       str_u64(str_n(hash.p + 4, 2), &cost) && cost >= BCRYPT_COST_MIN &&
	       cost <= BCRYPT_COST_MAX;
}

static bool is_sha1(struct str hash)
{
	return hash.len == SHA1_BYTES && str_starts(hash, STR(SHA1_PREFIX));
}

static bool is_apr1(struct str hash)
{
	if (!str_starts(hash, STR(APR1_PREFIX)))
		return false;
	struct str sum = str_from(hash, strlen(APR1_PREFIX));
	return str_cut(&sum, '$').len <= APR1_SALT_MAX && sum.len == APR1_SUM_BYTES;
}

bool htpasswd_is_hash(struct str hash)
{
	struct str setting;
	return is_bcrypt(hash) || is_sha1(hash) || is_apr1(hash) ||
	       sha512_crypt_is_hash(hash, &setting);
}

static bool sha1_fits(struct str password, struct str hash)
{
	AUTO_BUF struct buf text = BUF_INIT;
	uint8_t digest[20];
	sha1(password.p, password.len, digest);
	(void)buf_puts(&text, SHA1_PREFIX);
	base64_write(&text, str_n((const char *)digest, sizeof(digest)));
	return str_eq(buf_view(&text), hash);
}

/* Our libxcrypt knows only the prefix $2b$. htpasswd writes $2y$ and Go $2a$ for the same hash. */
static bool bcrypt_fits(struct str password, struct str hash)
{
	char wanted[BCRYPT_BYTES + 1], made[BCRYPT_BYTES + 1];
	(void)str_put(wanted, sizeof(wanted), hash);
	wanted[2] = 'b';
	return password_crypt(password, str_of(wanted), made, sizeof(made)) &&
	       cstr_eq(made, wanted);
}

static bool apr1_fits(struct str password, struct str hash)
{
	char key[APR1_KEY_MAX + 1], wanted[APR1_TEXT], made[APR1_TEXT];
	const bool fits = str_find(password, '\0') < 0 && str_put(key, sizeof(key), password) &&
			  str_put(wanted, sizeof(wanted), hash) && apr1_crypt(key, wanted, made) &&
			  str_eq_c(hash, made);
	explicit_bzero(key, sizeof(key));
	return fits;
}

bool htpasswd_fits(struct str password, struct str hash)
{
	char made[SHA512_CRYPT_TEXT];
	struct str setting;
	if (is_sha1(hash))
		return sha1_fits(password, hash);
	if (is_apr1(hash))
		return apr1_fits(password, hash);
	if (is_bcrypt(hash))
		return bcrypt_fits(password, hash);
	return sha512_crypt_is_hash(hash, &setting) && sha512_crypt(password, setting, made) &&
	       str_eq_c(hash, made);
}
