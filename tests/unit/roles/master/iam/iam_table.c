/* SPDX-License-Identifier: Apache-2.0 */
/* Commands of the IAM on a real store: what they refuse, and that nothing outlives who it was granted to. */
#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"
#include "roles/master/iam/policy_source.h"
#include "roles/node/access/policy.h"
#include "tests/lib/test.h"

static struct loop *loop;
static struct store *store;
static struct err answer;
static struct policy_source source;
static struct policy *policy;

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
	policy = policy_new();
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
	policy_source_fini(&source);
	policy_free(policy);
	store_close(store);
	loop_free(loop);
}

static void on_done(struct propose *p UNUSED, struct str reply UNUSED, const struct err *e)
{
	answer = *e;
	loop_stop(loop);
}

/* 0, or the code; answer.text says why. */
static int change(iam_Change c)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct propose p = { 0 };
	c.has_kind = c.has_actions = c.has_mode = true;
	EQ_INT(pb_write(iam_Change_fields, &c, &bytes, NULL), 0);
	store_propose(store, rec_Op_OP_IAM, buf_view(&bytes), 10 * SEC, &p, on_done);
	loop_run(loop);
	return answer.code;
}
#define CHANGE(KIND, ...) change((iam_Change){ .kind = iam_Kind_##KIND, __VA_ARGS__ })
#define TEXT(s) (char *)(s)

static void make_user(const char *uid)
{
	iam_User u = { .uid = TEXT(uid) };
	EQ_INT(CHANGE(USER_CREATE, .user = &u), 0);
}

/* Returns the number of facts that changed. */
static size_t catch_up(void)
{
	struct err e = { 0 };
	bool changed;
	if (policy_source_read(&source, store, policy_facts(policy), &changed, &e) != 0)
		FAIL("%s", e.text);
	size_t count = map_count(&policy_facts(policy)->staged);
	policy = policy_commit(policy);
	return count;
}

static bool allows(const char *uid, const char *rid)
{
	(void)catch_up();
	return policy_allows(policy, uid, rid, MAY_READ, NULL);
}

static void log_out(const char *uid, int n)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	iam_Revoked row = { .digest = pb_bytes_put(&a, str_of(arena_printf(&a, "%32d", n))), .has_until_us = true,
			    .until_us = INT64_MAX, .uid = TEXT(uid) };
	AUTO_BUF struct buf bytes = BUF_INIT;
	iam_Change c = { .has_kind = true, .kind = iam_Kind_TOKEN_REVOKE, .revoked = &row };
	EQ_INT(pb_write(iam_Change_fields, &c, &bytes, NULL), 0);
	store_propose_forget(store, rec_Op_OP_IAM, buf_view(&bytes));
}

TEST(iam_table, logouts_of_one_user_are_bounded_by_ending_all_sessions)
{
	open_store();
	make_user("bob");
	log_out("ann", -1);
	for (int n = 0; n < USER_LOGOUTS_MAX; n++)
		log_out("bob", n);
	make_user("ann");
	EQ_INT(catch_up(), 1 + 2 + 1 + USER_LOGOUTS_MAX);
	uint64_t before = facts_find(policy_facts(policy), STR("Ubob"))->hash;
	log_out("bob", USER_LOGOUTS_MAX);
	make_user("eve");
	(void)catch_up();
	EQ_INT(policy_facts(policy)->count, 1 + 3 + 1);      /* the mode, the users, ann's logout */
	TRUE(facts_find(policy_facts(policy), STR("Ubob"))->hash != before);
	close_store();
}

TEST(iam_table, at_the_limit_nothing_is_added_but_all_else_works)
{
	struct kv_txn *txn;
	open_store();
	EQ_INT(store_read(store, &txn, &answer), 0);
	EQ_INT(iam_check_room(txn, IAM_ENTRIES_MAX, iam_Kind_GRANT, &answer), 0);
	EQ_INT(iam_check_room(txn, IAM_ENTRIES_MAX + 1, iam_Kind_TOKEN_REVOKE, &answer), 0);
	EQ_INT(iam_check_room(txn, IAM_ENTRIES_MAX + 1, iam_Kind_GRANT, &answer), E_CONFLICT);
	HAS(answer.text, "ERR_TOO_MANY_ENTRIES");
	kv_abort(txn);
	close_store();
}

TEST(iam_table, what_was_granted_to_a_name_is_not_inherited_by_the_next_of_that_name)
{
	open_store();
	make_user("bob");
	EQ_INT(CHANGE(GROUP_CREATE, .gid = TEXT("dev")), 0);
	EQ_INT(CHANGE(RESOURCE_CREATE, .rid = TEXT("dcos:x")), 0);
	EQ_INT(CHANGE(MEMBER_ADD, .gid = TEXT("dev"), .uid = TEXT("bob")), 0);
	EQ_INT(CHANGE(GRANT, .rid = TEXT("dcos:x"), .uid = TEXT("bob"), .actions = MAY_READ), 0);
	EQ_INT(CHANGE(GRANT, .rid = TEXT("dcos:x"), .gid = TEXT("dev"), .actions = MAY_READ), 0);
	TRUE(allows("bob", "dcos:x"));
	EQ_INT(CHANGE(REVOKE, .rid = TEXT("dcos:x"), .uid = TEXT("bob"), .actions = MAY_ALL), 0);
	TRUE(allows("bob", "dcos:x"));
	EQ_INT(CHANGE(USER_DELETE, .uid = TEXT("bob")), 0);
	make_user("bob");
	FALSE(allows("bob", "dcos:x"));
	EQ_INT(CHANGE(MEMBER_ADD, .gid = TEXT("dev"), .uid = TEXT("bob")), 0);
	TRUE(allows("bob", "dcos:x"));
	EQ_INT(CHANGE(GROUP_DELETE, .gid = TEXT("dev")), 0);
	EQ_INT(CHANGE(GROUP_CREATE, .gid = TEXT("dev")), 0);
	EQ_INT(CHANGE(MEMBER_ADD, .gid = TEXT("dev"), .uid = TEXT("bob")), 0);
	FALSE(allows("bob", "dcos:x"));
	close_store();
}

