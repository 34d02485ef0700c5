/* SPDX-License-Identifier: Apache-2.0 */
/* What a follower has read ahead must equal what it would read at its election. */
#include "roles/master/mesos/task_cache.h"

#include "net/base/rnd.h"
#include "roles/master/mesos/model/registry.h"
#include "store/view_int.h"
#include "tests/lib/test.h"

#define TASKS 40

static struct loop *loop;
static struct kv *state;
static struct view *view;
static struct task_cache *cache;
static struct arena arena = ARENA_INIT;

static void begin(void)
{
	loop = loop_new();
	EQ_INT(kv_open(arena_printf(&arena, "%s/state", test_dir()),
		       &(struct kv_options){ .tables = mesos_tables }, &state, NULL),
	       0);
	EQ_INT(view_open(loop, arena_printf(&arena, "%s/view", test_dir()), &view, NULL), 0);
	TRUE(view_try_lock(view));
	cache = task_cache_new();
}

static void end(void)
{
	task_cache_free(cache);
	view_close(view);
	kv_close(state);
	loop_free(loop);
	arena_fini(&arena);
}

static char *text(int n)
{
	return arena_printf(&arena, "%d", n);
}
static struct str key_of(int task)
{
	return str_of(arena_printf(&arena, "f/%d", task));
}

/* In the three functions below, version 0 deletes the row. */
static void set_intent(int task, int version)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct kv_txn *txn;
	mesos_v1_TaskID id = { text(task) };
	mesos_v1_TaskInfo info = { .name = text(version),
				   .task_id = &id,
				   .agent_id = agents_id(&arena, "S0") };
	rec_Intent row = {
		.task_id = id.value, .framework_id = "f", .agent_id = "S0", .task = &info
	};
	EQ_INT(pb_write(rec_Intent_fields, &row, &out, NULL), 0);
	EQ_INT(kv_begin(state, true, &txn, NULL), 0);
	if (version > 0)
		EQ_INT(kv_put(txn, &registry_intents, key_of(task), buf_view(&out), NULL), 0);
	else
		EQ_INT(kv_del(txn, &registry_intents, key_of(task), NULL), 0);
	EQ_INT(kv_commit(txn, NULL), 0);
}

static void set_row(int table, int task, const pb_msgdesc_t *fields, const void *row)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (row) {
		EQ_INT(pb_write(fields, row, &out, NULL), 0);
		view_put(view, table, key_of(task), buf_view(&out));
	} else {
		view_del(view, table, key_of(task));
	}
	EQ_INT(view_flush(view, NULL), 0);
}

static void set_task(int task, int version)
{
	dcos_ViewTask row = { .has_status_update_us = true, .status_update_us = version };
	set_row(dcos_ViewTable_VIEW_TASK, task, dcos_ViewTask_fields, version ? &row : NULL);
}

static void set_name(int task, int version)
{
	dcos_ViewName row = { .has_draining = true,
			      .draining = true,
			      .has_kill_grace_us = true,
			      .kill_grace_us = version };
	set_row(dcos_ViewTable_VIEW_NAME, task, dcos_ViewName_fields, version ? &row : NULL);
}

static bool read_ahead(size_t rows)
{
	AUTO_TXN struct kv_txn *s = NULL;
	AUTO_TXN struct kv_txn *v = NULL;
	EQ_INT(kv_begin(state, false, &s, NULL), 0);
	EQ_INT(view_begin(view, &v, NULL), 0);
	task_cache_follow(cache, v);
	return task_cache_fill(cache, s, v, rows);
}

static size_t read_all(void)
{
	while (read_ahead(7))
		continue;
	return task_cache_count(cache);
}

static bool compare(void *arg, struct str key, struct str intent)
{
	struct stored_task warm, cold;
	EQ_INT(task_cache_take(cache, arg, key, intent, &warm, NULL), 0);
	EQ_INT(task_cache_take(NULL, arg, key, intent, &cold, NULL), 0);
	TRUE(str_eq(blob_view(&warm.task->info), blob_view(&cold.task->info)));
	EQ_INT(warm.task->updated_us, cold.task->updated_us);
	EQ_INT(warm.task->kill_grace_us, cold.task->kill_grace_us);
	stored_task_fini(&warm);
	stored_task_fini(&cold);
	return true;
}

static void elect(void)
{
	AUTO_TXN struct kv_txn *s = NULL;
	AUTO_TXN struct kv_txn *v = NULL;
	EQ_INT(kv_begin(state, false, &s, NULL), 0);
	EQ_INT(view_begin(view, &v, NULL), 0);
	task_cache_follow(cache, v);
	EQ_INT(kv_each(s, &registry_intents, STR(""), compare, v, NULL), 0);
}

TEST(task_cache, random_changes_never_leave_a_stale_task)
{
	static void (*const changes[])(int, int) = { set_intent, set_task, set_name };
	struct rnd rnd;
	rnd_seed(&rnd, test_seed());
	begin();
	for (size_t i = 1; i <= test_rounds(3000); i++) {
		changes[rnd_below(&rnd, 3)]((int)rnd_below(&rnd, TASKS), (int)rnd_below(&rnd, 9));
		if (rnd_below(&rnd, 8) == 0)
			(void)read_ahead(1 + rnd_below(&rnd, 20));
		if (rnd_below(&rnd, 50) == 0)
			view_new_term(view, i);
		if (rnd_below(&rnd, 100) == 0)
			elect();
	}
	end();
}

TEST(task_cache, intents_that_arrive_late_are_found_and_ended_tasks_are_freed)
{
	begin();
	for (int i = 0; i < TASKS; i++)
		set_task(i, 1);
	EQ_INT(read_all(), 0);
	for (int i = 0; i < TASKS; i++)
		set_intent(i, 1);
	EQ_INT(read_all(), TASKS);
	for (int i = 0; i < TASKS; i++)
		set_task(i, 0);
	EQ_INT(read_all(), 0);
	end();
}

TEST(task_cache, a_change_that_has_left_the_log_is_not_missed)
{
	begin();
	set_intent(0, 1);
	set_task(0, 1);
	EQ_INT(read_all(), 1);
	set_task(0, 2);
	for (int i = 0; i <= VIEW_LOG_MAX; i++)
		view_put(view, dcos_ViewTable_VIEW_HOLDING, key_of(i), STR("x"));
	EQ_INT(view_flush(view, NULL), 0);
	elect();
	end();
}
