/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/masters/kv_client.h"
#include "tests/lib/test.h"

static struct kv_client *client;
static struct loop *the_loop;
static int code;

static void on_answer(void *arg UNUSED, const keyval_Answer *a, const struct err *e, bool unknown)
{
	TRUE(a == NULL);
	FALSE(unknown);
	kv_client_free(MOVE(client));
	char *others = xmalloc(4096);            /* where the client may have been */
	memset(others, 0x55, 4096);
	code = e->code;
	HAS(e->text, "127.0.0.1");
	free(others);
	loop_stop(the_loop);
}

TEST(kv_client, an_error_can_be_read_after_the_client_was_freed)
{
	struct sock_addr nobody;
	struct err e;
	EQ_INT(sock_addr_parse(&nobody, "127.0.0.1", 1, &e), 0);
	the_loop = loop_new();
	client = kv_client_new(&(struct kv_client_config){ .loop = the_loop, .masters = &nobody, .count = 1 });
	kv_client_call(client, &(keyval_Call){ 0 }, 100 * MSEC, on_answer, NULL);
	loop_run(the_loop);
	TRUE(code != 0);
	loop_free(the_loop);
}

static void on_late(void *arg UNUSED, const keyval_Answer *a UNUSED, const struct err *e, bool unknown UNUSED)
{
	code = e->code;
	loop_stop(the_loop);
}

TEST(kv_client, a_deadline_that_passes_before_the_first_attempt_is_an_error)
{
	struct sock_addr unused = { 0 };
	the_loop = loop_new();
	client = kv_client_new(&(struct kv_client_config){ .loop = the_loop, .masters = &unused, .count = 1 });
	kv_client_call(client, &(keyval_Call){ 0 }, 0, on_late, NULL);
	loop_run(the_loop);
	EQ_INT(code, E_TIMEOUT);
	kv_client_free(MOVE(client));
	loop_free(the_loop);
}