TEST(iam_table, somebody_can_always_manage_the_cluster)
{
	open_store();
	EQ_INT(CHANGE(MODE_SET, .mode = iam_Mode_STRICT), E_CONFLICT);
	HAS(answer.text, "ERR_NO_MORE_SUPERUSERS");
	make_user("ann");
	make_user("bob");
	EQ_INT(CHANGE(MEMBER_ADD, .gid = TEXT(SUPERUSERS), .uid = TEXT("ann")), 0);
	EQ_INT(CHANGE(MODE_SET, .mode = iam_Mode_STRICT), 0);
	EQ_INT(CHANGE(USER_DELETE, .uid = TEXT("ann")), E_CONFLICT);
	EQ_INT(CHANGE(MEMBER_REMOVE, .gid = TEXT(SUPERUSERS), .uid = TEXT("ann")), E_CONFLICT);
	EQ_INT(CHANGE(GROUP_DELETE, .gid = TEXT(SUPERUSERS)), E_CONFLICT);
	HAS(answer.text, "ERR_IS_SUPERUSER_GROUP");
	TRUE(allows("ann", "anything"));
	EQ_INT(CHANGE(MEMBER_ADD, .gid = TEXT(SUPERUSERS), .uid = TEXT("bob")), 0);
	EQ_INT(CHANGE(USER_DELETE, .uid = TEXT("ann")), 0);
	close_store();
}

TEST(iam_table, refusals_have_the_codes_of_dcos)
{
	iam_User taken = { .uid = TEXT("bob") }, bad = { .uid = TEXT("a/b") }, reserved = { .uid = TEXT("anonymous") };
	open_store();
	make_user("bob");
	EQ_INT(CHANGE(USER_CREATE, .user = &taken), E_CONFLICT);
	HAS(answer.text, "ERR_USER_EXISTS: ");
	EQ_INT(CHANGE(USER_CREATE, .user = &bad), E_INVALID);
	HAS(answer.text, "ERR_INVALID_USER_ID: ");
	EQ_INT(CHANGE(USER_CREATE, .user = &reserved), E_INVALID);
	EQ_INT(CHANGE(USER_DELETE, .uid = TEXT("nobody")), E_NOTFOUND);
	HAS(answer.text, "ERR_UNKNOWN_USER_ID: ");
	EQ_INT(CHANGE(GRANT, .rid = TEXT("dcos:x"), .uid = TEXT("bob"), .actions = MAY_READ), E_NOTFOUND);
	HAS(answer.text, "ERR_UNKNOWN_RESOURCE_ID: ");
	EQ_INT(CHANGE(RESOURCE_CREATE, .rid = TEXT("dcos:x")), 0);
	EQ_INT(CHANGE(REVOKE, .rid = TEXT("dcos:x"), .uid = TEXT("bob"), .actions = MAY_READ), E_NOTFOUND);
	HAS(answer.text, "ERR_USER_NOT_IN_ACL: ");
	EQ_INT(CHANGE(GRANT, .rid = TEXT("dcos:x"), .uid = TEXT("bob"), .actions = MAY_FULL), 0);
	EQ_INT(CHANGE(REVOKE, .rid = TEXT("dcos:x"), .uid = TEXT("bob"), .actions = MAY_READ), E_NOTFOUND);
	HAS(answer.text, "ERR_USER_NOT_IN_ACL: 'bob' holds full on 'dcos:x'");
	EQ_INT(CHANGE(GRANT, .rid = TEXT("dcos:x"), .actions = MAY_READ), E_MALFORMED);
	EQ_INT(change((iam_Change){ .kind = (iam_Kind)99 }), E_MALFORMED);
	close_store();
}

TEST(iam_table, a_proof_is_spent_once_and_leaves_the_policy_alone)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	iam_Revoked proof = { .digest = pb_bytes_put(&a, STR("0123456789abcdef0123456789abcdef")), .has_until_us = true };
	iam_Revoked other = { .digest = pb_bytes_put(&a, STR("1123456789abcdef0123456789abcdef")), .has_until_us = true };
	open_store();
	(void)catch_up();
	EQ_INT(CHANGE(PROOF_SPEND, .revoked = &proof), E_UNAUTHORIZED);
	proof.until_us = other.until_us = loop_unix_us(loop) + HOUR;
	EQ_INT(CHANGE(PROOF_SPEND, .revoked = &proof), 0);
	EQ_INT(CHANGE(PROOF_SPEND, .revoked = &other), 0);
	EQ_INT(CHANGE(PROOF_SPEND, .revoked = &proof), E_UNAUTHORIZED);
	EQ_INT(catch_up(), 0);
	close_store();
}
