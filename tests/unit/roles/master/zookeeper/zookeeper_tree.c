/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/zookeeper/tree.h"
#include "tests/lib/test.h"

#define DEPTH 30000

/* A chain of nodes, each with one byte, as a client can make it: a path has 64 KiB. */
static void make_chain(struct kv_txn *txn)
{
	struct znode n = { .name = STR("a"), .data = STR("x") };
	EQ_INT(tree_begin(txn, NULL), 0);
	n.stat.length = 1;
	for (uint64_t i = 0; i < DEPTH; i++) {
		n.parent = i == 0 ? 0 : 100 + i - 1;
		n.id = 100 + i;
		n.stat.children = i + 1 < DEPTH;
		EQ_INT(tree_put(txn, &n, NULL), 0);
	}
}

TEST(zookeeper_tree, a_very_deep_tree_is_weighed)
{
	struct kv *kv;
	struct kv_txn *txn;
	struct znode top;
	int64_t nodes, bytes;
	EQ_INT(kv_open(test_dir(), &(struct kv_options){ .tables = zk_tables }, &kv, NULL), 0);
	EQ_INT(kv_begin(kv, true, &txn, NULL), 0);
	make_chain(txn);
	EQ_INT(tree_find(txn, NULL, STR("/a"), &top, NULL), 0);
	EQ_INT(tree_weigh(txn, &top, &nodes, &bytes, NULL), 0);
	EQ_INT(nodes, DEPTH);
	EQ_INT(bytes, DEPTH);
	kv_abort(txn);
	kv_close(kv);
}

TEST(zookeeper_tree, the_next_child_is_found_behind_any_name)
{
	struct kv *kv;
	struct kv_txn *txn;
	struct znode n;
	EQ_INT(kv_open(test_dir(), &(struct kv_options){ .tables = zk_tables }, &kv, NULL), 0);
	EQ_INT(kv_begin(kv, true, &txn, NULL), 0);
	EQ_INT(tree_begin(txn, NULL), 0);
	EQ_INT(tree_next_child(txn, 1, STR(""), &n, NULL), 0);
	EQ_STR(n.name, "config");
	EQ_INT(tree_next_child(txn, 1, STR("config"), &n, NULL), 0);
	EQ_STR(n.name, "quota");
	EQ_INT(tree_next_child(txn, 1, STR("d"), &n, NULL), 0);
	EQ_STR(n.name, "quota");
	EQ_INT(tree_next_child(txn, 1, STR("quota"), &n, NULL), ZK_NO_NODE);
	kv_abort(txn);
	kv_close(kv);
}

static bool note_and_stop(void *seen, struct str path)
{
	(void)buf_str(seen, path);
	return false;
}

TEST(zookeeper_tree, a_scan_of_timed_nodes_goes_on_where_it_stopped_and_then_starts_over)
{
	static const char *const paths[] = { "/a", "/b", "/c" };
	AUTO_BUF struct buf seen = BUF_INIT;
	struct kv *kv;
	struct kv_txn *txn;
	struct znode root = { .name = STR("") };
	uint64_t next = 0;
	EQ_INT(kv_open(test_dir(), &(struct kv_options){ .tables = zk_tables }, &kv, NULL), 0);
	EQ_INT(kv_begin(kv, true, &txn, NULL), 0);
	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		struct znode n = { .id = 100 + i, .name = str_of(paths[i] + 1), .data = STR(""), .stat.owner = ZK_OWNER_CONTAINER };
		EQ_INT(tree_add(txn, &root, &n, str_of(paths[i]), 1, NULL), 0);
	}
	for (int scan = 0; scan < 5; scan++)
		EQ_INT(tree_each_timed(txn, &next, note_and_stop, &seen, NULL), 0);
	EQ_STR(buf_view(&seen), "/a/b/c/a");
	kv_abort(txn);
	kv_close(kv);
}
