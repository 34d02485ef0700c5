/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/frame.h"

int frame_put(struct buf *out, const pb_msgdesc_t *fields, const void *msg, struct err *e)
{
	uint32_t len = 0;
	size_t at = out->len;
	buf_append(out, &len, sizeof(len));
	if (pb_write(fields, msg, out, e) != 0)
		return e->code;
	len = (uint32_t)(out->len - at - sizeof(len));
	memcpy(out->data + at, &len, sizeof(len));
	return 0;
}

bool frame_cut(struct str *rest, struct str *out)
{
	uint32_t len;
	if (rest->len < sizeof(len))
		return false;
	memcpy(&len, rest->p, sizeof(len));
	if (rest->len - sizeof(len) < len)
		return false;
	*out = str_n(rest->p + sizeof(len), len);
	*rest = str_from(*rest, sizeof(len) + len);
	return true;
}
