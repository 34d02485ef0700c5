/* SPDX-License-Identifier: Apache-2.0 */
/* Password hashes by libxcrypt, for bcrypt.h and sha512_crypt.h. Safe on any thread. */
#pragma once

#include "net/base/str.h"

/* Returns false if crypt(3) refuses the setting, the password has a NUL, or `out` is too small. */
bool password_crypt(struct str password, struct str setting, char *out, size_t out_size);
