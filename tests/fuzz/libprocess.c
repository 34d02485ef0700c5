/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What drivers say: the names of actors, and each message the master takes, whose bytes must also stand as the v1 message they become.
 * The first byte chooses. And the file of credentials, in both of its forms.
 */
#include "net/http/libprocess.h"
#include "net/protobuf/pb_util.h"
#include "proto/mesos_v0.pb.h"
#include "roles/mesos/credentials.h"

static const pb_msgdesc_t *const messages[] = {
	mesos_internal_Call_fields, mesos_internal_RegisterFrameworkMessage_fields, mesos_internal_ReregisterFrameworkMessage_fields,
	mesos_internal_LaunchTasksMessage_fields, mesos_internal_ReconcileTasksMessage_fields, mesos_internal_ResourceRequestMessage_fields,
	mesos_internal_StatusUpdateAcknowledgementMessage_fields, mesos_internal_FrameworkToExecutorMessage_fields,
	mesos_internal_AuthenticationStartMessage_fields, mesos_internal_AuthenticationStepMessage_fields,
};

static void actor(struct str text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct upid u, again;
	if (!upid_parse(text, &u))
		return;
	assert(upid_parse(str_of(u.text), &again) && strcmp(u.text, again.text) == 0 && u.id_len == again.id_len);
	libprocess_encode(&out, "master@1.2.3.4:5", &u, "x", STR(""));
	size_t lines = 0;                /* nothing of its can begin a new one */
	for (size_t i = 0; i < out.len; i++)
		lines += out.data[i] == '\n';
	assert(lines == 6);
}

static void secrets(struct str text)
{
	struct credentials c = { 0 };
	struct err e;
	if (credentials_parse(text, &c, &e) != 0)
		return;
	map_each(&c.secrets, entry)
		assert(credentials_secret(&c, str_n(entry->key, entry->key_len)));
	credentials_fini(&c);
}

static void message(const pb_msgdesc_t *fields, struct str bytes)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e;
	void *msg = arena_alloc(&arena, 1024);
	if (pb_read(&arena, fields, bytes, msg, &e) == 0)
		assert(pb_write(fields, msg, &out, &e) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	if (len < 1)
		return 0;
	struct str rest = str_n((const char *)data + 1, len - 1);
	if (data[0] < ARRAY_LEN(messages))
		message(messages[data[0]], rest);
	else if (data[0] & 1)
		actor(rest);
	else
		secrets(rest);
	return 0;
}
