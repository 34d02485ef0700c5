/* SPDX-License-Identifier: Apache-2.0 */
/* Warnings, our extension to Marathon's replies. request.c decides which clients get them. */
#include "net/json.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/change.h"

void api_warnings(struct jw *w, const struct change *c)
{
	if (c->warnings.len == 0 || (c->req && api_strict(c->req)))
		return;
	jw_arr(w, "warnings");
	jw_raw(w, NULL, buf_view(&c->warnings));
	jw_end(w);
}
