/* SPDX-License-Identifier: Apache-2.0 */
/* Password hashes as in htpasswd -B: "$2b$COST$SALTHASH". */
#pragma once

#include "net/base/str.h"

#define BCRYPT_SALT_BYTES 16
#define BCRYPT_PASSWORD_MAX 72           /* the algorithm ignores further bytes */
#define BCRYPT_TEXT 64

/*
 * Hash a password at the lowest cost, which takes a millisecond and does not protect a weak one.
 * Returns false if the password is too long or contains a NUL.
 */
bool bcrypt_quick(struct str password, const uint8_t salt[BCRYPT_SALT_BYTES], char out[BCRYPT_TEXT]);
