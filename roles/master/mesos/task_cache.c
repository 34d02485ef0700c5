/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A task comes from two view rows and its intent. The view's change log tells when the former have
 * changed, and a checksum when the latter has. A scan of the intents finds the tasks that the log
 * does not lead to, as after a start.
 */
#include "roles/master/mesos/task_cache.h"

#include "roles/master/mesos/model/registry.h"
#include "store/view.h"

#define MISSING_PART 16 /* scan when more than this part of the intents is missing */

struct cached_task {
	struct list link; /* in task_cache.stale, or else `stored` is ready */
	struct stored_task stored;
	uint32_t intent_crc;
	char key[];
};

struct task_cache {
	struct map tasks; /* key -> struct cached_task, owned */
	struct list stale;
	size_t stale_count;
	uint64_t view_seq; /* changes up to here are noted */
	bool scanning;
	struct buf scan_from;
	size_t scan_left;     /* rows in this call */
	size_t scanned_count; /* intents when the last scan began */
};

/* ---- decoding ---- */

/* Strips the TaskInfo from a task's view row; the registry has it too. */
static struct str without_info(struct str row)
{
	struct str rest = row, info;
	uint32_t tag;
	return pb_next_field(&rest, &tag, &info) && tag == dcos_ViewTask_info_tag ? rest : row;
}

/* Takes the task's last state from the view if possible; otherwise its agent reports it. */
static int decode(struct kv_txn *view, struct str key, struct str intent, struct stored_task *out,
		  struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	rec_Intent row;
	dcos_ViewTask last;
	dcos_ViewName name;
	struct str seen;
	int rc = pb_read(&arena, rec_Intent_fields, intent, &row, e);
	if (rc != 0)
		return rc;
	bool known = view_get(view, dcos_ViewTable_VIEW_TASK, key, &seen, NULL) == 0 &&
		     pb_read(&arena, dcos_ViewTask_fields, without_info(seen), &last, NULL) == 0;
	bool named = view_get(view, dcos_ViewTable_VIEW_NAME, key, &seen, NULL) == 0 &&
		     pb_read(&arena, dcos_ViewName_fields, seen, &name, NULL) == 0;
	stored_task_init(out, &row, known ? &last : NULL, named ? &name : NULL);
	return 0;
}

/* ---- entries ---- */

static void set_stale(struct task_cache *c, struct cached_task *t, bool stale)
{
	c->stale_count -= list_linked(&t->link);
	list_remove(&t->link);
	c->stale_count += stale;
	if (stale)
		list_push(&c->stale, &t->link);
}

static struct cached_task *find_or_add(struct task_cache *c, struct str key)
{
	struct cached_task *t = map_find(&c->tasks, key);
	if (t)
		return t;
	t = xcalloc(1, sizeof(*t) + key.len + 1);
	memcpy(t->key, key.p, key.len);
	(void)map_put(&c->tasks, str_n(t->key, key.len), t);
	set_stale(c, t, true);
	return t;
}

/* Frees an entry that has left the map. NULL ok. */
static void discard(struct task_cache *c, struct cached_task *t)
{
	if (!t)
		return;
	set_stale(c, t, false);
	stored_task_fini(&t->stored);
	free(t);
}

/* Keeps only tasks that the view shows as live, because it will also show their end. */
static void refresh(struct task_cache *c, struct cached_task *t, struct kv_txn *state,
		    struct kv_txn *view)
{
	struct str key = str_of(t->key), intent;
	set_stale(c, t, false);
	stored_task_fini(&t->stored);
	if (kv_get(state, &registry_intents, key, &intent, NULL) == 0 &&
	    decode(view, key, intent, &t->stored, NULL) == 0 && t->stored.live)
		t->intent_crc = crc32c(0, intent.p, intent.len);
	else
		discard(c, map_remove(&c->tasks, key));
}

/* ---- keeping up ---- */

static void on_change(void *arg, int table, struct str key, struct str value)
{
	struct task_cache *c = arg;
	if (table != dcos_ViewTable_VIEW_TASK && table != dcos_ViewTable_VIEW_NAME)
		return;
	if (value.p)
		set_stale(c, find_or_add(c, key), true);
	else
		discard(c, map_remove(&c->tasks, key));
}

void task_cache_follow(struct task_cache *c, struct kv_txn *view)
{
	struct view_version now = view_version_in(view);
	struct view_version from = { now.term,
				     c->view_seq }; /* one file's log runs on over terms */
	c->view_seq = now.seq;
	if (view_changes(view, from, on_change, c, &now, NULL) == 0)
		return;
	map_each(&c->tasks, entry)
		set_stale(c, entry->value, true);
	buf_reset(&c->scan_from);
	c->scanning = true;
}

static bool scan_row(void *arg, struct str key, struct str value UNUSED)
{
	struct task_cache *c = arg;
	c->scanning = c->scan_left-- == 0;
	if (c->scanning)
		(void)buf_str(&c->scan_from, key);
	else
		(void)find_or_add(c, key);
	return !c->scanning;
}

static void scan(struct task_cache *c, struct kv_txn *state, size_t rows)
{
	AUTO_BUF struct buf from = c->scan_from;
	if (from.len == 0)
		c->scanned_count = kv_count(state, &registry_intents);
	c->scan_from = (struct buf)BUF_INIT;
	c->scan_left = rows;
	c->scanning = false;
	/* a damaged row is reported when this master loads it */
	(void)kv_each(state, &registry_intents, buf_view(&from), scan_row, c, NULL);
}

/* On a master that catches up, the intents may arrive long after their view rows. */
static bool lacks_many(const struct task_cache *c, struct kv_txn *state)
{
	size_t count = kv_count(state, &registry_intents);
	return count != c->scanned_count && map_count(&c->tasks) < count - count / MISSING_PART;
}

bool task_cache_fill(struct task_cache *c, struct kv_txn *state, struct kv_txn *view, size_t rows)
{
	if (c->scanning || lacks_many(c, state))
		scan(c, state, rows);
	for (; rows > 0 && c->stale_count > 0; rows--)
		refresh(c, list_entry(c->stale.next, struct cached_task, link), state, view);
	return c->scanning || c->stale_count > 0;
}

int task_cache_take(struct task_cache *c, struct kv_txn *view, struct str key, struct str intent,
		    struct stored_task *out, struct err *e)
{
	struct cached_task *t = c ? map_remove(&c->tasks, key) : NULL;
	bool current =
		t && !list_linked(&t->link) && t->intent_crc == crc32c(0, intent.p, intent.len);
	if (current) {
		*out = t->stored;
		t->stored = (struct stored_task){ 0 };
	}
	discard(c, t);
	return current ? 0 : decode(view, key, intent, out, e);
}

size_t task_cache_count(const struct task_cache *c)
{
	return c ? map_count(&c->tasks) - c->stale_count : 0;
}

struct task_cache *task_cache_new(void)
{
	struct task_cache *c = xmalloc(sizeof(*c));
	*c = (struct task_cache){ .tasks.borrows = true, .scan_from = BUF_INIT };
	list_init(&c->stale);
	return c;
}

void task_cache_free(struct task_cache *c)
{
	if (!c)
		return;
	map_each(&c->tasks, entry)
		discard(c, entry->value);
	map_fini(&c->tasks);
	buf_fini(&c->scan_from);
	free(c);
}
