/* SPDX-License-Identifier: Apache-2.0 */
/* See second_check.h. */
#include "roles/mesos/second_check.h"

#include "net/base/str.h"

#define LABEL "second-check"

void second_check_put(struct arena *a, mesos_v1_Labels *to, const struct pb_json_type *type,
		      const void *msg)
{
	AUTO_BUF struct buf text = BUF_INIT;
	if (pb_json_write(&text, type, msg) == 0)
		to->labels[to->labels_count++] =
			(mesos_v1_Label){ .key = LABEL, .value = arena_strdup(a, buf_cstr(&text)) };
}

bool second_check_get(struct arena *a, const mesos_v1_Labels *from,
		      const struct pb_json_type *type, void *out_msg)
{
	struct err e = { 0 };
	for (size_t i = 0; from && i < from->labels_count; i++) {
		const mesos_v1_Label *l = &from->labels[i];
		if (cstr_eq(l->key, LABEL) && l->value)
			return pb_json_parse(a, type, l->value, strlen(l->value), out_msg, &e) == 0;
	}
	return false;
}
