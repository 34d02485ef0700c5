/* SPDX-License-Identifier: Apache-2.0 */
/* Containers in containers: their ids, what calls about them say, and what keys at a terminal that leads into one mean. */
#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/nested/read.h"
#include "roles/cli/keys.h"
#include "tests/lib/test.h"

static const char *refusal(const char *value, const char *parent)
{
	static struct err e;
	mesos_v1_ContainerID outer = { (char *)parent, NULL }, id = { (char *)value, parent ? &outer : NULL };
	e = (struct err){ 0 };
	return container_id_check(&id, &e) != 0 ? e.text : NULL;
}

TEST(agent_nested, ids_become_names_that_nothing_else_has)
{
	char most[244];
	memset(most, 'a', sizeof(most));
	most[242] = '\0';
	EQ_STR(refusal(most, NULL), NULL);
	most[242] = 'a';
	most[243] = '\0';
	EQ_STR(refusal(most, NULL), "ID must not be greater than 242 characters");
	EQ_STR(refusal("", NULL), "ID must not be empty");
	EQ_STR(refusal("..", NULL), "'..' is disallowed");
	EQ_STR(refusal("a/b", NULL), "'a/b' contains invalid characters");
	EQ_STR(refusal("a", "x.y"), "'ContainerID.parent' is invalid: 'ContainerID.value' 'x.y' contains invalid characters");
}

static void path_is(const char *id, const char *want)
{
	AUTO_FREE char *path = container_id_path(id);
	EQ_STR(path, want);
}

TEST(agent_nested, a_container_stands_below_the_one_around)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *id = "5f2f4d0e-0000-4000-8000-000000000000.web.shell";
	EQ_STR(container_id_text(&a, container_id_read(&a, id)), id);
	EQ_STR(container_id_own(id), "shell");
	EQ_INT(container_id_parent(id), 40);
	EQ_INT(container_id_parent("alone"), 0);
	path_is(id, "5f2f4d0e-0000-4000-8000-000000000000/mesos/web/mesos/shell");
	path_is("executors", "named-executors");
	EQ_STR(container_id_of_path("named-executors"), "executors");
	EQ_STR(container_id_of_path("executors"), NULL);
}

static int typed(struct arena *a, const char *json, bool first, struct typed *out, struct err *e)
{
	AUTO_FREE char *text = xasprintf("{\"type\":\"ATTACH_CONTAINER_INPUT\",\"attach_container_input\":{%s}}", json);
	*e = (struct err){ 0 };
	return read_typed(a, str_of(text), true, first, out, e);
}

TEST(agent_nested, what_is_typed_comes_after_whom_it_is_for)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct typed t;
	struct err e;
	EQ_INT(typed(&a, "\"type\":\"CONTAINER_ID\",\"container_id\":{\"value\":\"c\"}", true, &t, &e), 0);
	EQ_STR(t.container->value, "c");
	EQ_INT(typed(&a, "\"type\":\"PROCESS_IO\"", true, &t, &e), 400);
	EQ_STR(e.text, "Expecting 'attach_container_input.type' to be CONTAINER_ID");
	EQ_INT(typed(&a, "\"type\":\"PROCESS_IO\",\"process_io\":{\"type\":\"DATA\",\"data\":{\"type\":\"STDIN\",\"data\":\"aGk=\"}}", false, &t, &e), 0);
	TRUE(str_eq(t.data, STR("hi")) && !t.ends);
	EQ_INT(typed(&a, "\"type\":\"PROCESS_IO\",\"process_io\":{\"type\":\"DATA\",\"data\":{\"type\":\"STDIN\",\"data\":\"\"}}", false, &t, &e), 0);
	TRUE(t.ends);
	EQ_INT(typed(&a, "\"type\":\"PROCESS_IO\",\"process_io\":{\"type\":\"DATA\",\"data\":{\"type\":\"STDOUT\"}}", false, &t, &e), 400);
	EQ_STR(e.text, "Expecting 'process_io.data.type' to be 'STDIN'");
	EQ_INT(typed(&a, "\"type\":\"PROCESS_IO\",\"process_io\":{\"type\":\"CONTROL\",\"control\":{\"type\":\"TTY_INFO\",\"tty_info\":"
		     "{\"window_size\":{\"rows\":3,\"columns\":4}}}}", false, &t, &e), 0);
	EQ_INT(t.window->columns, 4);
	EQ_INT(typed(&a, "\"type\":\"PROCESS_IO\",\"process_io\":{\"type\":\"CONTROL\",\"control\":{\"type\":\"TTY_INFO\"}}", false, &t, &e), 400);
	EQ_STR(e.text, "Expecting 'tty_info.window_size' to be present");
}

TEST(agent_nested, a_call_names_its_container_and_the_one_around)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *text = "{\"type\":\"KILL_NESTED_CONTAINER\",\"kill_nested_container\":{\"container_id\":{\"value\":\"c\"}}}";
	mesos_v1_agent_Call call;
	const mesos_v1_ContainerID *id;
	struct err e = { 0 };
	EQ_INT(pb_json_parse(&a, &mesos_v1_agent_Call_json, text, strlen(text), &call, &e), 0);
	EQ_INT(read_container(&call, &id, &e), E_INVALID);
	EQ_STR(e.text, "Expecting 'kill_nested_container.container_id.parent' to be present");
	call.type = mesos_v1_agent_Call_Type_GET_HEALTH;
	EQ_INT(read_container(&call, &id, &e), E_UNSUPPORTED);
}

static bool take(struct key_filter *k, const char *typed_now, const char *want)
{
	AUTO_BUF struct buf out = BUF_INIT;
	bool left = keys_take(k, str_of(typed_now), &out);
	EQ_STR(buf_cstr(&out), want);
	return left;
}

TEST(cli_keys, ctrl_p_ctrl_q_leaves_and_anything_else_goes_on)
{
	struct key_filter k = { 0 };
	FALSE(take(&k, "ls\n", "ls\n"));
	FALSE(take(&k, "a\x10", "a"));
	FALSE(take(&k, "b", "\x10" "b"));
	FALSE(take(&k, "\x10\x10", "\x10"));
	TRUE(take(&k, "\x11 rest", ""));
	k = (struct key_filter){ 0 };
	TRUE(take(&k, "x\x10\x11", "x"));
	k = (struct key_filter){ 0 };
	FALSE(take(&k, "\x11", "\x11"));
}
