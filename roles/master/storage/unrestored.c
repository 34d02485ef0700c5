/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The volumes that a restore has left behind, while others of their group have new files. Jobs mark
 * them (job/unfinished.h), and no task starts on a marked volume.
 */
#include "net/protobuf/pb_util.h"
#include "roles/master/kv/table.h"
#include "roles/master/storage/storage_int.h"

static bool add_mark(void *arg, struct str key, struct str row UNUSED)
{
	if (!str_starts(key, STR(VOLUME_KEY_UNRESTORED)))
		return false;
	struct str name = str_from(key, strlen(VOLUME_KEY_UNRESTORED) - 1);
	(void)map_put(arg, name, arg);
	return true;
}

bool unrestored_load(struct storage *s)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct map *marks = &s->index.unrestored;
	const size_t before = map_count(marks);
	if (store_read(s->master->store, &txn, NULL) != 0)
		return false;
	map_clear(marks);
	(void)kv_each(txn, &keyval_rows, STR(VOLUME_KEY_UNRESTORED), add_mark, marks, NULL);
	return map_count(marks) < before;
}

static const char *remedy_of(struct storage *s, struct arena *a, const char *name)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	const char *key = arena_printf(a, VOLUME_KEY_UNRESTORED "%s", name + 1);
	struct err e = { 0 };
	keyval_Item item;
	if (store_read(s->master->store, &txn, &e) != 0 || table_get(txn, a, key, &item, &e) != 0)
		return "";
	return arena_printf(a, STR_FMT, STR_ARG(pb_bytes_view(item.value)));
}

/* A backup of the volume would not fit the others. A rollback's mark has no command, but its project has. */
static void explain_loss(struct problem_list *l, struct problem *p, const char *run)
{
	problems_restate(l, p, "a restore or rollback has ended before the volume had its files");
	p->remedy = run[0] ? arena_printf(&l->arena, "to finish it, run `%s`", run)
			   : "repeat `rollback --with-data`; see `dcos-node help operations`";
	p->remedies = NULL;
}

void unrestored_find_problems(struct storage *s, struct problem_list *l)
{
	map_each(&s->index.unrestored, row) {
		if (map_find_c(&s->locks, row->key))
			continue;
		const char *run = remedy_of(s, &l->arena, row->key);
		struct problem *p = problems_find(l, PROBLEM_VOLUME_LOST, row->key);
		if (p && p->rule == &problem_rules[PROBLEM_VOLUME_LOST])
			explain_loss(l, p, run);
		else
			p = problems_add(
				l, PROBLEM_RESTORE_UNFINISHED, row->key,
				"a restore of several volumes has ended before this volume, "
				"so its services stay down");
		if (run[0])
			problems_offer(l, p,
				       (struct remedy){ .summary = "finish the restore",
							.steps = { { .run = run } } });
	}
}
