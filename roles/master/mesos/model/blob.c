/* SPDX-License-Identifier: Apache-2.0 */
/* struct blob: an encoded message that the model owns. */
#include "roles/master/mesos/model/model.h"

void blob_fini(struct blob *b)
{
	free(b->p);
	*b = (struct blob){ 0 };
}

void blob_put(struct blob *out, struct str bytes)
{
	uint8_t *copy = xmalloc(bytes.len);
	if (bytes.len > 0)
		memcpy(copy, bytes.p, bytes.len);
	blob_fini(out);
	*out = (struct blob){ copy, bytes.len };
}

int blob_pack(struct blob *out, const pb_msgdesc_t *fields, const void *msg, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	int rc = pb_write(fields, msg, &bytes, e);
	if (rc == 0)
		blob_put(out, buf_view(&bytes));
	return rc;
}

void blob_unpack(const struct blob *b, struct arena *a, const pb_msgdesc_t *fields, void *out_msg)
{
	struct err e = { 0 };
	int rc = pb_read(a, fields, blob_view(b), out_msg, &e);
	assert(rc == 0);
}

/* Returns a CommandInfo with only the user, or NULL if the encoded one has none. */
static mesos_v1_CommandInfo *command_user(struct arena *a, struct str command)
{
	struct str value;
	for (uint32_t tag; pb_next_field(&command, &tag, &value); ) {
		if (tag != mesos_v1_CommandInfo_user_tag)
			continue;
		mesos_v1_CommandInfo *out = arena_new(a, mesos_v1_CommandInfo);
		out->user = arena_str(a, value);
		return out;
	}
	return NULL;
}

void blob_task_outline(const struct blob *b, struct arena *a, mesos_v1_TaskInfo *out)
{
	AUTO_BUF struct buf kept = BUF_INIT;
	struct str rest = blob_view(b), value, command = STR("");
	uint32_t tag;
	for (const char *field = rest.p; pb_next_field(&rest, &tag, &value); field = rest.p) {
		if (tag == mesos_v1_TaskInfo_command_tag)
			command = value;
		else if (tag != mesos_v1_TaskInfo_data_tag)
			(void)buf_append(&kept, field, (size_t)(rest.p - field));
	}
	int rc = pb_read(a, mesos_v1_TaskInfo_fields, buf_view(&kept), out, NULL);
	assert(rc == 0);
	out->command = command_user(a, command);
}
