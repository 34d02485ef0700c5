/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What an agent is sent by operators, by those attached to containers and by executors of frameworks, in both encodings. The first byte
 * picks who speaks and how, the rest is the call, or the records of a stream as they come. What is accepted must hold what is used of it.
 */
#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "net/http/recordio.h"
#include "roles/agent/executors.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/nested/read.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int decode(struct arena *a, struct str in, bool json, const struct pb_json_type *type, const pb_msgdesc_t *fields, void *out)
{
	struct err e = { 0 };
	return json ? pb_json_parse(a, type, in.p, in.len, out, &e) : pb_read(a, fields, in, out, &e);
}

static void check_id(struct arena *a, const mesos_v1_ContainerID *id)
{
	const char *text = container_id_text(a, id);
	AUTO_FREE char *path = container_id_path(text);
	assert(pb_equal(mesos_v1_ContainerID_fields, id, container_id_read(a, text)));
	assert(!strstr(path, "..") && path[0] != '/');
}

static void operator_says(struct arena *a, struct str in, bool json)
{
	mesos_v1_agent_Call call;
	const mesos_v1_ContainerID *id;
	struct err e = { 0 };
	if (decode(a, in, json, &mesos_v1_agent_Call_json, mesos_v1_agent_Call_fields, &call) == 0 && read_container(&call, &id, &e) == 0)
		check_id(a, id);
}

static void executor_says(struct arena *a, struct str in, bool json)
{
	mesos_v1_executor_Call call;
	struct err e = { 0 };
	if (decode(a, in, json, &mesos_v1_executor_Call_json, mesos_v1_executor_Call_fields, &call) != 0 || executor_check_call(&call, &e) != 0)
		return;
	assert(call.type != mesos_v1_executor_Call_Type_UPDATE || call.update->status->uuid->size == 16);
}

static void somebody_types(struct arena *a, struct str in, bool json)
{
	struct record_reader r;
	struct str record;
	struct typed typed;
	struct err e = { 0 };
	bool first = true;
	record_reader_init(&r);
	record_reader_push(&r, in);
	while (record_reader_next(&r, &record, &e) == 1 && read_typed(a, record, json, first, &typed, &e) == 0) {
		assert(first == (typed.container != NULL));
		if (first)
			check_id(a, typed.container);
		first = false;
	}
	record_reader_fini(&r);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static void (*const speakers[])(struct arena *a, struct str in, bool json) = { operator_says, executor_says, somebody_types };
	AUTO_ARENA struct arena a = { .max = 64 * MIB };
	if (size > 0)
		speakers[data[0] / 2 % ARRAY_LEN(speakers)](&a, str_n((const char *)data + 1, size - 1), data[0] % 2);
	return 0;
}
