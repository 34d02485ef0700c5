/* SPDX-License-Identifier: Apache-2.0 */
/* For serial numbers and the IDs of public keys. Mbed TLS 4 keeps its big numbers private. */
#include "net/tls/decimal.h"

#define GROUP 1000000000 /* nine digits */

void decimal_write(struct buf *out, struct str number)
{
	/* Least significant first. A group holds more than three bytes. */
	AUTO_FREE uint32_t *groups = xcalloc(number.len / 3 + 1, sizeof(*groups));
	size_t count = 1;
	for (size_t at = 0; at < number.len; at++) {
		uint64_t carry = (uint8_t)number.p[at];
		for (size_t i = 0; i < count; i++) {
			carry += (uint64_t)groups[i] << 8;
			groups[i] = (uint32_t)(carry % GROUP);
			carry /= GROUP;
		}
		if (carry > 0)
			groups[count++] = (uint32_t)carry;
	}
	(void)buf_printf(out, "%u", groups[--count]);
	while (count > 0)
		(void)buf_printf(out, "%09u", groups[--count]);
}
