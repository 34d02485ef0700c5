/* SPDX-License-Identifier: Apache-2.0 */
/* A state directory as a whole: dumped and restored. */
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/buf.h"
#include "store/dump.h"
#include "store/state.h"
#include "store/state_int.h"
#include "tests/lib/test.h"

static const struct kv_table apps = { .name = "marathon_apps", .version = 1 }, fresh = { .name = "fresh", .version = 1 };
static const struct kv_table *const tables[] = { &apps, &fresh, NULL };
enum { OP_PUT_APP = 1000, OP_PUT_FRESH };

static int put_app(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply, struct err *e)
{
	(void)ctx, (void)reply;
	return kv_put(txn, &apps, payload, STR("an app"), e);
}

static int put_fresh(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply, struct err *e)
{
	(void)ctx, (void)reply;
	return kv_put(txn, &fresh, payload, STR("new"), e);
}

static const struct op_row ops[] = { { OP_PUT_APP, "PUT_APP", 1, put_app }, { OP_PUT_FRESH, "PUT_FRESH", 1, put_fresh } };

static struct loop *loop;

static void stop_when_leading(void *arg, bool leads)
{
	(void)arg;
	if (leads)
		loop_stop(loop);
}

static int start(const char *dir, uint64_t id, struct store **out, struct err *e)
{
	struct store_config c = { .dir = dir, .member_id = id, .address = "ab12" };
	if (!loop)
		loop = loop_new();
	int rc = store_open(loop, &c, out, e);
	if (rc != 0)
		return rc;
	store_register(*out, tables, ops, ARRAY_LEN(ops), NULL);
	rc = store_start(*out, e);
	if (rc != 0)
		store_close(MOVE(*out));
	return rc;
}

static struct store *started(const char *dir, uint64_t id)
{
	struct store *s;
	struct err e;
	if (start(dir, id, &s, &e) != 0)
		FAIL("%s", e.text);
	store_on_role(s, stop_when_leading, NULL);
	loop_run(loop);
	return s;
}

static void done(struct propose *p, struct str reply, const struct err *e)
{
	(void)p, (void)reply;
	if (e->code != 0)
		FAIL("%s", e->text);
	loop_stop(loop);
}

static void put(struct store *s, uint32_t op, const char *key)
{
	struct propose p = { 0 };
	store_propose(s, op, str_of(key), 10 * SEC, &p, done);
	loop_run(loop);
}

static bool has(struct store *s, const struct kv_table *t, const char *key)
{
	struct kv_txn *txn;
	struct str v;
	struct err e;
	EQ_INT(store_read(s, &txn, &e), 0);
	int rc = kv_get(txn, t, str_of(key), &v, &e);
	kv_abort(txn);
	return rc == 0;
}

struct memory {
	struct buf b;
	size_t at;
};

static int memory_write(void *arg, const void *data, size_t len, struct err *e)
{
	struct memory *m = arg;
	(void)e;
	(void)buf_append(&m->b, data, len);
	return 0;
}

static ssize_t memory_read(void *arg, void *out, size_t len, struct err *e)
{
	struct memory *m = arg;
	size_t n = MIN(len, m->b.len - m->at);
	(void)e;
	if (n > 0)
		memcpy(out, m->b.data + m->at, n);
	m->at += n;
	return (ssize_t)n;
}

static int memory_rewind(void *arg, struct err *e)
{
	struct memory *m = arg;
	(void)e;
	m->at = 0;
	return 0;
}

TEST(migrate, a_restored_directory_goes_on_where_the_dump_was_taken)
{
	AUTO_FREE char *dir = xasprintf("%s/m", test_dir()), *to = xasprintf("%s/new", test_dir());
	struct memory m = { .b = BUF_INIT };
	struct dump_source from = { memory_read, memory_rewind, &m };
	struct dump_head head, got;
	struct err e;
	struct store *s = started(dir, 0);
	put(s, OP_PUT_APP, "/a");
	EQ_INT(store_dump(s, memory_write, &m, &head, &e), 0);
	put(s, OP_PUT_APP, "/later");
	char cluster[64];
	(void)snprintf(cluster, sizeof(cluster), "%s", store_cluster_id(s));
	uint64_t id = store_member_id(s);
	store_close(s);
	if (store_restore(to, &from, "cd34", NULL, &got, &e) != 0)
		FAIL("%s", e.text);
	EQ_INT(got.index, head.index);
	EQ_INT(store_restore(to, &from, "cd34", NULL, &got, &e), E_CORRUPT);   /* the source stands at its end */
	m.at = 0;
	EQ_INT(store_restore(to, &from, "cd34", NULL, &got, &e), E_CONFLICT);
	s = started(to, 0);
	EQ_STR(store_cluster_id(s), cluster);
	TRUE(store_member_id(s) != id);
	TRUE(store_term(s) > head.term);
	TRUE(has(s, &apps, "/a"));
	FALSE(has(s, &apps, "/later"));
	put(s, OP_PUT_APP, "/b");
	TRUE(has(s, &apps, "/b"));
	store_close(s);
	s = started(to, 0);
	TRUE(has(s, &apps, "/a") && has(s, &apps, "/b"));
	store_close(s);
	buf_fini(&m.b);
}
