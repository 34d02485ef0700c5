/* SPDX-License-Identifier: Apache-2.0 */
/* See bcrypt.h. */
#include "net/tls/bcrypt.h"

#include <crypt.h>

#include "net/tls/password.h"

#define COST 4

bool bcrypt_quick(struct str password, const uint8_t salt[BCRYPT_SALT_BYTES], char out[BCRYPT_TEXT])
{
	char setting[CRYPT_GENSALT_OUTPUT_SIZE];
	return password.len <= BCRYPT_PASSWORD_MAX &&
	       crypt_gensalt_rn("$2b$", COST, (const char *)salt, BCRYPT_SALT_BYTES, setting, sizeof(setting)) &&
	       password_crypt(password, str_of(setting), out, BCRYPT_TEXT);
}
