/* SPDX-License-Identifier: Apache-2.0 */
#include "net/tls/bcrypt.h"
#include "tests/lib/test.h"

#define X24 "xxxxxxxxxxxxxxxxxxxxxxxx"

static const uint8_t salt[BCRYPT_SALT_BYTES] = { 0x00, 0x10, 0x83, 0xff, 0xff, 0xff };

TEST(bcrypt, a_hash_equals_that_of_libxcrypt)
{
	static const struct { const char *password, *hash; } rows[] = {
		{ "secret", "46wrLRkgLvcG6BlbtDzz9n..Sp0pjH6" },
		{ "", "Vlc20Mn/0Rk8GRURK1NwBqTPeOPGMV." },
		{ "Größe €", "FBtIJ.dcHDv7jnSyRfwWFbZqUa0miZe" },
		{ X24 X24 X24, "YEhPERVwvzTArSEowaRkoyCRz0I2L9K" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_FREE char *wanted = xasprintf("$2b$04$./AB9999..............%s", rows[i].hash);
		char hash[BCRYPT_TEXT];
		EQ_INT(bcrypt_quick(str_of(rows[i].password), salt, hash), true);
		EQ_STR(hash, wanted);
	}
}

TEST(bcrypt, a_password_is_never_cut_short)
{
	char hash[BCRYPT_TEXT], text[BCRYPT_PASSWORD_MAX + 1];
	memset(text, 'x', sizeof(text));
	EQ_INT(bcrypt_quick(str_n(text, BCRYPT_PASSWORD_MAX), salt, hash), true);
	EQ_INT(bcrypt_quick(str_n(text, BCRYPT_PASSWORD_MAX + 1), salt, hash), false);
	EQ_INT(bcrypt_quick(STR("a\0b"), salt, hash), false);
}
