/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/typed_password.h"

#include "net/base/rnd.h"

void typed_password_make(char out[TYPED_PASSWORD_TEXT])
{
	static const char letters[] = "abcdefghijkmnpqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ23456789";
	const size_t count = sizeof(letters) - 1;
	uint8_t random;
	for (size_t i = 0; i < TYPED_PASSWORD_TEXT - 1;) {
		rnd_bytes(&random, 1);
		if (random < 256 / count * count) /* avoids the bias of the remainder */
			out[i++] = letters[random % count];
	}
	out[TYPED_PASSWORD_TEXT - 1] = '\0';
}
