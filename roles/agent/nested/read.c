/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Validates container calls, see read.h. Messages: Mesos' src/slave/validation.cpp,
 * src/slave/http.cpp, io/switchboard.cpp.
 */
#include "roles/agent/nested/read.h"

#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/ids.h"

/* ---- calls ---- */

#define ROW(TYPE, field, M, inner) \
	{ mesos_v1_agent_Call_Type_##TYPE, offsetof(mesos_v1_agent_Call, field), offsetof(mesos_v1_agent_Call_##M, container_id), #field, inner }
static const struct {
	mesos_v1_agent_Call_Type type;
	size_t member, id;                           /* offsets of the member and of its id */
	const char *name;
	bool inner;                                  /* the id must have a parent */
} rows[] = {
	ROW(LAUNCH_NESTED_CONTAINER,         launch_nested_container,         LaunchNestedContainer,        true),
	ROW(LAUNCH_NESTED_CONTAINER_SESSION, launch_nested_container_session, LaunchNestedContainerSession, true),
	ROW(WAIT_NESTED_CONTAINER,           wait_nested_container,           WaitNestedContainer,          true),
	ROW(KILL_NESTED_CONTAINER,           kill_nested_container,           KillNestedContainer,          true),
	ROW(REMOVE_NESTED_CONTAINER,         remove_nested_container,         RemoveNestedContainer,        true),
	ROW(LAUNCH_CONTAINER,                launch_container,                LaunchContainer,              false),
	ROW(WAIT_CONTAINER,                  wait_container,                  WaitContainer,                false),
	ROW(KILL_CONTAINER,                  kill_container,                  KillContainer,                false),
	ROW(REMOVE_CONTAINER,                remove_container,                RemoveContainer,              false),
	ROW(ATTACH_CONTAINER_OUTPUT,         attach_container_output,         AttachContainerOutput,        false),
	ROW(ATTACH_CONTAINER_INPUT,          attach_container_input,          AttachContainerInput,         false),
};

static const void *member(const void *of, size_t at)
{
	const void *out;
	memcpy(&out, (const char *)of + at, sizeof(out));
	return out;
}

int read_container(const mesos_v1_agent_Call *call, const mesos_v1_ContainerID **out, struct err *e)
{
	size_t i = 0;
	while (i < ARRAY_LEN(rows) && rows[i].type != call->type)
		i++;
	if (i == ARRAY_LEN(rows))
		return err_set(e, E_UNSUPPORTED, "The call is not about a container");
	const void *what = member(call, rows[i].member);
	if (!what)
		return err_set(e, E_INVALID, "Expecting '%s' to be present", rows[i].name);
	const mesos_v1_ContainerID *id = member(what, rows[i].id);
	if (!id)                                     /* optional in one of the messages */
		return err_set(e, E_INVALID, "Expecting '%s.container_id' to be present", rows[i].name);
	if (container_id_check(id, e) != 0)
		return err_wrap(e, "'%s.container_id' is invalid", rows[i].name);
	if (rows[i].inner && !id->parent)
		return err_set(e, E_INVALID, "Expecting '%s.container_id.parent' to be present", rows[i].name);
	*out = id;
	return 0;
}

/* ---- input records ---- */

static int read_data(const mesos_v1_agent_ProcessIO_Data *d, struct typed *out, struct err *e)
{
	if (!d)
		return err_set(e, E_INVALID, "Expecting 'process_io.data' to be present");
	if (!d->has_type || d->type != mesos_v1_agent_ProcessIO_Data_Type_STDIN)
		return err_set(e, E_INVALID, "Expecting 'process_io.data.type' to be 'STDIN'");
	out->data = pb_bytes_view(d->data);
	out->ends = out->data.len == 0;
	return 0;
}

static int read_control(const mesos_v1_agent_ProcessIO_Control *c, struct typed *out, struct err *e)
{
	if (!c || !c->has_type)
		return err_set(e, E_INVALID, "Expecting 'process_io.control.type' to be present");
	if (c->type == mesos_v1_agent_ProcessIO_Control_Type_HEARTBEAT)
		return 0;
	if (c->type != mesos_v1_agent_ProcessIO_Control_Type_TTY_INFO)
		return err_set(e, E_INVALID, "'process_io.control.type' is unknown");
	if (!c->tty_info || !c->tty_info->window_size)
		return err_set(e, E_INVALID, "Expecting 'tty_info.window_size' to be present");
	out->window = c->tty_info->window_size;
	return 0;
}

static int read_io(const mesos_v1_agent_Call_AttachContainerInput *in, struct typed *out, struct err *e)
{
	const mesos_v1_agent_ProcessIO *io = in->process_io;
	if (!in->has_type || in->type != mesos_v1_agent_Call_AttachContainerInput_Type_PROCESS_IO)
		return err_set(e, E_INVALID, "Expecting 'attach_container_input.type' to be 'PROCESS_IO' instead of: '%s'",
			       in->has_type ? mesos_v1_agent_Call_AttachContainerInput_Type_name(in->type) : "");
	if (!io || !io->has_type)
		return err_set(e, E_INVALID, "Expecting 'process_io.type' to be present");
	out->io = io;
	if (io->type == mesos_v1_agent_ProcessIO_Type_DATA)
		return read_data(io->data, out, e);
	return io->type == mesos_v1_agent_ProcessIO_Type_CONTROL ? read_control(io->control, out, e)
								 : err_set(e, E_INVALID, "'process_io.type' is unknown");
}

int read_typed(struct arena *a, struct str record, bool json, bool first, struct typed *out, struct err *e)
{
	mesos_v1_agent_Call msg;
	*out = (struct typed){ .container = NULL };
	int rc = json ? pb_json_parse(a, &mesos_v1_agent_Call_json, record.p, record.len, &msg, e)
		      : pb_read(a, mesos_v1_agent_Call_fields, record, &msg, e);
	if (rc != 0) {
		(void)err_wrap(e, "Failed to convert a record into Call protobuf");
		return 400;
	}
	const mesos_v1_agent_Call_AttachContainerInput *in = msg.attach_container_input;
	if (!msg.has_type || msg.type != mesos_v1_agent_Call_Type_ATTACH_CONTAINER_INPUT) {
		(void)err_set(e, E_INVALID, "Streaming requests are only for ATTACH_CONTAINER_INPUT");
		return first ? 415 : 400;
	}
	if (in && !first)
		return read_io(in, out, e) != 0 ? 400 : 0;
	if (in && in->has_type && in->type != mesos_v1_agent_Call_AttachContainerInput_Type_CONTAINER_ID)
		rc = err_set(e, E_INVALID, "Expecting 'attach_container_input.type' to be CONTAINER_ID");
	else if (read_container(&msg, &out->container, e) != 0)
		rc = err_wrap(e, "Failed to validate agent::Call");
	return rc != 0 ? 400 : 0;
}
