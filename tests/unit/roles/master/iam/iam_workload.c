/* SPDX-License-Identifier: Apache-2.0 */
/* The CA that tasks get is the one in the store, also if its proposal was lost. */
#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/iam/workload.h"
#include "tests/lib/test.h"

static struct loop *loop;
static struct store *store;

static void on_role(void *arg UNUSED, bool leads)
{
	if (leads)
		loop_stop(loop);
}

static void open_store(void)
{
	struct store_config c = { .dir = test_dir(), .member_id = 1, .address = "ab12" };
	struct err e;
	loop = loop_new();
	if (store_open(loop, &c, &store, &e) != 0)
		FAIL("%s", e.text);
	iam_table_register(store);
	if (store_start(store, &e) != 0)
		FAIL("%s", e.text);
	store_on_role(store, on_role, NULL);
	loop_run(loop);
}

static void close_store(void)
{
	store_close(store);
	loop_free(loop);
}

static void on_done(struct propose *p UNUSED, struct str reply UNUSED, const struct err *e)
{
	EQ_INT(e->code, 0);
	loop_stop(loop);
}

/* Returns once this change and all earlier ones are applied. */
static void change(iam_Change c)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct propose p = { 0 };
	c.has_kind = true;
	EQ_INT(pb_write(iam_Change_fields, &c, &bytes, NULL), 0);
	store_propose(store, rec_Op_OP_IAM, buf_view(&bytes), 10 * SEC, &p, on_done);
	loop_run(loop);
}

static const char *authority_for_task(struct iam *iam, struct arena *a)
{
	struct str cert;
	struct err e = { 0 };
	iam->master->store = store;
	iam->master->node.loop = loop;
	EQ_INT(workload_proof(iam, "authority", "f", "f/t", "/app", &cert, &e), 0);
	return arena_str(a, cert);
}

static void check_authority_after_loss(bool has_rival)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf sealed = BUF_INIT;
	AUTO_FREE struct master *m = xcalloc(1, sizeof(*m));
	AUTO_FREE char *rival = NULL;
	AUTO_FREE char *rival_key = NULL;
	struct iam iam = { .master = m };
	struct err e = { 0 };
	char *stored, *key;
	iam.workloads = workloads_new(&iam);
	open_store();
	(void)authority_for_task(&iam, &a);
	close_store();                   /* before the proposal is written */
	open_store();
	m->store = store;
	EQ_INT(ca_read_authority(&iam, &a, &stored, &key, &(struct err){ 0 }), E_NOTFOUND);
	if (has_rival) {
		EQ_INT(ca_make_authority(&iam, &rival, &rival_key, &sealed, &e), 0);
		iam_Authority row = { .cert = rival, .sealed = pb_bytes_put(&a, buf_view(&sealed)) };
		change((iam_Change){ .kind = iam_Kind_AUTHORITY_SET, .authority = &row });
	}
	const char *given = authority_for_task(&iam, &a);
	change((iam_Change){ .kind = iam_Kind_USER_CREATE, .user = &(iam_User){ .uid = (char *)"later" } });
	EQ_INT(ca_read_authority(&iam, &a, &stored, &key, &e), 0);
	EQ_INT(strcmp(given, stored), 0);
	workloads_free(iam.workloads);
	close_store();
}

TEST(iam_workload, a_lost_authority_is_proposed_again) { check_authority_after_loss(false); }
TEST(iam_workload, tasks_get_the_authority_that_won) { check_authority_after_loss(true); }
